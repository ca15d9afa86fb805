//! Hooks of `refloat.yaml` pause hosts around a recovery, and add proofs.

mod records;

use std::fmt::Write as _;
use std::fs;

use rustix::process::Signal;
use serde_json::Value;

use crate::support::diagnosis::{found, lose, write_runbooks};
use crate::support::local_run::LocalRun;
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, CommandOutput, until};

/// Each host has one service, whose state is a file in its home.
const SYSTEMCTL: &str = r#"#!/bin/sh
case $1 in
show) printf 'LoadState=loaded\nActiveState=%s\nMainPID=0\nUnitFileState=enabled\n' "$(cat ~/active)";;
stop) echo inactive >~/active;;
start) echo active >~/active;;
esac
"#;
/// It fails if the home has a file `no-disable` or `no-enable`.
const AGENT: &str = "#!/bin/sh\ntest ! -e ~/no-$1 && echo $1 >>~/log\n";
const HOOK: &str = "hooks:\n  agent: { around: web/recover, pause: agent/disable, lift: agent/enable }\n";
const AGREE: &str = "{ id: agree, confirm: { message: Sure?, type: sure } }";
const CHANGE: &str = "{ id: change, hosts: a, run: echo change >>~/log, undo: [ { run: echo undo >>~/log } ] }";
const MAY_FAIL: &str = "{ id: works, hosts: a, require: { command: test ! -e ~/broken } }";
const STOP: &str = "{ id: stop, hosts: b, service: { name: web, state: stopped } }";
const START: &str = "{ id: start, hosts: b, service: { name: web, state: started } }";
const LATE: &str = "{ id: fence, hosts: c, reach: later, run: echo fence >>~/log, undo: none, why: a test }";
const WAITS: &str = "{ id: waits, hosts: a, require: { command: 'touch OUT/started; \
                     while [ -d OUT ] && [ ! -e OUT/go ]; do sleep 0.05; done', timeout: 5m } }";

/// A project with the hosts `a`, `b` and `c`. `c` is silent until its home has a file `back`.
struct Site(LocalRun);

impl std::ops::Deref for Site {
    type Target = LocalRun;

    fn deref(&self) -> &LocalRun {
        &self.0
    }
}

impl Site {
    fn new(steps: &[&str]) -> Self {
        let site = Self(LocalRun::with(" []"));
        let here = site.root().display().to_string();
        let mut hosts = String::new();
        for host in ["a", "b", "c"] {
            site.write(&format!("{host}/active"), "active");
            let is_there = if host == "c" { format!("test -e {here}/c/back && ") } else { String::new() };
            let command = format!("[ sh, -c, '{is_there}HOME={here}/{host} exec \"$@\"', sh ]");
            let more = format!("service_manager: systemd, path: '{here}/bin:/usr/bin:/bin'");
            let _ = writeln!(hosts, "  {host}: {{ connect: {{ via: exec, command: {command}, {more} }} }}");
        }
        site.write(
            "inventory.yaml",
            &format!("inventory: site\ngroups: {{ web: {{ hosts: [a, b, c] }} }}\nhosts:\n{hosts}"),
        );
        for (name, text) in [("bin/systemctl", SYSTEMCTL), ("bin/agent", AGENT)] {
            site.write(name, text);
            site.chmod(name, 0o755);
        }
        for verb in ["disable", "enable"] {
            site.hook(&format!("agent/{verb}"), &format!("run: agent {verb}, undo: none, why: a test"));
        }
        site.settings(HOOK);
        site.recovery("recover", steps);
        site
    }

    fn settings(&self, hooks: &str) {
        self.write("refloat.yaml", &format!("inventory: inventory.yaml\n{hooks}"));
    }

    fn hook(&self, name: &str, step: &str) {
        let head = format!("runbook: {name}\nrisk: reversible\nparams: {{ hosts: {{ type: hosts }} }}");
        self.write(
            &format!("runbooks/{name}.yaml"),
            &format!("{head}\nsteps: [ {{ id: it, hosts: hosts, {step} }} ]\n"),
        );
    }

