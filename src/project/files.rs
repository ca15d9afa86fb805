//! Lists the files of a project, and locates those that a user or a runbook names.

use std::path::{Path, PathBuf};

use indexmap::IndexMap;

use super::libraries::{declared, in_libraries, libraries, libraries_for, own_and_shared};
use super::root::{root, runbooks_folder};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_inventory::Inventory;
use refloat_text::{self as text, Sp, built_in};

/// The usual name of the settings.
pub(super) const CONFIG: &str = "refloat.yaml";
/// And of those of the server.
const SERVER: &str = "serve.yaml";
/// File suffix of a part.
const PART: &str = ".part.yaml";
/// The folder for the parts of an area.
const PARTS: &str = "parts";
/// The built-in parts that users may include, as `docs/raft.md` lists them. All others are private.
const PUBLIC_PARTS: [&str; 21] = [
    "raft/agree-to-force",
    "raft/backup",
    "raft/causes",
    "raft/copies",
    "raft/fence-holds",
    "raft/fence-reachable",
    "raft/gossip-names",
    "raft/keep-copies",
    "raft/lost",
    "raft/lost-is-down",
    "raft/may-fence",
    "raft/may-force",
    "raft/may-start",
    "raft/move-returned",
    "raft/must-force",
    "raft/note-last-entry",
    "raft/pods",
    "raft/stop",
    "raft/stop-returned",
    "raft/without-silent",
    "raft/write-peers",
];
/// The folder for the scripts of an area, and other files that are sent.
const SCRIPTS: &str = "scripts";
/// The folder for its tests and drills.
const TESTS: &str = "tests";
/// File suffixes, and the folders that may hold such files below their area.
const BELOW: [(&str, &str); 3] = [(PART, PARTS), (".test.yaml", TESTS), (".drill.yaml", TESTS)];
/// The file of a kit, in its folder.
const KIT: &str = "kit.yaml";
/// Keys that only the settings of the server have.
const SERVER_KEYS: [&str; 7] = ["inventories:", "runbooks:", "schedules:", "listen:", "url:", "tls:", "roles:"];

/// The kind of a project file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// A runbook, or a file of which nothing else can be said.
    Runbook,
    /// Steps and declarations that runbooks include.
    Part,
    /// Cases on simulated hosts.
    Test,
    /// Cases in a lab.
    Drill,
    /// The software that the hosts of a lab run.
    Kit,
    /// Hosts and groups.
    Inventory,
    /// The settings of the project.
    Config,
    /// The settings of `refloat serve`.
    Server,
}

impl FileKind {
    /// Tells by the name of a file, else by its keys.
    pub fn of(path: &Path) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if name.ends_with(".test.yaml") {
            return Self::Test;
        }
        if name.ends_with(".drill.yaml") {
            return Self::Drill;
        }
        if name.ends_with(PART) {
            return Self::Part;
        }
        if Inventory::is_settings(path) {
            return Self::Config;
        }
        let text = text::read(path).unwrap_or_default();
        // a test has an inventory too
        let keys = [
            ("test:", Self::Test),
            ("drill:", Self::Drill),
            ("kit: ", Self::Kit),
            ("inventory:", Self::Inventory),
            ("source:", Self::Inventory),
        ];
        if name == KIT
            && path.ancestors().nth(2).is_some_and(|folder| folder.ends_with("kits"))
            && !text.contains("runbook:")
        {
            return Self::Kit;
        }
        let found = keys.into_iter().find(|(key, _)| text.lines().any(|line| line.starts_with(key)));
        // a runbook with mistakes must not pass for an inventory
        let has_key =
            |keys: &[&str]| text.lines().any(|line| keys.iter().any(|key| line.trim_start().starts_with(key)));
        let is_yaml = path.extension().is_some_and(|ending| ending == "yaml" || ending == "yml");
        let may_be_inventory =
            !has_key(&["runbook:", "steps:"]) && (!is_yaml || has_key(&["all:", "hosts:", "children:"]));
        let is_config = name == CONFIG || text.lines().any(|line| line.starts_with("notify:"));
        let has_top_key = |keys: &[&str]| text.lines().any(|line| keys.iter().any(|key| line.starts_with(key)));
        let is_server = name == SERVER || (name != CONFIG && has_top_key(&SERVER_KEYS));
        match found {
            Some((_, kind)) => kind,
            None if is_server && !has_top_key(&["runbook:", "steps:", "hosts:", "all:", "plugin:"]) => Self::Server,
            None if may_be_inventory && (text.contains("ansible_") || Inventory::is_ansible(&text)) => Self::Inventory,
            None if is_config && !has_key(&["runbook:", "steps:", "hosts:"]) => Self::Config,
            None => Self::Runbook,
        }
    }
}

