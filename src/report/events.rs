//! The wording of each event, shared by the plain reporter, the report and the live display.

use super::pending::PendingDuties;
use super::shown::{block, shown_view};
use super::style::{outcome_words, took};
use refloat_base::clock::Timestamp;
use refloat_base::exit::Exit;
use refloat_base::ids::UnitKey;
use refloat_base::secret::Redacted;
use refloat_event::{
    Event, EventKind, Forecast, GateAnswer, GuardVerdict, NoteCode, OutputStream, RunState, Unit, UnitPhase, Verdict,
};
use refloat_view::{EventView, StatusMark};

pub(super) const NO_RETURN: &str = "past the point of no return: nothing is undone";

/// The view of an event, without its time.
struct Words(EventView);

impl Words {
    fn new(mark: StatusMark, step: &str, host: &str, what: impl Into<String>) -> Self {
        let step = step.to_owned();
        let host = host.to_owned();
        Self(EventView {
            at: Timestamp::default(),
            mark,
            step,
            host,
            what: what.into(),
            more: Vec::new(),
            markdown: Vec::new(),
        })
    }

    /// Adds lines of detail.
    fn with<'a>(self, more: impl Into<Option<&'a Redacted>>) -> Self {
        self.with_text(more.into().map_or("", Redacted::as_str))
    }

    fn with_text(mut self, more: &str) -> Self {
        self.0.more.extend(lines(more));
        self
    }

    fn with_markdown(self, parts: &[Redacted]) -> Self {
        Self(EventView { markdown: parts.iter().map(ToString::to_string).collect(), ..self.0 })
    }
}

/// The lines of a text, with spaces for tabs.
pub(super) fn lines(text: &str) -> impl Iterator<Item = String> {
    text.lines().map(|line| line.replace('\t', "    "))
}

/// A unit's step with its item and phase: `recover/stop[2] (undo)`.
pub(super) fn unit_step(unit: &Unit) -> String {
    let item = unit.item.map_or_else(String::new, |item| format!("[{item}]"));
    let entry = unit.entry.map_or_else(String::new, |entry| format!("[{entry}]"));
    format!("{}{item}{}{entry}", unit.step, phase_words(unit.phase))
}

pub(super) fn phase_words(phase: UnitPhase) -> &'static str {
    match phase {
        UnitPhase::Apply => "",
        UnitPhase::Undo => " (undo)",
    }
}

fn list(hosts: &[String]) -> String {
    if hosts.is_empty() { "no hosts".to_owned() } else { hosts.join(", ") }
}

/// An event in words: one line, but for the units that start together one each.
pub(super) fn event_views(event: &Event, state: &RunState) -> impl Iterator<Item = EventView> {
    let words = match &event.kind {
        // the output itself is beside the journal; that there is some is no news
        EventKind::UnitOutput { omitted: 0, .. } => Vec::new(),
        EventKind::UnitsStarted { units } => {
            let starts = units.iter().map(|start| {
                let what = format!("starts: {}", start.summary);
                Words::new(StatusMark::Start, &unit_step(&start.unit), start.unit.host(), what)
                    .with(start.command.as_ref())
            });
            starts.collect()
        }
        kind => vec![words(kind, state)],
    };
    let at = event.at;
    words.into_iter().map(move |Words(view)| EventView { at, ..view })
}

