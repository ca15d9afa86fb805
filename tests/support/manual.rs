//! The documentation as its tests read it: pages, their code blocks, and the examples in their tables.

use std::fs;
use std::path::Path;

/// A page.
pub struct Page {
    /// Its path in the project.
    pub name: String,
    pub text: String,
}

/// The README, the changelog, the page for contributors and the pages of `docs`.
pub fn all() -> Vec<Page> {
    let docs = fs::read_dir(root().join("docs")).expect("a folder").map(|page| page.expect("a page").path());
    let docs = docs.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    let docs = docs.map(|path| format!("docs/{}", path.file_name().expect("a name").display()));
    let mut names: Vec<String> =
        docs.chain(["README.md", "CHANGELOG.md", "CONTRIBUTING.md"].map(str::to_owned)).collect();
    names.sort();
    names.iter().map(|name| read(name)).collect()
}

/// One page.
pub fn read(name: &str) -> Page {
    Page { name: name.to_owned(), text: fs::read_to_string(root().join(name)).expect("a page") }
}

pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

impl Page {
    /// The code blocks: their language, and their text without the indentation of the block.
    pub fn blocks(&self) -> Vec<(&str, String)> {
        let mut all = Vec::new();
        let mut lines = self.text.lines();
        while let Some(line) = lines.next() {
            let Some((indent, language)) = line.split_once("```").filter(|(indent, _)| indent.trim().is_empty()) else {
                continue;
            };
            let inside = lines.by_ref().take_while(|line| line.trim() != "```");
            let inside: Vec<&str> = inside.map(|line| line.strip_prefix(indent).unwrap_or(line)).collect();
            all.push((language, inside.join("\n") + "\n"));
        }
        all
    }

    /// The lines that are in no code block.
    pub fn prose(&self) -> Vec<&str> {
        let mut inside = false;
        let outside = |line: &&str| {
            let fence = line.trim_start().starts_with("```");
            inside ^= fence;
            !inside && !fence
        };
        self.text.lines().filter(outside).collect()
    }

    /// The code in the column `example` of each table, by the heading above it.
    pub fn examples(&self) -> Vec<(&str, String)> {
        let mut all = Vec::new();
        let mut heading = "";
        let mut column = None;
        for line in self.prose() {
            if let Some(title) = line.strip_prefix('#') {
                heading = title.trim_start_matches('#').trim();
            }
            let cells = cells(line);
            if cells.is_empty() {
                column = None;
            } else if let Some(column) = column {
                let code = cells.get::<usize>(column).and_then(|cell| cell.strip_prefix('`')?.strip_suffix('`'));
                all.extend(code.map(|code| (heading, code.to_owned())));
            } else {
                // a table without such a column has none in any line
                column = Some(cells.iter().position(|cell| cell == "example").unwrap_or(usize::MAX));
            }
        }
        all
    }
}

/// The cells of a line of a table, in which `\|` is a `|`.
fn cells(line: &str) -> Vec<String> {
    let Some(inside) = line.strip_prefix('|').and_then(|line| line.strip_suffix('|')) else { return Vec::new() };
    inside.replace("\\|", "\0").split('|').map(|cell| cell.trim().replace('\0', "|")).collect()
}
