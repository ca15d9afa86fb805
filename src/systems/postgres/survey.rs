//! Puts the advice into the words and outputs of `postgres/survey`.

use serde_json::{Value as Json, json};

use super::advice::set::{Set, sentences};
use super::advice::view::{View, lacks, mark_error};
use super::advice::{Advice, roll};
use super::model::{Role, Server};
use crate::trouble::{self, Trouble};
use crate::words::{Messages, union};

/// Gives each code the first of its sentences whose condition holds.
macro_rules! causes {
    ($all:ident; $($code:ident: $holds:expr => $text:literal $(, $value:expr)*;)*) => {
        $($all.when(stringify!($code), $all.0.get(stringify!($code)).is_none_or(String::is_empty) && $holds,
            format!($text $(, $value)*));)*
    };
}

pub fn outputs(view: &View<'_>, advice: &Advice<'_>) -> Json {
    let View { head, writers, installed, following, managed, .. } = view;
    let summary = sentences! {
        !view.up.some() => "No server can be reached.";
        managed.but(&[installed]).some() => "refloat cannot read the PostgreSQL of {}.", managed.one().manager;
        advice.state == "unknown" => "refloat cannot ask all that it must know.";
        writers.0.len() > 1 => "There is more than one primary.";
        !head.and(&[&view.silent, &view.unknown]).some() => "No server is a primary.";
        !head.some() => "No server that can be reached and read is a primary.";
        advice.state != "outage" && view.all.0.len() == 1 =>
            "{head} is the primary, and the only server that was asked.";
        advice.state != "outage" && connected(view).some() => "{head} is the primary. Standbys that follow it: {} of \
            {}, and maybe {}.", following.0.len(), view.all.0.len() - 1, connected(view);
        advice.state != "outage" =>
            "{head} is the primary. Standbys that follow it: {} of {}.", following.0.len(), view.all.0.len() - 1;
        !writers.some() => "The primary {head} is stopped.";
        head.one().crowded => "The primary {head} refuses new clients.";
        !head.one().answers => "The primary {head} does not answer.";
        advice.jammed => "The primary {head} makes commits wait for a synchronous standby.";
        true => "The primary {head} takes no writes.";
    };
    let hosts = view.up.and(&[&view.silent]).each(|it| {
        let (known, intact) = (installed.has(it), view.copies.has(it) || view.foreign.has(it));
        json!({
            "server": it.name, "reachable": it.reachable, "running": known.then_some(it.running),
            "role": known.then_some(it.role),
            "follows": (view.standbys.has(it) && !view.fed.has(it)).then(|| following.has(it)),
            "timeline": intact.then_some(it.timeline), "position": intact.then_some(it.last_record),
            "position_text": intact.then_some(&it.lsn), "why": if following.has(it) { "" } else { &it.why },
        })
    });
    let waiting = managed.that(|it| it.waits_for.is_some() && !writers.some());
    let mut stores = union(&[&waiting.each(|it| it.waits_for.clone().unwrap_or_default())]);
    stores.retain(|store| !store.is_empty());
    let (mut all, first) = (Messages::default(), |set: &Set<'_>| set.names().into_iter().next());
    causes! { all;
        waits_for: waiting.some() => "Patroni on {waiting} gets no answer from {}, and lets no server lead without it. \
            Recover that first.", stores.first().map_or("its store", String::as_str);
    }
    of_copies(view, advice, &mut all);
    of_service(view, advice, &mut all);
    of_members(view, advice, &mut all);
    ways_on(view, advice, &mut all);
    let mute = installed.that(|it| it.running && !it.answers);
    let troubles = mute.each(|it| Trouble { log: it.logged.clone(), ..Trouble::default() });
    trouble::quote(&mut all, &mute.0.iter().map(|it| &*it.name).zip(&troubles).collect::<Vec<_>>(), false);
    json!({
        "state": advice.state, "summary": summary[0], "hosts": hosts, "causes": all, "primary": first(head),
        "waits_for": stores.iter().map(|store| format!("{store}/survey")).collect::<Json>(),
        "to_start": advice.to_start.names(), "start_loses": advice.start_loses.names(),
        "to_point": first(&advice.to_point), "to_rebuild": first(&advice.to_rebuild), "own_writes": advice.own_writes,
        "release_commits": advice.release_commits, "require_standbys": advice.require_standbys,
        "promote": first(&advice.promote), "failed": first(&advice.failed),
        "failover_loses": advice.failover_loses.names(), "discard": view.damaged.some(),
        "new_copy": advice.new_copy, "uncompared": view.uncompared.has(advice.to_rebuild.one()),
    })
}

/// The silent hosts that the primary lists as its standbys. It drops a dead one after `wal_sender_timeout`.
fn connected<'a>(view: &View<'a>) -> Set<'a> {
    view.silent.that(|it| it.addresses.iter().any(|at| view.head.one().downstream.contains(at)))
}

