//! Locks the hosts of a run, all or none, before its first change.
//!
//! The locks are released at the end, unless work of the run may still execute there.

use std::fmt::Write as _;
use std::sync::atomic::Ordering;

use crate::hosts::{Hosts, may_lock};
use crate::position::WalkPosition;
use crate::preflight::Preflight;
use crate::prompts::Prompts;
use crate::runbook_lock;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_base::task::join_all;
use refloat_event::{HostStatus, NoteCode, RunState, UnitPhase, UnitState, Verdict};
use refloat_inventory::HostName;
use refloat_journal::{JournalError, RunLog};
use refloat_plan::Plan;
use refloat_transport::{ClaimCleanup, Link, LinkError, LockHolder, LockListing, LockResult, LockTicket};

/// Decides the cleanup of a run's claims and backups on its hosts, given its verdict.
pub(crate) fn claims(state: &RunState, verdict: Verdict, changed: bool) -> ClaimCleanup {
    let stands = || {
        let mut applied = state.units().filter(|unit| unit.start.unit.phase == UnitPhase::Apply);
        applied.any(|unit| unit.is_change() && !state.is_undone(&unit.start.unit))
    };
    match verdict {
        // a resume asks the hosts for the missing outcomes
        _ if state.units().any(UnitState::is_unresolved) => ClaimCleanup::Keep,
        // the operator may restore the backups by hand
        Verdict::NeedsAttention | Verdict::Detached => ClaimCleanup::Free,
        Verdict::Cancelled if changed && stands() => ClaimCleanup::Free,
        _ if !stands() => ClaimCleanup::Remove,
        Verdict::Failed | Verdict::HandedOver => ClaimCleanup::Hold,
        // `refloat undo` needs the backups, as does a manual undo if guards refuse it
        _ if state.no_return().values().any(Option::is_none) => ClaimCleanup::Remove,
        _ if state.open_duties().next().is_some() => ClaimCleanup::Hold,
        _ => ClaimCleanup::Leave,
    }
}

/// The hosts that may have the record of a run.
pub(crate) fn with_record<'a>(plan: &Plan, state: &'a RunState) -> impl Iterator<Item = HostName> + use<'a> {
    let shares = runbook_lock::has_lock(plan);
    let reached = state.hosts().iter().filter(move |(_, status)| shares && matches!(status, HostStatus::Reached(_)));
    reached.map(|(host, _)| host.as_str().into())
}

/// Takes and frees the locks of the hosts.
pub(crate) struct HostLocks<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) log: &'a RunLog,
    pub(crate) hosts: &'a Hosts,
    pub(crate) preflight: Preflight<'a>,
    pub(crate) prompts: Prompts<'a>,
}

