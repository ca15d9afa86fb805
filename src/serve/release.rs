//! A working folder that is deployed through a link, such as `current -> releases/7`.
//!
//! A process knows only the folder that the link led to. The server names its files through the link, so that they keep
//! their names in the journal from one release to the next.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use refloat_text::built_in;

/// The link that is found without being named.
const USUAL: &str = "current";

/// The path by which the working folder was entered, if that has a link in it.
#[derive(Clone, Debug, Default)]
pub struct ReleaseLink(Option<PathBuf>);

impl ReleaseLink {
    /// The link to the folder `real`: `entered` if it is one, else `current` beside the release or beside its parent.
    pub fn to(real: &Path, entered: Option<PathBuf>) -> Self {
        let is_link_here = |path: &PathBuf| path.is_absolute() && path != real && leads_to(path, real);
        let usual = |release: &Path| {
            let mut links = release.ancestors().skip(1).take(2).map(|folder| folder.join(USUAL));
            let link = links.find(|link| link != release && leads_to(link, release) && is_trusted(link, release))?;
            Some(link.join(real.strip_prefix(release).ok()?))
        };
        let link = entered.filter(is_link_here).or_else(|| real.ancestors().find_map(usual));
        Self(link.map(|link| link.components().collect()))
    }

    pub fn path(&self) -> Option<&Path> {
        self.0.as_deref()
    }

    /// Changes to the folder that the link leads to now. While it leads nowhere, the process stays where it is.
    pub fn enter(&self) {
        if let Some(Err(error)) = self.0.as_ref().map(std::env::set_current_dir) {
            tracing::debug!("cannot enter the current release: {error}");
        }
    }

    /// A file of the working folder, by a path that holds for every release.
    pub fn name(&self, file: &Path) -> PathBuf {
        match &self.0 {
            Some(link) if !built_in::is_below(file) => link.join(file).components().collect(),
            _ => file.to_owned(),
        }
    }

    /// The reverse: the path that a command in the present release records for a file.
    pub fn resolve(&self, file: &Path) -> PathBuf {
        let resolved = |link: &PathBuf| Some(link.canonicalize().ok()?.join(file.strip_prefix(link).ok()?));
        self.0.as_ref().and_then(resolved).unwrap_or_else(|| file.to_owned())
    }
}

fn leads_to(link: &Path, folder: &Path) -> bool {
    link.canonicalize().is_ok_and(|target| target == folder)
}

/// The link's owner controls the code that the server runs, and any user can create a link in `/tmp`.
fn is_trusted(link: &Path, release: &Path) -> bool {
    let owner = |path: &Path| Some(path.symlink_metadata().ok()?.uid());
    owner(link).is_some_and(|uid| [Some(0), owner(release)].contains(&Some(uid)))
}

#[cfg(test)]
mod tests {
    use std::fs::create_dir_all;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn link_is_the_entered_path_or_current() {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().canonicalize().expect("it exists");
        let one = root.join("releases/1/ops");
        let two = root.join("releases/2/ops");
        for real in [&one, &two] {
            create_dir_all(real).expect("made");
        }
        symlink("releases/1", root.join("current")).expect("linked");
        symlink("releases/2", root.join("live")).expect("linked");
        let found = |real: &Path, entered: &str| ReleaseLink::to(real, Some(root.join(entered))).0;
        assert_eq!(found(&two, "live/ops"), Some(root.join("live/ops")));
        assert_eq!(found(&one, "live/ops"), Some(root.join("current/ops")), "a stale PWD does not count");
        assert_eq!(found(&two, "releases/2/ops"), None);

        let link = ReleaseLink::to(&one, None);
        assert_eq!(link.name(Path::new("./hosts")), root.join("current/ops/hosts"));
        assert_eq!(link.name(Path::new("/etc/hosts")), Path::new("/etc/hosts"));
        assert_eq!(link.resolve(&root.join("current/ops/hosts")), one.join("hosts"));
    }
}
