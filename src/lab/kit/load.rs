//! Finds a kit, and reads it with the kits that it extends.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use indexmap::IndexMap;

use super::check::check;
use super::fields::Fields;
use super::model::Kit;
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::digest::Digest;
use refloat_base::nearest::suggest;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_controller::trust::{self, DistrustReason};
use refloat_project as project;
use refloat_template::Text;
use refloat_text::{self as text, Node, Sp, Tree, built_in};

impl Kit {
    /// The kit that the file `from` names, by name or by path. `None` if it has errors.
    pub fn named(name: &Sp<String>, from: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        Self::load(&find(name, from, diags)?, sources, diags)
    }

    /// A kit that is built in, whatever the project has.
    ///
    /// # Panics
    /// If there is none of this name.
    pub fn built_in(name: &str) -> Self {
        let kit = Self::load(&project::built_in_kit(name), &mut Sources::default(), &Diagnostics::new());
        kit.unwrap_or_else(|| panic!("no built-in kit `{name}`"))
    }

    /// The kits of the working folder and the built-in ones, by name; `None` for one that has errors.
    pub fn all() -> Vec<(String, Option<Self>)> {
        let load = |file: PathBuf| Self::load(&file, &mut Sources::default(), &Diagnostics::new());
        project::kits(Path::new(built_in::ROOT)).into_iter().map(|(name, file)| (name, load(file))).collect()
    }

    /// Refuses a kit that others could have written, unless it is a copy of a built-in one.
    pub(crate) fn check_owners(&self) -> Result<(), DistrustReason> {
        trust::check(&self.files, "a kit runs commands on this machine, so labs refuse it").or_else(|error| {
            let built_in =
                Self::load(&project::built_in_kit(self.name()), &mut Sources::default(), &Diagnostics::new());
            if built_in.is_some_and(|kit| kit.digest == self.digest) { Ok(()) } else { Err(error) }
        })
    }

    /// Reads and checks the kit of a file. `None` if it has errors.
    pub fn load(file: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        // another file's errors do not count here
        let own = Diagnostics::new();
        let kit = Reader { sources, diags: &own, read: IndexMap::new() }.kit(file);
        let kit = if own.has_errors() { None } else { kit };
        own.into_sorted().into_iter().for_each(|finding| diags.push(finding));
        kit
    }
}

fn find(name: &Sp<String>, from: &Path, diags: &Diagnostics) -> Option<PathBuf> {
    let found = project::find_kit(from, name);
    if found.is_none() && !name.span.is_nowhere() {
        let kits = project::kits(from);
        let known: Vec<&str> = kits.keys().map(String::as_str).collect();
        let all = || format!("available: {}; yours is runbooks/kits/NAME/kit.yaml, or ./FOLDER", known.join(", "));
        let help = suggest(name, known.iter().copied()).unwrap_or_else(all);
        diags.error("unknown-kit", name.span, format!("no kit `{}`", name.value)).help(help);
    }
    found
}

struct Reader<'a> {
    sources: &'a mut Sources,
    diags: &'a Diagnostics,
    /// The files so far.
    read: IndexMap<SourceId, PathBuf>,
}

impl Reader<'_> {
    fn kit(mut self, file: &Path) -> Option<Kit> {
        let fields: Fields = text::decode(&self.tree(file)?, self.diags)?;
        let fetch = fields.fetch.as_ref().map(|fetch| &fetch.script);
        let scripts = fields.programs.values().flatten().filter_map(|program| program.script.as_ref());
        let templates = fields.files.values().filter_map(|file| file.template.as_ref());
        let mut attached = HashMap::new();
        for name in scripts.chain(fetch).chain(templates) {
            attached.extend(self.attach(name).map(|text| (name.span, text)));
        }
        let fetcher = fetch.and_then(|script| self.folder(script)?.canonicalize().ok().or(self.folder(script)));
        let fetcher = fetcher.and_then(|folder| Some(folder.file_name()?.to_string_lossy().into_owned()));
        let digest = Digest::of_parts(self.read.keys().map(|source| &*self.sources.get(*source).text)).short();
        let files = self.read.into_values().collect();
        let kit = Kit { fields: Arc::new(fields), attached, fetcher: fetcher.unwrap_or_default(), files, digest };
        check(&kit, self.sources, self.diags);
        Some(kit)
    }

    /// The keys of a file, over those of the kit that it extends.
    fn tree(&mut self, file: &Path) -> Option<Tree> {
        let source = project::read(file, self.sources, self.diags)?;
        self.read.insert(source, file.to_owned());
        let tree = text::parse(source, &self.sources.get(source).text, self.diags)?;
        let extends = tree.get("extends").and_then(|name| Some(Sp::new(name.value.text()?.to_owned(), name.span)));
        let Some(name) = extends else { return Some(tree) };
        let is_read = |file: &Path| self.read.values().any(|read| is_same(read, file));
        let own = project::built_in_kit(&name);
        // a project's kits never affect a built-in kit
        let mut base = if built_in::is_below(file) { own.clone() } else { find(&name, file, self.diags)? };
        if is_read(&base) {
            // a project's kit can change the built-in one of its name
            base = own;
            if is_read(&base) || !text::is_file(&base) {
                self.diags.error("lab", name.span, format!("the kit `{}` extends itself", name.value));
                return None;
            }
        }
        Some(merged(self.tree(&base)?, tree, 1))
    }

    /// The folder of the file in which a name is written.
    fn folder(&self, name: &Sp<String>) -> Option<PathBuf> {
        self.read.get(&name.span.source)?.parent().map(Path::to_owned)
    }

    fn attach(&mut self, name: &Sp<String>) -> Option<Text> {
        let file = self.folder(name)?.join(&name.value);
        let unreadable = |error| Diagnostic::error("unreadable", name.span, format!("{}: {error}", file.display()));
        let text = text::read(&file).map_err(|error| self.diags.push(unreadable(error))).ok()?;
        let source = self.sources.add(file.display().to_string(), text.as_str());
        self.read.insert(source, file);
        let whole = Span::new(source, 0..text.len());
        Some(Text::new(Sp::new(text, whole)))
    }
}

fn is_same(one: &Path, other: &Path) -> bool {
    one == other || one.canonicalize().is_ok_and(|one| other.canonicalize().is_ok_and(|other| one == other))
}

/// The entries of `over` replace or follow those of `base`; maps in them are merged `depth` levels further.
fn merged(base: Tree, over: Tree, depth: usize) -> Tree {
    let (Node::Map(mut entries), Node::Map(more)) = (base.value, &over.value) else { return over };
    for (key, value) in more.iter().cloned() {
        // a key that `over` has twice stays twice, and is reported
        match entries.iter_mut().find(|(known, _)| known.value == key.value && known.span.source != key.span.source) {
            Some(entry) if depth > 0 => *entry = (key, merged(entry.1.clone(), value, depth - 1)),
            Some(entry) => *entry = (key, value),
            None => entries.push((key, value)),
        }
    }
    Tree::new(Node::Map(entries), over.span)
}
