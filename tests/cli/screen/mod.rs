//! The terminal display of real runs, in tmux. Snapshots include the scrollback, so leftover lines show up.

mod tmux;

use std::fs;
use std::io::Write as _;

use insta::assert_snapshot;
use rustix::process::{Pid, Signal, kill_process};

use tmux::Tmux;

const NARROW: (u16, u16) = (60, 24);
const USUAL: (u16, u16) = (80, 24);
const WIDE: (u16, u16) = (200, 50);

const RUN: &str = "refloat run r.yaml -i i.yaml";
const NEXT: &str = "next      Take traffic again";
const OUTPUT: &str = "web-2: loading the cache";

/// Three steps; the second one has `more` keys.
fn steps(more: &str) -> String {
    format!(
        "  - {{ id: drain, title: Drain the hosts, hosts: all, run: echo drained, undo: [ {{ run: echo back }} ] }}
  - {{ id: restart, title: Restart the service, hosts: all, run: restart-web, undo: [ {{ run: echo back }} ], {more} }}
  - {{ id: enable, title: Take traffic again, hosts: all, run: echo back, undo: [ {{ run: echo drained }} ] }}
"
    )
}

fn from<'a>(start: &str, text: &'a str) -> &'a str {
    &text[text.find(start).expect(start)..]
}

#[test]
fn display_steps_aside_for_a_terminal() {
    let steps = "  - { id: first, title: Come first, hosts: all, run: 'true', undo: [ { run: 'true' } ] }
  - { id: talk, hosts: controller, terminal: true, run: 'printf \"%s? \" Sure; read x; printf \"got $x\"', undo: [ { run: 'true' } ] }
  - { id: last, title: Come last, hosts: all, run: 'true', undo: [ { run: 'true' } ] }
";
    let Some(tmux) = Tmux::start(USUAL, 1, steps) else { return };
    tmux.types(RUN);
    let asking = tmux.shows(&["Sure?"]);
    assert!(asking.contains("Come first") && asking.ends_with("Sure?") && !asking.contains("Come last"), "{asking}");
    tmux.types("yes");
    assert!(tmux.ends(0, "✓ done in").contains("Sure? yes\ngot yes\n"));
}

#[test]
fn question_in_parts_folds_its_details() {
    let steps = r#"  - { id: see, set: { why: "full\nTo do: nothing" } }
  - id: agree
    confirm:
      loses: "['web-1']"
      message: "Empty the cache\nLoss: It is {{outputs.see.why}}\nTo do: Tell the shop.\nDetails: It fills again."
  - { id: empty, hosts: all, run: 'true', undo: [ { run: 'true' } ] }
"#;
    let Some(tmux) = Tmux::start(USUAL, 1, steps) else { return };
    tmux.types(RUN);
    let expected = "? Empty the cache
    Loss: It is full
      To do: nothing
      May lose: writes that only web-1 may have.
    To do: Tell the shop.
Type yes to continue, ? for details, or no to stop:";
    assert_eq!(from("? Empty", &tmux.shows(&["or no to stop:"])), expected);
    tmux.types("?");
    tmux.shows(&["    Details: It fills again.\n      May change 1 host: web-1.\nType yes"]);
    tmux.types("yes");
    tmux.ends(0, "✓ done in");
}

#[test]
fn a_good_run_shows_its_progress_and_the_usual_time() {
    let Some(tmux) = Tmux::start(USUAL, 3, &steps("")) else { return };
    let slow = tmux.hold("web-3/slow");
    tmux.types(RUN);
    let connecting = tmux.shows(&["1 connecting", "2 connected"]);
    drop(slow);
    assert_snapshot!("connecting_80x24_3", connecting);
    assert_snapshot!("good_80x24_3", tmux.ends(0, "✓ done in"));
    assert!(tmux.command(&["capture-pane", "-p", "-e"]).contains("\x1b[32m"), "green");

    let busy = tmux.hold("web-2/busy");
    tmux.types(RUN);
    assert_snapshot!("running_80x24_3", tmux.shows(&["usually", OUTPUT, "2 changed", NEXT]));
    drop(busy);
    tmux.ends(0, "✓ done in");
}

