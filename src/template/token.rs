//! Tokenizes expressions, both in `{{ }}` and in expression fields.

use std::ops::Range;

use super::problem::TemplateProblem;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Token {
    pub kind: TokenKind,
    /// Bytes in the whole source.
    pub range: Range<usize>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum TokenKind {
    /// A path or a helper's name, as written.
    Name(String),
    Str(String),
    Int(i128),
    Float(f64),
    Open,
    Close,
    /// `|` around block parameters.
    Pipe,
    /// Any other sign: `==`, `,`, `[`.
    Operator(String),
    /// `.name` behind something that is no path, and the name behind `?.`.
    Field(String),
}

/// Whether Handlebars allows `c` in a name.
fn is_symbol(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '$' | ':') || c >= '\u{80}'
}

/// Splits `source[range]` into tokens of the prefix form. Invalid input is reported and skipped.
pub(super) fn tokenize(source: &str, range: Range<usize>, problems: &mut Vec<TemplateProblem>) -> Vec<Token> {
    let mut lexer = Lexer { source, at: range.start, end: range.end, problems };
    let mut tokens = Vec::new();
    while let Some(c) = lexer.peek() {
        let start = lexer.at;
        let kind = match c {
            c if c.is_whitespace() => {
                lexer.bump();
                continue;
            }
            '(' => lexer.single(TokenKind::Open),
            ')' => lexer.single(TokenKind::Close),
            '"' | '\'' => match lexer.string(c) {
                Some(text) => TokenKind::Str(text),
                None => continue,
            },
            '|' if !lexer.rest().starts_with("||") => lexer.single(TokenKind::Pipe),
            c if is_symbol(c) || matches!(c, '.' | '/' | '@' | '[') => lexer.name(),
            _ => lexer.operator(),
        };
        tokens.push(Token { kind, range: start..lexer.at });
    }
    tokens
}

/// The same for the form with operators. `-` and `/` are letters inside a name, and `:` is one outside of brackets.
pub(super) fn tokenize_infix(source: &str, range: Range<usize>, problems: &mut Vec<TemplateProblem>) -> Vec<Token> {
    let mut lexer = Lexer { source, at: range.start, end: range.end, problems };
    let mut tokens: Vec<Token> = Vec::new();
    let mut brackets = 0_usize;
    while let Some(c) = lexer.peek() {
        let start = lexer.at;
        let touched = tokens.last().filter(|last| last.range.end == start);
        let is_behind = |signs: &[&str]| touched.is_some_and(|last| signs.contains(&&source[last.range.clone()]));
        let second = lexer.rest().chars().nth(1).unwrap_or(' ');
        let kind = match c {
            c if c.is_whitespace() => {
                lexer.bump();
                continue;
            }
            '(' => lexer.single(TokenKind::Open),
            ')' => lexer.single(TokenKind::Close),
            '"' | '\'' => match lexer.string(c) {
                Some(text) => TokenKind::Str(text),
                None => continue,
            },
            '|' if second != '|' => lexer.single(TokenKind::Pipe),
            c if is_letter(c) && is_behind(&["?."]) => lexer.field(),
            '.' if is_letter(second) => {
                lexer.bump();
                lexer.field()
            }
            '-' if second.is_ascii_digit() && !is_behind(&[")", "]"]) => lexer.path(brackets > 0),
            c if is_letter(c) && c != '-' || matches!(c, '.' | '@') => lexer.path(brackets > 0),
            _ => lexer.operator(),
        };
        match c {
            '[' => brackets += 1,
            ']' => brackets = brackets.saturating_sub(1),
            _ => {}
        }
        tokens.push(Token { kind, range: start..lexer.at });
    }
    tokens
}

fn is_letter(c: char) -> bool {
    is_symbol(c) && c != ':'
}

struct Lexer<'a> {
    source: &'a str,
    at: usize,
    end: usize,
    problems: &'a mut Vec<TemplateProblem>,
}

