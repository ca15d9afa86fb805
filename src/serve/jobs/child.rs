//! Starts and supervises the process of a job. Its standard input is a pipe from the server; it detaches when the pipe closes.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::time::timeout;

use super::decide::End;
use super::job::{JobWork, Lane};
use super::progress::{Progress, Stage};
use super::records::Record;
use super::settings::JobSettings;
use crate::approval_rule::RequiredApprovals;
use crate::channels::Channels;
use crate::folder::ServedFolder;
use crate::offer::OfferTerms;
use crate::offer::restriction;
use crate::problem::HttpProblem;
use crate::reload::LiveSettings;
use refloat_base::ids::RunId;
use refloat_base::process;
use refloat_base::reason::{Reason, ReasonCode};
use refloat_base::task;
use refloat_notify::{NotifierHandover, ServerLinks};
use refloat_runbook::AlertLabels;
use refloat_text::Dur;
use refloat_view::{AlertFindings, AlertReport};

/// The most errors of a process that its job keeps.
const ERRORS: usize = 10;

/// The wait for the errors of a process that has ended. A program that it started may keep the pipe open.
const LAST_WORDS: Duration = Duration::from_secs(5);

/// The details of a job that its process gets in addition to the command line.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct JobAssignment {
    /// The name of the job in the journal.
    pub label: String,
    /// The ID of a new run.
    pub run: Option<RunId>,
    /// The digest that the plan of a new run must have.
    pub plan: Option<String>,
    /// The expected number of sessions of the run; any other number refuses the job.
    pub sessions: usize,
    /// Finished work, which is not repeated: checks by their run IDs, drills by their variants.
    pub finished: Vec<String>,
    /// The channels that a check notifies. It reads no settings, which may be invalid by now.
    pub channels: Option<NotifierHandover>,
    /// Whether the job is a diagnosis, which skips runbooks that do not apply.
    #[serde(default)]
    pub diagnosis: bool,
    /// The server that the messages of a check link to.
    pub server: Option<ServerLinks>,
    /// The rules of approval for a new run.
    #[serde(default)]
    pub approvers: Vec<RequiredApprovals>,
    pub errand: Option<Errand>,
}

/// A part of a check that a server needs often. It is no job, and leaves no run in the journal.
#[derive(Debug, Serialize, Deserialize)]
pub enum Errand {
    /// Prints what applies to the inventory, and touches no host.
    List(OfferTerms),
    /// Runs this survey, and stores its reading.
    Survey(String),
}

impl JobAssignment {
    /// The environment variable that holds it, as JSON.
    pub const VARIABLE: &str = "REFLOAT_JOB";
}

/// An error of a job's process: one line of JSON on its standard error.
#[derive(Debug, Serialize, Deserialize)]
pub struct ErrorLine {
    pub error: Reason<String>,
}

