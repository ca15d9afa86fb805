//! Makes a server a standby again, for `postgres/rejoin`.
//!
//! It takes the mildest way: the server follows as it is, is rewound, or gets a new copy.

use std::fmt;

use serde::{Serialize, Serializer};

use super::guards::{self, PlanIfInCharge};
use crate::postgres::Postgres;
use crate::postgres::advice::view::{PostgresView, left_at, mark_error, skips};
use crate::postgres::model::{PostgresRole, PostgresServer};
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::refusals::NO_PRIMARY;
use crate::postgres::words::sentences;
use crate::question_text::QuestionText;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::InspectionRequest;
use refloat_quorum::HostSet;

pub struct PostgresRejoin {
    pub params: RejoinParams,
    /// More options for its `primary_conninfo`.
    pub conninfo: Option<String>,
}

/// The params of a rejoin, with or without Patroni.
pub struct RejoinParams {
    pub server: HostSet,
    pub new_copy: bool,
    pub discard_data: bool,
    /// Whether its old data is kept.
    pub safety_copy: bool,
    pub copy_to: Option<String>,
}

#[derive(Default)]
pub struct PostgresRejoinPlan {
    pub needless: Refusals,
    pub question: String,
    /// The server that lends its `primary_conninfo`.
    pub donor: Option<String>,
    /// `None` for the only primary.
    pub output: Option<RejoinOutput>,
}

/// The way back of a server, with its name and slot as a standby.
#[derive(Default, Serialize)]
pub struct RejoinOutput {
    pub by: RejoinMethod,
    pub sets_aside: bool,
    pub stops: bool,
    pub name: String,
    pub slot: String,
}

/// The way in which a server becomes a standby again.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum RejoinMethod {
    #[default]
    Following,
    Rewind,
    NewCopy,
}

/// Runbooks compare these words, as the output `plan.by`.
impl fmt::Display for RejoinMethod {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Following => "following",
            Self::Rewind => "a rewind",
            Self::NewCopy => "a new copy",
        })
    }
}

impl Serialize for RejoinMethod {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(self)
    }
}

impl Recovery for PostgresRejoin {
    type Product = Postgres;
    type Answers = ();
    type Plan = PlanIfInCharge<PostgresRejoinPlan>;

    fn reasons() -> Vec<ListedReason> {
        [
            CannotRejoinPostgres::ALL,
            CannotRejoinDirectly::ALL,
            NoReplicationLogin::ALL,
            &guards::reasons_without_manager(),
        ]
        .concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, ()) {
        let reader = PostgresReader::new(request, ReadingPace::Recovery);
        let mut servers = reader.compared().await;
        let routed = reader.add_routes(&mut servers, |view, server| {
            let primary = view.head.one();
            let is_meant = self.params.server.contains(&server.name) && view.installed.has(server);
            (is_meant && primary.answers).then(|| (primary, view.donor(server).0.pop()))
        });
        routed.await;
        (servers, ())
    }

    fn plan(&self, case: &Case<'_, Postgres>, (): &(), refusals: &mut Refusals) -> Self::Plan {
        guards::without_manager(case, refusals, |view, refusals| self.decide(view, &case.context.run, refusals))
    }
}

impl PostgresRejoin {
    fn decide(&self, view: &PostgresView<'_>, run: &str, refusals: &mut Refusals) -> PostgresRejoinPlan {
        let mut needless = Refusals::default();
        let Some(server) = self.params.subject(view, &mut needless) else {
            return PostgresRejoinPlan { needless, ..PostgresRejoinPlan::default() };
        };
        let (by, sets_aside) = way_back(view, server, self.params.new_copy);
        self.check(view, server, by, refusals);
        let (name, slot) = name_and_slot(view, server);
        let output =
            RejoinOutput { by, sets_aside, stops: self.params.new_copy || !view.in_line.has(server), name, slot };
        let donor = view.donor(server).first_name();
        let question = question(view, server, &output, self, run, donor.is_some());
        PostgresRejoinPlan { needless, question, donor, output: Some(output) }
    }

    fn check(&self, view: &PostgresView<'_>, server: &PostgresServer, by: RejoinMethod, refusals: &mut Refusals) {
        let name = || server.name.clone();
        let head = || view.head.names();
        let keeps = !self.params.discard_data;
        self.params.check_server(view, server, view.unknown.has(server), refusals);
        refusals.when(
            keeps && view.unproven.has(server),
            CannotRejoinDirectly::NotCompared { why: mark_error(server).into(), name: name(), head: head() },
        );
        self.params.check_beside_primary(view, server, false, refusals);
        refusals.when(
            by != RejoinMethod::Following && server.lacks.contains(&"pg_basebackup".into()),
            CannotRejoinDirectly::NoProgram { name: name() },
        );
        let error = server.route.refusal.clone();
        refusals.extend(error.map(|error| NoReplicationLogin::Refused { error, name: name(), head: head() }));
    }
}

