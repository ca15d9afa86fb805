//! Loads inventories from files and folders, and builds the small ones of tests and labs.

use std::path::{Path, PathBuf};

use indexmap::{IndexMap, IndexSet};

use super::ansible::config::comment_in;
use super::ansible::project::AnsibleProject;
use super::ansible::{self, AnsibleData, var_files};
use super::build::{Builder, Part};
use super::file::{File, SimpleHost};
use super::folder::{skipped, unreadable};
use super::format::Format;
use super::model::Inventory;
use super::reader::{InventoryReader, PlainFileReader, ReaderEnvironment};
use super::ssh_config::SshConfig;
use super::{passwords, source_files};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::{SourceId, Sources, Span};
use refloat_text::{self as text, Sp, yaml11};

impl Inventory {
    /// Loads files and folders of any format as one inventory. Returns the readable part even if `diags` has errors; `None` if
    /// nothing could be read.
    pub fn load<P: AsRef<Path>>(paths: &[P], sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        Self::load_by(&PlainFileReader, paths, sources, diags)
    }

    /// The same, with a reader that gives the text of each file, for dynamic inventories.
    pub fn load_by<P: AsRef<Path>>(
        reader: &dyn InventoryReader,
        paths: &[P],
        sources: &mut Sources,
        diags: &Diagnostics,
    ) -> Option<Self> {
        let mut loader = Loader::new(diags);
        let env = reader.environment();
        loader.home.clone_from(&env.home);
        let mut earlier = Vec::new();
        for given in paths.iter().map(AsRef::as_ref) {
            let files = source_files::of(given, paths, &env, diags);
            let mut passed_over = 0;
            for file in &files {
                let text = reader.read(file, &earlier);
                earlier.push(file.clone());
                match text.map(|text| (Format::of(&text), text)) {
                    Ok((Format::Empty, _)) if file != given => passed_over += 1,
                    Ok((Format::Unknown, _)) if file != given => {
                        diags.push(skipped(file, "it is not an inventory"));
                        passed_over += 1;
                    }
                    Ok((Format::SshConfig, _)) if file != given => {
                        diags.push(skipped(file, "an ssh_config lists hosts only if -i names it"));
                        passed_over += 1;
                    }
                    Ok((format, text)) => {
                        loader.add(file, format, &text, sources);
                        loader.names.extend(format.is_ansible().then(|| name_of(given)));
                    }
                    Err(error) => diags.push(unreadable(file, &error)),
                }
            }
            if passed_over > 0 && passed_over == files.len() {
                diags.push(unreadable(given, &"no file in the folder is an inventory"));
            }
        }
        loader.finish(paths, reader, sources)
    }

    /// The sources that paths stand for, in the order in which they are read.
    pub fn sources<P: AsRef<Path>>(paths: &[P], env: &ReaderEnvironment) -> Vec<PathBuf> {
        let known = Diagnostics::new();
        paths.iter().flat_map(|path| source_files::of(path.as_ref(), paths, env, &known)).collect()
    }

    /// The files that paths stand for, with `ansible.cfg` and those in `group_vars` and `host_vars`.
    pub fn files<P: AsRef<Path>>(paths: &[P], env: &ReaderEnvironment) -> Vec<PathBuf> {
        let mut files = Self::sources(paths, env);
        if let Some(AnsibleProject { config, vars_folders, .. }) = Self::project(paths, env) {
            files.extend(vars_folders.iter().flat_map(|folder| var_files::all_in(folder)).chain(config.file));
        }
        files
    }

    /// The folders whose `group_vars` and `host_vars` count for these paths, without links.
    pub fn vars_folders<P: AsRef<Path>>(paths: &[P], env: &ReaderEnvironment) -> Vec<PathBuf> {
        Self::project(paths, env).map(|project| project.folders_with_vars()).unwrap_or_default()
    }

    /// None if no source is Ansible's.
    fn project<P: AsRef<Path>>(paths: &[P], env: &ReaderEnvironment) -> Option<AnsibleProject> {
        let is_own = |file: &PathBuf| matches!(source_files::format(file), Some(Format::Own | Format::SshConfig));
        Self::sources(paths, env)
            .iter()
            .any(|file| file.exists() && !is_own(file))
            .then(|| AnsibleProject::of(paths, env))
    }

    /// The sources that Ansible would read here without `-i`. As in Ansible, a missing one is skipped if there are others.
    pub fn configured(env: &ReaderEnvironment, sources: &mut Sources, diags: &Diagnostics) -> Vec<PathBuf> {
        let config = AnsibleProject::find(&[] as &[&Path], env, sources, diags).config;
        passwords::mask(config.source.as_slice(), sources);
        let (there, missing): (Vec<_>, Vec<_>) = config.inventory.into_iter().partition(|path| path.exists());
        for path in &missing {
            let finding = if there.is_empty() {
                Diagnostic { span: Some(path.span), ..unreadable(path, &"it does not exist") }
            } else {
                skipped(path, "Ansible's settings name it as an inventory, but it does not exist")
            };
            diags.push(comment_in(&path.to_string_lossy()).into_iter().fold(finding, Diagnostic::help));
        }
        if there.is_empty() { missing } else { there }.into_iter().map(|path| path.value).collect()
    }

    /// The `ansible.cfg` that counts for these paths.
    pub fn ansible_config<P: AsRef<Path>>(paths: &[P], env: &ReaderEnvironment) -> Option<PathBuf> {
        AnsibleProject::of(paths, env).config.file
    }

