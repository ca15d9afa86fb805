//! Gets the advice, and sorts the members into the groups that the survey and all recoveries share. Pure.

use super::causes::EtcdEvidence;
use super::inputs::EtcdParams;
use super::model::{EtcdServer, EtcdServers, PRODUCT, those};
use super::state::anchor;
use super::{Etcd, given_up};
use crate::cause::Cause;
use crate::checks::ServiceChecks;
use crate::findings::Findings;
use crate::raft::kept;
use crate::recovery::Case;
use refloat_quorum::{
    self as quorum, Advice, ClusterReading, HostSet, MovedVotes, ProcessState, RankedCopies, RebuildInput,
};

pub struct EtcdCluster<'a> {
    pub servers: &'a EtcdServers,
    pub params: &'a EtcdParams,
    /// The input of the advice.
    pub reading: ClusterReading,
    pub advice: Advice,
    pub copies: RankedCopies,
    /// The hosts of this cluster that were read.
    pub known: HostSet,
    /// The members that serve.
    pub led: HostSet,
    /// The voters that have their data.
    pub holders: HostSet,
    /// The learners that have their data.
    pub learners: HostSet,
    /// The members that have their data, and a new address.
    pub moved: HostSet,
    /// The hosts whose disk and network let them take part.
    pub able: HostSet,
    /// The members that a start brings back.
    pub returning: HostSet,
    /// The member through which refloat works.
    pub guide: Option<String>,
}

impl<'a> EtcdCluster<'a> {
    pub fn of(&Case { servers, params, .. }: &Case<'a, Etcd>) -> Self {
        let all = &servers.all;
        let known = those(all, EtcdServer::is_known);
        let led = those(all, EtcdServer::serves);
        let reading = reading(servers, params);
        let advice = quorum::advise(&reading);
        let listed = all.iter().filter_map(|server| Some((server.reading.name.clone(), server.own.entry.clone()?.id)));
        let with_database = those(all, |server| server.own.disk.db != Some(false));
        let input = RebuildInput { listed: listed.collect(), with_database, left_out: params.lost.clone() };
        let copies = quorum::copies(&reading, &input);

        let Advice { are, start, join, readdress, newest, .. } = &advice;
        let able = known
            .without(advice.cause(Cause::FILE_ACCESS))
            .without(&those(all, |server| server.condition.full))
            .without(&are.partitioned)
            .without(advice.cause(Cause::ADDRESS));
        let learners = copies.intact.intersection(&those(all, EtcdServer::is_learner));
        let moved = copies.intact.intersection(&those(all, |server| server.moved));
        let holders = copies.intact.without(&learners);
        let electors = are.electors.union(&start.first);
        let running = those(all, |server| server.reading.state == ProcessState::Running);
        let placed = join.hosts.union(&readdress.hosts).union(&running);
        let returning = able.intersection(&start.hosts.union(&moved.intersection(&placed)));
        let ranks = [&led.intersection(&holders), &electors, &holders, &holders.without(&moved), &HostSet::of(newest)];
        let guide = known.iter().rev().max_by_key(|name| ranks.map(|rank| rank.contains(name))).cloned();
        Self { servers, params, reading, advice, copies, known, led, holders, learners, moved, able, returning, guide }
    }

