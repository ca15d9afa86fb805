//! Programs that print Ansible's JSON, and files that only look like programs.

use super::Site;

const SCRIPT: &str = r#"#!/bin/sh
echo "[$*]" >>calls
case $1 in
    --list) cat list.json ;;
    --host) [ "$2" != bad ] && printf '{"ansible_host": "%s.invalid"}' "$2" ;;
    *) echo "usage: --list | --host HOST"; exit USAGE ;;
esac
"#;

fn site(usage: &str, list: &str) -> Site {
    let site = Site::new();
    site.write("script", &SCRIPT.replace("USAGE", usage));
    site.mode("script", 0o755);
    site.write("list.json", list);
    site
}

#[test]
fn hosts_are_asked_for_only_without_meta() {
    let bare = r#"{"web": ["a", "b"], "db": {"hosts": ["b"]}}"#;
    let meta = r#"{"web": ["a", "b"], "_meta": {"hostvars": {"a": {"ansible_host": "x"}}}}"#;
    for (usage, list, calls, addresses) in [
        ("2", bare, "[]\n[--list]\n[--host a]\n[--host b]\n", ["a.invalid", "b.invalid"]),
        ("0", meta, "[]\n[--list]\n", ["x", "b"]),
    ] {
        let site = site(usage, list);
        site.ask(0, "script", &[]);
        assert_eq!(site.hosts("script", &["address"]), addresses);
        assert_eq!(std::fs::read_to_string(site.path("calls")).expect("called"), calls);
    }
}

#[test]
fn what_is_wrong_with_a_program_is_named() {
    site("2", r#"{"web": ["bad"]}"#).ask(3, "script", &["with --host bad"]);
    let site = site("0", "<html>");
    site.ask(3, "script", &["did not print a JSON object"]);
    site.write("script", "#!/bin/sh\r\necho\r\n");
    site.ask(3, "script", &["dos2unix script"]);
    site.write("script", "#!/bin/sh\nexec yes\n");
    site.ask(3, "script", &["exceeds 64 MiB"]);
}

#[test]
fn a_file_that_is_only_executable_is_read() {
    let site = Site::new();
    for text in ["inventory: x\nhosts: { a: {} }\n", "Host a\n", "[web]\na\n", "plugin:\n  hosts:\n    a:\n"] {
        site.write("hosts", text);
        site.mode("hosts", 0o755);
        assert_eq!(site.hosts("hosts", &["host"]), ["a"], "{text}");
    }
}

#[test]
fn a_program_works_with_every_verb() {
    let site = site("2", r#"{"web": ["a"]}"#);
    site.works_with_every_verb("script", "script", || site.write("list.json", r#"{"web": ["a", "b"]}"#));
}

#[test]
fn hosts_asks_once_and_keeps_an_answer_that_is_larger_than_a_file_may_be() {
    let vars = serde_json::json!({ "user_data": ".".repeat(refloat::text::MAX_BYTES / 2) });
    let list = serde_json::json!({ "web": ["a", "b"], "_meta": { "hostvars": { "a": vars, "b": vars } } });
    let site = site("2", &list.to_string());
    assert_eq!(site.ends(0, "hosts -i script").out.lines().count(), 3);
    assert!(site.ends(0, "hosts -i script").err.contains("Using the cached result"));
    assert_eq!(std::fs::read_to_string(site.path("calls")).expect("called"), "[]\n[--list]\n");
}
