//! `edit`: changes one line or one key of a file, and no other byte. The controller reads the file and computes the new
//! content in [`bytes::edit`]. It is then written like a `file`, but only if the file has not changed since the read.

use std::sync::LazyLock;

use schemars::{JsonSchema, json_schema};
use serde::Deserialize;

use crate::words::{absolute, clip, invalid};
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::sync::Mutex;
use refloat_template::{AnyText, DataTemplate, EvalError, Plain, Regex, Shell, Text, Value};
use refloat_text::{self as text, Node, OneOrMany, Sp, Tree, schema};

use super::check::HostEffects;
use super::file::Target;
use super::leaf::{ActionEntry, Decode};
use super::masking::masked;
use super::{Action, ActionContext, ActionDescription, PlaceholderPolicy, PreparedAction, RerunEffect, written};
use model::{EditChange, FileDialect, FileGrammar, KeyPath, NewText, NewValue, SettingAssignment, ValueSyntax};

mod bytes;
mod dialect;
mod document;
mod editing;
mod lines;
mod model;
mod overrides;
mod setting;
mod shell;
mod syntax;
#[cfg(test)]
mod tests;
mod toml;

/// One line or key to change in a file.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "edit", deny_unknown_fields)]
struct Fields {
    /// The absolute path of the file, which must exist.
    path: Text<Plain>,
    /// A line that the file must have; a missing one is appended.
    line: Option<Text<Plain>>,
    /// A regular expression for the line to replace or delete.
    matches: Option<Text<Regex>>,
    /// The key to set; in JSON, YAML and TOML with dots, or as a list of keys.
    #[schemars(with = "Option<OneOrMany<String>>")]
    key: Option<Tree>,
    /// The value of `key`.
    #[schemars(with = "Option<serde_json::Value>")]
    value: Option<Tree>,
    /// The `[section]` of an INI file, or a block of OpenSSH such as `Match User backup`.
    section: Option<Text<Plain>>,
    /// The format of the file, for `key`; by default, its name and its lines decide.
    format: Option<Format>,
    /// A command that must accept the new file before it is put in place; `%s` is its path.
    validate: Option<Text<Shell>>,
    /// Whether the diff of a private file shows values.
    #[serde(default)]
    show_values: bool,
    /// `absent` deletes the line or key.
    #[serde(default)]
    state: State,
    /// Whether to keep a backup in `~/.refloat-backups`.
    #[serde(default)]
    backup: bool,
    /// Whether to write through a symbolic link and into a folder that others can write.
    #[serde(default)]
    follow: bool,
}

/// The format of a file with keys.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "edit-format")]
enum Format {
    /// Lines such as `key = value`, in any of the formats below.
    Lines,
    /// Lines whose value is all that follows the separator: no quotes, escapes or comments.
    Plain,
    /// Variables of a shell, or an `EnvironmentFile` of systemd.
    Shell,
    /// `sshd_config` and `ssh_config`.
    Ssh,
    /// Units and settings of systemd.
    Systemd,
    /// `postgresql.conf`.
    Postgresql,
    /// Option files of MySQL and MariaDB.
    Mysql,
    /// `php.ini`.
    Php,
    /// Properties of Java.
    Properties,
    /// TOML.
    Toml,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "edit-state")]
enum State {
    #[default]
    Present,
    Absent,
}

#[derive(Debug)]
pub struct EditAction {
    path: Text<Plain>,
    what: What,
    section: Option<Text<Plain>>,
    validate: Option<Text<Shell>>,
    show_values: bool,
    backup: bool,
    follow: bool,
}

