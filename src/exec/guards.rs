//! Asking guards: each judgement is written down, and what fails is put into words.

use std::time::Duration;

use indexmap::IndexMap;
use tokio::time::Instant;

use crate::action::fleet::Placement;
use crate::action::guard::{self, Guard, Judgement, Seen, Truth};
use crate::base::clock::Timestamp;
use crate::event::{EventKind, GuardVerdict};
use crate::journal::JournalError;
use crate::runbook::{Body, Step};

use super::cancel::Grade;
use super::evidence::with_evidence;
use super::fleet::Surface;
use super::halt::{Halt, Stop, StopKind};
use super::place::Place;
use super::run::Run;

/// How often a guard with a `within` is asked.
const AGAIN_EVERY: Duration = Duration::from_millis(500);

/// Instead of what was seen in a step that is sensitive.
pub(super) const NOT_SHOWN: &str = "(sensitive: not shown)";

impl Run {
    /// Judges guards in the surroundings of `step`: those that speak of "this host" for each of `hosts`, the others
    /// once. Cancelling ends this too; what is sensitive is judged and not told.
    pub(super) async fn judge(
        &self,
        at: &Place,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
    ) -> Result<Vec<Judgement>, Stop> {
        let surface = Surface { run: self, at, step };
        let placements = at.placements(step, hosts)?;
        let asked = guards.iter().flat_map(|guard| {
            let at = |host: &String| Some(Placement::at(host.as_str()));
            let placements: Vec<Option<Placement>> = if guard.needs_host() {
                placements.iter().cloned().map(Some).collect()
            } else if !hosts.is_empty() && guard.is_of_each_host() {
                hosts.iter().map(at).collect()
            } else {
                vec![hosts.first().filter(|_| hosts.len() == 1).and_then(at)]
            };
            placements.into_iter().map(move |placement| (guard, placement))
        });
        let surface = &surface;
        let asked = asked.map(|(guard, placement)| async move {
            let deadline = Instant::now() + guard.within;
            let mut judged = guard::judge(guard, surface, placement.as_ref()).await;
            while judged.verdict != Truth::Holds && Instant::now() + AGAIN_EVERY <= deadline {
                tokio::time::sleep(AGAIN_EVERY).await;
                judged = guard::judge(guard, surface, placement.as_ref()).await;
            }
            for seen in judged.seen.iter_mut().filter(|_| !step.sensitive) {
                with_evidence(at, guard, seen, placement.as_ref().map(|placement| placement.subject.as_str()));
            }
            judged
        });
        let asked = futures_util::future::join_all(asked);
        let mut judgements = self.unless_stopped(asked).await?;
        if step.sensitive {
            judgements.iter_mut().flat_map(|judgement| &mut judgement.seen).for_each(|seen| {
                seen.what = NOT_SHOWN.into();
            });
        }
        Ok(judgements)
    }

    /// What only reads is let go when the run is cancelled: there is no effect to wait for.
    pub(super) async fn unless_stopped<T>(&self, reads: impl Future<Output = T>) -> Result<T, Stop> {
        tokio::select! {
            biased;
            () = self.cancel.reached(Grade::StopHosts) => Err(Stop::new(StopKind::Cancelled, "cancelled")),
            read = reads => Ok(read),
        }
    }

    /// Writes judgements down, one event for each thing seen that speaks against, or one for all when none does.
    pub(super) async fn write_judgements(&self, step: &str, judgements: &[Judgement]) -> Result<(), JournalError> {
        let redact = |text: &str| self.log.redactor().redact(text);
        let mut events = Vec::new();
        for judgement in judgements {
            // once for the judgement, though what was seen may be many events
            let mut silent = judgement.silent.clone();
            for seen in decisive(judgement) {
                let (said, values) = match &seen.what {
                    guard::What::True(values) => (redact("true"), Some(redact(values))),
                    other => (redact(&other.to_string()), None),
                };
                events.push(EventKind::GuardJudged {
                    step: step.to_owned(),
                    guard: redact(&judgement.guard),
                    host: seen.host.clone(),
                    verdict: match seen.verdict {
                        Truth::Holds => GuardVerdict::Holds,
                        Truth::Fails => GuardVerdict::Fails,
                        Truth::Unknown => GuardVerdict::Unknown,
                    },
                    seen: said,
                    values,
                    message: judgement.message.as_deref().filter(|_| seen.speaks()).map(redact),
                    silent: std::mem::take(&mut silent),
                    reads: self.log.redactor().redact_json(seen.reads.clone()),
                    asked: seen.asked.as_deref().map(redact),
                });
            }
        }
        self.record(events).await
    }

