//! A product's own check of its settings, such as `consul validate`. The risk `start_would_fail` and the guard of a restart read it.

use std::path::Path;

use futures_util::future::join_all;

use crate::host::{Answer, Host, Printed};
use crate::refusal::Refusals;
use crate::text::mentions;
use crate::words::refusals::raft::CannotRoll;
use refloat_facts::settings::Settings;

pub struct Validator {
    words: Vec<String>,
    /// Parts of the errors that count. It lacks the flags of a start, so others may be false.
    errors: &'static [&'static str],
    /// The mistake that refloat's own parser has found.
    malformed: Option<String>,
}

impl Validator {
    /// The subcommand, for the files and folders that the server was started with.
    pub fn of(settings: &Settings, subcommand: &[&str], errors: &'static [&'static str]) -> Option<Self> {
        let Settings { launch, files, folders, defaults, malformed, malformed_file, .. } = settings;
        let is_apart = |file: &&String| !folders.iter().any(|folder| Path::new(file).starts_with(folder));
        let places: Vec<&String> = folders.iter().chain(files.iter().chain(malformed_file).filter(is_apart)).collect();
        let program = launch.program.as_deref().filter(|_| !defaults && !places.is_empty())?;
        let words = [program].into_iter().chain(subcommand.iter().copied()).chain(places.into_iter().map(|it| &**it));
        Some(Self { words: words.map(Into::into).collect(), errors, malformed: malformed.clone() })
    }

    pub async fn ask(&self, host: &Host<'_>) -> Answer<Printed> {
        host.program(&self.words.iter().map(String::as_str).collect::<Vec<_>>()).await
    }

    /// The mistake that would fail the next start. The product's own verdict counts more than that of our parser.
    pub fn mistake(&self, Printed { exit, stdout, stderr }: &Printed) -> Option<String> {
        let said = format!("{stderr} {stdout}");
        mentions(&said, self.errors).then_some(said).or(self.malformed.clone().filter(|_| *exit != 0))
    }

    pub async fn finds_mistake(&self, host: &Host<'_>) -> Answer<bool> {
        Ok(self.mistake(&self.ask(host).await?).is_some())
    }
}

/// Refuses a restart of the servers whose settings have a mistake, or cannot be checked.
pub async fn refusals<'a>(servers: impl Iterator<Item = (&'a Host<'a>, Option<Validator>)>) -> Refusals {
    let each = servers.filter(|(host, _)| host.is_up()).map(|(host, validator)| async move {
        let validator = validator?;
        let reason = match validator.ask(host).await {
            Ok(printed) => CannotRoll::InvalidSettings { error: validator.mistake(&printed)? },
            Err(why) => CannotRoll::NotValidated { why },
        };
        Some((host.name, reason))
    });
    let mut all = Refusals::default();
    for (name, reason) in join_all(each.collect::<Vec<_>>()).await.into_iter().flatten() {
        all.of_host(name, Some(reason));
    }
    all
}
