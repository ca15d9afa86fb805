//! Keeps the labels of an alert from choosing code, or the host of a request. Anybody who can raise an alert writes them.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use crate::{Runbook, Step, StepBody, UseStep, ValueType};
use refloat_base::diag::Diagnostic;
use refloat_base::span::Span;
use refloat_template::{
    AnyText, CompiledText, DataTemplate, Insertion, InsertionKind, RefBase, Reference, TextContext,
};

/// The values of a runbook that hold the text of a label. What a host answers is none of them.
#[derive(Clone, Debug, Default)]
pub(super) struct Foreign {
    params: HashSet<String>,
    vars: HashSet<String>,
    /// Steps, each with one output or with all.
    outputs: HashSet<(String, Option<String>)>,
    /// Whether the items of some loop do.
    items: bool,
    /// Environment variables of some step.
    env: HashSet<String>,
}

impl Foreign {
    /// Of the runbook that an alert fills.
    pub(super) fn of(runbook: &Runbook) -> Self {
        Self::spread(runbook, runbook.alert.iter().flat_map(|rule| rule.params.keys()))
    }

    /// Of a runbook that this one uses.
    pub(super) fn passed(&self, uses: &UseStep, book: &Runbook) -> Self {
        let given = uses.params.iter().filter(|(_, argument)| self.is_in_data(&argument.data));
        Self::spread(book, given.map(|(name, _)| name))
    }

