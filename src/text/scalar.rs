//! Scalar types: durations, sizes, file modes, amounts, identifiers.
//!
//! Each implements `Deserialize` and `FromStr`, with errors that suggest a fix.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use serde::de::{self, Deserialize, Deserializer, Visitor};

use super::tree::Sp;
use refloat_base::diag::Diagnostic;

/// Why a word is not what was expected; complete enough to be a diagnostic's message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ScalarError {
    #[error("missing unit: write `{0}s` for seconds, `{0}m` for minutes")]
    NoUnit(String),
    #[error("expected a duration such as `30s`, `5m` or `1h30m`, found `{0}`")]
    Duration(String),
    #[error("expected a time such as `12h`, `30d`, `8w`, `18mo` or `5y`, found `{0}`")]
    Age(String),
    #[error("expected a size such as `512`, `10MiB` or `1G`, found `{0}`")]
    Size(String),
    #[error("expected a file mode such as \"0640\", found `{0}`")]
    Mode(String),
    #[error("expected a number of hosts or a percentage such as \"25%\", found `{0}`")]
    Amount(String),
}

/// A span of time, written `30s`, `5m`, `1h30m`, `500ms`, `2d` (a day is 24 hours).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Dur(pub Duration);

impl From<Dur> for Duration {
    fn from(dur: Dur) -> Self {
        dur.0
    }
}

/// The milliseconds of each unit, largest first.
const UNITS: [(&str, u64); 5] = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

impl FromStr for Dur {
    type Err = ScalarError;

    fn from_str(text: &str) -> Result<Self, ScalarError> {
        let bad = || ScalarError::Duration(text.to_owned());
        if !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit()) {
            return if text == "0" { Ok(Self::default()) } else { Err(ScalarError::NoUnit(text.to_owned())) };
        }
        let mut rest = text;
        let mut total = 0_u64;
        let mut largest = u64::MAX;
        while !rest.is_empty() {
            let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
            let number: u64 = rest[..digits].parse().map_err(|_| bad())?;
            let letters = rest[digits..].bytes().take_while(u8::is_ascii_alphabetic).count();
            let word = &rest[digits..digits + letters];
            let (_, unit) = UNITS.iter().find(|(name, _)| *name == word).ok_or_else(bad)?;
            if *unit >= largest {
                return Err(bad());
            }
            largest = *unit;
            total = number.checked_mul(*unit).and_then(|n| total.checked_add(n)).ok_or_else(bad)?;
            rest = &rest[digits + letters..];
        }
        if largest == u64::MAX { Err(bad()) } else { Ok(Self(Duration::from_millis(total))) }
    }
}

impl fmt::Display for Dur {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut rest = u64::try_from(self.0.as_millis()).unwrap_or(u64::MAX);
        if rest == 0 {
            return f.write_str("0s");
        }
        for (name, unit) in UNITS {
            // days are read but not shown: "36h" is plainer than "1d12h"
            if name != "d" && rest >= unit {
                write!(f, "{}{name}", rest / unit)?;
                rest %= unit;
            }
        }
        Ok(())
    }
}

/// A time for which something is kept: a [`Dur`], or whole weeks (`8w`), months (`18mo`) or years (`5y`).
///
/// Months and years are never shorter than on the calendar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Age {
    pub length: Dur,
    /// Whether it was written like `60m`, which people take for months.
    pub is_minutes: bool,
}

impl FromStr for Age {
    type Err = ScalarError;

    fn from_str(text: &str) -> Result<Self, ScalarError> {
        let (number, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
        let months = |months: u64| (months / 12 * 1_461).div_ceil(4) + months % 12 * 31;
        let days = match (number.parse::<u16>().map(u64::from), unit) {
            (Ok(number), "w") => number * 7,
            (Ok(number), "mo") => months(number),
            (Ok(number), "y") => months(number * 12),
            _ => {
                let length = text.parse().map_err(|_| ScalarError::Age(text.to_owned()))?;
                return Ok(Self { length, is_minutes: unit == "m" });
            }
        };
        Ok(Self { length: Dur(Duration::from_hours(days * 24)), is_minutes: false })
    }
}

/// A number of bytes, written `512`, `10MiB`, `64K`, `1G` (K, M, G, T are 1024-based, as `KiB`…; `KB`, `MB`… are decimal).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Size(pub u64);

impl FromStr for Size {
    type Err = ScalarError;

