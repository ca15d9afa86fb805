//! A symptom that only some hosts have. A run changes no healthy host, so it is refused, with the command for the others.

use indexmap::IndexSet;

use refloat_action::guard::{GuardJudgement, GuardTruth};
use refloat_base::secret::MASK;
use refloat_base::secret::Redacted;
use refloat_event::RunHeader;
use refloat_plan::{self as plan, Plan};
use refloat_runbook::Step;
use refloat_text::built_in;
use refloat_view::CommandLine;

/// The hosts that have a symptom and those that lack it, if there are both.
pub(super) fn split(judgements: &[GuardJudgement]) -> Option<(Vec<String>, Vec<String>)> {
    let hosts = |wanted: fn(GuardTruth) -> bool| -> IndexSet<Option<&String>> {
        judgements.iter().filter(|one| wanted(one.verdict)).map(|one| one.about.as_ref()).collect()
    };
    let others = hosts(|verdict| verdict != GuardTruth::Holds);
    let sick: Vec<String> = hosts(|_| true).difference(&others).flatten().map(|host| (*host).clone()).collect();
    let is_partial = !sick.is_empty() && !others.is_empty() && !others.contains(&None);
    is_partial.then(|| (sick, others.into_iter().flatten().cloned().collect()))
}

/// Says how to run the runbook for the `sick` hosts of a symptom step, without its `other` hosts.
pub(crate) fn advice(plan: &Plan, header: &RunHeader, step: &Step, sick: &[String], others: &[String]) -> String {
    let names = sick.join(", ");
    match command(plan, header, step, sick, others) {
        Some(command) => format!("for {names} alone: {}", command.line()),
        None => format!("this runbook cannot be limited to {names}: let it `pick` the hosts that have the symptom"),
    }
}

fn command(plan: &Plan, header: &RunHeader, step: &Step, sick: &[String], others: &[String]) -> Option<CommandLine> {
    let origin = header.origin.as_ref()?;
    let is_built_in = built_in::is_below(origin.runbook.as_str().as_ref());
    let mut line = CommandLine::default().with(&["refloat", "run"]);
    line = line.with(&[if is_built_in { &header.runbook } else { origin.runbook.as_str() }]);
    line = origin.inventory.iter().fold(line, |line, source| line.with(&["-i", source.as_str()]));
    let is_own = plan.runbook.own_steps().iter().any(|own| own.path == step.path);
    let param = step.hosts.as_ref()?.single_name().filter(|name| is_own && plan.runbook.params.contains_key(*name));
    // a secret is read anew. Another param keeps its mask and is refused, since its default would mean something else
    let is_kept =
        |given: &&str| given.split_once('=').is_some_and(|(name, value)| Some(name) != param && value != MASK);
    line =
        origin.params.iter().map(Redacted::as_str).filter(is_kept).fold(line, |line, given| line.with(&["-p", given]));
    match param {
        Some(name) => {
            let line = origin.limit.iter().fold(line, |line, limit| line.with(&["--limit", limit]));
            Some(line.with(&["-p", &format!("{name}={}", sick.join(","))]))
        }
        None => Some(line.with(&["--limit", &plan::limit_without(plan, others)?.join(",")])),
    }
}
