//! An `ssh_config` as an inventory: each alias of a `Host` line is a host. refloat passes the alias and the file to ssh,
//! which resolves everything else.

use std::collections::{HashMap, HashSet};
use std::fmt::Write as _;
use std::io::{Error, Result};
use std::path::{Path, PathBuf};

use globset::Glob;

use super::file::{ConnectEntry, File, HostEntry};
use super::host_name::host_name;
use refloat_base::address::last_jump;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_text::{self as text, Sp};

/// The depth to which ssh follows `Include`.
const MAX_DEPTH: usize = 16;
/// The settings that decide which machine an alias leads to.
const ROUTE: [&str; 4] = ["hostname", "port", "proxyjump", "proxycommand"];

/// A configuration with the files that it includes.
#[derive(Debug, Default)]
pub struct SshConfig {
    blocks: Vec<Block>,
    pub included: Vec<PathBuf>,
}

/// The way to a machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SshRoute {
    pub host: String,
    port: String,
    /// Its jump hosts or its proxy command.
    pub relay: Option<String>,
}

/// Settings, and when they apply.
#[derive(Debug)]
struct Block {
    /// The `Host` or `Match` line above the settings, after those above each `Include` that leads here.
    conditions: Vec<Line>,
    settings: Vec<Line>,
}

#[derive(Clone, Debug)]
struct Line {
    /// In lower case.
    keyword: String,
    /// The arguments as they are written.
    rest: String,
    words: Vec<String>,
    span: Span,
}

impl SshConfig {
    /// Whether a text is an `ssh_config`: keywords with arguments, among them `Host` or `Include`.
    pub fn is(text: &str) -> bool {
        let lines = || text.lines().filter_map(split);
        let is_setting = |(keyword, rest): (&str, &str)| keyword.chars().all(char::is_alphanumeric) && !rest.is_empty();
        // in Ansible's INI, a host named `host` is followed by `name=value`
        let names_hosts = |(keyword, rest): (&str, &str)| {
            matches!(&*keyword.to_lowercase(), "host" | "include") && !words(rest).concat().contains('=')
        };
        lines().all(is_setting) && lines().any(names_hosts)
    }

    /// Reads a file and those that it includes; `home` is the user's home folder.
    pub fn read(file: &Path, home: Option<&Path>) -> Result<Self> {
        let mut sources = Sources::default();
        let source = sources.add("", text::read(file)?);
        Self::parse(source, home, &mut sources)
    }

    /// The same for a file that is loaded already.
    pub(super) fn parse(source: SourceId, home: Option<&Path>, sources: &mut Sources) -> Result<Self> {
        let mut config = Self::default();
        config.add(source, &[], 0, home, sources)?;
        Ok(config)
    }

    fn add(
        &mut self,
        source: SourceId,
        outer: &[Line],
        depth: usize,
        home: Option<&Path>,
        sources: &mut Sources,
    ) -> Result<()> {
        let mut block = Block::under(outer.to_vec());
        for line in lines(source, &sources.get(source).text) {
            match line.keyword.as_str() {
                "host" | "match" => {
                    self.blocks.push(block);
                    block = Block::under([outer, &[line]].concat());
                }
                "include" => {
                    let place = format!("{}:{}", sources.get(source).name, sources.position(line.span).0);
                    let failed = |why: String| Error::other(format!("{place}: Include {why}"));
                    if depth == MAX_DEPTH {
                        return Err(failed(format!(
                            "is nested more than {MAX_DEPTH} deep; does a file include itself?"
                        )));
                    }
                    let conditions = block.conditions.clone();
                    self.blocks.push(block);
                    for file in line.words.iter().flat_map(|pattern| expand(pattern, home)) {
                        let text = text::read(&file).map_err(|error| failed(format!("{}: {error}", file.display())))?;
                        let source = sources.add(file.display().to_string(), text);
                        self.included.push(file);
                        self.add(source, &conditions, depth + 1, home, sources)?;
                    }
                    block = Block::under(conditions);
                }
                _ => block.settings.push(line),
            }
        }
        self.blocks.push(block);
        Ok(())
    }

