//! Writes a drafted runbook as readable YAML, with comments on the next edits to make.

use super::outline::{Outline, is_link_target};
use super::params::Param;
use super::steps::{Body, Step};
use refloat_text::pasted::fence;
use refloat_text::{self as text, yaml};

/// Lines of prose are broken before they get longer.
const WIDTH: usize = 116;

pub(super) fn runbook<'a>(
    name: &str,
    outline: &Outline,
    params: impl ExactSizeIterator<Item = &'a Param>,
    steps: &[Step],
    hosts: Option<&str>,
) -> String {
    let mut file = File { text: String::new(), hosts };
    let and_hosts = if hosts.is_some() { "" } else { ", and add `hosts:` (`hosts: controller` is this machine)" };
    file.line(0, "# Made of a page. Every step is `manual`: refloat shows it, and waits until you have done it.");
    file.line(0, "# To automate a step that is marked `# command`: review it,");
    file.line(0, &format!("# change `manual` to `run`{and_hosts}. Then run `refloat validate`."));
    file.entry(0, "runbook", name);
    if let Some(title) = &outline.title {
        file.entry(0, "title", title);
    }
    if !outline.description.is_empty() {
        file.block(0, "description", &outline.description, "");
    }
    file.line(0, "risk: destructive  # until you know better: read-only or reversible");
    if params.len() > 0 {
        file.line(
            0,
            "\nparams:  # set them with -p NAME=VALUE; for a value that only the run can find, use `ask` or `gather`",
        );
    }
    for param in params {
        let kind = if param.is_secret() { "secret" } else { "string" };
        let spellings: Vec<&str> = param.spellings.iter().map(String::as_str).collect();
        let description = scalar(&format!("On the page: {}", spellings.join(", ")));
        file.line(2, &format!("{}: {{ type: {kind}, description: {description} }}", scalar(&param.name)));
    }
    file.line(0, "\nsteps:");
    file.steps(2, steps);
    file.text
}

struct File<'a> {
    text: String,
    hosts: Option<&'a str>,
}

impl File<'_> {
    fn line(&mut self, column: usize, line: &str) {
        self.text.extend([&*" ".repeat(if line.is_empty() { 0 } else { column }), line, "\n"]);
    }

    fn entry(&mut self, column: usize, key: &str, value: &str) {
        self.line(column, &format!("{key}: {}", scalar(value)));
    }

    /// An entry whose lines stand as they are, unless YAML needs escapes for them.
    fn block(&mut self, column: usize, key: &str, value: &str, comment: &str) {
        if value.contains(needs_escape) || value.contains(text::ALLOW) {
            return self.line(column, &format!("{key}: {}{comment}", scalar(value)));
        }
        let indent = if value.starts_with(char::is_whitespace) { "2" } else { "" };
        self.line(column, &format!("{key}: |{indent}{comment}"));
        value.lines().for_each(|line| self.line(column + 2, line.trim_end()));
    }

    fn steps(&mut self, column: usize, steps: &[Step]) {
        for (n, step) in steps.iter().enumerate() {
            if n > 0 {
                self.line(0, "");
            }
            self.entry(column, "- id", &step.id);
            if !step.title.is_empty() {
                self.entry(column + 2, "title", &step.title);
            }
            self.body(column + 2, &step.body);
        }
    }

    fn body(&mut self, column: usize, body: &Body) {
        let width = WIDTH - column - 2;
        match body {
            Body::Prose(prose) => self.block(column, "manual", &wrapped(prose, width), ""),
            Body::Commands { why, info, foreign, script } => {
                match why {
                    Some(why) if why.len() + 8 < width && !why.contains(['\n', '"', '\\']) => {
                        self.entry(column, "why", why);
                    }
                    Some(why) => self.block(column, "why", &wrapped(why, width), ""),
                    None => {}
                }
                if let Some(hosts) = self.hosts {
                    self.entry(column, "hosts", hosts);
                }
                if !foreign.is_empty() {
                    self.line(
                        column,
                        &format!("# each `run` has its own shell; this one lacks {}", foreign.join(", ")),
                    );
                }
                let language = if info.is_empty() { String::new() } else { format!(" ({info})") };
                self.block(column, "manual", script, &format!("  # command{language}"));
            }
            Body::Group(members) => {
                self.line(column, "steps:");
                self.steps(column + 2, members);
            }
        }
    }
}

fn needs_escape(c: char) -> bool {
    c.is_control() && !"\n\t".contains(c) || "\u{2028}\u{2029}\u{feff}\u{fffe}\u{ffff}".contains(c)
}

/// A value on one line, in quotes if it needs them.
fn scalar(value: &str) -> String {
    if yaml::is_plain(value) {
        return value.to_owned();
    }
    // a page that speaks of allowed warnings allows none
    yaml::data(&value.into()).trim_end().replace(text::ALLOW, &text::ALLOW.replace('(', "\\x28"))
}

/// Prose with its long lines broken at spaces. Tables and code stay as they are.
fn wrapped(prose: &str, width: usize) -> String {
    let (mut text, mut in_code) = (String::new(), false);
    for line in prose.lines() {
        in_code ^= fence(line);
        let words = line.trim_start_matches(' ');
        let indent = &line[..line.len() - words.len()];
        if in_code
            || is_link_target(line)
            || indent.len() >= 4
            || words.starts_with(['|', '\t'])
            || line.chars().count() <= width
        {
            text.extend([line, "\n"]);
            continue;
        }
        text.push_str(indent);
        let (mut column, mut in_span) = (indent.len(), false);
        // a span of code is one word
        let is_gap = |c: char| {
            in_span ^= c == '`';
            c == ' ' && !in_span
        };
        for (n, word) in words.split(is_gap).enumerate() {
            let length = word.chars().count();
            if n > 0 && column + 1 + length > width && !word.is_empty() {
                text.extend(["\n", indent]);
                column = indent.len();
            } else if n > 0 {
                text.push(' ');
                column += 1;
            }
            text.push_str(word);
            column += length;
        }
        text.push('\n');
    }
    text.trim_end().to_owned()
}
