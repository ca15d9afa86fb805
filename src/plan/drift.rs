//! Detects drift between a stored plan and the current contents of its source files. Pure.

use std::collections::BTreeSet;

use indexmap::IndexMap;
use similar::{Algorithm, ChangeTag, capture_diff_slices};

use super::params::Static;
use super::stored::included;
use super::stored_hosts::{StoredHost, Values};
use super::{Plan, StoredPlan};
use refloat_base::digest::Digest;
use refloat_base::span::Sources;
use refloat_base::words::and_more;
use refloat_inventory::{InVault, Inventory};
use refloat_runbook::{Runbook, TemplateFiles};

/// Maximum number of diff lines shown for one text.
const SHOWN: usize = 12;

/// The current source files. A file that no longer loads is `None`.
#[derive(Clone, Copy)]
pub struct CurrentSources<'a> {
    /// The text of the runbook.
    pub text: &'a str,
    /// The runbook, with its templates and files.
    pub runbook: Option<(&'a Runbook, &'a TemplateFiles)>,
    pub inventory: Option<&'a Inventory>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drift {
    pub what: String,
    /// Removed lines start with `-`, added lines with `+`.
    pub lines: Vec<String>,
}

/// Lists the texts that differ from the stored plan.
pub fn drift(plan: &Plan, now: CurrentSources<'_>, sources: &Sources) -> Vec<Drift> {
    let then = plan.kept();
    let hosts = now.inventory.map(|inventory| changed_hosts(plan, &then, inventory)).unwrap_or_default();
    let (old, new): (Texts, Texts) =
        hosts.into_iter().map(|(what, old, new)| ((what.clone(), old), (what, new))).unzip();
    let before = stored(&then, old);
    let after = current(plan, &then, now, new, sources);
    let both = before.iter().filter_map(|(what, old)| {
        let new = after.get(what)?;
        (old != new).then(|| Drift { what: what.clone(), lines: shown(old, new) })
    });
    let new = after.iter().filter(|(what, _)| !before.contains_key(*what));
    both.chain(new.map(|(what, new)| Drift { what: what.clone(), lines: shown("", new) })).collect()
}

/// The texts of a plan, by label.
type Texts = IndexMap<String, String>;

fn stored(then: &StoredPlan, hosts: Texts) -> Texts {
    let mut texts = Texts::from([(runbook(&then.runbook), then.text.clone())]);
    texts.extend(then.parts.iter().map(|(name, text)| (runbook(name), text.clone())));
    texts.extend(then.included.values().flatten().map(|(name, text)| (part(name), text.clone())));
    texts.extend(then.templates.iter().map(|(name, text)| (template(name), text.clone())));
    texts.extend(then.files.iter().map(|(name, file)| (self::file(name), content(&file.bytes().unwrap_or_default()))));
    texts.extend(hosts);
    texts.extend(then.targets.iter().map(|(name, hosts)| (target(name), hosts.join("\n"))));
    texts
}

/// The texts of the current files. Removed ones are omitted: the diff of the text that named them shows the removal.
fn current(plan: &Plan, then: &StoredPlan, now: CurrentSources<'_>, hosts: Texts, sources: &Sources) -> Texts {
    let mut texts = Texts::from([(runbook(&then.runbook), now.text.to_owned())]);
    if let Some((book, templates)) = now.runbook {
        let parts = book.parts().map(|(_, uses, part)| (&uses.runbook.value, part));
        texts.extend(
            parts.map(|(name, part)| (runbook(name), sources.get(part.name.span.source).text.as_ref().to_owned())),
        );
        texts.extend(included(book, sources).into_values().flatten().map(|(name, text)| (part(&name), text)));
        let found = templates.texts.iter();
        texts.extend(found.map(|(name, source)| (template(name), sources.get(*source).text.as_ref().to_owned())));
        texts.extend(templates.files.iter().map(|(name, bytes)| (file(name), content(bytes))));
    }
    if let Some(inventory) = now.inventory {
        texts.extend(hosts);
        let mut targets = plan.targets.clone();
        for (name, of) in &plan.runbook.targets {
            let found = of.selector.resolve(&Static { inventory, targets: &targets }).unwrap_or_default();
            let names: Vec<String> = found.iter().map(ToString::to_string).collect();
            texts.insert(target(name), names.join("\n"));
            targets.insert(name.clone(), found);
        }
    }
    texts
}

/// The hosts whose inventory entry changed, as (label, old text, new text).
fn changed_hosts(plan: &Plan, then: &StoredPlan, inventory: &Inventory) -> Vec<(String, String, String)> {
    let mut values = Values::default();
    let changed = then.hosts.iter().filter(|(_, stored)| !stored.only_named).filter_map(|(name, stored)| {
        let old = stored.with(&then.shared).comparable();
        let new = inventory.host_or_controller(name).map(|host| {
            let mut new = StoredHost::new(host, &plan.runbook, &mut values);
            // never decrypt just to compare
            let encrypted = old.secrets().filter(|name| host.vars.vault(name) != InVault::No);
            new.vars.extend(encrypted.map(|name| (name.clone(), old.vars[name].clone())));
            new.comparable()
        });
        (new.as_ref() != Some(&old))
            .then(|| (host(name), flattened(&old), new.as_ref().map(flattened).unwrap_or_default()))
    });
    changed.collect()
}

