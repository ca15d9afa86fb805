//! Vars that many hosts share are held only once, in memory and in a stored plan.

use crate::support::{Capture as _, TestEnv};

const RUNBOOK: &str = r#"
runbook: t/users
risk: read-only
vars: { users: { type: list }, v999: { type: string } }
targets: { fleet: web }
steps:
  - { id: count, hosts: web-2000, note: "{{ vars.users[999].home }} {{ vars.v999 }}" }
"#;

/// 1,000 vars and a list of 1,000 users, each line after an indent.
fn vars(indent: &str, home: &str) -> String {
    let users = (0..1000).map(|n| format!("{indent}  - {{ name: u{n}, uid: {n}, home: '{home}/u{n}' }}\n"));
    let vars = (0..1000).map(|n| format!("{indent}v{n}: value-{n}\n"));
    vars.chain([format!("{indent}users:\n")]).chain(users).collect()
}

/// All that a command prints, in 200 MB of heap and stacks.
fn limited(env: &TestEnv, line: &str) -> String {
    let output = env.behind(&["prlimit", "--data=200000000"], &line.split(' ').collect::<Vec<_>>()).capture();
    output.is(0, "");
    output.all()
}

#[test]
fn two_thousand_hosts_of_ansible_share_a_thousand_vars_and_users() {
    let env = TestEnv::with_runbook(RUNBOOK);
    env.write("hosts", "[web]\nweb-[1:1999]\nweb-2000 ansible_connection=local\n[web:vars]\nbase=/home\n");
    env.write("group_vars/all", &vars("", "{{ base }}"));
    assert_eq!(limited(&env, "hosts -i hosts").lines().count(), 2001);
    limited(&env, "plan r.yaml -i hosts --out plan.json");
    assert_eq!(env.read("plan.json").matches("/home/u999").count(), 1);
    assert!(limited(&env, "run --plan plan.json").contains("/home/u999 value-999"));
}

#[test]
fn converting_keeps_them_shared() {
    let env = TestEnv::with_runbook(RUNBOOK);
    env.write("hosts", "[web]\nweb-[1:300]\n[web:vars]\nbase=/home\n");
    env.write("group_vars/all", &vars("", "{{ base }}"));
    assert_eq!(limited(&env, "hosts -i hosts --convert").matches("/home/u999").count(), 1);
}

#[test]
fn two_thousand_hosts_of_our_own_format_share_them_too() {
    let env = TestEnv::with_runbook(RUNBOOK);
    let groups = format!("groups:\n  web:\n    hosts: web-*\n    vars:\n{}", vars("      ", "/home"));
    env.write("i.yaml", &format!("inventory: x\nhosts: {{ 'web-[1:2000]': }}\n{groups}"));
    assert!(limited(&env, "plan r.yaml -i i.yaml").contains("/home/u999 value-999"));
}
