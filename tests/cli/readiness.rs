//! The table of `check`, `readiness`, `applies_to` and the metrics.

use std::fs;

use refloat::report::{TerminalStyle, readiness, readiness_text};
use refloat::view::{Readiness, ReadinessView};

use crate::support::history::{block, book, copy, env, has, ids, json, sql};

const CHECK: &str = "check -i i.yaml";

#[test]
fn a_check_ends_with_a_table_that_readiness_shows_again() {
    let env = env();
    has(&env.ends(1, "readiness").out, "No checks yet");
    env.write(
        "runbooks/sick.yaml",
        "runbook: t/sick\nrisk: read-only\nsteps: [{ id: is, hosts: a-1, symptom: { path: / } }]",
    );
    env.write("runbooks/torn.yaml", "\u{feff}runbook: \"t/torn\" # ours\r\nsteps: [ {\r\n");
    book(&env, "db-1", "applies_to: { group: db }");
    book(&env, "db-2", "applies_to: [ { group: pair }, { group: db } ]");
    block(&env);
    let checked = env.ends(3, "check -i i.yaml --textfile m");
    let metrics = crate::support::without_inventory(&fs::read_to_string(env.path("m")).expect("metrics"));
    has(&metrics, "refloat_check_ready{runbook=\"t/torn\"} 0");
    has(&metrics, "refloat_check_state{runbook=\"t/torn\",state=\"invalid\"} 1");
    has(&metrics, "refloat_check_state{runbook=\"t/torn\",state=\"ready\"} 0");
    has(&metrics, "refloat_check_state{runbook=\"t/db-1\",state=\"left_out\"} 1");
    has(&metrics, "reason=\"only N KiB are free");
    fs::remove_file(env.path("i.yaml")).expect("no host can be asked");
    let table = checked.out.strip_suffix("✗ Not ready: 2 of 3 runbooks would fail now.\n").expect("a verdict");
    for shown in [table.to_owned(), env.ends(1, "readiness").out] {
        for part in ["! t/sick ready present", "✗ t/one not ready -", "never\n a-1: only 12 KiB", "✗ t/torn invalid"]
        {
            has(&shown, part);
        }
        let end = "- left out (no group db): t/db-1, t/db-2\n1 ready, 1 not ready, 1 invalid, 2 left out, 1 with the symptom present\n";
        assert!(shown.ends_with(end) && shown.matches("db-1").count() == 1, "{shown}");
    }
    let schema = schemars::schema_for!(ReadinessView).to_value();
    assert!(jsonschema::is_valid(&schema, &json(&env, 1, "readiness t")));
    env.ends(0, "readiness t/sick");
    has(&env.ends(1, "readiness t/si").err, "no check of `t/si`");
    env.ends(0, "readiness --forget t/one t/torn");
    env.ends(0, "readiness");
}

#[test]
fn long_table_folds_what_is_only_ready() {
    let env = env();
    let steps = |step: &str| format!("risk: read-only\nsteps: [{{ id: is, hosts: a-1, {step}: {{ path: /none }} }}]");
    env.write("runbooks/well.yaml", &format!("runbook: t/well\n{}", steps("symptom")));
    env.write("runbooks/bad.yaml", &format!("runbook: t/bad\n{}", steps("require")));
    has(&env.ends(1, CHECK).out, "✓ t/one ready -");
    for number in 10..22 {
        book(&env, &format!("n{number}"), "");
    }
    let shown = env.ends(1, CHECK).out;
    for part in ["✓ ready in t: n10, n11,", "n21, one", "✓ t/well ready absent", "✗ t/bad not ready", "14 ready, 1 not"]
    {
        has(&shown, part);
    }
    assert!(!shown.contains("✓ t/n10"), "{shown}");
}

#[test]
fn since_is_the_first_check_after_the_last_change() {
    let env = env();
    let check = |code: i32| {
        let row = json(&env, code, CHECK)["runbooks"][0].take();
        assert_eq!(json(&env, code.min(1), "readiness")["runbooks"], serde_json::json!([row]));
        row
    };
    let stays = |code: i32| {
        let [first, _, third] = [code; 3].map(check);
        assert!(first["since"] == first["checked"] && third["since"] == first["since"], "{first} {third}");
        assert_ne!(third["checked"], first["checked"]);
    };
    stays(0);
    block(&env);
    stays(1);
    env.write("flag", "");
    env.ends(0, "check -i i.yaml --limit a-1");
    env.ends(1, "readiness");
    stays(0);
    book(&env, "one", "titel: wrong");
    stays(3);
    has(&env.ends(1, "readiness").out, "titel");
    book(&env, "one", "");
    env.ends(3, "check -i mistyped.yaml");
    env.ends(3, "check mistyped.yaml -i i.yaml");
    stays(0);
}

#[test]
fn each_inventory_has_its_rows_and_an_old_check_is_outdated() {
    let env = env();
    env.ends(0, CHECK);
    let run = &ids(&env, "runs")[0];
    copy(&env, run, "001", "2020-01-01", 1);
    sql(&env).execute_batch("DELETE FROM packs; DELETE FROM runs").expect("deletes");
    fs::copy(env.path("i.yaml"), env.path("j.yaml")).expect("a file");
    env.ends(0, "check -i j.yaml");
    let shown = env.ends(1, "readiness").out;
    has(&shown, " d ago\n1 ready, 1 outdated\n");
    has(&shown, "j.yaml · checked ");
    assert_eq!(json(&env, 0, "readiness --max-age 9999w")["runbooks"][0]["run"], "001");
}

