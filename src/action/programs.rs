//! Finds the programs that a shell script certainly starts: the first word of each command in each unconditional
//! pipeline. It skips commands that are conditional (`if`, loops, after `||` and `&&`), built from values, or after
//! syntax that it does not understand, so every program it names is required.

use crate::template::{Plain, Text};

use super::check::MayCreate;

/// A scanner of shell text.
struct Scan<'a> {
    rest: &'a str,
    /// The words of the last command, from its program on.
    words: Vec<&'a str>,
}

/// The terminator of a command.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    /// `;`, a newline, `&` or the end of the text.
    Command,
    /// `|`.
    Pipe,
    /// `&&`.
    And,
    /// `||`.
    Or,
    /// Unsupported syntax, which makes the rest unknown.
    Strange,
}

/// Words that start conditional code, or change how later commands are resolved.
const STRANGE: [&str; 18] = [
    "if", "while", "until", "for", "case", "function", "select", "{", "}", "then", "do", "done", "fi", "alias", ".",
    "source", "eval", "unset",
];

/// The first word, unless it contains an expression.
pub(super) fn first(words: &[Text<Plain>]) -> Vec<String> {
    let first = words.first().map(|word| &word.source().value);
    first.filter(|word| !word.contains("{{")).cloned().into_iter().collect()
}

/// The programs that a script requires.
pub(super) fn of(text: &str) -> Vec<String> {
    let mut scan = Scan { rest: text, words: Vec::new() };
    let (mut all, mut pipeline, mut sure) = (Vec::new(), Vec::new(), true);
    loop {
        let (word, end) = scan.command();
        match word {
            First::Programs(names) if sure => pipeline.extend(names),
            First::Programs(_) => {}
            First::Strange => return all,
        }
        match end {
            End::Pipe => continue,
            // the pipeline may be testing whether the program exists
            End::Or => pipeline.clear(),
            End::And | End::Command | End::Strange => all.append(&mut pipeline),
        }
        match end {
            End::Strange => return all,
            End::Command if scan.rest.is_empty() => break,
            End::Command => sure = true,
            _ => sure = false,
        }
    }
    all.dedup();
    all
}

/// Programs that change only the files named in their arguments.
const FILES: &str = ": [ basename cat chgrp chmod chown cmp cp cut date dd df diff dirname du echo env expr false grep gunzip \
    gzip head id install ln ls mkdir mktemp mv nice nohup printf ps pwd readlink realpath rm rmdir sed seq setsid sha256sum \
    sleep sort stat sync tail tar tee test timeout touch tr true truncate umask uniq uptime wait wc xxd zcat";

/// Those of [`FILES`] that may free disk space, or create paths that they do not name.
const LOOSE: &str = "chmod cp gunzip gzip install ln mv rm rmdir truncate";

/// Programs that change at most files, processes and services. They install nothing, and create no users.
const TAME: &str = "awk cd consul curl etcdctl etcdutl find hostname journalctl kill logger nomad pgrep pidof pkill service set \
    sv systemctl vault wget";

/// The resources that a script may create when it runs in `cwd`.
pub(super) fn brings(text: &str, cwd: &str) -> MayCreate {
    let mut scan = Scan { rest: text, words: Vec::new() };
    let (mut paths, mut all_named) = (Vec::new(), true);
    while !scan.rest.is_empty() {
        let (First::Programs(names), end) = scan.command() else { return MayCreate::Everything };
        // no names: the program comes from a value, unless the line is empty
        let known = !names.is_empty() || scan.words.is_empty();
        let among = |list: &str, name: &String| list.split_ascii_whitespace().any(|known| known == name);
        if end == End::Strange || !known || !names.iter().all(|name| among(FILES, name) || among(TAME, name)) {
            return MayCreate::Everything;
        }
        let has = |word: &str| scan.words.iter().any(|other| other.contains(word));
        // an archive may contain anything, and `find` may start anything
        let unpacks = names.iter().any(|name| name == "tar") && !scan.words.iter().any(|word| packs(word));
        if unpacks
            || has("-exec")
            || has("system(")
            || ["/etc/passwd", "/etc/group", "/etc/sudoers"].into_iter().any(has)
        {
            return MayCreate::Everything;
        }
        if !names.iter().all(|name| among(FILES, name) && !among(LOOSE, name)) {
            all_named = false;
        }
        for word in &scan.words {
            match path(word, cwd) {
                Some(path) => paths.push(path),
                None => all_named = false,
            }
        }
    }
    if all_named { MayCreate::Paths(paths) } else { MayCreate::Files(paths) }
}

