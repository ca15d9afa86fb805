//! Reads Prometheus's alerting rules, and compares them with the `alert` of runbooks.

mod promql;

use std::path::{Path, PathBuf};

use indexmap::IndexSet;
use serde_json::Value as Json;

use promql::Kept;
use refloat_base::nearest::nearest;
use refloat_runbook::{ALERT_NAME, AlertLabels, AlertRule};
use refloat_text::{self as text, NotYaml};
use refloat_view::{AlertCoverage, AlertMisfit};

/// Why a file gives no rules.
#[derive(Debug, thiserror::Error)]
pub enum RulesError {
    #[error("cannot read {}: {source}", .file.display())]
    Unreadable { file: PathBuf, source: std::io::Error },
    #[error("{}, {source}; render a template first", .file.display())]
    NotYaml { file: PathBuf, source: NotYaml },
    #[error("{} has no `groups` of rules; name rule files, PrometheusRule objects, or prometheus.yml", .0.display())]
    NoRules(PathBuf),
    #[error("these files have no alerting rule")]
    NoAlerts,
}

/// The alerting rules of several files.
#[derive(Debug, Default)]
pub struct AlertingRules {
    rules: Vec<Rule>,
    /// The labels that Prometheus adds to every alert.
    external: IndexSet<String>,
}

#[derive(Debug)]
struct Rule {
    /// Its name, and the labels that it sets. A value may be a template.
    labels: AlertLabels,
    /// The labels that its query can give, if that can be read.
    kept: Option<Kept>,
}

impl AlertingRules {
    pub fn read(files: &[PathBuf]) -> Result<Self, RulesError> {
        let mut all = Self::default();
        for file in files {
            let unreadable = |source| RulesError::Unreadable { file: file.clone(), source };
            all.add_file(file, &text::read(file).map_err(unreadable)?)?;
        }
        if all.rules.is_empty() { Err(RulesError::NoAlerts) } else { Ok(all) }
    }

    fn add_file(&mut self, file: &Path, content: &str) -> Result<(), RulesError> {
        let mut is_known = false;
        for (before, document) in documents(content) {
            let located = |error: NotYaml| NotYaml { line: error.line + before, ..error };
            let json = text::foreign_yaml(&document);
            is_known |=
                self.add(&json.map_err(|error| RulesError::NotYaml { file: file.into(), source: located(error) })?);
        }
        if is_known { Ok(()) } else { Err(RulesError::NoRules(file.into())) }
    }

    /// Returns whether the document is of a known kind.
    fn add(&mut self, document: &Json) -> bool {
        let external = document.pointer("/global/external_labels").or(document.pointer("/spec/externalLabels"));
        self.external.extend(external.into_iter().flat_map(labels).map(|(name, _)| name));
        let groups = document.get("groups").or(document.pointer("/spec/groups")).filter(|groups| groups.is_array());
        for group in groups.into_iter().flat_map(list) {
            for rule in list(&group["rules"]) {
                let Some(name) = rule["alert"].as_str() else { continue };
                let own = labels(&group["labels"]).chain(labels(&rule["labels"]));
                let labels = own.chain([(ALERT_NAME.to_owned(), name.to_owned())]).collect();
                self.rules.push(Rule { labels, kept: promql::kept(rule["expr"].as_str().unwrap_or_default()) });
            }
        }
        // `kubectl get -o yaml` prints a list
        let items = list(&document["items"]).iter().filter(|item| self.add(item)).count();
        groups.is_some() || external.is_some() || document.get("rule_files").is_some() || items > 0
    }

    /// `runbooks` has the name and the `alert` of each.
    pub fn compare(&self, runbooks: &[(&str, &AlertRule)]) -> AlertCoverage {
        let names: IndexSet<&str> = self.rules.iter().map(Rule::name).collect();
        let is_covered = |rule: &Rule| runbooks.iter().any(|(_, alert)| self.unmatched(rule, alert).is_none());
        let bare: IndexSet<&str> = self.rules.iter().filter(|rule| !is_covered(rule)).map(Rule::name).collect();
        let misfits = runbooks.iter().flat_map(|&(runbook, alert)| {
            let names = &names;
            alert.names().iter().flat_map(move |name| {
                self.faults(name, alert, names).into_iter().map(move |(label, reason)| AlertMisfit {
                    runbook: runbook.to_owned(),
                    alert: name.clone(),
                    label: label.map(str::to_owned),
                    reason,
                })
            })
        });
        let without_runbook = bare.into_iter().map(str::to_owned).collect();
        let unread: IndexSet<&str> =
            self.rules.iter().filter(|rule| rule.kept.is_none() && is_covered(rule)).map(Rule::name).collect();
        let unread = unread.into_iter().map(str::to_owned).collect();
        AlertCoverage { alerts: names.len(), without_runbook, misfits: misfits.collect(), unread }
    }

