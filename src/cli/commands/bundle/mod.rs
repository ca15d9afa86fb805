//! `refloat bundle`: packs refloat, its runbooks, an inventory and host keys into an archive, for a machine that has only ssh.
//!
//! The archive is a `tar.gz` whose gzip header marks it as a bundle. To keep secrets out, it holds only the vars that a
//! runbook declares as not secret, and only the files that runbooks, tests and drills load.

pub(super) mod inventory;
mod project;
mod ssh;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use clap::Args;
use flate2::read::GzDecoder;
use flate2::{Compression, GzBuilder};
use secrecy::SecretString;
use serde_json::json;

use inventory::PortableInventory;
use project::ProjectFiles;
use ssh::BundledSsh;

use crate::args::{CommonArgs, OutputFormat, load};
use crate::runtime::OrExit as _;
use crate::ui::{help_text, print};
use refloat_base::clock::{Clock as _, SystemClock, Timestamp};
use refloat_base::diag::Diagnostics;
use refloat_base::exit::Exit;
use refloat_base::secret::Redactor;
use refloat_base::span::Sources;
use refloat_base::words::count;
use refloat_controller as controller;
use refloat_discovery::{self as discovery, RefreshPolicy};
use refloat_inventory::Inventory;
use refloat_report::escape;
use refloat_text::built_in;

/// `refloat bundle`
///
/// The archive holds refloat itself, all runbooks with the files that they load, the inventory, and the host keys that this
/// machine knows. Secrets and SSH keys are not in it.
#[derive(Args, Debug)]
#[command(after_help = help_text::BUNDLE)]
pub struct BundleArgs {
    /// The archive to write, such as `refloat.tar.gz`. Replaces an older bundle, but no other file.
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The inventory: a file, a folder or a program; repeatable.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Vec<PathBuf>,
    /// The refloat to put into the archive, such as a static build. Default: this one.
    #[arg(long, value_name = "FILE")]
    pub binary: Option<PathBuf>,
}

/// The comment of the gzip header.
const MARK: &str = "refloat bundle";
/// The folder in the archive.
const TOP: &str = "refloat";

/// A file of the archive.
struct Entry {
    mode: u32,
    content: Vec<u8>,
}

impl Entry {
    fn read(file: &Path) -> io::Result<Self> {
        let mode = if file.metadata()?.permissions().mode() & 0o111 == 0 { 0o644 } else { 0o755 };
        Ok(Self { mode, content: fs::read(file)? })
    }
}

/// By their paths below [`TOP`].
type Entries = BTreeMap<PathBuf, Entry>;

struct Bundle {
    at: Timestamp,
    inventory: Inventory,
    portable: PortableInventory,
    unknown: Vec<String>,
    /// Files that runbooks need, but that are secret, hidden or outside this folder.
    left_out: BTreeSet<PathBuf>,
    entries: Entries,
    is_static: bool,
}

pub fn run(args: &BundleArgs, common: &CommonArgs) -> Result<Exit, Exit> {
    refuse_other(&args.file)?;
    let bundle = Bundle::make(args, common)?;
    let written = bundle.archive().and_then(|archive| controller::files::replace(&args.file, &archive, 0o600));
    written.map_err(|error| failed(&args.file, &error))?;
    match common.output {
        OutputFormat::Json => print::json(&bundle.json(&args.file)),
        OutputFormat::Text => bundle.print(&args.file),
    }
    Ok(Exit::Ok)
}

fn failed(path: &Path, error: &io::Error) -> Exit {
    print::error(format!("{}: {error}", path.display()));
    Exit::Unreachable
}

/// Only an older bundle is replaced.
fn refuse_other(file: &Path) -> Result<(), Exit> {
    let Ok(meta) = file.symlink_metadata() else { return Ok(()) };
    let is_bundle = || {
        File::open(file).is_ok_and(|file| {
            GzDecoder::new(file).header().and_then(flate2::GzHeader::comment) == Some(MARK.as_bytes())
        })
    };
    if meta.is_file() && is_bundle() {
        return Ok(());
    }
    print::error(format!("{} exists and is not a bundle of refloat; name another file", file.display()));
    Err(Exit::Refused)
}

