//! Tests of edits on the bytes of a file. Each edit runs twice, to check idempotence.

use proptest::prelude::*;
use serde_json::{Value as Json, json};

use crate::base::secret::MASK;

use super::bytes::edit;
use super::model::{Change, KeyPath, NewValue, Refusal, Syntax};

/// Applies the change, and asserts that applying it again changes nothing.
fn edited(file: impl AsRef<[u8]>, change: &Change) -> Result<Vec<u8>, Refusal> {
    let once = edit(file.as_ref(), change)?;
    let twice = edit(&once.bytes, change).unwrap_or_else(|why| panic!("{change:?}: {why}"));
    assert_eq!((&twice.bytes, twice.diff.as_str()), (&once.bytes, ""), "{change:?}");
    assert_eq!(once.diff.is_empty(), once.bytes == file.as_ref());
    Ok(once.bytes)
}

#[test]
fn last_line_may_end_in_carriage_return() {
    assert_eq!(edited("b = 1\na\r", &set("a", "2")).unwrap(), b"b = 1\na = 2\r");
}

/// Checks all rows, and reports each that differs.
fn all<'a>(rows: impl IntoIterator<Item = (&'a str, Change, &'a str)>) {
    let differs = |(before, change, after): (&str, Change, &str)| {
        let got = edited(before, &change).map(|bytes| String::from_utf8(bytes).expect("text"));
        (got.as_deref() != Ok(after)).then(|| format!("{before:?}: expected {after:?}, found {got:?}"))
    };
    let wrong: Vec<String> = rows.into_iter().filter_map(differs).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn line(pattern: &str, line: Option<&str>) -> Change {
    Change::Line { section: None, line: line.map(str::to_owned), find: regex::Regex::new(pattern).expect("a pattern") }
}

fn set(key: &str, value: &str) -> Change {
    Change::Setting { section: None, key: key.to_owned(), value: Some(value.to_owned()) }
}

fn unset(key: &str) -> Change {
    Change::Setting { section: None, key: key.to_owned(), value: None }
}

fn set_in(section: &str, key: &str, value: &str) -> Change {
    Change::Setting { section: Some(section.to_owned()), key: key.to_owned(), value: Some(value.to_owned()) }
}

fn entry(syntax: Syntax, key: &str, value: Option<Json>) -> Change {
    let key = KeyPath { parts: key.split('.').map(str::to_owned).collect(), dotted: true };
    Change::Entry { syntax, key, value: value.map(|json| NewValue { json, written: None }) }
}

#[test]
fn a_line_is_replaced_appended_or_deleted() {
    all([
        ("a\n#Port 22\nb\n", line("^#?Port ", Some("Port 2")), "a\nPort 2\nb\n"),
        ("a\r\nb\r\n", line("^a$", Some("x")), "x\r\nb\r\n"),
        ("a\r\nb\r\n", line("^c", Some("x")), "a\r\nb\r\nx\r\n"),
        ("a\rb\r", line("^c", Some("x")), "a\rb\rx\r"),
        ("a\nb", line("^c", Some("x")), "a\nb\nx"),
        ("", line("^c", Some("x")), "x\n"),
        ("x\nx\n", line("^x$", Some("x")), "x\nx\n"),
        ("\u{feff}a\nb\n", line("^a", None), "\u{feff}b\n"),
        ("a\r\nb", line("^b", None), "a"),
        ("a\n", line("^b", None), "a\n"),
    ]);
    assert_eq!(edited("a1\nb\na2\n", &line("^a", Some("a3"))), Err(Refusal::Several(vec![1, 3])));
    assert_eq!(edited("a\0", &line("^a", None)), Err(Refusal::Binary));
}

#[test]
fn other_encodings_stay() {
    assert_eq!(
        edited(b"# gr\xf6\xdfe\na=\xe4 # \xfc\n", &set("a", "1")).expect("text"),
        b"# gr\xf6\xdfe\na=1 # \xfc\n"
    );
    assert_eq!(edited(b"a \xe4\n", &line("^a .$", Some("b"))).expect("text"), b"b\n");
    let yaml = entry(Syntax::Yaml, "b", Some(json!(2)));
    assert_eq!(edited(b"a: \xe4\xe4 # \xfc\nb: 1\n", &yaml).expect("text"), b"a: \xe4\xe4 # \xfc\nb: 2\n");
    let wide = |text: &str| -> Vec<u8> { text.encode_utf16().flat_map(u16::to_le_bytes).collect() };
    assert_eq!(edited(wide("\u{feff}a=1\r\nü=2\r\n"), &set("a", "é")), Ok(wide("\u{feff}a=é\r\nü=2\r\n")));
}

