//! The recoveries that a survey proposes. The guards of its own run judge each, so none is recommended that they refuse.

use indexmap::IndexMap;
use serde::Serialize;

use super::findings::Findings;
use super::refusal::{RecoveryVerdict, RefusalReason, Refusals};
use crate::cause::common::CommonEvidence;
use refloat_quorum::{HostSet, QuorumHealth};

/// A way with the params that its runbook would get.
pub struct SurveyProposal<W, P> {
    /// Its key in the output `ways`.
    name: &'static str,
    runbook: &'static str,
    pub way: W,
    pub params: P,
    /// The servers of the run, unless these are all.
    pub servers: Option<HostSet>,
    is_needed: bool,
    is_last_resort: bool,
}

impl<W, P> SurveyProposal<W, P> {
    pub fn new(name: &'static str, runbook: &'static str, way: W, params: P) -> Self {
        Self { name, runbook, way, params, servers: None, is_needed: false, is_last_resort: false }
    }

    pub fn when(self, is_needed: bool) -> Self {
        Self { is_needed, ..self }
    }

    pub fn among(self, servers: Option<HostSet>) -> Self {
        Self { servers, ..self }
    }

    /// Marks a way that gives data up. It is not recommended in place of a milder one that needs a repair.
    pub fn last_resort(self) -> Self {
        Self { is_last_resort: true, ..self }
    }
}

/// The output `ways`, by the name of each proposal.
pub type JudgedProposals = IndexMap<&'static str, JudgedProposal>;

#[derive(Clone, Debug, Default, Serialize)]
pub struct JudgedProposal {
    pub recommended: bool,
    /// `None` if the cluster does not need this way now.
    pub verdict: Option<RecoveryVerdict>,
    pub refusal: Refusals,
    /// The reason why it never applies here.
    pub left_out: Refusals,
}

/// Judges proposals, which are in the order of their harm. If the first one needs a repair, that is a finding.
pub fn judge<W, P>(
    proposals: &[SurveyProposal<W, P>],
    health: QuorumHealth,
    reachable: &HostSet,
    found: &mut Findings,
    guards: impl Fn(&SurveyProposal<W, P>) -> Refusals,
) -> JudgedProposals {
    let mut ways = JudgedProposals::new();
    for proposal in proposals {
        let refusal = guards(proposal).that(|reason| !reason.lacks_login());
        let is_needed = proposal.is_needed && matches!(health, QuorumHealth::Degraded | QuorumHealth::Outage);
        let has_advice = ways.values().any(|way| way.recommended);
        let awaits_repair = ways.values().any(|way| way.verdict == Some(RecoveryVerdict::NeedsRepair));
        let judged = match refusal.verdict(reachable) {
            verdict @ RecoveryVerdict::NeverApplies => JudgedProposal {
                recommended: false,
                verdict: Some(verdict),
                left_out: refusal.that(RefusalReason::rules_out),
                refusal,
            },
            _ if !is_needed => JudgedProposal::default(),
            verdict => {
                let recommended = verdict == RecoveryVerdict::Fits && !(proposal.is_last_resort && awaits_repair);
                JudgedProposal { recommended, verdict: Some(verdict), refusal, left_out: Refusals::default() }
            }
        };
        // a milder way may be the repair
        if is_needed && !has_advice && !judged.refusal.is_empty() {
            let hosts = Some(judged.refusal.hosts()).filter(|hosts| !hosts.is_empty());
            found.add(
                hosts.as_ref().unwrap_or(reachable),
                CommonEvidence::Refused { runbook: proposal.runbook, refusals: judged.refusal.clone() },
            );
        }
        ways.insert(proposal.name, judged);
    }
    ways
}

/// The output `needless` of a way that is refused before its outage can be judged. A healthy cluster has none.
pub fn unjudged(health: QuorumHealth, refusals: &Refusals) -> Refusals {
    refusals.that(|_| health == QuorumHealth::Healthy)
}
