//! The command line: arguments and display. `commands` has the verbs, and `ui` the terminal.

#[macro_use]
mod ui;

mod args;
mod caller;
mod commands;
mod env;
mod runtime;

use std::process::ExitCode;

use clap::FromArgMatches as _;
use clap::error::{ContextKind, ContextValue};
use include_dir::Dir;

use args::OutputFormat;
use caller::CliCaller;
use commands::{Cli, Verb, complete, manual, remote};
use refloat_base::exit::Exit;
pub use ui::limits::limits;
use ui::{logging, print, verb_groups, welcome};

/// The flags for a dry run in other programs.
const DRY_RUN: [&str; 4] = ["--check", "-C", "--dry-run", "--noop"];

/// Replaces the tip for `run --check` and its like.
fn point_to_check(error: &mut clap::Error, words: &[String]) {
    let flag = error.get(ContextKind::InvalidArg).map(ToString::to_string).unwrap_or_default();
    if DRY_RUN.contains(&flag.as_str()) && words.iter().any(|word| word == "run") {
        let tip = "for a dry run, write `refloat check` in place of `refloat run`";
        error.remove(ContextKind::SuggestedArg);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
}

/// The verbs of other programs, and what does their job here.
const OTHER_VERBS: [(&str, &str); 6] = [
    ("init", "refloat needs no setup; start with a server: refloat diagnose HOST"),
    ("status", "for the state of a cluster: refloat diagnose HOST"),
    ("list", "try `refloat runbooks`, `refloat runs` or `refloat hosts`"),
    ("recover", "to find the recovery that fits: refloat diagnose HOST"),
    ("rollback", "to take back the changes of a run: refloat undo RUN"),
    ("history", "for earlier runs: refloat runs"),
];

/// Replaces the tip for such a verb, which names a verb that is only spelled alike.
fn point_to_verb(error: &mut clap::Error, words: &[String], command: &clap::Command) {
    let unknown = error.get(ContextKind::InvalidSubcommand).map(ToString::to_string).unwrap_or_default();
    let is_first =
        words.iter().take_while(|word| **word != unknown).all(|word| command.find_subcommand(word).is_none());
    if let Some((_, tip)) = OTHER_VERBS.iter().find(|(verb, _)| *verb == unknown && is_first) {
        error.remove(ContextKind::SuggestedSubcommand);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![(*tip).into()]));
    }
}

/// Runs the command line of this process. `manual` is the folder of the manual's pages.
pub fn main(version: &'static str, manual: &Dir<'_>) -> ExitCode {
    let words: Vec<String> = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    if let Some((complete::ASK, rest)) = words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        return ExitCode::from(complete::answer(rest, commands::command(version), manual).code());
    }
    let caller = CliCaller::of_process();
    let parsed = verb_groups::grouped(commands::command(version))
        .try_get_matches()
        .and_then(|matches| Ok((Cli::from_arg_matches(&matches)?, matches)));
    let (mut cli, matches) = match parsed {
        Ok(parsed) => parsed,
        Err(error) if caller.job().is_some() => {
            print::error(error.to_string().trim_start_matches("error: "));
            return ExitCode::from(Exit::Usage.code());
        }
        Err(mut error) => {
            point_to_check(&mut error, &words);
            point_to_verb(&mut error, &words, &commands::command(version));
            let unknown_verb = error.get(ContextKind::InvalidSubcommand).map(ToString::to_string);
            if let Some(topic) =
                unknown_verb.as_ref().filter(|verb| words.windows(2).any(|pair| pair[0] == "help" && pair[1] == **verb))
            {
                return ExitCode::from(manual::topic(topic, &commands::command(version), manual).code());
            }
            // a closed pipe is no reason for another error
            let _ = error.print();
            return ExitCode::from(if error.use_stderr() { Exit::Usage } else { Exit::Ok }.code());
        }
    };
    cli.common.caller = caller;
    env::settle_store(&mut cli.common);
    let log_format = if let Some(Verb::Serve(args)) = &cli.verb { args.log_format } else { OutputFormat::Text };
    logging::init(cli.common.verbose, log_format);
    env::crash_points();
    if let Err(error) = refloat_controller::connect_timeout() {
        print::error(error);
        return ExitCode::from(Exit::Usage.code());
    }
    let Some(verb) = &mut cli.verb else {
        // a script that lost its arguments must not take this for success
        print::tell(&welcome::text());
        return ExitCode::from(Exit::Usage.code());
    };
    print::warnings(&Vec::from_iter(refloat_project::untrusted().map(|why| why.to_string())));
    let server = remote::server(&matches, &cli.common);
    let (Ok(exit) | Err(exit)) = server.and_then(|server| {
        if let Some(url) = server {
            return remote::run(url, verb, &cli.common);
        }
        verb.find_libraries(&cli.common)?;
        verb.find_inventory(&cli.common)?;
        verb.run(&cli.common, version)
    });
    ExitCode::from(if exit == Exit::Ok && print::lost() { Exit::Failed } else { exit }.code())
}
