//! Explains a failed guard as expected and actual values, for operators who have not seen its expression.

use std::cell::RefCell;

use indexmap::{IndexMap, IndexSet};

use super::ast::{Call, Ex, ExKind};
use super::eval::Evaluator;
use super::helpers::{INDEX, LIST, MAYBE, is_empty};
use super::scope::Scope;
use super::value::Value;
use refloat_base::named_secrets::is_secret_setting;
use refloat_base::secret::{MASK, masked_lines};
use refloat_base::words::and_more;
use refloat_base::words::shorten;

/// The longest value that is shown, in characters.
const LONGEST: usize = 80;

/// So much is shown of what two long values have in common.
const COMMON: usize = 10;

/// So many items are named when `all` or `any` fails.
const NAMED: usize = 5;

/// The fields by which people know an item, the best first.
const LABELS: [&str; 7] = ["name", "node", "host", "hostname", "id", "address", "key"];

/// "expected a leader, found none", in its parts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ComparisonFinding {
    /// The expected value: `a leader`.
    pub expected: String,
    /// The actual value: `none`.
    pub found: String,
    /// The display name: `leader`. Empty if the value has no name.
    name: String,
}

impl ComparisonFinding {
    /// The actual value, if it means something without its name.
    pub fn value(&self) -> Option<&str> {
        let is_bare = ["none", "true", "false"].contains(&self.found.as_str());
        (!is_bare && !self.has_several()).then_some(&self.found)
    }

    /// Whether several values decide.
    pub fn has_several(&self) -> bool {
        self.found.contains(" and ") && !self.found.ends_with(" more")
    }

    /// Whether it takes more than a glance: it has alternatives, or is long.
    pub fn is_involved(&self) -> bool {
        self.has_several() && self.expected.contains(" or ")
            || self.expected.len() > LONGEST && self.expected.contains(" of the ")
    }

    /// Whether it quotes an expression.
    pub fn has_source(&self) -> bool {
        self.expected.contains('`')
    }
}

fn shown(value: &Value) -> String {
    let one = |value: &Value| value.to_text().unwrap_or_else(|| value.to_json().to_string());
    let text = match value {
        _ if is_empty(&value.exposed()) => "none".to_owned(),
        _ if value.holds_secret() => MASK.to_owned(),
        Value::List(list) => list.iter().take(LONGEST).map(one).collect::<Vec<_>>().join(", "),
        value => one(value),
    };
    shorten(&masked_lines(&text).split_whitespace().take(LONGEST).collect::<Vec<_>>().join(" "), LONGEST)
}

/// Formats an unexpected value, exactly if it would look like the expected one: `"ok\n" (not "ok")`.
fn shown_beside(found: &Value, expected: &Value) -> String {
    let told = shown(found);
    let is_same = matches!(found.equals(expected), Ok(Some(true)));
    if is_same || told != shown(expected) || told.contains(MASK) || found.holds_secret() || expected.holds_secret() {
        return told;
    }
    let both = [found, expected].map(|value| value.to_json().to_string());
    let common = both[0].chars().zip(both[1].chars()).take_while(|(a, b)| a == b).count();
    let is_long = both.iter().any(|json| json.chars().count() > LONGEST);
    let [found, expected] = both.map(|json| match common.saturating_sub(COMMON) {
        from if is_long && from > 0 => shorten(&format!("…{}", json.chars().skip(from).collect::<String>()), LONGEST),
        _ => shorten(&json, LONGEST),
    });
    format!("{found} (not {expected})")
}

/// A comparison of a value with a bound.
struct Comparison {
    helper: &'static str,
    /// The one that is true where this one is false.
    opposite: &'static str,
    /// The one that says the same of the bound.
    mirrored: &'static str,
    /// Between a name and the bound.
    sign: &'static str,
    /// Before a number of things.
    words: &'static str,
}