#[test]
fn a_setting_keeps_its_separator_quotes_and_comment() {
    all([
        ("#a = 0\n  a\t= 1   # why\nab = 2\n", set("a", "9"), "#a = 0\n  a\t= 9   # why\nab = 2\n"),
        ("host = 'a # b'\t# why\n", set("host", "*"), "host = '*'\t# why\n"),
        ("host = 'a'\n", set("host", "\"b\""), "host = \"b\"\n"),
        ("Port 22\n", set("Port", "2"), "Port 2\n"),
        ("a: 1\n", set("a", "2"), "a: 2\n"),
        ("workers 4; # why\n", set("workers", "8"), "workers 8; # why\n"),
        ("a = # why\n", set("a", "1"), "a =1 # why\n"),
        ("a=\n", set("a", "1"), "a=1\n"),
        ("max connections = 5\n", set("max", "1"), "max connections = 5\nmax 1\n"),
        ("max connections = 5\n", set("max connections", "1"), "max connections = 1\n"),
        ("a=1\nb=2\n", unset("a"), "b=2\n"),
    ]);
}

#[test]
fn a_missing_setting_is_appended_like_the_others() {
    all([
        ("a = 1\n# end\n", set("b", "2"), "a = 1\n# end\nb = 2\n"),
        ("A=1", set("B", "2"), "A=1\nB=2"),
        ("a 1;\n", set("b", "2"), "a 1;\nb 2;\n"),
        ("[x]\na = 1\n\n# next\n[y]\nb = 1\n", set_in("x", "b", "2"), "[x]\na = 1\nb = 2\n\n# next\n[y]\nb = 1\n"),
        ("[x]\nb=1\n[y]\nb=1\n", set_in("y", "b", "2"), "[x]\nb=1\n[y]\nb=2\n"),
        ("[x]\r\nb=1\r\n", set_in("y", "b", "2"), "[x]\r\nb=1\r\n\r\n[y]\r\nb=2\r\n"),
        ("", set_in("y", "b", "2"), "[y]\nb = 2\n"),
    ]);
}

#[test]
fn a_value_does_not_become_syntax() {
    all([
        ("A=1\n", set("A", "a b"), "A=\"a b\"\n"),
        ("export a=\"1\" # why\n", set("a", "$(x) \"`\\"), "export a=\"\\$(x) \\\"\\`\\\\\" # why\n"),
        ("A='1'\n", set("A", "$x"), "A='$x'\n"),
        ("A='1'\n", set("A", "it's"), "A=\"it's\"\n"),
    ]);
    for (file, value) in [("a = 1\n", "x # y"), ("a = 1\n", " x"), ("a = 'x'\n", "it's"), ("a = 1\n", "x\\")] {
        assert_eq!(edited(file, &set("a", value)), Err(Refusal::Unquotable), "{value}");
    }
    for file in ["a = 1 \\\n  2\n", "a=\"1\n2\"\n", "a = [\n1]\n", "a = \"\"\"\nx\"\"\"\n"] {
        assert_eq!(edited(file, &set("a", "1")), Err(Refusal::Continued(1)), "{file}");
    }
    assert_eq!(edited("[x]\na=1\n[y]\na=2\n", &set("a", "1")), Err(Refusal::Several(vec![2, 4])));
}

