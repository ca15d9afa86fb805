//! A run judges again what has allowed a change: after a resume, and after a question that stayed open.

use std::fs;

use rustix::process::Signal;

use crate::cli::undo::restarts;
use crate::support::terminal::Terminal;
use crate::support::{CommandOutput, TestEnv, until};

const RUN: &str = "run r.yaml -i i.yaml";
const HEALTHY: &str = "{ id: healthy, require: { path: HERE/healthy } }";
const SEE: &str = "{ id: see, gather: { role: { read: HERE/role } } }";
const STANDBY: &str = "{ id: standby, require: { that: outputs.see.role == 'standby' } }";
const AGREE: &str = "{ id: agree, confirm: { message: Wipe it? } }";
const WRITE: &str = "{ id: write, file: { path: HERE/cert, content: new } }";
const COMMAND: &str = "{ id: command, run: 'true', undo: none }";
const STOP: &str = "{ id: stop, service: { name: web, state: stopped, check_stopped: true, check_start: false } }";
const SAVE: &str =
    "{ id: save, run: 'cp HERE/data HERE/copy-{{run.id}}', backed_up: { path: 'HERE/copy-{{run.id}}' }, undo: none }";
const HALTS: &str = "{ id: halts, require: { path: HERE/go } }";
const WIPE: &str = "{ id: wipe, run: rm HERE/data, undo: none }";

/// A destructive runbook with these steps, for a healthy standby that has data.
fn env(steps: &[&str]) -> TestEnv {
    let env = restarts::env(&steps.join(", "));
    env.write("r.yaml", &env.read("r.yaml").replace("reversible", "destructive"));
    for (name, text) in [("healthy", ""), ("role", "standby"), ("data", "old")] {
        env.write(name, text);
    }
    env
}

/// The option with which refloat says that its question can be answered.
pub fn answer(said: &CommandOutput) -> String {
    let all = said.all();
    let (_, rest) = all.split_once("--confirm '").unwrap_or_else(|| panic!("no question: {all}"));
    format!("--confirm {}", rest.split('\'').next().unwrap_or_default())
}

/// Starts a run that fails after a yes to its question. Returns the yes, and what the run has said.
fn fails(env: &TestEnv) -> (String, CommandOutput) {
    let yes = format!(" {}", answer(&env.ends(4, RUN)));
    let said = env.ends(1, &format!("{RUN}{yes}"));
    (yes, said)
}

/// Runs up to the step `halts`, and lets a resume pass that step. Returns the yes.
fn halt(env: &TestEnv) -> String {
    let (yes, said) = fails(env);
    said.is(1, "halts");
    env.write("go", "");
    yes
}

fn halted(steps: &[&str]) -> TestEnv {
    let env = env(steps);
    halt(&env);
    env
}

/// A halted run that has read the role, with more keys and another step. It can use the runbook `web/check`.
fn halted_with(keys: &str, step: &str) -> TestEnv {
    let env = env(&[SEE, step, WRITE, HALTS, WIPE]);
    env.write("r.yaml", &format!("{}{keys}\n", env.read("r.yaml")));
    let steps = "steps: [ { id: standby, require: { that: params.role == 'standby' } } ]";
    let check = format!("runbook: web/check\nrisk: read-only\nparams: {{ role: {{ type: string }} }}\n{steps}\n");
    env.write("runbooks/web/check.yaml", &check);
    halt(&env);
    env
}

fn remove(env: &TestEnv, name: &str) {
    fs::remove_file(env.path(name)).expect("a file");
}

fn is_wiped(env: &TestEnv) -> bool {
    !env.path("data").exists()
}

/// The contents of the copies, oldest first.
fn copies(env: &TestEnv) -> Vec<String> {
    let names = fs::read_dir(env.root()).expect("a folder").flatten().map(|it| it.file_name().display().to_string());
    let mut names: Vec<String> = names.filter(|name| name.starts_with("copy")).collect();
    names.sort();
    names.iter().map(|name| env.read(name)).collect()
}

/// Starts a run at a terminal, and waits for its question.
fn asking(env: &TestEnv) -> Terminal {
    let mut run = Terminal::start(&mut env.line(RUN));
    run.shows("Type yes to continue");
    run
}

