//! The result of rendering a template.

use std::ops::Range;

use super::error::{EvalError, EvalErrorKind};
use super::unknown_reason::UnknownReason;
use refloat_base::secret::MASK;

/// A place in a rendered text whose value is not known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownSpan {
    pub gap: UnknownReason,
    /// Bytes in the rendered text.
    pub range: Range<usize>,
    /// The placeholder of a single value that a later step will find.
    pub name: Option<String>,
}

#[derive(Clone, Default, PartialEq, Eq)]
pub struct RenderedText {
    /// The text. With holes in it, it is for showing, never for use.
    pub text: String,
    pub unknown: Vec<UnknownSpan>,
    /// Whether a secret is in the text: then it may go to env, stdin or a file, never to a command line.
    pub secret: bool,
    /// The places of values that are empty by surprise, each with its expression as written.
    pub empty: Vec<(Range<usize>, String)>,
    /// The places of all that the author has not written, in order.
    pub values: Vec<Range<usize>>,
}

impl RenderedText {
    /// The text in pieces: the author's words and a value, in turn.
    pub fn parts(&self) -> Vec<String> {
        let cuts = self.values.iter().flat_map(|value| [value.start, value.end]).chain([self.text.len()]);
        let part = |start: &mut usize, end| Some(self.text.get(std::mem::replace(start, end)..end)?.to_owned());
        cuts.scan(0, part).collect()
    }

    /// The same for people: why something could not be asked is what they read there.
    pub fn told(self) -> Self {
        let unknown = self.unknown.into_iter().filter(|hole| hole.gap.reason().is_none()).collect();
        Self { unknown, ..self }
    }

    /// Refuses a command or a path in which an empty value widens a path, a URL or a pattern. A command that tests the
    /// value itself is left to do so.
    pub fn with_whole_paths(mut self) -> Result<Self, EvalError> {
        for (at, written) in self.empty.clone() {
            if let Some(name) = assigned(&self.text[..at.start], &self.text[at.end..]).map(str::to_owned) {
                self.add_uses(&name, &written, 1);
            }
        }
        let is_tested =
            |written: &String| self.empty.iter().any(|(at, other)| other == written && tests(&self.text[..at.start]));
        for (at, written) in &self.empty {
            if let Some(place) = widened(&self.text[..at.start], &self.text[at.end..])
                && !is_tested(written)
            {
                return Err(EvalError::new(0..0, EvalErrorKind::Widens { written: written.clone(), place }));
            }
        }
        Ok(self)
    }

    /// Refuses any empty value in a text that selects as a whole. `place` names it: a URL or a pattern.
    pub fn without_empty_values(self, place: &'static str) -> Result<Self, EvalError> {
        match self.empty.first() {
            Some((_, written)) => Err(EvalError::new(0..0, EvalErrorKind::Widens { written: written.clone(), place })),
            None => Ok(self),
        }
    }

    /// The command line of these words, with the places of their empty values.
    pub fn command_line(words: &[Self]) -> Self {
        let mut line = Self::default();
        for word in words {
            let start = line.text.len();
            line.empty
                .extend(word.empty.iter().map(|(at, written)| (start + at.start..start + at.end, written.clone())));
            line.text.push_str(&word.text);
            line.text.push(' ');
        }
        line
    }

    /// Adds the uses of empty variables of the environment, each given with its expression as written.
    pub fn with_empty_variables(mut self, all: &[(String, String)]) -> Self {
        for (name, written) in all {
            self.add_uses(name, written, 0);
        }
        self
    }

    /// The expression of an empty value, if the text is nothing else.
    pub fn only_empty(&self) -> Option<&str> {
        if self.text.trim().is_empty() { self.empty.first().map(|(_, written)| written.as_str()) } else { None }
    }

    /// Adds the uses of an empty variable, unless the text gives it a default or more than the `known` assignments.
    fn add_uses(&mut self, name: &str, written: &str, known: usize) {
        let has_default = [':', '-', '?', '='].iter().any(|sign| self.text.contains(&format!("${{{name}{sign}")));
        if has_default || self.text.matches(&format!("{name}=")).count() > known {
            return;
        }
        for form in [format!("${name}"), format!("${{{name}}}")] {
            let all = self.text.match_indices(&form).map(|(at, _)| at..at + form.len());
            let whole = all.filter(|at| form.ends_with('}') || !self.text[at.end..].starts_with(is_of_name));
            self.empty.extend(whole.map(|at| (at, written.to_owned())));
        }
    }