    /// Why a runbook cannot serve one of its alerts, each time with the label.
    fn faults<'a>(&self, name: &str, alert: &'a AlertRule, names: &IndexSet<&str>) -> Vec<(Option<&'a str>, String)> {
        let named: Vec<&Rule> = self.rules.iter().filter(|rule| rule.name() == name).collect();
        let fitting: Vec<&Rule> = named.iter().copied().filter(|rule| self.unmatched(rule, alert).is_none()).collect();
        let Some(first) = named.first() else {
            let near = nearest(name, names.iter().copied()).map(|near| format!("; did you mean `{near}`?"));
            return vec![(None, format!("no rule has the alert `{name}`{}", near.unwrap_or_default()))];
        };
        if let Some(label) = self.unmatched(first, alert)
            && fitting.is_empty()
        {
            let values = alert.matches[label].join(" or ");
            return vec![(Some(label), format!("no rule of `{name}` gives the label `{label}` the value {values}"))];
        }
        let lost = alert.params.iter().filter(|(_, mapped)| {
            let mut gives = fitting.iter().map(|rule| self.may_have(rule, &mapped.label));
            if mapped.limits.optional { !gives.any(|has| has) } else { !gives.all(|has| has) }
        });
        let reason =
            |param: &str, label: &str| format!("a rule of `{name}` has no label `{label}` for the param `{param}`");
        lost.map(|(param, mapped)| (Some(mapped.label.as_str()), reason(param, &mapped.label))).collect()
    }

    /// The first matcher that no alert of a rule can fit.
    fn unmatched<'a>(&self, rule: &Rule, alert: &'a AlertRule) -> Option<&'a str> {
        let may_fit = |label: &str, values: &[String]| match rule.labels.get(label) {
            Some(value) => value.contains("{{") || values.contains(value),
            None => self.may_have(rule, label) || values.iter().any(String::is_empty),
        };
        alert.matches.iter().find(|(label, values)| !may_fit(label, values)).map(|(label, _)| label.as_str())
    }

    fn may_have<'a>(&self, rule: &'a Rule, label: &'a str) -> bool {
        // `{{ $labels.NAME }}` passes a label of the query on
        let passed = |value: &'a String| value.strip_prefix("{{")?.strip_suffix("}}")?.trim().strip_prefix("$labels.");
        let own = rule.labels.get(label).map_or(Some(label), |value| passed(value).filter(|name| !name.contains(' ')));
        self.external.contains(label)
            || own.is_none_or(|name| rule.kept.as_ref().is_none_or(|kept| kept.may_have(name)))
    }
}

impl Rule {
    fn name(&self) -> &str {
        &self.labels[ALERT_NAME]
    }
}

fn list(json: &Json) -> &[Json] {
    json.as_array().map_or(&[], Vec::as_slice)
}

fn labels(json: &Json) -> impl Iterator<Item = (String, String)> {
    let text = |value: &Json| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    json.as_object().into_iter().flatten().map(move |(name, value)| (name.clone(), text(value)))
}

/// The documents of a YAML file, each with the number of lines before it.
fn documents(content: &str) -> Vec<(usize, String)> {
    let mut all = Vec::new();
    let mut open = (0, String::new());
    for (number, line) in (1..).zip(content.lines()) {
        if line.split_whitespace().next() == Some("---") && line.starts_with('-') {
            all.push(std::mem::replace(&mut open, (number, String::new())));
        } else {
            open.1.extend([line, "\n"]);
        }
    }
    all.push(open);
    all.retain(|(_, text)| text.lines().map(str::trim).any(|line| !line.is_empty() && !line.starts_with('#')));
    all
}
