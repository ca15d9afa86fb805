//! A lint for values in code that another interpreter parses: `sh -c`, `ssh`, `awk`, `psql -c`.
//!
//! A value is always one argument, but a program may run its arguments as code. The list covers common programs and can never
//! be complete: `redis-cli eval`, `ansible -a` and `consul exec` run code too.

use std::ops::Range;

use super::word::{HOLE, ShellWord};
use crate::in_code::{InCode, ValueSource};
use crate::problem::TemplateProblem;

/// A value that another interpreter would parse.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InterpreterFinding {
    program: String,
    help: &'static str,
}

impl InterpreterFinding {
    /// `before`: the code that leads up to the value. `sources`: all that the value can be, if that is known.
    pub(crate) fn problem(
        &self,
        range: Range<usize>,
        before: &str,
        sources: Option<Vec<ValueSource>>,
    ) -> TemplateProblem {
        let message = format!("`{}` would run this value as code", self.program);
        let unless = sources.map(|sources| Box::new(InCode::new(&self.program, before, sources)));
        TemplateProblem { unless, ..TemplateProblem::error("nested-interpreter", range, message).help(self.help) }
    }
}

/// The way an interpreter receives its program.
enum Takes {
    /// Behind a short option (or a long one): letters of it, its long form, letters of options with an argument.
    Option { code: &'static str, long: &'static [&'static str], with_argument: &'static str },
    /// The first word that is no option, unless an option of these gives it.
    /// `parsed`: letters of options whose argument is no program, and is parsed as well.
    First {
        code: &'static str,
        long: &'static [&'static str],
        with_argument: &'static str,
        file: &'static str,
        parsed: &'static str,
    },
    /// Every word behind the first that is no option.
    Behind { with_argument: &'static str },
    /// Every word.
    All,
}

struct Interpreter {
    names: &'static [&'static str],
    takes: Takes,
    help: &'static str,
}

const SHELL_HELP: &str = "pass the value as an argument: sh -c 'echo \"$1\"' _ {{x}}, or use `env:`";

static INTERPRETERS: &[Interpreter] = &[
    Interpreter {
        names: &["sh", "bash", "dash", "ash", "zsh", "ksh", "fish"],
        takes: Takes::Option { code: "c", long: &["--command"], with_argument: "oO" },
        help: SHELL_HELP,
    },
    Interpreter {
        names: &["su", "runuser"],
        takes: Takes::Option { code: "c", long: &["--command", "--session-command"], with_argument: "gGsTw" },
        help: "write `sudo: USER` on the step instead of su",
    },
    Interpreter {
        names: &["flock", "script"],
        takes: Takes::Option { code: "c", long: &["--command"], with_argument: "BEIOTmwW" },
        help: SHELL_HELP,
    },
    Interpreter {
        names: &["clickhouse-client", "clickhouse-local"],
        takes: Takes::Option { code: "q", long: &["--query"], with_argument: "hud" },
        help: "write --param_x={{x}} and use {x:String} in the query, or {x:Identifier} for the name of a table or database",
    },
    Interpreter {
        names: &["cqlsh"],
        takes: Takes::Option { code: "e", long: &["--execute"], with_argument: "upk" },
        help: "pass the statement with `stdin:`, and the value as `{{sql(x)}}`",
    },
    Interpreter {
        names: &["python", "python2", "python3"],
        takes: Takes::Option { code: "c", long: &[], with_argument: "mWXQ" },
        help: "pass the value as an argument and read sys.argv[1], or use `env:`",
    },
    Interpreter {
        names: &["perl", "ruby"],
        takes: Takes::Option { code: "eE", long: &[], with_argument: "IMmCr" },
        help: "pass the value as an argument and read it from ARGV, or use `env:`",
    },
    Interpreter {
        names: &["node", "php", "lua"],
        takes: Takes::Option { code: "epr", long: &["--eval", "--print", "--run"], with_argument: "" },
        help: "pass the value as an argument, or use `env:`",
    },
    Interpreter {
        names: &["psql"],
        takes: Takes::Option { code: "c", long: &["--command"], with_argument: "dfFhLopPRTUv" },
        help: "write psql -v name={{x}} and use :'name' in `stdin:`",
    },
    Interpreter {
        names: &["mysql", "mariadb"],
        takes: Takes::Option { code: "e", long: &["--execute", "--init-command"], with_argument: "DhPSu" },
        help: "pass the statement with `stdin:`, and the value as `{{sql(x)}}`",
    },
    Interpreter {
        names: &["mongosh", "mongo"],
        takes: Takes::Option { code: "", long: &["--eval"], with_argument: "up" },
        help: "pass the value with `env:`",
    },
    Interpreter {
        names: &["awk", "gawk", "mawk", "nawk"],
        // `-v x=…` expands backslashes
        takes: Takes::First { code: "e", long: &["--source"], with_argument: "F", file: "f", parsed: "v" },
        help: "pass the value with `env:` and read ENVIRON[\"X\"]",
    },
    Interpreter {
        names: &["sed"],
        takes: Takes::First { code: "e", long: &["--expression"], with_argument: "l", file: "f", parsed: "" },
        help: "change the line with `edit: { path: …, key: …, value: … }`, or pass the value with `env:` to another program",
    },
    Interpreter {
        names: &["jq"],
        takes: Takes::First { code: "", long: &[], with_argument: "L", file: "f", parsed: "" },
        help: "write jq --arg x {{x}} and use $x",
    },
    Interpreter {
        names: &["sqlite3"],
        takes: Takes::Behind { with_argument: "" },
        help: "pass the statement with `stdin:`, and the value as `{{sql(x)}}`",
    },
    Interpreter {
        names: &["ssh"],
        takes: Takes::Behind { with_argument: "bcDEeFIiJLlmOopQRSWwB" },
        help: "write `run_on:` or `hosts:` on the step instead of ssh, or pass the value with `stdin:`",
    },
    Interpreter {
        names: &["eval", "trap", "watch", "let", "parallel"],
        takes: Takes::All,
        help: "write the command without it",
    },
];

