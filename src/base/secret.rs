//! Redacts secrets from text, JSON and bytes.
//!
//! Events and blobs are redacted when they are made ([`Redactor::redact`]); the journal accepts only [`Redacted`] text.
//! What people read also loses the values that are named like secrets. What a step reads again keeps those.

use std::collections::HashSet;
use std::fmt;
use std::io;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock, PoisonError, RwLock};

use secrecy::{ExposeSecret, SecretString};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::digest::Digest;
use super::named_secrets::{self, TextForm, is_secret_setting};
use super::process::ProgramError;
use super::spelling::{Finder, Spelling, forms_of, plain};
use super::url_passwords;

/// The replacement for a secret.
pub const MASK: &str = "[secret]";

/// Marks an earlier truncation, which may have cut a secret in two.
const CUT: char = '…';

/// The minimum length, in bytes, at which the prefix of a truncated secret is masked.
const PIECE: usize = 4;

/// The minimum length, in characters, at which a part of a secret is masked: "5432", "db" and "true" occur everywhere.
const PART: usize = 6;

/// An error in reading a secret or a password. It never contains the value.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    #[error("{0} is not set")]
    Unset(String),
    #[error("this user has no home")]
    NoHome,
    #[error("{path}: {error}")]
    File { path: PathBuf, error: io::Error },
    #[error(transparent)]
    Program(#[from] ProgramError),
    /// The value is not text, or the thread that read it has died.
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("it has no value in the inventory, or was not stored with the run")]
    Withheld,
    /// A "drill" or a "test" does not use the user's secrets.
    #[error("set it below `params:` in the {0}")]
    NotGiven(&'static str),
    #[error("it is empty")]
    Empty,
    #[error("it has more than one line")]
    ManyLines,
    #[error("it has a control character")]
    ControlCharacter,
    #[error("it is longer than {limit} bytes")]
    TooLong { limit: usize },
}

/// Text that has been through the redactor. The only text that the journal takes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Redacted(String);

impl Redacted {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// A text of our own source code, which cannot hold a secret.
    pub fn fixed(text: &'static str) -> Self {
        Self(text.to_owned())
    }
}

impl fmt::Display for Redacted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A redacted JSON value. Cheap to clone, since it may hold a program's output.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RedactedJson(Arc<serde_json::Value>);

impl RedactedJson {
    pub fn as_value(&self) -> &serde_json::Value {
        &self.0
    }

    /// Whether there is nothing in it: null, or an empty map.
    pub fn is_empty(&self) -> bool {
        self.0.is_null() || self.0.as_object().is_some_and(serde_json::Map::is_empty)
    }
}

/// Masks the secrets of a run in any encoding ([`super::spelling`]).
///
/// Parts of a secret with at least [`PART`] characters are masked too, such as the password in a URL or a piece that an
/// expression has split off. Parts that the plan has in clear text are not: masking host or service names would hide the history.
#[derive(Clone, Default)]
pub struct Redactor(Arc<RwLock<Known>>);

#[derive(Default)]
struct Known {
    /// Digests of the secrets and parts seen so far, since expressions are evaluated repeatedly.
    learned: HashSet<Digest>,
    parts: HashSet<Digest>,
    /// The encodings of the secrets.
    forms: Vec<SecretString>,
    /// Searches for all forms in one pass. Rebuilt lazily after a new secret.
    finder: Option<Arc<Finder>>,
    /// Public text: parts that occur in it are not masked.
    open: Vec<u8>,
}

impl Known {
    fn learn(&mut self, secret: &str) {
        if !secret.is_empty() && self.learned.insert(Digest::of(secret)) {
            self.forms.extend(forms_of(secret).into_iter().map(SecretString::from));
            self.finder = None;
        }
    }
}

impl fmt::Debug for Redactor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Redactor")
    }
}

