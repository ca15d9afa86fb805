//! The refusals, the question and the targets of each recovery. Each function is pure, and returns its refusals.

use super::advice::set::ServerSet;
use super::advice::view::{PostgresView, apart, left_at, mark_error, skips};
use super::model::{PostgresParams, PostgresRole, PostgresServer, PostgresTargets, RejoinMethod};
use super::survey;
use crate::keep_away::BlockUntil;
use crate::postgres::outputs::{FailoverOutput, PostgresOutputs, PostgresPlanOutput, RejoinOutput};
use crate::postgres::refusals::{
    CannotCancelQuery, CannotChangePostgres, CannotFailOver, CannotFencePrimary, CannotPromote, CannotRejoinPostgres,
    CannotRestartPostgres, CannotStartPostgres, CannotSwitchCommits, NoReplicationLogin, OtherManager,
    PromotionFellShort, UnreadPostgres,
};
use crate::postgres::words;
use crate::refusal::Refusals;

fn problem(server: &PostgresServer) -> String {
    if server.problem.is_empty() { &server.unread } else { &server.problem }.clone()
}

/// Refuses for the problem of each of these servers.
pub fn problems(servers: &ServerSet<'_>) -> Refusals {
    let mut refuse = Refusals::default();
    for server in &servers.0 {
        refuse.of_host(&server.name, Some(UnreadPostgres::Server { why: problem(server) }));
    }
    refuse
}

pub fn in_charge(PostgresView { managed, unread, copies, unknown, up, .. }: &PostgresView<'_>) -> Refusals {
    let denied = copies.that(|server| server.denied);
    let mut refuse = Refusals::default();
    let is_for_good = up.some() && !up.any(|server| server.present && !server.manages_for_good);
    refuse.when(
        managed.some() && is_for_good,
        OtherManager::Managed { manager: managed.one().manager.clone(), managed: managed.names() },
    );
    refuse.when(
        managed.some() && !is_for_good,
        CannotChangePostgres::PartlyManaged { manager: managed.one().manager.clone(), managed: managed.names() },
    );
    refuse.append(&problems(unread));
    refuse.when(denied.some(), CannotChangePostgres::Denied { denied: denied.names() });
    refuse.when(!copies.some() && unknown.some(), CannotChangePostgres::NoCopyRead { problems: problems(unknown) });
    refuse.when(!copies.and(&[unknown, unread, managed]).some(), CannotChangePostgres::NoData);
    refuse
}

pub fn start(view: &PostgresView<'_>, found: &mut PostgresOutputs) -> Refusals {
    let PostgresView { head, ahead, fed, stopped, .. } = view;
    let rests = stopped.has(head.one());

    found.needless.when(head.one().running && !stopped.some(), CannotStartPostgres::AllRun);
    found.question = if rests { words::start(view) } else { String::new() };
    let mut refuse = Refusals::default();
    refuse.when(!head.some(), CannotStartPostgres::NoPrimary);
    refuse.when(ahead.some(), CannotStartPostgres::NewerData { ahead: ahead.names(), head: head.names() });
    refuse.when(head.one().disk_full, CannotStartPostgres::DiskFull { head: head.names() });
    refuse.when(rests && head.one().disk_read_only, CannotStartPostgres::DiskReadOnly { head: head.names() });
    refuse.when(rests && fed.some(), CannotStartPostgres::OtherPrimary { fed: fed.names() });
    refuse
}

pub fn restart(view: &PostgresView<'_>, found: &mut PostgresOutputs, targets: &mut PostgresTargets) -> Refusals {
    let unbound = survey::unbound(view);
    targets.to_restart = unbound.names();
    found.needless.when(!unbound.some(), CannotRestartPostgres::AllListen);
    // a primary that listens again gets clients again
    let has_rival = view.writers.0.len() > 1 || view.ahead.some() || view.fed.some();
    let mut refuse = Refusals::default();
    refuse.when(unbound.some() && has_rival, CannotRestartPostgres::OtherPrimary { head: view.head.names() });
    refuse
}

pub fn cancel(view: &PostgresView<'_>, params: &PostgresParams, found: &mut PostgresOutputs) -> Refusals {
    let blocker = survey::blocker(view);
    found.needless.when(blocker.is_none(), CannotCancelQuery::NoBlocker);
    found.question = blocker.map(words::session).unwrap_or_default();
    found.plan = Some(PostgresPlanOutput::Cancel(blocker.cloned().unwrap_or_default()));
    let mut refuse = Refusals::default();
    let is_other = blocker.zip(params.pid).is_some_and(|(session, pid)| session.pid != pid);
    refuse.when(is_other, CannotCancelQuery::OtherBlocker { now: found.question.clone() });
    refuse
}

