//! `pick`: targets that are subsets of others, chosen when the step runs.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use refloat_action::guard::CountBound;
use refloat_base::diag::Diagnostics;
use refloat_inventory::Selector;
use refloat_template::{AnyText, Expr};
use refloat_text::{self as text, HostAmount, Node, OneOrMany, Sp, Tree};

/// One entry of a `pick`.
#[derive(Clone, Debug)]
pub struct Pick {
    pub name: Sp<String>,
    pub from: Selector,
    /// Only those that answered at the run's start (`true`), or only those that did not.
    pub reachable: Option<bool>,
    /// Only those of whom this is true.
    pub r#where: Vec<Expr>,
    /// Only the one that ranks first.
    pub ranking: Option<Ranking>,
    /// Number of hosts to keep.
    pub amount: CountBound,
}

/// Sort keys for candidates, compared in order.
#[derive(Clone, Debug)]
pub enum Ranking {
    /// The largest wins.
    Highest(Vec<Expr>),
    /// The smallest wins.
    Lowest(Vec<Expr>),
}

impl Ranking {
    pub fn expressions(&self) -> &[Expr] {
        match self {
            Self::Highest(list) | Self::Lowest(list) => list,
        }
    }
}

/// Choose hosts when the step runs.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "pick-one", deny_unknown_fields)]
pub(super) struct Fields {
    /// The hosts to choose from.
    #[schemars(with = "refloat_inventory::Selector")]
    from: Tree,
    /// Only hosts that are reachable (`true`) or unreachable (`false`).
    reachable: Option<bool>,
    /// Only hosts for which this is true.
    r#where: Option<OneOrMany<Expr>>,
    /// The host with the highest value; in a list, later values break ties.
    highest: Option<OneOrMany<Expr>>,
    /// The host with the lowest value; in a list, later values break ties.
    lowest: Option<OneOrMany<Expr>>,
    /// The exact number of hosts.
    exactly: Option<Sp<HostAmount>>,
    /// The fewest hosts, as a number or a percentage.
    at_least: Option<Sp<HostAmount>>,
    /// The most hosts, as a number or a percentage.
    at_most: Option<Sp<HostAmount>>,
}

impl Pick {
    pub(super) fn decode_all(tree: &Tree, diags: &Diagnostics) -> Option<Vec<Self>> {
        let entries: IndexMap<Sp<String>, Tree> = text::decode(tree, diags)?;
        Some(entries.into_iter().filter_map(|(name, tree)| Self::decode(name, &tree, diags)).collect())
    }

    /// The names that a `pick` gives, understood or not.
    pub(super) fn names(tree: &Tree) -> Vec<String> {
        tree.entries().iter().map(|(name, _)| name.value.clone()).collect()
    }

    fn decode(name: Sp<String>, tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        if !text::is_snake(&name.value) {
            diags.push(text::not_snake(&name));
        }
        if !matches!(tree.value, Node::Map(_)) {
            diags
                .error("wrong-type", tree.span, format!("expected a map, found {}", tree.value.kind()))
                .help("write for example `{ from: servers, reachable: true }`");
            return None;
        }
        let fields: Fields = text::decode(tree, diags)?;
        let ranking = match (fields.highest, fields.lowest) {
            (Some(list), None) => Some(Ranking::Highest(list.0)),
            (None, Some(list)) => Some(Ranking::Lowest(list.0)),
            (None, None) => None,
            (Some(mut list), Some(more)) => {
                let at = text::key_span(tree, "lowest").unwrap_or(tree.span);
                diags.error("two-rankings", at, "expected one of `highest` and `lowest`, found both");
                list.0.extend(more);
                Some(Ranking::Highest(list.0))
            }
        };
        let written = CountBound::decode(fields.exactly, fields.at_least, fields.at_most, diags);
        let usual = if ranking.is_some() {
            CountBound::Exactly(HostAmount::Number(1))
        } else {
            CountBound::AtLeast(HostAmount::Number(1))
        };
        let amount = written.unwrap_or(usual);
        let one = matches!(
            amount,
            CountBound::Exactly(HostAmount::Number(1))
                | CountBound::AtLeast(HostAmount::Number(0 | 1))
                | CountBound::AtMost(_)
        );
        if ranking.is_some() && !one {
            let at = ["exactly", "at_least"].iter().find_map(|key| text::key_span(tree, key)).unwrap_or(tree.span);
            let message = "`highest` and `lowest` choose exactly one host";
            diags.error("wrong-value", at, message).help("remove the amount or the ranking");
        }
        Some(Self {
            name,
            from: Selector::decode_anyway(&fields.from, diags),
            reachable: fields.reachable,
            r#where: fields.r#where.map(|many| many.0).unwrap_or_default(),
            ranking,
            amount,
        })
    }

    /// Every expression, for the reference check.
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        self.r#where.iter().for_each(|e| visit(e));
        if let Some(ranking) = &self.ranking {
            ranking.expressions().iter().for_each(|e| visit(e));
        }
    }
}
