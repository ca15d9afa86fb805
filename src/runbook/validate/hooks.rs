//! Checks the steps of hooks apart from the recovery, which is judged as its author wrote it.

use super::labels::Foreign;
use super::names::Known;
use super::texts::Texts;
use super::{Check, TemplateFiles, Usage, selectors, whole};
use crate::{Runbook, Step, StepBody, UseStep};
use refloat_base::diag::Diagnostics;
use refloat_base::hooks::HookMoment;
use refloat_base::span::Sources;
use refloat_inventory::{HostName, Inventory};

/// Checks the hooks of a runbook, and returns the runbook without them. They can read its params and targets, but no outputs.
pub(super) fn check_apart(
    runbook: &Runbook,
    sources: &Sources,
    templates: &TemplateFiles,
    inventory: Option<&Inventory>,
    diags: &Diagnostics,
) -> Runbook {
    let mut bare = runbook.clone();
    let hooks: Vec<Step> = bare.steps.extract_if(.., |step| step.hook().is_some()).collect();
    let mut check = Check {
        known: Known::new(&bare),
        texts: Texts { foreign: Foreign::of(&bare), ..Texts::new(sources, diags) },
        selectors: inventory.map(|inventory| selectors::Selectors::new(&bare, inventory, sources, diags)),
        templates,
        part: None,
        hosts_have_sh: true,
        diags,
    };
    check.head(&bare);
    for step in &hooks {
        check.step(step);
        if step.may_end() {
            diags
                .error("not-on-this", step.id.span, "a hook cannot hand the run over")
                .help("let it fail with `require`");
        }
        if let StepBody::Use(uses @ UseStep { book: Some(book), hosts, .. }) = &step.body {
            whole(book, Usage::of(uses, book, &check.texts.foreign), sources, templates, inventory, diags);
            if hosts.is_none() && step.hook().is_some_and(|(_, moment)| moment != HookMoment::Proof) {
                changes_no_host(step, diags);
            }
        }
    }
    bare
}

/// A hook that chooses its own hosts would wait for silent ones, and lift the pause of fenced ones.
fn changes_no_host(hook: &Step, diags: &Diagnostics) {
    let is_elsewhere = |step: &&Step| step.hosts.as_ref().and_then(|on| on.single_name()) != Some(HostName::CONTROLLER);
    if let Some(step) = hook.and_inside().into_iter().filter(|step| step.changes_hosts()).find(is_elsewhere) {
        diags
            .error("no-target", step.id.span, "a hook that changes hosts must take them as its param `hosts`")
            .and(hook.id.span, "named here")
            .help("add `params: { hosts: { type: hosts } }`, and write `hosts: hosts`; for one fixed host, write `hosts: controller` and `run_on`");
    }
}
