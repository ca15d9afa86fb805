//! Names the commit in the version, has cargo watch it and the built-in files, and links debug builds for a quick start.

use std::path::Path;
use std::process::Command;

fn main() {
    for path in ["runbooks", "templates", "docs"] {
        println!("cargo::rerun-if-changed={path}");
    }
    // The tests start the program thousands of times. At a fixed address, the loader need not relocate half a million pointers.
    if is_debug() && std::env::var("TARGET").is_ok_and(|target| target.ends_with("-linux-gnu")) {
        println!("cargo::rustc-link-arg=-no-pie");
    }
    let commit = commit().map(|commit| format!(" ({commit})")).unwrap_or_default();
    println!("cargo::rustc-env=REFLOAT_VERSION={}{commit}", env!("CARGO_PKG_VERSION"));
}

fn is_debug() -> bool {
    std::env::var("PROFILE").is_ok_and(|profile| profile == "debug")
}

/// The commit and its day, as `abcdef123 2026-12-20`. A package knows the commit alone.
fn commit() -> Option<String> {
    if let Ok(info) = std::fs::read_to_string(".cargo_vcs_info.json") {
        let (_, rest) = info.split_once("\"sha1\": \"")?;
        return rest.get(..9).map(str::to_owned);
    }
    // a debug build would be built again after each commit, and a folder above may be another project's
    if is_debug() || !Path::new(".git").exists() {
        return None;
    }
    // git adds a line with each commit and checkout; a file that is missing would mean a build at each call
    let log = git(&["rev-parse", "--git-path", "logs/HEAD"]).filter(|log| Path::new(log).exists());
    let moved = log.or_else(|| git(&["rev-parse", "--git-path", "HEAD"]))?;
    println!("cargo::rerun-if-changed={moved}");
    git(&["log", "-1", "--abbrev=9", "--format=%h %cs"])
}

fn git(words: &[&str]) -> Option<String> {
    let output = Command::new("git").args(words).output().ok().filter(|output| output.status.success())?;
    String::from_utf8(output.stdout).ok().map(|text| text.trim().to_owned()).filter(|text| !text.is_empty())
}
