//! The result of rendering a template.

use std::ops::Range;

use super::error::{EvalError, EvalErrorKind};
use super::unknown_reason::UnknownReason;
use crate::base::secret::MASK;

/// A place in a rendered text whose value is not known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hole {
    pub gap: UnknownReason,
    /// Bytes in the rendered text.
    pub range: Range<usize>,
}

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Rendered {
    /// The text. With holes in it, it is for showing, never for use.
    pub text: String,
    pub unknown: Vec<Hole>,
    /// Whether a secret is in the text: then it may go to env, stdin or a file, never to a command line.
    pub secret: bool,
    /// The places of values that are empty by surprise, each with its expression as written.
    pub empty: Vec<(Range<usize>, String)>,
}

impl Rendered {
    /// The same for people: why something could not be asked is what they read there.
    pub fn told(self) -> Self {
        let unknown = self.unknown.into_iter().filter(|hole| hole.gap.reason().is_none()).collect();
        Self { unknown, ..self }
    }

    /// Refuses a command or a path in which an empty value turns a path into the folder above it, or into `/`.
    pub fn with_whole_paths(self) -> Result<Self, EvalError> {
        match self.empty.iter().find(|(at, _)| shortens(&self.text[..at.start], &self.text[at.end..])) {
            Some((_, written)) => Err(EvalError::new(0..0, EvalErrorKind::EmptyInPath { written: written.clone() })),
            None => Ok(self),
        }
    }

    /// The same with its holes as ordinary text, for a dry run that shows it.
    pub fn shown(self) -> Self {
        Self { unknown: Vec::new(), ..self }
    }
}

/// Whether the place between two texts is a whole segment of a path, stands beside a `*`, or is the folder of `cd`.
fn shortens(before: &str, after: &str) -> bool {
    const QUOTES: [char; 2] = ['"', '\''];
    let is_gap = |c: char| c.is_whitespace() || ";|&()<>".contains(c);
    let command = before.rsplit(['\n', ';', '|', '&', '(', '>']).next().unwrap_or_default().replace(QUOTES, "");
    let word = command.rsplit(is_gap).next().unwrap_or_default();
    let program = command.split_whitespace().next().unwrap_or_default();
    // a slash in a URL, a pattern or a message is in no path of the host
    if word.contains("://")
        || word.starts_with("s/")
        || ["awk", "echo", "grep", "logger", "perl", "printf", "sed"].contains(&program)
    {
        return false;
    }
    let next = after.trim_start_matches(QUOTES).chars().next();
    match (word.chars().last(), next) {
        (None | Some('/' | '*'), Some('*' | '/')) => true,
        (Some('/' | '*'), next) => next.is_none_or(is_gap),
        (Some('=' | ':'), next) => next == Some('/'),
        (None, next) => command.trim() == "cd" && next.is_none_or(is_gap),
        (Some(_), next) => next == Some('*') && word.contains('/'),
    }
}

impl std::fmt::Debug for Rendered {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let text = if self.secret { MASK } else { &self.text };
        f.debug_struct("Rendered").field("text", &text).field("unknown", &self.unknown).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::shortens;

    #[test]
    fn empty_value_may_shorten_a_path() {
        let is_short = |text: &str| text.split_once('@').is_some_and(|(before, after)| shortens(before, after));
        for text in [
            "rm -rf releases/@",
            "rm -rf \"releases/@\" && sync",
            "rm -rf @/data",
            "rm -rf /srv/@/cache",
            "rm /var/log/app-@*",
            "rm @*",
            "find /srv -name '*@' -delete",
            "cd @; rm -rf ./*",
            "tool --data=@/raft",
            "echo x >/etc/@",
        ] {
            assert!(is_short(text), "{text}");
        }
        for text in [
            "tool @ --now",
            "tool --name=@",
            "rm /srv/app@.lock",
            "rm /srv/@.lock",
            "curl http://web/v1/@",
            "sed -i 's/old/@/' /etc/web.conf",
            "echo a/@",
            "cd /srv; tool @",
        ] {
            assert!(!is_short(text), "{text}");
        }
    }
}