impl Redactor {
    /// The redactor with all secrets of this process. For the log, whose lines may belong to any run.
    pub fn of_process() -> &'static Self {
        static ALL: LazyLock<Redactor> = LazyLock::new(Redactor::default);
        &ALL
    }

    /// Learns a secret. Secrets of fewer than four bytes are refused by the parameter check: they would mask ordinary
    /// words.
    pub fn learn(&self, secret: &SecretString) {
        for redactor in [self, Self::of_process()] {
            redactor.change(|known| known.learn(secret.expose_secret()));
        }
    }

    /// Learns a part of a secret, or a value derived from it. Do not call it on [`Self::of_process`], which it also locks.
    pub fn learn_part(&self, part: &str) {
        self.change(|known| {
            let is_new = part.chars().count() >= PART && known.parts.insert(Digest::of(part));
            if is_new && !contains(&known.open, part.as_bytes()) {
                known.learn(part);
                Self::of_process().learn(&part.into());
            }
        });
    }

    /// Learns the parts that a program may extract from a secret: JSON values, and the password of a URL.
    pub fn learn_parts_of(&self, secret: &SecretString) {
        for part in parts_of(secret.expose_secret()) {
            self.learn_part(&part);
        }
    }

    /// Sets the public text. Secrets that occur in it must be learned first.
    pub fn is_open(&self, text: &[u8]) {
        let open = self.without_known(text);
        self.change(|known| known.open = open);
    }

    fn change(&self, change: impl FnOnce(&mut Known)) {
        change(&mut self.0.write().unwrap_or_else(PoisonError::into_inner));
    }

    /// A text for people: as [`Self::redact_value`], and also without values such as that of `password=…`.
    pub fn redact(&self, text: impl Into<String>) -> Redacted {
        Redacted(without_named(self.redact_value(text).0, TextForm::Sentence))
    }

    /// A text that is used again, such as a param or an answer: without the secrets and the passwords of URLs.
    pub fn redact_value(&self, text: impl Into<String>) -> Redacted {
        let mut text = text.into();
        // back to front, so that earlier ranges stay valid
        for range in self.finder().map(|finder| finder.find(text.as_bytes())).unwrap_or_default().into_iter().rev() {
            text.replace_range(range, MASK);
        }
        for range in url_passwords::find(text.as_bytes(), MASK).into_iter().rev() {
            text.replace_range(range, MASK);
        }
        if text.contains(CUT) {
            let known = self.0.read().unwrap_or_else(PoisonError::into_inner);
            text = without_beginnings(&text, &known.forms);
        }
        Redacted(text)
    }

    /// JSON for people: as [`Self::redact_data`], and also without the values that are named like secrets.
    pub fn redact_json(&self, value: Json) -> RedactedJson {
        let mut value = self.redact_tree(value, "", &mut Vec::new());
        mask_named(&mut value);
        RedactedJson(Arc::new(value))
    }

    /// JSON that is used again. Masks secrets in all strings and keys, and numbers that are secrets.
    pub fn redact_data(&self, value: Json) -> RedactedJson {
        self.redact_json_and_say(value).0
    }

    /// Also returns the JSON pointers of the masked values. A string that already looked like the mask is not listed.
    pub fn redact_json_and_say(&self, value: Json) -> (RedactedJson, Vec<String>) {
        let mut hidden = Vec::new();
        let value = self.redact_tree(value, "", &mut hidden);
        (RedactedJson(Arc::new(value)), hidden)
    }

    fn redact_tree(&self, value: Json, place: &str, hidden: &mut Vec<String>) -> Json {
        let mut hide = |text: String| {
            let redacted = self.redact_value(text.as_str()).0;
            if redacted != text {
                hidden.push(place.to_owned());
            }
            redacted
        };
        match value {
            Json::String(text) => Json::String(hide(text)),
            Json::Number(number) if self.is_secret(&number) => Json::String(hide(number.to_string())),
            Json::Null | Json::Bool(_) | Json::Number(_) => value,
            Json::Array(items) => {
                let item = |(n, item)| self.redact_tree(item, &format!("{place}/{n}"), hidden);
                items.into_iter().enumerate().map(item).collect()
            }
            Json::Object(map) => {
                let entry = |(key, value): (String, Json)| {
                    let key = self.redact_value(key).0;
                    let place = format!("{place}/{}", key.replace('~', "~0").replace('/', "~1"));
                    let value = self.redact_tree(value, &place, hidden);
                    (key, value)
                };
                map.into_iter().map(entry).collect()
            }
        }
    }

    /// Short numbers are too common to count as secrets.
    fn is_secret(&self, number: &serde_json::Number) -> bool {
        let text = number.to_string();
        text.len() >= PART && self.redact_value(text).as_str() == MASK
    }

    /// The bytes without the secrets, for output that need not be text. A whole output is handed over at once, so that
    /// no secret lies across two pieces.
    pub fn redact_bytes(&self, bytes: &[u8]) -> Vec<u8> {
        let bytes = self.without_known(bytes);
        let bytes = masked(&bytes, url_passwords::find(&bytes, MASK));
        masked(&bytes, named_secrets::find(&bytes, TextForm::Lines))
    }

    /// The bytes without the secrets that it has learned, for what must work again later, such as a plan.
    pub fn without_known(&self, bytes: &[u8]) -> Vec<u8> {
        masked(bytes, self.finder().map(|finder| finder.find(bytes)).unwrap_or_default())
    }

    /// Whether a line contains a fragment of a secret. For lines that are read without their context.
    pub fn finds_piece_in(&self, line: &str) -> bool {
        let line = line.trim().trim_end_matches('=').as_bytes();
        let length = (line.len() / 2).clamp(PIECE, 2 * PART);
        let pieces: HashSet<&[u8]> = line.windows(length).collect();
        let known = self.0.read().unwrap_or_else(PoisonError::into_inner);
        known
            .forms
            .iter()
            .flat_map(|form| form.expose_secret().as_bytes().windows(length))
            .any(|piece| pieces.contains(piece))
    }

    /// Whether it knows no secret.
    pub fn is_empty(&self) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).forms.is_empty()
    }

    /// None: there are no secrets.
    fn finder(&self) -> Option<Arc<Finder>> {
        {
            let known = self.0.read().unwrap_or_else(PoisonError::into_inner);
            if known.forms.is_empty() || known.finder.is_some() {
                return known.finder.clone();
            }
        }
        let mut known = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let finder = Arc::new(Finder::new(known.forms.iter().map(ExposeSecret::expose_secret)));
        known.finder = Some(Arc::clone(&finder));
        Some(finder)
    }
}

