//! The lines of a log as records with a level and a time. This file knows the formats of logs.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use super::time::{Millis, seconds, stamp};

/// The most characters in a line that is shown.
const WIDTH: usize = 400;
/// The most records that are kept, from the end.
const MOST: usize = 1000;
/// The level of a warning in each format.
const WARNINGS: [&str; 5] = [" [WARN] ", " W | ", " WARNING: ", " warn ", "level\":\"warn\""];

/// The form of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// Levelled, below an error.
    Ordinary,
    /// Levelled as an error, after which a server may go on. PostgreSQL's `FATAL` mostly ends only a session.
    Error,
    /// Levelled as the end of the program.
    Fatal,
    /// A Go panic with its stacks.
    Panic,
    /// Outside the log, and marked with `==>`. It may be news or an error.
    Notice,
    /// Outside the log, without any mark.
    Raw,
    /// Outside the log, and set off by an empty line: the heading of a start.
    Banner,
}

/// A message with the lines that continue it.
#[derive(Clone, Debug)]
pub(super) struct Record {
    pub form: Form,
    /// Whether it is levelled as a warning.
    pub warns: bool,
    pub time: Option<Millis>,
    /// The text without its time and level.
    pub message: String,
    /// Its first lines, as they are shown.
    pub lines: Vec<String>,
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the pattern is valid")
}