#[test]
#[ignore = "needs an idle machine"]
fn two_hundred_hosts_are_folded() {
    let Some(tmux) = Tmux::start(WIDE, 200, &steps("")) else { return };
    let busy = tmux.hold("web-2/busy");
    (101..=150).for_each(|n| tmux.write(&format!("web-{n}/broken"), ""));
    tmux.types(RUN);
    tmux.shows(&["▸ Restart the service"]);
    assert_snapshot!("running_200x50_200", tmux.shows(&[OUTPUT, "50 failed", "149 changed", NEXT]));
    drop(busy);
    assert_snapshot!("failed_200x50_200", tmux.ends(1, "✗ failed after"));
}

#[test]
fn a_failure_of_twenty_hosts_fits_on_the_screen_and_is_resumed() {
    let Some(tmux) = Tmux::start(NARROW, 20, &steps("")) else { return };
    (2..=19).for_each(|n| tmux.write(&format!("web-{n}/broken"), ""));
    tmux.types(RUN);
    assert_snapshot!("failed_60x24_20", tmux.ends(1, "✗ failed after"));

    (2..=19).for_each(|n| fs::remove_file(tmux.path(&format!("web-{n}/broken"))).expect("removed"));
    let busy = tmux.hold("web-2/busy");
    tmux.types("refloat resume --retry-failed");
    assert_snapshot!("resuming_60x24_20", tmux.shows(&[OUTPUT, "19 changed", NEXT]));
    drop(busy);
    assert_snapshot!("resumed_60x24_20", tmux.ends(0, "✓ done in"));
}

#[test]
fn a_failed_watch_ends_with_the_log() {
    let watch = "watch: { hosts: web-7, log: DIR/web-7/log, within: 5m, expect: [ { line: ready } ], never: [ { line: FATAL } ] }";
    let Some(tmux) = Tmux::start(USUAL, 20, &steps(watch)) else { return };
    tmux.write("web-7/stuck", "");
    tmux.types(RUN);
    tmux.shows(&["waiting up to"]);
    let mut log = fs::OpenOptions::new().append(true).open(tmux.path("web-7/log")).expect("a log");
    log.write_all(b"FATAL: the disk is full\n").expect("written");
    assert_snapshot!("watch_80x24_20", from("✗ failed after", &tmux.ends(1, "✗ failed after")));
}

#[test]
fn a_prompt_stands_still_and_asks_again() {
    let gates = "  - { id: cache, ask: { message: What about the cache?, values: [ keep, delete ] } }
  - { id: agree, confirm: { message: All sessions are lost., type: web } }
";
    let Some(tmux) = Tmux::start(NARROW, 20, &format!("{gates}{}", steps(""))) else { return };
    tmux.types(RUN);
    tmux.shows(&["keep, delete:"]);
    tmux.types("kepe");
    tmux.when("a second prompt", |text| text.matches("Type one of").count() == 2);
    tmux.types("keep");
    tmux.shows(&["or no to stop:"]);
    tmux.types("wbe");
    tmux.shows(&["`wbe`\nType web"]);
    tmux.command(&["new-window", "-d", "refloat", "note", "@1", "wait for Bob"]);
    assert_snapshot!("prompt_60x24_20", tmux.shows(&["wait for Bob\nType web"]));
    tmux.types("no");
    assert_snapshot!("refused_60x24_20", from("wait for Bob", &tmux.ends(4, "✗ refused")));
}

#[test]
fn a_lost_link_is_shown_until_it_is_back() {
    let Some(tmux) = Tmux::start(USUAL, 20, &steps("")) else { return };
    tmux.write("web-2/cables", "");
    let busy = tmux.hold("web-2/busy");
    tmux.types(RUN);
    tmux.shows(&[OUTPUT, "19 changed"]);
    let slow = tmux.hold("web-2/slow");
    for cable in fs::read_to_string(tmux.path("web-2/cables")).expect("cables").lines() {
        kill_process(cable.parse().ok().and_then(Pid::from_raw).expect("an ID"), Signal::KILL).expect("cut");
    }
    assert_snapshot!("lost_80x24_20", from("Step 2", &tmux.shows(&["web-2  connection lost", "1 reconnecting", NEXT])));
    drop(slow);
    tmux.shows(&["web-2  connection restored", "1 running"]);
    drop(busy);
    tmux.ends(0, "✓ done in");
}

