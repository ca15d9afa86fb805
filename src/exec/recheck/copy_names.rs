//! Relates other steps to a backup by the paths that they name, as those are written. Pure.

use crate::position::is_within;
use refloat_action::guard::Guard;
use refloat_action::probe::ProbeKind;
use refloat_runbook::{Step, StepBody};

fn texts(step: &Step) -> Vec<&str> {
    let mut all = Vec::new();
    if let StepBody::Action(action) = &step.body {
        action.texts(&mut |text| all.push(text.source().value.as_str()));
    }
    for probe in step.passed_guards().iter().filter_map(Guard::probe) {
        probe.texts(&mut |text| all.push(text.source().value.as_str()));
    }
    all
}

/// The paths of a backup's copy.
fn copies(backup: &Step) -> impl Iterator<Item = &str> {
    backup.backed_up.iter().filter_map(|guard| match &guard.probe()?.kind {
        ProbeKind::Path(path) => Some(path.source().value.as_str()),
        _ => None,
    })
}

/// Whether a step works on the copy of a backup, or checks it.
pub(super) fn uses_copy(step: &Step, backup: &Step) -> bool {
    copies(backup).any(|copy| texts(step).iter().any(|text| text.contains(copy)))
}

/// Whether a step makes a folder for the copy, with the ID of the run in its name.
pub(super) fn makes_folder(step: &Step, backup: &Step) -> bool {
    let is_folder = |text: &&str| text.contains("run.id") && copies(backup).any(|copy| copy.starts_with(text));
    step.body.key() == "directory" && texts(step).iter().any(is_folder)
}

/// Whether a command may have written the file that a backup only copies.
pub(super) fn makes_source(step: &Step, backup: &Step) -> bool {
    let is_named = |path: &&str| path.starts_with('/') && texts(step).iter().any(|text| text.contains(path));
    backup.body.key() == "copy" && step.body.key() == "run" && texts(backup).iter().any(is_named)
}

/// Whether a `move` takes away a path that a backup has read, a part of it, or the folder around it.
pub(super) fn moves_source(step: &Step, backup: &Step) -> bool {
    let Some(from) = texts(step).first().copied() else { return false };
    let mut words =
        texts(backup).into_iter().flat_map(str::split_whitespace).map(|word| word.trim_matches(['"', '\'']));
    words.any(|word| {
        let word = word.trim_end_matches('/');
        !word.is_empty() && (is_within(from, word) || is_within(word, from) || from.ends_with(&format!("/{word}")))
    })
}