/// The settings that the processes of all jobs share.
pub struct JobLauncher {
    pub folder: Arc<ServedFolder>,
    /// The address that people open.
    pub url: String,
    pub settings: JobSettings,
    /// The current settings, which decide whose jobs may start.
    pub logins: Arc<LiveSettings>,
    /// The variables that lead to the journal. Other users can read a command line.
    pub variables: Vec<(&'static str, OsString)>,
    pub channels: Arc<Channels>,
}

impl JobLauncher {
    /// The command line. A value is joined to its option, and a file follows `--`, so no text becomes an option.
    pub(super) async fn arguments(&self, record: &Record, stage: &Stage) -> Result<Vec<OsString>, HttpProblem> {
        let mut options: Vec<String> = Vec::new();
        let job = &record.job;
        let label = record.job.label();
        let (verb, operands): (&str, Vec<PathBuf>) = match &job.work {
            // an undo asks again, and duties that are done stay so
            JobWork::Undo { run, reason, .. } => {
                options.extend(reason.iter().map(|reason| format!("--reason={reason}")));
                ("undo", vec![run.into()])
            }
            JobWork::Duty { run, inventory, duties, close, reason, .. } => {
                // its hosts may have moved since
                if !close {
                    options.extend(self.subject(inventory, &IndexMap::new())?);
                }
                options.extend(reason.iter().map(|reason| format!("--reason={reason}")));
                options.extend(close.then(|| "--close".to_owned()));
                ("duty", std::iter::once(run).chain(duties).map(PathBuf::from).collect())
            }
            _ if *stage == Stage::Interrupted => {
                options.push(format!("--reason=the server resumed {label} after an interruption"));
                ("resume", record.run.iter().map(|run| PathBuf::from(run.as_str())).collect())
            }
            JobWork::Resume { run, retry_failed, skip, marks, reason, .. } => {
                options.push(format!("--reason={}", reason.as_ref().unwrap_or(&label)));
                options.extend(retry_failed.then(|| "--retry-failed".to_owned()));
                options.extend(skip.iter().map(|step| format!("--skip={step}")));
                options.extend(marks.iter().map(|(key, mark)| format!("--mark={key}={}", mark.word())));
                ("resume", vec![run.into()])
            }
            JobWork::Run { runbook, inventory, params, reason, .. } => {
                options.extend(self.subject(inventory, params)?);
                options.extend(reason.iter().map(|reason| format!("--reason={reason}")));
                // the settings may have changed while the job waited
                let entry = self.folder.runbook(runbook).await?;
                restriction::require_none(&entry, inventory, &self.logins.current(), &self.folder)?;
                ("run", vec![entry.file])
            }
            JobWork::Check { runbooks, inventory, .. } | JobWork::Diagnose { runbooks, inventory, .. } => {
                let params = if let JobWork::Check { params, .. } = &job.work { params } else { &IndexMap::new() };
                options.extend(self.subject(inventory, params)?);
                let all = self.folder.runbooks().await?;
                let wanted = all.iter().filter(|entry| runbooks.contains(&entry.name));
                ("check", wanted.map(|entry| entry.file.clone()).collect())
            }
            JobWork::Drill { runbook } => {
                let none = || {
                    HttpProblem::not_found(format!(
                        "`{runbook}` has no drill: a file NAME.drill.yaml beside it, or in `tests` there"
                    ))
                };
                ("drill", vec![self.folder.runbook(runbook).await?.drill_file().ok_or_else(none)?])
            }
        };
        if operands.is_empty() {
            return Err(HttpProblem::not_found("this server no longer has these runbooks"));
        }
        Ok(self.command_line(verb, options, operands))
    }

    fn command_line(&self, verb: &str, mut options: Vec<String>, operands: Vec<PathBuf>) -> Vec<OsString> {
        if let Some(file) = self.settings.become_pass_file.as_ref()
            && verb != "drill"
        {
            options.push(format!("--become-pass-file={file}"));
        }
        let words = [verb.to_owned()].into_iter().chain(options).chain(["--".to_owned()]);
        words.map(OsString::from).chain(operands.into_iter().map(OsString::from)).collect()
    }

    fn command(&self, arguments: Vec<OsString>, by: &str, assignment: &JobAssignment) -> tokio::process::Command {
        let mut command = process::piped(process::THIS_PROGRAM);
        command.arg0("refloat").args(arguments).envs(self.variables.clone()).env("REFLOAT_SERVED_FOR", by);
        command
            .env(JobAssignment::VARIABLE, serde_json::json!(assignment).to_string())
            .env("NO_COLOR", "1")
            .kill_on_drop(false);
        command
    }

    /// Runs an errand to its end, and returns its output.
    pub(super) async fn errand(
        &self,
        errand: Errand,
        inventory: &str,
        files: Vec<PathBuf>,
        limit: Duration,
    ) -> Result<Vec<u8>, HttpProblem> {
        let label = format!("the watch of {inventory}");
        let arguments = self.command_line("check", self.subject(inventory, &IndexMap::new())?, files);
        let assignment = JobAssignment { label, errand: Some(errand), ..JobAssignment::default() };
        self.output(arguments, assignment, limit, |output| output.status.success().then_some(output.stdout)).await
    }

    /// Runs `refloat alert` for one runbook, and returns its findings.
    pub(super) async fn look(
        &self,
        runbook: &Path,
        inventory: &str,
        labels: &AlertLabels,
        limit: Duration,
    ) -> Result<AlertFindings, HttpProblem> {
        let mut options = self.subject(inventory, &IndexMap::new())?;
        options.extend(["--output=json".to_owned(), format!("--runbook={}", runbook.display())]);
        let labels = labels.iter().map(|(name, value)| format!("{name}={value}").into()).collect();
        let assignment = JobAssignment { label: format!("an alert on {inventory}"), ..JobAssignment::default() };
        let findings = |output: Output| serde_json::from_slice::<AlertReport>(&output.stdout).ok()?.runbooks.pop();
        self.output(self.command_line("alert", options, labels), assignment, limit, findings).await
    }

