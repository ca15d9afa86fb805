//! Static errors and warnings of a template or an expression. Positions are byte offsets in the value; the caller maps them to
//! the file.

use std::ops::Range;

use super::in_code::InCode;
use refloat_base::diag::{Diagnostic, Severity};
use refloat_base::span::Span;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TemplateProblem {
    /// Kebab-case, stable.
    pub code: &'static str,
    /// Error, or a warning (`raw`).
    pub severity: Severity,
    /// Bytes in the value.
    pub range: Range<usize>,
    /// One phrase.
    pub message: String,
    /// Text under the caret; may be empty.
    pub label: String,
    pub others: Vec<(Range<usize>, String)>,
    pub help: Option<String>,
    /// The value in code of another interpreter, if its type or its `values` may show that it is harmless.
    pub unless: Option<Box<InCode>>,
}

impl TemplateProblem {
    pub fn error(code: &'static str, range: Range<usize>, message: impl Into<String>) -> Self {
        Self {
            code,
            severity: Severity::Error,
            range,
            message: message.into(),
            label: String::new(),
            others: Vec::new(),
            help: None,
            unless: None,
        }
    }

    pub fn warning(code: &'static str, range: Range<usize>, message: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, ..Self::error(code, range, message) }
    }

    /// Sets the text under the caret.
    pub fn label(mut self, label: impl Into<String>) -> Self {
        self.label = label.into();
        self
    }

    pub fn and(mut self, range: Range<usize>, label: impl Into<String>) -> Self {
        self.others.push((range, label.into()));
        self
    }

    pub fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }

    /// Whether the text cannot be used.
    pub fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }

    /// The finding with places in the file; `locate` maps bytes of the value to it.
    pub fn locate(&self, locate: impl Fn(Range<usize>) -> Span) -> Diagnostic {
        let mut diagnostic = Diagnostic::error(self.code, locate(self.range.clone()), &self.message)
            .label(&self.label)
            .maybe_help(self.help.as_deref());
        diagnostic.severity = self.severity;
        for (range, label) in &self.others {
            diagnostic = diagnostic.and(locate(range.clone()), label);
        }
        diagnostic
    }
}