fn since_reset(it: &Server) -> String {
    match &*it.committed {
        "" if it.last_commit < it.reset_at => "taken no commit since".to_owned(),
        "" => "written more since".to_owned(),
        time => format!("taken commits since, the last at {time} UTC"),
    }
}

/// The way to give up the data of a primary for that of a standby.
fn overrule(Server { name, running, .. }: &Server) -> String {
    let stop = sentences! { *running => "stop PostgreSQL on {name} and "; }.concat();
    format!("{stop}run postgres/failover with primary={name} and discard_data=true")
}

fn of_copies(view: &View<'_>, Advice { out, locked_out, .. }: &Advice<'_>, all: &mut Messages) {
    let View { installed, managed, head, writers, ahead, rivals, newest, silent, fed, .. } = view;
    let View { unproven, overwritten, forgotten, split, skipped, uncompared, .. } = view;
    let (full, frozen) = (installed.that(|it| it.disk_full), installed.that(|it| it.disk_read_only));
    let (denied, cut) = (view.copies.that(|it| it.denied), out.that(|it| it.route.cut));
    let broken = view.damaged.that(|_| !head.some());
    let diskless = installed.that(|it| !it.unmounted.is_empty());
    // a server that works does not need that file
    let closed = installed.that(|it| !it.closed.is_empty() && (it.crashed || view.unknown.has(it)));
    let doubted = installed.that(|it| !it.unread.is_empty()).but(&[&diskless, &closed]);
    let side = |it: &Server| {
        let last = sentences! { !it.committed.is_empty() => ", last at {} UTC", it.committed; };
        format!("{} on timeline {}{}", it.name, it.timeline, last.concat())
    };
    causes! { all;
        damaged: broken.some() && view.copies.some() => "The data of {broken} is damaged. If its files were only moved, \
            put them back. Do not run pg_resetwal: that drops commits which the other servers may have.";
        managed: managed.some() => "{} is in charge of PostgreSQL on {managed}, so refloat only reads. Make any change \
            with that program.", managed.one().manager;
        unread: view.unread.some() || doubted.some() => "{}{}Repair that.",
            view.unread.each(|it| format!("{}: {}. ", it.name, it.problem)).concat(), doubted.each(|it|
            format!("The data of {} cannot be read, and may be the newest: {}. ", it.name, it.unread)).concat();
        unread: unproven.some() => "{unproven} may have commits that {head} lacks: their WAL cannot be compared ({}). \
            Repair that, or run postgres/rejoin with discard_data=true.", mark_error(unproven.one());
        not_asked: denied.some() => "PostgreSQL refuses its own user on {denied}. Let that user in by the local \
            socket, in pg_hba.conf or its .pgpass.";
        two_primaries: writers.0.len() > 1 => "{writers} all run as primaries, and {}. Finish the open duty if a \
            failover has left one, or run postgres/rejoin with discard_data=true for each that must give way.",
            if rivals.some() { "no side has all commits".to_owned() } else { format!("{head} is the newest") };
        newer_data: ahead.but(&[overwritten, skipped]).some() && writers.0.len() == 1 => "{ahead} may have newer data \
            than the primary. To keep it, stop {head} and diagnose again. To give it up, run postgres/rejoin with \
            discard_data=true.";
        two_histories: overwritten.some() => "{overwritten} has replayed commits that the primary lost, as after a \
            disk went back in time, and has them only while it runs. Save them with pg_dump, and run postgres/rejoin \
            with discard_data=true.";
        two_histories: skipped.some() => "pg_resetwal has run on {head}, so it may lack commits of {skipped}, and \
            its data may be inconsistent. It has {}. To keep the data of {skipped}, {}. To keep that of {head}, {}run \
            postgres/rejoin with discard_data=true for each other server.", since_reset(head.one()),
            overrule(head.one()), if writers.some() { "" } else { "start it by hand, and " };
        two_histories: rivals.any(|it| lacks(it, head.one())) => "The history has forked, and each side has commits of \
            its own: {}. Decide which side stays. Let only its primary run (postgres/start starts {head}), and run \
            postgres/rejoin with discard_data=true for the other side: that sets its data aside.",
            head.and(&[rivals]).each(side).join("; ");
        two_histories: forgotten.some() => "{forgotten} has WAL that {head} has written anew, as after a disk went \
            back in time. To keep it, stop {head} and run postgres/failover; to give it up, run postgres/rejoin. Both \
            need discard_data=true.";
        two_histories: split.some() => "{split} has commits that {newest} lacks, as after a reset or a restore. \
            To give them up, run postgres/failover with discard_data=true.";
        not_compared: uncompared.some() => "{uncompared} cannot be compared with {head}: the WAL of that time is gone. \
            If {head} was neither reset nor restored since, a new copy by postgres/rejoin is right. Otherwise, to keep \
            the data of {uncompared}, save it with pg_dump{}.",
            if uncompared.has(newest.one()) { format!(", or {}", overrule(head.one())) } else { String::new() };
        silent: connected(view).some() => "{silent} cannot be reached, but {head} still lists {} as connected. If it \
            does so for over a minute, only SSH fails there.", connected(view);
        silent: silent.some() => "{silent} cannot be reached. If you can, bring {} back: that loses nothing{}.",
            if silent.0.len() == 1 { "it" } else { "them" },
            if view.primaries.some() { ", unless a failover has left an open duty there" } else { "" };
        unlisted: fed.some() && !writers.some() => "The server that {fed} streams from answers, but refloat cannot ask \
            it. Repair SSH there, or add it to the group postgres.";
        partition: cut.some() => "{cut} cannot connect to {head}. Repair the network, the firewall or listen_addresses.";
        login: locked_out.some() => "The primary does not let {locked_out} replicate. If the password has changed, \
            export POSTGRES_REPLICATION_PASSWORD and run postgres/rejoin for each{}. Otherwise repair pg_hba.conf or \
            TLS. The error: {}", if locked_out.but(&[&view.in_line]).some() { "" } else { ": that loses nothing" },
            locked_out.one().route.refusal.as_deref().unwrap_or_default();
        disk_full: full.some() =>
            "The disk for the data is full on {full}. Free or add space, but delete nothing in pg_wal.";
        unmounted: diskless.some() => "{}Mount it: that loses nothing.",
            diskless.each(|it| format!("{} is not mounted on {}. ", it.unmounted, it.name)).concat();
        file_access: closed.some() || frozen.some() => "{}{}Repair the owner, the mode or the volume: that loses nothing.",
            closed.each(|it| format!("{} cannot read {} on {}. ", it.user, it.closed, it.name)).concat(),
            frozen.each(|it| format!("The disk for the data is read-only on {}. ", it.name)).concat();
    }
}

