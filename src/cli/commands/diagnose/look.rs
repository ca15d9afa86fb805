//! One look at the servers: runs the surveys, adds what the journal knows, and shows the result.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use super::args::DiagnoseArgs;
use super::search::ClusterSearch;
use super::unreached::{dead_jump_host, is_shut_out, no_login};
use crate::args::{CommonArgs, OutputFormat, ParamArgs, load, scope};
use crate::commands::duty;
use crate::commands::run::{self, OpenConnections, RunArgs};
use crate::env;
use crate::ui::print;
use crate::ui::progress::ProgressLine;
use crate::ui::signals::CancelHandle;
use crate::ui::terminal::is_attended;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::exit::Exit;
use refloat_base::health::{Health, service};
use refloat_base::ids::RunId;
use refloat_check::{self as check, Diagnoser, Diagnosis, DiagnosisHistory};
use refloat_controller as controller;
use refloat_journal::ListedRun;
use refloat_project::Survey;
use refloat_report::{self as report, escape};
use refloat_transport::passwords::Passwords;
use refloat_transport::shared::SharedLinks;
use refloat_transport::ssh::TransportOptions;
use refloat_view::{CommandLine, DiagnosisView, DutyView};

/// The longest time that silent hosts are tried while a question is open.
const KEEP: Duration = Duration::from_mins(10);

/// The servers and settings that stay the same from one look to the next.
pub(super) struct Looker<'a> {
    pub args: &'a DiagnoseArgs,
    pub common: &'a CommonArgs,
    pub handle: CancelHandle,
    pub passwords: Arc<Passwords>,
    pub search: ClusterSearch<'a>,
    pub surveys: Vec<Survey>,
    /// The inventory that the hosts were saved as.
    pub saved: Option<PathBuf>,
    /// Whether all runbooks could be read.
    is_complete: bool,
}

/// A diagnosis, with its open connections.
pub(super) struct Look {
    pub diagnosis: Diagnosis,
    pub view: DiagnosisView,
    pub past: DiagnosisHistory,
    /// The hosts without a connection.
    pub away: Vec<String>,
    /// The ID of a run that takes the connections over.
    pub run: RunId,
    pub links: Arc<SharedLinks>,
    /// The duties of the journal that another run has carried out.
    done: Vec<DutyView>,
    at: Timestamp,
}

impl Look {
    /// Tries the silent hosts during a question, so that a run need not wait for them.
    pub async fn while_trying<T>(&self, question: impl Future<Output = T>) -> T {
        let mut question = std::pin::pin!(question);
        tokio::select! {
            biased;
            answer = &mut question => answer,
            _ = tokio::time::timeout(KEEP, self.links.keep_trying()) => question.await,
        }
    }
}

impl<'a> Looker<'a> {
    pub fn new(
        args: &'a DiagnoseArgs,
        common: &'a CommonArgs,
        handle: CancelHandle,
        passwords: Arc<Passwords>,
        is_complete: bool,
    ) -> Self {
        let search = ClusterSearch::new(args, common, handle.clone());
        Self { args, common, handle, passwords, search, surveys: Vec::new(), saved: None, is_complete }
    }

    pub fn connections(&self) -> (RunId, Arc<SharedLinks>) {
        let run = RunId::generate();
        let options = TransportOptions { passwords: Arc::clone(&self.passwords), ..env::ssh_options(run.clone()) };
        (run, Arc::new(SharedLinks::new(options, None).expecting_run(is_attended(self.common))))
    }

    /// Runs a runbook on the same hosts.
    pub async fn run(&self, runbook: &str, param: ParamArgs) -> Exit {
        let args =
            RunArgs { runbook: Some(runbook.into()), inventory: self.search.inventory(), param, ..RunArgs::default() };
        let (run, links) = self.connections();
        let connected = OpenConnections { run, links: Arc::clone(&links), passwords: Arc::clone(&self.passwords) };
        let (Ok(ended) | Err(ended)) = run::run_connected(&args, self.common, connected).await;
        links.close().await;
        ended
    }

