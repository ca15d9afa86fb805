//! Tells the syntax that a new line or a bare value would break, in a file whose name does not tell it.

use std::sync::LazyLock;

use regex::bytes::Regex;
use serde_yaml::granit_parser::Parser;

use super::dialect::pattern;
use super::model::FileGrammar;

/// A line that only a shell has.
static SHELL: LazyLock<Regex> = LazyLock::new(|| {
    let commands =
        r"export \w+(?:=|\s*$)|\. +[/$\x22]|ulimit -|set -[aeux]+\s*$|alias \w+=|\[\[? .* \]\]? *(?:&&|\|\|)";
    pattern(&format!(
        r"\A#![^\n]*[/ ](?:ba|da|k|z)?sh\b|(?m-s:^[ \t]*(?:fi|esac)\s*$|^(?:{commands})|^[^#\n]*; *(?:then|do)\s*$)"
    ))
});

/// A sign of XML that the blocks of Apache and Fluentd lack: a declaration, a comment, or an element in one line.
static MARKUP: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r#"<\?xml|<!--|<!DOCTYPE|<\w[^<>]*>[^<\n]*</|<[\w:.-]+(?:(?:\s+[\w:.-]+=(?:"[^"]*"|'[^']*'))+\s*)?/>"#)
});

/// The start of a document or a program, after its comments: a map, a list or PHP.
static OPENING: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r"\A(?:\s|(?:[#;%]|//|---)[^\n]*\n|/\*.*?\*/)*(?:\{[^{%#]|\[\s*\{|\[[ \t\r]*\n|- |<\?php)")
});

/// A key of YAML at the top, with a map below it.
static PARENT: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?m)^([\w-]+):[ \t]*(?:\{|(?:#[^\n]*)?\r?\n(?:\s|#[^\n]*\n)*[ \t][\w.-]+:\s)"));

/// A key of YAML at the top that has dots.
static DOTTED: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?m)^[\w-]+\.[\w.-]+:\s"));

/// The start of a list, a map or a tuple. `[::1]`, `[mail.example.org]` and `{SHA}` are none.
static COLLECTION: LazyLock<Regex> = LazyLock::new(|| {
    let item = r#"["']|[\w./:-]+\s*,"#;
    pattern(&format!(
        r"^(?:\[\s*(?:[\]\[{{]|\d+\s*\]|{item})|\(\s*(?:\)|{item})|\{{\s*(?:[}}\x22']|[\w.-]+\s*(?:=|:\s)))"
    ))
});

/// A value of HCL: a string, a list, a map, a number, a keyword, a reference or a call.
static HCL_VALUE: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r#"^(?:["\[{]|(?:-?\d+(?:\.\d+)?|true|false|null)$|(?:var|local|data|module|each)\.|\w+\()"#)
});

impl FileGrammar {
    pub fn of_path(path: &str) -> Option<Self> {
        match path.rsplit('.').next()? {
            "yaml" | "yml" => Some(Self::Yaml),
            "toml" => Some(Self::Toml),
            _ => None,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Yaml => "YAML",
            Self::Toml => "TOML",
        }
    }

    /// Whether a text parses. YAML may repeat a key, since many programs take the last one.
    pub fn accepts(self, text: &[u8]) -> bool {
        let text = String::from_utf8_lossy(text);
        match self {
            Self::Yaml => Parser::new_from_str(&text).all(|event| event.is_ok()),
            Self::Toml => text.parse::<toml_edit::DocumentMut>().is_ok(),
        }
    }
}

pub fn is_shell(text: &[u8]) -> bool {
    SHELL.is_match(text)
}

/// Whether a text is a map or a list of JSON.
pub fn is_json(text: &[u8]) -> bool {
    matches!(text.trim_ascii_start().first(), Some(b'{' | b'['))
        && serde_json::from_str::<serde::de::IgnoredAny>(&String::from_utf8_lossy(text)).is_ok()
}

pub fn is_xml(text: &[u8]) -> bool {
    let text = text.trim_ascii();
    text.starts_with(b"<") && !text.starts_with(b"<?php") && text.ends_with(b">") && MARKUP.is_match(text)
}

/// Whether a text is a document or a program, and no list of settings.
pub fn is_document(text: &[u8]) -> bool {
    OPENING.is_match(text) || is_json(text) || is_xml(text)
}

/// Whether a key with dots leads into a map of YAML that the text has.
pub fn has_parent(text: &[u8], key: &str) -> bool {
    key.split_once('.').is_some_and(|(first, _)| PARENT.captures_iter(text).any(|found| &found[1] == first.as_bytes()))
}

/// Whether a text has maps of YAML, and no keys with dots in their place.
pub fn only_nests(text: &[u8]) -> bool {
    PARENT.is_match(text) && !DOTTED.is_match(text)
}

/// Whether the value after a separator is a list, a map or an array of a shell.
pub fn is_collection(separator: &[u8], value: &[u8]) -> bool {
    let is_flow =
        separator.contains(&b':') && value.starts_with(b"[") && value.ends_with(b"]") && !value.contains(&b':');
    is_flow || separator == b"=" && value.starts_with(b"(") || COLLECTION.is_match(value)
}

pub fn is_hcl_value(value: &str) -> bool {
    HCL_VALUE.is_match(value.as_bytes())
}
