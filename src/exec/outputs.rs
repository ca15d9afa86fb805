//! Converts step outputs to and from the journal's form: JSON, plus a reason for each unknown value.
//!
//! A string that held a secret is unknown after a reload, since the journal keeps only its masked form.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::Value as Json;

use crate::position::WalkPosition;
use crate::stop::{RunStop, StopKind};
use refloat_base::reason::ReasonCode;
use refloat_base::secret::{MASK, Redacted, RedactedJson, Redactor};
use refloat_event::{Outcome, UnitEnd, UnitOutputs, UnitState};
use refloat_plan::HostValues;
use refloat_runbook::{Step, StepBody};
use refloat_template::{UnknownReason, Value};

/// The reason why a resumed run cannot read a value.
pub(crate) const HIDDEN: &str = "it holds a secret, and secrets are not kept";

/// Minimum length of a masked secret. Shorter ones would match inside ordinary words.
const SHORTEST: usize = 4;

/// Returns empty outputs.
pub(crate) fn none(redactor: &Redactor) -> RedactedJson {
    redactor.redact_json(serde_json::json!({}))
}

/// Converts the outputs of a unit for the journal.
pub(crate) fn written<'a>(
    values: impl IntoIterator<Item = (&'a String, &'a Value)>,
    redactor: &Redactor,
) -> UnitOutputs {
    let values = Value::map(values.into_iter().map(|(name, value)| (name.clone(), value.clone())));
    let spellings = spellings(&values, redactor);
    let (values, unknown) = kept(&values, redactor);
    UnitOutputs { values, unknown, spellings, whole: true, ..UnitOutputs::default() }
}

/// The text of each number such as `1.10`, by JSON pointer. The journal's JSON has only its value.
pub(crate) fn spellings(value: &Value, redactor: &Redactor) -> BTreeMap<String, Redacted> {
    let mut found = BTreeMap::new();
    let mut open = vec![(String::new(), value)];
    while let Some((place, value)) = open.pop() {
        match value {
            Value::Spelled(number) => drop(found.insert(place, redactor.redact(number.written()))),
            Value::List(list) => open.extend(list.iter().enumerate().map(|(n, item)| (format!("{place}/{n}"), item))),
            // a key may be a secret, which the journal masks
            Value::Map(map) => {
                open.extend(
                    map.iter().map(|(key, item)| (below(&place, redactor.redact(key.as_str()).as_str()), item)),
                );
            }
            _ => {}
        }
    }
    found
}

/// Gives the numbers in a restored value their [`spellings`] back. `place` is its JSON pointer.
pub(crate) fn respelled(value: Value, place: &str, spellings: &BTreeMap<String, Redacted>) -> Value {
    if spellings.is_empty() {
        return value;
    }
    let inner = |key: &str, item: &Value| respelled(item.clone(), &below(place, key), spellings);
    match &value {
        Value::List(list) => list.iter().enumerate().map(|(n, item)| inner(&n.to_string(), item)).collect(),
        Value::Map(map) => Value::map(map.iter().map(|(key, item)| (key, inner(key, item)))),
        _ if let Some(text) = spellings.get(place) => {
            Value::number(text.as_str()).unwrap_or_else(|| Value::unasked(HIDDEN))
        }
        _ => value,
    }
}

/// Converts a value for the journal. Also returns the reason for each unknown part, by JSON pointer.
pub(crate) fn kept(value: &Value, redactor: &Redactor) -> (RedactedJson, BTreeMap<String, Redacted>) {
    let mut unknown = BTreeMap::new();
    let json = write(value, "", redactor, &mut unknown);
    let (json, hidden) = redactor.redact_json_and_say(json);
    for place in hidden {
        unknown.entry(place).or_insert_with(|| Redacted::fixed(HIDDEN));
    }
    (json, unknown)
}

/// Returns the outputs of a unit that succeeded, but whose outputs could not be evaluated.
pub(crate) fn untold(why: &str, redactor: &Redactor) -> UnitOutputs {
    UnitOutputs { unknown: BTreeMap::from([(String::new(), redactor.redact(why))]), ..written([], redactor) }
}

/// Converts a value to JSON, and adds its unknown parts to `unknown` by JSON pointer.
fn write(value: &Value, place: &str, redactor: &Redactor, unknown: &mut BTreeMap<String, Redacted>) -> Json {
    let mut note = |reason: &str| unknown.insert(place.to_owned(), redactor.redact(reason));
    match value {
        Value::Unknown(UnknownReason::Unasked(reason)) => {
            note(reason);
            Json::Null
        }
        Value::Unknown(UnknownReason::Cut { reason, left }) => {
            note(reason);
            Json::String(left.to_string())
        }
        Value::List(list) => {
            let items = list.iter().enumerate();
            items.map(|(n, item)| write(item, &below(place, &n.to_string()), redactor, unknown)).collect()
        }
        Value::Map(map) => {
            let items = map.iter().map(|(key, item)| (key.clone(), write(item, &below(place, key), redactor, unknown)));
            Json::Object(items.collect())
        }
        Value::Spelled(number) if redactor.redact(number.written()).as_str() != number.written() => {
            note(HIDDEN);
            MASK.into()
        }
        Value::Secret(_) => {
            note(HIDDEN);
            value.to_json()
        }
        other => other.to_json(),
    }
}

