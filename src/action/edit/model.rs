//! The changes that an edit can make, and the reasons to refuse one.

use serde_json::Value as Json;

/// One rendered change of a file. Without a `line` or `value`, it deletes the match.
#[derive(Debug)]
pub enum EditChange {
    /// A whole line, found by a pattern or else by its text.
    Line {
        dialect: FileDialect,
        grammar: Option<FileGrammar>,
        section: Option<String>,
        line: Option<String>,
        find: regex::Regex,
    },
    Setting(SettingAssignment),
    /// A key of a JSON or YAML document.
    Entry {
        syntax: ValueSyntax,
        key: KeyPath,
        value: Option<NewValue>,
    },
    Toml {
        section: Option<String>,
        key: KeyPath,
        value: Option<NewValue>,
    },
}

/// A line such as `key = value`.
#[derive(Clone, Debug)]
pub struct SettingAssignment {
    pub dialect: FileDialect,
    pub section: Option<String>,
    pub key: String,
    pub value: Option<NewText>,
}

/// The format of a line-based file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileDialect {
    /// Any of the others, or one that refloat has never met. Only what all of them read alike is written.
    Unknown,
    /// The value is the rest of the line.
    Plain,
    /// Like `Plain`, with escapes.
    Properties,
    Shell,
    Ssh,
    Systemd,
    Postgresql,
    Mysql,
    Php,
    /// Like `Unknown`, and strings need quotes.
    Hcl,
    /// Like `Unknown`, with includes, and keys that have a line for each class or name.
    Redis,
}

/// A value for a line.
#[derive(Clone, Debug)]
pub struct NewText {
    pub text: String,
    /// The runbook's own part of it, without what is inserted.
    pub own: String,
    pub is_secret: bool,
}

impl NewText {
    /// Whether an inserted value has brought one of these signs, which must then stay text.
    pub fn inserts(&self, signs: &str) -> bool {
        signs.chars().any(|sign| self.text.matches(sign).count() > self.own.matches(sign).count())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueSyntax {
    Json,
    Yaml,
}

/// The language that a file has by its name. JSON is told by its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileGrammar {
    Yaml,
    Toml,
}

/// The keys from the top of a document down.
#[derive(Debug)]
pub struct KeyPath {
    pub parts: Vec<String>,
    /// Whether the path was written with dots, so that adjacent parts may form one key that contains dots.
    pub dotted: bool,
}

impl KeyPath {
    /// Whether a part ends like `a[0]`.
    pub fn has_index(&self) -> bool {
        let index = |part: &String| Some(part.strip_suffix(']')?.rsplit_once('[')?.1.parse::<usize>().is_ok());
        self.parts.iter().any(|part| index(part) == Some(true))
    }
}

#[derive(Clone, Debug)]
pub struct NewValue {
    pub json: Json,
    /// A number as the author wrote it: `1.10` is not `1.1`.
    pub written: Option<String>,
    /// Whether it comes from `{{…}}`, so that its author may not have chosen its type.
    pub is_computed: bool,
}

impl NewValue {
    pub fn text(&self) -> String {
        let text = self.written.as_deref().or(self.json.as_str());
        text.map_or_else(|| self.json.to_string(), str::to_owned)
    }
}

const FORMATS: &str = "add `format`: shell, ssh, systemd, postgresql, mysql, php, properties, toml, or plain to write the \
    value as it is";

/// The reason for refusing an edit. The message follows the file's path.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum EditRefusal {
    #[error("it is not a text file")]
    Binary,
    #[error("{} lines match ({}); narrow the edit to one, with `section` or `matches`", .0.len(), numbers(.0))]
    Several(Vec<usize>),
    #[error("the value in line {0} continues on the next line; write the file with `file`")]
    Continued(usize),
    #[error("its program would not read the new value as it is; write the whole `line`")]
    Unquotable,
    #[error("the value has quotes around it; pass it without them, since `edit` adds those that the file needs")]
    Quoted,
    #[error("its format is unknown, and formats read this value in different ways; {FORMATS}")]
    UnknownFormat,
    #[error(
        "line {0} spells the key in another way; write `key` as that line does, or if its format is unknown, {FORMATS}"
    )]
    Spelling(usize),
    #[error("line {0} sets several keys; use `line` and `matches`, or if it does not, add `format: plain`")]
    Shared(usize),
    #[error("it has several sections; add `section`")]
    WhichSection,
    #[error("it ends with a block, which a new key might belong in; use `line`, or add `format: plain`")]
    InBlock,
    #[error("its lines set keys in different ways, so a new one has no model; write the `line`, or {FORMATS}")]
    Mixed,
    #[error("it is no list of settings; for JSON or YAML add `format`, else use `line` and `matches`")]
    Document,
    #[error("it has nested keys; write the `line`, with `matches`, or if it is YAML, add `format: yaml`")]
    Nested,
    #[error("it is JSON, and would no longer be; use `key` and `value`, with `format: json`")]
    BreaksJson,
    #[error("it is {0}, and would no longer be; use `key` and `value`, or name the old line with `matches`")]
    Breaks(&'static str),
    #[error("it is XML, and a new line would follow its last element; replace a line with `matches`, or use `file`")]
    AfterXml,
    #[error("the old value is a list or a map, and the new one is not; write the whole `line`, with `matches`")]
    Collection,
    #[error("a string of HCL needs quotes; write `value: '\"TEXT\"'`")]
    BareString,
    #[error("`{key}` has a line for each name or class; write `key: {key} {word}`, and the rest as `value`")]
    Class { key: String, word: String },
    #[error("it ends with `{0}`, which a new line would join; use `key` and `value`, or add `section: {0}`")]
    InMatch(String),
    #[error("a shell would not reach a new line at its end; use `line` and `matches`")]
    Unreached,
    #[error("its format has no sections; remove `section`")]
    NoSections,
    #[error("the sections of OpenSSH are its blocks; write for example `section: Match User backup`")]
    NoBlock,
    #[error("line {line} of {path} sets `{key}` too, and counts more; edit that line")]
    Overruled { key: String, path: String, line: usize },
    #[error("it has no key `{0}`; write a position with a dot, as in `a.0`, or a new key in a list: `key: [ 'a[0]' ]`")]
    Index(String),
    #[error("it cannot be read as {syntax}: {why}")]
    Invalid { syntax: &'static str, why: String },
    #[error("`{key}` is {kind}, so it has no `{wanted}`")]
    NoSuchPlace { key: String, kind: String, wanted: String },
    #[error("`{0}` is defined more than once")]
    Duplicate(String),
    #[error("`{0}` is an item of a list, and a second run would delete the next one; set the whole list")]
    Item(String),
    #[error("`{0}` cannot be changed alone, as when an anchor shares it; use `line` and `matches`")]
    Entangled(String),
}

fn numbers(lines: &[usize]) -> String {
    const MOST: usize = 10;
    let some: Vec<String> = lines.iter().take(MOST).map(ToString::to_string).collect();
    some.join(", ") + if lines.len() > MOST { ", …" } else { "" }
}
