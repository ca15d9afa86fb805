//! Labs for tests: detects this machine's capabilities, and removes each lab when its test ends.

use std::ops::Deref;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;

use refloat::lab::{Isolation, Kit, Lab, LabEnvironment, LabManager, LabSpec, best_mode, needs};
use tempfile::TempDir;

use super::{TestEnv, not_quick, tier};

/// Whether labs of namespaces can be made here.
pub fn namespaces() -> bool {
    let mode = best_mode();
    let missing = if mode == Isolation::Loopback { Isolation::User } else { mode };
    let missing = needs(&machine().path, missing, LabManager::Runit);
    tier("namespaces", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })
}

/// Whether sshd can be run here, without namespaces.
pub fn sshd() -> bool {
    let missing = needs(&machine().path, Isolation::Loopback, LabManager::Runit);
    tier("sshd", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })
}

/// Whether hosts with systemd can be made here.
pub fn systemd() -> bool {
    let missing = needs(&machine().path, best_mode(), LabManager::Systemd);
    tier("systemd", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })
}

/// Whether labs with Consul can be made here; fetches Consul, once for all tests.
pub fn consul() -> bool {
    namespaces() && tier("consul", consul_program().map(drop))
}

/// Whether labs with nginx and haproxy can be made here.
pub fn web() -> bool {
    let missing = Kit::built_in("web").missing(&machine());
    namespaces() && tier("web", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })
}

/// The Consul of the tests.
pub fn consul_program() -> Result<PathBuf, String> {
    static FOUND: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let obtain = || Kit::built_in("consul").obtain(&machine(), &mut |_| {}).map_err(|e| e.to_string());
    FOUND.get_or_init(|| obtain().map(|mut all| all.remove(0).1)).clone()
}

/// This machine, as the tests see it: the cache is in the build folder, and the demo has the same.
pub fn machine() -> LabEnvironment {
    LabEnvironment {
        path: std::env::var_os("PATH").unwrap_or_default(),
        cache: Path::new(env!("CARGO_TARGET_TMPDIR")).join("refloat"),
        ..LabEnvironment::default()
    }
}

/// Takes a lab down once this process has died. Ctrl-C or a timeout runs no `Drop`, and the lab would slow down later tests.
fn remove_after_death(lab: &Path) -> Child {
    Command::new("sh")
        .args(["-c", r#"read -r _; exec "$0" lab --dir "$1" down"#, TestEnv::bin()])
        .arg(lab)
        .process_group(0)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap()
}

/// A lab that is taken away with the test.
pub struct TestLab {
    lab: Lab,
    remover: Child,
    _folder: TempDir,
}

impl TestLab {
    /// The unseal keys or the management token, without end.
    pub fn secrets(&self) -> impl Iterator<Item = String> + use<> {
        let values = std::fs::read_to_string(self.inventory_path().with_file_name("values.json")).unwrap_or_default();
        let values: serde_json::Value = serde_json::from_str(&values).unwrap_or_default();
        let keys = values["values"]["init"]["map"]["keys"]["list"].as_array().into_iter().flatten();
        let tokens =
            self.env().unwrap().into_iter().filter(|(name, _)| name == "CONSUL_HTTP_TOKEN").map(|(_, token)| token);
        keys.map(|key| key["secret"].as_str().unwrap().to_owned()).chain(tokens).collect::<Vec<_>>().into_iter().cycle()
    }

    /// Makes a lab.
    pub fn up(spec: LabSpec) -> Self {
        not_quick("a lab");
        let folder = tempfile::tempdir().unwrap();
        let dir = folder.path().join("lab");
        let remover = remove_after_death(&dir);
        let lab = Lab::up(&dir, spec, &machine(), &mut |_| {}).unwrap_or_else(|e| panic!("{e}"));
        Self { lab, remover, _folder: folder }
    }

    /// What a command says on a host, its end trimmed; a failure of the command is a failure of the test.
    pub fn say(&self, host: &str, script: &str) -> String {
        let (code, text) = self.try_say(host, script);
        assert_eq!(code, Some(0), "{host}: {script}: {text}");
        text
    }

    /// Exit code and both streams of a command on a host.
    pub fn try_say(&self, host: &str, script: &str) -> (Option<i32>, String) {
        let output = self.lab.exec(host, &["bash", "-c", script]).unwrap();
        let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        (output.status.code(), text.trim().to_owned())
    }
}

impl Deref for TestLab {
    type Target = Lab;

    fn deref(&self) -> &Lab {
        &self.lab
    }
}

impl Drop for TestLab {
    fn drop(&mut self) {
        drop(self.remover.kill().and_then(|()| self.remover.wait()));
        if let Err(error) = Lab::remove(self.lab.dir())
            && !matches!(error, refloat::lab::LabError::NotUp { .. })
        {
            eprintln!("{error}");
        }
    }
}
