//! `next` offers only commands that can work, the best first.

use std::fs;

use rustix::process::Signal;

use crate::support::CommandOutput;
use crate::support::local_run::{LocalRun, WAITS, events};

const RUN: [&str; 4] = ["run", "book.yaml", "-i", "inventory.yaml"];
const FILE: &str = "\n  - { id: put, hosts: a, file: { path: OUT/put, content: x } }";

/// The commands that the last run offers, without `refloat` and its ID.
fn offers(env: &LocalRun) -> Vec<String> {
    let report = env.report();
    let id = format!(" {}", env.id());
    let lines =
        events(&report, "run_closed")[0]["next"].as_array().expect("lines").iter().filter_map(|line| line.as_str());
    lines.filter_map(|line| Some(line.split_once(": refloat ")?.1.replace(&id, ""))).collect()
}

fn follow(env: &LocalRun, offer: &str) -> CommandOutput {
    env.refloat(&offer.split(' ').chain(["@1", "--yes"]).collect::<Vec<_>>())
}

#[test]
fn each_offer_after_a_failure_works() {
    let fails = "\n  - { id: canary, hosts: a, run: test -e OUT/good, undo: none, why: a test";
    let past = "\n  - { id: put, hosts: a, file: { path: OUT/put, content: x }, no_return: { path: OUT/put } }";
    let read = "\n  - { id: tell, note: '{{outputs.canary.exit}}' }";
    let retry = "resume --retry-failed";
    let skip = "resume --skip canary";
    let free = "undo --discard";
    let rows: [(String, &[&str]); 6] = [
        (format!("{FILE}{fails} }}"), &[retry, skip, "undo", free]),
        (format!("{FILE}{fails} }}{read}"), &[retry, "undo", free]),
        (format!("{fails} }}"), &[retry, skip]),
        (format!("{past}{fails} }}"), &[retry, skip]),
        (format!("{past}{fails} }}\non_failure: undo"), &[retry, skip]),
        (format!("{FILE}\n  - {{ id: safe, hosts: a, require: {{ path: OUT/good }} }}"), &["resume", "undo", free]),
    ];
    for (steps, wanted) in rows {
        for offer in wanted {
            let env = LocalRun::with(&steps);
            assert_ne!(env.refloat(&RUN).code, Some(0));
            assert_eq!(offers(&env), wanted, "{steps}");
            env.touch("good");
            follow(&env, offer).is(0, "");
        }
    }
}

#[test]
fn after_a_cancel_resume_comes_first() {
    for (times, wanted) in [(1, "resume"), (2, "resume --retry-failed")] {
        let env = LocalRun::with(&format!("{FILE}{WAITS}"));
        let going = env.run();
        for words in ["Cancelling after", "Stopping the running"].into_iter().take(times) {
            going.signal(Signal::INT);
            going.says("err", words);
        }
        if times == 2 {
            env.stopped_on_the_host();
        }
        env.touch("go");
        going.end().is(130, "");
        // its command has no undo, so `undo` would leave the host as it is
        assert_eq!(offers(&env), [wanted]);
        follow(&env, wanted).is(0, "");
    }
}

#[test]
fn resume_refuses_another_value_of_a_param() {
    let env = LocalRun::with("\n  - { id: read, hosts: a, run: 'test -e OUT/{{params.key}}' }");
    let book = fs::read_to_string(env.path("book.yaml")).expect("a file");
    let params = "params: { key: { type: string }, tries: { type: int, default: 3 }, at: { type: hosts, default: a } }";
    fs::write(env.path("book.yaml"), format!("{book}\n{params}\n")).expect("a file");
    env.refloat(&[&RUN[..], &["-p", "key=typo"]].concat()).is(1, "");
    env.touch("typo");
    for other in ["key=right", "tries=4", "nothing=1"] {
        env.refloat(&["resume", "--retry-failed", "-p", other]).is(2, "keeps the params with which it started");
    }
    env.refloat(&["resume", "--retry-failed", "-p", "key=typo", "-p", "tries=3", "-p", "at=a"]).is(0, "");
}
