//! What the person has agreed to in a sitting, so that nothing is asked twice.

use indexmap::IndexMap;

use super::look::Look;
use refloat_base::hooks::is_hook;
use refloat_base::ids::RunId;
use refloat_check::OfferedChange;
use refloat_runbook::RiskLevel;
use refloat_view::Recommendation;

#[derive(Default)]
pub(super) struct Agreed {
    /// The recoveries of the order that have not begun.
    recoveries: Vec<Terms>,
    /// The runs that the person has started.
    runs: Vec<RunId>,
}

/// A recovery as it was offered. With other params or another loss, it is a new offer.
#[derive(PartialEq)]
struct Terms {
    runbook: String,
    params: IndexMap<String, String>,
    loses: Option<String>,
}

impl From<&Recommendation> for Terms {
    fn from(recommendation: &Recommendation) -> Self {
        Self {
            runbook: recommendation.runbook.clone(),
            params: recommendation.params.clone(),
            loses: recommendation.loses.clone(),
        }
    }
}

impl Agreed {
    /// Whether a recovery may be agreed with others: it loses nothing, or asks by itself.
    pub fn may_cover(look: &Look, at: usize) -> bool {
        let fit = look.diagnosis.fits.get(at);
        fit.is_some_and(|fit| fit.proposed.loses.is_none() || fit.recovery.book.risk.value == RiskLevel::Destructive)
    }

    pub fn add(&mut self, look: &Look, positions: &[usize]) {
        self.recoveries.extend(positions.iter().filter_map(|at| look.view.recommended.get(*at)).map(Terms::from));
    }

    pub fn has_started(&mut self, run: RunId) {
        self.runs.push(run);
    }

    pub fn forget_recoveries(&mut self) {
        self.recoveries.clear();
    }

    /// Whether an offer needs no question. The duty of a destructive run has its own, unless it only lifts a pause.
    pub fn covers(&self, look: &Look, offer: &OfferedChange) -> bool {
        match offer {
            OfferedChange::Recovery(at) => look
                .view
                .recommended
                .get(*at)
                .is_some_and(|recommendation| self.recoveries.contains(&recommendation.into())),
            OfferedChange::Duty { run, hosts } => {
                let mut duties = look.view.duties.iter().filter(|duty| duty.run == *run && hosts.contains(&duty.host));
                let asks = duties.any(|duty| !is_hook(&duty.step));
                let mut own = look.past.owing.iter().filter(|owing| self.runs.contains(owing.run()));
                asks && own.any(|owing| owing.run().as_str() == run && owing.state.header().risk == "destructive")
            }
        }
    }

    /// The same, and uses the agreement to a recovery up.
    pub fn take(&mut self, look: &Look, offer: &OfferedChange) -> bool {
        let covers = self.covers(look, offer);
        if let OfferedChange::Recovery(at) = offer {
            self.recoveries.retain(|recovery| look.view.recommended.get(*at).is_none_or(|one| *recovery != one.into()));
        }
        covers
    }
}
