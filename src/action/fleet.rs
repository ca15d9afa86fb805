//! The view of a run for guards and picks: hosts, links and scopes. The executor implements it.

use std::fmt;
use std::sync::Arc;

use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostic;
use refloat_inventory::Selector;
use refloat_template::{EvalError, Scope, Value};
use refloat_transport::destination::SshDestination;
use refloat_transport::{Link, LinkError};

use super::StepLogin;
use refloat_transport::silences::{PortPatience, SilentPorts};

/// The host that an action or probe is about, and the host on which it runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Placement {
    /// The host that it is about, whose scope its templates use.
    pub subject: String,
    /// The host on which it runs.
    pub executor: String,
}

impl Placement {
    /// On the host itself.
    pub fn at(host: impl Into<String>) -> Self {
        let host = host.into();
        Self { subject: host.clone(), executor: host }
    }

    /// Whether it runs on a host other than its subject.
    pub fn is_elsewhere(&self) -> bool {
        self.subject != self.executor
    }
}

impl fmt::Display for Placement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_elsewhere() {
            write!(f, "{} (on {})", self.subject, self.executor)
        } else {
            f.write_str(&self.subject)
        }
    }
}

#[derive(Clone, Debug, thiserror::Error)]
pub enum NoLink {
    #[error(transparent)]
    Failed(#[from] LinkError),
    #[error("not connected at the start of the run")]
    NotConnected,
}

/// A read-only view of the run's hosts.
pub trait Fleet: Send + Sync {
    /// The hosts that a selector currently matches, including picks.
    fn resolve(&self, selector: &Selector) -> Result<Vec<String>, Diagnostic>;
    /// Why a guard on these hosts would ask nobody; `None` if there are some, or if the runbook allows none.
    fn nobody(&self, _hosts: &Selector) -> Option<String> {
        None
    }
    /// The scope of a host, or of no host, with the probe's `result` if there is one.
    fn scope<'a>(&'a self, host: Option<&'a str>, result: Option<Value>) -> Box<dyn Scope + Send + Sync + 'a>;
    fn link(&self, host: &str) -> Result<Arc<dyn Link>, NoLink>;
    /// The step's user and environment at a placement.
    fn login(&self, placement: &Placement) -> Result<StepLogin, EvalError>;
    /// The address and SSH port of a host.
    fn address(&self, host: &str) -> (String, u16);
    /// The way to a host by the SSH settings, which may be alone in knowing its name.
    fn destination<'a>(&'a self, _host: &'a str) -> BoxFuture<'a, SshDestination> {
        Box::pin(std::future::ready(SshDestination::default()))
    }

    /// All hosts, in inventory order.
    fn inventory(&self) -> Vec<String>;
    /// The ports that the run has found silent.
    fn silences(&self) -> &SilentPorts;
    /// The time that `down` waits for silent ports in this step.
    fn patience(&self) -> PortPatience;
}
