//! One look at a service: the output of `collect.sh`, parsed.

use std::collections::BTreeMap;

use serde_json::Value;

use super::record::{self, Record};
use super::time::{self, Millis};
use crate::{PodFacts, ReadFailure};

/// A host's answer about a service.
pub(super) struct Look {
    fields: BTreeMap<String, String>,
    pub now: Millis,
    pub boot: Millis,
    pub log: Result<Log, ReadFailure>,
}

/// The end of a log.
#[derive(Default)]
pub(super) struct Log {
    /// Of a journal, only those of the last start that has logged.
    pub records: Vec<Record>,
    /// The records of the start before that, in a journal.
    pub earlier: Vec<Record>,
    /// systemd's ID of the start that wrote `records`.
    pub invocation: Option<String>,
    /// The time of the last line.
    pub written: Option<Millis>,
    /// The time of each start that it shows.
    pub starts: Vec<Millis>,
}

impl Look {
    pub fn parse(said: &[u8]) -> Result<Self, ReadFailure> {
        let said = String::from_utf8_lossy(said);
        let (head, body) = said.split_once("\n\n").unwrap_or((&said, ""));
        let pairs = head.lines().filter_map(|line| line.split_once('='));
        let fields = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        let mut look = Self { fields, now: 0, boot: 0, log: Ok(Log::default()) };
        let clock =
            |key| time::seconds(look.field(key)).ok_or_else(|| ReadFailure("the host did not tell its time".into()));
        let now = clock("now")?;
        let uptime = clock("uptime")?;
        (look.now, look.boot) = (now, now - uptime);
        let zone = time::offset(look.field("zone"));
        look.log = match (look.field("unread"), look.field("log").strip_prefix("journal:")) {
            ("", Some(unit)) => {
                journal(body, zone).map_err(|why| ReadFailure(format!("the journal of {unit}: {}", why.0)))
            }
            ("", None) => {
                let written = time::stamp(look.field("written"), zone).map(|(time, _)| time);
                let records = record::parse(body, zone);
                Ok(Log { starts: record::starts(&records), records, written, ..Log::default() })
            }
            (why, _) => Err(ReadFailure(why.into())),
        };
        Ok(look)
    }

    /// Adds the state and the log of a pod's container, under the keys that an engine's container has.
    pub fn add(&mut self, pod: &PodFacts) {
        let start = if pod.is_running { &pod.status["state"]["running"] } else { &pod.end };
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let fields = [
            ("kind", "container".to_owned()),
            ("Running", pod.is_running.to_string()),
            ("NRestarts", text(&pod.status["restartCount"])),
            ("ExitCode", text(&pod.end["exitCode"])),
            ("OOMKilled", (pod.end["reason"] == "OOMKilled").to_string()),
            ("Memory", text(&pod.spec["resources"]["limits"]["memory"])),
            ("StartedAt", text(&start["startedAt"])),
            ("FinishedAt", text(&pod.end["finishedAt"])),
        ];
        self.fields.extend(fields.map(|(key, value)| (key.to_owned(), value)));
        // the kubelet also counts a start that was ordered as a restart
        let ordered = pod.ordered.as_ref().and_then(|at| time::stamp(at, 0));
        self.fields.extend(ordered.map(|(at, _)| ("ordered".to_owned(), (at / 1000).to_string())));
        let written = if pod.is_running { None } else { self.time("FinishedAt") };
        // a container that has ended with its node has this reason
        let earlier = time::stamp(&text(&pod.end["startedAt"]), 0).map(|(at, _)| at);
        let starts = if pod.end["reason"] == "Unknown" { Vec::new() } else { earlier.into_iter().collect() };
        self.log =
            pod.log.clone().map(|log| Log { records: record::parse(&log, 0), written, starts, ..Log::default() });
    }

    /// The time under a key.
    pub fn time(&self, key: &str) -> Option<Millis> {
        time::stamp(self.field(key), 0).map(|(time, _)| time).filter(|time| *time > 0)
    }

    /// The value of a key; empty if there is none.
    pub fn field(&self, key: &str) -> &str {
        self.fields.get(key).map_or("", String::as_str)
    }
}

/// Reads the output of `journalctl -o json`, mixed with its complaints.
fn journal(body: &str, zone: Millis) -> Result<Log, ReadFailure> {
    let mut starts: Vec<(Option<String>, String)> = Vec::new();
    let mut written = None;
    let mut times = Vec::new();
    for entry in body.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
        let field = |name: &str| entry.get(name).and_then(Value::as_str);
        // systemd's own remarks about the unit
        if field("_PID") == Some("1") || field("COREDUMP_UNIT").is_some() {
            continue;
        }
        written =
            field("__REALTIME_TIMESTAMP").and_then(|time| time.parse::<i64>().ok()).map(|micros| micros.max(0) / 1000);
        let id = field("_SYSTEMD_INVOCATION_ID").map(str::to_owned);
        if starts.last().is_none_or(|(last, _)| id.is_some() && *last != id) {
            starts.push((id, String::new()));
            times.extend(written);
        }
        // a message with control characters is a list of bytes
        let bytes = || serde_json::from_value::<Vec<u8>>(entry.get("MESSAGE")?.clone()).ok();
        let message = field("MESSAGE").map_or_else(|| bytes().unwrap_or_default(), Vec::from);
        if let Some((_, text)) = starts.last_mut() {
            text.extend([&*String::from_utf8_lossy(&message), "\n"]);
        }
    }
    let Some((invocation, text)) = starts.pop() else {
        let complaint = body.lines().find(|line| !line.starts_with(['{', '-']) && !line.trim().is_empty());
        return complaint.map_or(Ok(Log::default()), |line| Err(ReadFailure(record::shown(line))));
    };
    let earlier = starts.pop().map(|(_, text)| record::parse(&text, zone)).unwrap_or_default();
    Ok(Log { records: record::parse(&text, zone), earlier, invocation, written, starts: times })
}
