//! Tests of the way from sources to values.

use serde_json::json;

use super::{BlocksQuery, Folder, Launch, SettingsQuery, keys, query, read_all, sound, words};
use crate::launch::UNRESOLVED;

#[test]
fn flags_are_read_as_go_reads_them() {
    let query = SettingsQuery { switches: keys("s: -s, t: --t"), ..query("a: -a, b: --b, c: -c, d: -d, e: -e") };
    let line = "-a=1 --a 2=3 -other -b -1 -s --t -t=false -other word -c=4 -e=5 -e= -other -- -d=6";
    let expected = json!({ "a": "2=3", "b": "-1", "c": "4", "d": null, "e": null, "s": true, "t": false });
    assert_eq!(sound(Folder::with(&[]).read(line, &query)), expected);
}

#[test]
fn the_strongest_source_counts() {
    let folder = Folder::with(&[("1.hcl", "a = 1"), ("2.json", r#"{ "a": 0, "a": 2, "a": "", "a": null }"#)]);
    for (line, expected) in [("", "2"), ("$A= -a=", "2"), ("-hcl a=3", "3"), ("-hcl a=3 $A=4", "4"), ("$A=4 -a 5", "5")]
    {
        assert_eq!(sound(folder.read(&format!("{line} -config ."), &query("a: -a $A a")))["a"], expected);
    }
}

#[test]
fn switches_take_known_words_only() {
    let folder = Folder::with(&[]);
    let query = SettingsQuery { switches: keys("s: $S"), ..SettingsQuery::default() };
    for (all, expected) in [("TRUE t 1 Yes on", true), ("False F 0 no OFF", false)] {
        for word in words(all) {
            assert_eq!(sound(folder.read(&format!("$S={word}"), &query))["s"], expected);
        }
    }
    assert_eq!(folder.error(&folder.read("$S=2", &query)), "the setting `s` is neither true nor false");
}

#[test]
fn paths_become_absolute() {
    let folder = Folder::with(&[]);
    let query = SettingsQuery { paths: keys("a: -a, b: -b, c: -c"), ..SettingsQuery::default() };
    let expected = json!({ "a": folder.at("x/y"), "b": "/x/../y", "c": "/" });
    assert_eq!(sound(folder.read("-a ./x//y/ -b //x/./../y/. -c /", &query)), expected);
    assert_eq!(sound(read_all(vec![Launch { folder: None, ..folder.launch("-a x") }], &query))["a"], "/x");
    assert_eq!(
        folder.error(&folder.read("-a=${DATA}", &query)),
        "the setting `a` has a variable that is not filled in"
    );
}

#[test]
fn lists_collect_from_all_sources() {
    let folder = Folder::with(&[("1.hcl", "j = [1, 2]"), ("2.json", r#"{ "j": "3" }"#)]);
    let query = SettingsQuery { lists: keys("j: j -j $J, none: -n n"), ..query("") };
    let expected = json!({ "j": ["1", "2", "3", "4", "5", "6"], "none": [] });
    assert_eq!(sound(folder.read("-config . -j 4 -j= -j=5 $J=6", &query)), expected);
}

#[test]
fn blocks_are_alike_in_hcl_and_json() {
    let hcl = r#"listener "tcp" { address = "a", off = 1 } listener "unix" { address = "u" } listener tcp { cert = "c" }
        backend "file" {} storage "raft" { join { cert = "/1" } join { cert = "/2" } join {} }"#;
    let rest =
        r#""backend": { "file": {} }, "storage": [{ "raft": { "join": [{ "cert": "/1" }, { "cert": "/2" }] } }]"#;
    let one = r#"{ "address": "a", "off": "true" }"#;
    let two = r#"{ "cert": "c" }"#;
    let listeners =
        BlocksQuery { at: words("listener.tcp"), keys: words("address"), switches: words("off"), paths: words("cert") };
    let stores = BlocksQuery { at: words("storage.* backend.*"), paths: words("join.cert"), ..BlocksQuery::default() };
    let query = SettingsQuery { blocks: [("l".into(), listeners), ("s".into(), stores)].into(), ..query("") };
    for text in [
        hcl,
        &format!(r#"{{ "listener": [{{ "tcp": {one} }}, {{ "tcp": {two} }}], {rest} }}"#),
        &format!(r#"{{ "listener": {{ "tcp": [{one}, {two}] }}, {rest} }}"#),
        &format!(r#"{{ "listener": {{ "tcp": {one} }}, "listener": {{ "tcp": {two} }}, {rest} }}"#),
    ] {
        let folder = Folder::with(&[("a", text)]);
        let expected = json!({
            "l": [{ "address": "a", "off": true, "cert": null },
                  { "address": null, "off": null, "cert": folder.at("c") }],
            "s": [{ "label": "file", "join.cert": null }, { "label": "raft", "join.cert": "/2" }]
        });
        assert_eq!(sound(folder.read("-config a", &query)), expected);
    }
    let folder = Folder::with(&[("a", &"listener tcp {}\n".repeat(1001))]);
    assert_eq!(folder.error(&folder.read("-config a", &query)), "the setting `l` has too many blocks");
}

#[test]
fn a_named_file_can_replace_flags() {
    let folder = Folder::with(&[("1.yml", "a: 1"), ("2.yml", "b: 2")]);
    let query = SettingsQuery { files_only: true, ..query("a: -a $A a, b: b") };
    assert_eq!(sound(folder.read("-a 3", &query)), json!({ "a": "3", "b": null }));
    assert_eq!(sound(folder.read("-a 3 $A=4 $CONFIG=1.yml", &query)), json!({ "a": "1", "b": null }));
    assert_eq!(sound(folder.read("$CONFIG=1.yml -config 1.yml -config 2.yml", &query)), json!({ "a": null, "b": "2" }));
}

#[test]
fn unresolved_is_not_unset() {
    let folder = Folder::with(&[("a.hcl", "a = 1")]);
    let query = SettingsQuery { lists: keys("l: -l"), ..query("a: -a a, b: -b") };
    let read = |line: &str| folder.read(&format!("-b 2 {}", line.replace('?', &UNRESOLVED.to_string())), &query);
    for (line, subject) in [
        ("-config a.hcl -a x?", "the setting `a`"),
        ("-l 1 -l ?", "the setting `l`"),
        ("$CONFIG=/etc/?", "the file of `$CONFIG`"),
        ("-hcl ?", "`-hcl`"),
        ("?", "a part of its command line"),
    ] {
        let settings = read(line);
        assert_eq!(folder.error(&settings), format!("{subject} is only worked out when the server starts"));
        assert_eq!((&settings.values["a"], &settings.values["b"]), (&json!(null), &json!("2")));
    }
    assert_eq!(read("-other ? -other=? $OTHER=?").error, None);
}

#[test]
fn the_preferred_server_counts() {
    let folder = Folder::with(&[]);
    let query = SettingsQuery { switches: keys("s: -s"), prefer: Some("s".into()), ..query("") };
    let read = |lines: [&str; 3]| {
        let launch = |(line, name): (&str, &str)| Launch { service: Some(name.into()), ..folder.launch(line) };
        let settings = read_all(lines.into_iter().zip(["a", "b", "c"]).map(launch).collect(), &query);
        (settings.launch.service.unwrap(), settings.launch.others, settings.error.is_some())
    };
    assert_eq!(read(["-config gone", "-s", "-s"]), ("b".into(), words("a c"), false));
    assert_eq!(read(["", "-s=false", ""]), ("a".into(), words("b c"), false));
    assert_eq!(read(["", "-config gone", ""]), ("a".into(), words("b c"), true));
}

#[test]
fn secrets_stay_inside() {
    let folder = Folder::with(&[
        ("1.hcl", "a = 1, acl { token = \"s3cret\" }, list = [\"s3cret\"]"),
        ("2.hcl", "token = s3cret"),
        ("3.yml", "s3cret: 1\ns3cret: *s3cret"),
    ]);
    let query = SettingsQuery { switches: keys("s: acl.token"), ..query("a: a, acl: acl, list: list") };
    for line in ["-config 1.hcl", "-config 2.hcl", "-config 3.yml", "-hcl s3cret=s3cret"] {
        let settings = folder.read(&format!("{line} -token s3cret -key=s3cret $TOKEN=s3cret"), &query);
        assert!(settings.error.is_some() && !format!("{settings:?}").contains("s3cret"), "{settings:?}");
    }
}

#[test]
fn flag_with_a_name_gives_only_its_value() {
    let query = super::SettingsQuery {
        keys: [("file".into(), vec!["-c config_file".into()])].into(),
        ..super::SettingsQuery::default()
    };
    let read = super::Folder::with(&[]).read("-c config_file=/a -c config_files=/b -c password=c", &query);
    assert_eq!(super::sound(read), serde_json::json!({ "file": "/a" }));
}
