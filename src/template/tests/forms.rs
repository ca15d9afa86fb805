//! Both forms of an expression give the same value, also with unknown values and secrets.

use proptest::prelude::*;
use proptest::sample::select;
use refloat_template::{CompiledText, Expr, TextContext, Value, respelled};
use serde_json::json;

use super::TestScope;

/// How tightly the operators bind, as the reference says.
const CHOICE: u8 = 0;
const OR: u8 = 1;
const AND: u8 = 2;
const NOT: u8 = 3;
const COMPARE: u8 = 4;
const FALLBACK: u8 = 5;
const SUM: u8 = 6;
const PRODUCT: u8 = 7;
const VALUE: u8 = 8;

/// One expression in both forms; the infix one has only the parentheses that it needs.
#[derive(Clone, Debug)]
struct Both {
    prefix: String,
    infix: String,
    level: u8,
}

fn both(prefix: impl Into<String>, infix: impl Into<String>, level: u8) -> Both {
    Both { prefix: prefix.into(), infix: infix.into(), level }
}

impl Both {
    fn at(&self, least: u8) -> String {
        if self.level < least { format!("({})", self.infix) } else { self.infix.clone() }
    }
}

type Any = BoxedStrategy<Both>;

fn words(words: &'static [&'static str]) -> Any {
    select(words).prop_map(|word| both(word, word, VALUE)).boxed()
}

fn operator(signs: &'static [(&'static str, &'static str)], level: u8, of: (&Any, &Any)) -> Any {
    let (left, right) = match level {
        COMPARE => (level + 1, level + 1),
        FALLBACK => (level + 1, level),
        _ => (level, level + 1),
    };
    let make = move |((name, sign), a, b): ((&str, &str), Both, Both)| {
        both(format!("({name} {} {})", a.prefix, b.prefix), format!("{} {sign} {}", a.at(left), b.at(right)), level)
    };
    (select(signs), of.0.clone(), of.1.clone()).prop_map(make).boxed()
}

/// As `f(a, b)` or as `a.f(b)`.
fn function(names: &'static [&'static str], args: &[&Any]) -> Any {
    let make = |(name, args, is_method): (&str, Vec<Both>, bool)| {
        let prefix: Vec<_> = args.iter().map(|arg| arg.prefix.as_str()).collect();
        let infix: Vec<_> = args.iter().map(|arg| arg.infix.as_str()).collect();
        let is_method = is_method && !infix[0].starts_with(|c: char| c.is_ascii_digit() || c == '-');
        let call = if is_method {
            format!("{}.{name}({})", args[0].at(VALUE), infix[1..].join(", "))
        } else {
            format!("{name}({})", infix.join(", "))
        };
        both(format!("({name} {})", prefix.join(" ")), call, VALUE)
    };
    let args: Vec<Any> = args.iter().copied().cloned().collect();
    (select(names), args, any::<bool>()).prop_map(make).boxed()
}

/// What goes for values of every kind: `if … else` and `??`.
fn either(test: &Any, of: &Any) -> Any {
    let choice = (test.clone(), of.clone(), of.clone()).prop_map(|(test, a, b)| {
        let infix = format!("{} if {} else {}", a.at(OR), test.at(OR), b.infix);
        both(format!("(cond {} {} {})", test.prefix, a.prefix, b.prefix), infix, CHOICE)
    });
    let maybe = prop_oneof![of.clone(), words(&["null", "result.none", "result.none.deeper"])].boxed();
    prop_oneof![choice, operator(&[("default", "??")], FALLBACK, (&maybe, of))].boxed()
}

/// Expressions of each kind.
struct Kinds {
    truth: Any,
    number: Any,
    text: Any,
    texts: Any,
    rows: Any,
}

fn leaves() -> Kinds {
    Kinds {
        truth: words(&["true", "false", "params.flag", "outputs.later.x"]),
        number: words(&["0", "2", "-3", "7", "1.5", "params.n", "params.map.a", "outputs.later.x"]),
        text: words(&["\"a\"", "'b c'", "result.line", "secret", "params.map.b-c.d", "outputs.later.x"]),
        texts: words(&["params.list", "params.empty", "open", "outputs.later.x"]),
        rows: prop_oneof![
            4 => words(&["result.rows", "params.empty", "outputs.later.x"]),
            1 => Just(both("(where result.rows 'id' open.1)", "result.rows.filter(r => r.id == open[1])", VALUE)),
        ]
        .boxed(),
    }
}

