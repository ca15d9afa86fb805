//! `refloat bundle`: what is in the archive, what is left out, and that it works where it is unpacked.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use super::desk::Desk;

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
fn desk() -> Desk {
    let desk = Desk::new("");
    fs::create_dir_all(desk.path().join("runbooks/web")).expect("a folder");
    desk.write("runbooks/web/look.yaml", RUNBOOK);
    desk.write("production.yaml", INVENTORY);
    desk.write("small", "#!/bin/sh\n");
    desk
}

const BUNDLE: &str = "bundle b.tar.gz -i production.yaml --binary small";

fn unpack(desk: &Desk) {
    let tar = Command::new("tar").args(["xzf", "b.tar.gz"]).current_dir(desk.path()).status().expect("tar starts");
    assert!(tar.success());
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).expect("it is there").permissions().mode() & 0o777
}

#[test]
fn it_holds_runbooks_inventory_and_refloat_but_no_secret() {
    let desk = desk();
    desk.write("runbooks/.env", "s3cret-key");
    desk.write("runbooks/hosts.yaml", INVENTORY);
    let said = desk.ends(0, BUNDLE).out;
    assert!(said.contains("Secrets are left out: key.") && said.contains("left out: rack."), "{said}");
    assert_eq!(mode(&desk.path().join("b.tar.gz")), 0o600);
    unpack(&desk);
    let read = |name: &str| fs::read_to_string(desk.path().join("refloat").join(name)).expect(name);
    assert_eq!((read("runbooks/web/look.yaml").as_str(), read("refloat").as_str()), (RUNBOOK, "#!/bin/sh\n"));
    assert!(read("runbooks/consul/quorum-loss.yaml").starts_with("runbook: consul/quorum-loss"));
    assert!(read("README").contains("./refloat run NAME -i inventory") && read("README").contains("`vars`: key"));
    assert!(!read("inventory/inventory.yaml").contains("r4ck-seven"));
    for (file, is) in [("refloat", 0o755), ("runbooks/consul/pods", 0o644), ("inventory/inventory.yaml", 0o600)] {
        assert_eq!(mode(&desk.path().join("refloat").join(file)), is, "{file}");
    }
    for left_out in ["runbooks/.env", "runbooks/hosts.yaml"] {
        assert!(!desk.path().join("refloat").join(left_out).exists(), "{left_out}");
    }
}

#[test]
fn it_works_in_the_folder_where_it_is_unpacked() {
    let desk = desk();
    desk.ends(0, BUNDLE);
    unpack(&desk);
    let there = |words: &str| {
        let words: Vec<&str> = words.split(' ').collect();
        let output = desk.command(&words).current_dir(desk.path().join("refloat")).output().expect("it starts");
        assert!(output.status.success(), "{words:?}: {output:?}");
        String::from_utf8(output.stdout).expect("UTF-8")
    };
    assert!(there("runbooks").contains("web/look"));
    assert!(there("hosts -i inventory").contains("here"));
    assert!(there("run web/look -i inventory").contains("done"));
}

#[test]
fn programs_are_told_what_is_in_it() {
    let desk = desk();
    let said = desk.ends(0, &format!("{BUNDLE} --output json")).out;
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
    let desk = desk();
    desk.ends(0, BUNDLE);
    desk.ends(0, BUNDLE);
    for other in ["", "notes", "\u{1f}\u{8b}"] {
        desk.write("b.tar.gz", other);
        assert!(desk.ends(4, BUNDLE).err.contains("is not a bundle of refloat; name another file"));
        assert_eq!(fs::read_to_string(desk.path().join("b.tar.gz")).expect("it is there"), other);
    }
    let missing = desk.ends(6, "bundle no/b.tar.gz -i production.yaml --binary small").err;
    assert!(missing.contains("no/b.tar.gz: "), "{missing}");
}

#[test]
fn a_secret_in_another_file_is_refused() {
    let desk = desk();
    desk.write("runbooks/web/other.yaml", &RUNBOOK.replace("web/look", "web/other  # the key is s3cret-key"));
    let refused = desk.ends(4, BUNDLE).err;
    assert!(refused.contains("runbooks/web/other.yaml holds the value of a secret"), "{refused}");
    assert!(!desk.path().join("b.tar.gz").exists());
}

