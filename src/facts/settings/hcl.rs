//! A parser of HCL 1, and of the JSON that stands for it: keys may repeat, and a last comma is allowed.

use super::tree::Node;

/// The most levels of blocks, labels and lists.
const MAX_DEPTH: usize = 64;

/// The place where a text breaks the rules. It holds nothing of that text.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: expected {expected}")]
pub(super) struct Mistake {
    line: usize,
    expected: &'static str,
}

/// Parses JSON if the text begins with `{`, and else HCL, as Nomad and Vault do.
pub(super) fn parse(text: &str) -> Result<Node, Mistake> {
    let mut parser = Parser { text, rest: text, json: text.trim_start().starts_with('{') };
    let tree = if parser.json { parser.value(0)? } else { parser.entries(0)? };
    parser.skip()?;
    if parser.rest.is_empty() { Ok(tree) } else { Err(parser.expected("the end of the file")) }
}

struct Parser<'a> {
    text: &'a str,
    rest: &'a str,
    json: bool,
}

impl<'a> Parser<'a> {
    fn expected(&self, expected: &'static str) -> Mistake {
        let done = &self.text[..self.text.len() - self.rest.len()];
        Mistake { line: done.matches('\n').count() + 1, expected }
    }

    /// Skips spaces and comments.
    fn skip(&mut self) -> Result<(), Mistake> {
        loop {
            self.rest = self.rest.trim_start();
            if self.rest.starts_with('#') || self.rest.starts_with("//") {
                self.rest = self.rest.split_once('\n').map_or("", |(_, rest)| rest);
            } else if let Some(comment) = self.rest.strip_prefix("/*") {
                self.rest = comment.split_once("*/").ok_or_else(|| self.expected("`*/` to end this comment"))?.1;
            } else {
                return Ok(());
            }
        }
    }

    /// Takes `sign`, if it is next.
    fn take(&mut self, sign: char) -> Result<bool, Mistake> {
        self.skip()?;
        Ok(self.rest.strip_prefix(sign).map(|rest| self.rest = rest).is_some())
    }

    /// The name or number that is next.
    fn word(&self) -> &'a str {
        self.rest.split(|c: char| !c.is_alphanumeric() && !"_-+.".contains(c)).next().unwrap_or_default()
    }

    /// The entries up to a `}` or the end.
    fn entries(&mut self, depth: usize) -> Result<Node, Mistake> {
        let mut entries = Vec::new();
        self.skip()?;
        while !self.rest.is_empty() && !self.rest.starts_with('}') {
            let key = self.key("a key")?;
            let value = if self.take(if self.json { ':' } else { '=' })? {
                self.value(depth)?
            } else if self.json {
                return Err(self.expected("`:`"));
            } else {
                self.block(depth, "`=` or `{`")?
            };
            entries.push((key, value));
            if !self.take(',')? && self.json && !self.rest.starts_with('}') {
                return Err(self.expected("`,` or `}`"));
            }
            self.skip()?;
        }
        Ok(Node::Map(entries))
    }

    fn key(&mut self, expected: &'static str) -> Result<String, Mistake> {
        if self.rest.starts_with('"') {
            return self.string();
        }
        let word = self.word();
        if self.json || !word.starts_with(|c: char| c.is_alphabetic() || c == '_') {
            return Err(self.expected(expected));
        }
        self.rest = &self.rest[word.len()..];
        Ok(word.to_owned())
    }

    /// The labels and the body of a block.
    fn block(&mut self, depth: usize, expected: &'static str) -> Result<Node, Mistake> {
        self.skip()?;
        if self.rest.starts_with('{') || depth >= MAX_DEPTH {
            return self.value(depth);
        }
        let label = self.key(expected)?;
        Ok(Node::Map(vec![(label, self.block(depth + 1, "`{` after the labels of a block")?)]))
    }

    fn value(&mut self, depth: usize) -> Result<Node, Mistake> {
        if depth >= MAX_DEPTH {
            Err(self.expected("fewer levels of blocks and lists"))
        } else if self.take('{')? {
            let map = self.entries(depth + 1)?;
            if self.take('}')? { Ok(map) } else { Err(self.expected("`}`")) }
        } else if self.take('[')? {
            self.list(depth + 1)
        } else if self.rest.starts_with('"') {
            self.string().map(Node::Text)
        } else if self.rest.starts_with("<<") && !self.json {
            self.heredoc().map(Node::Text)
        } else {
            let word = self.word();
            let node = match word {
                "null" if self.json => Node::Null,
                "true" | "false" => Node::Text(word.to_owned()),
                _ => Node::Text(number(word).ok_or_else(|| self.expected("a value, with text in double quotes"))?),
            };
            self.rest = &self.rest[word.len()..];
            Ok(node)
        }
    }

    fn list(&mut self, depth: usize) -> Result<Node, Mistake> {
        let mut items = Vec::new();
        while !self.take(']')? {
            items.push(self.value(depth)?);
            if !self.take(',')? && !self.rest.starts_with(']') {
                return Err(self.expected("`,` or `]`"));
            }
        }
        Ok(Node::List(items))
    }

    fn string(&mut self) -> Result<String, Mistake> {
        let length = quoted_length(self.rest, self.json).ok_or_else(|| self.expected("`\"` to end this text"))?;
        let (quoted, rest) = self.rest.split_at(length);
        let text = if self.json { serde_json::from_str(quoted).ok() } else { unescape(&quoted[1..length - 1]) };
        let text = text.ok_or_else(|| self.expected("a text with valid escapes"))?;
        self.rest = rest;
        Ok(text)
    }

    /// The lines between `<<END` and `END`. With `<<-`, they lose the indent of that last line, if all have it.
    fn heredoc(&mut self) -> Result<String, Mistake> {
        let (head, body) = self.rest[2..].split_once('\n').unwrap_or_default();
        let marker = head.strip_prefix('-').unwrap_or(head).trim_end_matches('\r');
        if marker.is_empty() || !marker.chars().all(|c| c.is_alphanumeric() || c == '_') {
            return Err(self.expected("a name and a new line after `<<`"));
        }
        let mut length = 0;
        for line in body.split_inclusive('\n') {
            let indent = line.trim_end_matches(['\r', '\n']).strip_suffix(marker);
            if let Some(indent) = indent.filter(|indent| indent.trim().is_empty()) {
                self.rest = &body[length + line.len()..];
                let text = &body[..length];
                let bare: Option<String> = text.split_inclusive('\n').map(|line| line.strip_prefix(indent)).collect();
                return Ok(match bare {
                    Some(bare) if head.starts_with('-') => bare,
                    _ => text.to_owned(),
                });
            }
            length += line.len();
        }
        Err(self.expected("the line that ends this heredoc"))
    }
}