pub fn synchronous(
    view: &PostgresView<'_>,
    &PostgresParams { required, force, .. }: &PostgresParams,
    found: &mut PostgresOutputs,
) -> Refusals {
    let PostgresView { head, stopped, .. } = view;
    let primary = view.head.one();
    let leads = primary.answers && view.writers.0.len() == 1 && !view.ahead.some();
    found.needless.when(leads && !required && (!view.short || primary.released), CannotSwitchCommits::NoneIsLost);
    found
        .needless
        .when(leads && required && !primary.released, CannotSwitchCommits::NotReleased { head: head.names() });
    let mut refuse = Refusals::default();
    refuse.when(!primary.answers, CannotSwitchCommits::NoPrimary);
    refuse.when(primary.answers && !leads, CannotSwitchCommits::OtherPrimary { head: head.names() });
    refuse.when(required && view.short, CannotSwitchCommits::TooFew);
    refuse.when(
        !required && !force && view.short && stopped.any(|server| primary.confirming([&server.standby_name]) > 0),
        CannotSwitchCommits::OnlyStopped { stopped: stopped.names() },
    );
    refuse
}

/// The standbys that follow after a failover, and those of them that must be told. A cascade stays as it is; a list
/// of hosts or a floating address is none.
pub fn followers<'a>(view: &PostgresView<'a>) -> (ServerSet<'a>, ServerSet<'a>) {
    let all = view.standbys.but(&[&view.newest, &view.split, &view.overwritten]);
    let is_standby =
        |name: &String| view.standbys.any(|server| server.addresses.contains(name) && !server.upstream.contains(name));
    (all.clone(), all.that(|server| server.has_host_list || !server.upstream.iter().any(is_standby)))
}

pub fn failover(
    view: &PostgresView<'_>,
    params: &PostgresParams,
    found: &mut PostgresOutputs,
    targets: &mut PostgresTargets,
) -> Refusals {
    let PostgresView {
        newest,
        newer,
        split,
        overwritten,
        damaged,
        unknown,
        foreign,
        copies,
        standbys,
        silent,
        head,
        ..
    } = view;
    let new = newest.one();
    let (followers, direct) = followers(view);
    let named = view.all.that(|server| params.primary.contains(&server.name));
    let keeps = !params.discard_data;
    let old = named.that(|server| view.installed.has(server)).but(&[foreign, standbys, newest]).and(&[&view.primaries]);
    let reset = split.that(|server| skips(server, new) || skips(new, server));
    let able = followers.that(|server| !server.disabled && !server.disk_full && server.too_low.is_empty());
    let replaying =
        able.that(|server| !(server.paused || server.blocked || server.stalled) && (server.answers || !server.crowded));
    targets.candidate = newest.first_name();
    targets.to_fence = old.names();
    targets.followers = followers.names();
    targets.to_point = direct.names();
    targets.to_start = able.that(|server| !server.running).names();
    targets.to_await = replaying.that(|server| !apart(new, server)).names();
    let cut_off =
        silent.that(|server| if named.one().reachable { !head.some() || view.ahead.some() } else { named.has(server) });
    found.primary = new.clone();
    found.needless.when(view.fed.some(), CannotFailOver::PrimaryAnswers { fed: view.fed.names() });
    found.plan = Some(PostgresPlanOutput::Failover(FailoverOutput {
        cut_off: cut_off.names(),
        away: cut_off.0.iter().flat_map(|server| server.addresses.clone()).collect(),
        keep_away: super::given_up::keep_away(
            &cut_off.0,
            new,
            if new.patroni.is_some() { BlockUntil::Saved } else { BlockUntil::Fenced },
        ),
        slots: direct.each(|server| server.slot.clone()).join(" "),
        standbys: standbys.but(&[newest]).names(),
    }));
    found.question = words::failover(view, &old, &reset, &followers).to_string();
    let mut refuse = Refusals::default();
    refuse.when(!newest.some(), CannotFailOver::NoStandby);
    refuse.when(
        !view.writers.some() && standbys.has(named.one()) && view.all.but(&[standbys]).some(),
        CannotFailOver::NamedStandby { named: named.names() },
    );
    refuse.when(
        foreign.any(|server| server.role == PostgresRole::Standby),
        CannotFailOver::TwoClusters { foreign: foreign.names(), copies: copies.names() },
    );
    refuse.when(
        keeps && view.lacks_witness(),
        CannotFailOver::MissingStandby {
            hints: view.missing.iter().copied().cloned().collect(),
            newest: newest.names(),
        },
    );
    refuse.when(keeps && newer.some(), CannotFailOver::PrimaryIsNewer { newer: newer.names() });
    refuse.when(keeps && reset.some(), CannotFailOver::Reset { reset: reset.names(), newest: newest.names() });
    refuse.when(
        keeps && split.but(&[&reset]).some(),
        CannotFailOver::OtherHistory { split: split.names(), newest: newest.names() },
    );
    refuse.when(keeps && overwritten.some(), CannotFailOver::Overwritten { overwritten: overwritten.names() });
    refuse.when(keeps && damaged.some(), CannotFailOver::Damaged { damaged: damaged.names() });
    refuse.when(
        keeps && unknown.some(),
        CannotFailOver::Unread { errors: unknown.each(|server| server.unread.clone()), unknown: unknown.names() },
    );
    refuse.extend(view.obstacle(new).map(|obstacle| CannotFailOver::Obstacle { newest: newest.names(), obstacle }));
    refuse
}