impl Bundle {
    fn make(args: &BundleArgs, common: &CommonArgs) -> Result<Self, Exit> {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let inventory = load::inventory(&args.inventory, RefreshPolicy::Now, &mut sources, &diags);
        let exit = print::findings_of_a_plan(&sources, &diags.into_sorted(), common);
        let (Some(inventory), Exit::Ok) = (inventory, exit) else { return Err(Exit::Text) };
        // a source that is down has given an older answer
        let answered = discovery::answered(&args.inventory).into_values().flatten();
        let at = answered.min().unwrap_or_else(|| SystemClock::default().now());
        let secret = [
            Inventory::files(&args.inventory, &controller::environment()),
            project::password_files(&inventory),
            vec![args.file.clone()],
        ];
        let project = ProjectFiles::read(&secret.concat())?;
        let ssh = BundledSsh::of(&inventory).or_exit(Exit::Unreachable)?;
        let is_secret = |name: &str| project.runbooks.iter().filter_map(|book| book.var_is_secret(name)).max();
        let portable = PortableInventory::new(&inventory, is_secret, |host| ssh.config_of(host));

        let mut entries = Entries::new();
        for (packed, file) in project.files {
            entries.insert(packed, Entry::read(&file).map_err(|error| failed(&file, &error))?);
        }
        // the other settings may hold secrets
        let libraries = (!project.libraries.is_empty()).then(|| format!("libraries: {}\n", json!(project.libraries)));
        let settings: String = libraries.into_iter().chain(refloat_project::hooks_alone()).collect();
        if !settings.is_empty() {
            entries.insert("refloat.yaml".into(), Entry { mode: 0o644, content: settings.into_bytes() });
        }
        let mut put = |name: &str, text: String| {
            entries.insert(Path::new(ssh::FOLDER).join(name), Entry { mode: 0o600, content: text.into_bytes() });
        };
        put("inventory.yaml", format!("# As of {}, without secrets.\n{}", at.rfc3339(), portable.text));
        let configs = discovery::ssh_configs(&args.inventory);
        for (name, text) in ssh.files(&configs).map_err(|error| failed(Path::new("the settings of ssh"), &error))? {
            put(&name, text);
        }
        refuse_secrets(&entries, &portable)?;

        // in one folder, the built-in runbooks and the user's would get each other's parts, or clash with a library
        let folder =
            Path::new(if project.has_changed_parts || !project.libraries.is_empty() { "built-in" } else { "" });
        // built-in files are public, and the user's own files take precedence
        for file in built_in::files() {
            let content = built_in::get(&file).unwrap_or_default().to_vec();
            let path = folder.join(file.strip_prefix(built_in::ROOT).unwrap_or(&file));
            if refloat_project::flat(&path).is_none_or(|flat| !entries.contains_key(&flat)) {
                entries.entry(path).or_insert(Entry { mode: 0o644, content });
            }
        }
        let binary = args.binary.clone().map_or_else(std::env::current_exe, Ok);
        let binary = binary.map_err(|error| failed(Path::new("refloat"), &error))?;
        let content = fs::read(&binary).map_err(|error| failed(&binary, &error))?;
        let is_static = is_static(&content);
        entries.insert("refloat".into(), Entry { mode: 0o755, content });
        let unknown = ssh.unknown;
        let left_out = project.left_out;
        let mut bundle = Self { at, inventory, portable, unknown, left_out, entries, is_static };
        let readme = bundle.readme().into_bytes();
        bundle.entries.insert("README".into(), Entry { mode: 0o644, content: readme });
        Ok(bundle)
    }

    fn archive(&self) -> io::Result<Vec<u8>> {
        let gzip = GzBuilder::new().comment(MARK).write(Vec::new(), Compression::default());
        let mut archive = tar::Builder::new(gzip);
        for (path, Entry { mode, content }) in &self.entries {
            let mut header = tar::Header::new_gnu();
            header.set_size(content.len() as u64);
            header.set_mode(*mode);
            header.set_uid(0);
            header.set_gid(0);
            // `refloat doctor` reads the inventory's age from this
            header.set_mtime(self.at.seconds().try_into().unwrap_or_default());
            archive.append_data(&mut header, Path::new(TOP).join(path), content.as_slice())?;
        }
        archive.into_inner()?.finish()
    }

