//! The formats of line-based files: how to tell them apart, and how each spells keys and values.

use std::sync::LazyLock;

use regex::bytes::Regex;

use super::model::{EditRefusal, FileDialect, NewText};
use super::syntax;
use refloat_base::words::last_segment;

/// Compiles a pattern that matches bytes of any encoding.
pub fn pattern(text: &str) -> Regex {
    Regex::new(&format!("(?s-u){text}")).expect("the patterns of `edit` are valid")
}

fn table<const N: usize>(rows: [(FileDialect, &str); N]) -> Vec<(FileDialect, Regex)> {
    rows.into_iter().map(|(dialect, text)| (dialect, pattern(text))).collect()
}

/// The paths of each format.
static PATHS: LazyLock<Vec<(FileDialect, Regex)>> = LazyLock::new(|| {
    let units = "service|socket|timer|mount|automount|swap|slice|target|network|netdev";
    table([
        (FileDialect::Ssh, r"/(sshd?_config(\.d/[^/]+\.conf)?|\.ssh/config)$"),
        (FileDialect::Postgresql, r"/(postgresql(\.\w+)?|recovery)\.conf$|/postgresql/.*conf\.d/[^/]+\.conf$"),
        (FileDialect::Mysql, r"/(\.?my|mariadb|mysqld?)\.cnf$|/(mysql/.*|my\.cnf\.d/[^/]+)\.cnf$"),
        (FileDialect::Php, r"/php[^/]*\.ini$|/php(\.d|/.*)/[^/]+\.ini$"),
        (FileDialect::Systemd, &format!(r"\.({units})(\.d/[^/]+\.conf)?$|^/etc/systemd/.*\.conf$")),
        (FileDialect::Properties, r"\.properties$"),
        (FileDialect::Shell, r"\.(sh|env|profile|bashrc)$|^/etc/(default|sysconfig)/[^/]+$"),
        (FileDialect::Hcl, r"\.(hcl|tf|tfvars|nomad)$"),
        (FileDialect::Redis, r"/(redis|valkey|sentinel)[^/]*\.conf$|^/etc/(redis|valkey)/.*\.conf$"),
        (FileDialect::Plain, r"\.(jsonl|ndjson)$"),
    ])
});

/// Lines that only one format has. A key that is commented out counts too.
static EVIDENCE: LazyLock<Vec<(FileDialect, Regex)>> = LazyLock::new(|| {
    let ssh =
        "(?:password|pubkey|kbdinteractive)authentication|permitrootlogin|usepam|x11forwarding|authorizedkeysfile";
    let postgresql = "listen_addresses|shared_buffers|wal_level|max_wal_senders|primary_conninfo|hot_standby";
    let redis =
        "appendonly|appendfsync|client-output-buffer-limit|dbfilename|maxmemory|maxmemory-policy|protected-mode";
    table([
        (FileDialect::Mysql, r"(?mi)^\[(mysql[a-z_]*|mariadbd?|galera|client-server)\]"),
        (FileDialect::Systemd, r"(?m)^\[(Unit|Service|Install)\]"),
        (FileDialect::Php, r"(?m)^\[PHP\]"),
        (
            FileDialect::Ssh,
            &format!(r"(?m)^(?i:#?({ssh}) +[a-z./%]|match +(user|group|host|address|all)\b)|^Host +[^=:\s]"),
        ),
        (FileDialect::Postgresql, &format!(r"(?mi)^#?({postgresql}) *=")),
        (FileDialect::Redis, &format!(r"(?m)^({redis}) +[^=:\s]")),
    ])
});

/// A value that needs no quotes in `postgresql.conf`: a name, or a number with a unit.
static PG_WORD: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:-?\d+(?:\.\d+|[A-Za-z]*)|[A-Za-z_]\w*)$"));

/// A value that needs no quotes in any format.
static SCALAR: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:-?\d+(?:\.\d+)?|(?i:true|false|yes|no|on|off))$"));

/// A specifier that systemd replaces in a value, such as `%i`.
static SPECIFIER: LazyLock<Regex> = LazyLock::new(|| pattern(r"%[\w%]"));

/// The keys of OpenSSH that take one path.
const SSH_PATHS: &str = "authorizedprincipalsfile banner certificatefile chrootdirectory controlpath hostcertificate \
    hostkey identityagent identityfile pidfile revokedkeys trustedusercakeys xauthlocation";

/// The keys of OpenSSH that take several words.
const SSH_LISTS: &str = "acceptenv allowgroups allowusers authenticationmethods authorizedkeysfile canonicaldomains \
    canonicalizepermittedcnames channeltimeout denygroups denyusers globalknownhostsfile include ipqos listenaddress \
    localforward logverbose permitlisten permitopen permitremoteopen persourcepenalties rekeylimit remoteforward \
    sendenv setenv subsystem userknownhostsfile versionaddendum";

/// The keys of Redis that have a line for each class or name, which is the first word of the value.
const REDIS_CLASSES: [&str; 4] = ["client-output-buffer-limit", "rename-command", "sentinel", "user"];

