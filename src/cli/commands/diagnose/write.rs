//! `--try-write`: runs `AREA/try-write` for each service that a diagnosis has found to be up.

use std::path::Path;

use super::look::{Look, Looker};
use crate::ui::print;
use refloat_base::exit::Exit;
use refloat_base::health::Health;
use refloat_project::{self as project, CatalogEntry};

/// Returns the exit code of the diagnosis, unless a write has failed.
pub(super) async fn try_each(looker: &Looker<'_>, look: &Look) -> Exit {
    let mut exit = if look.view.state == Health::Healthy { Exit::Ok } else { Exit::Failed };
    for (survey, found) in looker.surveys.iter().zip(&look.diagnosis.findings) {
        let name = format!("{}/try-write", found.service());
        let Some(book) = CatalogEntry::read(project::find(Path::new(&name), ".yaml")).book else {
            print::warnings(&[format!("no write was tried: there is no runbook {name}")]);
            continue;
        };
        if !matches!(found.state, Health::Healthy | Health::Degraded) {
            print::warnings(&[format!(
                "no write was tried: the state of {} is {}",
                found.service(),
                found.state.word()
            )]);
            continue;
        }
        let params = survey.params(&looker.args.param).into_iter().filter(|(name, _)| book.params.contains_key(name));
        outln!("");
        let ended = looker.run(&name, params.collect()).await;
        match ended {
            Exit::Ok => outln!("{} takes writes.", found.service()),
            Exit::Cancelled => return ended,
            _ => exit = Exit::Failed,
        }
    }
    looker.exit(look, exit)
}
