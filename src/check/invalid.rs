//! Remembers invalid runbooks for `--since-last`: they have no dry run in the journal, so a file beside it lists them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::json;

use super::since_last::SinceLast;
use refloat_base::clock::{Clock as _, SystemClock};
use refloat_base::reason::ReasonCode;
use refloat_base::secret::Redactor;
use refloat_controller as controller;
use refloat_journal::Journal;

/// The file in the state folder: a list of paths.
const FILE: &str = "wrong-texts.json";

/// The reason in notifications.
const REASON: &str = "invalid runbook, param or inventory; for details, run: refloat check";

/// The runbooks that were invalid the last time.
pub struct InvalidRunbooks {
    /// The state folder; none if nothing is compared.
    state: Option<PathBuf>,
    known: BTreeSet<PathBuf>,
    changed: bool,
}

impl InvalidRunbooks {
    /// Reads the list of a state folder. Without one, nothing is compared.
    pub fn read(state: Option<PathBuf>) -> Self {
        let text = state.as_ref().and_then(|state| fs::read_to_string(state.join(FILE)).ok()).unwrap_or_default();
        Self { state, known: serde_json::from_str(&text).unwrap_or_default(), changed: false }
    }

    /// The change, if a runbook became invalid or valid again.
    pub fn change(&mut self, runbook: &Path, invalid: bool) -> Option<SinceLast> {
        self.state.as_ref()?;
        let path = std::path::absolute(runbook).unwrap_or_else(|_| runbook.to_owned());
        let changed = if invalid { self.known.insert(path) } else { self.known.remove(&path) };
        if !changed {
            return None;
        }
        self.changed = true;
        let word = if invalid { "became blocked" } else { "recovered" };
        let place = json!([{ "step": "", "host": null, "reason": REASON, "code": ReasonCode::Invalid }]);
        let (blocked, recovered) = if invalid { (place, json!([])) } else { (json!([]), place) };
        let document = json!({
            "runbook": runbook,
            "run": null,
            "at": SystemClock::default().now().rfc3339(),
            "since": null,
            "ready": !invalid,
            "symptom": null,
            "blocked": blocked,
            "recovered": recovered,
            "symptom_was": null,
        });
        Some(SinceLast {
            has_changed: true,
            lines: vec![format!("{word}: {REASON}")],
            brief: document.clone(),
            document,
        })
    }

    /// Writes the list, if it changed.
    pub fn write(&self) -> Result<(), Box<dyn std::error::Error>> {
        if !self.changed {
            return Ok(());
        }
        let Some(state) = self.state.as_ref() else { return Ok(()) };
        // creates the folder, and refuses one that others can access
        Journal::open(state, Arc::new(SystemClock::default()), Redactor::default())?;
        let file = state.join(FILE);
        let written = controller::files::replace(&file, json!(self.known).to_string().as_bytes(), 0o600);
        Ok(written.map_err(|error| format!("cannot write {}: {error}", file.display()))?)
    }
}
