//! The verbs with an Ansible inventory. The one host that runs steps is this machine.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use serde_json::json;

use super::{Tree, has, has_no_password, runbook};
use crate::support::{Capture as _, TestEnv};

const TEAM: &str = r#"
@@ prod/hosts
[web]
here ansible_connection=local enabled=yes ansible_become_pass=hunter2-a
[odd]
win ansible_connection=winrm ansible_password="hunter2-b c"
alias ansible_connection=local
[web:vars]
# ansible_ssh_pass=hunter2-c
count="3"
version=1.10
@@ prod/group_vars/all.yml
root: /srv
dir: "{{ root }}/{{ inventory_hostname }}"
format: !unsafe "{{.Names}}"
admin: hunter2-d
computed: "{{ root | basename }}"
ansible_become_password: "{{ admin }}"
url: "https://u:{{ admin }}@db"
shared: &shared hunter2-e
locked: !vault |
  $ANSIBLE_VAULT;1.1;AES256
  6162
ansible_su_pass: *shared
octal: 010
circle: "{{ circle }}"
"#;

#[test]
fn a_pinned_plan_runs_and_resumes_with_typed_values_and_stores_no_password() {
    let tree = Tree::new(TEAM);
    let vars =
        "enabled: {type: bool}, count: {type: int}, version: {type: string}, dir: {type: path}, format: {type: string}";
    let echo = "echo {{vars.enabled}} {{vars.count}} {{vars.version}} {{vars.dir}} {{vars.format}}";
    runbook(&tree, "web", vars, &format!("{echo} > {}", tree.path("out/file").display()));
    has(&tree.run(0, "plan t/r -i prod/hosts --out plan.json"), &["t/r"]);
    has(&tree.run(1, "run --plan plan.json"), &["out/file"]);
    tree.write("out/file", "");
    tree.write("prod/host_vars/here", "root: /opt\nansible_become_pass: hunter2-f\n");
    has(&tree.run(0, "resume --retry-failed"), &["The files have changed", "/opt/here"]);
    assert_eq!(tree.read("out/file"), "true 3 1.10 /srv/here {{.Names}}\n");
    has(&tree.run(4, "run --plan plan.json"), &["/opt/here"]);
    has_no_password(&tree, &["state", "plan.json"]);
}

#[test]
fn a_value_that_cannot_be_used_is_named_when_a_runbook_declares_it() {
    let tree = Tree::new(TEAM);
    tree.write(
        "more.yaml",
        "hosts: { here: { vars: { computed: 1, locked: 1, url: 1, shared: 1, octal: 1, circle: 1 } } }",
    );
    for (var, line, why) in [
        ("computed", 5, "does not evaluate this Jinja"),
        ("url", 7, "contains a password"),
        ("shared", 8, "contains a password"),
        ("locked", 9, "encrypted with Ansible Vault"),
        ("octal", 13, "octal number"),
        ("circle", 14, "refers to itself"),
    ] {
        runbook(&tree, "web", &format!("{var}: {{ type: int, default: 0 }}"), "id");
        let place = format!("all.yml:{line}:");
        has(&tree.run(3, "plan t/r -i prod"), &[&place, why]);
        has(&tree.run(0, "validate -i prod"), &[&place, why]);
        tree.run(0, "plan t/r -i prod -i more.yaml");
    }
    runbook(&tree, "web", "locked: { type: secret, env: LOCKED }, url: { type: secret }", "id");
    has(&tree.run(3, "plan t/r -i prod"), &["export its value as LOCKED"]);
    assert!(tree.line("run t/r -i prod").env("LOCKED", "from-env").capture().success());
    has_no_password(&tree, &["state"]);
}

#[test]
fn what_jinja_makes_of_a_named_password_is_a_secret() {
    let tree = Tree::new(
        r#"@@ hosts
here ansible_connection=local db_password=hunter2-a
@@ group_vars/all
users: [ { name: ann, password: hunter2-b } ]
use_token: true
raw: hunter2-c
ansible_become_password: "{% set it = raw %}{{ it }}"
a: "x{{ db_password | upper }}"
b: "{{ ['here'] | map('extract', hostvars, 'db_password') | join }}"
c: "{% for user in users %}{{ user.name }}:{{ user.password }}{% endfor %}"
open: "{{ users[0].name }} {{ use_token }}"
"#,
    );
    for var in ["a", "b", "c", "raw"] {
        runbook(&tree, "here", &format!("{var}: {{ type: string }}"), "id");
        has(&tree.run(3, "plan t/r -i hosts"), &["contains a password"]);
    }
    runbook(&tree, "here", "open: { type: string }, c: { type: secret }", "echo {{vars.open}}");
    has(&tree.run(0, "plan t/r -i hosts"), &["ann True"]);
}

