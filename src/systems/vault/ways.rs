//! The guards and the hosts of each recovery.

use super::model::{PRODUCT, VaultParams, VaultTargets};
use super::server::{VaultServer, VaultServers, cluster};
use super::state::{is_alive, is_open};
use crate::address::place;
use crate::cause::Cause;
use crate::raft::earlier::EarlierInspection;
use crate::raft::force::LastEntry;
use crate::raft::{compare, fence, force, restart, seed, those};
use crate::refusal::{RefusalReason, Refusals};
use crate::system::InspectionContext;
use crate::vault::outputs::VaultOutputs;
use crate::vault::refusals::{
    CannotForceVault, CannotGiveUpVault, CannotRejoinVault, CannotRemoveVault, CannotRestartVault, CannotRestoreVault,
    CannotUnsealVault, UnsupportedVault, VaultDataOutOfReach, VaultNeedsNoJoin, VaultNeedsNoMove, VaultSealMigrates,
    VaultWouldLead,
};
use refloat_base::address::HostPort;
use refloat_quorum::{Advice, HostSet, RaftMember, ServerRole, ServingState};

/// Whether it is a member with its data, at its address.
pub fn is_in_place(it: &VaultServer, Advice { are, members, .. }: &Advice) -> bool {
    let is_listed =
        members.iter().any(|member| it.node_id.as_ref() == Some(&member.id) && it.rpc_address == member.address);
    is_listed && it.is_in(&are.read) && !it.is_in(&are.stale) && !it.reading.too_old
}

pub struct Plan<'a> {
    pub servers: &'a VaultServers,
    pub params: &'a VaultParams,
    pub advice: &'a Advice,
    pub found: VaultOutputs,
    pub targets: VaultTargets,
    pub refusals: Refusals,
}

