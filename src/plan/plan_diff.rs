//! What another plan would do otherwise, in lines that can be compared: whom it is about and how they are reached, and each
//! step with every text as it would be for each host. What is only for readers does not count: comments, titles, names of
//! what is used, values that nothing uses. Pure.
//!
//! A text whose values are all known is told by what it comes to, so that two ways of writing the same are the same. One
//! that waits for what a step finds, or holds a secret, is told as it is written, with the values in it that are known.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use indexmap::IndexMap;

use crate::base::span::Span;
use crate::inventory::HostName;
use crate::runbook::{Body, Runbook, Step, Use, as_typed};
use crate::template::Expr;
use crate::text::{Node, Tree};

use super::drift::{Drift, flattened, shown};
use super::hosts::touched;
use super::rendered_fields::{Fields, Hosts, hosts, prefixed};
use super::target_resolver::enter_part;
use super::{Plan, RunScope};

/// Keys of a step that are for readers, or told otherwise.
const NOT_OF_A_STEP: [&str; 7] = ["id", "title", "why", "hosts", "run_on", "steps", "always"];

/// Keys of a runbook that are done, besides its steps.
const OF_A_BOOK: [&str; 5] = ["risk", "lock", "defaults", "on_failure", "outputs"];

/// What would be done otherwise by `now` than by `then`.
pub fn differences(then: &Arc<Plan>, now: &Arc<Plan>) -> Vec<Drift> {
    let redactor = then.redactor();
    now.register_secrets(&redactor);
    let (before, after) = (Effects::of(then), Effects::of(now));
    // who is no longer touched, or is now, is told by the targets and steps
    let reached = before.reached.keys().filter(|name| after.reached.contains_key(*name));
    let mut all: Vec<Drift> = reached.filter_map(|name| differ(name, &before.reached, &after.reached)).collect();
    let new = after.done.keys().filter(|name| !before.done.contains_key(*name));
    all.extend(before.done.keys().chain(new).filter_map(|name| differ(name, &before.done, &after.done)));
    let order = |of: &Effects, other: &Effects| {
        let both = of.done.keys().filter(|name| other.done.contains_key(*name));
        both.cloned().collect::<Vec<_>>().join("\n")
    };
    let (old, new) = (order(&before, &after), order(&after, &before));
    if old != new {
        all.push(Drift { what: "the order".to_owned(), lines: shown(&old, &new) });
    }
    let clean = |line: String| redactor.redact(line).to_string();
    all.into_iter().map(|one| Drift { lines: one.lines.into_iter().map(clean).collect(), ..one }).collect()
}

/// Lines, by what they are of.
type Lines = IndexMap<String, String>;

fn differ(name: &String, before: &Lines, after: &Lines) -> Option<Drift> {
    let (old, new) = (before.get(name), after.get(name));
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
    /// How hosts are reached.
    reached: Lines,
    /// The targets, the head of each runbook, the steps in order.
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
        // in which order they are declared makes no difference, and a plan does not keep it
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
        let reached = stored.hosts.into_iter().filter(|(name, _)| touched.iter().any(|host| host.as_str() == name));
        let reached = reached.map(|(name, mut host)| {
            // these count where something reads them
            host.vars.clear();
            host.shared.clear();
            host.groups.clear();
            host.connect.drill = false;
            (format!("how {name} is reached"), flattened(&host.comparable()))
        });
        Self { reached: reached.collect(), done }
    }
}

/// Every map of a text by its place.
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

    /// `each`: the list of a group around them over whose items they are done.
    fn steps(&mut self, steps: &[Step], each: Option<&Expr>) {
        for step in steps {
            let each = step.flow.for_each.as_ref().or(each);
            self.step(step, each);
            match &step.body {
                Body::Group(members) => self.steps(members, each),
                Body::Use(uses) => self.part(step, uses),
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

    /// The steps of a part, in its own names.
    fn part(&mut self, step: &Step, uses: &Use) {
        let Some(book) = &uses.book else { return };
        // what is wrong with it is told where the plan is made
        let (before, _) = enter_part(&mut self.scope, step, uses);
        self.book(book, &format!("the runbook {} at {}", book.name.value, step.path));
        self.steps(uses.steps(), None);
        self.scope.enter(&before);
    }
}

/// A text as it would be carried out, line by line.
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
            // one and a list of one are the same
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
