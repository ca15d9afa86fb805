//! Simulates the scripts of `copy`. A simulated host has no `cksum`, so all its checksums are SHA-256.

use crate::simulated::{
    ScriptCall, ScriptSimulations, SimulatedBackup, SimulatedContent, SimulatedFile, SimulatedMachine, bad, good,
    sha256,
};
use refloat_transport::CommandAnswer;

use super::scripts::GONE;

/// The index of a script's first own argument, after those that all receiver scripts share.
const OWN: usize = 9;

pub(super) const CALLS: ScriptSimulations = &[
    ("copy-source", source),
    ("copy-sum", |call, host| {
        let staged = host.staged.get(call.arg(1)).and_then(|item| item.content().map(<[u8]>::to_vec));
        match staged.or_else(|| host.files.read(call.arg(1))) {
            Some(content) => good(format!("{}\n", sha256(&content))),
            None => bad(GONE, format_args!("{} has gone", call.arg(1))),
        }
    }),
    ("copy-send", crate::simulated::cat),
    ("copy-target", target),
    ("copy-room", room),
    ("copy-create", room),
    ("copy-receive", |call, host| fill(call, host, call.stdin.to_vec())),
    ("copy-duplicate", |call, host| {
        let content = host.files.read(call.arg(OWN)).unwrap_or_default();
        fill(call, host, content)
    }),
    ("copy-seal", seal),
    ("copy-unstage", |call, host| {
        host.staged.retain(|path, _| !name(path).starts_with(name(call.arg(1))));
        good("")
    }),
    ("copy-commit", commit),
    ("copy-undo", undo),
];

fn name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// The destination path and its current item.
fn place(call: &ScriptCall<'_>, host: &SimulatedMachine) -> (String, Option<SimulatedFile>) {
    let path = if call.arg(6) == "follow" { host.files.through(call.arg(0)) } else { call.arg(0).to_owned() };
    let now = host.files.get(&path);
    (path, now)
}

fn source(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let path = call.arg(0);
    match host.files.get(&host.files.through(path)) {
        Some(SimulatedFile { kind: SimulatedContent::File(content), mode, .. }) => {
            good(format!("sha256 {} {mode} {}\n", content.len(), sha256(&content)))
        }
        Some(_) => bad(1, format_args!("{path} is a folder; pack it with tar first")),
        None => {
            host.unknown.insert(format!("file {path}"));
            bad(1, format_args!("{path} does not exist"))
        }
    }
}

fn target(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let (path, now) = place(call, host);
    let Some(item) = now else { return good(format!("sha256 - wrong\n{path}\n")) };
    match &item.kind {
        SimulatedContent::Link(_) => {
            bad(4, format_args!("{path} is a symbolic link; add follow: true to write through it"))
        }
        SimulatedContent::Folder => bad(6, format_args!("{path} is a folder")),
        SimulatedContent::File(content) => {
            let right = if item.belongs_to(call.access(3)) { "right" } else { "wrong" };
            good(format!("sha256 {} {right}\n{path}\n", content.len()))
        }
    }
}

/// Fails only if the disk is completely full.
fn room(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let (path, _) = place(call, host);
    let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
    if host.free(&path) > 0 {
        return good("");
    }
    bad(crate::permissions::NO_ROOM, format_args!("no room in {folder}: 0 KiB are free"))
}

fn fill(call: &ScriptCall<'_>, host: &mut SimulatedMachine, content: Vec<u8>) -> CommandAnswer {
    host.staged.insert(call.arg(1).to_owned(), call.own(SimulatedContent::File(content)));
    good("")
}

fn seal(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let (_, now) = place(call, host);
    let Some(staged) = host.staged.get_mut(call.arg(1)) else { return bad(GONE, "the staged copy is missing") };
    match &now {
        Some(was) => staged.give([&was.owner, &was.group, &was.mode]),
        None => staged.give(["", "", call.arg(OWN)]),
    }
    staged.give(call.access(3));
    good("sealed\n")
}

fn commit(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let (path, now) = place(call, host);
let size = call.arg(OWN + 1);
    if call.arg(OWN) == "same" {
        return good(format!("same {size}\n"));
    }
    let staged = host.staged.keys().find(|staged| name(staged) == name(call.arg(1))).cloned();
    let Some(made) = staged.and_then(|staged| host.staged.remove(&staged)) else {
        return bad(GONE, "the staged copy is missing");
    };
    call.keep(host, SimulatedBackup::Replaced { was: now, by: call.arg(OWN + 3).to_owned() });
    host.files.set(&path, Some(made));
    good(format!("changed {size}\n"))
}

fn undo(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let (path, now) = place(call, host);
    let (was, by) = match call.record(host) {
        Some(SimulatedBackup::Replaced { was, by }) if was != now => (was, by),
        _ => return good("same\n"),
    };
    let ours =
        |item: &SimulatedFile| item.holds(&by) || was.as_ref().is_some_and(|was| was.content() == item.content());
    if now.as_ref().is_some_and(|item| !ours(item)) {
        return bad(8, format_args!("{path} has been modified since"));
    }
    host.files.set(&path, was);
    good("changed\n")
}
