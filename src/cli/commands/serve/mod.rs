//! `refloat serve`: serves pages, an API and schedules for the runbooks of this folder.

mod folder;
mod jobs;
mod logins;
mod warnings;

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use super::notify;
use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::{self, OrExit as _};
use crate::ui::{print, space};
use logins::LoginCommand;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::span::Sources;
use refloat_base::sync::Mutex;
use refloat_base::task;
use refloat_journal::{Journal, JournalLocation, StorePatience};
use refloat_project as project;
use refloat_serve::access::{Site, SiteListener};
use refloat_serve::caller::area;
use refloat_serve::channels::Channels;
use refloat_serve::folder::ServedFolder;
use refloat_serve::reload::LiveSettings;
use refloat_serve::settings::ServeSettings;
use refloat_serve::team::{AlertExaminer, ClusterWatcher, notices};
use refloat_serve::{self as serve, App, upkeep};

pub use folder::usual_inventory;
pub use warnings::ServerWarnings;

/// The longest wait for the first look at the inventories, before the server takes requests and jobs.
const FIRST_LOOK: Duration = Duration::from_secs(10);

#[derive(Args, Debug)]
#[command(after_help = HELP)]
pub struct ServeArgs {
    #[command(subcommand)]
    command: Option<LoginCommand>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    inventory: Vec<PathBuf>,
    /// File with schedules, logins and notifications [default: serve.yaml].
    #[arg(long, global = true, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Address and port to listen on [default: 127.0.0.1:7380].
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<std::net::SocketAddr>,
    /// Format of the log on standard error.
    #[arg(long, value_enum, value_name = "FORMAT", default_value_t = OutputFormat::Text, env = "REFLOAT_LOG_FORMAT")]
    pub log_format: OutputFormat,
}

const HELP: &str = "\
Examples:
  refloat serve
  refloat serve -i inventory.yaml
  refloat serve token ana-laptop --user ana

Exit codes:
  · 0    stopped
  · 2    invalid command line, or no inventory
  · 3    invalid settings
  · 6    cannot listen, or cannot use the journal";

pub fn run(args: &ServeArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    let file = args.config.clone().or_else(project::server_settings);
    // only the journal knows whether an area is misspelt, or has lost its runbooks
    let settings =
        || file.as_deref().map_or_else(|| Ok(ServeSettings::default()), |file| load_but(file, common, |_| true));
    if let Some(command) = &args.command {
        return logins::run(command, settings, common);
    }
    let settings = Arc::new(settings()?);
    folder::require_inventories(&args.inventory, &settings).or_exit(Exit::Usage)?;
    let link = folder::link();
    let inventories = folder::inventories(&args.inventory, &settings, &link).or_exit(Exit::Usage)?;
    if settings.notify.is_none() {
        // an error in refloat.yaml is fatal only at startup, when an operator sees it
        let (_, exit) = notify::ConfigArg::default().notifier(common);
        if exit != Exit::Ok {
            return Err(exit);
        }
    } else if project::config().is_some() {
        tracing::warn!("the server does not notify the channels of refloat.yaml, since it has its own");
    }
    let folder = ServedFolder::new(link, inventories, settings.runbook_choice());
    // the journal stays where it is when the working folder changes
    let state = common.state.as_ref().map(|state| std::path::absolute(state).unwrap_or_else(|_| state.clone()));
    let common = &CommonArgs { state, ..common.clone() };
    runtime::block_on_hosts(serve(args, common, &settings, Arc::new(folder)))?
}

