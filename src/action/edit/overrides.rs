//! Finds the lines that overrule an edited setting: in the file itself, and in the files that it includes.

use super::dialect::beside;
use super::lines::EditableLines;
use super::model::{FileDialect, SettingAssignment};
use super::setting::{SettingLine, SettingLines};

/// The sections that a server of MySQL or MariaDB reads as one.
const SERVER: [&str; 5] = ["mysqld", "server", "mariadb", "mariadbd", "galera"];

/// The keys of OpenSSH that have two names.
const ALIASES: [[&str; 2]; 3] = [
    ["KbdInteractiveAuthentication", "ChallengeResponseAuthentication"],
    ["PubkeyAcceptedAlgorithms", "PubkeyAcceptedKeyTypes"],
    ["HostbasedAcceptedAlgorithms", "HostbasedAcceptedKeyTypes"],
];

/// Prefixes of the keys of systemd that a drop-in replaces. It may add to other keys.
const REPLACED: &str =
    "CPU Group Kill Limit Memory Nice Restart StartLimit Tasks Timeout Type UMask User WorkingDirectory";

/// The keys of Redis to which a later line adds.
const ADDED: [&str; 3] = ["include", "loadmodule", "save"];

/// The places that may overrule a setting.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct SettingOverrides {
    /// The number of a line that gives the key another value.
    pub line: Option<usize>,
    /// Patterns of files that may do so.
    pub files: Vec<String>,
}

/// Reads the edited file. OpenSSH takes the first value of a key; the others take the last.
pub fn of_edited(path: &str, text: &[u8], wanted: &SettingAssignment) -> SettingOverrides {
    let Ok(lines) = EditableLines::new(text, "\n", wanted.dialect, wanted.section.as_deref()) else {
        return SettingOverrides::default();
    };
    let file = SettingLines::new(&lines, wanted);
    let Some(own) = lines.within.iter().copied().find(|n| file.at(*n).is_some()) else {
        return SettingOverrides::default();
    };
    let mut rivals = among(path, text, wanted, |n| if wanted.dialect == FileDialect::Ssh { n < own } else { n > own });
    if wanted.dialect == FileDialect::Postgresql && path.ends_with("/postgresql.conf") {
        rivals.files.push(beside(path, "postgresql.auto.conf"));
    }
    if wanted.dialect == FileDialect::Systemd {
        rivals.files.push(if is_drop_in(path) { beside(path, "*.conf") } else { format!("{path}.d/*.conf") });
    }
    rivals
}

fn is_drop_in(path: &str) -> bool {
    path.rsplit_once('/').is_some_and(|(folder, _)| folder.rsplit('.').next() == Some("d"))
}

/// Reads a file that is included where it counts more than the edited line.
pub fn of_included(edited: &str, path: &str, text: &[u8], wanted: &SettingAssignment) -> SettingOverrides {
    // systemd reads drop-ins in the order of their names
    among(path, text, wanted, |_| wanted.dialect != FileDialect::Systemd || path > edited)
}

fn among(path: &str, text: &[u8], wanted: &SettingAssignment, counts: impl Fn(usize) -> bool) -> SettingOverrides {
    let dialect = wanted.dialect;
    let section = wanted.section.as_deref();
    let mut rivals = SettingOverrides::default();
    let is_single = match dialect {
        FileDialect::Systemd => REPLACED.split(' ').any(|start| wanted.key.starts_with(start)),
        FileDialect::Redis => !dialect.has_classes(&wanted.key) && !ADDED.contains(&wanted.key.as_str()),
        _ => matches!(dialect, FileDialect::Ssh | FileDialect::Postgresql | FileDialect::Mysql),
    };
    if !is_single {
        return rivals;
    }
    let Some(value) = wanted.value.as_ref() else { return rivals };
    let mut sections = vec![section.map(str::to_owned)];
    if dialect == FileDialect::Mysql {
        let headings = EditableLines::new(text, "\n", dialect, None).map(|all| all.headings).unwrap_or_default();
        let others = headings.into_iter().filter(|(_, name)| section.is_some_and(is_server) && is_server(name));
        sections.extend(others.map(|(_, name)| Some(name)));
        // without a section, a line may be for another program
        sections.retain(Option::is_some);
    }
    let aliases = ALIASES.iter().find(|names| names.iter().any(|name| name.eq_ignore_ascii_case(&wanted.key)));
    for key in aliases.map_or_else(|| vec![wanted.key.as_str()], |names| names.to_vec()) {
        let named = SettingAssignment { key: key.to_owned(), ..wanted.clone() };
        for section in &sections {
            let Ok(lines) = EditableLines::new(text, "\n", dialect, section.as_deref()) else { continue };
            let file = SettingLines::new(&lines, &named);
            let found = lines.within.iter().find(|n| counts(**n) && file.differs(**n, value));
            rivals.line = rivals.line.or(found.map(|n| n + 1));
        }
    }
    let lines = text.split(|byte| *byte == b'\n').enumerate().filter(|(n, _)| counts(*n));
    rivals.files = lines.flat_map(|(_, line)| included(path, line.trim_ascii_end(), dialect)).collect();
    rivals
}

/// Whether a server reads the section, such as `mysqld` or `mariadb-10.11`.
fn is_server(section: &str) -> bool {
    let versioned = section.split_once('-').filter(|(_, version)| version.starts_with(|c: char| c.is_ascii_digit()));
    SERVER.contains(&versioned.map_or(section, |(name, _)| name))
}

/// The patterns of the files that a line includes.
fn included(path: &str, line: &[u8], dialect: FileDialect) -> Vec<String> {
    let directives: &[(&str, &str)] = match dialect {
        FileDialect::Ssh => &[("Include", "")],
        FileDialect::Postgresql => &[("include", ""), ("include_if_exists", ""), ("include_dir", "/*.conf")],
        FileDialect::Redis => &[("include", "")],
        _ => &[("!include", ""), ("!includedir", "/*.cnf")],
    };
    let named = |(key, ending): &(&str, &'static str)| Some((SettingLine::of(line, key, dialect)?.value, *ending));
    let Some((names, ending)) = directives.iter().find_map(named) else { return Vec::new() };
    let from = if dialect == FileDialect::Ssh && !path.contains("/.ssh/") { "/etc/ssh/sshd_config" } else { path };
    let names = shlex::split(&String::from_utf8_lossy(names)).unwrap_or_default();
    names.iter().map(|name| beside(from, name.trim_end_matches('/')) + ending).collect()
}
