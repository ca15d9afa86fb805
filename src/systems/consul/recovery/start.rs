//! Starts stopped servers so that the newest copy wins, for `consul/rejoin-after-leave`. That takes three inspections:
//!
//! 1. [`ConsulAsk`] chooses the servers whose logs only a start can show.
//! 2. [`ConsulAnswer`] reads each of them, while it runs alone.
//! 3. [`ConsulStart`] orders the start of all.

use super::{at_stake, clients, guards, read_settings, safety_copies};
use crate::cause::Cause;
use crate::consul::Consul;
use crate::consul::model::{ConsulServer, ConsulServers, cluster};
use crate::consul::refusals::NoDatacenter;
use crate::consul::settings::ConsulChecks;
use crate::consul::state::{self, Relations};
use crate::raft::earlier::EarlierTargets;
use crate::raft::entries::{self, EntryDifference};
use crate::raft::refusals::NoRoom;
use crate::raft::safety_copy::{self, SafetyCopies};
use crate::raft::{sequence, those};
use crate::recovery::only_with;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::{self as quorum, Advice, CauseCode as _, HostSet, ProcessState, ServerReading};

pub struct ConsulAsk {
    /// The servers to start.
    pub left: HostSet,
}

pub struct ConsulAskPlan {
    /// Its way `ask` has the servers to ask, and those that stop meanwhile.
    pub advice: Advice,
    /// The servers that were off for so long that Consul refuses to start.
    pub too_old: HostSet,
}

impl Recovery for ConsulAsk {
    type Product = Consul;
    type Answers = ();
    type Plan = ConsulAskPlan;

    fn reasons() -> Vec<ListedReason> {
        guards::reasons(ConsulChecks::FOR_WRITES)
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ()) {
        let (hosts, mut servers) = read_settings(request, ConsulChecks::FOR_WRITES).await;
        sequence::read(request, &hosts, &mut servers, Relations::Requests).await;
        (servers, ())
    }

    fn plan(&self, case: &Case<'_, Consul>, (): &(), refusals: &mut Refusals) -> ConsulAskPlan {
        guards::check(case, ConsulChecks::FOR_WRITES, refusals);
        let advice =
            quorum::advise(&quorum::ClusterReading { can_ask: true, ..starting(case.servers, self.left.clone()) });
        // Consul refuses old data lest it meet a newer cluster, and without a leader there is none
        let too_old = those(case.servers, |server| server.is_in(&self.left) && server.reading.too_old);
        ConsulAskPlan { too_old: too_old.only_if(advice.are.with_leader.is_empty()), advice }
    }
}

pub struct ConsulAnswer;

pub struct ConsulAnswerPlan {
    /// The reading of the step's host.
    pub answer: Option<ServerReading>,
}

impl Recovery for ConsulAnswer {
    type Product = Consul;
    /// The refusals of [`as_read_earlier`].
    type Answers = Refusals;
    type Plan = ConsulAnswerPlan;

    fn reasons() -> Vec<ListedReason> {
        NoEarlierReading::ALL.into()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, Refusals) {
        let (mut servers, unread) = as_read_earlier(request);
        state::read_answer(&clients(request, &servers), &mut servers, &request.context).await;
        (servers, unread)
    }

    fn plan(&self, case: &Case<'_, Consul>, unread: &Refusals, refusals: &mut Refusals) -> ConsulAnswerPlan {
        refusals.append(unread);
        ConsulAnswerPlan {
            answer: case.servers.named(case.context.subject.as_ref()).map(|server| server.reading.clone()),
        }
    }
}

pub struct ConsulStart {
    /// The servers to start.
    pub left: HostSet,
    /// The readings of those that were asked.
    pub answers: Vec<ServerReading>,
    pub copy: safety_copy::SafetyCopyParams,
}

#[derive(Default)]
pub struct ConsulStartAnswers {
    sizes: safety_copy::DataSizes,
    /// The refusals of [`as_read_earlier`].
    unread: Refusals,
}

pub struct ConsulStartPlan {
    pub advice: Advice,
    pub targets: ConsulStartTargets,
    /// The refusals that wait until the runbook has started `to_keep_running` again.
    pub hopeless: Refusals,
    pub safety_copies: SafetyCopies,
}

#[derive(Default)]
pub struct ConsulStartTargets {
    /// The newest copy, if it can only be read while it runs and no start can elect it.
    pub to_keep_running: HostSet,
    pub to_back_up: HostSet,
    /// The copies whose writes may be lost, beyond those that the advice names.
    pub given_up: HostSet,
    pub to_stop: HostSet,
    /// The servers that start together.
    pub first: HostSet,
    pub electors: HostSet,
    /// The servers that vote in the end.
    pub returning: HostSet,
    /// The servers that run without a leader, although the leader lists them.
    pub to_readmit: HostSet,
}

