//! Restores a snapshot or a kept copy, for `nomad/snapshot-restore`.
//!
//! A leader that accepts the token takes the snapshot by Nomad's own command. Otherwise all servers stop, their data is
//! moved aside, and the founder starts with the snapshot on its disk: see [`seed`].

use serde::{Deserialize, Serialize};

use super::{guards, has_copy, in_region, in_state, read_servers};
use crate::cause::Cause;
use crate::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput, ask_if};
use crate::nomad::Nomad;
use crate::nomad::model::{NomadRegion, NomadServer, NomadServers, cluster};
use crate::nomad::refusals::{CannotRunNomad, NomadPartition, UnplacedNomad};
use crate::nomad::settings::LogsToRead;
use crate::nomad::{risks, workload};
use crate::raft::refusals::{CannotEnter, StrangerMayJoin, WouldNotStart};
use crate::raft::seed::{self, JoinLists, RestoreSeed, RestoreTargets};
use crate::raft::snapshot::SnapshotMeta;
use crate::raft::{compare, given_up, those};
use crate::recovery::{Case, Recovery, except};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_base::task::join_all;
use refloat_quorum::{self as quorum, Advice, HostSet, ProcessState};

const LEFT: ReadOnlyScript = ReadOnlyScript {
    name: "left.sh",
    text: r#"ls -d "$1"/keystore/*.nks.json "$1"/raft.*-* "$1".before-* "$1"/refloat.before-* 2>/dev/null || true"#,
};

pub struct NomadRestore {
    /// The path of the snapshot or the kept copy.
    pub snapshot: String,
    pub saved: NomadBackup,
    /// Whether it may lack the root keys.
    pub without_keys: bool,
    /// Whether it may replace the data of a cluster that has a leader.
    pub beside_leader: bool,
    /// Whether data that may be newer may be moved aside.
    pub discard_data: bool,
}