#[test]
fn ctrl_c_is_answered_at_once() {
    let Some(tmux) = Tmux::start(NARROW, 3, &steps("")) else { return };
    let _busy = tmux.hold("web-2/busy");
    tmux.types(RUN);
    tmux.shows(&[OUTPUT, "2 changed"]);
    tmux.keys("C-c");
    assert_snapshot!("ctrl_c_60x24_3", tmux.shows(&["Ctrl-C again", "· cancelling", "2 changed"]));
    tmux.keys("C-c");
    let end = tmux.ends(130, "! cancelled");
    assert!(end.contains("Press Ctrl-C again to detach.") && !end.contains("Step 2"), "{end}");
    assert_snapshot!("cancelled_60x24_3", from("! cancelled after", &end));
}

#[test]
fn resizing_leaves_nothing_behind() {
    let title = "Restart the service on every host of the web tier and wait until its cache is warm";
    let Some(tmux) = Tmux::start((120, 16), 3, &steps("").replace("Restart the service", title)) else { return };
    let busy = tmux.hold("web-2/busy");
    tmux.types(RUN);
    tmux.shows(&[OUTPUT, "2 changed", "is warm · "]);
    tmux.command(&["resize-window", "-x", "60", "-y", "24"]);
    tmux.shows(&["… · ", NEXT]);
    tmux.command(&["resize-window", "-x", "200", "-y", "50"]);
    assert_snapshot!("resized_200x50_3", tmux.shows(&["is warm · ", NEXT]));
    drop(busy);
    assert!(!tmux.ends(0, "✓ done in").contains("Step "));
}

#[test]
fn no_color_keeps_the_progress_and_secrets_stay_hidden() {
    let steps = steps("env: { TOKEN: '{{params.token}}' }") + "params: { token: { type: secret, env: SECRET } }\n";
    let Some(tmux) = Tmux::start(USUAL, 3, &steps) else { return };
    tmux.write("token", "hunter-22");
    let busy = tmux.hold("web-2/busy");
    tmux.types(&format!("SECRET=$(cat token) NO_COLOR=1 {RUN}"));
    assert!(!tmux.shows(&["web-2: loading the cache with", NEXT]).contains("hunter"));
    assert!(!tmux.command(&["capture-pane", "-p", "-e"]).contains('\x1b'));
    drop(busy);
    tmux.ends(0, "✓ done in");
}

#[test]
fn the_end_of_a_long_wrapped_secret_stays_hidden() {
    let steps = "  - id: print
    hosts: all
    env: { TOKEN: '{{params.token}}' }
    run: printenv TOKEN | base64; flock -s DIR/busy true
    undo: [ { run: echo back } ]
params: { token: { type: secret, env: SECRET } }
";
    let Some(tmux) = Tmux::start(WIDE, 1, steps) else { return };
    let busy = tmux.hold("busy");
    tmux.types(&format!("SECRET=$(seq -s- 1000 1700) {RUN}"));
    tmux.shows(&["web-1: [secret]"]);
    drop(busy);
    tmux.ends(0, "✓ done in");
}

#[test]
fn a_sensitive_step_shows_no_output() {
    let both = "  - id: both
    parallel_steps: true
    steps:
      - { id: hidden, hosts: web-1, sensitive: true, run: restart-web, undo: [ { run: echo back } ] }
      - { id: open, hosts: web-2, run: restart-web, undo: [ { run: echo back } ] }
";
    let Some(tmux) = Tmux::start(USUAL, 3, both) else { return };
    let busy = [tmux.hold("web-1/busy"), tmux.hold("web-2/busy")];
    tmux.types(RUN);
    let clock = regex::Regex::new(r"hidden · ([3-9]|\d\d)").expect("a pattern");
    assert_snapshot!(
        "parallel_80x24_3",
        from("Step", &tmux.when("3 s", |text| text.contains(OUTPUT) && clock.is_match(text)))
    );
    drop(busy);
    tmux.ends(0, "✓ done in");
}

