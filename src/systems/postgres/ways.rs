//! The refusals, the question and the targets of each recovery. Each function is pure, and returns its refusals.

use serde_json::{Value as Json, json};

use super::advice::roll;
use super::advice::set::{Set, sentences};
use super::advice::view::{View, apart, lacks, left_at, mark_error, skips};
use super::model::{Cluster, Params, Role, Server, Source, Targets};
use crate::system::Context;

const NO_PRIMARY: &str = "no primary answers. Run postgres/start or postgres/failover first";

pub fn problems(servers: &Set<'_>) -> Vec<String> {
    servers.each(|it| format!("{}: {}", it.name, if it.problem.is_empty() { &it.unread } else { &it.problem }))
}

pub fn in_charge(View { managed, unread, copies, unknown, .. }: &View<'_>) -> Vec<String> {
    let denied = copies.that(|it| it.denied);
    sentences! {
        managed.some() => "{} is in charge of PostgreSQL on {managed}, and would work against this run. Recover with \
            it instead", managed.one().manager;
        unread.some() => "{}", problems(unread).join("; ");
        denied.some() => "PostgreSQL refuses its own user on {denied}. Let that user in by the local socket, in \
            pg_hba.conf or its .pgpass";
        !copies.some() && unknown.some() => "no copy can be read. {}", problems(unknown).join("; ");
        !copies.and(&[unknown, unread, managed]).some() => "no server that can be reached has usable data of a \
            cluster. Bring one back, restore a backup, or set pg_service if PostgreSQL has another unit";
    }
}

pub fn start(view: &View<'_>, found: &mut Cluster) -> Vec<String> {
    let View { head, ahead, fed, stopped, .. } = view;
    let rests = stopped.has(head.one());
    let doubts = |it @ Server { name, unread, timeline, .. }: &Server| {
        sentences! {
            !it.reachable => "{name} cannot be reached.";
            view.unknown.has(it) => "{name} cannot be read: {unread}.";
        view.damaged.has(it) => "{name} has damaged data, which cannot be compared.";
            view.rivals.has(it) =>
                "{name} has commits that {head} lacks, on timeline {timeline}: they stay only on its disk.";
            view.unproven.has(it) => "{name} may have commits that {head} lacks, and loses them if it streams: their WAL \
                cannot be compared ({}).", mark_error(it);
        }
    };
    found.question = view.all.that(|_| rests).each(doubts).concat().join("\n");
    sentences! {
        !head.some() => "no primary with its data can be reached, or it is fenced. Bring it back, or run postgres/failover";
        ahead.some() => "{ahead} may have newer data than {head}: see `refloat diagnose`";
        head.one().disk_full => "the disk of {head} is full. Free some space, but delete nothing in pg_wal";
        rests && head.one().disk_read_only => "the disk of {head} is read-only. Check it, and mount it for writing";
        rests && fed.some() => "{fed} streams from a server that refloat cannot ask, and that may be the primary";
    }
}

pub fn synchronous(view: &View<'_>, &Params { required, force, .. }: &Params, found: &mut Cluster) -> Vec<String> {
    let (View { head, stopped, .. }, primary) = (view, view.head.one());
    let leads = primary.answers && view.writers.0.len() == 1 && !view.ahead.some();
    found.needless.extend(sentences! {
        leads && !required && (!view.short || primary.released) => "commits wait for no lost standby";
        leads && required && !primary.released => "this runbook has not released the commits of {head}";
    });
    sentences! {
        !primary.answers => "{NO_PRIMARY}";
        primary.answers && !leads => "another server may have taken the place of {head}: see `refloat diagnose`";
        required && view.short => "too few synchronous standbys stream, so commits would wait. Bring them back first";
        !required && !force && view.short && stopped.any(|it| primary.confirming([&it.standby_name]) > 0) =>
            "{stopped} is only stopped. Run postgres/start, or add force=true";
    }
}