/// The lines of a file or a program without the values that are named like secrets. For text that is about to be joined
/// into one line, after which nobody can tell where a value ends.
pub fn masked_lines(text: &str) -> String {
    without_named(text.to_owned(), TextForm::Lines)
}

fn without_named(mut text: String, form: TextForm) -> String {
    for range in named_secrets::find(text.as_bytes(), form).into_iter().rev() {
        text.replace_range(range, MASK);
    }
    text
}

fn mask_named(value: &mut Json) {
    match value {
        Json::Null | Json::Bool(_) | Json::Number(_) => {}
        Json::String(text) => *text = masked_lines(text),
        Json::Array(items) => items.iter_mut().for_each(mask_named),
        Json::Object(map) => {
            for (key, value) in map {
                if is_secret_setting(key) && value.as_str().is_some_and(|text| !text.is_empty()) {
                    *value = MASK.into();
                } else {
                    mask_named(value);
                }
            }
        }
    }
}

fn masked(bytes: &[u8], ranges: Vec<Range<usize>>) -> Vec<u8> {
    let mut out = Vec::with_capacity(bytes.len());
    let mut from = 0;
    for range in ranges {
        out.extend_from_slice(&bytes[from..range.start]);
        out.extend_from_slice(MASK.as_bytes());
        from = range.end;
    }
    out.extend_from_slice(&bytes[from..]);
    out
}

/// Masks prefixes of secrets that end at a truncation mark.
fn without_beginnings(text: &str, forms: &[SecretString]) -> String {
    let pieces: Vec<&str> = text.split(CUT).collect();
    let last = pieces.len() - 1;
    let masked = pieces.into_iter().enumerate().map(|(n, piece)| {
        let longest = if n < last { forms.iter().map(|form| overlap(piece, form.expose_secret())).max() } else { None };
        match longest {
            Some(bytes) if bytes >= PIECE => format!("{}{MASK}", &piece[..piece.len() - bytes]),
            _ => piece.to_owned(),
        }
    });
    masked.collect::<Vec<_>>().join(&CUT.to_string())
}

/// The length in bytes of the longest proper prefix of `secret` that `text` ends with.
fn overlap(text: &str, secret: &str) -> usize {
    let ends = secret.char_indices().map(|(at, _)| at).rev();
    ends.into_iter().find(|&at| text.ends_with(&secret[..at])).unwrap_or(0)
}

/// The values of a JSON secret, or the password of a URL.
fn parts_of(secret: &str) -> Vec<String> {
    fn leaves(value: &Json, parts: &mut Vec<String>) {
        match value {
            Json::Null | Json::Bool(_) => {}
            Json::Number(number) => parts.push(number.to_string()),
            Json::String(text) => parts.push(text.clone()),
            Json::Array(items) => items.iter().for_each(|item| leaves(item, parts)),
            Json::Object(map) => map.values().for_each(|value| leaves(value, parts)),
        }
    }
    let mut parts = Vec::new();
    if let Ok(value @ (Json::Array(_) | Json::Object(_))) = serde_json::from_str(secret) {
        leaves(&value, &mut parts);
    }
    // scheme://user:password@host, where the password may look like a port or a variable
    let login = secret.split_once("://").and_then(|(_, rest)| rest.split(['/', '?', '#']).next()?.rsplit_once('@'));
    let others = url_passwords::find(secret.as_bytes(), MASK).into_iter().map(|range| &secret[range]);
    for password in login.and_then(|(login, _)| Some(login.split_once(':')?.1)).into_iter().chain(others) {
        parts.extend([password.to_owned(), plain(password, Spelling::Percent)]);
    }
    parts
}

