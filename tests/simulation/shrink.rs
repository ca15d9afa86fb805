//! Makes a story that breaks a rule as short as it can be.

use serde_json::Value;

use crate::story::Story;

/// Simplifies a story for as long as `fails` says that it still shows the fault.
pub fn shrink(story: &Story, fails: impl Fn(&Story) -> bool) -> Story {
    let mut best = story.clone();
    let mut position = 0;
    let mut has_shrunk = false;
    loop {
        let candidates = simpler(&serde_json::to_value(&best).expect("JSON"));
        let stories = candidates.into_iter().enumerate().skip(position);
        let mut stories = stories.filter_map(|(index, json)| Some((index, serde_json::from_value(json).ok()?)));
        match stories.find(|(_, story)| fails(story)) {
            Some((index, story)) => (best, position, has_shrunk) = (story, index, true),
            None if has_shrunk => (position, has_shrunk) = (0, false),
            None => return best,
        }
    }
}

/// The values that are one step simpler, the largest steps first. Many are no story, or no valid runbook.
fn simpler(value: &Value) -> Vec<Value> {
    let mut all = Vec::new();
    match value {
        Value::Array(items) => {
            let replaced =
                |index: usize, by: &[Value]| Value::Array([&items[..index], by, &items[index + 1..]].concat());
            all.extend((0..items.len()).rev().map(|index| replaced(index, &[])));
            for (index, item) in items.iter().enumerate() {
                all.extend(members(item).map(|members| replaced(index, &members)));
                all.extend(simpler(item).into_iter().map(|item| replaced(index, &[item])));
            }
        }
        Value::Object(fields) => {
            for key in fields.keys() {
                let mut fewer = fields.clone();
                fewer.shift_remove(key);
                all.push(Value::Object(fewer));
            }
            // another number would name another step or host
            for (key, field) in
                fields.iter().filter(|(key, field)| !field.is_number() || COUNTS.contains(&key.as_str()))
            {
                all.extend(simpler(field).into_iter().map(|field| {
                    let mut fields = fields.clone();
                    fields[key] = field;
                    Value::Object(fields)
                }));
            }
        }
        Value::Number(number) => {
            let number = number.as_u64().unwrap_or(0);
            all.extend([0, number.saturating_sub(1)].into_iter().filter(|less| *less < number).map(Value::from));
        }
        _ => {}
    }
    all.dedup();
    all
}

const COUNTS: [&str; 5] = ["webs", "after", "writes", "gap", "last"];

/// The steps of a group or a `use`, with its hosts.
fn members(step: &Value) -> Option<Vec<Value>> {
    let steps = step.pointer("/body/group/steps").or_else(|| step.pointer("/body/use"))?;
    let mut steps = steps.as_array()?.clone();
    for member in steps.iter_mut().filter(|member| member.get("hosts").is_none()) {
        if let Some(hosts) = step.get("hosts") {
            member["hosts"] = hosts.clone();
        }
    }
    Some(steps)
}