/// The settings of the server in the working folder.
pub fn server_settings() -> Option<PathBuf> {
    Some(PathBuf::from(SERVER)).filter(|file| file.exists())
}

/// The given files, and every `*.yaml` in the given folders. The default is the folder `runbooks`, and the libraries.
pub fn files(named: &[PathBuf], diags: &Diagnostics) -> Vec<PathBuf> {
    if named.is_empty() && !libraries().is_empty() {
        let (own, shared) = own_and_shared(&|_| true);
        return [own, shared].concat();
    }
    let default = [runbooks_folder()];
    let mut files = Vec::new();
    for path in if named.is_empty() { &default } else { named } {
        if path.is_dir() {
            let before = files.len();
            walk(path, &mut files);
            if files.len() == before {
                diags.push(Diagnostic::placeless("no-runbook", format!("no runbook (*.yaml) in {}", path.display())));
            }
        } else if (named.is_empty() || path == Path::new("runbooks")) && !path.exists() {
            let message = "no folder `runbooks` here";
            let help = "list the built-in runbooks with `refloat runbooks`, or create one with `refloat new`";
            diags.push(Diagnostic::placeless("no-runbook", message).help(help));
        } else {
            files.push(path.clone());
        }
    }
    files
}

/// The given files, and those of one kind in the given folders. The default is that of [`files`].
pub fn files_of(kind: FileKind, named: &[PathBuf], diags: &Diagnostics) -> Vec<PathBuf> {
    let mut files = files(named, diags);
    files.retain(|file| named.contains(file) || FileKind::of(file) == kind);
    files
}

pub(super) fn walk(folder: &Path, files: &mut Vec<PathBuf>) {
    let kit = folder.join(KIT);
    // the other files of a kit are for its hosts
    if kit.is_file()
        && folder.parent().is_some_and(|above| above.ends_with("kits"))
        && FileKind::of(&kit) == FileKind::Kit
    {
        return files.push(kit);
    }
    let Ok(entries) = std::fs::read_dir(folder) else { return };
    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    paths.sort();
    for path in paths {
        if path.ends_with("group_vars") || path.ends_with("host_vars") {
            // read with the inventory beside them
            continue;
        }
        if path.is_dir() {
            walk(&path, files);
        } else if path.extension().is_some_and(|ending| ending == "yaml") {
            files.push(path);
        }
    }
}

/// The places of a file: where it is named, and for a part, test or drill also in the folder for its kind below that.
fn places(file: PathBuf) -> Vec<PathBuf> {
    let name = file.file_name().unwrap_or_default();
    let below = BELOW.iter().find(|(ending, _)| name.to_string_lossy().ends_with(ending));
    let below = below.map(|(_, folder)| file.with_file_name(folder).join(name));
    std::iter::once(file).chain(below).collect()
}

/// The test or drill of a runbook, by its ending: beside it, or in the folder `tests` there.
pub fn companion(runbook: &Path, ending: &str) -> Option<PathBuf> {
    places(runbook.with_extension(ending)).into_iter().find(|file| text::is_file(file))
}

/// The place for the test or drill of a new runbook: the folder `tests` if its area has one, unless the file lies beside it.
pub fn new_companion(runbook: &Path, ending: &str) -> PathBuf {
    let in_folder =
        || places(runbook.with_extension(ending)).into_iter().rfind(|file| file.parent().is_some_and(Path::is_dir));
    companion(runbook, ending).or_else(in_folder).unwrap_or_else(|| runbook.with_extension(ending))
}