impl Recovery for ConsulStart {
    type Product = Consul;
    type Answers = ConsulStartAnswers;
    type Plan = ConsulStartPlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotStartConsul::ALL, NoDatacenter::ALL, &only_with("safety_copy", NoRoom::ALL), NoEarlierReading::ALL]
            .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Consul>) -> (ConsulServers, ConsulStartAnswers) {
        let (mut servers, unread) = as_read_earlier(request);
        let hosts = clients(request, &servers);
        state::read_gossip(&hosts, &mut servers).await;
        let sizes = safety_copy::read(&hosts, &servers, &self.copy, false).await;
        (servers, ConsulStartAnswers { sizes, unread })
    }

    fn plan(&self, case: &Case<'_, Consul>, answers: &ConsulStartAnswers, refusals: &mut Refusals) -> ConsulStartPlan {
        let picked = &case.earlier.targets;
        let now = self.with_answers(case.servers, &picked.paused);
        let advice = quorum::advise(&starting(&now, self.left.union(&picked.paused)));
        let mut targets = ConsulStartTargets::default();
        if let Some(difference) = entries::difference(&now) {
            refusals.add(CannotStartConsul::EntriesDiffer { difference });
        } else {
            let judged = JudgedStart { left: &self.left, picked, before: case.servers, now: &now, advice: &advice };
            judged.check(refusals);
            targets = judged.targets();
        }
        let hopeless = if targets.to_keep_running.is_empty() { Refusals::default() } else { std::mem::take(refusals) };
        refusals.append(&answers.unread);
        let safety_copies = safety_copies(case, &answers.sizes, &self.copy, &targets.to_back_up, &[], refusals);
        ConsulStartPlan { advice, targets, hopeless, safety_copies }
    }
}

impl ConsulStart {
    /// The servers as they are after the asking.
    fn with_answers(&self, servers: &ConsulServers, paused: &HostSet) -> ConsulServers {
        let mut now = servers.clone();
        for ConsulServer { reading, .. } in &mut now.all {
            *reading = self.answers.iter().find(|answer| answer.name == reading.name).unwrap_or(reading).clone();
            reading.state = if paused.contains(&reading.name) { ProcessState::Stopped } else { reading.state };
        }
        now
    }
}

/// A start, with the advice on it.
struct JudgedStart<'a> {
    left: &'a HostSet,
    /// The targets of [`ConsulAsk`].
    picked: &'a EarlierTargets,
    /// The servers before and after the asking.
    before: &'a ConsulServers,
    now: &'a ConsulServers,
    advice: &'a Advice,
}

impl JudgedStart<'_> {
    fn in_state(&self, state: ProcessState) -> HostSet {
        those(self.now, |server| server.reading.state == state)
    }

    /// The servers that Raft has at another address.
    fn misplaced(&self) -> HostSet {
        self.left.intersection(&self.advice.readdress.hosts)
    }

    /// Whether a majority of the voters may run afterwards. Copies that are still unknown may do.
    fn may_elect(&self) -> bool {
        let Advice { are, start, majority, .. } = self.advice;
        let may_do =
            !are.unknown.is_empty() && start.hosts.union(&self.in_state(ProcessState::Running)).len() >= *majority;
        !are.electors.is_empty() || !self.misplaced().is_empty() || may_do
    }

    /// Whether the others could elect a leader whose configuration has none of these servers. Raft would then ignore
    /// them, or they would form a second cluster.
    fn are_strays(&self) -> bool {
        let Advice { are, start, .. } = self.advice;
        let needs_no_start = are.with_leader.is_empty() && start.hosts.is_empty() && self.may_elect();
        needs_no_start && self.left.intersection(&are.members).is_empty()
    }

    /// Whether a stopped server that is not named must start too. An election without it would overrule its entries, or
    /// lack its vote.
    fn is_missed(&self, server: &ConsulServer) -> bool {
        let Advice { are, start, .. } = self.advice;
        let could_start = server.reading.state == ProcessState::Stopped && server.is_in(&are.operable);
        let matters = server.is_in(&start.gives_up) || !self.may_elect() && server.own.store.is_some();
        !server.is_in(self.left) && could_start && matters
    }

    fn check(&self, refusals: &mut Refusals) {
        let Advice { are, start, join, .. } = self.advice;
        let such = |holds: &dyn Fn(&ConsulServer) -> bool| those(self.before, holds);
        let named = such(&|server| server.is_in(self.left));
        let is_led = !are.with_leader.is_empty();
        refusals
            .on(such(&|server| server.own.datacenter.is_none()).intersection(&are.with_leader), NoDatacenter::NotTold);
        let without_log = such(&|server| server.own.store.is_none()).without(&self.picked.to_ask);
        refusals.on(named.intersection(&without_log), CannotStartConsul::NoData);
        let placed = are.with_leader.union(&start.hosts).union(&join.hosts);
        refusals.on(named.intersection(&are.read).without(&placed).only_if(is_led), CannotStartConsul::NeedsRepair);
        let has_two_histories = !self.advice.cause(Cause::TWO_HISTORIES).is_empty();
        refusals.when(self.are_strays() || has_two_histories, CannotStartConsul::NoMembers);
        refusals.on(such(&|server| self.is_missed(server)).only_if(!is_led), CannotStartConsul::AnotherIsStopped);
        refusals.when(!is_led && !self.may_elect(), CannotStartConsul::TooFew);
    }

    fn targets(&self) -> ConsulStartTargets {
        let Self { left, picked: EarlierTargets { paused, to_ask, .. }, before, advice, .. } = *self;
        let Advice { are, start, join, readdress, newest, .. } = advice;
        let overruled =
            left.intersection(&join.backup.union(&are.unknown.intersection(&self.in_state(ProcessState::Stopped))));
        let given_up = at_stake(before, advice).intersection(left).union(&readdress.loses);
        // consul/failed-server-rejoin adds those without data
        let others = are.empty.union(&are.ahead).without(&start.first);
        let returning = left.union(&start.later).union(paused).without(&others);
        ConsulStartTargets {
            to_keep_running: to_ask.union(paused).intersection(newest.as_slice()).only_if(!self.may_elect()),
            to_back_up: start.backup.union(&readdress.backup).union(&overruled),
            given_up: given_up.without(&start.loses.union(&are.silent)),
            to_stop: start.stop.clone(),
            first: start.first.union(&self.misplaced()),
            electors: are.electors.without(&are.silent),
            to_readmit: those(before, |server| server.is_in(&returning) && is_passed_over(server, before)),
            returning,
        }
    }
}

