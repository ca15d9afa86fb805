//! Gets the advice, and gives the causes that only etcd has and the params that its survey proposes.

use super::model::{EtcdParams, EtcdServer, EtcdTargets, EtcdWay, those};
use super::state::anchor;
use crate::cause::Cause;
use crate::etcd::causes::EtcdEvidence;
use crate::etcd::outputs::{self, EtcdSalvage, EtcdSurvey};
use crate::findings::Findings;
use crate::proposal::SurveyProposal;
use crate::raft::causes::RaftFindings;
use crate::raft::census::UnseenServers;
use crate::raft::summaries;
use crate::raft::{ProductNames, RaftServer, RaftServers, kept, restart};
use crate::refusal::Refusals;
use crate::text::distinct;
use refloat_base::address::HostPort;
use refloat_quorum::{
    self as quorum, Advice, HostSet, MovedVotes, ProcessState, QuorumHealth, QuorumRefusal, RankedCopies, RebuildInput,
    ServerRole,
};

pub(super) static PRODUCT: ProductNames = ProductNames {
    name: "etcd",
    start: ("etcd/start-members", "servers"),
    rejoin: "etcd/replace-member",
    force: "etcd/quorum-loss-restore",
    restore: "etcd/backup-restore",
    backup: "backup",
    restores_online: false,
    to_compare: "",
};

/// The advice, with the groups that the survey and all ways share.
pub(super) struct EtcdCluster<'a> {
    pub all: &'a [EtcdServer],
    pub gaps: &'a UnseenServers,
    pub params: &'a EtcdParams,
    pub cluster: quorum::ClusterReading,
    pub advice: Advice,
    pub copies: RankedCopies,
    pub targets: EtcdTargets,
    /// The members that serve, the voters with their data, and the hosts whose disk and network let them take part.
    pub led: HostSet,
    pub holders: HostSet,
    pub able: HostSet,
}

impl EtcdServer {
    pub(super) fn has_alarm(&self, name: &str) -> bool {
        self.is_known() && self.live.works && self.live.alarms.iter().any(|alarm| alarm == name)
    }

    pub(super) fn is_over_quota(&self) -> bool {
        let is_filled = u64::try_from(self.own.quota).is_ok_and(|quota| self.live.db_size >= quota);
        self.has_alarm("NOSPACE") || self.is_known() && self.live.works && is_filled
    }

    /// Whether its peers or refloat refuse its certificate.
    pub(super) fn is_barred(&self) -> bool {
        self.reading.role != ServerRole::Outsider && self.reading.has_obstacle(Cause::CERTIFICATE)
    }

    pub(super) fn is_unmanaged(&self) -> bool {
        self.own.problem.is_some() && self.reading.role != ServerRole::Outsider
    }
}

/// The members, as the shared causes see them.
pub(super) fn shared(all: &[EtcdServer], gaps: &UnseenServers) -> RaftServers<()> {
    let server = |it: &EtcdServer| RaftServer {
        reading: it.reading.clone(),
        profile: it.profile.clone(),
        age_seconds: it.subject.age_seconds,
        ..RaftServer::default()
    };
    RaftServers { all: all.iter().map(server).collect(), gaps: gaps.clone() }
}

/// The troubles of clients while a leader works. They block no way.
fn of_clients(all: &[EtcdServer], gaps: &UnseenServers) -> Findings {
    let servers = shared(all, gaps);
    let mut found = servers.stability();
    kept::findings(&PRODUCT, &servers, &mut found);
    let served: Vec<_> = all.iter().map(|it| it.client_tls.clone()).collect();
    for it in all {
        if let Some(why) = it.client_tls.fault(&served) {
            found.add([it.reading.name.clone()], EtcdEvidence::ClientsRefuse { why });
        }
    }
    found
}