const COMPARISONS: &[Comparison] = &[
    Comparison { helper: "eq", opposite: "ne", mirrored: "eq", sign: "", words: "" },
    Comparison { helper: "ne", opposite: "eq", mirrored: "ne", sign: "other than ", words: "anything but " },
    Comparison { helper: "gt", opposite: "lte", mirrored: "lt", sign: "> ", words: "more than " },
    Comparison { helper: "gte", opposite: "lt", mirrored: "lte", sign: ">= ", words: "at least " },
    Comparison { helper: "lt", opposite: "gte", mirrored: "gt", sign: "< ", words: "less than " },
    Comparison { helper: "lte", opposite: "gt", mirrored: "gte", sign: "<= ", words: "at most " },
];

impl Comparison {
    fn of(helper: &str) -> Option<&'static Self> {
        COMPARISONS.iter().find(|one| one.helper == helper)
    }
}

/// Helpers that relate a value to another one, and the verb behind "to".
const RELATIONS: &[(&str, &str)] = &[
    ("in", "be one of"),
    ("contains", "contain"),
    ("starts_with", "start with"),
    ("ends_with", "end with"),
    ("matches", "match"),
    ("subset", "be among"),
    ("same_set", "be"),
];

/// The name of a value.
#[derive(Default)]
struct Name {
    /// Empty where it has none.
    word: String,
    /// It is the number of these things.
    counts: bool,
}

impl Name {
    fn new(word: impl Into<String>) -> Self {
        Self { word: word.into(), counts: false }
    }

    /// Names a value by the last key of its path. The whole result of a probe has no name.
    fn of_key(key: Option<&str>) -> Self {
        match key {
            None | Some("result" | "value" | "body") => Self::default(),
            Some(key) => Self::new(key.replace('_', " ")),
        }
    }

    fn or_else<'a>(&'a self, other: &'a str) -> &'a str {
        if self.word.is_empty() { other } else { &self.word }
    }

    /// With its article, if it takes one: `a leader`, `an entry with id 3`, `servers`.
    fn one(&self) -> String {
        let word = self.or_else("answer");
        let head = word.split(" with ").next().unwrap_or(word);
        let singular = ["ss", "us", "is"].iter().any(|ending| head.ends_with(ending));
        if head.ends_with("data") || head.ends_with('s') && !singular {
            return word.to_owned();
        }
        let vowel = word.starts_with(|c: char| "aeiou".contains(c.to_ascii_lowercase()));
        format!("{} {word}", if vowel { "an" } else { "a" })
    }
}

/// An expression, and where its names lead.
pub(super) struct Inspection<'a> {
    ex: &'a Ex,
    source: &'a str,
    evaluator: RefCell<Evaluator<'a>>,
}

impl<'a> Inspection<'a> {
    pub(super) fn new(ex: &'a Ex, source: &'a str, scope: &'a dyn Scope) -> Self {
        Self { ex, source, evaluator: RefCell::new(Evaluator::new(scope, source)) }
    }

    /// Why it is false.
    pub(super) fn against(&self) -> ComparisonFinding {
        joined(&self.at(self.ex, true), " and ")
    }

    /// The values that make it true: `status: 200`.
    pub(super) fn values(&self) -> String {
        let one =
            |ComparisonFinding { name, found, .. }| if name.is_empty() { found } else { format!("{name}: {found}") };
        self.at(self.ex, true).into_iter().map(one).collect::<Vec<_>>().join("; ")
    }

    /// The display name of the value.
    pub(super) fn called(&self) -> String {
        self.name(self.ex).or_else("value").to_owned()
    }

    fn value(&self, ex: &Ex) -> Option<Value> {
        self.evaluator.borrow_mut().eval(ex, true).ok()
    }

    /// Looks into the body of `x => …`.
    fn with_item<T>(&self, item: &Value, look: impl FnOnce() -> T) -> T {
        self.evaluator.borrow_mut().enter(item.clone());
        let seen = look();
        self.evaluator.borrow_mut().leave();
        seen
    }

