//! Asks before a run goes on whose hosts a later run has changed. Its remaining steps would build on work that may be gone.

use std::collections::{BTreeMap, BTreeSet};

use crate::decide::memory::ResumeMemory;
use crate::operator::{ExpectedAnswer, OperatorQuestion};
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::Halt;
use refloat_base::ids::RunId;
use refloat_event::QuestionKind;
use refloat_view::host_list;

impl Run {
    pub(super) async fn ask_if_overtaken(&self, at: &WalkPosition) -> Result<(), Halt> {
        let Some(ResumeMemory { state, again }) = &self.memory else { return Ok(()) };
        let mut hosts: BTreeMap<&RunId, BTreeSet<&String>> = BTreeMap::new();
        // `--takeover` names the run, and so has answered
        let is_named = |run: &RunId| self.hosts.ticket.over.as_deref() == Some(run.as_str());
        for (host, (_, run)) in again.changed.iter().filter(|(_, (_, run))| !is_named(run)) {
            hosts.entry(run).or_default().insert(host);
        }
        let steps = self.plan.runbook.all_steps();
        let last = state.steps().rev().find_map(|known| steps.iter().find(|step| step.path == known.step));
        let (Some(step), false) = (last, hosts.is_empty()) else { return Ok(()) };

        let mut lines: Vec<String> = hosts
            .iter()
            .map(|(run, hosts)| {
                format!("Run {run} has changed {} since this run did.", host_list(hosts.iter().copied(), 200))
            })
            .collect();
        lines.push(
            "Going on keeps the steps that are done, whatever that run has made of them, and does the rest. Go on?"
                .to_owned(),
        );
        let values = serde_json::json!([self.log.run(), hosts.keys().collect::<Vec<_>>()]);
        let question = OperatorQuestion {
            step: step.path.clone(),
            kind: QuestionKind::Recheck,
            expects: ExpectedAnswer::new_word(ExpectedAnswer::GO, values.clone(), self.redactor()),
            values,
            message: lines.join("\n"),
            markdown: Vec::new(),
        };
        let due = question.stored(&at.pass, self.redactor());
        // it was asked at whichever step the run had reached
        if state.questions().iter().any(|asked| asked.key == due.key && asked.accepted().is_some()) {
            return Ok(());
        }
        self.gates().confirm(at, &question, step).await.map_err(|halt| match halt {
            Halt::Stop(stop) => stop.next("to do all steps again, start a new run").into(),
            journal @ Halt::Journal(_) => journal,
        })
    }
}