/// Returns the reason if the outputs of a unit could not be evaluated.
pub(crate) fn why_untold(end: &UnitEnd) -> Option<&str> {
    Some(end.unknown.get("")?.as_str())
}

/// Restores the outputs of a unit.
pub(crate) fn read(end: &UnitEnd) -> IndexMap<String, Value> {
    let values = end.outputs.as_value().as_object().into_iter().flatten();
    let restore = |name: &String, json: &Json| match restore(json, &below("", name), &end.unknown) {
        // earlier versions did not record which values were hidden, so look for the mask
        _ if !end.whole && json.to_string().contains(MASK) => Value::unasked(HIDDEN),
        value => respelled(value, &below("", name), &end.spellings),
    };
    values.map(|(name, json)| (name.clone(), restore(name, json))).collect()
}

/// Restores a value from the journal. `place` is its JSON pointer.
pub(crate) fn restore(json: &Json, place: &str, unknown: &BTreeMap<String, Redacted>) -> Value {
    if let Some(reason) = unknown.get(place) {
        let reason: std::sync::Arc<str> = reason.as_str().into();
        return Value::Unknown(match json {
            Json::String(left) if *reason != *HIDDEN => UnknownReason::Cut { reason, left: left.as_str().into() },
            _ => UnknownReason::Unasked(reason),
        });
    }
    match json {
        _ if unknown.is_empty() => Value::from_json(json),
        Json::Array(list) => {
            list.iter().enumerate().map(|(n, item)| restore(item, &below(place, &n.to_string()), unknown)).collect()
        }
        Json::Object(map) => {
            Value::map(map.iter().map(|(key, item)| (key.clone(), restore(item, &below(place, key), unknown))))
        }
        other => Value::from_json(other),
    }
}

/// The JSON pointer of a member.
pub(crate) fn below(place: &str, key: &str) -> String {
    format!("{place}/{}", key.replace('~', "~0").replace('/', "~1"))
}

/// Sets an output of a step on a host. The output of a sensitive step becomes a secret, masked everywhere.
pub(crate) fn found(redactor: &Redactor, at: &WalkPosition, step: &Step, host: &str, name: &str, value: Value) {
    let value = if step.sensitive { value.concealed() } else { value };
    mask(redactor, &value);
    at.scope.output(&step.id.value, host, name, &value);
}

/// Masks the secrets in a value from now on.
pub(crate) fn mask(redactor: &Redactor, value: &Value) {
    value.secrets(&mut |secret| {
        let text = secret.expose_secret().trim();
        if text.len() >= SHORTEST {
            redactor.learn(&SecretString::from(text.to_owned()));
        }
    });
}

/// Makes the failure of a step on its hosts readable for later steps.
pub(crate) fn keep_failure(redactor: &Redactor, at: &WalkPosition, step: &Step, stop: &RunStop) {
    let why = redactor.redact(&stop.reason.text);
    for host in &stop.hosts {
        at.scope.failed(&step.id.value, host, why.as_str());
    }
}

/// Marks the outputs of a step and its members as unknown on a host.
pub(crate) fn lose(at: &WalkPosition, step: &Step, host: &str, why: &str) {
    at.scope.lose(&step.id.value, host, why);
    for member in if let StepBody::Group(members) = &step.body { &members[..] } else { &[] } {
        lose(at, member, host, why);
    }
}

/// Takes back [`lose`] for a host that has returned, so that a member which is skipped now gives null.
pub(crate) fn regain(at: &WalkPosition, step: &Step, host: &str) {
    at.scope.regain(&step.id.value, host);
    let hosts = |step: &Step| step.hosts.as_ref().map(|hosts| hosts.text().clone());
    let members = if let StepBody::Group(members) = &step.body { &members[..] } else { &[] };
    for member in members.iter().filter(|member| hosts(member) == hosts(step)) {
        regain(at, member, host);
    }
}

/// Sets the targets of a skipped `pick` to no hosts.
pub(crate) fn nobody_picked(at: &WalkPosition, step: &Step) {
    if let StepBody::Pick(picks) = &step.body {
        for pick in picks {
            at.scope.pick(&pick.name.value, Vec::new());
        }
    }
}

