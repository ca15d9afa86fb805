//! Runs `pick` steps, which choose targets in the written order. A later entry may use an earlier one.

use std::cmp::Ordering;

use crate::evidence;
use crate::position::WalkPosition;
use crate::run::Run;
use crate::stop::{Halt, RunStop, StopKind};
use refloat_base::reason::{Reason, ReasonCode};
use refloat_event::EventKind;
use refloat_inventory::HostName;
use refloat_plan::HostValues;
use refloat_runbook::{Pick, Ranking, Step};
use refloat_template::{EvalError, Value};

impl Run {
    pub(crate) async fn pick(&self, at: &WalkPosition, picks: &[Pick], step: &Step) -> Result<(), Halt> {
        for pick in picks {
            let picked = self.memory.as_ref().and_then(|memory| memory.picked(at, step, &pick.name.value));
            if let Some(hosts) = picked {
                at.scope.pick(&pick.name.value, hosts.into_iter().map(HostName::from).collect());
                continue;
            }
            let (hosts, why) = self.choose(at, pick)?;
            let reads = evidence::read_by(self.redactor(), at, step, pick);
            self.record([EventKind::TargetPicked {
                name: at.scope.qualified(&pick.name.value),
                hosts: hosts.clone(),
                why: self.log.redactor().redact(why),
                reads,
            }])
            .await?;
            at.scope.pick(&pick.name.value, hosts.into_iter().map(HostName::from).collect());
        }
        Ok(())
    }

    /// Returns the picked hosts and an explanation of the choice.
    pub(crate) fn choose(&self, at: &WalkPosition, pick: &Pick) -> Result<(Vec<String>, String), RunStop> {
        self.candidates(at, pick).map_err(|why| {
            let from = at.scope.resolve(&pick.from).unwrap_or_default();
            let mut unreachable = self.hosts.unreachable();
            // only `where` and a ranking read values of hosts
            let reads = !pick.r#where.is_empty() || pick.ranking.is_some();
            unreachable.retain(|host| reads && pick.reachable != Some(true) && from.contains(host));
            let why = Reason::new(ReasonCode::PickFailed, why).about(&pick.name.value);
            RunStop::of(StopKind::Refused, Reason { unreachable, ..why })
        })
    }

    fn candidates(&self, at: &WalkPosition, pick: &Pick) -> Result<(Vec<String>, String), String> {
        let name = &pick.name.value;
        let all = at.scope.resolve(&pick.from).map_err(|why| why.message)?;
        let mut hosts = all.clone();
        let mut why = vec![format!("{} in {}", all.len(), pick.from.text())];
        if let Some(wanted) = pick.reachable {
            hosts.retain(|host| matches!(self.hosts.links.get(host), Some(Ok(_))) == wanted);
            why.push(format!("{} {}", hosts.len(), if wanted { "reachable" } else { "unreachable" }));
        }
        let mut kept = Vec::new();
        for host in hosts {
            if all_true(at, pick, &host)? {
                kept.push(host);
            }
        }
        let mut hosts = kept;
        if let Some(ranking) = &pick.ranking {
            (hosts, why) = rank(at, ranking, hosts, why).map_err(|error| format!("`{name}`: {error}"))?;
        }
        if !pick.amount.holds(hosts.len(), all.len()) {
            return Err(format!(
                "`{name}`: expected {} of {}, found {}: {}",
                pick.amount,
                pick.from.text(),
                hosts.len(),
                join(&hosts)
            ));
        }
        Ok((hosts, why.join(", ")))
    }
}

fn all_true(at: &WalkPosition, pick: &Pick, host: &str) -> Result<bool, String> {
    for expression in &pick.r#where {
        let view = HostValues::new(&at.scope, Some(host), None);
        match expression.eval(&view).map_err(|error| format!("{host}: {error}"))? {
            Value::Bool(true) => {}
            Value::Bool(false) => return Ok(false),
            Value::Unknown(gap) => return Err(format!("{host}: `where` is {gap}")),
            other => {
                return Err(format!("{host}: `where` must be true or false, found {}", other.kind()));
            }
        }
    }
    Ok(true)
}

/// Returns the best host. A tie goes to the first in the inventory, and the explanation mentions it.
fn rank(
    at: &WalkPosition,
    ranking: &Ranking,
    hosts: Vec<String>,
    mut why: Vec<String>,
) -> Result<(Vec<String>, Vec<String>), String> {
    let value = |host: &String| -> Result<Vec<Value>, EvalError> {
        let view = HostValues::new(&at.scope, Some(host), None);
        ranking.expressions().iter().map(|expression| expression.eval(&view)).collect()
    };
    let mut best: Option<(String, Vec<Value>)> = None;
    let mut ties = 0;
    for host in hosts {
        let values = value(&host).map_err(|error| format!("{host}: {error}"))?;
        if let Some(gap) = values.iter().find_map(Value::gap) {
            return Err(format!("{host} is {gap}"));
        }
        let order = match &best {
            None => Ordering::Greater,
            Some((first, top)) => compare(&values, top).map_err(|error| format!("{host} and {first}: {error}"))?,
        };
        let order = if matches!(ranking, Ranking::Lowest(_)) && best.is_some() { order.reverse() } else { order };
        match order {
            Ordering::Greater => {
                ties = 0;
                best = Some((host, values));
            }
            Ordering::Equal => ties += 1,
            Ordering::Less => {}
        }
    }
    let Some((host, values)) = best else { return Ok((Vec::new(), why)) };
    let shown: Vec<String> = values.iter().map(|value| value.to_json().to_string()).collect();
    why.push(format!("{host} has {}", shown.join(", ")));
    if ties > 0 {
        why.push(format!("{ties} more are equal; took the first in the inventory"));
    }
    Ok((vec![host], why))
}

fn compare(a: &[Value], b: &[Value]) -> Result<Ordering, String> {
    for (a, b) in a.iter().zip(b) {
        match a.compare(b).map_err(|mismatch| mismatch.to_string())? {
            Some(Ordering::Equal) => {}
            Some(order) => return Ok(order),
            None => return Err("not known yet".to_owned()),
        }
    }
    Ok(Ordering::Equal)
}

fn join(hosts: &[String]) -> String {
    if hosts.is_empty() { "none".to_owned() } else { hosts.join(", ") }
}
