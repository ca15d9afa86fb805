//! The record that an unfinished run leaves on its hosts, as a colleague with another journal meets it.

use rustix::process::Signal;
use serde_json::{Value, json};

use super::{CHANGE, LATE, MAY_FAIL, NONE, START, STOP, Site, WAITS};
use crate::support::diagnosis::write_runbooks;
use crate::support::{Capture as _, CommandOutput, until};

/// A site whose runbooks lock against all logins, and whose pause keeps that of a colleague. Only root has such a lock.
fn site(steps: &[&str]) -> Option<Site> {
    if !rustix::process::geteuid().is_root() {
        eprintln!("skipped: only root keeps records");
        return None;
    }
    let site = Site::new(steps);
    write_runbooks(&site);
    site.hook(
        "agent/disable",
        "run: touch ~/paused, done_when: { command: test -e ~/paused }, undo: none, why: a test",
    );
    site.hook("agent/enable", "run: rm -f ~/paused, undo: none, why: a test");
    site.edit("refloat.yaml", "web/recover", "[ web/recover, web/other ]");
    for (name, steps) in [("recover", steps), ("other", &[CHANGE]), ("unhooked", &[CHANGE])] {
        site.locking(name, steps);
    }
    Some(site)
}

impl Site {
    fn locking(&self, name: &str, steps: &[&str]) {
        let everywhere = "{ id: look, hosts: web, reach: best-effort, gather: { it: { command: 'true' } } }";
        self.recovery(name, &[&[everywhere], steps].concat());
        self.edit(&format!("runbooks/web/{name}.yaml"), "steps:", "lock: web\ndefaults: { sudo: true }\nsteps:");
    }

    fn colleague(&self, line: &str) -> CommandOutput {
        let state = self.path("colleague").display().to_string();
        self.refloat(&[&["--state", &state], &line.split(' ').collect::<Vec<_>>()[..]].concat())
    }

    fn open_runs(&self) -> Value {
        let said = self.colleague("diagnose --output json");
        serde_json::from_str::<Value>(&said.out).unwrap_or_else(|_| panic!("{said:?}"))["open_runs"].take()
    }

    fn paused(&self) -> Vec<&str> {
        ["a", "b"].into_iter().filter(|host| self.path(host).join("paused").exists()).collect()
    }

    /// Starts `web/recover`, and ends it at `waits` with a signal, or else with a failure at `works`. Returns its ID.
    fn stop_halfway(&self, signal: Option<Signal>) -> String {
        self.write("a/broken", "");
        let going = self.spawn("run", &mut self.agreed("web/recover"));
        until("it waits", || self.out("started"));
        if let Some(signal) = signal {
            going.signal(signal);
        }
        if signal == Some(Signal::INT) {
            going.says("err", "Ctrl-C");
        }
        self.touch("go");
        going.end();
        self.remove("a/broken");
        self.id()
    }
}

const ENDS: [Option<Signal>; 3] = [Some(Signal::KILL), Some(Signal::INT), None];
const ASIDE: &str = "{ id: aside, hosts: a, move: { from: OUT/data, to: 'OUT/data.before-{{run.id}}' } }";

#[test]
fn record_lasts_until_the_run_is_finished_or_undone() {
    for (end, way_on) in
        ENDS.into_iter().flat_map(|end| ["resume @1 --retry-failed", "undo @1 --yes"].map(|it| (end, it)))
    {
        let Some(site) = site(&[ASIDE, WAITS, MAY_FAIL]) else { return };
        site.touch("data");
        let run = site.stop_halfway(end);
        let open = &site.open_runs()[0];
        let aside = format!("a:{}.before-{run}", site.path("out/data").display());
        let seen = json!([open["run"], open["runbook"], open["stopped"], open["set_aside"], open["paused"][0]]);
        let pause = json!({ "hook": "agent", "host": "a", "lift": "agent/enable" });
        assert_eq!(seen, json!([run, "web/recover", end != Some(Signal::KILL), [aside], pause]), "{end:?}");
        site.colleague("diagnose").is(0, "--takeover");
        site.ends(0, way_on);
        assert_eq!((site.open_runs(), site.paused().len()), (Value::Null, 0), "{end:?} {way_on}");
    }
}

#[test]
fn hand_over_is_not_said_to_be_resumable() {
    let Some(site) = site(&[CHANGE, "{ end: { as: handed-over } }"]) else { return };
    site.recover().is(7, "");
    let said = site.colleague("diagnose").all().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(said.contains("was handed over") && said.contains("Its owner can undo it."), "{said}");
}

