//! Works out which labels the result of a query can have. Whatever it cannot read may have any label.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

/// The deepest nesting that is read.
const MAX_DEPTH: usize = 64;

/// The binary operators, those that bind most loosely first.
const OPERATORS: [&[&str]; 6] =
    [&["or"], &["and", "unless"], &["==", "!=", "<", "<=", ">", ">="], &["+", "-"], &["*", "/", "%", "atan2"], &["^"]];

/// The aggregations that merge series. `topk` and its like choose among them.
const MERGING: [&str; 10] =
    ["avg", "count", "count_values", "group", "max", "min", "quantile", "stddev", "stdvar", "sum"];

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

/// A word, or the terms between two brackets.
enum Term<'a> {
    Word(&'a str),
    Round(Vec<Self>),
    Curly(Vec<Self>),
    Square,
}

impl Term<'_> {
    fn is_among(&self, words: &[&str]) -> bool {
        matches!(self, Self::Word(own) if words.iter().any(|word| own.eq_ignore_ascii_case(word)))
    }
}

pub(super) fn kept(query: &str) -> Kept {
    static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
        let strings = r#""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`"#;
        Regex::new(&format!(r"{strings}|#.*|[\d.]+[eE][-+]\d+|[\w:.]+|[=!<>][=~]?|\S")).expect("a valid pattern")
    });
    let mut tokens = TOKEN.find_iter(query).map(|token| token.as_str()).filter(|token| !token.starts_with('#'));
    nest(&mut tokens, None, 0).map_or(ANY, |terms| binary(&terms, 0))
}

/// The terms up to a closing bracket; `None` if the brackets do not pair.
fn nest<'a>(tokens: &mut dyn Iterator<Item = &'a str>, close: Option<&str>, depth: usize) -> Option<Vec<Term<'a>>> {
    let mut terms = Vec::new();
    loop {
        terms.push(match tokens.next() {
            token if token == close => return Some(terms),
            None | Some(")" | "}" | "]") => return None,
            _ if depth > MAX_DEPTH => return None,
            Some("(") => Term::Round(nest(tokens, Some(")"), depth + 1)?),
            Some("{") => Term::Curly(nest(tokens, Some("}"), depth + 1)?),
            Some("[") => nest(tokens, Some("]"), depth + 1).map(|_| Term::Square)?,
            Some(word) => Term::Word(word),
        });
    }
}

/// Reads an expression whose loosest operators are those of a level.
fn binary(terms: &[Term<'_>], level: usize) -> Kept {
    let Some(operators) = OPERATORS.get(level) else { return operand(terms) };
    // a sign follows another operator, its modifier, or `offset`
    let ends_operand = |before: &[Term<'_>]| match before {
        [] => false,
        [.., word, Term::Round(_)] => !word.is_among(&["on", "ignoring", "group_left", "group_right"]),
        [.., last] => !OPERATORS.iter().any(|all| last.is_among(all)) && !last.is_among(&["bool", "offset", "@"]),
    };
    let places = (0..terms.len()).filter(|&at| terms[at].is_among(operators) && ends_operand(&terms[..at]));
    let ends: Vec<usize> = places.chain([terms.len()]).collect();
    let first = binary(&terms[..ends[0]], level + 1);
    ends.windows(2).fold(first, |left, at| joined(left, &terms[at[0]], &terms[at[0] + 1..at[1]], level))
}

/// The result of an operator. `rest` has its modifiers and its right side.
fn joined(left: Kept, operator: &Term<'_>, mut rest: &[Term<'_>], level: usize) -> Kept {
    let mut take = |word: &str| match rest {
        [first, Term::Round(inside), after @ ..] if first.is_among(&[word]) && word != "bool" && !after.is_empty() => {
            rest = after;
            Some(names(inside))
        }
        [first, after @ ..] if first.is_among(&[word]) => {
            rest = after;
            Some(Names::new())
        }
        _ => None,
    };
    let [_, on, ignoring, to_left, to_right] = ["bool", "on", "ignoring", "group_left", "group_right"].map(&mut take);
    let right = binary(rest, level + 1);
    match (to_left, to_right, on) {
        _ if operator.is_among(&["and", "unless"]) => left,
        _ if operator.is_among(&["or"]) || left == Kept::Scalar || right == Kept::Scalar => left.union(right),
        (Some(added), ..) => left.union(Kept::Only(added)),
        (_, Some(added), _) => right.union(Kept::Only(added)),
        (.., Some(on)) => left.only(on),
        _ => left.without(&ignoring.unwrap_or_default()),
    }
}

