//! The events that move a paused host between its two duties: `HOOK.pause` while it must stay so, and `HOOK.lift` after that.

use refloat_base::hooks::HookMoment;
use refloat_base::secret::{RedactedJson, Redactor};
use refloat_event::{EventKind, RunState, UnitPhase};

use super::skip::SkipCause;

/// The duties of one hook on one host.
pub(crate) struct HookDuties<'a> {
    pub(crate) state: &'a RunState,
    pub(crate) hook: &'a str,
    pub(crate) host: &'a str,
    /// The operator of this process.
    pub(crate) by: String,
    pub(crate) redactor: &'a Redactor,
}

impl HookDuties<'_> {
    pub(crate) fn is_open(&self, moment: HookMoment) -> bool {
        let step = moment.path(self.hook);
        self.state.open_duties().any(|duty| duty.step == step && duty.host == self.host)
    }

    fn open(&self, moment: HookMoment, why: &str) -> Option<EventKind> {
        let step = moment.path(self.hook);
        let host = self.host.to_owned();
        let reason = self.redactor.redact(why);
        (!self.is_open(moment)).then_some(EventKind::DutyOpened { step, host, reason })
    }

    fn close(&self, moment: HookMoment, why: &str) -> Option<EventKind> {
        self.is_open(moment).then(|| EventKind::DutyClosed {
            step: moment.path(self.hook),
            host: self.host.to_owned(),
            by: self.by.clone(),
            reason: self.redactor.redact(why),
            done: true,
            replaced_by: None,
        })
    }

    /// The host is paused, and stays so.
    pub(crate) fn keep(&self) -> Vec<EventKind> {
        let why = "stays paused until it is back in service";
        self.close(HookMoment::Lift, "paused again").into_iter().chain(self.open(HookMoment::Pause, why)).collect()
    }

    /// This run has nothing to lift any more.
    pub(crate) fn end(&self, why: &str) -> Vec<EventKind> {
        self.close(HookMoment::Pause, why).into_iter().chain(self.close(HookMoment::Lift, why)).collect()
    }

    /// The pause is to be lifted, and this process cannot do it.
    pub(crate) fn owe_lift(&self, why: &str) -> Vec<EventKind> {
        let step = HookMoment::Lift.path(self.hook);
        let phase = UnitPhase::Apply;
        // only a step that was opened can have a duty
        let unknown = self.state.step(&step, phase).is_none().then(|| {
            let outcome = SkipCause::Unreachable(vec![self.host.to_owned()]).outcome(self.redactor);
            let opened = EventKind::StepOpened {
                step: step.clone(),
                phase,
                title: self.redactor.redact(&step),
                why: None,
                action: "use".to_owned(),
                hosts: vec![self.host.to_owned()],
                items: None,
                pass: Vec::new(),
                list: None,
                unknown: None,
                spellings: std::collections::BTreeMap::new(),
                retries: false,
            };
            [
                opened,
                EventKind::StepClosed { step, phase, outcome, reads: RedactedJson::default(), without: Vec::new() },
            ]
        });
        let moved = self.close(HookMoment::Pause, why).into_iter().chain(self.open(HookMoment::Lift, why));
        unknown.into_iter().flatten().chain(moved).collect()
    }
}