    /// Looks over new connections. The inventory is read again too, since hosts may have moved.
    pub async fn look_again(&self, with_progress: bool) -> Result<Look, Exit> {
        let paths = self.search.inventory();
        let (inventory, sources) = load::fresh(&paths, self.common)?;
        let diagnoser = Diagnoser { inventory, sources, scope: scope(&paths, &self.args.param, None) };
        Box::pin(self.look(diagnoser, self.connections(), with_progress)).await
    }

    pub async fn look(
        &self,
        mut diagnoser: Diagnoser<'_>,
        (run, links): (RunId, Arc<SharedLinks>),
        with_progress: bool,
    ) -> Result<Look, Exit> {
        let names: Vec<&str> = self.surveys.iter().map(|survey| service(&survey.name)).collect();
        let progress = with_progress.then(|| ProgressLine::show(&format!("Reading the hosts of {}", names.join(", "))));
        let at = SystemClock::default().now();
        let past = async { DiagnosisHistory::read(env::location(self.common)?).await };
        let (mut diagnosis, past) =
            tokio::join!(diagnoser.diagnose(&self.surveys, links.clone(), &self.handle.cancel), past);
        if self.handle.is_cancelled() {
            links.close().await;
            return Err(Exit::Cancelled);
        }
        if let Some(progress) = progress {
            progress.erase();
        }
        self.search.doubt(&mut diagnosis, &links);
        let past = past.unwrap_or_else(|why| {
            diagnosis.warnings.push(format!("cannot list pending work: {why}"));
            DiagnosisHistory::default()
        });
        // the table says that a silent host cannot be reached, and not why another one is out of reach
        diagnosis.warnings.extend(no_login(&links, is_shut_out));
        diagnosis.warnings.extend(dead_jump_host(&links).await);
        let inventory = self.search.inventory();
        let sources: Vec<String> = inventory.iter().map(|path| path.display().to_string()).collect();
        let mut duties = check::duties(&past.owing, &diagnoser.inventory, &inventory).await;
        let done = diagnosis.take_done(&mut duties);
        diagnosis.leave_to(&duties);
        let mut reached = links.links();
        reached.retain(|link| diagnoser.inventory.host(link.host()).is_some());
        let (mut open_runs, unread) = check::open_runs(&reached).await;
        for open in &mut open_runs {
            let close = CommandLine::default().with(&["refloat", "duty", &open.run]);
            let close = sources.iter().fold(close, |close, source| close.with(&["-i", source]));
            open.close = self.with_options(close.with(&["--close", "--reason", "TEXT"]));
        }
        diagnosis.warnings.extend(unread);
        let mut view = DiagnosisView { open_runs, ..diagnosis.view(&sources, duties, self.is_complete) };
        for (one, fit) in view.recommended.iter_mut().zip(&diagnosis.fits) {
            one.failed = check::failed_run(&past.recent, fit, &inventory);
        }
        let duties = view.duties.iter_mut().map(|duty| &mut duty.command);
        for command in
            duties.chain(view.recommended.iter_mut().chain(&mut view.needs_input).map(|one| &mut one.command))
        {
            *command = self.with_options(std::mem::take(command));
        }
        let mut away: Vec<String> = links.failures().into_iter().map(|(host, _)| host.name).collect();
        away.retain(|host| diagnoser.inventory.host(host).is_some());
        away.dedup();
        Ok(Look { diagnosis, view, past, away, run, links, done, at })
    }

    pub fn show(&self, look: &Look) {
        print::warnings(&look.diagnosis.warnings);
        match self.common.output {
            OutputFormat::Json => print::json(&serde_json::json!(look.view)),
            OutputFormat::Text => out!("{}", report::diagnosis_text(&look.view, print::look())),
        }
    }

    /// Shows a part of the diagnosis.
    pub fn show_with(look: &Look, text: fn(&DiagnosisView, report::TerminalStyle) -> String) {
        print::warnings(&look.diagnosis.warnings);
        out!("{}", text(&look.view, print::look()));
    }

