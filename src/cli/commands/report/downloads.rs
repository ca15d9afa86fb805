//! `refloat report --downloads`: saves the files that a run fetched from its hosts.

use std::path::Path;

use indexmap::IndexMap;

use crate::args::{CommonArgs, OutputFormat};
use crate::runtime::VerbStop;
use crate::ui::{files, print};
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_controller as controller;
use refloat_journal::{ARTIFACT, Journal};
use refloat_report::escape;

/// The files are for this user only: secrets in them are not masked.
pub async fn save(journal: &Journal, run: &RunId, folder: &Path, common: &CommonArgs) -> Result<Exit, VerbStop> {
    let events = journal.events(run).await?;
    let blobs = events.iter().filter_map(|event| event.kind.blob());
    let downloads: IndexMap<_, _> = blobs.filter_map(|blob| Some((blob.file.strip_prefix(ARTIFACT)?, blob))).collect();
    let mut saved = Vec::new();
    let mut exit = Exit::Ok;
    for (name, blob) in downloads {
        let Some(bytes) = journal.blob(run, blob).await? else {
            let why = if journal.is_left_out(run, blob).await? {
                "was not exported; export the run again with --with-downloads"
            } else {
                "is missing or changed"
            };
            print::error(format!("the download {} {why}", escape(name)));
            exit = Exit::Failed;
            continue;
        };
        let file = folder.join(name.trim_start_matches('.').replace('/', "_"));
        let written = std::fs::create_dir_all(folder).and_then(|()| controller::files::replace(&file, &bytes, 0o600));
        written.map_err(|error| files::not_written(&file, &error))?;
        saved.push(file.display().to_string());
    }
    match common.output {
        OutputFormat::Json => print::json(&serde_json::json!(saved)),
        OutputFormat::Text if saved.is_empty() => outln!("No downloads to save."),
        OutputFormat::Text => outln!("{}", saved.iter().map(|file| escape(file)).collect::<Vec<_>>().join("\n")),
    }
    Ok(exit)
}
