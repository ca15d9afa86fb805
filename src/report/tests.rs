//! Tests of the reporters' exact output for a fixed history.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use super::*;
use refloat_base::clock::Timestamp;
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::secret::{Redacted, RedactedJson, Redactor};
use refloat_event::{
    BlobRef, Event, EventKind, Forecast, GateAnswer, GuardVerdict, NoteCode, Outcome, OutputStream, PlannedStep,
    RunEnd, RunHeader, RunMode, RunState, RunTakeover, SkipReason, StepOutcome, Unit, UnitPhase, UnitStart, Verdict,
};
use refloat_journal::{ChainHead, RunStatus};
use refloat_view::HostState;

/// Captures a reporter's output.
#[derive(Clone, Default)]
struct Screen(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for Screen {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().expect("one thread").extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl Screen {
    fn text(&self) -> String {
        String::from_utf8(self.0.lock().expect("one thread").clone()).expect("text")
    }
}

fn failure(text: &str) -> Reason {
    Redactor::default().reason(ReasonCode::ActionFailed, text)
}

fn text(text: &str) -> Redacted {
    Redactor::default().redact(text)
}

fn owned(hosts: &[&str]) -> Vec<String> {
    hosts.iter().map(|&host| host.to_owned()).collect()
}

fn planned(step: &str, title: &str, hosts: &[&str]) -> PlannedStep {
    PlannedStep { step: step.into(), title: text(title), action: "run".into(), hosts: owned(hosts), stage: None }
}

fn opened(mode: RunMode) -> EventKind {
    EventKind::RunOpened(Box::new(RunHeader {
        run: RunId::parse("01jd0000").expect("an id"),
        runbook: "consul/quorum".into(),
        title: text("Bring the cluster back"),
        risk: "destructive".into(),
        plan: Digest::of("plan"),
        stored: BlobRef { file: "plan".into(), offset: 0, len: 4, digest: Digest::of("plan") },
        outline: vec![
            planned("no-leader", "Is the leader gone?", &["c-1", "c-2"]),
            planned("agree", "Do we agree?", &[]),
            planned("recover", "Recover", &["c-1", "c-2", "c-3"]),
            planned("recover/stop", "Stop the survivors", &["c-1", "c-2", "c-3"]),
            planned("recover/write", "Write the peers", &["c-1", "c-2", "c-3"]),
            planned("prove", "Is there a leader?", &[]),
        ],
        operator: "ada".into(),
        uids: Vec::new(),
        controller: "desk".into(),
        mode,
        version: "0.1.0".into(),
        wording: None,
        reason: Some(text("INC-7")),
        origin: None,
        commit: None,
        folder: None,
        from: None,
        skip: Vec::new(),
        overrule: Vec::new(),
        approvers: None,
        diagnosis: None,
        locks: None,
        drill: false,
    }))
}

fn step(step: &str, title: &str, why: Option<&str>, hosts: &[&str], phase: UnitPhase) -> EventKind {
    EventKind::StepOpened {
        step: step.into(),
        phase,
        title: text(title),
        why: why.map(text),
        action: "run".into(),
        hosts: owned(hosts),
        items: None,
        pass: Vec::new(),
        list: None,
        unknown: None,
        spellings: BTreeMap::new(),
        retries: false,
    }
}

fn close(step: &str, outcome: StepOutcome) -> EventKind {
    EventKind::StepClosed {
        step: step.into(),
        phase: UnitPhase::Apply,
        outcome,
        reads: RedactedJson::default(),
        without: Vec::new(),
    }
}

fn unit(step: &str, host: &str, attempt: u32) -> Unit {
    Unit {
        run: RunId::parse("01jd0000").expect("an id"),
        step: step.into(),
        item: None,
        about: Some(host.into()),
        on: Some(host.into()),
        phase: UnitPhase::Apply,
        attempt,
        entry: None,
    }
}

fn start(step: &str, hosts: &[&str], summary: &str) -> EventKind {
    let units = hosts.iter().map(|host| UnitStart::new(unit(step, host, 1), Digest::of("body"), text(summary)));
    EventKind::UnitsStarted { units: units.collect() }
}

fn end(step: &str, host: &str, outcome: Outcome, millis: u64) -> EventKind {
    EventKind::UnitEnded {
        key: unit(step, host, 1).key(),
        outcome,
        outputs: RedactedJson::default(),
        unknown: std::collections::BTreeMap::new(),
        spellings: BTreeMap::new(),
        whole: false,
        untouched: false,
        private: Vec::new(),
        fingerprint: None,
        millis,
    }
}

fn end_run(verdict: Verdict, reason: &str, at: Option<&str>, next: &[&str]) -> EventKind {
    EventKind::RunClosed(Box::new(RunEnd {
        verdict,
        reason: failure(reason),
        step: at.map(str::to_owned),
        next: next.iter().map(|next| text(next)).collect(),
        outputs: Redactor::default().redact_json(serde_json::json!({"leader": "c-2", "servers": 3})),
    }))
}

/// Up to the middle of `recover/stop`: one host is done, one has no outcome, one failed.
fn half() -> Vec<EventKind> {
    let guard = |host: &str, verdict, seen: &str| EventKind::GuardJudged {
        values: None,
        step: "no-leader".into(),
        guard: text("eq result.body \"\""),
        host: Some(host.into()),
        verdict,
        seen: text(seen),
        message: Some(text("There is a leader: nothing to recover.")),
        silent: Vec::new(),
        reads: RedactedJson::default(),
        asked: None,
    };
    let stderr = EventKind::UnitOutput {
        key: unit("recover/stop", "c-2", 1).key(),
        stream: OutputStream::Stderr,
        blob: BlobRef { file: "output".into(), offset: 0, len: 31, digest: Digest::of("x") },
        omitted: 0,
        tail: text("Failed to stop consul.service\n\u{1b}[2Jevil\n"),
    };
    let facts = BTreeMap::from([("login".to_owned(), text("ops"))]);
    vec![
        opened(RunMode::Run),
        EventKind::HostReached { host: "c-1".into(), facts },
        EventKind::HostUnreachable { host: "c-4".into(), reason: failure("connect: timed out after 5 s"), help: None },
        step("no-leader", "Is the leader gone?", None, &["c-1", "c-2"], UnitPhase::Apply),
        guard("c-1", GuardVerdict::Holds, "\"\""),
        guard("c-2", GuardVerdict::Holds, "\"\""),
        close("no-leader", StepOutcome::Ok),
        step("agree", "Do we agree?", None, &[], UnitPhase::Apply),
        EventKind::Asked {
            question_key: None,
            sensitive: false,
            markdown: Vec::new(),
            brief: None,
            step: "agree".into(),
            message: text("Data since the last snapshot is lost.\nNot proved dead: c-4"),
            expects: text("typing dc1"),
            choices: Vec::new(),
            several: false,
        },
        EventKind::Answered { step: "agree".into(), by: "ada".into(), answer: GateAnswer::Accepted, text: text("dc1") },
        close("agree", StepOutcome::Ok),
        step("recover", "Recover", None, &["c-1", "c-2", "c-3"], UnitPhase::Apply),
        step(
            "recover/stop",
            "Stop the survivors",
            Some("nobody may write while the peers are changed"),
            &["c-1", "c-2", "c-3"],
            UnitPhase::Apply,
        ),
        start("recover/stop", &["c-1", "c-2", "c-3"], "systemctl stop consul"),
        end("recover/stop", "c-1", Outcome::Changed, 1234),
        stderr,
        end("recover/stop", "c-2", Outcome::Failed { reason: failure("exit 1") }, 987),
    ]
}

fn number(kinds: Vec<EventKind>) -> Vec<Event> {
    let at = |seq: u64| Timestamp(1_795_356_000_000 + 250 * i64::try_from(seq).expect("small"));
    kinds.into_iter().zip(1..).map(|(kind, seq)| Event { seq, at: at(seq), kind }).collect()
}

fn failed() -> Vec<Event> {
    let mut kinds = half();
    let link_lost = Outcome::Unknown { reason: failure("the link was lost") };
    kinds.extend([
        end("recover/stop", "c-3", link_lost, 20_000),
        close("recover/stop", StepOutcome::Failed { reason: failure("failed on c-2, unknown on c-3") }),
        EventKind::UnitMarked { key: unit("recover/stop", "c-3", 1).key(), outcome: Outcome::Ok, by: "ada".into() },
        EventKind::DutyOpened { step: "recover".into(), host: "c-4".into(), reason: text("unreachable") },
        end_run(
            Verdict::Failed,
            "c-2 did not stop: exit 1",
            Some("recover/stop"),
            &["refloat resume 01jd0000 --retry-failed", "refloat undo 01jd0000"],
        ),
    ]);
    number(kinds)
}

fn recovered() -> Vec<Event> {
    let mut kinds = half();
    kinds.pop();
    let stop = unit("recover/stop", "c-2", 1).key();
    kinds.extend([
        end("recover/stop", "c-2", Outcome::Ok, 5),
        end("recover/stop", "c-3", Outcome::Changed, 61_000),
        close("recover/stop", StepOutcome::Changed),
        step("recover/write", "Write the peers", None, &["c-1", "c-2", "c-3"], UnitPhase::Apply),
        close("recover/write", StepOutcome::Skipped { code: SkipReason::WhenFalse, reason: text("`when` is false") }),
        close("recover", StepOutcome::Changed),
        EventKind::TargetPicked {
            name: "leader".into(),
            hosts: owned(&["c-2"]),
            why: text("highest index: 812"),
            reads: RedactedJson::default(),
        },
        step("prove", "Is there a leader?", None, &["c-2"], UnitPhase::Apply),
        EventKind::LogMatched {
            step: "prove".into(),
            host: "c-2".into(),
            log: text("journal:consul"),
            entry: text("cluster leadership acquired"),
            line: text("[INFO] agent.server: cluster leadership acquired \u{202e}"),
            offset: Some(812),
            no_return: false,
        },
        EventKind::Noted {
            step: None,
            by: Some("ada".into()),
            text: text("phoned the customer"),
            note: Some(NoteCode::Plain),
            markdown: Vec::new(),
        },
        close("prove", StepOutcome::Ok),
        end_run(Verdict::Recovered, "a leader was elected", None, &[]),
    ]);
    assert_eq!(stop, unit("recover/stop", "c-2", 1).key());
    number(kinds)
}

fn check() -> Vec<Event> {
    let foreseen = |host: &str, forecast| EventKind::UnitForeseen {
        unit: unit("recover/write", host, 1),
        forecast,
        perhaps: None,
        sends: None,
    };
    number(vec![
        opened(RunMode::Check),
        step("recover/write", "Write the peers", None, &["c-1", "c-2", "c-3"], UnitPhase::Apply),
        foreseen("c-1", Forecast::WouldChange { diff: text("-[]\n+[{\"id\": 1}]\n") }),
        foreseen("c-2", Forecast::Holds),
        foreseen("c-3", Forecast::UnknownUntil { step: "recover/stop".into(), reason: text("reads its pid") }),
        close("recover/write", StepOutcome::Ok),
        end_run(Verdict::Ready, "ready", None, &[]),
    ])
}

fn head() -> ChainHead {
    ChainHead { seq: 22, digest: Digest::of("head") }
}

fn shown(events: &[Event], mut reporter: impl Reporter, screen: &Screen) -> String {
    let mut state = RunState::open(&events[0]).expect("legal");
    reporter.event(&events[0], &state);
    for event in &events[1..] {
        state.apply(event).expect("legal");
        reporter.event(event, &state);
    }
    reporter.finish(&state, Some(head()));
    screen.text()
}

fn plain(events: &[Event]) -> String {
    let screen = Screen::default();
    shown(events, PlainReporter::new(screen.clone(), Verbosity::Events), &screen)
}

/// The final text on a terminal.
fn live(events: &[Event], look: TerminalStyle) -> String {
    let screen = Screen::default();
    shown(events, terminal(&screen, look), &screen).replace(CLEAR, "")
}

fn terminal(screen: &Screen, look: TerminalStyle) -> LiveReporter<Screen> {
    LiveReporter::new(screen.clone(), move || look, Verbosity::Steps, tokio::sync::watch::Sender::default().subscribe())
}

fn report(events: &[Event], with: impl FnOnce(RunReport<'_>) -> String) -> String {
    let state = RunState::fold(events).expect("legal");
    let status = state.closed().map_or(RunStatus::CutOff, |(_, closed)| RunStatus::Closed(closed.verdict));
    with(RunReport { events, state: &state, status, head: Some(head()) })
}

#[test]
fn a_run_that_was_cut_off_says_what_may_have_run() {
    let events = number(half());
    let state = RunState::fold(&events).expect("legal");
    insta::assert_snapshot!(timeline(&events, &state));
}

/// The rows in this state.
fn became(state: HostState, kinds: &[Event]) -> Vec<String> {
    let all = hosts::hosts(&RunState::fold(kinds).expect("legal"));
    let of = all.iter().filter(|row| row.state == state);
    of.map(|row| format!("{} {}", row.step, row.host.as_deref().unwrap_or_default())).collect()
}

#[test]
fn the_sections_of_a_run_that_was_cut_off_are_exact() {
    let mut kinds = half();
    kinds.extend([
        end("recover/stop", "c-3", Outcome::Changed, 5),
        close("recover/stop", StepOutcome::Failed { reason: failure("c-2") }),
        EventKind::RunResumed(RunTakeover {
            operator: "bob".into(),
            uids: Vec::new(),
            controller: "lap".into(),
            version: "0.1.0".into(),
            verb: "resume".into(),
            retry_failed: false,
            job: None,
            reason: None,
        }),
        step("recover/stop", "Stop the survivors", None, &["c-2"], UnitPhase::Apply),
        EventKind::UnitsStarted {
            units: vec![UnitStart::new(unit("recover/stop", "c-2", 2), Digest::of("body"), text("stop"))],
        },
    ]);
    let events = number(kinds);
    assert_eq!(
        became(HostState::Done, &events),
        ["no-leader c-1", "no-leader c-2", "agree controller", "recover/stop c-1", "recover/stop c-3"]
    );
    assert_eq!(became(HostState::MayHaveRun, &events), ["recover/stop c-2"]);
    assert_eq!(
        became(HostState::NotStarted, &events),
        ["recover/write c-1", "recover/write c-2", "recover/write c-3", "prove controller"]
    );
    assert_eq!([HostState::Failed, HostState::Skipped].map(|state| became(state, &events).len()), [0, 0]);
}

#[test]
fn a_batch_that_was_not_reached_and_items_that_were_not_are_not_started() {
    let mut each = unit("recover/stop", "c-1", 1);
    each.item = Some(0);
    let mut opened_step = step("recover/stop", "Stop", None, &["c-1"], UnitPhase::Apply);
    if let EventKind::StepOpened { items, .. } = &mut opened_step {
        *items = Some(3);
    }
    let key = each.key();
    let kinds = vec![
        opened(RunMode::Run),
        opened_step,
        EventKind::UnitsStarted { units: vec![UnitStart::new(each, Digest::of("body"), text("stop"))] },
        EventKind::UnitEnded {
            key,
            outcome: Outcome::Ok,
            outputs: RedactedJson::default(),
            unknown: std::collections::BTreeMap::new(),
            spellings: BTreeMap::new(),
            whole: false,
            untouched: false,
            private: Vec::new(),
            fingerprint: None,
            millis: 1,
        },
    ];
    let events = number(kinds);
    let waiting = became(HostState::NotStarted, &events);
    assert_eq!(waiting[3..7], ["recover/stop[1] c-1", "recover/stop[2] c-1", "recover/stop c-2", "recover/stop c-3"]);
    assert_eq!(became(HostState::Done, &events).len(), 1);
}

#[test]
fn a_failed_run_as_text_markdown_and_json() {
    insta::assert_snapshot!("failed_text", report(&failed(), |report| report.text()));
    insta::assert_snapshot!("failed_markdown", report(&failed(), |report| markdown(&report.view())));
    let json = report(&failed(), |report| serde_json::to_string_pretty(&report.json()).expect("writes"));
    let document: serde_json::Value = serde_json::from_str(&json).expect("reads");
    assert_eq!(document["verdict"], "failed");
    assert_eq!(document["exit"], 1);
    assert_eq!(document["failed"][0]["host"], "c-2");
    assert_eq!(document["duties"][0]["host"], "c-4");
    assert_eq!(document["not_started"][0]["step"], "recover/write");
    assert_eq!(document["events"].as_array().map(Vec::len), Some(failed().len()));
}

#[test]
fn a_recovered_run_as_text() {
    insta::assert_snapshot!(report(&recovered(), |report| report.text()));
}

#[test]
fn a_page_needs_no_words_of_its_own() {
    let view = report(&failed(), |report| serde_json::to_string(&report.view()).expect("plain data"));
    let view: serde_json::Value = serde_json::from_str(&view).expect("JSON");
    let parts = ["/title", "/state", "/why", "/next/0", "/hosts/0/state", "/events/0/mark"];
    assert_eq!(
        parts.map(|part| view.pointer(part).and_then(serde_json::Value::as_str).unwrap_or_default()),
        [
            "Bring the cluster back",
            "failed",
            "c-2 did not stop: exit 1",
            "refloat resume 01jd0000 --retry-failed",
            "done",
            "start"
        ]
    );
}

#[test]
fn a_check_as_text_and_live() {
    insta::assert_snapshot!("check_text", report(&check(), |report| report.text()));
    insta::assert_snapshot!("check_live", live(&check(), TerminalStyle { width: 78, ..TerminalStyle::PLAIN }));
}

#[test]
fn plain_lines() {
    insta::assert_snapshot!(plain(&failed()));
}

/// The lines that the plain reporter adds in the seconds after these events.
fn in_silence(events: &[Event], seconds: i64) -> Vec<String> {
    let screen = Screen::default();
    let state = RunState::fold(events).expect("legal");
    let mut plain = PlainReporter::new(screen.clone(), Verbosity::Steps);
    let last = &events[events.len() - 1];
    plain.event(last, &state);
    let before = screen.text().len();
    (0..=seconds).for_each(|second| plain.tick(Timestamp(last.at.0 + 1000 * second), &state));
    screen.text()[before..].lines().map(str::to_owned).collect()
}

#[test]
fn long_step_shows_life() {
    let events = number(vec![opened(RunMode::Run), step("prove", "Is there a leader?", None, &[], UnitPhase::Apply)]);
    assert_eq!(in_silence(&events, 4), [""; 0]);
    assert_eq!(in_silence(&events, 5), ["14:00:05.500Z ▸ prove  still running (5.0 s) | Is there a leader?"]);
    assert!((5..12).contains(&in_silence(&events, 600).len()));
}

#[test]
fn slow_start_shows_life() {
    let events = number(vec![opened(RunMode::Run)]);
    assert_eq!(in_silence(&events, 9), [""; 0]);
    assert!(in_silence(&events, 10)[0].ends_with("▸ hosts  still connecting and reading (10 s)"));
    assert!((5..15).contains(&in_silence(&events, 600).len()));
}

#[test]
fn prompt_is_not_interrupted() {
    let events = number(half());
    let asked = events.iter().position(|event| matches!(event.kind, EventKind::Asked { .. })).expect("a question");
    assert_eq!(in_silence(&events[..=asked], 60), [""; 0]);
}

#[test]
fn a_terminal_after_a_failed_and_a_recovered_run() {
    insta::assert_snapshot!("live_failed", live(&failed(), TerminalStyle { width: 78, ..TerminalStyle::PLAIN }));
    insta::assert_snapshot!("live_recovered", live(&recovered(), TerminalStyle { width: 78, ..TerminalStyle::PLAIN }));
}

#[test]
fn colours_only_where_they_are_wanted_and_nothing_from_outside_steers_the_terminal() {
    let screen = Screen::default();
    let coloured = shown(&failed(), terminal(&screen, TerminalStyle { colour: true, width: 78, height: 24 }), &screen);
    assert!(coloured.contains("\u{1b}[32m"), "green");
    for text in [
        plain(&failed()),
        plain(&recovered()),
        live(&failed(), TerminalStyle::PLAIN),
        report(&recovered(), |report| report.text()),
        report(&recovered(), |report| markdown(&report.view())),
        report(&failed(), |report| report.text()),
    ] {
        assert!(!text.contains(['\u{1b}', '\u{202e}']), "{text}");
    }
    let screen = Screen::default();
    let json = shown(&recovered(), JsonLines::new(screen.clone()), &screen);
    assert!(!json.contains('\u{202e}'));
    let read: Vec<Event> = json.lines().map(|line| serde_json::from_str(line).expect("an event")).collect();
    assert_eq!(read, recovered());
}

#[test]
fn another_value_that_was_found_is_no_other_series() {
    let metrics = |found: &str| {
        let reason = failure(&format!("wrong version (expected alpha, found {found})"));
        let events = number(vec![
            opened(RunMode::Check),
            step("agree", "Do we agree?", None, &["c-1"], UnitPhase::Apply),
            EventKind::UnitForeseen {
                unit: unit("agree", "c-1", 1),
                forecast: Forecast::Blocked { reason },
                perhaps: None,
                sends: None,
            },
        ]);
        let state = RunState::fold(&events).expect("legal");
        prometheus(&[CheckedBook { name: "consul/quorum", state: Ok(&state) }], &[], None)
    };
    let beta = metrics("beta");
    let gamma = metrics("gamma");
    assert_eq!(beta, gamma);
    assert!(beta.contains("host=\"c-1\",reason=\"wrong version (expected alpha)\"} 1\n"), "{beta}");
}

#[test]
fn without_a_step_the_steps_are_named() {
    let events = recovered();
    let state = RunState::fold(&events).expect("legal");
    let none = why("", &events, &state).expect_err("nothing is named");
    assert!(
        none.all.contains(&"recover/write".to_owned()) && none.all.iter().all(|name| !name.contains('@')),
        "{none}"
    );
    assert!(none.to_string().starts_with("a step is missing; there are: no-leader, "), "{none}");
}

/// A run with two stages, up to the first change of the second.
fn staged(rest: Vec<EventKind>) -> Vec<Event> {
    let mut first = opened(RunMode::Run);
    if let EventKind::RunOpened(opened) = &mut first {
        for (n, planned) in opened.outline.iter_mut().enumerate() {
            planned.stage = Some(text(if n < 2 { "Check" } else { "Restart" }));
        }
    }
    let begun = vec![
        first,
        step("no-leader", "Is the leader gone?", None, &["c-1"], UnitPhase::Apply),
        close("no-leader", StepOutcome::Ok),
        step("recover/stop", "Stop the survivors", None, &["c-1"], UnitPhase::Apply),
        start("recover/stop", &["c-1"], "systemctl stop consul"),
        end("recover/stop", "c-1", Outcome::Changed, 1200),
        close("recover/stop", StepOutcome::Changed),
        step("recover/write", "Write the peers", None, &["c-1"], UnitPhase::Apply),
        start("recover/write", &["c-1"], "write peers.json"),
    ];
    number([begun, rest].concat())
}

fn well_ended(between: Vec<EventKind>) -> Vec<Event> {
    let last = vec![
        end("recover/write", "c-1", Outcome::Changed, 100),
        close("recover/write", StepOutcome::Changed),
        end_run(Verdict::Recovered, "every step is done", None, &["restart the clients"]),
    ];
    staged([between, last].concat())
}

/// The same run, in which `recover/write` is a `wait` step.
fn as_wait(mut events: Vec<Event>) -> Vec<Event> {
    if let EventKind::RunOpened(opened) = &mut events[0].kind {
        let steps = opened.outline.iter_mut().filter(|planned| planned.step == "recover/write");
        steps.for_each(|planned| planned.action = "wait".into());
    }
    events
}

fn live_at(verbosity: Verbosity, events: &[Event]) -> String {
    let screen = Screen::default();
    let activity = tokio::sync::watch::Sender::default();
    let live = LiveReporter::new(
        screen.clone(),
        || TerminalStyle { width: 80, ..TerminalStyle::PLAIN },
        verbosity,
        activity.subscribe(),
    );
    shown(events, live, &screen).replace(CLEAR, "")
}

fn noted(words: &str, note: NoteCode) -> EventKind {
    let step = Some("recover/write".into());
    let note = Some(note);
    EventKind::Noted { step, by: None, text: text(words), note, markdown: Vec::new() }
}

fn matched(no_return: bool) -> EventKind {
    let step = "recover/write".into();
    let host = "c-1".into();
    let log = text("the.log");
    let entry = text("/(?P<how>good) end/");
    let line = text("a good end");
    EventKind::LogMatched { step, host, log, entry, line, offset: None, no_return }
}

#[test]
fn good_stage_is_one_line() {
    let events = as_wait(well_ended(vec![matched(false), noted("waiting up to 1m: no leader", NoteCode::Plain)]));
    let folded = live_at(Verbosity::Steps, &events);
    assert!(folded.contains("\n\n✓ Check\n✓ Restart  changed c-1\n\n✓ recovered in"), "{folded}");
    let whole = live_at(Verbosity::Events, &events);
    for detail in ["Stop the survivors  (recover/stop)", "shows the awaited line", "waiting up to 1m"] {
        assert!(whole.contains(detail), "{whole}");
    }
}

#[test]
fn failed_stage_unfolds() {
    let events = staged(vec![
        matched(false),
        end("recover/write", "c-1", Outcome::Failed { reason: failure("the disk is full") }, 100),
        close("recover/write", StepOutcome::Failed { reason: failure("failed on c-1") }),
        end_run(Verdict::Failed, "the disk is full", Some("recover/write"), &[]),
    ]);
    for verbosity in [Verbosity::Sitting, Verbosity::Steps] {
        let screen = live_at(verbosity, &events);
        let before = "▸ Restart\n  ✓ c-1  changed  1.2 s  Stop the survivors\n  ✓ c-1  the.log shows:\n";
        assert!(screen.contains(before) && screen.contains("      the disk is full\n"), "{screen}");
        assert!(["✓ Restart", "?P<", "recover/"].iter().all(|hidden| !screen.contains(hidden)), "{screen}");
    }
}

#[test]
fn sitting_keeps_losses_warnings_and_tasks() {
    let events = well_ended(vec![
        noted("agreed to lose writes", NoteCode::LossAccepted { hosts: owned(&["c-2"]) }),
        noted("Call the owner.", NoteCode::Plain),
        matched(true),
    ]);
    let screen = "Run 01jd0000 of consul/quorum
▸ Restart
  · agreed to lose writes
  · Call the owner.
  ! c-1  past the point of no return: nothing is undone
✓ Restart  changed c-1
✓ recovered in 3.5 s
  next      restart the clients
";
    assert_eq!(live_at(Verbosity::Sitting, &events), screen);
}

#[test]
fn panel_says_what_a_stage_waits_for() {
    let events = as_wait(staged(vec![noted("waiting up to 1m: no leader", NoteCode::Plain)]));
    let screen = Screen::default();
    let state = RunState::fold(&events).expect("legal");
    let mut live = terminal(&screen, TerminalStyle::PLAIN);
    events[events.len() - 3..].iter().for_each(|event| live.event(event, &state));
    assert!(!screen.text().contains("waiting"));
    live.tick(state.last_at(), &state);
    assert!(screen.text().contains("\n    waiting up to 1m: no leader"), "{}", screen.text());
}

#[test]
fn copies_fit_a_narrow_screen() {
    let run = "01mbj8gssb16qgn8khpewngnj4".to_owned();
    let copy = |path: String| refloat_view::KeptCopy {
        host: "consul-2".into(),
        path,
        date: "2027-01-05T06:28:29Z".into(),
        size_bytes: Some(53_248),
        index: Some(16),
        lsn: None,
        run: run.clone(),
        may_have_writes: None,
        followed: false,
    };
    let copies = vec![copy(format!("/var/lib/consul/raft.fenced-{run}")), copy("/var/lib/old".into())];
    let all = [refloat_view::KeptCopies { service: "consul".into(), copies, live: None, unread: Vec::new() }];
    let screen = copies_text(&all, TerminalStyle { width: 80, ..TerminalStyle::PLAIN });
    let row = "  consul-2  2027-01-05T06:28:29Z  52.0 KiB  16          maybe\n";
    let rows = format!("{row}    /var/lib/consul/raft.fenced-{run}\n{row}    /var/lib/old\n    run {run}\n");
    assert!(screen.contains(&rows), "{screen}");
}
