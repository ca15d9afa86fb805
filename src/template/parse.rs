//! Parses an expression in infix or prefix form. Checks arity and literal arguments, and records every path with its base.

use std::ops::Range;

use super::ast::{Call, Ex, ExKind, PathBase, PathEx};
use super::grammar::{self, KEYWORDS, Refusal};
use super::helpers::{self, Helper, LIST};
use super::paths::{Frame, Meaning};
use super::problem::TemplateProblem;
use super::reference::{RefBase, Reference};
use super::term::{Term, usage};
use super::token::{Token, TokenKind, tokenize};
use super::value::Value;
use refloat_text::{Dur, Size};

/// Parses expressions and collects what they read and what is wrong with them.
pub(super) struct Parser<'a> {
    pub source: &'a str,
    /// The text is a template file, which has only the prefix form.
    pub is_handlebars: bool,
    pub frames: Vec<Frame>,
    pub problems: Vec<TemplateProblem>,
    pub references: Vec<Reference>,
}

/// A function where it is called.
pub(super) struct Called {
    pub helper: &'static Helper,
    /// Its name or sign.
    pub at: Range<usize>,
    /// The whole call.
    pub range: Range<usize>,
    pub is_operator: bool,
}

/// One way to read an expression, and what it gives.
struct Attempt {
    ex: Option<Ex>,
    problems: Vec<TemplateProblem>,
    references: Vec<Reference>,
}

impl Attempt {
    fn is_valid(&self) -> bool {
        !self.problems.iter().any(TemplateProblem::is_error)
    }
}

impl<'a> Parser<'a> {
    pub(super) fn new(source: &'a str) -> Self {
        let root = Frame::block(Meaning::Root, false, Vec::new());
        Self { source, is_handlebars: false, frames: vec![root], problems: Vec::new(), references: Vec::new() }
    }

    pub(super) fn fail(&mut self, problem: TemplateProblem) -> Option<Ex> {
        self.problems.push(problem);
        None
    }

    /// The expression in `source[words]`; `place` is where it is missing, if it is.
    ///
    /// What both forms can read means the same in both, such as `a.b`, `not a` and `len(a)`. Only brackets differ.
    pub(super) fn expression(&mut self, words: Range<usize>, place: Range<usize>, lenient: bool) -> Option<Ex> {
        let mut unreadable = Vec::new();
        let tokens = tokenize(self.source, words.clone(), &mut unreadable);
        let reading = grammar::read(self.source, words);
        if let Ok(term) = &reading
            && !self.is_handlebars
            && !tokens.iter().any(|token| self.is_segment(token))
        {
            return self.term(term, lenient);
        }
        let whole = tokens.first().zip(tokens.last()).map_or(place, |(first, last)| first.range.start..last.range.end);
        let prefix = self.attempt(|this| {
            this.problems = unreadable;
            this.problems.is_empty().then(|| this.prefix(&tokens, whole, lenient))?
        });
        let chosen = match reading {
            _ if prefix.problems.iter().all(|problem| problem.code == "whole-division") => prefix,
            reading if self.is_handlebars => self.as_handlebars(prefix, reading, &tokens),
            Ok(term) => self.attempt(|this| this.term(&term, lenient)),
            Err(refusal) => self.corrected(prefix, *refusal, &tokens, lenient),
        };
        self.problems.extend(chosen.problems);
        self.references.extend(chosen.references);
        chosen.ex
    }

    fn attempt(&mut self, read: impl FnOnce(&mut Self) -> Option<Ex>) -> Attempt {
        let before = (std::mem::take(&mut self.problems), std::mem::take(&mut self.references));
        let ex = read(self);
        let problems = std::mem::replace(&mut self.problems, before.0);
        Attempt { ex, problems, references: std::mem::replace(&mut self.references, before.1) }
    }

    /// Whether a word names something in the prefix form, though it looks like a list or a sign: `[a b]` in a block.
    fn is_segment(&self, token: &Token) -> bool {
        let TokenKind::Name(name) = &token.kind else { return false };
        let Some((inside, _)) = name.strip_prefix('[').and_then(|rest| rest.split_once(']')) else {
            return self.frames.len() > 1 && name.starts_with('-');
        };
        match self.frames.len() {
            1 => is_name(inside),
            _ => !inside.is_empty() && !inside.contains([',', '"', '\'']),
        }
    }

