//! Splits a terminal transcript into typed commands and their output.

use std::sync::LazyLock;

use regex::Regex;

use super::shell_script::is_among;

/// Programs by which a line is known to be a command.
const PROGRAMS: &str = "ansible ansible-playbook apt apt-get aws az bash cat cd ceph chmod chown consul cp crontab curl dd df \
    dig dmesg dnf docker du echo export find gcloud git grep gsutil helm ip iptables kill ln ls lsblk lsof mkdir mount mv \
    mysql netstat nomad nslookup oc openssl ping pkill podman ps psql reboot rm rpm rsync scp sed service sh ss ssh su sudo \
    tail tar terraform touch umount uptime vault velero wget yum";

/// Words by which a line is known to be a sentence.
const PROSE: &str = "a all an and any are be for if in is it not of on or our that the this to we when will you your";

/// A line of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SessionLine<'a> {
    /// A line of a command. Further lines of it have the prompt `> `, or none.
    Typed { prompt: &'a str, command: &'a str },
    /// Output.
    Printed(&'a str),
    /// An empty line or a comment.
    Aside(&'a str),
}

/// The lines of a text that has prompts. `is_terminal`: it is known to be a copy, so `# ` is more likely root's prompt than
/// a comment.
pub fn session(text: &str, is_terminal: bool) -> Option<Vec<SessionLine<'_>>> {
    let of_user = text.lines().any(|line| prompt(line).is_some());
    if !of_user && !is_of_root(text, is_terminal) {
        return None;
    }
    let mut open = Open::default();
    let mut has_begun = false;
    let read = |line| {
        let begins = if of_user { prompt(line) } else { root_prompt(line) };
        let length = match begins {
            Some(length) if open.document.is_none() => {
                (open, has_begun) = (Open::default(), true);
                length
            }
            _ if open.goes_on() => usize::from(line == ">") + 2 * usize::from(line.starts_with("> ")),
            _ if is_aside(line) => return SessionLine::Aside(line),
            // the first prompt is often not copied
            _ if !has_begun && is_command(line) => 0,
            _ => return SessionLine::Printed(line),
        };
        let (prompt, command) = line.split_at(length);
        open.read(command);
        SessionLine::Typed { prompt, command }
    };
    Some(text.split('\n').map(read).collect())
}

/// The length of `$ `, `ada@web-1:~$ ` or `[root@web-1 ~]# ` at the start of a line.
fn prompt(line: &str) -> Option<usize> {
    static PROMPT: LazyLock<Regex> = LazyLock::new(|| {
        let forms = [
            r"\[NAME@[^\]]+\] ?[$#%]",
            r"NAME@NAME(?:[: ][^ $#]*)? ?[$#%]",
            r"NAME:[~/][^ $#]* ?[$#]",
            r"(?:ba)?sh-[0-9.]+[$#]",
            r"(?:~ ?)?\$",
            "[%❯➜]",
        ];
        let whole = format!(r"^[ \t]*(?:\(NAME\) )?(?:{})(?:[ \u{{a0}}]+|$)", forms.join("|"));
        Regex::new(&whole.replace("NAME", "[A-Za-z0-9_.-]+")).expect("a valid pattern")
    });
    line.contains(['$', '#', '%', '❯', '➜']).then(|| PROMPT.find(line))?.map(|found| found.end())
}

fn root_prompt(line: &str) -> Option<usize> {
    let command = line.trim_start().strip_prefix("# ")?.trim_start();
    let is_sentence = command.split(' ').any(|word| is_among(PROSE, word));
    (has_known_program(command) && !is_sentence).then(|| line.len() - command.len())
}

/// Whether a text begins with a command behind `# `, and has no other command of which that could be a comment.
fn is_of_root(text: &str, is_terminal: bool) -> bool {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let Some(mut last) = lines.next().filter(|first| root_prompt(first).is_some()) else { return false };
    lines.all(|line| {
        let goes_on = std::mem::replace(&mut last, line).ends_with('\\');
        goes_on || is_aside(line) || is_output(line) || is_terminal && !has_known_program(line)
    })
}

fn is_aside(line: &str) -> bool {
    line.trim_start().chars().next().is_none_or(|first| first == '#')
}

/// Whether a line begins with a program that is common in runbooks.
pub fn has_known_program(line: &str) -> bool {
    let name = line.split_whitespace().next().unwrap_or_default();
    is_among(PROGRAMS, name)
        || ["/usr/", "/bin/", "/sbin/", "./"].iter().any(|start| name.starts_with(start))
        || ["ctl", "adm", "-cli"].iter().any(|end| name.ends_with(end))
}

/// Whether a line is nothing that anybody would run: the head or rule of a table, `Active: running`, a file in
/// a listing, or `...`.
pub(super) fn is_output(line: &str) -> bool {
    let mut words = line.split_whitespace();
    let first = words.next().unwrap_or_default();
    let is_head = |word: &str| word.len() > 1 && word.bytes().all(|b| b.is_ascii_uppercase() || b == b'-');
    let is_label = first.strip_suffix(':').is_some_and(|label| {
        label.starts_with(|c: char| c.is_ascii_uppercase()) && label.bytes().all(|b| b.is_ascii_alphabetic())
    });
    let is_mode = first.len() == 10 && first.contains('r') && first.bytes().all(|b| b"-dlrwxst".contains(&b));
    is_label
        || is_mode && first.contains('-')
        || is_head(first) && !first.starts_with('-') && line.trim().contains("  ") && words.next().is_some_and(is_head)
        || ["+--", "---", "===", "...", "[...]", "…", "●"].iter().any(|start| first.starts_with(start))
}

