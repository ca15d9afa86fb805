//! The findings of a survey, and the recoveries that it proposes.

use super::advice::set::ServerSet;
use super::advice::view::{PostgresView, lacks, mark_error};
use super::advice::{PostgresAdvice, advise};
use super::inputs::{self, PostgresParams, PostgresWay};
use super::model::{BlockingSession, PostgresRole, PostgresServer, PostgresStartFailure, PostgresStartProgress};
use super::outputs::{self, PostgresSurvey};
use super::patroni::PatroniAdvice;
use super::pause::PatroniResume;
use super::read::{self, PostgresReader, ReadingPace};
use super::refusals::WayIn;
use super::{Postgres, given_up, recovery, words};
use crate::cause::Cause;
use crate::cause::common::CommonEvidence;
use crate::copies::SetAside;
use crate::findings::Findings;
use crate::peer_comparison;
use crate::postgres::causes::{PostgresEvidence, WayWithoutServer};
use crate::proposal::{self, SurveyProposal};
use crate::raft::given_up::FencesOutput;
use crate::recovery::Case;
use crate::system::{Inspection, InspectionRequest};
use crate::text::distinct;
use crate::trouble::{self, ServerTrouble};
use crate::witness::{self, Testimony};
use refloat_facts::last_exit::{ErrorGroup, own_message};
use refloat_quorum::HostSet;

/// The seconds for which a start needs no sign of progress. `pg_ctl` waits as long.
const START_SECONDS: u64 = 60;

pub async fn read(request: &InspectionRequest<'_, Postgres>) -> Vec<PostgresServer> {
    let reader = PostgresReader::new(request, ReadingPace::Survey).expecting_silence(&[]);
    let linked = async || {
        let mut servers = reader.compared().await;
        reader.add_links(&mut servers).await;
        servers
    };
    let mut servers = linked().await;
    if may_reconnect(&PostgresView::of(&servers, &[])) {
        servers = linked().await;
    }
    given_up::read(&request.hosts, &mut servers).await;
    read::copies::read(&request.hosts, &mut servers, &request.context).await;
    servers
}

/// Whether a standby does not follow, although it points at the primary and can log in there. It may be between two
/// connections, so only a second reading counts.
fn may_reconnect(view: &PostgresView<'_>) -> bool {
    let has_route = |server: &PostgresServer| !server.route.cut && server.route.refusal.is_none();
    advise(view).to_point.any(|server| server.answers && server.streams_from(view.head.one()) && has_route(server))
}

/// Adds the findings and the proposals. The guards of its own run judge each proposal.
pub fn judge(case: &Case<'_, Postgres>, mut outputs: Inspection<Postgres>) -> Inspection<Postgres> {
    let view = recovery::view(case);
    let advice = advise(&view);
    let fences = given_up::fences(case.servers);
    let mut found = findings(&view, &advice, &fences);
    let patroni = PatroniAdvice::of(&view);
    patroni.findings(&view, &advice, &mut found);
    let mut proposals = proposals(&view, &advice);
    proposals.extend(patroni.proposals(&view, &advice));
    outputs.cluster.ways = proposal::judge(&proposals, advice.state, &view.up.names(), &mut found, |proposed| {
        let case = Case { params: &proposed.params, ..*case };
        let recovery = inputs::recovery(proposed.way, case.params).unasked();
        let Inspection { refusals, cluster, .. } = recovery.plan(&case, outputs::common(&case));
        if refusals.is_empty() { cluster.needless } else { refusals }
    });
    let logs = case.servers.iter().flat_map(testimonies);
    outputs.remarks = witness::remarks(logs, &found);
    outputs.cluster.patroni = patroni.outputs(&view);
    outputs.cluster.summary = words::summary(&view, &advice);
    outputs.cluster.survey = Some(PostgresSurvey::of(&view, &advice, &found, fences));
    outputs
}