    /// Adds the empty values of a text wherever that was inserted.
    pub(super) fn inherit(&mut self, inner: &Self) {
        if inner.empty.is_empty() || inner.text.is_empty() {
            return;
        }
        for (start, _) in self.text.match_indices(&inner.text) {
            self.empty
                .extend(inner.empty.iter().map(|(at, written)| (start + at.start..start + at.end, written.clone())));
        }
    }

    /// Like [`Self::shown`], with placeholders such as `DATA_DIR`.
    pub fn sketched(mut self) -> Self {
        for hole in self.unknown.iter().rev() {
            if let Some(name) = &hole.name {
                self.text.replace_range(hole.range.clone(), name);
            }
        }
        Self { empty: Vec::new(), ..self.shown() }
    }

    /// The same with its holes as ordinary text, for a dry run that shows it.
    pub fn shown(self) -> Self {
        Self { unknown: Vec::new(), ..self }
    }
}

const QUOTES: [char; 2] = ['"', '\''];

fn is_gap(c: char) -> bool {
    c.is_whitespace() || ";|&()<>".contains(c)
}

fn is_of_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// The shell variable whose whole value is the place between two texts.
fn assigned<'t>(before: &'t str, after: &str) -> Option<&'t str> {
    let name = before.trim_end_matches(QUOTES).strip_suffix('=')?.rsplit(is_gap).next()?;
    let is_whole = after.trim_start_matches(QUOTES).chars().next().is_none_or(is_gap);
    (is_whole && !name.is_empty() && name.chars().all(is_of_name)).then_some(name)
}

/// Whether the place behind a text is the operand of a test for an empty string.
fn tests(before: &str) -> bool {
    let words = before.trim_end_matches(QUOTES).strip_suffix(' ').unwrap_or_default().split_whitespace().rev();
    words
        .take(3)
        .find(|word| !["-n", "-z", "!"].contains(word))
        .is_some_and(|word| ["[", "[[", "test", "case"].contains(&word))
}

/// The signs that end a simple command, or begin the path of its output.
const COMMAND_ENDS: [char; 6] = ['\n', ';', '|', '&', '(', '>'];

/// Programs in whose arguments a slash or a star is text.
const OF_TEXT: [&str; 7] = ["awk", "echo", "grep", "logger", "perl", "printf", "sed"];

/// Programs to which an empty word is a pattern that matches everything.
const MATCHING: [&str; 4] = ["egrep", "grep", "pgrep", "pkill"];

/// Options that make a program act on all that begins with its argument.
const OF_PREFIXES: [&str; 4] = ["-recurse", "--recurse", "-prefix", "--prefix"];

/// What an empty value between two texts widens, if anything.
fn widened(before: &str, after: &str) -> Option<&'static str> {
    let command = before.rsplit(COMMAND_ENDS).next().unwrap_or_default().replace(QUOTES, "");
    let word = command.rsplit(is_gap).next().unwrap_or_default();
    let program = command.split_whitespace().next().unwrap_or_default();
    let next = after.trim_start_matches(QUOTES).chars().next();
    let ends_word = next.is_none_or(is_gap);
    if word.is_empty() && ends_word && MATCHING.contains(&program) {
        return Some("pattern");
    }
    if is_in_url(before) {
        return Some("URL");
    }
    if word.starts_with("s/") || OF_TEXT.contains(&program) {
        return None;
    }
    if shortens_path(&command, word, after) {
        return Some("path");
    }
    let rest = after.split(COMMAND_ENDS).next().unwrap_or_default();
    let mut words = command.split([' ', '=']).chain(rest.split(' '));
    let is_prefix = ends_word && words.any(|word| OF_PREFIXES.contains(&word));
    (is_prefix || word.ends_with('*') || next == Some('*')).then_some("pattern")
}

/// Whether the place behind a text is in the path or the query of a URL, or is its whole host. A URL in a message does
/// not count.
fn is_in_url(before: &str) -> bool {
    // an `&` inside of a word joins the entries of a query
    let command = before.rsplit(['\n', ';', '|', '(', '>']).next().unwrap_or_default();
    let command = command.rsplit("& ").next().unwrap_or_default().replace(QUOTES, "");
    if command.split_whitespace().next().is_some_and(|program| OF_TEXT.contains(&program)) {
        return false;
    }
    let word = command.rsplit(char::is_whitespace).next().unwrap_or_default();
    if let Some((_, rest)) = word.split_once("://") {
        return rest.is_empty() || rest.contains(['/', '?']);
    }
    // curl needs no scheme, and it may be in a variable
    let fetches = command.split_whitespace().any(|word| ["curl", "wget"].contains(&word));
    let has_base = word.split_once('/').is_some_and(|(base, _)| base.starts_with('$') || base.contains(':'));
    fetches && has_base || word.split_once('?').is_some_and(|(path, query)| path.contains('/') && query.contains('='))
}

