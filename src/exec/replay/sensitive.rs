//! Finds the sensitive values that a resumed run must ask for again, since the journal does not store them.

use indexmap::{IndexMap, IndexSet};

use crate::decide::begun::goes_on_from_journal;
use crate::outputs::readers;
use crate::position::loops::loop_count;
use crate::position::{RedoWork, WalkPosition, is_in_always, is_within};
use crate::run::Run;
use crate::stop::{HaltedStep, RunStop, StopKind, on_failure};
use refloat_action::fleet::Placement;
use refloat_base::digest::Digest;
use refloat_base::reason::ReasonCode;
use refloat_event::{RunState, UnitPhase, UnitState};
use refloat_runbook::{Gate, GateInput, OnFailure, Step, StepBody};

impl Run {
    /// Whether a finished step provides a sensitive value that a pending step reads.
    pub(crate) fn is_needed_again(&self, at: &WalkPosition, step: &Step) -> bool {
        let Some(memory) = &self.memory else { return false };
        let book = &self.plan.runbook;
        let undoes = |on_failure: Option<OnFailure>| matches!(on_failure, Some(OnFailure::Undo | OnFailure::Ask));
        // a rollback waits for no question, so its secrets are asked for now
        let may_be_rolled_back = |reader: &Step| {
            let is_open = |group: &Step| undoes(on_failure(group)) && !memory.is_finished(at, group);
            reader.undo_entries().next().is_some()
                && (undoes(Some(book.on_failure)) || book.around(reader).into_iter().any(is_open))
        };
        step.and_inside().into_iter().any(|source| {
            // a reader inside a group is not finished before that group is
            let is_to_come = |reader: &Step| {
                let around = self.plan.runbook.around(reader);
                let whole = around.into_iter().find(|group| !group.encloses(&source.path)).unwrap_or(reader);
                self.skips.reason(reader).is_none() && !memory.is_finished(at, whole) || may_be_rolled_back(reader)
            };
            self.is_read(at, source, &is_to_come)
        })
    }

    /// Asks again for the sensitive values that these steps or their members read, each in its pass.
    pub(crate) async fn ask_for_secrets(
        &self,
        at: &WalkPosition,
        readers: &[(&Step, &[u32])],
    ) -> Result<(), HaltedStep> {
        for source in self.plan.runbook.all_steps().into_iter().filter(|source| source.sensitive) {
            if readers.iter().any(|(reader, _)| is_within(&source.path, &reader.path)) {
                continue;
            }
            for (pass, hosts) in self.log.with_state(|state| hosts_by_pass(state, source)) {
                let depth = |reader: &Step| {
                    let shared =
                        self.plan.runbook.around(source).into_iter().filter(|group| group.encloses(&reader.path));
                    shared.map(loop_count).sum()
                };
                let is_reader = |step: &Step| {
                    let mut around = readers.iter().filter(|(reader, _)| is_within(&step.path, &reader.path));
                    around
                        .any(|(reader, own)| own.iter().zip(&pass).take(depth(reader)).all(|(one, other)| one == other))
                };
                if self.is_read(at, source, &is_reader) {
                    let hosts: Vec<&str> = hosts.iter().map(String::as_str).collect();
                    self.ask_again(
                        &self.progress.loops.place_in_pass(&at.later_at(source), source, &pass, &hosts),
                        source,
                    )
                    .await?;
                }
            }
        }
        Ok(())
    }

    async fn ask_again(&self, at: &WalkPosition, source: &Step) -> Result<(), HaltedStep> {
        if matches!(source.body, StepBody::Gather(_)) {
            return self.gather_secrets_again(at, source).await.map_err(|stop| (source.path.clone(), stop.into()));
        }
        let again = RedoWork { steps: [source.path.clone()].into(), ..RedoWork::default() };
        self.driver.walk_again(self, &at.doing_again(again), source).await
    }

    /// Refuses to go on with another secret answer than this step or an earlier one has used.
    pub(crate) fn require_same_secrets(&self, at: &WalkPosition, step: &Step) -> Result<(), RunStop> {
        let book = &self.plan.runbook;
        let is_cleanup = || book.around(step).iter().any(|group| is_in_always(group, step));
        if self.memory.is_none() || !goes_on_from_journal(at, step) || is_cleanup() {
            return Ok(());
        }
        let earlier = book.all_steps().into_iter().take_while(|other| other.path != step.path);
        self.find_other_secret(at, &earlier.chain([step]).collect::<Vec<_>>()).map_or(Ok(()), |stop| {
            let again = format!("to give the first answer again: refloat resume {} --retry-failed", self.log.run());
            Err(stop.next(again).next("to use the new one in all steps, start a new run"))
        })
    }

