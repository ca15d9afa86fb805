//! `refloat diagnose`: reads the hosts, reports problems, and recommends recoveries. It changes nothing by itself.

mod evidence;
mod search;
mod terminal;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use futures_util::future::join_all;

use super::run::{Connected, RunArgs};
use crate::base::exit::Exit;
use crate::base::health::Health;
use crate::base::ids::RunId;
use crate::check::{self, Chosen, Diagnoser, Fit, NoSurvey};
use crate::cli::args::{Common, Output, Params, default_inventory, load, scope};
use crate::cli::runtime::OrExit as _;
use crate::cli::ui::passwords::PasswordArgs;
use crate::cli::ui::progress::Progress;
use crate::cli::ui::signals::CancelHandle;
use crate::cli::ui::{help_text, print};
use crate::cli::{env, runtime};
use crate::controller;
use crate::discovery::charts;
use crate::project;
use crate::report::{self, escape};
use crate::transport::destination::Destination;
use crate::transport::shared::Shared;
use crate::transport::ssh::Options;
use crate::transport::{self, LinkError};
use crate::view::{CommandLine, DiagnosisView};
use search::Search;

/// The longest time that connections stay open while a run is offered.
const KEEP: Duration = Duration::from_mins(10);

/// `refloat diagnose`
#[derive(Args, Debug)]
#[command(override_usage = "refloat diagnose [OPTIONS] [AREA] [HOST]...", after_help = help_text::DIAGNOSE)]
pub struct DiagnoseArgs {
    /// Only the runbooks of this area, such as `consul` [default: all].
    #[arg(value_name = "AREA")]
    area: Option<String>,
    /// Servers to start from, as ssh takes them, in place of an inventory.
    #[arg(value_name = "HOST", conflicts_with = "inventory")]
    hosts: Vec<String>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    inventory: Vec<PathBuf>,
    /// Find the pods of Consul, Vault and OpenBao in this Kubernetes namespace.
    #[arg(short, long, value_name = "NAME", conflicts_with_all = ["inventory", "hosts"])]
    namespace: Option<String>,
    /// Find them with this context of kubectl [default: the current one].
    #[arg(long, value_name = "NAME", conflicts_with_all = ["inventory", "hosts"])]
    context: Option<String>,
    #[command(flatten)]
    param: Params,
    /// Log in to the other members that these servers name, without asking.
    #[arg(long)]
    all_members: bool,
    /// Save the hosts and the groups that were found as an inventory.
    #[arg(long, value_name = "FILE")]
    save_inventory: Option<PathBuf>,
    /// Save the diagnosis and what was read, without secrets, as JSON.
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    #[command(flatten)]
    password: PasswordArgs,
}

impl DiagnoseArgs {
    /// Makes a list of the named hosts, or else finds the inventory. The first word is a host unless it is an area.
    pub fn find_inventory(&mut self, common: &Common) -> Result<(), Exit> {
        let is_host = |word: &mut String| self.inventory.is_empty() && project::area(word).is_empty();
        let hosts: Vec<String> = self.area.take_if(is_host).into_iter().chain(self.hosts.drain(..)).collect();
        if let Some(path) = hosts.iter().find(|host| host.contains('/') || std::path::Path::new(host).is_file()) {
            return Err(format!("`{0}` is no area or host; for an inventory, write -i {0}", escape(path)))
                .or_exit(Exit::Usage);
        }
        if self.namespace.is_some() || self.context.is_some() {
            if let Some(word) = hosts.first() {
                return Err(format!("`{}` is no area; pods need not be named", escape(word))).or_exit(Exit::Usage);
            }
            let progress = Progress::show("Looking for pods");
            let found = charts::find(self.area.as_deref(), self.namespace.as_deref(), self.context.as_deref());
            progress.erase();
            self.inventory = found.map_err(|why| escape(&why.to_string())).or_exit(Exit::Text)?;
        }
        if hosts.is_empty() {
            let ways = "name a server: refloat diagnose HOST\nFor pods: refloat diagnose --namespace NAME";
            return default_inventory::require_or(&mut self.inventory, ways, common);
        }
        self.inventory = vec![format!("{}{}", hosts.join(","), if hosts.len() == 1 { "," } else { "" }).into()];
        Ok(())
    }
}