/// The path that a word may name; `None` if it needs shell expansion.
fn path(word: &str, cwd: &str) -> Option<String> {
    // strip the descriptor from `2>file`, but keep `077`
    let behind = word.trim_start_matches(|c: char| c.is_ascii_digit());
    let word = if behind.starts_with(['<', '>', '&']) { behind.trim_start_matches(['<', '>', '&', '|']) } else { word };
    let word = word.trim_matches(['"', '\'']);
    let word = word.rsplit('=').next().unwrap_or(word);
    if word.contains(|c: char| "$*?[~`\\".contains(c)) {
        return None;
    }
    Some(if word.starts_with('/') { word.to_owned() } else { format!("{cwd}/{word}") })
}

/// Whether an argument of tar creates an archive: `-czf`, `czf`, `--create`.
fn packs(word: &str) -> bool {
    let letters = word.strip_prefix('-').unwrap_or(word);
    word == "--create" || (letters.starts_with('c') && letters.chars().all(|c| c.is_ascii_lowercase()))
}

/// The first word of a command.
enum First {
    /// Empty if the program comes from a value; several if one starts the next.
    Programs(Vec<String>),
    Strange,
}

/// Wrapper programs, and the number of their arguments before the wrapped program. Excludes `sudo`, which has its own
/// `PATH`.
const STARTERS: [(&str, usize); 5] = [("env", 0), ("nice", 0), ("nohup", 0), ("setsid", 0), ("timeout", 1)];

impl<'a> Scan<'a> {
    /// Reads a command and its terminator.
    fn command(&mut self) -> (First, End) {
        self.words.clear();
        let (mut first, mut named, mut own) = (Vec::new(), false, 0);
        loop {
            self.rest = self.rest.trim_start_matches([' ', '\t']);
            if let Some(rest) = self.rest.strip_prefix("\\\n") {
                self.rest = rest;
                continue;
            }
            if self.rest.starts_with('#') {
                self.rest = self.rest.find('\n').map_or("", |at| &self.rest[at..]);
            }
            if self.rest.starts_with('(') {
                // a function definition or a subshell
                return (First::Strange, End::Strange);
            }
            if let Some(end) = self.end() {
                return (First::Programs(first), end);
            }
            let Some(word) = self.word() else { return (First::Programs(first), End::Strange) };
            self.words.push(word);
            if named {
                continue;
            }
            let plain = !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "_-./+".contains(c));
            if STRANGE.contains(&word) || word == "export" || word.starts_with("PATH=") {
                return (First::Strange, End::Strange);
            }
            if is_assignment(word) || word == "!" || word == "exec" || word == "time" {
                continue;
            }
            if own > 0 && !word.starts_with('-') {
                own -= 1;
                continue;
            }
            named = true;
            if plain && !word.starts_with('-') {
                first.push(word.to_owned());
                if let Some((_, words)) = STARTERS.iter().find(|(starter, _)| *starter == word) {
                    (named, own) = (false, *words);
                }
            }
        }
    }

    fn end(&mut self) -> Option<End> {
        let ends = [
            ("||", End::Or),
            ("&&", End::And),
            (";;", End::Strange),
            ("|", End::Pipe),
            (";", End::Command),
            ("&", End::Command),
            ("\n", End::Command),
            (")", End::Strange),
            ("<<", End::Strange),
        ];
        if self.rest.is_empty() {
            return Some(End::Command);
        }
        let (sign, end) = ends.into_iter().find(|(sign, _)| self.rest.starts_with(sign))?;
        self.rest = &self.rest[sign.len()..];
        Some(end)
    }

    /// Reads a word with its quotes; `None` for unsupported syntax.
    fn word(&mut self) -> Option<&'a str> {
        let text = self.rest;
        let mut chars = text.char_indices().peekable();
        let mut end = text.len();
        while let Some((at, c)) = chars.next() {
            let here = &text[at..];
            if here.starts_with("{{") {
                let close = here.find("}}")? + 2;
                while chars.next_if(|(next, _)| *next < at + close).is_some() {}
                continue;
            }
            match c {
                '`' => return None,
                '$' if here.starts_with("$(") => return None,
                '\\' => drop(chars.next()),
                '\'' => drop(chars.find(|(_, c)| *c == '\'')?),
                '"' => loop {
                    match chars.next()? {
                        (_, '"') => break,
                        (_, '\\') => drop(chars.next()),
                        (at, '$') if text[at..].starts_with("$(") => return None,
                        (_, '`') => return None,
                        _ => {}
                    }
                },
                // the `&` of `2>&1` does not end the command; here-documents are unsupported
                '<' | '>' if here.starts_with("<<") => return None,
                '<' | '>' => {
                    chars.next_if(|(_, c)| matches!(c, '&' | '>' | '|'));
                }
                ' ' | '\t' | '\n' | ';' | '|' | '&' | '(' | ')' => {
                    end = at;
                    break;
                }
                _ => {}
            }
        }
        self.rest = &text[end..];
        Some(&text[..end])
    }
}

