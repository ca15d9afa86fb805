//! Values that last as long as a lab: those of its kit, and the outputs of a drill's setup. They are in the lab's folder,
//! in files that only its owner reads, and a secret is a secret again when it is read.

use std::path::Path;

use indexmap::IndexMap;
use secrecy::ExposeSecret as _;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::error::LabError;
use super::files;
use refloat_base::secret::Redactor;
use refloat_template::Value;

/// A value as a file has it.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stored {
    Plain(serde_json::Value),
    Secret(String),
    Unknown(String),
    List(Vec<Self>),
    Map(IndexMap<String, Self>),
}

impl Stored {
    pub(super) fn of(value: &Value) -> Self {
        match value {
            Value::Secret(secret) => Self::Secret(secret.expose_secret().to_owned()),
            Value::Unknown(why) => Self::Unknown(why.to_string()),
            Value::List(list) => Self::List(list.iter().map(Self::of).collect()),
            Value::Map(map) => Self::Map(map.iter().map(|(key, value)| (key.clone(), Self::of(value))).collect()),
            plain => Self::Plain(plain.to_json()),
        }
    }

    /// The value, with each secret mapped by `secret`.
    pub(super) fn with(&self, secret: &dyn Fn(&str) -> Value) -> Value {
        match self {
            Self::Plain(json) => Value::from_json(json),
            Self::Secret(text) => secret(text),
            Self::Unknown(why) => Value::unasked(why.as_str()),
            Self::List(list) => list.iter().map(|item| item.with(secret)).collect(),
            Self::Map(map) => Value::map(map.iter().map(|(key, value)| (key.clone(), value.with(secret)))),
        }
    }

    pub(super) fn value(&self) -> Value {
        self.with(&|text| Value::secret(text))
    }
}

/// A value with its secrets as ordinary texts, for commands and files on the hosts of a lab.
pub(super) fn exposed(value: &Value) -> Value {
    Stored::of(value).with(&|text| Value::str(text))
}

/// `None` if there is no such file.
pub(super) fn read<T: DeserializeOwned>(path: &Path) -> Result<Option<T>, LabError> {
    if !path.exists() {
        return Ok(None);
    }
    serde_json::from_str(&files::read(path)?).map_err(|source| LabError::Record { path: path.to_owned(), source })
}

pub(super) fn write(path: &Path, what: &impl Serialize) -> Result<(), LabError> {
    let text = serde_json::to_string(what).map_err(|source| LabError::Record { path: path.to_owned(), source })?;
    files::write(path, 0o600, &text)
}

/// Teaches a redactor the secrets in a value.
pub(super) fn learn(value: &Value, redactor: &Redactor) {
    value.secrets(&mut |secret| {
        // shorter ones would be masked in ordinary words
        let text = secret.expose_secret().trim();
        if text.len() >= 4 {
            redactor.learn(&text.into());
        }
    });
}