impl Lexer<'_> {
    fn rest(&self) -> &str {
        &self.source[self.at..self.end]
    }

    fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }

    fn bump(&mut self) -> Option<char> {
        let c = self.peek()?;
        self.at += c.len_utf8();
        Some(c)
    }

    fn single(&mut self, kind: TokenKind) -> TokenKind {
        self.bump();
        kind
    }

    fn operator(&mut self) -> TokenKind {
        const LONG: [&str; 13] = ["===", "!==", "==", "!=", "&&", "||", ">=", "<=", "<>", "??", "?.", "=>", "->"];
        let text = LONG
            .into_iter()
            .find(|op| self.rest().starts_with(op))
            .map_or_else(|| self.peek().map(String::from).unwrap_or_default(), str::to_owned);
        self.at += text.len();
        TokenKind::Operator(text)
    }

    fn name(&mut self) -> TokenKind {
        let start = self.at;
        let mut bracket = false;
        while let Some(c) = self.peek() {
            match c {
                '[' => bracket = true,
                ']' if bracket => bracket = false,
                _ if bracket || is_symbol(c) || matches!(c, '.' | '/' | '@') => {}
                _ => break,
            }
            self.bump();
        }
        self.word(start)
    }

    /// A path up to its first index; `.[a b]` is a segment.
    fn path(&mut self, in_brackets: bool) -> TokenKind {
        let start = self.at;
        while let Some(c) = self.peek() {
            let rest = self.rest();
            self.at += match c {
                '[' if self.source[start..self.at].ends_with(['.', '/']) => {
                    rest.find(']').map_or(rest.len(), |n| n + 1)
                }
                ':' if !in_brackets && rest[1..].starts_with(is_symbol) => 1,
                '-' if rest.starts_with("->") => break,
                _ if is_letter(c) || matches!(c, '.' | '/' | '@') => c.len_utf8(),
                _ => break,
            };
        }
        self.word(start)
    }

    fn field(&mut self) -> TokenKind {
        let rest = self.rest();
        let name = rest[..rest.find(|c| !is_letter(c)).unwrap_or(rest.len())].to_owned();
        self.at += name.len();
        TokenKind::Field(name)
    }

    /// Classifies the text read since `start`: a number, a name or a lone sign.
    fn word(&self, start: usize) -> TokenKind {
        let text = &self.source[start..self.at];
        if let Ok(n) = text.parse::<i128>()
            && !text.starts_with('+')
        {
            return TokenKind::Int(n);
        }
        let numeric =
            text.starts_with(|c: char| c.is_ascii_digit() || c == '-') && text.contains(|c: char| c.is_ascii_digit());
        if numeric
            && text.chars().all(|c| c.is_ascii_digit() || matches!(c, '-' | '.' | 'e' | 'E'))
            && let Ok(f) = text.parse::<f64>()
        {
            return TokenKind::Float(f);
        }
        match text {
            "-" | "/" => TokenKind::Operator(text.to_owned()),
            _ => TokenKind::Name(text.to_owned()),
        }
    }

    fn string(&mut self, quote: char) -> Option<String> {
        let start = self.at;
        self.bump();
        let mut text = String::new();
        loop {
            let at = self.at;
            match self.bump() {
                None => {
                    self.problems.push(
                        TemplateProblem::error("template-syntax", start..self.end, "missing closing quote")
                            .help(format!("end it with {quote}")),
                    );
                    return None;
                }
                Some(c) if c == quote => return Some(text),
                Some('\\') => {
                    if let Some(c) = self.escape() {
                        text.push(c);
                    } else {
                        let end = self.at.max(at + 1);
                        self.problems.push(
                            TemplateProblem::error("template-syntax", at..end, "unknown escape")
                                .help("write `\\\\` for a backslash"),
                        );
                    }
                }
                Some(c) => text.push(c),
            }
        }
    }

    fn escape(&mut self) -> Option<char> {
        Some(match self.bump()? {
            c @ ('"' | '\'' | '\\' | '/') => c,
            'b' => '\u{8}',
            'f' => '\u{c}',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'u' => {
                let digits = self.rest().get(..4)?;
                let c = u32::from_str_radix(digits, 16).ok().and_then(char::from_u32)?;
                self.at += 4;
                c
            }
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::TokenKind::{Float, Int, Name, Open, Operator, Str};
    use super::*;

    #[test]
    fn words_have_kinds_and_places() {
        let mut problems = Vec::new();
        let source = r#"eq (a.b-c 18446744073709551615 -1.5 "x\"\u00e9" ../d @../index == "#;
        let tokens = tokenize(source, 0..source.len(), &mut problems);
        let kinds: Vec<_> = tokens.iter().map(|t| t.kind.clone()).collect();
        let name = |s: &str| Name(s.to_owned());
        let want = [
            name("eq"),
            Open,
            name("a.b-c"),
            Int(18_446_744_073_709_551_615),
            Float(-1.5),
            Str("x\"é".to_owned()),
            name("../d"),
            name("@../index"),
            Operator("==".to_owned()),
        ];
        assert_eq!(kinds, want);
        assert_eq!(&source[tokens[2].range.clone()], "a.b-c");
        assert!(problems.is_empty());
    }
}
