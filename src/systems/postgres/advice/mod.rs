//! The state of a primary with its standbys, and the ways on. It is pure, and `tests/systems/timelines.rs` checks it
//! against a model.

pub mod roll;
pub mod set;
pub mod view;

use super::model::{PostgresRole, PostgresServer, PostgresStartFailure};
use refloat_quorum::QuorumHealth;
use set::ServerSet;
use view::{PostgresView, lacks};

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent findings")]
pub struct PostgresAdvice<'a> {
    pub state: QuorumHealth,
    pub serves: bool, // one primary takes writes, whatever else is unknown
    pub jammed: bool, // commits wait for a standby
    pub wraps: bool,
    pub unarchived: bool,
    pub needs_primary: bool,
    pub idle_slots: Vec<String>,
    pub out: ServerSet<'a>, // they do not follow a primary that answers, and need a `route`
    pub locked_out: ServerSet<'a>,
    pub to_start: ServerSet<'a>,
    pub start_loses: ServerSet<'a>,
    pub to_point: ServerSet<'a>,
    pub to_rebuild: ServerSet<'a>,
    pub own_writes: bool, // of the first to rebuild
    pub new_copy: bool,   // its data seems to fit, and it does not start
    pub alone: bool,      // the primary is the only server, and nothing streams from it
    pub release_commits: bool,
    pub require_standbys: bool,
    pub promote: ServerSet<'a>,
    pub failed: ServerSet<'a>, // the server that was the primary, as far as the others tell
    pub failover_loses: ServerSet<'a>,
}

fn ails(server: &PostgresServer) -> bool {
    let lags = server.role == PostgresRole::Standby && (server.blocked || server.stalled);
    let is_unattended = server.manager_stopped || server.manager_paused || server.waits_for.is_some();
    lags || is_unattended
        || server.lags()
        || server.empty_start().is_some()
        || server.lock_queue.is_some()
        || !server.unbound.is_empty()
        || server.looping
        || server.patroni_exit().is_some()
        || !server.unaccepted_databases().is_empty()
        || server.crowded
        || server.shut
        || server.disk_read_only
        || !server.expired.is_empty()
        || !server.unread.is_empty()
}

/// Whether the primary's commits wait for a standby, or would.
fn commits_wait(view: &PostgresView<'_>) -> bool {
    let head = view.head.one();
    head.commits_wait || view.short && !head.released && !head.local_commits
}

/// Whether WAL waits for the archive. A stopped primary counts only if that may have filled its disk.
fn archiving_fails(primary: &PostgresServer) -> bool {
    !primary.unarchived.is_empty() && !primary.archive_kept_up && (primary.answers || primary.disk_full)
}

fn takes_clients(primary: &PostgresServer) -> bool {
    primary.answers && !(primary.crowded || primary.shut || primary.refuses_writes())
}

/// Whether it reaches the primary, and can write its WAL.
fn could_follow(server: &PostgresServer) -> bool {
    !(server.route.cut || server.stalled || server.disk_read_only) && server.unmounted.is_empty()
}

/// Whether another program has yet to give it a login for replication. Any that refloat tries is then a guess.
fn awaits_login(server: &PostgresServer) -> bool {
    !server.manager.is_empty() && server.standby_name.is_empty()
}

/// Whether the head is the one primary, has the newest data, and runs or may be started.
fn can_build_on_head(view: &PostgresView<'_>) -> bool {
    let head = view.head.one();
    let has_rival = view.fed.some() || view.rivals.any(|server| server.role == PostgresRole::Primary);
    let must_rest = view.stopped.has(head) && (head.disk_read_only || has_rival);
    let is_undisputed = view.head.some() && view.writers.0.len() < 2 && !view.ahead.some();
    is_undisputed && !head.disk_full && !must_rest
}