impl<'a> EtcdCluster<'a> {
    pub fn of(all: &'a [EtcdServer], gaps: &'a UnseenServers, params: &'a EtcdParams) -> Self {
        let known = those(all, EtcdServer::is_known);
        let any = |holds: fn(&EtcdServer) -> bool| all.iter().any(holds);
        let led = those(all, |it| it.is_known() && it.live.works);
        let mut cluster = shared(all, gaps).cluster(&PRODUCT);
        cluster.moved_votes = MovedVotes::WithUnmoved;
        let chosen = anchor(all, params).filter(|it| it.is_in(&params.history) || it.live.works);
        cluster.history = chosen.map(|it| it.reading.name.clone());
        let quota = any(EtcdServer::is_over_quota)
            .then(|| "The database has reached its quota, so etcd takes no writes.".into());
        cluster.alarm =
            quota.or(any(|it| it.has_alarm("CORRUPT")).then(|| "An alarm keeps etcd from taking writes.".into()));
        let closed = all.iter().filter(|it| it.is_in(&led) && !it.is_learner()).map(|it| it.live.closed).min();
        let unproven =
            those(all, |it| closed == Some(true) && it.live.closed || it.reading.marks.contains_key("hashed"));
        cluster.concerns.insert(Cause::NOT_ASKED.into(), unproven);
        cluster.concerns.extend(of_clients(all, gaps).concerns());
        let listed = all.iter().filter_map(|it| Some((it.reading.name.clone(), it.own.entry.clone()?.id))).collect();
        let with_database = those(all, |it| it.own.disk.db != Some(false));
        let left_out = params.lost.clone();
        let advice = quorum::advise(&cluster);
        let copies = quorum::copies(&cluster, &RebuildInput { listed, with_database, left_out });
        let Advice { are, start, join, readdress, newest, .. } = &advice;
        let able = known.without(
            &advice.cause(Cause::FILE_ACCESS).union(&those(all, |it| it.condition.full)).union(&are.partitioned),
        );
        let able = able.without(advice.cause(Cause::ADDRESS));
        let intact = copies.intact.clone();
        let best = newest.clone();
        let silent = are.silent.clone();
        let learners = intact.intersection(&those(all, EtcdServer::is_learner));
        let moved = intact.intersection(&those(all, |it| it.moved));
        let holders = intact.without(&learners);
        let electors = are.electors.union(&start.first);
        let placed =
            join.hosts.union(&readdress.hosts).union(&those(all, |it| it.reading.state == ProcessState::Running));
        let returning = able.intersection(&start.hosts.union(&moved.intersection(&placed)));
        let ranks = [&led.intersection(&holders), &electors, &holders, &holders.without(&moved), &HostSet::of(&best)];
        let guide = known.iter().rev().max_by_key(|name| ranks.map(|rank| rank.contains(name))).cloned();
        let targets =
            EtcdTargets { best, guide, silent, known, intact, learners, returning, moved, ..EtcdTargets::default() };
        Self { all, gaps, params, cluster, advice, copies, targets, led, holders, able }
    }

