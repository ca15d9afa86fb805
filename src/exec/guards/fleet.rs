//! Gives guards and probes access to the hosts of a run.

use std::sync::Arc;

use crate::hosts::Hosts;
use crate::position::WalkPosition;
use refloat_action::StepLogin;
use refloat_action::fleet::{Fleet, NoLink, Placement};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostic;
use refloat_inventory::{HostName, Inventory, Selector};
use refloat_plan::HostValues;
use refloat_runbook::{Step, StepBody};
use refloat_template::{EvalError, Scope, Value};
use refloat_transport::Link;
use refloat_transport::destination::SshDestination;
use refloat_transport::silences::{PortPatience, SilentPorts};

const SSH_PORT: u16 = 22;

/// The hosts of a run, seen from one step.
pub(crate) struct StepFleet<'a> {
    pub(crate) inventory: &'a Inventory,
    pub(crate) hosts: &'a Hosts,
    pub(crate) at: &'a WalkPosition,
    pub(crate) step: &'a Step,
}

impl Fleet for StepFleet<'_> {
    fn resolve(&self, selector: &Selector) -> Result<Vec<String>, Diagnostic> {
        self.at.scope.resolve(selector)
    }

    fn nobody(&self, hosts: &Selector) -> Option<String> {
        self.at.scope.nobody(hosts)
    }

    fn scope<'a>(&'a self, host: Option<&'a str>, result: Option<Value>) -> Box<dyn Scope + Send + Sync + 'a> {
        Box::new(HostValues::new(&self.at.scope, host, result))
    }

    fn link(&self, host: &str) -> Result<Arc<dyn Link>, NoLink> {
        Ok(self.hosts.links.get(host).ok_or(NoLink::NotConnected)?.clone()?)
    }

    fn login(&self, placement: &Placement) -> Result<StepLogin, EvalError> {
        self.at.login(self.step, placement)
    }

    fn address(&self, host: &str) -> (String, u16) {
        match self.inventory.host(host) {
            Some(host) => (host.address.clone(), host.port.or(host.connect.port).unwrap_or(SSH_PORT)),
            None => ("127.0.0.1".to_owned(), SSH_PORT),
        }
    }

    fn destination<'a>(&'a self, host: &'a str) -> BoxFuture<'a, SshDestination> {
        Box::pin(self.hosts.destination(self.inventory.host(host)))
    }

    fn inventory(&self) -> Vec<String> {
        let hosts = self.inventory.hosts().map(|host| host.name.to_string());
        hosts.filter(|name| name != HostName::CONTROLLER).collect()
    }

    fn silences(&self) -> &SilentPorts {
        &self.hosts.silences
    }

    /// `still` judges in the step that it names. Guards that wait for a change or verify one take the full timeout.
    fn patience(&self) -> PortPatience {
        if matches!(self.step.body, StepBody::Judge(..)) { PortPatience::Shared } else { PortPatience::Full }
    }
}
