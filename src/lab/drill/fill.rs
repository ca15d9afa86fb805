//! Renders the templates of a drill with the environment, the values of its kit and the outputs of its setup.
//!
//! A text whose value is not known yet stays as written, and gets no diagnostics until it is known.

use std::sync::LazyLock;

use indexmap::IndexMap;
use regex::Regex;

use super::expect::{ExpectationFile, RunExpectation};
use super::fault::TimedFault;
use crate::names::{ENV, Names};
use crate::stored::exposed;
use crate::times::Succession;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{Sources, Span};
use refloat_template::{Plain, RefBase, Shell, Text, Value, without_newline};
use refloat_text::{self as text, Node, Sp, Tree};

/// The name of the kit's values.
pub(super) const VALUES: &str = "values";
/// The name of the outputs of `setup`.
pub(super) const OUTPUTS: &str = "outputs";
/// The name of those outputs in `verify`, which has outputs of its own.
pub(super) const SETUP: &str = "setup";

/// Braces without one of these names are text, such as a format for `docker inspect`.
static READS: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{\{([^}]*[^\w.}])?(env|values|outputs)[.\[]").expect("a valid pattern"));

/// The parts of a case that can read names.
#[derive(Clone, Debug, Default)]
pub struct CaseTemplate {
    /// The params of the run.
    pub params: IndexMap<Sp<String>, Tree>,
    /// The answers to questions, by step.
    pub answers: IndexMap<Sp<String>, Succession<Sp<String>>>,
    /// The faults, in order.
    pub faults: Vec<Tree>,
    /// The expected result of the run.
    pub expect: Option<Tree>,
}

/// The parts of a case after rendering.
pub(super) struct Filled {
    pub params: IndexMap<Sp<String>, Tree>,
    pub answers: IndexMap<Sp<String>, Succession<Sp<String>>>,
    pub faults: Vec<TimedFault>,
    pub expect: RunExpectation,
    /// The texts whose values are not known yet.
    pub later: Places,
    /// The texts that have a secret.
    pub secret: Places,
}

/// Places in a file.
#[derive(Default)]
pub(super) struct Places(Vec<Span>);

impl Places {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether any of these places is inside or around `place`.
    pub(super) fn touch(&self, place: Span) -> bool {
        self.0.iter().any(|own| place.contains(*own) || own.contains(place))
    }

    /// Reports each of them as a text that will never have a value.
    pub(super) fn report_unknown(&self, diags: &Diagnostics) {
        for place in &self.0 {
            diags.error("wrong-value", *place, "`setup` could not find this value");
        }
    }

    /// Reports the findings that concern none of these places.
    pub(super) fn report_others(&self, found: Diagnostics, diags: &Diagnostics) {
        let is_other = |finding: &Diagnostic| finding.span.is_none_or(|span| !self.touch(span));
        found.into_sorted().into_iter().filter(is_other).for_each(|finding| diags.push(finding));
    }
}

/// The values that a drill's templates can read.
pub(super) struct Inputs {
    pub names: Names,
    /// The paths that will be secrets when they are known, such as `values.token`.
    pub secrets: Vec<[String; 2]>,
}

impl Inputs {
    /// The inputs before any value is known.
    pub(super) fn unknown() -> Self {
        let names = [ENV, VALUES, OUTPUTS].map(|name| (name.to_owned(), Value::unknown(SETUP)));
        Self { names: Names(names.into()), secrets: Vec::new() }
    }

    pub(super) fn fill(&self, written: &CaseTemplate, sources: &Sources, diags: &Diagnostics) -> Filled {
        let mut filler = Filler { inputs: self, sources, diags, later: Places::default(), secret: Places::default() };
        let params = written.params.iter().map(|(name, tree)| (name.clone(), filler.tree(tree, false))).collect();
        let answers = written.answers.iter().map(|(step, given)| (step.clone(), filler.answers(given))).collect();
        let found = Diagnostics::new();
        let faults = written.faults.iter().filter_map(|fault| filler.fault(fault, &found)).collect();
        let expect = written.expect.as_ref().map(|tree| filler.tree(tree, false));
        let expect =
            expect.and_then(|tree| RunExpectation::decode(&tree, ExpectationFile::Drill, &found)).unwrap_or_default();
        filler.later.report_others(found, diags);
        Filled { params, answers, faults, expect, later: filler.later, secret: filler.secret }
    }

    /// The names that steps of a drill read beside those of a runbook.
    pub(super) fn of_steps(&self, after_setup: bool) -> Names {
        let mut names = self.names.clone();
        match names.0.shift_remove(OUTPUTS) {
            Some(outputs) if after_setup => names.with(SETUP, outputs),
            _ => names,
        }
    }
}

/// Checks the references of steps to these names; the rest is checked as in any runbook.
pub(super) fn check_steps(steps: &[Tree], names: &Names, sources: &Sources, diags: &Diagnostics) {
    for tree in steps {
        match &tree.value {
            Node::Str(source) => {
                let text = Text::<Plain>::new(Sp::new(source.clone(), tree.span));
                for read in text.references().iter().filter(|read| read.base == RefBase::Root) {
                    if read.path.first().is_some_and(|root| [ENV, VALUES, SETUP].contains(&root.as_str())) {
                        names.has(&text, read, sources, diags);
                    }
                }
            }
            Node::List(items) => check_steps(items, names, sources, diags),
            _ => tree
                .entries()
                .iter()
                .for_each(|(_, child)| check_steps(std::slice::from_ref(child), names, sources, diags)),
        }
    }
}

/// Whether a word is in the texts of some steps.
pub(super) fn mentions(steps: &[Tree], word: &str) -> bool {
    steps.iter().any(|tree| match &tree.value {
        Node::Str(text) => text.split(|c: char| !c.is_alphanumeric() && c != '_').any(|own| own == word),
        Node::List(items) => mentions(items, word),
        _ => tree.entries().iter().any(|(_, inner)| mentions(std::slice::from_ref(inner), word)),
    })
}

struct Filler<'a> {
    inputs: &'a Inputs,
    sources: &'a Sources,
    diags: &'a Diagnostics,
    later: Places,
    secret: Places,
}

