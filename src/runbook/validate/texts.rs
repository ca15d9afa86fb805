//! Checks one template or expression: its own problems, and every path that it reads.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{SourceId, Sources, Span};
use refloat_template::{
    AnyText, CompiledText, EvalErrorKind, Expr, RefBase, Reference, ShellScript, TemplateProblem, TextContext, Value,
    respelled,
};
use refloat_text::{self as text, MAX_FINDINGS, Sp};

use super::labels::{Foreign, Sink};
use super::names::{Known, NameScope, Wrong};
use super::{kinds, results, values};
use crate::params::ValueType;

pub(super) struct Texts<'a> {
    pub(super) sources: &'a Sources,
    pub(super) diags: &'a Diagnostics,
    /// The path of the step that is being checked; empty outside of steps.
    pub(super) reader: String,
    pub(super) foreign: Foreign,
}

impl<'a> Texts<'a> {
    pub(super) fn new(sources: &'a Sources, diags: &'a Diagnostics) -> Self {
        Self { sources, diags, reader: String::new(), foreign: Foreign::default() }
    }

    /// A text that no label may have a part in.
    pub(super) fn not_foreign(&self, text: &dyn AnyText, sink: Sink) {
        if let Some(error) = self.foreign.misuse_as(text, sink) {
            self.diags.push(error);
        }
    }

    fn labels(&self, template: &CompiledText, locate: impl Fn(Range<usize>) -> Span) {
        for error in self.foreign.misuses(template, locate) {
            self.diags.push(error);
        }
    }

    /// A text or expression of the runbook.
    pub(super) fn check(&self, text: &dyn AnyText, known: &Known<'_>, place: &NameScope) {
        let source = text.source();
        if source.span.is_nowhere() {
            return;
        }
        self.all(text.problems(), text.references(), text.context(), known, place, |range| self.locate(source, range));
        if text.context().is_some() {
            self.jinja(source, known, |range| self.locate(source, range));
        }
        if let Some(template) = text.template() {
            self.labels(template, |range| self.locate(source, range));
        }
        if text.context() == Some(TextContext::Shell) {
            for error in self.foreign.misuses_of_variables(text, |range| self.locate(source, range)) {
                self.diags.push(error);
            }
        }
        // what is wrong already would only be found again
        if !self.diags.has_errors_within(source.span) {
            self.try_out(text, known, place);
        }
        if text.context() == Some(TextContext::Regex) && text.problems().is_empty() {
            self.regex(source);
        }
        if text.context() == Some(TextContext::Url) {
            self.segments(text, known);
        }
        let is_path = source.starts_with('/') && !source.contains('\n');
        if is_path || matches!(text.context(), Some(TextContext::Shell | TextContext::Url | TextContext::Regex)) {
            self.one_word(text, known);
        }
    }

    /// A text in which a final newline would become part of a word, a path or a name.
    pub(super) fn one_word(&self, text: &dyn AnyText, known: &Known<'_>) {
        let source = text.source();
        if !source.span.is_nowhere() {
            for reference in text.references() {
                // inside another helper, the author has dealt with it
                let before = source.get(..reference.range.start).and_then(|before| before.rsplit_once("{{"));
                let behind = source.get(reference.range.end..).unwrap_or_default().trim_start_matches(['~', ' ', ')']);
                let is_inserted = before.is_some_and(|(_, head)| match head.trim_matches(['~', ' ', '(']) {
                    "" | "raw" => behind.starts_with("}}") || behind.starts_with("??"),
                    head => head == "default",
                });
                if is_inserted
                    && let Some(help) = values::without_newline(reference, known)
                    && !is_printed(text, &reference.range)
                {
                    let message = format!("`{}` is inserted with its final newline", reference.dotted());
                    let at = self.locate(source, reference.range.clone());
                    self.diags.warning("final-newline", at, message).help(help);
                }
            }
        }
    }

    /// In the path of a URL a value is one segment, which is seldom meant of one that is known to have a `/`.
    fn segments(&self, text: &dyn AnyText, known: &Known<'_>) {
        let source = text.source();
        for reference in text.references().iter().filter(|reference| values::has_slash(reference, known)) {
            let before = source.get(..reference.range.start);
            let after = source.get(reference.range.end..);
            let before = before.and_then(|before| before.trim_end().strip_suffix("{{"));
            let is_in_path = |before: &str| before.replacen("://", "", 1).contains('/') && !before.contains(['?', '#']);
            if before.is_some_and(is_in_path) && after.is_some_and(|after| after.trim_start().starts_with("}}")) {
                let at = self.locate(source, reference.range.clone());
                let name = reference.dotted();
                self.diags
                    .warning("slash-encoded", at, format!("a `/` in `{name}` is sent as `%2F`"))
                    .help(format!("write `url_path({name})` to keep it, or `url({name})` if that is meant"));
            }
        }
    }

