//! The params that a user sets, with spans for those from files.

use std::ops::Deref;

use indexmap::IndexMap;

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{Sources, Span};
use refloat_runbook::{Runbook, ValueType};

/// Params, each name once. A list or map of a file is its JSON, which `-p` takes too.
#[derive(Clone, Debug, Default)]
pub struct GivenParams {
    pub pairs: Vec<(String, String)>,
    /// The places of those that come from files.
    pub places: IndexMap<String, ParamPlace>,
}

/// The place of a param in a file.
#[derive(Clone, Debug)]
pub struct ParamPlace {
    pub file: String,
    pub line: usize,
    pub column: usize,
    /// "a list" or "a map", if the value is one.
    pub collection: Option<&'static str>,
}

impl GivenParams {
    /// Refuses a list or map of a file for a param that would take its JSON for a string.
    pub fn check_shapes(&self, book: &Runbook, sources: &mut Sources, diags: &Diagnostics) {
        for (name, place) in &self.places {
            let param = book.params.get(name).filter(|param| param.limits.kind.value == ValueType::String);
            if let (Some(param), Some(found)) = (param, place.collection) {
                let message = format!("expected a string, found {found}");
                diags
                    .error("wrong-value", place.span(name, sources), message)
                    .and(param.limits.kind.span, "declared here");
            }
        }
    }

    /// Moves the findings about params of files to their places in those files.
    pub fn locate(&self, mut findings: Vec<Diagnostic>, sources: &mut Sources) -> Vec<Diagnostic> {
        for at in findings.iter_mut().filter_map(|finding| finding.span.as_mut()) {
            let name = sources.get(at.source).name.strip_prefix("-p ");
            if let Some((name, place)) = name.and_then(|name| self.places.get_key_value(name)) {
                *at = place.span(name, sources);
            }
        }
        findings
    }
}

impl ParamPlace {
    /// The place of a name, in a copy of the file that has nothing else: a diagnostic shows no value, so no secret.
    fn span(&self, name: &str, sources: &mut Sources) -> Span {
        let before = "\n".repeat(self.line - 1) + &" ".repeat(self.column - 1);
        let source = sources.add(self.file.as_str(), format!("{before}{name}: …"));
        Span::new(source, before.len()..before.len() + name.len())
    }
}

impl Deref for GivenParams {
    type Target = [(String, String)];

    fn deref(&self) -> &Self::Target {
        &self.pairs
    }
}

impl FromIterator<(String, String)> for GivenParams {
    fn from_iter<I: IntoIterator<Item = (String, String)>>(pairs: I) -> Self {
        Self { pairs: pairs.into_iter().collect(), places: IndexMap::new() }
    }
}
