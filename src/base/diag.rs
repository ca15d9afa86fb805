//! Diagnostics: the errors and warnings of a file, collected so that all are reported at once.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexSet;

use super::codes::{self, CodeClass};
use super::reason::{Reason, ReasonCode};
use super::span::{SourceId, Sources, Span};

/// Whether the file can be used in spite of the finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Severity {
    /// The file is invalid.
    Error,
    /// The file is valid; the author should look.
    Warning,
}

impl Severity {
    /// The word for people and programs.
    pub fn word(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warning => "warning",
        }
    }
}

/// One finding. Messages and labels are lower-case fragments that name the thing; help says what to write instead.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("{message}")]
pub struct Diagnostic {
    /// Kebab-case, stable, unique: what a suppression or a search names.
    pub code: &'static str,
    pub severity: Severity,
    /// One phrase.
    pub message: String,
    /// The place with the caret. `None` for an error without a place in a file.
    pub span: Option<Span>,
    /// The label under the caret; may be empty.
    pub label: String,
    pub others: Vec<(Span, String)>,
    /// The help line: what to write instead.
    pub help: Option<String>,
}

impl Diagnostic {
    /// The finding as a reason, about its code and its file.
    pub fn reason(&self, sources: &Sources) -> Reason<String> {
        let file =
            self.span.filter(|span| !span.is_nowhere()).map(|span| format!(" in {}", sources.get(span.source).name));
        Reason::own(ReasonCode::Invalid, &self.message).about(format!("{}{}", self.code, file.unwrap_or_default()))
    }

    pub fn error(code: &'static str, span: Span, message: impl Into<String>) -> Self {
        Self {
            code,
            severity: Severity::Error,
            message: message.into(),
            span: Some(span),
            label: String::new(),
            others: Vec::new(),
            help: None,
        }
    }

    pub fn warning(code: &'static str, span: Span, message: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, ..Self::error(code, span, message) }
    }

    pub fn placeless(code: &'static str, message: impl Into<String>) -> Self {
        Self { span: None, ..Self::error(code, Span::default(), message) }
    }

    /// Whether it is an error after which the meaning of its place is unknown. That of a mistake is known.
    fn is_unreadable(&self) -> bool {
        self.severity == Severity::Error && !codes::is_mistake(self.code)
    }

    /// Sets the text under the caret.
    pub fn label(mut self, label: impl Into<String>) -> Self {
        self.label = label.into();
        self
    }

    pub fn and(mut self, span: Span, label: impl Into<String>) -> Self {
        self.others.push((span, label.into()));
        self
    }

    /// The help line: what to write instead.
    pub fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }

    /// Sets the help, if there is any.
    pub fn maybe_help(mut self, help: Option<impl Into<String>>) -> Self {
        self.help = help.map(Into::into).or(self.help);
        self
    }
}

/// A [`Diagnostic`] that is recorded when it is dropped.
pub struct DiagnosticDraft<'a>(&'a Diagnostics, Option<Diagnostic>);

impl DiagnosticDraft<'_> {
    pub fn label(self, label: impl Into<String>) -> Self {
        self.map(|diagnostic| diagnostic.label(label))
    }

    pub fn and(self, span: Span, label: impl Into<String>) -> Self {
        self.map(|diagnostic| diagnostic.and(span, label))
    }

    pub fn help(self, help: impl Into<String>) -> Self {
        self.map(|diagnostic| diagnostic.help(help))
    }

    pub fn maybe_help(self, help: Option<impl Into<String>>) -> Self {
        self.map(|diagnostic| diagnostic.maybe_help(help))
    }

    fn map(mut self, change: impl FnOnce(Diagnostic) -> Diagnostic) -> Self {
        self.1 = self.1.take().map(change);
        self
    }
}

impl Drop for DiagnosticDraft<'_> {
    fn drop(&mut self) {
        self.1.take().into_iter().for_each(|diagnostic| self.0.push(diagnostic));
    }
}

