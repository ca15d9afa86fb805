//! Tests of what is fetched from a host.

use std::os::unix::fs::symlink;

use serde_json::json;

use super::super::{addresses, fetch, read};
use super::{Folder, Launch, Local, SettingsQuery, finish, keys, query, read_all, sound, words};
use crate::{FactHost, ReadFailure};
use refloat_base::BoxFuture;

#[test]
fn files_come_in_order() {
    let names = ["z.conf", "d/.a.hcl", "d/B b.json", "d/a.hcl", "y", "d/c.bak", "d/in.hcl/x.hcl", "d/.#a.hcl"];
    let folder = Folder::with(&names.map(|name| (name, "")));
    let settings = folder.read("-config z.conf -config-dir=d/ --config y", &query(""));
    assert_eq!(settings.files, names[..5].iter().map(|name| folder.at(name)).collect::<Vec<_>>());
    assert_eq!((settings.folders, settings.defaults, settings.error), (vec![folder.at("d")], false, None));
    assert!(settings.hostname.is_some());
}

#[test]
fn a_bad_file_leaves_the_others() {
    let large = " ".repeat((4 << 20) + 1);
    let folder = Folder::with(&[("good", "a = 1"), ("bad", "a = 2 }"), ("large", &large)]);
    symlink("gone", folder.at("link")).unwrap();
    symlink("circle", folder.at("circle")).unwrap();
    for (name, expected) in [
        ("gone", " does not exist"),
        ("bad", ", line 1: expected the end of the file"),
        ("large", " is larger than 4 MiB"),
        ("link", " leads through a link to nothing"),
        ("circle", " leads through a link to nothing"),
        ("/dev/null", " is not a regular file"),
    ] {
        let settings = folder.read(&format!("-config {name} -config good"), &query("a: a"));
        assert_eq!(folder.error(&settings), format!("{name}{expected}"));
        assert_eq!((&settings.values["a"], settings.files), (&json!("1"), vec![folder.at("good")]));
    }
}

#[test]
fn files_are_limited_in_number() {
    let folder = Folder::with(&[]);
    let settings = folder.read(&"-config /dev/null ".repeat(257), &query(""));
    assert!(folder.error(&settings).contains("the limit is 256 files"));
}

#[test]
fn missing_defaults_are_passed_over() {
    let folder = Folder::with(&[("d/a.hcl", "a = 1"), ("b", "")]);
    let query = SettingsQuery { default_files: vec![folder.at("gone/x"), folder.at("d")], ..query("a: a") };
    let settings = read_all(vec![Launch { found: Some(false), ..Launch::default() }], &query);
    assert!(settings.defaults);
    assert_eq!(sound(settings)["a"], "1");
    assert_eq!(sound(folder.read("-config b", &query))["a"], json!(null));
    symlink("unmounted", folder.at("gone")).unwrap();
    assert_eq!(folder.error(&folder.read("", &query)), "gone/x leads through a link to nothing");
}

#[test]
fn links_stay_below_the_root() {
    let folder = Folder::with(&[("srv/real/a.hcl", "1"), ("srv/b", "2"), ("etc/other", "")]);
    symlink("/srv/real", folder.at("etc/conf")).unwrap();
    symlink("../../../../srv/b", folder.at("srv/real/b.hcl")).unwrap();
    let fetch =
        |root: &str| finish(fetch::fetch(&Local, Some(&folder.at(root)), &words("/etc/conf /etc/passwd"), true));
    assert_eq!(fetch(".").files, [("/etc/conf/a.hcl".into(), b"1".into()), ("/etc/conf/b.hcl".into(), b"2".into())]);
    assert!(fetch("gone").problems[0].contains("its process has ended"));
}

#[test]
fn a_stopped_container_has_no_paths() {
    let folder = Folder::with(&[("a", "a = 1")]);
    let query = SettingsQuery { paths: keys("p: -p"), ..query("a: a, b: -b") };
    let launch = folder.launch("-config a -p /data -b 2");
    let settings = read_all(vec![Launch { container: Some("docker".into()), running: Some(false), ..launch }], &query);
    assert!(folder.error(&settings).contains("container"));
    assert_eq!(json!(settings.values), json!({ "a": null, "b": "2", "p": null }));
}

#[test]
fn other_failures_are_errors_too() {
    struct Answer(Result<Vec<u8>, ReadFailure>);
    impl FactHost for Answer {
        fn run<'a>(&'a self, _: &'a str, _: &'a [&'a str]) -> BoxFuture<'a, Result<Vec<u8>, ReadFailure>> {
            Box::pin(async { self.0.clone() })
        }
    }
    for answer in
        [Err(ReadFailure("timeout".into())), Ok(vec![]), Ok(b"file\0/a\0!\0".into()), Ok(b"file\0/a\0".into())]
    {
        let settings = finish(read(&Answer(answer), vec![Folder::with(&[]).launch("-a 1")], &query("a: -a")));
        assert_eq!((settings.error.is_some(), &settings.values["a"]), (true, &json!("1")));
    }
    let launch = Launch { error: Some("denied".into()), ..Launch::default() };
    assert_eq!(read_all(vec![launch], &query("")).error.as_deref(), Some("denied"));
}

#[test]
fn local_addresses_are_left_out() {
    let said = "1: lo    inet 127.0.0.1/8 scope host lo\n2: eth0    inet 10.0.0.1/24 brd 10.0.0.255\n\
        2: eth0    inet6 fe80::1/64\n2: eth0    inet 169.254.0.9/16\n3: tun0    inet6 fd00::1 peer fd00::2/128";
    let expected = json!([{ "interface": "eth0", "ip": "10.0.0.1" }, { "interface": "tun0", "ip": "fd00::1" }]);
    assert_eq!(json!(addresses::from_ip(said)), expected);
    let said = "|-- 10.0.0.1\n/32 host LOCAL\n10.0.0.1 ::1 fd000000000000000000000000000001 02 40 00 80 eth0";
    let expected = json!([{ "interface": "", "ip": "10.0.0.1" }, { "interface": "", "ip": "fd00::1" }]);
    assert_eq!(json!(addresses::from_words(said)), expected);
}