/// Whether the place behind `command`, whose last word is `word`, is a whole segment of a path, or the folder of `cd` or `find`.
fn shortens_path(command: &str, word: &str, after: &str) -> bool {
    let next = after.trim_start_matches(QUOTES).chars().next();
    match (word.chars().last(), next) {
        (None | Some('/' | '=' | ':'), Some('/')) => true,
        (Some('/'), next) => next.is_none_or(|next| is_gap(next) || next == '?'),
        (None, _) if command.trim() == "find" => after.trim_start().starts_with('-'),
        (None, next) => command.trim() == "cd" && next.is_none_or(is_gap),
        (Some(_), _) => false,
    }
}

impl std::fmt::Debug for RenderedText {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let text = if self.secret { MASK } else { &self.text };
        f.debug_struct("RenderedText").field("text", &text).field("unknown", &self.unknown).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::RenderedText;

    /// Whether a text is refused in which each `@` is the same empty value, as is the variable `EMPTY`.
    fn is_short(text: &str) -> bool {
        let empty =
            text.match_indices('@').enumerate().map(|(n, (at, _))| (at - n..at - n, "old".to_owned())).collect();
        let rendered = RenderedText { text: text.replace('@', ""), empty, ..RenderedText::default() };
        rendered.with_empty_variables(&[("EMPTY".to_owned(), "old".to_owned())]).with_whole_paths().is_err()
    }

    #[test]
    fn empty_value_may_widen_a_url_or_a_pattern() {
        for text in [
            "curl -X DELETE http://web/v1/@",
            "curl -X DELETE 'http://web/v1/kv/app-@?recurse'",
            "curl -X DELETE 'http://web/v1/keys?recurse&prefix=@&dc=1'",
            "curl -X DELETE \"$CONSUL/v1/kv/@?recurse\"",
            "curl -X DELETE 'web:80/keys?prefix=@'",
            "curl -X DELETE 'web:80/v1/kv/app-@?recurse'",
            "curl -X DELETE \"$CONSUL/v1/kv/app-@?recurse\"",
            "echo deleting && aws s3 rm --recursive s3://backups/@",
            "old=@; aws s3 rm --recursive \"s3://backups/db-$old\"",
            "rm logs-@*",
            "rm *@.log",
            "tool delete --match=logs-@*",
            "consul kv delete -recurse app-@",
            "etcdctl del @ --prefix",
            "tool delete --prefix=@",
            "pkill -f @",
            "ls | grep @ | xargs rm",
        ] {
            assert!(is_short(text), "{text}");
        }
        for text in [
            "echo see http://web/v1/@",
            "curl http://web/v1/jobs -d note=@",
            "curl http://web/v1/jobs; tool @",
            "psql postgres://app:@",
            "grep -q name=@ /etc/web.conf",
            "tool --prefix=/opt; tool @",
            "[ -z \"@\" ] || aws s3 rm --recursive s3://backups/@",
        ] {
            assert!(!is_short(text), "{text}");
        }
    }

    #[test]
    fn empty_value_may_shorten_a_path() {
        for text in [
            "rm -rf releases/@",
            "rm -rf \"releases/@\" && sync",
            "rm -rf @/data",
            "rm -rf /srv/@/cache",
            "rm /var/log/app-@*",
            "rm @*",
            "find /srv -name '*@' -delete",
            "cd @; rm -rf ./*",
            "find @ -type f -delete",
            "tool --data=@/raft",
            "echo x >/etc/@",
            "old=@; rm -rf releases/$old",
            "old=\"@\"\nrm -rf \"${old}/data\"",
            "rm -rf releases/\"$EMPTY\"",
            "[ -d releases/@ ] && rm -rf releases/@",
        ] {
            assert!(is_short(text), "{text}");
        }
        for text in [
            "tool @ --now",
            "tool --name=@",
            "rm /srv/app@.lock",
            "rm /srv/@.lock",
            "sed -i 's/old/@/' /etc/web.conf",
            "echo a/@",
            "cd /srv; tool @",
            "find @ /srv -delete",
            "if [ -n \"@\" ]; then rm -rf releases/@; fi",
            "test -z \"$EMPTY\" || rm -rf releases/$EMPTY",
            "rm -rf releases/${EMPTY:?} releases/$EMPTY",
            "rm -rf releases/$EMPTY_TOO",
            "old=@; old=1; rm -rf releases/$old",
        ] {
            assert!(!is_short(text), "{text}");
        }
    }
}
