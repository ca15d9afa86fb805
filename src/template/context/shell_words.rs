//! Collects the words of a shell command during lexing, to decide whether a value needs quotes and to feed the interpreter
//! lint.

use super::escape::is_harmless;
use super::word::{HOLE, ShellWord};

pub(super) enum Piece {
    Char(char),
    /// A value outside of quotes.
    Hole(usize),
    /// Quoted or backslash-escaped text, and the values in it.
    Quoted(String, Vec<usize>),
    /// `$x`, `$(…)`, and the values in it.
    Expansion(String, Vec<usize>),
}

/// The terminator of a word.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Delimiter {
    /// A blank.
    Blank,
    /// The end of a line, of the text, or `;`.
    End,
    /// An operator that can make more of the word before it: `2>`, `f()`, `x)`.
    Odd,
}

/// Words that are followed by a command.
pub(super) const RESERVED: [&str; 12] =
    ["if", "then", "else", "elif", "do", "while", "until", "!", "{", "time", "coproc", "in"];

#[derive(Default)]
struct Current {
    text: String,
    holes: Vec<usize>,
    /// The values outside of quotes.
    plain: Vec<usize>,
    /// Nothing but harmless characters and values so far.
    harmless: bool,
    quoted: bool,
    pieces: usize,
    at: usize,
}

#[expect(clippy::struct_excessive_bools, reason = "each says something of its own about the word")]
pub(super) struct FinishedWord {
    pub at: usize,
    pub quoted: bool,
    pub plain_holes: Vec<usize>,
    /// Its values may go without quotes where they are harmless.
    pub bare: bool,
    /// It is one value and nothing else.
    pub alone: bool,
    /// A value inside of `name[…`.
    pub subscript: bool,
    /// The here-document whose delimiter it is.
    pub heredoc: Option<Heredoc>,
}

/// A here-document whose text is still to come.
pub(super) struct Heredoc {
    pub delimiter: String,
    pub strip_tabs: bool,
    pub quoted: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Expect {
    #[default]
    Word,
    Target,
    Heredoc {
        strip_tabs: bool,
    },
}

/// One command while it is read.
#[derive(Default)]
pub(super) struct Command {
    pub(super) words: Vec<ShellWord>,
    /// The files that it redirects to or from.
    pub(super) targets: Vec<String>,
    current: Option<Current>,
    expect: Expect,
    /// Whether a pipe, `<` or a here-document gives it input.
    pub(super) has_input: bool,
    /// The words with values that the commands before it in a pipe print.
    piped: Vec<ShellWord>,
}

impl Command {
    pub(super) fn in_word(&self) -> bool {
        self.current.is_some()
    }

    /// The word that is being read, so far.
    pub(super) fn word(&self) -> &str {
        self.current.as_ref().map_or("", |word| &word.text)
    }

    /// Whether the next word is a command's name.
    pub(super) fn at_beginning(&self) -> bool {
        self.words.iter().all(|w| w.is_assignment() || !w.quoted && RESERVED.contains(&w.text.as_str()))
    }

    /// The last complete word, if nothing in it was quoted.
    pub(super) fn last_word(&self) -> Option<&str> {
        self.words.last().filter(|w| !w.quoted && self.current.is_none()).map(|w| w.text.as_str())
    }

    pub(super) fn push(&mut self, piece: Piece, at: usize) {
        let word = self.current.get_or_insert_with(|| Current { harmless: true, at, ..Current::default() });
        word.pieces += 1;
        match piece {
            Piece::Char(c) => {
                word.text.push(c);
                word.harmless &= is_harmless(c);
            }
            Piece::Hole(hole) => {
                word.text.push(HOLE);
                word.holes.push(hole);
                word.plain.push(hole);
            }
            Piece::Quoted(text, holes) => {
                word.text.push_str(&text);
                word.holes.extend(holes);
                word.quoted = true;
                word.harmless = false;
            }
            Piece::Expansion(text, holes) => {
                word.text.push_str(&text);
                word.holes.extend(holes);
                word.harmless = false;
            }
        }
    }

    pub(super) fn redirect(&mut self) {
        self.expect = Expect::Target;
    }

    pub(super) fn expect_heredoc(&mut self, strip_tabs: bool) {
        self.expect = Expect::Heredoc { strip_tabs };
    }

    pub(super) fn end_word(&mut self, delimiter: Delimiter) -> Option<FinishedWord> {
        let word = self.current.take()?;
        let expect = std::mem::take(&mut self.expect);
        let beginning = self.at_beginning();
        let subscript = expect == Expect::Word && beginning && opens_subscript(&word.text);
        let bare = word.harmless && delimiter != Delimiter::Odd && (expect == Expect::Target || !beginning);
        let heredoc = match expect {
            Expect::Heredoc { strip_tabs } => Some(Heredoc { delimiter: word.text, strip_tabs, quoted: word.quoted }),
            Expect::Target => {
                self.targets.push(word.text);
                None
            }
            Expect::Word => {
                self.words.push(ShellWord { text: word.text, holes: word.holes, quoted: word.quoted, at: word.at });
                None
            }
        };
        let alone = word.pieces == 1;
        Some(FinishedWord {
            at: word.at,
            quoted: word.quoted,
            plain_holes: word.plain,
            bare,
            alone,
            subscript,
            heredoc,
        })
    }

    /// Begins the next command; behind a pipe it reads what this one wrote.
    pub(super) fn reset(&mut self, pipe: bool) {
        let mut piped = std::mem::take(&mut self.piped);
        // of others the values are names: `pg_dump {{x}} | psql`
        let prints = self.words.iter().find(|word| !word.is_assignment());
        let prints = prints.is_some_and(|word| matches!(word.program(), "echo" | "printf" | "print"));
        if pipe && prints {
            // the format of `printf` may put anything before a value
            let is_echo = self.words.iter().any(|word| word.program() == "echo");
            let printed = |word: &ShellWord| ShellWord {
                text: if is_echo { word.text.clone() } else { String::new() },
                ..word.clone()
            };
            piped.extend(self.words.iter().filter(|word| !word.holes.is_empty()).map(printed));
        } else if !pipe {
            piped.clear();
        }
        // a pipe reaches over a line break, and into parentheses
        let has_input = pipe || self.has_input && self.words.is_empty();
        *self = Self { has_input, piped, ..Self::default() };
    }

    pub(super) fn piped(&self) -> &[ShellWord] {
        &self.piped
    }

    /// Whether its exit code is asked by what stands before it: `if`, `while`, `!`.
    pub(super) fn is_condition(&self) -> bool {
        let conditions = ["if", "elif", "while", "until"];
        let mut reserved = self.words.iter().take_while(|w| !w.quoted && RESERVED.contains(&w.text.as_str()));
        reserved.any(|w| conditions.contains(&w.text.as_str()))
    }

    pub(super) fn words(&self) -> Vec<ShellWord> {
        // Words that only introduce a command.
        self.words.iter().skip_while(|w| !w.quoted && RESERVED.contains(&w.text.as_str())).cloned().collect()
    }
}

/// Whether a word is an assignment to an element, `a[{{x}}]=…`.
fn opens_subscript(text: &str) -> bool {
    text.split_once('[').is_some_and(|(name, rest)| {
        rest.contains(HOLE)
            && name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
            && rest.find(HOLE) < rest.find(']').or(Some(rest.len()))
    })
}