#[test]
fn open_duties_get_no_tick() {
    let step = "  - { id: fence, hosts: all, reach: later, run: echo off, undo: [ { run: echo on } ] }\n";
    let Some(tmux) = Tmux::start(USUAL, 20, step) else { return };
    (19..=20).for_each(|n| tmux.write(&format!("web-{n}/down"), ""));
    tmux.types(RUN);
    assert_snapshot!("duties_80x24_20", from("! done in", &tmux.ends(0, "! done in")));
}

#[test]
fn a_dumb_terminal_and_a_pipe_get_plain_lines() {
    let roll = "  - id: roll
    hosts: all
    rolling: { batches: [ 1 ] }
    steps: [ { id: restart, run: restart-web, undo: [ { run: echo back } ] } ]
";
    for (name, command) in [
        ("dumb_80x24_3", format!("REFLOAT_EVENTS=all TERM=dumb {RUN}")),
        ("pipe_3", format!("{RUN} >out || ! cat out")),
    ] {
        let Some(tmux) = Tmux::start(if name == "pipe_3" { WIDE } else { USUAL }, 3, roll) else { return };
        tmux.write("web-2/broken", "");
        tmux.types(&command);
        let first = if name == "pipe_3" { "TIME ✓ roll" } else { "TIME ▸ roll" };
        let text = tmux.ends(1, "✗ failed after");
        // a slow machine adds these
        let lines: Vec<&str> = from(first, &text).lines().filter(|line| !line.contains("still running")).collect();
        assert_snapshot!(name, lines.join("\n"));
        assert!(!tmux.command(&["capture-pane", "-p", "-e"]).contains('\x1b'));
    }
}

#[test]
fn guards_and_parts_are_folded() {
    let steps = "  - { id: read, title: Read the hosts, hosts: all, use: { runbook: web/part } }
  - { id: safe, title: Is it safe?, hosts: all, require: [ { command: echo one }, { command: echo two } ] }
";
    let Some(tmux) = Tmux::start(USUAL, 3, steps) else { return };
    fs::create_dir_all(tmux.path("runbooks/web")).expect("a folder");
    let part = "runbook: web/part
risk: read-only
params: { hosts: { type: hosts } }
steps: [ { id: up, hosts: hosts, require: { path: / } } ]
";
    tmux.write("runbooks/web/part.yaml", part);
    tmux.types(RUN);
    let text = tmux.ends(0, "✓ done in");
    let folded = "▸ Read the hosts\n  ✓ guards hold\n▸ Is it safe?\n  ✓ guards hold\n\n";
    assert!(text.contains(folded), "{text}");
}

#[test]
fn runbooks_keeps_words_whole() {
    let Some(tmux) = Tmux::start(USUAL, 1, &steps("")) else { return };
    tmux.types("refloat runbooks");
    let text = tmux.shows(&["refloat runbooks copy NAME"]);
    assert!(text.contains("\n    Recover a Consul datacenter that lost quorum\n"), "{text}");
    assert!(!text.lines().any(|line| line.chars().count() > 80), "{text}");
}

#[test]
fn log_lines_scroll_above_the_panel() {
    let Some(tmux) = Tmux::start(WIDE, 3, &steps("")) else { return };
    let slow = tmux.hold("web-3/slow");
    tmux.types(&format!("{RUN} -v"));
    tmux.shows(&["still connecting"]);
    drop(slow);
    let text = tmux.ends(0, "✓ done in");
    assert!(!text.contains("1 connecting"), "a part of the panel is left: {text}");
    let whole = regex::Regex::new(r"^DEBUG .* millis=\d+$").expect("a pattern");
    assert!(text.lines().filter(|line| line.contains("millis=")).all(|line| whole.is_match(line.trim_end())), "{text}");
}