impl Plan<'_> {
    fn refuse(&mut self, among: &[String], holds: impl Fn(&VaultServer) -> bool, why: impl RefusalReason) {
        self.refusals.on(those(self.servers, |it| it.is_in(among) && holds(it)), why);
    }

    /// Refuses with the trouble of each of these servers.
    fn explain<R: RefusalReason>(
        &mut self,
        among: &[String],
        trouble: impl Fn(&VaultServer) -> Option<&String>,
        reason: fn(String) -> R,
    ) {
        for it in self.servers.iter().filter(|it| it.is_in(among)) {
            self.refusals.of_host(&it.name, trouble(it).cloned().map(reason));
        }
    }

    pub fn supported(&mut self, needs_raft: bool) {
        let up = &self.targets.up.clone();
        let owner = self.servers.iter().find_map(|it| it.own.foreign).unwrap_or_default();
        self.refuse(up, |it| it.own.foreign.is_some(), UnsupportedVault::Foreign { owner });
        let is_other = |kind: &String| kind != "raft" && needs_raft;
        self.refuse(up, |it| it.own.storage.iter().any(is_other), UnsupportedVault::OtherStorage);
        self.refuse(up, |it| it.own.seal_status.migration == Some(true), VaultSealMigrates::Seal);
    }

    /// Refuses unless these servers would start again and take keys.
    fn restart(&mut self, waking: &HostSet) {
        self.targets.waking = waking.clone();
        let up = &waking.intersection(&self.targets.up);
        self.refuse(up, |it| it.own.manager.is_none(), CannotRestartVault::NoService);
        self.explain(up, |it| it.volume.unmounted.as_ref(), |path| CannotRestartVault::NotMounted { path });
        self.explain(
            up,
            |it| it.own.unusable.as_ref().or(it.own.seal_trouble.as_ref()),
            |trouble| CannotRestartVault::WouldFail { trouble },
        );
        self.explain(
            up,
            |it| it.own.settings_trouble.as_ref(),
            |trouble| CannotRestartVault::SettingsUnread { trouble },
        );
        self.explain(up, |it| it.own.refusal.as_ref(), |trouble| CannotRestartVault::ApiRefuses { trouble });
    }

    /// Refuses unless these servers can start without data, and get into Raft.
    fn begin_empty(&mut self, names: &[String]) {
        self.refusals.append(&compare::refusals(self.servers.iter().map(|it| &it.reading), names));
        self.refuse(names, |it| !it.own.config.initializers.is_empty(), VaultWouldLead::Initializes);
    }

    /// Refuses unless the lost servers are down or can be fenced, and the others would start again.
    fn give_up(&mut self) {
        let servers = self.servers;
        let lost = &self.params.force.lost;
        self.refusals.on(
            those(servers, |it| is_alive(it, servers) || it.is_in(&self.advice.are.alive)),
            CannotGiveUpVault::Alive,
        );
        self.explain(lost, |it| it.volume.unmounted.as_ref(), |path| CannotGiveUpVault::NotMounted { path });
        self.refuse(lost, |it| it.running && it.own.manager.is_none(), CannotGiveUpVault::NoService);
        self.restart(&those(servers, |it| !it.is_in(lost)));
    }

    pub fn roll(&mut self, context: &InspectionContext) {
        let only = restart::chosen(&self.params.only, context);
        self.targets.restart = restart::plan(&PRODUCT, self.servers, self.advice, &only, &mut self.refusals);
        self.restart(&self.targets.restart.all());
    }

    pub fn start(&mut self) {
        let servers = self.servers;
        let only = &self.params.only;
        let Advice { are, start, members, majority, .. } = self.advice;
        let closed = those(servers, |it| it.is_up && !it.own.unsealed && (only.is_empty() || it.is_in(only)));
        let waking = those(servers, |it| it.is_in(&start.hosts) && !it.is_in(&are.empty));
        let targets = &mut self.targets;
        // if none must be first, the first of the others tells whether the keys fit
        targets.later = start.later.iter().skip(start.first.is_empty().into()).cloned().collect();
        targets.may_lead =
            those(servers, |it| it.is_in(&waking) || it.own.unsealed).without(&start.stop).without(&are.stale);
        targets.unread = are.members.without(&are.read.union(&are.empty));
        targets.to_stop = start.stop.clone();
        targets.force.to_back_up = start.backup.clone();
        targets.left = closed.without(&waking);
        targets.waking = waking.clone();
        self.found.may_be_led = servers.iter().any(|it| is_alive(it, servers));
        if closed.is_empty() {
            return self.found.needless.add(CannotUnsealVault::NotNeeded);
        }
        // those that were named, or all if nothing else is left
        let left = &if only.is_empty() && !waking.is_empty() { HostSet::new() } else { targets.left.clone() };
        self.refuse(&are.stale, |it| it.own.active, CannotUnsealVault::StaleIsActive);
        self.refusals.on(left.intersection(&are.stale), CannotUnsealVault::Stale);
        self.explain(left, |it| it.own.seal_trouble.as_ref(), |trouble| CannotUnsealVault::Seal { trouble });
        let votes = those(servers, |it| {
            it.is_in(&are.voters) && (it.is_in(&closed) || it.own.unsealed || is_alive(it, servers))
        });
        self.refusals.when(
            are.leaders.is_empty() && !members.is_empty() && votes.len() < *majority,
            CannotUnsealVault::TooFew { majority: *majority },
        );

        self.refusals
            .when(self.refusals.is_empty() && !left.is_empty(), CannotUnsealVault::DoesNotHelp { list: left.clone() });
        let open = those(servers, |it| it.own.unsealed || it.is_in(&waking));
        self.refuse(&waking, |it| open.len() > 1 && it.may_share_without_lock(), CannotUnsealVault::NoLock);
        self.refuse(&waking, |it| it.is_pending() && members.len() != 1, CannotUnsealVault::PeersFile);
    }

    pub fn readdress(&mut self) {
        let way = &self.advice.readdress;
        self.found.needless.extend(way.hosts.is_empty().then_some(VaultNeedsNoMove::NotMoved));
        self.targets.force.to_back_up = way.hosts.union(&way.backup);
        self.restart(&way.hosts);
    }

    pub fn rejoin(&mut self) {
        let servers = self.servers;
        let joining = &self.params.joining;
        let discard = self.params.force.discard_data;
        let advice @ Advice { are, join, replace, .. } = self.advice;
        let sound = those(servers, |it| !discard && it.is_in(joining) && is_in_place(it, advice));
        self.found.needless.when(!sound.is_empty(), VaultNeedsNoJoin::InPlace { sound: sound.clone() });
        let staying = those(servers, |it| it.is_in(&are.working) && !it.is_in(joining) && !it.reading.full);
        // a sealed server answers on its API, but not on its Raft port
        let running = those(servers, |it| it.is_in(&staying) || !it.is_up && is_open(&it.rpc_address, servers));
        let has_quorum = running.intersection(&are.voters).without(&are.partitioned).len() >= advice.majority;
        let is_needed =
            !joining.intersection(&are.leaders.union(&are.working)).is_empty() && sound.len() < joining.len();
        self.targets.contact = are.leaders.without(joining).union(&staying).first().cloned();
        self.targets.may_lead = those(servers, |it| it.own.unsealed && !it.is_in(&are.stale) && !it.is_in(joining));
        let is_led =
            advice.leader.is_some() && are.leaders.intersection(&are.stale).is_empty() && !advice.members.is_empty();
        self.refusals.when(!is_led, CannotRejoinVault::NoLeader);
        self.refusals
            .when(is_led && (self.targets.contact.is_none() || is_needed && !has_quorum), CannotRejoinVault::Quorum);
        self.refuse(joining, |it| it.is_in(&are.partitioned) || it.reading.full, CannotRejoinVault::CutOrFull);
        self.refuse(joining, |it| !it.is_up, CannotRejoinVault::Silent);
        self.refuse(
            &are.ahead.union(&are.unknown).union(&are.outsiders),
            |it| !discard && it.is_in(joining),
            CannotRejoinVault::MayBeNewer,
        );
        let has_twin = |it: &VaultServer| those(servers, |other| other.node_id == it.node_id).len() > 1;
        self.refuse(joining, |it| it.node_id.is_some() && has_twin(it), CannotRejoinVault::SameId);
        self.restart(joining);
        self.begin_empty(joining);
        let strangers = joining.without(&are.members.union(&are.empty));
        self.found.loses = joining.intersection(&join.loses.union(&replace.loses).union(&strangers));
    }

    pub fn remove(&mut self) {
        let ids = &self.params.ids;
        let Advice { are, members, leader, .. } = self.advice;
        let known: Vec<String> = members.iter().map(|it| it.id.clone()).collect();
        let places: HostSet = members.iter().filter(|it| ids.contains(&it.id)).map(|it| it.address.clone()).collect();
        let gone = are.empty.union(&are.damaged).union(&are.silent.without(&are.alive));
        let is_meant = |it: &VaultServer| {
            it.node_id.as_ref().is_some_and(|id| ids.contains(id))
                || it.own.copy.servers.is_empty() && places.contains(&it.rpc_address)
        };
        let mut unfit = Refusals::default();
        unfit.when(ids.is_empty() || ids.iter().any(|id| !known.contains(id)), CannotRemoveVault::UnknownId { known });
        unfit.on(those(self.servers, |it| is_meant(it) && !it.is_in(&gone)), CannotRemoveVault::HasData);
        unfit.when(
            self.servers.iter().any(|it| !places.intersection(&it.own.tried.not_down).is_empty()),
            CannotRemoveVault::Answers,
        );
        self.found.needless = unfit;
        self.targets.waking = are.leaders.intersection(leader.as_slice()).without(&are.stale);
        self.refusals.when(self.targets.waking.is_empty(), CannotRemoveVault::NoLeader);
    }

    pub fn force(&mut self, read: &force::ForceAnswers, run: &str) {
        self.give_up();
        self.explain(
            &self.targets.waking.clone(),
            |it| it.own.copy_error.as_ref(),
            |trouble| CannotForceVault::Unread { trouble },
        );
        let params = &self.params.force;
        let asked = force::ForcedQuorum {
            product: &PRODUCT,
            servers: self.servers,
            advice: self.advice,
            params,
            cluster: None,
            run,
        };
        (self.found.forced, self.targets.force) = asked.judge(read, &mut self.refusals);
        // a leader behind a silent host is only a guess; the refusal says what to repair
        self.found.forced.needed |= self.servers.iter().any(|it| is_alive(it, self.servers));
    }

    /// Goes through the only active server if there is a token, and otherwise empties the servers.
    pub fn restore(&mut self, is_copy: bool) {
        let VaultParams { beside_leader, token, force, .. } = self.params;
        self.refusals.on(&self.advice.are.outsiders, CannotRestoreVault::Outsider);
        let active = those(self.servers, |it| *beside_leader && it.own.active && !it.own.restoring);
        match &active[..] {
            [leader] if token.is_some() && !is_copy && force.lost.is_empty() => {
                let unsealed = those(self.servers, |it| it.own.unsealed);
                self.restart(&unsealed);
                self.targets.force.newest = Some(leader.clone());
                self.targets.restore = seed::RestoreTargets::through(leader, unsealed);
            }
            _ => self.empty(!active.is_empty()),
        }
    }

    fn empty(&mut self, is_led: bool) {
        let are = &self.advice.are;
        let force::ForceParams { lost, discard_data, .. } = &self.params.force;
        let ruined = those(self.servers, |it| it.is_in(&are.damaged) && it.reading.log.floor.is_none());
        let usable = self.targets.up.without(&are.empty.union(&ruined));
        self.refusals.when(!discard_data && is_led, CannotRestoreVault::IsActive);
        self.refusals.when(!discard_data && !is_led && !usable.is_empty(), CannotRestoreVault::HasData { usable });

        self.refusals.on(are.silent.without(lost), CannotRestoreVault::Silent { all: lost.union(&are.silent) });
        self.explain(
            lost,
            |it| it.own.settings_trouble.as_ref().filter(|_| it.has_data != Some(false)),
            |trouble| CannotRestoreVault::OutOfReach { trouble },
        );
        self.give_up();
        self.begin_empty(&self.targets.waking.clone());
        // a kept copy starts on its own host
        let rank = |it: &&VaultServer| (it.own.config.observer, !it.is_in(&self.params.snapshot_host));
        let seed = self.servers.iter().filter(|it| !it.is_in(lost)).min_by_key(rank);
        self.refusals.when(seed.is_none(), CannotRestoreVault::NoServer);
        let seed = seed.map(|it| it.reading.name.clone());
        let VaultTargets { force, waking, up, restore, .. } = &mut self.targets;
        *restore =
            seed::RestoreTargets { restored: waking.clone(), ..seed::RestoreTargets::emptying(up.clone(), is_led) };
        // no copy is kept, so a server that returns may have any later write
        self.found.forced.entries.extend(seed.clone().map(|name| (name, LastEntry { term: Some(0), index: 0 })));
        let port = |it: &VaultServer| {
            place(HostPort::split(&it.own.api_places[0]).host, HostPort::split(&it.rpc_address).port)
        };
        self.found.forced.ports = self.servers.iter().map(|it| (it.reading.name.clone(), port(it))).collect();
        force.newest.clone_from(&seed);
        force.fenceable = lost.intersection(up);
        self.targets.others = waking.without(seed.as_slice());
        self.targets.waking = HostSet::of(&seed);
    }

    pub fn fence(&mut self, read: &fence::FenceAnswers, context: &InspectionContext, earlier: &EarlierInspection) {
        let mut now = cluster(self.servers);
        let back = context.subject.as_slice();
        let old: Vec<RaftMember> = earlier.members.iter().cloned().chain(self.params.restored.members()).collect();
        let is_ours = |member: &RaftMember| {
            old.iter().any(|it| it.id == member.id || it.address == member.address)
                || self.servers.iter().any(|it| !it.is_in(back) && it.rpc_address == member.address)
        };
        let is_lost = |at: &String| earlier.was_at(&self.params.force.lost, at);
        for (reading, it) in now.servers.iter_mut().zip(self.servers.iter()) {
            let is_foreign =
                it.is_in(back) && !it.own.copy.servers.is_empty() && !it.own.copy.servers.iter().any(is_ours);
            reading.role = if is_foreign { ServerRole::Outsider } else { ServerRole::Server };
            // a survivor that the lost servers have taken over may never serve by itself again
            let is_led = it.own.request == Some(ServingState::Ok) && !it.own.follows.iter().any(is_lost);
            reading.leader.take_if(|_| !it.is_in(back) && !is_led);
        }
        (self.found.advice, self.found.late) = fence::judge(&PRODUCT, now, read, context, earlier, &mut self.refusals);
        // it is stopped all the same, since it may unseal itself
        let why = |it: &VaultServer| {
            let is_unread = it.own.settings_trouble.is_some() || it.volume.error.is_some();
            let is_unmounted = it.reading.has_obstacle(Cause::NOT_MOUNTED);
            it.reading.why.clone().filter(|_| is_unmounted).or(it.own.unread.clone().filter(|_| is_unread))
        };
        if let Some(why) = self.servers.iter().find(|it| it.is_in(back)).and_then(why) {
            self.found.late.hidden.add(VaultDataOutOfReach::Data { why });
        }
    }
}