    fn recovery(&self, name: &str, steps: &[&str]) {
        let steps = steps.join(", ").replace("OUT", &self.path("out").display().to_string());
        let head =
            format!("runbook: web/{name}\nrisk: reversible\nparams: {{ servers: {{ type: hosts, default: web }} }}");
        self.write(&format!("runbooks/web/{name}.yaml"), &format!("{head}\nsteps: [ {steps} ]\n"));
    }

    fn edit(&self, file: &str, old: &str, new: &str) {
        assert!(self.read(file).contains(old), "{file} lacks {old}");
        self.write(file, &self.read(file).replacen(old, new, 1));
    }

    fn remove(&self, file: &str) {
        fs::remove_file(self.path(file)).expect("a file");
    }

    fn recover(&self) -> CommandOutput {
        self.refloat(&["run", "web/recover"])
    }

    /// The commands that have run on `a`, `b` and `c`.
    fn logs(&self) -> [String; 3] {
        let log = |host| fs::read_to_string(self.path(host).join("log")).unwrap_or_default();
        ["a", "b", "c"].map(|host| log(host).split_whitespace().collect::<Vec<_>>().join(" "))
    }

    /// The open duties of all runs, sorted.
    fn duties(&self) -> Vec<String> {
        let runs: Value = serde_json::from_str(&self.ends(0, "duty --output json").out).expect("JSON");
        let duties = runs.as_array().expect("runs").iter().flat_map(|run| run["duties"].as_array().expect("duties"));
        let name = |duty: &Value| format!("{}/{}", duty["host"], duty["step"]).replace('"', "");
        let mut names: Vec<String> = duties.map(name).collect();
        names.sort();
        names
    }
}

const NONE: [&str; 0] = [];

#[test]
fn pause_surrounds_the_changes() {
    let site = Site::new(&[CHANGE]);
    site.recover().is(0, "");
    assert_eq!(site.logs(), ["disable change enable", "disable enable", ""]);
    assert_eq!(site.duties(), NONE);
    site.ends(0, "undo @1 --yes");
    assert_eq!(site.logs()[0], "disable change enable disable undo enable");
    assert_eq!(site.duties(), NONE);
    site.ends(2, "resume @1").is(2, "undone");
}

#[test]
fn end_lifts_the_pause_unless_it_hands_a_changed_host_over() {
    for (how, code, log, duties) in
        [("done", 0, "disable change enable", &[][..]), ("handed-over", 7, "disable change", &["a/agent.pause"])]
    {
        let site = Site::new(&[CHANGE, &format!("{{ when: 'true', end: {{ as: {how} }} }}"), STOP]);
        site.recover().is(code, "");
        assert_eq!(site.logs(), [log, "disable enable", ""]);
        assert_eq!(site.duties(), duties);
    }
}

#[test]
fn no_runs_no_hook() {
    let idle = CHANGE.replace("id: change", "id: idle, when: 'false'");
    let site = Site::new(&[&idle, &format!("{{ id: both, steps: [ {AGREE}, {CHANGE} ] }}")]);
    for (answer, code, log) in [("no", 4, ""), ("sure", 0, "disable change enable")] {
        let mut terminal = Terminal::start(&mut site.line("run web/recover"));
        terminal.shows("Type sure");
        assert_eq!(site.logs()[0], "");
        terminal.types(answer);
        assert_eq!((terminal.end().0, site.logs()[0].as_str()), (Some(code), log));
    }
}

#[test]
fn later_start_keeps_the_pause() {
    let site = Site::new(&[&CHANGE.replace("id: change", "id: early"), CHANGE]);
    site.ends(0, "run web/recover --from change");
    assert_eq!(site.logs()[0], "disable change enable");
}

