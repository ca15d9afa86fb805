//! Follows `serve.yaml` while the server runs.
//!
//! An invalid file gives nothing, but it takes away the logins and roles that it no longer has: a mistake elsewhere must not keep
//! a stolen token alive. A file that is empty or no YAML may be half written, and changes nothing.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

use super::access::{Logins, SiteError};
use super::folder::blocking;
use super::settings::ServeSettings;
use refloat_base::diag::{Diagnostic, Diagnostics, Severity};
use refloat_base::span::Sources;
use refloat_base::sync::Mutex;
use refloat_text as text;

/// The keys whose changes count at once. The others need a restart.
const RELOADED: [&str; 11] = [
    "users",
    "tokens",
    "oidc",
    "roles",
    "approvals",
    "schedules",
    "notify",
    "inventories",
    "runbooks",
    "retention",
    "watch",
];

/// A text is used only if it is the same in two polls, so that a half-written file is never loaded.
const LOOK_EVERY: Duration = Duration::from_millis(400);

/// A refused file is read again, since the cause may lie in another: a runbook, or a secret.
const RETRY_AFTER: Duration = Duration::from_secs(10);

const KEPT: &str = "the last valid settings stay in use, without the logins and roles that were removed";

/// Why a file is not used.
#[derive(Debug, thiserror::Error)]
enum Refusal {
    #[error("{}", .0.join("; "))]
    Invalid(Vec<String>),
    #[error(transparent)]
    Site(#[from] SiteError),
}

/// The settings of a running server.
pub struct LiveSettings {
    file: PathBuf,
    at_start: Arc<ServeSettings>,
    current: watch::Sender<Arc<ServeSettings>>,
    /// Why the file, as it is now, is not used.
    refused: Mutex<Option<String>>,
    /// What could be read of the last file that was refused, if none was accepted since.
    limit: Mutex<Option<Arc<ServeSettings>>>,
    asked: Notify,
}

impl LiveSettings {
    /// The file need not exist yet.
    pub fn new(file: PathBuf, settings: Arc<ServeSettings>) -> Self {
        let current = watch::Sender::new(Arc::clone(&settings));
        Self {
            file,
            at_start: settings,
            current,
            refused: Mutex::default(),
            limit: Mutex::default(),
            asked: Notify::new(),
        }
    }

    /// The last valid settings.
    pub fn current(&self) -> Arc<ServeSettings> {
        Arc::clone(&self.current.borrow())
    }

    /// The settings of a newer file that is invalid. They only limit who may do what.
    pub fn limit(&self) -> Option<Arc<ServeSettings>> {
        self.limit.lock().clone()
    }

    pub fn subscribe(&self) -> watch::Receiver<Arc<ServeSettings>> {
        self.current.subscribe()
    }

    /// Whether the file, as it is now, was accepted.
    pub fn is_valid(&self) -> bool {
        self.refused.lock().is_none()
    }

    /// Describes how the server differs from its file. Every logged-in user sees this, so it quotes no value.
    pub fn notice(&self) -> Option<String> {
        let file = self.file.file_name().unwrap_or_default().display();
        if !self.is_valid() {
            return Some(format!("{file} is invalid, so {KEPT}. The server's log says why."));
        }
        let mut waiting = changed(&self.at_start, &self.current());
        waiting.retain(|key| !RELOADED.contains(&key.as_str()));
        (!waiting.is_empty()).then(|| format!("{file} has changed. Restart the server to apply {}.", listed(&waiting)))
    }

    /// Triggers an immediate reload.
    pub fn reload(&self) {
        self.asked.notify_one();
    }

