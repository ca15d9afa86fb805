//! The first part of a check alone, for a server: lists the clusters of an inventory, or reads one.

use std::path::PathBuf;
use std::sync::Arc;

use crate::args::{CommonArgs, load};
use crate::env;
use crate::runtime::{self, OrExit as _};
use crate::ui::passwords::PasswordArgs;
use crate::ui::print;
use crate::ui::signals::CancelHandle;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_check::{Diagnoser, PlanningScope};
use refloat_journal::Journal;
use refloat_serve::jobs::Errand;
use refloat_transport::shared::SharedLinks;
use refloat_transport::ssh::TransportOptions;

pub fn run(
    errand: &Errand,
    files: &[PathBuf],
    scope: PlanningScope<'_>,
    password: &PasswordArgs,
    common: &CommonArgs,
) -> Result<Exit, Exit> {
    let (inventory, sources) = load::fresh(scope.inventory, common)?;
    let survey = match errand {
        Errand::Survey(survey) => survey,
        Errand::List(terms) => {
            print::json(&serde_json::json!(terms.list(&inventory)));
            return Ok(Exit::Ok);
        }
    };
    runtime::block_on_hosts(async {
        let handle = CancelHandle::quiet();
        let options =
            TransportOptions { passwords: password.read(&handle).await?, ..env::ssh_options(RunId::generate()) };
        let journal = Journal::write_at(&runtime::location(common)?).or_exit(Exit::Unreachable)?;
        let links = Arc::new(SharedLinks::new(options, None));
        let mut diagnoser = Diagnoser { inventory, sources, scope };
        let stored = Box::pin(diagnoser.read_cluster((survey, files), &journal, &links, &handle.cancel)).await;
        links.close().await;
        stored.map(|()| Exit::Ok).or_exit(Exit::Unreachable)
    })?
}
