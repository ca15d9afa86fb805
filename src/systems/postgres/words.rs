//! The summaries and questions of PostgreSQL.

use std::fmt;

use crate::postgres::advice::set::ServerSet;
use crate::postgres::advice::view::{PostgresView, apart, lacks, mark_error};
use crate::postgres::advice::{PostgresAdvice, roll};
use crate::postgres::model::{
    BlockingSession, HintSource, PostgresManager, PostgresParams, PostgresRole, PostgresServer, RejoinMethod,
    ServerHint,
};
use crate::postgres::outputs::RejoinOutput;
use crate::postgres::survey::connected;
use crate::question_text::QuestionText;
use crate::system::InspectionContext;
use crate::words::CheckedParts;
use refloat_quorum::QuorumHealth;

/// Lists the sentences whose conditions hold.
macro_rules! sentences {
    ($($holds:expr => $text:literal $(, $value:expr)*;)*) => {
        [$($holds.then(|| format!($text $(, $value)*))),*].into_iter().flatten().collect::<Vec<String>>()
    };
}
pub(crate) use sentences;

pub fn summary(view: &PostgresView<'_>, advice: &PostgresAdvice<'_>) -> String {
    let PostgresView { head, writers, installed, following, managed, .. } = view;
    let summary = sentences! {
        !view.up.some() => "No server can be reached.";
        managed.but(&[installed]).some() => "refloat cannot read the PostgreSQL of {}.", managed.one().manager;
        advice.state == QuorumHealth::Unknown => "refloat cannot ask all that it must know.";
        writers.0.len() > 1 => "There is more than one primary.";
        !head.and(&[&view.silent, &view.unknown]).some() => "No server is a primary.";
        !head.some() => "No server that can be reached and read is a primary.";
        advice.state != QuorumHealth::Outage && view.all.0.len() == 1 =>
            "{head} is the primary of PostgreSQL, and the only server that was asked.";
        advice.state != QuorumHealth::Outage && connected(view).some() => "{head} is the primary of PostgreSQL. Standbys that follow it: {} of \
            {}, and maybe {}.", following.0.len(), view.all.0.len() - 1, connected(view);
        advice.state != QuorumHealth::Outage =>
            "{head} is the primary of PostgreSQL. Standbys that follow it: {} of {}.", following.0.len(), view.all.0.len() - 1;
        !writers.some() => "The primary {head} is stopped.";
        head.one().crowded => "The primary {head} refuses new clients.";
        !head.one().answers => "The primary {head} does not answer.";
        head.one().shut => "Clients do not reach the primary {head}.";
        advice.jammed => "The primary {head} makes commits wait for a synchronous standby.";
        true => "The primary {head} takes no writes.";
    };
    let mut summary = summary[0].clone();
    CheckedParts::of([("reads", true), ("writes", false)]).qualify(advice.state, &mut summary);
    summary
}

pub fn session(BlockingSession { pid, user, database, idle, query, .. }: &BlockingSession) -> String {
    let state = if *idle { "is idle in a transaction after" } else { "runs" };
    format!("process {pid} of {user} in {database}, which {state} “{query}”")
}

/// Lists hints with their places.
pub fn listed(hints: &[&ServerHint]) -> String {
    let place = |source| match source {
        HintSource::Stream | HintSource::Sender => "a connection for replication",
        HintSource::Patroni => "Patroni's members",
        HintSource::Synchronous => "synchronous_standby_names",
        HintSource::Slot => "the slots",
        HintSource::Conninfo => "primary_conninfo",
        HintSource::Hba => "pg_hba.conf",
        HintSource::Store => "the hosts of Patroni's store",
        HintSource::Hosts => "/etc/hosts",
    };
    let group = |same: &[&ServerHint]| {
        let names: Vec<&str> = same.iter().map(|hint| &*hint.name).collect();
        format!("{} (in {})", names.join(", "), place(same[0].source))
    };
    hints.chunk_by(|one, next| one.source == next.source).map(group).collect::<Vec<_>>().join(" and ")
}

/// Says why a search may have missed servers. With `would_tell`, the primary names each standby.
pub fn caveat(open: &[&ServerHint], guessed: &[&ServerHint], would_tell: bool) -> Option<String> {
    let caveat = sentences! {
        !open.is_empty() => "{} may be of this cluster too.", listed(open);
        !guessed.is_empty() => "{} is taken for a server, and cannot be asked.", listed(guessed);
        open.is_empty() && !would_tell => "PostgreSQL names only the standbys that are connected.";
    };
    (!caveat.is_empty()).then(|| caveat.join(" "))
}

/// The question before the start of a primary; empty if nothing is in doubt.
pub fn start(view: &PostgresView<'_>) -> String {
    let head = &view.head;
    let doubts = |server @ PostgresServer { name, unread, timeline, .. }: &PostgresServer| {
        sentences! {
            !server.reachable => "{name} cannot be reached.";
            view.unknown.has(server) => "{name} cannot be read: {unread}.";
        view.damaged.has(server) => "{name} has corrupt data, which cannot be compared.";
            view.rivals.has(server) =>
                "{name} has commits that {head} lacks, on timeline {timeline}: they stay only on its disk.";
            view.unproven.has(server) => "{name} may have commits that {head} lacks, and loses them if it streams: their WAL \
                cannot be compared ({}).", mark_error(server);
        }
    };
    view.all.each(doubts).concat().join("\n")
}

