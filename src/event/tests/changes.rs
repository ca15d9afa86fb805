//! Tests of the changes between two dry runs.

use super::*;

/// A dry run that was blocked at a step on a host.
fn blocked(reason: &Reason<String>) -> RunState {
    let forecast = Forecast::Blocked { reason: reason.redact(&Redactor::default()) };
    let foreseen = EventKind::UnitForeseen { unit: unit("s", "a", 1), forecast, perhaps: None, sends: None };
    fold(vec![opened(RunMode::Check), open_step("s", &["a"]), foreseen]).expect("legal")
}

#[test]
fn compares_code_and_subject() {
    let reason = |code, subject: &str, text: &str| Reason::new(code, text).about(subject);
    let before = blocked(&reason(ReasonCode::GuardFailed, "version", "expected alpha, found beta"));
    for (reason, is_same) in [
        (reason(ReasonCode::GuardFailed, "version", "expected alpha, found gamma"), true),
        (reason(ReasonCode::GuardFailed, "version", "other words"), true),
        (reason(ReasonCode::GuardFailed, "leader", "expected alpha, found beta"), false),
        (reason(ReasonCode::GuardUnknown, "version", "expected alpha, found beta"), false),
        (Reason { text: "of a release without codes".to_owned(), ..Reason::default() }, true),
    ] {
        let now = blocked(&reason);
        assert_eq!(now.change_since(Some(&before)).is_empty(), is_same, "{reason:?}");
        assert_eq!(before.change_since(Some(&now)).is_empty(), is_same, "{reason:?}");
    }
}