fn of_service(view: &View<'_>, advice: &Advice<'_>, all: &mut Messages) {
    let View { installed, standbys, head, newest, foreign, copies, holding, .. } = view;
    let (primary, obstacle) = (head.one(), view.obstacle(newest.one()).unwrap_or_default());
    let (mute, hung) = (installed.that(|it| it.running && !it.answers), installed.that(|it| it.hung));
    let (shut, crowded) = (installed.that(|it| it.shut), installed.that(|it| it.crowded));
    let (stalled, blocked) = (standbys.that(|it| it.stalled), standbys.that(|it| it.blocked));
    let (paused, expired) = (standbys.that(|it| it.paused), installed.that(|it| !it.expired.is_empty()));
    let (low, absent) =
        (paused.that(|it| !it.too_low.is_empty()), view.up.but(&[&view.managed, &view.unread, installed]));
    let looping = installed.that(|it| it.looping);
    let crashed = view.stopped.and(&[&view.in_line, head, &newest.that(|_| advice.needs_primary)]);
    let crashed = crashed.that(|it| it.crashed && !it.disk_full && !it.disk_read_only && it.closed.is_empty());
    causes! { all;
        no_answer: hung.some() => "PostgreSQL hangs on {hung}: a query gets no answer. Check its disk. If this \
            lasts, stop or kill its processes, and diagnose again.";
        no_answer: mute.any(|it| !it.crowded) => "PostgreSQL runs on {mute}, and does not answer its own user. It may \
            still be starting; otherwise read its log.";
        requests_hang: primary.stalled =>
            "Commits on {head} wait for its disk. Check that; if it stays so, stop PostgreSQL there.";
        requests_hang: stalled.some() => "{stalled} waits for its disk, and receives no more WAL. Check that disk.";
        requests_fail: shut.some() => "PostgreSQL runs on {shut}, and does not answer at its address. Repair the \
            firewall or listen_addresses, or set pg_address.";
        connections_full: crowded.some() => "All connections for clients are taken on {crowded}, so new ones are \
            refused. End idle sessions, or raise max_connections, on the standbys first.";
        certificate_expired: expired.some() => "The certificate {}, or one of its chain, has expired on {expired}, \
            so clients that verify it fail. Renew it, and reload PostgreSQL.", expired.one().expired;
        wraparound: advice.wraps => "{head} has {} transaction IDs left, and takes no writes below {} million. {}Run \
            VACUUM in each database. A failover does not help.",
            primary.ids_left, primary.reserved_ids() / 1_000_000,
            primary.old_holders.iter().flat_map(|it| ["End or drop ", it, ". "]).collect::<String>();
        archive_fails: advice.unarchived => "{head} has not archived its WAL from {} on, and keeps it until the disk \
            is full. Repair archive_command: its log has the error.", primary.unarchived;
        crash: crashed.some() && !head.some() => "The last start failed on {crashed}. Correct what its log names.";
        crash: crashed.some() => "The last start failed on {crashed}. Correct what its log names, or give its data up: \
            a standby's by postgres/rejoin with new_copy=true, the primary's by postgres/failover with discard_data=true.";
        crash: looping.some() => "PostgreSQL keeps crashing on {looping}, and ends all sessions each time. Correct what \
            its log names. If you cannot, {}.", without(view, advice, looping.one());
        cannot_lead: advice.needs_primary && !obstacle.is_empty() => "{newest} is the standby to promote, but {obstacle}.";
        not_installed: absent.some() => "{absent} has no cluster in /etc/postgresql, and no unit that starts \
            PostgreSQL. Make one, or set pg_service.";
        other_cluster: foreign.some() => "{foreign} has another cluster than {copies}. Name the right one with -p \
            cluster. If it was installed anew, stop it, and run postgres/rejoin with discard_data=true.";
        more_clusters: !primary.other_units.is_empty() =>
            "This is only about {}. For {}, add -p cluster.", primary.unit, primary.other_units.join(", ");
        no_data: installed.some() && !copies.some() && !view.unknown.some() && !view.unread.any(|it| it.unasked) =>
            "No reachable server has usable data. Is its disk mounted? An earlier recovery keeps copies beside the \
            data, as *.before-RUN. If the data is gone, restore a backup.";
        commits_wait: advice.jammed && !view.short =>
            "Commits wait, although enough standbys stream. The primary turns to the next after wal_sender_timeout.";
        released: primary.released && view.short => "Commits do not wait for a standby until {} of {} stream again.",
            primary.needed, primary.sync_names.join(", ");
        delayed: holding.some() => "{holding} receives no WAL until it has applied what it holds back. That takes at \
            most its recovery_min_apply_delay.";
        read_only: primary.answers && primary.read_only => "default_transaction_read_only is on at {head}.";
        paused: low.some() => "Replay is paused on {paused}. It needs the primary's {}: set that, and restart it. \
            pg_wal_replay_resume() would shut it down.", low.one().too_low.join(", ");
        paused: paused.some() => "Replay is paused on {paused}. Run pg_wal_replay_resume() to let it go on.";
        replay_blocked: blocked.some() => "A query holds up the replay on {blocked}, so clients read old data there. \
            End it, or lower max_standby_streaming_delay.";
        idle_slot: !advice.idle_slots.is_empty() => "Nothing reads the slot {} on {head}. Such a slot keeps WAL until \
            the disk is full: drop it if no standby or subscriber needs it.", advice.idle_slots.join(", ");
    }
}

