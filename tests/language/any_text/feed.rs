//! Feeds a text to one of the parsers, and renders the diagnostics. No input may cause a panic. The fuzz target in `fuzz/` uses
//! this file, too.

use std::path::{Path, PathBuf};

use refloat::base::diag::{Diagnostic, Diagnostics};
use refloat::base::span::{SourceId, Sources, Span};
use refloat::inventory::{Inventory, InventoryReader, Selector};
use refloat::report::diagnostics;
use refloat::runbook::{self, TemplateFiles};
use refloat::template::{
    CompiledText, Expr, ReadError, Scope, ScopeBase, ScopeValue, ShellScript, TemplateProblem, TextContext, Value,
    respelled,
};
use refloat::text::{self, Sp};

/// `fuzz/run.sh` numbers its first inputs by this order.
pub const PARSERS: &[fn(&str)] = &[runbook, inventory, template, shell, expression, selector, jinja, places];

fn drawn(text: &str, read: impl FnOnce(SourceId, &mut Sources, &Diagnostics)) {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let source = sources.add("text", text);
    read(source, &mut sources, &diags);
    let found = diags.into_sorted();
    assert_eq!(diagnostics::render(&sources, &found, 80, false).is_empty(), found.is_empty());
    assert!(diagnostics::json(&sources, &found).is_object());
}

fn problems(text: &str, problems: &[TemplateProblem]) {
    drawn(text, |source, _, diags| {
        for problem in problems {
            diags.push(problem.locate(|range| Span::new(source, range)));
        }
    });
}

/// The YAML tree, the decoder and validation.
fn runbook(text: &str) {
    drawn(text, |source, sources, diags| {
        refloat::register();
        if let Some(runbook) = runbook::parse(source, sources, diags) {
            runbook::validate(&runbook, sources, &TemplateFiles::new(), None, diags);
        }
    });
}

/// Our own format, Ansible's INI, YAML and JSON, and `ssh_config`.
fn inventory(text: &str) {
    struct Given<'a>(&'a str);
    impl InventoryReader for Given<'_> {
        fn read(&self, _: &Path, _: &[PathBuf]) -> std::io::Result<String> {
            text::from_bytes(self.0.as_bytes()).map_err(std::io::Error::other)
        }
    }
    // it would read files of this machine
    if text.to_lowercase().contains("include") {
        return;
    }
    drawn("", |_, sources, diags| drop(Inventory::load_by(&Given(text), &["/nonexistent/hosts"], sources, diags)));
}

fn jinja(text: &str) {
    inventory(&format!(
        "all:\n  hosts: {{ web: }}\n  vars:\n    a: [ 1, {{ b: c }} ]\n    b: '{}'\n",
        text.replace('\'', "''")
    ));
}

/// Has a value for every name.
struct Anything;

impl Scope for Anything {
    fn read(&self, _: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        let item = Value::map([("a", Value::from(1)), ("b", Value::Null)]);
        let values = ["é\n".into(), i128::MIN.into(), true.into(), Value::Null, vec![item.clone()].into(), item];
        Ok(ScopeValue::new(values[path[0].len() % values.len()].clone(), 1))
    }
}

fn in_context(text: &str, context: TextContext) {
    let compiled = CompiledText::new(text, context);
    problems(text, compiled.problems());
    drop(compiled.render(&Anything));
}

fn template(text: &str) {
    for context in [TextContext::Plain, TextContext::Json, TextContext::Yaml, TextContext::Url, TextContext::Regex] {
        in_context(text, context);
    }
    problems(text, CompiledText::of_file(text, TextContext::Plain).problems());
}

fn shell(text: &str) {
    in_context(text, TextContext::Shell);
    let folds: Vec<usize> = text.match_indices(' ').map(|(at, _)| at + 1).collect();
    for script in [ShellScript::new(text), ShellScript::of_template(text)] {
        problems(text, &[script.habits(), script.bash_syntax(&|_| false), script.joined(&folds)].concat());
        assert!(script.strict(true).text.len() >= script.source().len());
        assert!(!(script.is_empty() && script.may_stop_early()));
    }
}

fn expression(text: &str) {
    let expression = Expr::from(text);
    problems(text, expression.problems());
    drop((expression.eval(&Anything), expression.words(), expression.against(&Anything), respelled(text)));
}

fn selector(text: &str) {
    drawn(text, |source, sources, diags| {
        let hosts = sources.add("hosts", "inventory: a\nhosts: { 'a-[1:3]': }\ngroups: { b: { hosts: 'a-*' } }\n");
        let inventory = Inventory::from_sources(&[(hosts, PathBuf::new())], sources, diags).expect("an inventory");
        if let Some(selector) = Selector::parse(&Sp::new(text.to_owned(), Span::new(source, 0..text.len())), diags) {
            selector.check(&inventory).into_iter().for_each(|found| diags.push(found));
            drop((selector.resolve(&inventory), selector.words()));
        }
    });
}

/// A finding at any two places of a text, also inside a character and beyond the end; its first bytes say where.
fn places(text: &str) {
    let at = |n: usize| usize::from(text.as_bytes().get(n).copied().unwrap_or_default()) * (text.len() + 2) / 127;
    drawn(text, |source, _, diags| {
        let span = |n: usize| Span::new(source, at(n).min(at(n + 1))..at(n).max(at(n + 1)));
        diags.push(Diagnostic::error("wrong-value", span(0), text).label(text).and(span(2), text).help(text));
    });
}
