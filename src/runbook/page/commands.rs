//! Detects code blocks that hold commands, and turns terminal transcripts into scripts.

use refloat_template::{SessionLine, is_command, is_for_another_program, session};

/// Languages of blocks that are scripts.
const SHELLS: &[&str] = &["bash", "ksh", "sh", "shell", "shell-script", "shellscript", "zsh"];

/// Languages of blocks that are copies of a terminal.
const TERMINALS: &[&str] = &["bash-session", "console", "sh-session", "shell-session", "shellsession", "terminal"];

/// A block of commands for a shell.
pub(super) struct Commands {
    /// The info string of the code fence, such as `bash`.
    pub info: String,
    /// Without prompts. Output has become comments.
    pub script: String,
}

impl Commands {
    /// None if the code is something else: output, data, or another language.
    pub(super) fn of(info: &str, code: &str) -> Option<Self> {
        // it becomes a comment
        if info.len() > 80 || !info.bytes().all(|b| matches!(b, b' '..=b'~') && b != b'(') {
            return None;
        }
        let language = info.split([' ', '{', ',', ':']).next().unwrap_or_default().to_ascii_lowercase();
        let (is_shell, is_terminal) = (SHELLS.contains(&&*language), TERMINALS.contains(&&*language));
        let is_text = matches!(&*language, "text" | "txt" | "plain" | "plaintext" | "none");
        if !(is_shell || is_terminal || is_text || language.is_empty()) {
            return None;
        }
        let script = match session(code, is_terminal) {
            Some(lines) => without_prompts(&lines),
            None if !is_text && is_command(code) && !is_settings(code) || is_shell && !is_for_another_program(code) => {
                code.to_owned()
            }
            None => return None,
        };
        let script = unindented(&script.lines().collect::<Vec<_>>()).trim_matches('\n').to_owned();
        let has_command = script.lines().any(|line| !line.is_empty() && !line.trim_start().starts_with('#'));
        has_command.then(|| Self { info: info.to_owned(), script })
    }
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
    let (mut lines, mut last) = (Vec::new(), "");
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
