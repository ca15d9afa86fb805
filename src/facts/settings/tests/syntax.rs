//! Tests of the three formats.

use serde_json::json;

use super::super::format::parse;
use super::{Folder, SettingsQuery, keys, query, sound};

#[test]
fn tricky_hcl_is_read() {
    let asked = "data: data_dir, bind: bind_addr, http: ports.http, hex: ports.https, octal: ports.serf_lan, \
        socket: addresses.http, ui: ui_config.enabled, level: log_level, client: client_addr, port: port, \
        escapes: node_meta.escapes, braces: node_meta.braces, indented: node_meta.indented, plain: node_meta.plain";
    let query = SettingsQuery { lists: keys("join: retry_join, names: services.name"), ..query(asked) };
    let expected = json!({
        "data": "/srv/consul", "bind": "127.0.0.1", "http": "-1", "hex": "9501", "octal": "9301",
        "socket": "unix:///run/consul.sock", "ui": "true", "level": "WARN", "client": "{{ GetInterfaceIP \"lo\" }}",
        "port": null, "escapes": "\t\\\"é😀AAé", "braces": "${ f(\"{}\", \"\\n\") }\n",
        "indented": "data_dir = \"/not/this\"\n  END of it\n", "plain": "  one\n",
        "join": ["127.0.0.2", "127.0.0.3", "127.0.0.4"], "names": ["a", "b"]
    });
    let text = include_str!("tricky.hcl");
    for text in [text, &format!("\u{feff}{}", text.replace('\n', "\r\n"))] {
        assert_eq!(sound(Folder::with(&[("a.hcl", text)]).read("-config a.hcl", &query)), expected);
    }
}

#[test]
fn content_decides_without_an_extension() {
    let expected = parse("a.hcl", b"a { b = \"c:d\" }").unwrap();
    for text in
        ["// x: y\na = { b = \"c:d\" }", " {\"a\": {\"b\": \"c:d\",},}", "# x = y\na:\n  b: c:d", "{a: {b: 'c:d'}}"]
    {
        assert_eq!(parse("/etc/a.d/conf", text.as_bytes()).as_ref(), Ok(&expected), "{text}");
    }
    assert_eq!(parse("a.hcl", br#"{"a": {"b": "c\u003ad"}}"#), Ok(expected));
}

#[test]
fn mistakes_name_their_line() {
    for (name, text, expected) in [
        ("a.hcl", "a = 1\nb = s3cret", "line 2: expected a value, with text in double quotes"),
        ("a.hcl", "\n\na = \"s3cret\nb = \"\"", "line 3: expected `\"` to end this text"),
        ("a.hcl", "a = \"s3cret\\q\"", "line 1: expected a text with valid escapes"),
        ("a.hcl", "a {\nb = 1", "line 2: expected `}`"),
        ("a.hcl", "a = 1\n}", "line 2: expected the end of the file"),
        ("a.hcl", "a: 1", "line 1: expected `=` or `{`"),
        ("a.hcl", "a = [1\n2]", "line 2: expected `,` or `]`"),
        ("a.hcl", "a = <<E\ns3cret\n", "line 1: expected the line that ends this heredoc"),
        ("a.hcl", "\n/* s3cret", "line 2: expected `*/` to end this comment"),
        ("a.conf", "a \"s3cret\" = 1", "line 1: expected `{` after the labels of a block"),
        ("a.json", "{\"a\": 1\n\"s3cret\": 2}", "line 2: expected `,` or `}`"),
        ("a.yaml", "a: 1\nb: s3cret: 2", "line 2: expected valid YAML"),
        ("a.yml", "s3cret", "line 1: expected keys with values"),
    ] {
        assert_eq!(parse(name, text.as_bytes()).unwrap_err().0, format!("{name}, {expected}"));
    }
}

#[test]
fn depth_is_bounded() {
    for (start, level) in [("", "a {"), ("", "a "), ("a = ", "["), ("", "{\"a\":")] {
        let text = format!("{start}{}", level.repeat(100_000));
        assert!(parse("a.hcl", text.as_bytes()).unwrap_err().0.contains("fewer levels"), "{level}");
    }
}
