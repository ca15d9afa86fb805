//! Finds the fields of a step that are rendered at run time (texts, expressions, selectors, templates and files), and the
//! hosts for which each is rendered.

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};

use indexmap::{IndexMap, IndexSet};

use refloat_action::guard::{Guard, GuardKind, HostCondition};
use refloat_action::probe::Probe;
use refloat_base::clock::Timestamp;
use refloat_base::span::Span;
use refloat_inventory::Selector;
use refloat_runbook::{Pick, Runbook, Step, StepBody};
use refloat_template::{
    AnyText, CompiledText, EvalError, Expr, ReadError, RefBase, Reference, Scope, ScopeBase, ScopeValue, Value,
};
use refloat_text::Sp;

use super::drift::content;
use super::{HostValues, RunScope};

/// The hosts for which a field is rendered; `None` stands for no host.
pub(super) type Hosts = Rc<[Option<String>]>;

/// For a field that is rendered once, without a host.
pub(super) fn no_host() -> Hosts {
    Rc::new([None])
}

/// Path roots whose values are known before a run.
const KNOWN: [&str; 4] = ["params", "vars", "host", "targets"];

/// Fields of a host that are known before a run.
const KNOWN_OF_HOSTS: [&str; 4] = ["name", "address", "groups", "vars"];