fn operand(terms: &[Term<'_>]) -> Kept {
    let is_sign = |term: &&Term<'_>| term.is_among(&["-", "+"]);
    match &terms[terms.iter().take_while(is_sign).count()..] {
        [Term::Round(inside), ..] => binary(inside, 0),
        [Term::Word(name), by, Term::Round(listed), Term::Round(inside), ..]
        | [Term::Word(name), Term::Round(inside), by, Term::Round(listed), ..]
            if by.is_among(&["by", "without"]) =>
        {
            call(name, inside, Some((by.is_among(&["by"]), names(listed))))
        }
        [Term::Word(name), Term::Round(inside), ..] => call(name, inside, None),
        [Term::Word(word)] if word.starts_with(|c: char| c.is_ascii_digit() || "\"'`.".contains(c)) => Kept::Scalar,
        [word] if word.is_among(&["inf", "nan"]) => Kept::Scalar,
        _ => ANY,
    }
}

/// A function or an aggregation. `grouping` is true for `by`, and false for `without`.
fn call(name: &str, inside: &[Term<'_>], grouping: Option<(bool, Names)>) -> Kept {
    let arguments: Vec<&[Term<'_>]> =
        inside.split(|term| term.is_among(&[","])).filter(|argument| !argument.is_empty()).collect();
    let given = arguments.iter().map(|argument| binary(argument, 0)).fold(Kept::Scalar, Kept::union);
    let named = |at: usize| Kept::Only(arguments.get(at).map(|argument| names(argument)).unwrap_or_default());
    match name.to_ascii_lowercase().as_str() {
        name if MERGING.contains(&name) => {
            let merged = match grouping {
                Some((false, lost)) => given.without(&lost),
                by => given.only(by.unwrap_or_default().1),
            };
            if name == "count_values" { merged.union(named(0)) } else { merged }
        }
        "scalar" | "time" | "pi" => Kept::Scalar,
        "label_replace" | "label_join" => given.union(named(1)),
        "histogram_quantile" => given.without(&Names::from(["le".to_owned()])),
        "absent" | "absent_over_time" => Kept::Only(equalities(inside)),
        "info" => ANY,
        _ => given.union(Kept::Only(Names::new())),
    }
}

/// The labels that `absent` takes from its selector.
fn equalities(argument: &[Term<'_>]) -> Names {
    let matchers = argument.iter().filter_map(|term| if let Term::Curly(all) = term { Some(all) } else { None });
    let pairs = matchers.flat_map(|all| all.windows(2)).filter(|pair| pair[1].is_among(&["="]));
    pairs.flat_map(|pair| names(&pair[..1])).collect()
}

fn names(terms: &[Term<'_>]) -> Names {
    let words = terms.iter().filter_map(|term| if let Term::Word(word) = term { Some(*word) } else { None });
    words.filter(|word| *word != ",").map(|word| word.trim_matches(['"', '\'', '`']).to_owned()).collect()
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
            ("sum(x", "instance job pod"),
            (&format!("{}sum(x){}", "(".repeat(5_000), ")".repeat(5_000)), "instance job pod"),
        ] {
            let found = ["instance", "job", "pod"].into_iter().filter(|label| kept(query).may_have(label));
            assert_eq!(found.collect::<Vec<_>>().join(" "), labels, "{query:.80}");
        }
    }
}
