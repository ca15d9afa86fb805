//! Chooses the newest standby and the servers to fence, for `postgres/failover`.
//!
//! The runbook itself asks whether a primary runs. [`promotion`](super::promotion) checks the choice again, and
//! [`fence`](super::fence) judges a silent server when it comes back.

use serde::Serialize;

use super::guards::{self, PlanIfInCharge};
use crate::keep_away::BlockUntil;
use crate::postgres::advice::roll;
use crate::postgres::advice::set::ServerSet;
use crate::postgres::advice::view::{PostgresView, apart, lacks, reset_between};
use crate::postgres::model::{HintSource, PostgresRole, PostgresServer, ServerHint};
use crate::postgres::read::{PostgresReader, ReadingPace};
use crate::postgres::refusals::CannotLead;
use crate::postgres::words::{self, sentences};
use crate::postgres::{Postgres, given_up, risks};
use crate::question_text::QuestionText;
use crate::raft::refusals::WouldNotStart;
use crate::recovery::{Case, Recovery};
use crate::refusal::{ListedReason, Refusals};
use crate::system::{InspectionContext, InspectionRequest};
use refloat_quorum::HostSet;

pub struct PostgresFailover {
    pub choice: StandbyChoice,
    pub skip_settings_check: bool,
}

/// The params by which a standby is chosen, with or without Patroni.
pub struct StandbyChoice {
    /// The server that has failed.
    pub primary: HostSet,
    pub discard_data: bool,
}

pub struct PostgresFailoverPlan {
    pub chosen: PlanIfInCharge<ChosenStandby>,
    /// The hosts that a check must reach.
    pub needs: HostSet,
}

pub struct ChosenStandby {
    pub needless: Refusals,
    pub question: String,
    /// The reading of the candidate.
    pub new_primary: PostgresServer,
    pub targets: FailoverTargets,
    pub output: FailoverOutput,
}

pub struct FailoverTargets {
    pub candidate: Option<String>,
    pub followers: HostSet,
    pub to_fence: HostSet,
    pub to_point: HostSet,
    pub to_start: HostSet,
    pub to_await: HostSet,
}

/// The servers that must be shown to be down, the slots to make, and the other standbys.
#[derive(Default, Serialize)]
pub struct FailoverOutput {
    pub cut_off: HostSet,
    /// Their names and addresses, and the sentence on how to keep them away.
    pub away: Vec<String>,
    pub keep_away: Option<String>,
    pub slots: String,
    pub standbys: HostSet,
}

impl Recovery for PostgresFailover {
    type Product = Postgres;
    /// The reasons why servers would not start again.
    type Answers = Refusals;
    type Plan = PostgresFailoverPlan;

    fn reasons() -> Vec<ListedReason> {
        [CannotFailOver::ALL, UnfitStandby::ALL, WouldNotStart::ALL, &guards::reasons_without_manager()].concat()
    }

    async fn read(&self, request: &InspectionRequest<'_, Postgres>) -> (Vec<PostgresServer>, Refusals) {
        let reader = PostgresReader::new(request, ReadingPace::Recovery).expecting_silence(&[]);
        let mut servers = reader.compared().await;
        reader
            .add_routes(&mut servers, |view, server| followers(view).1.has(server).then(|| (view.newest.one(), None)))
            .await;
        // the candidate is restarted if its clients are in the way
        let is_checked = |server: &PostgresServer| !self.skip_settings_check && (server.blocked || server.crowded);
        let next_starts = risks::next_starts(request, &servers, is_checked).await;
        (servers, next_starts)
    }

    fn plan(&self, case: &Case<'_, Postgres>, next_starts: &Refusals, refusals: &mut Refusals) -> Self::Plan {
        let view = super::view(case);
        // while a primary works, any standby may become the newest
        let is_rehearsed = case.context.is_check && (view.writers.some() || view.fed.some());
        let chosen = guards::without_manager(case, refusals, |view, refusals| {
            let chosen = self.choice.decide(view, refusals);
            if is_rehearsed {
                refusals.extend(unfit_standbys(view));
            }
            refusals.append(&next_starts.among(chosen.targets.candidate.as_slice()));
            ChosenStandby { question: with_left_out(&chosen.question, case.context), ..chosen }
        });
        PostgresFailoverPlan { chosen, needs: view.all.names().without(&self.choice.primary).only_if(is_rehearsed) }
    }
}