fn is_assignment(word: &str) -> bool {
    let name = word.split_once('=').map(|(name, _)| name).unwrap_or_default();
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_certain() {
        for (text, wanted) in [
            ("consul snapshot save -stale /var/tmp/{{run.id}}.snap", "consul"),
            ("echo \"set server web/{{host.name}} state drain\" | socat stdio /run/haproxy/admin.sock", "echo socat"),
            ("a; b\nc # d; e\nf", "a b c f"),
            ("a && b; c", "a c"),
            ("a || b; c", "c"),
            ("a | b || c", ""),
            ("X=1 LANG=C a b=2", "a"),
            ("timeout 5s a b; env X=1 nohup c", "timeout a env nohup c"),
            ("timeout -k 1 5 a; env -i b; sudo -n c", "timeout env sudo"),
            ("timeout {{params.t}} {{params.a}} b", "timeout"),
            ("PATH=/opt/bin:$PATH a", ""),
            ("a; export PATH=/x; b", "a"),
            ("for i in $(seq 100); do consul kv put x; done", ""),
            ("a; if true; then b; fi; c", "a"),
            ("a 2>&1 >/dev/null; b", "a b"),
            ("a <<E\nb\nE\n", "a"),
            ("a 'b; c' \"d | e\" \\; f; g", "a g"),
            ("{{params.x}} a; b", "b"),
            ("a $(b); c", "a"),
            ("x() { a; }; x", ""),
            ("a; (b; c); d", "a"),
            ("/usr/sbin/a --b & c", "/usr/sbin/a c"),
            ("> file; a", "a"),
            ("", ""),
            ("a 'b", "a"),
        ] {
            assert_eq!(of(text).join(" "), wanted, "{text}");
        }
    }

    #[test]
    fn what_a_text_may_bring() {
        let files = [
            "consul leave || true",
            "systemctl start web && rm -f /srv/x; sleep 1",
            "timeout 5 consul kv get x >/dev/null",
            "mkdir /srv/$X",
            "cd /srv; touch a",
            "rm -rf /srv/x",
        ];
        let everything = [
            "apt-get install consul",
            "./install.sh",
            "touch a; useradd consul",
            "$X a",
            "echo $(useradd x)",
            "if true; then useradd x; fi",
            "tar -C / -xf backup.tar",
            "tar xf backup.tar",
            "echo consul:x:8:8::/:/bin/sh >>/etc/passwd",
            "find / -exec useradd x \\;",
            "sudo -n touch x",
            "timeout 5 useradd x",
        ];
        for (text, paths) in [
            ("touch /tmp/stopped", "/w/touch /tmp/stopped"),
            ("mkdir -p a; echo x >/srv/b\n", "/w/mkdir /w/-p /w/a /w/echo /w/x /srv/b"),
            ("umask 077\ntar -C /x -czf '/y z' .", "/w/umask /w/077 /w/tar /w/-C /x /w/-czf /y z /w/."),
            ("", ""),
        ] {
            let MayCreate::Paths(found) = brings(text, "/w") else { panic!("{text}") };
            assert_eq!(found.join(" "), paths, "{text}");
        }
        for text in files {
            assert!(matches!(brings(text, ""), MayCreate::Files(_)), "{text}");
        }
        for text in everything {
            assert_eq!(brings(text, ""), MayCreate::Everything, "{text}");
        }
    }
}
