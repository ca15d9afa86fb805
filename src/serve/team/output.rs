//! Reads the output, log and downloads of a run.

use std::time::Duration;

use futures_util::{Stream, StreamExt as _, stream};

use super::acts::AuditEntry;
use crate::app::App;
use crate::caller::{AccessRole, Caller};
use crate::problem::HttpProblem;
use refloat_base::ids::RunId;
use refloat_journal::{JournalError, ListedRun, RunRequestAnswer, RunRequestKind, RunRequestResult};
use refloat_report::{LogEntry, LogFilter, RecordedRun};
use refloat_view::{DownloadView, LiveOutput};

/// Pages wait for this, and they ask again soon.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

impl App {
    /// The last lines of the steps that are running.
    pub async fn output(&self, caller: &Caller, id: &str) -> Result<Vec<LiveOutput>, HttpProblem> {
        self.output_of(&self.run(caller, id).await?).await
    }

    /// The live output of a run that the caller may see. It is not stored, so the run's process is asked, wherever it is.
    pub(crate) async fn output_of(&self, run: &ListedRun) -> Result<Vec<LiveOutput>, HttpProblem> {
        if run.state != ListedRun::RUNNING || run.kind() != "run" {
            return Ok(Vec::new());
        }
        match self.journal.ask(&run.run, "refloat serve", &RunRequestKind::Output, ANSWER_TIMEOUT).await? {
            RunRequestResult::Answered(RunRequestAnswer::Accepted(json)) => {
                serde_json::from_str(&json).map_err(|error| {
                    HttpProblem::unavailable(format!("cannot read the answer of run {}: {error}", run.run))
                })
            }
            // it has just ended, or is of an earlier version
            RunRequestResult::Answered(RunRequestAnswer::Refused(_)) | RunRequestResult::Gone => Ok(Vec::new()),
            RunRequestResult::Silent => Err(HttpProblem::unavailable("the process of this run does not answer")),
        }
    }

    /// The log of a run as text. Output is read piece by piece, since all of it may not fit into memory.
    pub async fn log(
        &self,
        caller: &Caller,
        id: &str,
        filter: &LogFilter,
    ) -> Result<(RunId, impl Stream<Item = Result<String, JournalError>> + Send + use<>), HttpProblem> {
        let found = self.run(caller, id).await?;
        let running = self.output_of(&found).await.unwrap_or_default();
        let mut entries = RecordedRun::read(&self.journal, &found.run).await?.report().log(filter);
        entries.extend(running.into_iter().filter_map(|output| LogEntry::live(output, filter)));
        if entries.is_empty() {
            return Err(HttpProblem::not_found("this run has no output of that step or host"));
        }
        let journal = self.journal.clone();
        let run = found.run.clone();
        let text = stream::iter(entries).then(move |entry| entry.read(journal.clone(), run.clone()));
        Ok((found.run, text))
    }

    /// The files that the steps of a run have fetched.
    pub async fn downloads(&self, caller: &Caller, id: &str) -> Result<Vec<DownloadView>, HttpProblem> {
        let run = self.run(caller, id).await?.run;
        Ok(RecordedRun::read(&self.journal, &run)
            .await?
            .report()
            .downloads()
            .into_iter()
            .map(|(view, _)| view)
            .collect())
    }

    /// Returns a fetched file. Its secrets are not masked, so this needs the role `run` and records an act.
    pub async fn download(
        &self,
        caller: &Caller,
        id: &str,
        number: &str,
    ) -> Result<(DownloadView, Vec<u8>), HttpProblem> {
        let found = self.run(caller, id).await?;
        let run = &found.run;
        let scope = self.scope(&found);
        let work = async {
            caller.require(AccessRole::Run, &scope)?;
            let all = RecordedRun::read(&self.journal, run).await?.report().downloads();
            let file = all.into_iter().find(|(view, _)| view.number.to_string() == number);
            let (view, blob) =
                file.ok_or_else(|| HttpProblem::not_found(format!("this run has no download `{number}`")))?;
            let bytes = self.journal.blob(run, &blob).await?;
            Ok((
                view,
                bytes.ok_or_else(|| {
                    HttpProblem::conflict("the stored download is missing, was changed, or was not exported")
                })?,
            ))
        };
        AuditEntry::on_run(caller, "download", &scope, run).perform(&self.journal, work).await
    }

    /// The server's name for the inventory of a run; failing that, its files. None: it has no inventory.
    pub fn inventory_of(&self, run: &ListedRun) -> Option<String> {
        let files = || Some(run.inventory.join(", ")).filter(|files| !files.is_empty());
        self.folder.inventory_name(&run.inventory).or_else(files)
    }
}