/// The standbys that follow after a failover, and those of them that must be told. A cascade stays as it is; a list
/// of hosts or a floating address is none.
pub fn followers<'a>(view: &View<'a>) -> (Set<'a>, Set<'a>) {
    let all = view.standbys.but(&[&view.newest, &view.split, &view.overwritten]);
    let is_standby = |name: &String| view.standbys.any(|it| it.addresses.contains(name) && !it.upstream.contains(name));
    (all.clone(), all.that(|it| it.has_host_list || !it.upstream.iter().any(is_standby)))
}

/// The warnings of a failover about synchronous commits.
fn of_synchronous(View { all, copies, newest, .. }: &View<'_>) -> Vec<String> {
    let (strict, mut others) = (copies.that(|it| it.needed > 0), roll::unmatched(all, copies));
    others.retain(|hint| hint.source == Source::Synchronous);
    sentences! {
        !others.is_empty() => "If {} is a further server, commits that only it has are lost.", roll::listed(&others);
        strict.some() && !strict.has(newest.one()) =>
            "Commits will wait for no standby: {newest} lacks the synchronous_standby_names of {strict}.";
    }
}

/// The warning about hosts that the inventory has, and `servers` leaves out. They may belong to another cluster.
pub fn of_left_out(context: &Context) -> Vec<String> {
    let names: Vec<&str> = context.others.keys().map(String::as_str).collect();
    sentences! {
        !names.is_empty() => "\n`servers` leaves out {}. A server of this cluster that is left out is neither compared \
            nor fenced: commits that only it has are lost.", names.join(", ");
    }
}