#[test]
fn an_invalid_runbook_is_refused_since_it_may_declare_a_secret() {
    let desk = desk();
    let declared = |how: &str| RUNBOOK.replace("{ type: secret, optional: true }", how);
    let param = |how: &str| RUNBOOK.replace("vars: {", &format!("params: {{ token: {how} }}\nvars: {{"));
    let forms = ["{ type: Secret }", "{ type: secrt }", "{ typ: secret }", "{}"];
    let texts = forms.iter().flat_map(|how| [declared(how), param(how)]).chain(["runbook: [".to_owned()]);
    for text in texts {
        desk.write("runbooks/web/look.yaml", &text);
        let invalid = desk.ends(3, BUNDLE).err;
        assert!(invalid.contains("runbooks/web/look.yaml is invalid"), "{text}\n{invalid}");
        assert!(!desk.path().join("b.tar.gz").exists(), "{text}");
        assert!(desk.ends(0, "runbooks").out.contains("web/look"), "{text}");
    }
}

#[test]
fn only_files_that_runbooks_tests_and_drills_load_go_with_it() {
    let desk = desk();
    fs::create_dir_all(desk.path().join("templates")).expect("a folder");
    desk.write(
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
    desk.write("runbooks/web/put.test.yaml", "test: web/put\ninventory: { here: {} }\ncases: [ { name: put } ]\n");
    let loaded = ["templates/page.hbs", "runbooks/web/tool.sh"];
    let others =
        ["templates/old.hbs", "runbooks/hosts.json", "runbooks/hosts", "runbooks/notes.txt", "runbooks/old.tar.gz"];
    for file in loaded.iter().chain(&others) {
        desk.write(file, "x");
    }
    let said = desk.ends(0, &format!("{BUNDLE} --output json")).out;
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
    let desk = desk();
    let bundle = "bundle runbooks/b.tar.gz --binary small --output json -i";
    desk.ends(0, &format!("{bundle} production.yaml"));
    fs::create_dir_all(desk.path().join("runbooks/hosts")).expect("a folder");
    desk.write("runbooks/hosts/all.yaml", INVENTORY);
    desk.write("runbooks/hosts/vars.yaml", "vars: { row: r0w-eight }\n");
    desk.write("runbooks/key", "an0ther-key");
    let names = ["hosts/vars.yaml", "key", "b.tar.gz"];
    let step = |(at, name): (usize, &&str)| {
        format!("  - {{ id: put-{at}, hosts: all, file: {{ path: /tmp/{at}, upload: {name} }} }}\n")
    };
    let steps: String = names.iter().enumerate().map(step).collect();
    let from = "params: { key: { type: secret, from: { file: ~/runbooks/key } } }";
    desk.write("runbooks/put.yaml", &format!("runbook: put\nrisk: reversible\n{from}\nsteps:\n{steps}"));
    let said = desk.ends(0, &format!("{bundle} runbooks/hosts")).out;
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
    let desk = desk();
    desk.write("told", &format!("#!/bin/sh\necho '{INVENTORY}'\n"));
    fs::set_permissions(desk.path().join("told"), Permissions::from_mode(0o755)).expect("set");
    desk.ends(0, "bundle b.tar.gz -i told --binary small");
    unpack(&desk);
    let kept = fs::read_to_string(desk.path().join("refloat/inventory/inventory.yaml")).expect("an inventory");
    assert!(kept.starts_with("# As of 20") && kept.contains("inventory: production"), "{kept}");
}

#[test]
fn the_keys_of_ssh_hosts_go_with_it_and_unknown_ones_are_named() {
    let desk = desk();
    let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPMc/hyG/Bwfs7e25FuBs2wPRMTr389t5pBl8dej84TM";
    desk.write("known", &format!("[10.0.0.9]:2222 {key}\nother.example.org {key}\njump {key}\n"));
    let known = desk.path().join("known");
    desk.write(
        "ssh",
        &format!(
            "Host db\n  HostName 10.0.0.9\n  Port 2222\n  ProxyJump ops@jump\nHost *\n  UserKnownHostsFile {}\n",
            known.display()
        ),
    );
    desk.write("production.yaml", "inventory: x\nconnect: { ssh_config: ssh }\nhosts: { db: , new: }\n");
    let said = desk.ends(0, BUNDLE).out;
    assert!(said.contains("No host key is known of new."), "{said}");
    unpack(&desk);
    let kept = fs::read_to_string(desk.path().join("refloat/inventory/known_hosts")).expect("keys");
    assert_eq!(kept, format!("[10.0.0.9]:2222 {key}\njump {key}\n"));
    // ssh reads their file, and the settings that the inventory had
    let mut ssh = Command::new("ssh");
    ssh.args(["-G", "-F", "inventory/ssh_config", "db"]).current_dir(desk.path().join("refloat"));
    let settings = String::from_utf8(ssh.output().expect("ssh starts").stdout).expect("UTF-8");
    assert!(
        settings.contains("globalknownhostsfile inventory/known_hosts") && settings.contains("port 2222"),
        "{settings}"
    );
}