#[derive(Debug)]
enum What {
    Line {
        line: Option<Text<Plain>>,
        matches: Option<Text<Regex>>,
        absent: bool,
    },
    /// With `listed`, each element of `key` is one key, even if it has dots. `number` is the source text of a literal
    /// value.
    Key {
        key: Vec<Text<Plain>>,
        listed: bool,
        value: Option<DataTemplate>,
        number: Option<String>,
        format: Option<Format>,
    },
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "edit",
    about: "Changes one line or one key of a file, and leaves the rest as it is.",
    effect: "idempotent",
    example: "id: workers\nhosts: web\nsudo: true\nedit: { path: /etc/web.conf, key: workers, value: 8 }\n",
    schema: |g| {
        let one = ["line", "matches", "key"].map(|key| json_schema!({ "required": [key] }));
        let mut schema = schema::fields::<Fields>(g);
        schema.insert("anyOf".to_owned(), serde_json::json!(one));
        schema
    },
    decode: Decode::Action(decode),
    simulated: &[],
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let Fields { path, line, matches, key, value, section, format, validate, show_values, state, backup, follow } =
        text::decode(tree, diags)?;
    absolute([&path], diags);
    if let Some(Sp { span, .. }) = validate.as_ref().map(Text::source).filter(|command| !command.contains("%s")) {
        diags
            .error("wrong-value", *span, "`validate` does not read the new file")
            .help("write `%s` for its path, as in `sshd -t -f %s`");
    }
    // null is a value too
    let value = value.as_ref().or(tree.get("value"));
    let absent = state == State::Absent;
    let refuse = |keys: &[&str], why: &str| {
        for (key, span) in keys.iter().filter_map(|key| Some((key, text::key_span(tree, key)?))) {
            diags.error("not-together", span, format!("`{key}` {why}")).help("remove it");
        }
    };
    let missing = |message: &str, help: &str| {
        if !diags.has_errors_within(tree.span) {
            diags.error("missing-key", tree.span, message).help(help);
        }
    };
    let what = if let Some(key) = key {
        refuse(&["line", "matches"], "cannot be used with `key`");
        if absent {
            refuse(&["value"], "cannot be used with `state: absent`");
        } else if value.is_none() {
            missing("`key` needs a `value`", "add `value: …`, or `state: absent` to delete the key");
        }
        if syntax(format, path.source()).is_some() {
            refuse(&["section"], "is for INI files; in JSON and YAML, write `key: section.name`");
        }
        let number = value.filter(|value| matches!(value.value, Node::Literal(_))).and_then(|value| value.value.text());
        What::Key {
            listed: matches!(key.value, Node::List(_)),
            key: text::decode::<OneOrMany<Text<Plain>>>(&key, diags)?.0,
            number: number.map(str::to_owned),
            value: value.map(DataTemplate::from_tree),
            format,
        }
    } else {
        refuse(&["value", "format"], "needs `key`");
        match (&line, &matches, absent) {
            (None, None, _) => missing("nothing to edit", "add `line: TEXT`, or `key: NAME` and `value: …`"),
            (None, Some(_), false) => missing("`matches` needs a `line`", "add the new `line`, or `state: absent`"),
            (Some(_), Some(_), true) => refuse(&["line"], "has no effect beside `matches` and `state: absent`"),
            _ => {}
        }
        if let Some(Sp { span, .. }) = line.as_ref().map(Text::source).filter(|line| line.contains('\n')) {
            diags
                .error("wrong-value", *span, "`line` has a line break")
                .help("write one step for each line, without `|`");
        }
        if let Some((line, matches)) = line.as_ref().map(Text::source).zip(matches.as_ref().map(Text::source))
            && let Some(reference) = group_reference(line, matches)
        {
            diags
                .warning("group-in-line", line.span, format!("`{reference}` is written to the file as it is"))
                .help("`line` cannot read the groups of `matches`; write the whole line, or use `key` and `value`");
        }
        What::Line { line, matches, absent }
    };
    Some(Box::new(EditAction { path, what, section, validate, show_values, backup, follow }))
}

