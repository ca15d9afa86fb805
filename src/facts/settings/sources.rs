//! The flags, variables and files that count for one server.

use super::flags::Flags;
use super::hcl;
use super::query::SettingsQuery;
use super::tree::Node;
use crate::launch::{Launch, UNRESOLVED};

/// The end of an error about a value with [`UNRESOLVED`].
pub(super) const LATE: &str = "is only worked out when the server starts";

/// Everything that can hold a setting of one server.
pub(super) struct Sources<'a> {
    launch: &'a Launch,
    flags: Flags<'a>,
    /// The files and folders that it names, each with the flag or variable that does so.
    named: Vec<(&'a str, &'a str)>,
    /// Whether a file replaces its flags and variables.
    files_only: bool,
    /// Its files, weakest first.
    pub trees: Vec<Node>,
}

impl<'a> Sources<'a> {
    pub fn new(launch: &'a Launch, query: &'a SettingsQuery, problems: &mut Vec<String>) -> Self {
        let flags = Flags::parse(&launch.args, query);
        let mut named = flags.of(&query.files);
        if query.files_only {
            named.drain(..named.len().saturating_sub(1));
        }
        named.retain(|(_, path)| !path.is_empty());
        if named.is_empty() {
            named.extend(query.files.iter().find_map(|source| Some((source.as_str(), variable(launch, source)?))));
        }
        if flags.has_gap {
            problems.push(format!("a part of its command line {LATE}"));
        }
        let sources = Self { launch, flags, files_only: query.files_only && !named.is_empty(), named, trees: vec![] };
        if !sources.has_paths() {
            problems.push("its service starts a container that does not run, so its files cannot be found".into());
        }
        sources
    }

    /// Whether its paths mean anything on the host. Of a stopped container, only those in its mounts do.
    pub fn has_paths(&self) -> bool {
        self.launch.container.is_none() || self.launch.running == Some(true) || !self.launch.binds.is_empty()
    }

    /// The files and folders to read, and whether these are the default ones.
    pub fn places(&self, query: &SettingsQuery, problems: &mut Vec<String>) -> (Vec<String>, bool) {
        if !self.has_paths() {
            return (Vec::new(), false);
        }
        let defaults = if self.named.is_empty() { query.default_files.iter() } else { [].iter() };
        let mut places = Vec::new();
        for (source, path) in self.named.iter().copied().chain(defaults.map(|path| ("default_files", path.as_str()))) {
            match self.absolute(path) {
                Some(path) if self.launch.stopped_path(&path).is_ok() => places.push(path),
                Some(_) if source == "default_files" => {}
                Some(path) => problems.push(format!("{path} is in a container that does not run")),
                None => problems.push(format!("the file of `{source}` {LATE}")),
            }
        }
        (places, self.named.is_empty() && !query.default_files.is_empty())
    }

    /// Adds the HCL of the command line, which counts more than the files so far.
    pub fn add_inline(&mut self, query: &SettingsQuery, problems: &mut Vec<String>) {
        for (flag, text) in if self.files_only { Vec::new() } else { self.flags.of(&query.inline) } {
            match hcl::parse(text) {
                Ok(tree) => self.trees.push(tree),
                Err(_) if text.contains(UNRESOLVED) => problems.push(format!("`{flag}` {LATE}")),
                Err(mistake) => problems.push(format!("`{flag}`, {mistake}")),
            }
        }
    }

    /// The values of a flag or variable, in order; `None` if the source is a path in the files.
    pub fn given(&self, source: &String) -> Option<Vec<&'a str>> {
        let flags = self.flags.of(std::slice::from_ref(source)).into_iter().map(|(_, value)| value);
        let values = if self.files_only { Vec::new() } else { flags.chain(variable(self.launch, source)).collect() };
        source.starts_with(['-', '$']).then_some(values)
    }

    /// A path from the root, without `.` and needless slashes; `None` if only a start can work it out.
    /// It keeps `..`, whose meaning depends on links.
    pub fn absolute(&self, path: &str) -> Option<String> {
        let folder = if path.starts_with('/') { None } else { self.launch.folder.as_deref() };
        let folder = folder.unwrap_or_default();
        let parts = folder.split('/').chain(path.split('/')).filter(|part| !matches!(*part, "" | "."));
        Some(format!("/{}", parts.collect::<Vec<_>>().join("/"))).filter(|path| !path.contains(UNRESOLVED))
    }
}

fn variable<'a>(launch: &'a Launch, source: &str) -> Option<&'a str> {
    launch.env.get(source.strip_prefix('$')?).map(String::as_str).filter(|value| !value.is_empty())
}