#[test]
fn resume_goes_on_while_all_holds() {
    let env = halted(&[HEALTHY, SEE, STANDBY, AGREE, WRITE, COMMAND, HALTS, WIPE]);
    env.ends(0, "resume");
    assert!(is_wiped(&env));
}

#[test]
fn broken_guard_refuses_with_ways_on() {
    let env = halted(&[HEALTHY, WRITE, HALTS, WIPE]);
    remove(&env, "healthy");
    let said = env.ends(1, "resume");
    for words in ["`healthy` no longer holds", "to take back \"write\" on a: refloat undo", "--skip healthy"] {
        said.is(1, words);
    }
    assert!(!is_wiped(&env));
    env.ends(0, "resume --skip healthy");
    assert!(is_wiped(&env));
}

#[test]
fn any_change_counts_if_none_is_marked() {
    let env = halted(&[HEALTHY, WRITE, HALTS, "{ id: start, service: { name: web, state: restarted } }"]);
    remove(&env, "healthy");
    env.ends(1, "resume").is(1, "--skip healthy");
}

#[test]
fn guard_gets_a_new_reading() {
    let set = "{ id: role, set: { is_standby: \"{{outputs.see.role == 'standby'}}\" } }";
    let derived = "{ id: standby, require: { that: outputs.role.is_standby } }";
    // the last guard runs in the resume itself, on the old reading
    for steps in [&[SEE, STANDBY, WRITE, HALTS][..], &[SEE, set, derived, WRITE, HALTS], &[SEE, WRITE, HALTS, STANDBY]]
    {
        let env = halted(&[steps, &[WIPE]].concat());
        env.write("role", "primary");
        env.ends(1, "resume").is(1, "`standby` no longer holds");
        assert!(!is_wiped(&env));
    }
}

#[test]
fn probe_is_compared_with_the_recorded_value() {
    let same = "{ id: same, require: { read: HERE/role, that: result.value == outputs.see.role } }";
    let env = halted(&[SEE, same, WRITE, HALTS, WIPE]);
    env.write("role", "primary");
    env.ends(1, "resume").is(1, "`same` no longer holds");
}

#[test]
fn unanswered_guard_refuses() {
    let env = halted(&[SEE, STANDBY, WRITE, HALTS, WIPE]);
    remove(&env, "role");
    env.ends(1, "resume").is(1, "`standby` no longer holds");
}

#[test]
fn own_change_is_no_reason_to_refuse() {
    let runs = "{ id: runs, require: { service: web } }";
    let aside = "{ id: aside, move: { from: HERE/healthy, to: HERE/aside } }";
    let promote = "{ id: promote, file: { path: HERE/role, content: primary } }";
    for steps in [&[runs, STOP][..], &[HEALTHY, aside], &[SEE, STANDBY, promote]] {
        let env = halted(&[steps, &[HALTS, WIPE]].concat());
        env.ends(0, "resume");
        assert!(is_wiped(&env));
    }
}

#[test]
fn unclear_cause_shows_both_readings_and_asks() {
    let live = "{ id: standby, require: { read: HERE/role, that: result.value == 'standby' } }";
    let env = env(&[live, AGREE, COMMAND, HALTS, WIPE]);
    let yes = halt(&env);
    env.write("role", "primary");
    let said = env.ends(1, &format!("resume --yes{yes}"));
    let line = |lead: &str| said.all().lines().find(|line| line.contains(lead)).map(str::to_owned).unwrap_or_default();
    assert!(line("Before:").contains("standby") && line("Now:").contains("primary"), "{said:?}");
    assert!(line("has done since").contains("\"command\" on a") && !is_wiped(&env), "{said:?}");
    env.ends(0, &format!("resume{yes} {}", answer(&said)));
    assert!(is_wiped(&env));
}

#[test]
fn group_that_broke_its_own_still_asks() {
    let breaks = "{ id: breaks, run: rm HERE/healthy, undo: none }";
    let env = halted(&[HEALTHY, &format!("{{ id: all, still: healthy, steps: [ {breaks}, {HALTS}, {WIPE} ] }}")]);
    let said = env.ends(1, "resume");
    env.ends(0, &format!("resume {}", answer(&said)));
}