    /// The problems of a text that neither form reads without one, with the right spelling if that is known.
    fn corrected(&mut self, mut prefix: Attempt, refusal: Refusal, tokens: &[Token], lenient: bool) -> Attempt {
        let Refusal { mut problem, meant } = refusal;
        let mut infix = self.attempt(|this| this.term(meant.as_ref()?, lenient));
        let correction =
            if infix.is_valid() { meant.map(|term| format!("write `{}`", term.spelled(self.source))) } else { None };
        if prefix.is_valid() {
            for warning in &mut prefix.problems {
                warning.help = correction.clone().or(warning.help.take());
            }
            return prefix;
        }
        if correction.is_none() && looks_prefix(tokens) {
            return prefix;
        }
        problem.help = correction.or(problem.help);
        infix.problems.insert(0, problem);
        Attempt { ex: None, ..infix }
    }

    /// In a template file, what is written as in a runbook is one mistake.
    fn as_handlebars(&self, prefix: Attempt, reading: Result<Term, Box<Refusal>>, tokens: &[Token]) -> Attempt {
        let meant = reading.map_or_else(|refusal| refusal.meant, Some);
        if prefix.is_valid() || looks_prefix(tokens) {
            return prefix;
        }
        let Some(meant) = meant else { return prefix };
        let help = match meant.in_prefix_form(self.source) {
            Some(text) => format!("write `{text}`"),
            None => "compute the value in a `set` step, and insert its output here".to_owned(),
        };
        let message = "a template file is Handlebars, where the function comes first";
        let problems = vec![TemplateProblem::error("infix-expression", meant.range, message).help(help)];
        Attempt { ex: None, problems, references: Vec::new() }
    }

    /// A call in either form. The references of its arguments begin at `first`.
    pub(super) fn call(&mut self, called: Called, args: Vec<Ex>, first: usize) -> Option<Ex> {
        let Called { helper, at, range, is_operator } = called;
        self.arity(helper, &args, at)?;
        self.compared(helper, &args, first);
        self.literal_path(helper, &args);
        self.problems.extend(super::division::warning(helper.name, &args));
        let regex = self.literal_regex(helper, &args);
        Some(Ex { kind: ExKind::Call(Call { helper, args, regex, is_operator }), range })
    }

    fn usage(&self, helper: &Helper) -> String {
        if self.is_handlebars { format!("{} {}", helper.name, helper.usage) } else { usage(helper) }
    }

    fn arity(&mut self, helper: &Helper, args: &[Ex], at: Range<usize>) -> Option<()> {
        if (helper.min..=helper.max).contains(&args.len()) {
            return Some(());
        }
        let needs = match (helper.min, helper.max) {
            (1, 1) => "1 argument".to_owned(),
            (min, max) if min == max => format!("{min} arguments"),
            (1, usize::MAX) => "at least 1 argument".to_owned(),
            (min, usize::MAX) => format!("at least {min} arguments"),
            (min, max) => format!("{min} or {max} arguments"),
        };
        let message = format!("`{}` needs {needs}, found {}", helper.name, args.len());
        self.fail(
            TemplateProblem::error("helper-arguments", at, message).help(format!("write `{}`", self.usage(helper))),
        );
        None
    }

    /// A comparison with `null` deals with null, and one with other literals tells of what kind the path must be.
    fn compared(&mut self, helper: &Helper, args: &[Ex], first: usize) {
        let others = match (helper.name, args) {
            ("eq" | "ne" | "gt" | "gte" | "lt" | "lte", _) => args,
            ("in", [_, Ex { kind: ExKind::Call(list), .. }]) if list.helper.name == LIST => &list.args,
            _ => return,
        };
        let is_equality = matches!(helper.name, "eq" | "ne" | "in");
        let compared =
            self.references[first..].iter_mut().filter(|read| args.iter().any(|arg| read.range == arg.range));
        for reference in compared {
            reference.division = args.iter().find_map(super::division::whole_division).map(|ex| ex.range.clone());
            for literal in others.iter().filter_map(Ex::literal) {
                match literal {
                    Value::Null => reference.allows_null |= is_equality,
                    other => reference.compared = Some(other.kind()),
                }
                if is_equality {
                    reference.equals.extend(literal.as_str().map(str::to_owned));
                }
            }
        }
    }

    /// Literal paths are references.
    fn literal_path(&mut self, helper: &Helper, args: &[Ex]) {
        if !helper.takes_path() {
            return;
        }
        let ExKind::Literal(Value::Str(path)) = &args[1].kind else {
            self.fail(
                TemplateProblem::error("path-not-literal", args[1].range.clone(), "expected a quoted path")
                    .help(format!("write `{}`", self.usage(helper))),
            );
            return;
        };
        let (path, is_optional) = helpers::optional(path);
        let path: Vec<String> = path.split('.').map(str::to_owned).collect();
        let single = helper.name == "get";
        let base = match self.hosts_in(&args[0]) {
            Some((hosts, one)) if one == single => RefBase::HostsOf(hosts),
            _ => RefBase::Local,
        };
        // Its place is what is between the quotes.
        let range = args[1].range.start + 1..args[1].range.end - 1;
        let allows_null = helper.name != "pluck" || is_optional;
        self.references.push(Reference::new(path, base, range, allows_null));
    }

