//! Mutates a runbook, and removes the deleted steps from its test.

use serde_json::{Value, json};

/// A changed runbook.
pub struct Mutant {
    pub name: String,
    pub book: Value,
    /// The steps that are gone.
    pub gone: Vec<String>,
}

/// What says the opposite.
const OPPOSITES: &[(&str, &str)] = &[("agree", "differ"), ("down", "up"), ("quorum", "no_quorum"), ("expect", "never")];

fn id(step: &Value) -> &str {
    step["id"].as_str().expect("an id")
}

/// The ways to all lists of steps that a run goes through. Only `refloat duty` runs late ones: `recovery::duties`.
fn lists(steps: &Value, way: &str, all: &mut Vec<String>) {
    all.push(way.to_owned());
    for (n, step) in steps.as_array().into_iter().flatten().enumerate() {
        if let Some(inner) = step.get("steps")
            && step["reach"] != "later"
        {
            lists(inner, &format!("{way}/{n}/steps"), all);
        }
    }
}

/// The same book with another list at a place.
fn with(book: &Value, way: &str, steps: Vec<Value>) -> Value {
    let mut book = book.clone();
    *book.pointer_mut(way).expect("a list of steps") = Value::Array(steps);
    book
}

/// Every mutant.
pub fn mutants(book: &Value) -> Vec<Mutant> {
    let mut ways = Vec::new();
    let mut all = Vec::new();
    lists(&book["steps"], "/steps", &mut ways);
    for way in ways {
        let steps = book.pointer(&way).and_then(Value::as_array).expect("a list of steps");
        let changed = |steps| with(book, &way, steps);
        for (n, step) in steps.iter().enumerate() {
            let mut rest = steps.clone();
            let gone = ids(&rest.remove(n));
            all.push(Mutant { name: format!("without {}", id(step)), book: changed(rest), gone });
            if n > 0 {
                let mut swapped = steps.clone();
                swapped.swap(n - 1, n);
                let name = format!("{} before {}", id(step), id(&steps[n - 1]));
                all.push(Mutant { name, book: changed(swapped), gone: Vec::new() });
            }
            for (what, turned) in turned(step) {
                let mut steps = steps.clone();
                steps[n] = turned;
                all.push(Mutant { name: format!("{}: {what}", id(step)), book: changed(steps), gone: Vec::new() });
            }
        }
    }
    all
}

/// A step and all steps in it.
fn ids(step: &Value) -> Vec<String> {
    let inner = step["steps"].as_array().into_iter().flatten().flat_map(ids);
    let refusal = step.get("inspect").map(|_| format!("{}-safe", id(step)));
    std::iter::once(id(step).to_owned()).chain(refusal).chain(inner).collect()
}

/// The step with each of its guards turned round or, where there are others, taken away, one at a time.
fn turned(step: &Value) -> Vec<(String, Value)> {
    let mut all = Vec::new();
    for way in ["/symptom", "/require", "/done_when", "/verify", "/wait/until", "/watch/until", "/no_return"] {
        let Some(guards) = step.pointer(way) else { continue };
        let guards = guards.as_array().cloned().unwrap_or_else(|| vec![guards.clone()]);
        let what = way.rsplit('/').next().unwrap_or_default();
        let mut with = |words: &str, n: usize, guards: Vec<Value>| {
            let mut step = step.clone();
            *step.pointer_mut(way).expect("guards") = Value::Array(guards);
            all.push((format!("{words} {what} {}", n + 1), step));
        };
        for n in 0..guards.len() {
            let mut turned = guards.clone();
            let mut fewer = guards.clone();
            opposite(&mut turned[n]);
            with("not", n, turned);
            fewer.remove(n);
            if !fewer.is_empty() {
                with("without", n, fewer);
            }
        }
    }
    if let Some(when) = step.get("when") {
        let mut step = step.clone();
        step["when"] = not(when);
        all.push(("not when".to_owned(), step));
    }
    for (n, asked) in step["still"].as_array().into_iter().flatten().enumerate() {
        let mut step = step.clone();
        let still = step["still"].as_array_mut().expect("a list");
        still.remove(n);
        if still.is_empty() {
            step.as_object_mut().expect("a step").shift_remove("still");
        }
        all.push((format!("without still {}", asked.as_str().unwrap_or_default()), step));
    }
    for (here, there) in [("expect", "never"), ("never", "expect")] {
        for n in 0..step["watch"][here].as_array().map_or(0, Vec::len) {
            let mut step = step.clone();
            let entry = step["watch"][here].as_array_mut().expect("a list").remove(n);
            step["watch"][there].as_array_mut().expect("a list").push(json!({ "line": entry["line"] }));
            all.push((format!("not {here} {}", n + 1), step));
        }
    }
    all
}

