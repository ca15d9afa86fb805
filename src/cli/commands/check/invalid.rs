//! Remembers invalid runbooks for `--since-last`: they have no dry run in the journal, so a file beside it lists them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::{Value, json};

use crate::base::clock::{Clock as _, SystemClock};
use crate::base::reason::Code;
use crate::base::secret::Redactor;
use crate::cli::args::Common;
use crate::cli::env;
use crate::cli::ui::print;
use crate::controller;
use crate::journal::Journal;
use crate::report::escape;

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
    /// Reads the list, if this check is compared with the last one.
    pub fn read(compares: bool, common: &Common) -> Self {
        let state = env::state(common).ok().filter(|_| compares);
        let text = state.as_ref().and_then(|state| fs::read_to_string(state.join(FILE)).ok()).unwrap_or_default();
        Self { state, known: serde_json::from_str(&text).unwrap_or_default(), changed: false }
    }

    /// The change, if a runbook became invalid or valid again. Prints it if `shown`.
    pub fn change(&mut self, runbook: &Path, invalid: bool, shown: bool) -> Option<Value> {
        self.state.as_ref()?;
        let path = std::path::absolute(runbook).unwrap_or_else(|_| runbook.to_owned());
        let changed = if invalid { self.known.insert(path) } else { self.known.remove(&path) };
        if !changed {
            return None;
        }
        self.changed = true;
        if shown {
            let word = if invalid { "became blocked" } else { "recovered" };
            outln!("{}\n  {word}: {REASON}", escape(&runbook.display().to_string()));
        }
        let place = json!([{ "step": "", "host": null, "reason": REASON, "code": Code::Invalid }]);
        let (blocked, recovered) = if invalid { (place, json!([])) } else { (json!([]), place) };
        Some(json!({
            "runbook": runbook,
            "run": null,
            "at": SystemClock::default().now().rfc3339(),
            "since": null,
            "ready": !invalid,
            "symptom": null,
            "blocked": blocked,
            "recovered": recovered,
            "symptom_was": null,
        }))
    }

    /// Writes the list, if it changed.
    pub fn write(&self) {
        let Some(state) = self.state.as_ref().filter(|_| self.changed) else { return };
        // creates the folder, and refuses one that others can access
        let journal = Journal::open(state, Arc::new(SystemClock::default()), Redactor::default());
        let written = journal.map_err(|error| error.to_string()).and_then(|_| {
            let file = state.join(FILE);
            let written = controller::files::replace(&file, json!(self.known).to_string().as_bytes(), 0o600);
            written.map_err(|error| format!("cannot write {}: {error}", file.display()))
        });
        if let Err(why) = written {
            print::error(format!("--since-last: {why}"));
        }
    }
}
