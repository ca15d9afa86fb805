//! The examination, on a table of cases.

use refloat_facts::LogState;
use refloat_facts::last_exit::LastExit;
use refloat_quorum::ProcessState::{self, Hung, Running, Silent, Stopped};
use refloat_systems::cause::Cause;
use refloat_systems::examine::{
    ApiState, ExaminedServer, ExitMeaning, ProductObservations, ServerCondition, ServerSigns, examine,
};
use refloat_systems::host::NoAnswer;

struct Case {
    subject: ExaminedServer,
    signs: ServerSigns,
    findings: ProductObservations,
}

/// Examines a stopped server with its data, whose last start has failed with `error` a minute ago.
fn after(error: Option<&str>, change: fn(&mut Case)) -> ServerCondition {
    let reason = error.map(Into::into);
    let exit = LastExit { failed: Some(error.is_some()), age_seconds: Some(60), reason, ..LastExit::default() };
    let mut case = Case {
        subject: ExaminedServer {
            data_dir: "/d".into(),
            store: "/d/raft".into(),
            installed: true,
            ..ExaminedServer::default()
        },
        signs: ServerSigns { reachable: true, exit: Some(exit), denied: Some(Ok(None)), ..ServerSigns::default() },
        findings: ProductObservations { copy: LogState::Read, ..ProductObservations::default() },
    };
    change(&mut case);
    examine(&case.subject, &case.signs, &case.findings)
}

fn late<T>() -> Result<T, NoAnswer> {
    Err(NoAnswer::Unknown("too late".into()))
}

#[test]
fn states() {
    let state = |error, change| -> ProcessState { after(error, change).state };
    assert_eq!(state(None, |_| {}), Stopped);
    assert_eq!(state(None, |case| case.signs.reachable = false), Silent);
    assert_eq!(state(None, |case| case.signs.api = ApiState::Answers), Running);
    assert_eq!(state(None, |case| case.subject.running = true), Hung);
    assert_eq!(state(None, |case| (case.subject.running, case.subject.volume.full) = (true, Some(true))), Hung);
    assert_eq!(state(None, |case| (case.subject.running, case.signs.api) = (true, ApiState::Idle)), Stopped);
    assert_eq!(state(Some("bad key"), |case| case.subject.running = true), Stopped);
}

#[test]
fn young_server_names_an_unread_log() {
    fn unread(case: &mut Case, age: u64) {
        (case.signs.api, case.subject.age_seconds) = (ApiState::Answers, Some(age));
        case.signs.exit = Some(LastExit { error: Some("denied".into()), ..LastExit::default() });
    }
    assert!(after(None, |case| unread(case, 20)).why.unwrap().ends_with("earlier crashes are unknown: denied"));
    assert_eq!(after(None, |case| unread(case, 600)).why, None);
}

#[test]
fn crash_counts_until_shown_mended() {
    let counts = |error, change| after(Some(error), change).crash.is_some();
    assert!(counts("bad key", |_| {}));
    assert!(counts("bad key", |case| case.signs.unchanged_seconds = Some(Ok(58))));
    assert!(counts("bad key", |case| case.signs.unchanged_seconds = Some(late())));
    assert!(!counts("bad key", |case| case.signs.unchanged_seconds = Some(Ok(57))));
    assert!(!counts("write: no space left", |_| {}));
    assert!(counts("write: no space left", |case| case.subject.volume.error = Some("too late".into())));
    assert!(!counts("open /d/raft/db: permission denied", |_| {}));
    assert!(counts("open /d/raft/db: permission denied", |case| case.signs.denied = Some(late())));
    assert!(counts("open /etc/key: permission denied", |_| {}));
    assert!(!counts("panic: bad page", |case| case.findings.copy = LogState::Empty));
    assert!(counts("panic: bad page", |case| case.findings.copy = LogState::Unknown));
}

#[test]
fn first_cause_wins() {
    let cause = |change| after(Some("bad key"), change).cause.unwrap();
    assert_eq!(cause(|_| {}), Cause::CRASH);
    assert_eq!(cause(|case| case.findings.interrupted = true), Cause::INTERRUPTED);
    assert_eq!(
        cause(|case| (case.findings.interrupted, case.subject.volume.full) = (true, Some(true))),
        Cause::DISK_FULL
    );
    assert_eq!(
        cause(|case| (case.findings.ending, case.subject.volume.full) = (ExitMeaning::Damage, Some(true))),
        Cause::DAMAGED
    );
    assert_eq!(
        cause(|case| (case.findings.ending, case.subject.volume.writable) = (ExitMeaning::Damage, Some(false))),
        Cause::FILE_ACCESS
    );
}

#[test]
fn unmounted_copy_is_unknown() {
    let found =
        after(None, |case| (case.findings.copy, case.subject.volume.unmounted) = (LogState::Empty, Some("/d".into())));
    assert_eq!((found.copy, found.obstacle()), (LogState::Unknown, Some(Cause::NOT_MOUNTED)));
}

#[test]
fn unknown_keeps_its_reason() {
    let found = after(None, |case| case.signs.disk_hangs = Some(late()));
    assert_eq!(found.unknowns, ["the state of its disk is unknown: too late"]);
}

#[test]
fn loop_shows_between_two_crashes() {
    fn restarted(case: &mut Case, restarts: &[u64]) {
        let exit = LastExit { restarts: restarts.into(), memory_limit: Some("1 GiB".into()), ..LastExit::default() };
        (case.signs.api, case.signs.exit) = (ApiState::Answers, Some(exit));
    }
    let found = after(None, |case| restarted(case, &[15, 35]));
    assert_eq!((found.state, found.cause), (Running, Some(Cause::CRASH)));
    assert!(found.why.unwrap().ends_with("its memory limit is 1 GiB"));
    assert_eq!(after(None, |case| restarted(case, &[15])).cause, None);
    assert_eq!(after(None, |case| restarted(case, &[50, 70])).cause, None);
}

#[test]
fn start_limit_is_named() {
    let found = after(Some("bad key"), |case| case.signs.exit.as_mut().unwrap().start_limit = Some("3 starts".into()));
    assert!(found.why.unwrap().ends_with("start limit, 3 starts"));
}
