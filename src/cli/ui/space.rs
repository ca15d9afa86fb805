//! Warns when the journal is running out of space.

use refloat_controller as controller;
use refloat_journal::Journal;
use refloat_report::escape;
use refloat_report::space::{SpaceShortage, SpaceThresholds};
use refloat_text::Size;

/// From `REFLOAT_WARN_FREE` and `REFLOAT_WARN_SIZE`.
pub fn thresholds() -> SpaceThresholds {
    let size = |name| {
        let size = controller::var(name).filter(|text| !text.is_empty())?.parse::<Size>();
        size.inspect_err(|why| errln!("warning: {name} is ignored: {why}")).ok().map(|size| size.0)
    };
    SpaceThresholds { free: size("REFLOAT_WARN_FREE"), size: size("REFLOAT_WARN_SIZE") }
}

pub async fn shortage(journal: &Journal) -> Option<SpaceShortage> {
    SpaceShortage::of(journal.space().await.ok()?, thresholds(), journal.location(), None)
}

pub async fn warn(journal: &Journal) {
    if let Some(shortage) = shortage(journal).await {
        errln!("warning: {}\n  {}", escape(&shortage.what), SpaceShortage::ADVICE);
    }
}