    fn from_str(text: &str) -> Result<Self, ScalarError> {
        let bad = || ScalarError::Size(text.to_owned());
        let digits = text.bytes().take_while(u8::is_ascii_digit).count();
        let number: u64 = text[..digits].parse().map_err(|_| bad())?;
        let unit: u64 = match text[digits..].trim_start() {
            "" | "B" => 1,
            "K" | "KiB" => 1 << 10,
            "M" | "MiB" => 1 << 20,
            "G" | "GiB" => 1 << 30,
            "T" | "TiB" => 1 << 40,
            "kB" | "KB" => 1_000,
            "MB" => 1_000_000,
            "GB" => 1_000_000_000,
            "TB" => 1_000_000_000_000,
            _ => return Err(bad()),
        };
        number.checked_mul(unit).map(Self).ok_or_else(bad)
    }
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name, unit) in [("TiB", 1_u64 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)] {
            if self.0 >= unit && self.0.is_multiple_of(unit) {
                return write!(f, "{}{name}", self.0 / unit);
            }
        }
        write!(f, "{}", self.0)
    }
}

/// The permission bits of a file in octal digits: `"0640"`, `0640`, `640` or `0o640`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct FileMode(pub u32);

impl FromStr for FileMode {
    type Err = ScalarError;

    fn from_str(text: &str) -> Result<Self, ScalarError> {
        let bad = || ScalarError::Mode(text.to_owned());
        let digits = text.strip_prefix("0o").unwrap_or(text);
        let octal = digits.bytes().all(|b| (b'0'..=b'7').contains(&b));
        if !octal || !(3..=5).contains(&digits.len()) || (digits.len() == 5 && !digits.starts_with('0')) {
            return Err(bad());
        }
        u32::from_str_radix(digits, 8).map(Self).map_err(|_| bad())
    }
}

impl fmt::Display for FileMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04o}", self.0)
    }
}

/// So many hosts, or a share of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum HostAmount {
    /// A number of hosts.
    Number(u32),
    /// A share, 0 to 100.
    Percent(u8),
}

impl HostAmount {
    /// The count out of `all`, with a percentage rounded down.
    pub fn of(self, all: usize) -> usize {
        match self {
            Self::Number(n) => n as usize,
            Self::Percent(p) => all * usize::from(p) / 100,
        }
    }

    /// The count out of `all`, with a percentage rounded up: for "at least".
    pub fn of_rounded_up(self, all: usize) -> usize {
        match self {
            Self::Number(n) => n as usize,
            Self::Percent(p) => (all * usize::from(p)).div_ceil(100),
        }
    }
}

impl FromStr for HostAmount {
    type Err = ScalarError;

    fn from_str(text: &str) -> Result<Self, ScalarError> {
        let bad = || ScalarError::Amount(text.to_owned());
        let plain = |t: &str| !t.is_empty() && t.bytes().all(|b| b.is_ascii_digit());
        match text.strip_suffix('%') {
            Some(share) if plain(share) => share.parse().ok().filter(|p| *p <= 100).map(Self::Percent).ok_or_else(bad),
            None if plain(text) => text.parse().map(Self::Number).map_err(|_| bad()),
            _ => Err(bad()),
        }
    }
}

impl fmt::Display for HostAmount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(n) => write!(f, "{n}"),
            Self::Percent(p) => write!(f, "{p}%"),
        }
    }
}

/// Reads a word by `FromStr`, as it is written.
struct WordVisitor<T>(&'static str, std::marker::PhantomData<T>);

impl<T: FromStr<Err = ScalarError>> Visitor<'_> for WordVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<T, E> {
        text.parse().map_err(E::custom)
    }
}

macro_rules! word {
    ($type:ty, $expected:literal) => {
        impl<'de> Deserialize<'de> for $type {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                deserializer.deserialize_str(WordVisitor($expected, std::marker::PhantomData))
            }
        }
    };
}

word!(Dur, "a duration such as `30s`");
word!(Age, "a time such as `30d`");
word!(Size, "a size such as `10MiB`");
word!(HostAmount, "a number or a percentage such as \"25%\"");
word!(FileMode, "a file mode such as \"0640\"");

/// Whether a word is a `kebab-case` id: lower-case letters, digits and single dashes, a letter first.
pub fn is_kebab(word: &str) -> bool {
    is_case(word, b'-')
}

/// Whether a word is a `snake_case` name: lower-case letters, digits and single underscores, a letter first.
pub fn is_snake(word: &str) -> bool {
    is_case(word, b'_')
}

/// The diagnostic for a variable's name in the wrong case.
pub fn not_snake(name: &Sp<String>) -> Diagnostic {
    let mut better = String::new();
    for c in name.value.chars() {
        // dataDir is data_dir
        if c.is_uppercase() && better.ends_with(|before: char| before.is_ascii_lowercase()) {
            better.push('_');
        }
        better.push(if c.is_alphanumeric() { c.to_ascii_lowercase() } else { '_' });
    }
    let help = if is_snake(&better) {
        format!("write `{better}`")
    } else {
        "use lower-case letters, digits and single underscores, starting with a letter".to_owned()
    };
    Diagnostic::error("case", name.span, format!("expected a snake_case name, found `{}`", name.value)).help(help)
}

