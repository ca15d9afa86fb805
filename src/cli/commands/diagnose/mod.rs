//! `refloat diagnose`: reads the hosts, reports problems, and recommends recoveries. It changes nothing by itself.

mod after;
mod agreed;
mod args;
pub mod copies;
mod evidence;
mod look;
mod search;
mod sitting;
mod unreached;
mod write;

use std::sync::Arc;

use crate::args::{CommonArgs, OutputFormat, load, scope};
use crate::runtime::{self, OrExit as _};
use crate::ui::print;
use crate::ui::signals::CancelHandle;
use crate::ui::terminal;
pub use after::RecoveredCluster;
pub use args::DiagnoseArgs;
use look::{Look, Looker};
use refloat_base::exit::Exit;
use refloat_base::health::Health;
use refloat_base::ids::RunId;
use refloat_check::{self as check, ChosenSurveys, Diagnoser, NoSurvey};
use refloat_report::escape;
use refloat_transport::shared::SharedLinks;

pub fn run(args: &DiagnoseArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    args.patience.apply();
    if let Some(file) = args.save.iter().chain(&args.save_inventory).find(|file| file.symlink_metadata().is_ok()) {
        return Err(format!("{} exists already; name a new file", escape(&file.display().to_string())))
            .or_exit(Exit::Usage);
    }
    if args.try_write && common.output == OutputFormat::Json {
        return Err("--try-write prints a run after the diagnosis; for JSON, use `refloat run AREA/try-write`")
            .or_exit(Exit::Usage);
    }
    with_servers(args, common, async |mut looker, diagnoser, (run, links)| {
        match first_look(&mut looker, diagnoser, (run, links)).await {
            Ok(look) if args.try_write => Box::pin(write::try_each(&looker, &look)).await,
            Ok(look) if terminal::is_attended(common) => Box::pin(sitting::stay(looker, look)).await,
            Ok(look) => {
                if let Some(run) = looker.halfway(&look) {
                    let retry = if run.is_cut_off() { "" } else { " --retry-failed" };
                    let id = &run.run;
                    let state = &run.state;
                    print::warnings(&[format!(
                        "run {id} has stopped halfway ({state}); to finish it first: refloat resume {id}{retry}"
                    )]);
                }
                looker.exit(&look, if look.view.state == Health::Healthy { Exit::Ok } else { Exit::Failed })
            }
            Err(exit) => exit,
        }
    })
}

/// Finds the servers and their surveys, and gives them to `work` with the connections.
fn with_servers<'a>(
    args: &'a DiagnoseArgs,
    common: &'a CommonArgs,
    work: impl AsyncFnOnce(Looker<'a>, Diagnoser<'a>, (RunId, &Arc<SharedLinks>)) -> Exit,
) -> Result<Exit, Exit> {
    let (inventory, sources) = load::fresh(&args.inventory, common)?;
    let mut diagnoser = Diagnoser { inventory, sources, scope: scope(&args.inventory, &args.param, None) };
    let (chosen, warnings) = check::applicable(args.area.as_deref(), &diagnoser);
    print::warnings(&warnings);
    let chosen = chosen.map_err(|why| {
        print::error(&why);
        if matches!(why, NoSurvey::Applies(_)) { Exit::Text } else { Exit::Usage }
    })?;
    runtime::block_on_hosts(async {
        let handle = CancelHandle::quiet();
        let passwords = args.password.read(&handle).await?;
        let mut looker = Looker::new(args, common, handle, passwords, warnings.is_empty());
        let (run, links) = looker.connections();
        let surveys = match chosen {
            ChosenSurveys::Applying(surveys) => Ok(surveys),
            ChosenSurveys::Searching(surveys, none) => {
                looker.search.servers(&mut diagnoser, surveys, &none, &links).await
            }
        };
        let exit = match surveys {
            Ok(surveys) => {
                looker.surveys = surveys;
                Box::pin(work(looker, diagnoser, (run, &links))).await
            }
            Err(exit) => exit,
        };
        links.close().await;
        Ok(exit)
    })?
}

/// Shows the diagnosis, and saves what the person wants to keep.
async fn first_look(
    looker: &mut Looker<'_>,
    diagnoser: Diagnoser<'_>,
    (run, links): (RunId, &Arc<SharedLinks>),
) -> Result<Look, Exit> {
    let look = looker.look(diagnoser, (run, Arc::clone(links)), true).await?;
    looker.show(&look);
    let evidence = looker.args.save.as_ref().map(|file| evidence::save(file, &look.view, &look.diagnosis, links));
    let saved = look.while_trying(looker.search.offer_to_save(&looker.surveys)).await;
    looker.saved = saved.clone().ok().flatten();
    looker.note(&look).await;
    evidence.transpose().and(saved).and(Ok(look))
}