fn contains(text: &[u8], part: &[u8]) -> bool {
    text.windows(part.len()).any(|window| window == part)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn knows(secret: &str) -> Redactor {
        let redactor = Redactor::default();
        redactor.learn(&SecretString::from(secret));
        redactor
    }

    #[test]
    fn a_secret_is_masked_in_texts_and_in_bytes() {
        let redactor = knows("it's a \"pass\" word");
        for text in ["it's a \"pass\" word", "it%27s%20a%20%22pass%22%20word", "aXQncyBhICJwYXNzIiB3b3Jk"] {
            let text = format!("<{text}> {text}");
            let masked = format!("<{MASK}> {MASK}");
            assert_eq!(redactor.redact(text.as_str()).as_str(), masked);
            assert_eq!(redactor.redact_bytes(text.as_bytes()), masked.as_bytes());
        }
        assert_eq!(redactor.redact_bytes(b"\xff\0"), b"\xff\0");
    }

    #[test]
    fn passwords_of_urls_are_masked_unasked() {
        for (text, masked) in [
            (
                "at postgres://shop:h@z#el@db:5432/a and redis://:pw@b",
                "at postgres://shop:[secret]@db:5432/a and redis://:[secret]@b",
            ),
            ("jdbc:mysql://db/a?user=b&password=c1&d=e", "jdbc:mysql://db/a?user=b&password=[secret]&d=e"),
            (r"pg://me@corp:pw@h https:\/\/u:pw@h\/", r"pg://me@corp:[secret]@h https:\/\/u:[secret]@h\/"),
            ("cannot reach amqp://shop:haze…", "cannot reach amqp://shop:[secret]…"),
        ] {
            assert_eq!(Redactor::default().redact(text).as_str(), masked);
            assert_eq!(Redactor::default().redact_bytes(text.as_bytes()), masked.as_bytes());
            assert_eq!(Redactor::default().without_known(text.as_bytes()), text.as_bytes());
        }
        let open =
            "ssh://git@a:22 http://a:80?to=b@c docker://web:1@sha256:ab pg://a:$PW@b http://[::1]:80,a@b http://a:85…";
        assert_eq!(Redactor::default().redact(open).as_str(), open);
    }

    #[test]
    fn named_values_are_masked_only_for_people() {
        let redactor = Redactor::default();
        assert_eq!(redactor.redact("set password=Marten-12 now").as_str(), "set password=[secret] now");
        assert_eq!(redactor.redact_value("password=Marten-12").as_str(), "password=Marten-12");
        let value = serde_json::json!({ "token": "Marten-12", "said": ["api_key: a b"], "needs_token": true });
        let shown = serde_json::json!({ "token": MASK, "said": ["api_key: [secret]"], "needs_token": true });
        assert_eq!(redactor.redact_json(value.clone()).as_value(), &shown);
        assert_eq!(redactor.redact_data(value.clone()).as_value(), &value);
    }

    #[test]
    fn a_secret_that_was_cut_in_two_is_masked() {
        let redactor = knows("hunter2é's");
        for (text, masked) in [
            ("said: hunter2é…", "said: [secret]…"),
            ("said: hunt… and hunter2é'…", "said: [secret]… and [secret]…"),
            ("the hun… of hunter2", "the hun… of hunter2"),
            ("…", "…"),
        ] {
            assert_eq!(redactor.redact(text).as_str(), masked, "{text}");
        }
    }

    #[test]
    fn each_line_of_a_long_secret_is_masked() {
        let redactor = knows("-----BEGIN KEY-----\n  MIIEvQIBADANBg\nab\n");
        assert_eq!(redactor.redact("ab / MIIEvQIBADANBg / -----BEGIN KEY-----").as_str(), "ab / [secret] / [secret]");
    }

    #[test]
    fn what_programs_take_out_of_a_secret_is_masked_unless_it_is_short_or_open() {
        let json = r#"{"user":"consul","port":5432,"tls":true,"keys":["first-key",83729104],"db":"db"}"#;
        let url = "postgres://operator:p%40ss-word@db.example.org:5432/app";
        for (secret, text, masked) in [
            (json, "consul db 5432 true first-key 83729104", "consul db 5432 true [secret] [secret]"),
            (url, "operator db.example.org p@ss-word p%40ss-word", "operator db.example.org [secret] [secret]"),
        ] {
            let redactor = knows(secret);
            redactor.is_open(b"stop: consul");
            redactor.learn_parts_of(&SecretString::from(secret));
            assert_eq!(redactor.redact(text).as_str(), masked);
        }
    }

    #[test]
    fn what_was_hidden_is_told_and_a_text_that_looks_like_the_mask_was_not() {
        let redactor = knows("83729104");
        let value =
            serde_json::json!({ "a/b": ["[secret]", "pin 83729104"], "pin": 83_729_104, "port": 8372, "on": true });
        let (value, hidden) = redactor.redact_json_and_say(value);
        let masked = serde_json::json!({ "a/b": [MASK, "pin [secret]"], "pin": MASK, "port": 8372, "on": true });
        assert_eq!((value.as_value(), hidden), (&masked, vec!["/a~1b/1".to_owned(), "/pin".to_owned()]));
    }
}
