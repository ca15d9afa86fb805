//! Resolves the names in scope for a template, and reports all others.

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;

use crate::gate::{ANSWER, Gate, GateInput, list_of_each};
use crate::model::{Runbook, Step, StepBody};
use crate::params::ValueType;
use crate::pick::Pick;
use crate::watch::WatchPattern;
use refloat_action::Action;
use refloat_action::guard::CountBound;
use refloat_action::probe::{ParseFormat, Probe};
use refloat_base::diag::Diagnostic;
use refloat_base::nearest::nearest;
use refloat_base::span::Span;
use refloat_base::words::list_few;
use refloat_inventory::Selector;
use refloat_template::{AnyText, RefBase};
use refloat_text::HostAmount;

use super::kinds::{self, Sort};

/// The context-dependent names available at a position: a host, a result.
#[derive(Clone, Debug)]
pub(super) struct NameScope {
    host: bool,
    /// Whether that is this machine, which is none of those that other steps are about.
    controller: bool,
    way: Way,
    result: Answer,
    /// The kinds of what is in it.
    pub(super) sorts: HashMap<&'static str, Sort>,
}

/// The way to read the value of each host at a place that has no host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    /// The step gets `hosts`.
    Hosts,
    /// The step gets `for_each`, and asks once for each host.
    ForEach,
    None,
}

/// Whether there is a `result` at a place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    /// There is none.
    None,
    /// There is one, and any field may be in it.
    Any,
    /// There is one with these fields.
    Of(&'static [&'static str]),
}

impl Answer {
    pub(super) fn of(probe: &Probe) -> Self {
        probe.fields().map_or(Self::Any, Self::Of)
    }
}

impl NameScope {
    pub(super) fn host() -> Self {
        Self { host: true, controller: false, way: Way::Hosts, result: Answer::None, sorts: HashMap::new() }
    }

    pub(super) fn controller() -> Self {
        Self { controller: true, ..Self::host() }
    }

    /// In a step without hosts, which could have them.
    pub(super) fn nowhere() -> Self {
        Self { host: false, ..Self::host() }
    }

    /// Read once for all hosts: a question, a lock, what a runbook gets or returns.
    pub(super) fn once() -> Self {
        Self { way: Way::None, ..Self::nowhere() }
    }

    /// In a question whose answers come from a list.
    pub(super) fn choices() -> Self {
        Self { way: Way::ForEach, ..Self::nowhere() }
    }

    pub(super) fn with_result(&self, result: Answer) -> Self {
        Self { result, ..self.clone() }
    }

    pub(super) fn after(&self, probe: &Probe) -> Self {
        Self { result: Answer::of(probe), sorts: kinds::result_of(probe), ..self.clone() }
    }

    pub(super) fn after_action(&self, action: &dyn Action, parse: Option<&ParseFormat>) -> Self {
        let names = action.outputs();
        Self { result: Answer::Of(names), sorts: kinds::result_of_action(names, parse), ..self.clone() }
    }
}

/// So many of the names that there are stand in the help, at most.
const NAMED: usize = 30;

/// A reference that cannot be right.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Wrong {
    pub(super) code: &'static str,
    pub(super) message: String,
    pub(super) help: Option<String>,
    /// Whether the help names what was probably meant.
    is_typo: bool,
}

impl Wrong {
    pub(super) fn new(code: &'static str, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), help: None, is_typo: false }
    }

    pub(super) fn help(self, help: impl Into<String>) -> Self {
        Self { help: Some(help.into()), ..self }
    }

    pub(super) fn at(self, place: Span) -> Diagnostic {
        Diagnostic::error(self.code, place, self.message).maybe_help(self.help)
    }

    /// A step needs one that runs at the same time.
    pub(super) fn beside(step: &str) -> Self {
        Self::new("not-parallel", format!("this needs step `{step}`, which runs at the same time"))
            .help(format!("move `{step}` before the group with `parallel_steps`, or put both into one group inside it"))
    }

    fn unknown<'a>(what: &str, name: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        Self::unknown_name(format!("there is no {what} `{name}`"), name, known)
    }

    /// "a host has no field `nmae`".
    fn lacks<'a>(owner: &str, what: &str, name: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        Self::unknown_name(format!("{owner} has no {what} `{name}`"), name, known)
    }

    fn unknown_name<'a>(message: String, name: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        let known: Vec<&str> = known.into_iter().collect();
        let wrong = Self::new("unknown-name", message);
        match nearest(name, known.iter().copied()) {
            Some(near) => Self { is_typo: true, ..wrong }.help(format!("did you mean `{near}`?")),
            None if known.is_empty() => wrong,
            None => wrong.help(format!("available: {}", list_few(known, NAMED))),
        }
    }
}

