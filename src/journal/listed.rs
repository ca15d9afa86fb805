//! The index row of a run, and filters on such rows.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use refloat_base::clock::Timestamp;
use refloat_base::digest::Digest;
use refloat_base::health::DiagnosedState;
use refloat_base::ids::RunId;
use refloat_base::reason::{ReasonCode, stored_code};
use refloat_base::secret::Redacted;
use refloat_event::{RunMode, RunState, Symptom, UncheckedStep, UnitState, Verdict};

/// A word that is none of [`ListedRun::STATES`].
#[derive(Debug, thiserror::Error)]
#[error("expected one of {}", ListedRun::STATES.map(|state| state.replace(' ', "-")).join(", "))]
pub struct UnknownState;

/// A run in a list. Everything in it follows from the events of the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[expect(clippy::struct_excessive_bools, reason = "they are keys of its JSON, each on its own")]
pub struct ListedRun {
    /// Its ID.
    #[schemars(with = "String")]
    pub run: RunId,
    /// The number of the last event that this row reflects.
    pub seq: u64,
    /// The name of its runbook.
    pub runbook: String,
    /// Run or check.
    pub mode: RunMode,
    /// Whether it is the run of a drill.
    pub drill: bool,
    /// Whether `--limit` or `--from` left something out.
    pub partial: bool,
    /// The sources of its inventory.
    pub inventory: Vec<String>,
    /// The digest of the params that were given; none in rows of earlier versions.
    #[serde(default)]
    #[schemars(with = "Option<String>")]
    pub params_digest: Option<Digest>,
    /// The same without those that only repeat their default, if there are such.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub chosen_digest: Option<Digest>,
    /// The user who started it.
    pub operator: String,
    /// The value of `--reason`.
    pub reason: Option<String>,
    /// When it began, in milliseconds since the Unix epoch.
    #[schemars(with = "i64")]
    pub opened: Timestamp,
    /// The time of its last event.
    #[schemars(with = "i64")]
    pub updated: Timestamp,
    /// Its duration, without duties that were finished later; none if it has not ended.
    pub millis: Option<u64>,
    /// One of [`ListedRun::STATES`].
    #[schemars(description = "Its state.", extend("enum" = ListedRun::STATES))]
    pub state: String,
    /// Its verdict, if it has ended.
    pub verdict: Option<Verdict>,
    /// The first line of why it ended badly.
    pub failure: Option<String>,
    /// The same as channels get it: with its step and hosts, and without any text of a host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brief: Option<String>,
    /// The code of why it ended.
    #[serde(default, deserialize_with = "stored_code")]
    #[schemars(with = "Option<ReasonCode>")]
    pub code: Option<ReasonCode>,
    /// Whether a user has had it undone, or begun to.
    pub undone: bool,
    /// Whether it has certainly changed no host.
    #[serde(default)]
    pub untouched: bool,
    /// Whether it is a run that has found its symptom; absent if not, and in rows of earlier versions.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub had_symptom: bool,
    /// Its open duties.
    pub duties: Vec<OpenDuty>,
    /// How to keep the hosts away that it has given up, until its duties are done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep_away: Option<String>,
    /// Whether it has inspected a system, so that refloat has worded `keep_away`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inspects: bool,
    /// The result of a check that has ended and was not cancelled.
    pub check: Option<CheckResult>,
}

/// Work that is left for a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenDuty {
    /// The step.
    pub step: String,
    /// The host.
    pub host: String,
    /// Why it is left.
    pub reason: String,
}

impl OpenDuty {
    /// As people name it: `consul-3/fence`.
    pub fn name(&self) -> String {
        format!("{}/{}", self.host, self.step)
    }
}

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CheckResult {
    /// The main reason why a run could not start; none if it could.
    pub blocked: Option<String>,
    /// The code of that reason.
    #[serde(default, deserialize_with = "stored_code")]
    #[schemars(with = "Option<ReasonCode>")]
    pub code: Option<ReasonCode>,
    /// The number of further reasons.
    pub more: usize,
    /// Whether the outage is there.
    pub symptom: Option<Symptom>,
    /// The hosts that have the symptom, if its guards name hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub symptom_hosts: Vec<String>,
    /// The number of changing steps that the check could not look at.
    #[serde(default)]
    pub unchecked_steps: usize,
    /// The findings of the runbook's survey.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diagnosis: Option<DiagnosedState>,
}

