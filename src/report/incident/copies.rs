//! Finds the copies of data that a run has kept, by the paths that its changes have given as outputs.

use indexmap::IndexSet;

use refloat_event::RunState;
use refloat_view::IncidentCopy;

/// The words between the name of the original and the ID of the run.
const KINDS: [&str; 6] = ["before", "fenced", "failed", "old", "useless", "replaced"];

pub(super) fn kept(state: &RunState) -> Vec<IncidentCopy> {
    let outputs = state
        .standing()
        .filter_map(|unit| Some((unit.start.unit.on.as_deref()?, unit.end.as_ref()?.outputs.as_value())));
    let texts = outputs.flat_map(|(host, all)| {
        ["path", "stdout", "stderr"].into_iter().filter_map(move |key| Some((host, all[key].as_str()?)))
    });
    among(texts, &state.header().run.to_string())
}

/// The lines of each host's text that are copies. An archive has replaced the folder of its name.
fn among<'a>(texts: impl Iterator<Item = (&'a str, &'a str)>, run: &str) -> Vec<IncidentCopy> {
    let is_copy =
        |path: &str| path.starts_with('/') && KINDS.iter().any(|kind| path.contains(&format!(".{kind}-{run}")));
    let lines = texts.flat_map(|(host, text)| text.lines().map(move |line| (host, line)));
    let all: IndexSet<(&str, &str)> = lines.filter(|(_, path)| is_copy(path)).collect();
    let is_packed =
        |host: &str, path: &str| all.iter().any(|copy| copy.0 == host && copy.1.strip_suffix(".tar.gz") == Some(path));
    let left = all.iter().filter(|(host, path)| !is_packed(host, path));
    left.map(|(host, path)| IncidentCopy { host: (*host).into(), path: (*path).into(), run: run.into() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archive_replaces_its_folder() {
        let texts = [("a", "/d.before-r\n"), ("b", "/d.before-r\n/d/new-r\n/d.old-q"), ("a", "/d.before-r.tar.gz\n")];
        let found: Vec<_> =
            among(texts.into_iter(), "r").into_iter().map(|copy| copy.host + ":" + &copy.path).collect();
        assert_eq!(found, ["b:/d.before-r", "a:/d.before-r.tar.gz"]);
    }
}
