//! A runbook by stage, for a reviewer.

use indexmap::IndexSet;

use super::StepLine;

#[derive(Clone, Debug, Default)]
pub struct ProcedureView {
    pub stages: Vec<StageView>,
    /// The reasons for which inspections refuse, by the title of their stage, or `None` before the first change. Each
    /// is listed once.
    pub refusals: Vec<(Option<String>, Vec<RefusalGroup>)>,
    /// The steps that wait for hosts that are away.
    pub late: StageView,
    pub late_refusals: Vec<RefusalGroup>,
}

/// A stage, or the stretch of it that belongs to one of two ways.
#[derive(Clone, Debug, Default)]
pub struct StageView {
    /// Empty for steps outside of a stage.
    pub title: String,
    pub way: Option<WayView>,
    /// The guards, waits and questions before its first change, a sentence each.
    pub first_guards: IndexSet<String>,
    pub changes: Vec<ChangeView>,
    /// Those after its first change.
    pub guards: IndexSet<String>,
    /// Sentences on the undo that a failure starts or offers.
    pub on_failure: IndexSet<String>,
    /// The events after which nothing is undone.
    pub no_return: Vec<String>,
}

/// One of two ways that exclude each other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WayView {
    /// 1 or 2.
    pub number: usize,
    pub title: String,
    /// The title of the other way.
    pub other: String,
    /// Whether each host takes its own way.
    pub is_by_host: bool,
}

/// The refusals that prevent the same harm.
#[derive(Clone, Debug)]
pub struct RefusalGroup {
    pub heading: &'static str,
    pub reasons: Vec<&'static str>,
}

impl RefusalGroup {
    pub fn lines(&self) -> impl Iterator<Item = StepLine> {
        let reasons = self.reasons.iter().map(|reason| StepLine::Point((*reason).to_owned()));
        std::iter::once(StepLine::Say(format!("{}:", self.heading))).chain(reasons)
    }
}

/// The work of a step on some hosts.
#[derive(Clone, Debug)]
pub struct ChangeView {
    /// Their names, or words for them. Empty for work that is about no host.
    pub hosts: String,
    pub title: Option<String>,
    pub work: ChangeWork,
    /// Whether it runs only if the change before it does not.
    pub is_alternative: bool,
    /// The user, if it is not the login.
    pub user: Option<String>,
    /// Its conditions, its batches, the lack of an undo, and the like.
    pub how: Vec<String>,
}

#[derive(Clone, Debug)]
pub enum ChangeWork {
    /// A verb with its file or service.
    Action(String),
    /// A download, or a copy to another host.
    Export(String),
    /// A command or an inline script. A script file comes with what its comment says.
    Command { text: String, comment: Option<String> },
    /// The instructions for a person.
    ByHand(String),
    /// The steps in [`ProcedureView::late`].
    Late,
}

impl ChangeWork {
    pub fn runs_on_hosts(&self) -> bool {
        !matches!(self, Self::ByHand(_) | Self::Late)
    }
}
