//! A project as Ansible's users have it: `ansible.cfg`, vars beside the playbooks, and no `-i`.

use serde_json::{Value, json};

use super::{Tree, has, has_ansible, runbook};
use crate::support::Capture as _;

const PROJECT: &str = "
@@ team/ansible.cfg
# a comment
[defaults]
inventory = inventory/prod, ./inventory/gone ,
  inventory/more.yml ; the last one
Remote_User: deploy
remote_port = 2222
private_key_file = keys/id
[privilege_escalation]
become = Yes
become_user = 'app'
become_method = doas
[inventory]
ignore_patterns = credentials
@@ team/inventory/prod/hosts
[db]
db-1 c=line d=line
db-2 ansible_ssh_user=root ansible_become=no
@@ team/inventory/prod/credentials/key
not-a-host
@@ team/inventory/more.yml
web: { hosts: { web-1: } }
@@ team/inventory/prod/group_vars/all
{ a: inventory, b: inventory }
@@ team/inventory/prod/group_vars/db.yml
b: inventory-db
@@ team/inventory/prod/host_vars/db-1.yml
d: inventory-host
@@ team/group_vars/all/main.yml
{ a: project, b: project, c: project, home: '/home/{{ ansible_user }}' }
@@ team/host_vars/db-1
d: project-host
";

fn listed(tree: &Tree, words: &str, vars: &[(&str, &str)]) -> Value {
    let output = tree.line(&format!("hosts {words}--output json")).envs(vars.iter().copied()).capture();
    serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{output:?}"))
}

fn in_team(files: &str) -> Tree {
    Tree(Tree::new(files).0.with_cwd("team"))
}

#[test]
fn settings_and_vars_come_from_the_project_with_their_origins() {
    let tree = in_team(PROJECT);
    let hosts = listed(&tree, "", &[]);
    let key = tree.path("team/keys/id");
    for (setting, value, line) in [
        ("user", "deploy", 5),
        ("port", "2222", 6),
        ("identity", key.to_str().expect("text"), 7),
        ("become", "true", 9),
        ("become_user", "app", 10),
        ("become_method", "doas", 11),
    ] {
        assert_eq!(hosts[0]["connect"][setting], json!({ "value": value, "origin": format!("ansible.cfg:{line}") }));
    }
    assert_eq!([&hosts[1]["user"], &hosts[1]["connect"]["become"]["value"]], ["root", "false"]);
    assert_eq!(hosts[0]["resolved"], json!({ "home": "/home/deploy" }));
    assert_eq!(hosts[0]["origins"]["a"], "group_vars/all/main.yml:1");
    has(&tree.run(0, "hosts"), &["inventory/gone is skipped", "web-1"]);
    let overridden = listed(&tree, "", &[("ANSIBLE_REMOTE_USER", "ops"), ("ANSIBLE_INVENTORY", "inventory/more.yml")]);
    assert_eq!(overridden[0]["host"], "web-1");
    assert_eq!(overridden[0]["connect"]["user"], json!({ "value": "ops", "origin": "$ANSIBLE_REMOTE_USER" }));
}

#[test]
fn vars_are_those_that_ansible_lists() {
    if !has_ansible() {
        return;
    }
    let tree = in_team(PROJECT);
    tree.write("team/group_vars/all/map.yml", "map: { x: 1, deep: { y: 1 }, list: [1] }\n");
    tree.write("team/group_vars/db.yml", "map: { deep: { z: 2 }, list: [2] }\n");
    for behaviour in ["replace", "merge"] {
        let vars = [("ANSIBLE_HASH_BEHAVIOUR", behaviour)];
        let mut ansible = tree.program("/usr/bin/ansible-inventory", &["--list", "--playbook-dir", "."]);
        let expected: Value = serde_json::from_str(&ansible.envs(vars).capture().out).expect("JSON");
        let found = listed(&tree, "", &vars);
        let found = found.as_array().expect("hosts").iter();
        let found: Value = found.map(|host| (host["host"].as_str().expect("a name"), host["vars"].clone())).collect();
        assert_eq!(found, expected["_meta"]["hostvars"], "{behaviour}");
    }
}

