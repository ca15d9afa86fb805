//! The whole log of a run as text, and the files that it has fetched.

use super::escape::escape;
use super::events::{event_views, unit_step};
use super::run::{RunReport, event_words};
use super::shown::{shown_lines, shown_view};
use refloat_base::ids::RunId;
use refloat_base::words::bytes;
use refloat_event::{BlobRef, Event, EventKind, OutputStream, StepState, UnitPhase};
use refloat_journal::{ARTIFACT, Journal, JournalError};
use refloat_view::{DownloadView, LiveOutput};

/// Selects output. Without a step or host, the log also has every event.
#[derive(Clone, Debug, Default)]
pub struct LogFilter {
    /// The path of a step or of a group; or with its item and phase, as a report has it.
    pub step: Option<String>,
    pub host: Option<String>,
}

impl LogFilter {
    fn admits(&self, step: &str, host: &str) -> bool {
        let is_below = |wanted: &str| {
            step.strip_prefix(wanted).is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', '[', ' ']))
        };
        self.step.as_deref().is_none_or(is_below) && self.host.as_ref().is_none_or(|wanted| wanted == host)
    }

    fn is_all(&self) -> bool {
        self.step.is_none() && self.host.is_none()
    }
}

/// A part of a log: a line, and the output below it.
pub struct LogEntry {
    line: String,
    /// All of the output, if it lies beside the journal.
    whole: Option<BlobRef>,
    /// As much of it as the event has.
    text: String,
}

impl LogEntry {
    /// The output of a step that still runs, if it is wanted.
    pub fn live(output: LiveOutput, filter: &LogFilter) -> Option<Self> {
        let LiveOutput { step, host, stream, text } = output;
        let line = escape(&format!("--- {step} on {host}: {stream}; it still runs, and these are its last lines"));
        filter.admits(&step, &host).then_some(Self { line, whole: None, text })
    }

    /// Its lines, which steer no terminal.
    pub async fn read(self, journal: Journal, run: RunId) -> Result<String, JournalError> {
        let Self { mut line, whole, mut text } = self;
        if let Some(whole) = whole {
            match journal.blob(&run, &whole).await?.filter(|kept| !kept.is_empty()) {
                Some(kept) => text = String::from_utf8_lossy(&kept).into_owned(),
                None => line.push_str("; only a part: the stored output is missing or corrupt"),
            }
        }
        Ok(std::iter::once(line).chain(shown_lines(&text)).map(|line| line + "\n").collect())
    }
}

impl RunReport<'_> {
    /// The parts of its log, in order.
    pub fn log(&self, filter: &LogFilter) -> Vec<LogEntry> {
        let mut entries = Vec::new();
        for event in self.events {
            if let Some((step, host, entry)) = self.output(event) {
                entries.extend(filter.admits(&step, host).then_some(entry));
            } else if filter.is_all() && event.kind.shown().is_none() {
                entries.extend(event_views(event, self.state).map(|view| LogEntry {
                    line: format!("{} {}", view.at.rfc3339(), event_words(&view)),
                    whole: None,
                    text: String::new(),
                }));
            }
        }
        entries
    }

    /// The step, the host and the entry of an event that has output.
    fn output<'e>(&'e self, event: &'e Event) -> Option<(String, &'e str, LogEntry)> {
        let (step, host, name, whole, text) = match &event.kind {
            // a download is not masked
            EventKind::UnitOutput { key, stream, blob, omitted, tail } if !blob.file.starts_with(ARTIFACT) => {
                let unit = &self.state.unit(key)?.start.unit;
                let name = if *stream == OutputStream::Stdout { "stdout" } else { "stderr" };
                let gap =
                    if *omitted == 0 { String::new() } else { format!(", without {} of its middle", bytes(*omitted)) };
                (unit_step(unit), unit.host(), format!("{name}{gap}"), Some(blob), tail)
            }
            kind => {
                let (step, shown, text) = kind.shown()?;
                // the text that a command shows is already in its output
                let gathers = self.state.step(step, UnitPhase::Apply).is_some_and(StepState::gathers);
                (shown.diff || gathers).then_some((
                    step.to_owned(),
                    &*shown.host,
                    shown_view(step, shown, text).label(),
                    shown.whole.as_ref(),
                    text,
                ))?
            }
        };
        let line = escape(&format!("--- {step} on {host}: {name}"));
        Some((step, host, LogEntry { line, whole: whole.cloned(), text: text.to_string() }))
    }

    /// The files that its steps have fetched, each with its place in the journal.
    pub fn downloads(&self) -> Vec<(DownloadView, BlobRef)> {
        let files = self.events.iter().filter_map(|event| {
            let EventKind::UnitOutput { key, blob, .. } = &event.kind else { return None };
            let file = blob.file.strip_prefix(ARTIFACT)?;
            let unit = &self.state.unit(key)?.start.unit;
            // the journal puts the host and the start of the key before the name
            let name = file.strip_prefix(&format!("{}.{:.8}.", unit.host(), key.to_string())).unwrap_or(file);
            Some((unit, name, blob))
        });
        let all = (1..).zip(files).map(|(number, (unit, name, blob))| {
            let step = unit_step(unit);
            let host = unit.host().to_owned();
            let name = name.to_owned();
            let sha256 = blob.digest.to_string();
            (DownloadView { number, step, host, name, bytes: blob.len, sha256 }, blob.clone())
        });
        all.collect()
    }
}
