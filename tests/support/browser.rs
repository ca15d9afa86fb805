//! Runs the scripts of `tests/fixtures/browser`, which drive Chromium. Screenshots go to `target/tmp/screenshots`.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use super::{not_quick, tier};

/// Chromium, and the packages that drive it.
pub struct Browser {
    program: PathBuf,
}

impl Browser {
    /// `None`: the tier `browser` is missing.
    pub fn find() -> Option<Self> {
        not_quick("a browser");
        let found = in_path("chromium").and_then(|program| in_path("node").and_then(|_| install()).map(|()| program));
        let here = tier("browser", found.clone().map(drop));
        if here { found.ok().map(|program| Self { program }) } else { None }
    }

    /// Runs a script of `tests/fixtures/browser`, which must succeed.
    pub fn run(&self, script: &str, args: &[&str]) {
        self.run_behind(&[], script, args);
    }

    /// The same behind a wrapper, such as the one that enters the network of a lab.
    pub fn run_behind(&self, wrapper: &[String], script: &str, args: &[&str]) {
        let mut words = wrapper.iter().map(String::as_str).chain(["node"]);
        let mut node = Command::new(words.next().expect("a program"));
        node.args(words);
        node.arg(root().join("tests/fixtures/browser").join(script)).args(args).env("BROWSER_PROGRAM", &self.program);
        node.env("BROWSER_PACKAGES", built("browser")).env("BROWSER_PICTURES", built("screenshots"));
        succeed(&mut node).unwrap_or_else(|why| panic!("{script} {args:?}: {why}"));
    }
}

/// With `REFLOAT_WRITE`, copies a screenshot to `docs`.
pub fn publish(name: &str) {
    if std::env::var_os("REFLOAT_WRITE").is_some() {
        fs::copy(built("screenshots").join(name), root().join("docs").join(name)).expect("copied");
    }
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// A folder in the build folder.
fn built(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    fs::create_dir_all(&folder).expect("a folder");
    folder
}

fn in_path(name: &str) -> Result<PathBuf, String> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&path).map(|folder| folder.join(name)).find(|file| file.is_file());
    found.ok_or_else(|| format!("{name} is not in PATH"))
}

/// Installs the pinned packages, unless they are there.
fn install() -> Result<(), String> {
    const PINNED: &str = include_str!("../fixtures/browser/package-lock.json");
    let folder = built("browser");
    let lock = File::create(folder.join("lock")).expect("a file");
    lock.lock().expect("locked");
    if fs::read_to_string(folder.join("installed")).is_ok_and(|installed| installed == PINNED) {
        return Ok(());
    }
    fs::write(folder.join("package.json"), include_str!("../fixtures/browser/package.json")).expect("written");
    fs::write(folder.join("package-lock.json"), PINNED).expect("written");
    let args = ["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"];
    succeed(Command::new("npm").args(args).current_dir(&folder)).map_err(|why| format!("npm ci: {why}"))?;
    fs::write(folder.join("installed"), PINNED).map_err(|error| error.to_string())
}

fn succeed(command: &mut Command) -> Result<(), String> {
    let output = command.output().map_err(|error| error.to_string())?;
    if output.status.success() {
        print!("{}", String::from_utf8_lossy(&output.stdout));
        Ok(())
    } else {
        Err(String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
    }
}
