//! Lowers terms to an expression: every operator becomes a call, and `x => …` opens a scope as `#each` does.

use std::ops::Range;

use super::ast::{Ex, ExKind};
use super::helpers::{self, Helper, INDEX, MAYBE};
use super::parse::{Called, Parser};
use super::problem::TemplateProblem;
use super::reference::{RefBase, Reference};
use super::term::{Applied, Style, Term, TermKind, usage};
use super::value::Value;

impl Parser<'_> {
    /// `lenient`: null is dealt with where the term stands.
    pub(super) fn term(&mut self, term: &Term, lenient: bool) -> Option<Ex> {
        let range = term.range.clone();
        match &term.kind {
            TermKind::Literal(value) => Some(Ex { kind: ExKind::Literal(value.clone()), range }),
            TermKind::Path(written) => self.path(written, &[], range, lenient),
            TermKind::Call(call) if matches!(call.name.as_str(), INDEX | MAYBE) => self.access(call, range, lenient),
            TermKind::Call(call) => self.applied(call, range),
            TermKind::Lambda(..) => self.fail(
                TemplateProblem::error("helper-arguments", range, "`=>` does not work here")
                    .help("write `list.all(x => …)`; so do `any`, `map`, `filter` and `find`"),
            ),
        }
    }

    fn applied(&mut self, call: &Applied, range: Range<usize>) -> Option<Ex> {
        let is_operator = call.style == Style::Operator;
        let called = |helper| Called { helper, at: call.at.clone(), range: range.clone(), is_operator };
        if let (Some(helper), [list, Term { kind: TermKind::Lambda(name, body), .. }]) =
            (helpers::find_loop(&call.name), call.args.as_slice())
        {
            let args = self.lambda(list, name, body)?;
            return self.call(called(helper), args, self.references.len());
        }
        let helper = helpers::find(&call.name).or_else(|| helpers::find_bracket(&call.name));
        let Some(helper) = helper else { return self.fail(self.no_function(&call.name, call.at.clone())) };
        if call.name == "find" && call.args.len() == 2 {
            return self.fail(needs_lambda(helpers::find_loop("find")?, call.at.clone()));
        }
        let first = self.references.len();
        let args: Vec<_> =
            call.args.iter().enumerate().map(|(position, arg)| self.term(arg, helper.takes_null(position))).collect();
        self.call(called(helper), args.into_iter().collect::<Option<_>>()?, first)
    }

    /// The list, and the body in the scope of an item.
    fn lambda(&mut self, list: &Term, name: &str, body: &Term) -> Option<Vec<Ex>> {
        let list = self.term(list, false);
        self.frames.push(self.frame_of_item(list.as_ref(), name));
        let body = self.term(body, false);
        self.frames.pop();
        Some(vec![list?, body?])
    }

    /// Fields and indexes. Behind a path, literal keys are a part of it, and so of what is known to be read.
    fn access(&mut self, call: &Applied, range: Range<usize>, lenient: bool) -> Option<Ex> {
        let (helper, [of, keys @ ..]) = (helpers::find_bracket(&call.name)?, call.args.as_slice()) else { return None };
        let lenient = lenient || call.name == MAYBE;
        let (of, keys) = match &of.kind {
            TermKind::Path(written) if call.name == INDEX || has_declared_fields(written) => {
                let more = literal_keys(keys);
                let (literal, keys) = keys.split_at(more.len());
                if keys.is_empty() {
                    return self.path(written, &more, range, lenient);
                }
                let end = literal.last().map_or(of.range.end, |key| key.range.end);
                let end = end + usize::from(self.source[end..].starts_with(']'));
                (self.path(written, &more, of.range.start..end, lenient), keys)
            }
            _ => (self.term(of, lenient), keys),
        };
        if let Some(of) = &of {
            self.note_keys(of, keys, lenient);
        }
        let args: Vec<_> = [of].into_iter().chain(keys.iter().map(|key| self.term(key, false))).collect();
        let called = Called { helper, at: call.at.clone(), range, is_operator: true };
        self.call(called, args.into_iter().collect::<Option<_>>()?, self.references.len())
    }

    /// Records the fields read from a computed host: `first(targets.web).vars.port`, `targets.web[-1].name`.
    fn note_keys(&mut self, of: &Ex, keys: &[Term], allows_null: bool) {
        let Some((hosts, is_one)) = self.hosts_in(of) else { return };
        let keys = &keys[usize::from(!is_one)..];
        let path = literal_keys(keys);
        if let Some(last) = keys[..path.len()].last() {
            let range = keys[0].range.start..last.range.end;
            self.references.push(Reference::new(path, RefBase::HostsOf(hosts), range, allows_null));
        }
    }

    pub(super) fn no_function(&self, name: &str, at: Range<usize>) -> TemplateProblem {
        let unknown = |at| TemplateProblem::error("unknown-helper", at, format!("there is no function `{name}`"));
        match (helpers::find_loop(name), helpers::near(name)) {
            (Some(_), _) if self.is_handlebars => unknown(at).help("compute the value in a `set` step"),
            (Some(helper), _) => needs_lambda(helper, at),
            (None, Some(near)) => unknown(at).help(format!("did you mean `{near}`?")),
            (None, None) if name.contains('.') && !self.is_handlebars => {
                unknown(at).help("put an operator between two values: `a == b`")
            }
            (None, None) => unknown(at),
        }
    }
}

fn needs_lambda(helper: &Helper, at: Range<usize>) -> TemplateProblem {
    TemplateProblem::error("helper-arguments", at, format!("`{}` needs a list and `x => …`", helper.name))
        .help(format!("write `{}`", usage(helper)))
}

/// Whether a path leads to `result` or to the outputs of a step. Their fields are known, so `?.` excuses no other name.
fn has_declared_fields(written: &str) -> bool {
    match written.split('.').collect::<Vec<_>>().as_slice() {
        ["result"] | ["outputs", _] | ["targets", .., "outputs", _] => true,
        [item, "outputs", _] => !["result", "params", "vars", "item"].contains(item),
        _ => false,
    }
}

/// The first keys, as far as they can be segments of a path.
fn literal_keys(keys: &[Term]) -> Vec<String> {
    let segment = |key: &Term| match &key.kind {
        TermKind::Literal(Value::Str(name)) => Some(name.to_string()),
        TermKind::Literal(Value::Int(n)) if *n >= 0 => Some(n.to_string()),
        _ => None,
    };
    keys.iter().map_while(segment).collect()
}