fn deeper(Kinds { truth, number, text, texts, rows }: &Kinds) -> Kinds {
    const ORDERS: &[(&str, &str)] =
        &[("eq", "=="), ("ne", "!="), ("gt", ">"), ("gte", ">="), ("lt", "<"), ("lte", "<=")];
    // not a secret, which `where` does not take, and nothing unknown or wrong, which a loop without items never reads
    let wanted = words(&["\"a\"", "\"z\"", "result.line", "null"]);
    let search = |prefix: &'static str, infix: &'static str| {
        (rows.clone(), wanted.clone()).prop_map(move |(rows, id)| {
            let fill = |form: &str, rows: &str| form.replace("ROWS", rows).replace("ID", &id.infix);
            both(fill(prefix, &rows.prefix), fill(infix, &rows.at(VALUE)), VALUE)
        })
    };
    Kinds {
        truth: prop_oneof![
            truth.clone(),
            either(truth, truth),
            operator(&[("or", "or")], OR, (truth, truth)),
            operator(&[("and", "and")], AND, (truth, truth)),
            truth.clone().prop_map(|a| both(format!("(not {})", a.prefix), format!("not {}", a.at(NOT)), NOT)),
            prop_oneof![operator(ORDERS, COMPARE, (number, number)), operator(ORDERS, COMPARE, (text, text))],
            operator(&[("in", "in")], COMPARE, (text, texts)),
            (text.clone(), texts.clone()).prop_map(|(a, b)| {
                let infix = format!("{} not in {}", a.at(FALLBACK), b.at(FALLBACK));
                both(format!("(not (in {} {}))", a.prefix, b.prefix), infix, COMPARE)
            }),
            function(&["starts_with", "ends_with", "contains"], &[text, text]),
            prop_oneof![function(&["subset", "same_set"], &[texts, texts]), function(&["empty"], &[texts])],
        ]
        .boxed(),
        number: prop_oneof![
            number.clone(),
            either(truth, number),
            operator(&[("add", "+"), ("sub", "-")], SUM, (number, number)),
            operator(&[("mul", "*"), ("div", "/"), ("mod", "%")], PRODUCT, (number, number)),
            function(&["max", "min"], &[number, number]),
            function(&["len"], &[texts]),
        ]
        .boxed(),
        text: prop_oneof![
            text.clone(),
            either(truth, text),
            function(&["upper", "trim", "base64"], &[text]),
            function(&["concat"], &[text, number, text]),
            function(&["join"], &[texts, text]),
            search("(get (find ROWS \"id\" ID) \"zone\")", "ROWS.find(r => r.id == ID)?.zone"),
        ]
        .boxed(),
        texts: prop_oneof![
            texts.clone(),
            either(truth, texts),
            function(&["minus", "union"], &[texts, texts]),
            function(&["split"], &[text, text]),
            search("(pluck ROWS \"id\")", "ROWS.map(r => r.id)"),
            search("(pluck ROWS \"zone?\")", "ROWS.map(r => r?.zone)"),
        ]
        .boxed(),
        rows: prop_oneof![rows.clone(), search("(where ROWS \"id\" ID)", "ROWS.filter(r => r.id == ID)")].boxed(),
    }
}

fn expression() -> impl Strategy<Value = Both> {
    let Kinds { truth, number, text, texts, rows } = deeper(&deeper(&deeper(&leaves())));
    prop_oneof![4 => truth, 3 => number, 2 => text, 1 => texts, 1 => rows]
}

fn world() -> TestScope {
    let rows = json!([{ "id": "b", "zone": "x" }, { "id": "a", "zone": "y" }, { "id": "a" }]);
    let result = json!({ "line": "a\n", "none": null, "rows": rows });
    TestScope::new()
        .with("result", Value::from_json(&result))
        .with("open", vec!["a".into(), Value::unasked("no answer")])
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn both_forms_give_the_same_value(Both { prefix, infix, .. } in expression()) {
        let world = world();
        let value = |source: &str| {
            let expression = Expr::from(source);
            assert!(expression.problems().iter().all(|problem| problem.code == "whole-division"), "{source}");
            expression.eval(&world).ok()
        };
        let expected = value(&prefix);
        prop_assert_eq!(&value(&infix), &expected, "{} and {}", infix, prefix);
        prop_assert_eq!(&value(&respelled(&prefix)), &expected, "the correction of {}", prefix);
        let inserted = CompiledText::new(&format!("{{{{ {infix} }}}}"), TextContext::Plain);
        prop_assert!(inserted.problems().iter().all(|problem| problem.code == "whole-division"), "{}", infix);
        prop_assert_eq!(inserted.value(&world).ok(), expected, "{} in braces", infix);
    }
}
