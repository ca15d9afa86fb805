//! Checks guards and probes: their position, references, hosts and use of `result`.

use crate::{Gate, GateInput, Runbook, Step, StepBody};
use refloat_action::ScriptFile;
use refloat_action::guard::{Guard, GuardKind, HostCondition};
use refloat_action::probe::{Probe, ProbeKind};
use refloat_base::diag::Diagnostic;
use refloat_base::nearest::suggest;
use refloat_template::Expr;

use super::Check;
use super::names::{Answer, NameScope, Wrong};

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
                StepBody::Action(_)
                | StepBody::Gate(Gate { wants: GateInput::Deed, .. })
                | StepBody::Group(_)
                | StepBody::Use(_) => {}
                _ => {
                    let message = format!("`{key}` cannot be used with `{body}`");
                    self.diags.error("around-nothing", step.id.span, message).help(help);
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
                    let near = suggest(&id.value, self.known.judges());
                    self.diags
                        .error("unknown-step", id.span, format!("there is no earlier step `{}`", id.value))
                        .maybe_help(near);
                }
            }
        }
    }

    pub(super) fn probe(&self, probe: &Probe, place: &NameScope) {
        probe.texts(&mut |text| self.texts.check(text, &self.known, place));
        probe.argv().for_each(|word| self.texts.check_word(word, &self.known));
        match probe.invoked() {
            Some(invoked) => self.command(invoked),
            None => probe.texts(&mut |text| self.texts.one_word(text, &self.known)),
        }
        if let ProbeKind::Port(address) = &probe.kind {
            // a number, or a value behind the colon, is only a port
            let is_number = |name| self.known.kind("params", name) == Some(crate::ValueType::Int);
            let is_port = match address.source().rsplit_once(':') {
                Some((host, _)) => !host.contains("{{"),
                None => crate::names_in(address, "params").any(is_number),
            };
            if !is_port {
                self.texts.not_foreign(address, super::labels::HOST);
            }
        }
        let has_text = matches!(probe.kind, ProbeKind::Command(_) | ProbeKind::Read(_) | ProbeKind::Http(_));
        if let Some(pattern) = probe.matches.as_ref()
            && !has_text
            && !probe.broken
        {
            let message = format!("`{}` has no text for `matches`", probe.kind.key());
            let help = format!("check a field of `result` with `that`: {}", probe.kind.fields().join(", "));
            self.diags.error("no-effect", pattern.source().span, message).help(help);
        }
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

    pub(super) fn guards(&self, guards: &[Guard], place: &NameScope) {
        for guard in guards {
            guard.message.iter().for_each(|text| self.texts.check(text, &self.known, place));
            let broken = if guard.broken { &place.with_result(Answer::Any) } else { place };
            guard.kinds().for_each(|kind| self.guard(kind, place, broken));
            let that = match &guard.kind {
                GuardKind::Here(_, that) => that,
                GuardKind::Every(members, _) | GuardKind::Count(members, _) => &members.that,
                _ => continue,
            };
            if let Some(probe) = guard.probe().filter(|probe| probe.optional && that.is_empty() && !guard.broken) {
                let message = "with `optional` and without `that`, this guard holds for every answer";
                let warning = Diagnostic::warning("always-holds", probe.span, message);
                self.diags.push(warning.help("remove `optional`, or add `that`"));
            }
        }
    }

    /// One statement. `broken`: the place as seen by one whose probe may not have been understood.
    fn guard(&self, kind: &GuardKind, place: &NameScope, broken: &NameScope) {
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
                    self.texts.truth(e, &self.known, &NameScope::host());
                }
                self.members(members, None);
            }
            GuardKind::Count(members, _) => self.members(members, None),
            GuardKind::Agree(members, value) | GuardKind::Differ(members, value) => {
                self.members(members, Some(value));
            }
            GuardKind::Down(_) | GuardKind::Up(_) => {
                kind.ports().iter().for_each(|port| self.texts.check(port, &self.known, &NameScope::host()));
            }
            GuardKind::Quorum(..) | GuardKind::NoQuorum(..) => {}
        }
    }

    fn members(&self, members: &HostCondition, value: Option<&Expr>) {
        let place = match &members.probe {
            Some(probe) => {
                self.probe(probe, &NameScope::host());
                NameScope::host().after(probe)
            }
            None => NameScope::host(),
        };
        members.that.iter().for_each(|e| self.texts.truth(e, &self.known, &place));
        if let Some(value) = value {
            self.texts.check(value, &self.known, &place);
        }
    }
}
