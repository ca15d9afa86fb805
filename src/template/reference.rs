//! The paths that a template or an expression reads, found statically.

use std::ops::Range;

use super::term::key;

/// The base of a path, as far as it is statically known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RefBase {
    /// The names of the language.
    Root,
    /// The fields of the hosts of this path: inside `#each targets.web`, or in `targets.web.map(h => h.vars.x)`.
    HostsOf(Vec<String>),
    /// An element of a list whose kind only the run knows: not checkable.
    Local,
}

/// One path that is read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// Its segments; empty when the element itself is meant (`this`).
    pub path: Vec<String>,
    pub base: RefBase,
    /// Byte range in the value.
    pub range: Range<usize>,
    /// Whether null is dealt with: before `??` or `?.`, under `empty` or `#if`, or compared with `null`.
    pub allows_null: bool,
    /// The kind of the literal that it is compared with, in words.
    pub compared: Option<&'static str>,
    /// The strings that `==`, `!=` or `in` compares it with.
    pub equals: Vec<String>,
    /// The division of whole numbers that it is compared with.
    pub(super) division: Option<Range<usize>>,
}

impl Reference {
    pub(super) fn new(path: Vec<String>, base: RefBase, range: Range<usize>, allows_null: bool) -> Self {
        Self { path, base, range, allows_null, compared: None, equals: Vec::new(), division: None }
    }

    /// The mistake in comparing it with a division, if its value has a fraction.
    pub fn dropped_fraction(&self) -> Option<super::TemplateProblem> {
        self.division.clone().map(super::division::dropped_fraction)
    }

    /// An expression that reads the same from anywhere; of a field of hosts, that of all of them.
    pub fn expression(&self) -> Option<String> {
        let keys = |path: &[String]| path.iter().map(|segment| key(segment)).collect::<String>();
        let rooted = |path: &[String]| path.split_first().map(|(root, rest)| format!("{root}{}", keys(rest)));
        match &self.base {
            RefBase::Root => rooted(&self.path),
            RefBase::HostsOf(hosts) => Some(format!("{}.map(h => h{})", rooted(hosts)?, keys(&self.path))),
            RefBase::Local => None,
        }
    }

    /// The path as it is written, `outputs.see.node_id`.
    pub fn dotted(&self) -> String {
        self.path.join(".")
    }
}
