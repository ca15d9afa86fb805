//! Warns about valid constructs that are probably mistakes. Each lint can be allowed in place by name.

use std::collections::HashSet;
use std::sync::LazyLock;

use regex::Regex;

use crate::action::Effect;
use crate::action::guard::{Guard, GuardKind};
use crate::action::probe::{Probe, ProbeKind};
use crate::base::diag::Diagnostics;
use crate::base::span::Sources;
use crate::runbook::{Body, Risk, Runbook, Step};
use crate::template::{AnyText, Compiled, Context, Expr, ShellScript};
use crate::text;

/// Checks all steps. `part`: whether another runbook uses this one, and asks for a confirmation itself.
pub(super) fn check(runbook: &Runbook, part: bool, sources: &Sources, diags: &Diagnostics) {
    let lints = Lints { sources, diags };
    for step in runbook.own_steps() {
        lints.habits(step);
        lints.shown_secret(step);
        lints.old_evidence(runbook, step);
        lints.early_restart(runbook, step);
        if runbook.risk.value == Risk::Reversible {
            lints.undo(runbook, step);
        }
    }
    // what could not be understood may be the question
    if runbook.risk.value == Risk::Destructive && !part && !diags.has_errors() {
        lints.unguarded(runbook);
        lints.late_unguarded(runbook);
    }
}

struct Lints<'a> {
    sources: &'a Sources,
    diags: &'a Diagnostics,
}

