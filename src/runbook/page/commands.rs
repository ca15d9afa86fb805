//! Detects commands in code blocks and in sentences, and turns terminal transcripts into scripts.

use std::sync::LazyLock;

use regex::Regex;

use super::outline::has_word;
use super::reading::{Effect, effect};
use refloat_template::{SessionLine, has_known_program, is_command, is_for_another_program, session};

/// Languages of blocks that are scripts.
const SHELLS: &[&str] = &["bash", "command", "ksh", "sh", "shell", "shell-script", "shellscript", "zsh"];

/// Languages of blocks that are copies of a terminal.
const TERMINALS: &[&str] = &["bash-session", "console", "sh-session", "shell-session", "shellsession", "terminal"];

/// Words that tell the reader to type what follows.
const TYPE_IT: &str = "command execute issue run running type";

/// Words that announce a sample of output.
const SAMPLE: &str = "error errors like log logs message output prints returns see shows";

/// Commands for a shell.
#[derive(Clone)]
pub(super) struct Commands {
    /// The info string of the code fence, such as `bash`.
    pub info: String,
    /// Without prompts. Output has become comments.
    pub script: String,
    /// Whether they are a part of the prose before them.
    pub is_in_sentence: bool,
}

impl Commands {
    /// None if the code is something else: output, data, or another language. `lead` is the line above it.
    pub(super) fn of(info: &str, code: &str, lead: &str) -> Option<Self> {
        // it becomes a comment
        if info.len() > 80 || !info.bytes().all(|b| matches!(b, b' '..=b'~') && b != b'(') {
            return None;
        }
        let language = info.split([' ', '{', ',', ':']).next().unwrap_or_default().to_ascii_lowercase();
        let is_shell = SHELLS.contains(&&*language);
        let is_terminal = TERMINALS.contains(&&*language);
        let is_text = matches!(&*language, "text" | "txt" | "plain" | "plaintext" | "none");
        if !(is_shell || is_terminal || is_text || language.is_empty()) {
            return None;
        }
        let is_sample = has_word(lead, SAMPLE) && !has_word(lead, TYPE_IT) && !is_known(first_line(code));
        let script = match session(code, is_terminal) {
            Some(lines) => without_prompts(&lines),
            None if !is_text && !is_sample && begins_with_command(code)
                || is_shell && !is_for_another_program(code) =>
            {
                without_output(&unindented(&code.lines().collect::<Vec<_>>()))
            }
            None => return None,
        };
        let script = unindented(&script.lines().collect::<Vec<_>>()).trim_matches('\n').to_owned();
        (!first_line(&script).is_empty()).then(|| Self { info: info.to_owned(), script, is_in_sentence: false })
    }

    /// The command in a span of code, unless the span is a name, or the words `before` it warn of it.
    pub(super) fn in_sentence(code: &str, before: &str) -> Option<Self> {
        let commands = Self::of("", code, "")?;
        let sentence = last_sentence(before);
        let clause = sentence.rsplit([',', ';']).next().unwrap_or_default();
        let start = sentence.trim_start_matches(|sign: char| !sign.is_alphabetic());
        let is_struck_out = before.matches("~~").count() % 2 == 1;
        let warns = forbids(before) || is_struck_out || clause.trim_end().ends_with("instead of");
        let is_told = clause.split_whitespace().rev().take(3).any(|word| has_word(word, TYPE_IT));
        let (program, arguments) = commands.script.split_once(' ').unwrap_or((&commands.script, ""));
        let is_meant = match arguments {
            "" => is_told && has_known_program(program),
            _ => is_told || has_known_program(program) || arguments.split(' ').any(|word| word.starts_with('-')),
        };
        // "Running `rm` removes it" explains
        let explains =
            ["executing", "running"].contains(&start.trim_end()) && effect(&commands.script) != Effect::Reads;
        (is_meant && !warns && !explains).then_some(Self { is_in_sentence: true, ..commands })
    }

    /// The commands in text without backticks: in quotes after a word such as "run", or as all of an item.
    pub(super) fn in_words(text: &str, before: &str, is_alone: bool) -> Vec<Self> {
        static QUOTED: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r#"(?i)\b(?:execute|issue|run|type)(?: a| the)?:? ['"‘“]([^'"’”]+)['"’”]"#)
                .expect("a valid pattern")
        });
        let quoted = QUOTED.captures_iter(text).filter_map(|found| found.get(1));
        let quoted = quoted.map(|code| (code.as_str(), format!("{before}{}", &text[..code.start()])));
        let whole = (is_alone && text.contains(" -") && !text.contains(" - ")).then(|| (text, String::new()));
        let all = quoted.chain(whole).filter(|(code, _)| is_known(code));
        all.filter_map(|(code, before)| Self::in_sentence(code, &before)).collect()
    }
}

/// In lower case, and without emphasis.
fn last_sentence(text: &str) -> String {
    let text = text.to_lowercase().replace('*', "").replace('\n', " ").replace('’', "'");
    text.rsplit(". ").next().and_then(|rest| rest.rsplit("! ").next()).unwrap_or_default().to_owned()
}