    /// The value, or the mask for a text that is named like a secret.
    fn displayed(&self, ex: &Ex) -> Option<Value> {
        let value = self.value(ex)?;
        let is_named =
            matches!(&ex.kind, ExKind::Path(path) if path.segments.last().is_some_and(|key| is_secret_setting(key)));
        let is_text = value.as_str().is_some_and(|text| !text.is_empty());
        Some(if is_named && is_text { Value::str(MASK) } else { value })
    }

    fn shown(&self, ex: &Ex) -> String {
        self.displayed(ex).as_ref().map_or_else(|| "none".to_owned(), shown)
    }

    fn shown_beside(&self, ex: &Ex, expected: &Value) -> String {
        self.displayed(ex).map_or_else(|| "none".to_owned(), |found| shown_beside(&found, expected))
    }

    /// Finds the subexpressions that decide whether `ex` equals `wanted`.
    fn at(&self, ex: &Ex, wanted: bool) -> Vec<ComparisonFinding> {
        let ExKind::Call(call) = &ex.kind else { return vec![self.truth(ex, wanted)] };
        match (call.helper.name, call.args.as_slice()) {
            ("not", [of]) => self.at(of, !wanted),
            ("and", all) => self.several(all, wanted, wanted),
            ("or", all) => self.several(all, wanted, !wanted),
            ("cond", [test, yes, no]) => {
                let holds = self.value(test).and_then(|value| value.as_bool()) == Some(true);
                self.at(if holds { yes } else { no }, wanted)
            }
            ("all", [list, body]) => vec![self.items(list, body, wanted, wanted)],
            ("any", [list, body]) => vec![self.items(list, body, wanted, !wanted)],
            ("empty", [of]) => vec![self.presence(of, !wanted)],
            _ => vec![self.compared(call, wanted).unwrap_or_else(|| self.truth(ex, wanted))],
        }
    }

    /// Of several expressions, `every` one or at least one of which has to be `wanted`.
    fn several(&self, all: &[Ex], wanted: bool, every: bool) -> Vec<ComparisonFinding> {
        // what has no value was not looked at: it stands behind what decided
        let known = all.iter().filter_map(|ex| Some((ex, self.value(ex)?.as_bool() == Some(wanted))));
        let (right, wrong): (Vec<_>, Vec<_>) = known.partition(|(_, right)| *right);
        let look = |some: &[(&Ex, bool)]| some.iter().flat_map(|(ex, _)| self.at(ex, wanted)).collect::<Vec<_>>();
        match (every, right.first()) {
            (true, _) if wrong.is_empty() => look(&right),
            (true, _) => look(&wrong),
            (false, Some((ex, _))) => self.at(ex, wanted),
            (false, None) => vec![joined(&look(&wrong), " or ")],
        }
    }

    /// Of the items of a list, for `every` one or at least one of which `body` has to be `wanted`.
    fn items(&self, list: &Ex, body: &Ex, wanted: bool, every: bool) -> ComparisonFinding {
        let all = self.value(list);
        let name = self.name(list);
        let all = all.as_ref().and_then(Value::as_list).unwrap_or_default();
        let known = all.iter().enumerate().filter_map(|(index, item)| {
            let answer = self.with_item(item, || self.value(body))?.as_bool()?;
            Some((index, item, answer == wanted))
        });
        let (right, wrong): (Vec<_>, Vec<_>) = known.partition(|(.., right)| *right);
        let deciding = if every && wrong.is_empty() || !every && !right.is_empty() { right } else { wrong };

        let mut findings = Vec::new();
        let mut labels = IndexMap::<String, Vec<String>>::new();
        for (index, item, _) in deciding.iter().take(NAMED) {
            let finding = self.with_item(item, || joined(&self.at(body, wanted), " and "));
            let label = Some(label(item, *index)).filter(|label| *label != finding.found);
            labels.entry(finding.found.clone()).or_default().extend(label);
            findings.push(finding);
        }
        let group = |(found, labels): (String, Vec<String>)| {
            if labels.is_empty() { found } else { format!("{found} for {}", labels.join(", ")) }
        };
        let between = if labels.values().all(Vec::is_empty) { ", " } else { "; " };
        let found = labels.into_iter().map(group).collect::<Vec<_>>().join(between);
        let (expected, found) = match deciding.len() {
            0 if wanted => (format!("`{}`", self.written(body)), "none".to_owned()),
            0 => (format!("`{}` to be false", self.written(body)), "none".to_owned()),
            1..=NAMED => (joined(&findings, " and ").expected, found),
            more => (joined(&findings, " and ").expected, format!("{found} {}", and_more(more - NAMED))),
        };
        let which = if every { "each" } else { "one" };
        ComparisonFinding {
            expected: format!("{expected} for {which} of the {}", name.or_else("items")),
            found,
            name: name.word,
        }
    }

