//! A file that goes from one place to another: as it is written, and between whom it goes at one placement.

use crate::inventory::{HostName, Selector};
use crate::template::{Plain, Text};

/// The two ends, as they are written.
#[derive(Debug)]
pub struct Transfer {
    pub from: Text<Plain>,
    pub host: SourceHost,
    pub user: SourceUser,
    pub to: Text<Plain>,
}

/// Which host has the file.
#[derive(Debug)]
pub enum SourceHost {
    /// The one that gets the copy.
    Receiver,
    /// The one that the step is about, also with `run_on`.
    Subject,
    Named(Selector),
}

/// Who reads it there.
#[derive(Debug)]
pub enum SourceUser {
    /// The user of the step.
    Step,
    Login,
    Other(Text<Plain>),
}

impl Transfer {
    /// The host that has the file, if it is another one than those of the step.
    pub fn selector(&self) -> Option<&Selector> {
        if let SourceHost::Named(selector) = &self.host { Some(selector) } else { None }
    }

    /// Both paths, and whether each is on the controller, in a step with these `hosts` and `run_on`.
    pub fn paths(&self, hosts: Option<&Selector>, run_on: Option<&Selector>) -> [(&Text<Plain>, bool); 2] {
        let receiver = run_on.or(hosts);
        let source = match &self.host {
            SourceHost::Receiver => receiver,
            SourceHost::Subject => hosts,
            SourceHost::Named(selector) => Some(selector),
        };
        [(&self.from, source), (&self.to, receiver)]
            .map(|(path, on)| (path, on.and_then(Selector::single_name) == Some(HostName::CONTROLLER)))
    }
}

/// What the plan knows of a transfer at one placement.
#[derive(Clone, Debug, Default)]
pub struct Route {
    /// Whom the step is about.
    pub subject: String,
    pub receiver: String,
    pub source: String,
    /// Who reads there; none: the login user.
    pub source_user: Option<String>,
    /// Where relative paths of the controller begin.
    pub project: Option<String>,
    /// Whether the author wrote the step's `timeout`.
    pub timeout_is_set: bool,
    /// Whether the step has no automatic undo, so that nothing is kept for it.
    pub no_undo: bool,
}

/// The file that a rendered action reads.
#[derive(Clone, Debug)]
pub struct Source {
    pub host: String,
    pub path: String,
}
