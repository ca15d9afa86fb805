//! Journals in this process, and small histories for them.

use std::path::Path;
use std::sync::Arc;

use refloat::base::clock::SystemClock;
use refloat::base::digest::Digest;
use refloat::base::ids::RunId;
use refloat::base::reason::ReasonCode;
use refloat::base::secret::{Redacted, RedactedJson, Redactor};
use refloat::event::{
    BlobRef, EventKind, NoteCode, RunEnd, RunHeader, RunMode, RunTakeover, Unit, UnitPhase, UnitStart, Verdict,
};
use refloat::journal::{Journal, JournalLocation, RunLog};

/// As a server opens it.
pub fn open(location: &JournalLocation) -> Journal {
    Journal::open_at(location, Arc::new(SystemClock::default()), Redactor::default()).expect("opens")
}

pub fn at(url: &str) -> JournalLocation {
    JournalLocation { store: Some(url.to_owned()), ..JournalLocation::local(Path::new("/nonexistent")) }
}

pub fn id(name: &str) -> RunId {
    RunId::parse(name).expect("an ID")
}

pub fn text(text: &str) -> Redacted {
    Redactor::default().redact(text)
}

pub fn opened(run: &str) -> RunHeader {
    RunHeader {
        run: id(run),
        runbook: "web/restart".into(),
        title: text("Restart"),
        risk: "destructive".into(),
        plan: Digest::of("plan"),
        stored: BlobRef { file: String::new(), offset: 0, len: 0, digest: Digest::of("") },
        outline: Vec::new(),
        operator: "ada".into(),
        uids: Vec::new(),
        controller: "desk".into(),
        mode: RunMode::Run,
        version: "0.1.0".into(),
        wording: None,
        reason: None,
        origin: None,
        commit: None,
        folder: None,
        from: None,
        overrule: Vec::new(),
        skip: Vec::new(),
        approvers: None,
        diagnosis: None,
        locks: None,
        drill: false,
    }
}

/// A run with an open step: two events.
pub async fn begin(journal: &Journal, run: &str) -> RunLog {
    let log = journal.begin(opened(run), b"plan").await.expect("begins");
    let step = EventKind::StepOpened {
        step: "stop".into(),
        phase: UnitPhase::Apply,
        title: text("Stop"),
        why: None,
        action: "run".into(),
        hosts: vec!["a".into()],
        items: None,
        pass: Vec::new(),
        list: None,
        unknown: None,
        spellings: std::collections::BTreeMap::new(),
        retries: false,
    };
    log.record(vec![step]).await.expect("recorded");
    log
}

/// The unit of that step.
pub fn unit(run: &str) -> Vec<UnitStart> {
    let about = Some("a".into());
    let on = Some("a".into());
    let unit = Unit {
        run: id(run),
        step: "stop".into(),
        item: None,
        about,
        on,
        phase: UnitPhase::Apply,
        attempt: 1,
        entry: None,
    };
    vec![UnitStart::new(unit, Digest::of("body"), text("stop"))]
}

pub fn resumed() -> RunTakeover {
    RunTakeover {
        operator: "bob".into(),
        uids: Vec::new(),
        controller: "laptop".into(),
        version: "0.1.0".into(),
        verb: "resume".into(),
        retry_failed: false,
        job: None,
        reason: None,
    }
}

pub fn note(words: &str) -> Vec<EventKind> {
    vec![EventKind::Noted {
        step: None,
        by: Some("ada".into()),
        text: text(words),
        note: Some(NoteCode::Plain),
        markdown: Vec::new(),
    }]
}

pub fn closed(verdict: Verdict) -> Vec<EventKind> {
    let closed = RunEnd {
        verdict,
        reason: Redactor::default().reason(ReasonCode::Done, "over"),
        step: None,
        next: Vec::new(),
        outputs: RedactedJson::default(),
    };
    vec![EventKind::RunClosed(Box::new(closed))]
}
