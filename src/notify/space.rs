//! The warning that a journal is running out of room. Pure.

use super::message::Topic;
use super::warning::ActiveWarning;
use refloat_journal::JournalLocation;
use refloat_report::space::{Level, Shortage};

/// The group of the warning, and the warning if there is a shortage. Each level is reported once.
pub fn space_warnings(
    shortage: Option<&Shortage>,
    location: &JournalLocation,
    controller: &str,
) -> (String, Vec<ActiveWarning>) {
    let journal = if location.store.is_some() { "in PostgreSQL".to_owned() } else { format!("on {controller}") };
    let warning = |Shortage { level, what }: &Shortage| {
        let (id, includes, state): (_, &[&str], _) = match level {
            Level::Large => ("large", &[], "has grown large"),
            Level::Low => ("low", &["large"], "is running out of disk space"),
            Level::Critical => ("critical", &["large", "low"], "has almost no disk space left"),
        };
        ActiveWarning {
            id: id.to_owned(),
            includes,
            topic: Some(Topic::Storage),
            subject: format!("The journal {journal} {state}"),
            text: format!("Warning: {what}.\n{}", Shortage::ADVICE),
            ..ActiveWarning::default()
        }
    };
    (format!("space {journal}"), shortage.map(warning).into_iter().collect())
}
