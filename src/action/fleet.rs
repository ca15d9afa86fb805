//! What guards and picks see of a run: the hosts, the links to them, and the names that expressions may use. The
//! executor implements it.

use std::fmt;
use std::sync::Arc;

use crate::base::diag::Diagnostic;
use crate::inventory::Selector;
use crate::template::{EvalError, Scope, Value};
use crate::transport::{Link, LinkError};

use super::Login;
use crate::transport::silences::{Patience, Silences};

/// Where something is done or asked: whom it is about, whose names its texts read, and on which host it happens.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Placement {
    /// Whom it is about.
    pub subject: String,
    /// Where it happens.
    pub executor: String,
}

impl Placement {
    /// On the host itself.
    pub fn at(host: impl Into<String>) -> Self {
        let host = host.into();
        Self { subject: host.clone(), executor: host }
    }

    /// Whether it happens on another host than the one it is about.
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

/// Why a run has no link to a host.
#[derive(Clone, Debug, thiserror::Error)]
pub enum NoLink {
    #[error(transparent)]
    Failed(#[from] LinkError),
    #[error("not connected at the start of the run")]
    NotConnected,
}

/// A view of the run that can ask hosts but change none.
pub trait Fleet: Send + Sync {
    /// The hosts that a selector means now (picks included).
    fn resolve(&self, selector: &Selector) -> Result<Vec<String>, Diagnostic>;
    /// The names in the eyes of one host (`None`: of no host), with `result` when a probe gave one.
    fn scope<'a>(&'a self, host: Option<&'a str>, result: Option<Value>) -> Box<dyn Scope + Send + Sync + 'a>;
    fn link(&self, host: &str) -> Result<Arc<dyn Link>, NoLink>;
    /// The surroundings of the step at a placement.
    fn login(&self, placement: &Placement) -> Result<Login, EvalError>;
    /// The address to connect to, and ssh's port there.
    fn address(&self, host: &str) -> (String, u16);
    /// Every host of the inventory, in its order.
    fn inventory(&self) -> Vec<String>;
    /// The ports that the run has found silent.
    fn silences(&self) -> &Silences;
    /// How long `down` waits for them in this step.
    fn patience(&self) -> Patience;
}
