//! Evaluates a guard on all its hosts concurrently, and collects the observations.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::fleet::{Fleet, Placement};
use crate::probe::{NoAnswerReason, PRIVATE, Probe, ProbeError, ProbeResult, RawProbeAnswer, ResultReaders};
use crate::words::quote;
use refloat_base::secret::MASK;
use refloat_base::task::join_all;
use refloat_template::{EvalError, Expr, Value};

use super::judgement::{
    GuardJudgement, GuardObservation, GuardTruth, ObservationText, Outcome, in_short, no_hosts, sentence, unheard,
};
use super::model::{CountBound, Guard, GuardKind, HostCondition};
use super::{down, ports};

/// Judges one guard in the scope of the host of `placement`.
pub async fn judge(guard: &Guard, fleet: &dyn Fleet, placement: Option<&Placement>) -> GuardJudgement {
    let mut silent = Vec::new();
    let mut counted = Vec::new();
    let host = placement.map(|placement| placement.subject.as_str());
    let outcome = match &guard.kind {
        kind if let Some(why) = kind.judged().and_then(|hosts| fleet.nobody(hosts)) => Ok(vec![unheard(None, why)]),
        GuardKind::That(that) => Ok(plain(that, fleet, host, None)),
        GuardKind::Here(probe, that) => Ok(match placement {
            Some(placement) => here(probe, that, fleet, placement).await,
            None => failure(None, "this guard needs a host, and the step has no `hosts`"),
        }),
        GuardKind::Every(members, when) => every(members, when, fleet).await,
        GuardKind::Count(members, amount) => count(members, *amount, fleet, &mut counted).await,
        GuardKind::Agree(members, value) => compare(members, value, true, fleet).await,
        GuardKind::Differ(members, value) => compare(members, value, false, fleet).await,
        GuardKind::Down(spec) => down::down(spec, fleet).await.map(|(seen, quiet)| {
            silent = quiet;
            seen
        }),
        GuardKind::Up(spec) => ports::up(spec, fleet).await,
        GuardKind::Quorum(hosts, of) => majority(hosts, of, true, fleet),
        GuardKind::NoQuorum(hosts, of) => majority(hosts, of, false, fleet),
    };
    let (verdict, seen) = match outcome {
        Ok(seen) => (worst(&seen), seen),
        Err(why) => (GuardTruth::Unknown, failure(None, &why.message)),
    };
    let message = guard.message.as_ref().and_then(|text| {
        let scope = fleet.scope(host, None);
        text.render(&*scope).map(|rendered| rendered.text).ok()
    });
    let others = guard.probe().is_some_and(|probe| probe.kind.asks_others());
    let words = guard.words();
    let subject = match guard.probe() {
        Some(probe) if words == probe.kind.key() => probe.subject(&*fleet.scope(host, None)),
        Some(probe) => format!("{}; {words}", probe.subject(&*fleet.scope(host, None))),
        None => words.clone(),
    };
    let about = if guard.is_of_each_host() { host.map(str::to_owned) } else { None };
    let observes = guard.observes();
    let expectation = guard.expectation();
    GuardJudgement {
        guard: words,
        subject,
        about,
        verdict,
        seen,
        message,
        expectation,
        brief: None,
        silent,
        counted,
        observes,
        others,
    }
}

fn worst(seen: &[GuardObservation]) -> GuardTruth {
    seen.iter().map(|s| s.verdict).max().unwrap_or(GuardTruth::Holds)
}

fn failure(host: Option<&str>, what: &str) -> Vec<GuardObservation> {
    vec![GuardObservation::new(host, what, GuardTruth::Unknown)]
}