    /// The run that has left a cluster in trouble halfway. A new run may not fit its hosts.
    /// One that has failed would fail again on corrupt data, so it does not count then.
    pub fn halfway<'l>(&self, look: &'l Look) -> Option<&'l ListedRun> {
        let is_damaged = look.view.causes.iter().any(|cause| cause.code == "damaged");
        let halfway = look.past.halfway(&self.search.inventory());
        halfway.filter(|run| look.view.state != Health::Healthy && (!is_damaged || run.is_cut_off()))
    }

    /// The exit code, with what the risks of the last look call for.
    pub fn exit(&self, look: &Look, exit: Exit) -> Exit {
        self.args.risks.judge(exit, look.view.surveys.iter().map(|one| (one.state, &one.risks)))
    }

    /// Keeps the verdicts for the report of the incident, and closes the duties that are done.
    pub async fn note(&self, look: &Look) {
        for done in look.done.chunk_by(|one, next| one.run == next.run) {
            if let Err(why) = Box::pin(duty::close_done(done, self.common)).await {
                print::warnings(&[format!(
                    "another run has done the pending work of run {}, but it stays listed: {why}",
                    done[0].run
                )]);
            }
        }
        let inventories = [&self.search.inventory()[..], self.saved.as_slice()];
        if let Err(why) = look.past.note(&look.view.surveys, &inventories, look.at).await {
            print::warnings(&[format!("the report of the incident will lack this diagnosis: {why}")]);
        }
    }

    /// The command that diagnoses the same servers.
    pub fn again(&self) -> String {
        let mut command = CommandLine::default().with(&["refloat", "diagnose"]);
        // a later search would miss the servers that the cluster has dropped
        let searched = match &self.surveys[..] {
            [only] if self.saved.is_none() && self.search.has_searched() => Some(only),
            _ => None,
        };
        if let Some(area) =
            self.args.area.as_deref().or(searched.and_then(|survey| survey.name.strip_suffix("/survey")))
        {
            command = command.with(&[area]);
        }
        for source in self.saved.clone().map_or_else(|| self.search.inventory(), |file| vec![file]) {
            command = command.with(&["-i", &source.display().to_string()]);
        }
        for (name, value) in searched.map_or_else(|| self.args.param.to_vec(), |survey| survey.params(&self.args.param))
        {
            if self.surveys.iter().all(|survey| survey.secret(&name).is_none()) {
                command = command.with(&["-p", &format!("{name}={value}")]);
            } else if self.args.param.iter().any(|(given, _)| *given == name) {
                command.withheld.push(format!("-p {name}"));
            }
        }
        let command = self.with_options(command);
        let withheld =
            (!command.withheld.is_empty()).then(|| format!("  # add again: {}", command.withheld.join(", ")));
        escape(&(command.line() + &withheld.unwrap_or_default()))
    }

    /// Adds the options of this command line that the next one needs too. It finds those of the environment by itself.
    fn with_options(&self, command: CommandLine) -> CommandLine {
        self.with_journal(self.args.password.option().iter().fold(command, |command, option| command.with(&[option])))
    }

    pub fn with_journal(&self, mut command: CommandLine) -> CommandLine {
        let is_typed = |value: &String, variable: &str| controller::var(variable).as_ref() != Some(value);
        let state = self.common.state.as_ref().map(|folder| folder.display().to_string());
        if let Some(state) = state.filter(|state| is_typed(state, "REFLOAT_STATE")) {
            command = command.with(&["--state", &state]);
        }
        match self.common.store.as_ref().filter(|store| is_typed(store, env::STORE)) {
            Some(store) if may_hold_password(store) => command.withheld.push("--store".to_owned()),
            Some(store) => command = command.with(&["--store", store]),
            None => {}
        }
        command
    }
}

fn may_hold_password(store: &str) -> bool {
    let Ok(url) = url::Url::parse(store) else { return true };
    url.password().is_some() || url.query_pairs().any(|(key, _)| key == "password")
}
