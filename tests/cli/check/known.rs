//! Problems that are known before the first change refuse the run: sizes, and a blocker on every candidate of a `pick`.

use std::fs;

use super::verdicts::checked;
use crate::support::local_run::LocalRun;

const RUN: [&str; 5] = ["run", "book.yaml", "-i", "inventory.yaml", "--yes"];
const FIRST: &str = "\n  - { id: first, hosts: a, file: { path: OUT/changed, content: x } }";

#[test]
fn what_is_too_large_to_send_refuses_the_run() {
    let long = "x".repeat(130_000);
    let megabyte = "y".repeat(1 << 20);
    let five = format!("\n  - {{ id: big, set: {{ text: {megabyte} }} }}{FIRST}");
    let times = "{{outputs.big.text}}".repeat(5);
    // `validate` refuses a command that is too long as it is written
    let word = format!("\n  - {{ id: long, set: {{ word: {long} }} }}{FIRST}");
    let rows = [
        format!("{word}\n  - {{ id: late, hosts: a, run: 'echo {{{{outputs.long.word}}}}' }}"),
        format!("{five}\n  - {{ id: late, hosts: a, run: {{ command: cat, stdin: '{times}' }} }}"),
        format!("{five}\n  - {{ id: late, hosts: a, file: {{ path: OUT/big, content: '{times}' }} }}"),
    ];
    for (n, steps) in rows.iter().enumerate() {
        let env = LocalRun::with(steps);
        let said = env.refloat(&RUN);
        assert!(said.code == Some(4) && said.out.contains("the limit is"), "row {n}: {:?}", said.code);
        assert!(!env.out("changed"), "row {n}");
        if n == 0 {
            assert_eq!(checked(&env, &["book.yaml"]).0, Some(1), "row {n}");
        }
    }
}

#[test]
fn a_blocker_on_every_candidate_refuses_the_run() {
    let agree = "\n  - { id: agree, confirm: { message: Go on? } }";
    let pick = "\n  - { id: choose, pick: { one: { from: all, lowest: host.name } } }";
    let wipe = "\n  - { id: wipe, hosts: one, directory: { path: 'OUT/{{host.name}}', state: absent } }";
    for before in [[agree, pick, FIRST], [agree, FIRST, pick]] {
        // a folder that is not empty blocks it
        for (full, code) in [(&["a", "b"][..], 4), (&["b"], 0)] {
            let env = LocalRun::with(&[&before.concat(), wipe].concat());
            let hosts = "inventory: test\nhosts: { a: { connect: { via: local } }, b: { connect: { via: exec, command: [ env ] } } }\n";
            fs::write(env.path("inventory.yaml"), hosts).expect("a file");
            for host in full {
                fs::create_dir_all(env.path("out").join(host).join("data")).expect("a folder");
            }
            env.refloat(&RUN).is(code, "");
            assert_eq!(env.out("changed"), code == 0);
        }
    }
}

#[test]
fn a_blocker_on_the_picked_host_refuses_the_run() {
    let steps = "
  - { id: agree, confirm: { message: Go on? } }
  - { id: choose, pick: { some: { from: all, at_least: 0 } } }
  - { id: first, hosts: a, file: { path: OUT/changed, content: x } }
  - { id: wipe, hosts: some, directory: { path: OUT/full, state: absent } }";
    let env = LocalRun::with(steps);
    fs::create_dir_all(env.path("out/full/data")).expect("a folder");
    env.refloat(&RUN).is(4, "not ready: wipe");
    assert!(!env.out("changed"));
}

#[test]
fn a_download_over_its_limit_is_not_ready() {
    let env = LocalRun::with(&format!("\n  - {{ id: keep, hosts: a, download: {{ path: OUT/big, as: big }} }}{FIRST}"));
    fs::File::create(env.path("out/big")).and_then(|file| file.set_len(300 << 20)).expect("a sparse file");
    assert_eq!(checked(&env, &["book.yaml"]).0, Some(1));
}