#[test]
fn undone_failure_lifts_and_resume_pauses_again() {
    let site = Site::new(&[&format!("{{ id: both, on_failure: undo, steps: [ {CHANGE}, {MAY_FAIL} ] }}")]);
    site.write("a/broken", "");
    site.recover().is(1, "undone");
    assert_eq!((site.logs()[0].as_str(), site.duties().len()), ("disable change undo enable", 0));
    site.remove("a/broken");
    // the run keeps the hooks that it began with
    site.settings("");
    site.ends(0, "resume @1 --retry-failed");
    assert_eq!(site.logs()[0], "disable change undo enable disable change enable");
}

#[test]
fn half_changed_host_stays_paused() {
    for (way_on, log) in [
        ("resume @1 --retry-failed", "disable change enable"),
        ("undo @1 --yes", "disable change disable undo enable"),
        ("duty @1 a/agent.pause", "disable change enable"),
    ] {
        let site = Site::new(&[CHANGE, MAY_FAIL]);
        site.write("a/broken", "");
        let said = site.recover();
        said.is(1, "the pause of `agent` stays on a: it is half changed");
        said.is(1, &format!("refloat duty {} a/agent.pause", site.id()));
        site.ends(0, "duty @1").is(0, "a/agent.pause: stays until");
        assert_eq!(site.logs(), ["disable change", "disable enable", ""]);
        assert_eq!(site.duties(), ["a/agent.pause"]);
        site.remove("a/broken");
        site.ends(0, way_on);
        assert_eq!((site.logs()[0].as_str(), site.duties().len()), (log, 0), "{way_on}");
    }
}

#[test]
fn cancel_lifts_where_nothing_is_half_done() {
    let note = "{ id: note, hosts: b, file: { path: OUT/note, content: x }, undo: none, why: a test }";
    let site = Site::new(&[note, CHANGE, WAITS, STOP]);
    let going = site.spawn("run", &mut site.line("run web/recover"));
    until("it waits", || site.out("started"));
    going.signal(Signal::INT);
    going.says("err", "Ctrl-C");
    site.touch("go");
    assert_eq!(going.end().code, Some(130));
    assert_eq!(site.logs(), ["disable change", "disable enable", ""]);
    assert_eq!(site.duties(), ["a/agent.pause"]);
}

#[test]
fn killed_run_leaves_duties() {
    let site = Site::new(&[CHANGE, WAITS, &CHANGE.replace("id: change", "id: more")]);
    let going = site.spawn("run", &mut site.line("run web/recover"));
    until("it waits", || site.out("started"));
    going.signal(Signal::KILL);
    going.end();
    site.touch("go");
    assert_eq!(site.duties(), ["a/agent.pause", "b/agent.pause"]);
    site.ends(0, "resume @1");
    assert_eq!((site.logs()[0].as_str(), site.duties().len()), ("disable change disable change enable", 0));
}

#[test]
fn fenced_host_stays_paused_until_it_is_back() {
    for around in ["web/recover", "'web/*'"] {
        let site = Site::new(&[STOP, CHANGE]);
        site.edit("refloat.yaml", "web/recover", around);
        site.recovery("other", &[CHANGE]);
        site.recovery("rejoin", &[START]);
        site.recover().is(0, "stays on b: the run has fenced or stopped it");
        let first = site.id();
        site.ends(0, "run web/other");
        assert!(!site.logs()[1].contains("enable"), "{:?}", site.logs());
        assert_eq!(site.duties(), ["b/agent.pause"]);
        let said = site.ends(0, "run web/rejoin");
        if around == "web/recover" {
            said.is(0, &format!("b is back, and still paused; to lift that: refloat duty {first}"));
            assert_eq!(site.duties(), ["b/agent.lift"]);
            site.ends(0, &format!("duty {first}")).is(0, "b/agent.lift: done");
        }
        assert!(site.logs()[1].ends_with("disable enable"), "{:?}", site.logs());
        assert_eq!(site.duties(), NONE);
        site.ends(0, &format!("report {first} --verify"));
    }
}