fn of_members(view: &View<'_>, advice: &Advice<'_>, all: &mut Messages) {
    let View { head, managed, standbys, missing, .. } = view;
    let (dead, paused) = (managed.that(|it| it.manager_stopped), managed.that(|it| it.manager_paused));
    // a manager sets the names itself
    let own = standbys.that(|_| head.one().answers && !managed.some());
    let (strict, lax) = (own.that(|it| it.needed > 0), own.that(|it| it.needed == 0));
    causes! { all;
        missing: !missing.is_empty() => "{} is none of these servers{}. Add it, also if it is down. If it is gone for \
            good, {}.", roll::listed(missing),
            if advice.needs_primary { ", and may have the newest commits" } else { ", and does not stream" },
            if advice.needs_primary { "run postgres/failover with discard_data=true" } else { "remove it there" };
        missing: advice.alone => "No standby streams from {head}. If it should have any, name them too.";
        manager_stopped: dead.some() => "Patroni does not run on {dead}, so it neither promotes nor demotes PostgreSQL \
            there. Start it; if that fails, its log says why.";
        manager_paused: paused.some() => "Patroni is paused, so it neither fails over nor starts PostgreSQL. End that \
            with `patronictl resume`.";
        asynchronous: head.one().needed == 0 && strict.some() => "Commits on {head} wait for no standby, although \
            {strict} has synchronous_standby_names. If they should wait, set that on {head} too.";
        asynchronous: head.one().needed > 0 && lax.some() => "{lax} has no synchronous_standby_names, so commits would \
            wait for no standby after a failover. Set it there too.";
    }
}

