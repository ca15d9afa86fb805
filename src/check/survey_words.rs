//! Words the findings of a survey for channels, which get no text of a host.

use std::sync::Arc;

use super::diagnosis::FittingRecovery;
use refloat_base::health::{DiagnosisBrief, Health};
use refloat_base::open_words::OpenWords;
use refloat_base::reason::Reason;
use refloat_plan::Plan;
use refloat_runbook::{Runbook, StepBody};
use refloat_view::SurveyFindings;

/// What is known of the origin of a survey's sentences.
pub(super) struct SurveyWords {
    /// Missing if the survey is invalid.
    plan: Option<Arc<Plan>>,
    failure: Option<Reason<String>>,
}

impl SurveyWords {
    pub(super) fn new(plan: Option<Arc<Plan>>, failure: Option<Reason<String>>) -> Self {
        Self { plan, failure }
    }

    /// `best` is the mildest recovery that fits.
    pub(super) fn brief(&self, found: &SurveyFindings, best: Option<&FittingRecovery>) -> DiagnosisBrief {
        if let Some(failure) = &self.failure {
            return DiagnosisBrief::only(format!("The survey {} failed: {}", found.survey, failure.brief()));
        }
        let mut words = self.plan.as_ref().map(open_words).unwrap_or_default();
        let has_open_params = best.is_none_or(|fit| fit.proposed.params.iter().all(|(_, value)| words.covers(value)));
        for proposal in best.iter().flat_map(|fit| &fit.recovery.book.diagnose) {
            words.add(proposal.does.source());
            proposal.loses.iter().for_each(|loses| words.add(loses.source()));
        }
        let is_own = self.plan.as_ref().is_some_and(|plan| has_summary_of_inspect(&plan.runbook));
        let sentence = |text: &String| if is_own { text.clone() } else { words.reduce(text) };
        let causes = match found.causes.as_slice() {
            [] => Vec::new(),
            _ if found.state == Health::Healthy => Vec::new(),
            // the causes of `inspect` quote logs and settings
            causes if is_own => {
                let codes: Vec<&str> = causes.iter().map(|cause| cause.code.as_str()).collect();
                vec![format!("Causes: {}. Read them first: a milder repair may do.", codes.join(", "))]
            }
            causes => causes.iter().map(|cause| format!("{}: {}", cause.code, words.reduce(&cause.message))).collect(),
        };
        DiagnosisBrief {
            summary: sentence(&found.summary),
            causes,
            does: best.map(|fit| sentence(&fit.proposed.does)),
            loses: best.and_then(|fit| fit.proposed.loses.as_ref()).map(sentence),
            has_open_params,
        }
    }
}

/// Those of its plan, and those of the sentences that its author has written.
fn open_words(survey: &Arc<Plan>) -> OpenWords {
    let mut words = survey.open_words().clone();
    for step in survey.runbook.all_steps() {
        if let StepBody::Controller(action) = &step.body {
            action.texts(&mut |text| words.add(text.source()));
        }
    }
    survey.runbook.outputs.values().for_each(|output| words.add(output.source()));
    words
}

/// Whether refloat itself has worded the summary, and so the losses too. Those sentences quote no host.
fn has_summary_of_inspect(survey: &Runbook) -> bool {
    let Some([read]) = survey.outputs.get("summary").map(refloat_template::Expr::references) else { return false };
    let [root, step, .., last] = read.path.as_slice() else { return false };
    root == "outputs" && last == "summary" && survey.step(step).is_some_and(|step| step.inspection().is_some())
}
