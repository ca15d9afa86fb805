//! Without a terminal, a run prints about a line a step.

use regex::Regex;

use crate::support::TestEnv;

const PART: &str = "runbook: test/part
risk: reversible
params: { hosts: { type: hosts } }
steps:
  - { id: look, hosts: hosts, gather: { name: { command: hostname } } }
  - { id: never, hosts: hosts, when: eq 1 2, run: echo never, undo: [ { run: echo back } ] }
  - { id: touch, hosts: hosts, run: echo touched, undo: [ { run: echo back } ] }
  - { id: tell, note: \"first row\\nsecond row\" }
";

const BOOK: &str = "runbook: test/folded
risk: reversible
steps:
  - { id: prepare, title: Prepare one host, hosts: a-1, use: { runbook: test/part } }
  - { id: safe, title: Is it safe?, hosts: pair, require: [ { command: echo one }, { command: echo two } ] }
  - id: work
    steps:
      - { id: restart, hosts: pair, run: echo restarted, undo: [ { run: echo back } ] }
      - { id: last, hosts: a-2, run: LAST, undo: [ { run: echo back } ] }
";

fn env(last: &str) -> TestEnv {
    let env = TestEnv::with_runbook(&BOOK.replace("LAST", last)).folded();
    env.write("runbooks/test/part.yaml", PART);
    env
}

/// The lines between the first one and the summary, without their times.
fn steps(out: &str) -> Vec<String> {
    let times = Regex::new(r"^\S+Z | \([\d.]+ s\)").expect("a pattern");
    let lines = out.lines().skip(1).take_while(|line| !line.is_empty());
    lines.filter(|line| !line.contains("still running")).map(|line| times.replace_all(line, "").into_owned()).collect()
}

#[test]
fn one_line_for_each_step() {
    let out = env("echo last").ends(0, "run r.yaml -i i.yaml").out;
    let lines = [
        "· prepare/tell  note",
        "    first row",
        "    second row",
        "✓ prepare  a-1  changed | Prepare one host",
        "✓ safe  ok | Is it safe?",
        "✓ work/restart  a-1, a-2  changed",
        "✓ work/last  a-2  changed",
        "✓ run ended: done | every step is done",
    ];
    assert_eq!(steps(&out), lines, "{out}");
    assert!(
        out.split_once("\n\n").is_some_and(|(_, end)| end.lines().count() <= 10 && !end.contains("evidence")),
        "{out}"
    );
}

/// [`BOOK`] in two stages, with a confirmation.
fn staged(guard: &str) -> TestEnv {
    let env = env("echo last");
    let book = env.read("r.yaml").replace("{ id: prepare,", "{ stage: Get ready, id: prepare,");
    let gate = format!("  - {{ id: guard, require: {guard} }}\n  - {{ id: sure, confirm: {{ message: 'Sure?' }} }}\n");
    let book = book.replace("  - id: work\n", &format!("{gate}  - id: work\n    stage: Restart\n"));
    env.write("r.yaml", &format!("{book}params: {{ spare_hosts: {{ type: int }} }}\n"));
    env
}

#[test]
fn stages_fold_their_steps() {
    let env = staged("{ that: 'true' }");
    let out = env.ends(0, "run r.yaml -i i.yaml -p spare_hosts=1 --yes").out;
    let mut lines = steps(&out);
    lines.retain(|line| !line.contains("accepted by"));
    let expected = [
        "▸ Get ready",
        "· prepare/tell  note",
        "    first row",
        "    second row",
        "✓ prepare  a-1  changed | Prepare one host",
        "? sure  Sure?",
        "    Params: spare_hosts=1",
        "    Next: Restart (a-1, a-2).",
        "    expected answer: yes",
        "▸ Restart",
        "✓ work/restart  a-1, a-2  changed",
        "✓ work/last  a-2  changed",
    ];
    assert_eq!(lines, expected, "{out}");
    let report = env.ends(0, "report").out;
    assert!(
        report.contains("procedure\n  ✓ Get ready  changed a-1 (")
            && report.contains("\n  ✓ Restart    changed a-1, a-2 ("),
        "{report}"
    );
    assert!(env.ends(0, "report --format markdown").out.contains("| **Restart** |"));
}

#[test]
fn failed_guard_names_nothing_inner() {
    for (that, found) in [
        ("params.spare_hosts >= 2", " (found 1)"),
        ("params.spare_hosts >= 2 or params.spare_hosts + 1 == 0", ""),
        ("not empty([1].filter(n => n > params.spare_hosts))", ""),
    ] {
        let env = staged(&format!("{{ that: '{that}', message: too few are left }}"));
        let out = env.ends(1, "run r.yaml -i i.yaml -p spare_hosts=1 --yes").out;
        assert!(out.contains(&format!("  too few are left{found} [seen at")) && !out.contains("spare"), "{out}");
    }
}

#[test]
fn failures_stay_whole() {
    let out = env("echo broken >&2; exit 3").ends(1, "run r.yaml -i i.yaml").out;
    let lines = steps(&out);
    assert!(lines.contains(&"✗ work/last  a-2  failed | exit 3: broken".to_owned()), "{out}");
    assert!(lines.last().is_some_and(|line| line.starts_with("✗ work/last  run ended: failed | ")), "{out}");
}

#[test]
fn verbose_shows_every_event() {
    let out = env("echo last").ends(0, "run r.yaml -i i.yaml -v").out;
    for line in ["· a-1  reached", "✓ prepare/look  a-1  ok", "✓ safe  a-2  exit 0: two", "starts: echo restarted"]
    {
        assert!(out.contains(line), "{line}\n{out}");
    }
}