    fn spread<'a>(runbook: &Runbook, given: impl Iterator<Item = &'a String>) -> Self {
        // a host comes from the inventory, and a listed value from the author
        let is_free = |name: &&String| {
            runbook.params.get(*name).is_some_and(|param| {
                let kind = param.limits.kind.value;
                !kind.is_target() && kind != ValueType::Bool && param.limits.values.is_none()
            })
        };
        let mut all = Self { params: given.filter(is_free).cloned().collect(), ..Self::default() };
        // a var may read a step, and a later step that var
        let mut known = 0;
        while all.len() > known {
            known = all.len();
            for (name, var) in runbook.vars.iter().filter(|(_, var)| var.limits.values.is_none()) {
                let mut is_foreign = false;
                var.texts(&mut |text| is_foreign |= all.is_in(text));
                all.vars.extend(is_foreign.then(|| name.clone()));
            }
            runbook.own_steps().into_iter().for_each(|step| all.add_outputs(step));
        }
        let env = runbook.own_steps().into_iter().flat_map(|step| &step.surroundings.env);
        all.env = env.filter(|(_, text)| all.is_in(*text)).map(|(name, _)| name.clone()).collect();
        all
    }

    fn len(&self) -> usize {
        self.params.len() + self.vars.len() + self.outputs.len() + usize::from(self.items)
    }

    fn add_outputs(&mut self, step: &Step) {
        let mut names: Vec<Option<&str>> = Vec::new();
        let mut whole = false;
        match &step.body {
            StepBody::Controller(action) if action.key() == "set" => {
                let is_foreign = |name: &&str| action.data(name).is_some_and(|data| self.is_in_data(data));
                names.extend(action.outputs().into_iter().filter(is_foreign).map(Some));
            }
            StepBody::Gather(probes) => {
                let reads = probes.iter().filter(|(_, probe)| probe.value.iter().any(|value| self.is_in(value)));
                names.extend(reads.map(|(name, _)| Some(name.as_str())));
            }
            StepBody::Use(uses @ UseStep { book: Some(book), .. }) => {
                let inside = self.passed(uses, book);
                names.extend(
                    book.outputs.iter().filter(|(_, value)| inside.is_in(*value)).map(|(name, _)| Some(&**name)),
                );
            }
            // a person may take the default unread
            StepBody::Gate(gate) => gate.answer_texts(&mut |text| whole |= self.is_in(text)),
            _ => {}
        }
        names.extend(step.outputs.iter().filter(|(_, value)| self.is_in(*value)).map(|(name, _)| Some(name.as_str())));
        names.extend(whole.then_some(None));
        self.outputs.extend(names.into_iter().map(|name| (step.id.value.clone(), name.map(str::to_owned))));
        if let Some(list) = &step.flow.for_each {
            self.items |= self.is_in(list) || list.items().is_some_and(|items| self.is_in_data(items));
        }
    }

    fn is_in_data(&self, data: &DataTemplate) -> bool {
        let mut is_foreign = false;
        data.texts(&mut |text| is_foreign |= self.is_in(text));
        is_foreign
    }

    fn is_in(&self, text: &dyn AnyText) -> bool {
        text.references().iter().any(|reference| self.is_read_by(reference))
    }

    fn is_read_by(&self, reference: &Reference) -> bool {
        let path: Vec<&str> = reference.path.iter().map(String::as_str).collect();
        // a host has vars and outputs too, as in `targets.host.one.vars.url`
        (0..path.len()).any(|at| match path[at..] {
            ["params"] => at == 0 && !self.params.is_empty(),
            ["params", name, ..] => at == 0 && self.params.contains(name),
            ["vars", name, ..] => self.vars.contains(name),
            ["outputs", step, ref rest @ ..] => self.outputs.iter().any(|(id, output)| {
                id == step && output.as_deref().zip(rest.first()).is_none_or(|(own, read)| own == *read)
            }),
            ["item", ..] => at == 0 && self.items,
            _ => false,
        })
    }

    /// The errors of a template.
    pub(super) fn misuses(&self, template: &CompiledText, locate: impl Fn(Range<usize>) -> Span) -> Vec<Diagnostic> {
        let source = template.source();
        let context = template.context();
        let references = template.references();
        if !references.iter().any(|reference| self.is_read_by(reference)) {
            return Vec::new();
        }
        let misuse = |insertion: &Insertion| {
            let mut inside = references.iter().filter(|reference| insertion.range.contains(&reference.range.start));
            // the element of a loop in the text may come from any value that the text reads
            let read = inside.find(|reference| reference.base == RefBase::Local || self.is_read_by(reference))?;
            let (what, help) = sink(insertion.kind, source.get(..insertion.range.start)?, context)?;
            let name = if read.path.is_empty() { "this".to_owned() } else { read.dotted() };
            let message = format!("`{name}` has the text of an alert's label, and cannot {what}");
            Some(Diagnostic::error("foreign-label", locate(read.range.clone()), message).help(help))
        };
        template.all_insertions().iter().filter_map(misuse).collect()
    }

    /// The errors of a script that reads labels from variables: those of `env`, and those that it sets.
    pub(super) fn misuses_of_variables(
        &self,
        script: &dyn AnyText,
        locate: impl Fn(Range<usize>) -> Span,
    ) -> Vec<Diagnostic> {
        static SET: LazyLock<Regex> = LazyLock::new(|| pattern(r#"(\w+)=["']?[^\s{]*(\{\{[^}]*\}\})"#));
        static READ: LazyLock<Regex> = LazyLock::new(|| pattern(r"\$\{?(\w+)"));
        if self.env.is_empty() && !self.is_in(script) {
            return Vec::new();
        }
        let source = script.source().as_str();
        let references = script.references();
        let is_foreign = |at: Range<usize>| {
            references.iter().any(|reference| at.contains(&reference.range.start) && self.is_read_by(reference))
        };
        let set: Vec<_> = SET
            .captures_iter(source)
            .filter(|captures| captures.get(2).is_some_and(|at| is_foreign(at.range())))
            .collect();
        let misuse = |read: Captures<'_>| {
            let at = read.get(0)?.range();
            let name = &read[1];
            let before = &source[..at.start];
            let kind = if before.matches('"').count().is_multiple_of(2) {
                InsertionKind::ShellWord
            } else {
                InsertionKind::Other
            };
            let (what, help) = sink(kind, before, TextContext::Shell)?;
            let message = format!("`${name}` has the text of an alert's label, and cannot {what}");
            Some(Diagnostic::error("foreign-label", locate(at), message).help(help))
        };
        let has_label =
            |read: &Captures<'_>| self.env.contains(&read[1]) || set.iter().any(|captures| captures[1] == read[1]);
        READ.captures_iter(source).filter(has_label).filter_map(misuse).collect()
    }

    /// The error of a text that names a program to start, or a host to connect to.
    pub(super) fn misuse_as(&self, text: &dyn AnyText, (what, help): Sink) -> Option<Diagnostic> {
        let message = format!("the text of an alert's label cannot {what}");
        self.is_in(text).then(|| Diagnostic::error("foreign-label", text.source().span, message).help(help))
    }
}