#[test]
fn still_narrows_the_blame() {
    let checked = "{ id: write, still: healthy, file: { path: HERE/cert, content: new } }";
    let env = halted(&[HEALTHY, COMMAND, checked, HALTS, WIPE]);
    remove(&env, "healthy");
    env.ends(1, "resume").is(1, "--skip healthy");
}

#[test]
fn guards_end_at_a_point_of_no_return() {
    let start = "{ id: start, run: 'true', undo: none, no_return: { path: HERE/taken } }";
    for (is_past, code) in [(true, 0), (false, 1)] {
        let env = halted(&[HEALTHY, start, HALTS, WIPE]);
        env.write(if is_past { "taken" } else { "other" }, "");
        remove(&env, "healthy");
        env.ends(code, "resume");
        assert_eq!(is_wiped(&env), is_past);
    }
}

#[test]
fn rest_of_a_loop_is_guarded() {
    let delete = "{ id: delete, for_each: [ one, data ], run: 'rm HERE/{{item}}; [ -e HERE/go ]', undo: none }";
    let env = env(&[HEALTHY, delete]);
    env.write("one", "");
    fails(&env);
    env.write("go", "");
    env.write("one", "");
    remove(&env, "healthy");
    env.ends(1, "resume --retry-failed").is(1, "`healthy` no longer holds");
    assert!(!is_wiped(&env));
}

#[test]
fn cleanup_runs_after_a_refusal() {
    let unlock = "{ id: unlock, run: echo x >>HERE/unlocked, undo: none }";
    let env = halted(&[HEALTHY, WRITE, HALTS, &format!("{{ id: all, steps: [ {WIPE} ], always: [ {unlock} ] }}")]);
    remove(&env, "healthy");
    env.ends(1, "resume");
    assert_eq!((is_wiped(&env), env.read("unlocked")), (false, "x\n".to_owned()));
}

#[test]
fn outdated_choice_asks() {
    let pick = "{ id: pick, pick: { spare: { from: a, where: outputs.see.role == 'standby' } } }";
    let on_spare = "{ id: wipe, hosts: spare, run: rm HERE/data, undo: none }";
    let when = "{ id: wipe, when: outputs.see.role == 'standby', run: rm HERE/data, undo: none }";
    let items = "{ id: wipe, for_each: '[outputs.see.role]', run: 'rm HERE/data; : {{item}}', undo: none }";
    for steps in [&[pick, WRITE, HALTS, on_spare][..], &[WRITE, HALTS, when], &[WRITE, HALTS, items]] {
        let env = halted(&[&[SEE], steps].concat());
        env.write("role", "primary");
        let said = env.ends(1, "resume");
        assert!(!is_wiped(&env), "{said:?}");
        env.ends(0, &format!("resume {}", answer(&said)));
    }
}

#[test]
fn old_backup_is_made_again_beside_the_first() {
    let env = halted(&[HEALTHY, SAVE, HALTS, WIPE]);
    env.write("data", "new");
    env.ends(0, "resume");
    assert_eq!((copies(&env), is_wiped(&env)), (vec!["old".to_owned(), "new".to_owned()], true));
}

#[test]
fn backup_of_a_stored_restore_is_made_again() {
    let save = "{ id: save, run: 'cp HERE/data HERE/copy-{{run.id}}', undo: none }";
    let replace =
        "{ id: replace, run: 'rm HERE/go HERE/data', undo: none, no_return: { path: 'HERE/copy-{{run.id}}' } }";
    let env = env(&[HEALTHY, save, replace]);
    fails(&env);
    env.write("go", "");
    env.write("data", "new");
    env.ends(0, "resume --retry-failed");
    assert_eq!(copies(&env), ["old", "new"]);
}

#[test]
fn failed_second_backup_keeps_the_first() {
    let env = halted(&[HEALTHY, &format!("{{ id: all, steps: [ {SAVE} ] }}"), HALTS, WIPE]);
    remove(&env, "data");
    env.ends(1, "resume").is(1, "cannot save the data again");
    env.write("data", "new");
    env.ends(1, "resume");
    env.ends(0, "resume --retry-failed");
    assert_eq!(copies(&env), ["old", "new"]);
}

#[test]
fn backup_of_a_stopped_service_is_made_once() {
    let env = halted(&[HEALTHY, STOP, SAVE, HALTS, WIPE]);
    env.ends(0, "resume");
    assert_eq!(copies(&env), ["old"]);
}