/// The log of PostgreSQL, and that of its Patroni unless they are one.
fn testimonies(server: &PostgresServer) -> impl Iterator<Item = Testimony<'_>> {
    let own = server.signs.testimony(&server.name, None);
    let is_shared =
        |group: &ErrorGroup| own.errors.iter().any(|other| own_message(&other.text) == own_message(&group.text));
    let apart =
        server.patroni.as_ref().filter(|patroni| !patroni.errors.is_empty() && !patroni.errors.iter().any(is_shared));
    let patroni =
        apart.map(|patroni| Testimony { host: &server.name, errors: &patroni.errors, edits: &[], settings: None });
    [own].into_iter().chain(patroni)
}

/// Whether its Patroni has just read the members from its store.
pub fn has_store(server: &PostgresServer) -> bool {
    server.waits_for.is_none() && server.patroni.as_ref().is_some_and(|patroni| patroni.rules.lists_members)
}

/// The servers whose Patroni is not served by its store, and the kinds of those stores.
pub fn waiting<'a>(view: &PostgresView<'a>) -> (ServerSet<'a>, Vec<String>) {
    let waiting = view.managed.that(|server| server.waits_for.is_some());
    let stores = distinct(waiting.0.iter().flat_map(|server| &server.waits_for).filter(|store| !store.is_empty()));
    (waiting, stores)
}

fn findings(view: &PostgresView<'_>, advice: &PostgresAdvice<'_>, fences: &FencesOutput) -> Findings {
    let mut found = Findings::default();
    fences.warn(&mut found);
    found.add(
        cut(view, &advice.out).names().intersection(&fences.due),
        CommonEvidence::StillBlocked { due: fences.due.clone() },
    );
    found.add(cut(view, &advice.out).names().intersection(&fences.fenced), CommonEvidence::Unblock);
    if let Some(SetAside { copy, hosts }) = view.writers.0.iter().find_map(|server| server.empty_start()) {
        found.add(hosts, CommonEvidence::StartedEmpty { product: "PostgreSQL", copy: copy.clone(), raft: None });
    }
    let (waiting, stores) = waiting(view);
    let store = stores.first().cloned();
    let connected = view.managed.that(has_store).names();
    let is_held_up = !view.writers.and(&[&view.standby_leader]).some() && connected.is_empty();
    let refused = waiting.that(|server| server.store_refusal().is_some());
    if let Some(error) = refused.one().store_refusal().cloned() {
        found.add(refused.names(), PostgresEvidence::StoreRefuses { store: store.clone(), error });
    }
    found.add(
        waiting.but(&[&refused]).names(),
        if is_held_up {
            PostgresEvidence::WaitsForStore { store }
        } else {
            PostgresEvidence::LacksStore { store, connected }
        },
    );
    if is_held_up && view.silent.some() && !view.primaries.some() {
        found.add_detail(PostgresEvidence::MayPromote { silent: view.silent.names() });
    }
    of_copies(view, advice, &mut found);
    of_service(view, advice, &mut found);
    of_members(view, advice, &mut found);
    ways_on(view, advice, &mut found);
    let mute = view.installed.that(|server| server.running && !server.answers);
    let troubles = mute.each(|server| ServerTrouble { log: server.logged.clone(), ..ServerTrouble::default() });
    trouble::quote(&mut found, &mute.0.iter().map(|server| &server.name).zip(&troubles).collect::<Vec<_>>(), false);
    peer_comparison::add_details(
        &mut found,
        &view.installed.0.iter().map(|server| (&server.name, &server.traits, server.answers)).collect::<Vec<_>>(),
    );
    found
}