fn not(that: &Value) -> Value {
    let all: Vec<&str> = that
        .as_array()
        .map_or_else(|| that.as_str().into_iter().collect(), |list| list.iter().filter_map(Value::as_str).collect());
    json!(format!("not (({}))", all.join(") and (")))
}

/// A guard says the opposite: by its expression, else by its kind, else a probe must fail.
fn opposite(guard: &mut Value) {
    let guard = guard.as_object_mut().expect("a guard");
    for members in ["every", "count"] {
        if let Some(inner) = guard.get_mut(members) {
            inner["that"] = not(&inner["that"]);
            return;
        }
    }
    let both = |(one, other): &(&'static str, &'static str)| [(*one, *other), (*other, *one)];
    let kind = OPPOSITES.iter().flat_map(both).find(|(kind, _)| guard.contains_key(*kind));
    match (guard.get("that"), kind) {
        (Some(that), _) => drop(guard.insert("that".to_owned(), not(that))),
        (None, Some((kind, other))) => {
            let members = guard.remove(kind).expect("its members");
            guard.insert(other.to_owned(), members);
        }
        (None, None) => {
            let other = [
                ("command", "result.exit != 0"),
                ("service", "result.state != \"running\""),
                ("path", "not result.exists"),
                ("http", "result.status != 200"),
            ];
            let other = other.iter().find(|(kind, _)| guard.contains_key(*kind));
            guard.insert("that".to_owned(), json!(other.unwrap_or_else(|| panic!("{guard:?}")).1));
        }
    }
}

/// A test that says nothing of these steps: what hosts do after one of them never happens, and no case is about one.
pub fn without(test: &Value, gone: &[String]) -> Value {
    let is_gone = |path: &str| gone.iter().any(|gone| path.rsplit('/').next() == Some(gone));
    let mut test = test.clone();
    let mut parts = vec![test.clone()];
    let cases = test["cases"].as_array_mut().expect("cases");
    parts.extend(std::mem::take(cases));
    for part in &mut parts {
        if let Some(answers) = part.get_mut("answers").and_then(Value::as_object_mut) {
            answers.retain(|step, _| !is_gone(step));
        }
        for things in
            part.get_mut("world").and_then(Value::as_object_mut).into_iter().flat_map(|world| world.values_mut())
        {
            never(things, &is_gone);
        }
        let Some(expect) = part.get_mut("expect").and_then(Value::as_object_mut) else { continue };
        expect.retain(|_, wanted| match wanted {
            Value::String(step) => !is_gone(step),
            Value::Array(steps) if !steps.is_empty() => {
                steps.retain(|step| !step.as_str().is_some_and(is_gone));
                !steps.is_empty()
            }
            _ => true,
        });
        if let Some(unknown) = expect.get_mut("unknown").and_then(Value::as_object_mut) {
            unknown.retain(|step, until| !is_gone(step) && !until.as_str().is_some_and(is_gone));
        }
    }
    test = parts.remove(0);
    test["cases"] = Value::Array(parts);
    test
}

/// Nothing happens after these steps.
fn never(things: &mut Value, is_gone: &dyn Fn(&str) -> bool) {
    let Some(things) = things.as_object_mut() else { return };
    if things.get("refuses").and_then(Value::as_str).is_some_and(is_gone) {
        things.remove("refuses");
    }
    if let Some(after) = things.get_mut("after").and_then(Value::as_object_mut) {
        after.retain(|step, _| !is_gone(step));
        after.values_mut().for_each(|things| never(things, is_gone));
    }
}