/// The place of a new value.
pub struct ValueSlot<'a> {
    pub key: &'a str,
    pub separator: &'a [u8],
    /// The quote around the old value.
    pub quote: Option<char>,
    /// Whether the file has sections.
    pub is_ini: bool,
    /// Whether all strings of the file have quotes, so that its format may need them.
    pub quotes_strings: bool,
}

pub fn is_scalar(value: &[u8]) -> bool {
    SCALAR.is_match(value)
}

impl FileDialect {
    pub fn of_path(path: &str) -> Self {
        let found = PATHS.iter().find(|(_, paths)| paths.is_match(path.as_bytes()));
        found.map_or(Self::Unknown, |(dialect, _)| *dialect)
    }

    /// Tells an unknown format by the lines of its file.
    pub fn or_of_text(self, text: &[u8]) -> Self {
        let found = EVIDENCE.iter().find(|(_, lines)| self == Self::Unknown && lines.is_match(text));
        found.map_or(self, |(dialect, _)| *dialect)
    }

    /// Whether its lines are read as those of an unknown format.
    pub fn is_generic(self) -> bool {
        matches!(self, Self::Unknown | Self::Hcl | Self::Redis)
    }

    /// Whether the first word of a value says which line of the key is meant, as in `timeout client 30s` of `HAProxy`.
    pub fn has_classes(self, key: &str) -> bool {
        self == Self::Redis && REDIS_CLASSES.contains(&key) || self == Self::Unknown && key == "timeout"
    }

    /// Whether two bytes of a key or a section are the same to the file's program.
    pub fn equates(self, a: u8, b: u8) -> bool {
        match self {
            Self::Mysql => a.eq_ignore_ascii_case(&b) || matches!([a, b], [b'-' | b'_', b'-' | b'_']),
            Self::Ssh | Self::Postgresql => a.eq_ignore_ascii_case(&b),
            _ => a == b,
        }
    }

    /// The signs that begin a comment after a value.
    pub fn comments(self) -> &'static [u8] {
        match self {
            Self::Unknown | Self::Hcl | Self::Redis => b"#;",
            Self::Shell | Self::Ssh | Self::Postgresql | Self::Mysql => b"#",
            Self::Php => b";",
            Self::Plain | Self::Properties | Self::Systemd => b"",
        }
    }

    /// Whether quotes are syntax. Where they are not, neither are comments after a value.
    pub fn has_quotes(self) -> bool {
        !self.comments().is_empty()
    }

    pub fn has_sections(self) -> bool {
        !matches!(self, Self::Shell | Self::Postgresql | Self::Properties)
    }

    /// The separator of a new line; `None` to follow the other lines.
    pub fn separator(self) -> Option<&'static [u8]> {
        match self {
            Self::Ssh => Some(b" "),
            Self::Shell | Self::Systemd => Some(b"="),
            Self::Postgresql | Self::Mysql | Self::Php => Some(b" = "),
            Self::Unknown | Self::Hcl | Self::Redis | Self::Plain | Self::Properties => None,
        }
    }

    /// Writes a value so that the file's program reads it as it is.
    pub fn spell(self, new: &NewText, slot: &ValueSlot<'_>) -> Result<String, EditRefusal> {
        let text = new.text.as_str();
        let quote = slot.quote;
        let is_word = |signs: &str| text.chars().all(|c| c.is_alphanumeric() || signs.contains(c));
        let is_clean = text.trim() == text && !text.ends_with('\\');
        let written = match self {
            Self::Shell => Some(for_a_shell(text, quote)),
            Self::Plain => is_clean.then(|| text.to_owned()),
            Self::Properties if new.inserts("\\") => is_clean.then(|| for_java(&text.replace('\\', "\\\\"))),
            Self::Properties => is_clean.then(|| for_java(text)),
            Self::Systemd => {
                let has_words = ["Exec", "Environment"].iter().any(|start| slot.key.starts_with(start));
                let expands = new.inserts("%") && SPECIFIER.is_match(text.as_bytes());
                let assigns = || shlex::split(text).is_some_and(|words| words.iter().all(|word| word.contains('=')));
                let splits = has_words && new.inserts("\"'\\$;") || slot.key == "Environment" && !assigns();
                (is_clean && !expands && !splits).then(|| text.to_owned())
            }
            Self::Hcl if quote.is_none() && !syntax::is_hcl_value(text) => return Err(EditRefusal::BareString),
            _ if is_quoted(text) && !is_quoted(&new.own) && !new.is_secret => return Err(EditRefusal::Quoted),
            _ if is_quoted(&new.own) => (!new.inserts("\"'\\$`")).then(|| text.to_owned()),
            Self::Postgresql if quote.is_none() && PG_WORD.is_match(text.as_bytes()) => Some(text.to_owned()),
            Self::Postgresql => Some(format!("'{}'", text.replace('\\', "\\\\").replace('\'', "''"))),
            Self::Mysql => Some(match quote {
                None if is_word("_-.,:/@%+=*") => text.to_owned(),
                Some('\'') if !text.contains(['\'', '\\']) => format!("'{text}'"),
                _ => format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"")),
            }),
            Self::Php if new.own != text && ["none", "null"].contains(&text.to_ascii_lowercase().as_str()) => {
                Some(format!("\"{text}\""))
            }
            // `E_ALL & ~E_NOTICE` is an expression
            Self::Php if quote.is_none() && is_clean && is_word("_-.,:/@%+* &|~^") && !new.inserts("&|~^") => {
                Some(text.to_owned())
            }
            Self::Php if quote != Some('\'') && !text.contains(['"', '\\', '$']) => Some(format!("\"{text}\"")),
            Self::Php => (!text.is_empty() && !text.contains('\'')).then(|| format!("'{text}'")),
            Self::Ssh => for_ssh(new, slot),
            Self::Unknown | Self::Hcl | Self::Redis => return for_any(new, slot).ok_or(EditRefusal::UnknownFormat),
        };
        written.ok_or(EditRefusal::Unquotable)
    }
}

