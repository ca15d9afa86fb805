//! `refloat cancel` and `refloat note`: send requests to the process that executes a run.

use std::time::Duration;

use clap::Args;

use crate::args::CommonArgs;
use crate::runtime;
use crate::ui::{help_text, print};
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_controller as controller;
use refloat_journal::{
    Journal, JournalError, JournalLocation, RunRequestAnswer, RunRequestKind, RunRequestResult, RunStatus,
};

/// `refloat cancel`: the same as Ctrl-C in the terminal of the run.
#[derive(Args, Debug)]
#[command(after_help = help_text::CANCEL)]
pub struct CancelArgs {
    /// ID or number of a run; `@1` is the latest.
    #[arg(value_name = "RUN")]
    pub run: String,
    /// Also stop running steps on the hosts, as a second cancel does.
    #[arg(long)]
    pub now: bool,
}

#[derive(Args, Debug)]
#[command(after_help = help_text::NOTE)]
pub struct NoteArgs {
    /// ID or number of a run; `@1` is the latest.
    #[arg(value_name = "RUN")]
    pub run: String,
    /// Text to add to the report, with your name and the time.
    #[arg(value_name = "TEXT", required = true)]
    pub text: Vec<String>,
}

/// A live process answers within a fraction of a second.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

pub fn cancel(args: &CancelArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    runtime::with_journal(common, async |location| {
        let (journal, run) = find(location, &args.run).await?;
        let reply = journal.ask(&run, &sender(), &RunRequestKind::Cancel { now: args.now }, ANSWER_TIMEOUT).await?;
        match reply {
            RunRequestResult::Answered(RunRequestAnswer::Accepted(words)) => {
                sayln!("Run {run}: {words}.");
                if !args.now {
                    sayln!("If a step does not finish, stop it: refloat cancel {run} --now");
                }
                sayln!("Watch the run: refloat attach {run}");
                Ok(Exit::Ok)
            }
            RunRequestResult::Answered(RunRequestAnswer::Refused(why)) => Ok(refused(&run, &why)),
            RunRequestResult::Gone => Ok(refused(&run, &gone(&journal, &run).await?)),
            RunRequestResult::Silent => Ok(silent(&journal, &run)),
        }
    })
}

pub fn note(args: &NoteArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    runtime::with_journal(common, async |location| {
        let (journal, run) = find(location, &args.run).await?;
        let want = RunRequestKind::Note { text: args.text.join(" ") };
        // its process may end, or another one resume the run, between two attempts
        for _ in 0..3 {
            match journal.ask(&run, &sender(), &want, ANSWER_TIMEOUT).await? {
                RunRequestResult::Answered(RunRequestAnswer::Accepted(_)) => return Ok(noted(&run)),
                RunRequestResult::Silent => return Ok(silent(&journal, &run)),
                RunRequestResult::Gone | RunRequestResult::Answered(RunRequestAnswer::Refused(_)) => {}
            }
            let open = Journal::write_at(location)?;
            match open.note(&run, &sender(), &args.text.join(" ")).await {
                Ok(()) => return Ok(noted(&run)),
                Err(JournalError::Alive { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(refused(&run, "the run is changing state; try again"))
    })
}

fn noted(run: &RunId) -> Exit {
    sayln!("Added the note to run {run}.");
    Exit::Ok
}

fn refused(run: &RunId, why: &str) -> Exit {
    print::error(format!("run {run}: {why}"));
    Exit::Refused
}

fn silent(journal: &Journal, run: &RunId) -> Exit {
    let seconds = ANSWER_TIMEOUT.as_secs();
    let owner = journal.owner(run);
    print::error(format!(
        "run {run}: its process ({owner}) did not answer within {seconds} s, so the request was withdrawn. The process may be suspended, or use another state folder. For the progress of the run: refloat report {run}"
    ));
    Exit::Unreachable
}

/// Explains why no process answers for a run.
async fn gone(journal: &Journal, run: &RunId) -> Result<String, JournalError> {
    Ok(match journal.summary(run).await?.status {
        RunStatus::Closed(verdict) => {
            format!("already ended: {}. For details, run: refloat report {run}", verdict.words())
        }
        RunStatus::CutOff => format!(
            "interrupted already: its process has died, but steps may still be running on the hosts. What may have run: refloat report {run}"
        ),
        RunStatus::Alive => "another process has just resumed it; try again".to_owned(),
    })
}

fn sender() -> String {
    format!("{}@{}", controller::operator(), controller::name())
}

/// Finds a run without reading its history, so that it can be cancelled in a damaged journal too.
async fn find(location: &JournalLocation, run: &str) -> Result<(Journal, RunId), JournalError> {
    let journal = Journal::read_at(location)?;
    let run = journal.find(run).await?;
    Ok((journal, run))
}
