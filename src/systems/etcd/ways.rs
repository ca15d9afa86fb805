//! The guards and the targets of each recovery.

use super::earlier::{EarlierEtcd, EarlierEtcdMember};
use super::given_up::{self, EtcdNote};
use super::model::{EtcdParams, EtcdServer, EtcdSetup, EtcdTargets, EtcdWay, address, those};
use super::state::WAL_BYTES;
use super::survey::{EtcdCluster, PRODUCT, shared};
use crate::cause::Cause;
use crate::etcd::outputs::{EtcdPlanOutput, KeptEtcdCopy, NewClusterOutput};
use crate::etcd::refusals::{
    CannotChangeEtcd, CannotCompactEtcd, CannotFenceEtcd, CannotForceEtcd, CannotFormEtcd, CannotReplaceEtcd,
    CannotRestoreEtcd, CannotStartEtcd, EtcdDiskFull, EtcdProblem, NoEtcdLogin, UnsupportedEtcd,
};
use crate::proposal;
use crate::raft::safety_copy::fits;
use crate::raft::{compare, fence, restart};
use crate::refusal::{RefusalReason, Refusals};
use crate::system::InspectionContext;
use refloat_facts::LogState;
use refloat_facts::etcd::WalMember;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState, RaftPosition, RankedCopies, ServerRole};

/// The outputs `needless` and `plan`.
#[derive(Default)]
pub(super) struct Outcome {
    pub needless: Refusals,
    pub plan: Option<EtcdPlanOutput>,
}

impl Outcome {
    fn new(plan: Option<EtcdPlanOutput>, needless: Option<impl RefusalReason>) -> Self {
        let mut it = Self { plan, ..Self::default() };
        it.needless.extend(needless);
        it
    }
}

impl From<EtcdPlanOutput> for Outcome {
    fn from(plan: EtcdPlanOutput) -> Self {
        Self { plan: Some(plan), ..Self::default() }
    }
}

/// The value of `MEMBERS` for offline.sh.
fn initial_cluster(fresh: &[&EtcdServer], others: &[&WalMember]) -> String {
    let all = fresh.iter().map(|it| (&it.own.name, &it.own.urls)).chain(others.iter().map(|it| (&it.id, &it.urls)));
    all.map(|(name, urls)| format!("{name}={}", urls.join(","))).collect::<Vec<_>>().join(" ")
}

fn misses(from: &[&EtcdServer], to: &[&EtcdServer]) -> bool {
    from.iter().any(|it| to.iter().any(|other| it.reading.ports.silent.contains(&other.own.address)))
}