pub fn failover(view: &View<'_>, params: &Params, found: &mut Cluster, targets: &mut Targets) -> Vec<String> {
    let View { newest, newer, split, overwritten, damaged, unknown, foreign, copies, standbys, silent, head, .. } =
        view;
    let (new, (followers, direct)) = (newest.one(), followers(view));
    let (named, keeps) = (view.all.that(|it| params.primary.contains(&it.name)), !params.discard_data);
    let old = named.that(|it| view.installed.has(it)).but(&[foreign, standbys, newest]).and(&[&view.primaries]);
    let reset = split.that(|it| skips(it, new) || skips(new, it));
    let able = followers.that(|it| !it.disabled && !it.disk_full && it.too_low.is_empty());
    let replaying = able.that(|it| !(it.paused || it.blocked || it.stalled) && (it.answers || !it.crowded));
    (targets.candidate, targets.to_fence) = (newest.names().pop(), old.names());
    (targets.followers, targets.to_point) = (followers.names(), direct.names());
    targets.to_start = able.that(|it| !it.running).names();
    targets.to_await = replaying.that(|it| !apart(new, it)).names();
    let cut_off =
        silent.that(|it| if named.one().reachable { !head.some() || view.ahead.some() } else { named.has(it) });
    found.primary = json!(new);
    found.needless.extend(sentences! { view.fed.some() => "the server that {} streams from still answers", view.fed; });
    found.plan = json!({
        "cut_off": cut_off.names(), "slots": direct.each(|it| it.slot.clone()).join(" "),
        "standbys": standbys.but(&[newest]).names(),
    });
    let is_whole = |it: &Server| head.has(it) && !view.ahead.some() && !view.rivals.some();
    let losses = |it @ Server { name, unread, timeline, .. }: &Server| {
        sentences! {
            newest.has(it) => "Promote {name} ({}): no standby in reach has more WAL.", it.unit;
        newest.has(it) && (it.apply_delay > 0 || it.paused) => "It holds changes back, and will apply them all.";
        newest.has(it) && (it.blocked || it.crowded) => "Its clients are in the way, so it is restarted first.";
        newest.has(it) && it.needed > 0 => "If too few synchronous standbys follow it, commits go on without them.";
        !it.reachable =>
                "{name} cannot be reached: commits that only it has are lost. If it can be brought back, do that instead.";
            newer.has(it) => "{name} has commits that no standby has: they are lost.";
            reset.has(it) => "{name} cannot be compared after pg_resetwal: commits that only it has are lost.";
            !newer.has(it) && copies.has(it) && lacks(new, it) =>
                "{name} has commits of its own, on timeline {timeline}: they stay only on its disk.";
            !newer.has(it) && !reset.has(it) && (split.has(it) || overwritten.has(it)) =>
                "{name} has commits of another history: they are lost, and it needs postgres/rejoin afterwards.";
            foreign.has(it) => "{name} has another cluster, and stays as it is. Keep clients away from it.";
            view.blank.has(it) || damaged.has(it) => "{name} has no usable data: commits that only it had are lost.";
            unknown.has(it) => "{name} cannot be read: {unread}. Commits that only it has are lost.";
            is_whole(it) && (it.disk_full || it.disk_read_only || it.crashed) =>
                "{name} has its data. If you can repair it, do that instead: postgres/start then loses nothing.";
            is_whole(it) && !(it.disk_full || it.disk_read_only || it.crashed) =>
                "{name} has its data: postgres/start can start it instead, and loses nothing.";
            old.has(it) => "{name} is fenced: it does not start again until postgres/rejoin makes it a standby.";
            it.route.refusal.is_some() =>
                "{name} will not follow until this is repaired: {}", it.route.refusal.as_deref().unwrap_or_default();
            followers.has(it) && (it.disabled || it.disk_full || apart(new, it) || it.last_record < new.oldest) =>
                "{name} is disabled, has a full disk or is far behind: it may need postgres/rejoin afterwards.";
            followers.has(it) && (it.paused || it.blocked || !it.too_low.is_empty()) =>
                "{name} replays nothing until you have repaired it: see `refloat diagnose`.";
        }
    };
    found.question = [newest.and(&[&view.all]).each(losses).concat(), of_synchronous(view)].concat().join("\n");
    sentences! {
        !newest.some() => "no standby with data can be reached. Bring one back, or start the primary with postgres/start";
        !view.writers.some() && standbys.has(named.one()) && view.all.but(&[standbys]).some() =>
            "{named} is a standby. `refloat diagnose` says which server was the primary";
        foreign.any(|it| it.role == Role::Standby) =>
            "{foreign} and {copies} are two clusters. Give each an inventory of its own";
        keeps && view.lacks_witness() => "{} may have confirmed commits that {newest} lacks. Add it to the servers, \
            also if it is down, or go on without it with discard_data=true", roll::listed(&view.missing);
        keeps && newer.some() => "{newer} has commits that no standby has. Start it with postgres/start, or give them \
            up with discard_data=true";
        keeps && reset.some() => "{reset} and {newest} cannot be compared after pg_resetwal. To give up what only \
            {reset} has, add discard_data=true";
        keeps && split.but(&[&reset]).some() => "{split} has commits that {newest} lacks, as after a disk went \
            back in time. Give them up with discard_data=true";
        keeps && overwritten.some() => "{overwritten} has replayed commits that its WAL no longer has. Save them with \
            pg_dump while it runs, and add discard_data=true";
        keeps && damaged.some() =>
            "the data of {damaged} is damaged, and may be the newest. Repair it, or give it up with discard_data=true";
        keeps && unknown.some() => "the data of {unknown} cannot be read, and may be the newest: {}. Repair that, or \
            give it up with discard_data=true", unknown.each(|it| it.unread.clone()).join("; ");
        view.obstacle(new).is_some() => "{newest} has the newest data, but {}", view.obstacle(new).unwrap_or_default();
    }
}