impl RejoinParams {
    /// The server to bring back, unless it is the only primary.
    pub(super) fn subject<'a>(&self, view: &PostgresView<'a>, needless: &mut Refusals) -> Option<&'a PostgresServer> {
        let server = view.all.that(|server| self.server.contains(&server.name)).one();
        let name = server.name.clone();
        if view.writers.has(server) && view.writers.0.len() == 1 {
            needless.add(CannotRejoinPostgres::OnlyPrimary { name });
            return None;
        }
        needless.when(!self.new_copy && view.following.has(server), CannotRejoinPostgres::Follows { name });
        Some(server)
    }

    /// Refuses a server whose data is not in sight.
    pub(super) fn check_server(
        &self,
        view: &PostgresView<'_>,
        server: &PostgresServer,
        is_unread: bool,
        refusals: &mut Refusals,
    ) {
        let PostgresServer { name, unmounted, unread, .. } = server;
        refusals.when(!view.installed.has(server), CannotRejoinPostgres::NoCluster { name: name.clone() });
        refusals.when(!unmounted.is_empty(), CannotRejoinPostgres::NotMounted { unmounted: unmounted.clone() });
        refusals.when(
            is_unread && !self.discard_data,
            CannotRejoinPostgres::Unread { name: name.clone(), unread: unread.clone() },
        );
    }

    /// Refuses unless the primary has the newest data, and the disks will do.
    ///
    /// A server that `gives_way` may run as a second primary.
    pub(super) fn check_beside_primary(
        &self,
        view: &PostgresView<'_>,
        server: &PostgresServer,
        gives_way: bool,
        refusals: &mut Refusals,
    ) {
        let PostgresView { ahead, writers, foreign, .. } = view;
        let primary = view.head.one();
        let name = || server.name.clone();
        let head = || view.head.names();
        refusals.when(!primary.answers, CannotRejoinPostgres::NoPrimary);
        if !self.discard_data {
            let has_own_data = !gives_way && writers.and(&[ahead, foreign]).has(server);
            refusals.when(has_own_data, CannotRejoinPostgres::HasOwnData { name: name(), head: head() });
            refusals.when(ahead.some(), CannotRejoinPostgres::NewerData { ahead: ahead.names(), head: head() });
        }
        refusals
            .when(server.disk_full || primary.disk_full, CannotRejoinPostgres::DiskFull { name: name(), head: head() });
        refusals.when(server.disk_read_only, CannotRejoinPostgres::DiskReadOnly { name: name() });
    }

    /// The folder for its old data.
    pub(super) fn kept_in(&self, server: &PostgresServer, run: &str) -> String {
        self.copy_to.clone().unwrap_or_else(|| format!("{}.before-{run}", server.data))
    }
}

/// The mildest way to make a server a standby, and whether that keeps a second copy of its data.
fn way_back(view: &PostgresView<'_>, server: &PostgresServer, new_copy: bool) -> (RejoinMethod, bool) {
    let fits = view.copies.but(&[&view.outrun, &view.unlike, &view.unproven, &view.overwritten]).has(server);
    let rewinds = server.rewindable && server.route.rewinder.is_some() && !server.lacks.contains(&"pg_rewind".into());
    // pg_rewind needs the WAL of both sides back to their fork
    let is_reset =
        skips(view.head.one(), server) || left_at(view.head.one(), server).is_some_and(|fork| fork <= server.reset_at);
    match fits && !is_reset && !new_copy {
        true if !view.diverged.has(server) => (RejoinMethod::Following, false),
        true if rewinds && server.needs_wal == 0 && left_at(view.head.one(), server).is_some() => {
            (RejoinMethod::Rewind, view.own_writes.has(server))
        }
        _ => (RejoinMethod::NewCopy, server.role != PostgresRole::Blank),
    }
}

/// The name and the slot of a server as a standby. It takes a synchronous name that is free, at best its own.
fn name_and_slot(view: &PostgresView<'_>, server: &PostgresServer) -> (String, String) {
    let primary = view.head.one();
    let lower = server.name.to_lowercase();
    let words = lower.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    let snake = words.collect::<Vec<_>>().join("_");
    let taken =
        [view.copies.but(&[&view.head]).each(|copy| copy.standby_name.clone()), primary.senders.clone()].concat();
    let free = primary.sync_names.iter().filter(|name| *name != "*" && !taken.contains(name));
    let free = free.min_by_key(|name| (![&lower, &snake].contains(name), **name == primary.standby_name));
    let was_no_standby = server.slot.is_empty() && server.standby_name.is_empty();
    let uses_slots = primary.slots_in_use || !primary.slot.is_empty();
    (free.unwrap_or(&snake).clone(), if was_no_standby && uses_slots { &snake } else { &server.slot }.clone())
}