impl EtcdCluster<'_> {
    /// Sets the targets of a way, and returns its refusals too. A run and a survey both call this.
    pub fn plan(&mut self, way: EtcdWay, context: &InspectionContext, earlier: &EarlierEtcd) -> (Outcome, Refusals) {
        let mut of_hosts = Refusals::default();
        match way {
            EtcdWay::Fence | EtcdWay::Returned => {}
            EtcdWay::Settings => {
                self.all.iter().for_each(|it| of_hosts.of_host(&it.reading.name, it.own.settings.unknown.clone()));
            }
            EtcdWay::Force | EtcdWay::Restore => {
                of_hosts.extend(self.gaps.refusal());
                self.check_hosts(&self.targets.known, &mut of_hosts);
            }
            EtcdWay::Start | EtcdWay::Restart | EtcdWay::Replace | EtcdWay::Compact => {
                self.check_hosts(&self.params.member, &mut of_hosts);
            }
        }
        let mut refuse = Refusals::default();
        let outcome = match way {
            EtcdWay::Settings => EtcdPlanOutput::Settings { table: crate::etcd::words::overview(self.all) }.into(),
            EtcdWay::Start => self.start(&mut refuse),
            EtcdWay::Restart => self.restart(context, &mut refuse),
            EtcdWay::Replace => self.replace(&mut refuse),
            EtcdWay::Compact => self.compact(&mut refuse),
            EtcdWay::Force => self.force(&context.run, &mut refuse),
            EtcdWay::Restore => self.restore(&context.run, &mut refuse),
            EtcdWay::Returned => {
                let (plan, needless) = given_up::recall(self.all, &self.params.lost, &mut self.targets);
                Outcome { needless, plan: Some(EtcdPlanOutput::NewCluster(Box::new(plan))) }
            }
            EtcdWay::Fence => self.fence(context, earlier, &mut refuse),
        };
        if of_hosts.is_empty() {
            return (outcome, refuse);
        }
        // a host that cannot be worked on makes all other reasons doubtful
        (Outcome { needless: proposal::unjudged(self.advice.state, &of_hosts), ..outcome }, of_hosts)
    }

    /// The guards of every recovery. It may replace the data of `overwritten`.
    pub fn check_hosts(&self, overwritten: &HostSet, refuse: &mut Refusals) {
        refuse.when(self.targets.silent.len() == self.all.len(), CannotChangeEtcd::AllSilent);
        let mut reachable = self.all.iter().filter(|it| it.signs.reachable).peekable();
        if reachable.peek().is_some() && reachable.all(|it| it.own.problem == Some(EtcdProblem::Container)) {
            return refuse.add(UnsupportedEtcd::Containers { all: those(self.all, EtcdServer::is_unmanaged) });
        }
        for it in self.all {
            let host = || it.reading.name.clone();
            let why = || it.reading.why.clone().unwrap_or_default();
            let is_unread = it.own.disk.state == LogState::Unknown && it.condition.copy != LogState::Damaged;
            refuse.extend(
                it.own
                    .problem
                    .clone()
                    .filter(|_| it.is_unmanaged())
                    .map(|why| CannotChangeEtcd::NotManaged { host: host(), why }),
            );
            refuse.when(
                is_unread && it.is_known() && it.is_in(overwritten),
                CannotChangeEtcd::Unread { host: host(), why: why() },
            );
            refuse.when(it.is_barred(), CannotChangeEtcd::Certificate { host: host(), why: why() });
        }
        let entering = overwritten.without(&self.params.lost);
        refuse.append(&compare::refusals(self.all.iter().map(|it| &it.reading), &entering));
        let user = self.params.user.clone();
        refuse.on(self.locked(), NoEtcdLogin::Password { user });
    }

    pub fn start(&mut self, refuse: &mut Refusals) -> Outcome {
        let Self { advice: Advice { start, join, readdress, .. }, targets, copies, able, .. } = &*self;
        let returning = &targets.returning;
        let guide = self.named(targets.guide.as_slice());
        let promoted = self.among(&targets.learners.intersection(able), |_| self.params.promote);
        let is_idle = returning.is_empty() && promoted.is_empty();
        let stopped = self.among(&copies.intact, |it| !it.subject.running);
        refuse.on(&copies.rivals, CannotStartEtcd::TwoHistories);
        refuse.when(!self.elects(), CannotStartEtcd::TooFew);
        refuse.when(is_idle && self.elects() && !stopped.is_empty(), CannotStartEtcd::NeedsRepair);
        let is_astray = |EtcdServer { own: EtcdSetup { listens, urls, address, .. }, live, .. }: &EtcdServer| {
            !listens.contains(urls[0].split_inclusive("//").next().unwrap_or_default())
                || self.all.len() > 1 && (address.starts_with("localhost") || address.starts_with("127."))
                || live.works && !guide.iter().any(|it| it.reading.ports.open.contains(address))
        };
        refuse.on(self.among(&targets.moved.intersection(returning), is_astray), CannotStartEtcd::NotAtItsUrl);
        let awake = self.among(&self.holders.intersection(able), |it| it.reading.state == ProcessState::Running);
        let to = &mut EtcdTargets { moved: targets.moved.intersection(returning), ..targets.clone() };
        to.serving = returning.without(&targets.learners).union(&promoted).union(&awake);
        to.first = start.first.union(&targets.moved.intersection(&readdress.hosts));
        to.to_back_up =
            to.known.intersection(&start.backup.union(&readdress.backup).union(&join.backup.intersection(returning)));
        to.given_up = to.to_back_up.intersection(&join.loses.union(&readdress.loses));
        to.learners = promoted;
        to.to_stop = copies.broken.union(&start.stop);
        self.targets = std::mem::take(to);
        self.require_room_for_backups(refuse);
        Outcome::new(None, (is_idle && stopped.is_empty()).then_some(CannotStartEtcd::NotNeeded))
    }

    fn restart(&mut self, context: &InspectionContext, refuse: &mut Refusals) -> Outcome {
        let only = restart::chosen(&self.params.only, context);
        self.targets.restart = restart::plan(&PRODUCT, &shared(self.all, self.gaps), &self.advice, &only, refuse);
        self.targets.serving = self.targets.restart.all().without(&self.targets.learners);
        Outcome::default()
    }

    pub fn replace(&mut self, refuse: &mut Refusals) -> Outcome {
        let EtcdParams { member, remove, discard_data, .. } = self.params;
        let RankedCopies { broken, foreign, .. } = &self.copies;
        let Advice { are, leads, force, join, replace, newest, .. } = &self.advice;
        let fresh = member.intersection(&self.targets.known);
        let staying = self.led.intersection(&self.holders).without(member);
        let to_stop = fresh.union(broken); // each broken member would keep etcd from adding one
        let ids = |hosts: &HostSet| {
            self.named(hosts).iter().filter_map(|it| Some(it.own.entry.clone()?.id)).collect::<HostSet>()
        };
        let leaving = ids(&to_stop).union(remove);
        let running = ids(&staying).union(&ids(&are.alive));
        let members = self.named(newest.as_slice()).into_iter().flat_map(EtcdServer::members);
        let (old, kept): (Vec<&WalMember>, _) =
            members.partition(|it| leaving.contains(&it.id) || remove.contains(&it.name));
        refuse.on(member.without(&fresh), CannotReplaceEtcd::Silent);
        refuse.when(staying.is_empty(), CannotReplaceEtcd::NoLeader);
        let is_misspelt = |word: &String| !old.iter().any(|it| [&it.id, &it.name].contains(&word));
        refuse.when(remove.iter().any(is_misspelt), CannotReplaceEtcd::NoMember);
        let answers = |it: &WalMember| self.advice.cause(Cause::UNLISTED).contains(&address(&it.urls.join(",")));
        let runs = old.iter().any(|it| running.contains(&it.id) || answers(it));
        refuse.when(runs, CannotReplaceEtcd::StillRuns);
        let stays = |it: &EtcdServer| !member.is_empty() && !old.iter().any(|old| it.own.entry.as_ref() == Some(old));
        refuse.on(self.among(&self.targets.learners, stays), CannotReplaceEtcd::HasLearner);
        refuse.when(
            !member.is_empty() && kept.iter().any(|it| !running.contains(&it.id)),
            CannotReplaceEtcd::AnotherIsAway,
        );
        let new = self.named(&fresh);
        let others = self.named(&staying);
        refuse.when(misses(&new, &others) || misses(&others, &new), CannotReplaceEtcd::Cut);
        let needs =
            WAL_BYTES + 2 * self.named(&self.targets.known).iter().fold(0, |most, it| it.live.db_size.max(most));
        self.require_room(&fresh, needs, false, refuse);
        let usable = self.among(&fresh, |it| !discard_data && (!it.is_in(broken) || *leads && it.is_in(&are.ahead)));
        let unnamed = member.union(remove).is_empty().then_some(CannotReplaceEtcd::Unnamed);
        let dropped = self.dropped();
        let voters = those(self.all, |it| it.reading.role == ServerRole::Server);
        let to = &mut self.targets;
        to.guide = to.guide.take().filter(|it| staying.contains(it)).or(staying.first().cloned());
        to.given_up = fresh
            .intersection(&foreign.union(&force.gives_up).union(&join.loses).union(&replace.loses).union(&dropped));
        to.serving = voters.intersection(&fresh.union(to.guide.as_slice()));
        to.fresh = fresh;
        to.to_stop = to_stop;
        let plan = EtcdPlanOutput::Replace {
            members: initial_cluster(&new, &kept),
            removed: old.into_iter().cloned().collect(),
        };
        Outcome::new(Some(plan), unnamed.or(usable.first().cloned().map(|name| CannotReplaceEtcd::HasData { name })))
    }

    pub fn compact(&mut self, refuse: &mut Refusals) -> Outcome {
        let working = self.led.intersection(&self.copies.intact);
        let is_one = self.copies.foreign.is_empty();
        refuse.when(!self.advice.leads || !is_one, CannotCompactEtcd::NoLeader);
        refuse.on(self.among(&working, |it| it.has_alarm("CORRUPT")), CannotCompactEtcd::Corrupt);
        // defragmenting writes a new file with the pages that are in use
        let needs = |it: &EtcdServer| if it.live.db_used > 0 { it.live.db_used } else { it.live.db_size };
        refuse.on(self.among(&working, |it| it.own.free_bytes <= needs(it)), CannotCompactEtcd::NoRoom);
        self.targets.serving = working.intersection(&self.holders).without(&self.targets.moved);
        self.targets.working = working;
        Outcome::new(None, (!self.all.iter().any(EtcdServer::is_over_quota)).then_some(CannotCompactEtcd::NotNeeded))
    }

    fn require_room(&self, hosts: &[String], bytes: u64, is_optional: bool, refuse: &mut Refusals) {
        for it in self.named(hosts) {
            refuse.of_host(
                &it.reading.name,
                fits(bytes >> 10, it.own.free_bytes >> 10)
                    .err()
                    .map(|lack| EtcdDiskFull::ForData { lack, is_optional }),
            );
        }
    }

    fn require_room_for_backups(&self, refuse: &mut Refusals) {
        for it in self.named(&self.targets.to_back_up).into_iter().filter(|_| self.params.safety_copy == Some(true)) {
            let own = (&it.own.data_dir, it.own.free_bytes);
            let (folder, free) =
                self.params.copy_to.as_ref().map_or(own, |folder| (folder, it.spare_bytes.unwrap_or(0)));
            if let Err(lack) = fits(it.own.disk.size.unwrap_or(0) >> 10, free >> 10) {
                refuse.of_host(&it.reading.name, Some(CannotStartEtcd::NoRoom { folder: folder.clone(), lack }));
            }
        }
    }

    /// Chooses the hosts of a new cluster, and refuses unless they can form one.
    fn new_cluster(&mut self, run: &str, refuse: &mut Refusals) -> NewClusterOutput {
        let names = self.targets.known.without(&self.params.lost);
        let fresh = self.named(&names);
        let Advice { are, .. } = &self.advice;
        refuse.when(names.is_empty(), CannotFormEtcd::NoHost);
        // etcdctl 3.6 cannot restore, but shows some help all the same
        let unable = self.among(&names, |it| it.restore_help.as_ref().is_some_and(|help| !help.contains("--data-dir")));
        refuse.when(!unable.is_empty(), CannotFormEtcd::NoProgram { unable });
        refuse.when(misses(&fresh, &fresh), CannotFormEtcd::Cut { names: names.clone() });
        let twins = |own: &EtcdSetup| {
            fresh.iter().filter(|it| it.own.name == own.name || it.own.address == own.address).count()
        };
        refuse.on(self.among(&names, |it| twins(&it.own) > 1), CannotFormEtcd::Twins);
        refuse.on(&are.alive, CannotFormEtcd::Alive);
        refuse.on(self.advice.cause(Cause::UNLISTED), CannotFormEtcd::Unlisted);
        let is_partial = names.len() + are.outsiders.len() < self.all.len();
        let next = is_partial.then_some("not all hosts are members: `refloat diagnose` says how to add them again");
        let bumps =
            fresh.iter().all(|it| it.restore_help.as_ref().is_some_and(|help| help.contains("--bump-revision")));
        let note = EtcdNote::of(run, &self.named(&self.targets.known), None);
        let keep_away = super::given_up::keep_away(&self.targets.silent, &fresh);
        let to = &mut self.targets;
        to.guide = to.guide.take().filter(|it| names.contains(it)).or(names.first().cloned());
        to.serving = names.clone();
        to.working = names.clone();
        to.fresh = names;
        NewClusterOutput {
            members: initial_cluster(&fresh, &[]),
            bumps,
            next,
            note,
            keep_away,
            ..NewClusterOutput::default()
        }
    }

    pub fn restore(&mut self, run: &str, refuse: &mut Refusals) -> Outcome {
        self.targets.given_up = those(self.all, EtcdServer::is_copy).union(&self.copies.doubtful);
        let newer = Some(self.targets.given_up.clone()).filter(|it| !it.is_empty() && !self.params.discard_data);
        Outcome::new(
            Some(EtcdPlanOutput::NewCluster(Box::new(self.new_cluster(run, refuse)))),
            newer.map(|newer| CannotRestoreEtcd::HasData { newer }),
        )
    }

    pub fn force(&mut self, run: &str, refuse: &mut Refusals) -> Outcome {
        let mut plan = self.new_cluster(run, refuse);
        let RankedCopies { foreign, doubtful, suffice, .. } = &self.copies;
        let Some(EtcdServer { own: best, reading, spare_bytes, .. }) = self.named(self.advice.newest.as_slice()).pop()
        else {
            refuse.add(CannotForceEtcd::NoData);
            return EtcdPlanOutput::NewCluster(Box::new(plan)).into();
        };
        let name = &reading.name;
        let newer = doubtful.union(foreign);
        refuse.when(*suffice && self.holders.intersection(&self.led).is_empty(), CannotForceEtcd::Majority);
        refuse.on(
            self.among(foreign, |it| it.live.works && self.params.history.is_empty()),
            CannotForceEtcd::TwoClusters,
        );

        refuse.when(
            !self.params.discard_data && !newer.is_empty(),
            CannotForceEtcd::NewerData { newer: newer.clone(), name: name.clone() },
        );
        let [each, copy] = [2 * best.disk.db_size.unwrap_or(0), best.disk.size.unwrap_or(0)].map(|it| it + WAL_BYTES);
        self.require_room(&self.targets.fresh, each, true, refuse);
        let is_inside = self.params.copy_to.is_none() && best.free_bytes > copy;
        let (folder, free) = if is_inside {
            (&*best.data_dir, Some(best.free_bytes))
        } else {
            (self.params.spare_folder(), *spare_bytes)
        };
        if let Some(Err(lack)) = free.map(|free| fits(copy >> 10, free >> 10)) {
            refuse.add(CannotForceEtcd::NoRoom { name: name.clone(), folder: folder.into(), lack });
        }
        plan.work = Some(format!("{folder}/salvage-{run}"));
        plan.kept = Some(KeptEtcdCopy { term: best.disk.term, index: best.disk.index, mark: best.disk.mark.clone() });
        plan.note.kept.clone_from(&plan.kept);
        let spent = self.among(&self.copies.broken, |it| !it.is_copy() && it.own.disk.fenced != Some(true));
        self.targets.given_up = self.advice.force.loses.union(&newer).union(&spent);
        plan.spent = spent;
        EtcdPlanOutput::NewCluster(Box::new(plan)).into()
    }

    /// Decides on an old member, which was read together with one of the new cluster.
    pub fn fence(
        &mut self,
        InspectionContext { subject, .. }: &InspectionContext,
        earlier: &EarlierEtcd,
        refuse: &mut Refusals,
    ) -> Outcome {
        let ([guide, .., EtcdServer { own: EtcdSetup { problem, disk, .. }, reading, .. }], Some(name)) =
            (self.all, subject)
        else {
            refuse.add(CannotFenceEtcd::NoSubject);
            return Outcome::default();
        };
        refuse.when(reading.name != *name, CannotFenceEtcd::IsNew);
        let unread = problem.as_ref().map(EtcdProblem::to_string).or(disk.error.clone());
        refuse.extend(unread.map(|why| CannotFenceEtcd::Unread { name: name.clone(), why }));
        refuse.when(guide.own.disk.cluster.is_none(), CannotFenceEtcd::IdUnread);
        let known = &earlier.targets.known;
        let due = disk.cluster != guide.own.disk.cluster;
        // the question of the recovery has covered the copies that it could read
        if due && !known.contains(name) {
            let lists = |url: &String| disk.members.iter().flatten().any(|it| it.urls.contains(url));
            let is_kin = |it: &EarlierEtcdMember| it.disk.cluster == disk.cluster || it.urls.first().is_some_and(lists);
            refuse.when(
                disk.state == LogState::Read && !known.iter().filter_map(|it| earlier.each.get(it)).any(is_kin),
                CannotFenceEtcd::Stranger,
            );
            let cluster = &mut self.cluster;
            let kept = &earlier.plan.kept;
            cluster.lost = Some(HostSet::of([name]));
            cluster.recovered_at = kept.term.zip(kept.index).map(|(term, index)| RaftPosition { term, index });
            cluster.recovered_marks.insert("first".into(), kept.mark.clone().into());
            cluster.servers[self.all.len() - 1].marks.insert("first".into(), disk.mark.clone().into());
            self.advice = quorum::advise(cluster);
            refuse.extend(fence::refusal(&self.advice, name));
        }
        EtcdPlanOutput::Fence { due }.into()
    }
}