/// The path that `name` means in the file at `path`.
pub fn beside(path: &str, name: &str) -> String {
    if name.starts_with('/') { name.to_owned() } else { format!("{}{name}", path.trim_end_matches(last_segment(path))) }
}

fn is_quoted(text: &str) -> bool {
    text.len() > 1 && ['"', '\''].into_iter().any(|quote| text.starts_with(quote) && text.ends_with(quote))
}

/// Escapes what is not ASCII, since Java reads properties as Latin-1 or as UTF-8.
fn for_java(value: &str) -> String {
    let unit = |unit: u16| match u8::try_from(unit) {
        Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    value.encode_utf16().map(unit).collect()
}

/// Quotes the value of `NAME=value` so that a shell and systemd read it alike.
fn for_a_shell(value: &str, quote: Option<char>) -> String {
    const ACTIVE: [char; 4] = ['"', '\\', '$', '`'];
    let is_word = value.chars().all(|c| c.is_alphanumeric() || "_-.,:/@%+=".contains(c));
    match quote {
        None if is_word => value.to_owned(),
        Some('\'') if !value.contains('\'') => format!("'{value}'"),
        _ => {
            let escaped = value.chars().flat_map(|c| ACTIVE.contains(&c).then_some('\\').into_iter().chain([c]));
            format!("\"{}\"", escaped.collect::<String>())
        }
    }
}

/// A command is the rest of its line, and a path is one word. So is an inserted value, unless the key takes a list.
fn for_ssh(new: &NewText, ValueSlot { key, quote, .. }: &ValueSlot<'_>) -> Option<String> {
    let text = new.text.as_str();
    let key = key.to_ascii_lowercase();
    if text.is_empty() || text.trim() != text || text.starts_with(['=', '#']) {
        return None;
    }
    if key.ends_with("command") {
        return Some(text.to_owned());
    }
    let is_among = |keys: &str| keys.split(' ').any(|one| one == key);
    let is_one =
        is_among(SSH_PATHS) || quote.is_some() && !text.contains(' ') || new.inserts(" \t") && !is_among(SSH_LISTS);
    if is_one && (quote.is_some() || text.contains([' ', '\t', '#', '\''])) {
        return (!text.contains(['"', '\\'])).then(|| format!("\"{text}\""));
    }
    let has_comment = text.split_whitespace().any(|word| word.starts_with('#'));
    let is_syntax = has_comment || new.inserts("\"'\\") || is_one && text.contains(['"', '\\']);
    (!is_syntax).then(|| text.to_owned())
}

/// Writes only what shells, INI files and lists of directives read alike. A sign in the runbook's own text is its author's choice.
fn for_any(new: &NewText, slot: &ValueSlot<'_>) -> Option<String> {
    let text = new.text.as_str();
    let may_be_shell = slot.separator == b"=" && !slot.is_ini;
    let expands = new.inserts("$`") || may_be_shell && text.contains(['$', '`']);
    if new.inserts("\\") || text.ends_with('\\') || expands && slot.quote != Some('\'') {
        return None;
    }
    if let Some(quote) = slot.quote {
        return (!text.contains(quote)).then(|| format!("{quote}{text}{quote}"));
    }
    let is_directive = slot.separator.trim_ascii().is_empty();
    let is_password = new.is_secret || ["pass", "password"].iter().any(|end| slot.key.ends_with(end));
    let splits = text.contains([' ', '\t']) && (may_be_shell || is_directive && is_password);
    let is_syntax =
        text.trim() != text || text.contains(['#', ';']) || text.starts_with(['"', '\'']) || new.inserts("\"'");
    let is_special = slot.is_ini && new.inserts("%") || may_be_shell && new.inserts("&|<>()~");
    let needs_quotes =
        slot.quotes_strings && !is_directive && !is_scalar(text.as_bytes()) && !new.own.starts_with(['[', '{']);
    (!splits && !is_syntax && !is_special && !needs_quotes).then(|| text.to_owned())
}