/// The first `\1` or `\g<name>` of a line, if the pattern has a group.
fn group_reference<'a>(line: &'a str, matches: &str) -> Option<&'a str> {
    static GROUP: LazyLock<regex::bytes::Regex> = LazyLock::new(|| dialect::pattern(r"(?:^|[^\\])\((?:\?P?<|[^?])"));
    static REFERENCE: LazyLock<regex::bytes::Regex> = LazyLock::new(|| dialect::pattern(r"\\(?:[1-9]|g<\w+>)"));
    if !GROUP.is_match(matches.as_bytes()) {
        return None;
    }
    REFERENCE.find(line.as_bytes()).map(|found| &line[found.range()])
}

/// The syntax of a document; `None` for a line-based file.
fn syntax(format: Option<Format>, path: &str) -> Option<ValueSyntax> {
    match (format, path.rsplit('.').next()) {
        (Some(Format::Json), _) | (None, Some("json")) => Some(ValueSyntax::Json),
        (Some(Format::Yaml), _) | (None, Some("yaml" | "yml")) => Some(ValueSyntax::Yaml),
        _ => None,
    }
}

fn dialect(format: Option<Format>, path: &str) -> FileDialect {
    match format {
        Some(Format::Plain) => FileDialect::Plain,
        Some(Format::Shell) => FileDialect::Shell,
        Some(Format::Ssh) => FileDialect::Ssh,
        Some(Format::Systemd) => FileDialect::Systemd,
        Some(Format::Postgresql) => FileDialect::Postgresql,
        Some(Format::Mysql) => FileDialect::Mysql,
        Some(Format::Php) => FileDialect::Php,
        Some(Format::Properties) => FileDialect::Properties,
        None | Some(Format::Lines | Format::Json | Format::Yaml | Format::Toml) => FileDialect::of_path(path),
    }
}

/// The text of a value without what is inserted into it; `None` if nothing is.
fn own_text(value: &DataTemplate) -> Option<String> {
    let DataTemplate::Text(text) = value else { return None };
    let mut own = text.source().value.clone();
    for range in text.insertions().into_iter().rev() {
        own.replace_range(range, "");
    }
    (!text.is_literal()).then_some(own)
}

/// Renders the command that checks the new file, whose path it gets as its argument.
fn checker(command: &Text<Shell>, cx: &ActionContext<'_>) -> Result<String, EvalError> {
    let text = cx.render(command)?;
    if text.matches("%s").count() > command.source().matches("%s").count() {
        return Err(invalid("a value in `validate` has `%s`, which stands for the new file"));
    }
    Ok(["'%s'", "\"%s\"", "%s"].iter().fold(text, |text, mark| text.replace(mark, "\"$1\"")))
}

/// Rejects line breaks and NUL.
fn one_line(what: &str, text: String) -> Result<String, EvalError> {
    if text.contains(['\n', '\r', '\0']) {
        Err(invalid(format!("the {what} has a line break or a NUL")))
    } else {
        Ok(text)
    }
}

/// Validates the name of a key or section.
fn name(what: &str, text: String, not: &[char]) -> Result<String, EvalError> {
    if text.trim().is_empty() || text.trim() != text || text.starts_with(['#', ';']) || text.contains(not) {
        return Err(invalid(format!("invalid {what} `{text}`")));
    }
    one_line(what, text)
}