    /// Runs a process that is no job to its end. If `read` finds no result, returns the error of the process.
    async fn output<T>(
        &self,
        arguments: Vec<OsString>,
        assignment: JobAssignment,
        limit: Duration,
        read: impl FnOnce(Output) -> Option<T>,
    ) -> Result<T, HttpProblem> {
        let failed = |error: io::Error| HttpProblem::unavailable(format!("cannot run its process: {error}"));
        let mut child = self.command(arguments, "refloat serve", &assignment).spawn().map_err(failed)?;
        let _lifeline = child.stdin.take();
        let errors = task::spawn_owned(errors(child.stderr.take(), assignment.label));
        let late = |_| HttpProblem::unavailable(format!("it took more than {}", Dur(limit)));
        let output = timeout(limit, child.wait_with_output()).await.map_err(late)?.map_err(failed)?;
        let status = output.status;
        if let Some(result) = read(output) {
            return Ok(result);
        }
        let error = timeout(LAST_WORDS, errors).await.ok().and_then(Result::ok).flatten();
        Err(HttpProblem::conflict(error.map_or_else(|| format!("its process ended ({status})"), |error| error.text)))
    }

    fn subject(&self, inventory: &str, params: &IndexMap<String, String>) -> Result<Vec<String>, HttpProblem> {
        let sources =
            self.folder.inventory(Some(inventory))?.1.into_iter().map(|source| format!("--inventory={source}"));
        Ok(sources.chain(params.iter().map(|(name, value)| format!("--param={name}={value}"))).collect())
    }

    async fn server(&self, work: &JobWork) -> Option<ServerLinks> {
        let (JobWork::Check { inventory, .. } | JobWork::Diagnose { inventory, .. }) = work else { return None };
        let runbooks = self.folder.runbooks().await.ok()?.iter().map(|entry| entry.name.clone()).collect();
        Some(ServerLinks { url: self.url.clone(), inventory: inventory.clone(), runbooks })
    }

    /// Runs a process to its end. When `detach` is ready, closes its standard input, which detaches it.
    pub(super) async fn run(
        &self,
        arguments: Vec<OsString>,
        record: &Record,
        progress: Progress,
        detach: impl Future<Output = ()>,
    ) -> io::Result<End> {
        let job = &record.job;
        let Progress { sessions, finished, .. } = progress;
        let plan = if let JobWork::Run { plan, .. } = &job.work { Some(plan.clone()) } else { None };
        let diagnosis = matches!(job.work, JobWork::Diagnose { .. });
        let server = self.server(&job.work).await;
        let channels = if matches!(job.work.lane(), Lane::Checks | Lane::Diagnoses) {
            self.channels.current().map(|all| all.hand_over())
        } else {
            None
        };
        let assignment = JobAssignment {
            label: job.label(),
            run: record.run.clone(),
            plan,
            sessions,
            finished,
            diagnosis,
            server,
            channels,
            errand: None,
            approvers: match &job.work {
                JobWork::Run { inventory, .. } => self.logins.current().approvers(inventory),
                _ => Vec::new(),
            },
        };
        let mut child = self.command(arguments, &job.by, &assignment).stdout(Stdio::null()).spawn()?;
        let lifeline = child.stdin.take();
        let stderr = child.stderr.take();
        let errors = task::spawn(errors(stderr, job.label()));
        tokio::select! {
            _ = child.wait() => {}
            () = detach => drop(lifeline),
        }
        let status = child.wait().await?;
        let Some(exit) = status.code() else {
            return Ok(End::error(ReasonCode::ControllerError, format!("its process was killed ({status})")));
        };
        let errors = timeout(LAST_WORDS, errors).await.ok().and_then(Result::ok);
        Ok(End { exit: exit.try_into().ok(), error: if exit == 0 { None } else { errors.flatten() } })
    }
}

/// Logs the errors of a process. Returns the first, with the first line of each as its sentence.
async fn errors(stderr: Option<tokio::process::ChildStderr>, label: String) -> Option<Reason<String>> {
    let mut lines = BufReader::new(stderr?).split(b'\n');
    let mut errors = Vec::new();
    while let Ok(Some(line)) = lines.next_segment().await {
        if let Ok(ErrorLine { mut error }) = serde_json::from_slice(&line) {
            // later lines may quote files, which are not for everyone who sees a job
            error.text.truncate(error.text.find('\n').unwrap_or(error.text.len()));
            tracing::warn!("{label}: {error}");
            errors.push(error);
            errors.truncate(ERRORS);
        } else {
            tracing::debug!("{label}: {}", String::from_utf8_lossy(&line));
        }
    }
    errors.into_iter().reduce(|first, next| Reason { text: format!("{first}\n{next}"), ..first })
}