    /// The inventory of the configuration in `path`. A machine with several aliases is named by the first.
    pub(super) fn inventory(&self, path: &Path) -> Result<File> {
        if std::fs::read(path)?.first().is_some_and(|byte| !byte.is_ascii()) {
            return Err(Error::other("ssh cannot read a file with a byte-order mark; save it as UTF-8 without one"));
        }
        let mut file = File::default();
        for (alias, span, _) in self.machines() {
            let here = |text: String| Sp::new(text, span);
            let ssh_config = Some(here(path.display().to_string()));
            let connect = Some(ConnectEntry { ssh_config, ..ConnectEntry::default() });
            let entry = HostEntry { address: Some(here(alias.to_owned())), connect, ..HostEntry::default() };
            file.hosts.insert(here(host_name(alias)), entry);
            file.inventory.get_or_insert_with(|| here("ssh-config".to_owned()));
        }
        if file.hosts.is_empty() {
            return Err(Error::other("no `Host` line names a host; patterns such as `web-*` name none"));
        }
        Ok(file)
    }

    /// The first alias of each machine, with its place and its route.
    fn machines(&self) -> Vec<(&str, Span, SshRoute)> {
        // most blocks name their hosts, and need not be tried on all others
        let mut named = HashMap::<&str, Vec<usize>>::new();
        let mut general = Vec::new();
        for (at, block) in self.blocks.iter().enumerate() {
            match block.conditions.last() {
                _ if block.settings.is_empty() || block.conditions.iter().any(Line::is_undecided) => {}
                Some(line) if line.aliases().count() == line.words.len() => {
                    line.aliases().for_each(|alias| named.entry(alias).or_default().push(at));
                }
                _ => general.push(at),
            }
        }
        let mut all = Vec::new();
        let mut seen = HashSet::new();
        for block in &self.blocks {
            let Some(line) = block.conditions.last() else { continue };
            for alias in line.aliases().filter(|alias| block.may_apply_to(alias)) {
                let mut blocks = [named.get(alias).map_or(&[][..], Vec::as_slice), &general].concat();
                blocks.sort_unstable();
                let route = self.route(alias, &blocks);
                all.extend(seen.insert(route.clone()).then_some((alias, line.span, route)));
            }
        }
        all
    }

    /// The aliases in the network of a host. Behind another jump host, the same address is another machine.
    pub fn neighbours(&self, of: &str) -> Vec<(&str, SshRoute)> {
        let is_decided = |at: &usize| !self.blocks[*at].conditions.iter().any(Line::is_undecided);
        let own = self.route(of, &(0..self.blocks.len()).filter(is_decided).collect::<Vec<_>>());
        let is_behind = |route: &SshRoute, jump: &str| route.relay.as_deref().map(last_jump) == Some(jump);
        let is_near = |(alias, route): &(&str, SshRoute)| {
            (&route.relay, &route.port) == (&own.relay, &own.port) || is_behind(route, of) || is_behind(&own, alias)
        };
        self.machines().into_iter().map(|(alias, _, route)| (alias, route)).filter(is_near).collect()
    }

    /// The host, port and jump that these blocks give an alias. As in ssh, the first value of a setting wins.
    fn route(&self, alias: &str, blocks: &[usize]) -> SshRoute {
        let blocks = blocks.iter().map(|at| &self.blocks[*at]).filter(|block| block.may_apply_to(alias));
        let settings: Vec<&Line> = blocks.flat_map(|block| &block.settings).collect();
        let [host, port, jump, command] =
            ROUTE.map(|keyword| settings.iter().find(|line| line.keyword == keyword).map(|line| line.words.join(" ")));
        SshRoute {
            host: host.as_deref().unwrap_or("%h").replace("%h", alias).to_lowercase(),
            port: port.unwrap_or_else(|| "22".to_owned()),
            relay: jump.or(command).filter(|relay| relay != "none").map(|relay| relay.replace("%n", alias)),
        }
    }

    /// One file that means the same to ssh, without `Include`.
    pub fn flattened(&self) -> String {
        let mut text = String::new();
        for block in self.blocks.iter().filter(|block| !block.settings.is_empty()) {
            let criteria: Vec<String> = block.conditions.iter().filter_map(Line::criteria).collect();
            let _ = match block.conditions.as_slice() {
                [line] => writeln!(text, "{} {}", line.keyword, line.rest),
                _ if criteria.is_empty() => writeln!(text, "host *"),
                _ => writeln!(text, "match {}", criteria.join(" ")),
            };
            for line in &block.settings {
                let _ = writeln!(text, "  {} {}", line.keyword, line.rest);
            }
        }
        text
    }
}

impl Block {
    fn under(conditions: Vec<Line>) -> Self {
        Self { conditions, settings: Vec::new() }
    }