#[test]
fn the_first_configuration_wins() {
    let tree = in_team("@@ team/hosts\na\n");
    let user = |vars: &[(&str, &str)]| listed(&tree, "-i hosts ", vars)[0]["user"].clone();
    for name in [".ansible.cfg", "team/ansible.cfg", "other/ansible.cfg"] {
        tree.write(name, &format!("[defaults]\nremote_user = u{}\n", name.len()));
    }
    assert_eq!(user(&[("ANSIBLE_CONFIG", "~/other")]), "u17");
    assert_eq!(user(&[("ANSIBLE_CONFIG", "missing.cfg")]), "u16");
    tree.chmod("team", 0o777);
    assert_eq!(user(&[]), "u12");
    has(&tree.run(0, "hosts -i hosts"), &["ansible.cfg is skipped: all users can write its folder"]);
}

#[test]
fn the_project_is_found_above_the_inventory() {
    let tree = Tree::new(PROJECT);
    let host = &tree.hosts("-i team/inventory/prod")[0];
    assert_eq!([&host["user"], &host["origins"]["a"]], ["deploy", "team/group_vars/all/main.yml:1"]);
    // its playbook tells a project that has no configuration
    std::fs::remove_file(tree.path("team/ansible.cfg")).expect("removed");
    assert_eq!(tree.hosts("-i team/inventory/prod/hosts")[0]["vars"]["a"], "inventory");
    tree.write("team/site.yml", "- name: all\n  hosts: db\n");
    assert_eq!(tree.hosts("-i team/inventory/prod/hosts")[0]["vars"]["a"], "project");
}

#[test]
fn vars_in_the_folder_of_playbooks_count_unless_other_playbooks_lack_them() {
    let tree = Tree::new("@@ hosts\na\n@@ playbooks/group_vars/all\nv: 1\n");
    assert_eq!(tree.hosts("-i hosts")[0]["vars"], json!({ "v": 1 }));
    tree.write("site.yml", "- hosts: all\n");
    has(&tree.run(0, "hosts -i hosts"), &["playbooks/group_vars is skipped", "ANSIBLE_PLAYBOOK_DIR=playbooks"]);
    assert_eq!(listed(&tree, "-i hosts ", &[])[0]["vars"], json!({}));
    assert_eq!(listed(&tree, "-i hosts ", &[("ANSIBLE_PLAYBOOK_DIR", "playbooks")])[0]["vars"], json!({ "v": 1 }));
}

#[test]
fn the_playbooks_of_the_working_folder_decide_whose_vars_count() {
    let files =
        "@@ ansible.cfg\n[defaults]\n@@ group_vars/all\nv: top\n@@ team/hosts\na\n@@ team/group_vars/all\nv: team\n";
    let tree = in_team(files);
    assert_eq!(tree.hosts("-i hosts")[0]["vars"]["v"], "top");
    tree.write("team/site.yml", "- hosts: all\n");
    assert_eq!(tree.hosts("-i hosts")[0]["vars"]["v"], "team");
    has(&tree.run(0, "hosts -i hosts"), &["group_vars is skipped"]);
}

#[test]
fn vars_beside_playbooks_in_another_folder_are_named() {
    let tree = Tree::new("@@ hosts\na\n@@ plays/group_vars/all\nv: 1\n");
    assert!(!tree.run(0, "hosts -i hosts").contains("skipped"));
    tree.write("plays/site.yml", "- hosts: all\n");
    has(&tree.run(0, "hosts -i hosts"), &["plays/group_vars is skipped", "ANSIBLE_PLAYBOOK_DIR=plays"]);
}

#[test]
fn the_section_of_a_become_method_names_its_user() {
    let tree = Tree::new("@@ hosts\na\nb ansible_become_method=su\n@@ ansible.cfg\n[sudo_become_plugin]\nuser = pg\n");
    let hosts = tree.hosts("-i hosts");
    assert_eq!([0, 1].map(|at| &hosts[at]["connect"]["become_user"]["value"]), [&json!("pg"), &Value::Null]);
}

#[test]
fn a_login_can_be_made_of_the_users_own() {
    let tree = Tree::new(
        r#"@@ hosts
a
@@ group_vars/all
ansible_user: "{{ lookup('env', 'USER') }}"
ansible_host: "{{ inventory_hostname | upper ~ '.' ~ zone | default('example') }}"
other: "{{ lookup('env', 'PASS') }}"
"#,
    );
    let host = &listed(&tree, "-i hosts ", &[("USER", "ann"), ("PASS", "hunter2")])[0];
    assert_eq!([&host["user"], &host["address"]], ["ann", "A.example"]);
    assert_eq!(host["unresolved"]["other"], "refloat does not evaluate this Jinja");
}