/// Evaluates expressions in a host's scope. Each expression that is not true gives one observation.
fn plain(that: &[Expr], fleet: &dyn Fleet, host: Option<&str>, found: Option<&ProbeResult>) -> Vec<GuardObservation> {
    let scope = fleet.scope(host, found.map(|found| found.result.clone()));
    // add the probe's output only if it failed; otherwise the values suffice
    let because = found.filter(|found| !found.success).map_or("", |found| &found.seen);
    let mut seen: Vec<GuardObservation> = that
        .iter()
        .filter_map(|expression| {
            let mut until = None;
            let value = expression.eval(&*scope);
            let mistaken = because.is_empty()
                && value.as_ref().map_or_else(EvalError::is_of_types, |value| {
                    !matches!(value, Value::Bool(_) | Value::Unknown(_) | Value::Null)
                });
            let (what, verdict) = match value {
                Ok(Value::Bool(true)) => return None,
                Ok(Value::Bool(false)) => {
                    (ObservationText::against(expression.against(&*scope), because, found.is_some()), GuardTruth::Fails)
                }
                Ok(Value::Unknown(gap)) => {
                    until = gap.step().cloned();
                    let expected = || format!("expects {}", expression.against(&*scope).expected);
                    (gap.reason().map_or_else(expected, ToString::to_string).into(), GuardTruth::Unknown)
                }
                Ok(other) => (ObservationText::unmet("true or false", other.kind(), because), GuardTruth::Unknown),
                // a failed probe has no value to compare, so report its failure
                Err(_) if !because.is_empty() => match found.and_then(|found| found.lack) {
                    Some(NoAnswerReason::Unasked) => (because.into(), GuardTruth::Unknown),
                    _ => (because.into(), GuardTruth::Fails),
                },
                Err(error) => match found {
                    Some(found) => (format!("{error} ({})", found.seen).into(), GuardTruth::Unknown),
                    None => (error.to_string().into(), GuardTruth::Unknown),
                },
            };
            let what =
                if found.is_some_and(|found| found.is_private) { of_private_file(expression, verdict) } else { what };
            // an unknown expression is not a false one
            let unheard = verdict == GuardTruth::Unknown && until.is_none();
            Some(GuardObservation { unheard, mistaken, ..GuardObservation::new(host, what, verdict).until(until) })
        })
        .collect();
    if seen.is_empty() {
        let values = || that.iter().map(|expression| expression.values(&*scope)).collect::<Vec<_>>().join("; ");
        seen.push(GuardObservation::new(
            host,
            found.map_or_else(|| ObservationText::True(values()), |found| found.seen.clone().into()),
            GuardTruth::Holds,
        ));
    }
    seen
}

/// Says that an expression is not true of a private file. Its values and its errors would quote the file.
fn of_private_file(expression: &Expr, verdict: GuardTruth) -> ObservationText {
    let found = if verdict == GuardTruth::Fails { "false" } else { "no answer" };
    ObservationText::unmet(format!("`{}`", expression.words()), found, format!("values are {PRIVATE}"))
}

/// The placement of a probe: `placement`, or the host in its `from`.
fn place(probe: &Probe, fleet: &dyn Fleet, placement: &Placement) -> Result<Placement, ProbeError> {
    let on = match &probe.from {
        None => placement.executor.clone(),
        Some(selector) => match fleet.resolve(selector).map_err(|why| ProbeError::Unasked(why.message))?.as_slice() {
            [one] => one.clone(),
            many => {
                return Err(ProbeError::Unasked(format!("`from` must be one host, found {}", many.len())));
            }
        },
    };
    Ok(Placement { subject: placement.subject.clone(), executor: on })
}

/// Asks a probe at `placement`, or from the host in its `from`.
pub async fn ask(
    probe: &Probe,
    fleet: &dyn Fleet,
    placement: &Placement,
    readers: ResultReaders<'_>,
) -> Result<ProbeResult, ProbeError> {
    listen(probe, fleet, placement, readers, &mut None).await
}