    /// Never returns.
    pub async fn follow(self: Arc<Self>, logins: Arc<Logins>) {
        let mut previous = None;
        let mut tried = None;
        let mut tried_at = Instant::now();
        loop {
            let is_asked = timeout(LOOK_EVERY, self.asked.notified()).await.is_ok();
            let file = self.file.clone();
            let Ok(text) = blocking(move || text::read(&file).ok()).await else { continue };
            let is_due = tried.as_ref() != Some(&text) || (!self.is_valid() && tried_at.elapsed() >= RETRY_AFTER);
            let has_lasted = previous.replace(text.clone()).as_ref() == Some(&text);
            let never_existed = text.is_none() && self.current().written.is_empty() && self.is_valid();
            if (is_asked || (is_due && has_lasted)) && !never_existed {
                (tried, tried_at) = (Some(text), Instant::now());
                let this = Arc::clone(&self);
                let logins = Arc::clone(&logins);
                let _ = blocking(move || this.record(this.apply(&logins).err())).await;
            }
        }
    }

    fn apply(&self, logins: &Logins) -> Result<(), Refusal> {
        let (settings, errors) = read(&self.file, &self.current())?;
        let settings = Arc::new(settings);
        let keys = changed(&self.current(), &settings);
        let accepted = if !errors.is_empty() {
            Err(Refusal::Invalid(errors))
        } else if keys.is_empty() && self.limit().is_none() {
            Ok(())
        } else {
            logins.replace(&settings).map_err(Refusal::from)
        };
        if accepted.is_err() {
            logins.limit(&settings);
            *self.limit.lock() = Some(settings);
            return accepted;
        }
        if !keys.is_empty() {
            self.current.send_replace(settings);
        }
        *self.limit.lock() = None;
        let was_refused = self.refused.lock().take().is_some();
        if was_refused || !keys.is_empty() {
            tracing::info!("reloaded {}", self.file.display());
            self.notice().inspect(|notice| tracing::warn!("{notice}"));
        }
        Ok(())
    }

    /// Logs each refusal once.
    fn record(&self, refusal: Option<Refusal>) {
        let Some(why) = refusal.map(|refusal| refusal.to_string()) else { return };
        if self.refused.lock().replace(why.clone()).as_ref() != Some(&why) {
            tracing::warn!("{} is invalid, so {KEPT}: {why}", self.file.display());
        }
    }
}

/// The settings of a file that is YAML, as far as they can be read, and their mistakes.
fn read(file: &Path, before: &ServeSettings) -> Result<(ServeSettings, Vec<String>), Refusal> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let tree = match ServeSettings::parse(file, &mut sources, &diags) {
        Some(tree) if !diags.has_errors() => tree,
        _ => return Err(Refusal::Invalid(errors_in_words(diags.into_sorted(), &sources))),
    };
    let settings = ServeSettings::decode(&tree, &diags);
    let mut findings = diags.into_sorted();
    let Some(settings) = settings else { return Err(Refusal::Invalid(errors_in_words(findings, &sources))) };
    // an area that lost its last runbook must not block this edit
    findings
        .retain(|error| !settings.area_at(error).is_some_and(|area| before.areas().any(|known| known.value == area)));
    Ok((settings, errors_in_words(findings, &sources)))
}

fn errors_in_words(findings: Vec<Diagnostic>, sources: &Sources) -> Vec<String> {
    let words = |error: Diagnostic| {
        let line =
            error.span.filter(|span| !span.is_nowhere()).map(|span| format!("line {}: ", sources.position(span).0));
        let help = error.help.map(|help| format!(" ({help})"));
        format!("{}{}{}", line.unwrap_or_default(), error.message, help.unwrap_or_default())
    };
    findings.into_iter().filter(|one| one.severity == Severity::Error).map(words).collect()
}

/// The keys that were added, removed or changed.
fn changed(before: &ServeSettings, after: &ServeSettings) -> BTreeSet<String> {
    let keys = before.written.keys().chain(after.written.keys());
    keys.filter(|key| before.written.get(*key) != after.written.get(*key)).cloned().collect()
}

fn listed(keys: &BTreeSet<String>) -> String {
    keys.iter().map(|key| format!("`{key}`")).collect::<Vec<_>>().join(", ")
}
