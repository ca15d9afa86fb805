//! Tests of edits on the bytes of a file. Each edit runs twice, to check idempotence.

use proptest::prelude::*;
use serde_json::{Value as Json, json};

use crate::masking;
use refloat_base::secret::MASK;

use super::bytes::edit;
use super::model::{
    EditChange, EditRefusal, FileDialect, FileGrammar, KeyPath, NewText, NewValue, SettingAssignment, ValueSyntax,
};
use super::overrides::{self, SettingOverrides};

/// Applies the change, and asserts that applying it again changes nothing.
fn edited(file: impl AsRef<[u8]>, change: &EditChange) -> Result<Vec<u8>, EditRefusal> {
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
fn all<'a>(rows: impl IntoIterator<Item = (&'a str, EditChange, &'a str)>) {
    let differs = |(before, change, after): (&str, EditChange, &str)| {
        let got = edited(before, &change).map(|bytes| String::from_utf8(bytes).expect("text"));
        (got.as_deref() != Ok(after)).then(|| format!("{before:?}: expected {after:?}, found {got:?}"))
    };
    let wrong: Vec<String> = rows.into_iter().filter_map(differs).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn line(pattern: &str, line: Option<&str>) -> EditChange {
    let find = regex::Regex::new(pattern).expect("a pattern");
    EditChange::Line {
        dialect: FileDialect::Unknown,
        grammar: None,
        section: None,
        line: line.map(str::to_owned),
        find,
    }
}

/// `key` may begin with a section and a `/`. A value that begins with `<` is inserted, and the others are the author's.
fn assignment(dialect: FileDialect, key: &str, value: Option<&str>) -> SettingAssignment {
    let (section, key) = key.split_once('/').map_or((None, key), |(section, key)| (Some(section.to_owned()), key));
    let value = value.map(|value| {
        let (text, own) = value.strip_prefix('<').map_or((value, value), |text| (text, ""));
        NewText { text: text.to_owned(), own: own.to_owned(), is_secret: false }
    });
    SettingAssignment { dialect, section, key: key.to_owned(), value }
}

fn set_as(dialect: FileDialect, key: &str, value: &str) -> EditChange {
    EditChange::Setting(assignment(dialect, key, Some(value)))
}

fn set(key: &str, value: &str) -> EditChange {
    set_as(FileDialect::Unknown, key, value)
}

fn unset(key: &str) -> EditChange {
    EditChange::Setting(assignment(FileDialect::Unknown, key, None))
}

fn set_in(section: &str, key: &str, value: &str) -> EditChange {
    set(&format!("{section}/{key}"), value)
}

fn toml(key: &str, value: Option<Json>) -> EditChange {
    let (section, key) = key.split_once('/').map_or((None, key), |(section, key)| (Some(section.to_owned()), key));
    let EditChange::Entry { key, value, .. } = entry(ValueSyntax::Json, key, value) else { unreachable!("an entry") };
    EditChange::Toml { section, key, value }
}

/// A string that begins with `<` is inserted.
fn entry(syntax: ValueSyntax, key: &str, value: Option<Json>) -> EditChange {
    let key = KeyPath { parts: key.split('.').map(str::to_owned).collect(), dotted: true };
    let new = |json: Json| {
        let inserted = json.as_str().and_then(|text| text.strip_prefix('<')).map(Json::from);
        let written = json.is_i64().then(|| json.to_string());
        NewValue { is_computed: inserted.is_some(), json: inserted.unwrap_or(json), written }
    };
    EditChange::Entry { syntax, key, value: value.map(new) }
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
    assert_eq!(edited("a1\nb\na2\n", &line("^a", Some("a3"))), Err(EditRefusal::Several(vec![1, 3])));
    assert_eq!(edited("a\0", &line("^a", None)), Err(EditRefusal::Binary));
}

#[test]
fn other_encodings_stay() {
    assert_eq!(
        edited(b"# gr\xf6\xdfe\na=\xe4 # \xfc\n", &set("a", "1")).expect("text"),
        b"# gr\xf6\xdfe\na=1 # \xfc\n"
    );
    assert_eq!(edited(b"a \xe4\n", &line("^a .$", Some("b"))).expect("text"), b"b\n");
    let yaml = entry(ValueSyntax::Yaml, "b", Some(json!(2)));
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
        ("max connections = 5\n", set("max", "1"), "max connections = 5\nmax = 1\n"),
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
        assert_eq!(edited(file, &set("a", value)), Err(EditRefusal::UnknownFormat), "{value}");
    }
    for file in ["a = 1 \\\n  2\n", "a=\"1\n2\"\n", "a = [\n1]\n", "a = \"\"\"\nx\"\"\"\n"] {
        assert_eq!(edited(file, &set("a", "1")), Err(EditRefusal::Continued(1)), "{file}");
    }
    assert_eq!(edited("[x]\na=1\n[y]\na=2\n", &set("a", "1")), Err(EditRefusal::Several(vec![2, 4])));
}

