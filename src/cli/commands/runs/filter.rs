//! The filter options of `refloat runs`.

use std::time::Duration;

use clap::{Args, ValueEnum};
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use jiff::{Span, SpanRelativeTo};

use crate::args::InvalidArg;
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_event::RunMode;
use refloat_journal::{Journal, JournalError, ListFilter, ListedRun};

/// Filters for the list of runs.
#[derive(Args, Debug, Default, PartialEq)]
#[group(conflicts_with_all = ["export", "import", "repair", "backup"])]
pub struct RunFilterArgs {
    /// Only runs of the runbook with this name.
    #[arg(value_name = "RUNBOOK")]
    runbook: Option<String>,
    /// Only this kind.
    #[arg(long, value_enum)]
    kind: Option<Kind>,
    /// Only with this status, such as `failed,not-ready`.
    #[arg(long, value_delimiter = ',', value_parser = ListedRun::parse_state)]
    status: Vec<String>,
    /// Only runs that this user started.
    #[arg(long, value_name = "USER")]
    by: Option<String>,
    /// Only from this time on, such as `7d` or `2026-11-22`.
    #[arg(long, value_name = "TIME", value_parser = time)]
    since: Option<Timestamp>,
    /// Only before this time.
    #[arg(long, value_name = "TIME", value_parser = until)]
    until: Option<Until>,
    /// Search runbook, inventory, user, reason and failure.
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Only runs older than this one.
    #[arg(long, value_name = "RUN")]
    pub before: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Until {
    at: Timestamp,
    /// Whether it was written like `6m`, which people take for months.
    is_minutes: bool,
}

fn until(text: &str) -> Result<Until, &'static str> {
    let is_minutes = text.trim().strip_suffix(['m', 'M']).is_some_and(|number| number.trim().parse::<f64>().is_ok());
    Ok(Until { at: time(text)?, is_minutes })
}

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
enum Kind {
    Run,
    Check,
    Drill,
}

impl RunFilterArgs {
    pub fn is_set(&self) -> bool {
        *self != Self::default()
    }

    pub fn is_until_minutes(&self) -> bool {
        self.until.is_some_and(|until| until.is_minutes)
    }

    pub fn has_until(&self) -> bool {
        self.until.is_some()
    }

    /// The options as a query for a server, except `before`.
    pub fn query(&self) -> Vec<(&'static str, String)> {
        let all = [
            ("runbook", self.runbook.clone()),
            ("kind", self.kind.and_then(|kind| kind.to_possible_value()).map(|kind| kind.get_name().to_owned())),
            ("status", (!self.status.is_empty()).then(|| self.status.join(","))),
            ("by", self.by.clone()),
            ("since", self.since.map(Timestamp::rfc3339)),
            ("until", self.until.map(|until| until.at.rfc3339())),
            ("search", self.search.clone()),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    pub async fn resolve(&self, journal: &Journal) -> Result<ListFilter, JournalError> {
        Ok(ListFilter {
            runbook: self.runbook.clone(),
            mode: self.kind.map(|kind| if kind == Kind::Check { RunMode::Check } else { RunMode::Run }),
            drill: self.kind.map(|kind| kind == Kind::Drill),
            states: self.status.clone(),
            who: self.by.clone(),
            since: self.since,
            until: self.until.map(|until| until.at),
            text: self.search.clone(),
            before: match &self.before {
                Some(run) => Some(journal.find(run).await?),
                None => None,
            },
            ..ListFilter::default()
        })
    }
}

/// Parses a length of time.
pub fn age(text: &str) -> Result<Duration, InvalidArg> {
    let length = text.parse::<Span>().and_then(|span| span.to_duration(SpanRelativeTo::days_are_24_hours()));
    length.map(jiff::SignedDuration::unsigned_abs).map_err(|_| InvalidArg::Age)
}

/// Parses an age, a date or a time; UTC unless it has an offset.
fn time(text: &str) -> Result<Timestamp, &'static str> {
    let now = jiff::Timestamp::from(SystemClock::default().now()).to_zoned_datetime(TimeZone::UTC);
    let at = text.parse::<jiff::Timestamp>();
    let at = at.or_else(|_| TimeZone::UTC.to_timestamp(text.parse::<DateTime>()?));
    let at = at.or_else(|_| now.checked_sub(text.parse::<Span>()?.abs()).map(|then| then.timestamp()));
    let expected = "expected an age such as 12h, 7d or 6mo, or a time such as 2026-11-22 or 2026-11-22T03:15";
    at.map(|at| Timestamp(at.as_millisecond())).map_err(|_| expected)
}
