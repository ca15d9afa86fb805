//! The vars with which an inventory says where the backups of a product lie.

use std::time::Duration;

use serde_json::Value as Json;

use refloat_text::Dur;

/// A daily backup may be a little late.
const USUAL_MAX_AGE: Duration = Duration::from_hours(26);

/// The vars of one host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupVars {
    /// A file, a folder or a pattern.
    pub path: Option<String>,
    /// Whether the path is on the controller, and not on this host.
    pub on_controller: bool,
    pub max_age: Duration,
    /// The first mistake in the vars. It leaves the backups unchecked, and never stops a diagnosis.
    pub mistake: Option<BackupVarError>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the var `{var}` must be {wanted}")]
pub struct BackupVarError {
    var: String,
    wanted: &'static str,
}

impl BackupVars {
    /// Their names. A survey does not declare them, since a value of the wrong type would fail it.
    pub fn vars(system: &str) -> [String; 3] {
        ["", "_on", "_max_age"].map(|end| format!("{system}_backups{end}"))
    }

    pub(crate) fn of(system: &str, vars: &Json) -> Self {
        let [path, on, max_age] = Self::vars(system);
        let path = read(vars, path, "one absolute path", |text| text.starts_with('/').then(|| text.to_owned()));
        let on = read(vars, on, "`servers` or `controller`", |text| match text {
            "servers" => Some(false),
            "controller" => Some(true),
            _ => None,
        });
        let max_age = read(vars, max_age, "a duration such as `26h` or `7d`", |text| text.parse::<Dur>().ok());
        Self {
            mistake: path.as_ref().err().or(on.as_ref().err()).or(max_age.as_ref().err()).cloned(),
            path: path.unwrap_or_default(),
            on_controller: on == Ok(Some(true)),
            max_age: max_age.unwrap_or_default().map_or(USUAL_MAX_AGE, Into::into),
        }
    }
}

/// The value of a var, if it is set.
fn read<T>(
    vars: &Json,
    var: String,
    wanted: &'static str,
    parse: fn(&str) -> Option<T>,
) -> Result<Option<T>, BackupVarError> {
    match &vars[&var] {
        Json::Null => Ok(None),
        Json::String(text) if text.is_empty() => Ok(None),
        value => value.as_str().and_then(parse).map(Some).ok_or(BackupVarError { var, wanted }),
    }
}
