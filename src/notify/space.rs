//! The warning that a journal is running out of room. Pure.

use super::message::Topic;
use super::warning::ActiveWarning;
use refloat_journal::JournalLocation;
use refloat_report::space::{ShortageLevel, SpaceShortage};

/// The group of the warning, and the warning if there is a shortage. Each level is reported once.
pub fn space_warnings(
    shortage: Option<&SpaceShortage>,
    location: &JournalLocation,
    controller: &str,
) -> (String, Vec<ActiveWarning>) {
    let journal = if location.store.is_some() { "in PostgreSQL".to_owned() } else { format!("on {controller}") };
    let warning = |SpaceShortage { level, what }: &SpaceShortage| {
        let (id, includes, state): (_, &[&str], _) = match level {
            ShortageLevel::Large => ("large", &[], "has grown large"),
            ShortageLevel::Low => ("low", &["large"], "is running out of disk space"),
            ShortageLevel::Critical => ("critical", &["large", "low"], "has almost no disk space left"),
        };
        ActiveWarning {
            id: id.to_owned(),
            includes,
            topic: Some(Topic::Storage),
            subject: format!("The journal {journal} {state}"),
            text: format!("Warning: {what}.\n{}", SpaceShortage::ADVICE),
            ..ActiveWarning::default()
        }
    };
    (format!("space {journal}"), shortage.map(warning).into_iter().collect())
}
