//! Rewrites the headings, code blocks and links of reStructuredText as Markdown. All else stays as written.

use std::sync::LazyLock;

use indexmap::IndexSet;
use regex::Regex;

use super::commands::unindented;

pub(super) fn as_markdown(page: &str) -> String {
    let lines: Vec<String> = page.lines().map(|line| line.trim_end().replace('\t', "    ")).collect();
    let lines: Vec<&str> = lines.iter().map(String::as_str).collect();
    let settings: Vec<&str> = lines.iter().map_while(|line| setting(line)).collect();
    let mut out = if settings.is_empty() { Vec::new() } else { vec![format!("---\n{}\n---", settings.join("\n"))] };
    let mut rest = &lines[settings.len()..];
    let mut styles = IndexSet::new();
    while let [line, later @ ..] = rest {
        if let Some((title, style, after)) = heading(rest) {
            out.push(format!("\n{} {}", "#".repeat(styles.insert_full(style).0.min(5) + 1), inline(title.trim())));
            rest = after;
        } else if let Some((words, language)) = opens_code(line) {
            let (code, after) = later.split_at(code_length(line, later));
            out.push(inline(words));
            out.push(format!("\n```{language}\n{}\n```\n", unindented(code).trim_matches('\n')));
            rest = after;
        } else {
            out.push(inline(line));
            rest = later;
        }
    }
    out.join("\n")
}

/// The comment `.. title: Words`, which site generators read.
fn setting(line: &str) -> Option<&str> {
    let setting = line.strip_prefix(".. ")?;
    setting.split_once(": ").filter(|(key, _)| key.chars().all(char::is_alphabetic)).map(|_| setting)
}

/// The title at the start of these lines, its adornment, and the lines after it.
fn heading<'a, 'b>(lines: &'b [&'a str]) -> Option<(&'a str, (char, bool), &'b [&'a str])> {
    let sign = |line: &str| {
        let first = line.chars().next().filter(char::is_ascii_punctuation)?;
        (line.len() >= 3 && line.chars().all(|next| next == first)).then_some(first)
    };
    match lines {
        [above, title, below, after @ ..] if above == below && sign(above).is_some() && !title.is_empty() => {
            Some((title, (sign(above)?, true), after))
        }
        [title, below, after @ ..] if !title.is_empty() && !title.starts_with(' ') => {
            Some((title, (sign(below)?, false), after))
        }
        _ => None,
    }
}

/// The words before a block of code, and its language.
fn opens_code(line: &str) -> Option<(&str, &str)> {
    match line.trim_start().strip_prefix(".. ") {
        Some(directive) => {
            let (name, language) = directive.split_once("::")?;
            matches!(name, "code" | "code-block" | "sourcecode").then_some(("", language.trim()))
        }
        None => line.strip_suffix("::").map(|words| match words.trim_end() {
            // `Run::` is read as `Run:`
            whole if whole == words && !words.is_empty() => (&line[..line.len() - 1], ""),
            apart => (apart, ""),
        }),
    }
}

/// The number of lines that belong to the block below a line.
fn code_length(opener: &str, below: &[&str]) -> usize {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let first = below.iter().find(|line| !line.is_empty()).map_or(0, |line| indent(line));
    let least = if first > indent(opener) { indent(opener) + 1 } else { indent(opener).max(1) };
    below.iter().take_while(|line| line.is_empty() || indent(line) >= least).count()
}

fn inline(line: &str) -> String {
    static RULES: LazyLock<[(Regex, &str); 4]> = LazyLock::new(|| {
        let rules = [
            (r"`([^`<]+?) *<([^`>]+)>`__?", "[$1]($2)"),
            (r"(^|[^`])`([^`<>]+)`__?", "$1[$2]"),
            (r"^\.\. _([^:]+):", "[$1]:"),
            (r"^ *\.\. (attention|caution|danger|important|note|tip|warning)::", "> **$1:**"),
        ];
        rules.map(|(pattern, markdown)| (Regex::new(pattern).expect("a valid pattern"), markdown))
    });
    RULES.iter().fold(line.to_owned(), |line, (pattern, markdown)| pattern.replace_all(&line, *markdown).into_owned())
}