    /// Errors that show when a template is evaluated with sample values.
    fn try_out(&self, text: &dyn AnyText, known: &Known<'_>, place: &NameScope) {
        let source = text.source();
        if let Err(error) = kinds::try_out(text, known, place) {
            let secret = matches!(&*error.kind, EvalErrorKind::Secret { .. });
            let code = if secret { "secret-in-command" } else { "wrong-kind" };
            let at = self.locate(source, error.range.clone());
            self.diags.error(code, at, error.to_string()).maybe_help(values::parsed_instead(&error, known));
        } else if let Some((range, written)) = kinds::null_of_nothing(text, known, place)
            && !self.follows_its_end(&written, known)
        {
            let message = format!("`{written}` is null for an empty list");
            self.diags
                .warning("maybe-null", self.locate(source, range), message)
                .help(format!("write `{} ?? \"…\"`", respelled(&written)));
        }
    }

    /// Whether an earlier `end` has asked about a value that this expression reads.
    fn follows_its_end(&self, written: &str, known: &Known<'_>) -> bool {
        let mut reads = known.runbook().ruled_out(&self.reader).into_iter().flat_map(Expr::references);
        reads.any(|read| read.base == RefBase::Root && written.contains(&read.dotted()))
    }

    /// An expression that decides something: it is true or false.
    pub(super) fn truth(&self, expression: &Expr, known: &Known<'_>, place: &NameScope) {
        let fits = |value: &Value| matches!(value, Value::Bool(_));
        let help = "compare it: `a == b`, `a > 0`, `not empty(a)`";
        self.wanted(expression, known, place, fits, ("true or false", help));
    }

    /// An expression whose items are gone over.
    pub(super) fn items(&self, expression: &Expr, known: &Known<'_>, place: &NameScope) {
        match expression.items() {
            Some(items) => items.texts(&mut |item| self.item(item, known, place)),
            None => self.list(expression, known, place),
        }
    }

    /// A text or an expression that gives a list.
    pub(super) fn list(&self, expression: &dyn AnyText, known: &Known<'_>, place: &NameScope) {
        let fits = |value: &Value| matches!(value, Value::List(_));
        self.wanted(expression, known, place, fits, ("a list", "write `[a, b]`, `range(3)`, or `text.split(\",\")`"));
    }

    /// A string in a list of YAML. One that names a value was meant as an expression.
    fn item(&self, item: &dyn AnyText, known: &Known<'_>, place: &NameScope) {
        self.check(item, known, place);
        let source = item.source();
        let path: Vec<String> = source.split('.').map(str::to_owned).collect();
        if path.len() > 1 && known.check(&path, place).is_ok() {
            self.diags
                .error("wrong-kind", source.span, format!("`{}` is a string here, not its value", source.value))
                .help(format!("write `\"{{{{{}}}}}\"`", source.value));
        }
    }

    fn wanted(
        &self,
        expression: &dyn AnyText,
        known: &Known<'_>,
        place: &NameScope,
        fits: impl Fn(&Value) -> bool,
        (what, help): (&str, &str),
    ) {
        self.check(expression, known, place);
        let source = expression.source();
        let well = !self.diags.has_errors_within(source.span);
        let came_to = if well { kinds::try_out(expression, known, place) } else { Ok(None) };
        if let Ok(Some(value)) = came_to
            && !matches!(value, Value::Unknown(_) | Value::Null)
            && !fits(&value)
        {
            let message = format!("`{}` is {}, not {what}", source.value.trim(), value.kind());
            self.diags.error("wrong-kind", source.span, message).help(help);
        }
    }

    /// A word of a command that no shell reads: everybody on the host can read it all the same.
    pub(super) fn check_word(&self, text: &dyn AnyText, known: &Known<'_>) {
        self.one_word(text, known);
        for reference in text.references() {
            if let Err(wrong) = no_secret(reference, Some(TextContext::Shell), known) {
                self.diags.push(wrong.at(self.locate(text.source(), reference.range.clone())));
            }
        }
    }

