//! `TestEnv`: a temporary folder, and the environment in which a test runs refloat.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use tempfile::TempDir;

use super::{Capture as _, CommandOutput};

/// Paths are relative to the temporary folder. Commands start there and have no standard input. They inherit the
/// test's variables unless the environment is [`isolated`](Self::isolated). Runs print every event unless it is
/// [`folded`](Self::folded).
pub struct TestEnv {
    root: TempDir,
    cwd: PathBuf,
    inherit: bool,
    /// `None` removes an inherited variable.
    vars: BTreeMap<String, Option<OsString>>,
    /// They follow the arguments of each refloat command.
    flags: &'static [&'static str],
}

impl TestEnv {
    /// The path of refloat, for scripts that start it themselves: `REFLOAT_BIN`, or the one built with the tests.
    pub fn bin() -> &'static str {
        static NAMED: LazyLock<Option<String>> = LazyLock::new(|| std::env::var("REFLOAT_BIN").ok());
        NAMED.as_deref().unwrap_or(env!("CARGO_BIN_EXE_refloat"))
    }

    pub fn new() -> Self {
        Self::in_folder(tempfile::tempdir().expect("a folder"))
    }

    pub fn in_folder(root: TempDir) -> Self {
        // the user's own journal would have the runs of all tests
        let state = root.path().join(".local/state");
        Self { cwd: root.path().to_owned(), root, inherit: true, vars: BTreeMap::new(), flags: &[] }
            .with_var("XDG_STATE_HOME", state)
            .with_var("REFLOAT_EVENTS", "all")
            .with_var("REFLOAT_WARN_FREE", "0")
    }

    /// Commands start at the top of the repository.
    pub fn in_repository() -> Self {
        Self::new().with_cwd(env!("CARGO_MANIFEST_DIR"))
    }

    /// Has an empty folder `out`, and `inventory.yaml` with this machine as the host `a`.
    pub fn local() -> Self {
        let env = Self::new().with_home().with_state().with_control();
        env.mkdir("out");
        env.write("inventory.yaml", "inventory: test\nhosts: { a: { connect: { via: local } } }\n");
        env
    }

    /// Isolated, with this runbook as `r.yaml`. The hosts `a-1` and `a-2` of `i.yaml` are two homes on this machine.
    pub fn with_runbook(runbook: &str) -> Self {
        let env = Self::new().isolated().with_home().with_state_flag();
        let inventory = format!(
            "inventory: here\nhosts:\n  a-1: {{ connect: {{ via: local }} }}\n  \
             a-2: {{ connect: {{ via: exec, command: [env, \"HOME={}\"] }} }}\ngroups: {{ pair: {{ hosts: [ a-1, a-2 ] }} }}\n",
            env.mkdir("other-home").display()
        );
        env.write("i.yaml", &inventory);
        env.write("r.yaml", runbook);
        env
    }

    /// Commands inherit only `PATH`.
    pub fn isolated(mut self) -> Self {
        self.inherit = false;
        self.with_var("PATH", std::env::var_os("PATH").unwrap_or_default())
    }

    /// Runs print what users see by default: about a line a step.
    pub fn folded(self) -> Self {
        self.without_var("REFLOAT_EVENTS")
    }

    /// Commands start in this folder. Creates it if it is missing.
    pub fn with_cwd(mut self, folder: &str) -> Self {
        self.cwd = self.mkdir(folder);
        self
    }

    pub fn with_var(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.vars.insert(name.to_owned(), Some(value.as_ref().to_owned()));
        self
    }

    pub fn without_var(mut self, name: &str) -> Self {
        self.vars.insert(name.to_owned(), None);
        self
    }

    /// `HOME` is the temporary folder.
    pub fn with_home(self) -> Self {
        let home = self.root().to_owned();
        self.with_var("HOME", home)
    }

    /// `REFLOAT_STATE` is the folder `state`.
    pub fn with_state(self) -> Self {
        let state = self.path("state");
        self.with_var("REFLOAT_STATE", state)
    }

    /// Each refloat command ends with `--state state`.
    pub fn with_state_flag(self) -> Self {
        Self { flags: &["--state", "state"], ..self }
    }

    /// Control sockets go to the folder `control`.
    pub fn with_control(self) -> Self {
        let control = self.mkdir("control");
        self.with_var("XDG_RUNTIME_DIR", control)
    }

    pub fn root(&self) -> &Path {
        self.root.path()
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.root().join(name)
    }

    /// Creates a folder and its parents, and returns its path.
    pub fn mkdir(&self, name: &str) -> PathBuf {
        let path = self.path(name);
        fs::create_dir_all(&path).expect("a folder");
        path
    }

    /// Writes a file, and creates its folder if it is missing.
    pub fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
        fs::write(path, text).expect("a file");
    }

    /// Empty if the file is missing.
    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    pub fn chmod(&self, name: &str, mode: u32) {
        fs::set_permissions(self.path(name), Permissions::from_mode(mode)).expect("a mode");
    }

    /// Any program, in this environment.
    pub fn program(&self, program: &str, args: &[&str]) -> Command {
        let mut command = Command::new(program);
        command.args(args).current_dir(&self.cwd).stdin(Stdio::null());
        if !self.inherit {
            command.env_clear();
        }
        for (name, value) in &self.vars {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        command
    }

    /// refloat, started by a wrapper such as `strace -f`. The wrapper may be empty.
    pub fn behind(&self, wrapper: &[impl AsRef<str>], args: &[&str]) -> Command {
        let wrapper: Vec<&str> = wrapper.iter().map(AsRef::as_ref).collect();
        let words = [&wrapper[..], &[Self::bin()], args, self.flags].concat();
        self.program(words[0], &words[1..])
    }

    /// refloat with these arguments.
    pub fn command(&self, args: &[&str]) -> Command {
        self.program(Self::bin(), &[args, self.flags].concat())
    }

    /// refloat with the words of this line as arguments.
    pub fn line(&self, line: &str) -> Command {
        self.command(&line.split(' ').collect::<Vec<_>>())
    }

    /// The value of `--confirm` that says yes to the question of `refloat run` with these arguments.
    pub fn yes(&self, subject: &[&str]) -> String {
        let plan = self.refloat(&[&["plan", "--output", "json"], subject].concat());
        let plan: serde_json::Value = serde_json::from_str(&plan.out).unwrap_or_else(|_| panic!("no plan: {plan:?}"));
        format!("yes@{}", plan["plan"].as_str().expect("a digest"))
    }

    /// `refloat run` with the words of this line, and a yes to the question of a destructive run.
    pub fn agreed(&self, subject: &str) -> Command {
        let yes = self.yes(&subject.split(' ').collect::<Vec<_>>());
        self.line(&format!("run {subject} --confirm {yes}"))
    }

    /// Runs refloat to its end.
    #[track_caller]
    pub fn refloat(&self, args: &[&str]) -> CommandOutput {
        self.command(args).capture()
    }

    /// Runs refloat with the words of this line, and asserts its exit code.
    #[track_caller]
    pub fn ends(&self, code: i32, line: &str) -> CommandOutput {
        let output = self.line(line).capture();
        assert_eq!(output.code, Some(code), "{line}\n{}\n{}", output.out, output.err);
        output
    }
}