#[test]
fn late_fence_pauses_first() {
    let site = Site::new(&[LATE, CHANGE]);
    site.recover().is(0, "when c is back");
    assert_eq!(site.duties(), ["c/agent.pause", "c/fence"]);
    site.write("c/back", "");
    site.write("c/no-disable", "");
    site.ends(4, "duty @1").is(4, "c/agent.pause --close");
    site.remove("c/no-disable");
    site.ends(0, "duty @1").is(0, "c/fence: done");
    assert_eq!(site.logs(), ["disable change enable", "disable enable", "disable fence"]);
    assert_eq!(site.duties(), ["c/agent.pause"]);
}

#[test]
fn closed_pause_frees_the_fence() {
    let site = Site::new(&[LATE, CHANGE]);
    site.recover().is(0, "");
    site.write("c/back", "");
    site.ends(0, "duty @1 c/agent.pause --close --reason gone");
    site.ends(0, "duty @1");
    assert_eq!((site.logs()[2].as_str(), site.duties().len()), ("fence", 0));
}

#[test]
fn pause_replaces_no_fence() {
    let site = Site::new(&[LATE, CHANGE]);
    site.recovery("other", &[CHANGE]);
    site.edit("refloat.yaml", "web/recover", "'web/*'");
    for name in ["recover", "other"] {
        site.edit(&format!("runbooks/web/{name}.yaml"), "risk: reversible", "risk: destructive\nlock: web");
    }
    site.agreed("web/recover").capture().is(0, "");
    site.write("c/back", "");
    site.agreed("web/other").capture().is(0, "");
    assert_eq!(site.logs()[2], "disable");
    assert_eq!(site.duties(), ["c/agent.pause", "c/fence"]);
}

#[test]
fn failed_pause_refuses() {
    let site = Site::new(&[&CHANGE.replace("id: change", "id: change, on_failure: continue")]);
    site.write("b/no-disable", "");
    let said = site.recover();
    said.is(4, "the hook `agent.pause` failed");
    said.is(4, "--skip agent.pause");
    assert_eq!((site.logs()[0].as_str(), site.duties().len()), ("disable enable", 0));
    site.ends(4, "resume @1");
    site.ends(0, "resume @1 --retry-failed --skip agent.pause");
    assert_eq!(site.logs()[0], "disable enable disable enable change");
}

#[test]
fn failed_lift_is_a_duty() {
    let site = Site::new(&[CHANGE]);
    site.write("b/no-enable", "");
    site.recover().is(0, "to lift the pause on b");
    assert_eq!(site.duties(), ["b/agent.lift"]);
    site.ends(1, "duty @1");
    site.remove("b/no-enable");
    site.ends(0, "duty @1");
    assert_eq!((site.logs()[1].as_str(), site.duties().len()), ("disable enable", 0));
}

#[test]
fn failed_proof_undoes_nothing() {
    let site = Site::new(&[STOP, CHANGE]);
    site.edit("runbooks/web/recover.yaml", "steps:", "on_failure: undo\nsteps:");
    site.hook("app/works", "require: { command: test ! -e ~/broken }");
    site.settings(&format!("{HOOK}  app: {{ around: '*', proof: app/works }}\n"));
    site.write("a/broken", "");
    site.write("b/broken", "");
    let said = site.recover();
    said.is(1, "the recovery is done, but not its verification `app.proof`");
    assert!(!said.all().contains("refloat undo"), "{said:?}");
    assert_eq!(site.logs(), ["disable change enable", "disable", ""]);
    site.remove("a/broken");
    site.ends(0, "resume @1");
    assert_eq!(site.logs(), ["disable change enable", "disable", ""]);
}

