//! `approvals` in `serve.yaml`: a second person for runbooks that ask for none.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::access::settings::NameList;
use super::caller::area;
use refloat_base::diag::Diagnostics;
use refloat_runbook::{Runbook, StepBody};
use refloat_text::Sp;

/// Makes runs wait for other people: at each confirmation, and at the latest before the first change.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "approval-rule", deny_unknown_fields)]
pub struct ApprovalRule {
    /// The parts of runbook names before the slash; by default all.
    pub areas: Option<Sp<NameList>>,
    /// Names under `inventories`; by default all.
    inventories: Option<Sp<NameList>>,
    /// How many other people must approve; by default 1.
    at_least: Option<Sp<u32>>,
}

impl ApprovalRule {
    /// A rule that matches nothing would protect nothing, without a word.
    pub fn validate(&self, inventories: &[&str], diags: &Diagnostics) {
        for names in self.inventories.iter().filter(|names| names.value.iter().next().is_none()) {
            diags.error("wrong-value", names.span, "expected at least one name").help("for all, remove the key");
        }
        let named = self.inventories.iter().flat_map(|names| names.value.iter());
        for name in named.filter(|name| !inventories.contains(&name.value.as_str())) {
            let help = format!("this server has {}", inventories.join(", "));
            diags.error("unknown-name", name.span, format!("unknown inventory `{}`", name.value)).help(help);
        }
        if let Some(none) = self.at_least.filter(|number| number.value == 0) {
            diags.error("wrong-value", none.span, "expected 1 or more").help("if nobody must approve, remove the rule");
        }
    }

    /// None if the rule is for other inventories.
    pub fn on(&self, inventory: &str) -> Option<RequiredApprovals> {
        let names = |names: &Sp<NameList>| names.value.iter().map(|one| one.value.clone()).collect::<Vec<_>>();
        let applies = self.inventories.as_ref().is_none_or(|all| all.value.iter().any(|one| one.value == inventory));
        let at_least = self.at_least.map_or(1, |number| number.value);
        applies.then(|| RequiredApprovals { areas: self.areas.as_ref().map(names), at_least })
    }
}

/// A rule for the inventory of a run.
#[derive(Debug, Serialize, Deserialize)]
pub struct RequiredApprovals {
    areas: Option<Vec<String>>,
    at_least: u32,
}

impl RequiredApprovals {
    /// None unless the runbook, or one that it uses, is in one of the areas.
    pub fn approvers(&self, book: &Runbook) -> Option<u32> {
        let used = book.all_steps().into_iter().filter_map(|step| match &step.body {
            StepBody::Use(used) => used.book.as_deref(),
            _ => None,
        });
        let mut all = used.chain([book]).map(|book| area(&book.name.value));
        all.any(|area| self.covers(area)).then_some(self.at_least)
    }

    pub fn covers(&self, area: &str) -> bool {
        self.areas.as_ref().is_none_or(|areas| areas.iter().any(|one| one == area))
    }
}