#[test]
fn record_comes_before_the_change() {
    let copy = "{ id: copy, hosts: b, run: 'cp ~/.refloat/{{run.id}}/record.json OUT/seen', undo: none, why: a test }";
    let Some(site) = site(&[&format!("{{ stage: Copy it, id: it, steps: [ {copy} ] }}")]) else { return };
    site.hook("agent/disable", "run: 'cp ~/.refloat/*/record.json ~/seen', undo: none, why: a test");
    site.recover().is(0, "");
    let seen = |file: &str| serde_json::from_str::<Value>(&site.read(file)).expect("a record");
    assert_eq!(json!([seen("a/seen")["paused"][0]["hook"], seen("out/seen")["stage"]]), json!(["agent", "Copy it"]));
    assert_eq!(site.open_runs(), Value::Null);
}

#[test]
fn takeover_lifts_the_pause() {
    for end in ENDS {
        let Some(site) = site(&[CHANGE, WAITS, MAY_FAIL, STOP]) else { return };
        let run = site.stop_halfway(end);
        site.colleague(&format!("run web/other --takeover {run}")).is(0, "inherited: a/agent.pause");
        assert_eq!((site.open_runs(), site.paused().len()), (Value::Null, 0), "{end:?}");
        site.refloat(&["resume", &run, "--retry-failed"]).is(1, "over from this run");
        assert_eq!(site.open_runs(), Value::Null, "{end:?}");
    }
}

#[test]
fn own_takeover_ends_the_duties_of_the_pause() {
    let Some(site) = site(&[CHANGE, WAITS, MAY_FAIL]) else { return };
    let run = site.stop_halfway(Some(Signal::KILL));
    site.ends(0, &format!("run web/other --takeover {run}"));
    assert_eq!((site.paused().len(), site.duties().len()), (0, 0));
}

#[test]
fn only_the_same_runbook_inherits_unasked() {
    let Some(site) = site(&[CHANGE, WAITS, MAY_FAIL]) else { return };
    let run = site.stop_halfway(None);
    site.colleague("run web/other").is(0, "");
    assert_eq!((&site.open_runs()[0]["run"], site.paused()), (&json!(run), vec!["a"]));
    site.colleague("run web/recover").is(0, "");
    assert_eq!((site.open_runs(), site.paused().len()), (Value::Null, 0));
}

#[test]
fn pause_without_its_hook_stays_in_the_record() {
    let Some(site) = site(&[CHANGE, WAITS, MAY_FAIL]) else { return };
    let run = site.stop_halfway(None);
    site.colleague(&format!("run web/unhooked --takeover {run}")).is(0, "until you run agent/enable");
    assert_eq!(site.open_runs()[0]["paused"][0]["host"], "a");
    site.ends(0, &format!("duty {run} a/agent.pause"));
    assert_eq!((site.open_runs(), site.paused().len()), (Value::Null, 0));
}

#[test]
fn inherited_pause_stays_on_a_stopped_host() {
    let Some(site) = site(&[STOP, CHANGE, WAITS, MAY_FAIL]) else { return };
    let run = site.stop_halfway(Some(Signal::INT));
    site.colleague(&format!("run web/other --takeover {run}")).is(0, "stays on b");
    assert_eq!((site.open_runs(), site.paused()), (Value::Null, vec!["b"]));
    site.locking("other", &[START]);
    site.colleague("run web/other").is(0, "b is back, and still paused");
}

#[test]
fn unfinished_takeover_carries_the_record() {
    let Some(site) = site(&[CHANGE, WAITS, MAY_FAIL]) else { return };
    let first = site.stop_halfway(Some(Signal::KILL));
    site.locking("other", &[CHANGE, "{ id: never, hosts: a, require: { command: 'false' } }"]);
    site.colleague(&format!("run web/other --takeover {first}")).is(1, "");
    let open = site.open_runs();
    assert_eq!(json!([open[0]["runbook"], open[0]["paused"][1]["host"], open[1]]), json!(["web/other", "b", null]));
    site.colleague("undo @1 --yes").is(0, "");
    assert_eq!((&site.open_runs()[0]["run"], site.paused()), (&json!(first), vec!["a", "b"]));
}

#[test]
fn person_closes_a_record() {
    for end in [Some(Signal::KILL), None] {
        let Some(site) = site(&[CHANGE, WAITS, MAY_FAIL]) else { return };
        let run = site.stop_halfway(end);
        site.colleague(&format!("duty {run} --close --reason mended")).is(2, "--inventory");
        let close = format!("duty {run} -i inventory.yaml --close --reason mended");
        site.colleague(&close).is(0, "on a, b");
        assert_eq!(site.open_runs(), Value::Null);
        assert!(site.read(&format!("a/.refloat/{run}/record.json")).contains("mended"));
        site.colleague("run web/unhooked").is(0, "");
        site.write("c/back", "");
        site.colleague(&close).is(4, "no open record");
    }
}

