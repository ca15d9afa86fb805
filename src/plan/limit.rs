//! Implements `--limit`, which narrows the hosts of steps without changing the meaning of any name.
//! A limit that would change the hosts judged by a guard or pick is refused.

use indexmap::IndexSet;
use serde::{Deserialize, Serialize};

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{Sources, Span};
use refloat_base::words::list_few;
use refloat_inventory::{HostName, Selector, SelectorNames};
use refloat_runbook::{RiskLevel, Runbook};
use refloat_text::Sp;

/// The hosts that steps may be about; all by default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HostLimit(Option<IndexSet<HostName>>);

impl HostLimit {
    /// Resolves the argument of `--limit`.
    pub(super) fn parse(
        typed: &str,
        runbook: &Runbook,
        names: &dyn SelectorNames,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Self {
        if runbook.risk.value == RiskLevel::Destructive {
            let error = Diagnostic::error("limit", runbook.risk.span, "a destructive runbook cannot run with --limit");
            diags.push(error.help("leave out --limit: the steps that it skips may be those that make the rest safe"));
            return Self::default();
        }
        let text = Selector::normalize(typed);
        let span = Span::new(sources.add("--limit", text.as_str()), 0..text.len());
        let Some(selector) = Selector::parse(&Sp::new(text, span), diags) else { return Self::default() };
        let hosts = selector.resolve(names).map_err(|error| diags.push(error));
        Self(hosts.ok().map(IndexSet::from_iter))
    }

    pub(super) fn of(hosts: &[HostName]) -> Self {
        Self(Some(hosts.iter().cloned().collect()))
    }

    pub const fn is_none(&self) -> bool {
        self.0.is_none()
    }

    /// Whether steps may be about a host. The controller is always admitted.
    pub fn admits(&self, host: &str) -> bool {
        host == HostName::CONTROLLER || self.0.as_ref().is_none_or(|hosts| hosts.contains(host))
    }

    /// Returns an error if the limit excludes any of `hosts`. `what` names the construct that needs them all.
    pub(super) fn refusal(&self, what: &str, at: Span, hosts: &[HostName]) -> Option<Diagnostic> {
        const NAMED: usize = 5;
        let out: IndexSet<&str> = hosts.iter().map(HostName::as_str).filter(|host| !self.admits(host)).collect();
        if out.is_empty() {
            return None;
        }
        let message = format!("--limit leaves out {}, which this {what} needs", list_few(out, NAMED));
        Some(Diagnostic::error("limit", at, message).help("widen --limit, or leave it out"))
    }
}

/// The error for a limit under which nothing would run.
pub(super) fn no_hosts() -> Diagnostic {
    Diagnostic::placeless("limit", "--limit matches no host that this runbook's steps are about")
        .help("`refloat plan` without --limit lists the hosts of each step")
}
