//! A generated runbook. The judge reads this model, and refloat reads the YAML that is written from it.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::is_default;

/// The ID of a step, such as `s7`. It is unique among a runbook and those that it uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Id(pub u8);

impl Id {
    /// Reads the end of a step's path.
    pub fn parse(path: &str) -> Option<Self> {
        path.rsplit('/').next()?.strip_prefix('s')?.parse().ok().map(Self)
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "s{}", self.0)
    }
}

/// The load balancer `lb`, or `web-1` and so on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Host(pub u8);

impl Host {
    pub const LB: Self = Self(0);

    pub fn parse(name: &str) -> Option<Self> {
        if name == "lb" { Some(Self::LB) } else { name.strip_prefix("web-")?.parse().ok().map(Self) }
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::LB { write!(f, "lb") } else { write!(f, "web-{}", self.0) }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Book {
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_destructive: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub undoes_on_failure: bool,
    pub steps: Vec<Step>,
}

impl Book {
    pub fn all_steps(&self) -> Vec<&Step> {
        self.steps.iter().flat_map(Step::and_inside).collect()
    }

    pub fn is_in_always(&self, id: Id) -> bool {
        self.all_steps().iter().flat_map(|group| group.always()).any(|last| last.contains(id))
    }

    pub fn step(&self, id: Id) -> Option<&Step> {
        self.steps.iter().find_map(|step| step.find(id))
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Step {
    pub id: Id,
    #[serde(flatten)]
    pub keys: Keys,
    pub body: Body,
}

/// The keys that steps of several kinds have.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Keys {
    #[serde(skip_serializing_if = "is_default")]
    pub hosts: Option<Selector>,
    #[serde(skip_serializing_if = "is_default")]
    pub when: Option<Condition>,
    #[serde(skip_serializing_if = "is_default")]
    pub each: Option<Loop>,
    /// The size of its batches.
    #[serde(skip_serializing_if = "is_default")]
    pub rolling: Option<usize>,
    #[serde(skip_serializing_if = "is_default")]
    pub tolerate: Option<usize>,
    #[serde(skip_serializing_if = "is_default")]
    pub on_failure: Option<OnFailure>,
    /// The change whose effect shows that the step is done.
    #[serde(skip_serializing_if = "is_default")]
    pub done_when: Option<Id>,
    #[serde(skip_serializing_if = "is_default")]
    pub verify: Option<Check>,
    #[serde(skip_serializing_if = "is_default")]
    pub still: Option<Id>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Selector {
    Web,
    One(Host),
    Picked(Id),
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Condition {
    /// This `gather` has read the first of its values.
    Usual(Id),
    /// This step has run its command.
    Changed(Id),
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Loop {
    /// `for_each` over a written list of this length.
    Items(u8),
    /// `for_each` over the list that a `gather` has read.
    ItemsOf(Id),
    /// `repeat`, until this change has taken effect in the round `last`.
    Rounds { until: Id, last: u8 },
}

impl Loop {
    pub const MOST_ROUNDS: u8 = 3;

    pub fn written_items(count: u8) -> Vec<String> {
        (0..count).map(|n| format!("item-{n}")).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OnFailure {
    Continue,
    Undo,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Check {
    /// A condition of the host, which only the world changes.
    Healthy,
    /// The effect of a change.
    Effect(Id),
}

impl Check {
    pub fn change(self) -> Option<Id> {
        if let Self::Effect(change) = self { Some(change) } else { None }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Body {
    Change(Change),
    /// A `service` step.
    Restart,
    /// A command with `backed_up`.
    Backup,
    Require,
    Gather(Reading),
    /// Picks the hosts on which a `gather` has read the first of its values.
    PickUsual(Id),
    /// Picks the host on which it has read the highest.
    PickHighest(Id),
    /// Its question may show what a `gather` has read.
    Confirm(Option<Id>),
    /// Offers the list of a `gather`.
    Choose(Id),
    AskSecret,
    Manual,
    End(Ending),
    Group(Group),
    Use(Vec<Step>),
}

/// A command that changes a host.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Change {
    #[serde(skip_serializing_if = "is_default")]
    pub runs_on_lb: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub rerun: Rerun,
    #[serde(skip_serializing_if = "is_default")]
    pub has_undo: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub argument: Option<Argument>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Rerun {
    #[default]
    Never,
    Idempotent,
    /// Idempotent, and `retry` gives it a second attempt.
    Retried,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Argument {
    /// What a command has printed, a `gather` has read, or a person has answered.
    Output(Id),
    /// The secret param.
    Token,
}

/// What a `gather` reads. The world has a small number for it on each host, which this turns into text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Reading {
    #[serde(skip_serializing_if = "is_default")]
    pub is_list: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub is_number: bool,
}

impl Reading {
    pub const VARIANTS: u8 = 3;

    pub fn word(self, id: Id, variant: u8) -> String {
        if self.is_number { format!("7{:03}{variant}", id.0) } else { format!("{id}-{}", char::from(b'a' + variant)) }
    }

    /// Each variant has two of three words.
    pub fn list(self, id: Id, variant: u8) -> Vec<String> {
        (0..Self::VARIANTS).filter(|word| *word != variant).map(|word| self.word(id, word)).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ending {
    Done,
    HandedOver,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Group {
    #[serde(skip_serializing_if = "is_default")]
    pub is_parallel: bool,
    pub steps: Vec<Step>,
    #[serde(skip_serializing_if = "is_default")]
    pub always: Vec<Step>,
}

impl Step {
    pub fn members(&self) -> &[Step] {
        match &self.body {
            Body::Group(Group { steps, .. }) | Body::Use(steps) => steps,
            _ => &[],
        }
    }

    pub fn always(&self) -> &[Step] {
        if let Body::Group(group) = &self.body { &group.always } else { &[] }
    }

    /// This step and all inside it, in written order.
    pub fn and_inside(&self) -> Vec<&Step> {
        let inside = self.members().iter().chain(self.always()).flat_map(Self::and_inside);
        std::iter::once(self).chain(inside).collect()
    }

    fn find(&self, id: Id) -> Option<&Step> {
        if self.id == id { Some(self) } else { self.members().iter().chain(self.always()).find_map(|it| it.find(id)) }
    }

    pub fn contains(&self, id: Id) -> bool {
        self.find(id).is_some()
    }

    /// The step as a command that changes a host.
    pub fn change(&self) -> Option<Change> {
        match &self.body {
            Body::Change(change) => Some(change.clone()),
            Body::Restart | Body::Backup => Some(Change::default()),
            _ => None,
        }
    }

    /// Whether a step without `hosts` works on those of its group. The others have no hosts.
    pub fn inherits_hosts(&self) -> bool {
        !matches!(self.body, Body::PickUsual(_) | Body::PickHighest(_))
    }
}
