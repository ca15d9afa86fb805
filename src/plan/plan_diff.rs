//! Compares the effects of two plans: their hosts, connection settings, and each step as rendered for each host. Pure.
//!
//! Comments, titles, the names of referenced values, and unused values do not count. A text whose values are all known is
//! compared by its result, so equivalent spellings are equal. A text that depends on a step or holds a secret is compared as
//! written, along with its known values.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use indexmap::IndexMap;

use refloat_base::span::Span;
use refloat_inventory::HostName;
use refloat_runbook::{Runbook, Step, StepBody, UseStep, as_typed};
use refloat_template::Expr;
use refloat_text::{Node, Tree};

use super::drift::{Drift, flattened, shown};
use super::hosts::touched;
use super::rendered_fields::{Fields, Hosts, hosts, prefixed};
use super::target_resolver::enter_part;
use super::{Plan, RunScope};

/// Step keys that are only documentation, or are compared separately.
const NOT_OF_A_STEP: [&str; 7] = ["id", "title", "why", "hosts", "run_on", "steps", "always"];

/// Runbook keys other than `steps` that affect a run.
const OF_A_BOOK: [&str; 5] = ["risk", "lock", "defaults", "on_failure", "outputs"];

/// Lists the differences in effect between two plans.
pub fn differences(then: &Arc<Plan>, now: &Arc<Plan>) -> Vec<Drift> {
    let redactor = then.redactor();
    now.register_secrets(&redactor);
    let before = Effects::of(then);
    let after = Effects::of(now);
    // added and removed hosts show up in the targets and steps
    let reached = before.reached.keys().filter(|name| after.reached.contains_key(*name));
    let mut all: Vec<Drift> = reached.filter_map(|name| differ(name, &before.reached, &after.reached)).collect();
    let new = after.done.keys().filter(|name| !before.done.contains_key(*name));
    all.extend(before.done.keys().chain(new).filter_map(|name| differ(name, &before.done, &after.done)));
    let order = |of: &Effects, other: &Effects| {
        let both = of.done.keys().filter(|name| other.done.contains_key(*name));
        both.cloned().collect::<Vec<_>>().join("\n")
    };
    let old = order(&before, &after);
    let new = order(&after, &before);
    if old != new {
        all.push(Drift { what: "the order".to_owned(), lines: shown(&old, &new) });
    }
    let clean = |line: String| redactor.redact(line).to_string();
    all.into_iter().map(|one| Drift { lines: one.lines.into_iter().map(clean).collect(), ..one }).collect()
}

/// Multi-line texts, by label.
type Lines = IndexMap<String, String>;

fn differ(name: &String, before: &Lines, after: &Lines) -> Option<Drift> {
    let old = before.get(name);
    let new = after.get(name);
    let gone = match (old, new) {
        (Some(_), None) => " (it is gone)",
        (None, Some(_)) => " (it is new)",
        _ if old == new => return None,
        _ => "",
    };
    let text = |lines: Option<&String>| lines.cloned().unwrap_or_default();
    Some(Drift { what: format!("{name}{gone}"), lines: shown(&text(old), &text(new)) })
}

struct Effects {
    /// The connection settings of each host.
    reached: Lines,
    /// The targets, the top-level keys of each runbook, and the steps in order.
    done: Lines,
}

impl Effects {
    fn of(plan: &Arc<Plan>) -> Self {
        let stored = plan.kept();
        let mut maps = HashMap::new();
        for book in plan.runbook.books() {
            index(&book.tree, &mut maps);
        }
        let touched = touched(plan);
        let targets = plan.targets.iter().map(|(name, hosts)| {
            let names: Vec<&str> = hosts.iter().map(HostName::as_str).collect();
            (format!("the hosts of {name}"), names.join("\n"))
        });
        // sort the targets: declaration order has no effect, and a stored plan does not keep it
        let limit = touched.iter().map(HostName::as_str).filter(|host| plan.limit.admits(host));
        let limit =
            (!plan.limit.is_none()).then(|| ("the hosts of --limit".to_owned(), limit.collect::<Vec<_>>().join("\n")));
        let done = targets.chain(limit).collect::<BTreeMap<_, _>>().into_iter().collect();
        let hosts: Hosts = touched.iter().map(|host| Some(host.to_string())).collect();
        let scope = RunScope::offline(Arc::clone(plan));
        let mut walk = Walk { maps, touched: hosts, scope, done };
        walk.book(&plan.runbook, "the runbook");
        walk.steps(&plan.runbook.steps, None);
        let done = walk.done;
        let reached = stored
            .hosts
            .into_iter()
            .filter(|(name, _)| touched.iter().any(|host| host.as_str() == name && !host.is_controller()));
        let reached = reached.map(|(name, mut host)| {
            // these are compared where a step reads them
            host.vars.clear();
            host.shared.clear();
            host.groups.clear();
            host.connect.drill = false;
            (format!("how {name} is reached"), flattened(&host.comparable()))
        });
        Self { reached: reached.collect(), done }
    }
}