/// Programs that run another, which then is not the first word.
const WRAPPERS: [&str; 20] = [
    "sudo",
    "doas",
    "env",
    "nohup",
    "timeout",
    "xargs",
    "exec",
    "command",
    "builtin",
    "nice",
    "ionice",
    "setsid",
    "time",
    "chroot",
    "stdbuf",
    "find",
    "flock",
    "busybox",
    "nsenter",
    "systemd-run",
];

/// A command without the variables before it, and whether it only runs another one.
fn command(words: &[ShellWord]) -> (&[ShellWord], bool) {
    let first = words.iter().position(|w| !w.is_assignment()).unwrap_or(words.len());
    let words = &words[first..];
    (words, words.first().is_some_and(|w| WRAPPERS.contains(&w.program())))
}

/// The values of a command that a known interpreter would run as code. `piped`: the values in what it reads.
pub(crate) fn lint(words: &[ShellWord], piped: &[usize]) -> Vec<(usize, InterpreterFinding)> {
    let (words, wrapped) = command(words);
    let Some(command) = words.first() else { return Vec::new() };
    let mut found = Vec::new();
    for (i, word) in words.iter().enumerate() {
        let behind = i > 0 && matches!(words[i - 1].text.as_str(), "--" | "-exec" | "-execdir");
        for interpreter in INTERPRETERS.iter().filter(|p| named(p, word.program())) {
            // An option such as `-c` gives it away anywhere; a name alone may be an argument.
            let sure = matches!(interpreter.takes, Takes::Option { .. });
            if sure || i == 0 || wrapped || behind {
                let finding =
                    InterpreterFinding { program: shown(interpreter, word.program()), help: interpreter.help };
                found.extend(program_holes(&interpreter.takes, &words[i + 1..]).map(|hole| (hole, finding.clone())));
            }
        }
    }
    // Treat an unknown program as a shell.
    if command.program().contains(HOLE) || command.program().starts_with('$') {
        let finding = InterpreterFinding { program: "an unknown program".to_owned(), help: SHELL_HELP };
        found.extend(program_holes(&INTERPRETERS[0].takes, &words[1..]).map(|hole| (hole, finding.clone())));
    }
    bash_conditions(words, &mut found);
    if let Some(finding) = reads_program(words) {
        found.extend(piped.iter().map(|hole| (*hole, finding.clone())));
    }
    found.sort_by_key(|(hole, _)| *hole);
    found.dedup_by_key(|(hole, _)| *hole);
    found
}

/// Whether a command takes what it reads for its program: `… | sh`, `… | sudo -u postgres psql`.
pub(crate) fn reads_program(words: &[ShellWord]) -> Option<InterpreterFinding> {
    // of these every other word that is no option names what it works on; of all others, the file with the program
    const CLIENTS: [&str; 8] =
        ["psql", "mysql", "mariadb", "sqlite3", "mongosh", "mongo", "clickhouse-client", "cqlsh"];
    let readers = ["sh", "python", "perl", "ruby", "node", "php", "lua"];
    let (words, wrapped) = command(words);
    for (i, word) in words.iter().enumerate().filter(|(i, _)| *i == 0 || wrapped) {
        let interpreter = INTERPRETERS.iter().find(|p| named(p, word.program()));
        let Some(interpreter) = interpreter else { continue };
        let client = CLIENTS.contains(&word.program());
        if !client && !interpreter.names.iter().any(|name| readers.contains(name)) {
            continue;
        }
        let (code, long) = match &interpreter.takes {
            Takes::Option { code, long, .. } => (*code, *long),
            _ => ("", &[][..]),
        };
        let gives = |w: &ShellWord| {
            let short = w.text.strip_prefix('-').filter(|rest| !rest.starts_with('-'));
            short.is_some_and(|rest| rest.contains(|c| code.contains(c) || client && c == 'f'))
                || long.iter().any(|l| w.text.starts_with(l))
        };
        let args = &words[i + 1..];
        let shell = interpreter.names.contains(&"sh");
        if shell && args.iter().any(|w| w.text == "-s")
            || !args.iter().any(gives) && (client || args.iter().all(|w| w.text.starts_with('-')))
        {
            return Some(InterpreterFinding { program: word.program().to_owned(), help: interpreter.help });
        }
    }
    None
}