/// The place of a file of `parts`, `scripts` or `tests` in an area without these folders. A file there is found first.
pub fn flat(file: &Path) -> Option<PathBuf> {
    let folder = file.parent().filter(|folder| [PARTS, SCRIPTS, TESTS].iter().any(|name| folder.ends_with(name)))?;
    Some(folder.with_file_name(file.file_name()?))
}

/// The file that a runbook or part sends: beside it, in its area, or in the folder `scripts` there.
pub(super) fn find_sent(from: &Path, name: &str) -> Option<PathBuf> {
    let folder = from.parent()?;
    let area = if folder.ends_with(PARTS) { folder.parent().unwrap_or(folder) } else { folder };
    [folder.join(name), area.join(name), area.join(SCRIPTS).join(name)].into_iter().find(|file| text::is_file(file))
}

/// Finds a runbook, test or drill by its file, or by its name in the folder `runbooks`, the libraries and the built-in ones.
pub fn find(path: &Path, ending: &str) -> PathBuf {
    if path.exists() || text::is_file(path) {
        return path.to_owned();
    }
    let named = |folder: PathBuf| {
        let mut file = folder.join(path).into_os_string();
        file.push(ending);
        places(file.into())
    };
    let first = |files: Vec<PathBuf>| files.into_iter().find(|file| text::is_file(file));
    let built_in = Path::new(built_in::ROOT);
    first([places(path.to_owned()), named("runbooks".into()), named(root().join("runbooks"))].concat())
        .or_else(|| {
            first(in_libraries(libraries(), |folder| {
                [named(folder.join("runbooks")), named(folder.to_owned())].concat()
            }))
        })
        .or_else(|| first([named(built_in.join("runbooks")), places(built_in.join(path))].concat()))
        .unwrap_or_else(|| path.to_owned())
}

/// The file of a built-in runbook, there or not.
pub fn built_in_runbook(name: &str) -> PathBuf {
    Path::new(built_in::ROOT).join("runbooks").join(format!("{name}.yaml"))
}

/// Finds the runbook that another file names. `what` is that file in words, such as "the test".
pub fn find_runbook(from: &Path, name: &Sp<String>, what: &str, diags: &Diagnostics) -> Option<PathBuf> {
    let file = format!("{}.yaml", name.value);
    let found = nearest(from, |folder| vec![folder.join(&file), folder.join("runbooks").join(&file)]);
    // `b.test.yaml` beside `b.yaml`, in a folder of any name
    let beside = from.with_file_name(refloat_base::words::last_segment(&file));
    let has_name =
        |text: String| text.lines().any(|line| line.split_whitespace().take(2).eq(["runbook:", &name.value]));
    let found = found.or_else(|| std::fs::read_to_string(&beside).is_ok_and(has_name).then_some(beside));
    if found.is_none() && !name.span.is_nowhere() {
        let message = format!("no runbook `{}`", name.value);
        let help = format!(
            "refloat looks in the folders above {what}, in their `runbooks` folders, and among the built-in runbooks"
        );
        diags.error("no-runbook", name.span, message).help(help);
    }
    found
}

/// Finds the part that a file includes. A built-in file gets only built-in parts: an older copy would not fit it.
pub(super) fn find_part(from: &Path, name: &Sp<String>, diags: &Diagnostics) -> Option<PathBuf> {
    let file = format!("{}{PART}", name.value);
    let found = if built_in::is_below(from) {
        places(Path::new(built_in::ROOT).join("runbooks").join(&file)).into_iter().find(|file| text::is_file(file))
    } else if name.value.split('/').all(text::is_kebab) {
        let found =
            nearest(from, |folder| [places(folder.join(&file)), places(folder.join("runbooks").join(&file))].concat());
        if found.as_deref().is_some_and(built_in::is_below) && !PUBLIC_PARTS.contains(&name.value.as_str()) {
            diags
                .error("include", name.span, format!("the built-in part `{}` is private", name.value))
                .help("write a step `inspect`, `use` a built-in runbook, or copy one with its parts: `refloat runbooks copy NAME`");
            return None;
        }
        found
    } else {
        None
    };
    if found.is_none() {
        let area = name.value.split('/').next().unwrap_or_default();
        let parts = Path::new(built_in::ROOT).join("runbooks").join(area).join(PARTS);
        let help = if built_in::files().iter().any(|file| file.starts_with(&parts)) {
            "`refloat help raft` lists the built-in parts that you may include. If an upgrade has removed this one, the changelog names what replaces it"
        } else {
            "the part `web/drain` is drain.part.yaml in runbooks/web or runbooks/web/parts; to run another runbook, write `use`"
        };
        diags.error("include", name.span, format!("no part `{}`", name.value)).help(help);
    }
    found
}