pub fn run(args: &DiagnoseArgs, common: &Common) -> Result<Exit, Exit> {
    if let Some(file) = args.save.iter().chain(&args.save_inventory).find(|file| file.symlink_metadata().is_ok()) {
        return Err(format!("{} exists already; name a new file", escape(&file.display().to_string())))
            .or_exit(Exit::Usage);
    }
    let (inventory, sources) = load::fresh(&args.inventory, common)?;
    let diagnoser = Diagnoser { inventory, sources, scope: scope(&args.inventory, &args.param, None) };
    let (chosen, warnings) = check::applicable(args.area.as_deref(), &diagnoser);
    print::warnings(&warnings);
    let chosen = chosen.map_err(|why| {
        print::error(&why);
        if matches!(why, NoSurvey::Applies(_)) { Exit::Text } else { Exit::Usage }
    })?;
    runtime::block_on_hosts(async {
        let handle = CancelHandle::new();
        let (run, passwords) = (RunId::generate(), args.password.read(&handle).await?);
        let options = Options { passwords: Arc::clone(&passwords), ..env::ssh_options(run.clone()) };
        let links = Arc::new(Shared::new(options, None).expecting_run(terminal::is_attended(common)));
        let session = Session { args, common, links: &links, handle };
        match session.diagnose(diagnoser, chosen, warnings.is_empty()).await {
            Ok(Next::Start(run_args)) => {
                super::run::run_connected(&run_args, common, Connected { run, links, passwords }).await
            }
            Ok(Next::End(exit)) | Err(exit) => {
                links.close().await;
                Ok(exit)
            }
        }
    })?
}

enum Next {
    End(Exit),
    Start(Box<RunArgs>),
}

/// One diagnosis, with its connections.
struct Session<'a> {
    args: &'a DiagnoseArgs,
    common: &'a Common,
    links: &'a Arc<Shared>,
    handle: CancelHandle,
}

impl Session<'_> {
    async fn diagnose(self, mut diagnoser: Diagnoser<'_>, chosen: Chosen, is_complete: bool) -> Result<Next, Exit> {
        let Self { args, common, links, .. } = self;
        let mut search = Search::new(args, common, links, &self.handle);
        let surveys = match chosen {
            Chosen::Applying(surveys) => surveys,
            Chosen::Searching(surveys, none) => search.servers(&mut diagnoser, surveys, &none).await?,
        };
        let names: Vec<&str> = surveys.iter().map(|survey| survey.name.as_str()).collect();
        let progress = Progress::show(&format!("Reading the hosts with {}", names.join(", ")));
        let owing = async { check::earlier_runs(env::location(common)?).await };
        let (mut diagnosis, owing) =
            tokio::join!(diagnoser.diagnose(&surveys, links.clone(), &self.handle.cancel), owing);
        if self.handle.is_cancelled() {
            return Err(Exit::Cancelled);
        }
        progress.erase();
        search.doubt(&mut diagnosis);
        let (owing, recent) = owing.unwrap_or_else(|why| {
            diagnosis.warnings.push(format!("cannot list open duties: {why}"));
            (Vec::new(), Vec::new())
        });
        // the table says that a silent host cannot be reached, and not why another one is out of reach
        diagnosis.warnings.extend(no_login(links, is_shut_out));
        diagnosis.warnings.extend(dead_jump_host(links).await);
        print::warnings(&diagnosis.warnings);
        let inventory = search.inventory();
        let sources: Vec<String> = inventory.iter().map(|path| path.display().to_string()).collect();
        let duties = check::duties(&owing, &diagnoser.inventory, &inventory).await;
        let mut view = diagnosis.view(&sources, duties, is_complete);
        for (one, fit) in view.recommended.iter_mut().zip(&diagnosis.fits) {
            one.failed = check::failed_run(&recent, &fit.recovery.book.name.value, &inventory);
        }
        self.show(&mut view);
        let saved = args.save.as_ref().map(|file| evidence::save(file, &view, &diagnosis, links));
        let asked = async {
            search.offer_to_save(&surveys).await?;
            self.offer(diagnosis.fits.into_iter().next()).await
        };
        let tries = tokio::time::timeout(KEEP, links.keep_trying());
        let fit = tokio::select! {
            biased;
            fit = asked => fit?,
            () = async { drop(tries.await); std::future::pending::<()>().await } => None,
        };
        saved.transpose()?;
        if self.handle.is_cancelled() {
            return Err(Exit::Cancelled);
        }
        let Some(fit) = fit else {
            return Ok(Next::End(if view.state == Health::Healthy { Exit::Ok } else { Exit::Failed }));
        };
        Ok(Next::Start(Box::new(RunArgs {
            runbook: Some(fit.recovery.argument().into()),
            inventory,
            param: fit.proposed.params.into_iter().collect(),
            ..RunArgs::default()
        })))
    }

    fn show(&self, view: &mut DiagnosisView) {
        let duties = view.duties.iter_mut().map(|duty| &mut duty.command);
        for command in
            duties.chain(view.recommended.iter_mut().chain(&mut view.needs_input).map(|one| &mut one.command))
        {
            *command = with_options(std::mem::take(command), self.args, self.common);
        }
        match self.common.output {
            Output::Json => print::json(&serde_json::json!(view)),
            Output::Text => out!("{}", report::diagnosis_text(view, print::look())),
        }
    }

    /// Asks whether to start a recovery.
    async fn offer(&self, fit: Option<Fit>) -> Result<Option<Fit>, Exit> {
        let Some(fit) = fit.filter(|_| terminal::is_attended(self.common)) else { return Ok(None) };
        let question = format!("Start {}?", escape(&fit.recovery.book.name.value));
        Ok(terminal::agrees(&question, false).await?.then_some(fit))
    }
}

