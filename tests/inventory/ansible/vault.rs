//! Values of Ansible Vault, with the real `ansible-vault`. The one host is this machine.

use super::{Tree, has, has_ansible, has_no_password, runbook};
use crate::support::Capture as _;
use crate::support::terminal::Terminal;

const VALUE: &str = include_str!("../../fixtures/vault/value");
const VARS: &str = include_str!("../../fixtures/vault/vars");

/// The program that prints the password writes a line into `asked`.
fn project() -> Option<Tree> {
    let tree = Tree::new(&format!(
        "@@ ansible.cfg\n[defaults]\ninventory = hosts\nvault_password_file = password.sh\n\
         @@ password.sh\n#!/bin/sh\necho >>asked\necho open-sesame\n\
         @@ hosts\nhere ansible_connection=local\n\
         @@ group_vars/all/vault.yml\n{VARS}\n\
         @@ group_vars/all/vars.yml\nlogin: 'app:{{{{ vault_db }}}}'\nport: '{{{{ other | default(80) }}}}'\n\
         @@ host_vars/here\nplain: a\ninline: !vault |\n  {}\n",
        VALUE.replace('\n', "\n  ")
    ));
    tree.chmod("password.sh", 0o700);
    has_ansible().then_some(tree)
}

fn asked(tree: &Tree) -> usize {
    tree.read("asked").len()
}

#[test]
fn what_jinja_makes_of_a_secret_is_masked() {
    let Some(tree) = project() else { return };
    for jinja in [
        "{{ 'app:' ~ vault_db | upper }}",
        "app:{{ vault_db[2:] }}",
        "{% set kept = vault_db | replace('-', '+') %}app:{{ kept }}",
        "{{ ['app', vault_db] | join(':') }}",
    ] {
        tree.write("group_vars/all/vars.yml", &format!("login: \"{jinja}\"\n"));
        let step =
            r#"{ id: a, hosts: here, env: { A: "{{vars.login}}" }, run: 'echo "piece ${A#app:}"; false', undo: none }"#;
        tree.write(
            "r.yaml",
            &format!("runbook: t/r\nrisk: reversible\nvars: {{ login: {{ type: secret }} }}\nsteps: [ {step} ]"),
        );
        has(&tree.run(1, "run r.yaml"), &["piece [secret]"]);
    }
}

#[test]
fn a_saved_plan_runs_resumes_and_is_undone_with_secrets_that_are_kept_nowhere() {
    let Some(tree) = project() else { return };
    let out = tree.path("out").display().to_string();
    let go = tree.path("go").display().to_string();
    let text = r#"
runbook: t/r
risk: reversible
vars: { login: { type: secret }, token: { type: secret }, absent: { type: secret, optional: true } }
steps:
  - id: a
    hosts: here
    env: { A: "{{vars.login}}", B: "{{vars.token}}" }
    run: echo "$A $B" >OUT; echo "piece ${A#app:}"; test -e GO
    undo: [ { run: 'echo "undone $B" >OUT' } ]
"#;
    tree.write("r.yaml", &text.replace("OUT", &out).replace("GO", &go));
    has(&tree.run(0, "plan r.yaml --out plan.json"), &["t/r"]);
    has(&tree.run(1, "run --plan plan.json"), &["piece [secret]"]);
    tree.write("go", "");
    tree.write("out", "");
    assert!(!tree.run(0, "resume --retry-failed").contains("have changed"));
    assert_eq!(tree.read("out"), "app:hunter2-file hunter2-token\n");
    has(&tree.run(0, "undo @1 --yes"), &[]);
    assert_eq!(tree.read("out"), "undone hunter2-token\n");
    assert_eq!(asked(&tree), 4, "once for each command");
    has(&tree.run(0, "report @1 --output json"), &["piece [secret]"]);
    has_no_password(&tree, &["state", "plan.json"]);
}

#[test]
fn a_duty_decrypts_again() {
    let Some(tree) = project() else { return };
    let out = tree.path("out").display().to_string();
    let up = tree.path("up").display().to_string();
    let enter = format!("[sh, -c, 'test -e {up} && exec \"$@\"', away]");
    tree.write("more.yaml", &format!("hosts: {{ away: {{ connect: {{ via: exec, command: {enter} }} }} }}\n"));
    let text = r#"
runbook: t/r
risk: reversible
vars: { token: { type: secret } }
steps: [ { id: a, hosts: away, reach: later, env: { T: "{{vars.token}}" }, run: echo "$T" >OUT, undo: none, why: a mark } ]
"#;
    tree.write("r.yaml", &text.replace("OUT", &out));
    tree.run(0, "run r.yaml -i hosts -i more.yaml");
    tree.write("up", "");
    has(&tree.run(0, "duty @1"), &["away/a: done"]);
    assert_eq!(tree.read("out"), "hunter2-token\n");
    has_no_password(&tree, &["state"]);
}

