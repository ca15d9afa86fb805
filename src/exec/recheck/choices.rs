//! Judges earlier choices again: an `end` that has let the run go on, and an answer among values that were read.

use crate::guards::NOT_SHOWN;
use crate::position::when;
use crate::progress::gaps::Readings;
use refloat_plan::HostValues;
use refloat_runbook::{ANSWER, Gate, GateInput, as_typed};

use super::Recheck;
use super::grounds::Ground;
use super::verdict::{Doubt, Finding};

impl<'a> Recheck<'a> {
    /// Doubts a change that an earlier `end` would now keep the run from.
    pub(super) fn judge_end(&self, ground: &Ground<'a>, news: &Readings) -> Option<Finding<'a>> {
        let step = ground.step;
        let now = self.renewed(ground, news);
        let mut hosts = ground.hosts.iter().map(|host| Some(host.as_str())).chain(step.hosts.is_none().then_some(None));
        let ends = !news.is_empty() && hosts.any(|host| when::holds(&now, step, host).unwrap_or(true));
        self.doubt_if(ends, format!("A new run would end at \"{}\". Going on passes that step.", step.heading()))
    }

    /// Doubts an answer that its question would no longer offer.
    pub(super) fn judge_offer(&self, ground: &Ground<'a>, gate: &Gate, news: &Readings) -> Option<Finding<'a>> {
        let GateInput::Answer { limits, found, .. } = &gate.wants else { return None };
        let step = ground.step;
        let answer = ground.at.scope.outputs_by_host(&step.id.value).remove(&(String::new(), ANSWER.to_owned()))?;
        let now = self.renewed(ground, news);
        let offered = found.resolve(limits, None, &HostValues::new(&now.scope, None, None));
        let is_gone = !news.is_empty() && !offered.is_ok_and(|(limits, _)| limits.typed(&answer).is_ok());
        let answer = if step.sensitive { NOT_SHOWN.to_owned() } else { as_typed(&answer) };
        self.doubt_if(is_gone, format!("\"{}\" no longer offers {answer}. Going on still uses it.", step.heading()))
    }

    fn doubt_if(&self, is_doubtful: bool, text: String) -> Option<Finding<'a>> {
        let is_open = is_doubtful && !self.run.progress.gaps.is_settled(&text);
        is_open.then(|| Finding::Doubt(Doubt { keys: vec![text.clone()], text }))
    }
}