/// Compares the standbys again, just before the promotion.
pub fn promote(now: &Set<'_>, before: &View<'_>) -> Vec<String> {
    let (chosen, unread) = (before.newest.one(), now.that(|it| it.unasked || it.timeline == 0));
    let new = now.that(|it| it.name == chosen.name).one();
    let (stray, standbys) = (before.stray.that(|it| apart(chosen, it)).names(), &before.standbys);
    let direct = standbys.that(|it| !standbys.any(|other| it.streams_from(other))).names();
    let has_more = |it: &Server| it.timeline >= new.timeline && it.last_record > new.last_record;
    // in a check of a healthy cluster, they move on
    let now = now.that(|_| !before.writers.some() && !unread.some());
    sentences! {
        unread.some() => "the standbys cannot be compared again. {}", problems(&unread).join("; ");
        now.any(|it| has_more(it) && !stray.contains(&it.name)) =>
            "another standby has received more by now. Run postgres/failover again";
        now.any(|it| it.upstream_answers && direct.contains(&it.name)) => "the old primary answers again";
    }
}

/// Judges a server that was silent when `new` was promoted.
pub fn fence(back: &Server, now: &Set<'_>, new: &Server, plan: &mut Json) -> Vec<String> {
    let others = now.that(|it| it.name != back.name && it.system == new.system);
    let (writers, leads) = (others.that(|it| it.running && it.role == Role::Primary), back.was_primary);
    let has_written =
        leads && (skips(new, back) || back.last_commit >= left_at(new, back).unwrap_or(new.last_record + 1));
    let due = !matches!(back.role, Role::Standby | Role::Fenced | Role::Absent);
    // a primary that runs can take its first write at any moment
    *plan = json!({ "due": due, "has_written": has_written, "loses": has_written || leads && back.running });
    let all = sentences! {
        back.unasked || !back.reachable => "it cannot be read now: {}", back.problem;
        !back.manager.is_empty() || !back.problem.is_empty() =>
            "it cannot be read, or another program is in charge of it. Stop it by hand, and close the duty";
        !back.system.is_empty() && back.system != new.system =>
            "refloat finds another cluster there. If it also has the old one, stop that by hand. Close the duty";
        leads && back.timeline > new.timeline + 1 => "it was promoted after this failover. Close the duty";
        leads && !others.any(|it| it.timeline > new.timeline) =>
            "no promoted copy can be reached, so this server may have the best one. See `refloat diagnose`";
        leads && back.timeline > new.timeline && !writers.any(|it| it.name == new.name) =>
            "it was promoted too, and may be the only primary. See `refloat diagnose`";
        has_written && back.running && !writers.some() =>
            "it has taken writes, and is the only primary that runs. See `refloat diagnose`";
    };
    all.into_iter().take(1).collect()
}

/// The server whose `primary_conninfo` this one takes, if it has none.
pub fn donor<'a>(view: &View<'a>, server: &Server) -> Set<'a> {
    view.copies.that(|it| server.standby_name.is_empty() && !it.standby_name.is_empty()).best(|it| it.streaming)
}

/// The mildest way to make a server a standby, and whether that keeps a second copy of its data.
fn way_back(view: &View<'_>, it: &Server, params: &Params) -> (&'static str, bool) {
    let fits = view.copies.but(&[&view.outrun, &view.unlike, &view.unproven, &view.overwritten]).has(it);
    let rewinds = it.rewindable && it.route.rewinder.is_some() && !it.lacks.contains(&"pg_rewind".into());
    // pg_rewind needs the WAL of both sides back to their fork
    let is_reset = skips(view.head.one(), it) || left_at(view.head.one(), it).is_some_and(|fork| fork <= it.reset_at);
    match fits && !is_reset && !params.new_copy {
        true if !view.diverged.has(it) => ("following", false),
        true if rewinds && it.needs_wal == 0 && left_at(view.head.one(), it).is_some() => {
            ("a rewind", view.own_writes.has(it))
        }
        _ => ("a new copy", it.role != Role::Blank),
    }
}

