//! Starts stopped servers so that the newest copy wins, for `nomad/start`.
//!
//! [`NomadAsk`] chooses the servers whose logs only a start can show. The runbook starts each of them alone, and
//! [`NomadStart`] then orders the start from the readings of the first way and their answers.

use super::{clients, guards, has_copy, in_state, read_for_change, safety_copies};
use crate::cause::Cause;
use crate::host::InspectedHost;
use crate::nomad::Nomad;
use crate::nomad::inputs::NomadVars;
use crate::nomad::model::{NomadRegion, NomadServer, NomadServers, cluster};
use crate::nomad::settings::LogsToRead;
use crate::raft::earlier::EarlierInspection;
use crate::raft::refusals::NoRoom;
use crate::raft::safety_copy::{self, DataSizes, SafetyCopies, SafetyCopyParams};
use crate::raft::those;
use crate::recovery::{Case, Recovery, only_with};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, HostSet, LogReading, ProcessState};

pub struct NomadAsk {
    /// The servers to start.
    pub named: HostSet,
}

pub struct NomadAskPlan {
    pub advice: Advice,
    /// The servers that start alone, to tell their last entry.
    pub to_ask: HostSet,
    /// The servers that stop meanwhile.
    pub paused: HostSet,
    /// The running servers, if none knows a leader.
    pub leaderless: HostSet,
}

impl Recovery for NomadAsk {
    type Product = Nomad;
    type Answers = ();
    type Plan = NomadAskPlan;

    fn reasons() -> Vec<ListedReason> {
        [guards::join_reasons(), guards::reasons()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, ()) {
        (read_for_change(request, LogsToRead::All).await.1, ())
    }

    fn plan(&self, case: &Case<'_, Nomad>, (): &(), refusals: &mut Refusals) -> NomadAskPlan {
        let advice = quorum::advise(&cluster(case.servers));
        guards::check(case, &advice, refusals);
        guards::can_join(case.servers, &self.named, &advice, refusals);
        let to_ask = self.named.intersection(&advice.ask.hosts);
        NomadAskPlan {
            paused: advice.ask.stop.only_if(!to_ask.is_empty()),
            leaderless: in_state(case.servers, ProcessState::Running).only_if(advice.are.with_leader.is_empty()),
            to_ask,
            advice,
        }
    }
}

pub struct NomadStart {
    /// The servers to start.
    pub named: HostSet,
    /// The name and the log of each server that was started alone.
    pub answers: Vec<(String, LogReading)>,
    pub copy: SafetyCopyParams,
}

pub struct NomadStartPlan {
    pub advice: Advice,
    /// The leader, or else a server that will elect one.
    pub guide: Option<String>,
    pub to_stop: HostSet,
    /// The newest copy, if it can only be read while it runs and no start can elect it.
    pub to_keep_running: HostSet,
    /// The servers that start together.
    pub first: HostSet,
    /// The servers that start once there is a leader.
    pub later: HostSet,
    /// The servers to start that Raft no longer has.
    pub removed: HostSet,
    /// The servers that must vote in the end.
    pub awaited: HostSet,
    pub to_back_up: HostSet,
    pub safety_copies: SafetyCopies,
    /// Whether there is no leader in reach, and a member is silent.
    pub may_split: bool,
}

impl Recovery for NomadStart {
    type Product = Nomad;
    type Answers = DataSizes;
    type Plan = NomadStartPlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotStartNomad::ALL, &only_with("safety_copy", NoRoom::ALL)].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, DataSizes) {
        let none = EarlierInspection::default();
        let earlier = request.earlier.as_ref().unwrap_or(&none);
        let servers =
            NomadServers::new(request.hosts.iter().map(|(host, vars)| self.as_asked(host, vars, earlier)).collect());
        let sizes = safety_copy::read(&clients(request, &servers), &servers, &self.copy, false).await;
        (NomadRegion { name: None, servers }, sizes)
    }

    fn plan(&self, case: &Case<'_, Nomad>, sizes: &DataSizes, refusals: &mut Refusals) -> NomadStartPlan {
        let servers = case.servers;
        let paused = &case.earlier.targets.paused;
        let only = Some(self.named.union(paused));
        let advice = quorum::advise(&quorum::ClusterReading { only, can_ask: false, ..cluster(servers) });
        let Advice { are, start, join, .. } = &advice;
        let stopped = self.named.intersection(&in_state(servers, ProcessState::Stopped)).without(paused);
        let asked = case.earlier.targets.to_ask.union(paused);
        let to_keep_running = asked.intersection(advice.newest.as_slice()).only_if(!may_elect(&advice));
        if to_keep_running.is_empty() {
            self.check(servers, &stopped, &advice, refusals);
        }

        let removed = stopped.intersection(&join.hosts);
        let untouched = self.named.without(&stopped.union(&start.stop).union(paused));
        let to_back_up = start.backup.union(&removed);
        NomadStartPlan {
            guide: guide(servers, &advice),
            to_stop: start.stop.clone(),
            to_keep_running,
            first: start.first.clone(),
            later: start.later.clone(),
            awaited: untouched.union(&start.hosts).union(&removed),
            removed,
            safety_copies: safety_copies(case, sizes, &self.copy, &to_back_up, &[], refusals),
            to_back_up,
            may_split: are.with_leader.is_empty() && are.silent.overlaps(&are.members),
            advice,
        }
    }
}

