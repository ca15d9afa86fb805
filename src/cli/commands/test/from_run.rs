//! Tests made from runs: `report --as-test` prints one, and `test --from RUN` runs one.

use std::path::PathBuf;

use crate::args::CommonArgs;
use crate::runtime::{self, OrExit as _, VerbStop};
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_event::RunState;
use refloat_journal::{Journal, JournalLocation};
use refloat_lab::test::{self, JournalledRun};
use refloat_plan as plan;

pub struct TestFromRun {
    pub run: RunId,
    pub text: String,
    /// The state of the original run.
    pub state: RunState,
}

pub fn read(run: Option<&str>, common: &CommonArgs) -> Result<TestFromRun, Exit> {
    let location = runtime::location(common)?;
    runtime::block_on(make(&location, run))?.map_err(|stop| stop.exit(runtime::no_journal))
}

async fn make(location: &JournalLocation, run: Option<&str>) -> Result<TestFromRun, VerbStop> {
    let journal = Journal::read_at(location)?;
    let run = runtime::find_run(&journal, run).await?;
    let events = journal.events(&run).await?;
    let events = test::own(&events);
    let state = RunState::fold(events)?;
    let impossible = |why: &str| format!("run {run} cannot become a test: {why}");
    let heard = journal.transcript(&run).await?.ok_or_else(|| impossible("the answers of its hosts were not recorded"));
    let heard = heard.or_exit(Exit::Refused)?;
    let header = state.header();
    let stored = journal.blob(&run, &header.stored).await?;
    let plan = stored.and_then(|stored| plan::restore_shown(&stored, header.plan));
    let plan = plan.ok_or_else(|| impossible("this version of refloat cannot read its plan")).or_exit(Exit::Refused)?;
    let text = JournalledRun { plan: &plan, events, state: &state, heard: &heard }.text("as it went");
    Ok(TestFromRun { run, text, state })
}

impl TestFromRun {
    /// The file of the runbook when the run started.
    pub fn runbook(&self) -> Option<PathBuf> {
        self.state.header().origin.as_ref().map(|origin| PathBuf::from(origin.runbook.as_str()))
    }
}
