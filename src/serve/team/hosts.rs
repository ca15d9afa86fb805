//! The hosts of an inventory, for a form to pick from.

use std::time::Duration;

use serde::Deserialize;
use tokio::sync::Semaphore;

use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::problem::HttpProblem;
use refloat_base::process;

/// After this time a form is shown without the hosts: a dynamic inventory may be part of the outage.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Limits concurrent reads of inventories.
static READERS: Semaphore = Semaphore::const_new(4);

/// A host of an inventory.
#[derive(Debug, Deserialize)]
pub struct KnownHost {
    #[serde(rename = "host")]
    pub name: String,
    pub groups: Vec<String>,
}

impl App {
    /// `refloat hosts` lists them, so the server runs no inventory program itself.
    pub async fn hosts(&self, caller: &Caller, runbook: &str, inventory: &str) -> Result<Vec<KnownHost>, HttpProblem> {
        caller.require(AccessRole::Run, &AccessScope::on(runbook, inventory))?;
        let (_, sources) = self.folder.inventory(Some(inventory))?;
        let mut command = process::piped(process::THIS_PROGRAM);
        command.env("REFLOAT_SERVED_FOR", &caller.name);
        command.args(["hosts", "--output=json"]).args(sources.iter().map(|source| format!("--inventory={source}")));
        let read = async {
            let _turn = READERS.acquire().await;
            command.output().await
        };
        let output = tokio::time::timeout(TIMEOUT, read).await.unwrap_or_else(|late| Err(late.into()));
        let output = output.map_err(|error| HttpProblem::unavailable(format!("cannot list the hosts: {error}")))?;
        serde_json::from_slice(&output.stdout)
            .map_err(|_| HttpProblem::conflict("cannot list the hosts: the inventory is invalid, or does not answer"))
    }
}