impl CheckResult {
    fn of(state: &RunState) -> Option<Self> {
        if state.header().mode != RunMode::Check {
            return None;
        }
        let (_, closed) = state.closed()?;
        let failed = matches!(closed.verdict, Verdict::Failed | Verdict::Unreachable | Verdict::Bug);
        if state.ready().is_none() && !failed {
            return None;
        }
        let obstacles = state.obstacles();
        let unreachable = obstacles.iter().flat_map(|obstacle| state.behind(obstacle));
        // people know the stages of a procedure, and not the IDs of its steps
        let step = |step| if state.header().stage_of(step).is_some() { "" } else { step };
        let first = obstacles.first().map(|first| (first.host.unwrap_or(step(first.step)), first.reason));
        let main = unreachable.min_by_key(|(host, _)| *host).or(first);
        let code = main.map(|(_, reason)| reason).or(failed.then_some(&closed.reason)).and_then(|reason| reason.code);
        let blocked = main.map(|(place, reason)| {
            let reason = first_line(reason.as_str());
            let named = place.is_empty() || reason.split([' ', ':', ',']).next() == Some(place);
            if named { reason } else { format!("{place}: {reason}") }
        });
        let blocked = blocked.or_else(|| failed.then(|| first_line(closed.reason.as_str())));
        Some(Self {
            blocked,
            code,
            more: obstacles.len().saturating_sub(1),
            symptom: state.symptom(),
            symptom_hosts: state.symptom_hosts(),
            unchecked_steps: UncheckedStep::count(state.unchecked().0),
            diagnosis: state.diagnosis(),
        })
    }
}

/// Why a run has ended badly, for channels: ``step `stop`: command failed with exit 1 (on web-1)``.
fn brief(state: &RunState) -> Option<String> {
    let (_, closed) = state.closed().filter(|(_, closed)| !closed.verdict.is_good())?;
    let step = closed.step.as_ref().map(|step| format!("step `{step}`: ")).unwrap_or_default();
    Some(step + &first_line(&closed.reason.brief()))
}

fn first_line(text: &str) -> String {
    text.lines().next().unwrap_or_default().chars().take(500).collect()
}

impl ListedRun {
    /// The state of a run that a process executes. It is never stored.
    pub const RUNNING: &str = "running";
    /// The state of a run that has not ended, and that no process executes.
    pub const INTERRUPTED: &str = "interrupted";
    pub const STATES: [&str; 18] = [
        Self::RUNNING,
        Self::INTERRUPTED,
        "recovered",
        "done",
        "nothing to do",
        refloat_event::SYMPTOM_REMAINS,
        refloat_event::SYMPTOM_UNKNOWN,
        "handed over",
        "ready",
        "not ready",
        "failed",
        "refused",
        "needs attention",
        "unreachable",
        "detached",
        "cancelled",
        "undone",
        "a bug in refloat",
    ];

    /// Parses a state, which may have `-` or `_` for spaces.
    pub fn parse_state(text: &str) -> Result<String, UnknownState> {
        Some(text.replace(['-', '_'], " ")).filter(|words| Self::STATES.contains(&words.as_str())).ok_or(UnknownState)
    }

    /// The row of a run that no process executes.
    pub fn of(state: &RunState) -> Self {
        let header = state.header();
        let closed = state.closed().map(|(_, closed)| closed);
        let origin = header.origin.as_ref();
        let reason = header.reason.as_ref().map(ToString::to_string);
        let duties = state.owed_duties().map(|duty| OpenDuty {
            step: duty.step.clone(),
            host: duty.host.clone(),
            reason: duty.reason.to_string(),
        });
        let params: BTreeSet<&str> = origin.iter().flat_map(|origin| &origin.params).map(Redacted::as_str).collect();
        let defaults: BTreeSet<&str> =
            origin.iter().flat_map(|origin| &origin.defaults).map(Redacted::as_str).collect();
        Self {
            run: header.run.clone(),
            seq: state.last_seq(),
            runbook: header.runbook.clone(),
            mode: header.mode,
            drill: header.drill,
            partial: header.from.is_some()
                || !header.skip.is_empty()
                || origin.is_some_and(|origin| origin.limit.is_some()),
            inventory: origin.iter().flat_map(|origin| &origin.inventory).map(ToString::to_string).collect(),
            chosen_digest: (!defaults.is_empty()).then(|| Digest::of_parts(&params - &defaults)),
            params_digest: Some(Digest::of_parts(params)),
            operator: header.operator.clone(),
            reason,
            opened: state.opened(),
            updated: state.last_at(),
            millis: state.duration().and_then(|took| took.as_millis().try_into().ok()),
            state: closed.map_or(Self::INTERRUPTED, |closed| state.end_words(closed.verdict)).to_owned(),
            verdict: closed.map(|closed| closed.verdict),
            failure: closed.filter(|closed| !closed.verdict.is_good()).map(|closed| first_line(closed.reason.as_str())),
            brief: brief(state),
            code: closed.and_then(|closed| closed.reason.code),
            undone: state.was_undone(),
            untouched: !state.units().any(UnitState::is_change),
            had_symptom: state.had_symptom(),
            duties: duties.collect(),
            keep_away: state.keep_away(),
            inspects: header.outline.iter().any(|step| step.action == "inspect"),
            check: CheckResult::of(state),
        }
    }

