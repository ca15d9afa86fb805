//! Patroni's rules: whom it may promote and why not, and whether an election is under way.
//!
//! The cause, the proposal and the guard of `postgres/patroni-failover` all ask [`PatroniElection::of`].

use super::advice::set::ServerSet;
use super::advice::view::PostgresView;
use super::model::{PatroniLeader, PatroniReading, PatroniSettings, PostgresServer};
use super::pause::{has_lock, lock_holder};
use refloat_facts::last_exit::ErrorGroup;

/// The default of `wal_retrieve_retry_interval`, and a second for the attempt.
const RETRY_SECONDS: u64 = 6;

/// The reason why Patroni does not promote a standby by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PromotionBar {
    NoFailover,
    NoWatchdog,
    NotSynchronous,
    Lags { bytes: u64, maximum: u64 },
}

impl PromotionBar {
    /// The reason why Patroni also rejects a person's failover to this server.
    pub fn absolute(server: &PostgresServer) -> Option<Self> {
        let rules = &server.patroni.as_ref()?.rules;
        rules.nofailover.then_some(Self::NoFailover).or(rules.lacks_watchdog.then_some(Self::NoWatchdog))
    }

    fn of(server: &PostgresServer, settings: Option<PatroniSettings>) -> Option<Self> {
        Self::absolute(server).or_else(|| {
            let rules = &server.patroni.as_ref()?.rules;
            let settings = settings?;
            if settings.is_synchronous && rules.is_synchronous == Some(false) {
                return Some(Self::NotSynchronous);
            }
            let maximum = settings.maximum_lag;
            rules.lag.filter(|lag| *lag > maximum).map(|bytes| Self::Lags { bytes, maximum })
        })
    }
}

/// The names of standbys, each with its bar.
pub type PromotionBars = Vec<(String, PromotionBar)>;

/// The sign that a leader lives, although its PostgreSQL answers no standby.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaderSign {
    ApiAnswers,
    /// It has been out of their reach for longer than its lock lasts.
    Outlasts {
        seconds: u64,
        ttl: u64,
    },
}

impl LeaderSign {
    fn of(electors: &ServerSet<'_>, settings: Option<PatroniSettings>) -> Option<Self> {
        if electors.any(|server| other_leader(server).is_some_and(|leader| leader.answers)) {
            return Some(Self::ApiAnswers);
        }
        let direct =
            electors.that(|server| other_leader(server).is_some_and(|leader| server.upstream.contains(&leader.host)));
        let seconds = direct.each(unanswered_seconds).into_iter().min()?;
        let settings = settings?;
        (seconds > settings.ttl + settings.loop_wait).then_some(Self::Outlasts { seconds, ttl: settings.ttl })
    }
}

fn other_leader(server: &PostgresServer) -> Option<&PatroniLeader> {
    server.patroni.as_ref()?.other_leader.as_ref()
}

/// The seconds for which a standby has at least tried in vain to reach its upstream: in one attempt, or in a series.
fn unanswered_seconds(server: &PostgresServer) -> u64 {
    let is_series = |group: &&ErrorGroup| {
        let longest = (group.count as u64 + 1) * RETRY_SECONDS;
        group.text.contains("could not connect to the primary server")
            && group.last_seconds <= 2 * RETRY_SECONDS
            && group.first_seconds <= longest
    };
    let series =
        server.signs.exit.iter().flat_map(|log| &log.groups).filter(is_series).map(|group| group.first_seconds);
    if server.upstream_answers { 0 } else { series.chain(server.connecting_seconds).max().unwrap_or(0) }
}

/// The state of the election, while no server leads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PatroniElection {
    /// The API of the standby to promote does not answer.
    Unasked,
    /// The member with the lock runs, so Patroni is starting or promoting it.
    Held { holder: String },
    /// A member that is gone has the lock, for at most `ttl` seconds. With `bars`, no standby is elected then.
    Locked { ttl: Option<u64>, bars: PromotionBars },
    /// A member that refloat cannot ask has the lock, and is shown to renew it.
    Renewed { holder: String, sign: LeaderSign },
    /// The lock is free, and a standby may take it.
    UnderWay { seconds_left: u64 },
    /// The lock is free, and nothing tells since when.
    Untimed,
    /// The lock is free, and Patroni's rules let no standby take it.
    Barred { seconds: Option<u64>, bars: PromotionBars },
    /// The lock has been free for longer than an election takes. `bars` are those of some standbys.
    Overdue { seconds: u64, bars: PromotionBars },
}

