//! The paths of the steps that a project's hooks add to a recovery, such as `puppet.pause`.
//!
//! No ID of an author has a dot. So the path tells every layer what a step or a duty is, also without the plan.

/// A job of a hook.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HookMoment {
    /// Before the first change. As a duty: the host is paused, and must stay so.
    Pause,
    /// After a finished recovery.
    Proof,
    /// At the end. As a duty: the host is paused, and no longer needs to be.
    Lift,
}

impl HookMoment {
    pub const ALL: [Self; 3] = [Self::Pause, Self::Proof, Self::Lift];

    /// Its key in `refloat.yaml`.
    pub fn word(self) -> &'static str {
        match self {
            Self::Pause => "pause",
            Self::Proof => "proof",
            Self::Lift => "lift",
        }
    }

    /// The path of this step of a hook.
    pub fn path(self, hook: &str) -> String {
        format!("{hook}.{}", self.word())
    }
}

/// The hook and the moment to which a step belongs, at any depth.
pub fn of(path: &str) -> Option<(&str, HookMoment)> {
    let (hook, word) = path.split('/').next()?.split_once('.')?;
    Some((hook, HookMoment::ALL.into_iter().find(|moment| moment.word() == word)?))
}

pub fn is_hook(path: &str) -> bool {
    of(path).is_some()
}

pub fn is_pause(path: &str) -> bool {
    matches!(of(path), Some((_, HookMoment::Pause)))
}

/// Whether a step belongs to a hook that runs at the end.
pub fn is_at_end(path: &str) -> bool {
    is_hook(path) && !is_pause(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_segment_decides() {
        assert_eq!(of("puppet.lift/enable"), Some(("puppet", HookMoment::Lift)));
        for path in ["pause", "recover/puppet.pause", "puppet.stop", ""] {
            assert_eq!(of(path), None, "{path}");
        }
    }
}
