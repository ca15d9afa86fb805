//! A slip never makes an expression true: it has the intended meaning, or it is an error.

use refloat_template::{Expr, Value};
use serde_json::json;

use super::TestScope;

fn eval(source: &str) -> Result<Value, String> {
    let result = json!({
        "stdout": "primary\n", "dos": "primary\r\n", "marked": "\u{feff}primary", "two": "primary\n\n", "bare": "primary",
        "blank": "\n", "ten": "10", "nine": "9", "none": [], "nulls": [null, { "tags": null }],
        "servers": [ { "id": "a", "leader": true, "tags": { "dc": "x" } }, { "id": "b", "voter": "true", "n": "3" } ],
        "runs": [ { "stdout": "primary\n" }, { "stdout": "replica\n" } ],
        "config": { "data_dir": "/a", "leader": true, "grpc_port": 1 },
    });
    let params = json!({ "role": "primary", "line": "primary\n", "blank": "", "roles": ["primary"] });
    let world = TestScope::new().with("result", Value::from_json(&result)).with("params", Value::from_json(&params));
    let open: Value = vec![Value::map([("id", Value::from(1))]), Value::unasked("no answer")].into();
    let mixed: Value = (0..60).map(|n| if n % 3 == 0 { Value::from("a") } else { Value::from(n * 37 % 11) }).collect();
    Expr::from(source).eval(&world.with("open", open).with("mixed", mixed)).map_err(|error| error.to_string())
}

fn all_true(sources: &[&str]) {
    for source in sources {
        assert_eq!(eval(source), Ok(Value::Bool(true)), "{source}");
    }
}

fn all_refused(rows: &[(&str, &str)]) {
    for (source, says) in rows {
        let error = eval(source).expect_err(source);
        assert!(error.contains(says), "{source}: {error}");
    }
}

#[test]
fn field_that_no_item_has_is_an_error() {
    all_refused(&[
        (r#"where result.servers "Leader" true"#, "no item has `Leader`; did you mean `leader`?"),
        (r#"find result.servers "VOTER" "true""#, "did you mean `voter`?"),
        (r#"find result.servers "Id" null"#, "did you mean `id`?"),
        (r#"where result.servers "tags.zone" "x""#, "no item has `tags.zone`; available: dc"),
        (r#"where targets.servers "nmae" "x""#, "did you mean `name`?"),
        (r#"pluck result.servers "Leader""#, "did you mean `leader`?"),
        (r#"get result.config "Leader""#, "did you mean `leader`?"),
        (r#"get result.config "DataDir""#, "did you mean `data_dir`?"),
        (r#"default (get result.config "laeder") false"#, "did you mean `leader`?"),
        (r#"where result.servers "voter" true"#, "cannot be compared"),
        (r#"find result.servers "n" 3"#, "cannot be compared"),
    ]);
    assert_eq!(eval(r#"empty (where open "leader" true)"#), Ok(Value::unasked("no answer")));
}

#[test]
fn field_may_be_missing_from_some_items() {
    all_true(&[
        r#"eq (len (where result.servers "leader" true)) 1"#,
        r#"eq (get (find result.servers "leader" null) "id") "b""#,
        r#"empty (where result.none "leader" true)"#,
        r#"empty (find result.none "leader" true)"#,
        r#"empty (pluck result.none "leader")"#,
        r#"empty (where result.nulls "tags.dc" "x")"#,
        r#"empty (where result.servers "learner?" true)"#,
        r#"eq (last (pluck result.servers "leader?")) null"#,
        r#"empty (get result.config "rpc_port")"#,
        r#"default (get result.config "Leader?") (get result.config "leader")"#,
    ]);
}

#[test]
fn output_is_compared_without_its_final_newline() {
    all_true(&[
        r#"eq result.stdout "primary""#,
        r#"not (ne "primary" result.dos)"#,
        r#"eq result.marked "primary""#,
        "eq result.stdout params.role",
        "eq result.stdout result.bare",
        r#"eq (upper result.stdout) "PRIMARY""#,
        r#"lte result.stdout "primary""#,
        "in result.stdout params.roles",
        "contains params.roles result.dos",
        r#"in "replica" (pluck result.runs "stdout")"#,
        r#"eq (len (where result.runs "stdout" "primary")) 1"#,
        r#"eq (len (minus (pluck result.runs "stdout") params.roles)) 1"#,
        r#"subset params.roles (pluck result.runs "stdout")"#,
        r#"matches result.dos "^primary$""#,
        "empty result.blank",
        r#"eq params.line "primary""#,
    ]);
}

#[test]
fn written_newline_is_compared() {
    all_true(&[
        r#"eq result.stdout "primary\n""#,
        r#"ne result.bare "primary\n""#,
        "ne result.dos params.line",
        r#"ne result.two "primary""#,
        r#"ne "a\n" "a""#,
        "eq (len result.stdout) 8",
    ]);
}

#[test]
fn other_slips_are_errors() {
    all_refused(&[
        ("contains result.stdout params.blank", "is empty"),
        ("starts_with result.stdout params.blank", "is empty"),
        ("matches result.stdout params.blank", "is empty"),
        ("lt result.ten result.nine", "write `int(…)`"),
        (r#"lt "1.10.0" "1.9.2""#, "`version(…)`"),
        (r#"max (split "9,10" ",")"#, "write `int(…)`"),
        (r#"sort (split "9,10" ",")"#, "write `int(…)`"),
        ("sort mixed", "cannot be compared"),
        (r#"not "false""#, "needs a boolean"),
        ("not null", "needs a boolean"),
        (r#"or "no" false"#, "needs a boolean"),
        (r#"cond "" true false"#, "needs a boolean"),
        ("lt (max result.none) 1", "null cannot be compared"),
        ("ne result.ten 10", "cannot be compared"),
        (r#"not (in 10 (split "10" ","))"#, "cannot be compared"),
        (r#"not (contains null "a")"#, "needs a string or a list"),
        ("empty result.stdot", "did you mean `stdout`?"),
        ("default result.config.Leader true", "did you mean `leader`?"),
        (r#"not (eq (int "") 1)"#, "expected a whole number"),
    ]);
    all_true(&[r#"lt "2026-01-09" "2026-01-10""#, r#"lt "09" "10""#]);
}
