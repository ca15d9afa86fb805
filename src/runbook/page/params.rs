//! Turns the placeholders in the commands of a page into values, and escapes the remaining text for templates.

use std::collections::HashSet;
use std::sync::LazyLock;

use indexmap::{IndexMap, IndexSet};
use regex::{Captures, Regex};

use refloat_template::{Placeholder, Placeholders, apart};

/// Words of other template languages.
const KEYWORDS: &str = "break continue else end endfor endif false nil print printf println raw this true";

/// Variables that a shell or a login sets.
const USUAL: &str = "BASH_SOURCE DISPLAY EDITOR EUID HOME HOSTNAME IFS LANG LINENO LOGNAME NF NR OLDPWD OPTARG PAGER PATH \
    PIPESTATUS PPID PWD RANDOM REPLY SECONDS SHELL TERM TMPDIR UID USER";

/// Name suffixes that mark a param as secret.
const SECRETS: &[&str] = &[
    "_auth",
    "_pass",
    "_pwd",
    "access_key",
    "api_key",
    "passphrase",
    "passwd",
    "password",
    "private_key",
    "_secret",
    "secret_key",
    "token",
    "unseal_key",
];

/// A value that the page leaves to its reader.
pub(super) struct Param {
    pub name: String,
    /// As the page writes it.
    pub spellings: IndexSet<String>,
    /// The step that asks for it. None: it is a param of the runbook.
    pub asked_by: Option<String>,
}

impl Param {
    pub(super) fn is_secret(&self) -> bool {
        SECRETS.iter().any(|end| self.name.ends_with(end))
    }

    fn inserted(&self) -> String {
        match &self.asked_by {
            Some(step) => format!("{{{{outputs.{step}.answer}}}}"),
            None => format!("{{{{params.{}}}}}", self.name),
        }
    }
}

/// The values of a page, so far.
pub(super) struct Params<'a> {
    placeholders: Placeholders,
    /// The shell variables that the page sets.
    set: HashSet<&'a str>,
    /// By what makes two placeholders the same.
    all: IndexMap<String, Param>,
}

impl<'a> Params<'a> {
    pub(super) fn of(page: &'a str) -> Self {
        Self { placeholders: Placeholders::of(page), set: assigned(page), all: IndexMap::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    /// Those that no step asks for.
    pub(super) fn given(&self) -> impl Iterator<Item = &Param> {
        self.all.values().filter(|param| param.asked_by.is_none())
    }

    /// Prose as a template. It inserts the params that commands have, and makes no others.
    pub(super) fn prose(&self, text: &str) -> String {
        let found = apart(self.placeholders.in_markdown(text).into_iter().chain(double_braces(text)).collect());
        let is_open = |param: &&Param| param.asked_by.is_none() && !param.is_secret();
        template(text, &found, |found| self.all.get(&names(found, text).0).filter(is_open).map(Param::inserted))
    }

    /// Adds the placeholders of a script, and returns those that are new.
    pub(super) fn learn(&mut self, script: &str) -> impl Iterator<Item = &mut Param> {
        let known = self.all.len();
        for line in script.lines() {
            for found in self.in_command(line) {
                let (key, name) = names(&found, line);
                // past the limit, the page is refused
                if !self.all.contains_key(&key) && self.all.len() <= super::MAX_PARAMS {
                    let numbered = (2..).map(|number| format!("{name}_{number}"));
                    let is_free = |name: &String| self.all.values().all(|param| param.name != *name);
                    let name = std::iter::once(name.clone()).chain(numbered).find(is_free).unwrap_or_default();
                    self.all.insert(key.clone(), Param { name, spellings: IndexSet::new(), asked_by: None });
                }
                if let Some(param) = self.all.get_mut(&key) {
                    param.spellings.insert(line[found.range].to_owned());
                }
            }
        }
        self.all.values_mut().skip(known)
    }

    /// A script as a template. A value that is not learned yet is a param.
    pub(super) fn script(&self, script: &str) -> String {
        let line = |line: &str| {
            template(line, &self.in_command(line), |found| {
                let (key, name) = names(found, line);
                Some(self.all.get(&key).map_or_else(|| format!("{{{{params.{name}}}}}"), Param::inserted))
            })
        };
        script.lines().map(line).collect::<Vec<_>>().join("\n")
    }

    pub(super) fn has_secret(&self, template: &str) -> bool {
        self.given().any(|param| param.is_secret() && template.contains(&param.inserted()))
    }

    /// A comment, which may be output, has no placeholders.
    fn in_command<'t>(&self, line: &'t str) -> Vec<Placeholder<'t>> {
        if line.trim_start().starts_with('#') {
            return Vec::new();
        }
        let is_unset = |variable: &Placeholder<'_>| {
            let is_marked = line[variable.range.clone()].ends_with('}') || !variable.words.contains(char::is_lowercase);
            is_marked && !self.set.contains(variable.words)
        };
        let mut found = Vec::from_iter(described_value(line));
        found.extend(self.placeholders.in_code(line));
        found.extend(double_braces(line).chain(single_braces(line)).chain(dashed_capitals(line)));
        found.extend(variables(line).filter(is_unset));
        apart(found)
    }
}

