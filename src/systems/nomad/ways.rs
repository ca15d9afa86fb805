//! The hosts and the refusals of each way.

use super::model::{NomadParams, NomadServer, NomadServers, NomadTargets, NomadWay};
use super::survey::in_place;
use crate::cause::Cause;
use crate::nomad::outputs::{NomadMoreOutputs, NomadRejoinOutputs, NomadRemoveOutputs};
use crate::nomad::refusals::{
    CannotAddNomad, CannotChangeNomad, CannotJoinNomad, CannotRejoinNomad, CannotRemoveNomad, CannotRestartNomad,
    CannotRestoreNomad, CannotRunNomad, CannotStartNomad, NoNomadLeader, NomadPartition, UnfitNomadToken,
    UnplacedNomad, UnsupportedNomad,
};
use crate::raft::{seed, those};
use crate::refusal::{RefusalReason, Refusals};
use refloat_facts::volume::Volume;
use refloat_quorum::{Advice, HostSet, LogKind, ProcessState, RaftMember, ServerRole};

/// The first reason why a server could not run.
fn cannot_run(it: &NomadServer) -> Option<CannotRunNomad> {
    let Volume { unmounted, denied, broken_link, writable, .. } = &it.volume;
    let faults = [
        (it.state == ProcessState::Silent, CannotRunNomad::Silent),
        (it.own.other_region.is_some(), CannotRunNomad::OtherRegion),
        (!it.own.is_server && it.settings_error.is_some(), CannotRunNomad::SettingsUnread),
        (!it.own.is_server || !it.has_service, CannotRunNomad::NoService),
        (unmounted.is_some(), CannotRunNomad::NotMounted),
        (it.full, CannotRunNomad::DiskFull),
        (denied.is_some() || broken_link.is_some() || *writable == Some(false), CannotRunNomad::FileAccess),
    ];
    faults.into_iter().find_map(|(holds, reason)| holds.then_some(reason))
}

/// The first reason why a survivor would not start with peers.json.
fn cannot_read_peers(it: &NomadServer) -> Option<CannotRestartNomad> {
    let faults = [
        // a stopped one may only have a flag that is worked out when it starts
        (it.running && it.settings_error.is_some(), CannotRestartNomad::SettingsUnread),
        (!has_copy(it) && it.log.floor.is_none() || it.id.is_none(), CannotRestartNomad::NoData),
        (it.own.lacks_peers_info, CannotRestartNomad::NoPeersInfo),
    ];
    faults.into_iter().find_map(|(holds, reason)| holds.then_some(reason))
}

fn has_copy(NomadServer { reading: it, .. }: &NomadServer) -> bool {
    it.state != ProcessState::Silent
        && it.role != ServerRole::Outsider
        && !matches!(it.log.state, Some(LogKind::Empty | LogKind::Damaged))
}

pub(super) struct Plan<'a> {
    pub all: &'a NomadServers,
    pub params: &'a NomadParams,
    pub advice: &'a Advice,
    pub targets: NomadTargets,
    pub refuse: Refusals,
}

