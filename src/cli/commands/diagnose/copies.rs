//! `refloat copies`: lists the copies of data that recoveries have kept on the servers, and deletes chosen ones.

use std::path::{Path, PathBuf};

use clap::Args;

use super::args::DiagnoseArgs;
use super::look::Looker;
use crate::args::{Common, Output, Params};
use crate::ui::passwords::PasswordArgs;
use crate::ui::progress::Progress;
use crate::ui::{help_text, print};
use refloat_base::exit::Exit;
use refloat_check::copies_runbook;
use refloat_project::{self as project, Listed};
use refloat_report::{copies_text, escape};
use refloat_view::{KeptCopies, KeptCopy};

#[derive(Args, Debug)]
#[command(override_usage = "refloat copies [OPTIONS] [AREA] [HOST]...", after_help = help_text::COPIES)]
pub struct CopiesArgs {
    /// Only the copies of this system, such as `consul` [default: all].
    #[arg(value_name = "AREA")]
    area: Option<String>,
    /// Servers to start from, as ssh takes them, in place of an inventory.
    #[arg(value_name = "HOST", conflicts_with = "inventory")]
    hosts: Vec<String>,
    /// Inventory file, folder, program or list of hosts; repeatable.
    #[arg(short, long, value_name = "FILE")]
    inventory: Vec<PathBuf>,
    /// Find the pods of Consul, Vault and OpenBao in this Kubernetes namespace.
    #[arg(short, long, value_name = "NAME", conflicts_with_all = ["inventory", "hosts"])]
    namespace: Option<String>,
    /// Find them with this context of kubectl [default: the current one].
    #[arg(long, value_name = "NAME", conflicts_with_all = ["inventory", "hosts"])]
    context: Option<String>,
    #[command(flatten)]
    param: Params,
    /// Log in to the other members that these servers name, without asking.
    #[arg(long)]
    all_members: bool,
    /// Delete the copy HOST:PATH, or all copies of a run, after a question; repeatable.
    #[arg(long, value_name = "COPY")]
    delete: Vec<String>,
    #[command(flatten)]
    password: PasswordArgs,
}

pub fn run(args: &CopiesArgs, common: &Common) -> Result<Exit, Exit> {
    let mut servers = DiagnoseArgs {
        area: args.area.clone(),
        hosts: args.hosts.clone(),
        namespace: args.namespace.clone(),
        context: args.context.clone(),
        all_members: args.all_members,
        password: args.password.clone(),
        ..DiagnoseArgs::of(args.inventory.clone(), args.param.clone())
    };
    servers.find_inventory(common)?;
    super::with_servers(&servers, common, async |looker, mut diagnoser, (_, links)| {
        let progress = Progress::show("Looking for kept copies");
        let all = diagnoser.copies(&looker.surveys, links.clone(), &looker.handle.cancel).await;
        progress.erase();
        if looker.handle.is_cancelled() {
            return Exit::Cancelled;
        }
        if !args.delete.is_empty() {
            return Box::pin(delete(&looker, &all, &args.delete)).await;
        }
        match common.output {
            Output::Json => print::json(&serde_json::json!({ "services": all })),
            Output::Text => out!("{}", copies_text(&all, print::look())),
        }
        let is_whole = looker.search.has_all_members() && all.iter().all(|it| it.unread.is_empty());
        if is_whole { Exit::Ok } else { Exit::Failed }
    })
}

async fn delete(looker: &Looker<'_>, all: &[KeptCopies], names: &[String]) -> Exit {
    let is_named = |copy: &KeptCopy, name: &String| copy.run == *name || copy.place() == *name;
    let unknown = names.iter().find(|name| !all.iter().flat_map(|it| &it.copies).any(|copy| is_named(copy, name)));
    if let Some(name) = unknown {
        print::warnings(&all.iter().flat_map(|it| it.unread.clone()).collect::<Vec<_>>());
        print::error(format!(
            "`{}` is no kept copy, and no run that has one; list them without --delete",
            escape(name)
        ));
        return Exit::Usage;
    }
    for (survey, KeptCopies { service, copies, .. }) in looker.surveys.iter().zip(all) {
        let chosen = names.iter().filter(|name| copies.iter().any(|copy| is_named(copy, name)));
        let (chosen, runbook) = (chosen.map(String::as_str).collect::<Vec<_>>(), copies_runbook(service));
        let book = Listed::read(project::find(Path::new(&runbook), ".yaml")).book;
        let Some(book) = book.filter(|_| !chosen.is_empty()) else { continue };
        let params = survey.params(&looker.args.param).into_iter().filter(|(name, _)| book.params.contains_key(name));
        let ended = looker.run(&runbook, params.chain([("delete".to_owned(), chosen.join(","))]).collect()).await;
        if ended != Exit::Ok {
            return ended;
        }
    }
    Exit::Ok
}
