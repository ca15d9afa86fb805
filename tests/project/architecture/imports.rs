//! Builds the import graph of the sources, without tests. A `use` counts for the file that defines the name, not a re-export.

use std::collections::{BTreeMap, BTreeSet};

/// For each file or folder those that it imports, each with the names that it takes from there.
pub type Imports = BTreeMap<String, BTreeMap<String, BTreeSet<String>>>;

/// `base::span` is `["base", "span"]`; the root of the crate is empty.
type Path = Vec<String>;

/// The modules, and what each name in their `use` lines stands for.
struct Modules(BTreeMap<Path, BTreeMap<String, Path>>);

impl Modules {
    /// A path as it stands in a module, from the root of the crate on. None if it leads to another crate.
    fn absolute(&self, module: &Path, path: &[String]) -> Option<Path> {
        let (first, rest) = path.split_first()?;
        match first.as_str() {
            "crate" => Some(rest.to_vec()),
            "self" => Some([module, rest].concat()),
            "super" => Some([module, path].concat()),
            _ => self.0.contains_key(&[&module[..], &path[..1]].concat()).then(|| [module, path].concat()),
        }
    }

    /// The module that defines what the path leads to.
    fn definer(&self, path: &[String]) -> Option<Path> {
        let mut module = Path::new();
        for (at, word) in path.iter().enumerate() {
            let inner = [&module[..], &path[at..=at]].concat();
            if word == "super" {
                module.pop();
            } else if self.0.contains_key(&inner) {
                module = inner;
            } else if let Some(import) = self.0.get(&module)?.get(word) {
                return self.definer(&[&self.absolute(&module, import)?, &path[at + 1..]].concat());
            } else {
                break;
            }
        }
        Some(module)
    }
}

/// `a::{b, c::D as E}` gives `b` the path `a::b`, and `E` the path `a::c::D`.
fn names(tree: &str, before: &[String], all: &mut BTreeMap<String, Path>) {
    let mut depth = 0;
    let parts = tree.split(|c| {
        depth += i32::from(c == '{') - i32::from(c == '}');
        c == ',' && depth == 0
    });
    for part in parts.map(str::trim).filter(|part| !part.is_empty()) {
        let (path, inner) = part.split_once('{').unwrap_or((part, ""));
        let (path, name) = path.split_once(" as ").unwrap_or((path, ""));
        let words =
            path.split("::").filter(|word| !word.is_empty()).map(|word| word.trim_start_matches("r#").to_owned());
        let mut path = [before, &words.collect::<Path>()].concat();
        if !inner.is_empty() {
            names(inner.trim_end_matches('}'), &path, all);
            continue;
        }
        if path.len() > 1 {
            path.pop_if(|last| last == "self");
        }
        let name = if name.is_empty() { path[path.len() - 1].clone() } else { name.to_owned() };
        all.insert(name, path);
    }
}

/// The imports between files, which are named from `src` on.
pub fn between_files<'a>(files: impl IntoIterator<Item = (&'a str, &'a str)>) -> Imports {
    let (mut modules, mut files_of, mut tests) = (Modules(BTreeMap::new()), BTreeMap::new(), Vec::new());
    for (file, text) in files {
        let path = file.trim_start_matches("src/").trim_end_matches(".rs");
        let mut module: Path = path.split('/').map(str::to_owned).collect();
        module.pop_if(|last| ["lib", "mod"].contains(&last.as_str()));
        let lines: Vec<&str> = text.lines().filter_map(|line| line.split("//").next()).collect();
        let text = lines.join("\n");
        let own = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let mut all = BTreeMap::new();
        for statement in own.split(';') {
            // a sentence with this word is no path to a module
            let (_, tree) = statement.rsplit_once("use ").unwrap_or_default();
            names(tree, &[], &mut all);
        }
        let for_tests = own.split("#[cfg(test)]\nmod ").skip(1).filter_map(|rest| rest.split(';').next());
        tests.extend(for_tests.map(|name| [&module[..], &[name.to_owned()]].concat()));
        modules.0.insert(module.clone(), all);
        files_of.insert(module, file);
    }
    modules.0.retain(|module, _| !tests.iter().any(|test| module.starts_with(test)));

    let mut between = Imports::new();
    for (module, all) in &modules.0 {
        let from = between.entry(files_of[module].to_owned()).or_default();
        for (name, path) in all {
            let definer = modules.absolute(module, path).and_then(|path| modules.definer(&path));
            if let Some(definer) = definer.filter(|definer| definer != module) {
                from.entry(files_of[&definer].to_owned()).or_default().insert(name.clone());
            }
        }
    }
    between
}

