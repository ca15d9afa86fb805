//! Decides whether a guard that fails today may hold in a run, and says how to write one that cannot be judged.

use refloat_action::check::{MissingResource, ObservedChanges};
use refloat_action::guard::{Guard, GuardKind};
use refloat_action::probe::ProbeKind;
use refloat_base::reason::Reason;
use refloat_event::Symptom;
use refloat_plan::HostValues;
use refloat_runbook::{Pick, Step};
use refloat_text::built_in;

use super::Check;

impl Check<'_> {
    /// The last step that is likely to change what a guard finds on these hosts.
    pub(super) fn likely_decided_by(&self, guard: &Guard, hosts: &[&str]) -> Option<String> {
        let of_host = |host: &&str| {
            let path = match guard.probe().map(|probe| &probe.kind) {
                Some(ProbeKind::Path(text) | ProbeKind::Read(text) | ProbeKind::Disk(text)) => {
                    text.render(&HostValues::new(&self.at.scope, Some(host), None)).ok().map(|path| path.text)
                }
                _ => None,
            };
            let is_of_disk = guard.probe().is_some_and(|probe| matches!(probe.kind, ProbeKind::Disk(_)));
            let known = self.dry.known();
            let mut changes = known.changes.about(host).filter(|change| change.makes.may_show(guard.observes()));
            let last = changes.find(|change| match &path {
                Some(path) => {
                    change.makes.is_likely_to_change(MissingResource::Path(path))
                        || is_of_disk && change.makes.is_likely_to_change(MissingResource::Room)
                }
                // a process may react to a file, given time
                None => {
                    guard.observes() != ObservedChanges::Running
                        || !guard.within.is_zero()
                        || change.makes.is_likely_to_order()
                }
            });
            last.map(|change| change.step.clone())
        };
        hosts.iter().rev().find_map(of_host)
    }

    /// Whether a guard wants hosts to be down that only the rehearsal has lost. The runbook's symptom tells the outage.
    pub(super) fn holds_only_in_outage(&self, guard: &Guard) -> bool {
        let has_symptom = self.run.plan.runbook.all_steps().iter().any(|step| step.body.key() == "symptom");
        wants_outage(guard) && has_symptom && self.is_outage_imagined()
    }

    /// Whether the outage is only rehearsed, or its symptom is absent.
    pub(super) fn is_outage_imagined(&self) -> bool {
        self.run.log.with_state(|state| {
            !self.is_real_outage(state) && (!self.dry.rehearsed.is_empty() || state.symptom() == Some(Symptom::Absent))
        })
    }

    /// Suggests `symptom` for a guard that may describe the outage: with `require`, a healthy system is never ready.
    pub(super) fn symptom_hint(&self, guard: &Guard, step: &Step) -> &'static str {
        let mut selectors = guard.kinds().flat_map(GuardKind::selectors).chain(&step.hosts);
        let is_of_lost = selectors
            .any(|hosts| hosts.single_name().is_some_and(|name| self.dry.rehearsed.iter().any(|param| param == name)));
        let is_meant = (wants_outage(guard) || is_of_lost) && self.takes_hints();
        if is_meant { "; if this guard describes the outage, make it a `symptom`" } else { "" }
    }

    /// Says how to write a pick that finds nobody on a healthy night.
    pub(super) fn with_pick_hint(&self, pick: &Pick, mut why: Reason<String>) -> Reason<String> {
        if (!pick.r#where.is_empty() || pick.reachable == Some(false))
            && why.unreachable.is_empty()
            && self.takes_hints()
        {
            let name = &pick.name.value;
            why.text = format!(
                "{}; if it picks the hosts that have the outage, give it `at_least: 0`, and add `symptom: {{ that: not empty(targets.{name}) }}`",
                why.text
            );
        }
        why
    }

    /// Names the earlier command that could remove an obstacle without a sign.
    pub(super) fn with_provides_hint(&self, mut why: Reason<String>, command: Option<&str>) -> Reason<String> {
        if let Some(step) = command
            && self.takes_hints()
        {
            why.text = format!("{}; if `{step}` supplies that, name it there under `provides`", why.text);
        }
        why
    }

    /// Whether the reader can edit the runbook, and has no outage to see to.
    fn takes_hints(&self) -> bool {
        let is_built_in = self.run.plan.file.as_ref().is_some_and(|file| built_in::is_below(file.as_ref()));
        !is_built_in && self.run.log.with_state(|state| !self.is_real_outage(state))
    }
}

fn wants_outage(guard: &Guard) -> bool {
    matches!(guard.kind, GuardKind::Down(_) | GuardKind::NoQuorum(..))
}