    /// Whether it is a run on real hosts whose process left before its end.
    pub fn is_cut_off(&self) -> bool {
        self.kind() == "run" && self.state != Self::RUNNING && matches!(self.verdict, None | Some(Verdict::Detached))
    }

    /// Whether it is a run on real hosts that stopped before its work was done, and was neither refused nor cancelled.
    pub fn has_failed(&self) -> bool {
        let is_bad = |verdict: Verdict| !verdict.is_good() && !matches!(verdict, Verdict::Refused | Verdict::Cancelled);
        self.kind() == "run" && self.state != Self::RUNNING && self.verdict.is_none_or(is_bad)
    }

    /// Whether it is a run on real hosts that has done all its work, with nothing left out. Earlier versions
    /// called a run recovered whose symptom remained.
    pub fn has_succeeded(&self) -> bool {
        let is_in_vain = self.untouched && self.code == Some(ReasonCode::SymptomRemains);
        self.kind() == "run" && !self.partial && self.verdict.is_some_and(Verdict::is_good) && !is_in_vain
    }

    /// Whether it was cancelled after a change.
    pub fn was_cancelled_halfway(&self) -> bool {
        self.verdict == Some(Verdict::Cancelled) && !self.untouched
    }

    /// Whether it has failed, or was cancelled halfway, and was not undone.
    pub fn has_stopped(&self) -> bool {
        let is_over = self.kind() == "run" && ![Self::RUNNING, "undone"].contains(&&*self.state);
        is_over && (self.has_failed() || self.was_cancelled_halfway())
    }

    /// Whether it has done the work of an earlier run on the same inventory. With other params, that is not certain.
    pub fn makes_good(&self, earlier: &Self) -> bool {
        self.has_succeeded() && !self.undone && self.repeats(earlier)
    }

    /// Whether it is a run on real hosts that has come to its end without seeing its symptom go.
    pub fn has_left_symptom(&self) -> bool {
        self.kind() == "run" && [refloat_event::SYMPTOM_REMAINS, refloat_event::SYMPTOM_UNKNOWN].contains(&&*self.state)
    }

    /// Whether it has left no symptom of its runbook, or found none.
    pub fn has_cured(&self) -> bool {
        self.code == Some(ReasonCode::SymptomAbsent)
            || self.verdict.is_some_and(Verdict::is_good) && self.code != Some(ReasonCode::SymptomRemains)
    }

    /// Whether it shows that the symptom of an earlier run on the same inventory is gone.
    pub fn ends_symptom_of(&self, earlier: &Self) -> bool {
        self.has_cured() && !self.partial && self.repeats(earlier)
    }

    /// Whether a person may take it off the board.
    pub fn can_be_dismissed(&self) -> bool {
        self.has_stopped() || self.has_left_symptom()
    }

    /// Whether it has the runbook and the params of an earlier run.
    fn repeats(&self, earlier: &Self) -> bool {
        let chosen = |run: &Self| run.chosen_digest.or(run.params_digest);
        let differs = self.params_digest.zip(earlier.params_digest).is_some_and(|(own, other)| own != other)
            && chosen(self) != chosen(earlier);
        self.runbook == earlier.runbook && !differs
    }

