//! The second act of an outage: the person interrupts a run, the world moves on, and somebody goes on.

use std::fmt;

use serde::Serialize;

use super::outage::Hit;

/// The word for the repair of all evident faults.
pub(super) const REPAIR: &str = "repair";

/// A choice that is one word in the text of an outage. The name of a fault has no hyphen, and hosts follow it, so no drill
/// can have such a word.
pub(super) trait Word: Copy + PartialEq + 'static {
    const WORDS: &[(Self, &str)];

    fn word(self) -> &'static str {
        Self::WORDS.iter().find(|(known, _)| *known == self).map_or("", |(_, word)| word)
    }

    fn named(word: &str) -> Option<Self> {
        Self::WORDS.iter().find(|(_, known)| *known == word).map(|(value, _)| *value)
    }
}

/// A task that the person starts unprompted, once the outage has healed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Chore {
    /// Deletes all copies that runs have kept.
    DeleteCopies,
    /// Replaces the data of the working service with the backup.
    RestoreBackup,
}

impl Word for Chore {
    const WORDS: &[(Self, &str)] = &[(Self::DeleteCopies, "delete-copies"), (Self::RestoreBackup, "restore-backup")];
}

/// How a run is interrupted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum How {
    CtrlC,
    KillRefloat,
    /// refloat is killed, and its journal is gone.
    LoseLaptop,
}

impl Word for How {
    const WORDS: &[(Self, &str)] =
        &[(Self::CtrlC, "ctrl-c"), (Self::KillRefloat, "kill-refloat"), (Self::LoseLaptop, "lose-laptop")];
}

/// The first command of the person, or their colleague, on their return. They follow `diagnose` afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reaction {
    Resume,
    Undo,
    /// Leaves the run as it is.
    TakeOver,
    DeleteCopies,
}

impl Word for Reaction {
    const WORDS: &[(Self, &str)] = &[
        (Self::Resume, "resume"),
        (Self::Undo, "undo"),
        (Self::TakeOver, "take-over"),
        (Self::DeleteCopies, "delete-copies"),
    ];
}

impl Reaction {
    pub(super) fn can_follow(self, how: How) -> bool {
        how != How::LoseLaptop || matches!(self, Self::TakeOver | Self::DeleteCopies)
    }
}

/// An event while a run is interrupted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Move {
    /// Somebody ends all evident faults, so lost servers return. Nobody fences them.
    Repair,
    Hit(Hit),
}

/// The time of an interruption.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Moment {
    /// In the step that follows this many changes, in all runs and duties. With 0, in the first that can change a host.
    After(usize),
    /// While the step with this ID works. A regression case keeps this moment when its runbook gets other steps.
    During(String),
}

impl Moment {
    pub(super) fn named(word: &str) -> Option<Self> {
        let is_id = word.starts_with(char::is_alphabetic) && word != "duty";
        if is_id { Some(Self::During(word.to_owned())) } else { word.parse().ok().map(Self::After) }
    }

    pub(super) fn count_change(&mut self) {
        if let Self::After(changes) = self {
            *changes = changes.saturating_sub(1);
        }
    }

    /// Whether the next step may bring it.
    pub(super) fn is_near(&self) -> bool {
        !matches!(self, Self::After(2..))
    }
}

/// An interruption, and what follows it: `@4 ctrl-c; repair; reboot leader; resume`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Interruption {
    pub(super) moment: Moment,
    pub(super) how: How,
    pub(super) meanwhile: Vec<Move>,
    pub(super) reaction: Reaction,
}

impl Interruption {
    pub(super) fn hits(&self) -> impl Iterator<Item = &Hit> {
        self.meanwhile.iter().filter_map(|next| if let Move::Hit(hit) = next { Some(hit) } else { None })
    }
}

impl fmt::Display for Interruption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.moment {
            Moment::After(changes) => write!(f, "@{changes} {}; ", self.how.word())?,
            Moment::During(step) => write!(f, "@{step} {}; ", self.how.word())?,
        }
        for one in &self.meanwhile {
            match one {
                Move::Repair => write!(f, "{REPAIR}; ")?,
                Move::Hit(hit) => write!(f, "{hit}; ")?,
            }
        }
        f.write_str(self.reaction.word())
    }
}