    fn secrets(&self) -> Option<String> {
        let names: Vec<&str> = self.portable.secrets.keys().map(String::as_str).collect();
        (!names.is_empty()).then(|| names.join(", "))
    }

    fn hosts(&self) -> String {
        count(self.inventory.hosts().len(), "host")
    }

    fn readme(&self) -> String {
        let secrets = self.secrets().map(|names| {
            format!("\nThe secrets of the inventory are not here. Add those that a runbook needs to inventory/inventory.yaml, below\n`vars`: {names}\n")
        });
        format!(
            "refloat {}, with the inventory {} ({}) as of {}.\n\n\
             In this folder, type:\n\n  \
             ./refloat runbooks                      list the runbooks\n  \
             ./refloat check NAME -i inventory       would it work now? changes nothing\n  \
             ./refloat run NAME -i inventory         run it\n\n\
             It needs ssh, and your SSH keys or agent, which are not here.\n{}",
            env!("CARGO_PKG_VERSION"),
            self.inventory.name(),
            self.hosts(),
            self.at.rfc3339(),
            secrets.unwrap_or_default(),
        )
    }

    fn print(&self, file: &Path) {
        let shown = escape(&file.display().to_string());
        outln!("Wrote {shown}: {} files, {}.", self.entries.len(), self.hosts());
        if let Some(names) = self.secrets() {
            outln!("Secrets are left out: {names}.");
        }
        for note in &self.portable.notes {
            outln!("{note}");
        }
        if !self.portable.unread.is_empty() {
            outln!(
                "Vars that no runbook declares are left out: {}.",
                self.portable.unread.iter().map(String::as_str).collect::<Vec<_>>().join(", ")
            );
        }
        if !self.left_out.is_empty() {
            let files: Vec<String> = self.left_out.iter().map(|file| escape(&file.display().to_string())).collect();
            outln!("Files that are secret, hidden or outside this folder are left out: {}.", files.join(", "));
        }
        if !self.unknown.is_empty() {
            outln!(
                "No host key is known of {}. Connect to each with ssh once, then write the bundle again.",
                self.unknown.join(", ")
            );
        }
        if !self.is_static {
            outln!(
                "Its refloat needs the C library of this system or a newer one. For any Linux, give a static build with --binary."
            );
        }
        outln!("To use it: tar xzf {} && cd {TOP} && cat README", shlex::try_quote(&shown).unwrap_or_default());
    }

    fn json(&self, file: &Path) -> serde_json::Value {
        json!({
            "bundle": file,
            "inventory": self.inventory.name(),
            "at": self.at.rfc3339(),
            "files": self.entries.keys().collect::<Vec<_>>(),
            "hosts": self.inventory.hosts().map(|host| &host.name).collect::<Vec<_>>(),
            "secrets": self.portable.secrets,
            "unsupported": self.portable.notes,
            "undeclared": self.portable.unread,
            "left_out": self.left_out,
            "unknown_host_keys": self.unknown,
            "static": self.is_static,
        })
    }
}

/// Refuses a bundle in which any file contains the value of a secret.
fn refuse_secrets(entries: &Entries, portable: &PortableInventory) -> Result<(), Exit> {
    let redactor = Redactor::default();
    for value in portable.values.iter().filter(|value| value.len() >= 4) {
        redactor.learn(&SecretString::from(value.as_str()));
    }
    let Some((path, _)) = entries.iter().find(|(_, entry)| redactor.without_known(&entry.content) != entry.content)
    else {
        return Ok(());
    };
    print::error(format!("{} holds the value of a secret of the inventory; nothing was written", path.display()));
    Err(Exit::Refused)
}

/// Whether a program is statically linked. A dynamic one names its loader near the start of the file.
fn is_static(program: &[u8]) -> bool {
    !program[..program.len().min(4096)].windows(4).any(|bytes| bytes == b"/ld-")
}
