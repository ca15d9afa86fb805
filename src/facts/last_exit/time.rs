//! Times in logs and in the output of host programs, as milliseconds since 1970.

use std::sync::LazyLock;

use regex::Regex;

/// A point in time or a duration, in milliseconds.
pub(super) type Millis = i64;

static STAMP: LazyLock<Regex> = LazyLock::new(|| {
    let date = r"^([0-9]{4})[-/]([0-9]{2})[-/]([0-9]{2})[T _]([0-9]{2}):([0-9]{2}):([0-9]{2}(?:\.[0-9]+)?)";
    Regex::new(&format!(r"{date}(Z| ?[-+][0-9]{{2}}(?::?[0-9]{{2}})?| UTC| GMT)?")).expect("the pattern is valid")
});

/// Splits a leading date and time from a text. `zone` counts if it names none.
pub(super) fn stamp(text: &str, zone: Millis) -> Option<(Millis, &str)> {
    let found = STAMP.captures(text)?;
    let number = |at: usize| found[at].parse::<i64>().ok();
    // years begin in March, so that a leap day is their last
    let months = number(1)? * 12 + number(2)? - 3;
    let year = months / 12;
    let month = months % 12;
    let days = year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + number(3)? - 719_469;
    let local = ((days * 24 + number(4)?) * 60 + number(5)?) * 60_000 + seconds(&found[6])?;
    Some((local - found.get(7).map_or(zone, |named| offset(named.as_str())), &text[found[0].len()..]))
}

/// Reads a zone such as `+01:00`; any other is UTC.
pub(super) fn offset(zone: &str) -> Millis {
    let digits = zone.chars().filter_map(|digit| digit.to_digit(10)).map(i64::from);
    let size: i64 = digits.zip([600, 60, 10, 1]).map(|(digit, minutes)| digit * minutes * 60_000).sum();
    if zone.contains('-') { -size } else { size }
}

/// Reads seconds with an optional fraction, which not every `date` can fill in.
pub(super) fn seconds(text: &str) -> Option<Millis> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let digits = fraction.chars().map_while(|digit| digit.to_digit(10));
    let millis: u32 = digits.zip([100, 10, 1]).map(|(digit, worth)| digit * worth).sum();
    Some(i64::from(whole.parse::<u32>().ok()?) * 1000 + i64::from(millis))
}
