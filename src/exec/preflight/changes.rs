//! The changes that earlier steps would make on each host.
//!
//! A dry run and the preflight of a run both ask this record whether something that is missing now may be there in time. Only a
//! step that shows a sign of supplying it counts.

use indexmap::IndexMap;

use refloat_action::check::{HostEffects, MayCreate, MissingResource};
use refloat_action::fleet::Placement;
use refloat_action::transfer::TransferSource;
use refloat_base::digest::Digest;
use refloat_base::reason::Reason;

/// The change that one step would make on one host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PredictedChange {
    pub step: String,
    pub makes: HostEffects,
    /// The digest of the rendered action, if it is known.
    pub body: Option<Digest>,
    /// The step cannot work, so it provides nothing.
    pub blocked: bool,
    /// The step's `when` is still unknown.
    pub perhaps: bool,
    /// The undecided conditions and selectors under which it runs in an outage.
    pub only_if: Vec<String>,
    /// The step runs as root, so it can add users.
    pub root: bool,
}

/// The changes in the order of their steps, each with the host that executes it. Every query gives the newest first.
#[derive(Debug, Default)]
pub struct PredictedChanges {
    by_host: IndexMap<String, Vec<(String, PredictedChange)>>,
}

impl PredictedChanges {
    pub fn add(&mut self, placement: &Placement, change: &PredictedChange) {
        let entry = (placement.executor.clone(), change.clone());
        for host in [&placement.subject, &placement.executor] {
            let changes = self.by_host.entry(host.clone()).or_default();
            if changes.last() != Some(&entry) {
                changes.push(entry.clone());
            }
        }
    }

    /// Moves the changes of a later record to the end of this one.
    pub fn append(&mut self, later: &mut Self) {
        for (host, changes) in later.by_host.drain(..) {
            self.by_host.entry(host).or_default().extend(changes);
        }
    }

    pub fn all(&self) -> impl Iterator<Item = &PredictedChange> {
        self.by_host.values().flatten().rev().map(|(_, change)| change)
    }

    /// Returns the changes that run on a host, or on another one on its behalf.
    pub fn about(&self, host: &str) -> impl Iterator<Item = &PredictedChange> {
        self.by_host.get(host).into_iter().flatten().rev().map(|(_, change)| change)
    }

    /// Returns the changes that run on a host.
    pub fn on(&self, host: &str) -> impl Iterator<Item = &PredictedChange> {
        self.by_host.get(host).into_iter().flatten().rev().filter(move |(on, _)| on == host).map(|(_, change)| change)
    }

    /// Returns the changes that may provide something that a host lacks.
    pub fn providing(&self, host: &str, missing: MissingResource<'_>) -> impl Iterator<Item = &PredictedChange> {
        self.able(host, missing)
            .filter(move |change| change.makes.is_likely_to_provide(missing, &HostEffects::default()))
    }

    fn able(&self, host: &str, missing: MissingResource<'_>) -> impl Iterator<Item = &PredictedChange> {
        let is_able =
            move |change: &PredictedChange| !change.blocked && (change.root || missing != MissingResource::User);
        self.on(host).filter(move |change| is_able(change) && change.makes.may_provide(missing))
    }

    /// Returns the last command whose unknown program could provide something.
    pub fn opaque(&self, host: &str, missing: MissingResource<'_>) -> Option<&str> {
        let can_be_named = matches!(
            missing,
            MissingResource::Program(_)
                | MissingResource::Path(_)
                | MissingResource::Service
                | MissingResource::User
                | MissingResource::SafeFolder
                | MissingResource::Other
        );
        self.able(host, missing)
            .find(|change| can_be_named && change.makes.is_opaque())
            .map(|change| change.step.as_str())
    }

    /// Returns the changes that may unblock an action that makes `own`.
    pub fn mending(
        &self,
        host: &str,
        missing: MissingResource<'_>,
        own: &HostEffects,
    ) -> impl Iterator<Item = &PredictedChange> {
        self.able(host, missing).filter(move |change| {
            change.makes.may_mend(missing, own) && change.makes.is_likely_to_provide(missing, own)
        })
    }

    /// The obstacle, if an earlier step removes the path or stops the service that an action needs, and none after it may
    /// bring that back. `given` are the conditions under which the action runs.
    pub fn removal(&self, host: &str, own: &HostEffects, given: &[String]) -> Option<Reason<String>> {
        let is_sure =
            |change: &&PredictedChange| !change.perhaps && change.only_if.iter().all(|one| given.contains(one));
        let why = if own.reloads {
            let may_start =
                |change: &&PredictedChange| change.makes.thing == own.thing || change.makes.may_start_services();
            let last = self.on(host).find(may_start).filter(is_sure)?;
            if last.makes.brings != MayCreate::Nothing {
                return None;
            }
            let name = own.service_name()?;
            format!("{name} cannot be reloaded: `{}` has stopped it", last.step)
        } else {
            let path = own.needs.as_deref()?;
            let last = self.providing(host, MissingResource::Path(path)).next().filter(is_sure)?;
            last.makes.takes_away(path).then(|| format!("{path} is gone after `{}`", last.step))?
        };
        Some(own.blocked(MissingResource::Other, why))
    }

    /// Returns the changes that may write the source of a copy.
    pub fn feeding(&self, source: &TransferSource) -> impl Iterator<Item = &PredictedChange> {
        self.providing(&source.host, MissingResource::Path(&source.path))
    }
}
