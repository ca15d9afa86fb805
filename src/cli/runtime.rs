//! Runs the asynchronous part of a verb, and turns errors into exit codes.

use std::fmt::Display;
use std::path::PathBuf;

use futures_util::future::LocalBoxFuture;
use tokio::runtime::Builder;

use super::args::CommonArgs;
use super::env;
use super::ui::print;
use refloat_base::exit::Exit;
use refloat_base::ids::RunId;
use refloat_exec::EngineError;
use refloat_journal::{Journal, JournalError, JournalLocation};

/// Why the work of a verb stops.
pub enum VerbStop {
    /// The reason was printed.
    Exit(Exit),
    Engine(EngineError),
}

impl From<Exit> for VerbStop {
    fn from(exit: Exit) -> Self {
        Self::Exit(exit)
    }
}

impl From<EngineError> for VerbStop {
    fn from(error: EngineError) -> Self {
        Self::Engine(error)
    }
}

impl From<JournalError> for VerbStop {
    fn from(error: JournalError) -> Self {
        Self::Engine(EngineError::Journal(error))
    }
}

impl From<refloat_event::IllegalEvent> for VerbStop {
    fn from(error: refloat_event::IllegalEvent) -> Self {
        JournalError::from(error).into()
    }
}

impl VerbStop {
    /// The exit code. `print` prints an error of the journal, and chooses its code.
    pub fn exit(self, print: impl FnOnce(&JournalError) -> Exit) -> Exit {
        match self {
            Self::Exit(exit) => exit,
            Self::Engine(EngineError::Journal(error)) => print(&error),
            Self::Engine(EngineError::Lock(why)) => {
                print::reason(*why);
                Exit::Refused
            }
            Self::Engine(error) => {
                print::error(&error);
                error.exit()
            }
        }
    }
}

/// Ends a verb on an error.
pub trait OrExit<T> {
    /// Prints the error, and returns the exit code in its place.
    fn or_exit(self, exit: Exit) -> Result<T, Exit>;
}

impl<T, E: Display> OrExit<T> for Result<T, E> {
    fn or_exit(self, exit: Exit) -> Result<T, Exit> {
        self.map_err(|why| {
            print::error(why);
            exit
        })
    }
}

pub fn location(common: &CommonArgs) -> Result<JournalLocation, Exit> {
    env::location(common).or_exit(Exit::Unreachable)
}

pub fn state(common: &CommonArgs) -> Result<PathBuf, Exit> {
    env::state(common).or_exit(Exit::Unreachable)
}

/// Prints why the journal cannot be used.
pub fn no_journal(error: &JournalError) -> Exit {
    print::failure(error);
    Exit::Unreachable
}

/// Prints why a run cannot be continued, or its journal not read.
pub fn not_continued(error: &JournalError) -> Exit {
    print::failure(error);
    if matches!(error, JournalError::Away { .. } | JournalError::Alive { .. } | JournalError::ResumedMeanwhile { .. }) {
        Exit::Refused
    } else {
        Exit::Unreachable
    }
}

/// Runs a verb that needs the journal and no host.
pub fn with_journal<T>(
    common: &CommonArgs,
    work: impl AsyncFnOnce(&JournalLocation) -> Result<T, VerbStop>,
) -> Result<T, Exit> {
    let location = location(common)?;
    block_on(work(&location))?.map_err(|stop| stop.exit(no_journal))
}

/// The run that the user names, else the latest.
pub async fn find_run(journal: &Journal, run: Option<&str>) -> Result<RunId, JournalError> {
    match run {
        Some(run) => journal.find(run).await,
        None => journal.latest().await,
    }
}

/// Runs a future on this thread.
pub fn block_on<T>(work: impl Future<Output = T>) -> Result<T, Exit> {
    let runtime = Builder::new_current_thread().enable_all().build();
    Ok(runtime.map_err(|error| no_runtime(&error))?.block_on(boxed(work)))
}

/// Runs a future that connects to hosts.
pub fn block_on_hosts<T>(work: impl Future<Output = T>) -> Result<T, Exit> {
    // A run goes down the stack for each group and each `use`, by 300 KiB without optimization. Unused pages cost nothing.
    const STACK: usize = 32 << 20;
    let runtime = Builder::new_multi_thread().worker_threads(2).thread_stack_size(STACK).enable_all().build();
    let runtime = runtime.map_err(|error| no_runtime(&error))?;
    let done = runtime.block_on(boxed(work));
    env::report_crash_points();
    // does not wait for a thread that still reads the terminal
    runtime.shutdown_background();
    Ok(done)
}

/// tokio compiles `block_on` once for each type of future.
fn boxed<'a, T>(work: impl Future<Output = T> + 'a) -> LocalBoxFuture<'a, T> {
    Box::pin(work)
}

/// Prints an error in starting the async runtime.
pub fn no_runtime(error: &std::io::Error) -> Exit {
    print::error(format!("cannot start the async runtime: {error}"));
    Exit::Unreachable
}