    pub fn named(&self, names: &[String]) -> Vec<&'a EtcdServer> {
        self.servers.all.iter().filter(|server| server.is_in(names)).collect()
    }

    pub fn among(&self, names: &[String], holds: impl Fn(&EtcdServer) -> bool) -> HostSet {
        those(&self.servers.all, holds).intersection(names)
    }

    /// The member with the newest copy.
    pub fn newest(&self) -> Option<&'a EtcdServer> {
        self.named(self.advice.newest.as_slice()).pop()
    }

    /// The guide if it is one of these hosts, or else the first of them.
    pub fn guide_among(&self, hosts: &HostSet) -> Option<String> {
        self.guide.clone().filter(|name| hosts.contains(name)).or(hosts.first().cloned())
    }

    /// Whether there is a leader, or a start gives one.
    pub fn elects(&self) -> bool {
        let Advice { leads, are, start, readdress, .. } = &self.advice;
        *leads || !are.electors.union(&start.hosts).union(&readdress.hosts).is_empty()
    }

    /// The copies that were removed and do not know it, unless their logs are shown to end before that.
    /// `--force-new-cluster` appends its removals within the old term, where the others may have writes.
    pub fn dropped(&self) -> HostSet {
        let removals = self.newest().map(|server| &server.own.disk.removed);
        let removal = |id: &String| Some(removals?.get(id)?.index);
        self.among(&self.copies.broken, |server| {
            let own = server.members().iter().find(|own| server.own.disk.member.as_ref() == Some(&own.id));
            let first = server.members().iter().filter_map(|member| removal(&member.id)).min();
            server.is_copy() && own.is_some_and(|own| removal(&own.id).is_none() || first <= server.own.disk.index)
        })
    }

    /// The members that want another login. Without a leader, etcd cannot check one.
    pub fn locked(&self) -> HostSet {
        let lacks_login = |server: &EtcdServer| {
            let has_users = server.live.closed || server.own.disk.auth == Some(true);
            has_users && self.params.password.is_none() && server.own.client.cert_user.as_deref() != Some("root")
        };
        self.among(&self.copies.intact, |server| server.live.denied || !server.live.works && lacks_login(server))
    }
}

fn reading(servers: &EtcdServers, params: &EtcdParams) -> ClusterReading {
    let all = &servers.all;
    let mut reading = servers.shared().cluster(&PRODUCT);
    reading.moved_votes = MovedVotes::WithUnmoved;
    let chosen = anchor(all, params).filter(|server| server.is_in(&params.history) || server.live.works);
    reading.history = chosen.map(|server| server.reading.name.clone());
    reading.alarm = alarm(all).map(Into::into);
    reading.concerns.insert(Cause::NOT_ASKED.into(), uncompared(all));
    reading.concerns.extend(client_troubles(servers).concerns());
    reading
}

fn alarm(all: &[EtcdServer]) -> Option<&'static str> {
    if all.iter().any(EtcdServer::is_over_quota) {
        return Some("The database has reached its quota, so etcd takes no writes.");
    }
    all.iter().any(|server| server.has_alarm("CORRUPT")).then_some("An alarm keeps etcd from taking writes.")
}

/// The members whose data may differ unnoticed: no voter tells its alarms without a login, or their hash is missing.
fn uncompared(all: &[EtcdServer]) -> HostSet {
    let voters = all.iter().filter(|server| server.serves() && !server.is_learner());
    let are_closed = voters.map(|server| server.live.closed).min() == Some(true);
    those(all, |server| are_closed && server.live.closed || server.reading.marks.contains_key("hashed"))
}

pub(super) fn checked(servers: &EtcdServers) -> ServiceChecks {
    let all = &servers.all;
    ServiceChecks::of([("writes", false), ("elections", all.iter().any(|server| server.signs.shows_log()))])
        .with("reads", Cause::REQUESTS_FAIL, all.iter().map(|server| (&server.reading.name, &server.read)))
        .by_password()
        .besides([
            ("the files of the data", all.iter().all(|server| server.has_read_log || !server.live.works)),
            ("the note of the last recovery", given_up::unread(all).is_none()),
            kept::checked(&servers.shared()),
        ])
}

/// The troubles of clients while a leader works. They block no way.
pub(super) fn client_troubles(servers: &EtcdServers) -> Findings {
    let shared = servers.shared();
    let mut found = shared.stability();
    checked(servers).findings(&mut found);
    kept::findings(&PRODUCT, &shared, &mut found);
    let served: Vec<_> = servers.all.iter().map(|server| server.client_tls.clone()).collect();
    for server in &servers.all {
        if let Some(why) = server.client_tls.fault(&served) {
            found.add([server.reading.name.clone()], EtcdEvidence::ClientsRefuse { why });
        }
    }
    found
}