impl StandbyChoice {
    pub fn decide(&self, view: &PostgresView<'_>, refusals: &mut Refusals) -> ChosenStandby {
        let PostgresView { newest, split, foreign, standbys, silent, head, .. } = view;
        let new = newest.one();
        let (followers, direct) = followers(view);
        let named = view.all.that(|server| self.primary.contains(&server.name));
        let old =
            named.that(|server| view.installed.has(server)).but(&[foreign, standbys, newest]).and(&[&view.primaries]);
        let reset = split.that(|server| reset_between(server, new));
        self.check(view, &named, &reset, refusals);

        let able = followers.that(|server| !server.disabled && !server.disk_full && server.too_low.is_empty());
        let targets = FailoverTargets {
            candidate: newest.first_name(),
            followers: followers.names(),
            to_fence: old.names(),
            to_point: direct.names(),
            to_start: able.that(|server| !server.running).names(),
            to_await: able.that(|server| can_be_seen_to_replay(server) && !apart(new, server)).names(),
        };
        let cut_off = silent
            .that(|server| if named.one().reachable { !head.some() || view.ahead.some() } else { named.has(server) });
        let until = if new.patroni.is_some() { BlockUntil::Saved } else { BlockUntil::Fenced };
        let output = FailoverOutput {
            cut_off: cut_off.names(),
            away: cut_off.0.iter().flat_map(|server| server.addresses.clone()).collect(),
            keep_away: given_up::keep_away(&cut_off.0, new, until),
            slots: direct.each(|server| server.slot.clone()).join(" "),
            standbys: standbys.but(&[newest]).names(),
        };
        let mut needless = Refusals::default();
        needless.when(view.fed.some(), CannotFailOver::PrimaryAnswers { fed: view.fed.names() });
        let question = question(view, &old, &reset, &followers).to_string();
        ChosenStandby { needless, question, new_primary: new.clone(), targets, output }
    }

    fn check(&self, view: &PostgresView<'_>, named: &ServerSet<'_>, reset: &ServerSet<'_>, refusals: &mut Refusals) {
        let PostgresView { newest, newer, split, overwritten, damaged, unknown, foreign, copies, standbys, .. } = view;
        refusals.when(!newest.some(), CannotFailOver::NoStandby);
        refusals.when(
            !view.writers.some() && standbys.has(named.one()) && view.all.but(&[standbys]).some(),
            CannotFailOver::NamedStandby { named: named.names() },
        );
        refusals.when(
            foreign.any(|server| server.role == PostgresRole::Standby),
            CannotFailOver::TwoClusters { foreign: foreign.names(), copies: copies.names() },
        );
        if !self.discard_data {
            let hints = view.missing.iter().copied().cloned().collect();
            refusals.when(view.lacks_witness(), CannotFailOver::MissingStandby { hints, newest: newest.names() });
            refusals.when(newer.some(), CannotFailOver::PrimaryIsNewer { newer: newer.names() });
            refusals.when(reset.some(), CannotFailOver::Reset { reset: reset.names(), newest: newest.names() });
            refusals.when(
                split.but(&[reset]).some(),
                CannotFailOver::OtherHistory { split: split.names(), newest: newest.names() },
            );
            refusals.when(overwritten.some(), CannotFailOver::Overwritten { overwritten: overwritten.names() });
            refusals.when(damaged.some(), CannotFailOver::Damaged { damaged: damaged.names() });
            let errors = unknown.each(|server| server.unread.clone());
            refusals.when(unknown.some(), CannotFailOver::Unread { errors, unknown: unknown.names() });
        }
        let obstacle = view.obstacle(newest.one());
        refusals.extend(obstacle.map(|obstacle| CannotFailOver::Obstacle { newest: newest.names(), obstacle }));
    }
}

/// The standbys that follow after a failover, and those of them that must be told. A cascade stays as it is; a list
/// of hosts or a floating address is none.
pub(super) fn followers<'a>(view: &PostgresView<'a>) -> (ServerSet<'a>, ServerSet<'a>) {
    let all = view.standbys.but(&[&view.newest, &view.split, &view.overwritten, &view.passed_over]);
    let is_standby =
        |name: &String| view.standbys.any(|server| server.addresses.contains(name) && !server.upstream.contains(name));
    (all.clone(), all.that(|server| server.has_host_list || !server.upstream.iter().any(is_standby)))
}

/// Whether nothing holds its replay up, and a connection is left to ask about it.
fn can_be_seen_to_replay(standby: &PostgresServer) -> bool {
    let is_held_up = standby.paused || standby.blocked || standby.stalled;
    !is_held_up && (standby.answers || !standby.crowded)
}

