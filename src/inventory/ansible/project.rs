//! Finds the files that Ansible reads besides its sources: `ansible.cfg`, and `group_vars` and `host_vars` beside the playbook.
//!
//! Ansible is started in its project. refloat may be started elsewhere, so it looks above the inventory too.

use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use indexmap::IndexSet;
use regex::Regex;

use super::config::{self, AnsibleConfig};
use super::var_files::KINDS;
use crate::folder::{skipped, walk};
use crate::reader::ReaderEnvironment;
use crate::vault::AnsibleVault;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_text as text;

const FILE: &str = "ansible.cfg";
/// The working folder, as the start of relative paths.
const HERE: &str = "";

pub struct AnsibleProject {
    /// The folder in which Ansible would be started.
    pub(super) root: PathBuf,
    pub config: AnsibleConfig,
    /// The folders with `group_vars` and `host_vars`, from the weakest to the strongest.
    pub vars_folders: Vec<PathBuf>,
    pub(super) env: ReaderEnvironment,
}

impl AnsibleProject {
    /// The project of these arguments of `-i`.
    pub fn find(
        given: &[impl AsRef<Path>],
        env: &ReaderEnvironment,
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Self {
        let mut vars_folders: Vec<PathBuf> = given.iter().filter_map(|path| folder_of(path.as_ref())).collect();
        let root = root(&vars_folders, diags);
        let named = (env.var)("ANSIBLE_CONFIG").map(|named| config::path(&named, Path::new(HERE), env));
        let named = named.map(|path| if path.is_dir() { path.join(FILE) } else { path });
        let own = if is_open_to_all(&root) { None } else { Some(root.join(FILE)) };
        let users = env.home.as_ref().map(|home| home.join(".ansible.cfg"));
        let files = [named.clone(), own, users, Some("/etc/ansible/ansible.cfg".into())];
        let config = AnsibleConfig::read(&files.into_iter().flatten().collect::<Vec<_>>(), env, sources, diags);
        if is_open_to_all(Path::new(HERE)) && Path::new(FILE).exists() && (named.is_none() || config.file != named) {
            diags.push(skipped(Path::new(FILE), "all users can write its folder").help("run: chmod o-w ."));
        }
        if let Some(folder) = config.playbook_dir.clone().or_else(|| playbook_folder(&root, &vars_folders, diags)) {
            vars_folders.retain(|other| !is_same(other, &folder));
            vars_folders.push(folder);
        }
        Self { root, config, vars_folders, env: env.clone() }
    }

    /// The same without findings.
    pub fn of(given: &[impl AsRef<Path>], env: &ReaderEnvironment) -> Self {
        Self::find(given, env, &mut Sources::default(), &Diagnostics::new())
    }

    pub fn folders_with_vars(&self) -> Vec<PathBuf> {
        let folders = self.vars_folders.iter().filter(|folder| has_vars(folder));
        folders.filter_map(|folder| openable(folder).canonicalize().ok()).collect()
    }

    /// The folders that may have the project's playbooks and roles.
    pub(super) fn playbook_folders(&self) -> Vec<PathBuf> {
        let real = |folder: &PathBuf| openable(folder).canonicalize().ok();
        let mut all: IndexSet<PathBuf> = self.vars_folders.iter().chain([&self.root]).filter_map(real).collect();
        // without `ansible.cfg`, roles show where the project is
        let has_roles = |folder: &&Path| folder.join("roles").is_dir();
        let above: Vec<PathBuf> =
            all.iter().filter_map(|folder| folder.ancestors().take(3).find(has_roles).map(Path::to_owned)).collect();
        all.extend(above);
        all.into_iter().filter(|folder| !is_open_to_all(folder)).collect()
    }

    pub(super) fn vault(&self) -> AnsibleVault {
        let whole = |path: &PathBuf| std::path::absolute(openable(path)).unwrap_or_else(|_| path.clone());
        AnsibleVault {
            folder: whole(&self.root),
            config: self.config.file.as_ref().map(whole),
            password_file: self.config.vault_password_file.as_ref().map(whole),
            identities: self.config.vault_identities.iter().map(|file| whole(&self.root.join(file))).collect(),
        }
    }
}

/// The folder in which `group_vars` and `host_vars` of a source are. A list of hosts has none.
fn folder_of(source: &Path) -> Option<PathBuf> {
    if !source.exists() {
        return None;
    }
    if source.is_dir() { Some(source) } else { source.parent() }.map(Path::to_path_buf)
}

/// The working folder or the nearest one above a source that has `ansible.cfg`, else one that has vars for playbooks.
fn root(folders: &[PathBuf], diags: &Diagnostics) -> PathBuf {
    let here = PathBuf::from(HERE);
    let all = std::iter::once(here.clone()).chain(folders.iter().flat_map(|folder| above(folder)));
    let mut all: Vec<PathBuf> = all.filter(|folder| !is_open_to_all(folder)).collect();
    // Ansible would not find this file, so the user has not chosen to trust it
    let first = all.iter().position(|folder| folder.join(FILE).is_file());
    if let Some(n) = first.filter(|n| all[*n] != here && !is_trusted(&all[*n].join(FILE), folders)) {
        let help = "to read it all the same, name it in ANSIBLE_CONFIG";
        diags.push(skipped(&all[n].join(FILE), "another user can write it").help(help));
        all.truncate(n);
    }
    let has_playbooks = |folder: &Path| *folder == here || folder.join("playbooks").is_dir() || has_playbook(folder);
    let with_config = all.iter().find(|folder| folder.join(FILE).is_file());
    let found = with_config.or_else(|| all.iter().find(|folder| has_vars(folder) && has_playbooks(folder)));
    found.unwrap_or(&here).clone()
}

/// A folder and those above it, up to the top of its repository. Below the working folder, people read a relative path.
fn above(folder: &Path) -> Vec<PathBuf> {
    let [real, here] = [folder, Path::new(HERE)].map(|path| openable(path).canonicalize().unwrap_or_default());
    let top = real.ancestors().position(|folder| folder.join(".git").exists());
    let all = real.ancestors().take(top.map_or(usize::MAX, |top| top + 1));
    all.map(|folder| folder.strip_prefix(&here).unwrap_or(folder).to_owned()).collect()
}

/// The folder whose vars a playbook would get. The vars of other such folders are named as skipped.
fn playbook_folder(root: &Path, read: &[PathBuf], diags: &Diagnostics) -> Option<PathBuf> {
    let below = root.join("playbooks");
    let mut all = vec![PathBuf::from(HERE), root.to_owned(), below.clone()];
    all.retain(|folder| has_vars(folder));
    let is_new = |folder: &&PathBuf| !read.iter().any(|other| has_same_vars(other, folder));
    let usable = all.iter().filter(|folder| !is_open_to_all(folder) && (**folder != below || !has_playbook(root)));
    let here = usable.clone().find(|folder| *folder == Path::new(HERE) && has_playbook(folder));
    let chosen = here.or_else(|| usable.clone().find(is_new)).or_else(|| usable.clone().next());
    let beside_others = other_playbook_folders(root, read);
    let others = all.iter().chain(beside_others.iter().filter(|other| !all.contains(other)));
    for other in others.filter(is_new).filter(|other| !chosen.is_some_and(|one| has_same_vars(one, other))) {
        let why = if is_open_to_all(other) { "all users can write its folder" } else { "it is for other playbooks" };
        let help = format!("to read it, set ANSIBLE_PLAYBOOK_DIR={}", openable(other).display());
        for vars in KINDS.map(|kind| other.join(kind)).iter().filter(|vars| vars.is_dir()) {
            diags.push(skipped(vars, why).help(help.clone()));
        }
    }
    chosen.cloned()
}

/// The folders in a project that have vars and playbooks, unless its playbooks are at its top or beside the inventory.
fn other_playbook_folders(root: &Path, read: &[PathBuf]) -> Vec<PathBuf> {
    let entries = openable(root).read_dir().into_iter().flatten().flatten();
    let folders = entries.map(|entry| root.join(entry.file_name()));
    let mut all: Vec<PathBuf> = folders.filter(|folder| has_vars(folder) && has_playbook(folder)).collect();
    all.sort();
    let is_settled = || has_playbook(root) || read.iter().any(|folder| has_playbook(folder));
    if all.is_empty() || is_settled() { Vec::new() } else { all }
}

fn has_vars(folder: &Path) -> bool {
    KINDS.iter().any(|kind| folder.join(kind).is_dir())
}

/// Whether all vars in `other` are those of `one`: projects link them.
fn has_same_vars(one: &Path, other: &Path) -> bool {
    KINDS.iter().all(|kind| !other.join(kind).is_dir() || is_same(&one.join(kind), &other.join(kind)))
}

fn has_playbook(folder: &Path) -> bool {
    static PLAY: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?m)^[- ] +(hosts|[a-z.]*import_playbook):").expect("a valid pattern"));
    let is_yaml = |file: &Path| file.is_file() && file.extension().is_some_and(|end| end == "yml" || end == "yaml");
    let mut texts = walk(openable(folder), &is_yaml).into_iter().flatten().filter_map(|file| text::read(&file).ok());
    texts.any(|text| text.lines().any(|line| line.starts_with("- ")) && PLAY.is_match(&text))
}

fn is_open_to_all(folder: &Path) -> bool {
    openable(folder).metadata().is_ok_and(|meta| meta.permissions().mode() & 0o002 != 0)
}

/// Whether only root, this user or the owner of a source can write a file.
fn is_trusted(file: &Path, sources: &[PathBuf]) -> bool {
    let owner = |path: &Path| openable(path).metadata().ok().map(|meta| meta.uid());
    let mut owners =
        sources.iter().map(|folder| owner(folder)).chain([Some(0), Some(rustix::process::getuid().as_raw())]);
    !is_open_to_all(file) && owners.any(|known| known == owner(file))
}

fn is_same(one: &Path, other: &Path) -> bool {
    matches!([one, other].map(|path| openable(path).canonicalize()), [Ok(one), Ok(other)] if one == other)
}

fn openable(path: &Path) -> &Path {
    if path == Path::new(HERE) { Path::new(".") } else { path }
}