    /// The stop for the first of these steps whose change stands, and was made with another secret answer than the present one.
    pub(crate) fn find_other_secret(&self, at: &WalkPosition, steps: &[&Step]) -> Option<RunStop> {
        let state = &self.memory.as_ref()?.state;
        let (known, unknown): (Vec<&Step>, Vec<&Step>) =
            steps.iter().filter(|source| source.sensitive).partition(|source| has_outputs(at, source));
        // a secret that no coming step needs was not asked again, and its absence is no other answer
        let incomparable: Vec<String> = unknown.into_iter().flat_map(|source| readers(at, source)).collect();
        known.into_iter().filter(|source| matches!(source.body, StepBody::Gate(_))).find_map(|source| {
            let mut readers = readers(at, source);
            readers.retain(|reader| !incomparable.contains(reader));
            // a failure may have come from a wrong answer
            let has_failed = |unit: &UnitState| unit.end.as_ref().is_some_and(|end| end.outcome.failure().is_some());
            let units = state.standing().filter(|unit| readers.contains(&unit.start.unit.step) && !has_failed(unit));
            let mut units =
                units.filter_map(|unit| Some((steps.iter().find(|step| step.path == unit.start.unit.step)?, unit)));
            let (reader, _) = units.find(|(reader, unit)| self.renders_differently(at, reader, unit))?;
            let why = format!("`{}` has run with another answer to `{}`", reader.path, source.path);
            Some(RunStop::new(StopKind::Unready, ReasonCode::PlanChanged, why))
        })
    }

    /// The journal has no secret, but it has the digest of what each unit has sent.
    fn renders_differently(&self, at: &WalkPosition, step: &Step, unit: &UnitState) -> bool {
        let of = &unit.start.unit;
        let (StepBody::Action(action), Some(executor)) = (&step.body, of.on.clone()) else { return false };
        let at = self.progress.loops.place_of(at, step, of.item);
        let at = at.with(at.scope.back_in_pass(step, &unit.pass));
        let ready = at.prepare(&**action, step, [&Placement { subject: of.host().to_owned(), executor }]);
        ready.is_ok_and(|all| all.iter().any(|ready| Digest::of(ready.body()) != unit.start.body))
    }

    /// Whether `source` provided a sensitive value that a `wanted` step reads, directly or through a sensitive `set`.
    pub(crate) fn is_read(&self, at: &WalkPosition, source: &Step, wanted: &(dyn Fn(&Step) -> bool + Sync)) -> bool {
        let gives = matches!(
            source.body,
            StepBody::Controller(_)
                | StepBody::Gather(_)
                | StepBody::Gate(Gate { wants: GateInput::Answer { .. }, .. })
        );
        if !(source.sensitive && gives) {
            return false;
        }
        let stage = self.log.with_state(|state| Some(state.step(&source.path, UnitPhase::Apply)?.stage.clone()));
        if stage.is_none_or(|stage| stage.skipped().is_some()) {
            return false;
        }
        let readers = readers(at, source);
        let mut readers = self.plan.runbook.all_steps().into_iter().filter(|step| readers.contains(&step.path));
        readers.any(|reader| wanted(reader) || self.is_read(at, reader, wanted))
    }
}

/// The hosts for which a step was opened, in each item and batch around it.
fn hosts_by_pass(state: &RunState, step: &Step) -> IndexMap<Vec<u32>, IndexSet<String>> {
    let mut all: IndexMap<Vec<u32>, IndexSet<String>> = IndexMap::new();
    for opening in state.step(&step.path, UnitPhase::Apply).into_iter().flat_map(|known| &known.openings) {
        all.entry(opening.pass.clone()).or_default().extend(opening.hosts.iter().cloned());
    }
    all
}

/// Whether this process has the outputs of a sensitive step.
fn has_outputs(at: &WalkPosition, source: &Step) -> bool {
    let outputs = at.scope.around(&source.path).outputs_by_host(&source.id.value);
    !outputs.is_empty() && outputs.values().all(|value| value.gap().is_none())
}