/// What a label would do at a place, and what to write instead.
pub(super) type Sink = (&'static str, &'static str);

const RAW: Sink = ("be inserted raw", "remove `raw`, or list the param's `values`");
pub(super) const HOST: Sink =
    ("choose the host of a request", "map the label to a param of the type `host`, or list the param's `values`");
pub(super) const PROGRAM: Sink = ("choose a program", "list the param's `values`");

pub(super) const USER: Sink = ("choose a user", "list the param's `values`");

/// What a variable decides for the programs that know its name.
pub(super) fn sink_of_variable(name: &str) -> Option<Sink> {
    static PLACE: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?i)^PGHOST|_(ADDR|ENDPOINTS?|HOST|PROXY|SERVER|URL)$"));
    let is_code = ["BASH_ENV", "KUBECONFIG", "PATH", "PYTHONPATH"].contains(&name) || name.starts_with("LD_");
    PLACE.is_match(name).then_some(HOST).or(is_code.then_some(PROGRAM))
}

/// `before` is the source of the text up to the insertion.
fn sink(kind: InsertionKind, before: &str, context: TextContext) -> Option<Sink> {
    static IN_HOST: LazyLock<Regex> = LazyLock::new(|| pattern(r#"://(\{\{[^}]*\}\}|[^\s/?#'"{])*$"#));
    // the value may be all of a word in quotes
    let opened = if context == TextContext::Shell { before.strip_suffix(['"', '\'']) } else { None };
    match (kind, opened.or((kind == InsertionKind::ShellWord).then_some(before))) {
        (InsertionKind::Raw, _) => Some(RAW),
        (InsertionKind::UrlHost, _) => Some(HOST),
        _ if IN_HOST.is_match(before) && !before.ends_with(':') => Some(HOST),
        (_, Some(before)) if url_follows(before) => Some(HOST),
        (_, Some(before)) if program_follows(before) => Some(PROGRAM),
        _ => None,
    }
}

/// Whether the next word of a script is an argument of curl or wget, and not known to be data.
fn url_follows(script: &str) -> bool {
    static FETCH: LazyLock<Regex> = LazyLock::new(|| pattern(r"\b(curl|wget) ((\\\n|[^|;&\n])*\s)?$"));
    static DATA: LazyLock<Regex> = LazyLock::new(|| {
        pattern(r"\s(-[A-Za-z]*[AbdFHmouX]|--(data[\w-]*|form[\w-]*|header|json|output|url-query|user[\w-]*))\s+$")
    });
    FETCH.is_match(script) && !DATA.is_match(script)
}

/// Whether a script goes on with the name of a program, or the rest of that.
fn program_follows(script: &str) -> bool {
    static START: LazyLock<Regex> = LazyLock::new(|| {
        let command = r"^|[^\\]\n|[;|&`]|\$\(";
        let container = r"\b(kubectl|oc) [^|;&\n]*\bexec [^|;&\n]* -- |\b(docker|podman) exec( -[it]+)* [^-\s]\S* ";
        let starters = r"do|else|env|exec|if|nice|nohup|sudo|sudo -u \S+|then|time|timeout \S+";
        let prefix = format!(r"{starters}|\.|source|eval|(ba|da|z)?sh( -[ceux]+)*|perl|python3?|ruby");
        pattern(&format!(r"({command}|{container})\s*(({prefix}) +)*[\w./-]*$"))
    });
    START.is_match(script)
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("a valid pattern")
}
