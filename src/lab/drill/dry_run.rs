//! The dry runs of a drill: one before the faults, as a nightly check makes it, and one in the outage, right before the
//! run. A drill fails if a dry run was wrong, as users rely on them.

use serde::{Deserialize, Serialize};

use refloat_event::{RunEnd, RunState, Symptom, Verdict};

/// The result of a dry run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DryRun {
    /// Whether a run could start. A condition that a run would wait for does not count: a dry run looks only once.
    pub ready: bool,
    /// Whether the outage was present; null if the runbook has no symptom.
    pub symptom: Option<Symptom>,
    /// Why a run could not start.
    pub reason: String,
    /// The `wait` steps whose conditions were not met.
    #[serde(skip)]
    pub unmet_waits: Vec<String>,
}

impl DryRun {
    pub(super) fn new(closed: &RunEnd, state: &RunState) -> Self {
        let outline = &state.header().outline;
        let waits = |step: &str| outline.iter().any(|known| known.step == step && known.action == "wait");
        let in_time = closed.verdict == Verdict::NotReady && state.obstacles().iter().all(|one| waits(one.step));
        let ready = closed.verdict == Verdict::Ready || in_time;
        let unmet_waits =
            state.obstacles().iter().filter(|one| waits(one.step)).map(|one| one.step.to_owned()).collect();
        Self { ready, symptom: state.symptom(), reason: closed.reason.as_str().to_owned(), unmet_waits }
    }

    /// One line about a dry run that ended with this verdict.
    pub(super) fn line(&self, verdict: Verdict) -> String {
        let ready = if self.ready { "ready" } else { "not ready" };
        let why = if self.ready { None } else { self.obstacles().next().map(|why| format!(": {why}")) };
        let why = why.unwrap_or_default();
        let outage = self.symptom.map(|symptom| format!("the outage is {}", symptom.word()));
        match outage {
            // everything else may be ready
            Some(outage) if verdict == Verdict::Refused => format!("{outage}, so a run would be refused"),
            Some(outage) => format!("{ready}, {outage}{why}"),
            None => format!("{ready}{why}"),
        }
    }

    /// Each reason why a run cannot start.
    fn obstacles(&self) -> impl Iterator<Item = &str> {
        self.reason.lines()
    }
}

/// The result of the run after the dry run.
#[derive(Clone, Copy, Debug)]
pub(super) struct RunResult<'a> {
    pub verdict: Verdict,
    /// The step at which it ended.
    pub step: Option<&'a str>,
    /// Whether an answer or a later fault affected it, which no dry run can predict.
    pub surprised: bool,
}

/// Advice for a check that is ready only after the faults.
const ONLY_IN_THE_OUTAGE: &str = "if a guard can hold only in the outage, it belongs under `symptom`, not `require`; \
    or let `rehearse` give params with which it holds while all is well, such as no lost hosts";

/// The wrong predictions of the dry runs. `whole` is the dry run before the faults.
pub(super) fn wrong(whole: Option<&DryRun>, broken: &DryRun, came: RunResult<'_>) -> Vec<String> {
    let mut wrong = Vec::new();
    if let Some(whole) = whole.filter(|whole| !whole.ready) {
        wrong.extend(whole.obstacles().map(|why| format!("the check before the faults was not ready: {why}")));
        wrong.extend(broken.ready.then(|| ONLY_IN_THE_OUTAGE.to_owned()));
    }
    if came.verdict == Verdict::Recovered && !broken.ready {
        wrong.extend(broken.obstacles().map(|why| format!("the check was not ready, but the run succeeded: {why}")));
    }
    let mut say = |is: bool, text: String| wrong.extend(is.then_some(text));
    match came.verdict {
        Verdict::Recovered => {
            if let Some(whole) = whole {
                let seen = whole.symptom == Some(Symptom::Present);
                say(seen, "the check before the faults found the outage".to_owned());
            }
        }
        Verdict::Refused => {
            let foreseen = broken.unmet_waits.iter().any(|wait| came.step == Some(wait.as_str()));
            say(
                broken.ready && !foreseen && !came.surprised,
                "the check was ready, but the run was refused".to_owned(),
            );
        }
        _ => {}
    }
    wrong
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_outage_is_not_called_unready() {
        let line = |ready, symptom, verdict| {
            DryRun { ready, symptom, reason: String::new(), unmet_waits: Vec::new() }.line(verdict)
        };
        let absent = Some(Symptom::Absent);
        let present = Some(Symptom::Present);
        assert_eq!(line(false, absent, Verdict::Refused), "the outage is absent, so a run would be refused");
        assert_eq!(line(false, absent, Verdict::NotReady), "not ready, the outage is absent");
        assert_eq!(line(true, present, Verdict::Ready), "ready, the outage is present");
        assert_eq!(line(true, None, Verdict::Ready), "ready");
        let blocked =
            DryRun { ready: false, symptom: None, reason: "a: no\nb: no".to_owned(), unmet_waits: Vec::new() };
        assert_eq!(blocked.line(Verdict::NotReady), "not ready: a: no");
    }

    #[test]
    fn what_did_not_come_true_is_told() {
        let said = |ready, symptom| DryRun { ready, symptom, reason: "no sudo".to_owned(), unmet_waits: Vec::new() };
        let absent = Some(Symptom::Absent);
        let present = Some(Symptom::Present);
        let well = |verdict| RunResult { verdict, step: Some("leader"), surprised: false };
        let unmet = |wait: &str| DryRun { unmet_waits: vec![wait.to_owned()], ..said(true, None) };
        let none: [&str; 0] = [];
        for (whole, broken, came, expected) in [
            (Some(said(true, absent)), said(true, present), well(Verdict::Recovered), &none[..]),
            (Some(said(true, None)), said(true, None), well(Verdict::Recovered), &none),
            (None, said(false, present), well(Verdict::Refused), &none),
            (None, said(true, present), RunResult { surprised: true, ..well(Verdict::Refused) }, &none),
            (None, said(true, present), well(Verdict::Failed), &none),
            (None, unmet("leader"), well(Verdict::Refused), &none),
            (None, unmet("voters"), well(Verdict::Refused), &["but the run was refused"]),
            (
                Some(said(false, absent)),
                said(true, present),
                well(Verdict::Recovered),
                &["before the faults was not ready", "belongs under `symptom`"],
            ),
            (
                Some(DryRun { reason: "gone: up\nfence: up".to_owned(), ..said(false, absent) }),
                said(false, present),
                well(Verdict::Failed),
                &["was not ready: gone: up", "was not ready: fence: up"],
            ),
            (Some(said(true, present)), said(true, present), well(Verdict::Recovered), &["found the outage"]),
            (None, said(false, present), well(Verdict::Recovered), &["but the run succeeded: no sudo"]),
            (None, said(true, present), well(Verdict::Refused), &["but the run was refused"]),
        ] {
            let wrong = wrong(whole.as_ref(), &broken, came);
            assert_eq!(wrong.len(), expected.len(), "{wrong:?}");
            for (text, part) in wrong.iter().zip(expected) {
                assert!(text.contains(part), "{text}");
            }
        }
    }
}