/// `[[ x -eq y ]]` evaluates both sides as arithmetic, and so commands in subscripts.
fn bash_conditions(words: &[ShellWord], found: &mut Vec<(usize, InterpreterFinding)>) {
    const ARITHMETIC: [&str; 6] = ["-eq", "-ne", "-lt", "-le", "-gt", "-ge"];
    if words.first().is_some_and(|w| w.text == "[[") && words.iter().any(|w| ARITHMETIC.contains(&w.text.as_str())) {
        let finding = InterpreterFinding {
            program: "[[ -eq ]]".to_owned(),
            help: "write `[ … -eq … ]`, or compare in `when`",
        };
        found.extend(words.iter().flat_map(|w| &w.holes).map(|hole| (*hole, finding.clone())));
    }
}

fn named(interpreter: &Interpreter, program: &str) -> bool {
    // python3.11
    let base = program.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
    interpreter.names.iter().any(|n| *n == program || base == "python" && *n == "python")
}

fn shown(interpreter: &Interpreter, program: &str) -> String {
    match &interpreter.takes {
        Takes::Option { code, long, .. } => match code.chars().next() {
            Some(c) => format!("{program} -{c}"),
            None => format!("{program} {}", long.first().unwrap_or(&"")),
        },
        _ => program.to_owned(),
    }
}

/// The values in the program of an interpreter, given the words behind its name.
fn program_holes<'w>(takes: &Takes, args: &'w [ShellWord]) -> impl Iterator<Item = usize> + use<'w> {
    let mut code: Vec<&'w ShellWord> = Vec::new();
    let mut at = 0;
    let (letters, long, with_argument, file, parsed) = match takes {
        Takes::Option { code, long, with_argument } => (*code, *long, *with_argument, "", ""),
        Takes::First { code, long, with_argument, file, parsed } => (*code, *long, *with_argument, *file, *parsed),
        Takes::Behind { with_argument } => ("", &[][..], *with_argument, "", ""),
        Takes::All => ("", &[][..], "", "", ""),
    };
    let mut given = false;
    let mut options = true;
    while let Some(word) = args.get(at) {
        at += 1;
        let text = word.text.as_str();
        if matches!(takes, Takes::All) {
            code.push(word);
        } else if options && text == "--" {
            options = false;
        } else if let Some(option) = long.iter().find(|l| options && text.starts_with(**l)) {
            given = true;
            code.push(word);
            if text == *option {
                code.extend(args.get(at));
                at += 1;
            }
        } else if options && (text == "--arg" || text == "--argjson") {
            at += 2;
        } else if options && text.starts_with("--") {
            // A long option; its argument, if it stands alone, is no program.
        } else if let Some(cluster) = text.strip_prefix('-').filter(|c| options && !c.is_empty()) {
            let taking = cluster
                .char_indices()
                .find(|(_, c)| [letters, with_argument, file, parsed].iter().any(|set| set.contains(*c)) || *c == HOLE);
            if let Some((i, letter)) = taking {
                let rest = &cluster[i + letter.len_utf8()..];
                if letters.contains(letter) {
                    given = true;
                    // Shells take the next word even if more letters follow; the others the rest of this one.
                    code.push(word);
                    if rest.is_empty() || rest.chars().all(|c| c.is_ascii_alphabetic()) {
                        // `sh -c -- PROGRAM`
                        at += usize::from(args.get(at).is_some_and(|word| word.text == "--"));
                        code.extend(args.get(at));
                        at += 1;
                    }
                } else if letter == HOLE {
                    code.push(word);
                } else if parsed.contains(letter) {
                    code.push(word);
                    if rest.is_empty() {
                        code.extend(args.get(at));
                    }
                    at += usize::from(rest.is_empty());
                } else {
                    given |= file.contains(letter);
                    if rest.is_empty() {
                        // `ssh -o ProxyCommand=…` runs a command, too.
                        if with_argument.contains('o') && letter == 'o' && matches!(takes, Takes::Behind { .. }) {
                            code.extend(args.get(at));
                        }
                        at += 1;
                    }
                }
            }
        } else {
            match takes {
                Takes::First { .. } if !given => {
                    code.push(word);
                    given = true;
                }
                Takes::Behind { .. } => {
                    code.extend(&args[at..]);
                    at = args.len();
                }
                // The words behind the program are its arguments: the safe way in.
                Takes::Option { .. } if given => break,
                _ => {}
            }
        }
    }
    code.into_iter().flat_map(|w| w.holes.iter().copied())
}