    /// Whether all of its `Host` lines match.
    fn may_apply_to(&self, alias: &str) -> bool {
        self.conditions.iter().filter(|line| line.keyword == "host").all(|line| {
            let mut negated = line.words.iter().filter_map(|word| word.strip_prefix('!'));
            line.words.iter().any(|word| matches(word, alias)) && !negated.any(|word| matches(word, alias))
        })
    }
}

impl Line {
    /// The words of a `Host` line that are not patterns.
    fn aliases(&self) -> impl Iterator<Item = &str> {
        self.words.iter().map(String::as_str).filter(|word| self.keyword == "host" && !word.contains(['*', '?', '!']))
    }

    /// Whether it is a `Match` that only ssh can decide.
    fn is_undecided(&self) -> bool {
        self.keyword == "match" && !self.words.concat().eq_ignore_ascii_case("all")
    }

    /// A condition as criteria of `Match`; `None` if it always holds.
    fn criteria(&self) -> Option<String> {
        if self.keyword == "host" {
            return Some(format!("originalhost {}", self.words.join(",")));
        }
        let words = self.words.iter().filter(|word| !word.eq_ignore_ascii_case("all"));
        self.is_undecided().then(|| words.map(|word| format!("\"{word}\"")).collect::<Vec<_>>().join(" "))
    }
}

fn lines(source: SourceId, text: &str) -> Vec<Line> {
    let mut start = 0;
    let lines = text.split_inclusive('\n').filter_map(|line| {
        let end = start + line.trim_end().len();
        start += line.len();
        let (keyword, rest) = split(line)?;
        let span = Span::new(source, end - rest.len()..end);
        Some(Line { keyword: keyword.to_lowercase(), rest: rest.to_owned(), words: words(rest), span })
    });
    lines.collect()
}

/// The keyword of a line and its arguments; `None` for comments and empty lines.
fn split(line: &str) -> Option<(&str, &str)> {
    let line = Some(line.trim()).filter(|line| !line.is_empty() && !line.starts_with('#'))?;
    let separators = [' ', '\t', '='];
    let (keyword, rest) = line.split_once(separators).unwrap_or((line, ""));
    Some((keyword, rest.trim_start_matches(separators)))
}

fn words(arguments: &str) -> Vec<String> {
    shlex::split(arguments).unwrap_or_else(|| vec![arguments.to_owned()])
}

/// Whether a pattern of ssh matches: `*` is any text, `?` any character.
fn matches(pattern: &str, name: &str) -> bool {
    if !pattern.contains(['*', '?']) {
        return pattern == name;
    }
    // for each prefix of the name, whether the pattern so far matches it
    let mut matched: Vec<bool> = (0..=name.len()).map(|length| length == 0).collect();
    for wanted in pattern.bytes() {
        let mut next = vec![wanted == b'*' && matched[0]];
        for (at, found) in name.bytes().enumerate() {
            next.push(match wanted {
                b'*' => next[at] || matched[at + 1],
                _ => matched[at] && (wanted == b'?' || wanted == found),
            });
        }
        matched = next;
    }
    matched[name.len()]
}

/// The files that an `Include` names, in order. ssh looks for a relative path in `~/.ssh`, and skips missing files.
fn expand(pattern: &str, home: Option<&Path>) -> Vec<PathBuf> {
    let (start, pattern) = match (pattern.strip_prefix("~/"), pattern.strip_prefix('/')) {
        (Some(rest), _) => (home.map(Path::to_owned), rest),
        (_, Some(rest)) => (Some(PathBuf::from("/")), rest),
        _ => (home.map(|home| home.join(".ssh")), pattern),
    };
    let mut found = Vec::from_iter(start);
    for part in pattern.split('/') {
        let glob = if part.contains(['*', '?', '[']) { Glob::new(part).ok() } else { None };
        let Some(glob) = glob else {
            found = found.iter().map(|folder| folder.join(part)).collect();
            continue;
        };
        let glob = glob.compile_matcher();
        let wanted = |name: &str| glob.is_match(name) && (part.starts_with('.') || !name.starts_with('.'));
        let entries = found.iter().flat_map(|folder| folder.read_dir()).flatten().flatten();
        found =
            entries.filter(|entry| wanted(&entry.file_name().to_string_lossy())).map(|entry| entry.path()).collect();
    }
    found.retain(|file| file.is_file());
    found.sort();
    found
}