/// The output of snapshot.sh.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NomadBackup {
    /// Why it cannot be restored.
    error: Option<String>,
    /// Empty for a kept copy.
    meta: SnapshotMeta,
    is_copy: bool,
    cluster: String,
    keys: RootKeys,
    /// The kinds of service that wrap those keys.
    providers: Vec<String>,
    token: TokenKind,
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum RootKeys {
    Redacted,
    Absent,
    #[default]
    #[serde(other)]
    Other,
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum TokenKind {
    Management,
    #[default]
    #[serde(other)]
    Other,
}

/// The remains of a cluster on a server.
struct NomadRemains {
    /// Its keys and earlier copies, a line each.
    files: HostAnswer<String>,
    /// Whether its log is shown to be of another cluster than the snapshot.
    is_new: bool,
    /// Whether it leads, and accepts the token for a snapshot.
    takes_snapshot: bool,
}

#[derive(Default)]
pub struct NomadRestoreAnswers {
    /// One for each server. `None` in a survey, which has no snapshot to judge.
    remains: Option<Vec<NomadRemains>>,
    joins: JoinLists,
    /// The reasons why a server would not start again.
    against_start: Refusals,
}

#[derive(Default)]
pub struct NomadRestorePlan {
    pub advice: Advice,
    pub targets: RestoreTargets,
    /// The leader that takes the snapshot, or else the founder.
    pub guide: Option<String>,
    /// The server that starts with the snapshot.
    pub founder: Option<String>,
    /// The server that starts before it, empty, to show that no cluster is in reach.
    pub scout: Option<String>,
    pub seed: RestoreSeed,
    /// The note of the last forced quorum, as the restore leaves it.
    pub note: given_up::GivenUpNote,
    /// The last entry of the snapshot, and its time.
    pub index: u64,
    pub saved_at: u64,
    /// Whether no old variable can be read afterwards.
    pub keys_lost: bool,
    /// The lines of the question on what is given up.
    pub warnings: String,
}

impl Recovery for NomadRestore {
    type Product = Nomad;
    type Answers = NomadRestoreAnswers;
    type Plan = NomadRestorePlan;

    fn reasons() -> Vec<ListedReason> {
        [
            CannotRestoreNomad::ALL,
            StrangerMayJoin::ALL,
            &except(CannotRunNomad::ALL, &[CannotRunNomad::Silent, CannotRunNomad::OtherRegion]),
            UnplacedNomad::ALL,
            NomadPartition::ALL,
            CannotEnter::ALL,
            WouldNotStart::ALL,
            &guards::change_reasons(),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Nomad>) -> (NomadRegion, NomadRestoreAnswers) {
        let (hosts, mut region) = read_servers(request, LogsToRead::All).await;
        given_up::read(&hosts, &mut region.servers).await;
        workload::read_work(&hosts, &mut region.servers).await;
        let each = hosts.iter().zip(region.iter()).map(|(host, server)| self.read_remains(host, server));
        let remains = Some(join_all(each.collect::<Vec<_>>()).await);
        let own = request
            .hosts
            .iter()
            .zip(region.iter())
            .filter(|(_, server)| server.own.is_server && server.own.other_region.is_none());
        let joins = seed::joins::<Nomad>(own.map(|(host, server)| (host, &server.rpc_address)).collect()).await;
        let against_start = risks::can_stop(request, &region, None).await;
        (region, NomadRestoreAnswers { remains, joins, against_start })
    }

    fn plan(&self, case: &Case<'_, Nomad>, answers: &NomadRestoreAnswers, refusals: &mut Refusals) -> NomadRestorePlan {
        let servers = case.servers;
        let advice = quorum::advise(&cluster(servers));
        guards::can_change(servers, &in_region(servers, &advice), refusals);
        let mut plan = match answers.remains.as_ref().and_then(|remains| leading(servers, remains, &advice)) {
            Some(leader) => NomadRestorePlan {
                targets: RestoreTargets::through(leader, advice.are.with_leader.clone()),
                guide: Some(leader.clone()),
                advice,
                ..NomadRestorePlan::default()
            },
            None => self.plan_emptying(case, advice, &answers.joins, refusals),
        };
        plan.note = given_up::after_restore(servers, &plan.targets.restored);
        if let Some(remains) = &answers.remains {
            self.weigh_loss(servers, remains, &mut plan, refusals);
            self.check_snapshot(case, &plan, refusals);
        }
        refusals.append(&answers.against_start.among(&plan.targets.emptied));
        NomadRestorePlan { index: self.saved.meta.index, saved_at: self.saved.meta.saved_at().unwrap_or(0), ..plan }
    }
}

impl NomadRestore {
    async fn read_remains(&self, host: &InspectedHost<'_>, server: &NomadServer) -> NomadRemains {
        let id = &self.saved.cluster;
        let leads = server.leader == server.address;
        let grep = ["grep", "-rqaF", "-e", id, &server.raft_dir];
        let found = ask_if(leads && !id.is_empty(), host.within(600).program(&grep)).await;
        // only a management token may read this
        let peers = ask_if(leads && self.beside_leader, host.get("nomad", "/v1/operator/raft/configuration")).await;
        NomadRemains {
            takes_snapshot: matches!(peers, Some(Ok(answer)) if answer.status == 200),
            files: host.script(LEFT, &[&server.data_dir]).await.and_then(ScriptOutput::text),
            is_new: matches!(found, Some(Ok(ScriptOutput { exit: 1, .. }))),
        }
    }

    /// Plans the restore that stops all servers. Refuses unless it is the last way, and can succeed.
    fn plan_emptying(
        &self,
        case: &Case<'_, Nomad>,
        advice: Advice,
        joins: &JoinLists,
        refusals: &mut Refusals,
    ) -> NomadRestorePlan {
        let servers = case.servers;
        let are = &advice.are;
        let own = in_region(servers, &advice);
        let emptied = own.without(&are.silent);
        refusals.append(&compare::refusals(servers.iter().map(|server| &server.reading), &own));
        refusals.on(&are.silent, CannotRestoreNomad::Silent);
        refusals.on(advice.cause(Cause::UNLISTED), CannotRestoreNomad::Unlisted);
        if !self.discard_data {
            refusals.on(&are.with_leader, CannotRestoreNomad::HasLeader);
            refusals.on(with_data(servers, &advice).without(&are.with_leader), CannotRestoreNomad::HasData);
        }
        let is_sick = |server: &NomadServer| server.expired.is_some() || server.unfenceable;
        guards::can_run(servers, &emptied, refusals, |server| {
            is_sick(server).then_some(CannotRestoreNomad::NeedsRepair)
        });
        guards::have_address(servers, &emptied, refusals);
        refusals.on(&are.partitioned, NomadPartition::Cut);
        refusals.when(!elect_one_leader(servers, &emptied), CannotRestoreNomad::NoElection);
        refusals.append(&joins.refusals);

        let founder = founder(servers, &advice).cloned();
        let seed = servers
            .named(founder.as_ref())
            .map(|server| RestoreSeed::of(server.id.as_deref(), &server.rpc_address, 3, joins, case.context));
        let scout = emptied.without(founder.as_slice()).first().cloned();
        let mut targets = RestoreTargets::emptying(emptied, self.beside_leader && !are.with_leader.is_empty());
        targets.leaderless = targets.leaderless.without(&in_state(servers, ProcessState::Hung));
        NomadRestorePlan {
            advice,
            targets,
            guide: founder.clone(),
            founder,
            scout,
            seed: seed.unwrap_or_default(),
            ..NomadRestorePlan::default()
        }
    }

    /// Adds to the plan what the restore gives up: data, keys, or a cluster that has formed anew.
    fn weigh_loss(
        &self,
        servers: &[NomadServer],
        remains: &[NomadRemains],
        plan: &mut NomadRestorePlan,
        refusals: &mut Refusals,
    ) {
        let moved_aside = with_data(servers, &plan.advice).only_if(plan.targets.leading.is_none());
        let mut warnings: Vec<_> = moved_aside.iter().map(|name| RestoreWarning::HasData(name)).collect();
        let mut has_keystore = false;
        let mut new = HostSet::new();
        let restored = servers.iter().zip(remains).filter(|(server, _)| server.is_in(&plan.targets.restored));
        for (server, NomadRemains { files, is_new, .. }) in restored {
            refusals.of_host(&server.name, files.clone().err().map(|why| CannotRestoreNomad::FilesUnknown { why }));
            for file in files.iter().flat_map(|files| files.lines()) {
                if file.ends_with(".nks.json") {
                    has_keystore = true;
                } else if file != self.snapshot.trim_end_matches('/') {
                    warnings.push(RestoreWarning::HasCopy(&server.name, file));
                }
            }
            if *is_new {
                new.insert(server.name.clone());
            }
        }
        // servers that have all lost their data form a new cluster by themselves
        if !new.is_empty() && new == plan.advice.are.leaders {
            plan.targets.leaderless = HostSet::new();
            warnings.push(RestoreWarning::NewCluster);
        }
        let NomadBackup { keys, providers, .. } = &self.saved;
        // before Nomad 1.9, they are only in the keystore
        plan.keys_lost = *keys == RootKeys::Redacted || *keys == RootKeys::Absent && !has_keystore;
        if plan.keys_lost {
            warnings.push(RestoreWarning::NoKeys);
        } else if !providers.is_empty() && !providers.contains(&"aead".into()) {
            warnings.push(RestoreWarning::WrappedKeys(providers));
        }
        plan.warnings =
            plan.seed.left_out.clone() + &warnings.iter().map(RestoreWarning::line).collect::<Vec<_>>().join("\n");
    }

    /// Refuses a snapshot that cannot be read, or that lacks the keys or the token.
    fn check_snapshot(&self, case: &Case<'_, Nomad>, plan: &NomadRestorePlan, refusals: &mut Refusals) {
        let Self { snapshot, saved, .. } = self;
        if saved.error.is_some() || saved.meta.index == 0 && !saved.is_copy {
            let why = saved.error.clone().unwrap_or("is missing, corrupt or no snapshot".into());
            return refusals
                .when(snapshot != "/dev/null", CannotRestoreNomad::NoSnapshot { snapshot: snapshot.clone(), why });
        }
        refusals.when(plan.keys_lost && !self.without_keys, CannotRestoreNomad::NoKeys);
        let has_acls = case.servers.iter().any(|server| server.is_in(&plan.targets.restored) && server.own.acls);
        let needs_token = has_acls && (case.params.token.is_some() || plan.keys_lost);
        refusals.when(needs_token && saved.token != TokenKind::Management, CannotRestoreNomad::TokenNotInIt);
    }
}

/// The only leader, if the restore goes through it.
fn leading<'a>(servers: &'a [NomadServer], remains: &[NomadRemains], advice: &Advice) -> Option<&'a String> {
    let mut taking =
        servers.iter().zip(remains).filter(|(_, remains)| remains.takes_snapshot).map(|(server, _)| &server.name);
    taking.find(|name| *advice.are.leaders == [(*name).clone()])
}

