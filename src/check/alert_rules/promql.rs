//! Works out which labels the result of a query can have.

use std::collections::BTreeSet;

use promql_parser::label::{Labels, MatchOp};
use promql_parser::parser::token::{T_COUNT_VALUES, T_LAND, T_LOR, T_LUNLESS};
use promql_parser::parser::{self, AggregateExpr, BinaryExpr, Call, Expr, LabelModifier, VectorMatchCardinality};

/// The parser recurses, so it gets no query with more words, operators and brackets than this.
const MAX_SIGNS: usize = 500;

type Names = BTreeSet<String>;

/// The labels that a result can have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kept {
    /// It is a number or a string, and no series.
    Scalar,
    Only(Names),
    AllBut(Names),
}

const ANY: Kept = Kept::AllBut(Names::new());

impl Kept {
    pub(super) fn may_have(&self, label: &str) -> bool {
        match self {
            Self::Scalar => false,
            Self::Only(names) => names.contains(label),
            Self::AllBut(names) => !names.contains(label),
        }
    }

    fn union(self, other: Self) -> Self {
        match (self, other) {
            (Self::Scalar, one) | (one, Self::Scalar) => one,
            (Self::Only(one), Self::Only(other)) => Self::Only(&one | &other),
            (Self::AllBut(one), Self::AllBut(other)) => Self::AllBut(&one & &other),
            (Self::AllBut(lost), Self::Only(kept)) | (Self::Only(kept), Self::AllBut(lost)) => {
                Self::AllBut(&lost - &kept)
            }
        }
    }

    fn only(&self, names: Names) -> Self {
        Self::Only(names.into_iter().filter(|name| self.may_have(name)).collect())
    }

    fn without(self, names: &Names) -> Self {
        match self {
            Self::Scalar => self,
            Self::Only(kept) => Self::Only(&kept - names),
            Self::AllBut(lost) => Self::AllBut(&lost | names),
        }
    }
}

/// `None` if the query cannot be read.
pub(super) fn kept(query: &str) -> Option<Kept> {
    if query.split_whitespace().count() + query.matches(['(', '[', '+', '-', '*', '/', '%', '^', '<', '>', '=']).count()
        > MAX_SIGNS
    {
        return None;
    }
    parser::parse(query).ok().map(|query| of(&query))
}

fn of(query: &Expr) -> Kept {
    match query {
        Expr::NumberLiteral(_) | Expr::StringLiteral(_) => Kept::Scalar,
        Expr::Paren(inner) => of(&inner.expr),
        Expr::Unary(inner) => of(&inner.expr),
        Expr::Subquery(inner) => of(&inner.expr),
        Expr::Binary(binary) => of_binary(binary),
        Expr::Aggregate(aggregation) => of_aggregation(aggregation),
        Expr::Call(call) => of_call(call),
        Expr::VectorSelector(_) | Expr::MatrixSelector(_) | Expr::Extension(_) => ANY,
    }
}

fn of_binary(binary: &BinaryExpr) -> Kept {
    let left = of(&binary.lhs);
    let right = of(&binary.rhs);
    if matches!(binary.op.id(), T_LAND | T_LUNLESS) {
        return left;
    }
    if binary.op.id() == T_LOR || left == Kept::Scalar || right == Kept::Scalar {
        return left.union(right);
    }
    let Some(modifier) = &binary.modifier else { return left };
    match (&modifier.card, &modifier.matching) {
        (VectorMatchCardinality::ManyToOne(added), _) => left.union(Kept::Only(names(added))),
        (VectorMatchCardinality::OneToMany(added), _) => right.union(Kept::Only(names(added))),
        (_, Some(LabelModifier::Include(on))) => left.only(names(on)),
        (_, Some(LabelModifier::Exclude(ignored))) => left.without(&names(ignored)),
        (_, None) => left,
    }
}