impl Filler<'_> {
    fn fault(&mut self, written: &Tree, found: &Diagnostics) -> Option<TimedFault> {
        let filled = self.tree(written, true);
        if !self.secret.touch(written.span) {
            return TimedFault::decode(&filled, found);
        }
        let words =
            TimedFault::decode(written, &Diagnostics::new()).map_or_else(|| "run".to_owned(), |moment| moment.words);
        TimedFault::decode(&filled, found).map(|mut moment| {
            moment.words = words;
            moment
        })
    }

    fn tree(&mut self, tree: &Tree, is_fault: bool) -> Tree {
        let node = match &tree.value {
            Node::Str(text) => {
                let value = self.value(&Sp::new(text.clone(), tree.span));
                if is_fault && self.secret.touch(tree.span) {
                    self.diags.error("secret-in-drill", tree.span, "only the command of a fault can have a secret");
                    return tree.clone();
                }
                return value.map_or_else(|| tree.clone(), |value| tree_of(&exposed(&value), tree.span));
            }
            Node::List(items) => Node::List(items.iter().map(|item| self.tree(item, is_fault)).collect()),
            Node::Map(entries) => {
                let entry = |(key, value): &(Sp<String>, Tree)| match (key.as_str(), &value.value) {
                    ("command" | "until", Node::Str(text)) if is_fault => {
                        (key.clone(), self.command(Sp::new(text.clone(), value.span)).map(Node::Str))
                    }
                    _ => (self.string(key), self.tree(value, is_fault)),
                };
                Node::Map(entries.iter().map(entry).collect())
            }
            other => other.clone(),
        };
        Tree::new(node, tree.span)
    }

    /// One text whose value is a list is a list of answers.
    fn answers(&mut self, given: &Succession<Sp<String>>) -> Succession<Sp<String>> {
        let Succession::Any(one) = given else { return given.map(|text| self.string(text)) };
        match self.value(one) {
            Some(Value::List(all)) => Succession::Each(all.iter().map(|value| self.text_of(value, one.span)).collect()),
            Some(value) => Succession::Any(self.text_of(&value, one.span)),
            None => given.clone(),
        }
    }

    fn string(&mut self, written: &Sp<String>) -> Sp<String> {
        self.value(written).map_or_else(|| written.clone(), |value| self.text_of(&value, written.span))
    }

    fn text_of(&self, value: &Value, span: Span) -> Sp<String> {
        let text = tree_of(&exposed(value), span).value.text().map(str::to_owned);
        if text.is_none() {
            self.diags.error("wrong-type", span, format!("expected a string, found {}", value.kind()));
        }
        Sp::new(text.unwrap_or_default(), span)
    }

    /// A command, in which values are words. The lab passes it in no command line, so it can have secrets.
    fn command(&mut self, written: Sp<String>) -> Sp<String> {
        if !READS.is_match(&written) {
            return written;
        }
        let is_known = self.value(&written).is_some();
        let names = Names(self.inputs.names.0.iter().map(|(name, value)| (name.clone(), exposed(value))).collect());
        let value = names.check(&Text::<Shell>::new(written.clone()), self.sources, self.diags);
        let value = if is_known { value } else { None };
        written.map(|text| value.and_then(|value| value.to_text()).unwrap_or(text))
    }

    /// The value of a text; `None` if it reads nothing, or cannot be known now.
    fn value(&mut self, written: &Sp<String>) -> Option<Value> {
        if !READS.is_match(written) {
            return None;
        }
        let text = Text::<Plain>::new(written.clone());
        let value = self.inputs.names.check(&text, self.sources, self.diags);
        let will_be_secret = |path: &[String]| self.inputs.secrets.iter().any(|secret| path.starts_with(secret));
        if value.as_ref().is_some_and(Value::holds_secret)
            || text.references().iter().any(|reference| will_be_secret(&reference.path))
        {
            self.secret.0.push(written.span);
        }
        let value = value.filter(|value| value.gap().is_none());
        if value.is_none() {
            self.later.0.push(written.span);
        }
        value
    }
}

/// A value as if it were written at a place. The output of a command loses its final newline.
fn tree_of(value: &Value, span: Span) -> Tree {
    let node = match value {
        Value::List(items) => Node::List(items.iter().map(|item| tree_of(item, span)).collect()),
        Value::Map(map) => {
            Node::Map(map.iter().map(|(key, child)| (Sp::new(key.clone(), span), tree_of(child, span))).collect())
        }
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Float(_) => {
            text::parse(span.source, &value.to_json().to_string(), &Diagnostics::new())
                .map_or(Node::Null, |tree| tree.value)
        }
        _ => Node::Str(without_newline(&value.to_text().unwrap_or_default()).to_owned()),
    };
    Tree::new(node, span)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_braces_with_a_name_of_the_drill_are_filled() {
        for text in ["{{env.A}}", "a {{ outputs.a.b }}", "{{first values.keys}}", "{{upper(env[\"A\"])}}"] {
            assert!(READS.is_match(text), "{text}");
        }
        for text in ["{{.State.Pid}}", "{{.Config.env.A}}", "{{myenv.a}}", "{{a}} env.b"] {
            assert!(!READS.is_match(text), "{text}");
        }
    }
}
