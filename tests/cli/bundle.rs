//! `refloat bundle`: the archive's contents and omissions, and its use after unpacking.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use crate::support::{Capture as _, TestEnv};

const RUNBOOK: &str = "\
runbook: web/look
risk: read-only
vars: { page: { type: path }, key: { type: secret, optional: true } }
steps: [ { id: look, hosts: here, gather: { it: { read: \"{{vars.page}}\" } } } ]
";

const INVENTORY: &str = "\
inventory: production
vars: { page: /proc/uptime, key: s3cret-key, rack: r4ck-seven }
hosts: { here: { connect: { via: local } } }
";

/// A folder with a runbook, an inventory with secrets, and a small program in place of refloat.
fn env() -> TestEnv {
    let env = TestEnv::with_runbook("");
    fs::create_dir_all(env.path("runbooks/web")).expect("a folder");
    env.write("runbooks/web/look.yaml", RUNBOOK);
    env.write("production.yaml", INVENTORY);
    env.write("small", "#!/bin/sh\n");
    env
}

const BUNDLE: &str = "bundle b.tar.gz -i production.yaml --binary small";

fn unpack(env: &TestEnv) {
    let tar = Command::new("tar").args(["xzf", "b.tar.gz"]).current_dir(env.root()).status().expect("tar starts");
    assert!(tar.success());
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).expect("it is there").permissions().mode() & 0o777
}

#[test]
fn it_holds_runbooks_inventory_and_refloat_but_no_secret() {
    let env = env();
    env.write("runbooks/.env", "s3cret-key");
    env.write("runbooks/hosts.yaml", INVENTORY);
    let said = env.ends(0, BUNDLE).out;
    assert!(said.contains("Secrets are left out: key.") && said.contains("left out: rack."), "{said}");
    assert_eq!(mode(&env.path("b.tar.gz")), 0o600);
    unpack(&env);
    let read = |name: &str| fs::read_to_string(env.path("refloat").join(name)).expect(name);
    assert_eq!((read("runbooks/web/look.yaml").as_str(), read("refloat").as_str()), (RUNBOOK, "#!/bin/sh\n"));
    assert!(read("runbooks/consul/quorum-loss.yaml").starts_with("runbook: consul/quorum-loss"));
    assert!(read("README").contains("./refloat run NAME -i inventory") && read("README").contains("`vars`: key"));
    assert!(!read("inventory/inventory.yaml").contains("r4ck-seven"));
    for (file, is) in [("refloat", 0o755), ("runbooks/consul/pods", 0o644), ("inventory/inventory.yaml", 0o600)] {
        assert_eq!(mode(&env.path("refloat").join(file)), is, "{file}");
    }
    for left_out in ["runbooks/.env", "runbooks/hosts.yaml"] {
        assert!(!env.path("refloat").join(left_out).exists(), "{left_out}");
    }
}

#[test]
fn a_flat_file_takes_the_place_of_the_built_in_one() {
    let env = env();
    env.write(
        "runbooks/consul/server.test.yaml",
        "test: consul/server\ninventory: { a: {} }\ncases: [ { name: own } ]\n",
    );
    env.ends(0, BUNDLE);
    unpack(&env);
    let has = |name: &str| env.path("refloat/runbooks/consul").join(name).exists();
    assert!(has("server.test.yaml") && !has("tests/server.test.yaml") && has("tests/survey.test.yaml"));
}

#[test]
fn it_works_in_the_folder_where_it_is_unpacked() {
    let env = env();
    env.ends(0, BUNDLE);
    unpack(&env);
    let there = |words: &str| {
        let words: Vec<&str> = words.split(' ').collect();
        let output = env.command(&words).current_dir(env.path("refloat")).capture();
        assert!(output.success(), "{words:?}: {output:?}");
        output.out
    };
    assert!(there("runbooks").contains("web/look"));
    assert!(there("hosts -i inventory").contains("here"));
    assert!(there("run web/look -i inventory").contains("done"));
}

#[test]
fn programs_are_told_what_is_in_it() {
    let env = env();
    let said = env.ends(0, &format!("{BUNDLE} --output json")).out;
    let told: serde_json::Value = serde_json::from_str(&said).expect("JSON");
    let files = told["files"].as_array().expect("a list");
    for file in ["README", "refloat", "inventory/inventory.yaml", "inventory/known_hosts", "runbooks/web/look.yaml"] {
        assert!(files.contains(&file.into()), "{said}");
    }
    assert_eq!(told["secrets"], serde_json::json!({ "key": ["here"] }));
    assert_eq!((&told["undeclared"][0], &told["static"]), (&"rack".into(), &true.into()));
}

#[test]
fn only_a_bundle_is_replaced() {
    let env = env();
    env.ends(0, BUNDLE);
    env.ends(0, BUNDLE);
    for other in ["", "notes", "\u{1f}\u{8b}"] {
        env.write("b.tar.gz", other);
        assert!(env.ends(4, BUNDLE).err.contains("is not a bundle of refloat; name another file"));
        assert_eq!(fs::read_to_string(env.path("b.tar.gz")).expect("it is there"), other);
    }
    let missing = env.ends(6, "bundle no/b.tar.gz -i production.yaml --binary small").err;
    assert!(missing.contains("no/b.tar.gz: "), "{missing}");
}

#[test]
fn a_secret_in_another_file_is_refused() {
    let env = env();
    env.write("runbooks/web/other.yaml", &RUNBOOK.replace("web/look", "web/other  # the key is s3cret-key"));
    let refused = env.ends(4, BUNDLE).err;
    assert!(refused.contains("runbooks/web/other.yaml holds the value of a secret"), "{refused}");
    assert!(!env.path("b.tar.gz").exists());
}

#[test]
fn an_invalid_runbook_is_refused_since_it_may_declare_a_secret() {
    let env = env();
    let declared = |how: &str| RUNBOOK.replace("{ type: secret, optional: true }", how);
    let param = |how: &str| RUNBOOK.replace("vars: {", &format!("params: {{ token: {how} }}\nvars: {{"));
    let forms = ["{ type: Secret }", "{ type: secrt }", "{ typ: secret }", "{}"];
    let texts = forms.iter().flat_map(|how| [declared(how), param(how)]).chain(["runbook: [".to_owned()]);
    for text in texts {
        env.write("runbooks/web/look.yaml", &text);
        let invalid = env.ends(3, BUNDLE).err;
        assert!(invalid.contains("runbooks/web/look.yaml is invalid"), "{text}\n{invalid}");
        assert!(!env.path("b.tar.gz").exists(), "{text}");
        assert!(env.ends(0, "runbooks").out.contains("web/look"), "{text}");
    }
}

#[test]
fn only_files_that_runbooks_tests_and_drills_load_go_with_it() {
    let env = env();
    fs::create_dir_all(env.path("templates")).expect("a folder");
    env.write(
        "runbooks/web/put.yaml",
        "\
runbook: web/put
risk: reversible
steps:
  - { id: page, hosts: all, file: { path: /tmp/page, template: page.hbs } }
  - { id: tool, hosts: all, file: { path: /tmp/tool, upload: tool.sh } }
  - { id: look, use: { runbook: web/look } }
",
    );
    env.write("runbooks/web/put.test.yaml", "test: web/put\ninventory: { here: {} }\ncases: [ { name: put } ]\n");
    let loaded = ["templates/page.hbs", "runbooks/web/tool.sh"];
    let others =
        ["templates/old.hbs", "runbooks/hosts.json", "runbooks/hosts", "runbooks/notes.txt", "runbooks/old.tar.gz"];
    for file in loaded.iter().chain(&others) {
        env.write(file, "x");
    }
    let said = env.ends(0, &format!("{BUNDLE} --output json")).out;
    let told: serde_json::Value = serde_json::from_str(&said).expect("JSON");
    let files = told["files"].as_array().expect("a list");
    for file in
        loaded.into_iter().chain(["runbooks/web/look.yaml", "runbooks/web/put.yaml", "runbooks/web/put.test.yaml"])
    {
        assert!(files.contains(&file.into()), "{file}: {said}");
    }
    for file in others {
        assert!(!files.contains(&file.into()), "{file}: {said}");
    }
    assert_eq!(told["left_out"], serde_json::json!([]));
}

#[test]
fn inventories_secrets_and_the_bundle_stay_out_even_if_a_runbook_loads_them() {
    let env = env();
    let bundle = "bundle runbooks/b.tar.gz --binary small --output json -i";
    env.ends(0, &format!("{bundle} production.yaml"));
    fs::create_dir_all(env.path("runbooks/hosts")).expect("a folder");
    env.write("runbooks/hosts/all.yaml", INVENTORY);
    env.write("runbooks/hosts/vars.yaml", "vars: { row: r0w-eight }\n");
    env.write("runbooks/key", "an0ther-key");
    let names = ["hosts/vars.yaml", "key", "b.tar.gz"];
    let step = |(at, name): (usize, &&str)| {
        format!("  - {{ id: put-{at}, hosts: all, file: {{ path: /tmp/{at}, upload: {name} }} }}\n")
    };
    let steps: String = names.iter().enumerate().map(step).collect();
    let from = "params: { key: { type: secret, from: { file: ~/runbooks/key } } }";
    env.write("runbooks/put.yaml", &format!("runbook: put\nrisk: reversible\n{from}\nsteps:\n{steps}"));
    let said = env.ends(0, &format!("{bundle} runbooks/hosts")).out;
    let told: serde_json::Value = serde_json::from_str(&said).expect("JSON");
    let left_out = ["runbooks/b.tar.gz", "runbooks/hosts/vars.yaml", "runbooks/key"];
    assert_eq!(told["left_out"], serde_json::json!(left_out));
    let files = told["files"].as_array().expect("a list");
    for file in left_out.into_iter().chain(["runbooks/hosts/all.yaml"]) {
        assert!(!files.contains(&file.into()), "{file}: {said}");
    }
}

#[test]
fn an_inventory_that_is_a_program_is_asked() {
    let env = env();
    env.write("told", &format!("#!/bin/sh\necho '{INVENTORY}'\n"));
    fs::set_permissions(env.path("told"), Permissions::from_mode(0o755)).expect("set");
    env.ends(0, "bundle b.tar.gz -i told --binary small");
    unpack(&env);
    let kept = fs::read_to_string(env.path("refloat/inventory/inventory.yaml")).expect("an inventory");
    assert!(kept.starts_with("# As of 20") && kept.contains("inventory: production"), "{kept}");
}

#[test]
fn the_keys_of_ssh_hosts_go_with_it_and_unknown_ones_are_named() {
    let env = env();
    let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPMc/hyG/Bwfs7e25FuBs2wPRMTr389t5pBl8dej84TM";
    env.write("known", &format!("[10.0.0.9]:2222 {key}\nother.example.org {key}\njump {key}\n"));
    let known = env.path("known");
    env.write(
        "ssh",
        &format!(
            "Host db\n  HostName 10.0.0.9\n  Port 2222\n  ProxyJump ops@jump\nHost *\n  UserKnownHostsFile {}\n",
            known.display()
        ),
    );
    env.write("production.yaml", "inventory: x\nconnect: { ssh_config: ssh }\nhosts: { db: , new: }\n");
    let said = env.ends(0, BUNDLE).out;
    assert!(said.contains("No host key is known of new."), "{said}");
    unpack(&env);
    let kept = fs::read_to_string(env.path("refloat/inventory/known_hosts")).expect("keys");
    assert_eq!(kept, format!("[10.0.0.9]:2222 {key}\njump {key}\n"));
    // ssh reads their file, and the settings that the inventory had
    let mut ssh = Command::new("ssh");
    ssh.args(["-G", "-F", "inventory/ssh_config", "db"]).current_dir(env.path("refloat"));
    let settings = String::from_utf8(ssh.output().expect("ssh starts").stdout).expect("UTF-8");
    assert!(
        settings.contains("globalknownhostsfile inventory/known_hosts") && settings.contains("port 2222"),
        "{settings}"
    );
}
