//! Holds the picks, outputs and outcomes of a run. Expressions read them through a [`View`](super::HostValues).
//!
//! A [`RunScope`] adds a position to that state: the current part and items. All scopes of a run share the state.

mod batch;
mod foresight;

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use indexmap::IndexMap;

use refloat_base::diag::Diagnostic;
use refloat_inventory::{HostName, NameMeaning, Selector, SelectorNames};
use refloat_runbook::{Param, Runbook};
use refloat_template::Value;

use super::Plan;
use super::part::Part;
use batch::Batch;

/// A target that has not been picked yet.
pub(super) struct NotPicked {
    /// The step that picks it.
    pub(super) step: String,
}

/// The values of `run.*`.
#[derive(Clone, Debug, Default)]
pub struct RunFacts {
    pub id: String,
    /// Start time in RFC 3339.
    pub started_at: String,
    /// `run` or `check`.
    pub mode: &'static str,
    pub operator: String,
    /// The project's folder on the controller. With `None`, its commands run in `/`.
    pub folder: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct RunResults {
    /// The hosts that the step ran on; empty for a step without hosts.
    hosts: Vec<String>,
    /// Outputs by host; a step without hosts uses the key `""`.
    outputs: HashMap<String, IndexMap<String, Value>>,
    outcomes: HashMap<String, Value>,
    /// Hosts whose outputs are unknown: an earlier process did not store them, or a dry run cannot predict them.
    forgotten: HashSet<String>,
    /// Hosts that failed or were unreachable, with the reason. Their outputs are unknown.
    lost: HashMap<String, Arc<str>>,
    /// The (host, output) pairs that are null because a query got no answer.
    unanswered: HashSet<(String, String)>,
    /// The results of finished items, for a step in a `for_each`.
    past: Past,
    /// The results of each round and finished item, by the path of the loop and the index. The other fields hold the latest.
    rounds: HashMap<(String, u32), RunResults>,
    /// The results of each batch of the rolling groups around the step, by its pass. The other fields hold those of all.
    batches: HashMap<Vec<u32>, RunResults>,
}

/// The results of a step in a `for_each`, by item index.
#[derive(Clone, Debug, Default)]
struct Past {
    outputs: HashMap<String, IndexMap<String, Vec<Value>>>,
    outcomes: HashMap<String, Vec<Value>>,
}

/// Maps each picked target to the ID of the step that picks it.
fn pickers(book: &Runbook) -> HashMap<String, String> {
    // the first pick of a name wins
    let mut by_name = HashMap::new();
    for (step, pick) in book.picks() {
        by_name.entry(pick.name.value.clone()).or_insert_with(|| step.id.value.clone());
    }
    by_name
}

/// Sets `list[at]`, padding with nulls.
fn put(list: &mut Vec<Value>, at: u32, value: Value) {
    let at = at as usize;
    if list.len() <= at {
        list.resize(at + 1, Value::Null);
    }
    list[at] = value;
}

/// Replaces the ID of a run in all strings of a value, unless it has a `+` there already.
fn with_id(value: &Value, former: &str, id: &str) -> Value {
    match value {
        Value::Str(text) if !text.contains(&format!("{former}+")) => Value::str(text.replace(former, id)),
        Value::List(list) => list.iter().map(|item| with_id(item, former, id)).collect(),
        Value::Map(map) => Value::map(map.iter().map(|(key, item)| (key.clone(), with_id(item, former, id)))),
        other => other.clone(),
    }
}

/// The current item of each host. Lists may differ between hosts.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CurrentItems {
    /// Zero-based position in the lists.
    pub index: u32,
    /// Items by host; a step without hosts uses the key `""`.
    pub of: IndexMap<String, Value>,
    /// The path of the `repeat` step, if this is a round. The items of a round are null.
    pub round_of: Option<String>,
}

impl CurrentItems {
    /// The host's own item, or else the item that all hosts share.
    fn read(&self, host: Option<&str>) -> Option<Value> {
        let own = self.of.get(host.unwrap_or_default());
        let mut all = self.of.values();
        let first = all.next();
        own.or_else(|| first.filter(|first| all.all(|other| other == *first))).cloned()
    }
}

/// The state shared by all scopes of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Known {
    picks: IndexMap<String, Vec<HostName>>,
    /// The picks that a dry run cannot make.
    left_open: HashSet<String>,
    results: HashMap<String, RunResults>,
    /// In a look-ahead, the steps that have finished.
    over: HashSet<String>,
    /// The parts that have begun, by their path and the pass of a batch. The empty pass has the latest.
    parts: HashMap<(String, Vec<u32>), Arc<Part>>,
}