#[test]
fn hook_without_hosts_is_lifted_at_every_end() {
    let site = Site::new(&[CHANGE, MAY_FAIL]);
    for name in ["mute", "unmute"] {
        let run =
            format!("'echo {name} {{{{params.team}}}} >>{}', undo: none, why: a test", site.path("out/log").display());
        let head = format!("runbook: alerts/{name}\nrisk: reversible\nparams: {{ team: {{ type: string }} }}");
        site.write(
            &format!("runbooks/alerts/{name}.yaml"),
            &format!("{head}\nsteps: [ {{ id: it, hosts: controller, run: {run} }} ]"),
        );
    }
    site.settings(
        "hooks:\n  alerts: { around: web/recover, pause: alerts/mute, lift: alerts/unmute, params: { team: ops } }\n",
    );
    site.write("a/broken", "");
    site.recover().is(1, "");
    assert_eq!((site.read("out/log").as_str(), site.duties().len()), ("mute ops\nunmute ops\n", 0));
}

#[test]
fn wrapper_gets_the_hook() {
    let site = Site::new(&[CHANGE]);
    let steps = "steps: [ { id: inner, use: { runbook: web/recover, params: { servers: a } } } ]";
    site.write("runbooks/site/all.yaml", &format!("runbook: site/all\nrisk: reversible\n{steps}\n"));
    site.ends(0, "run site/all");
    assert_eq!(site.logs(), ["disable change enable", "", ""]);
    site.edit("refloat.yaml", "web/recover", "[ web/recover, '!site/*' ]");
    assert!(!site.ends(0, "show site/all").out.contains("agent"));
}

#[test]
fn check_needs_the_program() {
    let site = Site::new(&[CHANGE]);
    site.write("c/back", "");
    site.ends(0, "check runbooks").is(0, "web/recover");
    site.remove("bin/agent");
    let said = site.refloat(&["check", "runbooks"]);
    assert!(!said.success() && said.all().contains("agent.pause"), "{said:?}");
    site.recover().is(4, "--skip agent.pause");
    assert_eq!(site.logs(), ["", "", ""]);
}

#[test]
fn pause_hides_nothing_from_the_check() {
    let site = Site::new(&[&format!("{{ id: both, steps: [ {MAY_FAIL}, {CHANGE} ] }}")]);
    site.write("c/back", "");
    let lock = site.path("out/lock").display().to_string();
    site.hook("agent/disable", &format!("run: touch {lock}, undo: none, why: a test"));
    site.hook("agent/enable", &format!("require: {{ path: {lock} }}"));
    site.ends(0, "check web/recover");
    site.write("a/broken", "");
    let said = site.refloat(&["check", "web/recover"]);
    assert!(!said.success() && said.all().contains("both/works"), "{said:?}");
}

#[test]
fn lasting_change_holds_but_a_backup_does_not() {
    let wipe = "{ id: wipe, hosts: a, run: 'true', undo: none }";
    let backup = "{ id: backup, hosts: b, run: 'true', backed_up: { path: / }, undo: none }";
    let site = Site::new(&[wipe, backup, MAY_FAIL]);
    site.edit("runbooks/web/recover.yaml", "reversible", "destructive");
    site.write("a/broken", "");
    site.agreed("web/recover").capture().is(1, "");
    assert_eq!(site.duties(), ["a/agent.pause"]);
}