fn is_case(word: &str, joint: u8) -> bool {
    let joint_text = char::from(joint);
    word.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == joint)
        && word.starts_with(|c: char| c.is_ascii_lowercase())
        && word.split(joint_text).all(|part| !part.is_empty())
}

/// The kebab-case id of a title: "Is it safe to write?" is `is-it-safe-to-write`. Empty when nothing of it is left.
pub fn slug(title: &str) -> String {
    let mut id = String::new();
    for c in title.chars() {
        if c.is_ascii_alphanumeric() {
            id.push(c.to_ascii_lowercase());
        } else if !matches!(c, '\'' | '’') && !id.is_empty() && !id.ends_with('-') {
            id.push('-');
        }
    }
    let id = id.trim_end_matches('-');
    let start = id.find(|c: char| c.is_ascii_lowercase()).unwrap_or(id.len());
    id[start..].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn millis(text: &str) -> Result<u128, ScalarError> {
        text.parse::<Dur>().map(|d| d.0.as_millis())
    }

    #[test]
    fn durations_are_exact_words() {
        assert_eq!(millis("30s"), Ok(30_000));
        assert_eq!(millis("1h30m"), Ok(5_400_000));
        assert_eq!(millis("500ms"), Ok(500));
        assert_eq!(millis("1m500ms"), Ok(60_500));
        assert_eq!(millis("2d"), Ok(172_800_000));
        assert_eq!(millis("0"), Ok(0));
        assert_eq!(millis("5"), Err(ScalarError::NoUnit("5".into())));
        for bad in
            ["", "s", "5x", "1m1h", "1s1s", "-5s", "1.5h", "5 s", "99999999999999999999s", "999999999999999999d", "5µs"]
        {
            assert_eq!(millis(bad), Err(ScalarError::Duration(bad.into())), "{bad}");
        }
    }

    #[test]
    fn ages_take_months_and_years() {
        let days = |text: &str| text.parse::<Age>().map(|age| (age.length.0.as_secs() / 86_400, age.is_minutes));
        for (text, expected) in [("30d", 30), ("2w", 14), ("1mo", 31), ("18mo", 552), ("1y", 366), ("5y", 1_827)] {
            assert_eq!(days(text), Ok((expected, false)), "{text}");
        }
        assert_eq!((days("120m"), days("1h30m")), (Ok((0, true)), Ok((0, false))));
        for bad in ["5", "y", "5Y", "1y6mo", "1.5y"] {
            assert_eq!(days(bad), Err(ScalarError::Age(bad.into())));
        }
    }

    #[test]
    fn durations_are_shown_as_they_are_read() {
        for text in ["30s", "5m", "1h30m", "500ms", "48h", "1m500ms"] {
            assert_eq!(text.parse::<Dur>().unwrap().to_string(), text);
        }
        assert_eq!(Dur::default().to_string(), "0s");
    }

    #[test]
    fn sizes_modes_amounts() {
        assert_eq!("10MiB".parse(), Ok(Size(10 << 20)));
        assert_eq!("1G".parse(), Ok(Size(1 << 30)));
        assert_eq!("2 kB".parse(), Ok(Size(2000)));
        assert_eq!("512".parse(), Ok(Size(512)));
        assert!("99999999999T".parse::<Size>().is_err());
        assert!("é".parse::<Size>().is_err());
        assert_eq!(Size(10 << 20).to_string(), "10MiB");
        assert_eq!("0640".parse(), Ok(FileMode(0o640)));
        assert_eq!("04755".parse(), Ok(FileMode(0o4755)));
        assert_eq!(FileMode(0o640).to_string(), "0640");
        assert!("0888".parse::<FileMode>().is_err());
        assert!("64".parse::<FileMode>().is_err());
        assert_eq!("25%".parse(), Ok(HostAmount::Percent(25)));
        assert_eq!("3".parse(), Ok(HostAmount::Number(3)));
        assert!("101%".parse::<HostAmount>().is_err());
        assert!("+3".parse::<HostAmount>().is_err());
        assert_eq!(HostAmount::Percent(25).of(7), 1);
        assert_eq!(HostAmount::Percent(25).of_rounded_up(7), 2);
    }

    #[test]
    fn identifiers() {
        assert!(is_kebab("fence-service") && is_kebab("a1"));
        assert!(!is_kebab("Fence") && !is_kebab("a--b") && !is_kebab("-a") && !is_kebab("a_b") && !is_kebab(""));
        assert!(is_snake("data_dir") && !is_snake("data-dir") && !is_snake("1a"));
        assert_eq!(slug("Is it safe to write peers.json?"), "is-it-safe-to-write-peers-json");
        assert_eq!(slug("Don't stop"), "dont-stop");
        assert_eq!(slug("3 of 5 – über"), "of-5-ber");
        assert_eq!(slug("???"), "");
        for title in ["A  b", "x.", "Ünï code"] {
            assert!(is_kebab(&slug(title)), "{title}");
        }
    }
}
