//! Checks that the promises of `risk`, `undo` and `on_failure: undo` can be kept.

use crate::{OnFailure, RiskLevel, Runbook, Step, StepBody, UndoStrategy, UseStep};
use refloat_action::RerunEffect;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;

/// Checks all steps; `scope` is what asks for undo, from the outside in.
pub(super) fn check(runbook: &Runbook, diags: &Diagnostics) {
    if runbook.risk.value == RiskLevel::ReadOnly {
        changes_nothing(runbook, diags);
    }
    let whole = (runbook.on_failure == OnFailure::Undo).then_some(runbook.name.span);
    for step in &runbook.steps {
        check_step(step, whole, diags);
    }
}

fn changes_nothing(runbook: &Runbook, diags: &Diagnostics) {
    for step in runbook.own_steps() {
        if let StepBody::Action(action) = &step.body
            && action.effect() != RerunEffect::Reads
        {
            let help = match action.key() {
                "run" => {
                    "if the command only reads, write `look: COMMAND`; else `risk: reversible` or `risk: destructive`"
                }
                _ => "write `risk: reversible` or `risk: destructive`",
            };
            diags
                .error("risk", step.id.span, format!("`{}` may change a host", action.key()))
                .and(runbook.risk.span, "a read-only runbook")
                .help(help);
        }
    }
}

/// The help for a step that lacks an undo. A command whose output is shown is often only a look.
pub(super) fn how_to_add(step: &Step) -> &'static str {
    if step.show && step.body.key() == "run" {
        "if the command only reads, write `look: COMMAND`; else add `undo:` with a list of actions, or `undo: none`"
    } else {
        "add `undo:` with a list of actions, `undo: again` for a reload, or `undo: none`"
    }
}

fn check_step(step: &Step, scope: Option<Span>, diags: &Diagnostics) {
    let own = step.on_failure.as_ref().filter(|on_failure| on_failure.value == OnFailure::Undo);
    let scope = own.map(|own| own.span).or(scope);
    // what always runs is not a part of what is put back
    step.flow.always.iter().for_each(|member| check_step(member, None, diags));
    match &step.body {
        StepBody::Group(members) => members.iter().for_each(|member| check_step(member, scope, diags)),
        StepBody::Use(UseStep { book: Some(book), .. }) => {
            book.steps.iter().for_each(|member| check_step(member, scope, diags));
        }
        StepBody::Action(action) if action.effect() != RerunEffect::Reads => match &step.undo {
            UndoStrategy::List(_) if step.undo.has_auto() && !action.undoes_itself() => {
                if let Some(scope) = scope
                    && !diags.has_errors_within(step.span)
                {
                    let message = format!("`{}` cannot be undone automatically", action.key());
                    diags
                        .error("no-undo", step.id.span, message)
                        .and(scope, "undo is requested here")
                        .help(how_to_add(step));
                }
            }
            UndoStrategy::List(entries) if entries.is_empty() && !diags.has_errors_within(step.span) => {
                diags
                    .error("no-undo", step.id.span, "`undo` is empty")
                    .help("write `undo: none` if nothing needs to be undone");
            }
            UndoStrategy::None | UndoStrategy::List(_) => {}
        },
        _ => {}
    }
}

impl super::Check<'_> {
    /// Checks an `undo` list in the scope of its step.
    pub(super) fn undo_list(&mut self, step: &Step, place: &super::NameScope) {
        let entries = step.undo_entries();
        for body in entries.flat_map(|entry| std::iter::once(&entry.body).chain(&entry.besides)) {
            self.body(body, place);
        }
    }
}