#[test]
fn backup_is_made_again_after_an_undo_has_started_the_service() {
    let env =
        halted(&[HEALTHY, &format!("{{ id: all, on_failure: undo, steps: [ {STOP}, {SAVE}, {HALTS}, {WIPE} ] }}")]);
    env.write("data", "new");
    env.ends(0, "resume --retry-failed");
    assert_eq!(copies(&env), ["old", "new"]);
}

#[test]
fn backup_with_a_fixed_name_asks() {
    let env = halted(&[HEALTHY, &SAVE.replace("-{{run.id}}", ""), HALTS, WIPE]);
    env.write("data", "new");
    env.ends(1, "resume").is(1, "lacks all writes since");
    assert_eq!((copies(&env), is_wiped(&env)), (vec!["old".to_owned()], false));
}

#[test]
fn greater_loss_asks_again() {
    let by_hosts =
        "{ id: agree, confirm: { message: Wipe it?, loses: \"['a'] if outputs.see.role != 'standby' else []\" } }";
    let by_words = "{ id: agree, confirm: { message: 'Wipe the {{outputs.see.role}}?' } }";
    let second = format!("{AGREE}, {{ id: sure, when: outputs.see.role != 'standby', confirm: {{ message: Sure? }} }}");
    for (gates, words) in [(by_hosts, "only a may have"), (by_words, "Wipe the primary?"), (&second, "Sure?")] {
        let env = env(&[HEALTHY, SEE, gates, COMMAND, HALTS, WIPE]);
        let yes = halt(&env);
        env.write("role", "primary");
        let said = env.ends(1, &format!("resume{yes}"));
        assert!(said.all().contains(words) && !is_wiped(&env), "{said:?}");
        env.ends(0, &format!("resume {}", answer(&said)));
    }
}

#[test]
fn question_in_parts_is_asked_again_with_its_act_first() {
    let agree = r#"{ id: agree, confirm: { loses: "['a'] if outputs.see.role != 'standby' else []",
        message: "Wipe it\nLoss: Its data.\nTo do:\nDetails: It is the {{outputs.see.role}}." } }"#;
    let env = env(&[HEALTHY, SEE, &agree.replace("\n       ", ""), COMMAND, HALTS, WIPE]);
    let yes = halt(&env);
    env.write("role", "primary");
    let said = env.ends(1, &format!("resume{yes}"));
    let order = ["Wipe it", "The facts have changed", "Loss: Its data.", "only a may have", "It is the primary."];
    let places = order.map(|words| said.all().find(words));
    assert!(places[0].is_some() && places.is_sorted() && !is_wiped(&env), "{said:?}");
    env.ends(0, &format!("resume {}", answer(&said)));
}

#[test]
fn two_questions_are_answered_in_one_resume() {
    let agree = "{ id: agree, confirm: { message: 'Wipe the {{outputs.see.role}}?' } }";
    let env = halted(&[SEE, STANDBY, agree, COMMAND, HALTS, WIPE]);
    env.write("role", "primary");
    let first = answer(&env.ends(1, "resume"));
    let second = answer(&env.ends(1, &format!("resume {first}")));
    env.ends(0, &format!("resume {first} {second}"));
}

#[test]
fn figure_that_has_grown_asks_again() {
    let agree = "{ id: agree, confirm: { message: 'Rows: {{outputs.see.role}}.', loses: \"['a']\" } }";
    let env = env(&[HEALTHY, SEE, agree, COMMAND, HALTS, WIPE]);
    env.write("role", "7");
    halt(&env);
    env.write("role", "4711");
    env.ends(1, "resume").is(1, "Rows: 4711.");
    assert!(!is_wiped(&env));
}

const CLOCK: &str = "{ id: see, gather: { now: { command: 'date +%s%N' } } }";

#[test]
fn figure_that_keeps_moving_asks_once_more() {
    let agree = "{ id: agree, confirm: { message: 'Rows: {{outputs.see.now}}.' } }";
    let env = env(&[HEALTHY, CLOCK, agree, WIPE]);
    let mut run = asking(&env);
    run.types("yes");
    let word = new_word(&mut run);
    run.types(&word);
    let (code, screen) = run.end();
    assert!(code == Some(0) && is_wiped(&env), "{screen}");
}

