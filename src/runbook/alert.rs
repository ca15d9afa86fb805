//! `alert`: the alerts that a runbook is for, and the labels that fill its params. Labels are foreign text.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::model::InvalidDeclarations;
use super::params::{Param, ValueError, ValueLimits, ValueType};
use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_base::words::shorten;
use refloat_template::Value;
use refloat_text::{self as text, OneOrMany, Sp, Tree};

/// The labels of an alert, by name.
pub type AlertLabels = BTreeMap<String, String>;

/// The label that has the name of an alert.
pub const ALERT_NAME: &str = "alertname";

/// The longest label that fills a param, in bytes.
const MAX_LABEL: usize = 1024;

/// The alerts that the runbook is for.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "alert", deny_unknown_fields)]
pub(super) struct Fields {
    /// Labels that an alert must have, each with one of these values. `alertname` is required.
    #[schemars(extend("required" = [ALERT_NAME]))]
    r#match: Sp<IndexMap<Sp<String>, OneOrMany<Sp<String>>>>,
    /// The label that fills a param, as `labels.NAME`.
    #[serde(default)]
    params: IndexMap<Sp<String>, Sp<String>>,
}

/// The key `alert` of a runbook.
#[derive(Clone, Debug)]
pub struct AlertRule {
    /// The values that each label may have.
    pub matches: IndexMap<String, Vec<String>>,
    /// The source of each param that a label fills.
    pub params: IndexMap<String, MappedLabel>,
}

/// A label that fills a param.
#[derive(Clone, Debug)]
pub struct MappedLabel {
    pub label: String,
    /// Its place in the runbook.
    pub span: Span,
    /// The limits of the param.
    pub limits: ValueLimits,
}

/// Why a label cannot fill its param.
#[derive(Debug, thiserror::Error)]
#[error("the label `{label}` {fault}")]
pub struct LabelError {
    pub label: String,
    pub fault: LabelFault,
}

/// The fault of a label. A quoted value has no control character.
#[derive(Debug, thiserror::Error)]
pub enum LabelFault {
    #[error("is missing")]
    Missing,
    #[error("is longer than {MAX_LABEL} bytes")]
    TooLong,
    #[error("has a control character")]
    Control,
    #[error("has a password, which refloat does not keep; leave it out of the label, and read it as a secret param")]
    Masked,
    #[error("begins with a dash, like an option: `{}`", shorten(.0, 100))]
    Dash(String),
    #[error("has `..` in a path: `{}`", shorten(.0, 100))]
    Parent(String),
    #[error("does not fit its param: {0}")]
    Type(ValueError),
    #[error("is `{}`, which is no host for `{param}`; if it means one, add it to that host's var `known_as`", shorten(.value, 100))]
    NoHost { param: String, value: String },
    #[error("fits several hosts: `{value}` is the address of {}", .hosts.join(" and "))]
    SeveralHosts { value: String, hosts: Vec<String> },
}

impl AlertRule {
    pub(super) fn decode(
        tree: &Tree,
        declared: &IndexMap<String, Param>,
        broken: &InvalidDeclarations,
        diags: &Diagnostics,
    ) -> Option<Self> {
        let Fields { r#match, params } = text::decode(tree, diags)?;
        if !r#match.span.is_nowhere() && !r#match.keys().any(|label| label.value == ALERT_NAME) {
            diags
                .error("missing-key", r#match.span, format!("missing key `{ALERT_NAME}`"))
                .help(format!("write `match: {{ {ALERT_NAME}: NAME }}`"));
        }
        let mut matches = IndexMap::new();
        for (label, OneOrMany(values)) in r#match.value {
            if values.is_empty() || values.iter().any(|value| value.contains("{{")) {
                let message = format!("expected a value of the label `{}`, or a list of them", label.value);
                diags.error("wrong-value", label.span, message).help("write the values as the alert has them");
            }
            matches.insert(label.value, values.into_iter().map(|value| value.value).collect());
        }
        let mapped = |(name, source): (Sp<String>, Sp<String>)| {
            let param = broken.param(&name, declared, diags)?;
            Some((name.value, MappedLabel::decode(&source, param, diags)?))
        };
        Some(Self { matches, params: params.into_iter().filter_map(mapped).collect() })
    }

    /// The names of its alerts.
    pub fn names(&self) -> &[String] {
        self.matches.get(ALERT_NAME).map_or(&[], Vec::as_slice)
    }

    /// Whether the runbook is for this alert.
    pub fn fits(&self, labels: &AlertLabels) -> bool {
        self.matches.iter().all(|(label, values)| has_one_of(labels, label, values))
    }

    /// The matchers that an alert with one of its names fails, as `severity=warning|critical`.
    pub fn missed_by(&self, labels: &AlertLabels) -> Option<String> {
        let missed = || self.matches.iter().filter(|(label, values)| !has_one_of(labels, label, values));
        let words: Vec<String> = missed().map(|(label, values)| format!("{label}={}", values.join("|"))).collect();
        (!words.is_empty() && has_one_of(labels, ALERT_NAME, self.names())).then(|| words.join(" "))
    }

    /// The labels that it matches or maps. No other reaches the runbook.
    pub fn used(&self, labels: &AlertLabels) -> AlertLabels {
        let names = self.matches.keys().chain(self.params.values().map(|mapped| &mapped.label));
        names.filter_map(|name| Some((name.clone(), labels.get(name)?.clone()))).collect()
    }