/// The sink that parsing, decoding and checking write to. Shared by reference, so that no stage has to hand it around
/// mutably. Places are looked up in sorted sets, so a file with thousands of errors is still reported quickly.
#[derive(Debug, Default)]
pub struct Diagnostics {
    all: RefCell<IndexSet<Diagnostic>>,
    /// Places of the errors that keep a text from being understood.
    errors: RefCell<BTreeSet<Span>>,
    settled: RefCell<Settled>,
    /// Warnings and mistakes that the author allowed, with where.
    allowed: RefCell<Vec<(&'static str, Span)>>,
    /// Whether slips are only warnings.
    lenient: Cell<bool>,
}

/// Places that need no more findings: the end of each by its start. None is inside another, so both grow together.
#[derive(Clone, Debug, Default)]
struct Settled(BTreeMap<(SourceId, u32), u32>);

impl Settled {
    fn contains(&self, place: Span) -> bool {
        let before = self.0.range((place.source, 0)..=(place.source, place.start)).next_back();
        before.is_some_and(|(_, end)| place.end <= *end)
    }

    fn add(&mut self, place: Span) {
        if self.contains(place) {
            return;
        }
        let from = (place.source, place.start);
        while let Some((inner, end)) = self.0.range(from..).next().map(|(start, end)| (*start, *end)) {
            if inner.0 != place.source || end > place.end {
                break;
            }
            self.0.remove(&inner);
        }
        self.0.insert(from, place.end);
    }
}

impl Diagnostics {
    pub fn new() -> Self {
        Self::default()
    }

    /// Records a diagnostic, unless it is a duplicate or follows from another: its span is in no source, or is already settled.
    ///
    /// A finding that is allowed at its span is not recorded. A warning that the table of codes calls a mistake becomes an error.
    pub fn push(&self, diagnostic: Diagnostic) {
        let class = codes::find(diagnostic.code).map(|code| code.class);
        if class == Some(CodeClass::Mistake) {
            return self.push_slip(diagnostic);
        }
        let reported_as = if diagnostic.severity == Severity::Error { CodeClass::Error } else { CodeClass::Warning };
        debug_assert_eq!(class, Some(reported_as), "the code `{}` is not in the table base::codes", diagnostic.code);
        self.record(diagnostic);
    }

