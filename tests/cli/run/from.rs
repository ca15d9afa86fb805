//! `run --from`: starts in the middle of a runbook, unless a later step needs a skipped one.

use std::fs;

use crate::support::TestEnv;

const BOOK: &str = r#"
runbook: test/from
risk: reversible
params: { place: { type: path } }
steps:
  - { id: look, hosts: a-1, gather: { name: { command: hostname } } }
  - { id: first, hosts: a-1, file: { path: "{{params.place}}/first", content: "1" } }
  - { id: sure, confirm: { message: "Really?" } }
  - id: work
    hosts: a-1
    steps:
      - { id: one, file: { path: "{{params.place}}/one", content: "1" } }
      - { id: two, file: { path: "{{params.place}}/two", content: "2" } }
  - { id: last, hosts: a-1, file: { path: "{{params.place}}/last", content: "3" } }
"#;

fn env(book: &str) -> (TestEnv, String) {
    let env = TestEnv::with_runbook(book);
    let place = env.path("place");
    fs::create_dir(&place).expect("made");
    let run = format!("run r.yaml -i i.yaml -p place={}", place.display());
    (env, run)
}

#[test]
fn what_stands_before_is_left_out_and_said_and_a_person_is_asked_all_the_same() {
    let (env, run) = env(BOOK);
    let refused = env.ends(4, &format!("{run} --from two"));
    assert!(refused.out.contains("Really?"), "nobody agreed: {}", refused.out);
    let done = env.ends(0, &format!("{run} --from work/two --yes --reason again"));
    assert!(done.err.contains("Starting at work/two; skipping: look, first, work/one."), "{}", done.err);
    let there = |name: &str| env.path("place").join(name).exists();
    assert_eq!(["first", "one", "two", "last"].map(there), [false, false, true, true]);
    let runs = env.ends(0, "runs").out;
    assert!(runs.lines().next().is_some_and(|latest| latest.ends_with("  test/from  \"again\"")), "{runs}");
    assert!(env.ends(0, "runs --output json").out.contains("\"reason\": \"again\""));
    let report = env.ends(0, "report").out;
    for words in
        ["every step from `work/two` on is done", "from step", "reason", "again", "the run started at `work/two`"]
    {
        assert!(report.contains(words), "{words}\n{report}");
    }
    assert!(env.ends(0, "why first").out.contains("first: skipped: the run started at `work/two`"));
    assert!(env.ends(2, &format!("{run} --from twoo")).err.contains("did you mean"));
}

#[test]
fn it_is_refused_where_something_needs_what_is_left_out() {
    let (env, run) = env(&BOOK.replace("content: \"3\"", "content: \"{{outputs.look.name}}\""));
    let refused = env.ends(4, &format!("{run} --from last --yes")).err;
    assert!(refused.contains("cannot start at `last`: `last` needs `outputs.look.name`"), "{refused}");
    assert!(!env.path("state").exists(), "no run began");
    let picks = BOOK
        .replace(
            "  - { id: sure",
            "  - { id: choose, pick: { best: { from: pair, reachable: true } } }\n  - { id: sure",
        )
        .replace("id: last, hosts: a-1", "id: last, hosts: best");
    env.write("r.yaml", &picks);
    let refused = env.ends(4, &format!("{run} --from last --yes")).err;
    assert!(refused.contains("`last` runs on `best`, picked at `choose`"), "{refused}");
    env.ends(0, &format!("{run} --from choose --yes"));
    env.write("r.yaml", &BOOK.replace("    hosts: a-1\n    steps:", "    hosts: pair\n    rolling: 1\n    steps:"));
    let refused = env.ends(4, &format!("{run} --from two --yes")).err;
    assert!(refused.contains("start at `work`"), "{refused}");
}

#[test]
fn guards_before_it_are_asked_unless_they_are_skipped_by_name() {
    let see = "{ id: see, hosts: a-1, gather: { backup: { path: '{{params.place}}/backup' } } }";
    for guard in [
        "{ id: safe, hosts: a-1, require: { path: '{{params.place}}/backup' } }".to_owned(),
        "{ id: safe, hosts: a-1, wait: { within: 1s, until: { path: '{{params.place}}/backup' } } }".to_owned(),
        format!("{see}\n  - {{ id: safe, hosts: a-1, require: {{ that: outputs.see.backup.exists }} }}"),
        "{ id: safe, hosts: a-1, steps: [ { id: save, file: { path: '{{params.place}}/saved', content: x } }, \
         { id: saved, require: { path: '{{params.place}}/backup' } } ] }"
            .to_owned(),
    ] {
        let (env, run) = env(&BOOK.replace("{ id: sure, confirm: { message: \"Really?\" } }", &guard));
        env.ends(4, &format!("{run} --from last")).is(4, "--skip STEP");
        assert_eq!(fs::read_dir(env.path("place")).expect("a folder").count(), 0, "{guard}");
        env.ends(0, &format!("{run} --from last --skip safe"));
        env.write("place/backup", "");
        env.ends(0, &format!("{run} --from last"));
        assert!(env.path("place/last").exists() && !env.path("place/first").exists(), "{guard}");
    }
}
