//! Risks on a screen: in full in the diagnosis of a healthy system, and else in a few lines.

use indexmap::{IndexMap, IndexSet};

use super::diagnosis::{names, paragraph};
use super::escape::escape;
use super::style::{DIM, TerminalStyle, cut};
use refloat_base::risk::{Risk, Risks, accepting_var};
use refloat_view::StatusMark;

/// The most risks that a check spells out for one system.
const SHOWN: usize = 3;

fn on(hosts: &[String]) -> String {
    if hosts.is_empty() { String::new() } else { format!(" on {}", names(hosts)) }
}

fn codes<'a>(all: impl Iterator<Item = &'a String>) -> String {
    all.map(String::as_str).collect::<IndexSet<_>>().into_iter().collect::<Vec<_>>().join(", ")
}

fn headline(risk: &Risk) -> String {
    format!("{}{}: {}", risk.code, on(&risk.hosts), risk.message)
}

/// Each open risk with its remedy, and those that are unchecked or accepted.
pub(super) fn in_full(service: &str, risks: &Risks, look: TerminalStyle) -> Vec<String> {
    let lead = format!("{} ", look.symbol(StatusMark::Doubt));
    let mut lines = Vec::new();
    for risk in risks.open() {
        lines.extend(paragraph(&lead, 2, &format!("Risk {}", headline(risk)), look));
        lines.extend(risk.remedy.iter().flat_map(|remedy| paragraph("  ", 2, remedy, look)));
    }
    let mut notes = Vec::new();
    if !lines.is_empty() {
        notes.push(format!("To accept a risk, set {}; see `refloat help risks`.", accepting_var(service)));
    }
    let mut unchecked: IndexMap<_, Vec<&String>> = IndexMap::new();
    for one in &risks.unchecked {
        unchecked.entry((&one.hosts, &one.reason)).or_default().push(&one.code);
    }
    for ((hosts, reason), all) in unchecked {
        notes.push(format!("Not checked{}: {}: {reason}", on(hosts), codes(all.into_iter())));
    }
    let accepted = risks.found.iter().filter_map(|risk| Some(format!("{} ({})", risk.code, risk.accepted.as_ref()?)));
    let accepted = Vec::from_iter(accepted.collect::<IndexSet<_>>());
    notes.extend((!accepted.is_empty()).then(|| format!("Accepted: {}", accepted.join(", "))));
    lines.extend(notes.iter().flat_map(|note| paragraph("  ", 4, note, look)).map(|line| look.paint(DIM, &line)));
    lines
}

/// The first open risk, and the number of the others, in one line. A person in trouble needs the screen for that.
pub(super) fn in_brief(risks: &Risks, look: TerminalStyle) -> Vec<String> {
    let label = match risks.open().count() {
        ..2 => "Risk".to_owned(),
        count => format!("Risk 1 of {count}"),
    };
    let line = risks.open().next().map(|risk| format!("{label}{}: {}", on(&risk.hosts), risk.message));
    let line = line.map(|line| cut(&escape(&line), look.width));
    Vec::from_iter(line.map(|line| look.paint(DIM, &line)))
}

/// A line for each of the first open risks, and one for all else.
pub(super) fn for_check(risks: &Risks, look: TerminalStyle) -> Vec<String> {
    let mut first: IndexMap<&String, &Risk> = IndexMap::new();
    for risk in risks.open() {
        first.entry(&risk.code).or_insert(risk);
    }
    first.truncate(SHOWN);
    let fit = |text: &str| cut(&escape(text), look.width.saturating_sub(4));
    let line = |risk: &&Risk| format!("  {} {}", look.symbol(StatusMark::Doubt), fit(&headline(risk)));
    let mut lines: Vec<String> = first.values().map(line).collect();
    let counts = [
        (risks.open().count() - lines.len(), "more"),
        (risks.unchecked.iter().map(|one| &one.code).collect::<IndexSet<_>>().len(), "not checked"),
    ];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, words)| format!("{count} {words}; "));
    if !risks.is_clear() {
        let text = format!("risks: {}for details and remedies, run `refloat diagnose`", counts.collect::<String>());
        lines.push(look.paint(DIM, &format!("    {}", fit(&text))));
    }
    lines
}