/// The values that expressions can read at one position in a run.
#[derive(Debug)]
pub struct RunScope {
    plan: Arc<Plan>,
    run: Arc<RunFacts>,
    /// The steps that pick targets, by the part and the target's name.
    pickers: Arc<HashMap<String, HashMap<String, String>>>,
    /// Whether a step without results reads as unknown (before a run) rather than null (during one).
    offline: bool,
    known: Arc<Mutex<Known>>,
    /// The current part, as the path of the step that uses it.
    pub(super) part: String,
    pub(super) book: Option<Arc<Runbook>>,
    /// The current part's params and targets.
    pub(super) given: Option<Arc<Part>>,
    items: Option<CurrentItems>,
    /// The loop and the index of a finished item whose results are read.
    past_item: Option<(String, u32)>,
    /// The batches of the enclosing rolling groups, outermost first.
    batches: Vec<Arc<Batch>>,
    /// The ID of the run before [`RunScope::renamed`].
    former_id: Option<Arc<str>>,
}

/// A clone copies the state, so later changes are not shared.
impl Clone for RunScope {
    fn clone(&self) -> Self {
        let known = self.lock().clone();
        Self { known: Arc::new(Mutex::new(known)), ..self.same() }
    }
}

impl RunScope {
    pub fn new(plan: Arc<Plan>, run: RunFacts) -> Self {
        let parts = plan.runbook.parts().map(|(step, _, book)| (step.path.clone(), pickers(book)));
        let pickers = std::iter::once((String::new(), pickers(&plan.runbook))).chain(parts).collect();
        Self {
            plan,
            run: Arc::new(run),
            pickers: Arc::new(pickers),
            offline: false,
            known: Arc::default(),
            part: String::new(),
            book: None,
            given: None,
            items: None,
            past_item: None,
            batches: Vec::new(),
            former_id: None,
        }
    }

    /// Another handle with the same position and shared state.
    pub fn same(&self) -> Self {
        Self {
            plan: Arc::clone(&self.plan),
            run: Arc::clone(&self.run),
            pickers: Arc::clone(&self.pickers),
            offline: self.offline,
            known: Arc::clone(&self.known),
            part: self.part.clone(),
            book: self.book.clone(),
            given: self.given.clone(),
            items: self.items.clone(),
            past_item: self.past_item.clone(),
            batches: self.batches.clone(),
            former_id: self.former_id.clone(),
        }
    }

    /// A scope in which the ID of the run ends with so many `+`, also in the outputs of earlier steps.
    pub fn renamed(&self, marks: usize) -> Self {
        if marks == 0 {
            return self.same();
        }
        let run = RunFacts { id: format!("{}{}", self.run.id, "+".repeat(marks)), ..RunFacts::clone(&self.run) };
        Self { run: Arc::new(run), former_id: Some(self.run.id.as_str().into()), ..self.same() }
    }

    /// Replaces the results of a step by those in another scope.
    pub fn adopt(&self, other: &Self, step: &str) {
        let name = self.qualified(step);
        let results = other.lock().results.get(&name).cloned().unwrap_or_default();
        self.lock().results.insert(name, results);
    }

    /// A scope for these items; `None` outside a `for_each`.
    pub fn of_items(&self, items: Option<CurrentItems>) -> Self {
        Self { items, past_item: None, ..self.same() }
    }

