//! `edit`: changes one line or one key of a file, and no other byte. The controller reads the file and computes the new
//! content in [`bytes::edit`]. It is then written like a `file`, but only if the file has not changed since the read.

use std::borrow::Cow;

use schemars::{JsonSchema, json_schema};
use serde::Deserialize;

use crate::action::words::{absolute, clip, invalid};
use crate::base::BoxFuture;
use crate::base::diag::Diagnostics;
use crate::base::digest::Digest;
use crate::base::ids::UnitKey;
use crate::base::sync::Mutex;
use crate::template::{AnyText, Data, EvalError, Plain, Regex, Text, Value};
use crate::text::{self, Node, OneOrMany, Sp, Tree, schema};
use crate::transport::{HostReader, HostWriter, MAX_STDIN};

use super::check::{Makes, Missing, Prediction};
use super::file::{Staged, Target};
use super::leaf::{Decode, Entry};
use super::{Action, ActionError, Applied, Cx, Description, Effect, Holes, Logs, Ready, written};
use model::{Change, KeyPath, NewValue, Syntax};

mod bytes;
mod document;
mod lines;
mod model;
#[cfg(test)]
mod tests;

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
    /// The key to set; in JSON and YAML with dots, or as a list of keys.
    #[schemars(with = "Option<OneOrMany<String>>")]
    key: Option<Tree>,
    /// The value of `key`.
    #[schemars(with = "Option<serde_json::Value>")]
    value: Option<Tree>,
    /// The `[section]` of an INI file.
    section: Option<Text<Plain>>,
    /// The format of the file, for `key`; by default, its extension decides.
    format: Option<Format>,
    /// `absent` deletes the line or key.
    #[serde(default)]
    state: State,
    /// Whether to keep a backup beside it.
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
    /// Lines such as `key = value`, `KEY=value` and `key value`.
    Lines,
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
pub struct Edit {
    path: Text<Plain>,
    what: What,
    section: Option<Text<Plain>>,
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
        value: Option<Data>,
        number: Option<String>,
        format: Option<Format>,
    },
}

pub(super) const ENTRY: Entry = Entry {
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
    let Fields { path, line, matches, key, value, section, format, state, backup, follow } = text::decode(tree, diags)?;
    absolute([&path], diags);
    // null is a value too
    let (value, absent) = (value.as_ref().or(tree.get("value")), state == State::Absent);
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
        let number = value.filter(|value| matches!(value.value, Node::Literal(_))).and_then(|it| it.value.text());
        What::Key {
            listed: matches!(key.value, Node::List(_)),
            key: text::decode::<OneOrMany<Text<Plain>>>(&key, diags)?.0,
            number: number.map(str::to_owned),
            value: value.map(Data::from_tree),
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
        What::Line { line, matches, absent }
    };
    Some(Box::new(Edit { path, what, section, backup, follow }))
}

