//! The audit log of a server, refused attempts included.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::problem::HttpProblem;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::ids::{self, RunId};
use refloat_journal::Journal;

/// The most characters that are kept of a text.
const LONGEST: usize = 500;

/// An entry of the audit log: an action, or an attempt at one.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AuditEntry {
    #[schemars(with = "String")]
    pub at: Timestamp,
    pub by: String,
    /// A verb, such as `log in`, `check` or `approve`.
    pub what: String,
    pub runbooks: Vec<String>,
    /// The server's name for the hosts; null if it has none.
    #[serde(default)]
    pub inventory: Option<String>,
    pub run: Option<String>,
    /// Why it was refused, or failed.
    pub error: Option<String>,
}

impl AuditEntry {
    /// An act of this moment.
    pub fn new(by: &str, what: &str, runbooks: &[String]) -> Self {
        let runbooks = runbooks.iter().map(|name| cut(name)).collect();
        Self {
            at: SystemClock::default().now().into(),
            by: cut(by),
            what: cut(what),
            runbooks,
            inventory: None,
            run: None,
            error: None,
        }
    }

    pub(super) fn on(self, inventory: &str) -> Self {
        Self { inventory: Some(cut(inventory)), ..self }
    }

    pub(super) fn on_run(by: &Caller, what: &str, scope: &AccessScope, run: &RunId) -> Self {
        let run = Some(run.to_string());
        let inventory = scope.inventory().map(str::to_owned);
        Self { inventory, run, ..Self::new(&by.name, what, std::slice::from_ref(&scope.runbook)) }
    }

    /// Records the act, then performs it. An act that cannot be recorded is not performed.
    pub async fn perform<T>(
        mut self,
        journal: &Journal,
        work: impl Future<Output = Result<T, HttpProblem>>,
    ) -> Result<T, HttpProblem> {
        let kind = kind(&self.at.strftime("%Y-%m").to_string());
        let key = format!("{:015} {}", self.at.as_millisecond(), ids::nonce());
        journal.put(&kind, &key, &serde_json::json!(self)).await?;
        let done = work.await;
        if let Err(problem) = &done {
            self.error = Some(cut(&problem.message));
            journal.put(&kind, &key, &serde_json::json!(self)).await?;
        }
        done
    }

    /// Acts without a runbook, such as logins, are visible only to callers who see all areas and inventories.
    fn is_visible_to(&self, caller: &Caller) -> bool {
        let scope = |runbook: &str| match &self.inventory {
            Some(inventory) => AccessScope::on(runbook, inventory),
            None if self.what.ends_with("drill") => AccessScope::anywhere(runbook),
            None => AccessScope::elsewhere(runbook),
        };
        let sees = |runbook: &str| caller.may(AccessRole::View, &scope(runbook));
        self.by == caller.name
            || if self.runbooks.is_empty() { sees("") } else { self.runbooks.iter().all(|name| sees(name)) }
    }
}

fn cut(text: &str) -> String {
    text.chars().take(LONGEST).collect()
}

fn kind(month: &str) -> String {
    format!("acts {month}")
}

impl App {
    /// The acts of a month in UTC, such as `2026-11`, newest first; by default of this one.
    pub async fn acts(&self, caller: &Caller, month: Option<&str>) -> Result<Vec<AuditEntry>, HttpProblem> {
        let now = Timestamp::from(SystemClock::default().now()).strftime("%Y-%m").to_string();
        let month = month.unwrap_or(&now);
        if month.len() != now.len() || format!("{month}-01").parse::<jiff::civil::Date>().is_err() {
            return Err(HttpProblem::invalid(format!("expected a month such as {now}")));
        }
        let all = self.journal.documents(&kind(month)).await?.into_iter().rev();
        let all = all.filter_map(|(_, act)| serde_json::from_value::<AuditEntry>(act).ok());
        Ok(all.filter(|act| act.is_visible_to(caller)).collect())
    }
}