/// The voter that would start with the snapshot. One with `bootstrap_expect = 1` goes first.
pub(in crate::nomad) fn founder<'a>(servers: &'a NomadServers, advice: &Advice) -> Option<&'a String> {
    let reachable = in_region(servers, advice).without(&advice.are.silent);
    let voters = servers.iter().filter(|server| server.is_in(&reachable) && !server.own.config.observer);
    voters.min_by_key(|server| !server.own.bootstraps).map(|server| &server.name)
}

fn with_data(servers: &[NomadServer], advice: &Advice) -> HostSet {
    those(servers, |server| has_copy(server) || server.is_in(&advice.are.damaged))
}

/// Whether these servers agree on a `bootstrap_expect` that they reach, and that is 1 only for a lone one.
fn elect_one_leader(servers: &[NomadServer], hosts: &[String]) -> bool {
    let told =
        servers.iter().filter(|server| server.is_in(hosts)).filter_map(|server| server.own.config.expect.as_deref());
    let expects: Vec<&str> = told.filter(|expect| *expect != "0").collect();
    (expects.len().clamp(1, 2)..=expects.len()).any(|count| expects.iter().all(|expect| expect.parse() == Ok(count)))
}

/// A warning before a restore of Nomad.
enum RestoreWarning<'a> {
    HasData(&'a str),
    HasCopy(&'a str, &'a str),
    NewCluster,
    NoKeys,
    WrappedKeys(&'a [String]),
}

impl RestoreWarning<'_> {
    fn line(&self) -> String {
        match self {
            Self::HasData(name) => format!("{name} has data that may be newer. It is moved aside."),
            Self::HasCopy(name, file) => format!("{name} has {file} from an earlier recovery, which may be newer."),
            Self::NewCluster => "Nomad has a leader now, of another cluster than the snapshot's.".into(),
            Self::NoKeys => {
                "The root keys are gone: no old variable can be read, and workloads need new identities.".into()
            }
            Self::WrappedKeys(by) => {
                format!("Its root keys need {}, with the `keyring` block of that time.", by.join(", "))
            }
        }
    }
}