static COLOUR: LazyLock<Regex> = LazyLock::new(|| pattern(r"\x1b\[[0-9;?]*[A-Za-z]"));
/// The start that svlogd or a kubelet gives each line.
static SVLOGD: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r"^(?:@[0-9a-f]{24}|[0-9-]{10}[_T][0-9:]{8}\.[0-9]{5}|[0-9-]{10}T[0-9:.Z+-]+ std(?:out|err) [FP])(?: |$)")
});
/// The level after a time: hclog, capnslog, PostgreSQL and Patroni, and zap's console.
static LEVEL: LazyLock<Regex> = LazyLock::new(|| {
    let words = "DEBUG[1-5]?|INFO|NOTICE|LOG|WARNING|ERROR|CRITICAL|FATAL|PANIC|DETAIL|HINT|CONTEXT|STATEMENT";
    pattern(&format!(r"^(?: \[([A-Z]{{3,5}})\]| ([A-Z]) \||.{{0,120}}? ({words}):| +([a-z]{{4,6}}) ) *"))
});
static COMPLAINT: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?i-u)(?:^|[ :])(?:error|fatal|failed|cannot|could not|unable|denied|not found)\b"));
static STATUS: LazyLock<Regex> = LazyLock::new(|| pattern(r"^[^=]*: code=([0-9]{1,3})$"));
static SECRET: LazyLock<Regex> = LazyLock::new(|| {
    let name = r#"(?i-u:password|passwd|secret|token)(?:\\?" *: *| *= *)"#;
    pattern(&format!(r#"({name})(?:'[^']*'|\\?"[^"]*"|[^ ]+)|(://[^ :/@]*:)[^ /@]+(@)"#))
});

impl Record {
    pub fn is_levelled(&self) -> bool {
        matches!(self.form, Form::Ordinary | Form::Error | Form::Fatal)
    }

    /// Whether it is an error. Output outside the log has no level, so the plain words for an error stand in.
    pub fn complains(&self) -> bool {
        match self.form {
            Form::Error | Form::Fatal | Form::Panic => true,
            Form::Notice | Form::Raw => !self.message.starts_with("WARN") && COMPLAINT.is_match(&self.message),
            Form::Ordinary | Form::Banner => false,
        }
    }

    /// The exit status, if that is the only field of the record.
    pub fn status(&self) -> Option<u16> {
        if self.form != Form::Ordinary {
            return None;
        }
        STATUS.captures(&self.message)?[1].parse().ok()
    }
}

/// Makes a text fit to be shown: without passwords, and clipped.
pub(super) fn shown(text: &str) -> String {
    let text = without_secrets(text);
    text.char_indices().nth(WIDTH).map_or_else(|| text.clone(), |(at, _)| format!("{}…", &text[..at]))
}

/// Hides the passwords in a text.
pub fn without_secrets(text: &str) -> String {
    SECRET.replace_all(text.trim(), "$1$2***$3").into_owned()
}

/// Reads the records of a log. `zone` is that of the host.
pub(super) fn parse(log: &str, zone: Millis) -> Vec<Record> {
    let mut records: Vec<Record> = Vec::new();
    let plain = |line| SVLOGD.replace(&COLOUR.replace_all(line, "").replace(char::is_control, " "), "").into_owned();
    let mut lines: Vec<String> = log.lines().rev().take(20 * MOST).map(plain).collect();
    lines.reverse();
    for (at, line) in lines.iter().enumerate() {
        let mut new = levelled(line.trim(), zone).unwrap_or_else(|| outside(line.trim()));
        if let Some(raised) = (new.form == Form::Error).then(|| exception(&lines[at + 1..], zone)).flatten() {
            new.message = if new.message.is_empty() { raised.into() } else { format!("{}: {raised}", new.message) };
        }
        if !records.last_mut().is_some_and(|last| extend(last, &new, line.starts_with(' '))) && !new.message.is_empty()
        {
            records.push(new);
        }
    }
    records.split_off(records.len().saturating_sub(MOST))
}

/// The last exception of the Python traceback with which these lines begin. The record before it may have no words.
fn exception(lines: &[String], zone: Millis) -> Option<&str> {
    lines.first().filter(|line| line.starts_with("Traceback (most recent call last)"))?;
    let traceback = lines.windows(2).take_while(|pair| levelled(pair[1].trim(), zone).is_none());
    let ends = traceback.filter(|pair| pair[0].starts_with("  ") && !pair[1].starts_with(' '));
    ends.last().map(|pair| pair[1].trim())
}

/// Adds a line to the record before it, if it continues that.
fn extend(last: &mut Record, new: &Record, indented: bool) -> bool {
    if new.form != Form::Raw && (last.form, new.form) != (Form::Panic, Form::Panic) {
        return false;
    }
    if new.message.is_empty() {
        if matches!(last.form, Form::Notice | Form::Raw) && !last.complains() {
            last.form = Form::Banner;
        }
        return true;
    }
    let wrapped = last.form == Form::Raw && last.lines.first() != new.lines.first() && !new.complains();
    let listed = last.form == Form::Notice && new.message.starts_with("* ");
    if !(indented || wrapped || listed || last.form == Form::Panic) {
        return false;
    }
    if last.lines.len() < 20 {
        if last.form != Form::Panic {
            last.message = format!("{} {}", last.message, new.message.trim_start_matches(['|', ' ']));
        }
        last.lines.extend_from_slice(&new.lines);
    }
    true
}

fn outside(line: &str) -> Record {
    let (form, message) = match line.strip_prefix("==> ") {
        Some(notice) => (Form::Notice, notice),
        None if line.starts_with("panic: ") || line.starts_with("fatal error: ") => (Form::Panic, line),
        None => (Form::Raw, line),
    };
    Record { form, warns: false, time: None, message: message.into(), lines: vec![line.into()] }
}

fn levelled(line: &str, zone: Millis) -> Option<Record> {
    let (form, time, message) = if line.starts_with('{') { json(line, zone)? } else { text(line, zone)? };
    let warns = form == Form::Ordinary && WARNINGS.iter().any(|level| line.contains(level));
    Some(Record { form, warns, time, message, lines: vec![line.into()] })
}

fn text(line: &str, zone: Millis) -> Option<(Form, Option<Millis>, String)> {
    // etcd 3.4 has a word before the time in the lines of its libraries
    let start = ["raft", "INFO: ", "WARNING: "].iter().find_map(|word| line.strip_prefix(word));
    let (time, rest) = stamp(start.unwrap_or(line), zone)?;
    let Some(found) = LEVEL.captures(rest) else { return Some((Form::Ordinary, Some(time), rest.trim().into())) };
    let level = found.iter().skip(1).flatten().next()?.as_str();
    let form = if level == "FATAL" && found.get(3).is_some() { Form::Error } else { form_of(level) };
    Some((form, Some(time), rest[found[0].len()..].into()))
}

fn json(line: &str, zone: Millis) -> Option<(Form, Option<Millis>, String)> {
    let fields: Value = serde_json::from_str(line).ok()?;
    let field = |names: &[&str]| names.iter().find_map(|name| fields.get(name));
    let form = form_of(field(&["level", "@level"])?.as_str()?);
    let time = field(&["ts", "@timestamp", "time"]).and_then(|time| match time {
        Value::String(text) => Some(stamp(text, zone)?.0),
        number => seconds(&number.to_string()),
    });
    let message = field(&["msg", "@message", "message"]).and_then(Value::as_str).unwrap_or(line);
    // etcd logs a bad setting as a warning, and exits
    let form = if message == "failed to verify flags" { Form::Fatal } else { form };
    let message = match (field(&["error", "err"]).and_then(Value::as_str), field(&["code"])) {
        (Some(error), _) => format!("{message}: {error}"),
        (None, Some(code)) => format!("{message}: code={code}"),
        (None, None) => message.into(),
    };
    Some((form, time, COLOUR.replace_all(&message, "").replace(char::is_control, " ")))
}

fn form_of(level: &str) -> Form {
    match level.to_ascii_lowercase().as_str() {
        "e" | "err" | "error" => Form::Error,
        "c" | "crit" | "critical" | "fatal" | "panic" => Form::Fatal,
        _ => Form::Ordinary,
    }
}

/// The first words of servers whose logs have no banner.
const FIRST_WORDS: [&str; 3] = ["starting an etcd server", "etcdmain: etcd Version", "starting PostgreSQL"];

pub(super) fn begins(record: &Record) -> bool {
    record.form == Form::Banner || FIRST_WORDS.iter().any(|words| record.message.starts_with(words))
}

/// The time of each start in a log.
pub(super) fn starts(records: &[Record]) -> Vec<Millis> {
    let mut all: Vec<Millis> =
        records.chunk_by(|_, next| !begins(next)).filter(|chunk| begins(&chunk[0])).filter_map(first_time).collect();
    all.dedup_by(|later, earlier| *later - *earlier < 500);
    all
}

fn first_time(records: &[Record]) -> Option<Millis> {
    records.iter().find_map(|record| record.time)
}