fn of_aggregation(aggregation: &AggregateExpr) -> Kept {
    let given = of(&aggregation.expr);
    // these choose among series, and merge none
    if ["topk", "bottomk", "limitk", "limit_ratio"].contains(&aggregation.op.to_string().as_str()) {
        return given;
    }
    let merged = match &aggregation.modifier {
        Some(LabelModifier::Include(by)) => given.only(names(by)),
        Some(LabelModifier::Exclude(without)) => given.without(&names(without)),
        None => Kept::Only(Names::new()),
    };
    if aggregation.op.id() == T_COUNT_VALUES { merged.union(label_named(aggregation.param.as_deref())) } else { merged }
}

fn of_call(call: &Call) -> Kept {
    let argument = |at: usize| call.args.args.get(at).map(Box::as_ref);
    let given = call.args.args.iter().map(|argument| of(argument)).fold(Kept::Only(Names::new()), Kept::union);
    match call.func.name {
        "scalar" | "time" | "pi" => Kept::Scalar,
        "label_replace" | "label_join" => given.union(label_named(argument(1))),
        "histogram_quantile" => given.without(&Names::from(["le".to_owned()])),
        "absent" | "absent_over_time" => Kept::Only(argument(0).map(equalities).unwrap_or_default()),
        "info" => ANY,
        _ => given,
    }
}

/// The label that an argument names.
fn label_named(argument: Option<&Expr>) -> Kept {
    match argument {
        Some(Expr::StringLiteral(name)) => Kept::Only(Names::from([name.val.clone()])),
        _ => ANY,
    }
}

/// The labels that `absent` takes from its selector.
fn equalities(argument: &Expr) -> Names {
    let selector = match argument {
        Expr::Paren(inner) => return equalities(&inner.expr),
        Expr::VectorSelector(selector) => selector,
        Expr::MatrixSelector(range) => &range.vs,
        _ => return Names::new(),
    };
    let equal = selector.matchers.matchers.iter().filter(|matcher| matcher.op == MatchOp::Equal);
    equal.map(|matcher| matcher.name.clone()).collect()
}

fn names(labels: &Labels) -> Names {
    labels.labels.iter().cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_follow_the_query() {
        for (query, labels) in [
            (r#"up{job="a)"} == 0 # sum("#, "instance job pod"),
            ("sum(up) < 1", ""),
            ("sum by (job) (rate(x[5m])) > 1e-3", "job"),
            ("100 * (1 - AVG(x offset -5m) BY (instance, pod)) > bool -1", "instance pod"),
            ("max without (instance) (x)", "job pod"),
            ("sum by (instance) (sum by (job) (x))", ""),
            ("topk by (job) (3, x)", "instance job pod"),
            ("x / on (job) y", "job"),
            ("x / ignoring (job) y > 2 * 3", "instance pod"),
            ("sum by (job) (x) * on (job) group_left (pod) y", "job pod"),
            ("sum by (job) (x) * on (job) group_right y", "instance job pod"),
            ("x * on (job) group_left (sum by (job) (y))", "instance job pod"),
            ("sum by (job) (x) > 0 and on (job) y", "job"),
            ("sum by (job) (x) or sum by (pod) (y) unless z", "job pod"),
            ("time() - max_over_time(max by (pod) (x)[1h:1m]) > scalar(y)", "pod"),
            (r#"label_replace(sum(x), "instance", "$1", "a", "(.*)")"#, "instance"),
            (r#"absent(up{job="a", pod=~"b"})"#, "job"),
            ("vector(1)", ""),
            (&format!("{}sum(x){}", "(".repeat(490), ")".repeat(490)), ""),
            (&format!("sum(x){}", "+1".repeat(490)), ""),
            ("sum(x", "instance job pod"),
            (&format!("{}sum(x){}", "(".repeat(5_000), ")".repeat(5_000)), "instance job pod"),
        ] {
            let found =
                ["instance", "job", "pod"].into_iter().filter(|label| kept(query).unwrap_or(ANY).may_have(label));
            assert_eq!(found.collect::<Vec<_>>().join(" "), labels, "{query:.80}");
        }
    }
}