fn proposals(view: &PostgresView<'_>, advice: &PostgresAdvice<'_>) -> Vec<SurveyProposal<PostgresWay, PostgresParams>> {
    let rejoin = |name, servers: &ServerSet<'_>, new_copy| {
        let params =
            PostgresParams { server: HostSet::of(servers.first_name()), new_copy, ..PostgresParams::default() };
        SurveyProposal::new(name, "postgres/rejoin", PostgresWay::Rejoin, params).when(servers.some())
    };
    let synchronous = |name, required| {
        SurveyProposal::new(
            name,
            "postgres/synchronous",
            PostgresWay::Synchronous,
            PostgresParams { required, ..PostgresParams::default() },
        )
    };
    let failover = PostgresParams {
        primary: advice.failed.names(),
        discard_data: view.damaged.some(),
        ..PostgresParams::default()
    };
    vec![
        SurveyProposal::new("start", "postgres/start", PostgresWay::Start, PostgresParams::default())
            .when(advice.to_start.some()),
        SurveyProposal::new("restart", "postgres/restart", PostgresWay::Restart, PostgresParams::default())
            .when(unbound(view).some()),
        SurveyProposal::new("cancel", "postgres/cancel-query", PostgresWay::Cancel, PostgresParams::default())
            .when(blocker(view).is_some()),
        rejoin("rejoin", &advice.to_point, false),
        synchronous("require", true).when(advice.require_standbys),
        rejoin("replace", &advice.to_rebuild, advice.new_copy),
        synchronous("release", false).when(advice.release_commits),
        SurveyProposal::new("failover", "postgres/failover", PostgresWay::Failover, failover)
            .when(advice.promote.some())
            .last_resort(),
    ]
}

/// The servers that a restart makes listen on all their addresses.
pub fn unbound<'a>(view: &PostgresView<'a>) -> ServerSet<'a> {
    view.copies.that(|server| server.answers && !server.unbound.is_empty())
}

/// The session that holds others up on the primary.
pub fn blocker<'a>(view: &PostgresView<'a>) -> Option<&'a BlockingSession> {
    view.head.one().lock_queue.as_ref()?.blocker.as_ref()
}

/// The standbys that do not reach the primary, unless it does not listen for them.
fn cut<'a>(view: &PostgresView<'a>, out: &ServerSet<'a>) -> ServerSet<'a> {
    out.that(|server| server.route.cut && view.head.one().unbound.is_empty())
}

/// The silent hosts that the primary lists as its standbys. It drops a dead one after `wal_sender_timeout`.
pub fn connected<'a>(view: &PostgresView<'a>) -> ServerSet<'a> {
    view.silent.that(|server| server.addresses.iter().any(|at| view.head.one().downstream.contains(at)))
}

/// The way to give up the data of a primary for that of a standby.
fn overrule(server: &PostgresServer) -> WayWithoutServer {
    WayWithoutServer::Overrule { name: server.name.clone(), runs: server.running }
}