/// The servers as the earlier inspection has read them, and a refusal for each that it has not.
fn as_read_earlier(
    InspectionRequest { hosts, earlier, .. }: &InspectionRequest<'_, Consul>,
) -> (ConsulServers, Refusals) {
    let mut servers = ConsulServers::default();
    let mut unread = Refusals::default();
    for (host, _) in hosts {
        let server = earlier.as_ref().and_then(|earlier| earlier.each.get(host.name)).cloned();
        unread.of_host(host.name, server.is_none().then_some(NoEarlierReading::Earlier));
        servers.all.push(server.unwrap_or_default());
    }
    (servers, unread)
}

/// The cluster for a start of these servers. Only the next start tells whether the reason of a crash is gone.
fn starting(servers: &ConsulServers, only: HostSet) -> quorum::ClusterReading {
    let mut cluster = quorum::ClusterReading { only: Some(only), ..cluster(servers) };
    for reading in &mut cluster.servers {
        reading.obstacle.take_if(|code| code == Cause::CRASH.code());
    }
    cluster
}

/// Whether a server waits in vain for a leader that knows it. After another server has had its ID, the leader goes on
/// sending its entries there, and may give it a vote for the answers. A join helps only if gossip lacks it.
fn is_passed_over(server: &ConsulServer, all: &[ConsulServer]) -> bool {
    let Some(id) = server.reading.id.as_deref() else { return false };
    let knows_it = |other: &ConsulServer| {
        let roster = other.own.roster.as_ref();
        let has_joined = roster.is_some_and(|roster| roster.is_alive(server));
        other.log.servers.iter().any(|member| member.id == id && (!member.voter || has_joined))
            || roster.is_some_and(|roster| roster.has_twice(id))
    };
    let waits = server.reading.state == ProcessState::Running && server.reading.leader.is_none();
    waits && all.iter().filter(|other| other.reading.leader.is_some()).any(knows_it)
}

reasons! {
    /// A start would give no leader, or the wrong one.
    pub enum CannotStartConsul {
        /// The logs differ in an entry.
        EntriesDiffer { difference: EntryDifference } as DataLoss => "{difference}";
        /// A server has no data.
        NoData as WrongTarget =>
            "a server has no data: see consul/add-servers if it is new, else consul/failed-server-rejoin";
        /// A server needs a repair, or may have writes that the cluster lacks.
        NeedsRepair as DataLoss =>
            "a server needs a repair, may have writes that the cluster lacks, or could lead a second one: see \
             `refloat diagnose`";
        /// The other servers no longer count these.
        NoMembers as DataLoss =>
            "the remaining servers have no leader and no longer count these, whose data may be from before a \
             recovery: start the servers that they count, or see consul/quorum-loss";
        /// Another stopped server has data, and is not named.
        AnotherIsStopped as DataLoss =>
            "there is no leader, and another server with data is stopped: name it in `left` too";
        /// Too few servers would run to elect a leader.
        TooFew as Failure =>
            "even with these, too few servers run to elect a leader: bring more of them back, or see \
             consul/quorum-loss";
    }
}

reasons! {
    /// The step lacks its input.
    pub enum NoEarlierReading {
        /// No earlier inspection has read a server.
        Earlier as WrongUse => "no earlier inspection has read it";
    }
}
