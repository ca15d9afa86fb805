//! Gates with `approvers`, between real users. Each test has a user database and sockets of its own.

use std::fs;
use std::process::Command;

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::support::local_run::{Going, LocalRun, events};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, CommandOutput, tier, until};

const ADA: u32 = 41001;
const BOB: u32 = 41002;
const CLEO: u32 = 41003;
const DAN: u32 = 41004;
const SERVICE: u32 = 41005;
const NAMELESS: u32 = 41006;

const MACHINE: &str = r#"
printf '%s\n' root:x:0:0::/:/bin/sh ada:x:41001:100::/:/bin/sh bob:x:41002:100::/:/bin/sh cleo:x:41003:100::/:/bin/sh \
    dan:x:41004:100::/:/bin/sh web:x:41005:100::/:/usr/sbin/nologin >passwd
printf '%s\n' root:x:0: users:x:100: sre:x:4000:cleo >group
touch refloat
chmod 755 .
chmod 644 passwd group ./*.yaml
mkdir -m 700 home
chown 41001 home out control
mount --bind passwd /etc/passwd
mount --bind group /etc/group
mount --bind "$0" refloat
echo ready
exec tail -f /dev/null
"#;

const RUN: &str = "run book.yaml -i inventory.yaml";

fn env(gate: &str) -> LocalRun {
    LocalRun::with(&format!("\n  - {{ id: gate, {gate} }}\n  - {{ id: wipe, hosts: a, run: touch OUT/wiped }}\n"))
}

/// A machine on which Ada has the journal.
struct Machine<'d>(Going<'d>);

impl<'d> Machine<'d> {
    fn of(env: &'d LocalRun) -> Option<Self> {
        let probe = "printf 41001 >/proc/self/loginuid && unshare -mn setpriv --reuid 41001 true";
        let probe = env.program("sh", &["-c", probe]).capture();
        tier("users", if probe.code == Some(0) { Ok(()) } else { Err(probe.err) }).then(|| {
            let holder = env.spawn("machine", &mut env.behind(&["unshare", "-mn", "sh", "-ec", MACHINE], &[]));
            holder.says("out", "ready");
            Self(holder)
        })
    }

    /// refloat of somebody who logged in as one user and acts as another, as after sudo.
    fn sudo(&self, login: u32, uid: u32, line: &str) -> Command {
        let env = self.0.env;
        let pid = self.0.child.id();
        let script = format!(
            "printf {login} >/proc/self/loginuid; \
             exec nsenter -t {pid} -m -n -w setpriv --reuid {uid} --regid 100 --clear-groups ./refloat {line}"
        );
        let mut command = env.program("sh", &["-ec", &script]);
        command.env("HOME", env.path("home")).env("REFLOAT_STATE", env.path("home/state"));
        // the same for all, so that only the kernel tells them apart
        command.env("USER", "oncall").env_remove("SUDO_USER");
        command
    }

    fn by(&self, uid: u32, line: &str) -> CommandOutput {
        self.sudo(uid, uid, line).capture()
    }

    fn json(&self, line: &str) -> Value {
        let said = self.by(ADA, line);
        serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"))
    }

    /// Executes a run in Ada's account until it waits for approvers.
    fn start(&self, login: u32, line: &str) -> Going<'d> {
        let mut run = self.0.env.spawn("run", &mut self.sudo(login, ADA, line));
        until("it waits", || {
            assert!(run.child.try_wait().expect("ours").is_none(), "{}{}", run.text("out"), run.text("err"));
            run.text("out").contains("run: refloat approve ")
        });
        run
    }

    fn waiting(&self, key: &str) -> String {
        self.json("approve --output json")[0][key].as_str().expect("a gate waits").to_owned()
    }

    /// The command that approves what waits now.
    fn approval(&self) -> String {
        format!("approve {} --confirm {} --reason checked", self.waiting("run"), self.waiting("question"))
    }

    fn confirm(&self, answer: &str) -> String {
        format!("--confirm {answer}@{}", self.json("plan book.yaml -i inventory.yaml --output json")["plan"])
    }
}

#[test]
fn two_other_people_approve_once_each() {
    let env = env("confirm: { message: Wipe it?, approvers: 2 }");
    let Some(machine) = Machine::of(&env) else { return };
    machine.by(BOB, "approve").is(0, "No run waits");
    let run = machine.start(ADA, &format!("{RUN} --yes --reason INC-7"));
    let id = machine.waiting("run");
    let approve = machine.approval();
    run.says("out", "waiting for 2 approvals from anyone with a personal login, except oncall");
    run.says("out", &format!("refloat approve {id}"));
    assert_ne!(machine.by(BOB, "report").code, Some(0), "the journal stays private");
    machine.by(BOB, "approve").is(0, &format!("Wipe it?\n  to review it: refloat approve {id}"));
    machine.by(BOB, &format!("approve {id}")).is(4, approve.trim_end_matches("checked"));

    machine.by(ADA, &approve).is(4, "ada started or resumed this run");
    machine.by(0, &approve).is(4, "root is a system account");
    machine.by(SERVICE, &approve).is(4, "web is a system account");
    machine.by(NAMELESS, &approve).is(4, "cannot find uid 41006");
    for (line, code) in [(approve.as_str(), 4), ("approve", 0)] {
        machine.sudo(ADA, BOB, line).capture().is(code, "without sudo or su");
    }
    machine.by(BOB, &approve.replace("checked", "' '")).is(2, "expected a reason");
    machine.by(BOB, &approve).is(0, "waits for 1 more");
    machine.by(BOB, &approve).is(4, "bob has approved this already");
    assert!(!env.out("wiped"));

    let mut cleo = Terminal::start(&mut machine.sudo(CLEO, CLEO, &format!("approve {}", &id[..10])));
    for words in ["a: touch ", "ada (uid 41001)", "INC-7", "approved by bob", "Wipe it?", "Type approve or refuse"] {
        cleo.shows(words);
    }
    cleo.types("approve");
    cleo.shows("Reason: ");
    cleo.types("backup is there");
    cleo.shows("continues");
    run.end().is(0, "approved by cleo");
    assert!(env.out("wiped"));
    machine.by(DAN, &approve).is(4, "does not wait");

    for line in ["report", "why @1 gate", "why @1 wipe"] {
        machine.by(ADA, line).is(0, "approved by cleo (uid 41003): backup is there");
    }
    let report = machine.json("report --format json");
    let votes = events(&report, "voted").into_iter().map(|v| json!([v["uid"], v["reason"], v["at"].is_i64()]));
    assert_eq!(votes.collect::<Value>(), json!([[BOB, "checked", true], [CLEO, "backup is there", true]]));
    machine.by(ADA, "report --as-test").is(0, "cleo: approve");
}

#[test]
fn only_named_people_read_and_vote_and_a_refusal_voids_approvals() {
    let env = env("confirm: { message: Wipe it?, approvers: { at_least: 2, users: [bob], groups: [sre] } }");
    let Some(machine) = Machine::of(&env) else { return };
    let run = machine.start(ADA, &format!("{RUN} --yes"));
    let id = machine.waiting("run");
    let refuse = format!("approve {id} --refuse --reason 'still \x1b[2Jup'");
    for (line, code) in [("approve", 0), (&refuse, 4), (&machine.approval(), 4)] {
        let said = machine.by(DAN, line);
        said.is(code, "dan is not among the approvers: bob, group sre");
        assert!(!said.out.contains("Wipe"), "{said:?}");
    }
    machine.by(BOB, &machine.approval()).is(0, "Approved");
    machine.by(CLEO, &refuse).is(0, "Refused");
    run.end().is(4, r"refused by cleo: still \u{1b}[2Jup");
    let _run = machine.start(ADA, &format!("resume {id} --yes"));
    let again = machine.by(BOB, &machine.approval());
    again.is(0, r"refused by cleo (uid 41003): still \u{1b}[2Jup");
    again.is(0, "waits for 1 more");
    assert!(!env.out("wiped"));
}

#[test]
fn approvals_outlast_a_kill_and_a_cancel_unless_the_approver_resumes() {
    let env = env("confirm: { message: Wipe it?, approvers: 2 }");
    let Some(machine) = Machine::of(&env) else { return };
    let run = machine.start(ADA, &format!("{RUN} --yes"));
    let approve = machine.approval();
    machine.by(BOB, &approve).is(0, "waits for 1 more");
    run.signal(Signal::KILL);
    run.end();
    machine.by(CLEO, &approve).is(4, "does not wait");

    let run = machine.start(ADA, "resume");
    machine.by(BOB, &approve).is(4, "already");
    machine.by(ADA, "cancel @1").is(0, "");
    run.end().is(130, "cancelled while waiting for approval");
    let run = machine.start(ADA, "resume --yes");
    machine.by(BOB, &approve).is(4, "already");
    drop(run);

    let run = machine.start(BOB, "resume");
    machine.by(BOB, &approve).is(4, "bob started or resumed this run");
    machine.by(CLEO, &approve).is(0, "waits for 1 more");
    machine.by(DAN, &approve).is(0, "continues");
    run.end().is(0, "");
}

#[test]
fn another_answer_is_another_question() {
    let env = LocalRun::with(
        "\n  - { id: gate, ask: { message: Which?, approvers: 2 } }\
         \n  - { id: wipe, hosts: a, run: 'touch OUT/{{outputs.gate.answer}}' }\n",
    );
    let Some(machine) = Machine::of(&env) else { return };
    let run = machine.start(ADA, &format!("{RUN} {}", machine.confirm("cache")));
    let first = machine.approval();
    machine.by(BOB, &first).is(0, "answer     cache");
    machine.by(CLEO, &format!("approve {} --refuse --reason no", machine.waiting("run"))).is(0, "Refused");
    run.end().is(4, "");
    let run = machine.start(ADA, &format!("resume @1 {}", machine.confirm("data")));
    machine.by(CLEO, &first).is(4, "another question");
    machine.by(CLEO, &machine.approval()).is(0, "answer     data");
    machine.by(BOB, &machine.approval()).is(0, "continues");
    run.end().is(0, "");
    assert!(env.out("data") && !env.out("cache"));
}

#[test]
fn each_pass_of_a_loop_is_approved_by_itself() {
    let gate = "confirm: { message: Next?, approvers: 1 }";
    let params = "params: { all: { type: list, default: [x, x] } }";
    for body in [gate.to_owned(), format!("steps: [{{ id: inner, {gate} }}]")] {
        let env = LocalRun::with(&format!(" [{{ id: gate, for_each: params.all, {body} }}]\n{params}"));
        let Some(machine) = Machine::of(&env) else { return };
        let run = machine.start(ADA, &format!("{RUN} --yes"));
        let first = machine.approval();
        machine.by(BOB, &first).is(0, "item       \"x\"");
        until("the second pass", || run.text("out").matches("waiting for 1 approval").count() == 2);
        drop(run);
        let run = machine.start(ADA, "resume --yes");
        machine.by(BOB, &first).is(4, "another question");
        machine.by(BOB, &machine.approval()).is(0, "continues");
        run.end().is(0, "");
    }
}

#[test]
fn each_batch_is_approved_by_itself_and_a_refusal_is_not_tolerated() {
    let env = super::parallel::env(
        "
  - id: roll
    hosts: a:b
    rolling: 1
    tolerate: 1
    steps:
      - { id: gate, confirm: { message: Next?, approvers: 1 } }
      - { id: both, parallel_steps: true, steps: [{ id: one, run: 'LOG {{host.name}}' }, { id: two, run: 'LOG {{host.name}}' }] }
",
    );
    let Some(machine) = Machine::of(&env) else { return };
    std::os::unix::fs::chown(env.path("home-b"), Some(ADA), None).expect("ours");
    let run = machine.start(ADA, &format!("{RUN} --yes"));
    let first = machine.approval();
    machine.by(BOB, &first).is(0, "batch      a");
    until("the second batch", || run.text("out").matches("waiting for 1 approval").count() == 2);
    machine.by(BOB, &first).is(4, "another question");
    machine.by(BOB, &format!("approve {} --refuse --reason no", machine.waiting("run"))).is(0, "Refused");
    run.end().is(1, "refused by bob");
    assert_eq!(super::parallel::log(&env), "a a");
    let run = machine.start(ADA, "resume @1 --yes");
    machine.by(BOB, &machine.approval()).is(0, "batch      b");
    run.end().is(0, "");
    assert_eq!(super::parallel::log(&env), "a a b b");
}

#[test]
fn approvers_see_what_was_skipped() {
    let env = LocalRun::with(
        " [{ id: safe, hosts: a, require: { path: OUT/backup } }, { id: gate, confirm: { message: Go?, approvers: 1 } }]",
    );
    let Some(machine) = Machine::of(&env) else { return };
    machine.by(ADA, RUN).is(4, "");
    drop(machine.start(ADA, "resume @1 --yes --skip safe"));
    let run = machine.start(ADA, "resume");
    machine.by(BOB, &machine.approval()).is(0, "skipped    safe");
    run.end().is(0, "");
}

fn refloat(env: &LocalRun, line: &str) -> CommandOutput {
    env.refloat(&line.split(' ').collect::<Vec<_>>())
}

#[test]
fn no_option_goes_around_approvers() {
    for gate in [
        "confirm: { message: Go?, RULE }",
        "ask: { message: Which?, default: x, RULE }",
        "hosts: a, done_when: { path: / }, manual: { instructions: Unplug it., RULE }",
        "steps: [{ id: inner, ask: { message: Which?, default: x, RULE } }]",
    ] {
        let env = env(&gate.replace("RULE", "approvers: 1, deadline: 1s"));
        for verb in ["show", "plan", "check"] {
            refloat(&env, &format!("{verb} book.yaml -i inventory.yaml")).is(0, "then 1 other person must approve");
        }
        refloat(&env, &format!("{RUN} --yes --from wipe")).is(4, "in time");
        refloat(&env, "resume @1 --skip gate").is(4, "cannot skip `gate`: it needs approvers");
        refloat(&env, "resume @1 --yes --retry-failed").is(4, "in time");
        assert!(!env.out("wiped"), "{gate}");
    }
    let env = env("on_failure: ask, confirm: { message: Go?, approvers: 1 }");
    let plan: Value =
        serde_json::from_str(&refloat(&env, "plan book.yaml -i inventory.yaml --output json").out).expect("JSON");
    let plan = plan["plan"].as_str().expect("a digest");
    refloat(&env, &format!("{RUN} --confirm no@{plan} --confirm continue@{plan}")).is(4, "one of undo, stop;");
    assert!(!env.out("wiped"));
}

#[test]
fn a_test_simulates_approvers() {
    let env =
        LocalRun::with(" [{ id: gate, confirm: { message: Go?, approvers: { at_least: 2, users: [bob, cleo] } } }]");
    fs::create_dir(env.path("test")).expect("a folder");
    fs::rename(env.path("book.yaml"), env.path("test/talk.yaml")).expect("a runbook");
    for (approvals, code, words) in [
        ("{ gate: { bob: approve, cleo: approve } }", 0, ""),
        ("{}", 1, "add `approvals: { gate: { NAME: approve } }`"),
        ("{ gate: { bob: approve } }", 1, "too few approvals"),
        ("{ gate: { bob: approve, cleo: refuse } }", 1, "refused by cleo"),
        ("{ gate: { dan: approve } }", 3, "`dan` may not approve"),
    ] {
        let head = "test: test/talk\ninventory: { a: {} }\nanswers: { gate: 'yes' }";
        let text = format!("{head}\ncases: [{{ name: one, approvals: {approvals}, expect: {{ outcome: ok }} }}]\n");
        fs::write(env.path("test/talk.test.yaml"), text).expect("a file");
        refloat(&env, "test test/talk.test.yaml").is(code, words);
    }
}
