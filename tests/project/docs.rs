//! Checks the documentation: its files are valid, its commands exist, its links resolve, and it covers every key.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use regex::Regex;

use crate::support::TestEnv;
use crate::support::manual::{self, Page, root};

/// Where a file of the documentation belongs, which its first key says.
fn place(text: &str) -> Option<String> {
    if text.starts_with("notify:") {
        return Some("refloat.yaml".to_owned());
    }
    if text.starts_with("hooks:") {
        return Some("hooked/refloat.yaml".to_owned());
    }
    if text.starts_with("libraries:") {
        return Some("sharing/refloat.yaml".to_owned());
    }
    text.lines().find_map(|line| match line.split_once(": ")? {
        ("runbook", name) => Some(format!("runbooks/{name}.yaml")),
        (kind @ ("drill" | "test" | "part"), name) => Some(format!("runbooks/{name}.{kind}.yaml")),
        ("kit", name) => Some(format!("runbooks/kits/{name}/kit.yaml")),
        ("inventory", "supervised") => Some("supervised.yaml".to_owned()),
        ("inventory", _) => Some("inventory.yaml".to_owned()),
        _ => None,
    })
}

/// A folder with all files of the documentation, and their names.
fn files() -> (TestEnv, Vec<String>) {
    let env = TestEnv::with_runbook("");
    let mut names = Vec::new();
    let write = |name: &str, text: &str| {
        fs::create_dir_all(env.path(name).parent().expect("a folder")).expect("a folder");
        env.write(name, text);
    };
    write("runbooks/examples/index.sh", "ls \"$1\"\n");
    // the README has an inventory of its own, which `readme.rs` tests
    for page in manual::all().into_iter().filter(|page| page.name != "README.md") {
        for (_, text) in page.blocks().into_iter().filter(|(language, _)| *language == "yaml") {
            let name = place(&text).unwrap_or_else(|| panic!("{}: what is this?\n{text}", page.name));
            assert!(!names.contains(&name), "{}: {name} is there already", page.name);
            write(&name, &text);
            names.push(name);
        }
    }
    (env, names)
}

#[test]
fn every_file_is_valid_with_the_inventory_of_the_documentation() {
    let (env, names) = files();
    assert!(names.len() > 15, "{names:?}");
    let words = ["validate", "-i", "inventory.yaml"].into_iter().chain(names.iter().map(String::as_str));
    let said = env.refloat(&words.collect::<Vec<_>>());
    assert!(said.success() && said.err.is_empty(), "{}{}", said.out, said.err);
}

/// Verbs that connect to no host.
const OFFLINE: [&str; 7] = ["actions", "hosts", "plan", "runbooks", "schema", "show", "test"];

#[test]
fn every_command_that_needs_no_host_works() {
    let (env, _) = files();
    let mut verbs = BTreeSet::new();
    for page in manual::all() {
        let blocks = page.blocks();
        let lines = blocks.iter().filter(|(language, _)| *language == "sh").flat_map(|(_, text)| text.lines());
        for line in lines.filter_map(|line| line.strip_prefix("refloat ")) {
            let words = shlex::split(line).unwrap_or_else(|| panic!("{}: {line}", page.name));
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            // what asks hosts, or an earlier run
            if OFFLINE.contains(&words[0]) && !words.contains(&"--ping") && !words.contains(&"--from") {
                let said = env.refloat(&words);
                assert_eq!(said.code, Some(0), "{}: refloat {line}\n{}{}", page.name, said.out, said.err);
                verbs.insert(words[0].to_owned());
            }
        }
    }
    assert!(verbs.len() > 3, "{verbs:?}");
}

/// The commands of a page: those in blocks, and those between backquotes.
fn commands(page: &Page) -> Vec<String> {
    let blocks = page.blocks();
    let quoted = page.prose().join("\n");
    let quoted = quoted.split('`').skip(1).step_by(2).filter(|text| !text.contains('\n'));
    let mut all = Vec::new();
    for line in blocks.iter().flat_map(|(_, text)| text.lines()).chain(quoted) {
        // what stands behind two blanks is a remark
        let line = line.trim_start_matches("$ ").split("  ").next().unwrap_or_default();
        for part in line.split("&&").flat_map(|part| part.split(" -- ")).map(str::trim) {
            all.push(part.split("||").next().unwrap_or_default().trim().to_owned());
        }
    }
    all
}

