//! Parses tokens into terms, by precedence. Does not resolve names.
//!
//! It also parses syntax of other languages (`&&`, `a ? b : c`, `s | length`) and calls in the prefix form, only to reject them
//! and suggest the intended term.

use std::ops::Range;

use super::helpers::{self, INDEX, LIST, MAYBE, SLICE};
use super::limits::MAX_DEPTH;
use super::problem::TemplateProblem;
use super::term::{Applied, Level, OPERATORS, Style, Term, TermKind};
use super::token::{Token, TokenKind, tokenize_infix};
use super::value::Value;

/// Why a text is no expression.
pub(super) struct Refusal {
    pub problem: TemplateProblem,
    /// The intended term, if it can be inferred.
    pub meant: Option<Term>,
}

/// Reads `source[range]`.
pub(super) fn read(source: &str, range: Range<usize>) -> Result<Term, Box<Refusal>> {
    let mut problems = Vec::new();
    let tokens = tokenize_infix(source, range.clone(), &mut problems);
    let mut reader = Reader { source, tokens: &tokens, at: 0, depth: 0, slip: None };
    let read = problems.into_iter().next().map_or_else(|| reader.whole(), Err);
    match (read, reader.slip) {
        (Ok(term), None) => Ok(term),
        (Ok(term), Some(problem)) => Err(Box::new(Refusal { problem, meant: Some(term) })),
        (Err(problem), _) => Err(Box::new(Refusal { problem, meant: None })),
    }
}

/// Words that are no names.
pub(super) const KEYWORDS: [&str; 6] = ["and", "or", "not", "in", "if", "else"];

/// Operators of other languages, and ours for them.
const FOREIGN: [(&str, &str); 6] =
    [("&&", "and"), ("||", "or"), ("=", "=="), ("===", "=="), ("!==", "!="), ("<>", "!=")];

/// Functions that other languages write between their arguments.
const VERBS: [&str; 4] = ["contains", "matches", "starts_with", "ends_with"];

type Reading = Result<Term, TemplateProblem>;

struct Reader<'a> {
    source: &'a str,
    tokens: &'a [Token],
    at: usize,
    depth: usize,
    /// The first thing that was understood, and is written otherwise here.
    slip: Option<TemplateProblem>,
}

fn syntax(range: Range<usize>, message: impl Into<String>) -> TemplateProblem {
    TemplateProblem::error("template-syntax", range, message)
}

fn too_deep(range: Range<usize>) -> TemplateProblem {
    syntax(range, "nested too deeply")
        .help(format!("an expression has at most {MAX_DEPTH} levels; compute a part of it in a `set` step"))
}

impl<'a> Reader<'a> {
    // ---- words

