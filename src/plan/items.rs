//! Computes the items of a `for_each` and the rounds of a `repeat`.

use std::collections::HashSet;

use refloat_runbook::Step;
use refloat_template::{UnknownReason, Value};

use super::{CurrentItems, HostValues, RunScope};

/// A `for_each` did not evaluate to a list.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`for_each: {list}` {why}")]
pub struct NoItems {
    list: String,
    why: String,
    /// The host for which it was evaluated.
    pub host: Option<String>,
}

impl CurrentItems {
    /// The first round of a step with `repeat`, for these hosts.
    pub fn first_round(step: &Step, hosts: &[String]) -> Self {
        let places = if step.hosts.is_none() { &[String::new()] } else { hosts };
        let of = places.iter().map(|place| (place.clone(), Value::Null)).collect();
        Self { index: 0, of, round_of: Some(step.path.clone()) }
    }

    /// The next round, restricted to the hosts in `going_on`.
    pub fn next_round(&self, going_on: impl IntoIterator<Item = String>) -> Self {
        let going_on: HashSet<String> = going_on.into_iter().collect();
        let mut next = Self { index: self.index + 1, ..self.clone() };
        next.of.retain(|host, _| going_on.contains(host));
        next
    }

    /// The items of a step in order, or `None` without `for_each`. A list that is not known yet gives one unknown item.
    pub fn of(step: &Step, hosts: &[String], scope: &RunScope) -> Result<Option<Vec<Self>>, NoItems> {
        let Some(expression) = &step.flow.for_each else { return Ok(None) };
        let places: Vec<Option<&str>> =
            if step.hosts.is_none() { vec![None] } else { hosts.iter().map(|host| Some(host.as_str())).collect() };
        let mut all: Vec<Self> = Vec::new();
        for place in places {
            let wrong = |why: String| {
                let list = expression.source().value.clone();
                NoItems { list, why, host: place.map(str::to_owned) }
            };
            let list = match expression.eval(&HostValues::new(scope, place, None)) {
                Ok(Value::List(list)) => list.to_vec(),
                Ok(unknown @ Value::Unknown(UnknownReason::Until(_))) => vec![unknown],
                Ok(Value::Unknown(gap)) => return Err(wrong(format!("is {gap}"))),
                Ok(other) => return Err(wrong(format!("is {}, not a list", other.kind()))),
                Err(error) => return Err(wrong(format!("fails: {error}"))),
            };
            for (index, item) in (0..).zip(list) {
                if all.len() == index as usize {
                    all.push(Self { index, ..Self::default() });
                }
                all[index as usize].of.insert(place.unwrap_or_default().to_owned(), item);
            }
        }
        Ok(Some(all))
    }
}