impl Lints<'_> {
    /// `sudo` and pipes in commands.
    fn habits(&self, step: &Step) {
        for body in std::iter::once(&step.body).chain(step.undo.steps().map(|entry| &entry.body)) {
            match body {
                Body::Action(action) => {
                    action.texts(&mut |text| self.shell(text, false));
                    self.argv(action.argv().first());
                }
                Body::Gather(probes) => probes.values().for_each(|probe| self.probe(probe, probe.value.as_slice())),
                Body::Judge(_, guards) => self.guards(guards),
                Body::Wait(wait) => self.guards(&wait.until),
                _ => {}
            }
        }
        self.guards(step.guards());
    }

    fn guards<'g>(&self, guards: impl IntoIterator<Item = &'g Guard>) {
        for guard in guards {
            let readers = match &guard.kind {
                GuardKind::Here(_, that) => that.as_slice(),
                GuardKind::Every(members, _) | GuardKind::Count(members, _) => &members.that,
                _ => &[],
            };
            guard.probe().into_iter().for_each(|probe| self.probe(probe, readers));
        }
    }

    fn probe(&self, probe: &Probe, readers: &[Expr]) {
        let must_succeed = !probe.optional && !readers.iter().any(|reader| probe.kind.judges(reader));
        probe.texts(&mut |text| self.shell(text, must_succeed));
        self.argv(probe.argv().next());
    }

    /// With `must_succeed`, a pipe that ends in `grep` hides nothing: without input, the probe fails.
    fn shell(&self, text: &dyn AnyText, must_succeed: bool) {
        if text.context() != Some(Context::Shell) || text.source().span.is_nowhere() {
            return;
        }
        let source = text.source();
        let whole = &self.sources.get(source.span.source).text;
        // of a text with values it was said before
        if !source.value.contains("{{") {
            let compiled = Compiled::shared(&source.value, Context::Shell);
            for open in compiled.problems().iter().filter(|problem| problem.code == "shell-syntax") {
                self.diags.push(open.locate(|range| text::place(whole, source.span, &source.value, range)));
            }
        }
        for mut habit in ShellScript::of_template(source).habits() {
            if habit.code == "hidden-exit-code" && must_succeed && ends_in_grep(source) {
                continue;
            }
            let rest = source.value.strip_prefix("sudo ").filter(|rest| !rest.starts_with('-') && !rest.contains('\n'));
            if let (true, Some(rest)) = (habit.code == "sudo-in-run", rest) {
                habit.help = Some(format!("set `sudo: true` on the step, and write `{}` here", rest.trim()));
            }
            self.diags.push(habit.locate(|range| text::place(whole, source.span, &source.value, range)));
        }
    }

    fn argv(&self, first: Option<&crate::template::Text>) {
        let Some(first) = first.map(crate::template::Text::source).filter(|word| word.value == "sudo") else { return };
        self.diags
            .warning("sudo-in-run", first.span, "`sudo` in a command")
            .label("may wait for a password")
            .help("set `sudo: true` or `sudo: USER` on the step, and remove `sudo` here");
    }

    /// A response is evidence: it is shown and stored, unless the step is sensitive.
    fn shown_secret(&self, step: &Step) {
        let asks = |probe: &&Probe| matches!(&probe.kind, ProbeKind::Http(request) if request.reads_secret());
        let sends = matches!(&step.body, Body::Action(action) if action.reads_secret());
        if step.sensitive || !sends && !step.probes().iter().any(asks) {
            return;
        }
        let help = match step.body {
            Body::Group(_) | Body::Use(_) => "read it in a step of its own, with `sensitive: true`",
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
            let Body::Judge(_, guards) = &asked.body else { continue };
            let understood = !self.diags.has_errors_within(asked.span);
            if guards.is_empty() || guards.iter().flat_map(Guard::kinds).any(is_live) || !understood {
                continue;
            }
            self.diags
                .warning("still-old-outputs", id.span, format!("`{}` does not check the hosts again", id.value))
                .label("same answer as before")
                .and(asked.id.span, "reads only the outputs of earlier steps")
                .help("add a probe to the guard");
        }
    }

    /// A reversible runbook has an undo for each change.
    fn undo(&self, runbook: &Runbook, step: &Step) {
        let Body::Action(action) = &step.body else { return };
        let understood = !self.diags.has_errors_within(step.span);
        let says = action.undoes_itself() || !step.undo.is_auto();
        if action.effect() == Effect::Reads || says || !understood {
            return;
        }
        self.diags
            .warning("reversible-no-undo", step.id.span, format!("`{}` has no `undo`", action.key()))
            .and(runbook.risk.span, "every change must have an undo")
            .help(super::undo::how_to_add(step));
    }

    /// Undo runs newest first, so undoing a restart restarts the service before an earlier step has restored its files. Without
    /// a restart, the service keeps the configuration that it has loaded.
    fn early_restart(&self, runbook: &Runbook, step: &Step) {
        let again = |body: &Body| matches!(body, Body::Action(a) if a.key() == "service" && a.effect() == Effect::Once);
        let restart = step.undo.steps().find(|entry| again(&entry.body));
        if !again(&step.body) || (restart.is_none() && !step.undo.is_auto()) {
            return;
        }
        let steps = runbook.own_steps();
        let earlier = steps.iter().take_while(|other| other.id != step.id);
        let mut read = earlier.filter(|other| {
            let file = matches!(&other.body, Body::Action(a) if a.writes_files());
            file && other.undo.is_auto() && self.hosts(other) == self.hosts(step)
        });
        let Some(changed) = read.next() else { return };
        let id = &changed.id.value;
        let Some(restart) = restart else {
            let message = format!("undoing `{id}` does not restart the service that reads it");
            self.diags
                .warning("undo-unread", step.id.span, message)
                .label("undoing this does not restart the service")
                .and(changed.id.span, "undone automatically")
                .help(format!(
                    "set `undo: [ auto, {{ service: … }} ]` on `{id}`: it undoes the change, then restarts the service"
                ));
            return;
        };
        self.diags
            .warning("undo-too-early", restart.span, format!("this runs before `{id}` is undone"))
            .label("steps are undone in reverse order")
            .and(changed.id.span, "undone after it")
            .help(format!("set `undo: [ auto, {{ service: … }} ]` on `{id}`, and `undo: none` with a `why` here"));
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

    /// Before its first change, a destructive runbook asks for a confirmation or checks its guards again.
    fn unguarded(&self, runbook: &Runbook) {
        let mut evidence = HashSet::new();
        for step in runbook.all_steps() {
            // one that may be skipped asks nobody
            if matches!(&step.body, Body::Gate(gate) if !gate.optional) && step.when.is_empty() {
                return;
            }
            if !step.still.is_empty() {
                evidence.insert(step.path.as_str());
            }
            let Body::Action(action) = &step.body else { continue };
            let mut around = step.path.match_indices('/').map(|(at, _)| &step.path[..at]).chain([step.path.as_str()]);
            let within = around.any(|path| evidence.contains(path));
            if action.effect() == Effect::Reads || within {
                continue;
            }
            self.diags
                .warning(
                    "destructive-unguarded",
                    step.id.span,
                    format!("`{}` changes hosts without a confirmation", step.id.value),
                )
                .and(runbook.risk.span, "changes cannot be undone")
                .help("add a `confirm` step before it, or `still:` with the steps that check that it is safe");
            return;
        }
    }
}

/// Whether a script is one pipe whose last command is a `grep` that must find something.
fn ends_in_grep(script: &str) -> bool {
    static GREP: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(?s)\A\s*[^!\s].*\|\s*[ef]?grep(?:[ \t]+(?:'[^']*'|"[^"]*"|[^\s'"|;&])+)*\s*\z"#)
            .expect("a valid pattern")
    });
    GREP.is_match(script)
}

/// Whether it is asked anew each time.
fn is_live(kind: &GuardKind) -> bool {
    kind.probe().is_some() || matches!(kind, GuardKind::Down(_) | GuardKind::Up(_))
}
