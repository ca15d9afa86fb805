//! The channels of a server: those of `serve.yaml`, else those of `refloat.yaml`. A broken file silences none of them.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::release::ReleaseLink;
use super::reload::LiveSettings;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_base::sync::Mutex;
use refloat_journal::{Journal, JournalError};
use refloat_notify::{ActiveWarning, ChannelContext, Notifier, NotifySettings, ProjectConfig};
use refloat_project as project;

pub struct Channels {
    settings: Arc<LiveSettings>,
    link: ReleaseLink,
    /// With the path of `serve.yaml`.
    context: ChannelContext,
    /// The settings from the last successful read of `refloat.yaml`.
    shared: Mutex<Option<NotifySettings>>,
    /// By group, the IDs of the warnings that this server has last seen, and whether each was pending.
    held: Mutex<HashMap<String, Vec<(String, bool)>>>,
}

impl Channels {
    pub fn new(settings: Arc<LiveSettings>, link: ReleaseLink, context: ChannelContext) -> Self {
        let context = ChannelContext { file: whole(&link, &context.file), ..context };
        Self { settings, link, context, shared: Mutex::default(), held: Mutex::default() }
    }

    /// None if there are no channels.
    pub fn current(&self) -> Option<Notifier> {
        if let Some(own) = &self.settings.current().notify {
            return Notifier::new(own.clone(), self.context.clone());
        }
        let file = project::config()?;
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = project::read(&file, &mut sources, &diags);
        let read = source.and_then(|source| ProjectConfig::parse(source, &mut sources, &diags)?.notify);
        let context = ChannelContext { file: whole(&self.link, &file), ..self.context.clone() };
        let mut shared = self.shared.lock();
        if !diags.has_errors() || read.clone().and_then(|read| Notifier::new(read, context.clone())).is_some() {
            *shared = read;
        }
        Notifier::new(shared.clone()?, context)
    }

    /// Sets the current warnings of a group. A new warning is sent once, and a warning that is gone is resolved.
    ///
    /// Only a change of this server's own view counts, so servers whose files differ do not contradict each other for ever.
    pub async fn hold(&self, journal: &Journal, group: &str, warnings: Vec<ActiveWarning>) -> Result<(), JournalError> {
        let ids: Vec<_> = warnings.iter().map(|warning| (warning.id.clone(), warning.is_pending)).collect();
        let is_known = self.held.lock().get(group) == Some(&ids);
        let Some(notifier) = (!is_known).then(|| self.current()).flatten() else { return Ok(()) };
        notifier.hold(journal, group, warnings).await?;
        self.held.lock().insert(group.to_owned(), ids);
        Ok(())
    }
}

fn whole(link: &ReleaseLink, file: &Path) -> PathBuf {
    let named = link.name(file);
    std::path::absolute(&named).unwrap_or(named)
}