#[test]
fn mistakes_are_named() {
    let site = Site::new(&[CHANGE]);
    site.write("runbooks/app/key.yaml", "runbook: app/key\nrisk: read-only\nparams: { key: { type: string } }\nsteps: [ { id: it, note: '{{params.key}}' } ]\n");
    site.write(
        "runbooks/app/own.yaml",
        "runbook: app/own\nrisk: reversible\nsteps: [ { id: it, hosts: web, run: id, undo: none, why: a test } ]\n",
    );
    for (hook, words) in [
        ("around: web/recover, pause: agent/disabel", "no runbook `agent/disabel`"),
        ("around: web/recovr, pause: agent/disable", "did you mean `web/recover`?"),
        ("around: 'db/*', pause: agent/disable", "`db/*` matches no recovery"),
        ("around: consul/survey, pause: agent/disable", "`consul/survey` matches no recovery"),
        ("around: web/recover, proof: app/key", "param `key` of `app/key` has no value"),
        ("around: web/recover, proof: app/key, params: { key: a, kye: b }", "has a param `kye`"),
        ("around: web/recover, proof: app/key, params: { key: '{{outputs.change.stdout}}' }", "change"),
        ("around: web/recover, lift: agent/enable", "`lift` needs `pause`"),
        ("around: web/recover", "runs nothing"),
        ("around: web/recover, pause: app/own", "must take them as its param `hosts`"),
        ("around: web/recover, pause: agent/disable, lift: app/own", "only one of"),
        ("around: web/recover, pause: consul/quorum-loss", "a hook cannot be"),
        ("around: web/recover, befor: agent/disable", "befor"),
    ] {
        site.settings(&format!(
            "notify: {{ chat: {{ slack: {{ url: 'https://chat.invalid/s3cret' }} }} }}\nhooks: {{ it: {{ {hook} }} }}\n"
        ));
        for line in ["validate refloat.yaml", "run web/recover", "check web/recover --no-notify"] {
            let said = site.line(line).output().map(|output| CommandOutput::of(&output)).expect("it runs");
            assert!(
                !said.success() && said.all().contains(words) && !said.all().contains("s3cret"),
                "{line}: {hook}: {said:?}"
            );
        }
    }
    for (text, words) in [
        ("hook: {}\n", "misspelt"),
        ("hooks: { it: [\n", "not valid YAML"),
        ("hooks:\n  it: @pause\n", "not valid YAML"),
    ] {
        site.settings(text);
        site.ends(3, "run web/recover -i inventory.yaml").is(3, words);
    }
    assert_eq!(site.logs(), ["", "", ""]);
}

#[test]
fn every_built_in_recovery_takes_hooks() {
    let site = Site::new(&[CHANGE]);
    site.edit("refloat.yaml", "web/recover", "[ consul/*, etcd/*, nomad/*, postgres/*, vault/* ]");
    site.edit("refloat.yaml", "inventory: inventory.yaml\n", "");
    let mut count = 0;
    for listed in refloat::project::built_in().map(|listed| listed.name()) {
        let text = refloat::text::read(&refloat::project::built_in_runbook(&listed)).expect("a runbook");
        let is_recovery = !text.contains("risk: read-only") && !listed.ends_with("/proof");
        if is_recovery && !["web", "examples"].iter().any(|area| listed.starts_with(area)) {
            let shown = site.ends(0, &format!("show {listed}")).out;
            let at = |words: &str| shown.find(words).unwrap_or_else(|| panic!("{listed} lacks {words}:\n{shown}"));
            assert!(at("Hook agent: pause") < at("agent disable") && at("Hook agent: lift") < at("agent enable"));
            count += 1;
        }
    }
    assert!(count > 25, "{count}");
    assert!(!site.ends(0, "show consul/proof").out.contains("Hook"));
}

#[test]
fn subfolder_finds_the_project() {
    let site = Site::new(&[CHANGE]);
    let below =
        |line: &str| CommandOutput::of(&site.line(line).current_dir(site.mkdir("deep/er")).output().expect("it runs"));
    below("run web/recover").is(0, "");
    assert_eq!(site.logs()[0], "disable change enable");
    below("runbooks").is(0, "web/recover");
    below("validate").is(0, "refloat.yaml: valid");
    site.edit("runbooks/web/recover.yaml", "reversible", "destructive");
    site.chmod("refloat.yaml", 0o666);
    below("show web/recover").is(3, "refloat does not use that project from a subfolder");
    below("run ../../runbooks/web/recover.yaml -i ../../inventory.yaml").is(4, "chmod");
    site.edit("refloat.yaml", "inventory: inventory.yaml\n", "");
    site.ends(4, "run web/recover -i inventory.yaml").is(4, "destructive runs refuse it");
}

