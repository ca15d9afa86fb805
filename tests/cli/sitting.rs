//! At a terminal, `refloat diagnose` stays until the cluster is whole.

use rustix::process::Signal;
use serde_json::json;

use crate::support::TestEnv;
use crate::support::diagnosis::{found, lose, write_runbooks};
use crate::support::terminal::Terminal;

/// An outage in which `web-2` is unreachable until the file `back` exists.
fn outage() -> TestEnv {
    let env = TestEnv::with_runbook("");
    let away = format!("sh, -c, 'test -e {} && exec \"$@\"', sh", env.path("back").display());
    let hosts =
        format!("web-1: {{ connect: {{ via: local }} }}, web-2: {{ connect: {{ via: exec, command: [{away}] }} }}");
    env.write("i.yaml", &format!("inventory: shop\nhosts: {{ {hosts} }}\ngroups: {{ web: {{ hosts: 'web-*' }} }}\n"));
    write_runbooks(&env);
    lose(&env, &["web-2"]);
    env
}

fn edit(env: &TestEnv, runbook: &str, old: &str, new: &str) {
    let file = format!("runbooks/web/{runbook}.yaml");
    env.write(&file, &env.read(&file).replacen(old, new, 1));
}

fn sit(env: &TestEnv, more: &str) -> Terminal {
    Terminal::start(&mut env.line(&format!("diagnose -i i.yaml{more}")))
}

#[test]
fn goes_from_outage_to_full_strength() {
    let env = outage();
    let fence =
        format!("  - {{ id: fence, hosts: lost, reach: later, run: touch {} }}\n", env.path("fenced").display());
    edit(&env, "force", "  - { id: force,", &(fence + "  - { id: force,"));
    let mut terminal = sit(&env, "");
    terminal.answers("Start web/force? [y/N] ", "y");
    found(&env, &json!({ "state": "degraded" }));
    terminal.answers("Type force to continue", "force");
    terminal.answers("Wait for web-2? [Y/n] ", "");
    env.write("back", "");
    terminal.shows("Next: the pending fence of web/force on web-2.");
    terminal.shows("Type duty to continue");
    assert!(!env.path("fenced").exists());
    found(&env, &json!({ "state": "degraded", "stopped": ["web-2"] }));
    terminal.types("duty");
    terminal.shows("Start web/start? [y/N] ");
    assert!(env.path("fenced").exists() && !env.path("started").exists());
    found(&env, &json!({}));
    terminal.types("y");
    let (code, screen) = terminal.end();
    assert_eq!((code, env.path("started").exists()), (Some(0), true), "{screen}");
    assert!(
        screen.ends_with("All is well.\nThe whole incident: refloat report --incident --state state\n"),
        "{screen}"
    );
    env.ends(0, "report --incident").is(0, "finished the pending fence web-2/fence");
}

#[test]
fn leaving_prints_the_way_on() {
    let env = outage();
    for signal in [Signal::INT, Signal::TERM] {
        let mut terminal = sit(&env, " -p note=a -p token=hunter22");
        terminal.answers("[y/N] ", "");
        terminal.answers("[Y/n] ", "");
        terminal.shows("Ctrl-C leaves.\n");
        terminal.signal(signal);
        let (code, screen) = terminal.end();
        let way = "leaves.\nTo go on: refloat diagnose -i i.yaml -p note=a --state state\n  # add again: -p token\n";
        assert!(code == Some(130) && screen.ends_with(way) && !env.path("forced").exists(), "{screen}");
    }
}

#[test]
fn refusal_is_shown_at_the_next_offer() {
    let env = outage();
    let mut terminal = sit(&env, "");
    for (question, answer) in [("[y/N] ", "y"), ("Type force", "no"), ("Look again? [Y/n] ", "")] {
        terminal.answers(question, answer);
    }
    terminal.shows("This failed 1 min ago");
    terminal.answers("[y/N] ", "");
    terminal.answers("[Y/n] ", "n");
    assert_eq!(terminal.end().0, Some(4));
}

#[test]
fn asks_for_a_backup() {
    let env = outage();
    edit(&env, "force", "  note: {", "  backup: { type: path, description: The last backup }\n  note: {");
    edit(&env, "force", "Sure?", "'From {{params.backup}}?'");
    let mut terminal = sit(&env, "");
    terminal.answers("Start web/force? [y/N] ", "y");
    terminal.answers("It needs `backup`. The last backup.\nbackup (Enter skips): ", "no path");
    terminal.answers("backup (Enter skips): ", " /srv/last night ");
    terminal.shows("From /srv/last night?");
}

#[test]
fn asks_for_a_secret_without_echo() {
    let by_survey = ("survey", "outputs:\n", "outputs:\n  needs_token: params.token == null\n");
    for (runbook, old, new) in [by_survey, ("force", "secret, optional: true", "secret")] {
        let env = outage();
        edit(&env, runbook, old, new);
        edit(&env, "force", "run: 'echo {{join targets.lost}}", "env: { T: '{{params.token}}' }, run: 'echo $T");
        let mut terminal = sit(&env, "");
        terminal.answers("token (not shown; Enter skips): ", "hunter22");
        terminal.answers("[y/N] ", "y");
        found(&env, &json!({}));
        terminal.answers("Type force", "force");
        let screen = terminal.end().1;
        assert!(env.read("forced") == "hunter22\n" && !screen.contains("hunter22"), "{screen}");
    }
}