/// Whether a text without prompts begins like a command, and not like output, data or a query.
pub fn is_command(text: &str) -> bool {
    let Some(line) = text.lines().find(|line| !is_aside(line)) else { return false };
    let mut words = line.split_whitespace();
    let first = words.next().unwrap_or_default();
    let is_plain = |word: &str| word.bytes().all(|b| b.is_ascii_alphanumeric() || b"_-./~".contains(&b));
    let assigns = first.split_once('=').is_some_and(|(name, _)| !name.is_empty() && is_plain(name));
    let names_program = first.starts_with(|c: char| c.is_ascii_lowercase() || "/~".contains(c)) && is_plain(first);
    let has_argument = words.next().is_none_or(|word| !word.starts_with(['=', '{', '(', ':']));
    !is_for_another_program(text) && (has_known_program(line) || assigns || names_program && has_argument)
}

/// Whether a text begins like data, with SQL, or with the prompt of a console such as `postgres=#` or `mysql>`.
pub fn is_for_another_program(text: &str) -> bool {
    let line = text.lines().find(|line| !is_aside(line)).unwrap_or_default();
    let first = line.split_whitespace().next().unwrap_or_default().to_ascii_lowercase();
    first.starts_with(['{', '<']) && !line.trim_start().starts_with("{ ") && !first.starts_with("{{")
        || first.ends_with("=#")
        || first.ends_with('>') && !first.contains('<') && first.starts_with(char::is_alphabetic)
        || is_among("alter explain grant insert select update vacuum with", &first)
}

/// Constructs still open at the end of a line.
#[derive(Default)]
struct Open {
    quote: Option<char>,
    /// Loops, conditions and brackets.
    depth: usize,
    /// The line that ends a here-document.
    document: Option<String>,
    /// The line ends with `\`, `|` or `&&`.
    is_cut: bool,
}

impl Open {
    fn goes_on(&self) -> bool {
        self.quote.is_some() || self.depth > 0 || self.document.is_some() || self.is_cut
    }

    fn read(&mut self, line: &str) {
        if let Some(end) = &self.document {
            if end == line.trim() {
                self.document = None;
            }
            return;
        }
        let bare = self.outside_quotes(line);
        for name in bare
            .split([';', '|', '&'])
            .filter_map(|command| command.split_whitespace().find(|word| !is_among("do then else", word)))
        {
            self.depth += usize::from(is_among("case for if until while", name));
            self.depth = self.depth.saturating_sub(usize::from(is_among("done esac fi", name)));
        }
        self.depth = (self.depth + bare.matches(['(', '{']).count()).saturating_sub(bare.matches([')', '}']).count());
        self.is_cut =
            line.trim_end().ends_with('\\') || bare.trim_end().ends_with('|') || bare.trim_end().ends_with("&&");
        if let Some((_, rest)) = line.split_once("<<")
            && bare.contains("<<")
        {
            let word = rest.trim_start_matches(['-', ' ', '\'', '"', '\\']);
            let end: String = word.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
            self.document = Some(end).filter(|end| !end.is_empty());
        }
    }

    /// The line without its comment, and with a letter for each quoted text.
    fn outside_quotes(&mut self, line: &str) -> String {
        let mut bare = String::new();
        let mut chars = line.chars();
        while let Some(c) = chars.next() {
            match (self.quote, c) {
                (None | Some('"'), '\\') => _ = chars.next(),
                (None, '\'' | '"') => {
                    self.quote = Some(c);
                    bare.push('x');
                }
                (None, '#') if bare.is_empty() || bare.ends_with(' ') => break,
                (None, _) => bare.push(c),
                (Some(quote), _) if quote == c => self.quote = None,
                (Some(_), _) => {}
            }
        }
        bare
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The typed commands of a transcript.
    fn typed(text: &str) -> Option<String> {
        let command = |line| if let SessionLine::Typed { command, .. } = line { Some(command) } else { None };
        Some(session(text, false)?.into_iter().filter_map(command).collect::<Vec<_>>().join("\n"))
    }

    #[test]
    fn commands_are_told_from_output() {
        for (text, commands) in [
            ("$ ls\na b\n$ pwd\n/srv", "ls\npwd"),
            ("ada@web-1:~/x$ ls \\\n> -l\ntotal 0", "ls \\\n-l"),
            ("[root@web-1 ~]# echo 'a\nb'\na\nb", "echo 'a\nb'"),
            ("$ cat <<'EOF' >x\n$ a\nEOF\nit's done", "cat <<'EOF' >x\n$ a\nEOF"),
            ("$ for a in b; do\n  c\ndone\nb", "for a in b; do\n  c\ndone"),
            ("# systemctl status web\nActive: failed", "systemctl status web"),
        ] {
            assert_eq!(typed(text).as_deref(), Some(commands), "{text}");
        }
    }

    #[test]
    fn comments_and_variables_are_no_prompts() {
        for text in ["# kill the process", "# rm -r /srv/old\nweb clean", "# Restart it", "$HOME/x", "git@host:a/b x"] {
            assert_eq!(typed(text), None, "{text}");
        }
    }
}
