//! `watch`: log lines that must, or must not, appear around an action.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use refloat_action::guard::{CountBound, Guard};
use refloat_action::probe::Probe;
use refloat_base::diag::Diagnostics;
use refloat_base::patience::stretch;
use refloat_base::span::Span;
use refloat_inventory::Selector;
use refloat_template::{AnyText, Plain, Regex, Text};
use refloat_text::{self as text, Dur, HostAmount, Sp, Tree};

use super::log::LogName;
use super::wait::{self, Wait};

/// Default for `within`.
const DEFAULT_WITHIN: Duration = Duration::from_mins(1);

/// The longest wait for the lines that were written before a watch has ended.
const READ_LAG: Duration = Duration::from_secs(10);

#[derive(Clone, Debug)]
pub struct Watch {
    pub span: Span,
    /// A path, `journal:UNIT` or `container:`.
    pub log: Text<Plain>,
    /// On whose hosts; the step's when not written.
    pub hosts: Option<Selector>,
    /// From which step's beginning on lines count: only where the watch is the step.
    pub since: Option<Sp<String>>,
    /// Timeout, counted from the end of the action, or from the start of a standalone watch.
    pub within: Duration,
    /// A probe whose growth begins the timeout anew.
    pub progress: Option<Box<Probe>>,
    /// Time for which the result must stay the same.
    pub settle: Duration,
    /// Guards that decide the result instead of the lines.
    pub until: Option<Wait>,
    /// Lines that must appear. With `until`, they are only reported.
    pub expect: Vec<WatchEntry>,
    /// Lines that must not appear.
    pub never: Vec<WatchEntry>,
}

/// One line that is waited for.
#[derive(Clone, Debug)]
pub struct WatchEntry {
    pub span: Span,
    pub pattern: WatchPattern,
    /// On how many hosts; on every one when not written.
    pub amount: Option<CountBound>,
    /// A later line that takes it back.
    pub revoked_by: Option<Text<Plain>>,
    /// Once it was said anywhere, undo is refused.
    pub no_return: bool,
}

/// A matcher for log lines.
#[derive(Clone, Debug)]
pub enum WatchPattern {
    /// The line contains this string.
    Line(Text<Plain>),
    /// It matches this.
    Matches(Text<Regex>),
}

/// Lines to expect in a log.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "watch", deny_unknown_fields)]
pub(super) struct Fields {
    /// The log: a path, `journal:UNIT` or `container:`.
    log: Text<Plain>,
    /// The hosts to watch; default: those of the step.
    #[schemars(with = "Option<Selector>")]
    hosts: Option<Tree>,
    /// The time limit after the action; default: 1m. A watch that only forbids lines lasts so long, unless it has `settle`.
    within: Option<Sp<Dur>>,
    /// A probe whose number, or map of numbers, grows while the hosts work. `within` then counts only time without growth,
    /// and its end undoes nothing.
    #[schemars(with = "Option<refloat_action::schema::ProbeForm>")]
    progress: Option<Tree>,
    /// How long the result must stay the same.
    settle: Option<Sp<Dur>>,
    /// Guards that decide instead of the lines: the watch passes once they have held for `settle`. Missing lines of
    /// `expect` are then only reported; a line of `never` still fails the step.
    #[schemars(with = "Option<refloat_action::schema::GuardsForm>")]
    until: Option<Tree>,
    /// Lines that must appear.
    #[serde(default)]
    #[schemars(with = "Vec<EntryFields>")]
    expect: Vec<Tree>,
    /// Lines that must not appear.
    #[serde(default)]
    #[schemars(with = "Vec<EntryFields>")]
    never: Vec<Tree>,
    /// Count lines from the start of this earlier step; only for a watch that is a step of its own.
    since: Option<Sp<String>>,
}

/// A line to look for.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "watch-entry", deny_unknown_fields)]
pub(super) struct EntryFields {
    /// The line contains this string.
    line: Option<Text<Plain>>,
    /// The line matches this regular expression; named groups become outputs.
    matches: Option<Text<Regex>>,
    /// The exact number of hosts that must have the line.
    exactly: Option<Sp<HostAmount>>,
    /// The fewest hosts that must have the line, as a number or a percentage.
    at_least: Option<Sp<HostAmount>>,
    /// The most hosts that may have the line, as a number or a percentage.
    at_most: Option<Sp<HostAmount>>,
    /// A later line with this string cancels the match.
    revoked_by: Option<Text<Plain>>,
    /// Once any host has the line, nothing is undone any more.
    #[serde(default)]
    no_return: bool,
}

