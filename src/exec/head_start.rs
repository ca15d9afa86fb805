//! Uses the time in which silent hosts time out: reads the others, and waits for the ports of the first `down` guards.
//!
//! A head start has its own scope, writes no event and decides nothing. The run still judges each guard, with the short timeout
//! for ports that were [just silent](refloat_transport::silences). It keeps the inspection only if no host has answered late.

use std::sync::Arc;

use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::cancel::CancelLevel;
use crate::hosts::{self, Inspected, Links};
use crate::live::LiveDriver;
use crate::outputs;
use crate::position::{WalkPosition, when};
use crate::readings::inspect::InspectionArguments;
use crate::run::{Run, RunSetup};
use refloat_action::ControllerAction;
use refloat_action::guard::{Guard, GuardKind};
use refloat_inventory::HostName;
use refloat_journal::JournalError;
use refloat_plan::{HostValues, Plan, RunScope};
use refloat_runbook::{Step, StepBody};
use refloat_transport::{Link, LinkError};

/// The first steps, as far as they only read and wait for nothing. A question that depends on a `when` is passed over.
fn opening(plan: &Plan) -> impl Iterator<Item = &Step> {
    let mut has_inspected = false;
    let is_side_question = |step: &Step| matches!(step.body, StepBody::Gate(_)) && !step.when.is_empty();
    plan.runbook.steps.iter().filter(move |step| !is_side_question(step)).take_while(move |step| {
        let is_certain = step.when.is_empty() || matches!(step.body, StepBody::Judge(..));
        let is_plain = is_certain && step.guards().next().is_none() && !step.flow.has_items();
        let reads = match &step.body {
            _ if step.inspection().is_some() => step.hosts.is_none() && !std::mem::replace(&mut has_inspected, true),
            StepBody::Controller(action) => action.key() == "set",
            StepBody::Judge(_, guards) => guards.iter().all(|guard| guard.within.is_zero()),
            body => matches!(body, StepBody::Pick(_)),
        };
        is_plain && reads && !step.sensitive
    })
}

fn is_down(guard: &Guard) -> bool {
    matches!(guard.kind, GuardKind::Down(_))
}

/// Whether a head start would check ports.
pub(super) fn checks_ports(plan: &Plan) -> bool {
    opening(plan).flat_map(Step::own_guards).any(is_down)
}

/// Takes a head start for a run that may follow. Only the silences of the transport remain of it.
pub(super) async fn before_run(setup: RunSetup, reached: Vec<Arc<dyn Link>>) {
    let (mut run, at) = Run::new(setup, Box::new(LiveDriver));
    let links = reached.into_iter().map(|link| (link.host().to_owned(), Ok(link))).collect();
    run.head_start(&at, &refloat_plan::touched(&run.plan), links).await;
}

impl Run {
    /// Connects like [`Run::connect`]. A run that begins with its first step takes a head start.
    pub(super) async fn connect_with_head_start(
        &mut self,
        at: &WalkPosition,
        names: &[HostName],
    ) -> Result<(), JournalError> {
        let is_new = self.memory.is_none() && self.log.with_state(|state| state.header().from.is_none());
        let plan = Arc::clone(&self.plan);
        let transport = Arc::clone(&self.hosts.transport);
        let log = self.log.clone();
        let cancel = self.cancel.clone();
        let (sender, early) = oneshot::channel();
        let connecting = hosts::connect(names, &plan, &*transport, &log, &cancel, is_new.then_some(sender));
        let reading = Box::pin(async {
            let Ok(links) = early.await else { return };
            tokio::select! {
                _ = self.head_start(at, names, links) => {}
                () = cancel.reached(CancelLevel::Leave) => {}
            }
        });
        let (links, ()) = tokio::join!(connecting, reading);
        let supposed = self.hosts.unreachable();
        self.hosts.links = links?;
        if supposed != self.hosts.unreachable() {
            self.hosts.inspected.lock().take();
        }
        self.preflight().restore_users(at);
        Ok(())
    }

    /// Takes hosts without a link for unreachable. Ends at the first failure, which the run will meet and report by itself.
    async fn head_start(&mut self, at: &WalkPosition, names: &[HostName], mut links: Links) -> Option<()> {
        let late = || Err(LinkError::Unreachable { reason: "no answer yet".to_owned() });
        let link = |name: &HostName| (name.to_string(), links.swap_remove(name.as_str()).unwrap_or_else(late));
        self.hosts.links = names.iter().map(link).collect();
        let at = &WalkPosition::start(RunScope::new(Arc::clone(&self.plan), at.scope.run().clone()));
        for step in opening(&self.plan).collect::<Vec<_>>() {
            if self.cancel.level() != CancelLevel::Go {
                break;
            }
            let hosts = step.hosts.as_ref().map_or(Ok(Vec::new()), |hosts| at.scope.subjects(hosts)).ok()?;
            match &step.body {
                StepBody::Controller(action) if step.hosts.is_none() => {
                    self.set_early(at, &**action, step, None).await?;
                }
                StepBody::Controller(action) => {
                    for host in &hosts {
                        self.set_early(at, &**action, step, Some(host)).await?;
                    }
                }
                StepBody::Pick(picks) => {
                    for pick in picks {
                        let (chosen, _) = self.choose(at, pick).ok()?;
                        at.scope.pick(&pick.name.value, chosen.into_iter().map(HostName::from).collect());
                    }
                }
                _ if !when::holds(at, step, None).unwrap_or(false) => {}
                _ => {
                    let down: Vec<Guard> = step.own_guards().iter().filter(|guard| is_down(guard)).cloned().collect();
                    self.guards().judge_once(at, &down, step, &hosts).await.ok()?;
                }
            }
        }
        Some(())
    }

    async fn set_early(
        &self,
        at: &WalkPosition,
        action: &dyn ControllerAction,
        step: &Step,
        host: Option<&str>,
    ) -> Option<()> {
        let outcome = if let Some(inspect) = action.inspection() {
            let found = self.inspect(at, inspect, step, InspectionArguments::of(at, inspect, host).ok()?).await.ok()?;
            // the run may yet ask for a password, and earlier steps may give it other values
            if !found.lacks_password && self.plan.runbook.steps[0].path == step.path {
                let step = step.path.clone();
                let outcome = found.outcome.clone();
                *self.hosts.inspected.lock() = Some(Inspected { step, outcome, ended: Instant::now() });
            }
            found.outcome
        } else {
            action.render(&HostValues::new(&at.scope, host, None)).ok()?
        };
        for (name, value) in outcome.outputs {
            outputs::found(self.redactor(), at, step, host.unwrap_or_default(), &name, value);
        }
        at.scope.outcome(&step.id.value, host.unwrap_or_default(), "ok");
        Some(())
    }
}
