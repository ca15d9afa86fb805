//! The host's paths of files that a server sees through mounts of its own.

use super::ask::Answers;
use super::model::{Launch, absolute};
use crate::ReadFailure;

#[derive(Debug, PartialEq)]
struct Mount {
    device: String,
    /// The folder of the file system that is mounted.
    source: String,
    point: String,
}

pub(super) fn on_host(answers: &Answers, root: &str, path: &str) -> Result<String, ReadFailure> {
    let theirs = answers.file(&format!("{}mountinfo", root.trim_end_matches("root")));
    let ours = answers.file("/proc/self/mountinfo");
    let unread =
        || ReadFailure(format!("cannot find {path} below {root}: the process has ended, or this needs `sudo: true`"));
    let seen = answers.ask("inside", path, root).ok_or_else(unread)?;
    let (real, id) = seen.get("real").zip(seen.get("theirs")).ok_or_else(unread)?;
    let real = absolute("/", &format!("{real}/{}", seen.get("rest").unwrap_or_default()));
    if seen.get("ours") == Some(id) {
        return Ok(if real == absolute("/", path) { path.into() } else { real });
    }
    // a table that cannot be read leaves the way through the process, which is right while it runs
    let [theirs, ours] = [theirs, ours].map(|text| table(text.ok().flatten().unwrap_or_default()));
    Ok(translated(&theirs, &ours, &real).unwrap_or_else(|| format!("{root}{real}")))
}

impl Launch {
    /// The host's path of a file that a stopped server would see.
    pub fn stopped_path(&self, path: &str) -> Result<String, ReadFailure> {
        let same = || (self.container.is_none() || self.running == Some(true)).then(|| path.into());
        bound(&self.binds, path)
            .or_else(same)
            .ok_or_else(|| ReadFailure(format!("{path} is in a container that does not run")))
    }
}

/// Applies the `BindPaths` of a unit, or the mounts of a container. `None` if none holds the path.
pub(super) fn bound(binds: &[(String, String)], path: &str) -> Option<String> {
    let moved = binds.iter().filter_map(|(inner, outer)| Some((inner.len(), moved(path, inner, outer)?)));
    moved.max().map(|(_, path)| path)
}

fn translated(theirs: &[Mount], ours: &[Mount], path: &str) -> Option<String> {
    let inner = holder(theirs, path)?;
    let stored = moved(path, &inner.point, &inner.source)?;
    ours.iter()
        .filter(|mount| mount.device == inner.device)
        .find_map(|mount| moved(&stored, &mount.source, &mount.point).filter(|path| holder(ours, path) == Some(mount)))
}

/// The mount that shows a path. A later one hides the earlier ones at and below its point.
fn holder<'a>(mounts: &'a [Mount], path: &str) -> Option<&'a Mount> {
    let mut above = mounts.iter().filter(|mount| moved(path, &mount.point, "/").is_some());
    above.clone().rfind(|mount| mount.point != "/").or_else(|| above.next_back())
}

fn moved(path: &str, from: &str, to: &str) -> Option<String> {
    let rest = path.strip_prefix(from.trim_end_matches('/')).filter(|rest| rest.is_empty() || rest.starts_with('/'))?;
    Some(absolute("/", &format!("{to}{rest}")))
}

fn table(text: &str) -> Vec<Mount> {
    let plain =
        |text: &str| text.replace(r"\040", " ").replace(r"\011", "\t").replace(r"\012", "\n").replace(r"\134", r"\");
    let mount = |line: &str| match line.split(' ').collect::<Vec<_>>()[..] {
        [_, _, device, source, point, ..] => {
            // nothing on the host leads to a deleted source
            let device = if source.ends_with("//deleted") { line } else { device };
            Some(Mount { device: device.into(), source: plain(source), point: plain(point) })
        }
        _ => None,
    };
    text.lines().filter_map(mount).collect()
}