    /// Literal patterns are compiled.
    fn literal_regex(&mut self, helper: &Helper, args: &[Ex]) -> Option<regex::Regex> {
        let ExKind::Literal(Value::Str(pattern)) = &args.get(1)?.kind else { return None };
        // the evaluation refuses an empty one
        if helper.name != "matches" || pattern.is_empty() {
            return None;
        }
        helpers::pattern(pattern)
            .map_err(|why| self.fail(TemplateProblem::error("bad-regex", args[1].range.clone(), why.to_string())))
            .ok()
    }

    /// A path with `more` segments behind it: what it starts from is resolved, and it is noted.
    pub(super) fn path(&mut self, written: &str, more: &[String], range: Range<usize>, lenient: bool) -> Option<Ex> {
        if let Some(helper) = helpers::find(written).filter(|helper| helper.is_reserved())
            && self.find_param(written).is_none()
        {
            let this = match self.block_depth() {
                0 => String::new(),
                _ => format!("; a field of that name is `this.{written}`"),
            };
            let message = format!("missing arguments for the function `{written}`");
            let help = format!("write `{}`{this}", self.usage(helper));
            return self.fail(TemplateProblem::error("helper-arguments", range, message).help(help));
        }
        let resolved = self.resolve(written).filter(|(base, _)| more.is_empty() || base.has_fields());
        let Some((base, mut segments)) = resolved else {
            let help = if written.contains("..") {
                "`../` can only be used inside `#each` and `#with`"
            } else {
                "join names with dots: `outputs.see.node_id`"
            };
            let message = format!("invalid path `{written}`");
            return self.fail(TemplateProblem::error("template-syntax", range, message).help(help));
        };
        if base == PathBase::Frame(0)
            && let Some(help) = self.instead_of_name(written, &segments[0])
        {
            return self.fail(
                TemplateProblem::error("unknown-name", range, format!("there is no name `{written}`")).help(help),
            );
        }
        segments.extend_from_slice(more);
        self.note(base, &segments, &range, lenient);
        Some(Ex { kind: ExKind::Path(PathEx { base, segments }), range })
    }

    /// Suggests a fix for a token that looks like a name but cannot be one.
    fn instead_of_name(&self, written: &str, root: &str) -> Option<String> {
        let is_number = root.starts_with(|c: char| c.is_ascii_digit());
        let has_sign = |(left, _): (&str, &str)| is_number || self.find_param(left).is_some();
        Some(match written {
            "True" | "False" => format!("write `{}`", written.to_lowercase()),
            "None" | "none" | "nil" => "write `null`, or quote a string".to_owned(),
            _ if written.starts_with('[') && !is_name(root) => "the prefix form has no lists".to_owned(),
            _ if written.matches('.').count() < 2 && written.split_once(['-', '/']).is_some_and(has_sign) => {
                "put spaces around `-` and `/`, or quote a string".to_owned()
            }
            _ if is_number && written.parse::<Dur>().is_ok() => format!("write `duration(\"{written}\")`"),
            _ if is_number && written.parse::<Size>().is_ok() => format!("write `size(\"{written}\")`"),
            _ => return None,
        })
    }
}

fn is_name(word: &str) -> bool {
    !matches!(word, "" | "true" | "false" | "null") && word.chars().all(|c| c.is_ascii_alphabetic() || c == '_')
}

/// Whether these words have nothing that only the other form has.
fn looks_prefix(tokens: &[Token]) -> bool {
    let is_sign = |token: &Token| matches!(token.kind, TokenKind::Operator(_) | TokenKind::Pipe);
    let is_infix = |pair: &[Token]| match (&pair[0].kind, &pair[1].kind) {
        (TokenKind::Name(_), TokenKind::Open) => pair[0].range.end == pair[1].range.start,
        (before, TokenKind::Name(word)) => {
            *before != TokenKind::Open && (word == "is" || KEYWORDS.contains(&word.as_str()))
        }
        _ => false,
    };
    let has_brackets = matches!(tokens, [Token { kind: TokenKind::Name(name), .. }] if name.contains('['));
    !tokens.iter().any(is_sign) && !tokens.windows(2).any(is_infix) && !has_brackets
}
