//! What a step can do to or learn of a host: actions (leaves that may change it), probes and guards (which only look).
//!
//! An action is one file here and one line below: a plain struct of what the author writes, for each host a [`Ready`] body in
//! which every text has been rendered, and what a [simulated] host answers to its scripts. What touches no host is a
//! [`controller_action`] instead. Only [`Ready::apply`] and [`Ready::stage`] are handed [`HostWriter`](crate::transport::HostWriter);
//! everything else sees [`HostReader`](crate::transport::HostReader) at most.

pub mod check;
mod command;
mod content;
pub mod controller_action;
mod describe;
mod ended;
mod errexit;
pub mod fleet;
pub mod guard;
mod leaf;
mod login;
mod output;
mod permissions;
pub mod probe;
mod programs;
pub mod reach;
pub mod registry;
pub mod schema;
mod script_file;
pub(crate) mod simulated;
mod staging;
pub mod transfer;
mod trees;
mod undo_script;
mod words;

/// Each action is a file here and a line there.
macro_rules! actions {
    ($($name:ident,)*) => {
        $(mod $name;)*

        /// What each says of itself.
        const ACTIONS: &[leaf::Entry] = &[$($name::ENTRY,)*];
    };
}

actions! {
    copy,
    directory,
    download,
    edit,
    file,
    http,
    link,
    r#move,
    note,
    pause,
    set_permissions,
    reboot,
    run,
    service,
    set,
}

pub use command::{Invoked, Program};
pub use controller_action::{ControllerAction, ControllerOutcome};
pub use describe::{Description, written};
pub use download::MAX_DOWNLOAD;
pub use ended::{ActionError, Applied, Printed};
pub use http::SENT as REQUEST_SENT;
pub use leaf::{Action, Cx, Effect, Holes, Logs, Ready};
pub use login::{Login, Script};
pub use output::Output;
pub use script_file::{MAX_SCRIPT_FILE, ScriptFile, Shebang, Source, typed};
pub use words::{absolute, clip, invalid, is_relative, known, seconds};

use ended::{blocked, stopped, succeed};
use login::body;
use permissions::staged_path;
use undo_script::put_back;