#[test]
fn clock_in_a_command_asks_nothing() {
    let env =
        env(&[HEALTHY, CLOCK, AGREE, "{ id: wipe, run: 'mv HERE/data HERE/old-{{outputs.see.now}}', undo: none }"]);
    let mut run = asking(&env);
    run.types("yes");
    let (code, screen) = run.end();
    assert!(code == Some(0) && is_wiped(&env), "{screen}");
}

/// Waits for a question that is asked again, and returns its word.
fn new_word(run: &mut Terminal) -> String {
    run.shows("starts over");
    let prompt = run.prompt().expect("it asks again");
    prompt.split_whitespace().find(|word| word.starts_with("yes-")).expect("a word").to_owned()
}

#[test]
fn run_that_has_changed_nothing_starts_over() {
    let agree = "{ id: agree, confirm: { message: 'Delete {{outputs.see.role}}?' } }";
    let env = env(&[HEALTHY, SEE, agree, "{ id: wipe, run: 'rm HERE/{{outputs.see.role}}', undo: none }"]);
    for name in ["20270101", "20270102"] {
        env.write(name, "");
    }
    env.write("role", "20270101");
    let yes = answer(&env.ends(4, RUN));
    env.write("role", "20270102");
    let said = env.ends(4, &format!("resume @1 {yes}"));
    assert!(said.all().contains("Delete 20270102?") && env.path("20270102").exists(), "{said:?}");
    env.ends(0, &format!("resume @1 {}", answer(&said)));
    assert!(env.path("20270101").exists() && !env.path("20270102").exists());
    env.ends(0, "report @1 --verify");
}

#[test]
fn question_says_what_going_on_does() {
    let env = halted(&[SEE, WRITE, HALTS, "{ id: wipe, run: 'rm -f HERE/data {{outputs.see.role}}', undo: none }"]);
    env.write("role", "primary");
    let said = env.ends(1, "resume").all();
    let order = ["Going on does this", "standby", "A new run does this", "primary"].map(|words| said.find(words));
    assert!(order[0].is_some() && order.is_sorted() && !is_wiped(&env), "{said}");
}

#[test]
fn result_of_an_earlier_step_is_judged() {
    let send = "{ id: send, copy: { from: HERE/data, to: HERE/archive }, verify: { path: HERE/archive } }";
    let env = halted(&[HEALTHY, send, HALTS, WIPE]);
    remove(&env, "archive");
    env.ends(1, "resume").is(1, "the result of \"send\" is gone");
    assert!(!is_wiped(&env));
}

#[test]
fn deleted_items_are_no_news() {
    let list = "{ id: see, gather: { old: { command: 'ls HERE/old', parse: lines } } }";
    let agree = "{ id: agree, confirm: { message: 'Delete {{join(outputs.see.old)}}?' } }";
    let delete = "{ id: wipe, for_each: outputs.see.old, run: '[ {{item}} = one ] || [ -e HERE/go ]; rm HERE/old/{{item}}', undo: none }";
    let env = env(&[HEALTHY, list, agree, delete]);
    for name in ["old/one", "old/two"] {
        env.write(name, "");
    }
    fails(&env);
    env.write("go", "");
    env.ends(0, "resume --retry-failed");
    assert!(!env.path("old/two").exists());
}

#[test]
fn only_a_move_of_the_data_spares_the_second_backup() {
    let restart = "{ id: other, service: { name: web, state: restarted } }";
    let rotate = "{ id: other, move: { from: HERE/role, to: HERE/role.1 } }";
    let aside = "{ id: other, move: { from: HERE/data, to: HERE/aside } }";
    for (step, count) in [(restart, 2), (rotate, 2), (aside, 1)] {
        let env = halted(&[HEALTHY, SAVE, step, HALTS, "{ id: wipe, run: rm -f HERE/data, undo: none }"]);
        env.ends(0, "resume");
        assert_eq!(copies(&env).len(), count, "{step}");
    }
}

/// A reversible run that has failed at `halts`, which a resume passes.
fn reversible(steps: &[&str]) -> TestEnv {
    let env = restarts::env(&steps.join(", "));
    env.write("healthy", "");
    env.ends(1, RUN).is(1, "halts");
    env.write("go", "");
    env
}