/// The syntax of a document; `None` for a line-based file.
fn syntax(format: Option<Format>, path: &str) -> Option<Syntax> {
    match (format, path.rsplit('.').next()) {
        (Some(Format::Json), _) | (None, Some("json")) => Some(Syntax::Json),
        (Some(Format::Yaml), _) | (None, Some("yaml" | "yml")) => Some(Syntax::Yaml),
        _ => None,
    }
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

impl Edit {
    /// Returns the change, its summary, and whether it contains a secret.
    fn change(&self, path: &str, cx: &Cx<'_>) -> Result<(Change, String, bool), EvalError> {
        let section = self.section.as_ref().map(|text| name("section", cx.render(text)?, &['[', ']'])).transpose()?;
        match &self.what {
            What::Line { line, matches, absent } => {
                let line = line.as_ref().map(|line| line.render(cx.scope)).transpose()?.map(|line| cx.held(line));
                let secret = line.as_ref().is_some_and(|line| line.secret);
                let line = line.map(|line| one_line("line", super::known(line)?)).transpose()?;
                let whole = line.as_deref().unwrap_or_default();
                let pattern = matches.as_ref().map(|pattern| cx.render(pattern)).transpose()?;
                let find = pattern.clone().unwrap_or_else(|| format!("^{}$", regex::escape(whole)));
                let find = regex::Regex::new(&find).map_err(|error| invalid(crate::template::regex_words(&error)))?;
                let shown = if secret { "with a secret".to_owned() } else { format!("`{}`", bytes::masked(whole)) };
                let words = match (absent, pattern) {
                    (false, _) => format!("set the line {shown}"),
                    (true, None) => format!("delete the line {shown}"),
                    (true, Some(pattern)) => format!("delete the line that matches `{pattern}`"),
                };
                Ok((Change::Line { section, line: line.filter(|_| !absent), find }, words, secret))
            }
            What::Key { key, listed, value, number, format } => {
                let parts = key.iter().map(|part| cx.render(part)).collect::<Result<Vec<_>, _>>()?;
                let key = name("key", parts.join("."), &[])?;
                let evaluate =
                    |data: &Data| if cx.holes == Holes::No { data.known(cx.scope) } else { data.value(cx.scope) };
                let value = value.as_ref().map(evaluate).transpose()?;
                let secret = value.as_ref().is_some_and(Value::holds_secret);
                let json = |value: Value| serde_json::from_str(&value.json_text()?).map_err(invalid);
                let value = value.map(json).transpose()?.map(|json| NewValue { json, written: number.clone() });
                let text = value.as_ref().map(|NewValue { json, written }| {
                    written.clone().or(json.as_str().map(str::to_owned)).unwrap_or_else(|| json.to_string())
                });
                let looks_secret = |line: String| bytes::masked(&line) != line;
                let words = match &text {
                    None => format!("delete {key}"),
                    Some(text) if secret || looks_secret(format!("{key}: {text}")) => format!("set {key} to a secret"),
                    Some(text) => format!("set {key} to `{text}`"),
                };
                let change = match (syntax(*format, path), value) {
                    (Some(_), _) if section.is_some() => return Err(invalid(format!("`{path}` has no sections"))),
                    (Some(syntax), value) => {
                        let parts = if *listed { parts } else { key.split('.').map(str::to_owned).collect() };
                        Change::Entry { syntax, key: KeyPath { parts, dotted: !listed }, value }
                    }
                    (None, Some(NewValue { json, .. })) if json.is_null() || json.is_array() || json.is_object() => {
                        return Err(invalid(format!(
                            "the value of `{key}` must be a string, a number or a boolean; if `{path}` is JSON or \
                             YAML, add `format`"
                        )));
                    }
                    (None, _) => {
                        let value = text.map(|text| one_line("value", text)).transpose()?;
                        Change::Setting { section, key: name("key", key, &['='])?, value }
                    }
                };
                Ok((change, words, secret))
            }
        }
    }
}

impl Action for Edit {
    fn key(&self) -> &'static str {
        "edit"
    }

    fn undoes_itself(&self) -> bool {
        true
    }

    fn writes_files(&self) -> bool {
        true
    }

    fn effect(&self) -> Effect {
        Effect::Idempotent
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        std::iter::once(&self.path).chain(&self.section).for_each(|text| visit(text));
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

    fn describe(&self) -> Description {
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
                    (Some(Data::Text(text)), _) => format!("sets `{key}` to {}", written(text)),
                    (Some(_), _) => format!("sets `{key}`"),
                }
            }
        };
        let section = self.section.as_ref().map(|name| format!("the section {} of ", written(name)));
        let backup = if self.backup { ", a backup is kept beside it" } else { "" };
        Description::new(format!("in {}the file {}, {what}{backup}", section.unwrap_or_default(), written(&self.path)))
    }

    fn prepare(&self, cx: &Cx<'_>) -> Result<Box<dyn Ready>, EvalError> {
        let path = cx.path(&self.path)?;
        let (change, words, secret) = self.change(&path, cx)?;
        let (section, subject) = match &change {
            Change::Line { section, .. } => (section, "a line".to_owned()),
            Change::Setting { section, key, .. } => (section, key.clone()),
            Change::Entry { key, .. } => (&None, key.parts.join(".")),
        };
        let place = section.as_ref().map_or_else(|| path.clone(), |section| format!("{path} [{section}]"));
        let digest = Digest::of(match &change {
            Change::Line { line, find, .. } => serde_json::json!([line, find.as_str()]).to_string(),
            Change::Setting { value, .. } => serde_json::json!([value]).to_string(),
            Change::Entry { value, .. } => serde_json::json!([value.as_ref().map(|it| &it.json)]).to_string(),
        });
        let thing = if matches!(change, Change::Line { .. }) { &words } else { &subject };
        Ok(Box::new(Editing {
            summary: format!("{place}: {}", clip(&words)),
            makes: Makes::paths(&format!("{place}: {thing}"), [&*path]).through_links(self.follow),
            body: vec![place, subject, digest.to_string()],
            file: Target::existing(&path, self.backup, self.follow, cx),
            staged: Mutex::default(),
            path,
            change,
            secret,
        }))
    }
}

