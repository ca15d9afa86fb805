//! A runbook by stage, for a reviewer.

use indexmap::IndexSet;

#[derive(Clone, Debug, Default)]
pub struct StageView {
    /// Empty for steps outside of a stage.
    pub title: String,
    pub changes: Vec<ChangeView>,
    /// Its guards, waits and questions, a sentence each.
    pub guards: IndexSet<String>,
    /// The reasons for which its inspections refuse, except for those of earlier stages.
    pub refusals: Vec<&'static str>,
    /// The events after which nothing is undone.
    pub no_return: Vec<String>,
}

/// The work of a step on some hosts.
#[derive(Clone, Debug)]
pub struct ChangeView {
    /// Their names, or words for them.
    pub hosts: String,
    /// Whether it waits for hosts that are away.
    pub is_duty: bool,
    /// Whether the run may find it needless.
    pub is_conditional: bool,
    pub has_undo: bool,
    /// The user, if it is not the login.
    pub user: Option<String>,
    /// Its batches and the like.
    pub how: Vec<String>,
    pub title: Option<String>,
    /// Its command or file. A script has several lines.
    pub what: String,
}