impl NomadStart {
    /// A server as the way `ask` has left it.
    fn as_asked(&self, host: &InspectedHost<'_>, vars: &NomadVars, earlier: &EarlierInspection) -> NomadServer {
        let mut server = NomadServer::on(host, vars.pod.clone());
        if let Some(before) = earlier.each.get(host.name) {
            server.reading = before.reading.clone();
            server.data_dir.clone_from(&before.data_dir);
        }
        if server.is_in(&earlier.targets.paused) {
            server.reading.state = ProcessState::Stopped;
        }
        trust_start(&mut server, &self.named);
        if let Some((_, log)) = self.answers.iter().find(|(asked, _)| asked == host.name) {
            server.reading.log = log.clone();
        }
        server
    }

    /// Refuses a start that would give no leader, or the wrong one.
    fn check(&self, servers: &[NomadServer], stopped: &HostSet, advice: &Advice, refusals: &mut Refusals) {
        let Self { named, answers, .. } = self;
        let Advice { are, start, join, .. } = advice;
        refusals.on(named.without(&those(servers, has_copy)), CannotStartNomad::NoData);
        let newer = advice.cause(Cause::TWO_HISTORIES).union(&named.intersection(&are.ahead));
        refusals.on(newer, CannotStartNomad::NewerData);
        refusals.when(!may_elect(advice) && answers.is_empty(), CannotStartNomad::TooFew);
        refusals.when(named.intersection(&join.hosts).len() > 1, CannotStartNomad::Strays);
        if refusals.is_empty() && (answers.is_empty() || start.hosts.is_empty()) {
            let startable = start.hosts.union(&join.hosts.without(&join.loses));
            refusals.on(stopped.without(&startable), CannotStartNomad::NoMember);
        }
    }
}

fn may_elect(Advice { are, .. }: &Advice) -> bool {
    !are.electors.union(&are.with_leader).union(&are.unknown).union(&are.alive).is_empty()
}

fn guide(servers: &[NomadServer], Advice { are, start, newest, .. }: &Advice) -> Option<String> {
    let running = in_state(servers, ProcessState::Running).intersection(&those(servers, has_copy));
    let guides = running.without(&are.partitioned.union(&start.stop)).union(&are.with_leader).union(&start.first);
    guides.iter().min_by_key(|name| (!are.with_leader.contains(name), newest.as_ref() != Some(name))).cloned()
}

/// Lets a named server start again: only that tells whether the reason of its crash is gone.
pub(in crate::nomad) fn trust_start(server: &mut NomadServer, named: &[String]) {
    if server.is_in(named) && (server.has_obstacle(Cause::CRASH) || server.has_obstacle(Cause::CERTIFICATE_EXPIRED)) {
        server.reading.obstacle = None;
    }
}

reasons! {
    /// A start would give no leader, or the wrong one.
    pub enum CannotStartNomad {
        /// A server has no usable data.
        NoData as WrongTarget => "it has no usable data; nomad/rejoin adds it when there is a leader";
        /// A server may have writes that the others lack.
        NewerData as DataLoss =>
            "it may have writes that the others lack, and these would be overwritten; see `refloat diagnose`";
        /// Too few voters have their data and their address.
        TooFew as Failure =>
            "too few voters have their data and their address; bring more back, or use nomad/quorum-loss";
        /// Several servers outside Raft could elect their own leader.
        Strays as SplitBrain =>
            "several of them are not in Raft, and could elect a leader of their own; use nomad/rejoin";
        /// Raft does not have a server at its address.
        NoMember as WrongTarget =>
            "it is not in Raft at its address; leave it out, and see `refloat diagnose` afterwards";
    }
}
