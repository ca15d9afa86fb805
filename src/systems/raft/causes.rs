//! The findings that every product with Raft has.

use super::given_up::FencesOutput;
use super::waiting::{self, ElectionClock};
use super::{ProductNames, RaftServer, RaftServers, agreement, compare, copies, fenced, those};
use crate::cause::Cause;
use crate::cause::common::CommonEvidence;
use crate::checks::is_own_fault;
use crate::findings::{Evidence, Findings};
use crate::peer_comparison;
use crate::raft::evidence::{DisagreementEvidence, GeneralEvidence, RaftEvidence, WaitEvidence, WayOn};
use crate::trouble::{self, FailedReply, ServerTrouble};
use refloat_quorum::{Advice, HostSet, ProcessState, ServerRole, ServingState};

/// Collects the findings of a survey. A product adds its own first; each cause of the advice that is then still unexplained
/// on a host gets a general finding.
pub struct RaftFindings<'a, D> {
    pub product: &'static ProductNames,
    pub servers: &'a RaftServers<D>,
    pub advice: &'a Advice,
    /// Whether another service keeps the data, so that no runbook can replace it.
    pub stores_elsewhere: bool,
    found: Findings,
    /// The hosts that are cut off on purpose, for a fence.
    blocked: HostSet,
    explained: Vec<(Cause, HostSet)>,
    /// Whether a recovery has split these servers.
    were_one: bool,
}

impl<'a, D> RaftFindings<'a, D> {
    /// `found` has the findings that the advice has got as concerns.
    pub fn new(
        product: &'static ProductNames,
        servers: &'a RaftServers<D>,
        advice: &'a Advice,
        found: Findings,
    ) -> Self {
        let mut causes = Self {
            product,
            servers,
            advice,
            stores_elsewhere: false,
            found,
            blocked: HostSet::new(),
            explained: Vec::new(),
            were_one: !advice.are.stale.is_empty() || servers.gaps.links_leaders,
        };
        causes.of_mute_servers();
        causes
    }

    pub fn add(&mut self, hosts: impl AsRef<[String]>, evidence: impl Evidence + 'static) {
        self.found.add(hosts, evidence);
    }

    /// Says to keep the servers away that a recovery has given up. Between them and the others, a block is no fault.
    pub fn keep_away(&mut self, fences: &FencesOutput) {
        fences.warn(&mut self.found);
        let due = &fences.due;
        self.were_one |= !due.is_empty();
        if self.advice.cause(Cause::PARTITION).overlaps(due) {
            self.add_for_rest(CommonEvidence::StillBlocked { due: due.clone() });
        }
        self.add(self.unexplained(Cause::PARTITION).intersection(&fences.fenced), CommonEvidence::Unblock);
        self.blocked = self.found.hosts(Cause::PARTITION);
        if fences.has_two_sides(self.advice) {
            self.add_for_rest(RaftEvidence::OldSideLeads { due: due.clone() });
        }
    }

    pub fn add_detail(&mut self, detail: impl Evidence + 'static) {
        self.found.add_detail(detail);
    }

    /// Notes that a cause of the advice follows from another finding on these hosts.
    pub fn explain(&mut self, cause: Cause, hosts: &HostSet) {
        self.explained.push((cause, hosts.clone()));
    }

    /// The hosts for which the advice has a cause, and no finding says more.
    pub fn unexplained(&self, cause: Cause) -> HostSet {
        let mut open = self.advice.cause(cause).without(&self.found.hosts(cause));
        for other in cause.explained_by() {
            open = open.without(self.advice.cause(*other)).without(&self.found.hosts(*other));
        }
        self.explained.iter().filter(|(own, _)| *own == cause).fold(open, |open, (_, hosts)| open.without(hosts))
    }

    /// Adds a finding for the hosts on which its cause is unexplained.
    pub fn add_for_rest(&mut self, evidence: impl Evidence + 'static) {
        self.add(self.unexplained(evidence.cause()), evidence);
    }