impl Plan<'_> {
    /// Refuses each of these servers that could not run, or else has this fault.
    fn check<R: RefusalReason>(&mut self, hosts: &[String], fault: impl Fn(&NomadServer) -> Option<R>) {
        for it in self.all.iter().filter(|it| it.is_in(hosts)) {
            match cannot_run(it) {
                None => self.refuse.of_host(&it.name, fault(it)),
                first => self.refuse.of_host(&it.name, first),
            }
        }
    }

    fn check_address(&mut self, hosts: &[String]) {
        let unplaced = those(self.all, |it| it.own_rpc_address.is_none() && cannot_run(it).is_none());
        self.refuse.on(unplaced.intersection(hosts), UnplacedNomad::NoAddress);
    }

    fn in_state(&self, state: ProcessState) -> HostSet {
        those(self.all, |it| it.reading.state == state && it.reading.role != ServerRole::Outsider)
    }

    /// The entries of these servers. Raft knows a server by its ID, whatever its address is now.
    fn entries(&self, hosts: &[String]) -> Vec<RaftMember> {
        let Advice { members, are, .. } = self.advice;
        let by_id = |it: &NomadServer| members.iter().find(|entry| it.reading.id.as_ref() == Some(&entry.id));
        let entry =
            |it: &NomadServer| by_id(it).or(members.iter().find(|entry| entry.address == it.rpc_address)).cloned();
        self.all.iter().filter(|it| it.is_in(hosts) && it.is_in(&are.members)).filter_map(entry).collect()
    }

    /// Refuses a change of servers that no service runs, or that could not be proved with this token.
    pub fn can_change(&mut self, hosts: &[String], with_token: bool) {
        let Self { all, params, advice: Advice { are, newest, .. }, .. } = *self;
        for it in all.iter().filter(|it| it.is_in(hosts)) {
            if it.own.launch.container.is_some() {
                self.refuse.of_host(&it.name, Some(UnsupportedNomad::Container));
            } else {
                self.refuse
                    .of_host(&it.name, it.own.in_charge.clone().map(|other| CannotChangeNomad::NoService { other }));
            }
            self.refuse.of_host(
                &it.name,
                it.own.id_error.clone().filter(|_| it.running).map(|why| CannotChangeNomad::IdUnknown { why }),
            );
        }
        let has_data = |it: &NomadServer| has_copy(it) || it.is_in(newest.as_slice());
        let knowing = those(all, |it| has_data(it) && it.own.knows_token == Some(true));
        // without a leader nobody can log in, so such a recovery may begin without a token
        match (&params.token, are.with_leader.is_empty()) {
            _ if !with_token || !all.iter().any(|it| has_data(it) && it.own.acls) => {}
            (None, is_down) => self.refuse.when(!is_down, UnfitNomadToken::Missing),
            (_, true) => self.refuse.when(knowing.is_empty(), UnfitNomadToken::Unknown),
            _ => self.refuse.on(HostSet::of(newest).without(&knowing), UnfitNomadToken::NoManagement),
        }
    }

    fn can_start(&mut self) {
        let Self { all, params: NomadParams { named, .. }, advice, .. } = *self;
        self.check(named, |it| (it.has_peers_json != Some(false)).then_some(CannotJoinNomad::PeersFile));
        let may_be_empty = |it: &NomadServer| !has_copy(it) || it.has_data.is_none() && all.len() > 1;
        self.refuse
            .on(those(all, |it| it.is_in(named) && it.own.bootstraps && may_be_empty(it)), CannotJoinNomad::Bootstraps);
        self.refuse.on(named.intersection(&advice.are.partitioned), NomadPartition::Cut);
    }

    /// Refuses unless Nomad can be stopped on these servers, and the survivors will read peers.json.
    pub fn reads_peers(&mut self, survivors: HostSet, to_stop: &HostSet) {
        self.check(&survivors, cannot_read_peers);
        self.refuse.on(to_stop.intersection(&self.in_state(ProcessState::Hung)), CannotRestartNomad::NoAnswer);
        self.targets.awaited = survivors;
    }

    /// Plans a way that gives no server up, and returns its output `more`.
    pub fn mild(&mut self, way: NomadWay, paused: &[String]) -> Option<NomadMoreOutputs> {
        let Self { params: NomadParams { named, .. }, advice: Advice { are, ask, newest, readdress, .. }, .. } = *self;
        let has_leader =
            !are.with_leader.is_empty() && self.advice.cause(Cause::TWO_LEADERS).is_empty() && newest.is_some();
        self.refuse.when(
            !has_leader && !matches!(way, NomadWay::Ask | NomadWay::Start | NomadWay::Readdress),
            NoNomadLeader::NotOne,
        );
        if matches!(way, NomadWay::Ask | NomadWay::Add | NomadWay::Rejoin) {
            self.can_start();
        }
        match way {
            NomadWay::Start => return Some(self.start(paused)),
            NomadWay::Rejoin => return Some(self.rejoin()),
            NomadWay::Remove => return Some(self.remove()),
            NomadWay::Add => {
                self.refuse.on(
                    named.without(&are.with_leader).without(&are.empty.without(&are.members)),
                    CannotAddNomad::IsKnown,
                );
            }
            NomadWay::Ask => {
                self.targets.to_ask = named.intersection(&ask.hosts);
                self.targets.paused = if self.targets.to_ask.is_empty() { HostSet::new() } else { ask.stop.clone() };
                self.targets.restore.leaderless =
                    if are.with_leader.is_empty() { self.in_state(ProcessState::Running) } else { HostSet::new() };
            }
            NomadWay::Readdress => {
                let moved = HostSet::of(newest);
                self.reads_peers(moved.clone(), &moved);
                self.check_address(&moved);
                self.targets.force.to_back_up = moved.union(&readdress.backup);
            }
            _ => self.targets.awaited.clone_from(&are.with_leader),
        }
        None
    }

    fn start(&mut self, paused: &[String]) -> NomadMoreOutputs {
        let Self {
            params: NomadParams { named, answers, .. }, advice: Advice { are, start, join, newest, .. }, ..
        } = *self;
        let stopped = named.intersection(&self.in_state(ProcessState::Stopped)).without(paused);
        let copies = those(self.all, has_copy);
        self.refuse.on(named.without(&copies), CannotStartNomad::NoData);
        self.refuse.on(
            self.advice.cause(Cause::TWO_HISTORIES).union(&named.intersection(&are.ahead)),
            CannotStartNomad::NewerData,
        );
        self.refuse.when(
            are.electors.union(&are.with_leader).union(&are.unknown).union(&are.alive).is_empty() && answers.is_empty(),
            CannotStartNomad::TooFew,
        );
        self.refuse.when(named.intersection(&join.hosts).len() > 1, CannotStartNomad::Strays);
        if self.refuse.is_empty() && (answers.is_empty() || start.hosts.is_empty()) {
            self.refuse
                .on(stopped.without(&start.hosts.union(&join.hosts.without(&join.loses))), CannotStartNomad::NoMember);
        }
        let running =
            self.in_state(ProcessState::Running).intersection(&copies).without(&are.partitioned.union(&start.stop));
        let to = &mut self.targets;
        let guides = running.union(&are.with_leader).union(&start.first);
        // the leader, else a server that will elect one
        to.guide = guides.iter().cloned().min_by_key(|it| (!are.with_leader.contains(it), newest.as_ref() != Some(it)));
        to.to_stop = start.stop.clone();
        to.first = start.first.clone();
        to.later = start.later.clone();
        to.removed = stopped.intersection(&join.hosts);
        to.force.to_back_up = start.backup.union(&to.removed);
        to.awaited = named.without(&stopped.union(&start.stop).union(paused)).union(&start.hosts).union(&to.removed);
        NomadMoreOutputs::Start { may_split: are.with_leader.is_empty() && are.silent.overlaps(&are.members) }
    }

    fn rejoin(&mut self) -> NomadMoreOutputs {
        let Self { all, params: NomadParams { named, force, .. }, advice: Advice { are, start, join, .. }, .. } = *self;
        // only Nomad itself finds some damage
        let failing = those(all, |it| force.discard_data && has_copy(it) && it.is_in(self.advice.cause(Cause::CRASH)));
        let useless =
            named.intersection(&are.damaged.union(&are.ahead).union(&failing).union(&self.advice.replace.hosts));
        self.refuse.on(those(all, |it| it.is_in(&useless) && !force.discard_data), CannotRejoinNomad::UselessData);
        let emptied = self.entries(
            &named.intersection(&useless.union(&are.empty.intersection(&self.in_state(ProcessState::Stopped)))),
        );
        // an unknown copy may also overrule the leader
        let leader = self.advice.leader.clone().filter(|_| !named.intersection(&are.unknown).is_empty());
        self.targets.force.to_back_up = start.backup.union(&join.backup).intersection(&named.union(leader.as_slice()));
        self.targets.given_up = named.intersection(&useless.union(&start.loses).union(&join.loses));
        self.targets.to_stop = useless;
        // Nomad soon removes the entry of a server with a new ID, and that of a leader with a new address
        let mut live = 0;
        let mut down = Vec::new();
        let running = self.in_state(ProcessState::Running).union(&self.in_state(ProcessState::Hung));
        for RaftMember { id, address, .. } in self.advice.members.iter().filter(|it| it.voter) {
            let own = those(all, |it| it.reading.id.as_ref() == Some(id));
            let there = those(all, |it| it.rpc_address == *address);
            let replacing = there
                .without(&own)
                .intersection(&running)
                .union(&own.intersection(&are.leaders.intersection(&are.moved)));
            let is_down = own.intersection(&are.with_leader).is_empty() && there.intersection(&are.alive).is_empty();
            down.extend((replacing.is_empty() && is_down).then(|| id.clone()));
            live += usize::from(replacing.is_empty() && !is_down);
        }
        let down = if live > down.len() { Vec::new() } else { down };
        NomadMoreOutputs::Rejoin(NomadRejoinOutputs {
            outside: named.without(&in_place(all, self.advice)),
            emptied,
            in_the_way: down,
        })
    }

    fn remove(&mut self) -> NomadMoreOutputs {
        let Self { all, params: NomadParams { named, force, .. }, advice: Advice { are, members, newest, .. }, .. } =
            *self;
        self.refuse.when(named.is_empty() && force.unlisted.is_empty(), CannotRemoveNomad::Unnamed);
        self.refuse.on(
            those(all, |it| !it.is_in(&are.silent) && force.unlisted.contains(&it.rpc_address)),
            CannotRemoveNomad::IsListed,
        );
        let leaves = |it: &RaftMember| force.unlisted.contains(&it.address) || self.entries(named).contains(it);
        let (entries, staying): (Vec<_>, Vec<_>) = members.iter().cloned().partition(leaves);
        self.targets.to_stop = named.without(&are.silent);
        self.targets.awaited = HostSet::of(newest);
        let not_down = self.targets.to_stop.without(&self.in_state(ProcessState::Stopped));
        NomadMoreOutputs::Remove(NomadRemoveOutputs {
            entries,
            voters: staying.iter().filter(|it| it.voter).count(),
            not_down,
        })
    }

    /// Refuses unless a restore is the last way and can succeed. Returns the servers with data.
    pub fn restore(&mut self) -> HostSet {
        let Self { all, params, advice: Advice { are, .. }, .. } = *self;
        let own = all.iter().filter(|it| !it.is_in(&are.outsiders) && !it.is_in(&are.silent));
        let with_data = those(all, |it| has_copy(it) || it.is_in(&are.damaged));
        self.targets.awaited = own.clone().map(|it| it.reading.name.clone()).collect();
        let is_led = params.beside_leader && !are.with_leader.is_empty();
        self.targets.restore = seed::RestoreTargets::emptying(self.targets.awaited.clone(), is_led);
        self.targets.restore.leaderless = self.targets.restore.leaderless.without(&self.in_state(ProcessState::Hung));
        self.refuse.on(&are.silent, CannotRestoreNomad::Silent);
        self.refuse.on(self.advice.cause(Cause::UNLISTED), CannotRestoreNomad::Unlisted);
        if !params.force.discard_data {
            self.refuse.on(&are.with_leader, CannotRestoreNomad::HasLeader);
            self.refuse.on(with_data.without(&are.with_leader), CannotRestoreNomad::HasData);
        }
        let is_sick = |it: &NomadServer| it.expired.is_some() || it.reading.unfenceable;
        let awaited = self.targets.awaited.clone();
        self.check(&awaited, |it| is_sick(it).then_some(CannotRestoreNomad::NeedsRepair));
        self.check_address(&awaited);
        self.refuse.on(&are.partitioned, NomadPartition::Cut);
        let expects: Vec<&str> = own.filter_map(|it| it.own.config.expect.as_deref()).filter(|n| *n != "0").collect();
        let elects = (expects.len().clamp(1, 2)..=expects.len()).any(|n| expects.iter().all(|it| it.parse() == Ok(n)));
        self.refuse.when(!elects, CannotRestoreNomad::NoElection);
        with_data
    }
}
