//! Breaks text into lines at spaces. A command stays on one line, or is continued so that it can still be pasted.

use super::style::columns;

/// Paths and digests of up to so many bytes are never broken.
const LONGEST_WORD: usize = 100;
/// The verbs that messages suggest. After any other word, "refloat" is the subject of a sentence.
const VERBS: &str = "alert approve attach cancel check copies diagnose doctor drill duty help hosts lab new note \
    notify plan readiness report resume run runbooks runs serve show test undo validate why";
/// The other programs that messages suggest.
const PROGRAMS: &str = "apt-get chmod chown eval export kubectl ssh ssh-add ssh-keygen ssh-keyscan sudo ulimit";

/// The text in lines of a width.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    let mut rest = text;
    while !rest.is_empty() {
        let starts_clause = line.trim().is_empty() || line.ends_with(": ");
        let is_announced = ["try: ", "run: "].iter().any(|words| line.ends_with(words));
        let is_ours = starts_clause && is_refloat(rest);
        // the rest of a broken comment would be pasted as a command
        let is_comment = rest.starts_with("# ") && line.ends_with("  ") && !line.trim().is_empty();
        let is_whole = is_announced || starts_clause && is_command(rest);
        let (piece, after) = rest.split_at(match (is_comment, is_whole) {
            (true, _) => rest.len(),
            (false, true) => command_end(rest),
            (false, false) => word_end(rest, width),
        });
        if piece != " " && columns(&line) + columns(piece.trim_end()) > width && !line.trim().is_empty() {
            lines.push(std::mem::take(&mut line).trim_end().to_owned());
        }
        if is_ours && columns(piece.trim_end()) > width {
            lines.extend(continued(piece, width));
            line = lines.pop().unwrap_or_default();
        } else {
            line.push_str(piece);
        }
        rest = after;
    }
    lines.push(line);
    lines
}

/// The text with its long lines wrapped, each indented a little further than it began.
pub fn wrap_lines(text: &str, width: usize) -> String {
    let fitted = |line: &str| {
        if columns(line) <= width {
            return line.to_owned();
        }
        let (indent, words) = line.split_at(line.len() - line.trim_start_matches(' ').len());
        indent.to_owned() + &wrap(words, width.saturating_sub(indent.len() + 2)).join(&format!("\n{indent}  "))
    };
    text.split('\n').map(fitted).collect::<Vec<_>>().join("\n")
}

fn starts_with_one_of(words: &str, text: &str) -> bool {
    text.split([' ', '`']).next().is_some_and(|first| words.split(' ').any(|word| word == first))
}

fn is_refloat(text: &str) -> bool {
    text.strip_prefix("refloat ").is_some_and(|rest| starts_with_one_of(VERBS, rest))
}

fn is_command(text: &str) -> bool {
    is_refloat(text) || starts_with_one_of(PROGRAMS, text)
}

/// The end of the first word, after its space. A command or an option in backticks is one word.
fn word_end(text: &str, width: usize) -> usize {
    let code = text.strip_prefix('`').filter(|code| is_command(code) || code.starts_with('-'));
    let from = code.and_then(|code| code.find('`')).map_or(0, |at| at + 1);
    let end = text[from..].find(' ').map_or(text.len(), |at| from + at + 1);
    // a word of several lines is data, which may be broken anywhere
    end.min(text.floor_char_boundary(width.max(LONGEST_WORD)))
}

/// The places of the spaces that a shell takes for the end of a word.
fn unquoted_spaces(command: &str) -> impl Iterator<Item = usize> {
    let mut quote = None;
    let mut is_escaped = false;
    command.char_indices().filter_map(move |(at, c)| {
        match (quote, c) {
            _ if std::mem::take(&mut is_escaped) => {}
            (None | Some('"'), '\\') => is_escaped = true,
            (None, ' ') => return Some(at),
            (None, '\'' | '"') => quote = Some(c),
            (Some(open), _) if open == c => quote = None,
            _ => {}
        }
        None
    })
}

/// The place where the sentence goes on after a command.
fn command_end(text: &str) -> usize {
    let end = unquoted_spaces(text).find(|&at| text[..at].ends_with([' ', ';', ',']));
    end.map_or(text.len(), |at| at + 1)
}

/// A command in lines that end with a backslash. An option stays with its value.
fn continued(command: &str, width: usize) -> Vec<String> {
    let is_after_option = |at: usize| command[..at].rsplit(' ').next().is_some_and(|word| word.starts_with('-'));
    let may_break =
        |&at: &usize| at < command.trim_end().len() && (!is_after_option(at) || command[at..].starts_with(" -"));
    let mut lines = Vec::new();
    let mut line = String::new();
    let mut from = 0;
    for end in unquoted_spaces(command).filter(may_break).chain([command.len()]) {
        let part = &command[std::mem::replace(&mut from, end)..end];
        if !line.is_empty() && columns(&line) + columns(part.trim_end()) + " \\".len() > width {
            lines.push(std::mem::replace(&mut line, " ".to_owned()) + " \\");
        }
        line.push_str(part);
    }
    lines.push(line);
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_stay_on_one_line() {
        for (text, lines) in [
            ("When it is back: refloat duty @1, or wait", ["When it is back:", "refloat duty @1, or wait"]),
            ("Its key has changed: ssh-keygen -R a", ["Its key has changed:", "ssh-keygen -R a"]),
            ("See the list in `refloat copies`.", ["See the list in", "`refloat copies`."]),
            ("refloat runs  # add again: -p a", ["refloat runs", "# add again: -p a"]),
            ("refloat finds another cluster there", ["refloat finds another", "cluster there"]),
        ] {
            assert_eq!(wrap(text, 26), lines);
        }
    }

    #[test]
    fn long_command_can_be_pasted() {
        let command = r"refloat run web/fix -i hosts.yaml -p 'why=it'\''s full, again' --yes";
        let lines = wrap(command, 36);
        assert_eq!(lines, [r"refloat run web/fix -i hosts.yaml \", r"  -p 'why=it'\''s full, again' \", "  --yes"]);
    }

    #[test]
    fn only_long_lines_are_wrapped() {
        assert_eq!(wrap_lines("a  b\n  one two three four\n", 14), "a  b\n  one two\n    three four\n");
        assert_eq!(wrap_lines("\x1b[32m✓\x1b[0m one two", 9), "\x1b[32m✓\x1b[0m one two");
    }
}