#[test]
fn the_password_inside_a_longer_secret_is_masked_by_itself() {
    let tree = Tree::new("@@ hosts\nhere ansible_connection=local db_password=hunter2-a dsn='app:{{ db_password }}'\n");
    tree.write(
        "r.yaml",
        r#"runbook: t/r
risk: read-only
vars: { dsn: { type: secret } }
steps:
  - id: login
    hosts: here
    env: { DSN: "{{vars.dsn}}" }
    gather: { it: { command: 'echo "refused ${DSN#app:}" >&2; exit 1' } }
"#,
    );
    has(&tree.run(4, "run r.yaml -i hosts"), &["refused [secret]"]);
    has_no_password(&tree, &["state"]);
}

#[test]
fn an_encrypted_file_is_named_when_a_value_may_be_in_it() {
    let tree =
        Tree::new("@@ hosts\na p=1 q='{{ r | default(1) }}'\n@@ group_vars/all/vault\n$ANSIBLE_VAULT;1.1;AES256\n61");
    runbook(&tree, "a", "p: { type: int }", "id");
    assert!(!tree.run(0, "plan t/r -i hosts").contains("vault"));
    runbook(&tree, "a", "q: { type: int }", "id");
    has(&tree.run(3, "plan t/r -i hosts"), &["hosts:1:", "all/vault:1:", "`r` may be in a file"]);
    tree.write("group_vars/all/a.yml", "clear: 1\n");
    tree.write("more.yaml", "groups: { settled: { hosts: \"*\", vars: { s: 2, clear: 2 } } }\n");
    for var in ["s", "clear"] {
        runbook(&tree, "a", &format!("{var}: {{ type: int, default: 1 }}"), "id");
        has(&tree.run(3, "plan t/r -i hosts"), &["all/vault:1:", &format!("cannot use `{var}` of `a`"), "settled"]);
        tree.run(0, "plan t/r -i hosts -i more.yaml");
    }
    // it asks the hosts for what the inventory does not say
    tree.run(0, "plan consul/rolling-restart -i hosts -p servers=a");
}

#[test]
fn a_host_is_refused_if_its_address_or_key_would_be_dropped() {
    let tree =
        Tree::new("@@ hosts\na\nb ansible_private_key=hunter2\nc\n@@ host_vars/a\n$ANSIBLE_VAULT;1.1;AES256\n61");
    tree.write("more.yaml", "hosts: { a: { address: a.invalid }, b: { connect: { identity: key } } }\n");
    for (host, why) in [("a", "may set its address"), ("b", "`ansible_private_key` is not supported")] {
        runbook(&tree, host, "", "id");
        has(&tree.run(3, "plan t/r -i hosts"), &[why]);
        tree.run(0, "plan t/r -i hosts -i more.yaml");
    }
    runbook(&tree, "c", "", "id");
    tree.run(0, "plan t/r -i hosts");
}

#[test]
fn what_ansible_has_masked_is_refused() {
    let list = r#"{"db": {"hosts": ["a"]}, "_meta": {"hostvars": {"a": {"mode": "x-$REDACTED$", "size": 1}}}}"#;
    let tree = Tree::new(&format!("@@ list.json\n{list}"));
    runbook(&tree, "db", "size: { type: int }", "id");
    tree.run(0, "plan t/r -i list.json");
    runbook(&tree, "db", "mode: { type: string }", "id");
    has(&tree.run(3, "plan t/r -i list.json"), &["cannot use `mode` of `a`: Ansible has masked it"]);
    tree.write("list.json", &list.replace("size", "$REDACTED$_size"));
    has(&tree.run(3, "hosts -i list.json"), &["masked a part of this name"]);
}

#[test]
fn an_odd_host_stops_only_the_runs_that_touch_it() {
    let tree = Tree::new(TEAM);
    runbook(&tree, "all", "", "id");
    has(&tree.run(3, "plan t/r -i prod"), &["hosts:4:", "`winrm` is not supported", "are the same machine"]);
    has(&tree.run(6, "hosts -i prod --ping"), &["yes, as", "no: the connection `winrm`"]);
    runbook(&tree, "alias", "", "id");
    tree.run(0, "run t/r -i prod");
    tree.write("cloud", "[nodes]\ncontroller\n");
    has(&tree.run(0, "hosts -i cloud"), &["controller.host controller nodes", "means this machine"]);
}

