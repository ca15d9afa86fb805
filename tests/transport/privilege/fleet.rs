//! Lab hosts that want passwords, and a controller for them.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::Command;

use refloat::lab::{Fault, Isolation, LabSpec, best_mode};

use crate::support::lab::{TestLab, namespaces};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv, tier, until};

/// The password of all users, with what a shell would interpret.
pub const PASSWORD: &str = " -n Tr0ub4dor 'ä\" $x \\n%s";

/// A part of it that no escaping changes.
pub const CANARY: &str = "Tr0ub4dor";

pub struct Fleet {
    pub lab: TestLab,
    env: TestEnv,
}

impl Fleet {
    /// Hosts `node-1` and so on; none where this machine cannot make them.
    pub fn up(hosts: u16) -> Option<Self> {
        let missing =
            ["doas", "su", "script", "strace"].into_iter().find(|name| !Path::new("/usr/bin").join(name).exists());
        let missing = missing.or_else(|| (best_mode() != Isolation::Root).then_some("root"));
        if !namespaces() || !tier("privilege", missing.map_or(Ok(()), |what| Err(format!("needs {what}")))) {
            return None;
        }
        let lab = TestLab::up(LabSpec::numbered("node", hosts, "nodes"));
        let env = TestEnv::new().with_home().with_state().with_var("RIGHT", PASSWORD).with_var("WRONG", "not-this-one");
        let root = env.root().to_owned();
        let fleet = Self { lab, env: env.with_var("TMPDIR", &root).with_var("XDG_RUNTIME_DIR", &root) };
        for n in 1..=hosts {
            fleet.root(n, include_str!("host.sh"));
            fleet.set_password(n, "root ops app", PASSWORD);
        }
        Some(fleet)
    }

    /// Runs a script as root on a host.
    pub fn root(&self, n: u16, script: &str) {
        let run = Fault::run(&format!("node-{n}"), script);
        self.lab.fault(&run).unwrap_or_else(|error| panic!("{script}: {error}"));
    }

    /// The output of such a script.
    pub fn output(&self, n: u16, script: &str) -> String {
        self.root(n, &format!("set +e; ({script}) >/run/output 2>&1; chmod 644 /run/output"));
        self.lab.say(&format!("node-{n}"), "cat /run/output")
    }

    pub fn set_password(&self, n: u16, users: &str, password: &str) {
        let password = shlex::try_quote(password).unwrap();
        self.root(n, &format!("for u in {users}; do printf '%s:%s\\n' $u {password}; done | chpasswd -c SHA512"));
    }

    /// How many failures `pam_faillock` has counted on a host since the last call.
    pub fn failures(&self, n: u16) -> usize {
        self.output(n, "faillock | grep -c ' V$'; rm -f /run/faillock/*").parse().unwrap()
    }

    /// Starts the sshd of a host again.
    pub fn restart_sshd(&self, n: u16) {
        self.root(n, "sv -w 60 restart sshd");
        until("sshd", || self.lab.try_say(&format!("node-{n}"), "true").0 == Some(0));
    }

    /// The controller's working folder, home, state and temporary files.
    pub fn folder(&self) -> &Path {
        self.env.root()
    }

    pub fn write(&self, name: &str, text: impl AsRef<[u8]>) {
        fs::write(self.env.path(name), text).unwrap();
    }

    /// Writes `hosts.yaml` with the `connect` keys of each host, and `book.yaml` with these steps.
    pub fn prepare(&self, connect: &[&str], steps: &str) {
        let config = self.lab.ssh_config_path();
        let mut text = format!("inventory: lab\nconnect: {{ user: ops, ssh_config: {} }}\nhosts:\n", config.display());
        for (n, (host, keys)) in self.lab.hosts().iter().zip(connect).enumerate() {
            writeln!(text, "  node-{}: {{ address: {}, connect: {{ {keys} }} }}", n + 1, host.address).unwrap();
        }
        self.write("hosts.yaml", text);
        self.write("book.yaml", format!("runbook: test/become\ntitle: Other users\nrisk: reversible\nsteps:{steps}"));
    }

    /// refloat behind the words of `before`, with the variables `RIGHT` and `WRONG`.
    pub fn command(&self, before: &str, args: &str) -> Command {
        let mut wrapper = self.lab.enter();
        wrapper.extend(before.split_whitespace().map(str::to_owned));
        self.env.behind(&wrapper, &args.split(' ').collect::<Vec<_>>())
    }

    /// All that refloat prints without a terminal; it must end with this exit code.
    #[track_caller]
    pub fn refloat(&self, args: &str, exit: i32) -> String {
        printed(&mut self.command("timeout 200", args), exit)
    }

    pub fn terminal(&self, args: &str) -> Terminal {
        Terminal::start(&mut self.command("setsid --ctty", args))
    }

    pub fn last_run(&self) -> String {
        let runs = fs::read_dir(self.folder().join("state/blobs")).unwrap();
        runs.map(|run| run.unwrap().file_name().into_string().unwrap()).max().unwrap()
    }
}

#[track_caller]
pub fn printed(command: &mut Command, exit: i32) -> String {
    let output = command.capture();
    output.is(exit, "");
    output.all()
}