/// The cardinality of a selector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Count {
    /// Never more than one.
    One,
    /// One or more.
    Many,
    /// A name that the inventory gives to a host, or to a group.
    NotKnown,
}

/// Names defined up to the current step.
pub(super) struct Known<'a> {
    runbook: &'a Runbook,
    targets: IndexMap<String, Count>,
    /// Earlier outputs with a separate value for each of several hosts: `step`, or `step.output` for a part.
    many: HashSet<String>,
    /// Host counts of the targets that depend only on the inventory.
    pub(super) sizes: IndexMap<String, usize>,
    /// The kinds of their outputs.
    pub(super) kinds: kinds::Outputs,
    /// The outputs of the steps so far; `None`: any name may be one.
    steps: IndexMap<String, Option<HashSet<String>>>,
    judges: IndexMap<String, bool>,
    /// The steps that run at the same time as this one.
    beside: HashSet<String>,
    each: Loop,
}

/// The loop around a place. A later one has all the names of an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Loop {
    None,
    /// `repeat`, with `index`.
    Rounds,
    /// `for_each`, with `item` too. Outputs become lists.
    Items,
}

impl Loop {
    pub(super) fn of(step: &Step) -> Self {
        if step.flow.for_each.is_some() || step.flow.broken {
            Self::Items
        } else if step.flow.repeat.is_some() {
            Self::Rounds
        } else {
            Self::None
        }
    }
}

const HOST_FIELDS: &[&str] = &["name", "address", "groups", "vars", "outputs", "outcomes"];

impl<'a> Known<'a> {
    pub(super) fn new(runbook: &'a Runbook) -> Self {
        let mut known = Self {
            runbook,
            targets: IndexMap::new(),
            many: HashSet::new(),
            sizes: IndexMap::new(),
            kinds: kinds::Outputs::default(),
            steps: IndexMap::new(),
            judges: IndexMap::new(),
            beside: HashSet::new(),
            each: Loop::None,
        };
        for (name, param) in runbook.params.iter().filter(|(_, param)| param.limits.kind.is_target()) {
            let count = if param.limits.kind.value == ValueType::Host { Count::One } else { Count::Many };
            known.targets.insert(name.clone(), count);
        }
        for (name, target) in &runbook.targets {
            let count = known.count(&target.selector);
            known.targets.insert(name.clone(), count);
        }
        known
    }

