//! The files of a simulated host. A folder exists if something is in it.

use std::collections::{BTreeMap, BTreeSet};

use schemars::{JsonSchema, json_schema};
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_template::Value;
use refloat_text::schema::{fields, forms};
use refloat_text::{self as text, FileMode, Node, Tree};

/// A file, folder or link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SimulatedFile {
    pub kind: SimulatedContent,
    pub owner: String,
    pub group: String,
    /// Four digits.
    pub mode: String,
    /// In seconds.
    pub age: i64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SimulatedContent {
    File(Vec<u8>),
    Folder,
    Link(String),
}

/// The kind of a path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "simulated-kind")]
enum Word {
    /// A file.
    #[default]
    File,
    /// A folder.
    Directory,
    /// A symbolic link.
    Link,
}

/// The maximum `size`, in bytes.
const MOST: usize = 16 << 20;

/// The prefix of placeholder content for a file with only a known SHA-256. The digest follows it, so copies keep the
/// digest.
const KNOWN_BY: &str = "\0sha256:";

/// The SHA-256 of a simulated file.
pub fn sha256(content: &[u8]) -> String {
    match content.strip_prefix(KNOWN_BY.as_bytes()).and_then(|rest| rest.get(..64)) {
        Some(sum) => String::from_utf8_lossy(sum).into_owned(),
        None => Digest::of(content).to_string(),
    }
}

/// A file, folder or link in its long form.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
struct Fields {
    /// File, directory or link.
    #[serde(default)]
    kind: Word,
    /// Content of the file.
    content: Option<String>,
    /// Content of the file as a value, which is written as JSON.
    json: Option<Tree>,
    /// Target of the link.
    target: Option<String>,
    /// Size in bytes, for a file with unknown content.
    #[serde(default)]
    size: usize,
    /// SHA-256 of a file with unknown content.
    sha256: Option<String>,
    /// Owner; root by default.
    owner: Option<String>,
    /// Group; root by default.
    group: Option<String>,
    /// Permission bits in quotes, such as `"0640"`.
    mode: Option<FileMode>,
}

forms! {
    /// A simulated file: its content, null for no file, or the long form.
    ItemForm, "simulated-file" => |g| {
        let fields = fields::<Fields>(g);
        json_schema!({ "anyOf": [{ "type": ["string", "null"] }, fields] })
    };
}

impl SimulatedFile {
    /// A file owned by root.
    pub fn file(content: impl Into<Vec<u8>>) -> Self {
        Self::new(SimulatedContent::File(content.into()))
    }

    pub fn new(kind: SimulatedContent) -> Self {
        let mode = match kind {
            SimulatedContent::File(_) => "0644",
            SimulatedContent::Folder => "0755",
            SimulatedContent::Link(_) => "0777",
        };
        let mode = mode.to_owned();
        Self { kind, owner: "root".to_owned(), group: "root".to_owned(), mode, age: 60 }
    }

    /// Decodes the item at a path. The outer `None` is a reported error; the inner one means that nothing exists there.
    pub fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Option<Self>> {
        if let Some(text) = tree.value.text() {
            return Some(Some(Self::file(text)));
        }
        match &tree.value {
            Node::Null => return Some(None),
            Node::Map(_) => {}
            other => {
                let message = format!("expected a string or a map, found {}", other.kind());
                diags
                    .error("wrong-type", tree.span, message)
                    .help("put the content in quotes, or write null for no file");
                return None;
            }
        }
        let fields: Fields = text::decode(tree, diags)?;
        let content = match (&fields.json, fields.content) {
            (Some(json), _) => Value::from_tree(json).to_json().to_string(),
            (None, Some(content)) => content,
            (None, None) => {
                let known = fields.sha256.map(|sum| format!("{KNOWN_BY}{sum:0<64}")).unwrap_or_default();
                let rest = "x".repeat(fields.size.min(MOST).saturating_sub(known.len()));
                known + &rest
            }
        };
        let mut item = Self::new(match fields.kind {
            Word::File => SimulatedContent::File(content.into_bytes()),
            Word::Directory => SimulatedContent::Folder,
            Word::Link => SimulatedContent::Link(fields.target.unwrap_or_default()),
        });
        item.owner = fields.owner.unwrap_or(item.owner);
        item.group = fields.group.unwrap_or(item.group);
        item.mode = fields.mode.map_or(item.mode, |mode| mode.to_string());
        Some(Some(item))
    }

    pub fn content(&self) -> Option<&[u8]> {
        if let SimulatedContent::File(content) = &self.kind { Some(content) } else { None }
    }

    pub fn target(&self) -> Option<&str> {
        if let SimulatedContent::Link(target) = &self.kind { Some(target) } else { None }
    }

    /// Whether it is a file with this digest.
    pub fn holds(&self, digest: &str) -> bool {
        self.content().is_some_and(|content| sha256(content) == digest)
    }

    /// Whether it has this owner, group and mode; empty means any.
    pub fn belongs_to(&self, whose: [&str; 3]) -> bool {
        let has = [&self.owner, &self.group, &self.mode];
        whose.iter().zip(has).all(|(wanted, has)| wanted.is_empty() || wanted == has)
    }