    pub fn named(&self, names: &[String]) -> Vec<&'a EtcdServer> {
        self.all.iter().filter(|it| it.is_in(names)).collect()
    }

    pub fn among(&self, names: &[String], holds: impl Fn(&EtcdServer) -> bool) -> HostSet {
        those(self.all, holds).intersection(names)
    }

    /// Whether there is a leader, or a start gives one.
    pub fn elects(&self) -> bool {
        let Advice { leads, are, start, readdress, .. } = &self.advice;
        *leads || !are.electors.union(&start.hosts).union(&readdress.hosts).is_empty()
    }

    /// The copies that were removed and do not know it, unless their logs are shown to end before that.
    /// `--force-new-cluster` appends its removals within the old term, where the others may have writes.
    pub fn dropped(&self) -> HostSet {
        let kept = self.named(self.advice.newest.as_slice()).pop().map(|it| &it.own.disk.removed);
        let removal = |id: &String| Some(kept?.get(id)?.index);
        self.among(&self.copies.broken, |it| {
            let own = it.members().iter().find(|own| it.own.disk.member.as_ref() == Some(&own.id));
            let first = it.members().iter().filter_map(|member| removal(&member.id)).min();
            it.is_copy() && own.is_some_and(|own| removal(&own.id).is_none() || first <= it.own.disk.index)
        })
    }

    /// The members that want another login. Without a leader, etcd cannot check one.
    pub fn locked(&self) -> HostSet {
        let has_login =
            |it: &EtcdServer| self.params.password.is_some() || it.own.client.cert_user.as_deref() == Some("root");
        let has_users = |it: &EtcdServer| it.live.closed || it.own.disk.auth == Some(true);
        self.among(&self.copies.intact, |it| it.live.denied || !it.live.works && has_users(it) && !has_login(it))
    }

    /// The sound database of a damaged copy, if no other copy has as much.
    fn salvage(&self) -> Option<EtcdSalvage> {
        let sound = self.all.iter().rev().filter(|it| it.is_known()).filter_map(|it| Some((it.floor()?, it)));
        // the indexes of two clusters cannot be compared
        let clusters = distinct(sound.clone().filter_map(|(_, it)| it.own.disk.cluster.as_ref()));
        let (index, it) = sound.max_by_key(|it| it.0).filter(|_| clusters.len() <= 1)?;
        let (host, file) = (it.reading.name.clone(), format!("{}/member/snap/db", it.own.data_dir));
        self.all.iter().filter(|it| it.is_copy()).all(|it| it.own.disk.index < Some(index)).then(|| EtcdSalvage {
            host,
            file,
            index,
            log_index: it.own.disk.index.filter(|last| *last > index),
        })
    }

    pub fn findings(&self) -> Findings {
        let Self {
            all, advice: advice @ Advice { are, .. }, copies: RankedCopies { intact, foreign, .. }, led, ..
        } = self;
        let servers = shared(all, self.gaps);
        let mut causes = RaftFindings::new(&PRODUCT, &servers, advice, of_clients(all, self.gaps));
        let unmanaged = those(all, EtcdServer::is_unmanaged).only_if(advice.state != QuorumHealth::Healthy);
        for it in self.named(&unmanaged) {
            if let Some(why) = it.own.problem.clone() {
                causes.add(
                    self.among(&unmanaged, |other| other.own.problem == it.own.problem),
                    EtcdEvidence::NotManaged { why },
                );
            }
        }
        if let Some(EtcdServer { subject, .. }) = self.named(advice.cause(Cause::FILE_ACCESS)).first() {
            causes.add_for_rest(EtcdEvidence::FileAccess {
                file: subject.volume.denied.clone(),
                user: subject.user.clone(),
            });
        }
        causes.keep_away(&super::given_up::fences(all));
        causes.add(
            causes.unexplained(Cause::SILENT).only_if(advice.leads && are.alive.is_empty()),
            EtcdEvidence::SilentBesideLeader,
        );
        causes.add_for_rest(EtcdEvidence::Certificate);
        causes.add_for_rest(EtcdEvidence::RequestsFail);
        causes.add(self.locked(), EtcdEvidence::NoLogin { user: self.params.user.clone() });
        causes.add(
            self.among(intact, |it| {
                it.condition.crash.is_some() && !it.condition.full && !it.profile.trouble.lacks_memory
            }),
            EtcdEvidence::Crash,
        );
        // the others get new data anyway
        causes.explain(Cause::CRASH, &servers.names().without(&are.unknown));

        causes.add(foreign, EtcdEvidence::TwoHistories { newest: advice.newest.clone().unwrap_or_default() });
        causes.explain(Cause::DIVERGED, &servers.names().only_if(!foreign.is_empty()));
        if let Some(EtcdSalvage { host, file, index, log_index }) = self.salvage() {
            let file = shlex::try_quote(&file).unwrap_or_default().into_owned();
            causes.remark(EtcdEvidence::FromDatabase { name: host.clone(), index, file });
            if let Some(last) = log_index {
                causes.remark(EtcdEvidence::WalGoesFurther { host, index, last });
            }
        }
        causes.add(led.intersection(advice.cause(Cause::DAMAGED)), EtcdEvidence::ServesWithoutFiles);
        causes.add(led.intersection(advice.cause(Cause::NOT_ASKED)), EtcdEvidence::NotCompared);
        let corrupt = those(all, |it| it.has_alarm("CORRUPT"));
        if let Some(revision) = self.named(&corrupt).iter().map(|it| it.live.revision).min() {
            causes.add(corrupt, EtcdEvidence::Corrupt { revision });
        }
        let waiting =
            self.among(&intact.intersection(&self.able).without(led), |it| it.reading.state == ProcessState::Running);
        causes.add(waiting.only_if(self.elects() && self.targets.returning.is_empty()), EtcdEvidence::NotServingYet);
        causes.finish()
    }

    pub fn to_restart(&self, found: &Findings) -> HostSet {
        restart::due(&PRODUCT, &shared(self.all, self.gaps), &self.advice, found)
    }

    /// Keeps a member that has no data and needs a repair from holding up the others.
    pub fn pass_over_unfit(&self, found: &mut EtcdSurvey, guards: impl Fn(EtcdWay, &EtcdParams) -> Refusals) {
        let can_join = |name: &&String| guards(EtcdWay::Replace, &replacing(Some(name), found, self.params)).is_empty();
        found.replace = HostSet::of(found.replace.iter().find(can_join)).union(&found.replace);

        let anew = starting_anew(found, self.params);
        let unfit = guards(EtcdWay::Force, &anew).hosts().intersection(&self.copies.broken);
        let lost = anew.lost.union(&unfit);
        if found.force
            && !unfit.is_empty()
            && guards(EtcdWay::Force, &EtcdParams { lost: lost.clone(), ..anew }).is_empty()
        {
            found.able = found.able.without(&lost);
            found.lost = Some(lost);
        }
    }

    /// Sorts the members by the runbook that they need.
    pub fn sort(&self) -> EtcdSurvey {
        let Self { all, advice, copies: RankedCopies { broken, rivals, doubtful, .. }, targets, led, able, .. } = self;
        let Advice { are, start, join, readdress, force, gone, .. } = advice;
        let clear =
            those(all, EtcdServer::is_unmanaged).union(rivals).union(&those(all, EtcdServer::is_barred)).is_empty();
        // a silent host may be a member that is gone, at an address that is not known
        let may_be_silent = !self.among(&are.silent, |it| it.own.entry.is_none()).is_empty();
        // a host at its address may be that member, with settings that were misread
        let is_at = |it: &EtcdServer| {
            gone.iter().any(|old| it.own.settings.addresses.iter().any(|at| at == HostPort::parse(&old.address).host))
        };
        let is_sure =
            gone.is_empty() || !may_be_silent && those(all, |it| it.own.entry.is_none() && is_at(it)).is_empty();
        let leads = clear && advice.leads;
        let here = led.intersection(&self.holders).union(broken).union(&are.alive);
        // etcd adds no member while another is away, and takes only one learner
        let away = those(all, |it| it.own.entry.is_some()).without(&here).union(advice.cause(Cause::UNLISTED));
        let lacks_vote =
            |it: &EtcdServer| leads && it.live.works && (it.reading.role == ServerRole::Server || !broken.is_empty());

        let at_risk = advice.replace.loses.union(&self.dropped());
        EtcdSurvey {
            replace_loses: super::words::replacement(&at_risk, !advice.replace.loses.is_empty()),
            replace_risks: at_risk,
            hosts: all.iter().zip(&advice.table).map(|(it, row)| outputs::row(it, row, advice, &self.copies)).collect(),
            over_quota: clear && all.iter().any(EtcdServer::is_over_quota),
            start_loses: summaries::losses(&[start, join, readdress]),
            returning: targets.returning.only_if(clear && self.elects()),
            learners: self.among(&targets.learners, lacks_vote),
            best: HostSet::of(&advice.newest),
            replace: broken.intersection(able).without(&are.ahead).only_if(leads && is_sure && away.is_empty()),
            gone: gone.iter().filter(|_| leads && is_sure).map(|it| it.id.clone()).collect(),
            force: clear && force.refused.is_none(),
            split: force.refused == Some(QuorumRefusal::Partition),
            no_data: clear && !advice.restore.hosts.is_empty(),
            able: able.clone(),
            doubtful: doubtful.clone(),
            salvage: self.salvage(),
            to_restart: HostSet::new(),
            fences: super::given_up::fences(all),
            lost: Some(targets.known.without(able)).filter(|lost| !lost.is_empty()),
        }
    }
}

