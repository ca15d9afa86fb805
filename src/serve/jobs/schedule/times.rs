//! Computes the times at which a schedule is due. Pure.

use std::time::Duration;

use croner::parser::{CronParser, FixedTimeRule};
use croner::{Cron, CronError};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

use refloat_base::digest::Digest;
use refloat_text::Dur;

/// Why a value of `cron` is refused.
#[derive(Debug, thiserror::Error)]
pub(super) enum InvalidTimes {
    #[error("expected 5 fields, found {0}")]
    Fields(usize),
    #[error("`@every` needs a duration of at least a second, such as `90s`")]
    Interval,
    #[error(transparent)]
    Cron(#[from] CronError),
}

#[derive(PartialEq)]
enum Rule {
    Cron(Box<Cron>),
    /// Multiples of this many seconds.
    Every(i64),
}

/// The slots of a schedule.
#[derive(PartialEq)]
pub(super) struct Times {
    rule: Rule,
    zone: TimeZone,
    /// The seconds by which each slot is later than the expression says.
    delay: i64,
}

impl Times {
    pub fn new(cron: &str, zone: TimeZone) -> Result<Self, InvalidTimes> {
        let rule = match cron.split_whitespace().collect::<Vec<_>>()[..] {
            ["@every", interval] => {
                let seconds = interval.parse::<Dur>().ok().and_then(|interval| interval.0.as_secs().try_into().ok());
                Rule::Every(seconds.filter(|seconds| *seconds > 0).ok_or(InvalidTimes::Interval)?)
            }
            ["@every", ..] => return Err(InvalidTimes::Interval),
            ref fields if !matches!(fields.len(), 1 | 5..=7) => return Err(InvalidTimes::Fields(fields.len())),
            _ => {
                // as in cron, `30 2,14 * * *` is due twice also on a day when the clocks change
                Rule::Cron(CronParser::builder().fixed_time_rule(FixedTimeRule::NoWildcard).build().parse(cron)?.into())
            }
        };
        Ok(Self { rule, zone, delay: 0 })
    }

    /// Whether the slots depend on the time zone.
    pub fn follows_clock(&self) -> bool {
        matches!(self.rule, Rule::Cron(_))
    }

    /// Delays all slots by up to `jitter`. The delay follows from `seed`, so all controllers agree on it.
    pub fn with_jitter(self, jitter: Duration, seed: &str) -> Self {
        let number = u64::from_str_radix(&Digest::of(seed).to_string()[..8], 16).unwrap_or_default();
        Self { delay: (number % jitter.as_secs().saturating_add(1)).cast_signed(), ..self }
    }

    /// The first slot after a moment.
    pub fn next(&self, after: Timestamp) -> Option<Timestamp> {
        let after = after.as_second() - self.delay;
        let slot = match &self.rule {
            Rule::Cron(cron) => {
                let after = Timestamp::from_second(after).ok()?.to_zoned_datetime(self.zone.clone());
                cron.find_next_occurrence(&after, false).ok()?.timestamp()
            }
            Rule::Every(seconds) => Timestamp::from_second((after.div_euclid(*seconds) + 1) * seconds).ok()?,
        };
        slot.checked_add(SignedDuration::from_secs(self.delay)).ok()
    }

    /// Whether any slot has come since `handled`. A clock that was far ahead does not stop the schedule.
    pub fn is_due(&self, handled: Timestamp, now: Timestamp) -> bool {
        self.next(handled).is_some_and(|slot| slot <= now)
            || handled.duration_since(now) > SignedDuration::from_hours(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn berlin(cron: &str) -> Times {
        Times::new(cron, TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").expect("a zone")).expect("valid")
    }

    fn at(time: &str) -> Timestamp {
        format!("2026-{time}Z").parse().expect("a time")
    }

    #[test]
    fn a_fixed_time_comes_once_on_the_days_when_the_clocks_change() {
        for (cron, slots) in [
            ("30 2 * * *", ["03-28T01:30", "03-29T01:00", "03-30T00:30"]),
            ("30 2 * * *", ["10-24T00:30", "10-25T00:30", "10-26T01:30"]),
            ("30 2,14 * * *", ["10-24T12:30", "10-25T00:30", "10-25T13:30"]),
            ("30 * * * *", ["10-25T00:30", "10-25T01:30", "10-25T02:30"]),
            ("0 6 * * mon", ["03-20T00:00:00.5", "03-23T05:00", "03-30T04:00"]),
        ] {
            for pair in slots.windows(2) {
                assert_eq!(berlin(cron).next(at(pair[0])), Some(at(pair[1])), "{cron}");
            }
        }
    }

    #[test]
    fn reads_fields_and_intervals() {
        assert_eq!(berlin("0 3 * * * *").next(at("01-01T00:04")), Some(at("01-01T01:03")));
        for cron in ["0 0 0 3 * * * *", "0 3 * *", "@daily now", "@every", "@every 0s", "@every 5"] {
            assert!(Times::new(cron, TimeZone::UTC).is_err(), "{cron}");
        }
        assert_eq!(berlin("@every 90s").next(at("01-01T00:01:30")), Some(at("01-01T00:03")));
        assert_eq!(berlin("@daily").next(at("01-01T00:00")), Some(at("01-01T23:00")));
    }

    #[test]
    fn jitter_moves_each_slot_alike_and_loses_none() {
        let first = |seed: &str| {
            let times = berlin("0 * * * *").with_jitter(Duration::from_mins(10), seed);
            let first = times.next(at("01-01T00:30")).expect("a slot");
            assert!((at("01-01T01:00")..=at("01-01T01:10")).contains(&first), "{first}");
            assert_eq!(times.next(first - Duration::from_secs(1)), Some(first));
            assert_eq!(times.next(first), Some(first + Duration::from_hours(1)));
            first
        };
        assert!(first("one") == first("one") && first("one") != first("other"));
    }

    #[test]
    fn missed_slots_are_due_once() {
        let is_due = |handled, now| berlin("0 3 * * *").is_due(at(handled), at(now));
        assert!(!is_due("01-01T02:00", "01-02T01:59") && is_due("01-01T02:00", "01-02T02:00"));
        assert!(is_due("01-01T02:00", "01-09T12:00") && !is_due("01-09T12:00", "01-09T12:01"));
        assert!(!is_due("01-01T02:00", "01-01T01:59") && is_due("12-01T02:00", "01-01T12:00"));
    }
}