impl HostLocks<'_> {
    /// Locks every inventory host that the run has reached, once. A host that does not answer now is locked before its first
    /// claim.
    pub(crate) async fn acquire(&self, at: &WalkPosition, step: &str) -> Result<(), Halt> {
        self.hosts.locked.get_or_try_init(|| self.lock_all(at, step)).await.copied()
    }

    pub(super) fn is_shared(&self) -> bool {
        self.hosts.shares_lock.load(Ordering::SeqCst)
    }

    /// The links of the hosts to lock.
    pub(super) fn links(&self) -> Vec<&dyn Link> {
        self.hosts
            .links
            .iter()
            .filter(|(name, _)| self.is_lockable(name))
            .filter_map(|(_, link)| link.as_deref().ok())
            .collect()
    }

    /// Refuses to resume or undo a run from which another has taken over, also after that one has ended. Its duties still count.
    async fn require_right(&self) -> Result<(), RunStop> {
        if !self.is_shared() || self.log.with_state(|state| state.sessions().is_empty() || state.is_in_duty()) {
            return Ok(());
        }
        let links = self.links();
        let all = join_all(links.iter().map(|link| link.locks())).await;
        let answers: Vec<_> = links.iter().map(|link| link.host()).zip(all).collect();
        lost_right(&answers, self.hosts.ticket.over.as_ref()).map_or(Ok(()), Err)
    }

    /// Asks each host for its lock. With a shared lock, one host decides first, so that one of two runs gets them all.
    async fn ask<'l>(&'l self, ticket: &LockTicket) -> Vec<(&'l dyn Link, Result<LockResult, LinkError>)> {
        let mut links = self.links();
        let mut answers = Vec::new();
        // two inventories may name and order the hosts differently
        let key =
            |link: &&dyn Link| (link.facts().machine_id.clone(), link.facts().boot_id.clone(), link.host().to_owned());
        if let Some(first) = links.iter().copied().min_by_key(key)
            && self.is_shared()
        {
            links.retain(|link| link.host() != first.host());
            let answer = first.lock(ticket).await;
            if matches!(answer, Ok(LockResult::Held(_))) {
                links.clear();
            }
            answers.push((first, answer));
        }
        answers.extend(join_all(links.into_iter().map(async |link| (link, link.lock(ticket).await))).await);
        answers.sort_by_key(|(link, _)| self.hosts.links.get_index_of(link.host()));
        answers
    }

    async fn lock_all(&self, at: &WalkPosition, step: &str) -> Result<(), Halt> {
        self.require_right().await?;
        self.hosts.asked_to_lock.store(true, Ordering::SeqCst);
        self.preflight.look_ahead_for_all(at).await?;
        let mut ticket = self.hosts.ticket.clone();
        let mut held = self.lock_with(&ticket).await?;
        while let Some((host, holder)) = held.first() {
            let hosts: Vec<&str> = held.iter().filter(|(_, of)| of.run == holder.run).map(|(host, _)| *host).collect();
            match RunId::parse(&holder.run) {
                Some(run)
                    if self.has_missed(&ticket, &run, &hosts)
                        || self.prompts.take_over(at, step, &run, &hosts).await? =>
                {
                    ticket.over = Some(run.to_string());
                }
                // all or none: this stop ends the run, which frees the locks already taken
                _ => return Err(refusal(host, holder).into()),
            }
            held = self.lock_with(&ticket).await?;
        }
        Ok(())
    }

    /// Whether this run has taken over from another while these hosts were away, so that they still have its lock.
    fn has_missed(&self, ticket: &LockTicket, run: &RunId, hosts: &[&str]) -> bool {
        ticket.over.as_deref() != Some(run.as_str())
            && self.log.with_state(|state| {
                state.has_taken_over(run) && hosts.iter().all(|host| state.ever_unreachable().any(|name| name == *host))
            })
    }

    /// Locks the hosts that this ticket can, and returns the others with their holders.
    async fn lock_with(&self, ticket: &LockTicket) -> Result<Vec<(&str, LockHolder)>, Halt> {
        let hosts: Vec<&String> = self.hosts.links.keys().filter(|name| self.is_lockable(name)).collect();
        let mut over = Vec::new();
        let mut reached = Vec::new();
        let mut held = Vec::new();
        let mut silent = Vec::new();
        for (link, answer) in self.ask(ticket).await {
            let host = link.host();
            match answer {
                Ok(LockResult::Taken) => {}
                Ok(LockResult::Over { running: 0, .. }) => over.push(host.to_owned()),
                Ok(LockResult::Over { running, .. }) => over.push(format!("{host} ({running} of its steps still run)")),
                Ok(LockResult::Held(holder)) => held.push((host, holder)),
                Err(LinkError::Lost { .. } | LinkError::Unreachable { .. }) => {
                    silent.push(host.to_owned());
                    continue;
                }
                Err(error) => {
                    return Err(RunStop::of(StopKind::Unready, error.reason().prefixed(host)).on([host]).into());
                }
            }
            reached.push(host);
        }
        if !silent.is_empty() {
            let text = format!("{}: no answer; will be locked before its first change", silent.join(", "));
            self.log
                .write([NoteCode::NotLocked { hosts: silent }.in_step(None, self.log.redactor().redact(text))])
                .await?;
        }
        if let (Some(run), false) = (&ticket.over, over.is_empty()) {
            let mut text = format!("taken over from run {run}: {}", over.join(", "));
            let missing: Vec<&str> =
                hosts.iter().map(|host| host.as_str()).filter(|host| !reached.contains(host)).collect();
            if !missing.is_empty() {
                let missing = missing.join(", ");
                let _ = write!(
                    text,
                    "; not taken over, since unreachable: {missing}. Run {run} may still start steps there"
                );
            }
            self.log
                .write([NoteCode::TakenOver { run: run.clone(), pauses: Vec::new() }
                    .in_step(None, self.log.redactor().redact(text))])
                .await?;
        }
        Ok(held)
    }

    /// Closes the connections and frees the locks, unless work of the run may still execute on a host.
    /// `is_over` says that this process has finished or undone the run, so that its record goes.
    pub(crate) async fn release(&self, claims: ClaimCleanup, is_over: bool) -> Result<(), JournalError> {
        // once the run is lost, the locks and claims are those of its successor
        self.log.confirm().await?;
        let claims = self.settle_record(claims, is_over).await;
        let open: Vec<_> = self.hosts.links.values().filter_map(|link| link.as_ref().ok()).collect();
        // an earlier process may hold the lock, even if this one had nothing left to change
        if may_lock(self.plan) {
            for link in &open {
                link.holds(&self.hosts.ticket.token);
            }
        }
        let told = join_all(open.iter().map(|link| link.finish(claims))).await;
        let missed = open.iter().zip(told).filter(|(link, told)| {
            self.hosts.asked_to_lock.load(Ordering::SeqCst) && !told && self.is_lockable(link.host())
        });
        let missed: Vec<&str> = missed.map(|(link, _)| link.host()).collect();
        if missed.is_empty() || claims == ClaimCleanup::Keep {
            return Ok(());
        }
        let run = self.log.run();
        let hosts = missed.join(", ");
        let text = format!(
            "{hosts}: unreachable at the end of the run, so it may still be locked; the next run there then needs --takeover {run}"
        );
        self.log.note(None, text).await
    }

    /// The controller is not locked: steps that run there are about other hosts.
    fn is_lockable(&self, host: &str) -> bool {
        self.plan.inventory.host(host).is_some()
    }
}

