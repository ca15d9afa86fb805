//! The first part of a check alone, for a server: lists the clusters of an inventory, or reads one.

use std::path::PathBuf;
use std::sync::Arc;

use crate::base::exit::Exit;
use crate::base::ids::RunId;
use crate::check::{Diagnoser, Scope};
use crate::cli::args::{Common, load};
use crate::cli::env;
use crate::cli::runtime::{self, OrExit as _};
use crate::cli::ui::passwords::PasswordArgs;
use crate::cli::ui::print;
use crate::cli::ui::signals::CancelHandle;
use crate::journal::Journal;
use crate::project::{Applicable, Listed};
use crate::serve::jobs::Errand;
use crate::transport::shared::Shared;
use crate::transport::ssh::Options;

pub fn run(
    errand: &Errand,
    files: &[PathBuf],
    scope: Scope<'_>,
    password: &PasswordArgs,
    common: &Common,
) -> Result<Exit, Exit> {
    let (inventory, sources) = load::fresh(scope.inventory, common)?;
    let Errand::Survey(survey) = errand else {
        print::json(&serde_json::json!(Applicable::of(&inventory, files.iter().cloned().map(Listed::read).collect())));
        return Ok(Exit::Ok);
    };
    runtime::block_on_hosts(async {
        let handle = CancelHandle::quiet();
        let options = Options { passwords: password.read(&handle).await?, ..env::ssh_options(RunId::generate()) };
        let journal = Journal::write_at(&runtime::location(common)?).or_exit(Exit::Unreachable)?;
        let (links, mut diagnoser) = (Arc::new(Shared::new(options, None)), Diagnoser { inventory, sources, scope });
        let stored = Box::pin(diagnoser.read_cluster((survey, files), &journal, &links, &handle.cancel)).await;
        links.close().await;
        stored.map(|()| Exit::Ok).or_exit(Exit::Unreachable)
    })?
}