impl Watch {
    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let fields: Fields = text::decode(tree, diags)?;
        if let (true, Err(why)) = (fields.log.is_literal(), fields.log.source().parse::<LogName>()) {
            diags.error("wrong-value", fields.log.source().span, why.to_string());
        } else {
            refloat_action::check_written_path(fields.log.source(), diags);
        }
        let expect: Vec<WatchEntry> = fields.expect.iter().filter_map(|tree| WatchEntry::decode(tree, diags)).collect();
        let never: Vec<WatchEntry> = fields.never.iter().filter_map(|tree| WatchEntry::decode(tree, diags)).collect();
        if let (Some(within), Some(settle)) = (&fields.within, &fields.settle) {
            wait::never_in_time(("settle", settle), within, diags);
        }
        if fields.settle.is_none() && fields.until.is_none() {
            for entry in &expect {
                let why = match (&entry.amount, &entry.revoked_by) {
                    (_, Some(_)) => "`revoked_by`",
                    (Some(CountBound::Exactly(_)), None) => "`exactly`",
                    _ => continue,
                };
                diags
                    .error("no-settle", entry.span, format!("{why} needs `settle`: a later line can change it"))
                    .help("add for example `settle: 3s` to the watch");
            }
        }
        if expect.is_empty() && never.is_empty() && !diags.has_errors_within(tree.span) {
            diags.error("no-entry", tree.span, "this `watch` has no lines").help("add `expect` or `never`");
        }
        let hosts = fields.hosts.as_ref().map(|tree| Selector::decode_anyway(tree, diags));
        let written_within = fields.within.map_or(DEFAULT_WITHIN, |d| d.value.0);
        let within = stretch(written_within);
        let awaits_nothing = fields.until.is_none() && expect.iter().all(WatchEntry::holds_without_lines);
        let default_settle = if awaits_nothing { written_within } else { Duration::ZERO };
        let settle = fields.settle.map_or(default_settle, |d| d.value.0);
        let until = fields.until.as_ref().map(|tree| Wait::beside(Guard::decode_all(tree, diags), within, settle));
        Some(Self {
            span: tree.span,
            log: fields.log,
            hosts,
            since: fields.since,
            within,
            progress: fields.progress.as_ref().and_then(|tree| Probe::decode_whole(tree, diags)).map(Box::new),
            settle,
            until,
            expect,
            never,
        })
    }

    /// Whether it only forbids lines. It then lasts for `settle`, from the end of its action.
    pub fn awaits_nothing(&self) -> bool {
        self.until.is_none() && self.expect.iter().all(WatchEntry::holds_without_lines)
    }

    /// The time after which it gives up. Silence is proved only once the logs are read past its end.
    pub fn time_limit(&self) -> Duration {
        if self.awaits_nothing() { self.within.max(self.settle + stretch(READ_LAG)) } else { self.within }
    }

    /// The named groups of the lines that are expected.
    pub fn groups(&self) -> Vec<String> {
        let regex = |entry: &WatchEntry| match &entry.pattern {
            WatchPattern::Matches(text) => regex::Regex::new(&text.source().value).ok(),
            WatchPattern::Line(_) => None,
        };
        let names = |regex: regex::Regex| regex.capture_names().flatten().map(str::to_owned).collect::<Vec<_>>();
        self.expect.iter().filter_map(regex).flat_map(names).collect()
    }

    /// Every text, for the reference check.
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.log);
        for entry in self.expect.iter().chain(&self.never) {
            match &entry.pattern {
                WatchPattern::Line(text) => visit(text),
                WatchPattern::Matches(text) => visit(text),
            }
            entry.revoked_by.iter().for_each(|text| visit(text));
        }
    }
}

impl WatchEntry {
    fn holds_without_lines(&self) -> bool {
        match &self.amount {
            Some(CountBound::AtMost(_)) => true,
            Some(CountBound::Exactly(_) | CountBound::AtLeast(_)) | None => false,
        }
    }

    fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let fields: EntryFields = text::decode(tree, diags)?;
        let pattern = match (fields.line, fields.matches) {
            (Some(line), None) => WatchPattern::Line(line),
            (None, Some(matches)) => WatchPattern::Matches(matches),
            (line, matches) => {
                if !diags.has_errors_within(tree.span) {
                    diags
                        .error("no-line", tree.span, "expected either `line` or `matches`")
                        .help("write for example `{ line: ready }`");
                }
                let nothing = || WatchPattern::Line(Text::new(Sp::new(String::new(), Span::NOWHERE)));
                matches.map(WatchPattern::Matches).or_else(|| line.map(WatchPattern::Line)).unwrap_or_else(nothing)
            }
        };
        let amount = CountBound::decode(fields.exactly, fields.at_least, fields.at_most, diags);
        Some(Self { span: tree.span, pattern, amount, revoked_by: fields.revoked_by, no_return: fields.no_return })
    }
}