    /// Tells a failure of refloat's own side of TLS from a server that does not answer. `places` name its settings.
    pub fn of_own_faults(&mut self, places: &'static str) {
        let error = |server: &RaftServer<D>| server.profile.trouble.request.clone().filter(|why| is_own_fault(why));
        let unasked = those(self.servers, |server| error(server).is_some());
        let unasked = unasked.intersection(&self.unexplained(Cause::NO_ANSWER));
        if let Some(error) = self.servers.named(unasked.first()).and_then(error) {
            self.explain(Cause::NO_ANSWER, &unasked);
            self.add(unasked, RaftEvidence::OwnRequestFails { error, places });
        }
    }

    /// Adds the advice to wait for a leader, with its end. Past that end, the hosts do not serve.
    pub fn add_election(&mut self, hosts: &HostSet, evidence: impl Evidence + 'static) {
        if hosts.is_empty() {
            return;
        }
        let product = self.product;
        let limit = waiting::limit(self.servers);
        match ElectionClock::of(self.servers, hosts) {
            ElectionClock::Overdue { seconds } if self.advice.leads => {
                self.explain(Cause::ELECTION, hosts);
                return self.add(hosts, WaitEvidence::DoesNotFollow { product, seconds });
            }
            ElectionClock::Overdue { seconds } => {
                self.explain(Cause::ELECTION, hosts);
                return self.add(hosts, WaitEvidence::NoLeader { product, seconds, limit });
            }
            ElectionClock::Running { seconds_left } => self.add_detail(WaitEvidence::ElectionEnds { seconds_left }),
            ElectionClock::Unknown => self.add_detail(WaitEvidence::Untimed { limit }),
        }
        self.add(hosts, evidence);
    }

    pub fn finish(mut self) -> Findings {
        let leaders = self.advice.cause(Cause::TWO_LEADERS);
        if let Some(sides) = agreement::unrelated(self.servers, leaders)
            && !self.were_one
        {
            // all other findings take these servers for one cluster
            let mut found = Findings::default();
            found.add(leaders, DisagreementEvidence::Unrelated { sides });
            return found;
        }
        self.of_waits();
        self.of_hangs();
        self.of_blocked_links();
        self.of_silent_hosts();
        self.of_other_members();
        self.of_crashes();
        copies::add(&mut self);
        if self.advice.lacks_copies {
            fenced::add(&mut self);
        }
        self.of_advice();
        self.quote_sick_servers();
        self.ways_on();
        self.found
    }

    fn of_waits(&mut self) {
        let Self { servers, advice, .. } = *self;
        let evidence =
            if advice.are.with_leader.is_empty() { GeneralEvidence::Election } else { GeneralEvidence::FewFollow };
        self.add_election(&self.unexplained(Cause::ELECTION), evidence);
        let Some(leader) = servers.named(advice.leader.as_ref()) else { return };
        let waiting = self.unexplained(Cause::CATCHING_UP).union(&self.found.hosts(Cause::CATCHING_UP));
        for server in servers.iter().filter(|server| server.is_in(&waiting) && server.name != leader.name) {
            self.add_detail(waiting::vote(server, leader, waiting::limit(servers)));
        }
    }

    /// Blames a disk or the leader only where a reading shows that it hangs.
    fn of_hangs(&mut self) {
        let Self { product, servers, advice, .. } = *self;
        let hung = self.unexplained(Cause::REQUESTS_HANG);
        let blocked = those(servers, |server| server.has_obstacle(Cause::REQUESTS_HANG)).intersection(&hung);
        let others = advice.are.working.intersection(&advice.are.voters).without(&blocked).without(&advice.are.leaders);
        // a leader also hangs while it waits for its followers
        let leader = advice.leader.clone().filter(|leader| hung.contains(leader) && others.len() >= advice.majority);
        if !blocked.is_empty() {
            self.add_detail(WaitEvidence::DiskHangs { blocked });
        }
        if let Some(leader) = leader {
            self.add_detail(WaitEvidence::StopLeader { product, leader });
        }
    }