fn replacing(member: Option<&String>, found: &EtcdSurvey, given: &EtcdParams) -> EtcdParams {
    EtcdParams { member: HostSet::of(member), remove: HostSet::of(&found.gone), ..given.clone() }
}

fn starting_anew(found: &EtcdSurvey, given: &EtcdParams) -> EtcdParams {
    EtcdParams {
        lost: found.lost.clone().unwrap_or_default(),
        discard_data: !found.doubtful.is_empty(),
        ..given.clone()
    }
}

/// `given` has the login of the survey.
pub(super) fn proposals(found: &EtcdSurvey, given: &EtcdParams) -> Vec<SurveyProposal<EtcdWay, EtcdParams>> {
    let replace = replacing(found.replace.first(), found, given);
    let anew = starting_anew(found, given);
    let returned = EtcdParams { lost: found.fences.due.clone(), ..given.clone() };
    vec![
        SurveyProposal::new("fence", "etcd/fence-returned", EtcdWay::Returned, returned)
            .when(!found.fences.due.is_empty()),
        SurveyProposal::new("compact", "etcd/nospace", EtcdWay::Compact, given.clone()).when(found.over_quota),
        SurveyProposal::new("start", PRODUCT.start.0, EtcdWay::Start, given.clone()).when(!found.returning.is_empty()),
        SurveyProposal::new(
            "restart",
            "etcd/rolling-restart",
            EtcdWay::Restart,
            EtcdParams { only: found.to_restart.clone(), ..given.clone() },
        )
        .when(!found.to_restart.is_empty()),
        SurveyProposal::new("promote", PRODUCT.start.0, EtcdWay::Start, EtcdParams { promote: true, ..given.clone() })
            .when(!found.learners.is_empty()),
        SurveyProposal::new("replace", PRODUCT.rejoin, EtcdWay::Replace, replace)
            .when(!found.replace.is_empty() || !found.gone.is_empty()),
        SurveyProposal::new("force", PRODUCT.force, EtcdWay::Force, anew.clone()).when(found.force).last_resort(),
        SurveyProposal::new(
            "salvage",
            PRODUCT.restore,
            EtcdWay::Restore,
            EtcdParams { discard_data: true, ..anew.clone() },
        )
        .when(found.no_data && found.salvage.is_some())
        .last_resort(),
        SurveyProposal::new("restore", PRODUCT.restore, EtcdWay::Restore, anew).when(found.no_data).last_resort(),
    ]
}
