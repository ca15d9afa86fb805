//! What was seen in a run that proves something.

use indexmap::IndexMap;

use crate::event::{Event, EventKind, GuardVerdict};

/// Log lines, and the last word of each guard.
#[derive(Clone, Debug, Default)]
pub(super) struct Evidence {
    logs: Vec<String>,
    guards: IndexMap<(String, String, Option<String>), (GuardVerdict, String)>,
}

impl Evidence {
    pub(super) fn event(&mut self, event: &Event) {
        if let EventKind::LogMatched { host, line, .. } = &event.kind {
            self.logs.push(format!("{host}: {line}"));
        } else if let EventKind::GuardJudged { step, guard, host, verdict, seen, values, .. } = &event.kind {
            let seen = values.as_ref().unwrap_or(seen);
            let key = (step.clone(), guard.as_str().to_owned(), host.clone());
            // Moved to the end: the last ones asked prove most.
            self.guards.shift_remove(&key);
            self.guards.insert(key, (*verdict, seen.as_str().to_owned()));
        }
    }

    /// The lines of evidence, the last ones first to be kept.
    pub(super) fn lines(&self) -> Vec<String> {
        let mut lines = self.logs.clone();
        for ((_, _, host), (verdict, seen)) in &self.guards {
            // without hosts, and in what older versions wrote, nothing was seen that proves anything
            if *verdict == GuardVerdict::Holds && !["", "true", "no hosts"].contains(&seen.as_str()) {
                let line = host.as_ref().map_or_else(|| seen.clone(), |host| format!("{host}: {seen}"));
                if !lines.contains(&line) {
                    lines.push(line);
                }
            }
        }
        lines
    }
}