    pub(super) fn runbook(&self) -> &'a Runbook {
        self.runbook
    }

    /// From here on it is in the loop that `begins`, too. Gives back how it was outside.
    pub(super) fn each(&mut self, begins: Loop) -> Loop {
        let outside = self.each;
        self.each = outside.max(begins);
        outside
    }

    /// From here on it is as it was outside.
    pub(super) fn leave_each(&mut self, outside: Loop) {
        self.each = outside;
    }

    /// Says whether a step, with those inside of it, runs at the same time as what is checked next.
    pub(super) fn set_beside(&mut self, step: &Step, beside: bool) {
        if beside {
            self.beside.insert(step.id.value.clone());
        } else {
            self.beside.remove(&step.id.value);
        }
        let members = if let StepBody::Group(members) = &step.body { &members[..] } else { &[] };
        for inner in members.iter().chain(&step.flow.always) {
            self.set_beside(inner, beside);
        }
    }

    pub(super) fn is_beside(&self, id: &str) -> bool {
        self.beside.contains(id)
    }

    fn count(&self, selector: &Selector) -> Count {
        match selector.single_name() {
            _ if selector.is_one() => Count::One,
            _ if selector.is_broken() => Count::NotKnown,
            Some(name) => self.targets.get(name).copied().unwrap_or(Count::NotKnown),
            None => Count::Many,
        }
    }

    /// Whether a selector may have several hosts. `size` is their number, if the inventory tells.
    pub(super) fn is_many(&self, hosts: &Selector, size: Option<usize>) -> bool {
        size.map_or_else(|| self.count(hosts) == Count::Many, |size| size > 1)
    }

    /// Whether each host has its own value at a path.
    pub(super) fn differs_by_host(&self, path: &[String]) -> bool {
        self.check(path, &NameScope::once()).is_err_and(|wrong| matches!(wrong.code, "needs-host" | "which-host"))
    }

    pub(super) fn add_pick(&mut self, pick: &Pick) {
        let one = pick.ranking.is_some() || matches!(pick.amount, CountBound::Exactly(HostAmount::Number(1)));
        self.targets.insert(pick.name.value.clone(), if one { Count::One } else { Count::Many });
    }

    /// `size`: how many hosts it is about, where the inventory alone decides.
    pub(super) fn add_step(&mut self, step: &Step, size: Option<usize>) {
        let mut outputs: HashSet<String> = step.outputs.keys().cloned().collect();
        let mut open = self.runbook.broken.steps.contains(&step.id.value);
        outputs.extend(self.runbook.broken.outputs.get(&step.id.value).into_iter().flatten().cloned());
        match &step.body {
            StepBody::Action(action) => outputs.extend(action.outputs().iter().map(|name| (*name).to_owned())),
            StepBody::Controller(action) => outputs.extend(action.outputs().into_iter().map(str::to_owned)),
            StepBody::Gather(probes) => outputs.extend(probes.keys().cloned()),
            StepBody::Use(uses) => match &uses.book {
                Some(book) => outputs.extend(book.outputs.keys().cloned()),
                None => open = true,
            },
            StepBody::Gate(Gate { wants: GateInput::Answer { .. }, .. }) => drop(outputs.insert(ANSWER.to_owned())),
            StepBody::Pick(_)
            | StepBody::Judge(..)
            | StepBody::Wait(_)
            | StepBody::Watch
            | StepBody::Gate(_)
            | StepBody::Group(_) => {}
        }
        for entry in step.watch.iter().flat_map(|watch| &watch.expect) {
            if let WatchPattern::Matches(text) = &entry.pattern {
                match regex::Regex::new(&text.source().value) {
                    Ok(regex) => outputs.extend(regex.capture_names().flatten().map(str::to_owned)),
                    Err(_) => open = true,
                }
            }
        }
        if step.hosts.as_ref().is_some_and(|hosts| self.is_many(hosts, size)) {
            let id = &step.id.value;
            match &step.body {
                StepBody::Use(uses) => {
                    let own = uses.book.iter().flat_map(|book| outputs_of_hosts(book));
                    self.many.extend(own.map(|name| format!("{id}.{name}")));
                }
                StepBody::Gate(_) | StepBody::Group(_) => {}
                _ => drop(self.many.insert(id.clone())),
            }
        }
        if !open {
            let given = kinds::Outputs::of(step, self.each == Loop::Items, self);
            self.kinds.add(given);
        }
        self.steps.insert(step.id.value.clone(), (!open).then_some(outputs));
        let judges = matches!(step.body, StepBody::Judge(..)) || self.runbook.broken.steps.contains(&step.id.value);
        self.judges.insert(step.id.value.clone(), judges);
    }

    /// The ids of the earlier steps.
    pub(super) fn ids(&self) -> impl Iterator<Item = &str> {
        self.steps.keys().map(String::as_str)
    }

    /// Whether an earlier step asks guards; `None`: there is no such step yet.
    pub(super) fn judging(&self, id: &str) -> Option<bool> {
        self.judges.get(id).copied()
    }

    /// The earlier steps that ask guards.
    pub(super) fn judges(&self) -> impl Iterator<Item = &str> {
        self.judges.iter().filter(|(_, judges)| **judges).map(|(id, _)| id.as_str())
    }

    /// The type of a param or var, by `params` or `vars` and its name.
    pub(super) fn kind(&self, root: &str, name: &str) -> Option<ValueType> {
        let limits = match root {
            "params" => self.runbook.params.get(name).map(|param| &param.limits),
            "vars" => self.runbook.vars.get(name).map(|var| &var.limits),
            _ => None,
        };
        limits.map(|limits| limits.kind.value)
    }

    /// Checks a path from the root.
    pub(super) fn check(&self, path: &[String], place: &NameScope) -> Result<(), Wrong> {
        let parts: Vec<&str> = path.iter().map(String::as_str).collect();
        let (root, rest) = parts.split_first().ok_or_else(|| Wrong::new("unknown-name", "an empty path"))?;
        let name = rest.first().copied();
        match *root {
            "params" => self.param(name),
            "vars" => {
                self.need_host(place, &parts)?;
                self.var(name)
            }
            "host" => {
                self.need_host(place, &parts)?;
                one_of("a host", name, &["name", "address", "groups"])
            }
            "run" => one_of("the run", name, &["id", "started_at", "mode", "operator"]),
            "outputs" => {
                self.output(rest)?;
                self.need_one(place, &parts)
            }
            "outcomes" => {
                self.outcome(name)?;
                self.need_one(place, &parts)
            }
            "targets" => self.target(rest),
            "result" => match (&place.result, name) {
                (Answer::None, _) => Err(Wrong::new("no-result", "there is no `result` here")
                    .help("only a probe or an action has a `result`; earlier steps have `outputs.<step>.<name>`")),
                (Answer::Of(fields), Some(name)) => one_of("this result", Some(name), fields),
                (Answer::Any | Answer::Of(_), _) => Ok(()),
            },
            "item" if self.each == Loop::Items => Ok(()),
            "index" if self.each != Loop::None => Ok(()),
            "item" => Err(Wrong::new("no-item", "`item` needs a `for_each`")),
            "index" => Err(Wrong::new("no-item", "`index` needs a `for_each` or a `repeat`")),
            // the drill checks these
            "env" | "values" | "setup" if self.runbook.of_drill => Ok(()),
            "env" => Err(Wrong::new("no-env", "there is no `env.X`").help("declare a param with `env: NAME`")),
            other => {
                let wrong = Wrong::unknown(
                    "name",
                    other,
                    ["params", "vars", "host", "run", "outputs", "outcomes", "targets", "result"],
                );
                Err(if rest.is_empty() && !wrong.is_typo {
                    wrong.help(format!("quote a string: \"{other}\""))
                } else {
                    wrong
                })
            }
        }
    }

    /// Checks a path that begins at a host.
    pub(super) fn check_at_host(&self, path: &[String]) -> Result<(), Wrong> {
        let parts: Vec<&str> = path.iter().map(String::as_str).collect();
        let Some((field, rest)) = parts.split_first() else { return Ok(()) };
        match *field {
            "vars" => self.var(rest.first().copied()),
            "outputs" => self.output(rest),
            "outcomes" => self.outcome(rest.first().copied()),
            "name" | "address" | "groups" => Ok(()),
            "params" | "run" | "targets" | "host" => Err(Wrong::new(
                "wrong-scope",
                format!("inside `#each`, names belong to the host; `{field}` is outside"),
            )
            .help(format!("write `../{}`", parts.join(".")))),
            other => Err(Wrong::lacks("a host", "field", other, HOST_FIELDS.iter().copied())),
        }
    }

    /// Whether a name is declared in a way that could not be understood.
    fn is_broken(&self, section: &str, names: &HashSet<String>, name: &str) -> bool {
        names.contains(name) || self.runbook.broken.sections.contains(section)
    }

    fn param(&self, name: Option<&str>) -> Result<(), Wrong> {
        let Some(name) = name else { return Err(Wrong::new("unknown-name", "`params` needs a name, `params.x`")) };
        match self.runbook.params.get(name) {
            None if self.is_broken("params", &self.runbook.broken.params, name) => Ok(()),
            None => Err(Wrong::unknown("param", name, self.runbook.params.keys().map(String::as_str))),
            Some(param) if param.limits.kind.is_target() => {
                Err(Wrong::new("target-param", format!("`{name}` is a target, not a value"))
                    .help(format!("write `targets.{name}`")))
            }
            Some(_) => Ok(()),
        }
    }

    fn var(&self, name: Option<&str>) -> Result<(), Wrong> {
        let Some(name) = name else { return Err(Wrong::new("unknown-name", "`vars` needs a name, `vars.x`")) };
        if let Some(step) = self.runbook.vars.get(name).and_then(|_| self.read_by(name, &mut HashSet::new())) {
            if self.is_beside(step) {
                return Err(Wrong::beside(step));
            }
            let message = format!("`vars.{name}` needs step `{step}`, which runs later");
            return Err(Wrong::new("later-step", message).help(format!("move step `{step}` before this one")));
        }
        if self.runbook.vars.contains_key(name) || self.is_broken("vars", &self.runbook.broken.vars, name) {
            return Ok(());
        }
        let mut wrong = Wrong::unknown("var", name, self.runbook.vars.keys().map(String::as_str));
        if !wrong.is_typo {
            wrong = wrong.help(format!("declare it: `vars: {{ {name}: {{ type: string }} }}`"));
        }
        Err(wrong)
    }

    /// The step that finds the default of a var, when it has not run yet.
    fn read_by<'b>(&'b self, name: &'b str, seen: &mut HashSet<&'b str>) -> Option<&'b str> {
        let mut texts = Vec::new();
        self.runbook.vars.get(name)?.texts(&mut |text| texts.push(text));
        let new = seen.insert(name);
        if !new {
            return None;
        }
        texts.into_iter().flat_map(AnyText::references).find_map(|reference| match reference.path.as_slice() {
            [root, step, ..] if root == "outputs" || root == "outcomes" => {
                let later = !self.steps.contains_key(step) && self.runbook.step(step).is_some();
                (later || self.is_beside(step)).then_some(step.as_str())
            }
            [root, other, ..] if root == "vars" => self.read_by(other, seen),
            _ => None,
        })
    }

    fn output(&self, path: &[&str]) -> Result<(), Wrong> {
        let Some((step, rest)) = path.split_first() else {
            return Err(Wrong::new("unknown-name", "`outputs` needs a step, `outputs.<step>.<name>`"));
        };
        let outputs = self.earlier(step)?;
        match (outputs, rest.first()) {
            (Some(known), Some(name)) if !known.contains(*name) => {
                let mut names: Vec<&str> = known.iter().map(String::as_str).collect();
                names.sort_unstable();
                Err(Wrong::lacks(&format!("step `{step}`"), "output", name, names))
            }
            _ => self.nested_output(step, rest),
        }
    }

    fn nested_output(&self, step: &str, path: &[&str]) -> Result<(), Wrong> {
        let Some(StepBody::Controller(action)) = self.runbook.step(step).map(|step| &step.body) else { return Ok(()) };
        match action.shape().and_then(|shape| shape.first_unknown(path)) {
            Some((at @ 1.., known)) => {
                Err(Wrong::lacks(&format!("`outputs.{step}.{}`", path[..at].join(".")), "field", path[at], known))
            }
            _ => Ok(()),
        }
    }

    fn outcome(&self, step: Option<&str>) -> Result<(), Wrong> {
        let group = step.and_then(|id| self.runbook.step(id)).filter(|step| matches!(step.body, StepBody::Group(_)));
        if let Some(group) = group.filter(|step| !self.runbook.broken.steps.contains(&step.id.value)) {
            let message = format!("`{}` is a group and has no outcome", group.id.value);
            return Err(Wrong::new("no-outcome", message).help("name one of its steps"));
        }
        step.map_or_else(
            || Err(Wrong::new("unknown-name", "`outcomes` needs a step, `outcomes.<step>`")),
            |step| self.earlier(step).map(|_| ()),
        )
    }

    fn earlier(&self, step: &str) -> Result<&Option<HashSet<String>>, Wrong> {
        if self.is_beside(step) {
            return Err(Wrong::beside(step));
        }
        if let Some(outputs) = self.steps.get(step) {
            return Ok(outputs);
        }
        if self.runbook.step(step).is_some() {
            return Err(Wrong::new("later-step", format!("step `{step}` runs later"))
                .help("only earlier steps have outputs and outcomes"));
        }
        Err(Wrong::unknown("step", step, self.steps.keys().map(String::as_str)))
    }

    /// `path` begins with `outputs` or `outcomes`, and a step.
    fn need_one(&self, place: &NameScope, path: &[&str]) -> Result<(), Wrong> {
        let [root, step, rest @ ..] = path else { return Ok(()) };
        let of_part = || rest.first().is_some_and(|name| self.many.contains(&format!("{step}.{name}")));
        if place.host && !place.controller || !self.many.contains(*step) && !of_part() {
            return Ok(());
        }
        let whole = path.join(".");
        let wrong = Wrong::new("which-host", format!("`{whole}` has a value for each host"));
        let hosts = self.runbook.step(step).and_then(|step| step.hosts.as_ref());
        let target = hosts.and_then(Selector::single_name).filter(|name| self.targets.contains_key(*name));
        let of =
            target.map_or_else(|| "declare the hosts as a target `t`, and write".to_owned(), |_| "write".to_owned());
        let target = target.unwrap_or("t");
        if place.way == Way::ForEach {
            let each = list_of_each(target, &whole);
            return Err(wrong.help(format!("{each}; for the list of one host, {of} `targets.{target}.one.{whole}`")));
        }
        Err(wrong.help(format!(
            "{of} `targets.{target}.map(h => h.{whole})` for all values, or `targets.PICKED.one.{whole}` for one{}",
            if *root == "outputs" && place.way == Way::Hosts { "; or add `hosts:` to this step" } else { "" }
        )))
    }

    /// `path` begins with `host` or `vars`.
    fn need_host(&self, place: &NameScope, path: &[&str]) -> Result<(), Wrong> {
        if place.host {
            return Ok(());
        }
        let field = match path {
            ["host", field, ..] => (*field).to_owned(),
            ["host"] => "name".to_owned(),
            other => other.join("."),
        };
        let target = self.targets.keys().next().map_or("t", String::as_str);
        let add = if place.way == Way::Hosts { "add `hosts:` to the step, or " } else { "" };
        let help = format!(
            "{add}write `targets.{target}.one.{field}` for its only host, or `join(targets.{target}.map(h => h.{field}))` for all"
        );
        let help =
            if place.way == Way::ForEach { format!("{}; or {help}", list_of_each(target, &field)) } else { help };
        Err(Wrong::new("needs-host", format!("`{}` needs a host", path.join("."))).help(help))
    }

    fn target(&self, path: &[&str]) -> Result<(), Wrong> {
        let Some((name, rest)) = path.split_first() else {
            return Err(Wrong::new("unknown-name", "`targets` needs a name, `targets.x`"));
        };
        if !self.targets.contains_key(*name) {
            let broken = &self.runbook.broken;
            if self.is_broken("targets", &broken.targets, name) || broken.sections.contains("params") {
                return Ok(());
            }
            let wrong = Wrong::unknown("target", name, self.targets.keys().map(String::as_str));
            let help = if self.runbook.of_drill {
                "a drill has no `targets`; write the name of a host, which resolves in the lab".to_owned()
            } else {
                let target = name.replace('-', "_");
                format!("if `{name}` is a group, give it a name here: `targets: {{ {target}_hosts: {name} }}`")
            };
            return Err(if wrong.is_typo { wrong } else { wrong.help(help) });
        }
        match rest.split_first() {
            None => Ok(()),
            Some((&"one", _)) if self.sizes.get(*name).is_some_and(|hosts| *hosts != 1) => {
                let hosts = self.sizes.get(*name).copied().unwrap_or_default();
                let message = format!("expected one host in `targets.{name}`, found {hosts}");
                Err(Wrong::new("which-host", message)
                    .help(format!("`pick` one of them, or write `{name}[0]` for the first")))
            }
            Some((&"one", rest)) => {
                let owned: Vec<String> = rest.iter().map(|part| (*part).to_owned()).collect();
                self.check_at_host(&owned)
            }
            Some((index, rest)) if index.bytes().all(|b| b.is_ascii_digit()) => {
                let owned: Vec<String> = rest.iter().map(|part| (*part).to_owned()).collect();
                self.check_at_host(&owned)
            }
            Some((&("length" | "len" | "size" | "count"), _)) => {
                Err(Wrong::new("list-field", format!("`targets.{name}` is a list, and has no fields"))
                    .help(format!("write `len(targets.{name})`")))
            }
            Some((other, _)) => {
                Err(Wrong::new("list-field", format!("`targets.{name}` is a list of hosts and has no `{other}`")).help(
                    format!(
                        "write `targets.{name}.one.{other}` for its only host, or `targets.{name}.map(h => h.{other})`"
                    ),
                ))
            }
        }
    }
}

/// The outputs of a runbook that each of its hosts has for itself: they read what belongs to a host.
pub fn outputs_of_hosts(book: &Runbook) -> Vec<&str> {
    let mut known = Known::new(book);
    for step in book.own_steps() {
        for pick in step.picks() {
            known.add_pick(pick);
        }
        known.add_step(step, None);
    }

    let outputs = book.outputs.iter();
    let own = outputs.filter(|(_, output)| {
        let mut read = output.references().iter().filter(|reference| reference.base == RefBase::Root);
        read.any(|reference| known.differs_by_host(&reference.path))
    });
    own.map(|(name, _)| name.as_str()).collect()
}

fn one_of(owner: &str, name: Option<&str>, known: &[&str]) -> Result<(), Wrong> {
    match name {
        Some(name) if known.contains(&name) => Ok(()),
        Some(name) => Err(Wrong::lacks(owner, "field", name, known.iter().copied())),
        None => Ok(()),
    }
}