fn of_copies(
    view: &PostgresView<'_>,
    PostgresAdvice { out, locked_out, needs_primary, .. }: &PostgresAdvice<'_>,
    found: &mut Findings,
) {
    let PostgresView { installed, managed, head, writers, ahead, rivals, newest, silent, fed, .. } = view;
    let PostgresView { unproven, overwritten, forgotten, split, skipped, uncompared, .. } = view;
    let full = installed.that(|server| server.disk_full);
    let frozen = installed.that(|server| server.disk_read_only);
    let denied = view.copies.that(|server| server.denied);
    let cut = cut(view, out);
    let diskless = installed.that(|server| !server.unmounted.is_empty());
    // a server that works does not need that file
    let closed = installed.that(|server| !server.closed.is_empty() && (server.crashed || view.unknown.has(server)));
    let doubted = installed.that(|server| !server.unread.is_empty()).but(&[&diskless, &closed]);

    // beside a primary, a damaged standby needs only a new copy
    let broken = view.damaged.that(|_| !head.some() || *needs_primary);
    found.add(broken.names().only_if(view.copies.some()), PostgresEvidence::Damaged);
    let driven = managed.that(|server| server.patroni.is_some());
    let others = managed.but(&[&driven]);
    found.add(driven.names(), PostgresEvidence::UnderPatroni);
    found.add(others.names(), PostgresEvidence::Managed { manager: others.one().manager.clone() });
    for server in &view.unread.0 {
        found.add([server.name.clone()], PostgresEvidence::ServerUnread { why: server.problem.clone() });
    }
    for server in &doubted.0 {
        found.add([server.name.clone()], PostgresEvidence::DataUnread { why: server.unread.clone() });
    }
    if view.unread.some() || doubted.some() {
        found.add_detail(PostgresEvidence::RepairIt);
    }
    found.add(
        unproven.names(),
        PostgresEvidence::WalUnread { why: mark_error(unproven.one()).into(), head: head.names() },
    );
    found.add(
        denied.names(),
        PostgresEvidence::Denied { error: denied.one().why.clone(), way: WayIn::of(denied.one()) },
    );
    found.add(
        writers.names().only_if(writers.0.len() > 1),
        PostgresEvidence::TwoPrimaries { newest: if rivals.some() { None } else { head.first_name() } },
    );
    found.add(
        ahead.names().only_if(ahead.but(&[overwritten, skipped]).some() && writers.0.len() == 1),
        PostgresEvidence::Ahead { head: head.names() },
    );
    found.add(overwritten.names(), PostgresEvidence::Overwritten);
    found.add(
        skipped.names(),
        PostgresEvidence::Reset {
            primary: Box::new(head.one().clone()),
            way: overrule(head.one()),
            head: head.names(),
        },
    );
    found.add(
        rivals.names().only_if(rivals.but(&[skipped, overwritten]).any(|server| lacks(server, head.one()))),
        PostgresEvidence::Forked { sides: head.and(&[rivals]).each(PostgresServer::clone), head: head.names() },
    );
    let forgotten = forgotten.that(|server| !found.hosts(Cause::TWO_HISTORIES).contains(&server.name));
    found.add(forgotten.names(), PostgresEvidence::Forgotten { head: head.names() });
    let split = split.that(|server| {
        !(found.hosts(Cause::TWO_HISTORIES).contains(&server.name)
            || head.has(server) && found.has(Cause::TWO_HISTORIES))
    });
    found.add(split.names(), PostgresEvidence::Split { newest: newest.names() });
    found.add(
        uncompared.names(),
        PostgresEvidence::NotCompared {
            way: uncompared.has(newest.one()).then(|| overrule(head.one())),
            head: head.names(),
        },
    );
    let unexplained = silent.names().without(&found.hosts(Cause::SILENT));
    if connected(view).some() {
        found.add(
            unexplained,
            PostgresEvidence::SilentButConnected { connected: connected(view).names(), head: head.names() },
        );
    } else if driven.some() && head.one().timeline > 1 {
        found.add(unexplained, PostgresEvidence::MayBeRewound);
    } else {
        found.add(unexplained, PostgresEvidence::Silent { has_primary: view.primaries.some() });
    }
    found.add(fed.names().only_if(!writers.some() && !view.is_standby_cluster()), PostgresEvidence::FedByStranger);
    found.add(cut.names().without(&found.hosts(Cause::PARTITION)), PostgresEvidence::Cut { head: head.names() });
    of_logins(view, locked_out, found);
    found.add(full.names(), PostgresEvidence::DiskFull);
    for server in &diskless.0 {
        found.add([server.name.clone()], PostgresEvidence::NotMounted { path: server.unmounted.clone() });
    }
    found.add_detail(PostgresEvidence::MountIt);
    for server in &closed.0 {
        found.add(
            [server.name.clone()],
            PostgresEvidence::FileDenied { user: server.user.clone(), file: server.closed.clone() },
        );
    }
    found.add(frozen.names(), PostgresEvidence::DiskReadOnly);
    found.add_detail(PostgresEvidence::RepairAccess);
}

