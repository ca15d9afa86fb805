//! The vars with which an inventory says where the backups of a product lie.

use std::time::Duration;

use serde_json::Value as Json;

use refloat_text::Dur;

/// A daily backup may be a little late.
const USUAL_MAX_AGE: Duration = Duration::from_hours(26);

/// The vars of one host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backups {
    /// A file, a folder or a pattern.
    pub path: Option<String>,
    /// Whether the path is on the controller, and not on this host.
    pub on_controller: bool,
    pub max_age: Duration,
}

impl Backups {
    pub(crate) fn vars(system: &str) -> [String; 3] {
        ["", "_on", "_max_age"].map(|end| format!("{system}_backups{end}"))
    }

    pub(crate) fn of(system: &str, vars: &Json) -> Result<Self, serde_json::Error> {
        let [path, on, max_age] = Self::vars(system).map(|name| vars[name].as_str().filter(|text| !text.is_empty()));
        let max_age = max_age.map(str::parse::<Dur>).transpose().map_err(serde::de::Error::custom)?;
        Ok(Self {
            path: path.map(Into::into),
            on_controller: on == Some("controller"),
            max_age: max_age.map_or(USUAL_MAX_AGE, Into::into),
        })
    }
}