impl EditAction {
    /// Returns the change, its summary, and whether it contains a secret.
    fn change(&self, path: &str, cx: &ActionContext<'_>) -> Result<(EditChange, String, bool), EvalError> {
        let section = self.section.as_ref().map(|text| name("section", cx.render(text)?, &['[', ']'])).transpose()?;
        match &self.what {
            What::Line { line, matches, absent } => {
                let line = line.as_ref().map(|line| line.render(cx.scope)).transpose()?.map(|line| cx.held(line));
                let secret = line.as_ref().is_some_and(|line| line.secret);
                let line = line.map(|line| one_line("line", super::known(line)?)).transpose()?;
                let whole = line.as_deref().unwrap_or_default();
                let pattern = matches.as_ref().map(|pattern| cx.pattern(pattern)).transpose()?;
                let find = pattern.clone().unwrap_or_else(|| format!("^{}$", regex::escape(whole)));
                let find = refloat_template::pattern(&find).map_err(|why| invalid(why.to_string()))?;
                let shown = if secret { "with a secret".to_owned() } else { format!("`{}`", masked(whole)) };
                let words = match (absent, pattern) {
                    (false, _) => format!("set the line {shown}"),
                    (true, None) => format!("delete the line {shown}"),
                    (true, Some(pattern)) => format!("delete the line that matches `{pattern}`"),
                };
                let dialect = FileDialect::of_path(path);
                let line = if *absent { None } else { line };
                Ok((
                    EditChange::Line { dialect, grammar: FileGrammar::of_path(path), section, line, find },
                    words,
                    secret,
                ))
            }
            What::Key { key, listed, value, number, format } => {
                let parts = key.iter().map(|part| cx.render(part)).collect::<Result<Vec<_>, _>>()?;
                let key = name("key", parts.join("."), &[])?;
                let evaluate = |data: &DataTemplate| {
                    if cx.holes == PlaceholderPolicy::No { data.known(cx.scope) } else { data.value(cx.scope) }
                };
                let own = value.as_ref().and_then(own_text);
                let value = value.as_ref().map(evaluate).transpose()?;
                let secret = value.as_ref().is_some_and(Value::holds_secret);
                let json = |value: Value| serde_json::from_str(&value.json_text()?).map_err(invalid);
                let written = number.clone().or_else(|| Some(value.as_ref()?.spelling()?.to_owned()));
                let new = |json| NewValue { json, written: written.clone(), is_computed: own.is_some() };
                let value = value.map(json).transpose()?.map(new);
                let text = value.as_ref().map(NewValue::text);
                let looks_secret = |line: String| masked(&line) != line;
                let words = match &text {
                    None => format!("delete {key}"),
                    Some(text) if secret || looks_secret(format!("{key}: {text}")) => format!("set {key} to a secret"),
                    Some(text) => format!("set {key} to `{text}`"),
                };
                let parts = if *listed { parts } else { key.split('.').map(str::to_owned).collect() };
                let keys = KeyPath { parts, dotted: !listed };
                let is_toml = format.map_or(path.rsplit('.').next() == Some("toml"), |format| format == Format::Toml);
                let change = match (syntax(*format, path), value) {
                    (Some(_), _) if section.is_some() => return Err(invalid(format!("`{path}` has no sections"))),
                    (Some(syntax), value) => EditChange::Entry { syntax, key: keys, value },
                    (None, value) if is_toml => EditChange::Toml { section, key: keys, value },
                    (None, Some(NewValue { json, .. })) if json.is_null() || json.is_array() || json.is_object() => {
                        return Err(invalid(format!(
                            "the value of `{key}` must be a string, a number or a boolean; if `{path}` is JSON, \
                             YAML or TOML, add `format`"
                        )));
                    }
                    (None, _) => {
                        let value = text.map(|text| one_line("value", text)).transpose()?;
                        let new = |text: String| NewText { own: own.unwrap_or(text.clone()), text, is_secret: secret };
                        let dialect = dialect(*format, path);
                        let key = name("key", key, &['='])?;
                        EditChange::Setting(SettingAssignment { dialect, section, key, value: value.map(new) })
                    }
                };
                Ok((change, words, secret))
            }
        }
    }
}

