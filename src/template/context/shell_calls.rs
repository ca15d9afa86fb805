//! The programs that a shell script calls, and whether it is certain to need each of them.

use super::shell_script::{ShellScript, is_among};
use super::shell_words::RESERVED;
use super::word::ShellWord;

/// A command as the lexer has read it. Those inside of `$( )` come before the command around them.
#[derive(Debug)]
pub(super) struct Read {
    /// With `if`, `then` and their kin.
    pub words: Vec<ShellWord>,
    /// The files that it redirects to or from.
    pub targets: Vec<String>,
    /// The two characters behind it.
    pub next: String,
    pub is_nested: bool,
}

/// One simple command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShellCall {
    /// Its program, and those that a wrapper such as `timeout` starts. Empty for a function, or an assignment.
    pub programs: Vec<String>,
    /// Whether a program comes from a variable, or the command changes where the shell finds later ones.
    pub is_obscure: bool,
    /// All its words, and the files that it redirects.
    pub words: Vec<String>,
    /// Those files alone.
    pub redirects: Vec<String>,
    pub need: ProgramNeed,
}

/// How much a script depends on the program of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProgramNeed {
    /// It has a fallback behind `||`.
    None,
    /// It is in a branch or a function, or behind an `exit 0`.
    Possible,
    /// It starts if all goes well: in a loop, a condition or an argument, or behind `&&`.
    Usual,
    Certain,
}

/// Wrapper programs, and the number of their arguments before the wrapped program. `sudo` has its own `PATH`.
const WRAPPERS: [(&str, usize); 5] = [("env", 0), ("nice", 0), ("nohup", 0), ("setsid", 0), ("timeout", 1)];

/// Words that stand in the place of a program, and are none.
const SYNTAX: &str = ": [ [[ ]] } case done esac fi for function select";

/// Programs that only ask something, so that an `&&` behind them is a branch.
pub(super) const TESTS: &str = "[ [[ cmp command diff getent grep hash id pgrep pidof test type which";

/// The programs of a command, and whether another one comes from a variable.
fn programs(words: &[ShellWord]) -> (Vec<String>, bool) {
    let mut names = Vec::new();
    let mut own = 0;
    for word in words.iter().filter(|word| !word.is_assignment() && word.text != "exec").map(|word| word.text.as_str())
    {
        if word.starts_with('-') || is_among(SYNTAX, word) {
            break;
        } else if own > 0 {
            own -= 1;
            continue;
        } else if word.parse::<u8>().is_ok() {
            // the lexer takes the 2 of `2>&1` for a word
            continue;
        } else if word.is_empty() || !word.chars().all(|c| c.is_alphanumeric() || "_-./+".contains(c)) {
            return (names, true);
        }
        names.push(word.to_owned());
        let Some((_, words)) = WRAPPERS.iter().find(|(wrapper, _)| *wrapper == word) else { return (names, false) };
        own = *words;
    }
    // a wrapper with options hides its program
    let is_hidden = !names.is_empty();
    (names, is_hidden)
}

/// The state of the walk over a script.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each follows another part of the syntax")]
struct Walk {
    calls: Vec<ShellCall>,
    functions: Vec<String>,
    /// The open branches, loops, braces and parentheses, each with whether the script may skip it.
    open: Vec<bool>,
    /// Whether the next block is the body of a function.
    is_defining: bool,
    /// The first call of the current pipeline, and of the current command with what is nested in it.
    pipeline: usize,
    command: usize,
    /// Whether the pipeline follows `&&` or `||`.
    is_chained: bool,
    /// Whether it follows `||`, or a test and `&&`.
    is_decided: bool,
    /// Whether the script may have ended well before.
    may_be_over: bool,
    /// Whether the next words are a pattern of `case`, or the items of an array.
    is_data: bool,
}

impl Walk {
    fn lower(&mut self, from: usize, need: ProgramNeed) {
        self.calls[from..].iter_mut().for_each(|call| call.need = call.need.min(need));
    }