/// Restores the outcome and outputs of a unit. Fails if its outputs could not be evaluated.
pub(crate) fn replay_unit(at: &WalkPosition, step: &Step, unit: &UnitState) -> Result<(), RunStop> {
    let (of, Some(end)) = (&unit.start.unit, &unit.end) else { return Ok(()) };
    let id = &step.id.value;
    // a unit without a host uses the empty name
    let host = of.about.clone().unwrap_or_default();
    if !end.outcome.is_good() {
        let why = end.outcome.reason().map_or("the step failed there", Redacted::as_str);
        at.scope.failed(id, &host, why);
        return Ok(());
    }
    let changed = end.outcome == Outcome::Changed;
    at.scope.outcome(id, &host, if changed { "changed" } else { "ok" });
    if step.sensitive {
        at.scope.lose(id, &host, HIDDEN);
        return Ok(());
    }
    if let Some(why) = why_untold(end) {
        return Err(RunStop::new(StopKind::Failed, ReasonCode::BadOutput, why).on([host.as_str()]));
    }
    let mut found = read(end);
    // earlier versions stored neither `changed` nor the named outputs
    if let (StepBody::Action(_), false) = (&step.body, end.whole) {
        if let (true, Some(by)) = (found.is_empty() && step.done_when.is_empty(), &end.marked_by) {
            at.scope.lose(id, &host, &format!("{by} set its outcome, so its outputs are unknown"));
            return Ok(());
        }
        found.insert("changed".to_owned(), Value::Bool(changed));
        let named = named_outputs(at, step, &host, &Value::map(found.clone()))?;
        found.extend(named);
    }
    for (name, value) in found {
        at.scope.output(id, &host, &name, &value);
    }
    Ok(())
}

/// Evaluates the step's `outputs` against the result of its action.
pub(crate) fn named_outputs(
    at: &WalkPosition,
    step: &Step,
    host: &str,
    result: &Value,
) -> Result<Vec<(String, Value)>, RunStop> {
    let named = step.outputs.iter().map(|(name, expression)| {
        let value = expression.eval(&HostValues::new(&at.scope, Some(host), Some(result.clone())));
        let failed = |error| RunStop::bad_expression(format!("{host}: output `{name}`: {error}")).on([host]);
        Ok((name.clone(), value.map_err(failed)?))
    });
    named.collect()
}

/// The paths of the steps that read an output of `source`, also where they would take a null, as in `env`.
pub(crate) fn readers(at: &WalkPosition, source: &Step) -> Vec<String> {
    let scope = at.scope.around(&source.path);
    let reads = |step: &&Step| {
        step.path != source.path
            && !step.encloses(&source.path)
            && refloat_plan::outputs_read_by(&scope, step).contains(&source.id.value)
    };
    scope.book().own_steps().into_iter().filter(reads).map(|step| step.path.clone()).collect()
}

#[cfg(test)]
mod tests {
    use secrecy::SecretString;

    use super::*;
    use refloat_base::clock::Timestamp;
    use refloat_event::Outcome;

    fn ended(found: UnitOutputs) -> UnitEnd {
        let UnitOutputs { values: outputs, unknown, spellings, whole, untouched, private, fingerprint } = found;
        let outcome = Outcome::Ok;
        let at = Timestamp(0);
        UnitEnd {
            outcome,
            outputs,
            unknown,
            spellings,
            whole,
            untouched,
            private,
            fingerprint,
            millis: 1,
            at,
            marked_by: None,
        }
    }

    #[test]
    fn what_is_not_known_is_not_known_after_the_journal_either() {
        let cut = Value::Unknown(UnknownReason::Cut { reason: "too long".into(), left: "head".into() });
        let port = Value::map([("open", Value::unasked("no answer")), ("a/b~c", vec![cut.clone(), 1.into()].into())]);
        let found = IndexMap::from([
            ("leader".to_owned(), Value::unasked("no permission")),
            ("text".to_owned(), cut),
            ("port".to_owned(), port),
            ("known".to_owned(), Value::str("no permission")),
            ("mask".to_owned(), Value::str(MASK)),
        ]);
        let end = ended(written(&found, &Redactor::default()));
        assert_eq!(end.outputs.as_value()["leader"], Json::Null);
        assert_eq!(end.unknown.len(), 4, "{:?}", end.unknown);
        assert_eq!((why_untold(&end), read(&end)), (None, found));
        // an earlier version would have written the same for a secret
        let earlier = UnitEnd { whole: false, ..end };
        assert_eq!(read(&earlier)["mask"], Value::unasked(HIDDEN));
    }

    #[test]
    fn what_held_a_secret_is_not_known_after_the_journal_and_the_rest_is() {
        let redactor = Redactor::default();
        redactor.learn(&SecretString::from("hunter2"));
        let found = IndexMap::from([
            ("said".to_owned(), Value::map([("line", Value::str("it is hunter2")), ("exit", 0.into())])),
            ("token".to_owned(), Value::secret("hunter2")),
        ]);
        let end = ended(written(&found, &redactor));
        assert_eq!(end.outputs.as_value()["said"]["line"], format!("it is {MASK}"));
        let said = Value::map([("line", Value::unasked(HIDDEN)), ("exit", 0.into())]);
        let token = ("token".to_owned(), Value::unasked(HIDDEN));
        assert_eq!((why_untold(&end), read(&end)), (None, IndexMap::from([("said".to_owned(), said), token])));
    }
}