/// Whether the words before a command say not to run it. "Don't forget" and "if you do not" ask for it.
pub(super) fn forbids(before: &str) -> bool {
    static BAN: LazyLock<Regex> = LazyLock::new(|| {
        let forms = r"^\W*(?:\w+: )?NOT\b|\bNOT (?:ever )?(?:do|execut|issu|run|try|typ|us[ei])";
        Regex::new(&forms.replace("NOT", "(?:avoid|do not|don't|must not|never|should not|shouldn't)"))
            .expect("a valid pattern")
    });
    let words = last_sentence(before).split('`').step_by(2).collect::<Vec<_>>().join(" ").replace(" but ", ", ");
    let goes_on = |clause: &str| clause.split_whitespace().all(|word| ["and", "nor", "or"].contains(&word));
    let clause = words.rsplit([',', ';']).find(|clause| !goes_on(clause)).unwrap_or_default();
    BAN.is_match(clause) && !has_word(clause, "before forget hesitate if skip unless until when without worry")
}

/// Whether a heading says that nobody is to run what stands below it.
pub(super) fn heads_bans(heading: &str) -> bool {
    let heading = heading.replace('’', "'");
    ["don'ts", "never do", "not do", "not run", "not to do", "to avoid"].iter().any(|end| heading.ends_with(end))
        || ["do not", "don't", "never"].iter().any(|start| heading.starts_with(start)) && forbids(&heading)
}

/// Whether a text for a person is a command to copy, rather than prose.
pub fn is_script(text: &str) -> bool {
    let line = first_line(text);
    let has_markdown = line.contains("](") || line.contains(" **") || line.contains('`') && !has_known_program(line);
    is_assignment(line) || begins_with_command(text) && !has_markdown
}

/// The first line that is no comment.
fn first_line(code: &str) -> &str {
    code.lines().map(str::trim).find(|line| !line.is_empty() && !line.starts_with('#')).unwrap_or_default()
}

/// The start of a line, up to its first quote, comment or substitution.
fn bare(line: &str) -> &str {
    line.split(['"', '\'', '#', '$', '<', '\\']).next().unwrap_or_default()
}

fn is_sentence(line: &str) -> bool {
    let is_prose =
        |word: &str| ["an", "are", "be", "is", "of", "should", "that", "the", "this", "will", "your"].contains(&word);
    !line.starts_with("echo ") && bare(line).split(' ').any(is_prose)
}

fn is_known(line: &str) -> bool {
    has_known_program(line) && !is_sentence(line)
}

fn is_assignment(line: &str) -> bool {
    line.split_once('=').is_some_and(|(name, _)| {
        name.starts_with(char::is_alphabetic) && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_')
    })
}

/// Whether code begins with a command, and not with a query, a setting or a line of a log.
fn begins_with_command(code: &str) -> bool {
    let line = first_line(code);
    let is_field = |word: &str| word.ends_with(':') || is_assignment(word) && word.starts_with(char::is_lowercase);
    let is_log = line.split(' ').take(2).filter(|word| is_field(word)).count() == 2 || bare(line).contains(": ");
    is_known(line)
        || is_command(code) && !is_sentence(line) && !is_log && !bare(line).contains('(') && !is_settings(code)
}

/// Makes comments of the output in a block without prompts. It begins with a capital or a digit, as no command does.
fn without_output(code: &str) -> String {
    if code.starts_with("#!") || code.contains("<<") || has_word(code, "esac") {
        return code.to_owned();
    }
    let mut lines = Vec::new();
    let mut is_output = false;
    let mut open = String::new();
    for line in code.lines() {
        if open.is_empty() && !line.is_empty() {
            let begins = line.starts_with(|first: char| first.is_uppercase() || first.is_ascii_digit());
            let is_typed = is_known(line) && !line.contains("   ") || begins && is_assignment(line);
            is_output = !is_typed && (is_output || begins);
        }
        if is_output && !line.is_empty() && !line.starts_with('#') {
            lines.push(format!("# {line}"));
            continue;
        }
        if !line.trim_start().starts_with('#') && open.len() < 1 << 16 {
            open.push_str(line);
        }
        let count = |sign: char| open.matches(sign).count();
        if !open.ends_with('\\') && count('\'') % 2 == 0 && count('"') % 2 == 0 && count('(') <= count(')') {
            open.clear();
        }
        lines.push(line.to_owned());
    }
    lines.join("\n")
}

/// Whether each line is a setting such as `wsrep_on=ON`. Variables of a shell are in upper case, or have a `$`.
fn is_settings(code: &str) -> bool {
    let is_name =
        |name: &str| name.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b"_-.".contains(&b));
    let mut lines = code.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines
        .all(|line| line.split_once('=').is_some_and(|(name, value)| is_name(name) && !value.contains(['$', '`', ' '])))
}

fn without_prompts(session: &[SessionLine<'_>]) -> String {
    let mut lines = Vec::new();
    let mut last = "";
    for line in session {
        match *line {
            SessionLine::Typed { prompt, command } => {
                // it says who runs the command, and where
                let prompt = prompt.trim();
                if (prompt.contains(char::is_alphanumeric) || prompt == "#")
                    && std::mem::replace(&mut last, prompt) != prompt
                {
                    lines.push(if prompt == "#" { "# as root".to_owned() } else { format!("# at {prompt}") });
                }
                lines.push(command.to_owned());
            }
            SessionLine::Printed(output) => lines.push(format!("# {output}")),
            SessionLine::Aside(text) => lines.push(text.to_owned()),
        }
    }
    lines.join("\n")
}

/// Lines without their common indent, and without spaces at their ends.
pub(super) fn unindented(lines: &[&str]) -> String {
    let filled = lines.iter().filter(|line| !line.trim().is_empty());
    let indent = filled.map(|line| line.len() - line.trim_start_matches(' ').len()).min().unwrap_or(0);
    lines.iter().map(|line| line.get(indent..).unwrap_or_default().trim_end()).collect::<Vec<_>>().join("\n")
}