#[test]
fn json_is_edited_in_place() {
    let set = |key, value| entry(Syntax::Json, key, Some(value));
    let delete = |key| entry(Syntax::Json, key, None);
    let file = "{\n\t\"a\": {\"b\": 1.50},\n\t\"c\": [1, 2]\n}";
    all([
        (file, set("a.b", json!("x\"")), "{\n\t\"a\": {\"b\": \"x\\\"\"},\n\t\"c\": [1, 2]\n}"),
        (file, set("a.b", json!(1.5)), file),
        (file, set("c.1", json!(null)), "{\n\t\"a\": {\"b\": 1.50},\n\t\"c\": [1, null]\n}"),
        (file, set("a.n", json!(true)), "{\n\t\"a\": {\"b\": 1.50, \"n\": true},\n\t\"c\": [1, 2]\n}"),
        (file, set("d.e", json!(1)), "{\n\t\"a\": {\"b\": 1.50},\n\t\"c\": [1, 2],\n\t\"d\": {\n\t\t\"e\": 1\n\t}\n}"),
        (file, delete("a"), "{\n\t\"c\": [1, 2]\n}"),
        (file, delete("c"), "{\n\t\"a\": {\"b\": 1.50}\n}"),
        (file, delete("a.b"), "{\n\t\"a\": {},\n\t\"c\": [1, 2]\n}"),
        ("{\"a.b\":1}\r\n", set("a.b", json!(2)), "{\"a.b\":2}\r\n"),
        ("{\"a\":null}", set("b", json!(2)), "{\"a\":null,\"b\":2}"),
        ("{\"a\":\"\\ud83d\\ude00\\/\",\"b\":1}", set("b", json!(2)), "{\"a\":\"\\ud83d\\ude00\\/\",\"b\":2}"),
        ("{}\n", set("a", json!(2)), "{\"a\": 2}\n"),
    ]);
    assert!(matches!(edited("{a: 1}", &set("a", json!(2))), Err(Refusal::Invalid { .. })));
    assert!(matches!(edited(file, &set("a.b.c", json!(2))), Err(Refusal::NoSuchPlace { .. })));
    assert!(matches!(edited(file, &set("c.2", json!(2))), Err(Refusal::NoSuchPlace { .. })));
    assert_eq!(edited(file, &delete("c.0")), Err(Refusal::Item("c.0".to_owned())));
    assert_eq!(edited("{\"a\":1,\"a\":2}", &set("a", json!(2))), Err(Refusal::Duplicate("a".to_owned())));
}

#[test]
fn yaml_is_edited_in_place() {
    let set = |key, value| entry(Syntax::Yaml, key, Some(value));
    let delete = |key| entry(Syntax::Yaml, key, None);
    all([
        ("# é\na:\n  b: 'x' # why\n", set("a.b", json!("it's")), "# é\na:\n  b: 'it''s' # why\n"),
        ("a: \"x\"\nb: y\n", set("a", json!("z")), "a: \"z\"\nb: y\n"),
        ("a: x\n", set("a", json!("no")), "a: \"no\"\n"),
        ("a: # why\nb: 1\n", set("a", json!(1)), "a: 1 # why\nb: 1\n"),
        ("a: |\n  x\n  y\n\nb: 1\n", set("a", json!("z")), "a: z\n\nb: 1\n"),
        ("a:\n- x\n- y\nb: 1\n", set("a", json!(["z"])), "a:\n  - z\nb: 1\n"),
        ("a:\n  - b: 1\n    c: 2\n", set("a.0.c", json!(3)), "a:\n  - b: 1\n    c: 3\n"),
        ("a:\n  - b: 1\n", set("a.0.c", json!(3)), "a:\n  - b: 1\n    c: 3\n"),
        ("a:\r\n  b: 1\r\n# c\r\nc: 2", set("a.d.e", json!(1)), "a:\r\n  b: 1\r\n  d:\r\n    e: 1\r\n# c\r\nc: 2"),
        ("a:\nb: 1\n", set("a.c", json!(1)), "a:\n  c: 1\nb: 1\n"),
        ("a: { b: 1 }\n", set("a.c", json!("x")), "a: { b: 1, c: x }\n"),
        ("# only this\n", set("a", json!(1)), "# only this\na: 1\n"),
        ("a.b: 1\n", set("a.b", json!(2)), "a.b: 2\n"),
        ("a: &x 1\nb: *x\n", set("b", json!(2)), "a: &x 1\nb: 2\n"),
        ("a: &x { k: 1 }\nb:\n  <<: *x\n  c: 1\n", set("b.c", json!(2)), "a: &x { k: 1 }\nb:\n  <<: *x\n  c: 2\n"),
        ("a:\n  b: 1\n  c: 2\nd: 3\n", delete("a"), "d: 3\n"),
        ("a:\n  b: 1\nd: 3", delete("a.b"), "a:\nd: 3"),
        ("a: 1\nd: 3", delete("d"), "a: 1"),
        ("- a: 1\n  b: 2\n", delete("0.a"), "- b: 2\n"),
    ]);
    let shared = "a: &x\n  k: 1\nb: *x\n";
    for key in ["a.k", "b.k"] {
        assert_eq!(edited(shared, &set(key, json!(2))), Err(Refusal::Entangled(key.to_owned())));
    }
    assert!(matches!(edited("a: 1\n---\na: 2\n", &set("a", json!(3))), Err(Refusal::Invalid { .. })));
}