    /// The duties that count. The row of an earlier version also lists those of a run that stopped before its first change.
    pub fn owed(&self) -> &[OpenDuty] {
        let is_paused = self.duties.iter().any(|duty| refloat_base::hooks::is_hook(&duty.step));
        let never_began = self.untouched && self.verdict == Some(Verdict::Cancelled) && !is_paused;
        if self.verdict.is_none_or(Verdict::may_owe) && !never_began { &self.duties } else { &[] }
    }

    /// When it ended, without duties that were finished later; else the time of its last event.
    pub fn ended(&self) -> Timestamp {
        self.millis.map_or(self.updated, |millis| Timestamp(self.opened.0.saturating_add_unsigned(millis)))
    }

    pub fn kind(&self) -> &'static str {
        if self.drill { "drill" } else { self.mode.word() }
    }

    /// The answer of a complete check of all hosts, to compare it with others: readiness and symptom.
    pub fn answer(&self) -> Option<String> {
        if self.partial {
            return None;
        }
        let check = self.check.as_ref()?;
        Some(format!("{} {}", check.blocked.is_none(), check.symptom.map_or("", Symptom::word)))
    }

    /// Stands for its runbook and inventory.
    pub(super) fn subject(&self) -> String {
        Digest::of_parts([&self.runbook].into_iter().chain(&self.inventory).map(String::as_str)).to_string()
    }

    /// The text that [`ListFilter::text`] searches, in lower case.
    pub fn searched(&self) -> String {
        let blocked = self.check.iter().flat_map(|check| &check.blocked);
        let texts = [&self.runbook, &self.operator].into_iter().chain(&self.inventory);
        let texts = texts.chain(&self.reason).chain(&self.failure).chain(blocked).map(String::as_str);
        texts.chain([self.run.as_str()]).collect::<Vec<_>>().join("\n").replace('\0', " ").to_lowercase()
    }
}

/// Which runs to list. The default is all.
#[derive(Clone, Debug, Default)]
pub struct ListFilter {
    pub run: Option<RunId>,
    pub areas: Option<Vec<String>>,
    pub runbook: Option<String>,
    /// Runs, those of drills included, or checks.
    pub mode: Option<RunMode>,
    /// Only the runs of drills, or none of them.
    pub drill: Option<bool>,
    /// Any of these [`ListedRun::STATES`].
    pub states: Vec<String>,
    pub who: Option<String>,
    /// It began at this time or later.
    pub since: Option<Timestamp>,
    /// It began before this time.
    pub until: Option<Timestamp>,
    /// A part of its ID, runbook, inventory, operator, reason or failure, in any case.
    pub text: Option<String>,
    /// It is older than this run: the next page.
    pub before: Option<RunId>,
    pub limit: Option<usize>,
    /// Only checks with an [answer](ListedRun::answer). For each runbook and inventory, a store may leave out all but the last
    /// check with each answer, and the first one since the answer last changed.
    pub last_answers: bool,
}

impl ListFilter {
    /// The runs on real hosts: no checks, and no drills.
    pub fn real_runs() -> Self {
        Self { mode: Some(RunMode::Run), drill: Some(false), ..Self::default() }
    }

    pub fn matches(&self, run: &ListedRun) -> bool {
        self.runbook.as_ref().is_none_or(|name| *name == run.runbook)
            && self.run.as_ref().is_none_or(|id| *id == run.run)
            && self
                .areas
                .as_ref()
                .is_none_or(|areas| areas.iter().any(|area| run.runbook.split('/').next() == Some(area)))
            && self.mode.is_none_or(|mode| mode == run.mode)
            && self.drill.is_none_or(|drill| drill == run.drill)
            && (self.states.is_empty() || self.states.contains(&run.state))
            && self.who.as_ref().is_none_or(|who| *who == run.operator)
            && self.since.is_none_or(|since| run.opened >= since)
            && self.until.is_none_or(|until| run.opened < until)
            && self.text.as_ref().is_none_or(|text| run.searched().contains(&text.to_lowercase()))
            && self.before.as_ref().is_none_or(|before| run.run < *before)
            && (!self.last_answers || run.answer().is_some())
    }
}

/// A snapshot of the index for a filter.
#[derive(Debug, Default)]
pub struct IndexSnapshot {
    /// The rows that are up to date and pass the filter, newest first.
    pub rows: Vec<ListedRun>,
    /// The runs whose row is missing or outdated, newest first. Those that cannot pass may be left out.
    pub stale: Vec<RunId>,
}
