//! A duration that may be a template: `pause: 30s`, `pause: "{{params.n}}m"`.

use super::context::{Plain, TextContext};
use super::error::{EvalError, EvalErrorKind};
use super::problem::TemplateProblem;
use super::reference::Reference;
use super::scope::Scope;
use super::text::{AnyText, Text};
use super::value::Value;
use refloat_text::{Dur, Sp};

/// A duration, or a text that becomes one.
#[derive(Clone, Debug)]
pub struct DurText {
    text: Text<Plain>,
    literal: Option<Dur>,
    problems: Vec<TemplateProblem>,
}

impl DurText {
    /// From a value of the file, and how it is written.
    pub(super) fn new(written: Sp<String>, value: &Value) -> Self {
        let text = Text::<Plain>::new(written);
        let (literal, problems) = match duration(value) {
            _ if !text.is_literal() => (None, text.problems().to_vec()),
            Ok(literal) => (Some(literal), Vec::new()),
            Err(reason) => (None, vec![TemplateProblem::error("wrong-type", 0..text.source().len(), reason)]),
        };
        Self { text, literal, problems }
    }

    /// The duration, if it is no template.
    pub fn literal(&self) -> Option<&Dur> {
        self.literal.as_ref()
    }

    /// The duration. One that is not known yet is an error.
    pub fn get(&self, scope: &dyn Scope) -> Result<Dur, EvalError> {
        if let Some(literal) = self.literal {
            return Ok(literal);
        }
        let value = self.text.value(scope)?;
        let whole = 0..self.text.source().len();
        match value.gap() {
            Some(gap) => Err(EvalError::unknown(whole, gap)),
            None => duration(&value).map_err(|reason| EvalError::new(whole, EvalErrorKind::Convert { reason })),
        }
    }
}

fn duration(value: &Value) -> Result<Dur, String> {
    let parsed = match value {
        Value::Str(text) => text.parse::<Dur>(),
        // `0` is one; of any other number the error says that its unit is missing
        Value::Int(n) => n.to_string().parse(),
        other => return Err(format!("expected a duration, found {}", other.kind())),
    };
    parsed.map_err(|error| error.to_string())
}

impl AnyText for DurText {
    fn source(&self) -> &Sp<String> {
        self.text.source()
    }

    fn problems(&self) -> &[TemplateProblem] {
        &self.problems
    }

    fn references(&self) -> &[Reference] {
        self.text.references()
    }

    fn context(&self) -> Option<TextContext> {
        Some(TextContext::Plain)
    }

    fn try_out(&self, scope: &dyn Scope) -> Result<Value, EvalError> {
        self.text.value(scope)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scope::{ReadError, ScopeBase, ScopeValue};
    use refloat_base::span::Span;

    struct Params;

    impl Scope for Params {
        fn read(&self, _: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
            Ok(match path {
                ["params", "n"] => ScopeValue::new(3, 2),
                ["params", "text"] => ScopeValue::new("4s", 2),
                ["params", "flag"] => ScopeValue::new(true, 2),
                _ => ScopeValue::new(Value::unknown("start"), path.len()),
            })
        }
    }

    fn get(written: &str) -> Result<Dur, EvalError> {
        DurText::new(Sp::new(written.to_owned(), Span::default()), &written.into()).get(&Params)
    }

    #[test]
    fn templates_become_durations() {
        for (written, seconds) in [("{{params.n}}m", 180), ("1{{params.n}}s", 13), ("{{params.text}}", 4)] {
            assert_eq!(get(written).map(|dur| dur.0.as_secs()), Ok(seconds), "{written}");
        }
        let error = |written| get(written).expect_err("no duration").to_string();
        assert!(error("{{params.n}}").starts_with("missing unit"));
        assert_eq!(error("{{params.flag}}"), "expected a duration, found a boolean");
        assert_eq!(error("{{outputs.x}}"), "not known before step `start` has run");
    }
}