    /// Returns to an item of the loop at this path. Its steps have the results of that item, and not the lists of all.
    pub fn back_at_item(&self, path: &str, items: CurrentItems) -> Self {
        Self { past_item: Some((path.to_owned(), items.index)), ..self.of_items(Some(items)) }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Updates a step's results, and those of the current batches and round.
    fn learn<T>(&self, step: &str, change: impl Fn(&mut RunResults) -> T) -> T {
        let change_with_round = |results: &mut RunResults| {
            if let Some(round) = self.round() {
                change(results.rounds.entry(round).or_default());
            }
            change(results)
        };
        let name = self.qualified(step);
        let mut known = self.lock();
        let results = known.results.entry(name.clone()).or_default();
        for batch in self.batches_with(&name) {
            change_with_round(results.batches.entry(batch.pass.clone()).or_default());
        }
        change_with_round(results)
    }

    /// The loop and the index of the current round, or of the finished item to which this scope has returned.
    fn round(&self) -> Option<(String, u32)> {
        let current = self.items.as_ref().and_then(|items| Some((items.round_of.clone()?, items.index)));
        current.or_else(|| self.past_item.clone())
    }

    /// A step's results as seen by a host. Inside a batch or round these are its own, unless the host had its turn in another.
    fn results<'k>(&self, known: &'k Known, step: &str, host: Option<&str>) -> Option<&'k RunResults> {
        let name = self.qualified(step);
        let all = known.results.get(&name)?;
        let ran_on = |results: &RunResults| results.hosts.iter().any(|one| Some(one.as_str()) == host);
        let latest = match self.batches_with(&name).next_back() {
            Some(batch) if host.is_some_and(|host| batch.others.contains(host)) && ran_on(all) => all,
            Some(batch) => all.batches.get(&batch.pass)?,
            None => all,
        };
        let round = self.round().and_then(|round| latest.rounds.get(&round));
        Some(round.filter(|round| round.hosts.is_empty() || ran_on(round) || !ran_on(latest)).unwrap_or(latest))
    }

    /// A scope for use before a run, in which all step results are unknown.
    pub fn offline(plan: Arc<Plan>) -> Self {
        let run =
            RunFacts { id: "RUN".to_owned(), started_at: "START".to_owned(), mode: "plan", ..RunFacts::default() };
        Self { offline: true, ..Self::new(plan, run) }
    }

    /// A top-level snapshot for looking ahead, in which steps without results read as unknown.
    pub fn ahead(&self) -> Self {
        Self { offline: true, items: None, part: String::new(), book: None, given: None, ..self.clone() }
    }

    pub fn plan(&self) -> &Arc<Plan> {
        &self.plan
    }

    pub fn run(&self) -> &RunFacts {
        &self.run
    }

    /// Records a pick.
    pub fn pick(&self, name: &str, hosts: Vec<HostName>) {
        self.lock().picks.insert(self.qualified(name), hosts);
    }

    /// Registers a step's hosts before it has results. A rolling group calls this once per batch.
    pub fn open(&self, step: &str, hosts: &[String]) {
        self.learn(step, |results| {
            let new: Vec<String> = hosts.iter().filter(|host| !results.hosts.contains(host)).cloned().collect();
            results.hosts.extend(new);
        });
    }

    /// Sets the current items; `None` outside a `for_each`.
    pub fn each(&mut self, items: Option<CurrentItems>) {
        self.items = items;
    }

    pub fn items(&self) -> Option<&CurrentItems> {
        self.items.as_ref()
    }

    /// The index of the current items.
    pub fn index(&self) -> Option<u32> {
        self.items.as_ref().map(|items| items.index)
    }

    pub(super) fn item(&self, host: Option<&str>) -> Option<Value> {
        self.items.as_ref().and_then(|items| items.read(host))
    }

    /// Archives the results of a finished item. They are unreadable until [`RunScope::end_items`].
    pub fn end_item(&self, step: &str, path_of_loop: &str, index: u32) {
        self.learn(step, |results| {
            let item = results.rounds.entry((path_of_loop.to_owned(), index)).or_default();
            item.hosts.clone_from(&results.hosts);
            item.outputs.extend(results.outputs.clone());
            item.outcomes.extend(results.outcomes.clone());
            item.lost.clone_from(&results.lost);
            for (host, values) in std::mem::take(&mut results.outputs) {
                let lists = results.past.outputs.entry(host).or_default();
                values.into_iter().for_each(|(name, value)| put(lists.entry(name).or_default(), index, value));
            }
            for (host, outcome) in std::mem::take(&mut results.outcomes) {
                put(results.past.outcomes.entry(host).or_default(), index, outcome);
            }
        });
    }

    /// Turns a step's outputs and outcomes into lists after its last item, padded with nulls.
    pub fn end_items(&self, step: &str) {
        let lists = |values: IndexMap<String, Vec<Value>>| {
            values.into_iter().map(|(name, list)| (name, Value::from(list))).collect()
        };
        self.learn(step, |results| {
            let Past { outputs, outcomes } = std::mem::take(&mut results.past);
            results.outputs = outputs.into_iter().map(|(host, values)| (host, lists(values))).collect();
            results.outcomes = outcomes.into_iter().map(|(host, list)| (host, Value::from(list))).collect();
        });
    }

    /// Records an output of a step on a host (`""` for no host).
    pub fn output(&self, step: &str, host: &str, name: &str, value: &Value) {
        self.learn(step, |results| {
            results.outputs.entry(host.to_owned()).or_default().insert(name.to_owned(), value.clone());
        });
    }

    /// Records whether the query for an output got no answer on a host.
    pub fn set_unanswered(&self, step: &str, host: &str, name: &str, unanswered: bool) {
        let key = (host.to_owned(), name.to_owned());
        self.learn(
            step,
            |all| if unanswered { all.unanswered.insert(key.clone()) } else { all.unanswered.remove(&key) },
        );
    }

    /// Whether the query for an output got no answer on a host.
    pub fn is_unanswered(&self, step: &str, host: &str, name: &str) -> bool {
        let key = (host.to_owned(), name.to_owned());
        self.results(&self.lock(), step, Some(host)).is_some_and(|results| results.unanswered.contains(&key))
    }

    /// Marks a step's outputs on a host as unknown.
    pub fn forget(&self, step: &str, host: &str) {
        self.learn(step, |results| results.forgotten.insert(host.to_owned()));
    }

    /// Records that a step has no outputs on a host. Reading them gives an unknown value with the reason `why`.
    pub fn lose(&self, step: &str, host: &str, why: &str) {
        self.learn(step, |results| {
            results.lost.entry(host.to_owned()).or_insert_with(|| why.into());
        });
    }

    /// Takes back [`RunScope::lose`]. The host's outputs are then null, and never those of another host.
    pub fn regain(&self, step: &str, host: &str) {
        self.learn(step, |results| {
            if results.lost.remove(host).is_some() {
                results.outputs.entry(host.to_owned()).or_default();
            }
        });
    }

    pub fn failed(&self, step: &str, host: &str, why: &str) {
        self.outcome(step, host, "failed");
        self.lose(step, host, why);
    }

    /// Records the outcome of a step on a host.
    pub fn outcome(&self, step: &str, host: &str, outcome: &'static str) {
        self.learn(step, |results| {
            results.outcomes.insert(host.to_owned(), Value::str(outcome));
            if outcome != "failed" {
                results.lost.remove(host);
            }
        });
    }

    /// Resolves a selector with the current picks.
    pub fn resolve(&self, selector: &Selector) -> Result<Vec<String>, Diagnostic> {
        Ok(selector.resolve(self)?.iter().map(ToString::to_string).collect())
    }

    /// Resolves the `hosts` of a step, within the limit.
    pub fn subjects(&self, selector: &Selector) -> Result<Vec<String>, Diagnostic> {
        let mut hosts = self.resolve(selector)?;
        hosts.retain(|host| self.plan.limit.admits(host));
        Ok(hosts)
    }

    /// An unknown value, if the step's results would come from a host outside the limit.
    fn left_out(&self, step: &str, reader: Option<&str>) -> Option<Value> {
        if self.plan.limit.is_none() {
            return None;
        }
        let hosts = self.resolve(self.book().step(step)?.hosts.as_ref()?).ok()?;
        let own = reader.filter(|reader| hosts.iter().any(|host| host == reader));
        let mut read = hosts.iter().filter(|host| own.is_none_or(|own| own == *host));
        read.find(|host| !self.plan.limit.admits(host)).map(|host| Value::unasked(format!("--limit leaves out {host}")))
    }

    /// The hosts of a static or picked target.
    pub(super) fn target(&self, name: &str) -> Option<Result<Vec<HostName>, NotPicked>> {
        if self.is_awaited(name) && self.plan.targets.contains_key(name) {
            return Some(Err(NotPicked { step: super::params::until(name) }));
        }
        let picked = self.lock().picks.get(&self.qualified(name)).cloned();
        if let Some(hosts) = picked.or_else(|| self.static_targets().get(name).cloned()) {
            return Some(Ok(hosts));
        }
        let book = self.book();
        let is_target = |param: &Param| param.limits.kind.value.is_target();
        let is_inside = !self.part.is_empty() || self.given.is_some();
        if is_inside && (book.targets.contains_key(name) || book.params.get(name).is_some_and(is_target)) {
            // it depends on a pick outside the part
            return Some(Err(NotPicked { step: self.part.clone() }));
        }
        Some(Err(NotPicked { step: self.pickers.get(&self.part)?.get(name)?.clone() }))
    }

    pub(super) fn is_offline(&self) -> bool {
        self.offline
    }

    /// Whether a step has run on one other host, though it was meant for this one too. Then its results are not shared.
    fn has_missed(&self, step: &str, host: Option<&str>) -> bool {
        let Some(host) = host else { return false };
        let is_of_other = |results: &RunResults| matches!(results.hosts.as_slice(), [one] if one != host);
        if !self.results(&self.lock(), step, Some(host)).is_some_and(is_of_other) {
            return false;
        }
        let selector = self.book().step(step).and_then(|step| step.hosts.as_ref());
        selector.is_some_and(|hosts| self.resolve(hosts).is_ok_and(|hosts| hosts.iter().any(|one| one == host)))
    }

    /// Reads an output as seen by a host, or all outputs if `name` is `None`.
    pub(super) fn read_output(&self, step: &str, host: Option<&str>, name: Option<&str>) -> Value {
        if let Some(unknown) = self.left_out(step, host) {
            return unknown;
        }
        let is_own = self.has_missed(step, host);
        let known = self.lock();
        let Some(results) = self.results(&known, step, host) else { return self.nothing(&known, step) };
        let place = match host {
            Some(host) if is_own || results.outputs.contains_key(host) || results.lost.contains_key(host) => host,
            // any host can read the outputs of a step that ran on a single host
            _ => match results.hosts.as_slice() {
                [] => "",
                [one] => one,
                _ => host.unwrap_or_default(),
            },
        };
        let outputs = results.outputs.get(place);
        if results.forgotten.contains(place) {
            // a dry run knows some of them
            let known = name.and_then(|name| outputs?.get(name));
            return known.cloned().unwrap_or_else(|| Value::unknown(step));
        }
        if let Some(why) = results.lost.get(place) {
            return Value::unasked(&**why);
        }
        let Some(outputs) = outputs else { return self.nothing(&known, step) };
        let value = match name {
            Some(name) => outputs.get(name).cloned().unwrap_or(Value::Null),
            None => Value::map(outputs.clone()),
        };
        match &self.former_id {
            Some(former) => with_id(&value, former, &self.run.id),
            None => value,
        }
    }

    /// The outputs that a step has here, each with its host and name.
    pub fn outputs_by_host(&self, step: &str) -> HashMap<(String, String), Value> {
        let known = self.lock();
        let all = self.results(&known, step, None).into_iter().flat_map(|results| &results.outputs);
        all.flat_map(|(host, values)| values.iter().map(|(name, value)| ((host.clone(), name.clone()), value.clone())))
            .collect()
    }

    /// Forgets all picks and results, in each scope of the run.
    pub fn clear(&self) {
        *self.lock() = Known::default();
    }

    /// All outputs of a step without hosts.
    pub fn outputs(&self, step: &str) -> Value {
        self.read_output(step, None, None)
    }

    /// Reads an outcome as seen by a host.
    pub(super) fn read_outcome(&self, step: &str, host: Option<&str>) -> Value {
        if let Some(unknown) = self.left_out(step, host) {
            return unknown;
        }
        let is_own = self.has_missed(step, host);
        let known = self.lock();
        let Some(results) = self.results(&known, step, host) else { return self.nothing(&known, step) };
        let place = match (host, results.hosts.as_slice()) {
            (Some(host), _) if is_own || results.outcomes.contains_key(host) => host,
            (_, [one]) => one,
            (_, []) => "",
            (host, _) => host.unwrap_or_default(),
        };
        results.outcomes.get(place).cloned().unwrap_or_else(|| self.nothing(&known, step))
    }

    fn nothing(&self, known: &Known, step: &str) -> Value {
        if self.offline && !known.over.contains(&self.qualified(step)) { Value::unknown(step) } else { Value::Null }
    }
}

impl SelectorNames for RunScope {
    fn look_up(&self, name: &str) -> Vec<NameMeaning> {
        // a target hides a group or host of its name, also before it is picked
        match self.target(name) {
            Some(hosts) => hosts.map(|hosts| NameMeaning { kind: "target", hosts }).into_iter().collect(),
            None => self.plan.inventory.look_up(name),
        }
    }

    fn known(&self) -> Vec<String> {
        let picked: Vec<String> = self.lock().picks.keys().cloned().collect();
        let targets = self.static_targets().keys().cloned().chain(picked);
        targets.chain(self.plan.inventory.known()).collect()
    }

    fn all_hosts(&self) -> Vec<HostName> {
        self.plan.inventory.all_hosts()
    }
}
