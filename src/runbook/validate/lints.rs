//! Reports valid constructs that are probably mistakes. Each lint can be allowed in place by name.

use std::sync::Arc;

use crate::{RiskLevel, Runbook, Step, StepBody, UndoStrategy};
use refloat_action::guard::{Guard, GuardKind};
use refloat_action::probe::{Probe, ProbeKind};
use refloat_action::{Action, RerunEffect};
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_template::{AnyText, CompiledText, ShellScript, TextContext};
use refloat_text as text;

/// Checks all steps. `part`: whether another runbook uses this one, and asks for a confirmation itself.
pub(super) fn check(runbook: &Runbook, part: bool, sources: &Sources, diags: &Diagnostics) {
    let lints = Lints { sources, diags };
    for step in runbook.own_steps() {
        lints.habits(step);
        lints.continue_after_no(step);
        lints.shown_secret(step);
        lints.old_evidence(runbook, step);
        lints.early_restart(runbook, step);
        lints.missing_restart(runbook, step);
        lints.without_auto(step);
        lints.wider_guard(runbook, step);
        if runbook.risk.value == RiskLevel::Reversible {
            lints.undo(runbook, step);
        }
    }
    // what could not be understood may be the question
    if runbook.risk.value == RiskLevel::Destructive && !part && diags.is_understood() {
        lints.unguarded(runbook);
        lints.late_unguarded(runbook);
        lints.irreversible_unguarded(runbook);
        super::tolerance::check(runbook, diags);
    }
}

struct Lints<'a> {
    sources: &'a Sources,
    diags: &'a Diagnostics,
}

