//! `refloat runs --backup` and `--verify`: copies a journal, and reads all of it.

use std::path::Path;

use serde_json::{Value, json};

use super::prune::progress;
use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::{self, VerbStop};
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_base::words::count;
use refloat_journal::{Journal, JournalLocation};
use refloat_report::escape;

/// Keeps a copy with damage: the rest of it may be all that is left.
pub fn run(folder: &Path, common: &CommonArgs) -> Result<Exit, Exit> {
    if common.store.is_some() {
        print::error("--backup is for the journal of the state folder; back up PostgreSQL with pg_dump");
        return Err(Exit::Usage);
    }
    runtime::with_journal(common, async |location| {
        let runs = Journal::read_at(location)?.back_up(folder).await?;
        if common.output == OutputFormat::Text {
            outln!("Copied the journal with {} to {}.", count(runs, "run"), folder.display());
        }
        let copy = Journal::read_at(&JournalLocation::local(folder))?;
        verify_all(&copy, json!({ "folder": folder.to_string_lossy() }), common).await
    })
}

pub fn verify(common: &CommonArgs) -> Result<Exit, Exit> {
    runtime::with_journal(common, async |location| verify_all(&Journal::read_at(location)?, json!({}), common).await)
}

async fn verify_all(journal: &Journal, mut document: Value, common: &CommonArgs) -> Result<Exit, VerbStop> {
    let (runs, damaged) = journal.verify_all(progress()).await?;
    match common.output {
        OutputFormat::Json => {
            document["runs"] = json!(runs);
            document["damaged"] =
                damaged.iter().map(|(run, why)| json!({ "run": run, "damage": why.to_string() })).collect();
            print::json(&document);
        }
        OutputFormat::Text => {
            for (run, why) in &damaged {
                outln!("run {run} is corrupt: {}", escape(&why.to_string()));
            }
            outln!("Verified: {} of {} intact.", runs - damaged.len(), count(runs, "run"));
        }
    }
    if damaged.is_empty() {
        return Ok(Exit::Ok);
    }
    print::error("not all runs are intact; an earlier backup may have the corrupt ones whole");
    Ok(Exit::Failed)
}
