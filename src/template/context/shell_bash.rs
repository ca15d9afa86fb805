//! Detects bash syntax in an sh script. sh misreads most of it and continues: `if [[ … ]]` is an unknown command, so the test
//! is false, and `a &>log` runs `a` in the background and succeeds.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::shell::{Item, Lexer};
use super::shell_script::{End, ShellScript, Simple, is_among};
use super::shell_words::Command;
use super::word::ShellWord;
use crate::problem::TemplateProblem;

/// Commands that sh does not have.
const BUILTINS: &str =
    "[[ compgen declare disown function let mapfile popd pushd readarray select shopt source typeset";

/// Variables that sh does not set.
const VARIABLES: &str = "BASHPID BASH_REMATCH BASH_SOURCE EPOCHSECONDS EUID FUNCNAME HOSTNAME OSTYPE PIPESTATUS RANDOM \
    SECONDS UID";

/// Lookahead limit for the end of a construct, in characters.
const REACH: usize = 400;

/// sh replacements for bash constructs.
const INSTEAD: &[(&str, &str)] = &[
    ("[[", "`[ … ]`"),
    ("((", "`[ \"$a\" -gt 1 ]` or `a=$((a + 1))`"),
    ("==", "`=`"),
    ("=~", "`grep -E`"),
    ("&>", "`>FILE 2>&1`"),
    ("|&", "`2>&1 |`"),
    ("<<<", "`printf '%s\\n' \"$a\" |`"),
    ("source", "`. FILE`"),
    ("function", "`NAME() { … }`"),
    ("echo -e", "`printf`"),
    ("$'", "`printf`"),
    ("$EUID", "`$(id -u)`"),
    ("$UID", "`$(id -u)`"),
    ("$HOSTNAME", "`$(hostname)`"),
];

/// A pattern whose `\w` is ASCII, as in the shell.
fn pattern(pattern: &str) -> Regex {
    Regex::new(&pattern.replace(r"\w", "[0-9A-Za-z_]")).expect("a valid pattern")
}

impl Lexer {
    fn found(&mut self, written: &str) {
        let end = self.places.get(self.at + written.chars().count() - 1).map_or(0, |last| last + 1);
        self.bash.push((self.place()..end.max(self.place()), written.to_owned()));
    }