#[test]
fn jinja_that_ansible_would_read_otherwise_has_no_value() {
    const OTHER: &str = "refloat does not evaluate this Jinja";
    const UNSET: &str = "`unset` is not set in the inventory";
    let cases = [
        ("{{ 'a' | b64encode }}", "refloat does not evaluate this Jinja: filter b64encode is unknown"),
        ("{{ unset | mandatory | default(1) }}", "refloat does not evaluate this Jinja: filter mandatory is unknown"),
        ("{{ query('env', 'USER') | default(1) }}", OTHER),
        ("{{ 'a'.upper() }}", OTHER),
        (r"{{ 'a\nb' }}", OTHER),
        ("{{ 'maybe' | bool }}", OTHER),
        ("{{ 'a' if false }}", OTHER),
        ("{{ versions[5] ~ 'x' }}", OTHER),
        ("{{ versions | list }}", OTHER),
        ("{{ hostvars }}", OTHER),
        ("{{ unset | default(omit) }}", OTHER),
        ("{{ omit | default(1) }}", OTHER),
        ("{{ 'a' if v0 is defined else 'b' }}", "refloat does not evaluate this Jinja: filter b64encode is unknown"),
        ("x{{ 1 / 100000 }}", OTHER),
        ("{{ groups.web | default([]) }}", "the inventory has no group `web`"),
        ("{{ 'a' if unset else 'b' }}", UNSET),
        ("{{ 'a' if unset == 1 else 'b' }}", UNSET),
        ("{% for x in unset %}{% endfor %}", UNSET),
        ("{{ [unset] | length }}", UNSET),
        ("{{ unset | default(1) }}{{ unset }}", UNSET),
        ("x{{ versions }}", "refloat does not insert a list into a string"),
        ("{{ inventory_hostname * 90000000 }}", "it refers to itself, or is too large"),
    ];
    let vars = cases.iter().enumerate().map(|(n, (text, _))| format!("v{n}: {}\n", serde_json::json!(text)));
    let vars = vars.collect::<Vec<_>>().concat();
    let tree = Tree::new(&format!("@@ hosts\nh\n@@ group_vars/all\nversions: [ 1.1, 1.10 ]\n{vars}"));
    let host = &tree.hosts("-i hosts")[0];
    for (n, (text, why)) in cases.into_iter().enumerate() {
        assert_eq!(host["unresolved"][format!("v{n}")], why, "{text}");
    }
}

#[test]
fn a_long_circle_of_joined_texts_has_no_value() {
    let tree = Tree::new(&format!("@@ hosts\nh\n@@ group_vars/all\na: \"{{{{ {}a }}}}\"\n", "'x' ~ ".repeat(30)));
    assert_eq!(tree.hosts("-i hosts")[0]["unresolved"]["a"], "it refers to itself, or is too large");
}

#[test]
fn the_ciphertext_of_sops_is_no_value() {
    for file in ["all.sops.yaml", "all/b.sops.yaml"] {
        let tree = Tree::new("@@ hosts\nhere ansible_connection=local\n@@ group_vars/all/a.yml\nkey: weaker\n");
        tree.write(&format!("group_vars/{file}"), "key: ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]\n");
        runbook(&tree, "here", "key: { type: secret }", "id");
        has(&tree.run(3, "plan t/r -i hosts"), &["it is encrypted with SOPS"]);
    }
}

#[test]
fn a_missing_inventory_comes_with_a_hint() {
    let tree = Tree::new("@@ ansible/ansible.cfg\n[defaults]\n");
    has(&tree.run(2, "hosts"), &["try in the folder `ansible`"]);
    tree.write("inventories/prod/hosts", "[db]\n");
    tree.write("inventories/README.md", "");
    has(&tree.run(2, "hosts"), &["try -i inventories/prod"]);
    has(&tree.run(0, "hosts -i inventories/prod"), &["The inventory has no hosts."]);
    tree.write("ansible.cfg", "[defaults]\ninventory = inventories/prod # ours\n");
    has(&tree.run(3, "hosts"), &["ansible.cfg:2:", "move the comment to a line of its own"]);
}