impl Action for EditAction {
    fn key(&self) -> &'static str {
        "edit"
    }

    fn undoes_itself(&self) -> bool {
        true
    }

    fn programs(&self) -> Vec<String> {
        self.validate.iter().flat_map(|command| super::StartedPrograms::of_text(command).certain).collect()
    }

    fn writes_files(&self) -> bool {
        true
    }

    fn effect(&self) -> RerunEffect {
        RerunEffect::Idempotent
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        std::iter::once(&self.path).chain(&self.section).for_each(|text| visit(text));
        self.validate.iter().for_each(|command| visit(command));
        match &self.what {
            What::Line { line, matches, .. } => {
                if let Some(line) = line {
                    visit(line);
                }
                if let Some(matches) = matches {
                    visit(matches);
                }
            }
            What::Key { key, value, .. } => {
                for text in key {
                    visit(text);
                }
                if let Some(value) = value {
                    value.texts(visit);
                }
            }
        }
    }

    fn describe(&self) -> ActionDescription {
        let what = match &self.what {
            What::Line { line, matches, absent } => {
                let line = line.as_ref().map(|line| written(line)).unwrap_or_default();
                match (matches.as_ref().map(|pattern| written(pattern)), absent) {
                    (None, false) => format!("adds the line {line} if it is missing"),
                    (None, true) => format!("deletes the line {line}"),
                    (Some(pattern), false) => format!("writes {line} in place of the line that matches {pattern}"),
                    (Some(pattern), true) => format!("deletes the line that matches {pattern}"),
                }
            }
            What::Key { key, value, number, .. } => {
                let key = key.iter().map(|part| part.source().as_str()).collect::<Vec<_>>().join(".");
                match (value, number) {
                    (None, _) => format!("deletes the key `{key}`"),
                    (_, Some(number)) => format!("sets `{key}` to `{number}`"),
                    (Some(DataTemplate::Text(text)), _) => format!("sets `{key}` to {}", written(text)),
                    (Some(_), _) => format!("sets `{key}`"),
                }
            }
        };
        let section = self.section.as_ref().map(|name| format!("the section {} of ", written(name)));
        let backup = if self.backup { ", a backup is kept" } else { "" };
        let checked = self.validate.as_ref().map(|command| format!(", if {} accepts it", written(command)));
        let what = what + &checked.unwrap_or_default();
        ActionDescription::new(format!(
            "in {}the file {}, {what}{backup}",
            section.unwrap_or_default(),
            written(&self.path)
        ))
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let path = cx.path(&self.path)?;
        let (change, words, secret) = self.change(&path, cx)?;
        let (section, subject) = match &change {
            EditChange::Line { section, .. } => (section, "a line".to_owned()),
            EditChange::Setting(SettingAssignment { section, key, .. }) => (section, key.clone()),
            EditChange::Toml { section, key, .. } => (section, key.parts.join(".")),
            EditChange::Entry { key, .. } => (&None, key.parts.join(".")),
        };
        let place = section.as_ref().map_or_else(|| path.clone(), |section| format!("{path} [{section}]"));
        let digest = Digest::of(match &change {
            EditChange::Line { line, find, .. } => serde_json::json!([line, find.as_str()]).to_string(),
            EditChange::Setting(wanted) => {
                serde_json::json!([wanted.value.as_ref().map(|value| &value.text)]).to_string()
            }
            EditChange::Toml { value, .. } => serde_json::json!([value.as_ref().map(NewValue::text)]).to_string(),
            EditChange::Entry { value, .. } => serde_json::json!([value.as_ref().map(|value| &value.json)]).to_string(),
        });
        let thing = if matches!(change, EditChange::Line { .. }) { &words } else { &subject };
        let checker = self.validate.as_ref().map(|command| checker(command, cx)).transpose()?;
        Ok(Box::new(editing::RenderedEdit {
            summary: format!("{place}: {}", clip(&words)),
            makes: HostEffects::paths(&format!("{place}: {thing}"), [&*path]).through_links(self.follow).needing(&path),
            body: [place, subject, digest.to_string()].into_iter().chain(checker.clone()).collect(),
            file: Target::existing(&path, self.backup, self.follow, checker, cx),
            show_values: self.show_values,
            deletes: matches!(self.what, What::Line { absent: true, .. } | What::Key { value: None, .. }),
            staged: Mutex::default(),
            path,
            change,
            secret,
        }))
    }
}
