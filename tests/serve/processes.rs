//! The processes of a server's jobs, and ways to kill them.

use std::fs;
use std::path::Path;

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use serde_json::Value;

use super::server::Server;

/// The process of a job.
pub struct Process {
    pub pid: Pid,
    pub job: String,
    /// `run`, `resume`, `check` or `drill`.
    pub verb: String,
}

pub fn of(server: &Server) -> Vec<Process> {
    let process = |pid: i32| {
        let verb = verb(server, pid)?;
        let variables = read(pid, "environ")?;
        let job: Value = variables.split('\0').find_map(|one| one.strip_prefix("REFLOAT_JOB="))?.parse().ok()?;
        let job = job["label"].as_str()?.strip_prefix("job ")?.to_owned();
        Some(Process { pid: Pid::from_raw(pid)?, job, verb })
    };
    all().filter_map(process).collect()
}

/// The number of a server's processes with this verb, whether they are jobs or not.
pub fn count(server: &Server, wanted: &str) -> usize {
    all().filter(|pid| verb(server, *pid).is_some_and(|verb| verb == wanted)).count()
}

/// The verb of a process, if the server has started it.
fn verb(server: &Server, pid: i32) -> Option<String> {
    let parent: u32 = read(pid, "stat")?.rsplit_once(") ")?.1.split(' ').nth(1)?.parse().ok()?;
    let line = (parent == server.process.id()).then(|| read(pid, "cmdline"))??;
    Some(line.split('\0').nth(1)?.to_owned())
}

fn read(pid: i32, name: &str) -> Option<String> {
    fs::read_to_string(format!("/proc/{pid}/{name}")).ok()
}

fn all() -> impl Iterator<Item = i32> {
    fs::read_dir("/proc").expect("Linux").flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// Kills a server and the processes of its jobs, as a crash of its machine does. Returns those.
pub fn crash(server: Server) -> Vec<Process> {
    kill_process(Pid::from_child(&server.process), Signal::STOP).expect("it lives");
    let processes = of(&server);
    for process in &processes {
        // one that has no group yet dies with the server's
        let _ = kill_process_group(process.pid, Signal::KILL);
    }
    drop(server);
    processes
}

/// Whether a folder for temporary files has a lab, or a lab's processes outlive it.
pub fn has_lab(folder: &Path) -> bool {
    let prefix = format!("{}/refloat-job-lab-", folder.display());
    let is_of_lab = |line: String| line.contains(&prefix) && line.contains("/script/");
    fs::read_dir(folder).expect("a folder").flatten().any(|entry| entry.path().to_string_lossy().starts_with(&prefix))
        || all().any(|pid| fs::read_to_string(format!("/proc/{pid}/cmdline")).is_ok_and(is_of_lab))
}
