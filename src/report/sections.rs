//! Fits sections of text on one screen, by shortening those that matter least.

use anstyle::Style;

use super::escape::escape;
use super::style::{DIM, TerminalStyle, columns, style, wrap};
use refloat_view::StatusMark;

/// The lowest screen that is planned for; the shell's prompt needs a line of it.
const SCREEN: usize = 24;
/// The columns before the text of a section with a label.
pub(super) const LABEL: usize = 12;

/// The priority of a section.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keep {
    Detail,
    Result,
    Cause,
    Command,
    All,
}

/// Which sections are shortened to how many lines, in order, until all fit.
const CUTS: [(Keep, usize); 8] = [
    (Keep::Detail, 2),
    (Keep::Result, 3),
    (Keep::Detail, 0),
    (Keep::Cause, 4),
    (Keep::Result, 1),
    (Keep::Command, 6),
    (Keep::Cause, 1),
    (Keep::Command, 2),
];

/// Lines that belong together.
pub(super) struct Section {
    title: Option<String>,
    label: &'static str,
    indent: usize,
    style: Style,
    keep: Keep,
    lines: Vec<String>,
    /// The number of lines shown.
    shown: usize,
    /// Whether those are the last ones.
    from_end: bool,
}

impl Section {
    pub(super) fn indented(indent: usize, keep: Keep, lines: impl IntoIterator<Item = String>) -> Self {
        let lines = lines.into_iter().map(|line| escape(&line)).collect();
        Self { title: None, label: "", indent, style: Style::new(), keep, lines, shown: usize::MAX, from_end: false }
    }

    /// With a label before its first line.
    pub(super) fn labelled(
        label: &'static str,
        style: Style,
        keep: Keep,
        lines: impl IntoIterator<Item = String>,
    ) -> Self {
        Self { label, style, ..Self::indented(LABEL, keep, lines) }
    }

    /// Below an empty line.
    pub(super) fn heading(mark: StatusMark, text: &str) -> Self {
        Self {
            style: style(mark),
            ..Self::indented(0, Keep::All, [String::new(), format!("{} {text}", mark.symbol())])
        }
    }

    /// With a line above it.
    pub(super) fn titled(self, title: String) -> Self {
        Self { title: Some(title), ..self }
    }

    /// Shows its last lines, and at most so many.
    pub(super) fn last(self, shown: usize) -> Self {
        Self { shown, from_end: true, ..self }
    }

    fn render(&self, look: TerminalStyle) -> Vec<String> {
        if self.shown == 0 {
            return Vec::new();
        }
        let hidden = self.lines.len() - self.shown;
        let shown = if self.from_end { &self.lines[hidden..] } else { &self.lines[..self.shown] };
        let mut lines: Vec<String> = shown.iter().map(|line| look.paint(self.style, line)).collect();
        let more = format!("{hidden} more {} in the report", if hidden == 1 { "line" } else { "lines" });
        let title = self
            .title
            .as_ref()
            .map(|title| if hidden > 0 { format!("{title} (more in the report)") } else { title.clone() });
        lines.extend((hidden > 0 && title.is_none()).then(|| look.paint(DIM, &format!("… {more}"))));
        let lines = lines.iter().enumerate().map(|(index, line)| match self.label {
            label if index == 0 && !label.is_empty() => look.paint(DIM, &format!("  {label:<0$}", LABEL - 2)) + line,
            _ => " ".repeat(self.indent) + line,
        });
        title.map(|title| look.paint(DIM, &format!("  {title}"))).into_iter().chain(lines).collect()
    }

    /// The number of terminal rows that it takes.
    fn rows(&self, width: usize) -> usize {
        self.render(TerminalStyle::PLAIN).iter().map(|line| columns(line).div_ceil(width).max(1)).sum()
    }
}

/// The lines of the sections: for one screen of a terminal or `most` of its rows, or else all of them.
pub(super) fn fit(mut sections: Vec<Section>, terminal: Option<TerminalStyle>, most: Option<usize>) -> Vec<String> {
    let look = terminal.unwrap_or(TerminalStyle { colour: false, width: usize::MAX, height: usize::MAX });
    let room = match most {
        Some(most) if terminal.is_some() => most,
        _ => look.height.max(SCREEN) - 1,
    };
    for section in &mut sections {
        let width = look.width.saturating_sub(section.indent + 1);
        section.lines = section.lines.iter().flat_map(|line| wrap(line, width)).collect();
        section.shown = section.shown.min(section.lines.len()).min(room);
    }
    for (keep, least) in CUTS {
        while sections.iter().map(|section| section.rows(look.width)).sum::<usize>() > room {
            let longer = sections.iter_mut().filter(|section| section.keep == keep && section.shown > least);
            let Some(longest) = longer.max_by_key(|section| section.shown) else { break };
            longest.shown -= 1;
        }
    }
    // a note that one line is hidden takes as much room as the line
    for section in &mut sections {
        let before = (section.shown, section.rows(look.width));
        section.shown = section.lines.len().min(section.shown + 1);
        if section.rows(look.width) > before.1 {
            section.shown = before.0;
        }
    }
    sections.iter().flat_map(|section| section.render(look)).collect()
}
