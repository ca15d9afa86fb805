//! Parses the prefix form, `gt (len a) 0`, used by Handlebars and by older runbooks.

use std::ops::Range;

use super::ast::{Ex, ExKind};
use super::helpers;
use super::limits::MAX_DEPTH;
use super::parse::{Called, Parser};
use super::problem::TemplateProblem;
use super::token::{Token, TokenKind};
use super::value::Value;

impl Parser<'_> {
    /// A whole expression: `gt a 0`, `a.b`, `(not x)`, `"text"`. `whole` is where it stands.
    pub(super) fn prefix(&mut self, tokens: &[Token], whole: Range<usize>, lenient: bool) -> Option<Ex> {
        if tokens.is_empty() {
            return self.fail(TemplateProblem::error("template-syntax", whole, "missing expression"));
        }
        if !self.well_formed(tokens, &whole) {
            return None;
        }
        let mut cursor = Cursor { tokens, at: 0 };
        let ex = if tokens.len() > 1 && matches!(tokens[0].kind, TokenKind::Name(_)) {
            self.prefix_call(&mut cursor, whole.clone())?
        } else {
            self.atom(&mut cursor, lenient)?
        };
        if let Some(extra) = cursor.peek() {
            let range = extra.range.start..tokens[tokens.len() - 1].range.end;
            return self.fail(
                TemplateProblem::error("template-syntax", range, "unexpected second expression")
                    .help(self.how_to_call()),
            );
        }
        Some(ex)
    }

    /// Rejects infix operators and unbalanced parentheses.
    fn well_formed(&mut self, tokens: &[Token], whole: &Range<usize>) -> bool {
        let mut depth = 0_usize;
        for token in tokens {
            match &token.kind {
                TokenKind::Operator(op) => {
                    self.fail(TemplateProblem::error(
                        "infix-expression",
                        token.range.clone(),
                        format!("unexpected `{op}`"),
                    ));
                    return false;
                }
                TokenKind::Open => depth += 1,
                TokenKind::Close if depth == 0 => {
                    self.fail(TemplateProblem::error("template-syntax", token.range.clone(), "unmatched `)`"));
                    return false;
                }
                TokenKind::Close => depth -= 1,
                _ => {}
            }
            if depth > MAX_DEPTH {
                self.fail(TemplateProblem::error("template-syntax", token.range.clone(), "nested too deeply"));
                return false;
            }
        }
        if depth > 0 {
            let open =
                tokens.iter().rev().find(|t| t.kind == TokenKind::Open).map_or(whole.clone(), |t| t.range.clone());
            self.fail(TemplateProblem::error("template-syntax", open, "`(` is not closed"));
            return false;
        }
        true
    }

    fn prefix_call(&mut self, cursor: &mut Cursor<'_>, range: Range<usize>) -> Option<Ex> {
        let name_token = cursor.next()?;
        let TokenKind::Name(name) = &name_token.kind else {
            return self.fail(
                TemplateProblem::error("template-syntax", name_token.range.clone(), "expected a function")
                    .help(self.how_to_call()),
            );
        };
        let helper = helpers::find(name);
        if helper.is_none() {
            self.fail(self.no_function(name, name_token.range.clone()));
        }
        let first = self.references.len();
        let mut args = Vec::new();
        // Behind a problem the other arguments are still read, for theirs.
        while cursor.peek().is_some_and(|t| t.kind != TokenKind::Close) {
            args.push(self.atom(cursor, helper.is_some_and(|helper| helper.takes_null(args.len()))));
        }
        let called = Called { helper: helper?, at: name_token.range.clone(), range, is_operator: false };
        self.call(called, args.into_iter().collect::<Option<_>>()?, first)
    }

    fn how_to_call(&self) -> &'static str {
        if self.is_handlebars { "the function comes first: `f a (g b)`" } else { "write a call as `f(a, g(b))`" }
    }

    /// Here `[` is a letter of a name, unless it begins a segment.
    fn prefix_path(&mut self, written: &str, range: Range<usize>, lenient: bool) -> Option<Ex> {
        let has_index =
            written.split_once('[').is_some_and(|(name, _)| !name.is_empty() && !name.ends_with(['.', '/']));
        if has_index {
            self.problems.push(
                TemplateProblem::warning(
                    "index-in-name",
                    range.clone(),
                    "in the prefix form, `[…]` may be a part of the name",
                )
                .help("write `list.0` or `map.[key]`"),
            );
        }
        self.path(written, &[], range, lenient)
    }

    /// A literal, a path, or something in parentheses.
    fn atom(&mut self, cursor: &mut Cursor<'_>, lenient: bool) -> Option<Ex> {
        let token = cursor.next()?;
        let range = token.range.clone();
        let literal = |value: Value| Some(Ex { kind: ExKind::Literal(value), range: range.clone() });
        match &token.kind {
            TokenKind::Str(s) => literal(s.as_str().into()),
            TokenKind::Int(n) => literal((*n).into()),
            TokenKind::Float(f) => literal((*f).into()),
            TokenKind::Name(name) => match name.as_str() {
                "true" => literal(true.into()),
                "false" => literal(false.into()),
                "null" => literal(Value::Null),
                _ => self.prefix_path(name, range, lenient),
            },
            TokenKind::Open => {
                // `well_formed` has counted the parentheses.
                let open = cursor.at - 1;
                let end = open + closing(&cursor.tokens[open..])?;
                let inner = self.parenthesized(cursor, range.start, end, lenient);
                cursor.at = end + 1;
                inner
            }
            TokenKind::Pipe => self.fail(
                TemplateProblem::error("template-syntax", range, "unexpected `|`")
                    .help("only `#each` and `#with` have `as |x|`"),
            ),
            // `well_formed` has seen to these.
            TokenKind::Close | TokenKind::Operator(_) | TokenKind::Field(_) => {
                self.fail(TemplateProblem::error("template-syntax", range, "missing expression"))
            }
        }
    }

    /// `start` is the byte of `(`, and `end` the token of its `)`.
    fn parenthesized(&mut self, cursor: &mut Cursor<'_>, start: usize, end: usize, lenient: bool) -> Option<Ex> {
        let close = cursor.tokens[end].range.end;
        let range = start..close;
        match end - cursor.at {
            0 => self.fail(TemplateProblem::error("template-syntax", range, "empty parentheses")),
            1 => self.atom(cursor, lenient),
            _ if cursor.peek().is_some_and(|t| t.kind == TokenKind::Open) => {
                let inner = self.atom(cursor, lenient);
                if cursor.at < end {
                    let extra = cursor.tokens[cursor.at].range.start..close - 1;
                    return self.fail(
                        TemplateProblem::error("template-syntax", extra, "unexpected second expression")
                            .help(self.how_to_call()),
                    );
                }
                inner
            }
            _ => {
                let mut within = Cursor { tokens: &cursor.tokens[..end], at: cursor.at };
                self.prefix_call(&mut within, range)
            }
        }
    }
}

/// The index of the `)` that closes the `(` at the start.
fn closing(tokens: &[Token]) -> Option<usize> {
    let mut depth = 0_usize;
    tokens.iter().position(|token| {
        match token.kind {
            TokenKind::Open => depth += 1,
            TokenKind::Close => depth -= 1,
            _ => {}
        }
        depth == 0
    })
}

struct Cursor<'t> {
    tokens: &'t [Token],
    at: usize,
}

impl<'t> Cursor<'t> {
    fn peek(&self) -> Option<&'t Token> {
        self.tokens.get(self.at)
    }

    fn next(&mut self) -> Option<&'t Token> {
        let token = self.tokens.get(self.at);
        self.at += 1;
        token
    }
}