/// Whether the host has answered, and refloat cannot log in.
fn is_shut_out(error: &LinkError) -> bool {
    matches!(error, LinkError::Auth { .. } | LinkError::HostKey { .. } | LinkError::Unfit { .. })
}

/// A line for each host whose connection has failed with such an error, with the way on.
fn no_login(links: &Shared, such: impl Fn(&LinkError) -> bool) -> Vec<String> {
    let failed = links.failures().into_iter().filter(|(_, error)| such(error));
    let line = |(host, error): (transport::HostAddr, LinkError)| {
        let help = transport::help(&error, &host).map(|help| format!(" {help}")).unwrap_or_default();
        let said = error.to_string();
        format!("{}: {}.{help}", host.name, said.split_whitespace().collect::<Vec<_>>().join(" ").trim_end_matches('.'))
    };
    failed.map(line).collect()
}

/// Says so if the silent hosts are behind a jump host through which none has answered.
async fn dead_jump_host(links: &Shared) -> Option<String> {
    let jumps = |hosts: Vec<transport::HostAddr>| {
        join_all(hosts.into_iter().take(32).map(|host| async { (Destination::of(&host).await.jump, host) }))
    };
    let silent = jumps(links.failures().into_iter().filter(|it| !is_shut_out(&it.1)).map(|it| it.0).collect()).await;
    let jump = silent.iter().find_map(|(jump, _)| jump.as_ref())?;
    let works =
        jumps(links.reached()).await.iter().any(|(own, host)| own.as_ref() == Some(jump) || host.address == *jump);
    let behind: Vec<&str> = silent.iter().filter(|it| it.0.as_ref() == Some(jump)).map(|it| &*it.1.name).collect();
    (!works).then(|| {
        format!("no host behind the jump host {jump} answers. If that is down, {} may still run", behind.join(", "))
    })
}

/// Adds the options of this command line that the next one needs too. It finds those of the environment by itself.
fn with_options(mut command: CommandLine, args: &DiagnoseArgs, common: &Common) -> CommandLine {
    if let Some(option) = args.password.option() {
        command = command.with(&[&option]);
    }
    let is_typed = |value: &String, variable: &str| controller::var(variable).as_ref() != Some(value);
    let state = common.state.as_ref().map(|folder| folder.display().to_string());
    if let Some(state) = state.filter(|state| is_typed(state, "REFLOAT_STATE")) {
        command = command.with(&["--state", &state]);
    }
    match common.store.as_ref().filter(|store| is_typed(store, env::STORE)) {
        Some(store) if may_hold_password(store) => command.withheld.push("--store".to_owned()),
        Some(store) => command = command.with(&["--store", store]),
        None => {}
    }
    command
}

fn may_hold_password(store: &str) -> bool {
    let Ok(url) = url::Url::parse(store) else { return true };
    url.password().is_some() || url.query_pairs().any(|(key, _)| key == "password")
}