/// Tells a refused login of the standby's own settings from one that refloat has made up.
fn of_logins(view: &PostgresView<'_>, locked_out: &ServerSet<'_>, found: &mut Findings) {
    let error = |servers: &ServerSet<'_>| servers.one().route.refusal.clone().unwrap_or_default();
    let guessed = locked_out.that(|server| server.standby_name.is_empty());
    // a manager writes the login itself, so no rejoin changes it
    let managed = locked_out.that(|server| view.managed.has(server));
    let own = locked_out.but(&[&guessed, &managed]);
    let are_in_line = !own.but(&[&view.in_line]).some();
    found.add(own.names(), PostgresEvidence::LockedOut { are_in_line, error: error(&own) });
    found.add(managed.names(), PostgresEvidence::LoginFails { error: error(&managed) });
    found.add(
        guessed.names(),
        PostgresEvidence::NeedsLogin { user: guessed.one().route.user.clone(), error: error(&guessed) },
    );
}

/// Whether PostgreSQL itself has crashed, and neither its disk nor a closed file is the reason.
fn has_unexplained_crash(server: &PostgresServer) -> bool {
    server.crashed
        && server.patroni_exit().is_none()
        && !server.disk_full
        && !server.disk_read_only
        && server.closed.is_empty()
}

/// Whether it has led before, and has WAL that the archive lacks.
fn keeps_unarchived_wal(server: &PostgresServer) -> bool {
    server.role != PostgresRole::Standby && !server.unarchived.is_empty()
}

/// Advises waiting only for a replay that gets on, or a start that has just begun.
fn start_evidence(PostgresStartProgress { seconds, segment, advances }: PostgresStartProgress) -> PostgresEvidence {
    match (segment, seconds) {
        (Some(segment), _) if advances => PostgresEvidence::Replays { seconds, segment },
        (_, Some(seconds @ ..START_SECONDS)) => {
            PostgresEvidence::HasJustStarted { seconds, seconds_left: START_SECONDS - seconds }
        }
        (segment, _) => PostgresEvidence::StartStands { seconds, segment },
    }
}