#[test]
fn hosts_shows_origins_and_no_password() {
    let tree = Tree::new(TEAM);
    tree.write("prod/host_vars/here", "declared: hunter2\ndb: { password: hunter2 }\ndsn: 'x:{{ db.password }}'\n");
    runbook(&tree, "web", "declared: { type: secret }", "id");
    has(&tree.run(0, "hosts here -i prod"), &["dir prod/group_vars/all.yml:2 /srv/here", "via prod/hosts:2 local"]);
    has(&tree.run(0, "hosts -i prod --output json"), &[r#""prod/hosts:8""#]);
    has(&tree.run(0, "hosts -i prod --convert"), &["all.yml:5: `computed`", "dir: /srv/here"]);
    has(&tree.run(0, "validate prod/hosts"), &["valid"]);
    for broken in [
        "[web]\na ansible_password=my hunter2\n",
        "[web]\na ansible_become_pass='hunter2\n",
        "[all:vars]\nansible_sudo_pass hunter2\n",
        "[all:vars]\nansible_sudo_pass=hunter2\nbroken\n",
        "all:\n  vars:\n    ansible_password: >\n      hunter2\n   broken: [\n",
        "all:\n  vars:\n    ansible_password: !hunter2\n",
        "all:\n  vars:\n    ansible_password: !hunter2!x\n",
        "all:\n  vars:\n    ansible_password: *hunter2\n",
        "all:\n  vars:\n    ansible_password: '{{ x }}'\n    x: @hunter2\n",
        r#"{"_meta": {"hostvars": {"a": {"ansible_ssh_pass": "hunter2"}}}, "web": 1}"#,
        "a ansible_password='hunter2\n",
        "ansible_password: hunter2\n",
    ] {
        tree.write("broken", broken);
        has(&tree.run(3, "hosts -i broken"), &["broken:"]);
        has(&tree.run(3, "validate broken"), &["broken:"]);
    }
}

#[test]
fn connection_vars_become_settings() {
    let tree = Tree::new("");
    for (vars, key, value) in [
        ("ansible_ssh_host=10.0.0.1", "address", "10.0.0.1"),
        ("ansible_ssh_port=23", "port", "23"),
        ("ansible_ssh_user=u", "user", "u"),
        ("ansible_ssh_private_key_file=~/k", "identity", "~/k"),
        ("ansible_ssh_extra_args=-4 ansible_ssh_common_args='-J {{ jump }}' jump=b", "ssh_options", "-J b -4"),
        ("ansible_ssh_args='-F /etc/c'", "ssh_config", "/etc/c"),
        ("ansible_host_key_checking=no", "ssh_options", "-oStrictHostKeyChecking=no"),
        ("ansible_become=yes", "become", "true"),
        ("ansible_sudo=1", "become", "true"),
        ("ansible_become_user=pg ansible_su_user=x", "become_user", "pg"),
        ("ansible_become_method=community.general.doas", "become_method", "doas"),
        ("ansible_sudo_pass=x", "become_password", "(hidden)"),
        ("ansible_become_password={{missing}}", "become_password", "(asked for)"),
        ("ansible_connection=podman ansible_host=c ansible_user=u", "command", "podman exec -i --user u c"),
        ("ansible_connection=kubectl ansible_kubectl_namespace=n", "command", "kubectl --namespace n exec -i a --"),
    ] {
        tree.write("hosts", &format!("a {vars}"));
        assert_eq!(tree.hosts("-i hosts")[0]["connect"][key], json!({ "value": value, "origin": "hosts:1" }), "{vars}");
    }
    for vars in ["host=-oX", "host={{ip}}", "port=x", "user=-x", "become_method=pbrun", "ssh_args={{ansible_password}}"]
    {
        tree.write("hosts", &format!("a ansible_{vars} ansible_password=hunter2\nb"));
        has(&tree.run(0, "hosts -i hosts"), &["not supported hosts:1", "ssh hosts:2"]);
    }
}

#[test]
fn a_bundle_has_the_values_and_no_password() {
    let tree = Tree::new(TEAM);
    runbook(&tree, "web", "dir: { type: path }, url: { type: secret }, computed: { type: string, default: x }", "id");
    tree.write("small", "#!/bin/sh\n");
    has(&tree.run(0, "bundle kit.tar.gz -i prod --binary small"), &["win is listed, but cannot be reached"]);
    fs::create_dir(tree.path("kit")).expect("made");
    let tar = ["-xf", "kit.tar.gz", "-C", "kit", "--strip-components=1"];
    assert!(Command::new("tar").args(tar).current_dir(tree.root()).status().expect("tar").success());
    has_no_password(&tree, &["kit"]);
    assert_eq!(tree.hosts("-i kit/inventory/inventory.yaml")[0]["vars"]["dir"], "/srv/here");
    has(&tree.run(3, "plan t/r -i kit/inventory/inventory.yaml"), &["not_converted"]);
}

#[test]
fn a_destructive_run_refuses_vars_that_others_can_write() {
    let tree = Tree::new(TEAM);
    tree.write("r.yaml", "runbook: t/r\nrisk: destructive\nsteps: [{ id: a, note: hello }]\n");
    fs::set_permissions(tree.path("prod/group_vars/all.yml"), Permissions::from_mode(0o666)).expect("set");
    has(&tree.run(4, "run r.yaml -i prod/hosts"), &["all.yml is writable by all users"]);
}

#[test]
fn both_formats_mix_and_an_own_folder_stays_as_it_is() {
    let tree = Tree::new(
        "@@ i/own.yaml\ninventory: x\nvars: { p: own }\nhosts: { a: }\ngroups: { web: { hosts: a } }\n\
         @@ i/hosts.ini\n[web]\nb\n@@ i/group_vars/web\n{ p: ansible, q: 1 }\n\
         @@ more.yaml\ngroups: { servers: { children: web, vars: { q: 2 } } }\n",
    );
    let vars = |sources| json!([tree.hosts(sources)[0]["vars"], tree.hosts(sources)[1]["vars"]]);
    assert_eq!(vars("-i i"), json!([{ "p": "own" }, null]));
    has(&tree.run(0, "hosts -i i"), &["add: -i i/hosts.ini"]);
    assert_eq!(vars("-i i -i i/hosts.ini"), json!([{ "p": "own", "q": 1 }, { "p": "ansible", "q": 1 }]));
    assert!(!tree.run(0, "hosts -i i -i i/hosts.ini").contains("skipped"));
    assert_eq!(vars("servers -i i/hosts.ini -i more.yaml"), json!([{ "p": "ansible", "q": 2 }, null]));
}

#[test]
fn files_from_windows_give_the_same_hosts() {
    let tree = Tree::new(TEAM);
    let expected = tree.hosts("-i prod");
    let saved = |name| format!("\u{feff}{}", tree.read(name).replace('\n', "\r\n"));
    let utf16: Vec<u8> = saved("prod/hosts").encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(tree.path("prod/hosts"), utf16).expect("a file");
    tree.write("prod/group_vars/all.yml", &saved("prod/group_vars/all.yml"));
    assert_eq!(tree.hosts("-i prod"), expected);
}

#[test]
fn what_multiplies_is_refused() {
    let tree = Tree::new("@@ hosts\na\n@@ range\na[1:999][1:999]\n");
    has(&tree.run(3, "hosts -i range"), &["at most 10000 names"]);
    let doubled = |line: &str| {
        let lines = (1..40).map(|n| line.replace('N', &n.to_string()).replace('M', &(n - 1).to_string()));
        tree.write("group_vars/all", &format!("v0: &v0 {}\n{}", "x".repeat(50_000), lines.collect::<String>()));
    };
    doubled("vN: &vN [*vM, *vM]\n");
    has(&tree.run(3, "hosts -i hosts"), &["aliases that repeat"]);
    doubled("vN: '{{ vM }}{{ vM }}'\n");
    has(&tree.hosts("-i hosts")[0]["unresolved"]["v39"].to_string(), &["too large"]);
}

#[test]
fn passwords_in_urls_and_gossip_keys_are_hidden() {
    let tree = Tree::new("@@ hosts\n[web]\na db=pg://u:hunter2@db/x consul_encrypt=hunter2 ui=http://ui:80/@me\n");
    for words in ["a", "--output json", "--convert"] {
        has(&tree.run(0, &format!("hosts -i hosts {words}")), &["http://ui:80/@me"]);
    }
}

#[test]
fn known_hosts_count_even_if_the_inventory_discards_them() {
    let options = "-o UserKnownHostsFile=/dev/null -C -ouserknownhostsfile=/dev/null";
    let tree = Tree::new(&format!("@@ hosts\n[web]\na ansible_ssh_common_args='{options}'\n"));
    assert_eq!(tree.hosts("-i hosts")[0]["connect"]["ssh_options"]["value"], "-C");
}

#[test]
fn a_comment_after_a_value_is_named_as_the_cause() {
    let env =
        TestEnv::with_runbook("runbook: a/b\nrisk: read-only\nsteps: [ { id: a, hosts: db, require: { path: / } } ]\n");
    env.write("hosts.ini", "[db]\ndb-1\n[db:vars]\nansible_user=ops # the login\n");
    env.ends(3, "plan r.yaml -i hosts.ini").is(3, "the comment after it");
}