#[test]
fn applies_to_leaves_out_only_what_a_folder_brings() {
    let env = env();
    for (needs, why) in [
        ("exactly: 1", "needs exactly 1 of pair, found 2"),
        ("at_least: 3", "needs at least 3 of pair, found 2"),
        ("at_most: 1", "needs at most 1 of pair, found 2"),
        ("via: ssh", "needs at least 1 of pair via ssh, found 0"),
    ] {
        let head =
            format!("applies_to: {{ group: pair, {needs} }}\nparams: {{ some: {{ type: hosts, default: a-1 }} }}");
        book(&env, "one", &head);
        let said = env.ends(3, CHECK);
        has(&said.out, why);
        has(&said.err, "no runbook applies");
    }
    env.ends(1, "readiness");
    env.ends(0, "check runbooks/one.yaml -i i.yaml");
    env.ends(0, "check -i i.yaml -p some=a-2");
    book(&env, "one", "applies_to: { group: pair, via: exec, exactly: 1 }");
    book(&env, "db", "applies_to: { group: db }\nparams: { name: { type: string } }");
    env.ends(0, "check -i i.yaml -p name=main");
    env.ends(2, "check -i i.yaml -p nmae=main");
    book(&env, "db", "applies_to: { group: db }\ntitel: wrong");
    has(&env.ends(3, CHECK).out, "t/db invalid");
}

#[test]
fn a_group_that_shrinks_fails_the_check_until_somebody_accepts_it() {
    let env = env();
    book(&env, "both", "applies_to: { group: pair, at_least: 2 }");
    env.ends(0, CHECK);
    let inventory = fs::read_to_string(env.path("i.yaml")).expect("an inventory");
    env.write("i.yaml", &inventory.replace("[ a-1, a-2 ]", "[ a-1 ]"));
    for _night in 0..2 {
        has(&env.ends(3, CHECK).out, "no longer applies: needs at least 2 of pair, found 1");
    }
    env.ends(0, "readiness --forget t/both");
    has(&env.ends(0, CHECK).out, "1 left out");
}

#[test]
fn a_slip_in_the_params_by_hand_leaves_readiness_alone() {
    let env = env();
    book(&env, "two", "params: { n: { type: int } }");
    env.ends(0, "check t/one -i i.yaml");
    env.ends(3, "check t/two -i i.yaml");
    env.ends(0, "readiness");
    env.ends(0, "check -i i.yaml -p n=1");
    for slip in [CHECK, "check t/two -i i.yaml", "check t/two -i i.yaml -p n=x"] {
        env.ends(3, slip);
        env.ends(0, "readiness");
    }
}

#[test]
fn a_scheduled_check_that_lacks_a_param_is_invalid() {
    let env = env();
    let night = |code: i32, line: &str| {
        env.ends(code, line);
        env.ends(i32::from(code != 0), "readiness");
    };
    book(&env, "one", "params: { n: { type: int } }");
    night(3, CHECK);
    night(0, "check t/one -i i.yaml -p n=1");
    night(3, "check t/one -i i.yaml --since-last");
    night(0, "check t/one -i i.yaml -p n=1");
    book(&env, "one", "params: { n: { type: int }, m: { type: int } }");
    night(3, "check t/one -i i.yaml -p n=1");
}

#[test]
fn every_shipped_runbook_says_what_it_needs() {
    let env = env();
    // a search of this machine would find the servers of other tests
    env.write("i.yaml", "inventory: dead\nhosts: { a-1: { connect: { via: exec, command: [ \"false\" ] } } }\n");
    // most everyday examples run on any host, or on the controller
    crate::support::copy_runbooks(&env.path("shipped"));
    let peers = env.read("shipped/runbooks/examples/peers-json.yaml");
    std::fs::remove_dir_all(env.path("shipped/runbooks/examples")).expect("a folder");
    env.write("shipped/runbooks/examples/peers-json.yaml", &peers);
    let said = env.refloat(&["check", "-i", "i.yaml", "shipped/runbooks"]);
    said.is(3, "no runbook applies to this inventory");
    assert_eq!(said.out.matches("no group consul_servers").count(), 1, "{}", said.out);
}

#[test]
fn the_table_fits_a_narrow_screen_and_its_texts_are_inert() {
    let name = "consul/failed-server-remove-offline";
    let at = jiff::Timestamp::UNIX_EPOCH;
    let row = readiness::without_check(name, &["\x1b[2J".to_owned()], Readiness::NotReady, "\x1b[2J", at);
    let text =
        readiness_text(&ReadinessView::new(at, vec![row; 3]), TerminalStyle { width: 60, ..TerminalStyle::PLAIN });
    has(&text, &format!("{name}\n not ready - now never\n"));
    assert!(text.contains("these 3: ") && text.matches("[2J").count() == 2, "{text}");
    assert!(!text.contains('\x1b') && text.lines().all(|line| line.chars().count() <= 60), "{text}");
}

#[test]
fn a_dead_host_is_the_one_reason_of_all_that_it_blocks() {
    let env = env();
    env.write("i.yaml", "inventory: dead\nhosts: { a-1: { connect: { via: exec, command: [ \"false\" ] } } }\n");
    let steps =
        "[{ id: here, hosts: controller, require: { path: /none } }, { id: is, hosts: a-1, require: { path: / } }]";
    env.write("runbooks/two.yaml", &format!("runbook: t/two\nrisk: read-only\nsteps: {steps}\n"));
    has(&env.ends(1, CHECK).out, "these 2: a-1: ");
}
