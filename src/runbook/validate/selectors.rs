//! Resolves selectors against the inventory before params are set and targets are picked. A later choice stands for all of its
//! candidates.

use std::collections::HashSet;

use indexmap::IndexMap;

use crate::HOSTS;
use crate::model::Runbook;
use crate::pick::Pick;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_inventory::{HostName, Inventory, NameMeaning, Selector, SelectorNames};
use refloat_text::{Sp, built_in};

pub(super) struct Selectors<'a> {
    inventory: &'a Inventory,
    /// Targets, params of type host(s), picks: the hosts that each may be.
    targets: IndexMap<String, Vec<HostName>>,
    /// The targets that the inventory alone decides.
    fixed: HashSet<String>,
    /// The targets that built-in files declare. Users cannot rename them, so they hide the inventory's names.
    built_in: HashSet<String>,
    sources: &'a Sources,
    /// Whether any name may be a target: those that are written could not be understood.
    open: bool,
    diags: &'a Diagnostics,
}

impl SelectorNames for Selectors<'_> {
    fn look_up(&self, name: &str) -> Vec<NameMeaning> {
        let mut found: Vec<NameMeaning> = self
            .targets
            .get(name)
            .map(|hosts| NameMeaning { kind: "target", hosts: hosts.clone() })
            .into_iter()
            .collect();
        if !self.built_in.contains(name) {
            found.extend(self.inventory.look_up(name));
        }
        if found.is_empty() && self.open {
            found.push(NameMeaning { kind: "target", hosts: self.inventory.all_hosts() });
        }
        found
    }

    fn known(&self) -> Vec<String> {
        self.targets.keys().cloned().chain(self.inventory.known()).collect()
    }

    fn all_hosts(&self) -> Vec<HostName> {
        self.inventory.all_hosts()
    }
}

impl<'a> Selectors<'a> {
    pub(super) fn new(
        runbook: &Runbook,
        inventory: &'a Inventory,
        sources: &'a Sources,
        diags: &'a Diagnostics,
    ) -> Self {
        let broken = &runbook.broken;
        let open = ["params", "targets"].iter().any(|section| broken.sections.contains(section));
        let mut this = Self {
            inventory,
            targets: IndexMap::new(),
            fixed: HashSet::new(),
            built_in: HashSet::new(),
            sources,
            open,
            diags,
        };
        for name in &broken.targets {
            this.targets.insert(name.clone(), inventory.all_hosts());
        }
        for (name, param) in runbook.params.iter().filter(|(_, param)| param.limits.kind.is_target()) {
            let hosts = match &param.of {
                Some(of) => this.resolve(of),
                None => inventory.all_hosts(),
            };
            this.clashes(&param.name);
            this.targets.insert(name.clone(), hosts);
        }
        this
    }

    /// Notes a new target, and returns whether the inventory's name for other hosts stands against it.
    fn clashes(&mut self, name: &Sp<String>) -> bool {
        if !name.span.is_nowhere() && self.sources.get(name.span.source).name.starts_with(built_in::ROOT) {
            self.built_in.insert(name.value.clone());
            return false;
        }
        !self.inventory.look_up(name).is_empty()
    }

    /// The targets of the head. One may use another that stands before it.
    pub(super) fn head(&mut self, runbook: &Runbook) {
        for (name, target) in &runbook.targets {
            if self.clashes(&target.name) {
                self.diags
                    .error("two-meanings", target.name.span, format!("`{name}` is already a name in the inventory"))
                    .help("rename the target, or use the name of the inventory directly");
                continue;
            }
            let hosts = self.resolve(&target.selector);
            // `use` replaces the target `hosts`
            if name != HOSTS && !target.selector.names().iter().any(|used| self.is_open(used)) {
                self.fixed.insert(name.clone());
            }
            self.targets.insert(name.clone(), hosts);
        }
    }

    /// Host counts of the declared targets that depend only on the inventory.
    pub(super) fn sizes(&self, runbook: &Runbook) -> IndexMap<String, usize> {
        let mut sizes = IndexMap::new();
        for (name, target) in &runbook.targets {
            if let Some(size) = self.size(&target.selector, &sizes) {
                sizes.insert(name.clone(), size);
            }
        }
        sizes
    }

    /// Host count of a selector, if it depends only on the inventory. `sizes` has the counts of targets.
    pub(super) fn size(&self, selector: &Selector, sizes: &IndexMap<String, usize>) -> Option<usize> {
        let known = |used: &str| !self.inventory.look_up(used).is_empty() || sizes.contains_key(used);
        let decided = !selector.is_broken() && selector.names().iter().all(|used| known(&used.value));
        if decided { selector.resolve(self).ok().map(|hosts| hosts.len()) } else { None }
    }

    pub(super) fn check(&self, selector: &Selector) {
        self.resolve(selector);
    }

    pub(super) fn pick(&mut self, pick: &Pick) {
        let hosts = self.resolve(&pick.from);
        if self.targets.contains_key(&pick.name.value) || self.clashes(&pick.name) {
            self.diags.error("two-meanings", pick.name.span, format!("`{}` is already in use", pick.name.value));
            return;
        }
        self.targets.insert(pick.name.value.clone(), hosts);
    }

    /// Whether params or picks decide which hosts a name means.
    fn is_open(&self, name: &str) -> bool {
        self.targets.contains_key(name) && !self.fixed.contains(name)
    }

    /// An invalid selector resolves to all hosts, so that it is reported only once.
    fn resolve(&self, selector: &Selector) -> Vec<HostName> {
        match selector.candidates(self, &|name| self.is_open(name)) {
            Ok(hosts) if !selector.is_broken() => hosts,
            Ok(_) => self.inventory.all_hosts(),
            Err(diagnostic) => {
                self.diags.push(diagnostic);
                for diagnostic in selector.check(self) {
                    self.diags.push(diagnostic);
                }
                self.inventory.all_hosts()
            }
        }
    }
}