    fn read(&mut self, read: &Read) {
        let is_reserved = |word: &&ShellWord| !word.quoted && RESERVED.contains(&word.text.as_str());
        let (reserved, words) = read.words.split_at(read.words.iter().take_while(is_reserved).count());
        let name = words.iter().find(|word| !word.is_assignment()).map_or("", |word| &word.text);
        if self.is_data && name != "esac" {
            self.is_data = !read.next.starts_with(')');
            return;
        }
        let is_array = read.next.starts_with('(') && words.last().is_some_and(|word| word.text.ends_with('='));
        let defines = name == "function" || read.next.starts_with('(') && !name.is_empty() && !is_array;
        if defines {
            self.functions.extend(words.get(usize::from(name == "function")).map(|word| word.text.clone()));
        }
        self.is_defining |= defines;
        for word in reserved {
            match (word.text.as_str(), self.open.last_mut()) {
                ("if" | "while" | "until" | "{", _) => self.enter(false),
                ("then", Some(may_skip)) => *may_skip = true,
                _ => {}
            }
        }
        if is_among("case for select", name) || name == "function" && words.iter().any(|word| word.text == "{") {
            self.enter(name != "for");
        }
        if !defines && (!words.is_empty() || !read.targets.is_empty()) {
            self.is_defining = false;
            self.call(read, words, name);
        }
        self.is_data = is_array || read.next == ";;" || name == "case" && !read.next.starts_with(')');
        self.may_be_over |=
            name == "exit" && words.get(1).is_none_or(|code| code.text == "0" || code.text.contains('$'));
        let closes = read.next.starts_with(')') && !read.is_nested && name != "case";
        let opens = read.next.starts_with('(') && !is_array && !read.is_nested;
        if opens {
            self.enter(false);
        }
        let closed = usize::from(is_among("fi done esac }", name)) + usize::from(closes);
        self.open.truncate(self.open.len().saturating_sub(closed));
        let is_test =
            is_among(TESTS, name) || words.iter().any(|word| word.text == "status" || word.text.starts_with("is-"));
        self.is_decided |= read.next == "||" || read.next == "&&" && is_test;
        self.end(read, words.is_empty());
    }

    fn enter(&mut self, is_branch: bool) {
        self.open.push(is_branch || self.is_defining || self.is_decided);
    }

    fn call(&mut self, read: &Read, words: &[ShellWord], name: &str) {
        let (programs, is_hidden) = programs(words);
        let sets_path = words.iter().any(|word| word.text.starts_with("PATH="));
        let is_obscure = is_hidden || sets_path || is_among(". alias eval source", name);
        let is_quiet = read.is_nested && read.targets.iter().any(|target| target == "/dev/null");
        let need = match self.open[..] {
            _ if self.open.contains(&true) || self.is_decided || self.may_be_over || is_quiet => ProgramNeed::Possible,
            [] if !self.is_chained => ProgramNeed::Certain,
            _ => ProgramNeed::Usual,
        };
        if !read.is_nested {
            // the shell ignores a failure inside of an argument
            self.lower(self.command, if name.is_empty() { need } else { ProgramNeed::Usual });
        }
        let words = words.iter().map(|word| word.text.clone()).chain(read.targets.iter().cloned()).collect();
        self.calls.push(ShellCall { programs, is_obscure, words, redirects: read.targets.clone(), need });
    }

    /// Follows the operator behind a command. The lexer reports `&&` and `||` twice, the second time without words.
    fn end(&mut self, read: &Read, is_empty: bool) {
        if read.next == "||" {
            self.lower(if read.is_nested { self.command } else { self.pipeline }, ProgramNeed::None);
        }
        let is_chain = read.next == "||" || read.next == "&&";
        if read.is_nested {
            self.is_chained |= is_chain;
        } else if !is_empty || is_chain {
            self.command = self.calls.len();
            if is_chain || !read.next.starts_with('|') {
                (self.pipeline, self.is_chained) = (self.calls.len(), is_chain);
                self.is_decided &= is_chain;
            }
        }
    }
}

impl ShellScript {
    /// Its simple commands, in order.
    pub fn all_calls(&self) -> &[ShellCall] {
        self.all_calls.get_or_init(|| {
            let mut walk = Walk::default();
            self.read.iter().for_each(|read| walk.read(read));
            for call in &mut walk.calls {
                call.programs.retain(|name| !walk.functions.contains(name));
            }
            walk.calls
        })
    }
}