    /// The text of each param. That of a host is still as the label has it; only an inventory can tell which host it is.
    pub fn values(&self, labels: &AlertLabels) -> Result<IndexMap<String, String>, LabelError> {
        let mut values = IndexMap::new();
        for (param, mapped) in &self.params {
            let refused = |fault| LabelError { label: mapped.label.clone(), fault };
            match labels.get(&mapped.label).filter(|value| !value.is_empty()) {
                Some(value) => {
                    mapped.accept(value).map_err(refused)?;
                    values.insert(param.clone(), value.clone());
                }
                None if mapped.limits.optional => {}
                // a default would be about something else than the alert
                None => return Err(refused(LabelFault::Missing)),
            }
        }
        Ok(values)
    }
}

impl MappedLabel {
    fn decode(source: &Sp<String>, param: &Param, diags: &Diagnostics) -> Option<Self> {
        let kind = &param.limits.kind;
        if matches!(kind.value, ValueType::Secret | ValueType::List | ValueType::Map) {
            let message = format!("a label cannot fill the {} `{}`", kind.value.word(), param.name.value);
            let help = match kind.value {
                ValueType::Secret => "read it with `env` or `from`",
                _ => "a label is one value; give the param another type",
            };
            diags.error("foreign-label", source.span, message).and(kind.span, "declared here").help(help);
        }
        let is_name =
            |name: &&str| !name.is_empty() && !name.contains(|c: char| c.is_whitespace() || "{}()".contains(c));
        let Some(label) = source.strip_prefix("labels.").filter(is_name) else {
            if !source.span.is_nowhere() {
                diags
                    .error("wrong-value", source.span, format!("expected `labels.NAME`, found `{}`", source.value))
                    .help(
                        "write for example `labels.instance`, without braces; a fixed value is the param's `default`",
                    );
            }
            return None;
        };
        Some(Self { label: label.to_owned(), span: source.span, limits: param.limits.clone() })
    }

    fn accept(&self, value: &str) -> Result<(), LabelFault> {
        if value.len() > MAX_LABEL {
            Err(LabelFault::TooLong)
        } else if value.contains(is_control) {
            Err(LabelFault::Control)
        } else if value.contains(refloat_base::secret::MASK) {
            Err(LabelFault::Masked)
        } else if value.trim_start().starts_with('-') {
            Err(LabelFault::Dash(value.to_owned()))
        } else if value.split(['/', '\\']).any(|segment| segment.trim() == "..") {
            Err(LabelFault::Parent(value.to_owned()))
        } else {
            self.limits.typed(&Value::str(value)).map(drop).map_err(LabelFault::Type)
        }
    }
}

/// Whether a label has one of these values. As in Prometheus, a missing label is empty.
fn has_one_of(labels: &AlertLabels, label: &str, values: &[String]) -> bool {
    values.iter().any(|value| labels.get(label).map_or("", String::as_str) == value)
}

/// Whether a character steers a terminal, breaks a line, or hides or reorders text on a page.
fn is_control(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
}

#[cfg(test)]
mod tests {
    use super::*;
    use refloat_base::span::Sources;

    const BOOK: &str = "
runbook: a/b
risk: read-only
alert:
  match: { alertname: [ Full, Filling ], env: [ prod, '' ] }
  params: { mount: labels.mountpoint, pod: labels.pod, port: labels.port, share: labels.share }
params:
  mount: { type: path, default: / }
  pod: { type: string, optional: true }
  port: { type: int, optional: true, max: 65535 }
  share: { type: float, optional: true, max: 1 }
steps: [ { note: x } ]
";

    fn rule() -> AlertRule {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = sources.add("b.yaml", BOOK);
        crate::parse(source, &sources, &diags).and_then(|book| book.alert).expect("a rule")
    }

    fn labels(all: &[(&str, &str)]) -> AlertLabels {
        all.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn every_matcher_must_fit() {
        assert!(rule().fits(&labels(&[("alertname", "Filling"), ("env", "prod"), ("team", "x")])));
        assert!(rule().fits(&labels(&[("alertname", "Full")])));
        assert!(!rule().fits(&labels(&[("alertname", "Full"), ("env", "test")])));
        assert!(!rule().fits(&labels(&[("alertname", "full")])));
    }

    #[test]
    fn only_mapped_labels_fill_params() {
        let all = labels(&[("alertname", "Full"), ("mountpoint", "/srv/a..b"), ("mount", "/"), ("pod", "")]);
        assert_eq!(rule().values(&all).expect("values"), IndexMap::from([("mount".into(), "/srv/a..b".to_owned())]));
        assert!(!rule().used(&all).contains_key("mount"));
    }

    #[test]
    fn unsafe_values_are_refused() {
        let long = "x".repeat(MAX_LABEL + 1);
        for (label, value, words) in [
            ("mountpoint", "", "is missing"),
            ("mountpoint", "srv", "expected an absolute path"),
            ("mountpoint", "/srv/../etc", "has `..`"),
            ("mountpoint", "/srv/..", "has `..`"),
            ("pod", "../secrets", "has `..`"),
            ("pod", "--all", "begins with a dash"),
            ("pod", " -A", "begins with a dash"),
            ("pod", "a\nb", "control character"),
            ("pod", "\u{1b}[2J", "control character"),
            ("pod", "a\u{202e}b", "control character"),
            ("pod", &long, "longer than"),
            ("port", "80; id", "expected a whole number"),
            ("port", "70000", "65535 or less"),
            ("share", "NaN", "1 or less"),
        ] {
            let error = rule().values(&labels(&[("mountpoint", "/"), (label, value)])).expect_err(value);
            assert!(error.label == label && error.to_string().contains(words), "{value}: {error}");
        }
    }
}
