//! A gate that waits for approvers.

use indexmap::{IndexMap, IndexSet};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::hosts::host_list;
use super::plan::PlanView;
use super::question::QuestionParts;
use refloat_base::words::{clip, count, shorten};

/// The most steps in a notification, and the most characters of its question.
const STEPS: usize = 8;
const MESSAGE: usize = 1500;

/// The details that an approver reads before deciding.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ApprovalView {
    /// The ID of the run.
    pub run: String,
    /// Its runbook.
    pub runbook: String,
    /// The gate.
    pub step: String,
    /// The ID of the question.
    pub question: String,
    /// The question, and which hosts the run may change afterwards.
    pub message: String,
    /// The start of the message in pieces: the author's Markdown and a value, in turn. Empty for plain text.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub markdown: Vec<String>,
    /// The author's question without the values of hosts, as channels get it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brief: Option<String>,
    /// Further context, by name: `inventory`, `commit`, the operator and their reason, the hosts, the answer.
    pub facts: IndexMap<String, String>,
    /// The params that have a value, also by default. A secret is `[secret]`.
    #[serde(default)]
    pub params: IndexMap<String, String>,
    /// The names of the params that the operator gave.
    #[serde(default)]
    pub given: Vec<String>,
    /// The changes after the gate, in sentences. In the message they come before the losses.
    #[serde(default)]
    pub changes: Vec<String>,
    /// The irreversible effects after the gate, in sentences. The message ends with them. Null if an earlier version executes the
    /// run.
    pub losses: Option<Vec<String>>,
    /// The operator's confirmations at earlier gates, by step.
    #[serde(default)]
    pub earlier: IndexMap<String, String>,
    /// The votes so far, with time and reason.
    pub votes: Vec<String>,
    /// Whether only a rule of the server asks, and not the runbook.
    #[serde(default)]
    pub by_rule: bool,
    /// The number of missing approvals.
    pub missing: usize,
    /// Why the reader cannot approve.
    pub cannot_approve: Option<String>,
}

impl ApprovalView {
    /// The question in parts, if its author has written it so.
    pub fn parts(&self) -> Option<QuestionParts> {
        QuestionParts::of_all(&self.message, &self.markdown)
    }

    /// `db/drop waits for approval on production`, after the act of a question in parts.
    pub fn subject(&self) -> String {
        let on = self.facts.get("inventory").map(|name| format!(" on {name}")).unwrap_or_default();
        let waits = format!("{} waits for approval{on}", self.runbook);
        match self.parts().and(self.brief.as_ref()).and_then(|brief| brief.lines().next()) {
            Some(act) => format!("{} ({waits})", clip(act)),
            None => waits,
        }
    }

    /// The message without the losses at its end.
    pub fn asked(&self) -> &str {
        self.losses
            .as_ref()
            .and_then(|losses| self.message.strip_suffix(&losses.join("\n")))
            .unwrap_or(&self.message)
            .trim_end()
    }

    /// The runbook's own words.
    pub fn own_words(&self) -> &str {
        self.asked().strip_suffix(&self.changes.join("\n")).unwrap_or(self.asked()).trim_end()
    }
}

/// A gate that waits, with the plan of its run.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PendingApproval {
    pub gate: ApprovalView,
    /// Whether the reader may refuse. That remains possible after approving.
    pub may_refuse: bool,
    /// With the commands as they are known at the gate.
    pub plan: PlanView,
}

impl PendingApproval {
    /// The text of a notification. It has no value of a host. Channels cut long ones, so the link comes before the details.
    pub fn brief(&self, link: &str) -> String {
        let gate = &self.gate;
        let line = |name: &str, words: &str| format!("{name}: {}", clip(words));
        let facts = ["inventory", "commit", "run by", "reason", "approvers"].into_iter();
        let facts: Vec<String> = facts.filter_map(|name| Some(line(name, gate.facts.get(name)?))).collect();
        let params: Vec<String> = gate.params.iter().map(|(name, value)| line(name, value)).collect();
        let list =
            |title: &str, lines: Vec<String>| (!lines.is_empty()).then(|| format!("{title}\n{}", lines.join("\n")));
        // the question of a procedure names its params and stages already, or the page does
        let has_stages = self.plan.steps.iter().filter(|step| step.changes).all(|step| step.stage.is_some())
            && self.plan.steps.iter().any(|step| step.stage.is_some());
        let blocks = [
            gate.brief.as_ref().map(|brief| shorten(brief, MESSAGE)),
            Some(format!("Read the plan and decide: {link}")),
            list("What cannot be undone:", gate.losses.clone().unwrap_or_default()),
            Some(facts.join("\n")),
            if has_stages { None } else { list("Params:", params) },
            if has_stages { None } else { list("Changes after the approval:", self.changes()) },
        ];
        blocks.into_iter().flatten().collect::<Vec<_>>().join("\n\n")
    }

    /// The first steps that change hosts. Their commands may have values of hosts.
    fn changes(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for step in self.plan.steps.iter().filter(|step| step.changes && !step.done) {
            let units = step.hosts.iter().filter(|one| !one.skipped);
            let hosts: IndexSet<&String> = units.filter_map(|one| one.host.as_ref().or(step.on.as_ref())).collect();
            if !hosts.is_empty() {
                lines.push(format!("{} on {}", step.step, host_list(hosts, 60)));
            }
        }
        let more = lines.split_off(lines.len().min(STEPS));
        if !more.is_empty() {
            lines.push(format!("and {}", count(more.len(), "more step")));
        }
        lines
    }
}
