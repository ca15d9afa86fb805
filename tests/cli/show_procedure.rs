//! The procedure that `refloat show` prints of a long runbook.

use serde_json::Value;

use crate::support::TestEnv;

const LATE: &str = "\nWhen an unreachable host returns\n";

fn built_in(name: &str) -> String {
    TestEnv::with_runbook("").ends(0, &format!("show {name}")).out
}

/// A runbook with these keys and steps, which is too long to be shown whole.
fn long(keys: &str, steps: &str) -> TestEnv {
    let notes: Vec<String> = (1..=40).map(|n| format!("  - {{ id: n{n}, note: hello }}\n")).collect();
    TestEnv::with_runbook(&format!("runbook: test/long\nrisk: reversible\n{keys}\nsteps:\n{}{steps}", notes.concat()))
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn has_in_order(shown: &str, all: &[&str]) {
    let whole = one_line(shown);
    let mut rest = whole.as_str();
    for words in all {
        let Some((_, after)) = rest.split_once(&one_line(words)) else { panic!("no `{words}` in its place:\n{shown}") };
        rest = after;
    }
}

#[test]
fn forced_quorum_names_its_kills_and_its_download() {
    let shown = built_in("consul/quorum-loss");
    has_in_order(
        &shown,
        &[
            "Writes that reached only the lost servers are lost",
            "On fenceable:",
            "stop and disable the service SERVICE, and kill it if it still runs after 2s",
            "On survivors: - Stop Consul: stop the service SERVICE, and kill it if it still runs after 200ms",
            "On to_back_up:",
            "paused",
            "keep.sh DATA_DIR FOLDER",
            "move RAFT_DIR/peers.draft to RAFT_DIR/peers.json",
            "On failure: refloat undoes what it can of this, without asking.",
            "Point of no return: Consul has read peers.json",
            "What leaves the hosts - On request, download the backup, with all of Consul's tokens and secrets",
            "into the journal, as before.tar.gz [on newest]",
            "Before any change, it refuses in these cases Data could be lost:",
            "Two sides could take writes:",
            "It would fail:",
        ],
    );
    let (run, late) = shown.split_once(LATE).expect("the late fence");
    assert!(!run.contains("remove-peer") && !late.contains("\n\n"), "it comes last:\n{shown}");
    has_in_order(late, &["On lost without fenceable:", "runs on newest", "timeout 5 consul force-leave", "It refuses"]);
}

#[test]
fn restore_has_two_ways() {
    has_in_order(
        &built_in("consul/snapshot-restore"),
        &[
            "whatever was written later is lost",
            "Is the backup whole? It may stop with",
            "\"SNAPSHOT is corrupt",
            "- May ask you: ",
            "- Copy the snapshot from the controller:",
            "- Or else: Copy the snapshot from its host, through this machine:",
            "way 1 of 2: With a leader, give it the snapshot Only one way runs: this one, or \"Without a leader",
            "On leading:",
            "consul snapshot restore DATA_DIR/restore-RUN_ID.snap",
            "way 2 of 2: Without a leader",
            "On emptied: - Stop Consul",
            "[for each ITEM of raft, node-id, server_metadata.json]",
            "both ways On restored:",
            "way 2 of 2, continued On scout:",
            "What leaves the hosts - Copy the snapshot from its host, through this machine:",
            "Data could be lost:",
        ],
    );
}

#[test]
fn guard_that_a_param_turns_off_is_left_out() {
    let shown = built_in("consul/snapshot-restore");
    assert!(shown.contains("Is each server a voter?") && !shown.contains("Are there no other servers?"), "{shown}");
}

#[test]
fn failover_says_what_its_scripts_and_its_operator_do() {
    let shown = built_in("postgres/failover");
    has_in_order(
        &shown,
        &[
            "Commits that no reachable standby has received are lost",
            "On to_fence:",
            "writes # standby.signal",
            "fence.sh fence By hand: - Cut off",
            "Cut the power or the network",
            "On candidate:",
            "control.sh promote SLOTS",
            "Point of no return: the standby is the primary",
            "# Appends a primary_conninfo",
            "login.sh follow",
            "What leaves the hosts - refloat fetches no file from a host.",
            "Before any change, it refuses",
            "In the stage \"Promote the newest standby\", it refuses",
            "When an unreachable host returns The run",
            "On silent:",
        ],
    );
    assert_eq!(shown.matches("Cut off").count(), 1, "it is no guard:\n{shown}");
}

/// Whether the whole description of a step speaks of its undo, as that of each change does, or of a download.
fn is_work(step: &Value) -> bool {
    let lines = step["lines"].to_string();
    let marks = ["\"Has no undo.", "\"Can be undone:", "\"Undo:", "\"An undo runs it again", "\"Downloads "];
    marks.iter().any(|mark| lines.contains(mark))
}

/// The points below each heading `On HOSTS:`, without the mention of the late steps.
fn listed_work(shown: &str) -> Vec<String> {
    let mut points = Vec::<String>::new();
    let mut is_on_hosts = false;
    for line in shown.lines() {
        match (line.strip_prefix("  - "), points.last_mut()) {
            (Some(point), _) if is_on_hosts => points.push(point.to_owned()),
            (None, Some(last)) if is_on_hosts && line.starts_with("    ") => last.push_str(line),
            (None, _) if !line.starts_with("    ") => is_on_hosts = line.starts_with("  On "),
            _ => {}
        }
    }
    points.iter().map(|point| one_line(point)).filter(|point| !point.contains(LATE.trim())).collect()
}

#[test]
fn no_built_in_runbook_hides_a_change() {
    let env = TestEnv::with_runbook("");
    let json = |line: &str| serde_json::from_str::<Value>(&env.ends(0, line).out).expect("JSON");
    let mut changes = 0;
    for runbook in json("runbooks --all --output json")["runbooks"].as_array().expect("runbooks") {
        let name = runbook["runbook"].as_str().expect("a name");
        let shown = env.ends(0, &format!("show {name}")).out;
        // a short one is shown whole
        if shown.contains("\nSteps\n") {
            continue;
        }
        let view = json(&format!("show {name} --output json"));
        let work: Vec<_> = view["steps"].as_array().expect("steps").iter().filter(|step| is_work(step)).collect();
        let listed = listed_work(&shown);
        assert_eq!(listed.len(), work.len(), "{shown}");
        for step in &work {
            let path = step["step"].as_str().expect("a path");
            let title = step["title"].as_str().expect("a title");
            assert!(path.ends_with(title) || listed.iter().any(|point| point.contains(title)), "{title}:\n{shown}");
        }
        assert!(shown.lines().all(|line| line.chars().count() <= 80), "{shown}");
        changes += work.len();
    }
    assert!(changes > 300, "{changes}");
}

#[test]
fn refusal_is_listed_once() {
    // it inspects twice before its first change
    let shown = built_in("consul/quorum-loss");
    assert_eq!(shown.matches("Two survivors have the same ID.").count(), 1, "{shown}");
}

#[test]
fn refusal_needs_its_param() {
    let declared = "params: { datacenter: { type: string, optional: true } }";
    for (keys, own, is_listed) in [
        ("", "{}", false),
        (declared, "{}", true),
        ("", "{ datacenter: dc1 }", true),
        (declared, "{ datacenter: null }", false),
    ] {
        let step =
            format!("  - {{ id: see, inspect: {{ system: consul, servers: all, require: force, params: {own} }} }}\n");
        let env = long(keys, &step);
        for line in ["show r.yaml", "show r.yaml --output json"] {
            let shown = env.ends(0, line).out;
            assert_eq!(shown.contains("The servers are not in `datacenter`"), is_listed, "{keys} {own}:\n{shown}");
        }
    }
}

#[test]
fn script_file_speaks_by_its_comments() {
    let step =
        |verb| format!("  - {{ id: {verb}, hosts: all, run: {{ script: db.sh, args: [ {verb} ] }}, undo: again }}\n");
    let env = long("", &["stop", "start", "other"].map(step).concat());
    let script = "#!/bin/sh\n# Tends the database. Two. Three. Four. Five.\n\n# Stops it\n# hard.\ndo_stop() { :; }\n\
        case $1 in\n  stop) do_stop ;;\n  # Starts it.\n  start) : ;;\nesac\n";
    env.write("db.sh", script);
    has_in_order(
        &env.ends(0, "show r.yaml").out,
        &[
            "# Stops it hard. db.sh stop",
            "# Starts it. db.sh start",
            "# Tends the database. Two. Three. Four. db.sh other",
        ],
    );
}

#[test]
fn command_is_shown_as_it_runs() {
    let line = format!("echo 'a    b' # {}", "long ".repeat(20).trim_end());
    let steps = format!(
        r#"  - {{ id: words, hosts: all, run: {{ argv: [ rm, "/srv/a b", "" ] }}, undo: again }}
  - {{ id: blanks, hosts: all, run: "{line}", undo: again }}
  - id: each
    hosts: all
    for_each: [ one, two ]
    steps: [ {{ id: drop, env: {{ T: /srv/old }}, run: 'rm -f "$T"', undo: again }} ]
    always: [ {{ id: clean, run: rm -f /srv/lock, undo: again }} ]
"#
    );
    let shown = long("", &steps).ends(0, "show r.yaml").out;
    assert!(shown.contains(&line), "{shown}");
    let rest =
        ["rm '/srv/a b' ''", "for each ITEM of one, two", "(with T=/srv/old)", "also after a failure", "/srv/lock"];
    has_in_order(&shown, &rest);
}

#[test]
fn long_script_is_cut() {
    let script: Vec<String> = (1..=17).map(|n| format!("echo line-{n}")).collect();
    let env = long("", &format!("  - {{ id: do, hosts: all, run: \"{}\", undo: again }}\n", script.join("\\n")));
    has_in_order(&env.ends(0, "show r.yaml").out, &["echo line-15 … and 2 more lines"]);
    has_in_order(&env.ends(0, "show r.yaml --full").out, &["echo line-17"]);
}
