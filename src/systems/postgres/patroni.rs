//! The recoveries under Patroni. They compare the copies as the others do, and leave the roles to Patroni.

use super::advice::Advice;
use super::advice::set::Set;
use super::advice::view::View;
use super::model::{Params, Patroni, Role, Server, Targets, Way};
use super::{pause, ways};
use crate::findings::Findings;
use crate::postgres::causes::Found;
use crate::postgres::outputs::{Cluster, Patronized};
use crate::postgres::refusals::{CannotChange, CannotDrive, CannotFailOver, CannotRejoin, CannotStart, NoPatroni};
use crate::postgres::words;
use crate::proposal::SurveyProposal;
use crate::refusal::Refusals;
use refloat_quorum::HostSet;

fn says(it: &Server, holds: impl Fn(&Patroni) -> bool) -> bool {
    it.patroni.as_ref().is_some_and(holds)
}

/// Whether PostgreSQL or its Patroni is stopped, and stays so.
fn rests(it: &Server) -> bool {
    it.manager_stopped || it.manager_paused && !it.running
}

/// Whether it is a second primary that only a pause lets run, and that has no commit of its own so far.
fn gives_way(view: &View<'_>, it: &Server) -> bool {
    it.manager_paused && view.writers.but(&[&view.head, &view.rivals, &view.ahead]).has(it)
}

/// The servers, sorted by what Patroni does about them.
pub struct Sorted<'a> {
    /// They rest, and their start loses nothing.
    to_start: Set<'a>,
    /// They cannot follow the primary with their data.
    to_rebuild: Set<'a>,
    /// Patroni runs there, and may be about to elect a primary among them.
    electing: Set<'a>,
    /// Patroni has refused to promote them.
    passed_over: Set<'a>,
}

impl<'a> Sorted<'a> {
    pub fn of(view: &View<'a>) -> Self {
        let View { head, writers, ahead, installed, .. } = view;
        let own = installed.that(|it| it.patroni.is_some());
        let stopped = own.that(|it| it.manager_stopped);
        let is_newest = head.some() && !ahead.some() && !view.fed.some() && !head.one().disk_full;
        let has_head = is_newest && writers.0.len() < 2;
        // a paused Patroni takes no copy by itself, and would start a former primary as a second one
        let unfit = view.diverged.and(&[&view.outrun, &view.damaged, &view.blank.that(|it| it.manager_paused)]);
        let unfit = unfit.but(&[head]);
        let former = view.primaries.that(|it| it.manager_paused).but(&[head]);
        let fit = view.copies.and(&[&view.blank]).but(&[&unfit, &former]);
        // a standby that starts without its primary is promoted, and only a pause keeps a stopped rival as it is
        let leads = head.one().running || rests(head.one()) && !view.rivals.any(|it| it.running || !it.manager_paused);
        let second = writers.that(|it| is_newest && !view.rivals.some() && gives_way(view, it));
        let may_copy = |it: &Server| says(it, |own| own.is_copying || !own.answers && !it.manager_stopped);
        let waiting =
            view.standbys.that(|it| own.has(it) && !stopped.has(it) && !writers.some() && it.waits_for.is_none());
        let is_held = |it: &Server| it.manager_paused || says(it, |own| own.is_unlocked && own.passed_over.is_some());
        let is_stuck = !waiting.any(|it| !is_held(it));
        Self {
            to_start: own.that(|it| rests(it) && has_head && leads && fit.has(it)),
            to_rebuild: second
                .and(&[&unfit.that(|_| has_head)])
                .that(|it| head.one().answers && own.has(it) && !may_copy(it))
                .but(&[&view.unproven]),
            electing: waiting.that(|_| !is_stuck),
            passed_over: waiting.that(|it| is_stuck && !it.manager_paused),
        }
    }

    pub fn findings(&self, found: &mut Findings) {
        let silent = self.electing.that(|it| says(it, |own| !own.answers));
        found.add(silent.names(), Found::PatroniIsSilent);
        found.add(self.electing.but(&[&silent]).names(), Found::PatroniElects);
        let why = self.passed_over.one().patroni.as_ref().and_then(|it| it.passed_over.clone());
        found.add(self.passed_over.names(), Found::PatroniPassesOver { why: why.unwrap_or_default() });
    }

    /// The params and losses of the proposals.
    pub fn outputs(&self, view: &View<'_>) -> Patronized {
        let first = self.to_rebuild.one();
        Patronized {
            to_start: self.to_start.names(),
            to_rebuild: self.to_rebuild.first_name(),
            own_writes: view.own_writes.and(&[&view.damaged, &view.outrun, &view.writers]).has(first),
            promote: view.newest.first_name(),
        }
    }

    pub fn proposals(&self, view: &View<'_>, advice: &Advice<'_>) -> Vec<SurveyProposal<Way, Params>> {
        let rejoin = Params { server: HostSet::of(self.to_rebuild.first_name()), ..Params::default() };
        let failover =
            Params { primary: advice.failed.names(), discard_data: view.damaged.some(), ..Params::default() };
        let is_stuck = advice.needs_primary && view.newest.one().patroni.is_some() && !self.electing.some();
        let has_store = !view.managed.any(|it| it.waits_for.is_some());
        // between two histories, a person chooses
        let takes_sides = !view.head.one().running && view.rivals.some();
        vec![
            SurveyProposal::new("patroni_start", "postgres/patroni-start", Way::PatroniStart, Params::default())
                .when(has_store && self.to_start.some() && !takes_sides),
            SurveyProposal::new("patroni_rejoin", "postgres/patroni-rejoin", Way::PatroniRejoin, rejoin)
                .when(has_store && self.to_rebuild.some()),
            SurveyProposal::new("patroni_failover", "postgres/patroni-failover", Way::PatroniFailover, failover)
                .when(has_store && is_stuck)
                .last_resort(),
        ]
    }
}

