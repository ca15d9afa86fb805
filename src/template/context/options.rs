//! Reads the options of a command, as far as a lint needs them, and looks through wrappers such as `sudo`.

use super::shell_script::is_among;
use super::word::ShellWord;

/// Programs that run the command behind their options: its name, the options that take a value, and its own operands.
const WRAPPERS: [(&str, &str, usize); 11] = [
    ("bundle", "", 1),
    ("doas", "-u", 0),
    ("env", "-u -C", 0),
    ("exec", "", 0),
    ("ionice", "-c -n", 0),
    ("nice", "-n", 0),
    ("nohup", "", 0),
    ("runuser", "-u -g", 0),
    ("stdbuf", "-i -o -e", 0),
    ("sudo", "-u -g -D -p --user", 0),
    ("timeout", "-k -s --signal --kill-after", 1),
];

/// The words behind the name of a program.
#[derive(Clone, Copy)]
pub(super) struct Options<'a> {
    pub words: &'a [ShellWord],
    /// The options that take a value, with blanks between them.
    with_value: &'static str,
}

impl<'a> Options<'a> {
    pub fn of(words: &'a [ShellWord], with_value: &'static str) -> Self {
        Self { words, with_value }
    }

    /// Whether one of these options is given. A short one may stand among others, as in `-fu`.
    pub fn has(self, options: &str) -> bool {
        let is_among_letters = |letters: &str| {
            let mut all = letters.chars().map(|letter| format!("-{letter}"));
            let decides = all.find(|option| is_among(options, option) || is_among(self.with_value, option));
            decides.is_some_and(|option| is_among(options, &option))
        };
        self.words.iter().map(|word| word.text.as_str()).take_while(|word| *word != "--").any(|word| {
            let (name, value) = word.split_once('=').unwrap_or((word, ""));
            let letters = word.strip_prefix('-').filter(|letters| !letters.starts_with('-'));
            is_among(options, name) && value != "false" || letters.is_some_and(is_among_letters)
        })
    }

    /// The words from the first operand on.
    pub fn rest(self) -> &'a [ShellWord] {
        let mut at = 0;
        while let Some(option) = self.words.get(at).map(|word| word.text.as_str()).filter(|word| word.starts_with('-'))
        {
            // the last of several letters may take the next word, as in `-iu postgres`
            let first = option[1..].char_indices().find(|(_, letter)| is_among(self.with_value, &format!("-{letter}")));
            let is_last = !option.starts_with("--") && first.is_some_and(|(at, _)| at + 2 == option.len());
            at += 1 + usize::from(is_last || is_among(self.with_value, option));
        }
        self.words.get(at..).unwrap_or_default()
    }

    /// Only the options before the first operand. Later ones may be those of another command.
    pub fn leading(self) -> Self {
        Self { words: &self.words[..self.words.len() - self.rest().len()], ..self }
    }

    /// The words that are neither options nor their values.
    pub fn operands(self) -> Vec<&'a str> {
        let mut all = Vec::new();
        let mut rest = self.rest();
        while let Some((first, words)) = rest.split_first() {
            all.push(first.text.as_str());
            rest = Self { words, ..self }.rest();
        }
        all
    }
}

/// A command from its real program on, and the words before that.
pub(super) fn unwrapped(words: &[ShellWord]) -> (&[ShellWord], &[ShellWord]) {
    let mut rest = words;
    loop {
        rest = &rest[rest.iter().take_while(|word| word.is_assignment()).count()..];
        let inner = rest.split_first().and_then(|(program, words)| {
            let (_, with_value, own) = WRAPPERS.iter().find(|(name, ..)| *name == program.program())?;
            Options::of(words, with_value).rest().get(*own..).filter(|inner| !inner.is_empty())
        });
        match inner {
            Some(inner) => rest = inner,
            None => return (rest, &words[..words.len() - rest.len()]),
        }
    }
}

/// The script that a command gives to another shell on this host, as in `sh -c TEXT`.
pub(super) fn inner_script(command: &[ShellWord]) -> Option<&str> {
    let (program, words) = command.split_first()?;
    let is_c =
        |word: &ShellWord| word.text.starts_with('-') && word.text.ends_with('c') && !word.text.starts_with("--");
    if !is_among("ash bash dash flock ksh sh su zsh", program.program()) {
        return None;
    }
    Some(&words.get(words.iter().position(is_c)? + 1)?.text)
}
