//! A value of an INI inventory: a literal of Python if it is one, else a string.

use std::sync::LazyLock;

use regex::Regex;

use refloat_base::span::Span;
use refloat_text::{self as text, Literal, MAX_DEPTH, Node, Scalar, Sp, Tree};

pub(super) fn value(text: &str, span: Span) -> Tree {
    let mut parser = Parser { rest: text, span };
    let literal = parser.tuple(0);
    let literal = if parser.at_end() && !(Parser { rest: text, span }).at_end() { literal } else { None };
    Tree::new(literal.unwrap_or_else(|| Node::Str(text.to_owned())), span)
}

struct Parser<'a> {
    rest: &'a str,
    span: Span,
}

impl Parser<'_> {
    fn eat(&mut self, token: &str) -> bool {
        self.rest = self.rest.trim_start();
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    fn at_end(&self) -> bool {
        matches!(self.rest.trim_start().chars().next(), None | Some('#'))
    }

    /// Items with commas between them, and whether there was a comma.
    fn items<T>(&mut self, item: impl Fn(&mut Self) -> Option<T>) -> Option<(Vec<T>, bool)> {
        let mut items = Vec::new();
        let mut comma = false;
        while !self.at_end() && !self.rest.trim_start().starts_with([')', ']', '}']) {
            items.push(item(self)?);
            if !self.eat(",") {
                break;
            }
            comma = true;
        }
        Some((items, comma))
    }

    fn tuple(&mut self, depth: usize) -> Option<Node> {
        let (mut items, comma) = self.items(|parser| parser.literal(depth))?;
        Some(if items.len() == 1 && !comma { items.pop()?.value } else { Node::List(items) })
    }

    fn literal(&mut self, depth: usize) -> Option<Tree> {
        let depth = Some(depth + 1).filter(|depth| *depth < MAX_DEPTH)?;
        let node = if self.eat("(") {
            self.tuple(depth).filter(|_| self.eat(")"))?
        } else if self.eat("[") {
            Node::List(self.items(|parser| parser.literal(depth)).filter(|_| self.eat("]"))?.0)
        } else if self.eat("{") {
            Node::Map(self.items(|parser| parser.entry(depth)).filter(|_| self.eat("}"))?.0)
        } else if self.eat("True") {
            true.into()
        } else if self.eat("False") {
            false.into()
        } else if self.eat("None") {
            Node::Null
        } else if let Some(first) = self.string() {
            Node::Str(std::iter::successors(Some(first), |_| self.string()).collect())
        } else {
            self.number()?
        };
        Some(Tree::new(node, self.span))
    }

    fn entry(&mut self, depth: usize) -> Option<(Sp<String>, Tree)> {
        let key = self.literal(depth)?;
        if !self.eat(":") {
            return None;
        }
        Some((Sp::new(key.text()?.to_owned(), self.span), self.literal(depth)?))
    }

    fn number(&mut self) -> Option<Node> {
        static NUMBER: LazyLock<Regex> = LazyLock::new(|| {
            let pattern = r"^[-+]?(0[xXoObB](_?[0-9a-fA-F])+|(D(\.(D)?)?|\.D)([eE][-+]?D)?)";
            Regex::new(&pattern.replace('D', "[0-9](_?[0-9])*")).expect("a valid pattern")
        });
        let (written, rest) = self.rest.split_at(NUMBER.find(self.rest)?.end());
        self.rest = rest;
        let number = written.replace('_', "");
        let digits = number.trim_start_matches(['-', '+']);
        let scalar = match text::whole(digits) {
            // `0644` is no number in Python 3
            Some(1..) if matches!(digits.as_bytes(), [b'0', b'0'..=b'9', ..]) => return None,
            Some(n) => Scalar::Int(if number.starts_with('-') { -n } else { n }),
            None => Scalar::Float(number.parse().ok().filter(|n: &f64| n.is_finite())?),
        };
        Some(Node::Literal(Literal::new(scalar, written)))
    }

    fn string(&mut self) -> Option<String> {
        let start = self.rest.trim_start();
        let quoted = start.strip_prefix(['r', 'R', 'u', 'U', 'b', 'B']).unwrap_or(start);
        let quote = ["'''", "\"\"\"", "'", "\""].into_iter().find(|quote| quoted.starts_with(quote))?;
        let mut chars = quoted[quote.len()..].chars();
        let mut text = String::new();
        while !chars.as_str().starts_with(quote) {
            match chars.next()? {
                '\\' if start.starts_with(['r', 'R']) => text.extend(['\\', chars.next()?]),
                '\\' => {
                    let (c, length) = escape(chars.as_str())?;
                    text.push(c);
                    chars = chars.as_str()[length..].chars();
                }
                c => text.push(c),
            }
        }
        self.rest = &chars.as_str()[quote.len()..];
        Some(text)
    }
}

/// The character that a backslash before this text stands for, and how many bytes of the text that takes.
fn escape(text: &str) -> Option<(char, usize)> {
    let code = |from, to, radix| Some((char::from_u32(u32::from_str_radix(text.get(from..to)?, radix).ok()?)?, to));
    match text.chars().next()? {
        'x' => code(1, 3, 16),
        'u' => code(1, 5, 16),
        'U' => code(1, 9, 16),
        '0'..='7' => code(0, text.chars().take(3).take_while(|c| c.is_digit(8)).count(), 8),
        c => Some("\\'\"abfnrtv".find(c).map_or(('\\', 0), |at| (b"\\'\"\x07\x08\x0c\n\r\t\x0b"[at].into(), 1))),
    }
}
