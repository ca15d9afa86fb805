//! Diagnostics for people (a snippet with carets) and for programs (JSON).
//!
//! Texts come from files that anyone may have written: control characters of them are never printed.

use std::collections::BTreeSet;
use std::fmt::{self, Write as _};
use std::path::Path;

use miette::{GraphicalReportHandler, GraphicalTheme, LabeledSpan, SourceCode, ThemeCharacters, ThemeStyles};
use serde_json::{Value, json};

use refloat_base::codes;
use refloat_base::diag::{Diagnostic, Severity};
use refloat_base::span::{SourceId, Sources, Span};

use self::text::{Excerpt, Label, harmless, sentence};
use crate::wrapping::wrap;

/// All findings as text, one after another, and a line that counts them. `width` is that of the terminal.
pub fn render(sources: &Sources, diagnostics: &[Diagnostic], width: usize, color: bool) -> String {
    let styles = if color { ThemeStyles::ansi() } else { ThemeStyles::none() };
    let theme = GraphicalTheme { characters: ThemeCharacters::unicode(), styles };
    let width = width.max(40);
    // miette would also break a name at its hyphens and slashes
    let handler = GraphicalReportHandler::new_themed(theme)
        .with_wrap_lines(false)
        .with_links(false)
        .with_context_lines(1)
        .tab_width(4)
        .without_cause_chain();
    let mut text = String::new();
    for diagnostic in diagnostics {
        for snippet in Snippet::all(sources, diagnostic) {
            let snippet = snippet.wrapped(width);
            if handler.render_report(&mut text, &snippet).is_err() {
                // the snippet could not be drawn, so print the message alone
                let _ = writeln!(text, "{snippet}");
            }
        }
        text.push('\n');
    }
    if !diagnostics.is_empty() {
        text.push_str(&summary(sources, diagnostics));
        text.push('\n');
    }
    text.lines().map(str::trim_end).fold(String::with_capacity(text.len()), |all, line| all + line + "\n")
}

/// "3 errors, 1 warning in quorum-loss.yaml".
pub fn summary(sources: &Sources, diagnostics: &[Diagnostic]) -> String {
    let of = |severity| diagnostics.iter().filter(|d| d.severity == severity).count();
    let counts = [(of(Severity::Error), "error"), (of(Severity::Warning), "warning")];
    let counts: Vec<String> = counts
        .iter()
        .filter(|(n, _)| *n > 0)
        .map(|(n, word)| format!("{n} {word}{}", if *n == 1 { "" } else { "s" }))
        .collect();
    let files: BTreeSet<SourceId> = diagnostics.iter().filter_map(|d| d.span).map(|span| span.source).collect();
    let files: Vec<String> = files.into_iter().map(|id| harmless(&sources.get(id).name)).collect();
    let place = match files.as_slice() {
        [] => String::new(),
        [one] => format!(" in {one}"),
        [one, two] => format!(" in {one} and {two}"),
        many => format!(" in {} files", many.len()),
    };
    counts.join(", ") + &place
}

/// All findings as one document: `{ errors, warnings, diagnostics: [ { code, severity, message, … } ] }`. Lines and
/// columns are one-based, columns in characters.
pub fn json(sources: &Sources, diagnostics: &[Diagnostic]) -> Value {
    let of = |severity| diagnostics.iter().filter(|d| d.severity == severity).count();
    let items: Vec<Value> = diagnostics
        .iter()
        .map(|d| {
            let others: Vec<Value> = d
                .others
                .iter()
                .map(|(span, label)| json!({ "label": label, "place": place(sources, *span) }))
                .collect();
            json!({
                "code": d.code,
                "severity": d.severity.word(),
                "message": d.message,
                "label": d.label,
                "place": d.span.map(|span| place(sources, span)),
                "others": others,
                "help": d.help,
            })
        })
        .collect();
    json!({ "errors": of(Severity::Error), "warnings": of(Severity::Warning), "diagnostics": items })
}

