//! Terminal styling: colours, symbols, columns and times.

use anstyle::{AnsiColor, Style};
use refloat_base::words::is_printable_ascii;
use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr};

pub use super::wrapping::wrap;
use refloat_base::clock::Timestamp;
use refloat_event::Outcome;
use refloat_view::StatusMark;

/// The size and colour support of a terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TerminalStyle {
    /// Whether colours are wanted.
    pub colour: bool,
    /// Columns.
    pub width: usize,
    /// Lines.
    pub height: usize,
}

impl TerminalStyle {
    /// No colours, a page of ordinary width.
    pub const PLAIN: Self = Self { colour: false, width: 120, height: 40 };

    /// The terminal behind standard output.
    pub fn of_stdout() -> Self {
        let out = std::io::stdout();
        let colour = anstream::AutoStream::choice(&out) != anstream::ColorChoice::Never;
        let size = rustix::termios::tcgetwinsize(&out).ok().filter(|size| size.ws_col > 0 && size.ws_row > 0);
        let (width, height) = size.map_or((80, 24), |size| (size.ws_col.into(), size.ws_row.into()));
        Self { colour, width, height }
    }

    /// The text in a style, when colours are wanted.
    pub(super) fn paint(self, style: Style, text: &str) -> String {
        if self.colour && !text.is_empty() { format!("{style}{text}{style:#}") } else { text.to_owned() }
    }

    /// The text in the style of its mark.
    pub(super) fn mark(self, mark: StatusMark, text: &str) -> String {
        self.paint(style(mark), text)
    }

    /// The mark as a symbol, and the text behind it.
    pub(super) fn marked(self, mark: StatusMark, text: &str) -> String {
        self.mark(mark, &format!("{} {text}", mark.symbol()))
    }

    /// The mark as a symbol.
    pub(super) fn symbol(self, mark: StatusMark) -> String {
        self.mark(mark, &mark.symbol().to_string())
    }
}

/// A longer word, such as a path, says something even if it is cut.
const SHORT_WORD: usize = 16;

pub(super) const BOLD: Style = Style::new().bold();
pub(super) const DIM: Style = Style::new().dimmed();

pub(super) fn style(mark: StatusMark) -> Style {
    match mark {
        StatusMark::Good => AnsiColor::Green.on_default(),
        StatusMark::Bad => AnsiColor::Red.on_default().bold(),
        StatusMark::Doubt => AnsiColor::Yellow.on_default().bold(),
        StatusMark::Ask => AnsiColor::Cyan.on_default().bold(),
        StatusMark::Start => BOLD,
        StatusMark::Skip | StatusMark::Fact => DIM,
    }
}

/// The words for an outcome: as its name, with a space.
pub(super) fn outcome_words(outcome: &Outcome) -> String {
    outcome.name().replace('_', " ")
}

/// Formats a duration.
pub fn took(millis: u64) -> String {
    let seconds = millis / 1000;
    match seconds {
        0..10 => format!("{seconds}.{} s", millis % 1000 / 100),
        10..60 => format!("{seconds} s"),
        60..3600 => format!("{} min {:02} s", seconds / 60, seconds % 60),
        _ => format!("{} h {:02} min", seconds / 3600, seconds % 3600 / 60),
    }
}

/// Formats the time between two moments.
pub(super) fn between(from: Timestamp, to: Timestamp) -> String {
    took(u64::try_from(to.since(from).as_millis()).unwrap_or(u64::MAX))
}

/// The time of day, `14:08:47.835Z`.
pub(super) fn time_of_day(at: Timestamp) -> String {
    let full = at.rfc3339();
    full.split_once('T').map_or_else(|| full.clone(), |(_, time)| time.to_owned())
}

/// The text padded to a width in columns.
pub(super) fn pad(text: &str, width: usize) -> String {
    text.to_owned() + &" ".repeat(width.saturating_sub(columns(text)))
}

/// The display width of a text, without the codes of its colours.
pub(super) fn columns(text: &str) -> usize {
    if is_printable_ascii(text) {
        return text.len();
    }
    anstream::adapter::strip_str(text).map(UnicodeWidthStr::width).sum()
}

/// The text cut to a width in columns, with a sign that it was cut. A short word is not cut in two.
pub fn cut(text: &str, width: usize) -> String {
    if columns(text) <= width {
        return text.to_owned();
    }
    let mut left = width.saturating_sub(1);
    let fits = |c: &char| {
        let wide = c.width().unwrap_or(1);
        let fits = wide <= left;
        left = left.saturating_sub(wide);
        fits
    };
    let mut short: String = text.chars().take_while(fits).collect();
    let word = short.rfind(' ').filter(|at| *at > short.len() / 2 && short.len() - at <= SHORT_WORD);
    if let Some(at) = word
        && !text[short.len()..].starts_with(' ')
    {
        short.truncate(at + 1);
    }
    short.push('…');
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_as_fine_as_they_are_short() {
        let table = [
            (0, "0.0 s"),
            (1299, "1.2 s"),
            (9999, "9.9 s"),
            (10_000, "10 s"),
            (61_000, "1 min 01 s"),
            (3_720_000, "1 h 02 min"),
        ];
        for (millis, words) in table {
            assert_eq!(took(millis), words);
        }
        assert_eq!(cut("abcdef", 4), "abc…");
        assert_eq!(cut("abcd", 4), "abcd");
        assert_eq!(cut("survives no failure", 16), "survives no …");
        assert_eq!(cut("日本語", 6), "日本語");
        assert_eq!(cut("日本語", 5), "日本…");
        assert_eq!(cut("日本語", 4), "日…");
    }
}