    /// The word so far ahead, as it is written; empty at the end.
    fn ahead(&self, n: usize) -> &'a str {
        self.tokens.get(self.at + n).map_or("", |token| &self.source[token.range.clone()])
    }

    /// The place of the next word; at the end, of the last one.
    fn here(&self) -> Range<usize> {
        self.tokens.get(self.at).or(self.tokens.last()).map_or(0..0, |token| token.range.clone())
    }

    /// End offset of the last consumed token.
    fn end(&self) -> usize {
        self.tokens[..self.at].last().map_or(0, |token| token.range.end)
    }

    fn take(&mut self) -> Range<usize> {
        let range = self.here();
        self.at += 1;
        range
    }

    fn eat(&mut self, word: &str) -> Option<Range<usize>> {
        (self.ahead(0) == word).then(|| self.take())
    }

    /// Whether this word follows, without a space.
    fn touches(&self, word: &str) -> bool {
        self.ahead(0) == word && self.here().start == self.end()
    }

    fn is_at_operand(&self) -> bool {
        self.tokens.get(self.at).is_some_and(|token| match &token.kind {
            TokenKind::Name(name) => !KEYWORDS.contains(&name.as_str()) || name == "not" && self.ahead(1) != "in",
            TokenKind::Str(_) | TokenKind::Int(_) | TokenKind::Float(_) | TokenKind::Open => true,
            _ => self.ahead(0) == "[",
        })
    }

    // ---- mistakes

    fn slip(&mut self, problem: TemplateProblem) {
        self.slip.get_or_insert(problem);
    }

    /// Takes an operator of another language.
    fn foreign(&mut self, instead: &str) -> Range<usize> {
        let message = format!("there is no operator `{}`", self.ahead(0));
        self.slip(TemplateProblem::error("infix-expression", self.here(), message).help(format!("write `{instead}`")));
        self.take()
    }

    fn unexpected(&self) -> TemplateProblem {
        let problem = syntax(self.here(), format!("unexpected `{}`", self.ahead(0)));
        match self.ahead(0) {
            "" if self.at == 0 => syntax(self.here(), "missing expression"),
            "" => syntax(self.here(), format!("expected a value after `{}`", &self.source[self.here()])),
            "," => problem.help("a list is `[a, b]`, and a call is `f(a, b)`, with no space before `(`"),
            "=>" | "->" => problem.help("write `list.all(x => …)`; so do `any`, `map`, `filter` and `find`"),
            "{" => problem.help("an expression cannot make a map; write it in a `set` step"),
            "if" => problem.help("write `b if a else c`"),
            _ if self.is_at_operand() => problem.help("put an operator before it, or a comma between arguments"),
            _ => problem,
        }
    }

    fn close(&mut self, open: Range<usize>, closing: &str) -> Result<(), TemplateProblem> {
        match self.eat(closing) {
            Some(_) => Ok(()),
            None if self.at < self.tokens.len() => Err(self.unexpected()),
            None => Err(syntax(open.clone(), format!("`{}` is not closed", &self.source[open])).help(format!(
                "close it with `{closing}`; inside `{{ }}` and `[ ]` of YAML, quote an expression that has a comma"
            ))),
        }
    }

    /// Reads something that may contain itself.
    fn nested(&mut self, read: impl FnOnce(&mut Self) -> Reading) -> Reading {
        if self.depth > MAX_DEPTH {
            return Err(too_deep(self.here()));
        }
        self.depth += 1;
        let term = read(self);
        self.depth -= 1;
        term
    }

    // ---- terms

    /// A call that ends with the last word that was read.
    fn call(&self, start: usize, name: &str, at: Range<usize>, style: Style, args: Vec<Term>) -> Reading {
        let term = Term::new(TermKind::Call(Applied { name: name.to_owned(), at, style, args }), start..self.end());
        if term.depth > MAX_DEPTH + 1 { Err(too_deep(term.range)) } else { Ok(term) }
    }

    fn operation(&self, start: usize, name: &str, at: Range<usize>, args: Vec<Term>) -> Reading {
        self.call(start, name, at, Style::Operator, args)
    }

    fn whole(&mut self) -> Reading {
        let term = self.expression()?;
        match self.ahead(0) {
            "" => Ok(term),
            closing @ (")" | "]") => Err(syntax(self.here(), format!("unmatched `{closing}`"))),
            _ => Err(self.unexpected()),
        }
    }

    fn expression(&mut self) -> Reading {
        self.nested(Self::choice)
    }

    /// `b if a else c`.
    fn choice(&mut self) -> Reading {
        let start = self.here().start;
        let first = self.logic(Level::Or)?;
        let (at, test, yes, between) = match self.ahead(0) {
            "if" => (self.take(), self.logic(Level::Or)?, first, "else"),
            "?" => (self.foreign("b if a else c"), first, self.expression()?, ":"),
            _ => return Ok(first),
        };
        if self.eat(between).is_none() {
            return Err(syntax(at, "the other case is missing").help("write `b if a else c`"));
        }
        let no = self.expression()?;
        self.operation(start, "cond", at, vec![test, yes, no])
    }

    /// Takes an operator of this level, and gives its function.
    fn operator(&mut self, level: Level) -> Option<(&'static str, Range<usize>)> {
        let word = self.ahead(0);
        let sign = FOREIGN.iter().find(|(other, _)| *other == word).map_or(word, |(_, ours)| ours);
        let operator = OPERATORS.iter().find(|operator| operator.sign == sign && operator.level == level)?;
        Some((operator.function, if sign == word { self.take() } else { self.foreign(sign) }))
    }

    /// A chain of `or`, or of `and`, is one call.
    fn logic(&mut self, level: Level) -> Reading {
        let operand = |this: &mut Self| if level == Level::Or { this.logic(Level::And) } else { this.negation() };
        let start = self.here().start;
        let first = operand(self)?;
        let Some((name, at)) = self.operator(level) else { return Ok(first) };
        let mut args = vec![first, operand(self)?];
        while self.operator(level).is_some() {
            args.push(operand(self)?);
        }
        self.operation(start, name, at, args)
    }

    fn negation(&mut self) -> Reading {
        let at = match self.ahead(0) {
            "not" => self.take(),
            "!" => self.foreign("not"),
            _ => return self.comparison(),
        };
        let of = self.nested(Self::negation)?;
        self.operation(at.start, "not", at, vec![of])
    }

    fn comparison(&mut self) -> Reading {
        let start = self.here().start;
        let left = self.fallback()?;
        self.no_named_argument()?;
        let mut negated = (self.ahead(0) == "not" && self.ahead(1) == "in").then(|| self.take());
        let compared = if self.ahead(0) == "is" {
            let tested = &self.source[start..self.end()];
            let at = self.foreign("==");
            negated = self.eat("not");
            if matches!(self.ahead(0), "defined" | "undefined" | "none" | "None") {
                let sign = if (self.ahead(0) == "defined") == negated.is_none() { "!=" } else { "==" };
                let test = at.start..self.here().end;
                let message = format!("there is no test `{}`", &self.source[test.clone()]);
                return Err(TemplateProblem::error("infix-expression", test, message)
                    .help(format!("write `{tested} {sign} null`")));
            }
            match self.eat("empty") {
                Some(at) => self.call(start, "empty", at, Style::Function, vec![left])?,
                None => self.fallback().and_then(|right| self.operation(start, "eq", at, vec![left, right]))?,
            }
        } else if let Some(verb) = VERBS.into_iter().find(|verb| *verb == self.ahead(0)) {
            let at = self.foreign(&format!("a.{verb}(b)"));
            let right = self.fallback()?;
            self.call(start, verb, at, Style::Method, vec![left, right])?
        } else if let Some((name, at)) = self.operator(Level::Compare) {
            self.fallback().and_then(|right| self.operation(start, name, at, vec![left, right]))?
        } else {
            return Ok(left);
        };
        if let Some((_, at)) = self.operator(Level::Compare) {
            return Err(syntax(at, "comparisons cannot be chained").help("write `a < b and b < c`"));
        }
        match negated {
            Some(at) => self.operation(start, "not", at, vec![compared]),
            None => Ok(compared),
        }
    }

    /// `separator=","` behind another argument.
    fn no_named_argument(&self) -> Result<(), TemplateProblem> {
        let is_further =
            |token: &Token| matches!(token.kind, TokenKind::Name(_)) || &self.source[token.range.clone()] == ",";
        match &self.tokens[..self.at] {
            [.., before, Token { kind: TokenKind::Name(name), .. }]
                if self.touches("=")
                    && !name.contains('.')
                    && is_further(before)
                    && !KEYWORDS.contains(&&self.source[before.range.clone()]) =>
            {
                Err(syntax(self.here(), "functions take no named arguments").help("write only the values: `f(a, b)`"))
            }
            _ => Ok(()),
        }
    }

    /// `a ?? b ?? c` is `a ?? (b ?? c)`.
    fn fallback(&mut self) -> Reading {
        let start = self.here().start;
        let left = self.arithmetic(Level::Sum)?;
        let Some((name, at)) = self.operator(Level::Fallback) else { return Ok(left) };
        let right = self.nested(Self::fallback)?;
        self.operation(start, name, at, vec![left, right])
    }

    fn arithmetic(&mut self, level: Level) -> Reading {
        let operand =
            |this: &mut Self| if level == Level::Sum { this.arithmetic(Level::Product) } else { this.signed() };
        let start = self.here().start;
        let mut left = operand(self)?;
        loop {
            let (name, at, style) = match self.operator(level) {
                Some((name, at)) => (name, at, Style::Operator),
                None if level != Level::Sum => return Ok(left),
                None if self.ahead(0) == "~" => ("concat", self.foreign("concat(a, b)"), Style::Function),
                None if self.ahead(0).starts_with('-') && self.is_at_operand() => {
                    let help = format!("write `- {}`", &self.ahead(0)[1..]);
                    return Err(syntax(self.here(), "`-` needs a space on both sides").help(help));
                }
                None => return Ok(left),
            };
            let right = operand(self)?;
            left = self.call(start, name, at, style, vec![left, right])?;
        }
    }

    /// `-a` is `0 - a`.
    fn signed(&mut self) -> Reading {
        let Some(at) = self.eat("-") else { return self.postfix() };
        let of = self.nested(Self::signed)?;
        self.operation(at.start, "sub", at.clone(), vec![Term::implied(0, at.start), of])
    }

    /// A value, and the fields, indexes and calls behind it.
    fn postfix(&mut self) -> Reading {
        let start = self.here().start;
        let mut term = self.primary()?;
        loop {
            term = match self.tokens.get(self.at).map(|token| &token.kind) {
                Some(TokenKind::Field(name)) => {
                    let at = self.take();
                    self.field(start, term, name, at.start + 1..at.end)?
                }
                Some(TokenKind::Pipe) => self.filter(start, term)?,
                _ if self.ahead(0) == "?." => self.maybe(start, term)?,
                _ if self.touches("[") => self.index(start, term, INDEX)?,
                _ => return Ok(term),
            };
        }
    }

    /// `.name` or `.name(…)`, whose name was read.
    fn field(&mut self, start: usize, of: Term, name: &str, at: Range<usize>) -> Reading {
        if self.touches("(") {
            return self.function(start, name, at, Some(of));
        }
        let key = Term::new(TermKind::Literal(name.into()), at.clone());
        self.access(start, of, INDEX, at, key)
    }

    /// `?.name` or `?.[key]`.
    fn maybe(&mut self, start: usize, of: Term) -> Reading {
        let at = self.take();
        if self.touches("[") {
            return self.index(start, of, MAYBE);
        }
        let Some(Token { kind: TokenKind::Field(name), .. }) = self.tokens.get(self.at) else {
            return Err(syntax(at, "expected a field after `?.`"));
        };
        let key = Term::new(TermKind::Literal(name.as_str().into()), self.take());
        if self.touches("(") {
            return Err(
                syntax(at, "`?.` reads a field, and calls no function").help(format!("write `(a ?? …).{name}(…)`"))
            );
        }
        self.access(start, of, MAYBE, at, key)
    }

    /// `[key]` or `[from:to]`.
    fn index(&mut self, start: usize, of: Term, name: &str) -> Reading {
        let open = self.take();
        let is_slice = name == INDEX;
        let key = if is_slice && self.ahead(0) == ":" { Term::implied(0, open.end) } else { self.expression()? };
        if is_slice && let Some(colon) = self.eat(":") {
            let to = if self.ahead(0) == "]" { Term::implied(i128::MAX, colon.end) } else { self.expression()? };
            self.close(open.clone(), "]")?;
            return self.operation(start, SLICE, open, vec![of, key, to]);
        }
        self.close(open.clone(), "]")?;
        self.access(start, of, name, open, key)
    }

    /// Keys that follow each other are one call: the fields of a host are read together.
    fn access(&self, start: usize, of: Term, name: &str, at: Range<usize>, key: Term) -> Reading {
        match of.kind {
            TermKind::Call(mut chain)
                if name == INDEX && matches!(chain.name.as_str(), INDEX | MAYBE) && chain.args.len() <= MAX_DEPTH =>
            {
                chain.args.push(key);
                self.operation(start, &chain.name, chain.at, chain.args)
            }
            _ => self.operation(start, name, at, vec![of, key]),
        }
    }

    /// Jinja's `| name` and `| name(…)`.
    fn filter(&mut self, start: usize, of: Term) -> Reading {
        self.foreign("f(a)");
        let Some(Token { kind: TokenKind::Name(name), .. }) = self.tokens.get(self.at) else {
            self.at -= 1;
            return Err(self.unexpected().help("write `or`; only `#each` and `#with` have `as |x|`"));
        };
        let at = self.take();
        let name = self.known(name, &at);
        let mut args = vec![of];
        if self.touches("(") {
            args.extend(self.items(")")?);
        }
        self.call(start, name, at, Style::Function, args)
    }

    fn primary(&mut self) -> Reading {
        let Some(token) = self.tokens.get(self.at) else { return Err(self.unexpected()) };
        let start = token.range.start;
        let range = token.range.clone();
        let literal = match &token.kind {
            TokenKind::Str(text) => text.as_str().into(),
            TokenKind::Int(n) => Value::Int(*n),
            TokenKind::Float(f) => Value::float(*f, &self.source[range.clone()]),
            TokenKind::Name(name) if !matches!(name.as_str(), "if" | "else") => return self.named(name),
            TokenKind::Open => {
                self.take();
                let inner = self.expression()?;
                return self.close(range, ")").map(|()| inner);
            }
            _ if self.ahead(0) == "[" => {
                let items = self.items("]")?;
                return self.operation(start, LIST, range, items);
            }
            _ => return Err(self.unexpected()),
        };
        Ok(Term::new(TermKind::Literal(literal), self.take()))
    }

    /// `a.b`, `f(…)` or `a.b.f(…)`.
    fn named(&mut self, name: &str) -> Reading {
        let at = self.take();
        if self.touches("(") {
            return match name.rsplit_once('.') {
                Some((of, method)) => {
                    let of = Term::word(of, at.start..at.start + of.len());
                    self.function(at.start, method, at.end - method.len()..at.end, Some(of))
                }
                None => self.function(at.start, name, at, None),
            };
        }
        if self.is_at_operand() && (helpers::find(name).is_some() || helpers::alias(name).is_some()) {
            return self.nested(|this| this.prefix(name, at));
        }
        if KEYWORDS.contains(&name) {
            return Err(syntax(at, format!("expected a value, found `{name}`")));
        }
        Ok(Term::word(name, at))
    }

    /// A call whose `(` comes next.
    fn function(&mut self, start: usize, name: &str, at: Range<usize>, of: Option<Term>) -> Reading {
        let name = self.known(name, &at);
        let style = if of.is_some() { Style::Method } else { Style::Function };
        let args = of.into_iter().chain(self.items(")")?).collect();
        self.call(start, name, at, style, args)
    }

    /// `f a b`.
    fn prefix(&mut self, name: &str, at: Range<usize>) -> Reading {
        let name = self.known(name, &at);
        let message = format!("the prefix form of `{name}` does not work here");
        self.slip(TemplateProblem::error("infix-expression", at.clone(), message).help("write calls as `f(a, b)`"));
        let most = helpers::find(name).map_or(usize::MAX, |helper| helper.max);
        let mut args = Vec::new();
        while args.len() < most && self.is_at_operand() {
            args.push(self.postfix()?);
        }
        self.call(at.start, name, at, Style::Function, args)
    }

    /// Our name for a function of another language.
    fn known<'n>(&mut self, name: &'n str, at: &Range<usize>) -> &'n str {
        let Some(ours) = helpers::alias(name) else { return name };
        let problem = TemplateProblem::error("unknown-helper", at.clone(), format!("there is no function `{name}`"));
        self.slip(if ours == LIST {
            problem.help("write `[a, b]`")
        } else {
            problem.label(format!("here it is `{ours}`"))
        });
        ours
    }

    /// Parses comma-separated items between the next bracket and `closing`.
    fn items(&mut self, closing: &str) -> Result<Vec<Term>, TemplateProblem> {
        let open = self.take();
        let mut items = Vec::new();
        while self.ahead(0) != closing && self.at < self.tokens.len() {
            items.push(self.argument()?);
            if self.eat(",").is_none() {
                break;
            }
        }
        self.close(open, closing).map(|()| items)
    }

    /// An expression, or `x => …`.
    fn argument(&mut self) -> Reading {
        let start = self.here().start;
        let parenthesized = usize::from(self.ahead(0) == "(" && self.ahead(2) == ")");
        let name = self.ahead(parenthesized);
        let arrow = 1 + 2 * parenthesized;
        if !matches!(self.ahead(arrow), "=>" | "->") {
            return self.expression();
        }
        let is_word = name.starts_with(|c: char| c.is_alphabetic() || c == '_')
            && name.chars().all(|c| c.is_alphanumeric() || c == '_');
        if !is_word || KEYWORDS.contains(&name) || matches!(name, "true" | "false" | "null" | "this") {
            return Err(syntax(self.here(), format!("`{name}` cannot name an item")).help("write `x => …`"));
        }
        self.at += arrow;
        if self.eat("=>").is_none() {
            self.foreign("=>");
        }
        let body = self.expression()?;
        Ok(Term::new(TermKind::Lambda(name.to_owned(), Box::new(body)), start..self.end()))
    }
}