/// The warnings of a failover about synchronous commits.
fn of_synchronous(PostgresView { all, copies, newest, .. }: &PostgresView<'_>) -> Vec<String> {
    let strict = copies.that(|server| server.needed > 0);
    let mut others = roll::unmatched(all, copies);
    others.retain(|hint| hint.source == HintSource::Synchronous);
    sentences! {
        !others.is_empty() => "If {} is a further server, commits that only it has are lost.", listed(&others);
        strict.some() && !strict.has(newest.one()) =>
            "Commits will wait for no standby: {newest} lacks the synchronous_standby_names of {strict}.";
    }
}

/// The question of a failover with the warning about hosts that the inventory has, and `servers` leaves out. They may belong to
/// another cluster.
pub fn with_left_out(question: &str, context: &InspectionContext) -> String {
    let mut text = QuestionText::of(question);
    let names: Vec<&str> = context.others.keys().map(String::as_str).collect();
    text.loss.extend(sentences! {
        !names.is_empty() => "`servers` leaves out {}. A server of this cluster that is left out is neither compared \
            nor fenced: commits that only it has are lost.", names.join(", ");
    });
    text.to_string()
}

/// The question before a failover. It fences the `old` primaries, and cannot compare those that were `reset`.
pub fn failover(
    view: &PostgresView<'_>,
    old: &ServerSet<'_>,
    reset: &ServerSet<'_>,
    followers: &ServerSet<'_>,
) -> QuestionText {
    let PostgresView { newest, newer, split, overwritten, damaged, unknown, foreign, copies, head, .. } = view;
    let new = newest.one();
    let is_whole = |server: &PostgresServer| head.has(server) && !view.ahead.some() && !view.rivals.some();
    let act = |server @ PostgresServer { name, .. }: &PostgresServer| {
        sentences! {
            true => "Promote {name} ({}), at {}: no standby in reach has more WAL.", server.unit, server.lsn.as_deref().unwrap_or("?");
            !server.committed.is_empty() => "Its last commit is of {} UTC.", server.committed.split('.').next().unwrap_or_default();
            server.apply_delay > 0 || server.paused => "It holds changes back, and will apply them all.";
            server.blocked || server.crowded => "Its clients are in the way, so it is restarted first.";
            server.needed > 0 => "If too few synchronous standbys follow it, commits go on without them.";
        }
    };
    let loss = |server @ PostgresServer { name, unread, timeline, .. }: &PostgresServer| {
        sentences! {
            !server.reachable =>
                "{name} cannot be reached: commits that only it has are lost. If it can be brought back, do that instead.";
            newer.has(server) => "{name} has commits that no standby has: they are lost.";
            reset.has(server) => "{name} cannot be compared after pg_resetwal: commits that only it has are lost.";
            !newer.has(server) && copies.has(server) && lacks(new, server) =>
                "{name} has commits of its own, on timeline {timeline}: they stay only on its disk.";
            !newer.has(server) && !reset.has(server) && (split.has(server) || overwritten.has(server)) =>
                "{name} has commits of another history: they are lost, and it needs postgres/rejoin afterwards.";
            view.blank.has(server) || damaged.has(server) => "{name} has no usable data: commits that only it had are lost.";
            unknown.has(server) => "{name} cannot be read: {unread}. Commits that only it has are lost.";
            old.has(server) && !server.unarchived.is_empty() =>
                "{name} has not archived its WAL from {} on, so the archive will have a gap.", server.unarchived;
        }
    };
    let to_do = |server @ PostgresServer { name, .. }: &PostgresServer| {
        sentences! {
            foreign.has(server) => "{name} has another cluster, and stays as it is. Keep clients away from it.";
            is_whole(server) && (server.disk_full || server.disk_read_only || server.crashed) =>
                "{name} has its data. If you can repair it, do that instead: postgres/start then loses nothing.";
            is_whole(server) && !(server.disk_full || server.disk_read_only || server.crashed) =>
                "{name} has its data: postgres/start can start it instead, and loses nothing.";
        }
    };
    let details = |server @ PostgresServer { name, .. }: &PostgresServer| {
        sentences! {
            old.has(server) => "{name} is fenced: it does not start again until postgres/rejoin makes it a standby.";
            server.route.refusal.is_some() =>
                "{name} will not follow until this is repaired: {}", server.route.refusal.as_deref().unwrap_or_default();
            followers.has(server) && (server.disabled || server.disk_full || apart(new, server) || server.last_record < new.oldest) =>
                "{name} is disabled, has a full disk or is far behind: it may need postgres/rejoin afterwards.";
            followers.has(server) && (server.paused || server.blocked || !server.too_low.is_empty()) =>
                "{name} replays nothing until you have repaired it: see `refloat diagnose`.";
        }
    };
    let all = newest.and(&[&view.all]);
    QuestionText {
        act: newest.each(act).concat(),
        loss: [all.each(loss).concat(), of_synchronous(view)].concat(),
        to_do: all.each(to_do).concat(),
        details: all.each(details).concat(),
    }
}

