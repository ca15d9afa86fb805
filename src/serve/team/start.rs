//! Plans, and the start of checks, drills and runs.

use std::time::Duration;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use tokio::sync::Semaphore;

use super::acts::AuditEntry;
use crate::app::App;
use crate::caller::{AccessRole, AccessScope, Caller};
use crate::folder;
use crate::jobs::{Job, JobWork};
use crate::offer::restriction;
use crate::problem::HttpProblem;
use refloat_base::process;
use refloat_view::PlanView;

const PLAN_TIMEOUT: Duration = Duration::from_mins(1);

/// Limits the number of plans made at once.
static PLANNERS: Semaphore = Semaphore::const_new(4);

/// A runbook, its hosts and its params.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RunSubject {
    pub runbook: String,
    /// May be left out if the server has only one.
    pub inventory: Option<String>,
    /// Values of their types, or strings as `-p` takes them; no secrets.
    #[serde(default, deserialize_with = "as_typed")]
    #[schemars(with = "IndexMap<String, ParamValue>")]
    pub params: IndexMap<String, String>,
}

/// A run to start.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StartRequest {
    pub subject: RunSubject,
    /// The digest of the plan that was read.
    pub plan: String,
    pub reason: Option<String>,
}

/// Runbooks to check.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCheck {
    /// By default all that the caller may check.
    #[serde(default)]
    pub runbooks: Vec<String>,
    /// May be left out if the server has only one.
    pub inventory: Option<String>,
    /// Values of their types, or strings as `-p` takes them; no secrets.
    #[serde(default, deserialize_with = "as_typed")]
    #[schemars(with = "IndexMap<String, ParamValue>")]
    pub params: IndexMap<String, String>,
}

refloat_text::schema::forms! {
    /// The value of a param.
    ParamValue, "ParamValue" => |_| schemars::json_schema!({
        "type": ["string", "number", "boolean", "array", "object", "null"],
    });
}

/// Params as `-p` takes them. Null sets none.
fn as_typed<'de, D: Deserializer<'de>>(params: D) -> Result<IndexMap<String, String>, D::Error> {
    let typed = |(name, value)| match value {
        Value::Null => None,
        Value::String(text) => Some((name, text)),
        other => Some((name, other.to_string())),
    };
    Ok(IndexMap::<String, Value>::deserialize(params)?.into_iter().filter_map(typed).collect())
}

impl App {
    /// Runs `refloat plan`, so the plan is the same as at a terminal.
    pub async fn plan(&self, caller: &Caller, subject: &RunSubject) -> Result<PlanView, HttpProblem> {
        caller.require(AccessRole::Run, &self.asked(&subject.runbook, subject.inventory.as_deref()))?;
        let file = self.folder.runbook(&subject.runbook).await?.file;
        let (_, sources) = self.folder.inventory(subject.inventory.as_deref())?;
        self.check_params(caller, std::slice::from_ref(&subject.runbook), &subject.params).await?;
        let mut command = process::piped(process::THIS_PROGRAM);
        command.env("REFLOAT_SERVED_FOR", &caller.name);
        command.args(["plan", "--output=json"]).args(sources.iter().map(|source| format!("--inventory={source}")));
        command.args(subject.params.iter().map(|(name, value)| format!("--param={name}={value}"))).arg("--").arg(file);
        let _turn = PLANNERS.acquire().await;
        let output = tokio::time::timeout(PLAN_TIMEOUT, command.output()).await.unwrap_or_else(|late| Err(late.into()));
        let output = output.map_err(|error| HttpProblem::unavailable(format!("cannot make the plan: {error}")))?;
        serde_json::from_slice(&output.stdout).map_err(|_| HttpProblem::invalid(errors(&output.stdout)))
    }

    /// Queues a run. Its questions are answered with [`Self::answer`].
    pub async fn start(&self, caller: &Caller, new: StartRequest) -> Result<Job, HttpProblem> {
        let StartRequest { subject, plan, reason } = new;
        let act = AuditEntry::new(&caller.name, "run", std::slice::from_ref(&subject.runbook));
        let act = self.naming(act, subject.inventory.as_deref());
        let work = async {
            caller.require(AccessRole::Run, &self.asked(&subject.runbook, subject.inventory.as_deref()))?;
            let entry = self.folder.runbook(&subject.runbook).await?;
            let inventory = self.folder.inventory(subject.inventory.as_deref())?.0;
            restriction::require_none(&entry, &inventory, &self.settings.current(), &self.folder)?;
            if self.plan(caller, &subject).await?.plan != plan {
                return Err(HttpProblem::conflict("the plan has changed since it was shown; review it again"));
            }
            let reason = check_reason(reason)?;
            let RunSubject { runbook, params, .. } = subject;
            self.jobs.submit(JobWork::Run { runbook, inventory, params, plan, reason }, &caller.name).await
        };
        act.perform(&self.journal, work).await
    }

