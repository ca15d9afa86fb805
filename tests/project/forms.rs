//! Checks that the runbooks, the patterns of `new` and the manual avoid the prefix form, since users copy from them.

use std::fs;
use std::path::Path;

use refloat::template::{Expr, respelled};
use regex::Regex;

use crate::support::manual::root;

/// The one section of the reference that describes it.
const SECTION: &str = "\n### The prefix form\n";

/// Finds calls in the prefix form.
struct Search {
    /// Where an expression may begin, a word, and the beginning of an argument.
    calls: Regex,
}

impl Search {
    fn new() -> Self {
        let before = r#"(?:\{\{~?(?:#\w+|else \w+)?|\b(?:that|when|where|value|highest|lowest|for_each):[ \[>'"-]*|[(`]|^ *(?:- |\w+: )?|, )"#;
        let argument = r#"[("]*(?:(?:params|vars|outputs|outcomes|targets|result|host|found|run)\.[a-z][\w.-]*|item\b|empty [a-z(]+\.)"#;
        Self {
            calls: Regex::new(&format!(r#"(?m){before} *([a-z_0-9]+) +(?:-?\d+ |true |"[^"]*" )?({argument})"#))
                .expect("a pattern"),
        }
    }

    fn lines<'t>(&self, text: &'t str) -> Vec<&'t str> {
        let is_prefix = |line: &&str| {
            self.calls.captures_iter(line).any(|found| {
                let call = format!("{} {}", &found[1], if found[2].contains("empty ") { "empty a" } else { "a" });
                let is_function =
                    Expr::from(call.as_str()).problems().iter().all(|problem| problem.code != "unknown-helper");
                // a line may begin with an operator
                let is_continued =
                    matches!(&found[1], "and" | "or" | "in") && found[0].trim_start().starts_with(&found[1]);
                is_function && !is_continued && respelled(&call) != call
            })
        };
        text.lines().filter(|line| !line.trim_start().starts_with('#')).filter(is_prefix).collect()
    }
}

fn files(path: &Path, all: &mut Vec<(String, String)>) {
    if path.is_dir() {
        fs::read_dir(path).expect("a folder").for_each(|entry| files(&entry.expect("an entry").path(), all));
    } else if path.extension().is_some_and(|ending| ending == "yaml" || ending == "md") {
        all.push((path.display().to_string(), fs::read_to_string(path).expect("a text")));
    }
}

#[test]
fn only_one_section_has_the_prefix_form() {
    let search = Search::new();
    let mut all = Vec::new();
    for path in ["runbooks", "src/cli/commands/new", "docs", "README.md"] {
        files(&root().join(path), &mut all);
    }
    assert!(all.len() > 80, "{}", all.len());
    let mut found = Vec::new();
    let mut described = 0;
    for (name, text) in &all {
        let (before, rest) = text.split_once(SECTION).unwrap_or((text, ""));
        let (section, after) = rest.split_once("\n#").unwrap_or((rest, ""));
        described += usize::from(!search.lines(section).is_empty());
        found.extend([before, after].iter().flat_map(|part| search.lines(part)).map(|line| format!("{name}: {line}")));
    }
    assert_eq!(described, 1);
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn search_tells_the_forms_apart() {
    let search = Search::new();
    for line in [
        "when: eq params.a 1",
        "  - { that: [ not (empty result.body) ] }",
        "note: \"{{join targets.lost}}\"",
        "{{#if (in \"a\" params.names)}}",
        "  names: pluck targets.lost \"name\"",
        "write `gt result.size 0`",
    ] {
        assert_eq!(search.lines(line), [line]);
    }
    for line in ["when: not params.a", "that: not (params.a or params.b)", "  and params.a", "run: echo params.a"] {
        assert_eq!(search.lines(line), [""; 0]);
    }
}