/// A number as text. A whole one becomes decimal, since HCL reads `0x10` as hex and `010` as octal.
fn number(word: &str) -> Option<String> {
    let (sign, digits) = word.strip_prefix('-').map_or(("", word), |digits| ("-", digits));
    if !digits.starts_with(|c: char| c.is_ascii_digit() || c == '.') {
        return None;
    }
    let whole = match digits.as_bytes() {
        [b'0', b'x' | b'X', ..] => u64::from_str_radix(&digits[2..], 16),
        [b'0', ..] => u64::from_str_radix(digits, 8),
        _ => digits.parse(),
    };
    whole.map(|whole| format!("{sign}{whole}")).ok().or_else(|| digits.parse::<f64>().ok().map(|_| word.to_owned()))
}

/// The bytes of the string with which `text` begins, with its quotes. In HCL, `${ }` may hold quotes and line breaks.
fn quoted_length(text: &str, json: bool) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut at = 1;
    let mut braces = 0_usize;
    loop {
        match bytes.get(at)? {
            b'"' if braces == 0 => return Some(at + 1),
            b'\n' if braces == 0 => return None,
            b'\\' => at += 1,
            b'{' if braces > 0 || (!json && bytes[at - 1] == b'$') => braces += 1,
            b'}' => braces = braces.saturating_sub(1),
            _ => {}
        }
        at += 1;
    }
}

/// Replaces Go's escapes, except in `${ }`.
fn unescape(text: &str) -> Option<String> {
    let mut bytes = Vec::new();
    let mut rest = text.as_bytes();
    let mut braces = 0_usize;
    while let [first, after @ ..] = rest {
        rest = after;
        match first {
            b'\\' if braces == 0 => {
                rest = rest.get(escape(rest, &mut bytes)?..)?;
                continue;
            }
            b'{' if braces > 0 || bytes.last() == Some(&b'$') => braces += 1,
            b'}' => braces = braces.saturating_sub(1),
            _ => {}
        }
        bytes.push(*first);
    }
    Some(String::from_utf8_lossy(&bytes).into_owned())
}

/// Adds the meaning of what follows a backslash to `bytes`, and returns its length.
fn escape(rest: &[u8], bytes: &mut Vec<u8>) -> Option<usize> {
    let code = |from, to, radix| u32::from_str_radix(std::str::from_utf8(rest.get(from..to)?).ok()?, radix).ok();
    let (byte, length) = match rest.first()? {
        b'0'..=b'7' => (u8::try_from(code(0, 3, 8)?).ok()?, 3),
        b'x' => (u8::try_from(code(1, 3, 16)?).ok()?, 3),
        letter @ (b'u' | b'U') => {
            let length = if *letter == b'u' { 5 } else { 9 };
            let sign = char::from_u32(code(1, length, 16)?).unwrap_or(char::REPLACEMENT_CHARACTER);
            bytes.extend(sign.encode_utf8(&mut [0; 4]).as_bytes());
            return Some(length);
        }
        letter => (b"\x07\x08\x0c\n\r\t\x0b\\\""[b"abfnrtv\\\"".iter().position(|one| one == letter)?], 1),
    };
    bytes.push(byte);
    Some(length)
}
