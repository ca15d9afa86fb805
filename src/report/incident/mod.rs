//! The report of an incident: the diagnoses, runs and duties that belong together, and the time without service.

mod chart;
mod copies;
mod group;
mod layout;
mod summary;

use indexmap::IndexSet;

use super::events::{end_mark, verdict_mark};
use refloat_base::clock::{Timestamp, millis};
use refloat_base::health::service;
use refloat_base::ids::RunId;
use refloat_base::reason::ReasonCode;
use refloat_event::{Event, EventKind, NoteCode, RunMode, RunState, RunTakeover, Vote};
use refloat_journal::{Journal, JournalError, ListFilter, ListedRun, PastDiagnosis, places};
use refloat_view::{IncidentCopy, IncidentEvent, IncidentView, OutageView, StatusMark};

pub use group::{Incident, IncidentEntry, WriteOutage};
pub use layout::{body, html, markdown, text, title};

/// The entry whose incident is wanted.
#[derive(Clone, Copy)]
pub enum IncidentAnchor<'a> {
    /// The latest trouble that a diagnosis or a run has found, or else the latest run.
    Latest,
    /// A run or a check.
    Run(&'a RunId),
    /// The last trouble that a survey had found by that time.
    Trouble { survey: &'a str, by: Option<Timestamp> },
}

/// The incident of a run or check, or else the latest. None if the journal has no run and no trouble.
pub async fn load(journal: &Journal, run: Option<&RunId>) -> Result<Option<IncidentView>, JournalError> {
    load_among(journal, run.map_or(IncidentAnchor::Latest, IncidentAnchor::Run), |_| true).await
}

/// The same, of such diagnoses and runs alone.
pub async fn load_among(
    journal: &Journal,
    anchor: IncidentAnchor<'_>,
    such: impl Fn(&IncidentEntry) -> bool,
) -> Result<Option<IncidentView>, JournalError> {
    let rows = journal.list(&ListFilter { drill: Some(false), ..ListFilter::default() }).await?;
    let read = group::dated(journal.diagnoses().await?, &rows);
    // a check repeats an earlier survey under its own time, so the readings of its cluster overrule it
    let reading_for = |entry: &IncidentEntry| {
        let IncidentEntry::Diagnosis(own) = entry else { return None };
        let is_here = |diagnosis: &PastDiagnosis| {
            diagnosis.survey == own.survey && diagnosis.places.iter().any(|at| own.places.contains(at))
        };
        read.iter().rfind(|reading| reading.at <= own.at && is_here(reading)).cloned().map(IncidentEntry::Diagnosis)
    };
    let named = |run: &RunId| rows.iter().find(|row| row.run == *run).cloned().and_then(entry);
    let others = rows.iter().rev().cloned().filter_map(entry).filter(|entry| reading_for(entry).is_none());
    let all: Vec<IncidentEntry> =
        read.iter().cloned().map(IncidentEntry::Diagnosis).chain(others).filter(&such).collect();
    let latest =
        |such: &dyn Fn(&&IncidentEntry) -> bool| all.iter().filter(such).max_by_key(|entry| entry.at()).cloned();
    let anchor = match anchor {
        IncidentAnchor::Latest => {
            latest(&|entry| entry.is_trouble()).or_else(|| latest(&|entry| matches!(entry, IncidentEntry::Run(_))))
        }
        IncidentAnchor::Run(run) => named(run).map(|entry| reading_for(&entry).unwrap_or(entry)).filter(&such),
        IncidentAnchor::Trouble { survey, by } => latest(&|entry| {
            entry.is_trouble()
                && by.is_none_or(|by| entry.at() <= by)
                && matches!(entry, IncidentEntry::Diagnosis(one) if one.survey == survey)
        }),
    };
    let Some(anchor) = anchor else { return Ok(None) };
    let incident = Incident::around(&anchor, all);
    let mut timeline = Vec::new();
    let mut copies = Vec::new();
    for entry in &incident.entries {
        match entry {
            IncidentEntry::Diagnosis(one) => timeline.push(diagnosed(one)),
            IncidentEntry::Run(run) => {
                let events = journal.events(&run.run).await?;
                timeline.extend(ran(run, &events));
                copies.extend(RunState::fold(&events).iter().flat_map(copies::kept));
            }
        }
    }
    timeline.sort_by(|one, other| one.at.cmp(&other.at));
    let mut said = IndexSet::new();
    for event in timeline.iter_mut().filter(|event| event.run.is_none()) {
        event.more.retain(|cause| said.insert(cause.clone()));
    }
    Ok(incident.entries.first().map(|first| view(&incident, first.at(), timeline, copies)))
}

/// A run, or the diagnosis that a check has made.
fn entry(row: ListedRun) -> Option<IncidentEntry> {
    if row.mode == RunMode::Run {
        return Some(IncidentEntry::Run(Box::new(row)));
    }
    let found = row.check?.diagnosis?;
    Some(IncidentEntry::Diagnosis(PastDiagnosis {
        at: row.opened,
        ended: None,
        survey: found.survey,
        state: found.state,
        summary: found.summary,
        causes: found.causes,
        places: places(&row.inventory),
        hosts: Vec::new(),
        before: None,
    }))
}

fn view(
    incident: &Incident,
    began: Timestamp,
    timeline: Vec<IncidentEvent>,
    copies: Vec<IncidentCopy>,
) -> IncidentView {
    let mut services = IndexSet::new();
    let mut healthy = None;
    for entry in &incident.entries {
        if let IncidentEntry::Diagnosis(one) = entry {
            services.insert(service(&one.survey).to_owned());
            healthy = incident.troubled.is_empty().then_some(one.at);
        }
    }
    let outages = incident.outages();
    let summary = summary::sentences(incident, &outages, healthy);
    let outage = |WriteOutage { service, found, over, .. }| OutageView {
        service,
        found: found.rfc3339(),
        over: over.map(Timestamp::rfc3339),
        millis: over.map(|over| millis(over.since(found))),
    };
    IncidentView {
        services: services.into_iter().collect(),
        began: began.rfc3339(),
        healthy: healthy.map(Timestamp::rfc3339),
        outages: outages.into_iter().map(outage).collect(),
        summary,
        timeline,
        copies,
    }
}

fn diagnosed(one: &PastDiagnosis) -> IncidentEvent {
    IncidentEvent {
        at: one.at.rfc3339(),
        kind: "diagnosis",
        state: one.state.word().to_owned(),
        mark: one.state.into(),
        run: None,
        of: service(&one.survey).to_owned(),
        what: format!("{}: {}. {}", service(&one.survey), one.state.word(), one.summary),
        more: one.causes.clone(),
    }
}

/// The starts and ends of a run, its votes, notes and accepted losses, and the ends of its duties.
fn ran(run: &ListedRun, events: &[Event]) -> Vec<IncidentEvent> {
    let line = |at: Timestamp, kind, state: &str, mark, what| IncidentEvent {
        at: at.rfc3339(),
        kind,
        state: state.to_owned(),
        mark,
        run: Some(run.run.to_string()),
        of: run.runbook.clone(),
        what,
        more: Vec::new(),
    };
    let book = &run.runbook;
    let mut verb = RunTakeover::RESUME;
    let mut own = line(run.opened, "run", "started", StatusMark::Start, format!("{} started {book}", run.operator));
    own.more = run.reason.iter().map(ToString::to_string).chain([format!("refloat report {}", run.run)]).collect();
    let later = events.iter().filter_map(|event| match &event.kind {
        EventKind::RunResumed(session) => {
            verb = &session.verb;
            let what = format!("{} began to {verb} {book}", session.operator);
            [RunTakeover::RESUME, RunTakeover::UNDO]
                .contains(&verb)
                .then(|| line(event.at, "run", verb, StatusMark::Start, what))
        }
        // other sessions end as the run did before
        EventKind::RunClosed(closed) if verb == RunTakeover::RESUME => {
            let lingers = matches!(closed.reason.code, Some(ReasonCode::SymptomRemains | ReasonCode::SymptomUnknown));
            let then =
                lingers.then(|| RunState::fold(events.iter().take_while(|earlier| earlier.seq <= event.seq)).ok());
            let (state, mark) = match then.flatten() {
                Some(then) => (then.end_words(closed.verdict), end_mark(&then, closed.verdict)),
                None => (closed.verdict.words(), verdict_mark(closed.verdict)),
            };
            let why = if lingers || !closed.verdict.is_good() { closed.reason.as_str().lines().next() } else { None };
            let end = line(event.at, "run", state, mark, format!("{book}: {state}"));
            Some(IncidentEvent { more: why.map(str::to_owned).into_iter().collect(), ..end })
        }
        EventKind::Noted { note: Some(NoteCode::LossAccepted { .. }), text, .. } => {
            Some(line(event.at, "loss", "accepted", StatusMark::Doubt, text.to_string()))
        }
        EventKind::Noted { by: Some(by), text, .. } => {
            Some(line(event.at, "note", "noted", StatusMark::Fact, format!("{by} noted: {text}")))
        }
        EventKind::Voted(Vote { by, approved, reason, .. }) => {
            let (state, mark) = if *approved { ("approved", StatusMark::Good) } else { ("refused", StatusMark::Bad) };
            let reason = Some(reason.to_string()).filter(|text| !text.is_empty()).map(|text| format!(": {text}"));
            Some(line(event.at, "vote", state, mark, format!("{by} {state} {book}{}", reason.unwrap_or_default())))
        }
        EventKind::DutyClosed { step, host, by, done: true, .. } => {
            Some(line(event.at, "duty", "done", StatusMark::Good, format!("{by} finished the {}", pending(step, host))))
        }
        EventKind::DutyClosed { step, host, by, reason, .. } => Some(line(
            event.at,
            "duty",
            "closed",
            StatusMark::Skip,
            format!("{by} closed the {}: {reason}", pending(step, host)),
        )),
        _ => None,
    });
    std::iter::once(own).chain(later).collect()
}

fn pending(step: &str, host: &str) -> String {
    format!("{} {host}/{step}", crate::PendingDuties::of([step]).noun())
}