#[test]
fn every_command_exists_with_its_options() {
    let env = TestEnv::with_runbook("");
    let mut helps = BTreeMap::new();
    let mut help = |words: &str| -> String {
        helps.entry(words.to_owned()).or_insert_with(|| env.ends(0, &format!("{words} --help")).out).clone()
    };
    let mut seen = 0;
    for page in manual::all() {
        for command in commands(&page) {
            let Some(command) = command.strip_prefix("refloat ") else { continue };
            let words: Vec<&str> = command.split_whitespace().collect();
            let Some(verb) = words.first().filter(|verb| verb.chars().all(|c| c.is_ascii_lowercase())) else {
                continue;
            };
            seen += 1;
            let mut text = help(verb);
            if *verb == "lab" && words.len() > 1 {
                let deeper = words.iter().skip(1).find(|word| text.contains(&format!("\n  {word} ")));
                let deeper = deeper.unwrap_or_else(|| panic!("{}: {command}: which command of lab?", page.name));
                text += &help(&format!("lab {deeper}"));
            }
            for word in words.iter().filter(|word| word.starts_with("--") && word.len() > 2) {
                let option = word.split('=').next().unwrap_or(word).trim_end_matches(['.', ',', ')']);
                assert!(text.contains(option), "{}: refloat {command}: there is no {option}", page.name);
            }
        }
    }
    assert!(seen > 40, "only {seen}");
}

#[test]
fn every_target_of_make_exists() {
    let makefile = fs::read_to_string(root().join("Makefile")).expect("a Makefile");
    for page in manual::all() {
        for command in commands(&page) {
            let Some(target) = command.strip_prefix("make ").and_then(|words| words.split(' ').next()) else {
                continue;
            };
            let is_there = makefile.lines().any(|line| line.starts_with(&format!("{target}:")));
            assert!(is_there, "{}: make {target}", page.name);
        }
    }
}

/// What a heading is called in a link.
fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

fn has_heading(page: &Page, wanted: &str) -> bool {
    let mut headings = page.prose().into_iter().filter(|line| line.starts_with('#'));
    headings.any(|line| anchor(line.trim_start_matches('#').trim()) == wanted)
}

#[test]
fn every_link_leads_somewhere() {
    for page in manual::all() {
        let folder = root().join(&page.name).parent().expect("a folder").to_owned();
        let prose = page.prose().join("\n");
        let links = prose.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.starts_with("https://")) {
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let to = if file.is_empty() { root().join(&page.name) } else { folder.join(file) };
            let help = if file.ends_with("run.svg") { "; `make picture` records it" } else { "" };
            assert!(to.exists(), "{}: there is no {file}{help}", page.name);
            if !heading.is_empty() {
                let there = Page { name: String::new(), text: fs::read_to_string(&to).expect("a page") };
                assert!(has_heading(&there, heading), "{}: {link}: there is no such heading", page.name);
            }
        }
    }
}

/// What `refloat help` prints for a topic.
fn help_page(env: &TestEnv, topic: &str) -> Page {
    Page { name: topic.to_owned(), text: env.ends(0, &format!("help {topic}")).out }
}

#[test]
fn each_listed_topic_opens_its_page() {
    let env = TestEnv::new();
    let listed = help_page(&env, "topics").text;
    let topics: Vec<&str> = listed.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next()).collect();
    assert!(topics.contains(&"language"));
    for topic in topics {
        let page = help_page(&env, topic);
        assert!(page.text.starts_with("# "), "{topic}");
        assert_eq!(help_page(&env, &format!("docs/{}.md#a-heading", topic.trim_end_matches(".md"))).text, page.text);
    }
}

#[test]
fn topics_that_messages_name_exist() {
    let env = TestEnv::new();
    let code = sources(&root().join("src")) + &sources(&root().join("runbooks"));
    let named = Regex::new(r"refloat help ([a-z][a-z-]*(?:\.md)?)(?:#([a-z0-9_-]+))?").expect("a pattern");
    assert!(named.find_iter(&code).count() > 5);
    for found in named.captures_iter(&code) {
        let page = help_page(&env, &found[1]);
        assert!(found.get(2).is_none_or(|heading| has_heading(&page, heading.as_str())), "{}", &found[0]);
    }
}

/// The keys of a schema.
fn keys(env: &TestEnv, of: &str) -> BTreeSet<String> {
    fn walk(value: &serde_json::Value, keys: &mut BTreeSet<String>) {
        if let Some(properties) = value.get("properties").and_then(serde_json::Value::as_object) {
            keys.extend(properties.keys().cloned());
        }
        match value {
            serde_json::Value::Object(map) => map.values().for_each(|value| walk(value, keys)),
            serde_json::Value::Array(list) => list.iter().for_each(|value| walk(value, keys)),
            _ => {}
        }
    }
    let schema: serde_json::Value = serde_json::from_str(&env.ends(0, &format!("schema {of}")).out).expect("JSON");
    let mut keys = BTreeSet::new();
    walk(&schema, &mut keys);
    keys
}

