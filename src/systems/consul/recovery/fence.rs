//! Fences a server that a forced quorum has given up, when it comes back.
//!
//! The duty of that run takes [`ConsulFence`] at once. `consul/fence-returned` first takes [`ConsulReturned`], which
//! finds the run's facts in the survivors' note. [`fence`] has the rules.

use super::{guards, read_settings};
use crate::consul::Consul;
use crate::consul::clients;
use crate::consul::model::{ConsulServer, ConsulServers, PRODUCT, cluster};
use crate::consul::settings::ConsulChecks;
use crate::consul::state::Relations;
use crate::consul::token::TokenUse;
use crate::outputs::LateFenceCommands;
use crate::raft::earlier::EarlierInspection;
use crate::raft::fence::{self, LateFenceOutput};
use crate::raft::force::{self, ForcedOutput};
use crate::raft::refusals::{CannotFence, NeedsItsVote, NotGivenUp};
use crate::raft::{given_up, sequence};
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet};

const CHECKS: ConsulChecks = ConsulChecks::for_uses(&[TokenUse::Raft]);

/// Finds the servers in the note of the last forced quorum.
pub struct ConsulReturned {
    pub lost: HostSet,
}

pub struct ConsulReturnedPlan {
    pub advice: Advice,
    /// The facts of the forced quorum, from its note.
    pub forced: ForcedOutput,
    pub targets: force::ForceTargets,
}

impl Recovery for ConsulReturned {
    type Product = Consul;
    type Answers = ();
    type Plan = ConsulReturnedPlan;

    fn reasons() -> Vec<ListedReason> {
        [NotGivenUp::ALL, &guards::reasons(CHECKS)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ()) {
        let (hosts, mut servers) = read_settings(request, CHECKS).await;
        sequence::read(request, &hosts, &mut servers, Relations::Requests).await;
        given_up::read(&hosts, &mut servers).await;
        (servers, ())
    }

    fn plan(&self, case: &Case<'_, Consul>, (): &(), refusals: &mut Refusals) -> ConsulReturnedPlan {
        guards::check(case, CHECKS, refusals);
        let advice = Advice { lost: self.lost.clone(), ..quorum::advise(&cluster(case.servers)) };
        let (forced, targets) = given_up::recall(case.servers, &self.lost);
        ConsulReturnedPlan { advice, forced, targets }
    }
}

/// Judges the host of the step, as the cluster is now.
pub struct ConsulFence {
    /// All servers that the forced quorum has given up.
    pub lost: HostSet,
}

#[derive(Default)]
pub struct ConsulFenceAnswers {
    raft: fence::FenceAnswers,
    /// Autopilot's reason why the cluster needs the returned server.
    unhealthy: Option<NeedsItsVote>,
}

pub struct ConsulFencePlan {
    pub advice: Advice,
    pub late: LateFenceOutput,
}

impl Recovery for ConsulFence {
    type Product = Consul;
    type Answers = ConsulFenceAnswers;
    type Plan = ConsulFencePlan;

    fn reasons() -> Vec<ListedReason> {
        [NeedsItsVote::ALL, CannotFence::ALL].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ConsulFenceAnswers) {
        let checks = ConsulChecks { canary: false, client_with_data: true, ..ConsulChecks::FOR_READS };
        let (hosts, mut servers) = read_settings(request, checks).await;
        sequence::read(request, &hosts, &mut servers, Relations::Ports).await;
        let none = EarlierInspection::default();
        let earlier = request.earlier.as_ref().unwrap_or(&none);
        let returned = &request.context.subject;
        let raft = fence::read(&hosts, &servers, returned.as_ref(), earlier.newest()).await;
        clients::read_services(&hosts, &mut servers, returned.as_slice()).await;
        // with Raft protocol 2, autopilot knows no health
        let asked =
            earlier.newest().filter(|name| servers.named(Some(name)).is_some_and(|server| server.own.protocol == 3));
        let unhealthy = fence::unhealthy(&hosts, "consul", |address| earlier.was_at(&self.lost, address), asked).await;
        (servers, ConsulFenceAnswers { raft, unhealthy })
    }

    fn plan(&self, case: &Case<'_, Consul>, answers: &ConsulFenceAnswers, refusals: &mut Refusals) -> ConsulFencePlan {
        let Case { servers, earlier, context, .. } = case;
        let (advice, mut late) = fence::judge(&PRODUCT, cluster(servers), &answers.raft, context, earlier, refusals);
        if let Some((survivor, returned)) = servers.named(earlier.newest()).zip(servers.named(context.subject.as_ref()))
        {
            late.name.clone_from(&returned.own.node_name);
            late.commands = commands(survivor, &late);
        }
        if late.due && refusals.is_empty() {
            refusals.extend(answers.unhealthy.clone());
        }
        ConsulFencePlan { advice, late }
    }
}

fn commands(survivor: &ConsulServer, late: &LateFenceOutput) -> LateFenceCommands {
    let env = survivor.env().into_iter().chain(survivor.own.path.as_deref().map(|path| ("PATH", Some(path))));
    LateFenceCommands {
        client: env.map(|(name, value)| format!("{name}={}", value.unwrap_or(""))).chain(["consul".into()]).collect(),
        remove: ["operator", "raft", "remove-peer", "-id", &late.id].map(Into::into).into(),
        forget: vec!["force-leave".into(), late.name.clone()],
    }
}
