//! A fixture for an operator's controller: the binary, its folders, its output and its journal.

use std::fs;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use refloat::lab::Fault;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use super::lab::TestLab;
use super::{Capture as _, CommandOutput, TestEnv, until};

/// Longer than any run of these tests takes on a busy machine.
const PATIENCE: &str = "120";

/// What a test cannot say of hosts: how much room a file needs, what somebody else changes meanwhile, and what only some of
/// them do not see.
const BEYOND: [&str; 3] = ["no room in ", "has been modified since", "it reaches no other host either"];

/// A controller inside a lab's network.
pub struct Controller<'a> {
    pub lab: &'a TestLab,
    env: TestEnv,
    outside: bool,
    broken: bool,
    replays: bool,
    /// The seconds after which a command is ended.
    patience: &'static str,
}

/// A run that was written down.
#[derive(Debug)]
pub struct Ran {
    pub said: CommandOutput,
    pub report: Value,
}

impl<'a> Controller<'a> {
    pub fn at(lab: &'a TestLab) -> Self {
        let env = TestEnv::new().with_cwd("here").with_state().with_control();
        // the lock and the claims of this machine itself are in this home
        let home = env.path("here");
        Self { lab, env: env.with_var("HOME", home), outside: false, broken: false, replays: false, patience: PATIENCE }
    }

    /// The same fixture with one more variable in its environment.
    pub fn env(mut self, name: &str, value: &str) -> Self {
        self.env = self.env.with_var(name, value);
        self
    }

    /// The same fixture for commands that do the work of several.
    pub fn patient(mut self) -> Self {
        self.patience = "600";
        self
    }

    /// The same fixture in the network of this machine.
    pub fn outside(mut self) -> Self {
        self.outside = true;
        self
    }

    /// The same fixture, at which each run must go the same way on simulated hosts that are what it has seen.
    pub fn replaying(mut self) -> Self {
        self.replays = true;
        self
    }

    /// The same fixture when all else is down as well: no names are resolved, and there is no home folder. The lab's network
    /// has no default route.
    pub fn broken(mut self) -> Self {
        self.broken = true;
        self.env("HOME", "/nowhere/home")
    }

    /// A place of this fixture: `state`, `control` (the control sockets), `here` (the working folder), or a file to make.
    pub fn path(&self, name: &str) -> PathBuf {
        self.env.path(name)
    }

    /// Writes a file beside the others, and gives its path as the command line takes it.
    pub fn write(&self, name: &str, text: &str) -> String {
        self.env.write(name, text);
        self.path(name).display().to_string()
    }

    /// The lab's own inventory.
    pub fn inventory(&self) -> String {
        self.lab.inventory_path().display().to_string()
    }

    fn words(&self, args: &[&str]) -> Vec<String> {
        // in the foreground: in a process group of its own it could not read from the terminal
        let program = ["timeout", "--foreground", "-k", "5", self.patience, TestEnv::bin()];
        let mut enter = if self.outside { Vec::new() } else { self.lab.enter() };
        if self.broken {
            let hide = "mount --bind /dev/null /etc/resolv.conf; exec \"$@\"";
            enter.extend(["unshare", "--mount", "sh", "-ec", hide, "sh"].map(str::to_owned));
        }
        enter.into_iter().chain(program.iter().chain(args).map(|&word| word.to_owned())).collect()
    }

    fn command(&self, vars: &[(&str, &str)], words: &[String]) -> Command {
        let mut command = self.env.program(&words[0], &[]);
        command.args(&words[1..]).envs(vars.iter().copied());
        command
    }

    /// The program with these arguments and no terminal.
    pub fn refloat(&self, args: &[&str]) -> CommandOutput {
        self.refloat_with(&[], args)
    }

    /// The command of refloat in the lab, with more variables in its environment.
    pub fn typed(&self, vars: &[(&str, &str)], args: &[&str]) -> Command {
        self.command(vars, &self.words(args))
    }

    /// The same as [`Self::refloat`], with more variables in its environment.
    pub fn refloat_with(&self, vars: &[(&str, &str)], args: &[&str]) -> CommandOutput {
        self.typed(vars, args).capture()
    }