/// Like [`ask`], and leaves the raw answer in `heard`, if there is one.
pub async fn listen(
    probe: &Probe,
    fleet: &dyn Fleet,
    placement: &Placement,
    readers: ResultReaders<'_>,
    heard: &mut Option<RawProbeAnswer>,
) -> Result<ProbeResult, ProbeError> {
    let placement = place(probe, fleet, placement)?;
    let link = fleet.link(&placement.executor)?;
    let login = fleet.login(&placement).map_err(|why| match why.waits_for() {
        Some(_) => ProbeError::Text(why),
        None => ProbeError::Unasked(why.to_string()),
    })?;
    let scope = fleet.scope(Some(&placement.subject), None);
    probe.listen(link.look(), &login, &*scope, readers, heard).await
}

/// An absent result fails a guard; any other error leaves it unknown.
fn of_no_answer(error: &ProbeError) -> GuardTruth {
    if error.lack() == Some(NoAnswerReason::Absent) { GuardTruth::Fails } else { GuardTruth::Unknown }
}

/// The verdict of a probe without expressions.
fn of_answer(probe: &Probe, found: &ProbeResult) -> GuardTruth {
    match found.lack {
        _ if probe.accepts(found) => GuardTruth::Holds,
        Some(NoAnswerReason::Unasked) => GuardTruth::Unknown,
        Some(NoAnswerReason::Absent) | None => GuardTruth::Fails,
    }
}

async fn here(probe: &Probe, that: &[Expr], fleet: &dyn Fleet, placement: &Placement) -> Vec<GuardObservation> {
    let host = placement.subject.as_str();
    let asked = place(probe, fleet, placement).unwrap_or_else(|_| placement.clone());
    let from = |what: String| if asked.is_elsewhere() { format!("{what} (from {})", asked.executor) } else { what };
    let seen = |what, verdict| vec![GuardObservation::new(Some(host), from(what), verdict)];
    let answer = ask(probe, fleet, placement, ResultReaders::Only(that)).await;
    let doubt = answer.as_ref().ok().and_then(|found| probe.doubt(found, that));
    let brief = answer.as_ref().map_or_else(|error| Some(error.brief()), ProbeResult::brief);
    let judged: Vec<GuardObservation> = match answer {
        Err(error) => {
            let until = error.waits_for().cloned();
            let verdict = of_no_answer(&error);
            let unheard = verdict == GuardTruth::Unknown && until.is_none();
            let port_closed = matches!(error, ProbeError::Closed { .. }) && !that.is_empty();
            let said = seen(error.to_string(), verdict).into_iter();
            said.map(|seen| GuardObservation {
                unheard,
                port_closed,
                link: error.link_code(),
                ..seen.until(until.clone())
            })
            .collect()
        }
        Ok(found) if that.is_empty() => {
            let verdict = of_answer(probe, &found);
            let unheard = verdict == GuardTruth::Unknown;
            seen(found.seen, verdict).into_iter().map(|seen| GuardObservation { unheard, ..seen }).collect()
        }
        Ok(found) => {
            let unanswered = probe.is_unanswered(&found, that);
            let said = plain(that, fleet, Some(host), Some(&ProbeResult { seen: from(found.seen.clone()), ..found }));
            said.into_iter().map(|seen| GuardObservation { unanswered, ..seen }).collect()
        }
    };
    let judged = match doubt {
        Some(why) if worst(&judged) == GuardTruth::Holds => vec![unheard(Some(host), from(why))],
        // a failed command does not disprove `that` either
        Some(_) if !that.is_empty() => {
            judged.into_iter().map(|seen| GuardObservation { unanswered: true, ..seen }).collect()
        }
        _ => judged,
    };
    judged.into_iter().map(|seen| GuardObservation { brief: brief.clone(), ..seen }).collect()
}

async fn member(members: &HostCondition, fleet: &dyn Fleet, host: &str) -> Vec<GuardObservation> {
    match &members.probe {
        Some(probe) => here(probe, &members.that, fleet, &Placement::at(host)).await,
        None => plain(&members.that, fleet, Some(host), None),
    }
}

