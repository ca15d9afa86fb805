//! Simulates the scripts of `file`.

use crate::simulated::{
    ScriptCall, ScriptSimulations, SimulatedBackup, SimulatedContent, SimulatedFile, SimulatedMachine, bad, good,
};
use refloat_transport::CommandAnswer;

pub(super) const CALLS: ScriptSimulations = &[
    ("file-compare", |call, host| at_place(call, host, compare)),
    ("file-read", |call, host| at_place(call, host, read)),
    ("file-read-others", read_others),
    ("file-stage", |call, host| at_place(call, host, stage)),
    ("file-unstage", |call, host| {
        host.staged.remove(call.arg(1));
        good("")
    }),
    ("file-commit", |call, host| at_place(call, host, commit)),
    ("file-remove", |call, host| at_place(call, host, |call, host, place| put(call, host, place, None))),
    ("file-undo", |call, host| match call.record(host) {
        Some(_) => at_place(call, host, undo),
        None => good("same\n"),
    }),
];

struct PathState {
    path: String,
    now: Option<SimulatedFile>,
    /// Whether the path is already in the wanted state.
    same: bool,
    /// Whether the file is to be deleted.
    absent: bool,
}

/// Resolves the destination and calls `answer`, or fails if it cannot be written.
fn at_place(
    call: &ScriptCall<'_>,
    host: &mut SimulatedMachine,
    answer: fn(&ScriptCall<'_>, &mut SimulatedMachine, &PathState) -> CommandAnswer,
) -> CommandAnswer {
    match place(call, host) {
        Ok(place) => answer(call, host, &place),
        Err(why) => why,
    }
}

fn place(call: &ScriptCall<'_>, host: &SimulatedMachine) -> Result<PathState, CommandAnswer> {
    let digest = call.arg(2);
    let path = match call.arg(6) {
        "follow" if !digest.is_empty() => host.files.through(call.arg(0)),
        _ => call.arg(0).to_owned(),
    };
    let now = host.files.get(&path);
    match now.as_ref().map(|item| &item.kind) {
        Some(SimulatedContent::Link(_)) => {
            return Err(bad(4, format_args!("{path} is a symbolic link; add follow: true to write through it")));
        }
        Some(SimulatedContent::Folder) => return Err(bad(6, format_args!("{path} is a folder"))),
        Some(SimulatedContent::File(_)) | None => {}
    }
    let absent = digest.is_empty();
    let same = match &now {
        None => absent,
        Some(item) => !absent && item.holds(digest) && item.belongs_to(call.access(3)),
    };
    Ok(PathState { path, now, same, absent })
}

fn read(_: &ScriptCall<'_>, host: &mut SimulatedMachine, PathState { path, now, .. }: &PathState) -> CommandAnswer {
    if let Some((item, content)) = now.as_ref().and_then(|item| Some((item, item.content()?))) {
        return CommandAnswer {
            stderr: format!("mode {}\n", item.mode.trim_start_matches('0')).into_bytes(),
            ..good(content)
        };
    }
    host.unknown.insert(format!("file {path}"));
    bad(15, format_args!("{path} does not exist; create it with a file step"))
}

fn read_others(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let mut all = Vec::new();
    for pattern in &call.args {
        let Ok(glob) = globset::Glob::new(pattern).map(|glob| glob.compile_matcher()) else { continue };
        for (path, item) in host.files.entries(pattern.rsplit_once('/').map_or("/", |(folder, _)| folder)) {
            if let Some(content) = item.content()
                && glob.is_match(&path)
            {
                all.extend([path.as_bytes(), b"\0", content, b"\0"].concat());
            }
        }
    }
    good(all)
}

fn compare(_: &ScriptCall<'_>, _: &mut SimulatedMachine, place: &PathState) -> CommandAnswer {
    match &place.now {
        _ if place.same => good("same\n"),
        None => good("create\n"),
        Some(_) if place.absent => good("remove\n"),
        Some(item) => {
            let content = item.content().unwrap_or_default();
            let mode = item.mode.trim_start_matches('0');
            let size = content.len();
            let head = format!("replace mode {mode}, owner {}, group {}, {size} bytes\n", item.owner, item.group);
            good([head.as_bytes(), content].concat())
        }
    }
}

fn stage(call: &ScriptCall<'_>, host: &mut SimulatedMachine, place: &PathState) -> CommandAnswer {
    if place.same {
        return good("same\n");
    }
    let new = || SimulatedFile { mode: call.arg(8).to_owned(), ..call.own(SimulatedContent::File(Vec::new())) };
    let mut item = place.now.clone().unwrap_or_else(new);
    item.kind = SimulatedContent::File(call.stdin.to_vec());
    item.age = 0;
    item.give(call.access(3));
    host.staged.insert(call.arg(1).to_owned(), item);
    good("")
}

fn commit(call: &ScriptCall<'_>, host: &mut SimulatedMachine, place: &PathState) -> CommandAnswer {
    match host.staged.remove(call.arg(1)) {
        None if !place.same => bad(super::GONE, "the staged copy is missing or was modified"),
        made => put(call, host, place, made),
    }
}

fn put(
    call: &ScriptCall<'_>,
    host: &mut SimulatedMachine,
    place: &PathState,
    made: Option<SimulatedFile>,
) -> CommandAnswer {
    if place.same {
        return good("same\n");
    }
    let read = call.arg(8);
    match &place.now {
        _ if read.is_empty() => call.keep(host, SimulatedBackup::Item(place.now.clone())),
        Some(was) if was.holds(read) => call.keep(host, SimulatedBackup::Edited(was.clone(), call.arg(2).to_owned())),
        _ => {
            let why = "has changed since it was read, so it was not edited; run the step again";
            return bad(14, format_args!("{} {why}", place.path));
        }
    }
    host.files.set(&place.path, made);
    good([b"changed\n", call.stdin].concat())
}

fn undo(call: &ScriptCall<'_>, host: &mut SimulatedMachine, PathState { path, now, .. }: &PathState) -> CommandAnswer {
    let (was, written) = match call.record(host) {
        Some(SimulatedBackup::Item(was)) if was != *now => (was, call.arg(2).to_owned()),
        Some(SimulatedBackup::Edited(was, written)) if Some(&was) != now.as_ref() => (Some(was), written),
        _ => return good("same\n"),
    };
    let ours =
        |item: &SimulatedFile| item.holds(&written) || was.as_ref().is_some_and(|was| was.content() == item.content());
    if now.as_ref().is_some_and(|item| !ours(item)) {
        return bad(8, format_args!("{path} has been modified since"));
    }
    host.files.set(path, was);
    good("changed\n")
}