    /// Kills the programs of this controller and their connections, as a laptop does that loses power.
    pub fn kill_all(&self) {
        let own = format!("HOME={}\0", self.path("here").display());
        for entry in fs::read_dir("/proc").expect("processes").flatten() {
            let is_own =
                fs::read(entry.path().join("environ")).is_ok_and(|it| String::from_utf8_lossy(&it).contains(&own));
            let pid = entry.file_name().to_str().and_then(|it| Pid::from_raw(it.parse().ok()?));
            // it may have ended with another
            if let Some(pid) = pid
                && is_own
            {
                let _ = kill_process(pid, Signal::KILL);
            }
        }
    }

    /// The program at a terminal of its own: when it asks, something happens `meanwhile`, and then `typed` is typed.
    pub fn at_a_terminal(&self, args: &[&str], meanwhile: impl FnOnce(), typed: &str) -> CommandOutput {
        let line = shlex_join(&self.words(args));
        // util-linux `script` gives the terminal; its input stays open until the program has ended
        let mut command = self.command(&[], &["script", "-qec", &line, "/dev/null"].map(str::to_owned));
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the program starts");
        let mut keys = child.stdin.take().expect("keys");
        let mut screen = child.stdout.take().expect("a screen");
        let mut out = Vec::new();
        let mut byte = [0];
        while !out.ends_with(b"or no to stop: ") && screen.read(&mut byte).is_ok_and(|n| n > 0) {
            out.push(byte[0]);
        }
        assert!(out.ends_with(b"to stop: "), "it asks nothing: {}", String::from_utf8_lossy(&out));
        meanwhile();
        keys.write_all(typed.as_bytes()).expect("it reads");
        screen.read_to_end(&mut out).expect("its words");
        drop(keys);
        let rest = child.wait_with_output().expect("it ends");
        CommandOutput::of(&Output { stdout: out, ..rest })
    }

    /// `refloat run`, and its report: the journal is whole, and the report tells the exit code of the program.
    pub fn run(&self, args: &[&str]) -> Ran {
        let said = self.refloat(&[&["run"], args].concat());
        self.ran(said)
    }

    /// `refloat run` for programs: the events as they come, without a report; of a wrong text its mistakes.
    pub fn run_for_programs(&self, args: &[&str]) -> Ran {
        let said = self.refloat(&[&["run", "--output", "json"], args].concat());
        if said.code == Some(3) {
            let report = serde_json::from_str(&said.out).expect("one document");
            return Ran { said, report };
        }
        let events = said.out.lines().map(|line| serde_json::from_str(line).expect("one event a line"));
        let report = serde_json::json!({ "events": events.collect::<Vec<Value>>() });
        Ran { said, report }
    }

    /// What was written down of the latest run.
    pub fn ran(&self, said: CommandOutput) -> Ran {
        let verified = self.refloat(&["report", "--verify"]);
        assert_eq!(verified.code, Some(0), "{verified:?}\n{said:?}");
        let report = self.refloat(&["report", "--format", "json"]);
        assert_eq!(report.code, Some(0), "{report:?}");
        let report: Value = serde_json::from_str(&report.out).expect("JSON");
        assert_eq!(report["exit"].as_i64(), said.code.map(i64::from), "{said:?}\n{report:#}");
        if self.replays {
            self.goes_alike(&report);
        }
        Ran { said, report }
    }

    /// The same runbook goes the same way on simulated hosts that are what this run has seen.
    fn goes_alike(&self, report: &Value) {
        let run = report["run"].as_str().expect("a run");
        let again = self.refloat(&["test", "--from", run]);
        let closed = report["events"].as_array().and_then(|events| events.last()).expect("events");
        let beyond = BEYOND.iter().any(|words| closed["reason"].as_str().is_some_and(|reason| reason.contains(words)));
        assert_eq!(again.code, Some(i32::from(beyond)), "{again:?}\n{closed:#}");
    }