#[test]
fn reversible_run_judges_its_guards_too() {
    let env = reversible(&[HEALTHY, WRITE, HALTS, COMMAND]);
    remove(&env, "healthy");
    env.ends(1, "resume").is(1, "`healthy` no longer holds");
}

#[test]
fn command_ends_the_stage_of_a_reversible_run() {
    let env = reversible(&[HEALTHY, "{ id: breaks, run: rm HERE/healthy, undo: none }", HALTS, COMMAND]);
    env.ends(0, "resume");
}

#[test]
fn overtaken_run_names_the_later_one() {
    let env = reversible(&[WRITE, HALTS, COMMAND]);
    env.write("other.yaml", &env.read("r.yaml").replace("content: new", "content: newer"));
    env.ends(0, "run other.yaml -i i.yaml");
    let said = env.ends(1, "resume @2");
    said.is(1, "has changed a since this run did");
    env.ends(0, &format!("resume @2 {}", answer(&said)));
}

#[test]
fn new_run_does_not_skip_the_restart_of_an_unfinished_one() {
    let restart = "{ id: restart, when: outputs.write.changed, run: touch HERE/restarted, undo: none }";
    let env = reversible(&[WRITE, HALTS, restart]);
    env.ends(4, RUN).is(4, "to finish that run: refloat resume");
    env.ends(0, "resume @2 --retry-failed");
    assert!(env.path("restarted").exists());
}

#[test]
fn guard_is_judged_after_an_open_question() {
    for steps in [&[SEE, STANDBY][..], &[SEE, STANDBY, COMMAND]] {
        let env = env(&[steps, &[AGREE, WIPE]].concat());
        let mut run = asking(&env);
        env.write("role", "primary");
        run.types("yes");
        let (_, screen) = run.end();
        assert!(screen.contains("`standby` no longer holds") && !is_wiped(&env), "{screen}");
    }
}

#[test]
fn guard_broken_before_the_question_asks_nothing() {
    let env = env(&[HEALTHY, "{ id: breaks, still: [ healthy ], run: rm HERE/healthy, undo: none }", AGREE, WIPE]);
    let mut run = asking(&env);
    run.types("yes");
    let (code, screen) = run.end();
    assert!(code == Some(0) && is_wiped(&env), "{screen}");
}

#[test]
fn backup_is_made_again_after_an_open_question() {
    let env = env(&[HEALTHY, SAVE, AGREE, WIPE]);
    let mut run = asking(&env);
    env.write("data", "new");
    run.types("yes");
    let (code, screen) = run.end();
    assert_eq!((code, copies(&env)), (Some(0), vec!["old".to_owned(), "new".to_owned()]), "{screen}");
}

#[test]
fn reading_is_followed_through_vars_and_params() {
    let by_var = halted_with(
        "vars: { role: { type: string, default: '{{outputs.see.role}}' } }",
        "{ id: standby, require: { that: vars.role == 'standby' } }",
    );
    let by_param =
        halted_with("", "{ id: check, use: { runbook: web/check, params: { role: '{{outputs.see.role}}' } } }");
    for env in [by_var, by_param] {
        env.write("role", "primary");
        env.ends(1, "resume").is(1, "`standby` no longer holds");
    }
}

#[test]
fn guard_that_has_come_to_apply_is_judged() {
    let env = halted_with("", "{ id: spare, when: outputs.see.role == 'primary', require: { path: HERE/spare } }");
    env.write("role", "primary");
    env.ends(1, "resume").is(1, "--skip spare");
}

#[test]
fn broken_wait_or_manual_step_asks() {
    let wait = "{ id: idle, wait: { until: { path: HERE/healthy }, within: 1m } }";
    for step in [wait, "{ id: fence, manual: Cut the power., done_when: { path: HERE/healthy } }"] {
        let env = halted(&[step, COMMAND, HALTS, WIPE]);
        remove(&env, "healthy");
        env.ends(1, "resume").is(1, "--confirm 'go-");
    }
}