#[test]
fn record_of_an_earlier_version_counts() {
    const RUN: &str = "01mbd1ayd3a1sv1tmjs5xte9mx";
    let Some(site) = site(&[CHANGE]) else { return };
    let record = r#"{"runbook":"web/force","stage":"Stop","owed":["c"],"given_up":[],"backed_up":["a"]}"#;
    site.write(&format!("a/.refloat/{RUN}/record.json"), record);
    let open = &site.open_runs()[0];
    assert_eq!(json!([open["run"], open["stage"], open["given_up"]]), json!([RUN, "Stop", ["c"]]));
    site.colleague(&format!("run web/other --takeover {RUN}")).is(0, "");
    assert_eq!(site.open_runs(), Value::Null);
}

/// The duties that `duty` and `diagnose` list.
fn owed(site: &Site) -> Vec<String> {
    let found: Value = serde_json::from_str(&site.refloat(&["diagnose", "--output", "json"]).out).expect("JSON");
    assert_eq!(found["duties"].as_array().map(Vec::len), Some(site.duties().len()));
    site.duties()
}

#[test]
fn unchanged_run_owes_nothing_until_it_is_resumed() {
    for end in ENDS {
        let site = Site::new(&[LATE, WAITS, MAY_FAIL, CHANGE]);
        write_runbooks(&site);
        site.settings("");
        site.stop_halfway(end);
        assert_eq!(owed(&site), NONE, "{end:?}");
        site.write("c/back", "");
        site.ends(0, "duty @1").is(0, "owes no work until it is resumed");
        assert_eq!(site.logs()[2], "");
        site.remove("c/back");
        site.ends(0, "resume @1 --retry-failed");
        assert_eq!(owed(&site), ["c/fence"], "{end:?}");
    }
}

#[test]
fn unknown_outcome_owes_the_fence() {
    let waits = "{ id: slow, hosts: a, undo: none, why: a test, \
                 run: 'touch OUT/started; while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done' }";
    let site = Site::new(&[LATE, waits]);
    site.settings("");
    site.stop_halfway(Some(Signal::KILL));
    assert_eq!(site.duties(), ["c/fence"]);
}

#[test]
fn wholly_undone_run_owes_nothing() {
    let note = "{ id: note, hosts: a, file: { path: OUT/note, content: x }, undo: none, why: a test }";
    let lasts = "{ id: lasts, hosts: a, run: 'true', undo: none, why: a test }";
    for (before, duties) in [(note, 0), (lasts, 2)] {
        let group = format!("{{ id: both, on_failure: undo, steps: [ {CHANGE}, {WAITS}, {MAY_FAIL} ] }}");
        let Some(site) = site(&[LATE, before, &group]) else { return };
        site.stop_halfway(None);
        assert_eq!((owed(&site).len(), site.open_runs().is_null()), (duties, duties == 0), "{before}");
        site.ends(0, "resume @1 --retry-failed");
        assert_eq!(owed(&site), ["c/agent.pause", "c/fence"]);
    }
}

#[test]
fn unchanged_run_replaces_no_fence() {
    let site = Site::new(&[LATE, WAITS, MAY_FAIL, CHANGE]);
    site.settings("");
    site.recovery("other", &[LATE, CHANGE]);
    for name in ["recover", "other"] {
        site.edit(&format!("runbooks/web/{name}.yaml"), "risk: reversible", "risk: destructive\nlock: web");
    }
    site.agreed("web/other").capture().is(0, "");
    let first = site.id();
    site.stop_halfway(Some(Signal::INT));
    site.write("c/back", "");
    site.ends(0, &format!("duty {first}")).is(0, "c/fence: done");
}

#[test]
fn duty_takes_over_a_host_that_was_away() {
    let on_c = "{ id: mark, hosts: c, run: 'true', undo: none, why: a test }";
    let Some(site) = site(&[on_c, WAITS, MAY_FAIL]) else { return };
    site.locking("unhooked", &[CHANGE, LATE]);
    site.write("c/back", "");
    let first = site.stop_halfway(Some(Signal::KILL));
    site.remove("c/back");
    site.colleague(&format!("run web/unhooked --takeover {first}")).is(0, "");
    site.write("c/back", "");
    site.colleague("duty @1 --yes").is(0, "c/fence: done");
}