    /// A `require` or `symptom` step.
    pub(super) async fn require(
        &self,
        at: &Place,
        guards: &[Guard],
        step: &Step,
        hosts: &[String],
    ) -> Result<(), Halt> {
        let judgements = self.judge(at, guards, step, hosts).await?;
        self.write_judgements(&step.path, &judgements).await?;
        self.note_silent(&judgements);
        match failures(&judgements, self.clock.now()) {
            None => Ok(()),
            Some(why) => Err(Stop::new(StopKind::Refused, why).on(against(&judgements)).into()),
        }
    }

    /// Hosts that were only silent are named in the next question to a person.
    pub(super) fn note_silent(&self, judgements: &[Judgement]) {
        self.progress().silent.extend(judgements.iter().flat_map(|judgement| judgement.silent.iter().cloned()));
    }

    /// Asks the guards of `still` again, immediately before an action: all of them, so that all failures are shown. A
    /// step that `when` leaves out was not asked before either.
    pub(super) async fn ask_again(&self, at: &Place, step: &Step) -> Result<(), Halt> {
        let mut failed = Vec::new();
        for id in &step.still {
            let Some(earlier) = at.world.book().step(&id.value) else { continue };
            let Body::Judge(_, guards) = &earlier.body else { continue };
            let hosts = match &earlier.hosts {
                Some(selector) => at.world.subjects(selector).map_err(|why| Stop::new(StopKind::Refused, why))?,
                None => Vec::new(),
            };
            let meant = match &earlier.hosts {
                Some(_) => self.meant(at, earlier, hosts)?,
                None if self.when(at, earlier, None)? => hosts,
                None => continue,
            };
            if earlier.hosts.is_some() && meant.is_empty() {
                continue;
            }
            let judgements = self.judge(at, guards, earlier, &meant).await?;
            self.write_judgements(&step.path, &judgements).await?;
            self.note_silent(&judgements);
            if let Some(why) = failures(&judgements, self.clock.now()) {
                failed.push(format!("`{}` no longer holds: {why}", id.value));
            }
        }
        if failed.is_empty() { Ok(()) } else { Err(Stop::new(StopKind::Refused, failed.join("; ")).into()) }
    }
}

/// What decided a judgement: all that speaks against it, else all that was seen.
fn decisive(judgement: &Judgement) -> Vec<&Seen> {
    let against: Vec<_> = judgement.seen.iter().filter(|seen| seen.verdict != Truth::Holds).collect();
    if against.is_empty() { judgement.seen.iter().collect() } else { against }
}

/// The hosts that speak against; empty when a failure is not about single hosts.
pub(super) fn against(judgements: &[Judgement]) -> Vec<String> {
    let failed = judgements.iter().filter(|judgement| judgement.verdict != Truth::Holds).flat_map(decisive);
    failed.map(|seen| seen.host.clone()).collect::<Option<Vec<String>>>().unwrap_or_default()
}

/// Every failure in one sentence, with the time of day; `None`: all hold.
pub(super) fn failures(judgements: &[Judgement], at: Timestamp) -> Option<String> {
    // what is said of several hosts is said once
    let mut all: IndexMap<Lead<'_>, Vec<&Seen>> = IndexMap::new();
    for judgement in judgements.iter().filter(|judgement| judgement.verdict != Truth::Holds) {
        let seen = decisive(judgement);
        all.entry(Lead::of(judgement, &seen)).or_default().extend(seen);
    }
    let words: Vec<String> = all.into_iter().map(|(lead, seen)| lead.with(&guard::sentence(seen))).collect();
    let at = at.rfc3339();
    let time = at.get(11..19).unwrap_or(&at);
    (!words.is_empty()).then(|| format!("{} [seen at {time} UTC]", words.join("; ")))
}

/// What comes before that which was seen.
#[derive(PartialEq, Eq, Hash)]
enum Lead<'a> {
    /// It could not be asked.
    CannotTell,
    /// The author's words.
    Message(&'a str),
    /// Nothing: what was seen says all.
    Nothing,
}

impl<'a> Lead<'a> {
    fn of(judgement: &'a Judgement, seen: &[&Seen]) -> Self {
        match &judgement.message {
            // the author's words are for what was found, and nothing was
            _ if seen.iter().all(|seen| !seen.speaks()) => Self::CannotTell,
            Some(message) => Self::Message(message),
            None => Self::Nothing,
        }
    }

    fn with(&self, seen: &str) -> String {
        match self {
            Self::CannotTell => format!("cannot tell: {seen}"),
            Self::Message(message) => led(message, seen),
            Self::Nothing => seen.to_owned(),
        }
    }
}

/// The author's words, then what was found.
pub(super) fn led(message: &str, seen: &str) -> String {
    format!("{} ({seen})", message.trim())
}