#[test]
fn cancel_during_a_recheck_starts_nothing() {
    let slow = "{ id: slow, require: { command: '[ ! -e HERE/go ] || { touch HERE/asked; until [ -e HERE/answer ] || [ ! -d HERE ]; do sleep 0.05; done; }' } }";
    let env = halted(&[slow, WRITE, HALTS, WIPE]);
    let mut run = Terminal::start(&mut env.line("resume"));
    until("the guard is asked", || env.path("asked").exists());
    run.signal(Signal::INT);
    run.shows("Ctrl-C");
    env.write("answer", "");
    let (code, screen) = run.end();
    assert!(code == Some(130) && !is_wiped(&env), "{screen}");
}

#[test]
fn second_backup_brings_its_folder_its_fetch_and_its_check() {
    let path = "HERE/of-{{run.id}}/data";
    let folder = "{ id: folder, directory: { path: 'HERE/of-{{run.id}}' } }";
    let recent = "done_when: { command: 'ls HERE/of-*/data' }";
    let save =
        format!("{{ id: save, run: 'cp HERE/data {path}', {recent}, backed_up: {{ path: '{path}' }}, undo: none }}");
    let fetch = format!("{{ id: fetch, copy: {{ from: '{path}', to: 'HERE/copy-{{{{run.id}}}}' }} }}");
    let good = format!("{{ id: good, require: {{ command: 'cmp HERE/data {path}' }} }}");
    let env = halted(&[folder, &save, &fetch, &good, HALTS, WIPE]);
    env.write("data", "new");
    env.ends(0, "resume");
    assert_eq!(copies(&env), ["old", "new"]);
}

#[test]
fn backup_that_needs_another_command_asks() {
    let dump = "{ id: dump, run: cp HERE/data HERE/dump, undo: none }";
    let keep = "{ id: save, copy: { from: HERE/dump, to: 'HERE/copy-{{run.id}}' }, backed_up: { path: 'HERE/copy-{{run.id}}' } }";
    let ship = "{ id: ship, run: 'cp HERE/copy-{{run.id}} HERE/away', undo: none }";
    for steps in [[dump, keep], [SAVE, ship]] {
        let env = halted(&[HEALTHY, steps[0], steps[1], HALTS, WIPE]);
        env.ends(1, "resume").is(1, "is not run twice");
    }
}

#[test]
fn guards_come_after_the_second_backup() {
    let env = halted(&[HEALTHY, &SAVE.replace("run: '", "run: '[ ! -e HERE/go ] || rm HERE/healthy; "), HALTS, WIPE]);
    env.ends(1, "resume").is(1, "`healthy` no longer holds");
}

#[test]
fn changed_question_is_not_asked_while_a_step_has_the_old_values() {
    let agree = "{ id: agree, confirm: { message: 'Delete {{outputs.see.role}}?' } }";
    let plan = "{ id: plan, set: { file: 'HERE/{{outputs.see.role}}' } }";
    for delete in [
        "{ id: wipe, run: 'rm HERE/{{outputs.see.role}}', undo: none }".to_owned(),
        "{ id: wipe, env: { FILE: '{{outputs.see.role}}' }, run: 'rm \"HERE/$FILE\"', undo: none }".to_owned(),
        "{ id: wipe, when: outputs.see.role == 'standby', run: rm HERE/standby, undo: none }".to_owned(),
        "{ id: wipe, for_each: '[outputs.see.role]', run: 'rm HERE/{{item}}', undo: none }".to_owned(),
        format!("{plan}, {{ id: wipe, run: 'rm {{{{outputs.plan.file}}}}', undo: none }}"),
    ] {
        let env = halted(&[HEALTHY, SEE, agree, COMMAND, HALTS, &delete]);
        env.write("standby", "");
        env.write("role", "primary");
        let said = env.ends(1, "resume --retry-failed");
        said.is(1, "New readings would change \"wipe\"");
        assert!(!said.all().contains("Delete primary") && env.path("standby").exists(), "{delete}\n{said:?}");
    }
}

#[test]
fn nobody_is_sent_to_work_by_hand_on_a_broken_guard() {
    let env = reversible(&[HEALTHY, WRITE, HALTS, "{ id: plug, manual: Pull the plug }", COMMAND]);
    remove(&env, "healthy");
    let said = env.ends(1, "resume");
    assert!(said.all().contains("`healthy` no longer holds") && !said.all().contains("Pull the plug"), "{said:?}");
}
