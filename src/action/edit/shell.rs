//! Tells the lines of a shell's file that are text, and not commands.

use std::sync::LazyLock;

use regex::bytes::Regex;

use super::dialect::pattern;

/// The start of a here-document, with its delimiter.
static HERE: LazyLock<Regex> = LazyLock::new(|| pattern(r#"^<<-?[ \t]*["'\\]?([A-Za-z_]\w*)"#));

/// A command after which a shell reads no more.
static END: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:exit|return)(?:[ \t]|$)|^exec[ \t]+[^\s<>\d]"));

#[derive(Default)]
pub struct ShellFileLayout {
    /// For each line, whether it begins inside quotes or a here-document.
    texts: Vec<bool>,
    /// Whether a line at the end would not be read as a command of its own.
    pub ends_early: bool,
}

impl ShellFileLayout {
    pub fn of<'a>(lines: impl Iterator<Item = &'a [u8]>) -> Self {
        let mut script = Self::default();
        let mut quote = None;
        let mut here = None;
        let mut joins = false;
        for line in lines {
            let is_text = quote.is_some() || here.is_some();
            script.texts.push(is_text);
            script.ends_early |= !is_text && END.is_match(line);
            if here.is_some() {
                here = here.filter(|last| *last != line.trim_ascii());
                continue;
            }
            let mut at = 0;
            while let Some(&byte) = line.get(at) {
                match (quote, byte) {
                    (None | Some(b'"'), b'\\') => at += 1,
                    (Some(open), _) if byte == open => quote = None,
                    (None, b'"' | b'\'') => quote = Some(byte),
                    (None, b'#') if at == 0 || line[at - 1].is_ascii_whitespace() => break,
                    (None, b'<') if at == 0 || line[at - 1] != b'<' => {
                        here = here.or_else(|| Some(HERE.captures(&line[at..])?.get(1)?.as_bytes()));
                    }
                    _ => {}
                }
                at += 1;
            }
            joins = at > line.len();
        }
        if quote.is_some() {
            // no shell reads it, and other readers of such files take a lone quote as it is
            return Self::default();
        }
        script.ends_early |= joins || here.is_some();
        script
    }

    pub fn is_text(&self, n: usize) -> bool {
        self.texts.get(n) == Some(&true)
    }
}