fn place(sources: &Sources, span: Span) -> Value {
    let (line, column) = sources.position(span);
    let (end_line, end_column) = sources.position(Span { start: span.end, ..span });
    json!({
        "file": &*sources.get(span.source).name, "line": line, "column": column,
        "end_line": end_line, "end_column": end_column, "start": span.start, "end": span.end,
    })
}

/// What to write instead, and for a mistake how to allow it.
fn help(sources: &Sources, diagnostic: &Diagnostic) -> Option<String> {
    let mut lines: Vec<String> = diagnostic.help.as_deref().map(sentence).into_iter().collect();
    if let Some(span) = diagnostic.span
        && diagnostic.severity == Severity::Error
        && codes::is_mistake(diagnostic.code)
    {
        let allowance = format!("refloat: allow({}) REASON", diagnostic.code);
        let is_template = Path::new(&*sources.get(span.source).name).extension().is_some_and(|ending| ending == "hbs");
        lines.push(if is_template {
            format!("if it is intended, write `{{{{! {allowance} }}}}` above its line")
        } else {
            format!("if it is intended, write `# {allowance}` above its step or key")
        });
    }
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// A finding in the form that miette draws, or one of its places in another text.
#[derive(Debug)]
struct Snippet {
    words: String,
    severity: miette::Severity,
    help: Option<String>,
    source: Option<Excerpt>,
}

impl Snippet {
    /// A finding with the places in its text, then each place in another text.
    fn all(sources: &Sources, diagnostic: &Diagnostic) -> Vec<Self> {
        let others = diagnostic.others.iter().map(|(at, words)| (*at, words.as_str(), false));
        let (beside, elsewhere): (Vec<Label<'_>>, Vec<_>) =
            others.partition(|(at, ..)| diagnostic.span.is_some_and(|span| span.source == at.source));
        let finding = Self {
            words: format!("{} [{}]", sentence(&diagnostic.message), diagnostic.code),
            severity: match diagnostic.severity {
                Severity::Error => miette::Severity::Error,
                Severity::Warning => miette::Severity::Warning,
            },
            help: help(sources, diagnostic),
            source: diagnostic.span.map(|span| {
                let labels = [&[(span, diagnostic.label.as_str(), true)], beside.as_slice()].concat();
                Excerpt::new(sources.get(span.source), &labels)
            }),
        };
        let elsewhere = elsewhere.into_iter().map(|(at, words, _)| Self {
            words: sentence(words),
            severity: miette::Severity::Advice,
            help: None,
            source: Some(Excerpt::new(sources.get(at.source), &[(at, "", true)])),
        });
        std::iter::once(finding).chain(elsewhere).collect()
    }

    /// Wraps its texts, and leaves room for the mark and the label that miette puts before them.
    fn wrapped(self, width: usize) -> Self {
        let fit = |text: &str, lead: usize| {
            text.split('\n').flat_map(|line| wrap(line, width - lead)).collect::<Vec<_>>().join("\n")
        };
        Self { words: fit(&self.words, 6), help: self.help.map(|help| fit(&help, 10)), ..self }
    }
}

impl fmt::Display for Snippet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words)
    }
}

impl std::error::Error for Snippet {}

impl miette::Diagnostic for Snippet {
    fn severity(&self) -> Option<miette::Severity> {
        Some(self.severity)
    }

    fn help(&self) -> Option<Box<dyn fmt::Display + '_>> {
        self.help.as_ref().map(|help| Box::new(help) as Box<dyn fmt::Display>)
    }

    fn source_code(&self) -> Option<&dyn SourceCode> {
        self.source.as_ref().map(|source| source as &dyn SourceCode)
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        self.source.as_ref().map(|source| Box::new(source.labels.iter().cloned()) as Box<dyn Iterator<Item = _>>)
    }
}

mod text;

#[cfg(test)]
mod tests;