/// The shell variables that a script reads and does not set.
pub(super) fn unset_variables(script: &str) -> IndexSet<&str> {
    let own = assigned(script);
    let read = script.lines().filter(|line| !line.trim_start().starts_with('#')).flat_map(variables);
    read.map(|found| found.words).filter(|name| !own.contains(name)).collect()
}

/// The lines of a script that set a variable, with its name. Without the line if another shell could get another value.
pub(super) fn assignments(script: &str) -> impl Iterator<Item = (&str, Option<&str>)> {
    static FIXED: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"^(?:export )?\w+=(?:'[^']*'|"[^"$`]*"|<[^>]*>|[^\s$`;&|'"(]+)$"#).expect("a valid pattern")
    });
    let lines = script.lines().filter(|line| !line.starts_with('#'));
    lines.flat_map(|line| assigned(line).into_iter().map(move |name| (name, FIXED.is_match(line).then_some(line))))
}

/// Writes a text as a template, with what `insert` gives in the place of a placeholder.
fn template(text: &str, all: &[Placeholder<'_>], insert: impl Fn(&Placeholder<'_>) -> Option<String>) -> String {
    let mut template = String::new();
    let mut at = 0;
    for (found, value) in all.iter().filter_map(|found| Some((found, insert(found)?))) {
        template.extend([literal(&text[at..found.range.start], true), value]);
        at = found.range.end;
    }
    template + &literal(&text[at..], false)
}

/// What makes two placeholders the same, and a name for the value.
fn names(found: &Placeholder<'_>, text: &str) -> (String, String) {
    let mut name = found.name();
    // in `zone=<value>`, only the variable says which value
    let is_vague =
        name == "value" || ["change", "replace"].iter().any(|start| name.starts_with(start) && name != "change_id");
    let before = text[..found.range.start].trim_end_matches(['"', '\'']);
    if let Some(before) = before.strip_suffix('=')
        && is_vague
    {
        let words = before.rsplit(|c: char| !c.is_ascii_alphanumeric() && !"_-".contains(c)).next();
        name = Placeholder { words: words.unwrap_or_default(), ..found.clone() }.name();
    }
    (if found.words.is_ascii() { name.clone() } else { found.words.to_lowercase() }, name)
}

/// A template that gives this text. `before_value`: an insertion follows it.
pub(super) fn literal(text: &str, before_value: bool) -> String {
    static SIGNS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"[\\{]+").expect("a valid pattern"));
    let escape = |found: &Captures<'_>| {
        let signs = &found[0];
        let touches = before_value && found.get_match().end() == text.len();
        match signs {
            "{{" if !touches => "\\{{".to_owned(),
            // there is no escape for a backslash before braces, or for three braces
            _ if touches || signs.contains("{{") => format!("{{{{\"{}\"}}}}", signs.replace('\\', "\\\\")),
            _ => signs.to_owned(),
        }
    };
    SIGNS.replace_all(text, escape).into_owned()
}

fn is_among(list: &str, word: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

/// The matches of a pattern whose groups are names, unless one of some signs is before them.
fn named<'t>(pattern: &'static Regex, text: &'t str, not_after: &'static str) -> impl Iterator<Item = Placeholder<'t>> {
    let found = |groups: Captures<'t>| {
        Some(Placeholder { range: groups.get_match().range(), words: groups.iter().skip(1).flatten().next()?.as_str() })
    };
    let all = pattern.captures_iter(text).filter_map(found);
    all.filter(move |found| !text[..found.range.start].ends_with(|c| not_after.contains(c)))
}

/// `{{name}}`.
fn double_braces(text: &str) -> impl Iterator<Item = Placeholder<'_>> {
    static NAME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\{\{ *([A-Za-z][A-Za-z0-9_-]{0,63}) *\}\}").expect("a valid pattern"));
    named(&NAME, text, "${\\").filter(|found| !is_among(KEYWORDS, found.words))
}

/// `{name}`, in a command in which it is no code.
fn single_braces(line: &str) -> impl Iterator<Item = Placeholder<'_>> {
    static NAME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\{([A-Za-z][A-Za-z0-9_-]{1,63})\}").expect("a valid pattern"));
    let is_code = ["awk", "jq", "yq", "jsonpath", "xargs", "perl", "python"].iter().any(|word| line.contains(word));
    named(&NAME, line, "$%@^{\\").filter(move |_| !is_code)
}

/// `NAME=<words that describe it>`, for which the variable is the better name.
fn described_value(line: &str) -> Option<Placeholder<'_>> {
    static VALUE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"^(?:export )?([A-Za-z][A-Za-z0-9_]*)=['"]?(<(?:[^<> ]+ ){2,20}[^<> ]+>)['"]?$"#)
            .expect("a valid pattern")
    });
    let found = VALUE.captures(line)?;
    Some(Placeholder { range: found.get(2)?.range(), words: found.get(1)?.as_str() })
}

/// `[BRANCH-NAME]`, unlike the class `[A-Z]`.
fn dashed_capitals(line: &str) -> impl Iterator<Item = Placeholder<'_>> {
    static NAME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\[([A-Z]{3,}(?:-[A-Z]{2,}){1,5})\]").expect("a valid pattern"));
    named(&NAME, line, "")
}

/// `$NAME` and `${NAME}`, outside of single quotes.
fn variables(line: &str) -> impl Iterator<Item = Placeholder<'_>> {
    static NAME: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"\$(?:\{([A-Za-z][A-Za-z0-9_]+)\}|([A-Za-z][A-Za-z0-9_]+))").expect("a valid pattern")
    });
    let mut counted = 0;
    let mut is_quoted = false;
    let is_whole = move |found: &Placeholder<'_>| {
        line[..found.range.end].ends_with('}') || !line[found.range.end..].starts_with(char::is_alphanumeric)
    };
    named(&NAME, line, "\\$").filter(is_whole).filter(move |found| {
        is_quoted ^= line[counted..found.range.start].matches('\'').count() % 2 == 1;
        counted = found.range.start;
        !is_quoted && !is_among(USUAL, found.words)
    })
}

/// The shell variables that a text sets.
fn assigned(text: &str) -> HashSet<&str> {
    static SETS: LazyLock<Regex> = LazyLock::new(|| {
        let forms = r"(?m)(?:^|[;&(`$>#]|export|local|readonly)[ \t]*(N)=|for (N) in |read (?:-[a-z]+ )*(N(?: N)*)";
        Regex::new(&forms.replace('N', "[A-Za-z_][A-Za-z0-9_]*")).expect("a valid pattern")
    });
    named(&SETS, text, "").flat_map(|found| found.words.split(' ')).collect()
}