fn missing<'a>(keys: impl IntoIterator<Item = &'a String>, text: &str) -> Vec<&'a String> {
    let words: BTreeSet<&str> = text.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_')).collect();
    keys.into_iter().filter(|key| !words.contains(key.as_str())).collect()
}

#[test]
fn every_key_is_explained_and_the_keys_of_runbooks_are_shown() {
    let env = TestEnv::with_runbook("");
    let none = [] as [&String; 0];
    let runbook = keys(&env, "runbook");
    assert!(runbook.len() > 100, "{runbook:?}");
    let reference = manual::read("docs/keys.md").text + &manual::read("docs/language.md").text;
    assert_eq!(missing(&runbook, &reference), none, "docs/keys.md or docs/language.md explains each key");
    let others = manual::read("docs/file-keys.md").text + &manual::read("docs/drills.md").text;
    for of in ["drill", "test", "kit", "inventory", "config", "serve"] {
        assert_eq!(missing(keys(&env, of).difference(&runbook), &others), none, "{of}");
    }
    let pages = ["docs/writing-runbooks.md", "docs/cluster-runbooks.md", "docs/facts.md"].map(manual::read);
    let examples: String = pages.iter().flat_map(Page::blocks).map(|(_, text)| text).collect();
    assert_eq!(
        missing(&runbook, &examples),
        none,
        "writing-runbooks.md, cluster-runbooks.md or facts.md shows each key"
    );
}

/// The text of all files in a folder and below it, without tests.
fn sources(folder: &Path) -> String {
    let entries = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
    entries
        .filter(|path| !path.ends_with("tests"))
        .map(|path| if path.is_dir() { sources(&path) } else { fs::read_to_string(path).unwrap_or_default() })
        .collect()
}

#[test]
fn environment_variables_are_listed() {
    let own = Regex::new(r"\b(REFLOAT_[A-Z_]+)").expect("a pattern");
    let read = Regex::new(r#"\b(?:var|var_os|variables\)?|either|user_folder)\("([A-Z][A-Z_]+)""#).expect("a pattern");
    let names = |pattern: &Regex, text: &str| -> BTreeSet<String> {
        pattern.captures_iter(text).map(|found| found[1].to_owned()).collect()
    };
    let code = sources(&root().join("src")) + &sources(&root().join("runbooks/kits"));
    let page = manual::read("docs/environment.md").text;
    assert_eq!(names(&own, &page), names(&own, &code), "docs/environment.md lists refloat's own variables");
    let others = names(&read, &code);
    assert!(others.len() > 10, "{others:?}");
    assert_eq!(missing(&others, &page), [] as [&String; 0], "docs/environment.md lists what refloat reads");
}

#[test]
fn reason_codes_are_listed() {
    let schema: serde_json::Value =
        serde_json::from_str(&TestEnv::with_runbook("").ends(0, "schema test").out).expect("JSON");
    let definitions = schema.get("$defs").unwrap_or(&schema["definitions"]);
    let codes = definitions["reason-code"]["oneOf"].as_array().expect("codes");
    let codes: Vec<&str> = codes.iter().filter_map(|code| code["const"].as_str()).collect();
    let page = manual::read("docs/reasons.md").text;
    let (_, table) = page.split_once("## Codes").expect("a heading");
    let listed: Vec<&str> = table.lines().filter_map(|row| row.strip_prefix("| `")?.split('`').next()).collect();
    assert!(codes.contains(&"guard-failed"), "{codes:?}");
    assert_eq!(listed, codes);
}

#[test]
fn readme_links_every_section() {
    let readme = manual::read("README.md").text;
    let contents = manual::read("docs/SUMMARY.md").text;
    for section in contents.lines().skip(1).filter_map(|line| line.strip_prefix("# ")) {
        assert!(readme.contains(&format!("](docs/SUMMARY.md#{})", anchor(section))), "{section}");
    }
}

#[test]
fn contents_link_every_page() {
    let contents = manual::read("docs/SUMMARY.md").text;
    for page in manual::all().iter().filter(|page| page.name != "docs/SUMMARY.md") {
        let link = page.name.strip_prefix("docs/").map_or_else(|| format!("../{}", page.name), str::to_owned);
        assert!(contents.contains(&format!("]({link})")), "{}", page.name);
    }
}

#[test]
fn changelog_has_this_version() {
    let heading = concat!("## ", env!("CARGO_PKG_VERSION"));
    assert!(manual::read("CHANGELOG.md").prose().contains(&heading), "CHANGELOG.md lacks `{heading}`");
}
