//! `refloat runs --migrate`: copies the journal of the state folder into PostgreSQL.

use std::time::Duration;

use serde_json::{Value, json};

use crate::args::{CommonArgs, OutputFormat};
use crate::runtime;
use crate::ui::print;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::exit::Exit;
use refloat_journal::Journal;
use refloat_journal::migrate::MigrationResult;

/// The time between two lines of progress.
const PROGRESS: Duration = Duration::from_secs(2);

pub fn run(filtered: bool, common: &CommonArgs) -> Result<Exit, Exit> {
    if filtered || common.store.is_none() {
        print::error("--migrate needs a store and takes no filter: refloat runs --migrate --store URL");
        return Err(Exit::Usage);
    }
    runtime::with_journal(common, async |location| {
        let from = Journal::read(&location.folder)?;
        let to = Journal::read_at(location)?;
        errln!("Copying {} to {location}", location.folder.display());
        let clock = SystemClock::default();
        let mut due = PROGRESS;
        let progress = |done: usize, all: usize| {
            if done == all || clock.elapsed() >= due {
                errln!("  {done} of {all} runs");
                due = clock.elapsed() + PROGRESS;
            }
        };
        let MigrationResult { copied, present, skipped, documents } = from.migrate(&to, progress).await?;
        if common.output == OutputFormat::Json {
            let skipped: Vec<Value> =
                skipped.iter().map(|(run, why)| json!({ "run": run, "reason": why.to_string() })).collect();
            print::json(&json!({ "copied": copied, "present": present, "skipped": skipped, "documents": documents }));
        } else {
            for (_, why) in &skipped {
                print::failure(why);
            }
            outln!("Runs: {copied} copied and verified, {present} already there, {} skipped.", skipped.len());
            outln!("Drill results and other records: {documents} copied.");
        }
        Ok(if skipped.is_empty() { Exit::Ok } else { Exit::Refused })
    })
}