#[test]
fn nothing_is_decrypted_before_a_plan_is_made() {
    let Some(tree) = project() else { return };
    runbook(&tree, "here", "plain: { type: string }, other: { type: int, default: 1 }", "id");
    for verb in ["hosts", "hosts here", "hosts --convert", "show t/r"] {
        has(&tree.run(0, verb), &[]);
    }
    runbook(&tree, "here", "inline: { type: secret }", "id");
    assert!(!tree.run(0, "validate -i hosts").contains("Vault"));
    assert_eq!(asked(&tree), 0);
    runbook(&tree, "here", "inline: { type: string }", "id");
    has(&tree.run(3, "plan t/r"), &["host_vars/here:2:", "declare it with `type: secret`"]);
    runbook(&tree, "here", "plain: { type: string }, other: { type: int, default: 1 }", "id");
    for verb in ["check", "run t/r"] {
        has(&tree.run(0, verb), &[]);
    }
}

#[test]
fn a_default_counts_if_no_encrypted_file_has_the_var_and_only_a_secret_gets_one_that_is_there() {
    let Some(tree) = project() else { return };
    runbook(&tree, "here", "port: { type: int }", "echo {{vars.port}}");
    has(&tree.run(0, "plan t/r"), &["echo 80"]);
    runbook(&tree, "here", "login: { type: string }", "id");
    has(&tree.run(3, "plan t/r"), &["`login` of `here`: it is encrypted", "declare it with `type: secret`"]);
}

#[test]
fn an_opened_file_shows_which_clear_values_are_wrong() {
    let Some(tree) = project() else { return };
    tree.write("group_vars/all/z.yml", "{ size: 2, same: 5, only: 2, ansible_user: other }\n");
    let encrypted = tree.program("/usr/bin/ansible-vault", &["encrypt", "group_vars/all/z.yml"]).capture();
    assert_eq!(encrypted.code, Some(0), "{encrypted:?}");
    tree.write("group_vars/all/a.yml", "{ size: 1, same: 5, derived: '{{ size }}' }\n");
    tree.write("hosts", "a\n");
    runbook(&tree, "all", "same: { type: int }", "echo {{vars.same}}");
    has(&tree.run(3, "plan t/r"), &["z.yml:1:", "cannot connect to `a`: this encrypted file sets `ansible_user`"]);
    tree.write("own.yaml", "hosts: { a: { connect: { user: third } } }\n");
    has(&tree.run(0, "plan t/r -i hosts -i own.yaml"), &["echo 5"]);
    for var in ["size", "derived", "only"] {
        runbook(&tree, "all", &format!("{var}: {{ type: int, default: 1 }}"), "id");
        has(&tree.run(3, "plan t/r -i hosts -i own.yaml"), &[&format!("cannot use `{var}` of `a`: it is encrypted")]);
    }
}

#[test]
fn a_password_that_is_wrong_or_missing_is_named_and_can_be_typed() {
    let Some(tree) = project() else { return };
    runbook(&tree, "here", "inline: { type: secret }", "id");
    tree.write("password.sh", "#!/bin/sh\necho wrong\n");
    has(
        &tree.run(3, "plan t/r"),
        &["host_vars/here:2:", "cannot decrypt it: Decryption failed", "check the Vault password"],
    );
    tree.write("password.sh", "#!/bin/sh\necho hunter2 >&2; exit 2\n");
    has(&tree.run(3, "plan t/r"), &["password.sh failed; run it yourself"]);
    tree.chmod("password.sh", 0o777);
    has(&tree.run(3, "plan t/r"), &["password.sh is writable by all users"]);
    tree.write("ansible.cfg", "[defaults]\ninventory = hosts\n");
    has(&tree.run(3, "plan t/r"), &["ANSIBLE_VAULT_PASSWORD_FILE"]);
    let mut terminal = Terminal::start(&mut tree.line("check t/r"));
    terminal.shows("Ansible Vault password: ");
    terminal.types("open-sesame");
    let (code, screen) = terminal.end();
    assert!(code == Some(0) && !screen.contains("sesame"), "{screen}");
    runbook(&tree, "here", "token: { type: secret, optional: true }", "id");
    has(&tree.run(3, "plan t/r"), &["cannot use `token` of `here`: it may be in this file"]);
}

#[test]
fn no_other_value_stands_in_for_an_encrypted_one() {
    let Some(tree) = project() else { return };
    tree.write("group_vars/all/a.yml", "token: placeholder\n");
    tree.write("inventory/hosts", "here ansible_connection=local\n");
    tree.write("other/ansible.cfg", "[defaults]\n");
    tree.write("other/group_vars/all.yml", "token: of-another-project\n");
    runbook(&tree, "here", "token: { type: secret }", "exit 1");
    tree.run(1, "run t/r -i inventory/hosts");
    std::os::unix::fs::symlink("../state", tree.path("other/state")).expect("a link");
    let elsewhere = tree.line("resume --retry-failed").current_dir(tree.path("other")).capture();
    elsewhere.is(3, "start refloat in the folder where the plan was made");
    tree.write("password.sh", "#!/bin/sh\necho wrong\n");
    has(&tree.run(3, "plan t/r"), &["cannot use `token` of `here`: it may be in this file"]);
    tree.write("ansible.cfg", "[defaults]\ninventory = hosts\n");
    has(&tree.run(3, "resume --retry-failed"), &["no Vault password is set"]);
    tree.write("ansible.cfg", "[defaults]\ninventory = hosts\nvault_identity_list = prod@password.sh\n");
    tree.chmod("password.sh", 0o777);
    has(&tree.run(3, "plan t/r"), &["password.sh is writable by all users"]);
}