#[expect(clippy::too_many_lines, reason = "one arm an event, each a line or two: a table")]
fn words(kind: &EventKind, state: &RunState) -> Words {
    match kind {
        EventKind::RunOpened(opened) => {
            let who = format!("{}@{}", opened.operator, opened.controller);
            let text = format!("run {} of {} by {who}", opened.run, opened.runbook);
            Words::new(StatusMark::Start, "", "", text).with(opened.reason.as_ref())
        }
        EventKind::RunResumed(resumed) => {
            let who = format!("{}@{}", resumed.operator, resumed.controller);
            let text = format!("{} by {who}", resumed.verb);
            Words::new(StatusMark::Start, "", "", text).with(resumed.reason.as_ref())
        }
        EventKind::HostReached { host, facts } => {
            let text = facts.get("login").map_or_else(|| "reached".to_owned(), |login| format!("reached as {login}"));
            Words::new(StatusMark::Fact, "", host, text)
        }
        EventKind::HostUnreachable { host, reason, help } => {
            let why = reason.as_str().trim_start_matches("unreachable: ");
            Words::new(StatusMark::Bad, "", host, "unreachable").with_text(why).with(help)
        }
        EventKind::StepOpened { step, phase, title, why, hosts, .. } => {
            let on = if hosts.is_empty() { String::new() } else { format!(" ({})", list(hosts)) };
            let own = step.rsplit('/').next().unwrap_or(step);
            // a title that only repeats the step's name says nothing
            let title = if title.as_str() == own { "" } else { title.as_str() };
            let text = format!("{title}{on}").trim_matches(' ').to_owned();
            let step = format!("{step}{}", phase_words(*phase));
            Words::new(StatusMark::Start, &step, "", text).with(why.as_ref())
        }
        EventKind::UnitsStarted { units } => {
            Words::new(StatusMark::Start, "", "", format!("{} steps start", units.len()))
        }
        EventKind::CursorTaken { key, log, .. } => of_unit(StatusMark::Fact, key, state, format!("watches {log}")),
        EventKind::LogNoted { step, host, .. } => {
            Words::new(StatusMark::Fact, step, host, "saves its position in the log")
        }
        EventKind::UnitOutput { key, stream, blob, omitted, .. } => {
            let stream = match stream {
                OutputStream::Stdout => "stdout",
                OutputStream::Stderr => "stderr",
            };
            let cut = if *omitted == 0 { String::new() } else { format!(", {omitted} bytes left out") };
            of_unit(StatusMark::Fact, key, state, format!("{stream}: {} bytes{cut}", blob.len))
        }
        EventKind::UnitEnded { key, outcome, millis, .. } => {
            let text = format!("{} ({})", outcome_words(outcome), took(*millis));
            of_unit(StatusMark::from(outcome), key, state, text).with(outcome.reason())
        }
        EventKind::UnitMarked { key, outcome, by } => {
            let text = format!("{}, set by {by}", outcome_words(outcome));
            of_unit(StatusMark::from(outcome), key, state, text).with(outcome.reason())
        }
        EventKind::UnitForeseen { unit, forecast, perhaps, sends: _ } => {
            let (text, more) = forecast_words(forecast, perhaps.as_deref());
            Words::new(StatusMark::from(forecast), &unit_step(unit), unit.about.as_deref().unwrap_or(""), text)
                .with_text(&more)
        }
        EventKind::GuardJudged { step, host, verdict, seen, values, message, .. } => {
            let seen = values.as_ref().unwrap_or(seen);
            let message = if *verdict == GuardVerdict::Holds { None } else { message.as_ref() };
            let said = message.into_iter().chain([seen]).flat_map(|text| lines(text.as_str()));
            // older versions wrote `true` for a guard that holds
            let mut said = said.filter(|line| !["", "true"].contains(&line.trim()));
            let text = match (verdict, said.next()) {
                (GuardVerdict::Holds, None) => "holds".to_owned(),
                (GuardVerdict::Fails, None) => "does not hold".to_owned(),
                (GuardVerdict::Unknown, None) => "cannot tell".to_owned(),
                (GuardVerdict::Unknown, Some(first)) => format!("cannot tell: {first}"),
                (GuardVerdict::Holds | GuardVerdict::Fails, Some(first)) => first,
            };
            let words = Words::new(StatusMark::from(*verdict), step, host.as_deref().unwrap_or(""), text);
            Words(EventView { more: said.collect(), ..words.0 })
        }
        EventKind::TargetPicked { name, hosts, why, reads: _ } => {
            Words::new(StatusMark::Fact, "", "", format!("{name} = {}", list(hosts))).with(why)
        }
        EventKind::Asked { step, message, expects, markdown, .. } => {
            let mut lines = lines(message.as_str());
            let mut words = Words::new(StatusMark::Ask, step, "", lines.next().unwrap_or_default());
            words.0.more.extend(lines);
            words.with_text(&format!("expected answer: {expects}")).with_markdown(markdown)
        }
        EventKind::Answered { step, by, answer, text } => {
            let (mark, said) = match answer {
                // only later steps know whether a value is the right one
                GateAnswer::Accepted if state.header().planned(step).is_some_and(|step| step.action == "ask") => {
                    (StatusMark::Good, "answered")
                }
                GateAnswer::Accepted
                    if text.as_str() == "skip"
                        && state.header().planned(step).is_some_and(|step| step.action == "manual") =>
                {
                    (StatusMark::Skip, "answered")
                }
                GateAnswer::Accepted => (StatusMark::Good, "accepted"),
                GateAnswer::Refused => (StatusMark::Bad, "refused"),
                GateAnswer::Expired => (StatusMark::Bad, "no answer in time"),
            };
            Words::new(mark, step, "", format!("{said} by {by}")).with(text)
        }
        EventKind::ApprovalAsked { step, missing, from, except, controller, served, .. } => {
            let send = if *served {
                "ask them to open Approvals on the server".to_owned()
            } else {
                format!("ask them to log in to {controller} and run: refloat approve {}", state.header().run)
            };
            Words::new(StatusMark::Ask, step, "", awaited(*missing, from, except)).with_text(&send)
        }
        EventKind::Voted(vote) => {
            let mark = if vote.approved { StatusMark::Good } else { StatusMark::Bad };
            Words::new(mark, &vote.step, "", vote.words()).with(&vote.reason)
        }
        EventKind::LogMatched { step, host, log, entry, line, no_return, .. } => {
            let line = &super::masked::masked_line(line);
            let mark = if *no_return { StatusMark::Doubt } else { StatusMark::Good };
            let past = if *no_return { "; point of no return" } else { "" };
            // the line that follows says more than the regular expression which has matched it
            let is_pattern = entry.as_str().starts_with('/') && entry.as_str().ends_with('/');
            let entry = if is_pattern { "the awaited line".to_owned() } else { format!("\"{entry}\"") };
            let text = format!("{log} shows {entry}{past}");
            Words::new(mark, step, host, text).with(line)
        }
        EventKind::NoReturn { step, host, seen } => Words::new(StatusMark::Doubt, step, host, NO_RETURN).with(seen),
        EventKind::Noted { step, text, note: Some(NoteCode::Shown(shown)), .. } => {
            Words(block(&shown_view(step.as_deref().unwrap_or(""), shown, text), Timestamp::default()))
        }
        EventKind::Noted { step, by, text, markdown, .. } => {
            let by = by.as_ref().map_or_else(String::new, |by| format!(" by {by}"));
            Words::new(StatusMark::Fact, step.as_deref().unwrap_or(""), "", format!("note{by}"))
                .with(text)
                .with_markdown(markdown)
        }
        EventKind::StepClosed { step, phase, outcome, .. } => {
            let step = format!("{step}{}", phase_words(*phase));
            Words::new(StatusMark::from(outcome), &step, "", outcome.name()).with(outcome.reason())
        }
        EventKind::HostLeft { step, host, reason, .. } => {
            Words::new(StatusMark::Bad, step, host, "failed; left behind").with(&reason.text)
        }
        EventKind::DutyOpened { step, host, reason } => {
            Words::new(StatusMark::Doubt, step, host, PendingDuties::of([step]).noun()).with(reason)
        }
        EventKind::DutyClosed { step, host, by, reason, done, replaced_by: _ } => {
            let (mark, word) = if *done { (StatusMark::Good, "done") } else { (StatusMark::Skip, "closed") };
            Words::new(mark, step, host, format!("{} {word} by {by}", PendingDuties::of([step]).noun())).with(reason)
        }
        EventKind::RunClosed(closed) => {
            let last = state.closed().is_some_and(|(_, last)| *last == **closed);
            let (mark, ended) = if last {
                (end_mark(state, closed.verdict), end_words(state, closed.verdict))
            } else {
                (verdict_mark(closed.verdict), closed.verdict.words())
            };
            let step = closed.step.as_deref().unwrap_or("");
            Words::new(mark, step, "", format!("run ended: {ended}")).with(&closed.reason.text)
        }
    }
}