#[test]
fn files_in_refloats_format_owe_nothing_to_the_configuration() {
    let tree = Tree::new(
        "@@ ansible.cfg\n[defaults]\nremote_user = deploy\n@@ hosts\na\n@@ own.yaml\ninventory: x\nhosts: { b: }\n\
         @@ more.yaml\nconnect: { user: ops }\n",
    );
    let users = |words| tree.hosts(words).as_array().expect("hosts").iter().map(|host| host["user"].clone()).collect();
    let found: [Value; 3] = ["-i own.yaml", "-i own.yaml -i hosts", "-i hosts -i more.yaml"].map(users);
    assert_eq!(found, [json!([null]), json!([null, "deploy"]), json!(["ops"])]);
}

#[test]
fn the_settings_of_refloat_name_the_inventory_before_those_of_ansible() {
    let tree = Tree::new("@@ one\n[web]\na ansible_connection=local\n@@ two\n[web]\nb\n");
    runbook(&tree, "web", "", "id");
    has(&tree.run(2, "hosts"), &["no inventory", "refloat.yaml"]);
    tree.write("ansible.cfg", "[defaults]\ninventory = gone.py\n");
    has(&tree.run(3, "plan t/r"), &["cannot read the inventory gone.py", "ansible.cfg:2:"]);
    tree.write("here.yaml", "runbook: t/here\nrisk: read-only\nsteps: [{ id: a, note: hello }]\n");
    tree.run(0, "plan here.yaml");
    tree.write("ansible.cfg", "[defaults]\ninventory = two\n");
    assert_eq!(listed(&tree, "", &[])[0]["host"], "b");
    tree.write("refloat.yaml", "inventory: one\n");
    for verb in ["hosts a", "plan t/r", "check", "run t/r", "show t/r", "validate"] {
        assert!(!tree.run(0, verb).contains("-i INVENTORY"), "{verb}");
    }
    assert_eq!(tree.hosts("-i two")[0]["host"], "b");
    tree.write("refloat.yaml", "inventry: one\n");
    tree.run(3, "hosts");
}

#[test]
fn a_destructive_run_refuses_a_configuration_that_others_can_write() {
    let tree = Tree::new("@@ hosts\na\n@@ ansible.cfg\n[defaults]\n");
    tree.write("r.yaml", "runbook: t/r\nrisk: destructive\nsteps: [{ id: a, note: hello }]\n");
    tree.chmod("ansible.cfg", 0o666);
    has(&tree.run(4, "run r.yaml -i hosts"), &["ansible.cfg is writable by all users"]);
}

#[test]
fn the_table_fits_a_terminal_and_a_pipe_gets_all_of_it() {
    let groups: Vec<String> = (0..30).map(|n| format!("[group_{n}]\ndb-1.example.org\n")).collect();
    let tree = Tree::new(&format!("@@ hosts\n{}", groups.concat()));
    // a terminal that tells no size has 80 columns
    let (code, screen) = crate::support::terminal::Terminal::start(&mut tree.line("hosts -i hosts")).end();
    assert!(code == Some(0) && screen.lines().all(|line| line.chars().count() <= 80), "{screen}");
    has(&screen, &["from hosts: db-1.example.org same group_0, ", "… - ssh 2"]);
    has(&tree.run(0, "hosts -i hosts"), &["group_28, group_29"]);
}

#[test]
fn a_file_that_ansible_accepts_stops_nothing() {
    let tree = Tree::new("@@ hosts\nhere ansible_connection=local\n");
    let text = b"# caf\xe9\n[defaults]\ninventory = hosts\n[privilege_escalation]\nbecome_method = pbrun\n";
    std::fs::write(tree.path("ansible.cfg"), text).expect("a file");
    super::runbook(&tree, "here", "", "id");
    has(&tree.run(0, "plan t/r"), &["Using the inventory hosts."]);
}

#[test]
fn settings_that_others_can_write_decide_nothing() {
    let tree = Tree::new(
        "@@ p/ansible.cfg\n[defaults]\nremote_user = theirs\n@@ p/hosts\nweb\n@@ refloat.yaml\ninventory: p/hosts\n",
    );
    has(&tree.run(0, "hosts"), &["theirs"]);
    tree.chmod("p/ansible.cfg", 0o666);
    let said = tree.run(0, "hosts");
    has(&said, &["ansible.cfg is skipped: another user can write it"]);
    assert!(!said.contains("theirs"), "{said}");
    tree.write("r.yaml", "runbook: t/r\nrisk: destructive\nsteps:\n  - { id: a, hosts: web, run: id }\n");
    tree.chmod("refloat.yaml", 0o666);
    has(&tree.run(4, "run r.yaml --yes"), &["refloat.yaml is writable by all users"]);
}
