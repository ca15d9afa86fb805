//! A check gives every host every role of the rehearsed outage.

use crate::support::{Capture as _, CommandOutput, TestEnv};

/// Three hosts, each with a folder of its name. Only the third lacks `ready` in it.
fn check(rehearsed: &str, steps: &str) -> CommandOutput {
    let env = TestEnv::new();
    let here = env.root().display().to_string();
    let head = format!(
        "runbook: site/peers\nrisk: reversible\nparams: {{ lost: {{ type: hosts, of: db }} }}\n\
         targets: {{ survivors: 'db:!lost' }}\nrehearse: {{ params: {{ lost: '{rehearsed}' }} }}\nsteps:\n"
    );
    env.write("r.yaml", &format!("{head}{steps}\n").replace("OWN", &format!("{here}/{{{{host.name}}}}")));
    let host = |n: u8| {
        env.write(&format!("db-{n}/{}", if n == 3 { "other" } else { "ready/file" }), "");
        format!("db-{n}: {{ address: 127.0.0.1, connect: {{ via: exec, command: [ env, 'HOME={here}/db-{n}' ] }} }}")
    };
    let hosts = [1, 2, 3].map(host).join(", ");
    env.write("i.yaml", &format!("inventory: here\nhosts: {{ {hosts} }}\ngroups: {{ db: {{ hosts: 'db-*' }} }}\n"));
    env.line("check r.yaml -i i.yaml").capture()
}

const SYMPTOM: &str = "  - { id: outage, hosts: survivors, symptom: { path: 'OWN/broken' } }\n";
const GUARD: &str = "  - { id: safe, hosts: survivors, require: { path: 'OWN/ready' } }";

#[test]
fn guard_is_judged_on_every_survivor() {
    let said = check("db[1:]", &format!("{SYMPTOM}{GUARD}"));
    said.is(1, "with lost=db-1,db-2");
    said.is(1, "symptom: absent");
}

#[test]
fn named_hosts_keep_their_role() {
    check("db-[2:3]", &format!("{SYMPTOM}{GUARD}")).is(0, "ready: yes");
}

#[test]
fn action_is_predicted_on_hosts_outside_the_rehearsal() {
    let write = "  - { id: peers, hosts: survivors, file: { path: 'OWN/ready/peers.json', json: [] } }";
    check("db-[2:3]", &format!("{SYMPTOM}{write}")).is(1, "db-3/ready");
}

#[test]
fn guard_of_the_outage_turns_no_night_red() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let down =
        format!("  - {{ id: gone, require: {{ down: {{ hosts: lost, from: controller, ports: [ {port} ] }} }} }}");
    check("db[1:]", &format!("{SYMPTOM}{down}")).is(0, "can hold only in an outage");
    check("db[1:]", &down).is(1, "make it a `symptom`");
}

#[test]
fn pick_of_sick_hosts_says_how_to_write_it() {
    let steps = |amount: &str, more: &str| {
        format!(
            "  - {{ id: see, hosts: db, gather: {{ sick: {{ path: 'OWN/broken', optional: true, value: result.exists == true }} }} }}\n  \
             - {{ id: choose, pick: {{ sick: {{ from: db, where: outputs.see.sick{amount} }} }} }}\n{more}"
        )
    };
    check("db[1:]", &steps("", "")).is(1, "`at_least: 0`");
    let symptom = "  - { id: outage, symptom: { that: not empty(targets.sick) } }";
    check("db[1:]", &steps(", at_least: 0", symptom)).is(0, "symptom: absent");
}
