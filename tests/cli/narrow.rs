//! Screens of 80 columns: no line is too wide, steps have their titles, and the last line is a verdict.

use crate::support::TestEnv;
use crate::support::terminal::Terminal;

const RUNBOOK: &str = "runbook: shop/restart-the-checkout-service
risk: reversible
steps:
  - id: far-fence
    title: Fence the host that is away
    hosts: gone
    reach: later
    run: 'true'
    undo: [ { run: 'true' } ]
  - id: tell
    title: Tell the team
    note: The checkout service restarts now, and each customer with an open cart has to log in once more.
";

fn shop() -> TestEnv {
    let env = TestEnv::new().folded();
    env.write("runbooks/shop/restart-the-checkout-service.yaml", RUNBOOK);
    env.write("i.yaml", "inventory: shop\nhosts: { gone: { connect: { via: exec, command: [ 'false' ] } } }\n");
    env
}

/// The screen of a command, which has no line that the terminal would break.
fn screen(env: &TestEnv, line: &str) -> String {
    let (_, screen) = Terminal::start_live(&mut env.line(line)).end();
    assert!(screen.lines().all(|line| line.chars().count() <= 80), "{line}:\n{screen}");
    screen
}

#[test]
fn run_and_its_lists_fit() {
    let env = shop();
    let run = screen(&env, "run shop/restart-the-checkout-service -i i.yaml --yes");
    assert!(run.contains("but 1 fence is pending") && run.contains("▸ Tell the team\n"), "{run}");
    assert!(screen(&env, "duty").contains("pending fence"));
    let report = screen(&env, "report @1");
    assert!(report.contains("Tell the team") && !report.contains(" tell "), "{report}");
    assert!(env.ends(0, "report @1").out.contains(" tell "), "a pipe has IDs");
    for line in ["runs", "duty @1", "resume @1", "undo @1 --yes", "diagnose -i i.yaml"] {
        screen(&env, line);
    }
}

#[test]
fn mistake_breaks_no_name() {
    let help = screen(&TestEnv::new(), "run quorum-loss");
    assert!(help.contains("`vault/quorum-loss`"), "{help}");
}

#[test]
fn check_has_titles_and_a_verdict() {
    let env = shop();
    let one = screen(&env, "check shop/restart-the-checkout-service -i i.yaml");
    assert!(one.contains("Tell the team") && !one.contains(" tell "), "{one}");
    assert!(one.ends_with("✓ Ready: shop/restart-the-checkout-service could start now.\n"), "{one}");
    assert!(env.ends(0, "check shop/restart-the-checkout-service -i i.yaml").out.contains(" tell "), "a pipe has IDs");

    let needs =
        "runbook: shop/ask\nrisk: read-only\nsteps: [ { id: ask, hosts: gone, require: { command: 'true' } } ]\n";
    env.write("runbooks/shop/ask.yaml", needs);
    let all = screen(&env, "check shop -i i.yaml");
    assert!(all.ends_with("✗ Not ready: shop/ask would fail now.\n"), "{all}");
}

#[test]
fn doctor_folds_kits_and_has_a_verdict() {
    let env = TestEnv::new();
    let folded = screen(&env, "doctor");
    assert!(folded.lines().count() <= 30 && !folded.contains("kit nomad"), "{folded}");
    assert!(folded.rsplit("\n\n").next().is_some_and(|last| last.contains("Ready to run runbooks")), "{folded}");
    assert!(Terminal::start(&mut env.line("doctor -v")).end().1.contains("kit nomad"));
}