/// The settings of the cluster, from any member that has told them.
pub fn settings(servers: &ServerSet<'_>) -> Option<PatroniSettings> {
    servers.0.iter().find_map(|server| server.patroni.as_ref()?.rules.settings)
}

/// Whether its Patroni runs, reaches its store, and is not paused.
fn can_elect(server: &PostgresServer) -> bool {
    server.patroni.is_some() && !server.manager_stopped && !server.manager_paused && server.waits_for.is_none()
}

/// The standbys whose Patroni looks for a new leader.
pub fn electors<'a>(view: &PostgresView<'a>) -> ServerSet<'a> {
    view.standbys.that(|server| !view.writers.some() && !view.standby_leader.some() && can_elect(server))
}

/// The seconds for which the lock has at least been free, by the standbys that answer.
///
/// A standby that finds it free and does not take it follows nobody from then on, and Patroni writes that into its
/// settings. One that still follows has not had that round yet. In a standby cluster, all go on to follow its source.
fn leaderless_seconds(electors: &ServerSet<'_>, settings: PatroniSettings) -> Option<u64> {
    let since = |server: &PostgresServer| {
        let rules = &server.patroni.as_ref().filter(|own| server.answers && !own.rules.ignores_leader)?.rules;
        if server.upstream.is_empty() { rules.settings_age } else { Some(0) }
    };
    if settings.is_standby_cluster { None } else { electors.each(since).into_iter().flatten().min() }
}

impl PatroniElection {
    /// `None` if a server leads, or no Patroni can elect.
    pub fn of(view: &PostgresView<'_>) -> Option<Self> {
        let electors = Some(electors(view)).filter(ServerSet::some)?;
        let settings = settings(&view.managed);
        let readings = view.managed.that(can_elect).0.into_iter().filter_map(|server| server.patroni.as_ref());
        let readings: Vec<&PatroniReading> = readings.filter(|reading| reading.answers).collect();
        let is_unasked = |server: &PostgresServer| server.patroni.as_ref().is_some_and(|reading| !reading.answers);
        if readings.is_empty() || electors.any(|server| view.newest.has(server) && is_unasked(server)) {
            return Some(Self::Unasked);
        }
        if let Some(holder) = view.managed.that(|server| can_elect(server) && has_lock(view, server)).first_name() {
            return Some(Self::Held { holder });
        }
        let bar = |server: &PostgresServer| Some((server.name.clone(), PromotionBar::of(server, settings)?));
        let bars: PromotionBars = electors.each(bar).into_iter().flatten().collect();
        let are_all_barred = bars.len() == electors.0.len();
        // the list is read from the store anew, and the status is that of the last round
        let is_listed = readings.iter().any(|reading| reading.rules.lists_members);
        let is_locked =
            if is_listed { lock_holder(view).is_some() } else { readings.iter().any(|reading| !reading.is_unlocked) };
        let unasked = if view.managed.any(|server| has_lock(view, server)) { None } else { lock_holder(view) };
        if let Some((holder, sign)) = unasked.zip(LeaderSign::of(&electors, settings)) {
            return Some(Self::Renewed { holder: holder.into(), sign });
        }
        if is_locked {
            let bars = if are_all_barred { bars } else { Vec::new() };
            return Some(Self::Locked { ttl: settings.map(|settings| settings.ttl), bars });
        }
        let seconds = settings.and_then(|settings| leaderless_seconds(&electors, settings));
        // a member that has given the lock up stays out of the race for `ttl`
        let limit = settings.map(|settings| settings.ttl + 2 * settings.loop_wait);
        Some(match seconds.zip(limit) {
            _ if are_all_barred => Self::Barred { seconds, bars },
            Some((seconds, limit)) if seconds >= limit => Self::Overdue { seconds, bars },
            Some((seconds, limit)) => Self::UnderWay { seconds_left: limit - seconds },
            None => Self::Untimed,
        })
    }

    /// Whether Patroni is shown to elect nobody.
    pub fn is_stuck(&self) -> bool {
        matches!(self, Self::Barred { .. } | Self::Overdue { .. })
    }
}