/// A rendered edit.
#[derive(Debug)]
struct Editing {
    path: String,
    change: Change,
    secret: bool,
    summary: String,
    makes: Makes,
    /// The inputs of the change, for its digest.
    body: Vec<String>,
    /// The file, without its content, which is unknown until it is read.
    file: Target,
    /// The file with the content that this process staged.
    staged: Mutex<Option<Target>>,
}

impl Editing {
    /// Reads the file. Returns the edited file and the diff, or the obstacle.
    async fn decide(&self, look: &dyn HostReader) -> Result<Result<(Target, String), Prediction>, ActionError> {
        let answer = self.file.read(look).await?;
        if answer.exit != 0 {
            return super::blocked(&answer).map(Err);
        }
        let refused = |why: String| Ok(Err(Prediction::Blocked(format!("{}: {why}", self.path), Missing::Other)));
        match bytes::edit(&answer.stdout, &self.change) {
            Err(why) => refused(why.to_string()),
            Ok(edited) if edited.bytes.len() > MAX_STDIN => refused(format!("it would exceed {} MiB", MAX_STDIN >> 20)),
            Ok(bytes::Edited { bytes, diff }) => {
                // the old value is a secret too, and the redactor does not know it
                let diff =
                    if self.secret && !diff.is_empty() { "contains a secret: not shown\n".to_owned() } else { diff };
                Ok(Ok((self.file.edited(&answer.stdout, bytes, &diff), diff)))
            }
        }
    }
}

impl Staged for Editing {
    fn target(&self) -> Cow<'_, Target> {
        self.staged.lock().clone().map_or(Cow::Borrowed(&self.file), Cow::Owned)
    }

    async fn stage_as(&self, part: &'static str, writer: &HostWriter<'_>) -> Result<(), ActionError> {
        match self.decide(writer.look()).await? {
            Ok((file, _)) => {
                file.stage_as(part, writer).await?;
                *self.staged.lock() = Some(file);
                Ok(())
            }
            Err(
                Prediction::Blocked(why, _)
                | Prediction::Holds(why)
                | Prediction::WouldChange(why)
                | Prediction::WouldRun(why),
            ) => Err(ActionError::failed(why)),
        }
    }
}

impl Ready for Editing {
    fn summary(&self) -> String {
        self.summary.clone()
    }

    fn sends(&self) -> Vec<String> {
        self.file.sends()
    }

    fn makes(&self) -> Makes {
        self.makes.clone()
    }

    fn body(&self) -> String {
        self.file.body_with(&self.body)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            Ok(match self.decide(look).await? {
                Err(blocked) => blocked,
                Ok((_, diff)) if diff.is_empty() => Prediction::Holds(self.summary()),
                Ok((file, diff)) => match file.check(look).await? {
                    blocked @ Prediction::Blocked(..) => blocked,
                    _ => Prediction::WouldChange(format!("{}\n{diff}", self.summary)),
                },
            })
        })
    }

    fn two_phase(&self) -> bool {
        true
    }

    fn stage<'a>(&'a self, writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(self.stage_as("stage", writer))
    }

    fn unstage<'a>(&'a self, writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        self.file.unstage(writer)
    }

    fn apply<'a>(&'a self, writer: &'a HostWriter<'a>, logs: Logs) -> BoxFuture<'a, Result<Applied, ActionError>> {
        Box::pin(async move {
            let done = super::file::commit(self, writer, logs).await?;
            let diff = done.stdout.strip_prefix(b"changed\n");
            let mut applied = Applied::new(diff.is_some(), Value::map([("path", Value::str(&*self.path))]));
            applied.printed.diff = diff.map(|diff| (self.path.clone(), diff.to_vec()));
            Ok(applied)
        })
    }

    fn undoes(&self) -> Option<String> {
        self.file.undoes()
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<Applied, ActionError>> {
        self.file.undo(writer, applied)
    }

    fn undo_by_hand(&self, _outputs: &serde_json::Value, kept: &str) -> Option<String> {
        Some(format!("if {kept}/was exists, restore {} from it", self.path))
    }
}