/// Describes the approvals that a gate waits for.
pub(super) fn awaited(missing: usize, from: &str, except: &[String]) -> String {
    let approvals = if missing == 1 { "approval" } else { "approvals" };
    format!("waiting for {missing} {approvals} from {from}, except {}", except.join(", "))
}

/// The wording of a verdict. A good end is a recovery only if there was something to recover from, and it was done.
pub fn end_words(state: &RunState, verdict: Verdict) -> &'static str {
    state.end_words(verdict)
}

/// The exit code of the command that ended a run. A completely undone run counts as success.
pub(super) fn end_exit(state: &RunState, verdict: Verdict) -> u8 {
    if verdict == Verdict::Cancelled && state.was_undone() { Exit::Ok.code() } else { verdict.exit().code() }
}

pub(super) fn end_mark(state: &RunState, verdict: Verdict) -> StatusMark {
    match end_exit(state, verdict) {
        _ if verdict == Verdict::Recovered && state.lingering().is_some() => StatusMark::Doubt,
        exit if exit == Exit::Ok.code() => StatusMark::Good,
        _ => verdict_mark(verdict),
    }
}

pub fn verdict_mark(verdict: Verdict) -> StatusMark {
    match verdict {
        Verdict::Recovered | Verdict::Ready => StatusMark::Good,
        Verdict::Failed
        | Verdict::Refused
        | Verdict::Unreachable
        | Verdict::NotReady
        | Verdict::SymptomRemains
        | Verdict::Bug => StatusMark::Bad,
        Verdict::NeedsAttention | Verdict::HandedOver | Verdict::Detached | Verdict::Cancelled => StatusMark::Doubt,
    }
}

