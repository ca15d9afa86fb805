//! The summary of a survey, and the words that it shares with the recoveries.

use std::fmt;

use super::advice::PostgresAdvice;
use super::advice::view::PostgresView;
use super::model::{BlockingSession, HintSource, PostgresManager, PostgresServer, ServerHint};
use super::survey::{connected, has_store};
use crate::checks::ServiceChecks;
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
        view.standby_leader.some() =>
            "{} leads a standby cluster of Patroni. Standbys that follow it: {} of {}.",
            view.standby_leader, following.0.len(), view.all.0.len() - 1;
        view.is_standby_cluster() => "No server leads this standby cluster of Patroni.";
        writers.0.len() > 1 => "There is more than one primary.";
        !head.and(&[&view.silent, &view.unknown]).some() => "No server is a primary.";
        !head.some() => "No server that can be reached and read is a primary.";
        advice.state != QuorumHealth::Outage && view.all.0.len() == 1 =>
            "{head} is the primary of PostgreSQL, and the only server that was asked.";
        advice.state != QuorumHealth::Outage && connected(view).some() =>
            "{head} is the primary of PostgreSQL. Standbys that follow it: {} of {}, and maybe {}.",
            following.0.len(), view.all.0.len() - 1, connected(view);
        advice.state != QuorumHealth::Outage =>
            "{head} is the primary of PostgreSQL. Standbys that follow it: {} of {}.",
            following.0.len(), view.all.0.len() - 1;
        !writers.some() => "The primary {head} is stopped.";
        head.one().crowded => "The primary {head} refuses new clients.";
        !head.one().answers => "The primary {head} does not answer.";
        head.one().shut => "Clients do not reach the primary {head}.";
        advice.jammed => "The primary {head} makes commits wait for a synchronous standby.";
        true => "The primary {head} takes no writes.";
    };
    let mut summary = summary[0].clone();
    checks(view).qualify(advice.state, &mut summary);
    summary
}

/// The readings on which "healthy" rests. The survey has its own finding for each failure.
fn checks(view: &PostgresView<'_>) -> ServiceChecks {
    let driven = view.managed.that(|server| server.patroni.is_some());
    // the API answers from a cache, so only the log shows a store that refuses Patroni
    let is_checked =
        |server: &PostgresServer| has_store(server) && server.patroni.as_ref().is_some_and(|own| own.shows_log);
    let store = driven.some().then(|| ("Patroni's store", !driven.any(|server| !is_checked(server))));
    let reads = view.head.and(&[&view.standby_leader]).any(|server| server.answers);
    ServiceChecks::of([("reads", reads), ("writes", false)].into_iter().chain(store))
        .besides([("the logs", !view.installed.any(|server| !server.signs.shows_log()))])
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
