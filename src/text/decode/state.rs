//! State kept between decoding rounds: the dropped nodes and the diagnostics.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;

use super::error::{Error, Parts};
use crate::limits::MAX_FINDINGS;
use crate::other_tools;
use crate::tree::{Node, Sp, Tree};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::nearest::suggest;
use refloat_base::span::Span;

/// Rounds of one text: more than its findings, since consequences need rounds too.
const MAX_ROUNDS: usize = 2_000;

/// The identity of a node within one decoding: its address in the borrowed tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct NodeId(usize);

impl NodeId {
    pub(super) fn of(tree: &Tree) -> Self {
        Self(std::ptr::from_ref(tree) as usize)
    }
}

#[derive(Debug, Default)]
pub(super) struct State<'a> {
    taken: RefCell<HashSet<NodeId>>,
    /// Required keys that are missing: reported, and from then on they have a stand-in.
    filled: RefCell<HashSet<(NodeId, &'static str)>>,
    /// Keys of another vocabulary that shares the map at the root.
    beside: Option<(NodeId, &'a [&'a str])>,
    /// Diagnostics already reported: each round sees the same unknown keys again.
    seen: RefCell<HashSet<(Span, String)>>,
    found: RefCell<Vec<Diagnostic>>,
    /// Keys that were meant by unknown ones: they are not missing as well.
    meant: RefCell<HashSet<(NodeId, String)>>,
    too_many: Cell<bool>,
}

impl<'a> State<'a> {
    pub(super) fn new(root: &Tree, beside: &'a [&'a str]) -> Self {
        Self { beside: Some((NodeId::of(root), beside)), ..Self::default() }
    }

    /// The keys of a struct that have a stand-in.
    pub(super) fn fills(&self, tree: &Tree) -> Vec<&'static str> {
        let node = NodeId::of(tree);
        self.filled.borrow().iter().filter(|(of, _)| *of == node).map(|(_, key)| *key).collect()
    }

    pub(super) fn is_taken(&self, tree: &Tree) -> bool {
        self.taken.borrow().contains(&NodeId::of(tree))
    }

    /// Whether something directly in this node was taken out; of a map, under `key` if one is given.
    pub(super) fn is_hurt(&self, tree: &Tree, key: Option<&str>) -> bool {
        match &tree.value {
            Node::List(items) => items.iter().any(|item| self.is_taken(item)),
            Node::Map(entries) => {
                entries.iter().any(|(k, v)| key.is_none_or(|wanted| wanted == k.value) && self.is_taken(v))
            }
            _ => false,
        }
    }

    pub(super) fn push(&self, diagnostic: Diagnostic) {
        let mut found = self.found.borrow_mut();
        if !self.seen.borrow_mut().insert((diagnostic.span.unwrap_or_default(), diagnostic.message.clone())) {
            return;
        }
        if found.len() < MAX_FINDINGS {
            found.push(diagnostic);
        } else {
            self.too_many.set(true);
        }
    }

    /// Records an error and takes its node out. `false` when there is nothing left to decode.
    pub(super) fn take_out(&self, root: &Tree, error: Error) -> bool {
        let Parts { node, missing, finding } = error.into_parts(root);
        let meant = missing.is_some_and(|key| self.meant.borrow().contains(&(node, key.to_owned())));
        if let Some(finding) = finding
            && !meant
        {
            self.push(finding);
        }
        let rounds = self.taken.borrow().len() + self.filled.borrow().len() + 1;
        if rounds >= MAX_ROUNDS {
            self.too_many.set(true);
        }
        if let Some(key) = missing
            && self.filled.borrow_mut().insert((node, key))
        {
            return !self.too_many.get();
        }
        let new = self.taken.borrow_mut().insert(node);
        new && node != NodeId::of(root) && !self.too_many.get()
    }

    pub(super) fn hand_over(self, root: Span, diags: &Diagnostics) {
        let found = self.found.into_inner();
        let last = Span { start: root.end, ..root };
        for finding in found {
            diags.push(finding);
        }
        if self.too_many.get() {
            let message = format!("more than {MAX_FINDINGS} errors; the rest of this file was not checked");
            diags.error("too-many-mistakes", last, message);
        }
    }

    /// The entries of a map without duplicates (the first counts) and without what was taken out.
    pub(super) fn entries<'t>(&self, entries: &'t [(Sp<String>, Tree)]) -> Vec<&'t (Sp<String>, Tree)> {
        let mut first: std::collections::HashMap<&str, Span> = std::collections::HashMap::with_capacity(entries.len());
        let mut kept = Vec::with_capacity(entries.len());
        for entry in entries {
            let (key, value) = entry;
            if let Some(before) = first.get(key.value.as_str()) {
                self.push(
                    Diagnostic::error("duplicate-key", key.span, format!("duplicate key `{}`", key.value))
                        .label("again here")
                        .and(*before, "first here"),
                );
                continue;
            }
            first.insert(&key.value, key.span);
            if !self.is_taken(value) {
                kept.push(entry);
            }
        }
        kept
    }

    /// An entry under a key that is not one of `known`.
    pub(super) fn unknown_key(&self, of: &Tree, key: &Sp<String>, value: &Tree, known: &[&str]) {
        let beside = self.beside.filter(|(node, _)| *node == NodeId::of(of)).map_or(&[][..], |(_, beside)| beside);
        let known = &[known, beside].concat();
        let mut finding = Diagnostic::error("unknown-key", key.span, format!("unknown key `{}`", key.value));
        // `{ a: b, c, d: e }`: the author meant the text `b, c`; such a key has neither colon nor value
        let broken = value.value == Node::Null && value.span.start == key.span.end && value.span.end == key.span.end;
        if broken {
            finding = finding
                .label("read as a key")
                .help("inside `{ }` a comma ends the value; quote a string that contains one");
        } else {
            if let Some(meant) = other_tools::meant(&key.value, known) {
                self.meant.borrow_mut().insert((NodeId::of(of), meant.to_owned()));
            }
            let answer = other_tools::answer(&key.value, known).map(|answer| answer.help.to_owned());
            finding = finding.maybe_help(answer.or_else(|| hint(other_tools::module(&key.value), known)));
        }
        self.push(finding);
    }
}

/// The nearest name, else the choice when it is short.
pub(super) fn hint(wrong: &str, known: &[&str]) -> Option<String> {
    let all = || (1..=17).contains(&known.len()).then(|| format!("known keys: {}", listed(known)));
    suggest(wrong, known.iter().copied()).or_else(all)
}

/// "`a`, `b`".
pub(super) fn listed(names: &[&str]) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}
