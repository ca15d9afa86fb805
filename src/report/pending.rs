//! The words for open duties: people read "pending fence" or "pending work".

/// Some open duties.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PendingDuties {
    /// So many, and each fences its host.
    Fences(usize),
    /// Any others, or none.
    Work,
}

impl PendingDuties {
    /// From the step of each duty. One fences if its ID has the word `fence`.
    pub fn of(steps: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let fences = |step: &str| step.split(['/', '-']).any(|word| word == "fence");
        let count = steps.into_iter().try_fold(0, |count, step| fences(step.as_ref()).then_some(count + 1));
        count.filter(|count| *count > 0).map_or(Self::Work, Self::Fences)
    }

    /// `pending fences`
    pub fn noun(self) -> &'static str {
        match self {
            Self::Fences(1) => "pending fence",
            Self::Fences(_) => "pending fences",
            Self::Work => "pending work",
        }
    }

    /// `Pending fences`
    pub fn title(self) -> String {
        self.noun().replacen('p', "P", 1)
    }

    /// `2 pending fences`
    pub fn counted(self) -> String {
        match self {
            Self::Fences(count) => format!("{count} {}", self.noun()),
            Self::Work => self.noun().to_owned(),
        }
    }

    /// `2 fences are pending`
    pub fn clause(self) -> String {
        match self {
            Self::Fences(1) => "1 fence is pending".to_owned(),
            Self::Fences(count) => format!("{count} fences are pending"),
            Self::Work => "work is pending".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fences_are_called_fences() {
        let words = |steps: &[&str]| PendingDuties::of(steps).counted();
        assert_eq!(words(&["fence"]), "1 pending fence");
        assert_eq!(words(&["restore/fence", "fence-later"]), "2 pending fences");
        for steps in [&["fence", "puppet.lift"][..], &["defence"], &[]] {
            assert_eq!(words(steps), "pending work");
        }
    }
}