    /// A pattern, in which any value may stand for the insertions: values are escaped.
    fn regex(&self, source: &Sp<String>) {
        let mut pattern = String::new();
        let mut rest = source.value.as_str();
        while let Some((before, after)) = rest.split_once("{{") {
            pattern.push_str(before);
            pattern.push('x');
            rest = after.split_once("}}").map_or("", |(_, behind)| behind);
        }
        pattern.push_str(rest);
        if let Err(error) = Regex::new(&pattern) {
            self.diags.error("bad-regex", source.span, refloat_template::regex_words(&error));
        }
    }

    /// A template that is written in place.
    pub(super) fn check_compiled(
        &self,
        source: &Sp<String>,
        compiled: &CompiledText,
        known: &Known<'_>,
        place: &NameScope,
    ) {
        let context = Some(compiled.context());
        self.all(compiled.problems(), compiled.references(), context, known, place, |range| self.locate(source, range));
        self.jinja(source, known, |range| self.locate(source, range));
        self.labels(compiled, |range| self.locate(source, range));
    }

    /// Reports the first of Jinja's blocks in a text. One that reads none of our names may be meant for another tool.
    fn jinja(&self, text: &str, known: &Known<'_>, locate: impl Fn(Range<usize>) -> Span) {
        static BLOCK: LazyLock<Regex> = LazyLock::new(|| {
            let words = "if|elif|else|endif|for|endfor|set|include|extends|block|macro|raw|import|from|with|filter";
            let comment = r"(?m:^|[ \t])\{#-?\s(?s:.*?)\s-?#\}";
            Regex::new(&format!(r"\{{%[-+]?\s*({words})\b[^\n]*?%\}}|{comment}")).expect("a valid pattern")
        });
        static OURS: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"[^\w.](params|vars|outputs|outcomes|targets)\.").expect("a valid pattern"));
        let may_have = text.contains("{%") || text.contains("#}");
        let blocks: Vec<_> = if may_have { BLOCK.find_iter(text).collect() } else { Vec::new() };
        let ours = blocks.iter().find(|block| block.as_str().ends_with("%}") && OURS.is_match(block.as_str()));
        let Some(block) = ours.or(blocks.first()) else { return };
        let at = locate(block.range());
        let message = "this block of Jinja would reach the host as text";
        let help = "write `{{#if …}} … {{else}} … {{/if}}`, `{{#each …}} … {{/each}}` or `{{! a comment }}`";
        match ours {
            Some(_) => self.diags.push_slip(Diagnostic::error("jinja-block", at, message).help(help)),
            None if self.is_for_people(known) => {}
            None => self.diags.push(Diagnostic::warning("jinja-text", at, message).help(help)),
        }
    }

    /// Whether the step that is being checked only shows its texts.
    fn is_for_people(&self, known: &Known<'_>) -> bool {
        let step = known.runbook().own_steps().into_iter().find(|step| step.path == self.reader);
        step.is_some_and(|step| ["ask", "confirm", "end", "manual", "note"].contains(&step.body.key()))
    }

    pub(super) fn check_file(&self, source: SourceId, context: TextContext, known: &Known<'_>, place: &NameScope) {
        text::allowances(source, &self.sources.get(source).text, self.diags);
        let compiled = CompiledText::of_file(&self.sources.get(source).text, context);
        let locate = |range| Span::new(source, range);
        self.all(compiled.problems(), compiled.references(), Some(context), known, place, locate);
        self.jinja(compiled.source(), known, locate);
        self.labels(&compiled, locate);
    }

    pub(super) fn locate(&self, source: &Sp<String>, range: Range<usize>) -> Span {
        text::place(&self.sources.get(source.span.source).text, source.span, &source.value, range)
    }

    fn all(
        &self,
        problems: &[TemplateProblem],
        references: &[Reference],
        context: Option<TextContext>,
        known: &Known<'_>,
        place: &NameScope,
        locate: impl Fn(Range<usize>) -> Span,
    ) {
        let mut room = MAX_FINDINGS;
        let mut push = |finding: Diagnostic| {
            if room == 0 {
                let message = format!("more than {MAX_FINDINGS} errors; the rest of this file was not checked");
                let at = finding.span.unwrap_or_default();
                self.diags.error("too-many-mistakes", at, message);
                return false;
            }
            room -= 1;
            self.diags.push(finding);
            true
        };
        let divides_a_float = |problem: &TemplateProblem| {
            let mut operands = references.iter().filter(|read| problem.range.contains(&read.range.start));
            problem.code == "whole-division" && operands.any(|read| kinds::is_float(read, known, place))
        };
        let beside_floats: Vec<TemplateProblem> = references
            .iter()
            .filter_map(|read| Some((read, read.dropped_fraction()?)))
            .filter_map(|(read, problem)| kinds::is_float(read, known, place).then_some(problem))
            .collect();
        if !problems
            .iter()
            .chain(&beside_floats)
            .filter(|problem| !divides_a_float(problem))
            .filter_map(|problem| values::judged(problem, known))
            .all(|problem| push(problem.locate(&locate)))
        {
            return;
        }
        for reference in references {
            let checked = match &reference.base {
                RefBase::Root => known
                    .check(&reference.path, place)
                    .map_err(|wrong| subtraction(wrong, reference, known, place))
                    .and_then(|()| no_secret(reference, context, known))
                    .and_then(|()| same_kind(reference, known)),
                RefBase::HostsOf(list) if list.first().is_some_and(|root| root == "targets") => {
                    known.check_at_host(&reference.path)
                }
                RefBase::HostsOf(_) | RefBase::Local => Ok(()),
            };
            let at = || locate(reference.range.clone());
            let finding = match checked.and_then(|()| values::can_be_equal(reference, known, place)) {
                Err(wrong) => Some(wrong.at(at())),
                Ok(()) => results::slip(reference, known.runbook(), &self.reader, self.sources, at),
            };
            if finding.is_some_and(|finding| !push(finding)) {
                return;
            }
        }
    }
}