/// The question before a failover by Patroni, which fences nothing.
pub fn patroni_failover(view: &PostgresView<'_>) -> String {
    let none = ServerSet::default();
    let mut text = failover(view, &none, &none, &none);
    let rewinds = "When the old primary is back, Patroni may rewind it. To keep its commits, stop Patroni there first.";
    text.to_do.push(rewinds.to_owned());
    text.to_string().replace("postgres/", "postgres/patroni-")
}

pub fn patroni_rejoin(view: &PostgresView<'_>, server: &PostgresServer, params: &PostgresParams, run: &str) -> String {
    let (name, head) = (&server.name, &view.head);
    let kept = params.copy_to.clone().unwrap_or_else(|| format!("{}.before-{run}", server.data));
    let deletes = params.safety_copy == Some(false);
    let act = vec![format!("Patroni on {name} is stopped, and then gives it a new copy of {head}.")];
    let loss = sentences! {
        server.role != PostgresRole::Blank && !deletes => "Commits that only it has leave the cluster. Its old data is kept in {kept}.";
        server.role != PostgresRole::Blank && deletes => "No copy of its old data is kept: commits that only it has are lost for good.";
    };
    let to_do = sentences! {
        view.writers.has(server) => "{name} runs as a primary: its clients must move to {head}.";
        view.uncompared.has(server) => "It cannot be compared with {head}. If that was reset or restored, stop here.";
    };
    QuestionText { act, loss, to_do, details: Vec::new() }.to_string()
}

pub fn rejoin(
    view: &PostgresView<'_>,
    server: &PostgresServer,
    plan: &RejoinOutput,
    params: &PostgresParams,
    run: &str,
    has_donor: bool,
) -> String {
    let RejoinOutput { by, sets_aside, .. } = *plan;
    let name = &server.name;
    let head = &view.head;
    let kept = params.copy_to.clone().unwrap_or_else(|| format!("{}.before-{run}", server.data));
    let deletes = params.safety_copy == Some(false);
    let act = vec![format!("{name} ({}) becomes a standby of {head}, by {by}.", server.unit)];
    let fate = sentences! {
        server.role == PostgresRole::Blank => "It has no data. If its disk is only not mounted, mount that instead.";
        by == RejoinMethod::Following => "It keeps its data.";
        by == RejoinMethod::Rewind && !sets_aside => "It has no commits of its own. If the rewind fails, it gets a new copy.";
        sets_aside && !deletes => "Commits that only it has leave the cluster. Its old data is kept in {kept}.";
    };
    let loss = sentences! {
        true => "{}", fate.concat();
        by != RejoinMethod::Following && deletes => "No copy of its old data is kept: commits that only it has are lost for good.";
        view.skipped.has(server) => "After pg_resetwal on {head}, it may have the better copy.";
        view.overwritten.has(server) =>
            "Its WAL was overwritten, so that folder may lack them: save them with pg_dump while it runs.";
    };
    let to_do = sentences! {
        view.uncompared.has(server) => "It cannot be compared with {head}. If that was reset or restored, stop here.";
        server.standby_name.is_empty() && !has_donor && params.conninfo.is_none() =>
            "No server has a primary_conninfo to copy, so it will not verify the primary's certificate. To set that \
            or other options, add conninfo='sslmode=verify-full sslrootcert=FILE'.";
    };
    let details = sentences! {
        server.role != PostgresRole::Standby && !server.unarchived.is_empty() && !deletes =>
            "The WAL that it has not archived is kept in {}.unarchived-{run}.", server.data;
    };
    QuestionText { act, loss, to_do, details }.to_string()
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

impl fmt::Display for PostgresManager {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Patroni => f.write_str("Patroni"),
            Self::PatroniFile(data) => write!(f, "Patroni (it wrote {data}/patroni.dynamic.json)"),
            Self::Repmgr => f.write_str("repmgrd"),
            Self::AutoFailover => f.write_str("pg_autoctl"),
            Self::Restore => f.write_str("a restore (recovery.signal)"),
            Self::Pacemaker => f.write_str("Pacemaker"),
            Self::Unit(unit) => write!(f, "the unit {unit}.service (see pg_service)"),
            Self::Container => f.write_str("a container"),
        }
    }
}

/// A text that names Patroni's form of each recovery, since the plain forms refuse there.
pub fn through_patroni(text: &str) -> String {
    let renamed = |text: String, name| text.replace(&format!("postgres/{name}"), &format!("postgres/patroni-{name}"));
    let text = text.replace("stop PostgreSQL on", "stop Patroni on");
    ["start", "failover", "rejoin"].into_iter().fold(text, renamed)
}