async fn every(members: &HostCondition, when: &[Expr], fleet: &dyn Fleet) -> Outcome {
    let hosts = fleet.resolve(&members.hosts)?;
    let mut meant = Vec::new();
    for host in &hosts {
        match worst(&plain(when, fleet, Some(host), None)) {
            GuardTruth::Holds => meant.push(host),
            GuardTruth::Fails => {}
            // if `when` is unknown for one host, the whole guard is unknown
            GuardTruth::Unknown => return Ok(plain(when, fleet, Some(host), None)),
        }
    }
    if meant.is_empty() {
        return Ok(no_hosts());
    }
    let seen = join_all(meant.into_iter().map(|host| member(members, fleet, host))).await;
    Ok(seen.into_iter().flatten().collect())
}

/// Adds the hosts that pass to `counted`, if the guard asks for some.
async fn count(members: &HostCondition, amount: CountBound, fleet: &dyn Fleet, counted: &mut Vec<String>) -> Outcome {
    let hosts = fleet.resolve(&members.hosts)?;
    let each = join_all(hosts.iter().map(|host| member(members, fleet, host))).await;
    let holding = each.iter().filter(|seen| worst(seen) == GuardTruth::Holds).count();
    if matches!(amount, CountBound::AtLeast(_)) {
        counted.extend(
            hosts.iter().zip(&each).filter(|(_, seen)| worst(seen) == GuardTruth::Holds).map(|(host, _)| host.clone()),
        );
    }
    let unknown = each.iter().filter(|seen| worst(seen) == GuardTruth::Unknown).count();
    let possible = (holding..=holding + unknown).map(|n| amount.holds(n, hosts.len()));
    // a host whose command failed may be one too many
    let doubted =
        each.iter().filter(|seen| worst(seen) == GuardTruth::Fails && seen.iter().any(|one| one.unanswered)).count();
    let is_safe = !amount.is_exceeded_by(holding + unknown + doubted, hosts.len());
    let verdict = match (is_safe && possible.clone().all(|holds| holds), possible.clone().any(|holds| holds)) {
        (true, _) => GuardTruth::Holds,
        (false, false) => GuardTruth::Fails,
        (false, true) => GuardTruth::Unknown,
    };
    let until =
        if verdict == GuardTruth::Unknown { each.iter().flatten().find_map(|seen| seen.until.clone()) } else { None };
    let unheard = verdict == GuardTruth::Unknown && until.is_none();
    // only the count decides, but a host that could not be asked keeps its verdict, and gives its own reason
    let stands_alone = |seen: &GuardObservation| seen.verdict == verdict && seen.unheard;
    // explain the count by the hosts that pass if there are too many, else by the others
    let too_many = amount.is_exceeded_by(holding, hosts.len());
    let explain =
        each.iter().flatten().filter(|seen| (seen.verdict == GuardTruth::Holds) == too_many && !stands_alone(seen));
    let what = match verdict {
        GuardTruth::Holds => ObservationText::from(format!("{holding} of {} hosts, expected {amount}", hosts.len())),
        GuardTruth::Fails | GuardTruth::Unknown => {
            let unknown = unknown + if is_safe { 0 } else { doubted };
            let found = if unknown == 0 { holding.to_string() } else { format!("{holding} and {unknown} unknown") };
            let expected = format!("{amount} of {} hosts to pass", hosts.len());
            let short = Some((in_short(explain.clone()), String::new()));
            ObservationText::Unmet { expected, found, because: sentence(explain), short }
        }
    };
    let mut seen = vec![GuardObservation { unheard, ..GuardObservation::new(None, what, verdict).until(until) }];
    let explains = |s: &GuardObservation| if stands_alone(s) { verdict } else { GuardTruth::Holds };
    seen.extend(each.into_iter().flatten().map(|s| GuardObservation { verdict: explains(&s), until: None, ..s }));
    Ok(seen)
}

