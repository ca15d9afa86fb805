//! Collects evidence for `refloat why`: the values that templates, guards and picks read, and the requests sent for them.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use crate::position::WalkPosition;
use refloat_action::guard::{Guard, GuardKind, GuardObservation};
use refloat_action::probe::Probe;
use refloat_base::secret::{Redacted, RedactedJson, Redactor};
use refloat_event::UnitStart;
use refloat_plan::HostValues;
use refloat_runbook::{Pick, Step, StepBody};
use refloat_template::{Expr, Reference};

/// Maximum characters kept of a value. The step that produced it has the full value.
const LONGEST: usize = 400;

/// The roots whose values are kept. The others describe the host or the moment.
const KEPT: [&str; 6] = ["params", "vars", "outputs", "outcomes", "targets", "item"];

type Values = serde_json::Map<String, serde_json::Value>;

/// Adds the values that a step reads to the start of a unit, evaluated for the unit's host.
pub(super) fn with_reads(redactor: &Redactor, at: &WalkPosition, step: &Step, start: UnitStart) -> UnitStart {
    let mut values = Values::new();
    if let (false, StepBody::Action(action)) = (step.sensitive, &step.body) {
        let host = start.unit.about.as_deref();
        action.texts(&mut |text| read(at, text.references(), host, &mut values));
        step.when.iter().for_each(|when| read(at, when.references(), host, &mut values));
    }
    UnitStart { reads: redactor.redact_json(values.into()), ..start }
}

/// Returns the requests that `gather` sends to a host, by probe name.
pub(super) fn asks(
    redactor: &Redactor,
    at: &WalkPosition,
    probes: &IndexMap<String, Probe>,
    step: &Step,
    host: &str,
) -> BTreeMap<String, Redacted> {
    if step.sensitive {
        return BTreeMap::new();
    }
    let view = HostValues::new(&at.scope, Some(host), None);
    probes.iter().filter_map(|(name, probe)| Some((name.clone(), redactor.redact(probe.request(&view)?)))).collect()
}

/// Returns the values that a pick reads, by candidate host; none for a sensitive step.
pub(super) fn read_by(redactor: &Redactor, at: &WalkPosition, step: &Step, pick: &Pick) -> RedactedJson {
    if step.sensitive {
        return RedactedJson::default();
    }
    let mut all = Values::new();
    for host in at.scope.resolve(&pick.from).unwrap_or_default() {
        let mut values = Values::new();
        pick.texts(&mut |text| read(at, text.references(), Some(&host), &mut values));
        if !values.is_empty() {
            all.insert(host, values.into());
        }
    }
    redactor.redact_json(all.into())
}

/// Returns the values that a step's `when` reads, by host (`""`: no host).
pub(super) fn read_when(redactor: &Redactor, at: &WalkPosition, step: &Step, hosts: &[String]) -> RedactedJson {
    let nobody = [String::new()];
    let mut all = Values::new();
    for host in if hosts.is_empty() { &nobody } else { hosts } {
        let mut values = Values::new();
        let eyes = Some(host.as_str()).filter(|host| !host.is_empty());
        step.when.iter().for_each(|when| read(at, when.references(), eyes, &mut values));
        if !values.is_empty() {
            all.insert(host.clone(), values.into());
        }
    }
    redactor.redact_json(all.into())
}

/// Adds to an observation the values that its guard reads on that host, and the probe's request.
pub(super) fn with_evidence(at: &WalkPosition, guard: &Guard, seen: &mut GuardObservation, about: Option<&str>) {
    let host = seen.host.as_deref().or(about);
    let mut values = Values::new();
    for expression in expressions(&guard.kind) {
        read(at, expression.references(), host, &mut values);
    }
    guard.kind.ports().iter().for_each(|port| read(at, port.references(), host, &mut values));
    if let Some(probe) = guard.probe() {
        probe.texts(&mut |text| read(at, text.references(), host, &mut values));
        seen.asked = probe.request(&HostValues::new(&at.scope, host, None));
    }
    seen.reads = values.into();
}

fn read(at: &WalkPosition, references: &[Reference], host: Option<&str>, into: &mut Values) {
    let view = HostValues::new(&at.scope, host, None);
    for reference in references {
        let root = reference.path.first().map_or("", String::as_str);
        if !KEPT.contains(&root) {
            continue;
        }
        let Some(expression) = reference.expression() else { continue };
        // the code that needs the value reports the error
        if let Ok(value) = Expr::from(expression.as_str()).eval(&view) {
            // masked before it is cut, while its keys and lines are whole
            let value = Redactor::default().redact_json(value.to_json());
            into.insert(expression, short(value.as_value().clone()));
        }
    }
}

/// Truncates a value whose JSON is longer than [`LONGEST`].
fn short(value: serde_json::Value) -> serde_json::Value {
    let text = value.to_string();
    if text.chars().count() <= LONGEST {
        return value;
    }
    let cut: String = text.chars().take(LONGEST).collect();
    serde_json::Value::String(format!("{cut}…"))
}

fn expressions(kind: &GuardKind) -> Vec<&Expr> {
    match kind {
        GuardKind::That(that) | GuardKind::Here(_, that) => that.iter().collect(),
        GuardKind::Every(members, when) => members.that.iter().chain(when).collect(),
        GuardKind::Count(members, _) => members.that.iter().collect(),
        GuardKind::Agree(members, value) | GuardKind::Differ(members, value) => {
            members.that.iter().chain([value]).collect()
        }
        GuardKind::Down(_) | GuardKind::Up(_) | GuardKind::Quorum(..) | GuardKind::NoQuorum(..) => Vec::new(),
    }
}
