//! Lists the open duties that a diagnosis shows.

use std::path::PathBuf;

use serde::Deserialize;

use super::diagnosis::Diagnosis;
use super::failed::is_same;
use refloat_base::health::Health;
use refloat_base::secret::Redacted;
use refloat_base::task::join_all;
use refloat_exec as exec;
use refloat_inventory::Inventory;
use refloat_journal::RunSummary;
use refloat_template::Value;
use refloat_transport::destination::SshDestination;
use refloat_view::{CauseView, CommandLine, DutyView, SurveyFindings};

/// The most hosts that are looked up in the SSH settings, each with a process of its own.
const BY_SSH: usize = 32;

/// The duties that are owed to the hosts of an inventory, without those of drills.
pub async fn duties(runs: &[RunSummary], inventory: &Inventory, paths: &[PathBuf]) -> Vec<DutyView> {
    let mut all = Vec::new();
    // a run may have known a host by its address
    let has_others =
        runs.iter().flat_map(|run| run.state.owed_duties()).any(|duty| inventory.host(&duty.host).is_none());
    let hosts: Vec<_> = if has_others { inventory.hosts().collect() } else { Vec::new() };
    let known = hosts.into_iter().enumerate().map(|(n, host)| async move {
        let address = exec::address(&host.name, Some(host));
        let by_ssh = if n < BY_SSH { SshDestination::of(&address).await.host } else { None };
        (host, [host.names(), Vec::from_iter(by_ssh)].concat())
    });
    let known = join_all(known).await;
    let now =
        |name: &String| inventory.host(name).or(known.iter().find(|entry| entry.1.contains(name)).map(|entry| entry.0));
    for summary in runs.iter().filter(|run| !run.state.header().drill) {
        let run = summary.run().to_string();
        let mut command = CommandLine::default().with(&["refloat", "duty", &run]);
        // its hosts may have moved since
        if has_inventory(summary, paths) {
            for path in paths {
                command = command.with(&["-i", &path.display().to_string()]);
            }
        }
        let open = summary.state.owed_duties().filter_map(|duty| Some((duty, now(&duty.host)?)));
        all.extend(open.map(|(duty, now)| DutyView {
            server: now.name.to_string(),
            run: run.clone(),
            host: duty.host.clone(),
            step: duty.step.clone(),
            command: command.clone(),
        }));
    }
    all
}

/// The state of the servers that the last forced quorum has given up.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Fences {
    run: Option<String>,
    due: Vec<String>,
    done: Vec<String>,
    keep_away: Option<String>,
}

impl Fences {
    pub(super) fn of(outputs: &Value) -> Self {
        serde_json::from_value(outputs.to_json()["fences"].take()).unwrap_or_default()
    }

    fn is_about(&self, duty: &DutyView) -> bool {
        is_fence(duty) && self.run.as_ref() == Some(&duty.run)
    }
}

fn is_fence(duty: &DutyView) -> bool {
    duty.step.split('/').any(|id| matches!(id, "fence" | "fence-later"))
}

impl Diagnosis {
    /// The sentences on how to keep the silent servers away that recoveries have given up.
    pub fn keep_away(&self) -> impl Iterator<Item = &str> {
        self.fences.iter().filter_map(|fences| fences.keep_away.as_deref())
    }

    /// Takes the fences that another run has carried out from among the duties, and returns them.
    pub fn take_done(&self, duties: &mut Vec<DutyView>) -> Vec<DutyView> {
        let is_done = |duty: &mut DutyView| {
            self.fences.iter().any(|fences| fences.is_about(duty) && fences.done.contains(&duty.server))
        };
        duties.extract_if(.., is_done).collect()
    }

    /// Takes back the proposal to fence servers for which the journal has that duty.
    pub fn leave_to(&mut self, duties: &[DutyView]) {
        let is_owed = |fences: &Fences| {
            fences.due.iter().all(|host| duties.iter().any(|duty| fences.is_about(duty) && duty.server == *host))
        };
        self.fits.retain(|fit| {
            !(fit.recovery.book.name.value.ends_with("/fence-returned") && is_owed(&self.fences[fit.survey]))
        });
    }
}

/// Adds a cause for the voters that a recovery has given up and has not fenced yet. A fence is a duty of a step `fence`.
pub fn name_open_fences(found: &mut SurveyFindings, duties: &[DutyView]) {
    let voters = found.hosts.iter().filter(|row| row.get("voter").is_some_and(|voter| voter == true));
    let names = voters.filter_map(|row| row.values().next()?.as_str());
    let open: Vec<&str> =
        names.filter(|name| duties.iter().any(|duty| is_fence(duty) && duty.server == *name)).collect();
    // without a leader, nobody has got a vote again
    let is_named = found.causes.iter().any(|cause| cause.code == "open_fence");
    if open.is_empty() || is_named || !matches!(found.state, Health::Healthy | Health::Degraded) {
        return;
    }
    let message = format!(
        "A recovery has given up {}, but never fenced the old data, which may be in use again. Finish the pending \
         fence; it leaves a server with a new ID alone. If it refuses because the old servers have taken over, check \
         that the writes since the recovery are there. Then add `HOST --close --reason TEXT` to its command.",
        open.join(", ")
    );
    found.causes.push(CauseView { code: "open_fence".to_owned(), message });
    found.state = Health::Degraded;
}

/// Whether a run was planned from these sources of an inventory.
pub fn has_inventory(run: &RunSummary, paths: &[PathBuf]) -> bool {
    let own = run.state.header().origin.iter().flat_map(|origin| &origin.inventory);
    is_same(own.map(Redacted::as_str), paths)
}