fn question(
    view: &PostgresView<'_>,
    server: &PostgresServer,
    plan: &RejoinOutput,
    rejoin: &PostgresRejoin,
    run: &str,
    has_donor: bool,
) -> String {
    let RejoinOutput { by, sets_aside, .. } = *plan;
    let params = &rejoin.params;
    let name = &server.name;
    let head = &view.head;
    let kept = params.kept_in(server, run);
    let deletes = !params.safety_copy;
    let act = vec![format!("{name} ({}) becomes a standby of {head}, by {by}.", server.unit)];
    let fate = sentences! {
        server.role == PostgresRole::Blank => "It has no data. If its disk is only not mounted, mount that instead.";
        by == RejoinMethod::Following => "It keeps its data.";
        by == RejoinMethod::Rewind && !sets_aside =>
            "It has no commits of its own. If the rewind fails, it gets a new copy.";
        sets_aside && !deletes => "Commits that only it has leave the cluster. Its old data is kept in {kept}.";
    };
    let loss = sentences! {
        true => "{}", fate.concat();
        by != RejoinMethod::Following && deletes =>
            "No copy of its old data is kept: commits that only it has are lost for good.";
        view.skipped.has(server) => "After pg_resetwal on {head}, it may have the better copy.";
        view.overwritten.has(server) =>
            "Its WAL was overwritten, so that folder may lack them: save them with pg_dump while it runs.";
    };
    let to_do = sentences! {
        view.uncompared.has(server) => "It cannot be compared with {head}. If that was reset or restored, stop here.";
        server.standby_name.is_empty() && !has_donor && rejoin.conninfo.is_none() =>
            "No server has a primary_conninfo to copy, so it will not verify the primary's certificate. To set that \
            or other options, add conninfo='sslmode=verify-full sslrootcert=FILE'.";
    };
    let details = sentences! {
        server.role != PostgresRole::Standby && !server.unarchived.is_empty() && !deletes =>
            "The WAL that it has not archived is kept in {}.unarchived-{run}.", server.data;
    };
    QuestionText { act, loss, to_do, details }.to_string()
}

reasons! {
    /// A server cannot become a standby, with or without Patroni.
    pub enum CannotRejoinPostgres {
        /// The server is the only primary.
        OnlyPrimary { name: String } as WrongTarget => "{name} is the only primary";
        /// The server already follows the primary (overrule: new_copy).
        Follows { name: String } as WrongTarget => "{name} follows the primary";
        /// The server cannot be reached, or has no cluster.
        NoCluster { name: String } as Failure =>
            "{name} cannot be reached, or has no cluster: make one with pg_createcluster";
        /// The server's volume is not mounted.
        NotMounted { unmounted: String } as DataLoss =>
            "{unmounted} is not mounted. Mount it, or take it out of /etc/fstab";
        /// The server's data cannot be read (overrule: discard_data).
        Unread { name: String, unread: String } as DataLoss =>
            "the data of {name} cannot be read: {unread}. Repair that, or set it aside with discard_data=true";
        /// No primary answers.
        NoPrimary as Failure => "{NO_PRIMARY}";
        /// The server runs as a primary, has newer data, or has another cluster (overrule: discard_data).
        HasOwnData { name: String, head: HostSet } as DataLoss =>
            "{name} runs as a primary, has newer data than {head}, or has another cluster. To set its data aside, \
             add discard_data=true";
        /// A server may have newer data than the primary (overrule: discard_data).
        NewerData { ahead: HostSet, head: HostSet } as DataLoss =>
            "{ahead} may have newer data than {head}: see `refloat diagnose`";
        /// The disk of the server or of the primary is full.
        DiskFull { name: String, head: HostSet } as Failure =>
            "the disk of {name} or of {head} is full. Free some space first";
        /// The server's disk is read-only.
        DiskReadOnly { name: String } as Failure =>
            "the disk of {name} is read-only. Check it, and mount it for writing";
    }
}

reasons! {
    /// A server cannot become a standby without a manager.
    pub enum CannotRejoinDirectly {
        /// The server's WAL cannot be compared with the primary's (overrule: discard_data).
        NotCompared { why: String, name: String, head: HostSet } as DataLoss =>
            "{name} may have commits that {head} lacks: their WAL cannot be compared ({}). Repair that, or set its \
             data aside with discard_data=true",
            why;
        /// The server needs a rewind or a new copy, and lacks pg_basebackup.
        NoProgram { name: String } as Failure => "{name} lacks pg_basebackup. Install it beside its program postgres";
    }
}

reasons! {
    /// The login for replication would not do.
    pub enum NoReplicationLogin: lacks_login {
        /// The primary does not let the server replicate.
        Refused { error: String, name: String, head: HostSet } as Failure =>
            "{name} cannot replicate from {head}: {}. Repair the network or pg_hba.conf, set pg_address, or export \
             POSTGRES_REPLICATION_PASSWORD",
            error;
    }
}