/// `-` is a letter of names, so `params.n-1` is one name.
fn subtraction(wrong: Wrong, reference: &Reference, known: &Known<'_>, place: &NameScope) -> Wrong {
    let written = reference.dotted();
    let is_value = |left: &str| known.check(&left.split('.').map(str::to_owned).collect::<Vec<_>>(), place).is_ok();
    match written.rsplit_once('-').filter(|(left, _)| is_value(left)) {
        Some((left, right)) => wrong.help(format!("to subtract, write `{left} - {right}`")),
        None => wrong,
    }
}

/// Values of two kinds are never compared: what would always be an error of the run is one now.
fn same_kind(reference: &Reference, known: &Known<'_>) -> Result<(), Wrong> {
    let ([root, name], Some(with)) = (reference.path.as_slice(), reference.compared) else { return Ok(()) };
    let (kind, like) = match known.kind(root, name) {
        Some(ValueType::String | ValueType::Path) => ("a string", &["a string"][..]),
        Some(ValueType::Int) => ("a whole number", &["a whole number", "a number"][..]),
        Some(ValueType::Float) => ("a number", &["a whole number", "a number"][..]),
        Some(ValueType::Bool) => ("a boolean", &["a boolean"][..]),
        _ => return Ok(()),
    };
    if like.contains(&with) {
        return Ok(());
    }
    let message = format!("cannot compare `{root}.{name}`, {kind}, with {with}");
    Err(Wrong::new("kinds-differ", message).help(match kind {
        "a string" => format!("quote the other value, or write `int({root}.{name})`"),
        "a boolean" => format!("write `{root}.{name}`, or `not {root}.{name}`"),
        _ => "remove the quotes".to_owned(),
    }))
}

/// A command line is visible to everybody on a host.
fn no_secret(reference: &Reference, context: Option<TextContext>, known: &Known<'_>) -> Result<(), Wrong> {
    let [root, name, ..] = reference.path.as_slice() else { return Ok(()) };
    if context == Some(TextContext::Shell) && known.kind(root, name) == Some(ValueType::Secret) {
        let message = format!("`{root}.{name}` is a secret, and other users of the host can read command lines");
        return Err(Wrong::new("secret-in-command", message)
            .help(format!("set `env: {{ NAME: \"{{{{{root}.{name}}}}}\" }}`, and write `\"$NAME\"` in the command")));
    }
    Ok(())
}

/// Whether a value is the last thing that `echo` or the like prints. Its final newline then only ends a line.
fn is_printed(text: &dyn AnyText, value: &Range<usize>) -> bool {
    let source = text.source();
    let behind = source.get(value.end..).and_then(|rest| rest.split_once("}}")).map(|(_, behind)| behind);
    let behind = behind.unwrap_or_default().trim_start_matches(['"', '\'']).trim_start_matches(' ');
    let ends_the_output = behind.is_empty() || behind.starts_with(['|', '>', ';', '&', '\n']);
    text.context() == Some(TextContext::Shell)
        && ends_the_output
        && ["echo", "logger", "printf", "wall"].contains(&ShellScript::of_template(source).program(value.start))
}
