//! The command line: the list of verbs, one file for each, and below them what verbs share. Everything that touches the
//! terminal, the environment or the exit code is here or in `report`.

#[macro_use]
mod print;

mod actions;
mod approval_socket;
mod approve;
mod args;
mod attach;
mod bundle;
mod cancel;
mod check;
mod doctor;
mod downloads;
mod drift;
mod drill;
mod duty;
mod dynamic_inventory;
mod env;
mod execute;
mod files;
mod help_text;
mod hidden_input;
mod hosts;
mod job;
mod job_labs;
mod lab;
mod last_runs;
mod limits;
mod live_output;
mod load;
mod login;
mod manual;
mod migrate;
mod new;
mod notify;
mod operator;
mod passwords;
mod plan;
mod plan_file;
mod plan_text;
mod planned;
mod program;
mod readiness;
mod remote;
mod report;
mod resume;
mod run;
mod run_filter;
mod runbooks;
mod runs;
mod runtime;
mod schema;
mod secrets;
mod serve;
mod serve_jobs;
mod serve_logins;
mod session;
mod show;
mod signals;
mod test;
mod test_from_run;
mod trust;
mod undo;
mod usual_time;
mod validate;
mod verbs;
mod welcome;
mod why;

use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _};

use crate::base::exit::Exit;
pub use limits::limits;
use runtime::OrExit as _;
use verbs::Cli;

/// Runs the command line of this process.
#[must_use]
pub fn main() -> ExitCode {
    job::follow_server();
    let parsed = Cli::command().try_get_matches().and_then(|matches| Ok((Cli::from_arg_matches(&matches)?, matches)));
    let (mut cli, matches) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => {
            // a closed pipe is no reason for another error
            let _ = error.print();
            return ExitCode::from(if error.use_stderr() { Exit::Usage } else { Exit::Ok }.code());
        }
    };
    env::settle_store(&mut cli.common);
    env::tracing(cli.common.verbose);
    env::crash_points();
    let Some(verb) = &cli.verb else {
        // a script that lost its arguments must not take this for success
        print::tell(&welcome::text());
        return ExitCode::from(Exit::Usage.code());
    };
    let server = remote::server(&matches, &cli.common).or_exit(Exit::Usage);
    let (Ok(exit) | Err(exit)) = server.and_then(|server| match server {
        Some(url) => remote::run(url, verb, &cli.common),
        None => verb.run(&cli.common),
    });
    ExitCode::from(if exit == Exit::Ok && print::lost() { Exit::Failed } else { exit }.code())
}