/// The way on without a server that cannot be repaired.
fn without(view: &View<'_>, advice: &Advice<'_>, it: &Server) -> String {
    let (name, can_fail_over) = (&it.name, view.standbys.any(|other| other.name != it.name));
    let is_spare = view.head.some() && !view.head.has(it);
    let all = sentences! {
        // it may work well, and only refloat cannot read it
        view.unread.has(it) && is_spare => "leave {name} out with -p servers";
        view.unread.has(it) && (it.unasked || !can_fail_over || view.standbys.any(|it| it.upstream_answers)) =>
            "go on by hand: refloat changes no cluster that it cannot read";
        is_spare && view.unknown.has(it) => "give {name} a sound disk, and run postgres/rejoin with discard_data=true";
        is_spare => "replace {name}, and run postgres/rejoin";
        !can_fail_over => "move the data of {name} to a sound host, or restore a backup";
        view.head.has(it) => "keep PostgreSQL stopped on {name}, and run postgres/failover with primary={name}";
        view.unknown.has(it) => "{}", overrule(advice.failed.one());
        true => "cut the power of {name}, and diagnose again: postgres/failover then goes on without it";
    };
    all[0].clone()
}

/// Adds to each cause that asks for a repair what to do if that fails.
fn ways_on(view: &View<'_>, advice: &Advice<'_>, all: &mut Messages) {
    let View { installed, head, newest, .. } = view;
    let repairs = [
        ("unread", view.unread.and(&[&installed.that(|it| !it.unread.is_empty())])),
        ("unmounted", installed.that(|it| !it.unmounted.is_empty())),
        ("file_access", installed.that(|it| it.disk_read_only || !it.closed.is_empty() && !it.answers)),
        ("disk_full", installed.that(|it| it.disk_full)),
        ("requests_fail", installed.that(|it| it.shut)),
        ("partition", advice.out.that(|it| it.route.cut)),
        ("cannot_lead", newest.clone()),
        ("crash", newest.that(|_| !head.some())),
    ];
    if view.managed.some() {
        return;
    }
    for (code, sick) in repairs.iter().filter(|it| it.1.some()) {
        let first = sick.best(|it| it.role != Role::Standby).one();
        all.append(code, &format!("If you cannot, {}.", without(view, advice, first)));
    }
    let reset = view.damaged.that(|it| it.reset_at > 0);
    let salvage = sentences! {
        reset.some() => "Without one, remove standby.signal on {reset}, start it, and save what pg_resetwal has left \
            with pg_dump.";
    };
    for sentence in salvage {
        all.append("no_data", &sentence);
    }
}
