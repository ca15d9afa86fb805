//! Writes a drafted runbook as readable YAML, with comments on the next edits to make.

use super::head::Head;
use super::outline::is_link_target;
use super::params::Params;
use super::steps::{Body, Command, Kind, Step, leaves};
use refloat_text::pasted::fence;
use refloat_text::{self as text, yaml};

/// Lines of prose are broken before they get longer.
const WIDTH: usize = 116;

pub(super) fn runbook(name: &str, head: &Head, params: &Params<'_>, steps: &[Step], hosts: Option<&str>) -> String {
    let mut file = File { text: String::new(), params, hosts };
    let kinds: Vec<Kind> = leaves(steps).iter().filter_map(|step| step.command()).map(|command| command.kind).collect();
    let changes = kinds.iter().any(|kind| matches!(kind, Kind::Required | Kind::Optional));
    file.advice(&kinds, changes);
    file.entry(0, "runbook", name);
    file.entry(0, "title", &head.title.clone().unwrap_or_else(|| title_of(name)));
    if let Some(owner) = &head.owner {
        file.entry(0, "owner", owner);
    }
    if !head.description.is_empty() {
        file.block(0, "description", &wrapped(&head.description, WIDTH - 2), "");
    }
    file.line(0, if changes { "risk: destructive  # until you know better" } else { "risk: read-only" });
    if params.given().next().is_some() {
        file.line(0, "\nparams:  # set them with -p NAME=VALUE");
    }
    for param in params.given() {
        let kind = if param.is_secret() { "secret" } else { "string" };
        let spellings: Vec<&str> = param.spellings.iter().map(String::as_str).collect();
        let description = scalar(&format!("On the page: {}", spellings.join(", ")));
        file.line(2, &format!("{}: {{ type: {kind}, description: {description} }}", scalar(&param.name)));
    }
    file.line(0, "\nsteps:");
    file.steps(2, steps);
    file.asides(&head.asides);
    file.text
}

/// `Disk full` for `web/disk-full`.
fn title_of(name: &str) -> String {
    let mut title = refloat_base::words::last_segment(name).replace('-', " ");
    title.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
    title
}

struct File<'a> {
    text: String,
    params: &'a Params<'a>,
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
        match body {
            Body::Note(prose) => {
                self.block(column, "note", &wrapped(&self.params.prose(prose), WIDTH - column - 2), "");
            }
            Body::Ask { message, default } => {
                self.line(column, "ask:");
                self.entry(column + 2, "message", message);
                if let Some(default) = default {
                    self.entry(column + 2, "default", default);
                }
            }
            Body::Command(command) => self.command(column, command),
            Body::Group(members) => {
                self.line(column, "steps:");
                self.steps(column + 2, members);
            }
        }
    }

    fn command(&mut self, column: usize, Command { why, info, lacks, script, kind }: &Command) {
        let width = WIDTH - column - 2;
        match why {
            Some(why) if why.len() + 8 < width && !why.contains(['\n', '"', '\\']) => self.entry(column, "why", why),
            Some(why) => self.block(column, "why", &wrapped(why, width), ""),
            None => {}
        }
        if let Some(hosts) = self.hosts.or((*kind == Kind::Look).then_some("controller")) {
            self.entry(column, "hosts", hosts);
        }
        if !lacks.is_empty() {
            self.line(column, &format!("# each step has its own shell; this one lacks {}", lacks.join(", ")));
        }
        let mark = if info.is_empty() { "  # command".to_owned() } else { format!("  # command ({info})") };
        match kind {
            Kind::Look => self.block(column, "manual", script, &format!("{mark}, only reads: can be a `look`")),
            Kind::Harmless | Kind::Required => self.block(column, "manual", script, &mark),
            Kind::Optional => {
                self.line(column, "manual:");
                self.line(column + 2, "optional: true");
                self.block(column + 2, "instructions", script, &mark);
            }
        }
    }

    /// Says how to automate the commands.
    fn advice(&mut self, kinds: &[Kind], changes: bool) {
        self.line(0, "# Made of a page. It runs nothing: refloat shows each command, and waits for you.");
        if kinds.contains(&Kind::Look) {
            self.line(0, "# Where a command only reads, review it, and change `manual` to `look`.");
            if self.hosts.is_none() {
                self.line(0, "# `hosts: controller` is this machine; name other hosts if the command is about them.");
            }
        }
        if changes {
            let and_hosts = if self.hosts.is_some() { "" } else { ", with `hosts`" };
            self.line(0, &format!("# To automate another command, review it, and write it as `run`{and_hosts}."));
            self.line(0, "# `refloat validate` then says what else it needs, such as `terminal: true`.");
        }
    }

    fn asides(&mut self, asides: &[String]) {
        if !asides.is_empty() {
            self.line(0, "\n# Also on the page:");
        }
        for line in asides.iter().flat_map(|aside| aside.lines()).filter(|line| !line.trim().is_empty()) {
            let is_safe = !line.contains(needs_escape) && !line.contains(text::ALLOW);
            self.line(0, &format!("#   {}", if is_safe { line.trim_end().to_owned() } else { scalar(line) }));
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
    let mut text = String::new();
    let mut in_code = false;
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
        let mut column = indent.len();
        let mut in_span = false;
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