enum Field<'a> {
    Text(&'a dyn AnyText),
    /// An inline template.
    Inline(&'a Sp<String>, &'a CompiledText),
    /// The name and contents of a template file.
    Template(&'a Sp<String>, CompiledText),
    /// The name of a file that is sent verbatim.
    File(&'a Sp<String>),
    Hosts(&'a Selector),
    /// A guard's failure message, which has no effect on the run.
    Message(&'a dyn AnyText),
}

impl Field<'_> {
    fn span(&self) -> Span {
        match self {
            Self::Text(text) | Self::Message(text) => text.source().span,
            Self::Inline(name, _) | Self::Template(name, _) | Self::File(name) => name.span,
            Self::Hosts(selector) => selector.span(),
        }
    }

    fn references(&self) -> &[Reference] {
        match self {
            Self::Text(text) => text.references(),
            Self::Inline(_, compiled) => compiled.references(),
            Self::Template(_, compiled) => compiled.references(),
            Self::File(_) | Self::Hosts(_) | Self::Message(_) => &[],
        }
    }

    /// Renders the field for a host and the items of `each`.
    fn render(&self, scope: &RunScope, host: Option<&str>, each: Option<&Expr>) -> String {
        let view = HostValues::new(scope, host, None);
        let reads = || read(self.references(), each, &view);
        let template = |compiled: &CompiledText| {
            let rendered = |scope: &dyn Scope| compiled.render(scope).map(|rendered| rendered.text.into());
            value_or_source(compiled.source(), reads(), &rendered, &view)
        };
        match self {
            Self::Text(text) => value_or_source(&text.source().value, reads(), &|scope| text.try_out(scope), &view),
            Self::Inline(_, compiled) => template(compiled),
            Self::Template(_, compiled) => template(compiled),
            Self::File(name) => format!("{}\n{}", name.value, content(&scope.file(&name.value).unwrap_or_default())),
            Self::Hosts(selector) => hosts(selector, scope),
            Self::Message(_) => String::new(),
        }
    }

    /// Whether the value may differ between hosts.
    fn is_of_a_host(&self) -> bool {
        let of_a_host = |read: &Reference| matches!(read.path.first().map(String::as_str), Some("vars" | "host"));
        self.references().iter().any(of_a_host)
    }
}

/// The hosts of a selector, or its text if they are picked later.
pub(super) fn hosts(selector: &Selector, scope: &RunScope) -> String {
    match scope.resolve(selector) {
        Ok(hosts) if hosts.is_empty() => "none".to_owned(),
        Ok(hosts) => hosts.join(", "),
        Err(_) => selector.text(),
    }
}

/// The references that are known before a run, as `path = value`. `Err` if any reference is unknown or secret.
type Reads = Result<IndexSet<String>, IndexSet<String>>;

fn read(references: &[Reference], each: Option<&Expr>, view: &HostValues<'_>) -> Reads {
    let mut known = IndexSet::new();
    let mut open = false;
    for reference in references {
        let root = reference.path.first().map_or("", String::as_str);
        // skip an element of a list that is itself referenced
        let Some(expression) = reference.expression() else { continue };
        let known_roots = if reference.base == RefBase::Root { KNOWN } else { KNOWN_OF_HOSTS };
        let (expression, value) = match each {
            _ if known_roots.contains(&root) => {
                let value = Expr::from(expression.as_str()).eval(view);
                (expression, value)
            }
            Some(list) if root == "item" && reference.path.len() > 1 => {
                open = true;
                (format!("{expression} of {}", list.words()), list.of_each(&reference.path[1..], view))
            }
            _ => {
                open = true;
                continue;
            }
        };
        match value {
            Ok(value) if value.gap().is_none() => {
                open |= value.holds_secret();
                known.insert(format!("{expression} = {}", shown(&value)));
            }
            _ => open = true,
        }
    }
    if open { Err(known) } else { Ok(known) }
}

/// Renders a text. If it uses an unknown value, a secret or the time, returns its source followed by the known values.
fn value_or_source(
    source: &str,
    reads: Reads,
    value: &dyn Fn(&dyn Scope) -> Result<Value, EvalError>,
    view: &HostValues<'_>,
) -> String {
    let timed = Timed { view, asked: AtomicBool::new(false) };
    let value = reads.as_ref().ok().and_then(|_| value(&timed).ok());
    match value.filter(|value| value.gap().is_none() && !value.holds_secret()) {
        Some(value) if !timed.asked.into_inner() => shown(&value),
        _ => {
            let (Ok(known) | Err(known)) = reads;
            std::iter::once(source.to_owned()).chain(known).collect::<Vec<_>>().join("\n")
        }
    }
}

/// Detects reads of the current time, which would make every rendering differ.
struct Timed<'a> {
    view: &'a HostValues<'a>,
    asked: AtomicBool,
}

impl Scope for Timed<'_> {
    fn read(&self, base: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        self.view.read(base, path)
    }

    fn now(&self) -> Timestamp {
        self.asked.store(true, Ordering::Relaxed);
        self.view.now()
    }
}

fn shown(value: &Value) -> String {
    match value {
        Value::Str(text) => text.to_string(),
        Value::Spelled(number) => number.written().to_owned(),
        other => other.to_json().to_string(),
    }
}

/// The fields of a step, both its own and inherited ones.
pub(super) struct Fields<'a> {
    all: Vec<(Field<'a>, Hosts)>,
    at: HashMap<Span, Vec<usize>>,
    used: Vec<bool>,
    /// The `for_each` list of the step or of an enclosing group.
    each: Option<&'a Expr>,
}

impl<'a> Fields<'a> {
    /// Collects the fields of a step. `touched` is the fallback for hosts that are picked later.
    pub(super) fn of_step(step: &'a Step, each: Option<&'a Expr>, scope: &RunScope, touched: &Hosts) -> Self {
        let mut finder = Finder { scope, touched, all: Vec::new() };
        finder.step(step);
        Self::new(finder.all, each)
    }

    /// Collects the fields of a runbook outside its steps.
    pub(super) fn of_book(book: &'a Runbook) -> Self {
        let locks = book.lock.iter().map(|text| text as &dyn AnyText);
        let outputs = book.outputs.values().map(|expression| expression as &dyn AnyText);
        Self::new(locks.chain(outputs).map(|text| (Field::Text(text), no_host())).collect(), None)
    }

    fn new(all: Vec<(Field<'a>, Hosts)>, each: Option<&'a Expr>) -> Self {
        let mut at: HashMap<Span, Vec<usize>> = HashMap::new();
        for (n, (field, _)) in all.iter().enumerate() {
            at.entry(field.span()).or_default().push(n);
        }
        Self { used: vec![false; all.len()], all, at, each }
    }

    /// The references of all fields.
    pub(super) fn reads(&self) -> impl Iterator<Item = &Reference> {
        self.all.iter().flat_map(|(field, _)| field.references())
    }

    /// The references of the fields that are rendered for a host.
    pub(super) fn reads_for<'s>(&'s self, host: &'s str) -> impl Iterator<Item = &'s Reference> {
        let own = self.all.iter().filter(move |(_, hosts)| hosts.iter().flatten().any(|name| name == host));
        own.flat_map(|(field, _)| field.references())
    }

    pub(super) fn selectors(&self) -> impl Iterator<Item = &Selector> {
        self.all.iter().filter_map(|(field, _)| if let Field::Hosts(selector) = field { Some(*selector) } else { None })
    }

    /// Renders the fields at a span and marks them as used. Returns `None` if there are none.
    pub(super) fn take(&mut self, place: Span, key: &str, scope: &RunScope) -> Option<Vec<String>> {
        // a YAML alias has the span of its anchor, so a message may be reused here as something else
        let counts = |n: &usize| key.ends_with("message") || !matches!(self.all[*n].0, Field::Message(_));
        let found: Vec<usize> = self.at.get(&place)?.iter().copied().filter(counts).collect();
        for n in &found {
            self.used[*n] = true;
        }
        (!found.is_empty()).then(|| found.into_iter().flat_map(|n| self.lines(n, key, scope)).collect())
    }

    /// Renders the inherited fields: those that `take` has not used.
    pub(super) fn rest(&self, scope: &RunScope) -> Vec<String> {
        let rest = (0..self.all.len()).filter(|n| !self.used[*n] && !self.all[*n].0.span().is_nowhere());
        rest.flat_map(|n| self.lines(n, "from around it", scope)).collect()
    }

    fn lines(&self, n: usize, key: &str, scope: &RunScope) -> Vec<String> {
        let (field, hosts) = &self.all[n];
        if matches!(field, Field::Message(_)) {
            return Vec::new();
        }
        let hosts = if field.is_of_a_host() { &hosts[..] } else { &hosts[..hosts.len().min(1)] };
        let mut said: IndexMap<String, Vec<&str>> = IndexMap::new();
        for host in hosts.iter().map(Option::as_deref) {
            said.entry(field.render(scope, host, self.each)).or_default().extend(host);
        }
        let alike = said.len() == 1;
        let lines = said.iter().flat_map(|(text, names)| {
            prefixed(&if alike { key.to_owned() } else { format!("{key} ({})", names.join(", ")) }, text)
        });
        lines.collect()
    }
}

/// Prefixes each line of a text with its key.
pub(super) fn prefixed(key: &str, text: &str) -> Vec<String> {
    text.split('\n').map(|line| format!("{key}: {line}")).collect()
}

/// Collects the fields of a step.
struct Finder<'a, 'w> {
    scope: &'w RunScope,
    touched: &'w Hosts,
    all: Vec<(Field<'a>, Hosts)>,
}

impl<'a> Finder<'a, '_> {
    /// The hosts of a selector, or the candidates if it names only pending picks. Any other unresolved selector gives all
    /// touched hosts.
    fn whom(&self, selector: &Selector) -> Hosts {
        if let Ok(hosts) = self.scope.resolve(selector) {
            return hosts.into_iter().map(Some).collect();
        }
        let picks = || self.scope.book().picks().map(|(_, pick)| pick);
        let named = |name: &Sp<String>| picks().find(|pick| pick.name.value == name.value);
        let chosen: Option<Vec<&Pick>> = selector.names().iter().map(named).collect();
        let from = chosen.map(|picks| picks.into_iter().flat_map(|pick| self.whom(&pick.from).to_vec()));
        from.map_or_else(|| Rc::clone(self.touched), |hosts| hosts.collect::<IndexSet<_>>().into_iter().collect())
    }

    /// Adds a text, unless it has no references and so renders as written.
    fn text(&mut self, text: &'a dyn AnyText, hosts: &Hosts) {
        if !text.references().is_empty() {
            self.all.push((Field::Text(text), Rc::clone(hosts)));
        }
    }

    fn texts(&mut self, expressions: impl IntoIterator<Item = &'a Expr>, hosts: &Hosts) {
        expressions.into_iter().for_each(|expression| self.text(expression, hosts));
    }

    fn hosts(&mut self, selector: &'a Selector) -> Hosts {
        self.all.push((Field::Hosts(selector), no_host()));
        self.whom(selector)
    }

    fn step(&mut self, step: &'a Step) {
        let own = step.hosts.as_ref().map_or_else(no_host, |hosts| self.whom(hosts));
        let before = self.all.len();
        self.texts(step.when.iter().chain(&step.flow.for_each).chain(step.outputs.values()), &own);
        self.guards(step.guards(), &own);
        if let Some(watch) = &step.watch {
            let hosts = watch.hosts.as_ref().map_or_else(|| Rc::clone(&own), |hosts| self.hosts(hosts));
            watch.texts(&mut |text| self.text(text, &hosts));
        }
        self.body(&step.body, &own);
        step.undo.steps().for_each(|entry| self.body(&entry.body, &own));
        // the surroundings apply to every host that the step queries
        let asked = self.all[before..].iter().filter_map(|(field, _)| match field {
            Field::Hosts(selector) => Some(self.whom(selector)),
            _ => None,
        });
        let all: IndexSet<String> =
            std::iter::once(Rc::clone(&own)).chain(asked).flat_map(|hosts| hosts.to_vec()).flatten().collect();
        if !all.is_empty() {
            let all: Hosts = all.into_iter().map(Some).collect();
            step.surroundings.texts(&mut |text| self.text(text, &all));
        }
    }

    fn body(&mut self, body: &'a StepBody, own: &Hosts) {
        match body {
            StepBody::Action(action) => {
                action.texts(&mut |text| self.text(text, own));
                if let Some(selector) = action.transfer().and_then(|transfer| transfer.selector()) {
                    self.hosts(selector);
                }
                let files = action.files().into_iter().map(Field::File);
                let templates = action.templates().into_iter().map(|(name, context)| {
                    let text = self.scope.template(&name.value).unwrap_or_default();
                    Field::Template(name, CompiledText::of_file(&text, context))
                });
                let inline = action.inline().map(|(source, text)| Field::Inline(source, text));
                self.all.extend(files.chain(templates).chain(inline).map(|field| (field, Rc::clone(own))));
            }
            StepBody::Controller(action) => action.texts(&mut |text| self.text(text, own)),
            StepBody::Gate(gate) => gate.texts(&mut |text| self.text(text, &no_host())),
            StepBody::Use(uses) => {
                for given in uses.params.values() {
                    match &given.hosts {
                        Some(selector) => drop(self.hosts(selector)),
                        None => given.data.texts(&mut |text| self.text(text, &no_host())),
                    }
                }
            }
            StepBody::Gather(probes) => probes.values().for_each(|probe| self.probe(probe, own)),
            StepBody::Judge(_, guards) => self.guards(guards, own),
            StepBody::Wait(wait) => self.guards(&wait.until, own),
            StepBody::Pick(picks) => {
                for pick in picks {
                    let hosts = self.hosts(&pick.from);
                    pick.texts(&mut |text| self.text(text, &hosts));
                }
            }
            StepBody::Watch | StepBody::Group(_) => {}
        }
    }

    fn probe(&mut self, probe: &'a Probe, hosts: &Hosts) {
        probe.texts(&mut |text| self.text(text, hosts));
        self.all.extend(probe.script().map(|name| (Field::File(name), Rc::clone(hosts))));
        self.texts(&probe.value, hosts);
        probe.from.iter().for_each(|from| drop(self.hosts(from)));
    }

    fn guards(&mut self, guards: impl IntoIterator<Item = &'a Guard>, own: &Hosts) {
        for guard in guards {
            self.all.extend(guard.message.iter().map(|text| (Field::Message(text as &dyn AnyText), Rc::clone(own))));
            match &guard.kind {
                GuardKind::That(that) => that.iter().for_each(|e| self.text(e, own)),
                GuardKind::Here(probe, that) => {
                    self.probe(probe, own);
                    self.texts(that, own);
                }
                GuardKind::Every(members, when) => self.members(members, when),
                GuardKind::Count(members, _) => self.members(members, &[]),
                GuardKind::Agree(members, value) | GuardKind::Differ(members, value) => {
                    self.members(members, std::slice::from_ref(value));
                }
                GuardKind::Down(ports) | GuardKind::Up(ports) => {
                    let hosts = self.hosts(&ports.hosts);
                    ports.ports.iter().for_each(|port| self.text(port, &hosts));
                    self.hosts(&ports.from);
                }
                GuardKind::Quorum(hosts, of) | GuardKind::NoQuorum(hosts, of) => {
                    self.hosts(hosts);
                    self.hosts(of);
                }
            }
        }
    }

    fn members(&mut self, members: &'a HostCondition, more: &'a [Expr]) {
        let hosts = self.hosts(&members.hosts);
        members.probe.iter().for_each(|probe| self.probe(probe, &hosts));
        self.texts(members.that.iter().chain(more), &hosts);
    }
}
