//! Recognises pages that are not Markdown.

use std::borrow::Cow;
use std::path::Path;
use std::sync::LazyLock;

use regex::RegexSet;

/// A language of pages.
#[derive(Debug, PartialEq, Eq)]
pub struct Markup {
    pub name: &'static str,
    /// Its name for `pandoc --from`, if pandoc reads it.
    pub pandoc: Option<&'static str>,
    endings: &'static str,
    /// A line that Markdown does not have.
    line: &'static str,
}

const RST: &str = "reStructuredText";

static OTHERS: [Markup; 6] = [
    Markup {
        name: RST,
        pandoc: Some("rst"),
        endings: "rest rst",
        line: r"\.\. (?:[a-z-]+::|title: |_.+:)|.*\w::\n\n ",
    },
    Markup { name: "MediaWiki", pandoc: Some("mediawiki"), endings: "mediawiki", line: r"==+ ?[^=\n]+==+ *$" },
    Markup { name: "AsciiDoc", pandoc: None, endings: "adoc asciidoc", line: r"\[source[,\]]|={1,2} \w" },
    Markup {
        name: "Confluence markup",
        pandoc: Some("jira"),
        endings: "confluence jira",
        line: r"h[1-6]\. |\{code[:}]",
    },
    Markup { name: "Org", pandoc: Some("org"), endings: "org", line: r"(?i:#\+(?:begin_src|title:))" },
    Markup {
        name: "HTML",
        pandoc: Some("html"),
        endings: "htm html",
        line: r"(?i:<!doctype html|<html[ >]|<h[12][ >].*<p>)",
    },
];

impl Markup {
    /// The language of a page, by the ending of its file or else by its lines. None for Markdown.
    pub fn of(file: &Path, page: &str) -> Option<&'static Self> {
        static LINES: LazyLock<RegexSet> = LazyLock::new(|| {
            RegexSet::new(OTHERS.iter().map(|other| format!("(?m)^(?:{})", other.line))).expect("valid patterns")
        });
        let ending = file.extension().unwrap_or_default();
        let by_ending = |other: &&Self| other.endings.split(' ').any(|known| ending.eq_ignore_ascii_case(known));
        // Markdown may quote another language
        let is_markdown = page.lines().any(|line| line.starts_with("```") || line.starts_with("## "));
        let by_lines =
            || if is_markdown { None } else { LINES.matches(page).iter().next().map(|first| &OTHERS[first]) };
        OTHERS.iter().find(by_ending).or_else(by_lines)
    }

    /// Whether refloat finds its headings and commands.
    pub fn is_known(&self) -> bool {
        self.name == RST
    }

    pub fn to_markdown<'a>(&self, page: &'a str) -> Cow<'a, str> {
        if self.is_known() { super::rst::as_markdown(page).into() } else { page.into() }
    }
}

/// Whether a text has a tag of ERB, Liquid, Jinja or Hugo.
pub(super) fn has_template_code(text: &str) -> bool {
    ["<%", "{% ", "{{<", "{{%", "{{ page.", "{{page.", "{{ site.", "{{ .Title"].iter().any(|tag| text.contains(tag))
}