#[test]
fn json_is_edited_in_place() {
    let set = |key, value| entry(ValueSyntax::Json, key, Some(value));
    let delete = |key| entry(ValueSyntax::Json, key, None);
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
    assert!(matches!(edited("{a: 1}", &set("a", json!(2))), Err(EditRefusal::Invalid { .. })));
    assert!(matches!(edited(file, &set("a.b.c", json!(2))), Err(EditRefusal::NoSuchPlace { .. })));
    assert!(matches!(edited(file, &set("c.2", json!(2))), Err(EditRefusal::NoSuchPlace { .. })));
    assert_eq!(edited(file, &delete("c.0")), Err(EditRefusal::Item("c.0".to_owned())));
    assert_eq!(edited("{\"a\":1,\"a\":2}", &set("a", json!(2))), Err(EditRefusal::Duplicate("a".to_owned())));
}

#[test]
fn yaml_is_edited_in_place() {
    let set = |key, value| entry(ValueSyntax::Yaml, key, Some(value));
    let delete = |key| entry(ValueSyntax::Yaml, key, None);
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
        assert_eq!(edited(shared, &set(key, json!(2))), Err(EditRefusal::Entangled(key.to_owned())));
    }
    assert!(matches!(edited("a: 1\n---\na: 2\n", &set("a", json!(3))), Err(EditRefusal::Invalid { .. })));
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
    assert_eq!(diff(ValueSyntax::Json, "a.b", Some(json!("y"))), "@@ line 1\n-a.b: 1.10\n+a.b: \"y\"\n");
    assert_eq!(diff(ValueSyntax::Json, "a.c", Some(json!([1]))), "@@ line 1\n+a.c: [1]\n");
    assert_eq!(diff(ValueSyntax::Yaml, "a.b", None), "@@ line 1\n-a.b: 1.10\n");
}

#[test]
fn the_diff_masks_what_looks_like_a_secret() {
    for (file, change) in [
        ("password = hunter1\n", unset("password")),
        ("export API_TOKEN=hunter1\n", set("API_TOKEN", "hunter2")),
        ("a=1 db.password=hunter1\n", line("^a", Some("<password>hunter2</password>"))),
        ("db:\n  password: |\n    hunter1\n", entry(ValueSyntax::Yaml, "db", None)),
        ("secrets:\n  db: hunter1\n", entry(ValueSyntax::Yaml, "secrets.db", Some(json!("hunter2")))),
    ] {
        let diff = masking::diff(&edit(file.as_bytes(), &change).expect("text").diff, false, None);
        assert!(diff.contains(MASK) && !diff.contains("hunter"), "{diff}");
    }
}