    /// The digest of the plan, to be confirmed.
    pub fn plan(&self, subject: &[&str]) -> String {
        let plan = self.refloat(&[&["plan", "--output", "json"], subject].concat());
        assert_eq!(plan.code, Some(0), "{plan:?}");
        let plan: Value = serde_json::from_str(&plan.out).expect("JSON");
        plan["plan"].as_str().expect("a digest").to_owned()
    }

    /// Nothing of a run is left: no master, no socket, no runner, no run folder, no staged file.
    pub fn nothing_is_left(&self, hosts: &[&str]) {
        let left: Vec<_> = fs::read_dir(self.path("control")).expect("a folder").collect();
        assert!(left.is_empty(), "control sockets: {left:?}");
        let control = self.path("control").display().to_string();
        let masters: Vec<String> = fs::read_dir("/proc")
            .expect("processes")
            .filter_map(|entry| fs::read_to_string(entry.ok()?.path().join("cmdline")).ok())
            .filter(|line| line.contains(&control))
            .collect();
        assert!(masters.is_empty(), "masters: {masters:?}");
        for host in hosts {
            // but for what was there before, which an undo of the last run would need
            let find = r"sudo -n find / \( -path /proc -o -path /usr -o -path /sys -o -path /dev \) -prune -o -name '.refloat*' -prune -print |
                while read -r left; do
                    sudo -n find $left -name '*.kept' | grep -q . || echo $left
                    sudo -n find $left -type f ! -path '*.kept*' ! -name over ! -name reserve
                done";
            assert_eq!(self.lab.say(host, find), "", "{host}");
            // the brackets keep the search from finding itself
            until("the end of the runners", || self.lab.try_say(host, "pgrep -f -- '-s [r]efloat'").0 == Some(1));
        }
    }
}

impl Ran {
    /// The events of a kind.
    pub fn events<'r>(&'r self, kind: &'r str) -> impl Iterator<Item = &'r Value> {
        self.report["events"].as_array().into_iter().flatten().filter(move |event| event["event"] == kind)
    }

    /// The last event.
    pub fn closed(&self) -> &Value {
        self.events("run_closed").last().expect("a run that ended")
    }

    /// The run ended with this code at this step, and says so with this text, in its output as well.
    pub fn ended(&self, code: i32, step: &str, text: &str) {
        let closed = self.closed();
        assert_eq!(self.said.code, Some(code), "{:#}\n{}\n{}", closed, self.said.out, self.said.err);
        assert_eq!(closed["step"], step, "{closed:#}");
        let reason = closed["reason"].as_str().expect("a reason");
        assert!(reason.contains(text), "{text:?} is not in {reason:?}");
        let shown = self.said.out.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(shown.contains(&text.split_whitespace().collect::<Vec<_>>().join(" ")), "{}", self.said.out);
    }

    /// The keys of the units that began, as `step host`.
    pub fn began(&self) -> Vec<String> {
        let units = self.events("units_started").flat_map(|event| event["units"].as_array().into_iter().flatten());
        let name = |unit: &Value| {
            let text = |name: &str| unit["unit"][name].as_str().unwrap_or_default().to_owned();
            format!("{} {}", text("step"), text("about"))
        };
        units.map(name).collect()
    }
}

/// Breaks the lab.
pub fn fault(lab: &TestLab, line: &str) {
    let words: Vec<&str> = line.split(' ').collect();
    lab.fault(&Fault::parse(&words).expect("a fault")).unwrap_or_else(|e| panic!("{line}: {e}"));
}

/// A Consul server's answer on its own API; null when there is none.
pub fn api(lab: &TestLab, host: &str, path: &str) -> Value {
    let ask = "exec 3<>/dev/tcp/127.0.0.1/8500 && printf 'GET %s HTTP/1.0\\r\\n\\r\\n' ";
    let (_, text) = lab.try_say(host, &format!("{ask} {path} >&3 && sed '1,/^\\r$/d' <&3"));
    serde_json::from_str(&text).unwrap_or(Value::Null)
}

/// A file of this project.
pub fn project(path: &str) -> String {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path).display().to_string()
}

fn shlex_word(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

fn shlex_join(words: &[String]) -> String {
    words.iter().map(|word| shlex_word(word)).collect::<Vec<_>>().join(" ")
}