/// Judges the locks of the hosts for a run that goes on. A silent host counts only if no other has answered.
fn lost_right(answers: &[(&str, Result<LockListing, LinkError>)], over: Option<&String>) -> Option<RunStop> {
    let refuse = |why: String, host: &str| RunStop::new(StopKind::Unready, ReasonCode::Locked, why).on([host]);
    let mut successors =
        answers.iter().filter_map(|(host, answer)| Some((host, answer.as_ref().ok()?.successor.as_ref()?)));
    if let Some((host, run)) = successors.find(|(_, run)| over != Some(run)) {
        let stop = refuse(format!("run {run} has taken {host} over from this run"), host);
        let stop = stop.next("to see what is left to do: refloat diagnose");
        return Some(stop.next(format!("to go on anyway: the same command with --takeover {run}")));
    }
    let has_answer = answers.iter().any(|(_, answer)| answer.is_ok());
    let counts =
        |error: &LinkError| !has_answer || !matches!(error, LinkError::Lost { .. } | LinkError::Unreachable { .. });
    let (host, error) =
        answers.iter().find_map(|(host, answer)| Some((host, answer.as_ref().err().filter(|error| counts(error))?)))?;
    let stop = refuse(format!("cannot tell whether another run has taken {host} over: {error}"), host);
    Some(stop.next("repeat the command when the host answers"))
}

fn refusal(host: &str, holder: &LockHolder) -> RunStop {
    let run = &holder.run;
    RunStop::new(StopKind::Unready, ReasonCode::Locked, format!("{host} is {holder}"))
        .next(format!("to watch or resume it, where it was started: refloat attach {run}, refloat resume {run}"))
        .next(format!(
            "to take over its hosts: the same command with --takeover {run}; run {run} can start nothing more there"
        ))
        .on([host])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unread_locks_refuse_a_resume() {
        let silent = || ("a", Err(LinkError::Lost { reason: String::new() }));
        let unread = || ("a", Err(LinkError::Unknown { reason: String::new(), begun: false, restarted: false }));
        let free = || ("b", Ok(LockListing::default()));
        let all = [vec![silent(), free()], vec![silent()], vec![unread(), free()]];
        assert_eq!(all.map(|answers| lost_right(&answers, None).is_some()), [false, true, true]);
    }
}