    /// Whether a file is `refloat.yaml` with the settings of a project, and no inventory of that name.
    pub fn is_settings(file: &Path) -> bool {
        source_files::is_settings(file)
    }

    /// Whether a file or folder is read as part of a folder of sources.
    pub fn is_source(path: &Path) -> bool {
        source_files::is_source(path)
    }

    /// Whether a text is an inventory in one of Ansible's formats.
    pub fn is_ansible(text: &str) -> bool {
        Format::of(text).is_ansible()
    }

    /// An inventory from texts in refloat's format that are loaded already; each with the folder that its relative paths
    /// begin at.
    pub fn from_sources(parts: &[(SourceId, PathBuf)], sources: &Sources, diags: &Diagnostics) -> Option<Self> {
        let mut loader = Loader::new(diags);
        for (source, folder) in parts {
            loader.add_own(*source, &sources.get(*source).text, folder.clone());
        }
        Some(loader.builder.finish(loader.first?))
    }

    /// The inventory of a test or a lab.
    pub fn simple(name: &str, hosts: &IndexMap<Sp<String>, SimpleHost>, diags: &Diagnostics) -> Self {
        let mut builder = Builder::new(diags);
        builder.add_simple(hosts);
        builder.close_groups();
        builder.finish_named(name)
    }
}

struct Loader<'a> {
    diags: &'a Diagnostics,
    builder: Builder<'a>,
    /// The user's home folder, for `Include` in an `ssh_config`.
    home: Option<PathBuf>,
    /// The start of the first file in refloat's format.
    first: Option<Span>,
    ansible: AnsibleData,
    /// The names of Ansible's sources.
    names: IndexSet<String>,
    /// The texts that may have Ansible's passwords.
    to_mask: Vec<SourceId>,
}

impl<'a> Loader<'a> {
    fn new(diags: &'a Diagnostics) -> Self {
        Self {
            diags,
            builder: Builder::new(diags),
            home: None,
            first: None,
            ansible: AnsibleData::default(),
            names: IndexSet::new(),
            to_mask: Vec::new(),
        }
    }

    fn add(&mut self, path: &Path, format: Format, text: &str, sources: &mut Sources) {
        let source = sources.add(path.display().to_string(), text);
        // absolute, since a plan is kept and may be carried on from elsewhere
        let whole = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        let folder = whole.parent().unwrap_or(Path::new("")).to_path_buf();
        self.to_mask.extend((format.is_ansible() || text.contains("ansible_")).then_some(source));
        let data = &mut self.ansible;
        let diags = self.diags;
        data.folder.clone_from(&folder);
        let report = |result: Result<(), Diagnostic>| result.unwrap_or_else(|error| diags.push(error));
        let tree = || yaml11::read(source, text, diags);
        match format {
            Format::Own | Format::Empty | Format::Unknown => self.add_own(source, text, folder),
            Format::SshConfig => {
                report(self.add_ssh_config(source, &whole, sources).map_err(|error| unreadable(path, &error)));
            }
            Format::AnsibleIni => ansible::ini::read(source, text, data, diags),
            Format::AnsibleYaml => report(tree().and_then(|tree| ansible::yaml::read(&tree, data, diags))),
            Format::AnsibleList => report(tree().and_then(|tree| ansible::list::read(&tree, data))),
            Format::Encrypted => diags.push(
                unreadable(path, &"it is encrypted with Ansible Vault")
                    .help("give `-i` a script that runs `ansible-vault view` on it"),
            ),
        }
    }

    fn add_own(&mut self, source: SourceId, text: &str, folder: PathBuf) {
        let Some(tree) = text::parse(source, text, self.diags) else { return };
        let Some(file) = text::decode::<File>(&tree, self.diags) else { return };
        self.first = self.first.or(Some(tree.span));
        self.builder.add(Part { file, folder });
    }

    fn add_ssh_config(&mut self, source: SourceId, path: &Path, sources: &mut Sources) -> std::io::Result<()> {
        let file = SshConfig::parse(source, self.home.as_deref(), sources)?.inventory(path)?;
        self.first = self.first.or(Some(Span::new(source, 0..0)));
        self.builder.add(Part { file, folder: PathBuf::new() });
        Ok(())
    }

    fn finish(
        self,
        paths: &[impl AsRef<Path>],
        reader: &dyn InventoryReader,
        sources: &mut Sources,
    ) -> Option<Inventory> {
        let Self { mut builder, first, ansible, names, mut to_mask, diags, .. } = self;
        let inventory = if names.is_empty() {
            first.map(|first| builder.finish(first))
        } else {
            builder.adopt(&ansible);
            builder.close_groups();
            let project = AnsibleProject::find(paths, &reader.environment(), sources, diags);
            to_mask.extend(project.config.source);
            to_mask.extend(builder.import(ansible, project, reader.decrypt(), sources));
            let name = builder.name().unwrap_or_else(|| Vec::from_iter(names).join("+"));
            Some(builder.finish_named(&name))
        };
        passwords::mask(&to_mask, sources);
        inventory
    }
}

/// Ansible's inventories have no name: `production.ini` and `production/hosts` are both `production`.
fn name_of(path: &Path) -> String {
    let whole = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let mut names = whole.ancestors().filter_map(Path::file_stem).map(|name| name.to_string_lossy());
    names.find(|name| !["hosts", "inventory", "inventories"].contains(&&**name)).map_or("inventory".into(), Into::into)
}