/// The reasons why the standbys other than the newest could not lead.
fn unfit_standbys(view: &PostgresView<'_>) -> impl Iterator<Item = UnfitStandby> {
    let unfit = |server: &PostgresServer| {
        Some(UnfitStandby::Unfit { name: server.name.clone(), obstacle: view.obstacle(server)? })
    };
    view.standbys.but(&[&view.newest]).0.into_iter().filter_map(unfit)
}

/// The question before a failover. It fences the `old` primaries, and cannot compare those that were `reset`.
pub(super) fn question(
    view: &PostgresView<'_>,
    old: &ServerSet<'_>,
    reset: &ServerSet<'_>,
    followers: &ServerSet<'_>,
) -> QuestionText {
    let PostgresView { newest, newer, split, overwritten, damaged, unknown, foreign, copies, head, .. } = view;
    let new = newest.one();
    let other_history = split.and(&[overwritten]).but(&[newer, reset]);
    let is_whole = |server: &PostgresServer| head.has(server) && !view.ahead.some() && !view.rivals.some();
    let act = |server @ PostgresServer { name, .. }: &PostgresServer| {
        sentences! {
            true =>
                "Promote {name} ({}), at {}: no standby {} has more WAL.",
                server.unit, server.lsn.as_deref().unwrap_or("?"),
                if view.passed_over.some() { "that Patroni may promote" } else { "in reach" };
            !server.committed.is_empty() =>
                "Its last commit is of {} UTC.", server.committed.split('.').next().unwrap_or_default();
            server.apply_delay > 0 || server.paused => "It holds changes back, and will apply them all.";
            server.blocked || server.crowded => "Its clients are in the way, so it is restarted first.";
            server.needed > 0 => "If too few synchronous standbys follow it, commits go on without them.";
        }
    };
    let loss = |server @ PostgresServer { name, unread, timeline, .. }: &PostgresServer| {
        sentences! {
            !server.reachable =>
                "{name} cannot be reached: commits that only it has are lost. If it can be brought back, do that \
                 instead.";
            newer.has(server) => "{name} has commits that no standby has: they are lost.";
            reset.has(server) => "{name} cannot be compared after pg_resetwal: commits that only it has are lost.";
            !newer.has(server) && copies.has(server) && lacks(new, server) =>
                "{name} has commits of its own, on timeline {timeline}: they stay only on its disk.";
            other_history.has(server) =>
                "{name} has commits of another history: they are lost, and it needs postgres/rejoin afterwards.";
            view.barred_with_commits().has(server) =>
                "{name} has newer commits, and Patroni must not promote it: they are lost when it is rewound.";
            view.blank.has(server) || damaged.has(server) =>
                "{name} has no usable data: commits that only it had are lost.";
            unknown.has(server) => "{name} cannot be read: {unread}. Commits that only it has are lost.";
            old.has(server) && !server.unarchived.is_empty() =>
                "{name} has not archived its WAL from {} on, so the archive will have a gap.", server.unarchived;
        }
    };
    let to_do = |server @ PostgresServer { name, .. }: &PostgresServer| {
        sentences! {
            foreign.has(server) => "{name} has another cluster, and stays as it is. Keep clients away from it.";
            is_whole(server) && needs_repair(server) =>
                "{name} has its data. If you can repair it, do that instead: postgres/start then loses nothing.";
            is_whole(server) && !needs_repair(server) =>
                "{name} has its data: postgres/start can start it instead, and loses nothing.";
        }
    };
    let details = |server @ PostgresServer { name, .. }: &PostgresServer| {
        sentences! {
            old.has(server) => "{name} is fenced: it does not start again until postgres/rejoin makes it a standby.";
            server.route.refusal.is_some() =>
                "{name} will not follow until this is repaired: {}",
                server.route.refusal.as_deref().unwrap_or_default();
            followers.has(server) && may_need_rejoin(server, new) =>
                "{name} is disabled, has a full disk or is far behind: it may need postgres/rejoin afterwards.";
            followers.has(server) && replays_nothing(server) =>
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

fn needs_repair(primary: &PostgresServer) -> bool {
    primary.disk_full || primary.disk_read_only || primary.crashed
}

/// Whether it does not start, or may not find its WAL on the `new` primary.
fn may_need_rejoin(standby: &PostgresServer, new: &PostgresServer) -> bool {
    standby.disabled || standby.disk_full || apart(new, standby) || standby.last_record < new.oldest
}

fn replays_nothing(standby: &PostgresServer) -> bool {
    standby.paused || standby.blocked || !standby.too_low.is_empty()
}

/// The warnings of a failover about synchronous commits.
fn of_synchronous(PostgresView { all, copies, newest, .. }: &PostgresView<'_>) -> Vec<String> {
    let strict = copies.that(|server| server.needed > 0);
    let mut others = roll::unmatched(all, copies);
    others.retain(|hint| hint.source == HintSource::Synchronous);
    sentences! {
        !others.is_empty() => "If {} is a further server, commits that only it has are lost.", words::listed(&others);
        strict.some() && !strict.has(newest.one()) =>
            "Commits will wait for no standby: {newest} lacks the synchronous_standby_names of {strict}.";
    }
}

/// Adds the warning about hosts that the inventory has, and `servers` leaves out. They may be of another cluster.
fn with_left_out(question: &str, context: &InspectionContext) -> String {
    let mut text = QuestionText::of(question);
    let names: Vec<&str> = context.others.keys().map(String::as_str).collect();
    text.loss.extend(sentences! {
        !names.is_empty() => "`servers` leaves out {}. A server of this cluster that is left out is neither compared \
            nor fenced: commits that only it has are lost.", names.join(", ");
    });
    text.to_string()
}

reasons! {
    /// A failover would fail, or lose more than it must.
    pub enum CannotFailOver {
        /// The primary still answers a standby.
        PrimaryAnswers { fed: HostSet } as SplitBrain => "the server that {fed} streams from still answers";
        /// No standby with data can be reached.
        NoStandby as Failure =>
            "no standby with data can be reached. Bring one back, or start the primary with postgres/start";
        /// `primary` names a standby.
        NamedStandby { named: HostSet } as WrongTarget =>
            "{named} is a standby. `refloat diagnose` says which server was the primary";
        /// The servers are two clusters.
        TwoClusters { foreign: HostSet, copies: HostSet } as WrongTarget =>
            "{foreign} and {copies} are two clusters. Give each an inventory of its own";
        /// A synchronous standby is not among the servers (overrule: discard_data).
        MissingStandby { hints: Vec<ServerHint>, newest: HostSet } as DataLoss =>
            "{} may have confirmed commits that {newest} lacks. Add it to the servers, also if it is down, or go on \
             without it with discard_data=true",
            words::listed(&hints.iter().collect::<Vec<_>>());
        /// The stopped primary has commits that no standby has (overrule: discard_data).
        PrimaryIsNewer { newer: HostSet } as DataLoss =>
            "{newer} has commits that no standby has. Start it with postgres/start, or give them up with \
             discard_data=true";
        /// pg_resetwal has run on a server (overrule: discard_data).
        Reset { reset: HostSet, newest: HostSet } as DataLoss =>
            "{reset} and {newest} cannot be compared after pg_resetwal. To give up what only {reset} has, add \
             discard_data=true";
        /// A server has commits of another history (overrule: discard_data).
        OtherHistory { split: HostSet, newest: HostSet } as DataLoss =>
            "{split} has commits that {newest} lacks, as after a disk went back in time. Give them up with \
             discard_data=true";
        /// A standby has commits only in its memory (overrule: discard_data).
        Overwritten { overwritten: HostSet } as DataLoss =>
            "{overwritten} has replayed commits that its WAL no longer has. Save them with pg_dump while it runs, \
             and add discard_data=true";
        /// A damaged copy may be the newest (overrule: discard_data).
        Damaged { damaged: HostSet } as DataLoss =>
            "the data of {damaged} is corrupt, and may be the newest. Repair it, or give it up with \
             discard_data=true";
        /// An unreadable copy may be the newest (overrule: discard_data).
        Unread { errors: Vec<String>, unknown: HostSet } as DataLoss =>
            "the data of {unknown} cannot be read, and may be the newest: {}. Repair that, or give it up with \
             discard_data=true",
            errors.join("; ");
        /// The newest standby cannot lead: it hangs, or its disk, its WAL or its settings need a repair.
        Obstacle { obstacle: CannotLead, newest: HostSet } as Failure =>
            "{newest} has the newest data, but {}", obstacle;
    }
}

reasons! {
    /// A check cannot know which standby an outage will leave.
    pub enum UnfitStandby {
        /// In a check, another standby could not lead.
        Unfit { obstacle: CannotLead, name: String } as Failure =>
            "{name} may become the newest standby, but {}", obstacle;
    }
}
