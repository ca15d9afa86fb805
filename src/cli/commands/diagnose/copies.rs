//! `refloat copies`: lists the copies of data that recoveries have kept on the servers, and deletes chosen ones.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Args;

use super::args::DiagnoseArgs;
use super::look::Looker;
use crate::args::{CommonArgs, OutputFormat, ParamArgs};
use crate::runtime;
use crate::ui::passwords::PasswordArgs;
use crate::ui::progress::ProgressLine;
use crate::ui::{help_text, print};
use refloat_base::exit::Exit;
use refloat_check::copies_runbook;
use refloat_journal::Journal;
use refloat_project::{self as project, CatalogEntry};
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
    param: ParamArgs,
    /// Log in to the other members that these servers name, without asking.
    #[arg(long)]
    all_members: bool,
    /// Delete the copy HOST:PATH, or all copies of a run, after a question; repeatable.
    #[arg(long, value_name = "COPY")]
    delete: Vec<String>,
    #[command(flatten)]
    password: PasswordArgs,
}

pub fn run(args: &CopiesArgs, common: &CommonArgs) -> Result<Exit, Exit> {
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
    let names = args.delete.iter().map(|name| from_journal(name, common)).collect::<Result<Vec<_>, _>>()?;
    super::with_servers(&servers, common, async |looker, mut diagnoser, (_, links)| {
        let progress = ProgressLine::show("Looking for kept copies");
        let all = diagnoser.copies(&looker.surveys, links.clone(), &looker.handle.cancel).await;
        progress.erase();
        if looker.handle.is_cancelled() {
            return Exit::Cancelled;
        }
        if !names.is_empty() {
            return Box::pin(delete(&looker, &all, &names)).await;
        }
        match common.output {
            OutputFormat::Json => print::json(&serde_json::json!({ "services": all })),
            OutputFormat::Text => out!("{}", copies_text(&all, print::look())),
        }
        let is_whole = looker.search.has_all_members() && all.iter().all(|copies| copies.unread.is_empty());
        if is_whole { Exit::Ok } else { Exit::Failed }
    })
}

/// Replaces `@N` with the ID of that run. Other names need no journal, since a colleague's run may have kept the copy.
fn from_journal(name: &str, common: &CommonArgs) -> Result<String, Exit> {
    if !name.starts_with('@') {
        return Ok(name.to_owned());
    }
    runtime::with_journal(common, async |location| Ok(Journal::read_at(location)?.find(name).await?.to_string()))
}

/// Completes the beginning of a run's ID. A copy's `HOST:PATH` stays as it is.
fn full_name(copies: &[&KeptCopy], name: &str) -> Result<String, String> {
    if copies.iter().any(|copy| copy.run == name || copy.place() == name) {
        return Ok(name.to_owned());
    }
    let start = name.to_lowercase();
    let runs = copies.iter().map(|copy| copy.run.as_str()).filter(|run| !start.is_empty() && run.starts_with(&start));
    match &Vec::from_iter(runs.collect::<BTreeSet<_>>())[..] {
        [] => Err(format!("`{name}` is no kept copy, and no run that has one; list them without --delete")),
        [run] => Ok((*run).to_owned()),
        runs => Err(format!("`{name}` is the beginning of several runs; name one of {}", runs.join(", "))),
    }
}

async fn delete(looker: &Looker<'_>, all: &[KeptCopies], names: &[String]) -> Exit {
    let kept: Vec<&KeptCopy> = all.iter().flat_map(|copies| &copies.copies).collect();
    let names = match names.iter().map(|name| full_name(&kept, name)).collect::<Result<Vec<_>, _>>() {
        Ok(names) => names,
        Err(why) => {
            print::warnings(&all.iter().flat_map(|copies| copies.unread.clone()).collect::<Vec<_>>());
            print::error(escape(&why));
            return Exit::Usage;
        }
    };
    let is_named = |copy: &KeptCopy, name: &String| copy.run == *name || copy.place() == *name;
    for (survey, KeptCopies { service, copies, .. }) in looker.surveys.iter().zip(all) {
        let chosen = names.iter().filter(|name| copies.iter().any(|copy| is_named(copy, name)));
        let chosen = chosen.map(String::as_str).collect::<Vec<_>>();
        let runbook = copies_runbook(service);
        let book = CatalogEntry::read(project::find(Path::new(&runbook), ".yaml")).book;
        if chosen.is_empty() {
            continue;
        }
        let Some(book) = book else { continue };
        let params = survey.params(&looker.args.param).into_iter().filter(|(name, _)| book.params.contains_key(name));
        let ended = looker.run(&runbook, params.chain([("delete".to_owned(), chosen.join(","))]).collect()).await;
        if ended != Exit::Ok {
            return ended;
        }
    }
    Exit::Ok
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(name: &str) -> Result<String, String> {
        let copy = |host: &str, run: &str| KeptCopy {
            host: host.to_owned(),
            path: format!("/raft.fenced-{run}"),
            run: run.to_owned(),
            ..KeptCopy::default()
        };
        full_name(&[&copy("a", "01mb1x"), &copy("b", "01mb1x"), &copy("b", "01mb2y")], name)
    }

    #[test]
    fn beginning_of_an_id_names_its_run() {
        assert_eq!(["01mb1", "01MB1", "01mb1x"].map(|name| named(name).unwrap()), ["01mb1x"; 3]);
        assert!(named("01mb").unwrap_err().ends_with("name one of 01mb1x, 01mb2y"));
    }

    #[test]
    fn place_must_be_whole() {
        assert_eq!(named("a:/raft.fenced-01mb1x").unwrap(), "a:/raft.fenced-01mb1x");
        for name in ["a:/raft", ""] {
            assert!(named(name).unwrap_err().contains("is no kept copy"), "{name}");
        }
    }
}
