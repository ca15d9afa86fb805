//! The names that the texts of kits and drills read, and the check of a text against them.

use std::ops::Range;

use indexmap::IndexMap;

use refloat_base::diag::Diagnostics;
use refloat_base::nearest::suggest;
use refloat_base::span::Sources;
use refloat_template::{AnyText, ReadError, RefBase, Reference, Scope, ScopeBase, ScopeValue, Value};
use refloat_text as text;

/// The name of the environment's variables.
pub(super) const ENV: &str = "env";

/// Values by name.
#[derive(Clone, Debug, Default)]
pub(super) struct Names(pub IndexMap<String, Value>);

impl Scope for Names {
    fn read(&self, _: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        let root = path.first().copied().unwrap_or_default();
        let missing = || ReadError::Missing { path: root.to_owned(), known: self.0.keys().cloned().collect() };
        self.0.get(root).map(|value| ScopeValue::new(value.clone(), 1)).ok_or_else(missing)
    }
}

impl Names {
    /// These names and another.
    pub(super) fn with(mut self, name: &str, value: Value) -> Self {
        self.0.insert(name.to_owned(), value);
        self
    }

    /// Reports the mistakes of a text, also in branches that these values do not take. Returns its value.
    pub(super) fn check(&self, text: &dyn AnyText, sources: &Sources, diags: &Diagnostics) -> Option<Value> {
        let locate = |range| locate(text, range, sources);
        text.problems().iter().for_each(|problem| diags.push(problem.locate(locate)));
        let found = text.references().iter().filter(|read| self.has(text, read, sources, diags)).count();
        if found < text.references().len() || text.problems().iter().any(refloat_template::TemplateProblem::is_error) {
            return None;
        }
        match text.try_out(self) {
            Ok(value) => Some(value),
            Err(error) => {
                if error.gap().is_none() {
                    diags.error("wrong-value", locate(error.range.clone()), error.to_string());
                }
                error.gap().cloned().map(Value::Unknown)
            }
        }
    }

    /// Whether a path of a text leads somewhere; reports it if not.
    pub(super) fn has(&self, text: &dyn AnyText, read: &Reference, sources: &Sources, diags: &Diagnostics) -> bool {
        let mut known = &self.0;
        if read.base == RefBase::Root {
            for (depth, name) in read.path.iter().enumerate() {
                let is_variable = depth == 1 && read.path[0] == ENV;
                let at = || locate(text, read.range.clone(), sources);
                match known.get(name) {
                    Some(Value::Map(inner)) => known = inner,
                    None if depth > 0 && read.allows_null => break,
                    None if is_variable => {
                        diags
                            .error("unknown-name", at(), format!("the environment has no variable {name}"))
                            .help(format!("set it, or give it a default: `env.{name} ?? \"…\"`"));
                        return false;
                    }
                    None => {
                        let all: Vec<&str> = known.keys().map(String::as_str).collect();
                        let listed = || (!all.is_empty()).then(|| format!("available: {}", all.join(", ")));
                        diags
                            .error(
                                "unknown-name",
                                at(),
                                format!("there is no `{}` here", read.path[..=depth].join(".")),
                            )
                            .maybe_help(suggest(name, all.iter().copied()).or_else(listed));
                        return false;
                    }
                    Some(_) => break,
                }
            }
        }
        true
    }
}

fn locate(text: &dyn AnyText, range: Range<usize>, sources: &Sources) -> refloat_base::span::Span {
    let source = text.source();
    if source.span.is_nowhere() {
        return source.span;
    }
    text::place(&sources.get(source.span.source).text, source.span, &source.value, range)
}