    /// Reports an error. It is recorded at the end of the statement, after `.help(…)` and the like.
    pub fn error(&self, code: &'static str, span: Span, message: impl Into<String>) -> DiagnosticDraft<'_> {
        DiagnosticDraft(self, Some(Diagnostic::error(code, span, message)))
    }

    /// Reports a finding that the author can allow, in the same way. The table of codes decides whether it is a mistake.
    pub fn warning(&self, code: &'static str, span: Span, message: impl Into<String>) -> DiagnosticDraft<'_> {
        DiagnosticDraft(self, Some(Diagnostic::warning(code, span, message)))
    }

    /// Records an error about a text that can be read, and does not mean what it seems to say.
    pub fn push_slip(&self, slip: Diagnostic) {
        let severity = if self.lenient.get() { Severity::Warning } else { Severity::Error };
        self.record(Diagnostic { severity, ..slip });
    }

    /// Records a mistake as a warning. For a file that other tools read in the same way, and that can allow nothing.
    pub fn push_tolerated(&self, mistake: Diagnostic) {
        self.record(Diagnostic { severity: Severity::Warning, ..mistake });
    }

    /// From now on slips and mistakes are warnings. For texts that nobody can correct: a stored plan, the output of a program.
    pub fn tolerate_slips(&self) {
        self.lenient.set(true);
    }

    fn record(&self, diagnostic: Diagnostic) {
        if self.allows(diagnostic.code, diagnostic.span) {
            return;
        }
        let places = diagnostic.span.into_iter().chain(diagnostic.others.iter().map(|(span, _)| *span));
        if places.into_iter().any(|place| self.is_settled(place)) {
            return;
        }
        if diagnostic.is_unreadable() {
            self.errors.borrow_mut().extend(diagnostic.span);
        }
        self.all.borrow_mut().insert(diagnostic);
    }

    /// Drops every later finding at this place.
    pub fn settle(&self, place: Span) {
        self.settled.borrow_mut().add(place);
    }

    /// From now on a finding of this code is not recorded at this place.
    pub fn allow(&self, code: &'static str, place: Span) {
        self.allowed.borrow_mut().push((code, place));
    }

    /// Whether the author has allowed a finding of this code at this place.
    pub fn allows(&self, code: &str, span: Option<Span>) -> bool {
        let allowed = self.allowed.borrow();
        span.is_some_and(|span| allowed.iter().any(|(name, place)| *name == code && place.contains(span)))
    }

    fn is_settled(&self, place: Span) -> bool {
        place.is_nowhere() || self.settled.borrow().contains(place)
    }

    pub fn has_errors(&self) -> bool {
        self.all.borrow().iter().any(|d| d.severity == Severity::Error)
    }

    /// Whether all was understood so far, though it may have mistakes.
    pub fn is_understood(&self) -> bool {
        !self.all.borrow().iter().any(Diagnostic::is_unreadable)
    }

    /// Whether an error other than a mistake was recorded inside `span`: then a missing part of it only follows from that.
    pub fn has_errors_within(&self, span: Span) -> bool {
        let first = Span { end: span.start, ..span };
        let last = Span { start: span.end, ..span };
        // those that begin inside of it: the first of them that ends there too decides
        self.errors.borrow().range(first..=last).any(|error| span.contains(*error))
    }

    /// All findings, in the order of the texts.
    pub fn into_sorted(self) -> Vec<Diagnostic> {
        let mut all: Vec<Diagnostic> = self.all.into_inner().into_iter().collect();
        all.sort_by_key(|d| (d.span.is_none(), d.span.unwrap_or_default(), d.code));
        all
    }

    /// A copy of the findings so far, in the order of the texts.
    pub fn sorted(&self) -> Vec<Diagnostic> {
        Self { all: self.all.clone(), ..Self::default() }.into_sorted()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn span(start: u32, end: u32) -> Span {
        Span { source: SourceId(1), start, end }
    }

    /// The sorted sets agree with a linear scan of all spans.
    #[test]
    fn places_are_found_as_by_looking_at_all_of_them() {
        let places: Vec<Span> = (0..7).flat_map(|a| (a..7).map(move |b| span(a, b))).collect();
        let other = Span { source: SourceId(0), ..span(0, 9) };
        for (n, one) in places.iter().enumerate() {
            for two in &places {
                let three = places[(n * 7 + 3) % places.len()];
                let errors = Diagnostics::new();
                let settled = Diagnostics::new();
                for place in [*one, *two, three, other] {
                    errors.push(Diagnostic::error("wrong-type", place, "x"));
                    settled.settle(place);
                }
                for asked in &places {
                    let inside = [one, two, &three].iter().any(|place| asked.contains(**place));
                    assert_eq!(errors.has_errors_within(*asked), inside, "{asked:?} of {one:?} {two:?} {three:?}");
                    let around = [one, two, &three].iter().any(|place| place.contains(*asked));
                    assert_eq!(settled.is_settled(*asked), around, "{asked:?} in {one:?} {two:?} {three:?}");
                }
            }
        }
    }

    #[test]
    fn a_mistake_is_an_error_unless_it_is_allowed_or_stored() {
        let severities = |prepare: fn(&Diagnostics)| {
            let diags = Diagnostics::new();
            prepare(&diags);
            diags.warning("always-holds", span(1, 2), "x");
            diags.into_sorted().iter().map(|found| found.severity).collect::<Vec<_>>()
        };
        assert_eq!(severities(|_| ()), [Severity::Error]);
        assert_eq!(severities(|diags| diags.allow("always-holds", span(0, 9))), []);
        assert_eq!(severities(|diags| diags.allow("always-holds", span(3, 9))), [Severity::Error]);
        assert_eq!(severities(Diagnostics::tolerate_slips), [Severity::Warning]);
    }

    #[test]
    fn a_finding_is_recorded_once_and_a_warning_is_no_error() {
        let diags = Diagnostics::new();
        diags.push(Diagnostic::warning("sudo-in-run", span(1, 2), "x"));
        diags.push(Diagnostic::warning("sudo-in-run", span(1, 2), "x"));
        assert_eq!(diags.sorted().len(), 1);
        assert!(!diags.has_errors() && !diags.has_errors_within(span(0, 9)));
        diags.push(Diagnostic::placeless("wrong-type", "x"));
        assert!(diags.has_errors() && !diags.has_errors_within(span(0, 9)));
    }
}
