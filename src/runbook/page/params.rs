//! Turns the placeholders of a page into params, and escapes the remaining text for templates.

use std::collections::HashSet;
use std::fmt::Write as _;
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
}

impl Param {
    pub(super) fn is_secret(&self) -> bool {
        SECRETS.iter().any(|end| self.name.ends_with(end))
    }
}

/// The params of a page, so far.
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

    pub(super) fn all(&self) -> impl ExactSizeIterator<Item = &Param> {
        self.all.values()
    }

    fn in_prose<'t>(&self, text: &'t str) -> Vec<Placeholder<'t>> {
        apart(self.placeholders.in_markdown(text).into_iter().chain(double_braces(text)).collect())
    }

    pub(super) fn has_placeholder(&self, prose: &str) -> bool {
        !self.in_prose(prose).is_empty()
    }

    /// Prose as a template.
    pub(super) fn prose(&mut self, text: &str) -> String {
        let found = self.in_prose(text);
        self.template(text, &found)
    }

    /// A script as a template. Its comments, which may be output, have no placeholders.
    pub(super) fn script(&mut self, script: &str) -> String {
        let line = |line: &str| {
            let mut found = Vec::new();
            if !line.trim_start().starts_with('#') {
                found = self.placeholders.in_code(line);
                found.extend(double_braces(line).chain(single_braces(line)));
                let is_unset = |variable: &Placeholder<'_>| {
                    let is_marked =
                        line[variable.range.clone()].ends_with('}') || !variable.words.contains(char::is_lowercase);
                    is_marked && !self.set.contains(variable.words)
                };
                found.extend(variables(line).filter(is_unset));
            }
            self.template(line, &apart(found))
        };
        script.lines().map(line).collect::<Vec<_>>().join("\n")
    }

    /// The variables that a script reads, and that another part of the page sets.
    pub(super) fn set_elsewhere(&self, script: &str) -> Vec<String> {
        let own = assigned(script);
        let read = script.lines().filter(|line| !line.starts_with('#')).flat_map(variables).map(|found| found.words);
        let names: IndexSet<&str> = read.filter(|name| self.set.contains(name) && !own.contains(name)).collect();
        names.into_iter().map(|name| format!("${name}")).collect()
    }

    fn template(&mut self, text: &str, placeholders: &[Placeholder<'_>]) -> String {
        let (mut template, mut at) = (String::new(), 0);
        for found in placeholders {
            let before = &text[at..found.range.start];
            let name = self.name(found, before, &text[found.range.clone()]);
            let _ = write!(template, "{}{{{{params.{name}}}}}", literal(before, true));
            at = found.range.end;
        }
        template + &literal(&text[at..], false)
    }

    fn name(&mut self, found: &Placeholder<'_>, before: &str, written: &str) -> &str {
        let mut name = found.name();
        // in `zone=<value>`, only the variable says which value
        let is_vague =
            name == "value" || ["change", "replace"].iter().any(|start| name.starts_with(start) && name != "change_id");
        if let Some(before) = before.trim_end_matches(['"', '\'']).strip_suffix('=').filter(|_| is_vague) {
            let words = before.rsplit(|c: char| !c.is_ascii_alphanumeric() && !"_-".contains(c)).next();
            name = Placeholder { words: words.unwrap_or_default(), ..found.clone() }.name();
        }
        let key = if found.words.is_ascii() { name.clone() } else { found.words.to_lowercase() };
        // past the limit, the page is refused
        if !self.all.contains_key(&key) && self.all.len() <= super::MAX_PARAMS {
            let taken: HashSet<&str> = self.all.values().map(|param| param.name.as_str()).collect();
            let (mut free, mut number) = (name.clone(), 1);
            while taken.contains(free.as_str()) {
                number += 1;
                free = format!("{name}_{number}");
            }
            self.all.insert(key.clone(), Param { name: free, spellings: IndexSet::new() });
        }
        self.all.get_mut(&key).map_or("", |param| {
            param.spellings.insert(written.to_owned());
            &param.name
        })
    }
}

/// A template that gives this text. `before_value`: an insertion follows it.
fn literal(text: &str, before_value: bool) -> String {
    static SIGNS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"[\\{]+").expect("a valid pattern"));
    let escape = |found: &Captures<'_>| {
        let (signs, touches) = (&found[0], before_value && found.get_match().end() == text.len());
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

/// `$NAME` and `${NAME}`, outside of single quotes.
fn variables(line: &str) -> impl Iterator<Item = Placeholder<'_>> {
    static NAME: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"\$(?:\{([A-Za-z][A-Za-z0-9_]+)\}|([A-Za-z][A-Za-z0-9_]+))").expect("a valid pattern")
    });
    let (mut counted, mut is_quoted) = (0, false);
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