/// The reasons why the standbys other than the newest could not lead.
pub fn unfit_standbys(view: &PostgresView<'_>) -> impl Iterator<Item = CannotFailOver> {
    let unfit = |server: &PostgresServer| {
        Some(CannotFailOver::Unfit { name: server.name.clone(), obstacle: view.obstacle(server)? })
    };
    view.standbys.but(&[&view.newest]).0.into_iter().filter_map(unfit)
}

/// Compares the standbys again, just before the promotion.
pub fn promote(now: &ServerSet<'_>, before: &PostgresView<'_>) -> Refusals {
    let chosen = before.newest.one();
    let unread = now.that(|server| server.unasked || server.timeline == 0);
    let new = now.that(|server| server.name == chosen.name).one();
    let stray = before.stray.that(|server| apart(chosen, server)).names();
    let standbys = &before.standbys;
    let direct = standbys.that(|server| !standbys.any(|other| server.streams_from(other))).names();
    let has_more = |server: &PostgresServer| server.timeline >= new.timeline && server.last_record > new.last_record;
    // in a check of a healthy cluster, they move on
    let now = now.that(|_| !before.writers.some() && !unread.some());
    let mut refuse = Refusals::default();
    refuse.when(unread.some(), CannotPromote::Unread { problems: problems(&unread) });
    refuse.when(
        now.has(new) && (new.timeline, new.last_record) < (chosen.timeline, chosen.last_record),
        CannotPromote::HasLess { name: new.name.clone() },
    );
    refuse.when(now.any(|server| has_more(server) && !stray.contains(&server.name)), CannotPromote::AnotherIsNewer);
    refuse
        .when(now.any(|server| server.upstream_answers && direct.contains(&server.name)), CannotPromote::PrimaryIsBack);
    refuse
}

/// Checks that the new primary has replayed all the WAL for which it was chosen.
pub fn promoted(now: &ServerSet<'_>, chosen: &PostgresServer) -> Refusals {
    let mut refuse = problems(&now.that(|server| server.unasked || server.timeline == 0));
    // its own writes say nothing about that, so the end of the old timeline counts
    let is_short =
        |server: &PostgresServer| left_at(server, chosen).unwrap_or(server.last_record + 1) <= chosen.last_record;
    refuse.when(
        refuse.is_empty() && now.any(|server| server.name == chosen.name && is_short(server)),
        PromotionFellShort::Wal { name: chosen.name.clone(), position: chosen.lsn.clone().unwrap_or_default() },
    );
    refuse
}

/// Judges a server that was silent when `new` was promoted.
pub fn fence(
    back: &PostgresServer,
    now: &ServerSet<'_>,
    new: &PostgresServer,
    found: &mut PostgresOutputs,
) -> Refusals {
    let others = now.that(|server| server.name != back.name && server.system == new.system);
    let writers = others.that(|server| server.running && server.role == PostgresRole::Primary);
    let leads = back.was_primary;
    let has_written =
        leads && (skips(new, back) || back.last_commit >= left_at(new, back).unwrap_or(new.last_record + 1));
    let due = !matches!(back.role, PostgresRole::Standby | PostgresRole::Fenced | PostgresRole::Absent);
    // a primary that runs can take its first write at any moment
    found.plan = Some(PostgresPlanOutput::Fence { due, has_written, loses: has_written || leads && back.running });
    let all = [
        (back.unasked || !back.reachable, CannotFencePrimary::Unread { why: back.problem.clone() }),
        (!back.manager.is_empty() || !back.problem.is_empty(), CannotFencePrimary::NotManaged),
        (!back.system.is_empty() && back.system != new.system, CannotFencePrimary::OtherCluster),
        (leads && back.timeline > new.timeline + 1, CannotFencePrimary::PromotedLater),
        (leads && !others.any(|server| server.timeline > new.timeline), CannotFencePrimary::MayBeBest),
        (
            leads && back.timeline > new.timeline && !writers.any(|server| server.name == new.name),
            CannotFencePrimary::PromotedToo,
        ),
        (has_written && back.running && !writers.some(), CannotFencePrimary::OnlyPrimary),
    ];
    let mut refuse = Refusals::default();
    refuse.extend(all.into_iter().find_map(|(holds, reason)| holds.then_some(reason)));
    refuse
}