    fn written(&self, ex: &Ex) -> String {
        self.source[ex.range.clone()].split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Describes the predicate of `filter` or `find`: `Status alive` for `s.Status == "alive"`, otherwise as written.
    fn wanted_of_item(&self, body: &Ex) -> String {
        if let ExKind::Call(Call { helper, args, .. }) = &body.kind
            && let ("eq", [field, value]) = (helper.name, args.as_slice())
            && let (name, Some(value)) = self.with_item(&Value::Null, || (self.name(field), self.value(value)))
            && !name.word.is_empty()
            && !name.counts
            && !value.is_null()
        {
            return format!("{} {}", name.word, shown(&value));
        }
        format!("`{}`", self.written(body))
    }

    fn truth(&self, ex: &Ex, wanted: bool) -> ComparisonFinding {
        let Name { word, .. } = self.name(ex);
        let expected = if word.is_empty() { wanted.to_string() } else { format!("{word} to be {wanted}") };
        ComparisonFinding { expected, found: self.shown(ex), name: word }
    }

    fn presence(&self, ex: &Ex, wanted: bool) -> ComparisonFinding {
        let name = self.name(ex);
        let expected = if wanted { name.one() } else { format!("no {}", name.or_else("answer")) };
        ComparisonFinding { expected, found: self.shown(ex), name: name.word }
    }

    fn compared(&self, call: &Call, wanted: bool) -> Option<ComparisonFinding> {
        let [left, right] = call.args.as_slice() else { return None };
        if let Some(comparison) = Comparison::of(call.helper.name) {
            return self.bounded(comparison, left, right, wanted);
        }
        let (helper, of, to) = match call.helper.name {
            "in" if is_literal(left) => ("contains", right, left),
            helper => (helper, left, right),
        };
        let (_, verb) = RELATIONS.iter().find(|(name, _)| *name == helper)?;
        let name = self.name(of);
        let not = if wanted { "" } else { "not " };
        let expected = format!("the {} {not}to {verb} {}", name.or_else("answer"), self.shown(to));
        let found = match self.value(to) {
            Some(to) if wanted => self.shown_beside(of, &to),
            _ => self.shown(of),
        };
        Some(ComparisonFinding { expected, found, name: name.word })
    }

    fn bounded(
        &self,
        comparison: &'static Comparison,
        left: &Ex,
        right: &Ex,
        wanted: bool,
    ) -> Option<ComparisonFinding> {
        let mut comparison = comparison;
        let mut of = left;
        let mut bound = right;
        if is_literal(left) && !is_literal(right) {
            (comparison, of, bound) = (Comparison::of(comparison.mirrored)?, right, left);
        }
        if !wanted {
            comparison = Comparison::of(comparison.opposite)?;
        }
        let value = self.value(bound)?;
        if is_empty(&value) {
            return Some(self.presence(of, comparison.helper != "eq"));
        }
        let name = self.name(of);
        let found = self.shown_beside(of, &value);
        let value = self.shown(bound);
        let expected = if name.counts || name.word.is_empty() {
            format!("{}{value} {}", comparison.words, name.word).trim_end().to_owned()
        } else {
            format!("{} {}{value}", name.word, comparison.sign)
        };
        Some(ComparisonFinding { expected, found, name: name.word })
    }

    fn name(&self, ex: &Ex) -> Name {
        let call = match &ex.kind {
            ExKind::Literal(_) => return Name::default(),
            ExKind::Path(path) => return Name::of_key(path.segments.last().map(String::as_str)),
            ExKind::Call(call) => call,
        };
        let last = |path: &Ex| self.shown(path).rsplit('.').next().unwrap_or_default().to_owned();
        match (call.helper.name, call.args.as_slice()) {
            ("len", [of]) => {
                let name = self.name(of);
                Name { word: if name.word.is_empty() { "entries".to_owned() } else { name.word }, counts: true }
            }
            ("get" | "pluck", [_, path]) => Name::of_key(Some(&last(path))),
            ("find", [_, path, value]) => Name::new(format!("entry with {} {}", last(path), self.shown(value))),
            ("where", [_, path, value]) => Name::new(format!("entries with {} {}", last(path), self.shown(value))),
            ("find", [_, body]) => Name::new(format!("entry with {}", self.wanted_of_item(body))),
            ("filter", [_, body]) => Name::new(format!("entries with {}", self.wanted_of_item(body))),
            ("map", [_, body]) => Name { counts: false, ..self.with_item(&Value::Null, || self.name(body)) },
            (INDEX | MAYBE, [.., key]) if let Some(key) = key.literal().and_then(Value::as_str) => {
                Name::of_key(Some(key))
            }
            (LIST, _) => Name::default(),
            (_, [first, ..]) => Name { counts: false, ..self.name(first) },
            _ => Name::default(),
        }
    }
}

/// Labels a list item: a map by a field that names it, or else by its position.
fn label(item: &Value, index: usize) -> String {
    let named = match item {
        Value::Map(map) => LABELS.iter().find_map(|label| {
            map.iter().find(|(key, value)| key.eq_ignore_ascii_case(label) && value.to_text().is_some()).map(|(_, v)| v)
        }),
        other => other.to_text().map(|_| other),
    };
    named.map_or_else(|| format!("item {index}"), shown)
}

fn is_literal(ex: &Ex) -> bool {
    matches!(ex.kind, ExKind::Literal(_))
}

/// Several findings as one, each part said once.
fn joined(all: &[ComparisonFinding], word: &str) -> ComparisonFinding {
    let part = |part: fn(&ComparisonFinding) -> &str, word: &str| {
        let parts: IndexSet<&str> = all.iter().map(part).collect();
        parts.into_iter().collect::<Vec<_>>().join(word)
    };
    ComparisonFinding {
        expected: part(|finding| &finding.expected, word),
        found: part(|finding| &finding.found, " and "),
        name: String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Expr, ReadError, ScopeBase, ScopeValue};

    /// The fields of a map.
    struct Fields(Value);

    impl Scope for Fields {
        fn read(&self, _: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
            let Value::Map(map) = &self.0 else { unreachable!("the tests give maps") };
            let missing = || ReadError::Missing { path: path[0].to_owned(), known: Vec::new() };
            map.get(path[0]).map(|value| ScopeValue::new(value.clone(), 1)).ok_or_else(missing)
        }
    }

    fn fields() -> Fields {
        let json = serde_json::json!({
            "result": { "status": 503, "value": "f", "body": "", "exists": true },
            "outputs": { "see": { "leader": "", "peers": ["a", "b"], "last_index": 0, "dc": "dc2", "all": [
                { "Name": "a", "Status": "failed" }, { "Name": "b", "Status": "alive" },
            ] } },
            "params": { "dc": "dc1", "all": ["dc1", "dc3"] },
            "targets": { "speakers": [] },
        });
        Fields(Value::from_json(&json))
    }

    #[test]
    fn what_was_expected_and_what_was_found() {
        for (expression, told) in [
            ("not (empty outputs.see.leader)", "expected a leader, found none"),
            ("not (empty targets.speakers)", "expected speakers, found none"),
            ("not (empty result.body)", "expected an answer, found none"),
            ("ne outputs.see.leader \"\"", "expected a leader, found none"),
            ("empty outputs.see.peers", "expected no peers, found a, b"),
            ("eq result.status 200", "expected status 200, found 503"),
            ("eq 200 result.status", "expected status 200, found 503"),
            ("eq result.value \"t\"", "expected t, found f"),
            ("eq (len outputs.see.peers) 3", "expected 3 peers, found 2"),
            ("gt (len outputs.see.peers) 2", "expected more than 2 peers, found 2"),
            ("lt 0 outputs.see.last_index", "expected last index > 0, found 0"),
            ("not (gte result.status 500)", "expected status < 500, found 503"),
            ("eq outputs.see.dc params.dc", "expected dc dc1, found dc2"),
            ("in outputs.see.dc params.all", "expected the dc to be one of dc1, dc3, found dc2"),
            ("in \"c\" outputs.see.peers", "expected the peers to contain c, found a, b"),
            ("not (matches result.value \"f\")", "expected the answer not to match f, found f"),
            ("not result.exists", "expected exists to be false, found true"),
            ("not (empty (find outputs.see.all \"Name\" \"c\"))", "expected an entry with Name c, found none"),
            (
                "eq (len (where outputs.see.all \"Status\" \"alive\")) 2",
                "expected 2 entries with Status alive, found 1",
            ),
            ("and (eq result.value \"f\") (eq result.status 200)", "expected status 200, found 503"),
            (
                "and (not (empty outputs.see.leader)) (eq result.status 200)",
                "expected a leader and status 200, found none and 503",
            ),
            ("or (eq result.status 200) (eq result.status 204)", "expected status 200 or status 204, found 503"),
            ("not (or (eq result.value \"f\") (eq result.status 200))", "expected anything but f, found f"),
            ("cond result.exists (eq result.value \"t\") (empty result.body)", "expected t, found f"),
            ("false", "expected true, found false"),
        ] {
            let ComparisonFinding { expected, found, .. } = Expr::from(expression).against(&fields());
            assert_eq!(format!("expected {expected}, found {found}"), told, "{expression}");
        }
    }

    #[test]
    fn the_values_that_make_it_true() {
        for (expression, told) in [
            ("eq result.status 503", "status: 503"),
            ("and (eq result.value \"f\") (empty targets.speakers)", "f; speakers: none"),
            ("or (eq result.status 200) (gt (len outputs.see.peers) 1)", "peers: 2"),
        ] {
            assert_eq!(Expr::from(expression).values(&fields()), told, "{expression}");
        }
    }

    #[test]
    fn values_that_look_the_same_are_told_apart() {
        let long = "word ".repeat(40);
        let [a, b, line] = ["a", "b", "\n"].map(|end| format!("{long}{end}"));
        for (expected, found, told) in [
            ("ok", "ok\n", r#""ok\n" (not "ok")"#),
            ("none", "", r#""" (not "none")"#),
            (&*a, &*b, r#"…word word b" (not …word word a")"#),
            (&*long, &*line, r#"…word word \n" (not …word word ")"#),
            ("ok", "beta", "beta"),
        ] {
            let fields = Fields(Value::map([("is", Value::str(found)), ("was", Value::str(expected))]));
            assert_eq!(Expr::from("eq is was").against(&fields).found, told);
        }
    }

    #[test]
    fn a_secret_is_not_shown() {
        let fields = Fields(Value::map([("token".to_owned(), Value::secret("s3cret"))]));
        assert!(!format!("{:?}", Expr::from("eq token \"x\"").against(&fields)).contains("s3cret"));
    }
}