/// The file of a built-in kit, there or not.
pub fn built_in_kit(name: &str) -> PathBuf {
    Path::new(built_in::ROOT).join("runbooks/kits").join(name).join(KIT)
}

/// Finds the kit that another file names: by name as a runbook is found, or by the path of its folder or file.
pub fn find_kit(from: &Path, name: &str) -> Option<PathBuf> {
    if !name.contains(['/', '.']) {
        return nearest(from, |folder| kit_folders(folder).map(|kits| kits.join(name).join(KIT)).to_vec());
    }
    let path = if built_in::is_below(from) { None } else { from.parent() };
    let path = path.unwrap_or(Path::new("")).join(name);
    [path.join(KIT), path].into_iter().find(|file| file.is_file())
}

/// The kits that a file can name, with their files.
pub fn kits(from: &Path) -> IndexMap<String, PathBuf> {
    let libraries = libraries();
    let above: Vec<&Path> = if built_in::is_below(from) { Vec::new() } else { from.ancestors().skip(1).collect() };
    let above = above.into_iter().chain([Path::new("")]).chain(libraries.iter().map(PathBuf::as_path));
    let own = above.flat_map(kit_folders).flat_map(std::fs::read_dir).flatten().flatten().map(|entry| entry.path());
    let built_in = built_in::files().into_iter().filter(|file| file.ends_with(KIT));
    let folders = own.chain(built_in.filter_map(|file| file.parent().map(Path::to_owned)));
    let names = folders.filter_map(|folder| folder.file_name()?.to_str().map(str::to_owned));
    let mut kits: IndexMap<_, _> = names.filter_map(|name| find_kit(from, &name).map(|file| (name, file))).collect();
    kits.sort_keys();
    kits
}

fn kit_folders(folder: &Path) -> [PathBuf; 2] {
    [folder.join("kits"), folder.join("runbooks/kits")]
}

/// The first file that exists in the folders above another file, else in a library, else the built-in one.
fn nearest(from: &Path, files_in: impl Fn(&Path) -> Vec<PathBuf>) -> Option<PathBuf> {
    equally_near(from, files_in).into_iter().next()
}

/// The same, with the file of each library that has one. From a built-in file, the search begins in the working folder and
/// in that of the project.
pub(super) fn equally_near(from: &Path, files_in: impl Fn(&Path) -> Vec<PathBuf>) -> Vec<PathBuf> {
    let is_built_in = built_in::is_below(from);
    let absolute = std::path::absolute(from).unwrap_or_default();
    let start = if is_built_in { Path::new("") } else { absolute.parent().unwrap_or(Path::new("")) };
    let first = |folder: &Path| files_in(folder).into_iter().find(|file| text::is_file(file));
    // a library may lie outside of the project
    let project = || (is_built_in || !libraries().is_empty()).then(root).and_then(|root| first(&root));
    let mut found = match start.ancestors().find_map(first).or_else(project) {
        Some(own) => vec![own],
        None => in_libraries(if is_built_in { libraries() } else { libraries_for(&absolute) }, &files_in),
    };
    if found.is_empty() {
        found.extend(first(Path::new(built_in::ROOT)));
    }
    // below the working folder, people read a relative path
    let here = std::path::absolute(".").unwrap_or_default();
    found.into_iter().map(|file| file.strip_prefix(&here).map(Path::to_owned).unwrap_or(file)).collect()
}

/// The name in a file that need not be valid YAML, or else the path.
pub fn runbook_name(file: &Path) -> String {
    let name = declared(&find(file, ".yaml"), "runbook").filter(|name| name.split('/').all(text::is_kebab));
    name.unwrap_or_else(|| file.display().to_string())
}
