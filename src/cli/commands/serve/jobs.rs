//! Sets up the job queue of `refloat serve` from its command line and environment.

use std::ffi::OsString;
use std::sync::Arc;

use tokio_util::sync::CancellationToken;

use crate::args::CommonArgs;
use crate::runtime::OrExit as _;
use refloat_base::exit::Exit;
use refloat_journal::Journal;
use refloat_lab::job_labs;
use refloat_serve::channels::Channels;
use refloat_serve::folder::ServedFolder;
use refloat_serve::jobs::{JobLauncher, JobSetup, Jobs};
use refloat_serve::reload::LiveSettings;

pub async fn open(
    (project, url): (String, String),
    live: &Arc<LiveSettings>,
    folder: &Arc<ServedFolder>,
    journal: &Journal,
    channels: &Arc<Channels>,
    stopping: &CancellationToken,
    common: &CommonArgs,
) -> Result<Jobs, Exit> {
    let state = common.state.iter().map(|state| ("REFLOAT_STATE", OsString::from(state)));
    let store = common.store.as_deref();
    let launcher = JobLauncher {
        folder: Arc::clone(folder),
        url,
        settings: live.current().jobs.clone().unwrap_or_default(),
        logins: Arc::clone(live),
        variables: state.chain(store.map(|url| ("REFLOAT_STORE", OsString::from(url)))).collect(),
        channels: Arc::clone(channels),
    };
    let database = store.map(refloat_journal::connect_options).transpose().or_exit(Exit::Unreachable)?;
    let setup = JobSetup {
        journal: journal.clone(),
        database,
        project,
        launcher,
        settings: Arc::clone(live),
        stopping: stopping.clone(),
    };
    std::thread::spawn(|| job_labs::sweep(&std::env::temp_dir()));
    Jobs::new(setup).await.map_err(|why| format!("cannot open the queue of jobs: {why}")).or_exit(Exit::Unreachable)
}