    /// Sets owner, group and mode; empty means no change.
    pub fn give(&mut self, whose: [&str; 3]) {
        for (wanted, has) in whose.into_iter().zip([&mut self.owner, &mut self.group, &mut self.mode]) {
            if !wanted.is_empty() {
                wanted.clone_into(has);
            }
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct SimulatedFiles(BTreeMap<String, SimulatedFile>);

impl SimulatedFiles {
    /// The item at a path, including a folder that only its contents imply.
    pub fn get(&self, path: &str) -> Option<SimulatedFile> {
        let path = path.trim_end_matches('/');
        let inside = || self.below(path).next().is_some() || path.is_empty();
        self.0.get(path).cloned().or_else(|| inside().then(|| SimulatedFile::new(SimulatedContent::Folder)))
    }

    /// The content of a file, through a link.
    pub fn read(&self, path: &str) -> Option<Vec<u8>> {
        self.get(&self.through(path))?.content().map(<[u8]>::to_vec)
    }

    /// Follows links.
    pub fn through(&self, path: &str) -> String {
        let mut path = path.trim_end_matches('/').to_owned();
        // gives up on circular links
        for _ in 0..40 {
            let Some(SimulatedFile { kind: SimulatedContent::Link(target), .. }) = self.0.get(&path) else { break };
            let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
            path = if target.starts_with('/') { target.clone() } else { format!("{folder}/{target}") };
        }
        path
    }

    pub fn put(&mut self, path: &str, item: SimulatedFile) {
        self.0.insert(path.trim_end_matches('/').to_owned(), item);
    }

    /// Sets or removes the item at a path. Its parent folder stays, even if it is empty.
    pub fn set(&mut self, path: &str, item: Option<SimulatedFile>) {
        if let Some((folder, _)) = path.rsplit_once('/').filter(|(folder, _)| !folder.is_empty()) {
            self.0.entry(folder.to_owned()).or_insert_with(|| SimulatedFile::new(SimulatedContent::Folder));
        }
        match item {
            Some(item) => self.put(path, item),
            None => self.remove(path),
        }
    }

    /// The first name in a folder.
    pub fn first_in(&self, path: &str) -> Option<&str> {
        let first = self.below(path.trim_end_matches('/')).next()?;
        first[path.trim_end_matches('/').len() + 1..].split('/').next()
    }

    /// Removes a path, with everything in it.
    pub fn remove(&mut self, path: &str) {
        for path in self.tree(path) {
            self.0.remove(&path);
        }
    }

    /// Renames a path, with everything in it.
    pub fn rename(&mut self, from: &str, to: &str) {
        let from = from.trim_end_matches('/');
        for path in self.tree(from) {
            if let Some(item) = self.0.remove(&path) {
                self.0.insert(format!("{}{}", to.trim_end_matches('/'), &path[from.len()..]), item);
            }
        }
    }

    /// Lists a path and its descendants, including implied folders.
    pub fn entries(&self, path: &str) -> Vec<(String, SimulatedFile)> {
        let tree = self.tree(path);
        let above = tree.iter().flat_map(|one| one.match_indices('/').map(|(at, _)| &one[..at]).chain([one.as_str()]));
        let paths: BTreeSet<&str> = above.filter(|one| one.len() >= path.len()).collect();
        paths.into_iter().filter_map(|path| Some((path.to_owned(), self.get(path)?))).collect()
    }

    pub fn append(&mut self, path: &str, line: &str) {
        let item = self.0.entry(path.to_owned()).or_insert_with(|| SimulatedFile::file(""));
        if let SimulatedContent::File(content) = &mut item.kind {
            content.extend_from_slice(line.as_bytes());
            content.push(b'\n');
        }
    }

    fn tree(&self, path: &str) -> Vec<String> {
        let path = path.trim_end_matches('/');
        let own = self.0.contains_key(path).then(|| path.to_owned());
        own.into_iter().chain(self.below(path).map(str::to_owned)).collect()
    }

    fn below<'a>(&'a self, path: &str) -> impl Iterator<Item = &'a str> + use<'a> {
        let folder = format!("{path}/");
        let end = folder.clone();
        self.0.range(folder..).map(|(path, _)| path.as_str()).take_while(move |path| path.starts_with(&end))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_are_there_for_what_is_in_them_and_move_with_it() {
        let mut files = SimulatedFiles::default();
        files.put("/srv/a/x", SimulatedFile::file("1"));
        files.put("/srv/a-b", SimulatedFile::file("2"));
        assert!(files.get("/srv/a").is_some_and(|item| item.kind == SimulatedContent::Folder));
        files.rename("/srv/a", "/srv/c");
        assert_eq!((files.get("/srv/a"), files.read("/srv/c/x")), (None, Some(b"1".to_vec())));
        assert_eq!(files.read("/srv/a-b"), Some(b"2".to_vec()), "a neighbour with a longer name stays");
        files.remove("/srv/c");
        assert_eq!(files.get("/srv/c"), None);
    }
}
