//! A full or failing journal disk: no step starts before it is recorded, and every started step is recorded to its end.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::support::local_run::{LocalRun, events};
use crate::support::{Capture as _, CommandOutput};

const TWO: &str = "
  - { id: first, hosts: a, run: 'echo x >> OUT/first; echo printed' }
  - { id: second, hosts: a, run: 'echo x >> OUT/second; echo printed' }
";

/// What must hold of any run, however its journal failed. Whether a write failed.
fn holds(env: &LocalRun, said: &CommandOutput) -> bool {
    let fired = said.err.contains("fails on purpose");
    assert!(!said.err.contains("panicked") && said.code.is_some_and(|code| code < 70), "{said:?}");
    let effects = ["first", "second"].map(|step| {
        let text = fs::read_to_string(env.path("out").join(step)).unwrap_or_default();
        assert!(text.len() <= 2, "twice: {said:?}");
        (step, !text.is_empty())
    });
    let report = env.refloat(&["report", "--format", "json"]);
    if report.code != Some(0) {
        // it failed before its first event
        assert_eq!((said.code, effects.map(|(_, had)| had)), (Some(6), [false, false]), "{said:?}{report:?}");
        return fired;
    }
    assert_eq!(env.refloat(&["report", "--verify"]).code, Some(0));
    let report: Value = serde_json::from_str(&report.out).expect("JSON");
    let started: Vec<String> =
        events(&report, "units_started").iter().map(|event| event["units"].to_string()).collect();
    let ended = events(&report, "unit_ended").len();
    for (step, had) in effects {
        let known = started.iter().any(|units| units.contains(&format!("\"step\":\"{step}\"")));
        assert!(known || !had, "{step} had an effect and was not written down: {said:?}");
    }
    let count = effects.iter().filter(|(_, had)| *had).count();
    match said.code {
        Some(0) => assert!(count == 2 && ended == 2, "{said:?}"),
        // nothing has changed, or a start was written down and nothing was sent
        Some(6) => assert_eq!((count, ended), (0, 0), "{said:?}"),
        Some(5) => assert!(fired && started.len() >= count, "{said:?}"),
        code => panic!("{code:?}: {said:?}"),
    }
    fired
}

#[test]
fn whichever_write_fails_nothing_runs_that_is_not_written_down() {
    for fault in ["REFLOAT_FULL_AT", "REFLOAT_SYNC_FAILS_AT"] {
        let mut codes = Vec::new();
        let mut n = 1;
        loop {
            let env = LocalRun::with(TWO);
            let mut command = env.command(&["run", "book.yaml", "-i", "inventory.yaml"]);
            let said = command.env(fault, n.to_string()).capture();
            if !holds(&env, &said) {
                assert_eq!(said.code, Some(0), "{said:?}");
                break;
            }
            codes.push(said.code.expect("a code"));
            n += 1;
        }
        // plan, opened, reached, and for each step opened, started, output, its event, ended, closed; and the end
        assert!(codes.len() >= 15, "{fault}: {codes:?}");
        assert_eq!(codes[0], 6, "{fault}: {codes:?}");
        assert!(codes.contains(&5), "{fault}: {codes:?}");
        // on a full disk there is room for what became of it
        assert_eq!(codes.last() == Some(&0), fault == "REFLOAT_FULL_AT", "{fault}: {codes:?}");
    }
}

#[test]
fn what_became_of_a_step_is_written_down_on_a_disk_that_it_filled() {
    let can = Command::new("unshare").args(["-rm", "mount", "-t", "tmpfs", "none", "/run"]).output();
    let can = if can.is_ok_and(|done| done.status.success()) { Ok(()) } else { Err("no mount namespaces".to_owned()) };
    if !crate::support::tier("namespaces", can) {
        return;
    }
    let env = LocalRun::with(
        "
  - id: first
    hosts: a
    run: head -c 100000 /dev/zero | tr '\\0' x; cat /dev/zero > STATE/filler || true
  - { id: second, hosts: a, run: touch OUT/second }
",
    );
    let state = env.path("state");
    fs::create_dir(&state).expect("a folder");
    let book = fs::read_to_string(env.path("book.yaml")).expect("a file");
    fs::write(env.path("book.yaml"), book.replace("STATE", &state.display().to_string())).expect("a file");
    let script = "mount -t tmpfs -o size=4m,mode=700 none state || exit 99
        \"$0\" run book.yaml -i inventory.yaml; code=$?
        \"$0\" report --format json > report.json; cp -r state/blobs blobs; exit $code";
    let said = env.behind(&["unshare", "-rm", "sh", "-c", script], &[]).capture();
    said.is(5, "is full; free some space there");
    let report = fs::read_to_string(env.path("report.json")).expect("a report");
    let report: Value = serde_json::from_str(&report).expect("JSON");
    assert_eq!(events(&report, "unit_ended")[0]["outcome"], "changed");
    let output = &events(&report, "unit_output")[0];
    assert_eq!((&output["omitted"], &output["blob"]["len"]), (&Value::from(100_000), &Value::from(0)), "{output}");
    assert_eq!(events(&report, "units_started").len(), 1);
    assert!(!env.out("second"));
    assert!(!Path::new(&env.path("blobs")).join("reserve").exists());
}

#[test]
fn a_chain_that_was_made_anew_is_whole_and_does_not_lead_to_the_head_that_was_kept() {
    use refloat::base::ids::RunId;
    use refloat::journal::ChainHead;
    let env = LocalRun::with(TWO);
    let said = env.refloat(&["run", "book.yaml", "-i", "inventory.yaml"]);
    let words: Vec<&str> = said.out.split_whitespace().collect();
    let head = words[words.iter().position(|word| *word == "journal").expect("a head") + 1];
    env.refloat(&["report", "--verify", "--head", head]).is(0, "intact");
    let db = rusqlite::Connection::open(env.path("state/journal.db")).expect("opens");
    let run = env.id();
    let mut chain = ChainHead::start(&RunId::parse(&run).expect("an id"));
    let mut select = db.prepare("SELECT seq, json FROM events WHERE run = ?1 ORDER BY seq").expect("selects");
    let rows = select.query_map([&run], |row| Ok((row.get::<_, i64>(0)?, row.get::<_, String>(1)?))).expect("rows");
    for (seq, json) in rows.collect::<Result<Vec<_>, _>>().expect("rows") {
        let forged = json.replace("every step is done", "nothing was done");
        chain = chain.next(&forged);
        let row = rusqlite::params![forged, chain.digest.to_string(), run, seq];
        db.execute("UPDATE events SET json = ?1, head = ?2 WHERE run = ?3 AND seq = ?4", row).expect("updates");
    }
    assert_ne!(chain.digest.to_string(), head);
    env.refloat(&["report", "--verify"]).is(0, "intact");
    env.refloat(&["report"]).is(0, "nothing was done");
    env.refloat(&["report", "--verify", "--head", head]).is(1, "does not match the digest");
}