/// Refuses unless Patroni is in charge of each server, and refloat can read them.
pub fn in_charge(view: &View<'_>) -> Refusals {
    let mut refuse = Refusals::default();
    let present = view.up.that(|it| it.present);
    let others = present.that(|it| it.patroni.is_none());
    if !present.but(&[&others]).some() {
        refuse.add(NoPatroni::NotFound);
        return refuse;
    }
    let denied = view.copies.that(|it| it.denied);
    refuse.on(others.names(), CannotDrive::NotManaged);
    refuse.append(&ways::problems(&view.unread));
    refuse.when(denied.some(), CannotChange::Denied { denied: denied.names() });
    refuse.on(present.that(|it| it.waits_for.is_some()).names(), CannotDrive::NoStore);
    refuse
}

pub fn start(view: &View<'_>, found: &mut Cluster, targets: &mut Targets) -> Refusals {
    let View { head, ahead, fed, .. } = view;
    let stopped = view.managed.that(rests);
    let Sorted { to_start, .. } = Sorted::of(view);
    targets.to_start = to_start.names();
    found.needless.when(!stopped.some(), CannotDrive::AllRun);
    found.question = if head.one().running { String::new() } else { words::start(view) };
    let mut refuse = Refusals::default();
    refuse.when(!head.some() && stopped.some(), CannotDrive::WouldPromote);
    refuse.when(ahead.some(), CannotStart::NewerData { ahead: ahead.names(), head: head.names() });
    refuse.when(head.one().disk_full, CannotStart::DiskFull { head: head.names() });
    refuse.when(!head.one().running && fed.some(), CannotStart::OtherPrimary { fed: fed.names() });
    // a paused Patroni starts a primary whoever has the lock
    let is_woken = head.any(|it| it.manager_paused && !it.running && !pause::has_lock(view, it));
    refuse.extend(pause::lock_holder(view).filter(|_| is_woken).map(|name| CannotDrive::Locked { name: name.into() }));
    refuse.on(stopped.names().only_if(refuse.is_empty() && !to_start.some()), CannotDrive::WouldLose);
    refuse
}

pub fn failover(view: &View<'_>, params: &Params, found: &mut Cluster, targets: &mut Targets) -> Refusals {
    let mut refuse = ways::failover(view, params, found, targets);
    found.question = words::patroni_failover(view);
    targets.to_start = view.newest.that(rests).names();
    let electing = Sorted::of(view).electing;
    refuse.on(electing.names(), CannotDrive::Elects);
    // refloat cannot fence a primary that Patroni starts
    let starting = view.primaries.that(|it| !it.running && !rests(it) && !it.crashed && !view.writers.some());
    refuse.on(starting.names(), CannotDrive::MayStart);
    found.needless.when(view.writers.some(), CannotFailOver::PrimaryAnswers { fed: view.writers.names() });
    refuse
}

pub fn rejoin(view: &View<'_>, params: &Params, run: &str, found: &mut Cluster) -> Refusals {
    let View { head, ahead, writers, .. } = view;
    let it @ Server { name, .. } = view.all.that(|it| params.server.contains(&it.name)).one();
    let keeps = !params.discard_data;
    if writers.has(it) && writers.0.len() == 1 {
        found.needless.add(CannotRejoin::OnlyPrimary { name: name.clone() });
        return Refusals::default();
    }
    found.needless.when(!params.new_copy && view.following.has(it), CannotRejoin::Follows { name: name.clone() });
    found.question = words::patroni_rejoin(view, it, params, run);
    let mut refuse = Refusals::default();
    refuse.when(!view.installed.has(it), CannotRejoin::NoCluster { name: name.clone() });
    refuse.when(!it.unmounted.is_empty(), CannotRejoin::NotMounted { unmounted: it.unmounted.clone() });
    refuse.when(
        keeps && it.role == Role::Unknown,
        CannotRejoin::Unread { name: name.clone(), unread: it.unread.clone() },
    );
    refuse.when(!head.one().answers, CannotRejoin::NoPrimary);
    // it can still take a commit, so that needs the copy
    let may_stop = gives_way(view, it) && params.safety_copy != Some(false);
    refuse.when(
        keeps && !may_stop && writers.and(&[ahead, &view.foreign]).has(it),
        CannotRejoin::HasOwnData { name: name.clone(), head: head.names() },
    );
    refuse.when(keeps && ahead.some(), CannotRejoin::NewerData { ahead: ahead.names(), head: head.names() });
    refuse
        .when(it.disk_full || head.one().disk_full, CannotRejoin::DiskFull { name: name.clone(), head: head.names() });
    refuse.when(it.disk_read_only, CannotRejoin::DiskReadOnly { name: name.clone() });
    refuse.on(head.that(|it| it.manager_stopped).names(), CannotDrive::NoLock);
    refuse
}