    pub async fn check(&self, caller: &Caller, new: NewCheck) -> Result<Job, HttpProblem> {
        let NewCheck { mut runbooks, inventory, params } = new;
        let scope = |runbook: &str| self.asked(runbook, inventory.as_deref());
        let all = self.folder.runbooks().await?;
        if runbooks.is_empty() {
            let on = self.folder.inventory(inventory.as_deref()).unwrap_or_default().0;
            let all: Vec<_> = all.iter().filter(|entry| self.folder.is_for(entry, &on)).collect();
            // a caller who may check nothing is refused below
            let role = if all.iter().any(|entry| caller.may(AccessRole::Check, &scope(&entry.name))) {
                AccessRole::Check
            } else {
                AccessRole::View
            };
            runbooks.extend(all.iter().map(|entry| entry.name.clone()).filter(|name| caller.may(role, &scope(name))));
        }
        runbooks.sort();
        runbooks.dedup();
        // an act has no more names than there are runbooks, whatever a request sends
        let most = runbooks.len().min(all.len());
        let act = self.naming(AuditEntry::new(&caller.name, "check", &runbooks[..most]), inventory.as_deref());
        let work = async {
            runbooks.first().ok_or_else(|| HttpProblem::not_found("there is no runbook that you may check"))?;
            for name in &runbooks {
                caller.require(AccessRole::Check, &scope(name))?;
                folder::named(&all, name)?;
            }
            // a param can decide what a probe runs on a host
            if !params.is_empty() {
                runbooks.iter().try_for_each(|name| caller.require(AccessRole::Run, &scope(name)))?;
            }
            self.check_params(caller, &runbooks, &params).await?;
            let inventory = self.folder.inventory(inventory.as_deref())?.0;
            self.jobs.submit(JobWork::Check { runbooks, inventory, params }, &caller.name).await
        };
        act.perform(&self.journal, work).await
    }

    pub async fn drill(&self, caller: &Caller, runbook: &str) -> Result<Job, HttpProblem> {
        let work = async {
            caller.require(AccessRole::Check, &AccessScope::anywhere(runbook))?;
            self.jobs.submit(JobWork::Drill { runbook: self.folder.runbook(runbook).await?.name }, &caller.name).await
        };
        AuditEntry::new(&caller.name, "drill", &[runbook.to_owned()]).perform(&self.journal, work).await
    }

    pub async fn job(&self, caller: &Caller, id: &str) -> Result<Job, HttpProblem> {
        let job = self.jobs.get(id).await?.ok_or_else(|| HttpProblem::not_found(format!("no job `{id}`")))?;
        self.job_scopes(&job).await?.iter().try_for_each(|scope| caller.require(AccessRole::View, scope))?;
        Ok(job)
    }

    /// The jobs that wait or run, oldest first.
    pub async fn open_jobs(&self, caller: &Caller) -> Result<Vec<Job>, HttpProblem> {
        let mut visible = Vec::new();
        for job in self.jobs.open().await? {
            if self.job_scopes(&job).await?.iter().all(|scope| caller.may(AccessRole::View, scope)) {
                visible.push(job);
            }
        }
        Ok(visible)
    }

    /// The scope of a request. If it names no inventory of the server, it fails later with the names to choose from.
    fn asked(&self, runbook: &str, inventory: Option<&str>) -> AccessScope {
        self.folder
            .inventory(inventory)
            .map_or_else(|_| AccessScope::anywhere(runbook), |(name, _)| AccessScope::on(runbook, &name))
    }

    fn naming(&self, act: AuditEntry, inventory: Option<&str>) -> AuditEntry {
        match self.folder.inventory(inventory) {
            Ok((name, _)) => act.on(&name),
            Err(_) => act,
        }
    }

    /// Refuses params that no runbook declares, and secrets: a job is stored, and its command line can be seen.
    async fn check_params(
        &self,
        caller: &Caller,
        runbooks: &[String],
        params: &IndexMap<String, String>,
    ) -> Result<(), HttpProblem> {
        if params.is_empty() {
            return Ok(());
        }
        let mut fields = Vec::new();
        for name in runbooks {
            fields.extend(self.runbook(caller, name).await?.params);
        }
        for (name, value) in params {
            match fields.iter().filter(|field| field.name == *name).map(|field| field.secret).max() {
                None => return Err(HttpProblem::invalid(format!("no param `{name}`"))),
                Some(true) => {
                    let how = "give it `env` or `from` in the runbook, so that the server reads it";
                    return Err(HttpProblem::invalid(format!("`{name}` is a secret and cannot be sent; {how}")));
                }
                Some(false) => check_text(name, value)?,
            }
        }
        Ok(())
    }
}

/// Refuses a text that no command line can hold.
pub(super) fn check_text(name: &str, text: &str) -> Result<(), HttpProblem> {
    const LONGEST: usize = 10_000;
    if text.contains('\0') || text.chars().count() > LONGEST {
        return Err(HttpProblem::invalid(format!("{name}: expected at most {LONGEST} characters, and no NUL")));
    }
    Ok(())
}

/// A blank reason is none.
pub(super) fn check_reason(reason: Option<String>) -> Result<Option<String>, HttpProblem> {
    let reason = reason.filter(|reason| !reason.trim().is_empty());
    reason.iter().try_for_each(|reason| check_text("the reason", reason))?;
    Ok(reason)
}

/// The errors that `refloat plan` printed as JSON, without the lines of files that they point to.
fn errors(printed: &[u8]) -> String {
    let document: Value = serde_json::from_slice(printed).unwrap_or_default();
    let errors = document["diagnostics"]["diagnostics"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|one| one["severity"] == "error");
    let line = |one: &Value| {
        let words = ["message", "help"].iter().filter_map(|key| one[key].as_str()).collect::<Vec<_>>().join("; ");
        match one["place"]["file"].as_str().and_then(|file| file.strip_prefix("-p ")) {
            Some(param) => format!("{param}: {words}"),
            None => words,
        }
    };
    let lines: Vec<String> = errors.map(line).collect();
    if lines.is_empty() {
        "cannot make the plan; for details, run `refloat plan` on the server".to_owned()
    } else {
        lines.join("\n")
    }
}
