//! Runs an `end` step.

use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_action::{ControllerOutcome, RunEnding};
use refloat_base::reason::ReasonCode;
use refloat_event::NoteCode;
use refloat_runbook::Step;

use super::controller::merged_notes;

impl Run {
    /// Runs an `end` step. `said` has its message for each host on which its `when` holds.
    pub(crate) async fn end_early(
        &self,
        at: &WalkPosition,
        step: &Step,
        ending: RunEnding,
        said: &[(Option<&str>, ControllerOutcome)],
    ) -> Result<(), Halt> {
        let all = step.hosts.iter().flat_map(|hosts| at.scope.subjects(hosts).unwrap_or_default());
        let others: Vec<String> = all.filter(|host| !said.iter().any(|(on, _)| *on == Some(host))).collect();
        let hosts = said.iter().filter_map(|(host, _)| *host).collect::<Vec<_>>().join(", ");
        // `validate` refuses this where it knows that there are several hosts
        if ending == RunEnding::Done && others.iter().any(|host| at.includes(host)) {
            let why = format!("`end` as `done` holds only for {hosts}, and not for {}", others.join(", "));
            return Err(RunStop::new(StopKind::Refused, ReasonCode::GuardFailed, why).into());
        }
        let notes: Vec<String> = merged_notes(said).into_iter().map(|(text, _)| text).collect();
        let text = match notes.as_slice() {
            [] if others.is_empty() => ending.words().to_owned(),
            [] => format!("{hosts}: {}", ending.words()),
            [one] if !others.is_empty() => format!("{hosts}: {one}"),
            several => several.join("\n"),
        };
        let note = NoteCode::Ended { handed_over: ending == RunEnding::HandedOver };
        self.record([note.in_step(Some(&step.path), self.redactor().redact(text))]).await?;
        at.end.reach(&step.path, ending);
        Ok(())
    }
}