    /// Raft goes on over a link that only one side can open, and what a follower must pass on to the leader does not.
    fn of_blocked_links(&mut self) {
        let Self { servers, advice, .. } = *self;
        let working = || servers.iter().filter(|server| server.is_in(&advice.are.working));
        for server in working().filter(|server| !server.is_in(&advice.are.partitioned)) {
            let is_shut = |at: &&String| server.ports.silent.contains(at) || server.ports.refused.contains(at);
            for other in working().filter(|other| other.name != server.name) {
                if let Some(at) = other.address.as_ref().filter(is_shut) {
                    self.found.remark(format!("{} does not reach {} at {at}.", server.name, other.name));
                }
            }
        }
    }

    /// Tells a start, an overload and an error from silence.
    fn of_mute_servers(&mut self) {
        let Self { product, servers, advice, .. } = *self;
        let mute = servers.iter().filter(|server| server.is_in(advice.cause(Cause::NO_ANSWER)));
        for server in mute.clone() {
            if let Some(loading) = server.profile.trouble.loading.clone() {
                self.add([server.name.clone()], RaftEvidence::Starting { product, loading });
                self.add_detail(RaftEvidence::WaitForStart);
            }
        }
        let replying = |reply| {
            let fits = |trouble: &ServerTrouble| trouble.loading.is_none() && trouble.reply == Some(reply);
            mute.clone().filter(|server| fits(&server.profile.trouble)).map(|server| &server.name).collect::<HostSet>()
        };
        self.add(replying(FailedReply::Overload), RaftEvidence::Overloaded { product });
        self.add(replying(FailedReply::Error), RaftEvidence::ErrorReply { product });
    }

    fn of_silent_hosts(&mut self) {
        let Self { product, servers, advice: Advice { are, leads, .. }, .. } = *self;
        let silent = servers.iter().filter(|server| server.is_in(&are.silent));
        // the reason of each server that could not try its port; `None` for one that got an answer
        let tries = |host: &RaftServer<D>| -> Vec<Option<&str>> {
            let at = host.address.clone().unwrap_or_default();
            let asked =
                servers.iter().filter(|server| server.ports.not_down.contains(&at) || server.ports.open.contains(&at));
            asked.map(|server| server.untried(&at)).collect()
        };
        let answering = those(servers, |server| server.is_in(&are.alive) && tries(server).contains(&None));
        let untried = are.alive.without(&answering);
        if !answering.is_empty() {
            let in_pods = servers.iter().any(|server| server.pod.pod_state.is_some());
            self.add(self.advice.cause(Cause::SILENT), RaftEvidence::SilentButAnswers { product, answering, in_pods });
        } else if !untried.is_empty() {
            self.add_for_rest(RaftEvidence::SilentAndUntried);
        } else if *leads && !are.silent.without(&are.members).is_empty() {
            self.add_for_rest(RaftEvidence::SilentFormerMember);
        }
        if let Some(why) = silent.clone().filter(|server| server.is_in(&untried)).flat_map(tries).flatten().next() {
            self.add_detail(RaftEvidence::PortUntried { product, untried, why: why.to_owned() });
        }
        for (host, why) in silent.filter_map(|server| Some((server.name.clone(), server.pod.no_node.clone()?))) {
            self.add_detail(RaftEvidence::NoNode { host, why });
        }
        self.add(
            those(servers, |server| server.pod.is_stopped() && server.is_in(&are.silent)),
            RaftEvidence::PodStopped,
        );
    }