    /// Looks at what comes next outside of quotes.
    pub(super) fn bash_operator(&mut self, command: &Command) {
        static OPERATOR: LazyLock<Regex> = LazyLock::new(|| {
            let braces = r"\{(-?[0-9]+\.\.-?[0-9]+(\.\.[0-9]+)?|[a-z]\.\.[a-z]|[\w./*-]*(,[\w./*-]*)+)\}";
            pattern(&format!(r#"^(&>|\|&|<<<|[<>]\(|[<>]+ *["']?/dev/(tcp|udp)/|{braces})"#))
        });
        let Some(Item::Char(c @ ('&' | '|' | '<' | '>' | '{' | '('))) = self.items.get(self.at).copied() else {
            return;
        };
        let next = self.ahead(REACH);
        let word = command.word();
        let is_second = self.at > 0 && self.items[self.at - 1] == Item::Char(c);
        match c {
            '(' if word.ends_with('=') => self.bash.push((self.place()..self.place() + 1, format!("{word}(…)"))),
            '(' if is_arithmetic(&next) => self.found("(("),
            // `&&>log`, and braces in the value of an option
            '&' if is_second => {}
            '{' if word.contains('=') => {}
            _ => OPERATOR.find(&next).into_iter().for_each(|operator| self.found(operator.as_str())),
        }
    }

    /// Looks at what begins with the next `$`.
    pub(super) fn bash_expansion(&mut self, in_double: bool) {
        static EXPANSION: LazyLock<Regex> =
            LazyLock::new(|| pattern(r"^\$(\{(![A-Za-z_]|#?\w+\[|(\w+|[@*])(/|\^|,|@|:[^-=?+]))[^}]*\}?|\[)"));
        let next = self.ahead(REACH);
        let is_letter = |c: char| c.is_ascii_alphanumeric() || c == '_';
        let inner = next[1..].strip_prefix('{').unwrap_or(&next[1..]);
        let (name, behind) = inner.split_at(inner.find(|c| !is_letter(c)).unwrap_or(inner.len()));
        let has_default = next.starts_with("${") && behind.trim_start_matches(':').starts_with(['-', '=', '+', '?']);
        if let Some(expansion) = EXPANSION.find(&next).filter(|found| !in_double || found.as_str() != "$[") {
            self.found(expansion.as_str());
        } else if next.starts_with("$'") && !in_double {
            self.found("$'");
        } else if is_among(VARIABLES, name) && !has_default {
            self.found(&format!("${name}"));
        } else if let Some((sum, _)) = next.strip_prefix("$((").and_then(|rest| rest.split_once("))"))
            && let Some(name) = sum.split(|c| !is_letter(c) && c != '$').find(|name| is_among(VARIABLES, name))
        {
            self.found(&format!("${name}"));
        }
    }
}

/// Whether a text begins with `(( … ))`, and not with a subshell in a subshell.
fn is_arithmetic(text: &str) -> bool {
    let Some(inner) = text.strip_prefix("((") else { return false };
    let mut depth = 1;
    let close = inner.find(|c| {
        depth += i32::from(c == '(') - i32::from(c == ')');
        depth == 0
    });
    close.is_some_and(|at| inner[at..].starts_with("))"))
}

/// The word of a command that only bash understands, and what to call it.
fn in_words(command: &Simple) -> Option<(&ShellWord, String)> {
    static APPEND: LazyLock<Regex> = LazyLock::new(|| pattern(r"^[A-Za-z_]\w*(\+=|\[[^\]]*\]\+?=)"));
    let (first, arguments) = command.call().split_first()?;
    let name = first.text.as_str();
    let is_flag = |word: &ShellWord, letters: &str| {
        word.text.strip_prefix('-').is_some_and(|flags| flags.contains(|c| letters.contains(c)))
    };
    let named = |word: &ShellWord| format!("{name} {}", word.text);
    let found = match name {
        _ if is_among(BUILTINS, name) => return Some((first, name.to_owned())),
        _ if let Some(append) = APPEND.find(name) => return Some((first, append.as_str().to_owned())),
        "[" | "test" => {
            let is_operator =
                |pair: &&[ShellWord]| is_among("== =~", &pair[1].text) && !is_among("= !=", &pair[0].text);
            if let Some(pair) = arguments.windows(2).find(is_operator) {
                return Some((&pair[1], pair[1].text.clone()));
            }
            let test = &arguments[usize::from(arguments.first().is_some_and(|word| word.text == "!"))..];
            test.first()
                .filter(|word| word.text == "-v" && test.get(1).is_some_and(|next| !is_among("= != ]", &next.text)))
        }
        "set" => {
            let mut options = arguments.iter().take_while(|word| word.text != "--");
            options.find(|word| is_among("pipefail errtrace", &word.text) || is_flag(word, "E"))
        }
        "echo" => arguments.first().filter(|word| is_among("-e -ne -en", &word.text)),
        "printf" => arguments.first().filter(|word| word.text == "-v"),
        "read" => arguments.iter().take_while(|word| word.text.starts_with('-')).find(|word| is_flag(word, "adnstu")),
        "trap" => arguments.iter().skip(1).find(|word| word.text == "ERR"),
        _ => None,
    };
    found.map(|word| (word, if word.text.starts_with('-') { named(word) } else { word.text.clone() }))
}

impl ShellScript {
    /// Finds syntax that sh does not support. `is_set` tests for a variable in the step's `env`.
    pub fn bash_syntax(&self, is_set: &dyn Fn(&str) -> bool) -> Vec<TemplateProblem> {
        // it asks by itself which shell it has
        if self.source.contains("BASH_VERSION") {
            return Vec::new();
        }
        let problem = |range: Range<usize>, what: &str| {
            let instead = INSTEAD.iter().find(|(written, _)| *written == what);
            let instead = instead.map(|(_, instead)| format!(", or write {instead}")).unwrap_or_default();
            TemplateProblem::error("bash-syntax", range, format!("`{what}` needs bash, but this runs in sh"))
                .help(format!("begin the script with `#!/bin/bash` or set `shell: bash`{instead}"))
        };
        let is_assigned = |name: &str| {
            let words = || self.commands.iter().flat_map(|command| &command.words);
            is_set(name) || words().any(|word| word.text.split('=').next() == Some(name))
        };
        let operators = self.bash.iter().filter(|(_, what)| {
            !what.strip_prefix('$').is_some_and(|name| is_among(VARIABLES, name) && is_assigned(name))
        });
        let mut found: Vec<TemplateProblem> = operators.map(|(range, what)| problem(range.clone(), what)).collect();
        let functions: Vec<&str> = self.commands.iter().filter(|c| c.end == End::Open).map(Simple::name).collect();
        // `(set -o pipefail) 2>/dev/null && …` tries it first
        let tries = self.source.contains("(set -o pipefail");
        for command in &self.commands {
            let name = command.name();
            let is_own = name != "[[" && name != "function" && functions.contains(&name);
            if let Some((word, what)) = in_words(command).filter(|(_, what)| !(is_own || tries && what == "pipefail")) {
                found.push(problem(word.at..word.at + word.text.len().min(what.len()), &what));
            }
            if let [shell, option, text, ..] = command.call()
                && is_among("sh dash", shell.program())
                && is_among("-c -ec -euc", &option.text)
            {
                let inner = Self::new(&text.text).bash_syntax(is_set).into_iter().take(1);
                let range = shell.at..shell.at + shell.text.len();
                found.extend(
                    inner.map(|inner| TemplateProblem { range: range.clone(), ..inner }.help("write `bash -c`")),
                );
            }
        }
        found.sort_by_key(|problem| problem.range.start);
        found
    }
}
