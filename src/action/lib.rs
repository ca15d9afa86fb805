//! Actions, which may change a host, and probes and guards, which only read it.
//!
//! Each action has one file here and one line in the list below. The file has a plain struct of the action's keys, a
//! [`PreparedAction`] body that is rendered for each host, and the answers of a [simulated] host to its scripts. An action that
//! touches no host is a [`controller_action`]. Only the methods of [`PreparedAction`] that stage, apply or undo get a
//! [`HostWriter`](refloat_transport::HostWriter); all others get at most a [`HostReader`](refloat_transport::HostReader).

pub mod check;
mod command;
mod content;
pub mod controller_action;
mod describe;
mod ended;
mod errexit;
pub mod fleet;
pub mod guard;
pub mod inspect;
mod leaf;
mod login;
mod masking;
mod output;
mod permissions;
pub mod probe;
mod programs;
pub mod reach;
pub mod registry;
pub mod schema;
mod script_file;
mod shell_rules;
pub mod simulated;
mod staging;
mod supply;
pub mod transfer;
mod trees;
mod undo_script;
mod wildcards;
mod words;

/// Declares the module of each action, and lists its entry in `ACTIONS`.
macro_rules! actions {
    ($($name:ident,)*) => {
        $(mod $name;)*

        const ACTIONS: &[leaf::ActionEntry] = &[$($name::ENTRY,)*];
    };
}

actions! {
    causes,
    copy,
    directory,
    download,
    edit,
    end,
    file,
    follow,
    http,
    link,
    r#move,
    note,
    pause,
    set_permissions,
    quorum,
    reboot,
    run,
    service,
    set,
}

pub use command::{InvokedCommand, InvokedProgram};
pub use controller_action::{ControllerAction, ControllerOutcome, RunEnding};
pub use describe::{ActionDescription, written};
pub use download::MAX_DOWNLOAD;
pub use ended::{ActionError, ActionOutput, ActionResult};
pub use http::SENT as REQUEST_SENT;
pub use leaf::{Action, ActionContext, LogsToMark, PlaceholderPolicy, PreparedAction, RerunEffect};
pub use login::{BuiltInScript, StepLogin};
pub use masking::private_text;
pub use r#move::moved;
pub use output::OutputText;
pub use programs::StartedPrograms;
pub use script_file::{MAX_SCRIPT_FILE, ScriptFile, ScriptSource, Shebang, typed};
pub use service::ServiceAction;
pub use service::started::ServiceChange;
pub use shell_rules::ShellRules;
pub use wildcards::{UNEXPANDED_PATH, check_written_path};
pub use words::{absolute, clip, invalid, is_relative, known, seconds};

use ended::{blocked, stopped, succeed};
use login::body;
use permissions::staged_path;
use undo_script::put_back;