/// The mildest way to make a server a standby, and whether that keeps a second copy of its data.
fn way_back(view: &PostgresView<'_>, server: &PostgresServer, params: &PostgresParams) -> (RejoinMethod, bool) {
    let fits = view.copies.but(&[&view.outrun, &view.unlike, &view.unproven, &view.overwritten]).has(server);
    let rewinds = server.rewindable && server.route.rewinder.is_some() && !server.lacks.contains(&"pg_rewind".into());
    // pg_rewind needs the WAL of both sides back to their fork
    let is_reset =
        skips(view.head.one(), server) || left_at(view.head.one(), server).is_some_and(|fork| fork <= server.reset_at);
    match fits && !is_reset && !params.new_copy {
        true if !view.diverged.has(server) => (RejoinMethod::Following, false),
        true if rewinds && server.needs_wal == 0 && left_at(view.head.one(), server).is_some() => {
            (RejoinMethod::Rewind, view.own_writes.has(server))
        }
        _ => (RejoinMethod::NewCopy, server.role != PostgresRole::Blank),
    }
}

pub fn rejoin(
    view: &PostgresView<'_>,
    params: &PostgresParams,
    run: &str,
    found: &mut PostgresOutputs,
    targets: &mut PostgresTargets,
) -> Refusals {
    let PostgresView { head, ahead, writers, .. } = view;
    let primary = view.head.one();
    let keeps = !params.discard_data;
    let server @ PostgresServer { name, unmounted, unread, .. } =
        view.all.that(|server| params.server.contains(&server.name)).one();
    if writers.has(server) && writers.0.len() == 1 {
        found.needless.add(CannotRejoinPostgres::OnlyPrimary { name: name.clone() });
        return Refusals::default();
    }
    found
        .needless
        .when(!params.new_copy && view.following.has(server), CannotRejoinPostgres::Follows { name: name.clone() });
    let lower = name.to_lowercase();
    let (by, sets_aside) = way_back(view, server, params);
    let snake =
        lower.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect::<Vec<_>>().join("_");
    let taken = [view.copies.but(&[head]).each(|copy| copy.standby_name.clone()), primary.senders.clone()].concat();
    let free = primary.sync_names.iter().filter(|name| *name != "*" && !taken.contains(name));
    let free = free.min_by_key(|name| (![&lower, &snake].contains(name), **name == primary.standby_name));
    let gets_slot =
        server.slot.is_empty() && server.standby_name.is_empty() && (primary.slots_in_use || !primary.slot.is_empty());
    targets.donor = view.donor(server).first_name();
    let plan = RejoinOutput {
        by,
        sets_aside,
        stops: params.new_copy || !view.in_line.has(server),
        name: free.unwrap_or(&snake).clone(),
        slot: if gets_slot { &snake } else { &server.slot }.clone(),
    };
    found.question = words::rejoin(view, server, &plan, params, run, targets.donor.is_some());
    found.plan = Some(PostgresPlanOutput::Rejoin(plan));
    let mut refuse = Refusals::default();
    refuse.when(!view.installed.has(server), CannotRejoinPostgres::NoCluster { name: name.clone() });
    refuse.when(!unmounted.is_empty(), CannotRejoinPostgres::NotMounted { unmounted: unmounted.clone() });
    refuse.when(
        keeps && view.unknown.has(server),
        CannotRejoinPostgres::Unread { name: name.clone(), unread: unread.clone() },
    );
    refuse.when(
        keeps && view.unproven.has(server),
        CannotRejoinPostgres::NotCompared { why: mark_error(server).into(), name: name.clone(), head: head.names() },
    );
    refuse.when(!primary.answers, CannotRejoinPostgres::NoPrimary);
    refuse.when(
        keeps && writers.and(&[ahead, &view.foreign]).has(server),
        CannotRejoinPostgres::HasOwnData { name: name.clone(), head: head.names() },
    );
    refuse.when(keeps && ahead.some(), CannotRejoinPostgres::NewerData { ahead: ahead.names(), head: head.names() });
    refuse.when(
        server.disk_full || primary.disk_full,
        CannotRejoinPostgres::DiskFull { name: name.clone(), head: head.names() },
    );
    refuse.when(server.disk_read_only, CannotRejoinPostgres::DiskReadOnly { name: name.clone() });
    refuse.when(
        by != RejoinMethod::Following && server.lacks.contains(&"pg_basebackup".into()),
        CannotRejoinPostgres::NoProgram { name: name.clone() },
    );
    refuse.when(
        server.route.refusal.is_some(),
        NoReplicationLogin::Refused {
            error: server.route.refusal.clone().unwrap_or_default(),
            name: name.clone(),
            head: head.names(),
        },
    );
    refuse
}
