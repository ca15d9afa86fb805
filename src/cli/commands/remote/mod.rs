//! `refloat --server URL`: runs four verbs against a server's journal. They share their output code with the local verbs.

mod approve;
mod attach;
mod check;
mod client;
mod events;
mod runs;

use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory as _};

use super::{Cli, Verb};
use crate::args::CommonArgs;
use crate::runtime::{self, OrExit as _};
use client::ApiClient;
use refloat_base::exit::Exit;

/// The verbs and their options. A new option is refused until it is listed, so none is ever ignored.
const SUPPORTED: [(&str, &[&str]); 4] = [
    ("runs", &["kind", "status", "by", "since", "until", "search", "before", "chart", "duties", "limit"]),
    ("attach", &["from-now"]),
    ("approve", &["confirm", "refuse", "reason"]),
    ("check", &["inventory", "param", "diff", "textfile", "junit"]),
];

const WORK_LOCALLY: &str = "to work without the server, use --server ''";

/// The server that a command line is for, if any.
pub fn server<'a>(matches: &ArgMatches, common: &'a CommonArgs) -> Result<Option<&'a str>, Exit> {
    let url = common.server.as_deref().filter(|url| !url.is_empty());
    let (Some(url), Some((verb, matches))) = (url, matches.subcommand()) else { return Ok(None) };
    let typed = |id: &str| matches.value_source(id) == Some(ValueSource::CommandLine);
    let options = SUPPORTED.iter().find(|(name, _)| *name == verb).map(|(_, options)| *options);
    let journal = ["state", "store"].into_iter().find(|id| typed(id));
    if !typed("server") && (options.is_none() || journal.is_some() || common.caller.is_server()) {
        return Ok(None);
    }
    let options = options
        .ok_or_else(|| format!("`refloat {verb}` does not work with --server; runs, attach, approve and check do"))
        .or_exit(Exit::Usage)?;
    let command = Cli::command();
    let all = command.find_subcommand(verb).into_iter().flat_map(clap::Command::get_arguments);
    let mut given = all.filter(|arg| typed(arg.get_id().as_str())).filter_map(clap::Arg::get_long);
    match given.find(|name| !options.contains(name)).or(journal) {
        Some(name) => Err(format!("`{verb} --{name}` does not work with --server or REFLOAT_SERVER; {WORK_LOCALLY}"))
            .or_exit(Exit::Usage),
        None => Ok(Some(url)),
    }
}

/// Runs a verb that [`server`] has accepted.
pub fn run(url: &str, verb: &Verb, common: &CommonArgs) -> Result<Exit, Exit> {
    let client = ApiClient::new(url)?;
    let done = runtime::block_on(async {
        match verb {
            Verb::Runs(args) => runs::run(&client, args, common).await,
            Verb::Attach(args) => attach::run(&client, args, common).await,
            Verb::Approve(args) => approve::run(&client, args, common).await,
            Verb::Check(args) => check::run(&client, args, common).await,
            _ => Err("this verb does not work with --server").or_exit(Exit::Usage),
        }
    })?;
    if matches!(verb, Verb::Check(_) | Verb::Runs(_)) && matches!(done, Err(Exit::Unreachable | Exit::Text)) {
        errln!("help: {WORK_LOCALLY}");
    }
    done
}
