//! Resolves selectors as far as possible, either before planning (with or without an inventory) or during a run.
//! Hosts that are not known yet are described in words.

use indexmap::IndexMap;

use refloat_inventory::{HostName, Inventory, Selector};
use refloat_runbook::{HOSTS, Runbook, Step, UseStep};

use super::RunScope;
use super::params::Static;
use super::part::{PartError, default_hosts};

/// Resolves selectors to hosts, or to descriptions of them.
pub trait TargetResolver<'a> {
    /// The hosts of a selector, or `None` if they are not known yet.
    fn hosts(&self, selector: &Selector) -> Option<Vec<String>>;
    /// The runbook of the current namespace.
    fn book(&self) -> &Runbook;
    /// Switches to a part's namespace.
    fn enter(&mut self, step: &'a Step, uses: &'a UseStep);
    /// Returns to the caller's namespace.
    fn leave(&mut self);

    /// Describes the hosts that were passed to the current part.
    fn given(&self) -> Option<&str>;

    /// Whether steps may be about a host.
    fn admits(&self, _host: &str) -> bool {
        true
    }

    /// Describes a selector: by host names if known, otherwise in words.
    fn whom(&self, selector: &Selector) -> String {
        self.hosts(selector).map_or_else(|| self.later(selector), |hosts| names(&hosts))
    }

    /// Describes a selector whose hosts are not known yet.
    fn later(&self, selector: &Selector) -> String {
        let words = selector.words();
        if words == HOSTS {
            let own = || self.book().targets.get(HOSTS).map(|target| target.selector.words());
            let param = || self.book().params.contains_key(HOSTS).then(|| format!("the param `{HOSTS}`"));
            if let Some(meant) = self.given().map(str::to_owned).or_else(own).or_else(param) {
                return meant;
            }
        }
        words
    }
}

/// Describes the hosts that a step passes to its part, in the caller's namespace.
fn given_words(step: &Step, uses: &UseStep, targets: &dyn TargetResolver<'_>) -> Option<String> {
    let argument = uses.params.get(HOSTS).and_then(|argument| argument.hosts.as_ref());
    uses.hosts.and(step.hosts.as_ref()).or(argument).map(|hosts| targets.later(hosts))
}

pub(super) fn names(hosts: &[String]) -> String {
    if hosts.is_empty() { "no host".to_owned() } else { hosts.join(", ") }
}

/// Resolves a runbook's selectors against an optional inventory.
pub struct InventoryTargets<'a> {
    inventory: Option<&'a Inventory>,
    book: &'a Runbook,
    targets: Targets,
    /// The stack of entered parts, with their targets.
    parts: Vec<(&'a Runbook, Targets)>,
    /// A description of the hosts passed to each entered part.
    given: Vec<Option<String>>,
}

/// The targets whose hosts are known.
type Targets = IndexMap<String, Vec<HostName>>;

impl<'a> InventoryTargets<'a> {
    /// `given` has the host params that the operator supplied.
    pub fn new(book: &'a Runbook, inventory: Option<&'a Inventory>, given: &IndexMap<String, Selector>) -> Self {
        let mut this = Self { inventory, book, targets: Targets::new(), parts: Vec::new(), given: Vec::new() };
        this.targets = this.begin(book, &|name| given.get(name).cloned(), None);
        this
    }

    fn resolve(&self, selector: &Selector) -> Option<Vec<HostName>> {
        self.resolve_in(selector, self.parts.last().map_or(&self.targets, |(_, targets)| targets))
    }

    fn resolve_in(&self, selector: &Selector, targets: &Targets) -> Option<Vec<HostName>> {
        selector.resolve(&Static { inventory: self.inventory?, targets }).ok()
    }

    /// Resolves the targets of a runbook. Its arguments are resolved in the caller's namespace.
    fn begin(
        &self,
        book: &Runbook,
        given: &dyn Fn(&String) -> Option<Selector>,
        hosts: Option<Vec<HostName>>,
    ) -> Targets {
        let params = book.params.iter().filter(|(_, param)| param.limits.kind.value.is_target());
        let params = params.filter_map(|(name, param)| {
            let selector = given(name).or_else(|| default_hosts(param))?;
            Some((name.clone(), self.resolve(&selector)?))
        });
        let mut targets: Targets = params.chain(hosts.map(|hosts| (HOSTS.to_owned(), hosts))).collect();
        for (name, target) in &book.targets {
            if let Some(hosts) = self.resolve_in(&target.selector, &targets) {
                targets.entry(name.clone()).or_insert(hosts);
            }
        }
        targets
    }
}

impl<'a> TargetResolver<'a> for InventoryTargets<'a> {
    fn hosts(&self, selector: &Selector) -> Option<Vec<String>> {
        Some(self.resolve(selector)?.iter().map(ToString::to_string).collect())
    }

    fn book(&self) -> &Runbook {
        self.parts.last().map_or(self.book, |(book, _)| book)
    }

    fn enter(&mut self, step: &'a Step, uses: &'a UseStep) {
        let Some(book) = &uses.book else { return };
        let given = |name: &String| uses.params.get(name).and_then(|argument| argument.hosts.clone());
        let hosts = uses.hosts.and(step.hosts.as_ref()).and_then(|hosts| self.resolve(hosts));
        let targets = self.begin(book, &given, hosts);
        let words = given_words(step, uses, self);
        self.given.push(words);
        self.parts.push((book, targets));
    }

    fn leave(&mut self) {
        self.parts.pop();
        self.given.pop();
    }

    fn given(&self) -> Option<&str> {
        self.given.last()?.as_deref()
    }
}

/// Resolves selectors against the current state of a run.
pub struct RunTargets {
    scope: RunScope,
    /// For each entered part: the previous part, and whether its arguments resolved.
    around: Vec<(String, bool)>,
    /// A description of the hosts passed to each entered part.
    given: Vec<Option<String>>,
}

impl RunTargets {
    pub fn new(scope: &RunScope) -> Self {
        let mut scope = scope.clone();
        scope.enter("");
        Self { scope, around: Vec::new(), given: Vec::new() }
    }
}

impl TargetResolver<'_> for RunTargets {
    fn hosts(&self, selector: &Selector) -> Option<Vec<String>> {
        let known = self.around.iter().all(|(_, known)| *known);
        known.then(|| self.scope.resolve(selector).ok()).flatten()
    }

    fn admits(&self, host: &str) -> bool {
        self.scope.plan().limit.admits(host)
    }

    fn book(&self) -> &Runbook {
        self.scope.book()
    }

    fn enter(&mut self, step: &Step, uses: &UseStep) {
        let words = given_words(step, uses, self);
        self.given.push(words);
        let (before, begun) = enter_part(&mut self.scope, step, uses);
        self.around.push((before, begun.is_ok()));
    }

    fn leave(&mut self) {
        if let Some((before, _)) = self.around.pop() {
            self.scope.enter(&before);
        }
        self.given.pop();
    }

    fn given(&self) -> Option<&str> {
        self.given.last()?.as_deref()
    }
}

/// Begins a part and switches to its namespace. Returns the previous part, and an error if this one cannot start.
pub(super) fn enter_part(scope: &mut RunScope, step: &Step, uses: &UseStep) -> (String, Result<(), PartError>) {
    let hosts = uses.hosts.and(step.hosts.as_ref()).and_then(|hosts| scope.subjects(hosts).ok());
    let begun = scope.begin(&step.path, hosts);
    (scope.enter(&step.path), begun)
}