/// Indexes every map in a tree by its span.
fn index<'a>(tree: &'a Tree, maps: &mut HashMap<Span, &'a Tree>) {
    match &tree.value {
        Node::Map(entries) => {
            maps.insert(tree.span, tree);
            for (_, value) in entries {
                index(value, maps);
            }
        }
        Node::List(items) => items.iter().for_each(|item| index(item, maps)),
        _ => {}
    }
}

struct Walk<'a> {
    maps: HashMap<Span, &'a Tree>,
    touched: Hosts,
    scope: RunScope,
    done: Lines,
}

impl Walk<'_> {
    fn book(&mut self, book: &Runbook, name: &str) {
        let mut text = Text { fields: Fields::of_book(book), scope: &self.scope, lines: Vec::new() };
        for key in OF_A_BOOK {
            book.tree.get(key).into_iter().for_each(|tree| text.add(key, tree));
        }
        let lines = text.lines.join("\n");
        self.done.insert(name.to_owned(), lines);
    }

    /// `each` is the `for_each` list of an enclosing group.
    fn steps(&mut self, steps: &[Step], each: Option<&Expr>) {
        for step in steps {
            let each = step.flow.for_each.as_ref().or(each);
            self.step(step, each);
            match &step.body {
                StepBody::Group(members) => self.steps(members, each),
                StepBody::Use(uses) => self.part(step, uses),
                _ => {}
            }
            self.steps(&step.flow.always, each);
        }
    }

    fn step(&mut self, step: &Step, each: Option<&Expr>) {
        let scope = &self.scope;
        let mut text = Text { fields: Fields::of_step(step, each, scope, &self.touched), scope, lines: Vec::new() };
        for (key, selector) in [("hosts", &step.hosts), ("run_on", &step.flow.run_on)] {
            text.lines.extend(selector.iter().flat_map(|selector| prefixed(key, &hosts(selector, scope))));
        }
        if let Some(Tree { value: Node::Map(entries), .. }) = self.maps.get(&step.span) {
            for (key, tree) in entries.iter().filter(|(key, _)| !NOT_OF_A_STEP.contains(&key.as_str())) {
                text.add(key, tree);
            }
        }
        text.lines.extend(text.fields.rest(scope));
        let lines = text.lines.join("\n");
        self.done.insert(format!("step {}", step.path), lines);
    }

    /// Walks the steps of a part in its own namespace.
    fn part(&mut self, step: &Step, uses: &UseStep) {
        let Some(book) = &uses.book else { return };
        // planning reports any error
        let (before, _) = enter_part(&mut self.scope, step, uses);
        self.book(book, &format!("the runbook {} at {}", book.name.value, step.path));
        self.steps(uses.steps(), None);
        self.scope.enter(&before);
    }
}

/// Collects the rendered lines of a step or runbook.
struct Text<'a, 'w> {
    fields: Fields<'a>,
    scope: &'w RunScope,
    lines: Vec<String>,
}

impl Text<'_, '_> {
    fn add(&mut self, key: &str, tree: &Tree) {
        if let Some(setting) = self.scope.book().settings.iter().find(|setting| setting.span() == tree.span) {
            return self.lines.extend(prefixed(key, &as_typed(&setting.value)));
        }
        if !matches!(tree.value, Node::Map(_))
            && let Some(lines) = self.fields.take(tree.span, key, self.scope)
        {
            self.lines.extend(lines);
            return;
        }
        match &tree.value {
            Node::Map(entries) => {
                for (name, value) in entries {
                    self.add(&format!("{key}.{}", name.value), value);
                }
            }
            // a single value equals a list of one
            Node::List(items) if items.len() == 1 => self.add(key, &items[0]),
            Node::List(items) => {
                for (n, item) in items.iter().enumerate() {
                    self.add(&format!("{key}[{n}]"), item);
                }
            }
            scalar => self.lines.extend(prefixed(key, scalar.text().unwrap_or("null"))),
        }
    }
}

#[cfg(test)]
mod tests;