    fn of_other_members(&mut self) {
        let Self { servers, advice, .. } = *self;
        let gone = gone(advice);
        // a server that was made anew accounts for one
        let lacks_voters = advice.gone.iter().filter(|member| member.voter).count()
            > servers.names().without(&advice.are.members).len();
        match servers.first().and_then(|server| server.pod.scale_up.clone()) {
            Some(command) => self.add(gone.only_if(lacks_voters), RaftEvidence::ScaledDown { command }),
            None if gone.len() > servers.gaps.left_out.len() => {
                self.add(gone.only_if(lacks_voters && advice.are.with_leader.is_empty()), RaftEvidence::Unasked);
            }
            None => {}
        }
        if let Some(reason) = servers.gaps.refusal() {
            self.add(&servers.gaps.left_out, RaftEvidence::LeftOut { reason });
        }
        if let Some(shortfall) = servers.gaps.missing.clone() {
            self.add([shortfall.host.clone()], RaftEvidence::Missing { shortfall });
        }
    }

    fn of_crashes(&mut self) {
        let Self { product, servers, .. } = *self;
        self.add(those(servers, |server| server.fails_on_data), RaftEvidence::FailsOnData { product });
        self.add(self.lacking_memory(), RaftEvidence::OutOfMemory { product });
        let crashed = self.advice.cause(Cause::CRASH);
        for server in servers.iter().filter(|server| server.is_in(crashed)) {
            if !server.broken_files.is_empty() {
                let alike = those(servers, |other| other.broken_files == server.broken_files).intersection(crashed);
                self.add(alike, RaftEvidence::BrokenFile { product, files: server.broken_files.clone() });
            }
            if let Some(usual) = self.usual_version(server) {
                let own = server.profile.version.clone().unwrap_or_default();
                self.add_detail(RaftEvidence::OtherVersion { host: server.name.clone(), own, usual });
            }
        }
        let values = servers.unequal_expectations();
        self.add(
            values.iter().map(|(host, _)| host).collect::<HostSet>(),
            RaftEvidence::UnequalExpectations { product, values },
        );
    }

    /// The version of the servers that have not crashed, if this one has another.
    fn usual_version(&self, server: &RaftServer<D>) -> Option<String> {
        let is_sound = |other: &&RaftServer<D>| other.role != ServerRole::Outsider && !other.has_obstacle(Cause::CRASH);
        server.profile.other_version(self.servers.iter().filter(is_sound).map(|other| &other.profile))
    }

    fn lacking_memory(&self) -> HostSet {
        those(self.servers, |server| server.profile.trouble.lacks_memory).intersection(self.advice.cause(Cause::CRASH))
    }

    fn of_advice(&mut self) {
        let Self { product, advice, .. } = *self;
        let unread = advice.table.iter().find(|row| advice.cause(Cause::UNREAD).contains(&row.server));
        for server in self.servers.iter().filter(|server| server.is_in(advice.cause(Cause::UNREAD))) {
            if let Some((limit, why)) = server.read_limit().zip(server.disk.error.clone()) {
                self.add([server.name.clone()], GeneralEvidence::ReadingEnded { limit, why });
            }
        }
        // where the program is not found, its folder is a guess
        let guessed = advice.cause(Cause::NOT_INSTALLED).only_if(!advice.cause(Cause::NO_DATA).is_empty());
        if !guessed.is_empty() {
            self.explain(Cause::NO_DATA, advice.cause(Cause::NO_DATA));
        }
        self.add(guessed, GeneralEvidence::FolderGuessed { product });
        let general = [
            GeneralEvidence::TwoLeaders { product },
            GeneralEvidence::NotMounted { product },
            GeneralEvidence::FileAccess { product },
            GeneralEvidence::DiskFull { product },
            GeneralEvidence::CertificateExpired { product },
            GeneralEvidence::Certificate { product },
            GeneralEvidence::Address { product },
            GeneralEvidence::Settings { product },
            GeneralEvidence::Crash { product },
            GeneralEvidence::NotInstalled { product },
            GeneralEvidence::NoAnswer { product },
            GeneralEvidence::RequestsHang,
            GeneralEvidence::Diverged { product },
            GeneralEvidence::NewerData { product },
            GeneralEvidence::NoData { product },
            GeneralEvidence::Silent,
            GeneralEvidence::Partition,
            GeneralEvidence::Interrupted,
            GeneralEvidence::RequestsFail,
            GeneralEvidence::NotAsked,
            GeneralEvidence::RolledBack,
            GeneralEvidence::UnreadNote,
            GeneralEvidence::Unlisted,
            GeneralEvidence::CatchingUp,
            GeneralEvidence::TwoHistories { product, newest: advice.newest.clone().unwrap_or_default() },
            GeneralEvidence::Damaged { product, has_other_copy: advice.newest.is_some() },
            GeneralEvidence::Unread { why: unread.map(|row| row.why.clone()).unwrap_or_default() },
        ];
        for evidence in general {
            self.add_for_rest(evidence);
        }
    }

