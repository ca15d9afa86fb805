//! The hosts of a group that have failed, counted against its `tolerate`.

use indexmap::{IndexMap, IndexSet};

use refloat_base::sync::Mutex;
use refloat_runbook::Step;
use refloat_text::HostAmount;

/// A group that the walk is in.
#[derive(Debug, Default)]
pub(crate) struct EnteredGroup {
    /// The hosts of its batch, if they fail independently: a failed host leaves the group.
    pub(super) hosts: Vec<String>,
    /// Those of them that have work in it.
    working: Vec<String>,
    /// Whether the other hosts finish the batch after too many failures.
    to_the_end: bool,
    pub(super) state: Mutex<DepartedHosts>,
}

/// The hosts that have left a group.
#[derive(Debug, Default)]
pub(crate) struct DepartedHosts {
    /// The failures over all batches.
    pub(crate) tally: FailureTally,
    /// The failed hosts of this batch, with the reasons.
    pub(crate) failed: IndexMap<String, String>,
    /// The path of the step of the last failure.
    pub(crate) at: String,
    /// All hosts that no longer take part.
    pub(super) gone: IndexSet<String>,
}

impl EnteredGroup {
    /// Whether the hosts of a group fail independently.
    pub(crate) fn is_of_hosts(step: &Step) -> bool {
        step.hosts.is_some() && (step.flow.rolling.is_some() || step.flow.tolerate.is_some())
    }

    /// Creates the group for one batch, of which `done_when` has left the `working` hosts.
    pub(crate) fn new(step: &Step, batch: &[String], working: &[String], tally: FailureTally) -> Self {
        if !Self::is_of_hosts(step) {
            return Self::default();
        }
        let state = DepartedHosts { tally, at: step.path.clone(), ..DepartedHosts::default() };
        Self {
            hosts: batch.to_vec(),
            working: working.to_vec(),
            to_the_end: step.flow.rolling.is_some(),
            state: Mutex::new(state),
        }
    }

    pub(super) fn has_failed(&self) -> bool {
        let state = self.state.lock();
        !self.working.is_empty() && self.working.iter().all(|host| state.gone.contains(host))
    }

    pub(super) fn tolerates(&self, step: &Step, own: bool, hosts: &[String], why: &str) -> bool {
        let mut state = self.state.lock();
        if !own {
            state.tally.fail(hosts, why);
        }
        let tolerated = own || self.to_the_end || !state.tally.is_exceeded();
        if tolerated {
            step.path.clone_into(&mut state.at);
            state.failed.extend(hosts.iter().map(|host| (host.clone(), why.to_owned())));
        }
        tolerated
    }
}

/// Counts failed hosts against the limit of `tolerate`.
#[derive(Clone, Debug, Default)]
pub(crate) struct FailureTally {
    allowed: usize,
    failed: IndexMap<String, String>,
}

impl FailureTally {
    /// Starts a count of failures among `all` hosts.
    pub(crate) fn new(tolerate: Option<HostAmount>, all: usize) -> Self {
        Self { allowed: tolerate.map_or(0, |amount| amount.of(all)), failed: IndexMap::new() }
    }

    /// Adds failed hosts. Each host counts once.
    pub(crate) fn fail(&mut self, hosts: &[String], why: &str) {
        for host in hosts {
            self.failed.entry(host.clone()).or_insert_with(|| why.to_owned());
        }
    }

    /// Whether the limit would still hold if these hosts failed too.
    pub(crate) fn bears(&self, hosts: &[String]) -> bool {
        let new: indexmap::IndexSet<&String> = hosts.iter().filter(|host| !self.failed.contains_key(*host)).collect();
        self.failed.len() + new.len() <= self.allowed
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.failed.len() > self.allowed
    }

    /// Describes the failures: "2 hosts failed, tolerated 1: web-3: exit 1; web-5: exit 1".
    pub(crate) fn words(&self) -> String {
        let failed = self.failed.len();
        let allowed = self.allowed;
        let hosts = if failed == 1 { "host" } else { "hosts" };
        let mut why: Vec<&str> = self.failed.values().map(String::as_str).collect();
        why.dedup();
        format!("{failed} {hosts} failed, tolerated {allowed}: {}", why.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn amount() -> impl Strategy<Value = HostAmount> {
        prop_oneof![(1..12u32).prop_map(HostAmount::Number), (1..=100u8).prop_map(HostAmount::Percent)]
    }

    proptest! {
        /// Compares the tally with a plain count of distinct failed hosts.
        #[test]
        fn so_many_may_fail(amount in amount(), all in 0..20usize, failures in prop::collection::vec(prop::collection::vec(0..20u8, 0..4), 0..8)) {
            let mut tally = FailureTally::new(Some(amount), all);
            let allowed = match amount {
                HostAmount::Number(n) => n as usize,
                HostAmount::Percent(share) => (1..=all).filter(|n| n * 100 <= all * usize::from(share)).count(),
            };
            let mut seen = std::collections::BTreeSet::new();
            for failure in failures {
                let hosts: Vec<String> = failure.iter().map(ToString::to_string).collect();
                seen.extend(failure);
                prop_assert_eq!(tally.bears(&hosts), seen.len() <= allowed);
                tally.fail(&hosts, "why");
                prop_assert_eq!(tally.is_exceeded(), seen.len() > allowed);
            }
        }
    }

    #[test]
    fn without_a_word_none_may_fail() {
        let mut tally = FailureTally::new(None, 12);
        assert!(tally.bears(&[]) && !tally.bears(&["a".to_owned()]));
        tally.fail(&["a".to_owned()], "a: exit 1");
        assert_eq!(tally.words(), "1 host failed, tolerated 0: a: exit 1");
    }
}