fn of_service(view: &PostgresView<'_>, advice: &PostgresAdvice<'_>, found: &mut Findings) {
    let PostgresView { installed, standbys, head, newest, foreign, copies, holding, .. } = view;
    let primary = head.one();
    let mute = installed.that(|server| server.running && !server.answers);
    let hung = installed.that(|server| server.hung);
    let shut = installed.that(|server| server.shut && server.unbound.is_empty());
    let crowded = installed.that(|server| server.crowded);
    let stalled = standbys.that(|server| server.stalled);
    let blocked = standbys.that(|server| server.blocked);
    let paused = standbys.that(|server| server.paused);
    let expired = installed.that(|server| !server.expired.is_empty());
    let low = paused.that(|server| !server.too_low.is_empty());
    let absent = view.up.but(&[&view.managed, &view.unread, installed]);
    let looping = installed.that(|server| server.looping);
    let crashed = view.stopped.and(&[&view.in_line, head, &newest.that(|_| advice.needs_primary)]);
    let crashed = crashed.that(has_unexplained_crash);
    found.add(hung.names(), PostgresEvidence::Hangs);
    for server in &mute.that(|server| !server.crowded && !server.hung).0 {
        found.add([server.name.clone()], server.start.clone().map_or(PostgresEvidence::Mute, start_evidence));
    }
    found.add(head.names().only_if(primary.stalled), PostgresEvidence::CommitsStall);
    found.add(stalled.names(), PostgresEvidence::WalStalls);
    found.add(shut.names(), PostgresEvidence::PortClosed);
    for server in &installed.0 {
        let host = [server.name.clone()];
        if !server.unbound.is_empty() {
            found.add(&host, PostgresEvidence::Unbound { addresses: server.unbound.clone() });
        }
        if let Some(queue) = server.lock_queue.clone() {
            found.add(&host, PostgresEvidence::LockQueue { queue });
        }
        if server.lags() {
            found.add(&host, PostgresEvidence::Lags { seconds: server.lag_seconds });
        }
    }
    found.add(crowded.names(), PostgresEvidence::ConnectionsFull);
    found.add(expired.names(), PostgresEvidence::Expired { file: expired.one().expired.clone() });
    found.add(
        head.names().only_if(advice.wraps),
        PostgresEvidence::Wraparound {
            left: primary.ids_left,
            reserved: primary.reserved_ids(),
            holders: primary.old_holders.clone(),
        },
    );
    if let Some(left) = primary.few_members_left() {
        found.add(head.names(), PostgresEvidence::MembersRunOut { left });
    }
    found.add(
        head.names().only_if(advice.unarchived),
        PostgresEvidence::ArchiveFails { file: primary.unarchived.clone() },
    );
    for server in &installed.0 {
        if keeps_unarchived_wal(server) && primary.answers && !head.has(server) {
            found.add([server.name.clone()], PostgresEvidence::NotArchived { file: server.unarchived.clone() });
        }
        for folder in server.kept_wal.iter().cloned() {
            found.add([server.name.clone()], PostgresEvidence::KeptWal { folder });
        }
    }
    let on_data = crashed.that(|server| head.some() && server.failure != Some(PostgresStartFailure::Setup));
    found.add(crashed.but(&[&on_data]).names(), PostgresEvidence::StartFailed);
    found.add(on_data.names(), PostgresEvidence::StartFailedBesidePrimary);
    found.add(
        looping.but(&[&crashed]).names(),
        PostgresEvidence::CrashLoop { way: without(view, advice, looping.one()) },
    );
    if let Some(obstacle) = view.obstacle(newest.one())
        && advice.needs_primary
    {
        found.add(newest.names(), PostgresEvidence::CannotLead { obstacle });
    }
    found.add(absent.names(), PostgresEvidence::NotInstalled);
    found.add(foreign.names(), PostgresEvidence::OtherCluster { copies: copies.names() });
    found.add(
        head.names().only_if(!primary.other_units.is_empty()),
        PostgresEvidence::MoreClusters { unit: primary.unit.clone(), others: primary.other_units.clone() },
    );
    found.add(
        installed.names().only_if(!copies.some() && !view.unknown.some() && !view.unread.any(|server| server.unasked)),
        PostgresEvidence::NoData,
    );
    found.add(head.names().only_if(advice.jammed && !view.short), PostgresEvidence::CommitsWait);
    found.add(
        head.names().only_if(primary.released && view.short),
        PostgresEvidence::Released { needed: primary.needed, names: primary.sync_names.clone() },
    );
    found.add(holding.names(), PostgresEvidence::Delayed);
    found.add(head.names().only_if(primary.answers && primary.refuses_writes()), PostgresEvidence::ReadOnly);
    let databases = primary.unaccepted_databases();
    found.add(head.names().only_if(!databases.is_empty()), PostgresEvidence::ClosedDatabases { databases });
    found.add(low.names(), PostgresEvidence::PausedForSettings { settings: low.one().too_low.clone() });
    found.add(paused.but(&[&low]).names(), PostgresEvidence::Paused);
    found.add(blocked.names(), PostgresEvidence::ReplayBlocked);
    found.add(
        head.names().only_if(!advice.idle_slots.is_empty()),
        PostgresEvidence::IdleSlots { slots: advice.idle_slots.clone() },
    );
}

fn of_members(view: &PostgresView<'_>, advice: &PostgresAdvice<'_>, found: &mut Findings) {
    let PostgresView { head, managed, standbys, missing, .. } = view;
    let dead = managed.that(|server| server.manager_stopped);
    let paused = managed.that(|server| server.manager_paused);
    // a manager sets the names itself
    let own = standbys.that(|_| head.one().answers && !managed.some());
    let strict = own.that(|server| server.needed > 0);
    let lax = own.that(|server| server.needed == 0);
    found.add(
        view.copies.names().only_if(!missing.is_empty()),
        PostgresEvidence::Missing {
            hints: missing.iter().copied().cloned().collect(),
            needs_primary: advice.needs_primary,
        },
    );
    found.add(head.names().only_if(advice.alone && missing.is_empty()), PostgresEvidence::Alone);
    let repairs = super::repmgr::repairs(view);
    found.add(HostSet::of(repairs.iter().map(|(host, _)| host.clone())), PostgresEvidence::RepmgrOutdated { repairs });
    found.add(dead.names(), PostgresEvidence::ManagerStopped);
    found.add(paused.names(), PostgresEvidence::ManagerPaused { resume: PatroniResume::of(view) });
    found.add(
        strict.names().only_if(head.one().needed == 0),
        PostgresEvidence::PrimaryIsAsynchronous { head: head.names() },
    );
    found.add(lax.names().only_if(head.one().needed > 0), PostgresEvidence::StandbyIsAsynchronous);
}

