//! Tests of settings, on real files.

mod files;
mod properties;
mod syntax;
mod values;

use std::fs;

use serde_json::Value;
use tempfile::TempDir;

use super::{BlocksQuery, FoundSettings, SettingKeys, SettingsQuery, read};
use crate::launch::Launch;
use crate::testing::{Local, finish};

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(Into::into).collect()
}

/// Reads `name: source source, name: source`.
fn keys(text: &str) -> SettingKeys {
    text.split(',')
        .filter_map(|one| one.split_once(':'))
        .map(|(name, from)| (name.trim().into(), words(from)))
        .collect()
}

/// A query for text values, with files behind `-config`.
fn query(text: &str) -> SettingsQuery {
    SettingsQuery {
        files: words("-config -config-dir $CONFIG"),
        inline: words("-hcl"),
        keys: keys(text),
        ..SettingsQuery::default()
    }
}

/// The working directory of a server.
struct Folder(TempDir);

impl Folder {
    fn with(files: &[(&str, &str)]) -> Self {
        let folder = Self(tempfile::tempdir().unwrap());
        for (name, text) in files {
            let path = folder.0.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        folder
    }

    fn at(&self, name: &str) -> String {
        format!("{}/{name}", self.0.path().display())
    }

    /// A server that runs here. Words that begin with `$` are its variables.
    fn launch(&self, line: &str) -> Launch {
        let (env, args): (Vec<_>, _) = words(line).into_iter().partition(|word| word.starts_with('$'));
        let env = env.iter().filter_map(|one| one[1..].split_once('=')).map(|(name, is)| (name.into(), is.into()));
        Launch { running: Some(true), folder: Some(self.at("")), args, env: env.collect(), ..Launch::default() }
    }

    fn read(&self, line: &str, query: &SettingsQuery) -> FoundSettings {
        read_all(vec![self.launch(line)], query)
    }

    /// The error, without the name of this folder.
    fn error(&self, settings: &FoundSettings) -> String {
        settings.error.as_ref().expect("an error").replace(&self.at(""), "")
    }
}

fn read_all(launches: Vec<Launch>, query: &SettingsQuery) -> FoundSettings {
    fn sendable<T: Send>(future: T) -> T {
        future
    }
    finish(sendable(read(&Local, launches, query)))
}

/// The values of a reading without an error.
#[track_caller]
fn sound(settings: FoundSettings) -> Value {
    assert_eq!(settings.error, None);
    settings.values.into()
}
