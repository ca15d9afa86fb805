//! The source and destination of a file transfer, both unrendered and resolved for one placement.

use refloat_inventory::{HostName, Selector};
use refloat_template::{Plain, Text};

/// The unrendered source and destination.
#[derive(Debug)]
pub struct Transfer {
    pub from: Text<Plain>,
    pub host: TransferOrigin,
    pub user: SourceUser,
    pub to: Text<Plain>,
}

/// The host that has the file.
#[derive(Debug)]
pub enum TransferOrigin {
    /// The host that gets the copy.
    Receiver,
    /// The host that the step is about, even with `run_on`.
    Subject,
    Named(Selector),
}

/// The user that reads the file.
#[derive(Debug)]
pub enum SourceUser {
    /// The user of the step.
    Step,
    Login,
    Other(Text<Plain>),
}

impl Transfer {
    /// The selector of the source host, if the step names one.
    pub fn selector(&self) -> Option<&Selector> {
        if let TransferOrigin::Named(selector) = &self.host { Some(selector) } else { None }
    }

    /// Both paths, and whether each is on the controller, in a step with these `hosts` and `run_on`.
    pub fn paths(&self, hosts: Option<&Selector>, run_on: Option<&Selector>) -> [(&Text<Plain>, bool); 2] {
        let receiver = run_on.or(hosts);
        let source = match &self.host {
            TransferOrigin::Receiver => receiver,
            TransferOrigin::Subject => hosts,
            TransferOrigin::Named(selector) => Some(selector),
        };
        [(&self.from, source), (&self.to, receiver)]
            .map(|(path, on)| (path, on.and_then(Selector::single_name) == Some(HostName::CONTROLLER)))
    }
}

/// A transfer as the plan resolves it for one placement.
#[derive(Clone, Debug, Default)]
pub struct TransferRoute {
    /// The host that the step is about.
    pub subject: String,
    pub receiver: String,
    pub source: String,
    /// The user that reads the source; `None` for the login user.
    pub source_user: Option<String>,
    /// The base of relative paths on the controller.
    pub project: Option<String>,
    /// Whether the author wrote the step's `timeout`.
    pub timeout_is_set: bool,
    /// Whether the step has no automatic undo, so that nothing is kept for it.
    pub no_undo: bool,
}

/// The file that a rendered action reads.
#[derive(Clone, Debug)]
pub struct TransferSource {
    pub host: String,
    pub path: String,
}