#[test]
fn a_service_waits_for_its_store() {
    let env = outage();
    for name in ["survey", "start"] {
        let text =
            env.read(&format!("runbooks/web/{name}.yaml")).replace("web/", "app/").replace("found.json", "app.json");
        env.write(
            &format!("runbooks/app/{name}.yaml"),
            &text.replace("outputs:\n", "outputs:\n  waits_for: '\"web/survey\"'\n"),
        );
    }
    env.write("app.json", &env.read("found.json").replace(r#""stopped":[]"#, r#""stopped":["web-1"]"#));
    let mut terminal = sit(&env, "");
    terminal.answers("Start web/force? [y/N] ", "n");
    assert_eq!(terminal.prompt().unwrap(), "Wait for web-2? [Y/n] ");
    found(&env, &json!({}));
    terminal.types("");
    terminal.shows("Start app/start? [y/N] ");
}

/// The same outage, in which the service `app` has lost `web-2` too.
fn two_outages() -> TestEnv {
    let env = outage();
    for name in ["survey", "force"] {
        let text = env.read(&format!("runbooks/web/{name}.yaml")).replace("web/", "app/").replace("force }", "app }");
        env.write(&format!("runbooks/app/{name}.yaml"), &text.replace("found.json", "app.json"));
    }
    env.write("app.json", &env.read("found.json"));
    env
}

const ORDER: &str = "Start app/force, then web/force? A no offers them one by one. [y/N] ";

#[test]
fn one_yes_starts_the_whole_order() {
    let env = two_outages();
    let mut terminal = sit(&env, "");
    terminal.shows("The order:\n  1. app/force: may lose data, and asks before it does\n  2. web/force: ");
    terminal.shows("  3. web-2: wait for them");
    terminal.answers(ORDER, "y");
    env.write("app.json", &env.read("app.json").replace("outage", "healthy"));
    terminal.answers("Type app to continue, or no to stop: ", "app");
    assert!(terminal.prompt().unwrap().starts_with("Type force to continue"));
}

#[test]
fn another_loss_is_a_new_offer() {
    let env = two_outages();
    let mut terminal = sit(&env, "");
    terminal.answers(ORDER, "y");
    env.write("app.json", &env.read("app.json").replace("outage", "healthy"));
    lose(&env, &["web-1"]);
    terminal.answers("Type app to continue, or no to stop: ", "app");
    assert_eq!(terminal.prompt().unwrap(), "Start web/force? [y/N] ");
}

#[test]
fn no_to_the_order_offers_each() {
    let env = two_outages();
    let mut terminal = sit(&env, "");
    terminal.answers(ORDER, "n");
    terminal.answers("Start app/force? [y/N] ", "n");
    assert_eq!(terminal.prompt().unwrap(), "Start web/force? [y/N] ");
}

#[test]
fn retried_attempt_is_no_failure() {
    let env = outage();
    let twice = format!("test -e {0} || ! touch {0}", env.path("tried").display());
    let step = format!(
        "  - {{ id: flaky, hosts: web-1, run: {{ command: '{twice}', idempotent: true }}, retry: {{ attempts: 2, delay: 1ms }} }}\n"
    );
    edit(&env, "force", "  - { id: force,", &(step + "  - { id: force,"));
    let mut terminal = Terminal::start(env.line("diagnose -i i.yaml").env_remove("REFLOAT_EVENTS"));
    terminal.answers("Start web/force? [y/N] ", "y");
    found(&env, &json!({}));
    terminal.answers("Type force", "force");
    let screen = terminal.end().1;
    let mut lines = screen.lines().filter(|line| line.contains("flaky"));
    assert!(screen.contains("attempt 1 of 2: not yet") && !lines.any(|line| line.contains('✗')), "{screen}");
}

#[test]
fn a_run_that_stopped_halfway_is_resumed() {
    let env = outage();
    edit(
        &env,
        "force",
        "  - { id: force,",
        "  - { id: first, hosts: web-1, run: echo }\n  - { id: sure, confirm: { message: More? } }\n  - { id: force,",
    );
    let mut terminal = sit(&env, "");
    terminal.answers("[y/N] ", "y");
    terminal.answers("Type force", "force");
    terminal.shows("Type yes");
    terminal.signal(Signal::HUP);
    assert_eq!(terminal.end().0, Some(75));
    let unattended = env.ends(1, "diagnose -i i.yaml");
    assert!(unattended.err.contains("to finish it first: refloat resume "), "{unattended:?}");
    let mut terminal = sit(&env, "");
    terminal.answers("Resume web/force? [y/N] ", "y");
    found(&env, &json!({}));
    terminal.answers("Type yes", "yes");
    assert_eq!((terminal.end().0, env.read("forced").as_str()), (Some(0), "web-2\n"));
    env.ends(0, "report --incident").is(0, "began to resume web/force");
}

#[test]
fn failed_resume_is_not_offered_again() {
    let env = outage();
    edit(&env, "force", "  - { id: force,", "  - { id: fails, hosts: web-1, run: exit 1 }\n  - { id: force,");
    let mut terminal = sit(&env, "");
    terminal.answers("[y/N] ", "y");
    terminal.answers("Type force", "force");
    terminal.answers("Look again? [Y/n] ", "y");
    terminal.answers("Resume web/force? [y/N] ", "y");
    terminal.answers("Look again? [Y/n] ", "y");
    terminal.shows("Start web/force");
}

#[test]
fn a_run_that_did_not_help_is_no_success() {
    let env = outage();
    let mut terminal = sit(&env, "");
    for (question, answer) in
        [("[y/N] ", "y"), ("Type force", "force"), ("still there.\nStart web/force? [y/N] ", ""), ("[Y/n] ", "n")]
    {
        terminal.answers(question, answer);
    }
    assert_eq!(terminal.end().0, Some(1));
}

#[test]
fn a_typo_is_no_incident() {
    let env = outage();
    assert_eq!(sit(&env, " web -p servers=wbe").end().0, Some(1));
    assert!(!env.path("state").exists());
}
