//! Decodes guards.

use std::time::Duration;

use refloat_base::diag::Diagnostics;
use refloat_base::patience::stretch;
use refloat_base::span::Span;
use refloat_inventory::Selector;
use refloat_template::Expr;
use refloat_text::{self as text, HostAmount, Node, OneOrMany, Sp, Tree};

use crate::probe::{self, PROBE_KEYS, Probe};

use super::fields::{CountFields, EveryFields, GuardFields, PortFields, QuorumFields, ValueFields};
use super::model::{CountBound, Guard, GuardKind, HostCondition, PortCondition};

pub(crate) const KINDS: &[&str] = &["every", "count", "agree", "differ", "down", "up", "quorum", "no_quorum"];

impl CountBound {
    /// Decodes `exactly`, `at_least` or `at_most`, and reports more than one.
    pub fn decode(
        exactly: Option<Sp<HostAmount>>,
        at_least: Option<Sp<HostAmount>>,
        at_most: Option<Sp<HostAmount>>,
        diags: &Diagnostics,
    ) -> Option<Self> {
        let exactly = exactly.map(|q| (q.span, Self::Exactly(q.value)));
        let at_least = at_least.map(|q| (q.span, Self::AtLeast(q.value)));
        let at_most = at_most.map(|q| (q.span, Self::AtMost(q.value)));
        let mut all: Vec<(Span, Self)> = [exactly, at_least, at_most].into_iter().flatten().collect();
        all.sort_by_key(|(span, _)| *span);
        if let [(first, _), (second, _), ..] = all.as_slice() {
            diags
                .error("two-amounts", *second, "write one of `exactly`, `at_least`, `at_most`")
                .label("the second amount")
                .and(*first, "the first amount");
        }
        all.first().map(|(_, amount)| *amount)
    }
}

impl Guard {
    /// Decodes one guard or a list of guards.
    pub fn decode_all(tree: &Tree, diags: &Diagnostics) -> Vec<Self> {
        match &tree.value {
            Node::List(items) if items.is_empty() => {
                let message = "the list of guards is empty";
                diags.error("nothing-here", tree.span, message);
                Vec::new()
            }
            Node::List(items) => items.iter().filter_map(|item| Self::decode(item, diags)).collect(),
            _ => Self::decode(tree, diags).into_iter().collect(),
        }
    }

    pub fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        if !matches!(tree.value, Node::Map(_)) {
            diags
                .error("wrong-type", tree.span, format!("a guard must be a map, found {}", tree.value.kind()))
                .help("write for example `{ that: params.x == 1, message: … }`");
            return None;
        }
        let (_, own) = text::split(tree, PROBE_KEYS);
        let named: Vec<_> = KINDS.iter().filter_map(|key| text::key_span(tree, key).map(|span| (*key, span))).collect();
        one_guard(tree, &named, diags);
        let fields: GuardFields = text::decode_beside(&own, PROBE_KEYS, diags)?;
        let that: Vec<Expr> = fields.that.map(|many| many.0).unwrap_or_default();
        // decode all forms for their errors, although only one is allowed
        let mut kinds: Vec<GuardKind> = Vec::new();
        strays(tree, PROBE_KEYS, diags);
        if Probe::is_one(tree) {
            kinds.extend(Probe::decode(tree, diags).map(|probe| GuardKind::Here(probe, that.clone())));
        }
        kinds.extend(fields.every.and_then(|tree| every(&tree, diags)));
        kinds.extend(fields.count.and_then(|tree| count(&tree, diags)));
        kinds.extend(fields.agree.and_then(|tree| valued(&tree, diags, GuardKind::Agree)));
        kinds.extend(fields.differ.and_then(|tree| valued(&tree, diags, GuardKind::Differ)));
        kinds.extend(fields.down.and_then(|tree| ports(&tree, diags)).map(GuardKind::Down));
        kinds.extend(fields.up.and_then(|tree| ports(&tree, diags)).map(GuardKind::Up));
        kinds.extend(fields.quorum.and_then(|tree| quorum(&tree, diags, GuardKind::Quorum)));
        kinds.extend(fields.no_quorum.and_then(|tree| quorum(&tree, diags, GuardKind::NoQuorum)));
        let broken = diags.has_errors_within(tree.span);
        if kinds.is_empty() && named.is_empty() && that.is_empty() && !broken {
            diags
                .error("no-guard", tree.span, "this guard is empty")
                .help(format!("write `that`, a probe, or one of {}", KINDS.join(", ")));
        }
        let within = stretch(fields.within.map_or(Duration::ZERO, |within| within.0));
        let mut kinds = kinds.into_iter();
        let kind = kinds.next().unwrap_or(GuardKind::That(that));
        let also = kinds.collect();
        Some(Self { span: tree.span, kind, message: fields.message, within, broken, also })
    }
}

/// Reports a `count` without an amount, and returns a placeholder.
fn no_amount(tree: &Tree, diags: &Diagnostics) -> CountBound {
    // an invalid amount is already reported
    if ["exactly", "at_least", "at_most"].iter().all(|key| text::key_span(tree, key).is_none()) {
        diags
            .error("no-amount", tree.span, "`count` without an amount")
            .help("add one of `exactly: n`, `at_least: n`, `at_most: n`");
    }
    CountBound::AtLeast(HostAmount::Number(1))
}

