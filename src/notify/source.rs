//! The sources of the secrets of channels. Secrets are read for each message, and stored nowhere.

use std::borrow::Cow;
use std::path::PathBuf;

use regex::bytes::Regex;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use secrecy::{ExposeSecret as _, SecretString};
use serde::{Deserialize, Deserializer};

use refloat_base::diag::Diagnostics;
use refloat_base::secret::Redactor;
use refloat_base::span::{SourceId, Sources};
use refloat_http::ProxyVariables;
use refloat_text::{self as text, NodeShape, Shaped, Sp, Tree, schema};

/// The details of this process that channels need.
#[derive(Clone, Debug)]
pub struct ChannelContext {
    /// The absolute path of the settings. Other paths start in its folder.
    pub file: PathBuf,
    /// The name of this machine.
    pub controller: String,
    pub variables: ProxyVariables,
    /// Learns each secret that is read, since a service may repeat it in an error.
    pub redactor: Redactor,
}

/// Why a file or a variable that the settings name cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum SettingError {
    #[error("cannot read {path}: {error}")]
    Unreadable { path: PathBuf, error: std::io::Error },
    #[error("{0} is empty")]
    Empty(PathBuf),
    #[error("the environment variable {0} is not set")]
    Unset(String),
}

impl ChannelContext {
    pub fn path(&self, written: &str) -> PathBuf {
        match (written.strip_prefix("~/"), (self.variables)("HOME")) {
            (Some(rest), Some(home)) => PathBuf::from(home).join(rest),
            _ => self.file.with_file_name(written),
        }
    }

    pub(super) fn read_file(&self, written: &str) -> Result<String, SettingError> {
        let path = self.path(written);
        text::read(&path).map_err(|error| SettingError::Unreadable { path, error })
    }

    pub fn read(&self, source: &ChannelValue) -> Result<String, SettingError> {
        let value = match source {
            ChannelValue::Written(value) => value.expose_secret().to_owned(),
            ChannelValue::Secret(ChannelSecret { file: Some(file), .. }) => {
                let text = self.read_file(file)?;
                if text.trim().is_empty() {
                    return Err(SettingError::Empty(self.path(file)));
                }
                text.trim_end_matches(['\r', '\n']).to_owned()
            }
            ChannelValue::Secret(ChannelSecret { env, .. }) => {
                let name = env.as_deref().unwrap_or_default();
                (self.variables)(name).ok_or_else(|| SettingError::Unset(name.to_owned()))?
            }
        };
        self.redactor.learn(&value.clone().into());
        Ok(value)
    }
}

/// A value, or its source.
#[derive(Clone, Debug)]
pub enum ChannelValue {
    Written(SecretString),
    Secret(ChannelSecret),
}

impl ChannelValue {
    /// The value, if the file has it.
    pub(super) fn written(&self) -> Option<&str> {
        if let Self::Written(value) = self { Some(value.expose_secret()) } else { None }
    }
}

/// The source of a secret.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields, transform = env_or_file)]
pub struct ChannelSecret {
    /// The name of an environment variable.
    env: Option<String>,
    /// A file, relative to this one.
    file: Option<String>,
}

fn env_or_file(schema: &mut Schema) {
    schema::exactly_one(schema, ["env", "file"], Vec::new());
}

impl Shaped for ChannelValue {
    fn from_shape<'de, D: Deserializer<'de>>(shape: NodeShape, form: D) -> Result<Self, D::Error> {
        if shape == NodeShape::Map {
            return ChannelSecret::deserialize(form).map(Self::Secret);
        }
        // as a tree, so that no error of the decoder quotes it
        Tree::deserialize(form).map(|tree| Self::Written(tree.value.text().unwrap_or_default().into()))
    }
}

impl<'de> Deserialize<'de> for ChannelValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        text::shaped(deserializer)
    }
}

impl JsonSchema for ChannelValue {
    fn schema_name() -> Cow<'static, str> {
        "string-or-secret".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [{ "type": "string" }, generator.subschema_for::<ChannelSecret>()] })
    }
}

pub fn validate_secret(source: &Sp<ChannelValue>, diags: &Diagnostics) {
    let message = match &source.value {
        ChannelValue::Written(_) => "a secret cannot be written in this file",
        ChannelValue::Secret(ChannelSecret { env, file }) if env.is_some() == file.is_some() => {
            "expected either `env` or `file`"
        }
        ChannelValue::Secret(_) => return,
    };
    if !source.span.is_nowhere() && !diags.has_errors_within(source.span) {
        diags.error("from", source.span, message).help("write `{ env: NAME }` or `{ file: PATH }`");
    }
}

/// Keeps diagnostics from quoting secrets and URLs that are written in a file, also in one that is no valid YAML.
///
/// # Panics
/// Never: the pattern is fixed.
pub fn hide_secrets(file: SourceId, sources: &mut Sources) {
    let pattern = r#"(?-u)(?:(?:pass\w*|secret|token|sha256|key|url)["']?:[ \t]+(?:[|>]\S*\s+)?|://)([^\s{][^\n]*)"#;
    let text = sources.get(file).text.as_bytes();
    let mut masked = text.to_vec();
    for value in Regex::new(pattern).expect("a valid pattern").captures_iter(text).filter_map(|found| found.get(1)) {
        masked[value.range()].fill(b'*');
    }
    sources.mask(file, String::from_utf8_lossy(&masked).into());
}
