//! Loads the whole view of a run from a journal: its events, its output, and the params and hosts of its plan.
//!
//! Invariant: downloads are stored unredacted, so they are never read here.

use indexmap::IndexMap;
use serde::Deserialize;
use serde_json::{Value, json};

use super::escape::without_colours;
use super::run::RunReport;
use super::run_view::{shown, status};
use super::steps::urgency;
use refloat_base::ids::RunId;
use refloat_base::secret::Redactor;
use refloat_event::{Event, OutputStream, RunState, UnitOutput};
use refloat_journal::{ChainHead, HistoryDamage, Journal, JournalError, RunHistory, RunStatus};
use refloat_view::{InventoryHost, NamedText, OutputView, RunView};

/// The most bytes that are shown of one output.
const ONE_OUTPUT: usize = 32 << 10;

/// The most bytes of all outputs together, so that the report fits into a mail.
const ALL_OUTPUT: usize = 4 << 20;

/// The whole view of a run, ended or not. Of a damaged run, the part before the damage, with a warning.
pub async fn load_view(journal: &Journal, run: &RunId) -> Result<RunView, JournalError> {
    RecordedRun::read(journal, run).await?.view(journal).await
}

/// The events of a run, as far as they are intact.
pub struct RecordedRun {
    events: Vec<Event>,
    state: RunState,
    status: RunStatus,
    head: ChainHead,
    /// The first damage.
    pub damage: Option<HistoryDamage>,
}

impl RecordedRun {
    /// Reads and folds them.
    pub async fn read(journal: &Journal, run: &RunId) -> Result<Self, JournalError> {
        // asked first: a run that ends in between was not cut off
        let alive = journal.alive(run).await?;
        let RunHistory { events, state, head, damage, .. } = journal.history(run).await?;
        match (state, damage) {
            (Some(state), damage) => {
                let status = if alive { RunStatus::Alive } else { status(&state) };
                Ok(Self { events, state, status, head, damage })
            }
            (None, Some(damage)) => Err(JournalError::Damaged { run: run.clone(), damage }),
            (None, None) => Err(JournalError::NoSuchRun { wanted: run.to_string() }),
        }
    }

    /// The report from the events alone.
    pub fn report(&self) -> RunReport<'_> {
        RunReport { events: &self.events, state: &self.state, status: self.status, head: Some(self.head) }
    }

    /// The view, with the stored output, params and hosts.
    pub async fn view(&self, journal: &Journal) -> Result<RunView, JournalError> {
        let header = self.state.header();
        let (mut view, mut printed) = self.report().view_and_outputs();
        if let Some(damage) = &self.damage {
            view.warnings
                .push(format!("the history is corrupt; this report covers only the part before that: {damage}"));
        }
        // failures get their room first
        printed.sort_by_key(|one| urgency(view.steps[one.step].results[one.result].mark));
        let mut room = ALL_OUTPUT;
        for one in printed {
            for output in one.outputs {
                let output = read_output(journal, &header.run, output, room > 0).await?;
                room = room.saturating_sub(output.text.len());
                view.steps[one.step].results[one.result].outputs.push(output);
            }
        }
        let plan = journal.blob(&header.run, &header.stored).await?;
        match plan.and_then(|plan| serde_json::from_slice::<Inputs>(&plan).ok()) {
            Some(inputs) => inputs.add_to(&mut view),
            None => view.warnings.push("the stored plan cannot be read; params and inventory are missing".to_owned()),
        }
        for (name, (hosts, _)) in self.state.targets() {
            view.params.push(NamedText::new(name, format!("{} (picked)", listed(hosts))));
        }
        Ok(view)
    }
}

async fn read_output(
    journal: &Journal,
    run: &RunId,
    output: &UnitOutput,
    fits: bool,
) -> Result<OutputView, JournalError> {
    let UnitOutput { blob, omitted, .. } = output;
    let tail = output.tail.to_string();
    let bytes = blob.len + omitted;
    if blob.file != "output" {
        return Ok(OutputView { stream: "download", bytes, text: tail, note: None });
    }
    let (text, note) = if !fits {
        (String::new(), Some("left out: the report is at its size limit"))
    } else if tail.len() as u64 == bytes {
        (tail, None)
    } else if let Some(kept) = journal.blob(run, blob).await?.filter(|kept| !kept.is_empty()) {
        let text = String::from_utf8_lossy(&kept);
        (both_ends(&text), (*omitted > 0 || text.len() > ONE_OUTPUT).then_some("the middle is left out"))
    } else {
        (tail, Some("only the end: the stored output is missing or corrupt"))
    };
    let stream = match output.stream {
        OutputStream::Stdout => "stdout",
        OutputStream::Stderr => "stderr",
    };
    Ok(OutputView { stream, bytes, text: without_colours(&text), note })
}

fn both_ends(text: &str) -> String {
    if text.len() <= ONE_OUTPUT {
        return text.to_owned();
    }
    let head = text.floor_char_boundary(ONE_OUTPUT / 2);
    let tail = text.ceil_char_boundary(text.len() - ONE_OUTPUT / 2);
    format!("{}\n[…]\n{}", &text[..head], &text[tail..])
}

/// The part of a stored plan that a report shows. Connection settings are not among it: a command may hold a token.
#[derive(Deserialize)]
struct Inputs {
    params: IndexMap<String, Value>,
    targets: IndexMap<String, Vec<String>>,
    inventory: String,
    hosts: IndexMap<String, Host>,
    #[serde(default)]
    shared: Vec<Value>,
}

#[derive(Deserialize)]
struct Host {
    address: String,
    user: Option<String>,
    port: Option<u16>,
    groups: Vec<String>,
    vars: IndexMap<String, Value>,
    /// Positions in the plan's `shared`.
    #[serde(default)]
    shared: IndexMap<String, usize>,
    #[serde(default)]
    only_named: bool,
}

impl Inputs {
    fn add_to(self, view: &mut RunView) {
        view.facts.push(NamedText::new("inventory", self.inventory));
        view.params = values(&self.params);
        view.params.extend(self.targets.iter().map(|(name, hosts)| NamedText::new(name, listed(hosts))));
        // a shared value is written out for the first host that has it
        let mut first: Vec<Option<String>> = vec![None; self.shared.len()];
        for (name, host) in self.hosts.into_iter().filter(|(_, host)| !host.only_named) {
            let user = host.user.map(|user| user + "@").unwrap_or_default();
            let port = host.port.map(|port| format!(" port {port}")).unwrap_or_default();
            let address = format!("{user}{}{port}", host.address);
            let mut vars = values(&host.vars);
            for (var, at) in host.shared.iter().filter(|(_, at)| **at < self.shared.len()) {
                vars.push(NamedText::new(var, first[*at].clone().unwrap_or_else(|| shown(&self.shared[*at]))));
                first[*at].get_or_insert_with(|| format!("(as {var} of {name})"));
            }
            view.inventory.push(InventoryHost { name, address, groups: host.groups, vars });
        }
    }
}

fn listed(hosts: &[String]) -> String {
    if hosts.is_empty() { "no hosts".to_owned() } else { hosts.join(", ") }
}

/// A plan has only the name of a secret.
fn values(values: &IndexMap<String, Value>) -> Vec<NamedText> {
    let words =
        |name, value: &Value| if *value == json!({ "secret": name }) { "[secret]".to_owned() } else { shown(value) };
    // a stored plan has the passwords of URLs, since it must run again
    let masked = |text: String| Redactor::default().redact(text).to_string();
    values.iter().map(|(name, value)| NamedText::new(name, masked(words(name, value)))).collect()
}