/// The label of a forecast, and its diff, command or reason.
pub(super) fn forecast_words(forecast: &Forecast, perhaps: Option<&str>) -> (String, String) {
    let (word, more) = match forecast {
        Forecast::Holds => ("holds already".to_owned(), String::new()),
        Forecast::Known { what } => ("known".to_owned(), what.to_string()),
        Forecast::WouldChange { diff } => ("would change".to_owned(), diff.to_string()),
        Forecast::WouldRun { command } => ("would run".to_owned(), command.to_string()),
        Forecast::WouldAsk { message, expects } => {
            ("would ask".to_owned(), format!("{}\nexpected answer: {expects}", message.as_str().trim_end()))
        }
        Forecast::Absent { reason } => ("no outage: nothing to recover".to_owned(), reason.to_string()),
        Forecast::Blocked { reason } => ("blocked".to_owned(), reason.to_string()),
        Forecast::Skipped { reason, .. } => ("skipped".to_owned(), reason.to_string()),
        Forecast::UnknownUntil { step, reason } => (format!("unknown until {step}"), reason.to_string()),
    };
    let word = perhaps.map_or_else(|| word.clone(), |step| format!("{word}, if it runs (unknown until {step})"));
    (word, more)
}

fn of_unit(mark: StatusMark, key: &UnitKey, state: &RunState, text: impl Into<String>) -> Words {
    // The state was folded up to this event, so it knows the unit; a caller with another state still gets a line.
    state.unit(key).map_or_else(
        || Words::new(mark, &key.0.short(), "", ""),
        |unit| Words::new(mark, &unit_step(&unit.start.unit), unit.start.unit.host(), text),
    )
}
