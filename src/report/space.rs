//! Detects that a journal is running out of space. Pure.

use refloat_base::words::bytes;
use refloat_journal::JournalLocation;
use refloat_journal::space::JournalSpace;

const GIB: u64 = 1 << 30;

/// When to warn, in bytes. None is the default, and 0 is never.
#[derive(Clone, Copy, Debug, Default)]
pub struct SpaceThresholds {
    /// For the free space on the disk of a state folder; by default a fifth of the disk, at most 10 GiB.
    pub free: Option<u64>,
    /// For the size of the database; by default 10 GiB in PostgreSQL, whose disk cannot be seen.
    pub size: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ShortageLevel {
    /// The database has passed its threshold.
    Large,
    Low,
    /// A fifth of the threshold is left.
    Critical,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SpaceShortage {
    pub level: ShortageLevel,
    /// One sentence without its full stop.
    pub what: String,
}

impl SpaceShortage {
    pub const ADVICE: &str = "No run can start on a full disk. Free some space, set `retention` in serve.yaml, or see \
                              what can go: refloat runs --prune --until 30d --dry-run";

    /// The warning, with advice.
    pub fn sentences(&self) -> String {
        format!("Low on space: {}. {}", self.what, Self::ADVICE)
    }

    /// A level that was reached `before` lasts until there is a tenth more room, so that a warning does not flap.
    pub fn of(
        space: JournalSpace,
        thresholds: SpaceThresholds,
        location: &JournalLocation,
        before: Option<ShortageLevel>,
    ) -> Option<Self> {
        let margin = |level, limit: u64| if before >= Some(level) { limit / 10 } else { 0 };
        if let Some(disk) = space.disk {
            let low = thresholds.free.unwrap_or((disk.size / 5).min(10 * GIB));
            let mut levels = [(ShortageLevel::Critical, low / 5), (ShortageLevel::Low, low)].into_iter();
            if let Some((level, _)) =
                levels.find(|(level, limit)| disk.free < limit.saturating_add(margin(*level, *limit)))
            {
                let free = bytes(disk.free);
                let size = bytes(disk.size);
                return Some(Self { level, what: format!("the disk of {location} has only {free} of {size} free") });
            }
        }
        let limit = thresholds.size.or(location.store.as_ref().map(|_| 10 * GIB)).filter(|limit| *limit > 0)?;
        (space.database > limit - margin(ShortageLevel::Large, limit)).then(|| Self {
            level: ShortageLevel::Large,
            what: format!("the journal in {location} has grown to {}", bytes(space.database)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use refloat_journal::space::DiskSpace;

    #[test]
    fn warns_early_and_does_not_flap() {
        let local = JournalLocation::local("/state".as_ref());
        let level = |free: u64, size: u64, before| {
            let space =
                JournalSpace { database: 50 * GIB, disk: Some(DiskSpace { free: free << 20, size: size << 20 }) };
            SpaceShortage::of(space, SpaceThresholds::default(), &local, before).map(|shortage| shortage.level)
        };
        assert_eq!(
            [201, 199, 39].map(|free| level(free, 1_000, None)),
            [None, Some(ShortageLevel::Low), Some(ShortageLevel::Critical)]
        );
        assert_eq!([10_241, 10_239].map(|free| level(free, 900_000, None)), [None, Some(ShortageLevel::Low)]);
        assert_eq!(
            [221, 219].map(|free| level(free, 1_000, Some(ShortageLevel::Low))),
            [None, Some(ShortageLevel::Low)]
        );
        assert_eq!(level(43, 1_000, Some(ShortageLevel::Critical)), Some(ShortageLevel::Critical));
    }

    #[test]
    fn postgresql_warns_by_its_size() {
        let shared = JournalLocation {
            store: Some("postgres://db/refloat".into()),
            ..JournalLocation::local("/state".as_ref())
        };
        let found = |database, size| {
            SpaceShortage::of(
                JournalSpace { database, disk: None },
                SpaceThresholds { free: None, size },
                &shared,
                None,
            )
        };
        assert_eq!((found(9 * GIB, None), found(99 * GIB, Some(0))), (None, None));
        assert!(found(21 * GIB / 2, None).expect("large").what.ends_with("has grown to 10.5 GiB"));
    }
}