async fn compare(members: &HostCondition, value: &Expr, equal: bool, fleet: &dyn Fleet) -> Outcome {
    let hosts = fleet.resolve(&members.hosts)?;
    if hosts.is_empty() {
        return Ok(no_hosts());
    }
    let name = value.name(&*fleet.scope(hosts.first().map(String::as_str), None));
    let expected =
        if equal { format!("the same {name} on all hosts") } else { format!("a different {name} on each host") };
    let readers = ResultReaders::Only(std::slice::from_ref(value));
    // a file that is private on one host has the same secrets on the others
    let is_private = &AtomicBool::new(false);
    let values = join_all(hosts.iter().map(|host| async move {
        let result = match &members.probe {
            None => None,
            Some(probe) => match ask(probe, fleet, &Placement::at(host.as_str()), readers).await {
                Ok(found) if probe.accepts(&found) => {
                    is_private.fetch_or(found.is_private, Ordering::Relaxed);
                    Some(found.result)
                }
                Ok(found) => return Err((found.seen.clone(), of_answer(probe, &found), found.brief(), None)),
                Err(error) => {
                    return Err((error.to_string(), of_no_answer(&error), Some(error.brief()), error.link_code()));
                }
            },
        };
        value
            .eval(&*fleet.scope(Some(host), result))
            .map_err(|error| (error.to_string(), GuardTruth::Fails, None, None))
    }))
    .await;
    let known = |value: &&Value| value.gap().is_none();
    let good: Vec<&Value> = values.iter().filter_map(|v| v.as_ref().ok()).filter(known).collect();
    let seen = hosts
        .iter()
        .zip(&values)
        .map(|(host, value)| {
            let mut until = None;
            let (what, verdict) = match value {
                Err((why, verdict, ..)) => (why.as_str().into(), *verdict),
                Ok(value) if let Some(gap) = value.gap() => {
                    until = gap.step().cloned();
                    let what = gap.reason().map_or_else(|| format!("expects {expected}"), ToString::to_string);
                    (what.into(), GuardTruth::Unknown)
                }
                // `1` and `"1"` neither agree nor differ
                Ok(value) if let Some(mismatch) = good.iter().find_map(|other| value.equals(other).err()) => {
                    (mismatch.to_string().into(), GuardTruth::Unknown)
                }
                Ok(value) => {
                    let same = good.iter().filter(|other| ***other == *value).count();
                    let right = if equal { same == good.len() } else { same == 1 };
                    let found = if is_private.load(Ordering::Relaxed) {
                        MASK.to_owned()
                    } else {
                        quote(&value.to_text().unwrap_or_else(|| value.to_json().to_string()))
                    };
                    if right {
                        (format!("{name}: {found}").into(), GuardTruth::Holds)
                    } else {
                        (ObservationText::unmet(expected.as_str(), found, ""), GuardTruth::Fails)
                    }
                }
            };
            let unheard = verdict == GuardTruth::Unknown && until.is_none();
            let link = value.as_ref().err().and_then(|(.., link)| *link);
            let brief = value.as_ref().err().and_then(|(.., brief, _)| brief.clone());
            GuardObservation { unheard, link, brief, ..GuardObservation::new(Some(host), what, verdict).until(until) }
        })
        .collect();
    Ok(seen)
}

fn majority(
    hosts: &refloat_inventory::Selector,
    of: &refloat_inventory::Selector,
    wanted: bool,
    fleet: &dyn Fleet,
) -> Outcome {
    let some = fleet.resolve(hosts)?;
    let all = fleet.resolve(of)?;
    let inside = some.iter().filter(|host| all.contains(host)).count();
    let needed = all.len() / 2 + 1;
    let is = inside >= needed;
    let (what, verdict) = if is == wanted {
        (format!("{inside} of {} hosts, a majority is {needed}", all.len()).into(), GuardTruth::Holds)
    } else {
        let expected = format!("{} majority of {} hosts", if wanted { "a" } else { "no" }, all.len());
        (ObservationText::unmet(expected, inside.to_string(), format!("a majority is {needed}")), GuardTruth::Fails)
    };
    Ok(vec![GuardObservation::new(None, what, verdict)])
}
