//! Selectors: sets of hosts by name.
//!
//! `web`, `a:b`, `a:!b`, `a:&b`, `web-*`, `consul-[1:3]`, `web[0]`, `web[1:3]`, `web[-1]`, `web[1:]`, `controller`, `all`; a list
//! is the union of its texts. Brackets after a known name select positions in it (`lost[0]`); after anything else they are a
//! range of host names (`consul-[1:3]`). Resolving is pure: all names come from [`SelectorNames`].

mod decode;
mod describe;
mod parse;
mod resolve;

pub use resolve::{NameMeaning, SelectorNames};

use self::parse::{Term, Union};
use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_text::Sp;

#[derive(Clone, Debug, PartialEq)]
pub struct Selector {
    span: Span,
    unions: Vec<Union>,
    /// Whether a part could not be understood.
    broken: bool,
}

impl Selector {
    pub fn parse(text: &Sp<String>, diags: &Diagnostics) -> Option<Self> {
        Some(Self::parse_anyway(std::slice::from_ref(text), text.span, diags)).filter(|selector| !selector.broken)
    }

    /// Rewrites Ansible's spellings on the command line: commas between names, and `!name` or `&name` at the start.
    pub fn normalize(typed: &str) -> String {
        let terms: Vec<&str> = typed.split(',').map(str::trim).filter(|term| !term.is_empty()).collect();
        // as in Ansible, narrowing terms come last
        let (narrowing, mut adding): (Vec<&str>, Vec<&str>) =
            terms.iter().partition(|term| term.starts_with(['!', '&']));
        if adding.is_empty() && !narrowing.is_empty() {
            adding.push("all");
        }
        [adding, narrowing].concat().join(":")
    }

    /// Parses the valid texts; any other is reported, and makes the selector broken.
    pub(super) fn parse_anyway(texts: &[Sp<String>], span: Span, diags: &Diagnostics) -> Self {
        let mut unions = Vec::new();
        for text in texts {
            match Union::parse(text) {
                Ok(union) => unions.push(union),
                Err(diagnostic) => diags.push(diagnostic),
            }
        }
        Self { broken: unions.len() != texts.len() || unions.is_empty(), span, unions }
    }

    /// Whether a part was invalid. That was reported, and its hosts are unknown.
    pub const fn is_broken(&self) -> bool {
        self.broken
    }

    pub fn named(name: &str, span: Span) -> Self {
        Self { span, unions: vec![Union::named(name, span)], broken: false }
    }

    /// The selector of no host.
    pub const fn nobody(span: Span) -> Self {
        Self { span, unions: Vec::new(), broken: false }
    }

    pub const fn span(&self) -> Span {
        self.span
    }

    /// As it is written.
    pub fn text(&self) -> String {
        self.unions.iter().map(|union| union.text.as_str()).collect::<Vec<_>>().join(":")
    }

    /// The one name that it consists of, if it is that.
    pub fn single_name(&self) -> Option<&str> {
        match self.unions.as_slice() {
            [union] => union.single_name(),
            _ => None,
        }
    }

    /// The name of which it takes some positions, if it does only that: `web` of `web[1:]`.
    pub fn positions_in(&self) -> Option<&str> {
        let [union] = self.unions.as_slice() else { return None };
        match union.terms.as_slice() {
            [(_, Term::Bracket { base, .. } | Term::Slice { base, .. })] => Some(base),
            _ => None,
        }
    }

    /// Whether it can never be more than one host: one position, or the controller.
    pub fn is_one(&self) -> bool {
        matches!(self.unions.as_slice(), [union] if union.is_one())
    }

    /// The names that it uses, with their places: not the ranges and globs, and of `a[0]` the `a`. A name with brackets
    /// may still be the beginning of a range of hosts, so whether a name is known is asked by [`Selector::check`].
    pub fn names(&self) -> Vec<Sp<String>> {
        self.unions.iter().flat_map(Union::names).collect()
    }
}

#[cfg(test)]
mod model_tests;
#[cfg(test)]
mod tests;