#[test]
fn the_diff_has_only_the_lines_that_change() {
    assert_eq!(edit(b"password=x\r\na=1\r\nb=2", &set("a", "2")).expect("text").diff, "@@ line 2\n-a=1\n+a=2\n");
    assert_eq!(edit(b"password=x", &set("a", "2")).expect("text").diff, "@@ line 2\n+a=2\n");
}

#[test]
fn the_diff_of_a_document_has_only_the_entry() {
    let diff =
        |syntax, key, value| edit(br#"{"a":{"b":1.10},"dsn":"x"}"#, &entry(syntax, key, value)).expect("text").diff;
    assert_eq!(diff(Syntax::Json, "a.b", Some(json!("y"))), "@@ line 1\n-a.b: 1.10\n+a.b: \"y\"\n");
    assert_eq!(diff(Syntax::Json, "a.c", Some(json!([1]))), "@@ line 1\n+a.c: [1]\n");
    assert_eq!(diff(Syntax::Yaml, "a.b", None), "@@ line 1\n-a.b: 1.10\n");
}

#[test]
fn the_diff_masks_what_looks_like_a_secret() {
    for (file, change) in [
        ("password = hunter1\n", unset("password")),
        ("export API_TOKEN=hunter1\n", set("API_TOKEN", "hunter2")),
        ("a=1 db.password=hunter1\n", line("^a", Some("<password>hunter2</password>"))),
        ("db:\n  password: |\n    hunter1\n", entry(Syntax::Yaml, "db", None)),
        ("secrets:\n  db: hunter1\n", entry(Syntax::Yaml, "secrets.db", Some(json!("hunter2")))),
    ] {
        let diff = edit(file.as_bytes(), &change).expect("text").diff;
        assert!(diff.contains(MASK) && !diff.contains("hunter"), "{diff}");
    }
}

#[test]
fn a_value_that_a_shell_would_expand_stays_text_or_is_refused() {
    for file in ["a=\"old\"\n", "a=old\n", "b=1\n"] {
        for value in ["$(x)", "`x`", "'a'$(x)'b'"] {
            assert_eq!(edited(file, &set("a", value)), Err(Refusal::Expanded), "{file} {value}");
        }
    }
    all([
        ("a='old'\n", set("a", "$(x)"), "a='$(x)'\n"),
        ("a=\"old\"\n", set("a", "'$(x)'"), "a='$(x)'\n"),
        ("a = old\n", set("a", "$x"), "a = $x\n"),
    ]);
}

#[test]
fn indented_lines_stay_with_their_key() {
    let file = "[s]\nz = 1\nopts = a\n  # why\n  b=1\n";
    for change in [unset("opts"), set_in("s", "opts", "x")] {
        assert_eq!(edited(file, &change), Err(Refusal::Continued(3)));
    }
    all([
        (file, set_in("s", "y", "2"), "[s]\nz = 1\nopts = a\n  # why\n  b=1\ny = 2\n"),
        ("[s]\n\ta = 1\n\tb = 2\n", unset("a"), "[s]\n\tb = 2\n"),
    ]);
}

#[test]
fn a_missing_setting_goes_before_the_first_block() {
    all([
        ("Port 1\r\nMatch User a\r\n  B no\r\n", set("C", "no"), "Port 1\r\nC no\r\nMatch User a\r\n  B no\r\n"),
        ("Host a\n  B no\nHost b\n", set("C", "no"), "C no\nHost a\n  B no\nHost b\n"),
        ("host = a\n", set("c", "1"), "host = a\nc = 1\n"),
    ]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn any_text_is_edited_once_or_refused(file in "[ab:=# \\-\\[\\]{}\"',&*|é\\n\\r]{0,24}", value in "[a'\"#: é]{0,4}") {
        for change in [
            set("a", &value),
            set_in("b", "a", &value),
            entry(Syntax::Yaml, "a.b", Some(json!(value))),
            entry(Syntax::Yaml, "a", Some(json!(value))),
            entry(Syntax::Yaml, "a", None),
        ] {
            let _ = edited(&file, &change);
        }
    }
}