/// All that can be reached from here: the start as well if it lies on a circle.
pub fn reach<'a>(imports: &'a Imports, start: &'a str) -> BTreeSet<&'a str> {
    let (mut found, mut next) = (BTreeSet::new(), vec![start]);
    while let Some(from) = next.pop() {
        let to = imports.get(from).into_iter().flatten().map(|(to, _)| to.as_str());
        next.extend(to.filter(|to| found.insert(*to)));
    }
    found
}

/// The sets of those that reach one another.
pub fn circles(imports: &Imports) -> BTreeSet<BTreeSet<&str>> {
    let reached: BTreeMap<&str, _> = imports.keys().map(|from| (from.as_str(), reach(imports, from))).collect();
    let circle = |from| reached[from].iter().copied().filter(|to| reached[to].contains(from)).collect();
    reached.keys().map(|from| circle(*from)).filter(|circle: &BTreeSet<&str>| !circle.is_empty()).collect()
}

/// The arrows that do not follow from others. The imports have no circle.
pub fn arrows(imports: &Imports) -> BTreeSet<(&str, &str)> {
    let follows = |from: &str, to: &str| imports[from].keys().any(|by| by != to && reach(imports, by).contains(to));
    let all = imports.iter().flat_map(|(from, to)| to.keys().map(|to| (from.as_str(), to.as_str())));
    all.filter(|(from, to)| !follows(from, to)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILES: [(&str, &str); 6] = [
        ("src/lib.rs", "pub mod a;\npub mod b;\n"),
        ("src/a/mod.rs", "mod inner;\nmod other;\npub use inner::{self as deep, Name as Alias};\nuse std::fmt;\n"),
        ("src/a/inner.rs", "use super::other::{\n    First, // a comment\n    Second,\n};\n"),
        ("src/a/other.rs", "#[cfg(test)]\nmod tests {\n    use super::super::inner::Name;\n}\n"),
        ("src/b.rs", "#[cfg(test)]\nmod checks;\nuse crate::a::Alias;\npub(crate) use crate::a::deep::Name;\n"),
        ("src/b/checks.rs", "use crate::a::Alias;\n"),
    ];

    #[test]
    fn a_name_is_imported_from_the_file_that_defines_it() {
        let imports = between_files(FILES);
        let of = |file: &str| -> Vec<String> {
            imports[file].iter().map(|(from, names)| format!("{from} {names:?}")).collect()
        };
        assert_eq!(of("src/a/mod.rs"), [r#"src/a/inner.rs {"Alias", "deep"}"#]);
        assert_eq!(of("src/a/inner.rs"), [r#"src/a/other.rs {"First", "Second"}"#]);
        assert!(of("src/a/other.rs").is_empty(), "tests do not count");
        assert_eq!(of("src/b.rs"), [r#"src/a/inner.rs {"Alias", "Name"}"#]);
        assert!(!imports.contains_key("src/b/checks.rs"));
    }

    #[test]
    fn a_circle_is_seen() {
        let mut files = FILES;
        assert!(circles(&between_files(files)).is_empty());
        files[3].1 = "use crate::a::Alias;\n";
        let imports = between_files(files);
        assert_eq!(circles(&imports), [["src/a/inner.rs", "src/a/other.rs"].into()].into());
    }

    #[test]
    fn an_arrow_that_follows_from_others_is_not_drawn() {
        let files = [("a.rs", "mod x;"), ("b.rs", "use crate::a::A;"), ("c.rs", "use crate::{a::A, b::B};")];
        assert_eq!(arrows(&between_files(files)), [("b.rs", "a.rs"), ("c.rs", "b.rs")].into());
    }
}
