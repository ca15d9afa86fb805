//! Guards and probes: where they may stand, what they read, whom they ask, and what of a `result` they use.

use crate::action::ScriptFile;
use crate::action::guard::{Guard, GuardKind, Members};
use crate::action::probe::Probe;
use crate::base::diag::Diagnostic;
use crate::base::nearest::nearest;
use crate::runbook::{Body, Gate, Runbook, Step, Wants};
use crate::template::Expr;

use super::Check;
use super::names::{Answer, Place, Wrong};

impl Check<'_> {
    /// Guards are asked around what changes something.
    pub(super) fn around(&self, step: &Step) {
        let written = [
            ("done_when", step.done_when.is_empty(), "use `when` to skip a step"),
            ("still", step.still.is_empty(), "add a `require` step before it"),
            ("verify", step.verify.is_empty(), "add a `require` step after it"),
        ];
        for (key, _, help) in written.into_iter().filter(|(_, empty, _)| !empty) {
            let body = step.body.key();
            match &step.body {
                Body::Action(_) | Body::Gate(Gate { wants: Wants::Deed, .. }) | Body::Group(_) | Body::Use(_) => {}
                _ => {
                    let message = format!("`{key}` cannot be used with `{body}`");
                    self.diags.push(Diagnostic::error("around-nothing", step.id.span, message).help(help));
                }
            }
        }
    }

    pub(super) fn still(&self, runbook: &Runbook, step: &Step) {
        for id in &step.still {
            match self.known.judging(&id.value) {
                _ if self.known.is_beside(&id.value) => self.diags.push(Wrong::beside(&id.value).at(id.span)),
                Some(true) => {}
                Some(false) => self.diags.push(
                    Diagnostic::error("still-no-guard", id.span, format!("step `{}` has no guards", id.value))
                        .help("name a step with `symptom` or `require`"),
                ),
                None if runbook.step(&id.value).is_some() => self.diags.push(
                    Diagnostic::error("later-step", id.span, format!("step `{}` runs later", id.value))
                        .help("name an earlier step"),
                ),
                None => {
                    let near = nearest(&id.value, self.known.judges());
                    self.diags.push(
                        Diagnostic::error("unknown-step", id.span, format!("there is no earlier step `{}`", id.value))
                            .maybe_help(near.map(|near| format!("did you mean `{near}`?"))),
                    );
                }
            }
        }
    }

    pub(super) fn probe(&self, probe: &Probe, place: &Place) {
        probe.texts(&mut |text| self.texts.check(text, &self.known, place));
        probe.argv().for_each(|word| self.texts.check_word(word, &self.known));
        if let Some(name) = probe.script()
            && let Some(content) = self.file(name)
        {
            ScriptFile::inspect(name, &content, self.diags);
        }
        if let Some(value) = &probe.value {
            self.texts.check(value, &self.known, &place.after(probe));
        }
        if let (Some(selectors), Some(from)) = (&self.selectors, &probe.from) {
            selectors.check(from);
        }
    }

    pub(super) fn guards(&self, guards: &[Guard], place: &Place) {
        for guard in guards {
            guard.message.iter().for_each(|text| self.texts.check(text, &self.known, place));
            let broken = if guard.broken { &place.with_result(Answer::Any) } else { place };
            guard.kinds().for_each(|kind| self.guard(kind, place, broken));
        }
    }

    /// One statement. `broken`: the place as seen by one whose probe may not have been understood.
    fn guard(&self, kind: &GuardKind, place: &Place, broken: &Place) {
        if let Some(selectors) = &self.selectors {
            kind.selectors().into_iter().for_each(|selector| selectors.check(selector));
        }
        match kind {
            GuardKind::That(that) => {
                for e in that {
                    self.texts.truth(e, &self.known, broken);
                }
            }
            GuardKind::Here(probe, that) => {
                self.probe(probe, place);
                let after = place.after(probe);
                for e in that {
                    self.texts.truth(e, &self.known, &after);
                }
            }
            GuardKind::Every(members, when) => {
                for e in when {
                    self.texts.truth(e, &self.known, &Place::host());
                }
                self.members(members, None);
            }
            GuardKind::Count(members, _) => self.members(members, None),
            GuardKind::Agree(members, value) | GuardKind::Differ(members, value) => {
                self.members(members, Some(value));
            }
            GuardKind::Down(_) | GuardKind::Up(_) => {
                kind.ports().iter().for_each(|port| self.texts.check(port, &self.known, &Place::host()));
            }
            GuardKind::Quorum(..) | GuardKind::NoQuorum(..) => {}
        }
    }

    fn members(&self, members: &Members, value: Option<&Expr>) {
        let place = match &members.probe {
            Some(probe) => {
                self.probe(probe, &Place::host());
                Place::host().after(probe)
            }
            None => Place::host(),
        };
        members.that.iter().for_each(|e| self.texts.truth(e, &self.known, &place));
        if let Some(value) = value {
            self.texts.check(value, &self.known, &place);
        }
    }
}