async fn serve(
    args: &ServeArgs,
    common: &CommonArgs,
    settings: &Arc<ServeSettings>,
    folder: Arc<ServedFolder>,
) -> Result<Exit, Exit> {
    let listener = SiteListener::bind(site(args, settings)?).await.or_exit(Exit::Unreachable)?;
    let stopping = on_signal().or_exit(Exit::Unreachable)?;
    let file = args.config.clone().or_else(project::server_settings).unwrap_or_else(|| "serve.yaml".into());
    let live = Arc::new(LiveSettings::new(file.clone(), Arc::clone(settings)));
    let channels = Arc::new(Channels::new(Arc::clone(&live), folder.link.clone(), notify::context(file.clone())));
    reload_on_hangup(&live).or_exit(Exit::Unreachable)?;
    let location = JournalLocation { patience: StorePatience::Never, ..runtime::location(common)? };
    let journal = Journal::write_at(&location).or_exit(Exit::Unreachable)?;

    let project = folder::project(args.config.as_deref(), &args.inventory, &folder.link, &journal).await;
    let names = (project.or_exit(Exit::Unreachable)?, listener.site.url());
    let jobs = jobs::open(names, &live, &folder, &journal, &channels, &stopping, common).await?;
    require_areas(&file, settings, &folder, common).await?;

    let app = Arc::new(App {
        journal,
        folder,
        jobs,
        channels,
        settings: Arc::clone(&live),
        shortage: Mutex::default(),
        listings: Mutex::default(),
        stopping,
    });
    task::spawn(folder::follow(Arc::clone(&app.folder), args.inventory.clone(), live.subscribe()));
    task::spawn(live.follow(Arc::clone(&listener.site.logins)));

    let url = listener.site.url();
    let since = SystemClock::default().now();
    let watcher = ClusterWatcher::new(Arc::clone(&app), url.clone()).await.or_exit(Exit::Unreachable)?;
    task::spawn(app.stopping.clone().run_until_cancelled_owned(watcher.run()));
    // an alert or a schedule would miss the built-in runbooks
    app.stopping.run_until_cancelled(tokio::time::timeout(FIRST_LOOK, app.folder.await_systems())).await;
    logins::announce(&listener.site, &app.journal).await?;

    app.jobs.start();
    task::spawn(app.stopping.clone().run_until_cancelled_owned(upkeep::prune(Arc::clone(&app))));
    task::spawn(upkeep::watch_space(Arc::clone(&app), space::thresholds()));
    task::spawn(
        app.stopping.clone().run_until_cancelled_owned(AlertExaminer::new(Arc::clone(&app), url.clone()).run()),
    );
    task::spawn(notices::send(Arc::clone(&app), url, since));

    listener.serve(serve::routes(&app), app.journal.clone(), app.stopping.clone()).await;

    let stopping = "Stopping. Open jobs continue on the next server.";
    match args.log_format {
        OutputFormat::Text => errln!("{stopping}"),
        OutputFormat::Json => tracing::info!("{stopping}"),
    }
    app.jobs.detached().await;
    Ok(Exit::Ok)
}

/// A token that Ctrl-C and SIGTERM cancel.
fn on_signal() -> std::io::Result<CancellationToken> {
    let stopping = CancellationToken::new();
    for kind in [SignalKind::interrupt(), SignalKind::terminate()] {
        let mut signal = signal(kind)?;
        let stopping = stopping.clone();
        task::spawn(async move { signal.recv().await.inspect(|()| stopping.cancel()) });
    }
    Ok(stopping)
}

/// As `systemctl reload` expects. At a terminal, SIGHUP means that its window was closed, and still ends the server.
fn reload_on_hangup(settings: &Arc<LiveSettings>) -> std::io::Result<()> {
    if !std::io::stderr().is_terminal() {
        let mut hangup = signal(SignalKind::hangup())?;
        let settings = Arc::clone(settings);
        task::spawn(async move {
            while hangup.recv().await.is_some() {
                settings.reload();
            }
        });
    }
    Ok(())
}

fn site(args: &ServeArgs, settings: &ServeSettings) -> Result<Site, Exit> {
    let file = args.config.clone().or_else(project::server_settings).unwrap_or_default();
    Site::new(settings, args.listen, &notify::context(file)).or_exit(Exit::Text)
}

/// Refuses a role for an area in which this project has never had a runbook.
async fn require_areas(
    file: &Path,
    settings: &ServeSettings,
    folder: &ServedFolder,
    common: &CommonArgs,
) -> Result<(), Exit> {
    let mut unknown = Vec::new();
    for named in settings.areas() {
        if !folder.has_offered(|runbook| area(runbook) == named.value).await.or_exit(Exit::Unreachable)? {
            unknown.push(named.value.as_str());
        }
    }
    if unknown.is_empty() { Ok(()) } else { load_but(file, common, |area| !unknown.contains(&area)).map(drop) }
}

pub(super) fn load(file: &Path, common: &CommonArgs) -> Result<ServeSettings, Exit> {
    load_but(file, common, |_| false)
}

/// Leaves out the errors about the areas that are `forgiven`.
fn load_but(file: &Path, common: &CommonArgs, forgiven: impl Fn(&str) -> bool) -> Result<ServeSettings, Exit> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let settings = ServeSettings::read(file, &mut sources, &diags);
    let mut found = diags.into_sorted();
    found.retain(|one| !settings.as_ref().and_then(|settings| settings.area_at(one)).is_some_and(&forgiven));
    let exit = print::findings_of_a_plan(&sources, &found, common);
    let settings = if exit == Exit::Ok { settings } else { None };
    settings.ok_or(Exit::Text)
}