    fn quote_sick_servers(&mut self) {
        let is_sick = |server: &&RaftServer<D>| {
            matches!(server.state, ProcessState::Running | ProcessState::Hung)
                && server.serves != Some(ServingState::Ok)
                && server.role != ServerRole::Outsider
        };
        let sick: Vec<_> =
            self.servers.iter().filter(is_sick).map(|server| (&server.name, &server.profile.trouble)).collect();
        trouble::quote(&mut self.found, &sick, self.advice.leads);
        let peers = self.servers.iter().filter(|server| compare::is_peer(server));
        let peers: Vec<_> =
            peers.map(|peer| (&peer.name, &peer.profile.traits, peer.serves == Some(ServingState::Ok))).collect();
        peer_comparison::add_details(&mut self.found, &peers);
    }

    /// Says what to do if a repair is not possible.
    fn ways_on(&mut self) {
        let Self { product, servers, advice, stores_elsewhere, .. } = *self;
        self.add_detail(WayOn::EmptyVolume { cause: Cause::NOT_MOUNTED });
        self.add_detail(WayOn::EmptyVolume { cause: Cause::FILE_ACCESS });
        self.add_detail(WayOn::LargerVolume);
        if self.blocked.is_empty() {
            self.add_detail(WayOn::OneSide);
        }
        if 2 * advice.cause(Cause::DIVERGED).len() >= advice.are.with_leader.len() {
            self.add_detail(WayOn::NoMajority);
        }
        let has_sound_copy =
            servers.iter().any(|server| server.is_in(&advice.are.read) && !server.profile.trouble.is_of_data);
        for cause in [Cause::CRASH, Cause::UNREAD] {
            let has_way = self.lacking_memory().union(&those(servers, |server| server.fails_on_data));
            // the data of a server that serves needs no repair
            let serving = those(servers, |server| {
                cause == Cause::UNREAD && (server.serves == Some(ServingState::Ok) || server.read_limit().is_some())
            });
            let open = self.found.hosts(cause).without(&has_way).without(&serving);
            if stores_elsewhere || open.is_empty() {
                continue;
            }
            // advice about data needs evidence about data
            let blames_data = |server: &RaftServer<D>| {
                let ServerTrouble { is_of_data, names_store, .. } = server.profile.trouble;
                (is_of_data || names_store) && self.usual_version(server).is_none()
            };
            self.add_detail(if cause == Cause::CRASH && !those(servers, blames_data).overlaps(&open) {
                WayOn::NoSignOfDamage
            } else if advice.leads {
                WayOn::Rejoin { cause, product }
            } else if !advice.are.read.without(advice.cause(cause)).is_empty() {
                WayOn::Force { cause, product }
            } else if has_sound_copy {
                WayOn::NewHost { cause }
            } else {
                WayOn::Restore { cause, product }
            });
        }
    }
}

/// The addresses of the members that are no host, and do not answer.
pub fn gone(advice: &Advice) -> HostSet {
    advice.gone.iter().map(|member| &member.address).collect()
}
