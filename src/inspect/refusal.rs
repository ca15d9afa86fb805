//! The reasons against a way, and the verdict that follows from them.

use std::fmt;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use refloat_quorum::HostSet;

/// The harm that a refusal prevents, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Hazard {
    /// Writes would be lost or overruled, or their backup could not be made.
    DataLoss,
    /// A second cluster or primary could take writes.
    SplitBrain,
    /// A service that works would stop.
    Outage,
    /// The hosts are not those that the person means, or another recovery fits them.
    WrongTarget,
    /// The recovery would fail.
    Failure,
    /// A reading or a login is missing, so the other hazards cannot be judged.
    NoEvidence,
    /// The step is written wrongly. That is no guard of a recovery, so `refloat show` leaves it out.
    WrongUse,
}

impl Hazard {
    /// The heading of its refusals in `refloat show`.
    pub fn heading(self) -> &'static str {
        match self {
            Self::DataLoss => "Data could be lost",
            Self::SplitBrain => "Two sides could take writes",
            Self::Outage => "A working service would stop",
            Self::WrongTarget => "It does not fit these servers",
            Self::Failure => "It would fail",
            Self::NoEvidence => "Something cannot be checked",
            Self::WrongUse => "The step is written wrongly",
        }
    }
}

/// A reason without its evidence, as `refloat show` lists it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ListedReason {
    pub hazard: Hazard,
    pub summary: &'static str,
    /// The param without which a runbook cannot meet it.
    pub param: Option<&'static str>,
}

/// A product's reason with its evidence. It is displayed with the way on.
pub trait RefusalReason: fmt::Display + fmt::Debug + Send + Sync + 'static {
    fn listed(&self) -> ListedReason;

    /// Whether it is about a token or password. A diagnosis may lack one that the run will have.
    fn lacks_login(&self) -> bool {
        false
    }

    /// Whether the way is not made for such a server, so that no repair helps.
    fn rules_out(&self) -> bool {
        false
    }
}

#[derive(Clone, Debug)]
pub struct Refusal {
    /// Empty if it is about the whole cluster.
    pub hosts: HostSet,
    pub reason: Arc<dyn RefusalReason>,
}

/// Whether a way can be taken. A diagnosis, a check and a run all go by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RecoveryVerdict {
    Fits,
    NeedsRepair,
    NeverApplies,
}

#[derive(Clone, Debug, Default)]
pub struct Refusals(Vec<Refusal>);

impl Refusals {
    pub fn add(&mut self, reason: impl RefusalReason) {
        self.0.push(Refusal { hosts: HostSet::new(), reason: Arc::new(reason) });
    }

    pub fn when(&mut self, holds: bool, reason: impl RefusalReason) {
        if holds {
            self.add(reason);
        }
    }

    /// Refuses if there are any such hosts.
    pub fn on(&mut self, hosts: impl AsRef<[String]>, reason: impl RefusalReason) {
        if !hosts.as_ref().is_empty() {
            self.0.push(Refusal { hosts: HostSet::of(hosts.as_ref()), reason: Arc::new(reason) });
        }
    }

    /// Refuses if this host has a reason.
    pub fn of_host(&mut self, host: &str, reason: Option<impl RefusalReason>) {
        if let Some(reason) = reason {
            self.on([host.to_owned()], reason);
        }
    }

    pub fn append(&mut self, others: &Self) {
        self.0.extend_from_slice(&others.0);
    }

    pub fn that(&self, holds: impl Fn(&dyn RefusalReason) -> bool) -> Self {
        Self(self.iter().filter(|refusal| holds(&*refusal.reason)).cloned().collect())
    }

    /// Those that are about one of these hosts.
    pub fn among(&self, hosts: &[String]) -> Self {
        Self(self.iter().filter(|refusal| !refusal.hosts.intersection(hosts).is_empty()).cloned().collect())
    }

    pub fn hosts(&self) -> HostSet {
        self.iter().flat_map(|refusal| &refusal.hosts).collect()
    }

    /// A way never applies only if that holds for all reachable servers. A single odd one needs a repair.
    pub fn verdict(&self, reachable: &HostSet) -> RecoveryVerdict {
        let for_good = self.that(RefusalReason::rules_out);
        let is_of_all =
            for_good.iter().any(|refusal| refusal.hosts.is_empty()) || reachable.without(&for_good.hosts()).is_empty();
        if self.is_empty() {
            RecoveryVerdict::Fits
        } else if !for_good.is_empty() && is_of_all {
            RecoveryVerdict::NeverApplies
        } else {
            RecoveryVerdict::NeedsRepair
        }
    }
}

impl std::ops::Deref for Refusals {
    type Target = [Refusal];

    fn deref(&self) -> &[Refusal] {
        &self.0
    }
}

impl<R: RefusalReason> Extend<R> for Refusals {
    fn extend<I: IntoIterator<Item = R>>(&mut self, reasons: I) {
        reasons.into_iter().for_each(|reason| self.add(reason));
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.hosts.is_empty() { write!(f, "{}", self.reason) } else { write!(f, "{}: {}", self.hosts, self.reason) }
    }
}

/// A line for each.
impl fmt::Display for Refusals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.iter().map(Refusal::to_string).collect::<Vec<_>>().join("\n"))
    }
}

impl Serialize for Refusals {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(self)
    }
}