#[test]
fn a_value_that_a_shell_would_expand_stays_text_or_is_refused() {
    for file in ["a=\"old\"\n", "a=old\n", "b=1\n"] {
        for value in ["$(x)", "`x`", "<a$b"] {
            assert_eq!(edited(file, &set("a", value)), Err(EditRefusal::UnknownFormat), "{file} {value}");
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
        assert_eq!(edited(file, &change), Err(EditRefusal::Continued(3)));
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

#[test]
fn the_format_is_told_by_name_or_by_lines() {
    for (path, text, dialect) in [
        ("/etc/ssh/sshd_config.d/a.conf", "", FileDialect::Ssh),
        ("/a", "#PermitRootLogin yes\n", FileDialect::Ssh),
        ("/etc/postgresql/15/main/conf.d/a.conf", "", FileDialect::Postgresql),
        ("/a", "#listen_addresses = 'localhost'\n", FileDialect::Postgresql),
        ("/root/.my.cnf", "", FileDialect::Mysql),
        ("/a.cnf", "[galera]\n", FileDialect::Mysql),
        ("/etc/ssl/openssl.cnf", "[req]\n", FileDialect::Unknown),
        ("/etc/systemd/system/a.service.d/b.conf", "", FileDialect::Systemd),
        ("/etc/default/web", "", FileDialect::Shell),
        ("/etc/php/8.2/cli/php.ini", "", FileDialect::Php),
        ("/etc/consul.d/consul.hcl", "", FileDialect::Hcl),
        ("/etc/redis/redis.conf", "", FileDialect::Redis),
        ("/a", "appendonly yes\n", FileDialect::Redis),
        ("/etc/ldap.conf", "host a\n", FileDialect::Unknown),
    ] {
        assert_eq!(FileDialect::of_path(path).or_of_text(text.as_bytes()), dialect, "{path} {text}");
    }
}

#[test]
fn each_format_has_its_quotes() {
    use FileDialect::{Mysql, Php, Plain, Postgresql, Properties, Ssh, Systemd};
    all([
        ("a = 1\n", set_as(Postgresql, "b", "*"), "a = 1\nb = '*'\n"),
        ("a = 1\n", set_as(Postgresql, "a", "'*'"), "a = '*'\n"),
        ("a = 1 # why\n", set_as(Postgresql, "A", "<it's \\"), "a = 'it''s \\\\' # why\n"),
        ("a = 1\n", set_as(Postgresql, "a", "8GB"), "a = 8GB\n"),
        ("[c]\na = x#y\n", set_as(Mysql, "c/a", "<ab#\"d"), "[c]\na = \"ab#\\\"d\"\n"),
        ("a = 1\n", set_as(Php, "a", "2;/srv"), "a = \"2;/srv\"\n"),
        ("a = 1\n", set_as(Php, "a", "E_ALL & ~E_NOTICE"), "a = E_ALL & ~E_NOTICE\n"),
        ("a = 1\n", set_as(Php, "a", "<a&${b}"), "a = 'a&${b}'\n"),
        ("Banner /a\n", set_as(Ssh, "Banner", "/a b"), "Banner \"/a b\"\n"),
        ("AllowUsers a\n", set_as(Ssh, "AllowUsers", "<a b"), "AllowUsers a b\n"),
        ("[S]\nA=x # y\n", set_as(Systemd, "S/A", "%i \"#\""), "[S]\nA=%i \"#\"\n"),
        ("a = \"x\" # y\n", set_as(Plain, "a", "<#$;"), "a = #$;\n"),
        ("a=1\n", set_as(Properties, "a", "<c:\\d e"), "a=c:\\\\d e\n"),
        ("a = #fff\n", set("a", "red"), "a = red\n"),
    ]);
    for (file, change, why) in [
        ("a = 1\n", set_as(Postgresql, "a", "<'*'"), EditRefusal::Quoted),
        ("A=1\n", set_as(Systemd, "A", "<%i"), EditRefusal::Unquotable),
        ("a = 1\n", set("a", "x#y"), EditRefusal::UnknownFormat),
        ("a = 1\n", set("a", "x;y"), EditRefusal::UnknownFormat),
        ("a=1\n", set("a", "x y"), EditRefusal::UnknownFormat),
        ("a = \"x\"\n", set("b", "y"), EditRefusal::UnknownFormat),
    ] {
        assert_eq!(edited(file, &change), Err(why), "{change:?}");
    }
}

#[test]
fn a_key_is_set_where_its_program_reads_it() {
    let blocks = "UsePAM yes\nmatch user a\n  Banner /a\n";
    all([
        (blocks, set("Banner", "/b"), "UsePAM yes\nBanner /b\nmatch user a\n  Banner /a\n"),
        (blocks, set("Match User a/banner", "none"), "UsePAM yes\nmatch user a\n  Banner none\n"),
        ("UsePAM yes\n", set("Match User a/Banner", "none"), "UsePAM yes\n\nMatch User a\n    Banner none\n"),
        ("usepam yes\n", set("UsePAM", "no"), "usepam no\n"),
        ("[mysqld]\nloose_read_only = 1\n", unset("mysqld/read-only"), "[mysqld]\n"),
        ("[x]\na = 1\n", set("b", "2"), "[x]\na = 1\nb = 2\n"),
        ("a = 1\n\n[x]\n[y]\n", set("b", "2"), "a = 1\nb = 2\n\n[x]\n[y]\n"),
        ("A=\"x B=2\"\n", set("A", "1"), "A=\"1\"\n"),
    ]);
    for (file, change, why) in [
        ("[x]\na = 1\n[y]\n", set("b", "2"), EditRefusal::WhichSection),
        ("main\n  a 1\n", set("b", "2"), EditRefusal::InBlock),
        ("read_only = 1\n", unset("read-only"), EditRefusal::Spelling(1)),
        ("[mysqld]\nskip-networking\n", set("mysqld/networking", "1"), EditRefusal::Spelling(2)),
        ("A=1 B=2\n", set("A", "3"), EditRefusal::Shared(1)),
        ("A=1 B=2\n", unset("B"), EditRefusal::Shared(1)),
        ("wal_level = a\n", set("x/b", "1"), EditRefusal::NoSections),
    ] {
        assert_eq!(edited(file, &change), Err(why), "{file}");
    }
}

#[test]
fn later_and_included_lines_may_count_more() {
    let rivals = |dialect, key, path, text: &str| {
        overrides::of_edited(path, text.as_bytes(), &assignment(dialect, key, Some("1")))
    };
    let files = |all: &[&str]| SettingOverrides { line: None, files: all.iter().map(ToString::to_string).collect() };
    assert_eq!(
        rivals(FileDialect::Ssh, "A", "/a", "Include d/* /e\nA 1\nInclude /f\n"),
        files(&["/etc/ssh/d/*", "/e"])
    );
    let included =
        rivals(FileDialect::Postgresql, "a", "/p/postgresql.conf", "include 'x'\na = 1\ninclude_dir = 'd' # e\n");
    assert_eq!(included, files(&["/p/d/*.conf", "/p/postgresql.auto.conf"]));
    let later =
        rivals(FileDialect::Mysql, "mysqld/a", "/m", "[mysqld]\na=1\n[client]\na=2\n[galera]\na=2\n!includedir /d/\n");
    assert_eq!(later, SettingOverrides { line: Some(6), ..files(&["/d/*.cnf"]) });
    assert_eq!(rivals(FileDialect::Mysql, "mysqld/a", "/m", "[mysqld]\na=1\n[mariadb-10.11]\na=2\n").line, Some(4));
    let aliased = "ChallengeResponseAuthentication 2\nKbdInteractiveAuthentication 1\n";
    assert_eq!(rivals(FileDialect::Ssh, "KbdInteractiveAuthentication", "/a", aliased).line, Some(1));
    assert_eq!(rivals(FileDialect::Systemd, "User", "/a.service", "User=1\n"), files(&["/a.service.d/*.conf"]));
    let drop_in = |edited, key| {
        let wanted = assignment(FileDialect::Systemd, key, Some("1"));
        overrides::of_included(edited, "/a.service.d/5.conf", b"User=2\nAfter=2\n", &wanted).line
    };
    assert_eq!([drop_in("/a.service", "User"), drop_in("/a.service", "After")], [Some(1), None]);
    assert_eq!(drop_in("/a.service.d/9.conf", "User"), None);
}

#[test]
fn a_line_goes_only_where_it_is_read() {
    let shell = || set_as(FileDialect::Shell, "B", "3");
    all([
        ("A=\"x\nB=2\ny\"\n", shell(), "A=\"x\nB=2\ny\"\nB=3\n"),
        ("cat <<'E' # it's\nB=2\nE\nB=1\n", shell(), "cat <<'E' # it's\nB=2\nE\nB=3\n"),
        ("a=1\n", set_as(FileDialect::Properties, "a", "é"), "a=\\u00e9\n"),
        ("a = 1\n", set_as(FileDialect::Php, "a", "<none"), "a = \"none\"\n"),
        ("Match User b\n", line("^$", Some("  X11Forwarding no")), "Match User b\n  X11Forwarding no\n"),
    ]);
    for (file, change, why) in [
        ("A=1\nexit 0\n", shell(), EditRefusal::Unreached),
        ("A=1 \\\n", shell(), EditRefusal::Unreached),
        ("Match User b\n", line("^$", Some("X11Forwarding no")), EditRefusal::InMatch("Match User b".to_owned())),
        ("[Service]\n", set_as(FileDialect::Systemd, "Service/Environment", "B=two words"), EditRefusal::Unquotable),
        ("http {\n  gzip on;\n}\n", set("sendfile", "on"), EditRefusal::InBlock),
        ("port 1\n", set("requirepass", "two words"), EditRefusal::UnknownFormat),
        ("a = 1\n", set("a", "'x':"), EditRefusal::UnknownFormat),
    ] {
        assert_eq!(edited(file, &change), Err(why), "{file}");
    }
}

#[test]
fn a_value_keeps_the_type_of_the_old_one() {
    let set = |value| entry(ValueSyntax::Yaml, "a", Some(value));
    all([
        ("a: true\n", set(json!("<false")), "a: false\n"),
        ("a: yes\n", set(json!("no")), "a: no\n"),
        ("a: 4\n", set(json!("<8")), "a: 8\n"),
        ("a: 4\n", set(json!("8")), "a: \"8\"\n"),
        ("a: 4\n", set(json!("<007")), "a: \"007\"\n"),
        ("a: 0644\n", set(json!("<0600")), "a: 0600\n"),
        ("a: \"1.9\"\n", set(json!(2)), "a: \"2\"\n"),
        ("a: auto\n", set(json!(2)), "a: 2\n"),
        ("{\"a\": true}", entry(ValueSyntax::Json, "a", Some(json!("<false"))), "{\"a\": false}"),
    ]);
    assert_eq!(
        edited("a: [ 1 ]\n", &entry(ValueSyntax::Yaml, "a[0]", Some(json!(2)))),
        Err(EditRefusal::Index("a[0]".to_owned()))
    );
}

#[test]
fn toml_is_edited_in_place() {
    let file = "# top\r\n[a]\r\n# why\r\nb = 1 # one\r\nc = 'x'";
    all([
        (file, toml("a.b", Some(json!("x y"))), "# top\r\n[a]\r\n# why\r\nb = \"x y\" # one\r\nc = 'x'"),
        (file, toml("a/b", Some(json!("<2"))), "# top\r\n[a]\r\n# why\r\nb = 2 # one\r\nc = 'x'"),
        (file, toml("c", Some(json!("x"))), file),
        (file, toml("b", None), "# top\r\n[a]\r\n# why\r\nc = 'x'"),
        ("a = 1\n", toml("b.c", Some(json!([1, "d"]))), "a = 1\n\n[b]\nc = [1, \"d\"]\n"),
        ("a = 1\n", toml("b", Some(json!("'quoted'"))), "a = 1\nb = 'quoted'\n"),
        ("[[a]]\nb = 1\n[[a]]\nb = 2\n", toml("a.1.b", Some(json!(3))), "[[a]]\nb = 1\n[[a]]\nb = 3\n"),
    ]);
    assert_eq!(edited("[a]\n[b]\n", &toml("c", Some(json!(1)))), Err(EditRefusal::WhichSection));
}

/// Checks that each edit is refused for its reason.
fn refused<'a>(rows: impl IntoIterator<Item = (&'a str, EditChange, EditRefusal)>) {
    for (file, change, why) in rows {
        assert_eq!(edited(file, &change).map(String::from_utf8), Err(why), "{file}");
    }
}

#[test]
fn a_shell_is_told_by_its_commands() {
    let file = "PORT=80\nif [ -r /a ]; then\n  . /a\nfi\n";
    all([
        (file, set("WORKERS", "8"), &*format!("{file}WORKERS=8\n")),
        ("#!/bin/sh\numask 022\n", set("A", "b c"), "#!/bin/sh\numask 022\nA=\"b c\"\n"),
        ("ulimit -n 9\na=1\n", set("b", "2"), "ulimit -n 9\na=1\nb=2\n"),
        ("export A=1\n", set("B", "2"), "export A=1\nexport B=2\n"),
        ("UMASK 022\n", set("UID_MIN", "9"), "UMASK 022\nUID_MIN 9\n"),
    ]);
    refused([
        (file, set("workers", "8"), EditRefusal::Mixed),
        ("#!/bin/sh\na=1\nexit\n", set("b", "2"), EditRefusal::Unreached),
    ]);
}

#[test]
fn a_new_key_needs_lines_of_one_style() {
    refused([
        ("A=1\numask 022\n", set("B", "2"), EditRefusal::Mixed),
        ("a = 1\ninclude /b\n", set("c", "2"), EditRefusal::Mixed),
        ("a = 1\nall: b\n", set("c", "2"), EditRefusal::Mixed),
        ("options {\n  recursion no;\n};\n", set("notify", "yes"), EditRefusal::InBlock),
    ]);
    all([
        ("include /b\nflag\na = 1\n", set("c", "2"), "include /b\nflag\na = 1\nc = 2\n"),
        ("port 1\nbind ::1\n", set("c", "2"), "port 1\nbind ::1\nc 2\n"),
        ("use chroot = no\nuid = a\n", set("c", "2"), "use chroot = no\nuid = a\nc = 2\n"),
        ("b {\n  c = 1\n}\na = 1\n", set("d", "2"), "b {\n  c = 1\n}\na = 1\nd = 2\n"),
        ("[s]\na: 1\nb = 2\n", set("s/c", "3"), "[s]\na: 1\nb = 2\nc = 3\n"),
    ]);
}

#[test]
fn json_stays_json() {
    let file = "{\n  \"a\": 1,\n  \"b\": 2\n}\n";
    refused([
        (file, set("a", "8"), EditRefusal::Document),
        (file, unset("a"), EditRefusal::Document),
        ("// why\n{\n  \"a\": 1,\n}\n", set("b", "8"), EditRefusal::Document),
        (file, set_as(FileDialect::Plain, "a", "8"), EditRefusal::BreaksJson),
        (file, line("\"c\"", Some("\"c\": 3")), EditRefusal::BreaksJson),
        (file, line("\"b\"", None), EditRefusal::BreaksJson),
    ]);
    let find = regex::Regex::new("^$").expect("a pattern");
    let record = EditChange::Line {
        dialect: FileDialect::of_path("/a.jsonl"),
        grammar: None,
        section: None,
        line: Some("{}".into()),
        find,
    };
    all([
        (file, line("\"b\"", Some("  \"b\": 3")), "{\n  \"a\": 1,\n  \"b\": 3\n}\n"),
        ("{\"a\": 1}\n", record, "{\"a\": 1}\n{}\n"),
    ]);
}

#[test]
fn a_line_keeps_yaml_and_toml_valid() {
    let add = |path, line: &str| EditChange::Line {
        dialect: FileDialect::Unknown,
        grammar: FileGrammar::of_path(path),
        section: None,
        line: Some(line.to_owned()),
        find: regex::Regex::new(&regex::escape(line)).expect("a pattern"),
    };
    refused([
        ("a: 1\n", add("/a.yml", "WORKERS 8"), EditRefusal::Breaks("YAML")),
        ("a: 1\n", add("/a.yaml", "- b"), EditRefusal::Breaks("YAML")),
        ("a = 1\n", add("/a.toml", "a = 2"), EditRefusal::Breaks("TOML")),
        ("a = 1\n", add("/a.toml", "b = bare"), EditRefusal::Breaks("TOML")),
    ]);
    all([
        ("a: !t 1\n---\nb: 1\n", add("/a.yml", "b: 2"), "a: !t 1\n---\nb: 1\nb: 2\n"),
        ("{% if a %}\nb: 1\n", add("/a.yml", "{% endif %}"), "{% if a %}\nb: 1\n{% endif %}\n"),
        ("a = 1\n", add("/a.toml", "b = 2"), "a = 1\nb = 2\n"),
    ]);
}

#[test]
fn nothing_is_appended_to_xml() {
    let file = "<a>\n  <b>1</b>\n</a>\n";
    refused([
        (file, set("b", "2"), EditRefusal::Document),
        (file, line("<c>", Some("<c>2</c>")), EditRefusal::AfterXml),
        ("<?php\n$a = 1;\n", set("b", "2"), EditRefusal::Document),
    ]);
    let apache = "<Directory />\n  Require all denied\n</Directory>\n";
    all([
        (file, line("<b>", Some("  <b>2</b>")), "<a>\n  <b>2</b>\n</a>\n"),
        (apache, line("^Listen", Some("Listen 80")), &*format!("{apache}Listen 80\n")),
    ]);
}

#[test]
fn a_key_with_dots_is_not_appended_to_nested_yaml() {
    let file = "net:\n  # why\n  bind: a\nport: 1\n";
    refused([
        (file, set("net.bind", "b"), EditRefusal::Nested),
        (file, set("log.level", "b"), EditRefusal::Nested),
        (file, unset("net.bind"), EditRefusal::Nested),
        ("a:\n- b\n", set("a", "c"), EditRefusal::Continued(1)),
    ]);
    all([
        (file, set("user", "b"), &*format!("{file}user: b\n")),
        ("a:\n  b: 1\nc.d: 2\n", set("c.e", "3"), "a:\n  b: 1\nc.d: 2\nc.e: 3\n"),
    ]);
}

#[test]
fn a_bare_value_does_not_replace_a_list() {
    let files = ["a = [\"b\"] // why\n", "a = []\n", "a: [b]\n", "a = { b = 1 }\n", "a=(b c)\n", "export a=(b)\n"];
    refused(files.map(|file| (file, set("a", "10.0.0.9"), EditRefusal::Collection)));
    all([
        ("a = [\"b\"]\n", set("a", "[\"c\"]"), "a = [\"c\"]\n"),
        ("a = [::1]\n", set("a", "10.0.0.9"), "a = 10.0.0.9\n"),
        ("a = [mail.example.org]\n", set("a", "b"), "a = b\n"),
    ]);
}

#[test]
fn a_string_of_hcl_needs_quotes() {
    let set = |key, value| set_as(FileDialect::Hcl, key, value);
    refused(["10.0.0.9", "<dc1", "yes", "'b'"].map(|value| ("a = 1\n", set("b", value), EditRefusal::BareString)));
    all([
        ("a = \"x\"\n", set("a", "<y"), "a = \"y\"\n"),
        ("a = 1\n", set("b", "\"y\""), "a = 1\nb = \"y\"\n"),
        ("a = 1\n", set("b", "true"), "a = 1\nb = true\n"),
    ]);
}

#[test]
fn the_line_of_another_class_stays() {
    let key = "client-output-buffer-limit";
    let file = "client-output-buffer-limit normal 0 0 0\n";
    let class = |key: &str, word: &str| EditRefusal::Class { key: key.to_owned(), word: word.to_owned() };
    refused([
        (file, set(key, "replica 1 1 1"), class(key, "replica")),
        ("timeout connect 5s\n", set("timeout", "client 9s"), class("timeout", "client")),
    ]);
    all([
        (file, set(key, "normal 1 1 1"), &*format!("{key} normal 1 1 1\n")),
        (file, set(&format!("{key} replica"), "1 1 1"), &*format!("{file}{key} replica 1 1 1\n")),
    ]);
}

#[test]
fn a_later_include_of_redis_counts_more() {
    let wanted = |key| assignment(FileDialect::Redis, key, Some("1"));
    let rivals = overrides::of_edited("/r.conf", b"include /a\nhz 1\ninclude /b/*.conf\n", &wanted("hz"));
    assert_eq!(rivals.files, ["/b/*.conf"]);
    let line = |key| overrides::of_included("/r.conf", "/b/c.conf", b"save 2\nhz 2\n", &wanted(key)).line;
    assert_eq!([line("hz"), line("save")], [Some(2), None]);
}

#[test]
fn only_a_pattern_with_a_group_has_references() {
    let found = ["^(a) ", "^(?P<x>a)", "^(?:a)", r"^\(a\)"].map(|matches| super::group_reference(r"\1 b", matches));
    assert_eq!(found, [Some(r"\1"), Some(r"\1"), None, None]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn any_text_is_edited_once_or_refused(file in "[ab:=# \\-\\[\\]{}\"',&*|é\\n\\r]{0,24}", value in "[a'\"#: é]{0,4}") {
        for change in [
            set("a", &value),
            set_in("b", "a", &value),
            entry(ValueSyntax::Yaml, "a.b", Some(json!(value))),
            entry(ValueSyntax::Yaml, "a", Some(json!(value))),
            entry(ValueSyntax::Yaml, "a", None),
        ] {
            let _ = edited(&file, &change);
        }
    }
}
