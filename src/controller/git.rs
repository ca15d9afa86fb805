//! Finds the git commit that the files of a run come from.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::program;
use refloat_base::process;

const TIMEOUT: Duration = Duration::from_secs(10);

/// The commit that is checked out.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Checkout {
    pub id: String,
    pub branch: Option<String>,
    /// Those of the files that differ from it, or are not in it.
    pub changed: Vec<String>,
}

/// The checkout that holds the first of these files. None without git, outside of a repository, or if git ignores that
/// file. Blocking.
pub fn checkout(files: &[PathBuf]) -> Option<Checkout> {
    let files: Vec<PathBuf> = files.iter().filter_map(|file| file.canonicalize().ok()).collect();
    let first = files.first()?;
    let root = first.ancestors().find(|folder| folder.join(".git").exists())?;
    let mut git = process::blocking("git");
    git.current_dir(root).env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
    // a server seldom owns its checkout, and the runbook's owner controls the run anyway
    let owner = |path: &Path| path.metadata().ok().map(|meta| meta.uid());
    if [Some(0), owner(first)].contains(&owner(&root.join(".git"))) {
        git.arg("-c").arg(format!("safe.directory={}", root.display()));
    }
    git.args(["-c", "core.fsmonitor=false", "--no-optional-locks", "--literal-pathspecs", "status", "--porcelain=v2"]);
    git.args(["-z", "--branch", "--no-ahead-behind", "--no-renames", "--untracked-files=all", "--ignored", "--"]);
    git.args(files.iter().filter_map(|file| file.strip_prefix(root).ok()));
    let status = program::run(&mut git, TIMEOUT).and_then(program::FinishedProgram::success);
    let status = status.inspect_err(|error| tracing::warn!("cannot read the commit of {}: {error}", root.display()));
    parse(&String::from_utf8_lossy(&status.ok()?), first.strip_prefix(root).ok()?)
}

fn parse(status: &str, first: &Path) -> Option<Checkout> {
    let mut found = Checkout::default();
    for (kind, rest) in status.split('\0').filter_map(|entry| entry.split_once(' ')) {
        match (kind, rest.split_once(' ')) {
            ("#", Some(("branch.oid", id))) if id != "(initial)" => id.clone_into(&mut found.id),
            ("#", Some(("branch.head", name))) if name != "(detached)" => found.branch = Some(name.to_owned()),
            ("!", _) if first.starts_with(rest) => return None,
            ("?" | "!", _) => found.changed.push(rest.to_owned()),
            // the path follows the modes and IDs of a changed or an unmerged file
            ("1", _) => found.changed.extend(rest.splitn(8, ' ').last().map(str::to_owned)),
            ("u", _) => found.changed.extend(rest.splitn(10, ' ').last().map(str::to_owned)),
            _ => {}
        }
    }
    Some(found).filter(|found| !found.id.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_status_of_git() {
        let read = |entries: &[&str]| parse(&entries.join("\0"), Path::new("books/a.yaml"));
        let changed = "1 .M N... 100644 100644 100644 ab ab books/a b.yaml";
        let found = read(&["# branch.oid 12ab", "# branch.head (detached)", changed, "? new.ini", "! hosts"]);
        let changed = ["books/a b.yaml", "new.ini", "hosts"].map(str::to_owned).to_vec();
        assert_eq!(found, Some(Checkout { id: "12ab".to_owned(), branch: None, changed }));
        assert_eq!(read(&["# branch.oid (initial)", "# branch.head main"]), None);
        assert_eq!(read(&["# branch.oid 12ab", "! books/"]), None);
    }
}