reasons! {
    /// A restore would fail, or lose more than it must.
    pub enum CannotRestoreNomad {
        /// A server cannot be reached.
        Silent as DataLoss =>
            "it cannot be reached, and may have newer data. Bring it back, or put an empty server in its place";
        /// A member that the inventory lacks may still run.
        Unlisted as SplitBrain => "it is in Raft and may still run; add it to the inventory";
        /// The servers have a leader, through which the restore cannot go (overrule: discard_data).
        HasLeader as DataLoss =>
            "it has a leader, which takes a snapshot only with a management token in NOMAD_TOKEN. To stop all \
             servers instead and move their data aside, add `-p discard_data=true`";
        /// A server may have newer data (overrule: discard_data).
        HasData as DataLoss =>
            "it may have newer data than any snapshot, which nomad/start or nomad/quorum-loss may keep: see \
             `refloat diagnose`. To give it up, add `-p discard_data=true`";
        /// `bootstrap_expect` would give no leader, or several.
        NoElection as SplitBrain =>
            "give all voters the same `bootstrap_expect`, at most their number, and 1 only to a lone server. \
             Otherwise they elect no leader, or several";
        /// A certificate has expired, or a disk takes no writes.
        NeedsRepair as Failure => "it needs a repair first; see `refloat diagnose`";
        /// Keys and earlier copies cannot be listed.
        FilesUnknown { why: NoAnswer } as NoEvidence => "cannot look for keys and copies: {why}";
        /// The snapshot is missing, damaged or of another product.
        NoSnapshot { snapshot: String, why: String } as Failure =>
            "{snapshot} {why}: check `snapshot` and `snapshot_host`";
        /// The snapshot has no root keys (overrule: without_keys).
        NoKeys as DataLoss =>
            "the snapshot has no root keys, so no variable can be read. Take one that was saved without `-redact`; \
             for one from before Nomad 1.9, put the files of server/keystore back. To do without, add `-p \
             without_keys=true`";
        /// The snapshot lacks the management token.
        TokenNotInIt as Failure =>
            "ACLs are on: export a management token that is in the snapshot as NOMAD_TOKEN. If you have none and \
             the snapshot has its keys, unset it";
    }
}