/// The way on without a server that cannot be repaired.
fn without(view: &PostgresView<'_>, advice: &PostgresAdvice<'_>, server: &PostgresServer) -> WayWithoutServer {
    let name = server.name.clone();
    let can_fail_over = view.standbys.any(|other| other.name != server.name);
    let is_spare = view.head.some() && !view.head.has(server);
    let may_lead = server.unasked || view.standbys.any(|standby| standby.upstream_answers);
    // it may work well, and only refloat cannot read it
    if view.unread.has(server) && is_spare {
        WayWithoutServer::LeaveOut(name)
    } else if view.unread.has(server) && (may_lead || !can_fail_over) {
        WayWithoutServer::ByHand
    } else if is_spare && view.unknown.has(server) {
        WayWithoutServer::NewDisk(name)
    } else if is_spare {
        WayWithoutServer::Replace(name)
    } else if !can_fail_over {
        WayWithoutServer::MoveData(name)
    } else if view.head.has(server) {
        WayWithoutServer::FailOver(name)
    } else if view.unknown.has(server) {
        overrule(advice.failed.one())
    } else {
        WayWithoutServer::CutPower(name)
    }
}

/// Whether it runs under a Patroni that would answer its stop with a failover.
fn fails_over_if_stopped(primary: &PostgresServer) -> bool {
    primary.running && primary.patroni.is_some() && !primary.manager_paused && !primary.manager_stopped
}

/// Adds to each cause that asks for a repair what to do if that fails.
fn ways_on(view: &PostgresView<'_>, advice: &PostgresAdvice<'_>, found: &mut Findings) {
    let PostgresView { installed, head, newest, .. } = view;
    let repairs = [
        (Cause::UNREAD, view.unread.and(&[&installed.that(|server| !server.unread.is_empty())])),
        (Cause::UNMOUNTED, installed.that(|server| !server.unmounted.is_empty())),
        (
            Cause::FILE_ACCESS,
            installed.that(|server| server.disk_read_only || !server.closed.is_empty() && !server.answers),
        ),
        (Cause::DISK_FULL, installed.that(|server| server.disk_full)),
        (Cause::REQUESTS_FAIL, installed.that(|server| server.shut && server.unbound.is_empty())),
        (Cause::PARTITION, cut(view, &advice.out)),
        (Cause::CANNOT_LEAD, newest.clone()),
        (Cause::CRASH, newest.that(|_| !head.some())),
    ];
    // the advice for these causes may be to stop it
    for cause in [Cause::NEWER_DATA, Cause::TWO_HISTORIES, Cause::NO_ANSWER, Cause::REQUESTS_HANG] {
        let is_meant =
            matches!(cause, Cause::NEWER_DATA | Cause::TWO_HISTORIES) || found.hosts(cause).overlaps(&head.names());
        if is_meant && head.any(fails_over_if_stopped) {
            found.add_detail(PostgresEvidence::StopFailsOver { cause });
        }
    }
    if view.managed.some() {
        return;
    }
    for (cause, sick) in repairs.iter().filter(|repair| repair.1.some()) {
        let first = sick.best(|server| server.role != PostgresRole::Standby).one();
        found.add_detail(PostgresEvidence::IfYouCannot { cause: *cause, way: without(view, advice, first) });
    }
    let reset = view.damaged.that(|server| server.reset_at > 0);
    if reset.some() {
        found.add_detail(PostgresEvidence::Salvage { reset: reset.names() });
    }
}