pub fn advise<'a>(view: &PostgresView<'a>) -> PostgresAdvice<'a> {
    let PostgresView { installed, standbys, writers, ahead, silent, unknown, damaged, fed, newest, rivals, .. } = view;
    let head = view.head.one();
    let mut advice = PostgresAdvice::default();
    let live = head.answers;
    let rests = view.stopped.has(head);
    let released = head.answers && head.released;
    let stuck = live && (head.stalled || head.ids_left <= head.reserved_ids());
    advice.jammed = live && commits_wait(view);
    advice.wraps = live && head.ids_left < 100_000_000;
    advice.unarchived = archiving_fails(head);
    let held_up = installed.that(|server| server.disk_full || server.paused);
    let all_follow = view.following.0.len() + 1 == view.all.0.len() && !held_up.some();
    let whole = all_follow && !released && !view.short && !view.without_source().some();
    advice.alone = live && view.all.0.len() == 1 && head.senders.is_empty();
    let lacks_server = !view.missing.is_empty() || advice.alone && (head.lets_replicate || head.slots_in_use);
    let blind = view.unread.some() || view.copies.any(|server| server.denied);
    // its files show whether a server that refuses its own user is a primary
    let may_serve = view.unread.some() || writers.some() || view.is_standby_cluster();
    advice.serves = writers.0.len() <= 1 && takes_clients(head) && !(stuck || advice.jammed)
        || view.standby_leader.any(|server| !server.crowded);
    let has_flaw = advice.unarchived || advice.wraps || head.few_members_left().is_some() || lacks_server;
    advice.state = match writers.0.len() {
        _ if blind && may_serve || !installed.some() || view.managed.but(&[installed]).some() => QuorumHealth::Unknown,
        0 if fed.some() && !view.is_standby_cluster() => QuorumHealth::Unknown,
        _ if !advice.serves => QuorumHealth::Outage,
        _ if whole && !(installed.any(ails) || has_flaw) => QuorumHealth::Healthy,
        _ => QuorumHealth::Degraded,
    };
    let mut unclaimed = head.idle_slots.clone();
    unclaimed.retain(|slot| !standbys.any(|server| server.slot == *slot));
    // a physical slot may wait for a standby that is away
    advice.idle_slots.clone_from(if whole && !lacks_server || head.disk_full {
        &unclaimed
    } else {
        &head.idle_logical
    });

    let may_act = !blind && !view.managed.some();
    advice.out = installed.that(|_| live).but(&[&view.head, &view.following, &view.holding, &view.foreign]);
    // a diagnosis does not try the login of a donor
    let tried = advice.out.that(|server| !view.donor(server).some() && !awaits_login(server));
    advice.locked_out = tried.that(|server| !server.route.cut && server.route.refusal.is_some());
    let fit = advice.out.that(could_follow);
    let failing = view.in_line.that(|server| server.failure == Some(PostgresStartFailure::Data));
    let failing = failing.and(&[&view.stopped.that(|server| server.failure == Some(PostgresStartFailure::Unclear))]);
    let starting = view.stopped.but(&[&failing]);
    let returning = fit.but(&[&advice.locked_out, &held_up, &starting, writers, unknown, &view.unproven]);
    let keeping = returning.but(&[&view.blank, damaged, &view.diverged, &view.outrun, &failing]);
    let to_rebuild = returning.but(&[&keeping]);
    // nothing shows that a damaged or outrun copy has none, or one that only an archive keeps in line
    let unmarked = failing.but(&[&view.ask_head]);
    advice.own_writes = view.own_writes.and(&[damaged, &view.outrun, &unmarked]).has(to_rebuild.one());
    advice.new_copy = failing.has(to_rebuild.one());
    // a server that cannot be read may have been promoted since the primary stopped
    let would_start = rests || view.managed.has(head) && !head.running;
    advice.start_loses = rivals.and(&[&view.unproven, silent, unknown, damaged]).that(|_| would_start);
    if may_act && !stuck && can_build_on_head(view) {
        advice.to_start = view.stopped.clone();
        advice.to_rebuild = to_rebuild;
        advice.to_point = keeping.that(|server| server.answers || !server.running);
        advice.release_commits = advice.jammed && view.short;
        advice.require_standbys = released && !view.short;
    }

    let against = writers.and(&[fed, &view.newer, &view.split, &view.overwritten, unknown]);
    let is_gone = (!view.head.some() || ahead.some() || head.crashed) && !view.is_standby_cluster();
    advice.needs_primary = is_gone && !against.some() && !view.foreign.any(|server| server.running);
    // a full disk comes first, unless a slot has filled it and leaves nothing to delete
    let is_due = may_act && advice.needs_primary && !(head.disk_full && unclaimed.is_empty());
    advice.promote = newest.that(|server| is_due && !view.lacks_witness() && view.obstacle(server).is_none());
    let led = |server: &PostgresServer| view.head.has(server) && !ahead.some();
    advice.failed = view
        .all
        .best(|server| (led(server), !standbys.has(server), newest.one().streams_from(server), !server.reachable));
    let overruled =
        view.copies.that(|server| newest.some() && server.role != PostgresRole::Fenced && lacks(newest.one(), server));
    // where no server is a primary, the one that stands in for it loses nothing
    let failed = advice.failed.but(&[standbys, newest]);
    advice.failover_loses =
        failed.and(&[silent, damaged, &view.blank, rivals, &overruled, &view.barred_with_commits()]);
    advice
}