fn every(tree: &Tree, diags: &Diagnostics) -> Option<GuardKind> {
    let (_, own) = text::split(tree, PROBE_KEYS);
    let fields: EveryFields = text::decode_beside(&own, PROBE_KEYS, diags)?;
    let when = fields.when.map(|many| many.0).unwrap_or_default();
    Some(GuardKind::Every(members(tree, &fields.hosts, fields.that, diags), when))
}

fn count(tree: &Tree, diags: &Diagnostics) -> Option<GuardKind> {
    let (_, own) = text::split(tree, PROBE_KEYS);
    let fields: CountFields = text::decode_beside(&own, PROBE_KEYS, diags)?;
    let amount = CountBound::decode(fields.exactly, fields.at_least, fields.at_most, diags);
    let members = members(tree, &fields.hosts, fields.that, diags);
    Some(GuardKind::Count(members, amount.unwrap_or_else(|| no_amount(tree, diags))))
}

fn members(tree: &Tree, hosts: &Tree, that: Option<OneOrMany<Expr>>, diags: &Diagnostics) -> HostCondition {
    strays(tree, PROBE_KEYS, diags);
    let hosts = Selector::decode_anyway(hosts, diags);
    let probe = if Probe::is_one(tree) { Probe::decode(tree, diags) } else { None };
    let that: Vec<Expr> = that.map(|many| many.0).unwrap_or_default();
    if that.is_empty() && probe.is_none() && !diags.has_errors_within(tree.span) {
        diags.error("no-guard", tree.span, "no condition for these hosts").help("add a probe or `that`");
    }
    HostCondition { hosts, probe, that }
}

/// Reports a second guard in one map, which would never be evaluated.
fn one_guard(tree: &Tree, named: &[(&str, Span)], diags: &Diagnostics) {
    let Some(&(first, one)) = named.first() else { return };
    let beside = named.get(1).copied().or_else(|| {
        let mut keys = PROBE_KEYS.iter().copied().chain(["that"]);
        keys.find_map(|key| text::key_span(tree, key).map(|span| (key, span)))
    });
    if let Some((second, two)) = beside {
        diags
            .error("two-guards", two, format!("`{second}` beside `{first}`: expected one guard per entry"))
            .and(one, "the first guard")
            .help("make them two entries of a list");
    }
}

/// Reports probe options without a probe, and an unused `value`.
fn strays(tree: &Tree, probe_keys: &[&str], diags: &Diagnostics) {
    let probed = Probe::is_one(tree);
    for key in probe_keys {
        let Some(span) = text::key_span(tree, key) else { continue };
        // already reported as a second guard
        if diags.has_errors_within(span) {
            continue;
        }
        if !probed {
            let words = format!("`{key}` is an option of a probe, but there is no probe");
            diags.error("no-probe", span, words).help("add a probe, or remove it");
        } else if *key == "value" {
            diags
                .error("no-effect", span, "a guard has no `value`: it checks the whole `result`")
                .help("write it in `that`; only `agree` and `differ` compare a `value`");
        }
    }
}

/// Decodes `agree` or `differ`. Their `value` belongs to the guard, not to its probe.
fn valued(tree: &Tree, diags: &Diagnostics, kind: fn(HostCondition, Expr) -> GuardKind) -> Option<GuardKind> {
    let probe_keys: Vec<&str> = PROBE_KEYS.iter().copied().filter(|key| *key != "value").collect();
    let (of_probe, own) = text::split(tree, &probe_keys);
    let fields: ValueFields = text::decode_beside(&own, &probe_keys, diags)?;
    strays(&of_probe, &probe_keys, diags);
    let hosts = Selector::decode_anyway(&fields.hosts, diags);
    let probe = if Probe::is_one(tree) { Probe::decode(&of_probe, diags) } else { None };
    Some(kind(HostCondition { hosts, probe, that: Vec::new() }, fields.value))
}

fn ports(tree: &Tree, diags: &Diagnostics) -> Option<PortCondition> {
    let fields: PortFields = text::decode(tree, diags)?;
    let from = match &fields.from {
        Some(from) => Selector::decode_anyway(from, diags),
        None => Selector::controller(tree.span),
    };
    let ports: Vec<_> = fields.ports.iter().filter_map(|port| probe::decode_port(port, diags)).collect();
    if ports.is_empty() && !diags.has_errors_within(tree.span) {
        let at = text::key_span(tree, "ports").unwrap_or(tree.span);
        diags.error("no-ports", at, "`ports` is empty").help("for example `ports: [ 8300 ]`");
    }
    Some(PortCondition { hosts: Selector::decode_anyway(&fields.hosts, diags), ports, from })
}

fn quorum(tree: &Tree, diags: &Diagnostics, kind: fn(Selector, Selector) -> GuardKind) -> Option<GuardKind> {
    let fields: QuorumFields = text::decode(tree, diags)?;
    Some(kind(Selector::decode_anyway(&fields.hosts, diags), Selector::decode_anyway(&fields.of, diags)))
}