impl Lints<'_> {
    /// `sudo` in commands.
    fn habits(&self, step: &Step) {
        let entries = step.undo_entries();
        for body in std::iter::once(&step.body).chain(entries.map(|entry| &entry.body)) {
            match body {
                StepBody::Action(action) => {
                    action.texts(&mut |text| self.shell(text));
                    self.argv(action.argv().first());
                }
                StepBody::Gather(probes) => probes.values().for_each(|probe| self.probe(probe)),
                StepBody::Judge(_, guards) => self.guards(guards),
                StepBody::Wait(wait) => self.guards(&wait.until),
                _ => {}
            }
        }
        self.guards(step.guards());
    }

    fn guards<'g>(&self, guards: impl IntoIterator<Item = &'g Guard>) {
        guards.into_iter().filter_map(Guard::probe).for_each(|probe| self.probe(probe));
    }

    fn probe(&self, probe: &Probe) {
        probe.texts(&mut |text| self.shell(text));
        self.argv(probe.argv().next());
    }

    fn shell(&self, text: &dyn AnyText) {
        if text.context() != Some(TextContext::Shell) || text.source().span.is_nowhere() {
            return;
        }
        let source = text.source();
        let whole = &self.sources.get(source.span.source).text;
        // of a text with values it was said before
        if !source.value.contains("{{") {
            let compiled = CompiledText::shared(&source.value, TextContext::Shell);
            for open in compiled.problems().iter().filter(|problem| problem.code == "shell-syntax") {
                self.diags.push(open.locate(|range| text::place(whole, source.span, &source.value, range)));
            }
        }
        for mut habit in ShellScript::of_template(source).habits() {
            let rest = source.value.strip_prefix("sudo ").filter(|rest| !rest.starts_with('-') && !rest.contains('\n'));
            if let (true, Some(rest)) = (habit.code == "sudo-in-run", rest) {
                habit.help = Some(format!("set `sudo: true` on the step, and write `{}` here", rest.trim()));
            }
            self.diags.push(habit.locate(|range| text::place(whole, source.span, &source.value, range)));
        }
    }

    fn argv(&self, first: Option<&refloat_template::Text>) {
        let Some(first) = first.map(refloat_template::Text::source).filter(|word| word.value == "sudo") else { return };
        self.diags
            .warning("sudo-in-run", first.span, "`sudo` in a command")
            .label("may wait for a password")
            .help("set `sudo: true` or `sudo: USER` on the step, and remove `sudo` here");
    }

    /// A response is evidence: it is shown and stored, unless the step is sensitive.
    fn shown_secret(&self, step: &Step) {
        let asks = |probe: &&Probe| matches!(&probe.kind, ProbeKind::Http(request) if request.reads_secret());
        let sends = matches!(&step.body, StepBody::Action(action) if action.reads_secret());
        if step.sensitive || !sends && !step.probes().iter().any(asks) {
            return;
        }
        let help = match step.body {
            _ if step.body.is_look() => "read it with `gather` and `sensitive: true`",
            StepBody::Group(_) | StepBody::Use(_) => "read it in a step of its own, with `sensitive: true`",
            _ => "set `sensitive: true` on the step; a failure still tells its status",
        };
        self.diags
            .warning("secret-shown", step.id.span, format!("`{}` may read a secret", step.id.value))
            .label("its response is shown and stored")
            .help(help);
    }

    /// `still` asks again; guards that ask nobody say the same again.
    fn old_evidence(&self, runbook: &Runbook, step: &Step) {
        for id in &step.still {
            let Some(asked) = runbook.step(&id.value) else { continue };
            let StepBody::Judge(_, guards) = &asked.body else { continue };
            let understood = !self.diags.has_errors_within(asked.span);
            let is_asked_anew = guards.iter().flat_map(Guard::kinds).any(is_live);
            if is_asked_anew || !understood || !super::symptoms::reads_results(runbook, asked) {
                continue;
            }
            self.diags
                .warning("still-old-outputs", id.span, format!("`{}` does not check the hosts again", id.value))
                .label("same answer as before")
                .and(asked.id.span, "reads only the outputs of earlier steps")
                .help("add a probe to the guard");
        }
    }

    fn continue_after_no(&self, step: &Step) {
        if let (StepBody::Gate(_), Some(policy)) = (&step.body, &step.on_failure)
            && policy.value == crate::OnFailure::Continue
            && step.verify.is_empty()
            && step.done_when.is_empty()
        {
            self.diags
                .warning("continue-after-no", policy.span, "a run never goes on after a no")
                .help("remove `on_failure`; to offer a choice, use `ask`, and `when` on the later steps");
        }
    }

    /// A reversible runbook has an undo for each change.
    fn undo(&self, runbook: &Runbook, step: &Step) {
        let StepBody::Action(action) = &step.body else { return };
        let understood = !self.diags.has_errors_within(step.span);
        let says = action.undoes_itself() || !step.undo.is_auto();
        if action.effect() == RerunEffect::Reads || says || !understood {
            return;
        }
        self.diags
            .warning("reversible-no-undo", step.id.span, format!("`{}` has no `undo`", action.key()))
            .and(runbook.risk.span, "every change must have an undo")
            .help(super::undo::how_to_add(step));
    }

    /// The earlier steps that write files on the hosts of a step, and restore them in an undo.
    fn files_before<'r>(&self, runbook: &'r Runbook, step: &Step) -> Vec<&'r Step> {
        let earlier = runbook.own_steps().into_iter().take_while(|other| other.id != step.id);
        earlier
            .filter(|other| other.writes_files() && other.undo.has_auto() && self.hosts(other) == self.hosts(step))
            .collect()
    }

    /// Undo runs newest first, so a restart in an `undo` list comes before earlier steps have restored their files.
    fn early_restart(&self, runbook: &Runbook, step: &Step) {
        let restart = step.undo.steps().find(|entry| entry.may_restart());
        if !step.may_restart() || step.is_undone_by_itself() {
            return;
        }
        let Some(restart) = restart else { return };
        let Some(changed) = self.files_before(runbook, step).into_iter().find(|other| other.undo.is_auto()) else {
            return;
        };
        self.diags
            .warning("undo-too-early", restart.span, format!("this runs before `{}` is undone", changed.id.value))
            .label("steps are undone in reverse order")
            .and(changed.id.span, "undone after it")
            .help(if step.restarts_service() {
                "remove this `undo`: the restart is then repeated after the files are restored"
            } else {
                "write `undo: again`: the command is then repeated after the files are restored"
            });
    }

    /// A restart in the `undo` of one file is left out where that file has not changed, though another one has.
    fn missing_restart(&self, runbook: &Runbook, step: &Step) {
        let (files, UndoStrategy::None, StepBody::Action(action)) =
            (self.files_before(runbook, step), &step.undo, &step.body)
        else {
            return;
        };
        let repeats = |file: &&&Step| {
            let is_same = |other: &Arc<dyn Action>| {
                other.describe().text == action.describe().text && other.describe().what == action.describe().what
            };
            file.undo.steps().any(|entry| matches!(&entry.body, StepBody::Action(other) if is_same(other)))
        };
        let (Some(first), Some(other)) = (files.iter().find(repeats), files.iter().find(|file| file.undo.is_auto()))
        else {
            return;
        };
        let first = &first.id.value;
        let here = if step.restarts_service() { "remove `undo: none`" } else { "write `undo: again`" };
        self.diags
            .warning("undo-unread", step.id.span, format!("undoing `{}` may not repeat this step", other.id.value))
            .label(format!("repeated only where `{first}` has changed something"))
            .and(other.id.span, "undone automatically")
            .help(format!("{here} here, and remove the `undo` of `{first}`"));
    }

    /// An `undo` list replaces the action's own undo. One that names the same path or service does that on purpose.
    fn without_auto(&self, step: &Step) {
        let (StepBody::Action(action), Some(first)) = (&step.body, step.undo.steps().next()) else { return };
        if !action.undoes_itself() || step.undo.has_auto() || step.is_undone_by_itself() {
            return;
        }
        let mut subjects = Vec::new();
        action.texts(&mut |text| subjects.push(text.source().value.as_str()));
        let mut is_named = false;
        for entry in step.undo.steps() {
            let StepBody::Action(other) = &entry.body else { continue };
            // `/etc/web.conf` in `cp /etc/web.conf.old /etc/web.conf`, but not in `web reload /etc/web.conf.d`
            let names = |text: &str| subjects.first().is_some_and(|subject| has_word(text, subject));
            other.texts(&mut |text| is_named |= names(text.source()));
        }
        if !is_named && !self.diags.has_errors_within(step.span) {
            self.diags
                .warning(
                    "undo-without-auto",
                    first.span,
                    format!("this list does not undo what `{}` did", action.key()),
                )
                .label("a list replaces the automatic undo")
                .help("put `auto` first in the list");
        }
    }

    /// A guard with `hosts` asks all of them, also in a batch of the same hosts.
    fn wider_guard(&self, runbook: &Runbook, step: &Step) {
        if !step.names_hosts || step.own_guards().is_empty() {
            return;
        }
        let Some(hosts) = step.hosts.as_ref() else {
            return;
        };
        let is_same = |group: &&Step| group.hosts.as_ref().is_some_and(|own| own.text() == hosts.text());
        let mut around = runbook.around(step).into_iter().filter(is_same);
        if let Some(group) = around.find(|group| group.flow.rolling.is_some() || !group.when.is_empty()) {
            self.diags
                .warning("guard-on-all", hosts.span(), format!("this asks all of `{}`", hosts.text()))
                .and(group.id.span, "works on some of them at a time")
                .help("remove `hosts` to ask only the hosts that the group works on; to ask all, use `every`");
        }
    }

    /// Whom a step is about and who does it, as it is written.
    fn hosts(&self, step: &Step) -> [Option<&str>; 2] {
        [&step.hosts, &step.flow.run_on].map(|selector| Some(self.sources.slice(selector.as_ref()?.span())))
    }

    /// A duty runs hours or days later, when its host may be a working member again.
    fn late_unguarded(&self, runbook: &Runbook) {
        let is_duty = |step: &&Step| step.is_late() && !runbook.around(step).iter().any(|group| group.is_late());
        for late in runbook.own_steps().into_iter().filter(is_duty) {
            if runbook.unguarded_change(late).is_some() {
                let message = format!("`{}` changes a host that comes back without looking first", late.id.value);
                self.diags
                    .warning("late-unguarded", late.id.span, message)
                    .label("by then the host may have rejoined")
                    .help("make it a group whose first step is a `require` that asks whether it is still safe");
            }
        }
    }

    /// A resumed run judges the guards before an irreversible change again. Without any, it cannot see that the world has moved on.
    fn irreversible_unguarded(&self, runbook: &Runbook) {
        let is_duty = |step: &Step| step.is_late() || runbook.around(step).iter().any(|group| group.is_late());
        // at a terminal, a person sees the hosts as they are now
        let is_unattended = |step: &&Step| step.is_irreversible() && !is_duty(step) && !step.flow.terminal;
        let Some(first) = runbook.all_steps().into_iter().find(is_unattended) else {
            return;
        };
        let mut before = runbook
            .leading_to(first)
            .into_iter()
            .chain(first.and_inside().into_iter().take_while(|inner| !inner.changes_hosts()));
        if !before.any(|step| !step.own_guards().is_empty()) {
            let message = format!("`{}` cannot be undone, and no guard comes before it", first.id.value);
            self.diags
                .warning("irreversible-unguarded", first.id.span, message)
                .label("a resumed run has nothing to check here")
                .help("add a `require` or `symptom` step that asks whether the change is still safe");
        }
    }

    /// refloat's own question cannot say what is lost.
    fn unguarded(&self, runbook: &Runbook) {
        let mut unasked = runbook.all_steps().into_iter().take_while(|step| !step.always_asks());
        let Some(step) = unasked.find(|step| runbook.needs_consent(step)) else { return };
        self.diags
            .warning(
                "destructive-unguarded",
                step.id.span,
                format!("`{}` changes hosts without a confirmation", step.id.value),
            )
            .and(runbook.risk.span, "so refloat asks a question of its own")
            .help("add a `confirm` step before it that says what is lost");
    }
}

/// Whether a text has these characters, and they are not the beginning of a longer name.
fn has_word(text: &str, word: &str) -> bool {
    let goes_on = |c: char| c.is_alphanumeric() || "._-".contains(c);
    text.match_indices(word).any(|(at, _)| !text[at + word.len()..].starts_with(goes_on))
}

/// Whether it is asked anew each time.
fn is_live(kind: &GuardKind) -> bool {
    kind.probe().is_some() || matches!(kind, GuardKind::Down(_) | GuardKind::Up(_))
}