pub fn rejoin(view: &View<'_>, params: &Params, run: &str, found: &mut Cluster, targets: &mut Targets) -> Vec<String> {
    let (View { head, ahead, writers, .. }, primary, keeps) = (view, view.head.one(), !params.discard_data);
    let it @ Server { name, unmounted, unread, .. } = view.all.that(|it| params.server.contains(&it.name)).one();
    if writers.has(it) && writers.0.len() == 1 {
        found.needless = format!("{name} is the only primary");
        return Vec::new();
    }
    found.needless.extend(sentences! { !params.new_copy && view.following.has(it) => "{name} follows the primary"; });
    let (lower, (by, sets_aside)) = (name.to_lowercase(), way_back(view, it, params));
    let snake = lower.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty()).collect::<Vec<_>>().join("_");
    let taken = [view.copies.but(&[head]).each(|it| it.standby_name.clone()), primary.senders.clone()].concat();
    let free = primary.sync_names.iter().filter(|name| *name != "*" && !taken.contains(name));
    let free = free.min_by_key(|name| (![&lower, &snake].contains(name), **name == primary.standby_name));
    let gets_slot =
        it.slot.is_empty() && it.standby_name.is_empty() && (primary.slots_in_use || !primary.slot.is_empty());
    targets.donor = donor(view, it).names().pop();
    found.plan = json!({
        "by": by, "sets_aside": sets_aside, "stops": params.new_copy || !view.in_line.has(it),
        "name": free.unwrap_or(&snake), "slot": if gets_slot { &snake } else { &it.slot },
    });
    let kept = params.copy_to.clone().unwrap_or_else(|| format!("{}.before-{run}", it.data));
    let deletes = params.safety_copy == Some(false);
    found.question.extend(sentences! {
        true => "{name} ({}) becomes a standby of {head}, by {by}.\n", it.unit;
        it.role == Role::Blank => "It has no data. If its disk is only not mounted, mount that instead.";
        by == "following" => "It keeps its data.";
        by == "a rewind" && !sets_aside => "It has no commits of its own. If the rewind fails, it gets a new copy.";
        sets_aside && !deletes => "Commits that only it has leave the cluster. Its old data is kept in {kept}.";
        by != "following" && deletes => "\nNo copy of its old data is kept: commits that only it has are lost for good.";
        it.standby_name.is_empty() && targets.donor.is_none() && params.conninfo.is_none() =>
            "\nNo server has a primary_conninfo to copy, so it will not verify the primary's certificate. To set that \
            or other options, add conninfo='sslmode=verify-full sslrootcert=FILE'.";
        view.skipped.has(it) => "\nAfter pg_resetwal on {head}, it may have the better copy.";
        view.uncompared.has(it) => "\nIt cannot be compared with {head}. If that was reset or restored, stop here.";
        view.overwritten.has(it) =>
            "\nIts WAL was overwritten, so that folder may lack them: save them with pg_dump while it runs.";
    });
    sentences! {
        !view.installed.has(it) => "{name} cannot be reached, or has no cluster: make one with pg_createcluster";
        !unmounted.is_empty() => "{unmounted} is not mounted. Mount it, or take it out of /etc/fstab";
        keeps && view.unknown.has(it) =>
            "the data of {name} cannot be read: {unread}. Repair that, or set it aside with discard_data=true";
        keeps && view.unproven.has(it) => "{name} may have commits that {head} lacks: their WAL cannot be compared \
            ({}). Repair that, or set its data aside with discard_data=true", mark_error(it);
        !primary.answers => "{NO_PRIMARY}";
        keeps && writers.and(&[ahead, &view.foreign]).has(it) => "{name} runs as a primary, has newer data than \
            {head}, or has another cluster. To set its data aside, add discard_data=true";
        keeps && ahead.some() => "{ahead} may have newer data than {head}: see `refloat diagnose`";
        it.disk_full || primary.disk_full => "the disk of {name} or of {head} is full. Free some space first";
        it.disk_read_only => "the disk of {name} is read-only. Check it, and mount it for writing";
        it.route.refusal.is_some() => "{name} cannot replicate from {head}: {}. Repair the network or pg_hba.conf, set \
            pg_address, or export POSTGRES_REPLICATION_PASSWORD", it.route.refusal.as_deref().unwrap_or_default();
        by != "following" && it.lacks.contains(&"pg_basebackup".into()) =>
            "{name} lacks pg_basebackup. Install it beside its program postgres";
    }
}