fn runbook(name: &str) -> String {
    format!("runbook {name}")
}

fn part(name: &str) -> String {
    format!("part {name}")
}

fn template(name: &str) -> String {
    format!("template {name}")
}

fn file(name: &str) -> String {
    format!("file {name}")
}

fn host(name: &str) -> String {
    format!("the inventory of {name}")
}

fn target(name: &str) -> String {
    format!("the hosts of {name}")
}

/// A file's text, or its size and digest if it is not UTF-8.
pub(super) fn content(bytes: &[u8]) -> String {
    std::str::from_utf8(bytes)
        .map_or_else(|_| format!("{} bytes, {}", bytes.len(), Digest::of(bytes).short()), str::to_owned)
}

/// Formats a host as sorted `key: value` lines.
pub(super) fn flattened(host: &StoredHost) -> String {
    let mut lines = BTreeSet::new();
    flatten("", &serde_json::to_value(host).unwrap_or_default(), &mut lines);
    lines.into_iter().collect::<Vec<_>>().join("\n")
}

fn flatten(path: &str, value: &serde_json::Value, lines: &mut BTreeSet<String>) {
    match value {
        serde_json::Value::Null => {}
        serde_json::Value::Object(map) => {
            let dot = if path.is_empty() { "" } else { "." };
            map.iter().for_each(|(name, value)| flatten(&format!("{path}{dot}{name}"), value, lines));
        }
        serde_json::Value::String(text) => drop(lines.insert(format!("{path}: {text}"))),
        other => drop(lines.insert(format!("{path}: {other}"))),
    }
}

pub(super) fn shown(old: &str, new: &str) -> Vec<String> {
    let mut lines = diff(old, new);
    let more = lines.len().saturating_sub(SHOWN);
    if more > 0 {
        // keep lines of both sides: one side alone does not show the change
        let went = lines.iter().filter(|line| line.starts_with('-')).count();
        let came = lines.len() - went;
        let mut went = went.min(SHOWN - came.min(SHOWN / 2));
        let mut came = SHOWN - went;
        lines.retain(|line| {
            let left = if line.starts_with('-') { &mut went } else { &mut came };
            let kept = *left > 0;
            *left -= usize::from(kept);
            kept
        });
        lines.push(format!("… {} lines", and_more(more)));
    }
    lines
}

/// Removed and added lines, in order.
fn diff(old: &str, new: &str) -> Vec<String> {
    let [old, new] = [old, new].map(|text| text.lines().collect::<Vec<_>>());
    let changes = capture_diff_slices(Algorithm::Myers, &old, &new);
    let changes = changes.iter().flat_map(|change| change.iter_changes(&old, &new));
    changes
        .filter(|change| change.tag() != ChangeTag::Equal)
        .map(|change| format!("{} {}", change.tag(), change.value()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_lines_that_went_and_came_are_told() {
        for (old, new, expected) in [
            ("a\nb\nc\n", "a\nb\nc\n", vec![]),
            ("a\nb\nc\n", "a\nx\nc\n", vec!["- b", "+ x"]),
            ("a\nb\nc\nd\n", "a\nc\ne\nd\n", vec!["- b", "+ e"]),
            ("", "a\n", vec!["+ a"]),
            ("a\n", "", vec!["- a"]),
            ("a\nb\na\n", "b\na\nb\n", vec!["+ b", "- a"]),
        ] {
            assert_eq!(diff(old, new), expected, "{old:?} {new:?}");
        }
    }

    #[test]
    fn a_long_difference_is_cut_and_says_so() {
        let long = (0..40).map(|n| n.to_string()).collect::<Vec<_>>().join("\n");
        let lines = shown("", &long);
        assert_eq!((lines.len(), lines[SHOWN].as_str()), (SHOWN + 1, "… and 28 more lines"));
        let lines = shown(&long, &long.replace('1', "one").replace('0', "none"));
        let signs: String = lines.iter().filter_map(|line| line.chars().next()).collect();
        assert_eq!((signs.matches('-').count(), signs.matches('+').count(), signs.matches('…').count()), (6, 6, 1));
        let huge = (0..2_000).map(|n| n.to_string()).collect::<Vec<_>>().join("\n");
        assert_eq!(diff(&huge, &huge.replace('1', "x").replace('0', "y")).len() % 2, 0);
    }

    #[test]
    fn a_file_that_is_no_text_is_told_by_its_digest() {
        assert_eq!(content(b"plain"), "plain");
        assert!(content(b"\xff\xfe").starts_with("2 bytes, "));
    }
}