#[test]
fn subfolder_finds_the_inventory_of_ansible() {
    let site = Site::new(&[CHANGE]);
    site.edit("refloat.yaml", "inventory: inventory.yaml\n", "");
    site.write("ansible.cfg", "[defaults]\ninventory = hosts.ini\n");
    site.write("hosts.ini", "[web]\nfrom-ansible\n");
    let said = site.line("hosts").current_dir(site.mkdir("deep/er")).output().expect("it runs");
    CommandOutput::of(&said).is(0, "from-ansible");
}

#[test]
fn bundle_has_only_the_hooks() {
    let site = Site::new(&[CHANGE]);
    site.settings(&format!("{HOOK}notify: {{ chat: {{ slack: {{ url: 'https://chat.invalid/s3cret' }} }} }}\n"));
    site.write("small", "");
    site.ends(0, "bundle kit.tar.gz --binary small");
    assert!(
        site.program("tar", &["-xzf", "kit.tar.gz", "-C", "out", "--strip-components=1"])
            .status()
            .expect("tar")
            .success()
    );
    assert!(!site.read("out/refloat.yaml").contains("s3cret"));
    let shown = site.line("show web/recover").current_dir(site.path("out")).output().expect("it runs");
    CommandOutput::of(&shown).is(0, "agent disable");
}

#[test]
fn sitting_keeps_a_pause_and_offers_a_lift() {
    let site = Site::new(&[CHANGE]);
    write_runbooks(&site);
    site.edit("refloat.yaml", "web/recover", "web/force");
    site.edit("runbooks/web/force.yaml", "  - { id: force,", &format!("  - {STOP}\n  - {{ id: force,"));
    site.edit("runbooks/web/start.yaml", "  - { id: start,", &format!("  - {START}\n  - {{ id: more,"));
    site.edit("runbooks/web/start.yaml", "web-1", "b");
    site.edit("runbooks/web/force.yaml", "web-2", "b");
    site.write("c/back", "");
    lose(&site, &["b"]);
    let mut terminal = Terminal::start(&mut site.line("diagnose"));
    terminal.answers("Start web/force? [y/N] ", "y");
    found(&site, &serde_json::json!({ "state": "degraded", "stopped": ["b"] }));
    terminal.answers("Type force to continue", "force");
    terminal.shows("Paused: b, until");
    terminal.shows("Start web/start? [y/N] ");
    found(&site, &serde_json::json!({}));
    terminal.types("y");
    terminal.answers("Finish the pending work of web/force on b? [y/N] ", "y");
    assert_eq!(terminal.end().0, Some(0));
    assert_eq!(site.logs(), ["disable enable"; 3]);
}

#[test]
fn unstated_loss_is_not_nothing() {
    let site = Site::new(&[CHANGE]);
    write_runbooks(&site);
    site.edit("runbooks/web/force.yaml", "    loses: writes that only they have\n    loses_hosts: found.lost\n", "");
    site.edit("runbooks/web/force.yaml", "web-2", "b");
    lose(&site, &["b"]);
    let said = site.refloat(&["diagnose"]);
    assert!(said.out.contains("loss is not stated") && !said.out.contains("Loses nothing"), "{said:?}");
    let json: Value = serde_json::from_str(&site.refloat(&["diagnose", "--output", "json"]).out).expect("JSON");
    assert!(json["recommended"][0]["loses"].as_str().is_some_and(|loses| loses.contains("not stated")), "{json}");
    site.edit("runbooks/web/force.yaml", "    does:", "    loses: ''\n    does:");
    assert!(site.refloat(&["diagnose"]).out.contains("Loses nothing."));
}
