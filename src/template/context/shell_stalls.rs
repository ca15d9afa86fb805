//! Finds the commands of a script that need a terminal or never end, and that nothing around them feeds or stops.

use super::options::{Options, inner_script, unwrapped};
use super::shell_script::{End, ShellScript, Simple, is_among};
use super::stalls::{self, OF_CONTAINERS, OF_SSH, StallKind, StallingCommand};
use super::word::ShellWord;

/// The deepest chain of commands that start others, as in `ssh web sh -c …`.
pub(super) const DEPTH: usize = 4;

fn is_background(next: &str) -> bool {
    next.starts_with('&') && !is_among("&& &>", next)
}

/// Whether a command stops reading before its input ends.
fn stops_reading(command: &Simple) -> bool {
    let (program, words) =
        unwrapped(&command.words).0.split_first().map_or(("", &[][..]), |(one, rest)| (one.program(), rest));
    let quits =
        || words.iter().any(|word| word.text.contains("exit") || word.text.trim_end_matches('}').ends_with('q'));
    program == "head"
        || program == "grep" && Options::of(words, "-e").has("-m -q --max-count --quiet")
        || is_among("awk sed", program) && quits()
}

/// The script that a command runs elsewhere: in another shell, in a container, or on another host.
pub(super) fn passed_on(command: &[ShellWord]) -> Option<String> {
    let (program, words) = command.split_first()?;
    let quoted = |words: &[ShellWord]| {
        words.iter().map(|word| format!("'{}'", word.text.replace('\'', ""))).collect::<Vec<_>>().join(" ")
    };
    match program.program() {
        "ssh" if !Options::of(words, OF_SSH).leading().has("-f") => {
            let remote = Options::of(words, OF_SSH).rest().get(1..)?;
            Some(remote.iter().map(|word| word.text.as_str()).collect::<Vec<_>>().join(" "))
        }
        "kubectl" | "oc" if words.iter().any(|word| word.text == "exec") => {
            Some(quoted(&words[words.iter().position(|word| word.text == "--")? + 1..]))
        }
        "docker" | "podman" if words.first()?.text == "exec" => {
            let options = Options::of(&words[1..], OF_CONTAINERS);
            if options.leading().has("-d --detach") {
                return None;
            }
            Some(quoted(options.rest().get(1..)?))
        }
        _ => inner_script(command).map(str::to_owned),
    }
}

impl ShellScript {
    /// The commands that cannot do their work unattended.
    pub fn stalls(&self) -> Vec<StallingCommand> {
        self.stalls_within(DEPTH)
    }

    fn stalls_within(&self, depth: usize) -> Vec<StallingCommand> {
        let functions: Vec<&str> =
            self.commands.iter().filter(|command| command.end == End::Open).map(Simple::name).collect();
        let sets_editor = self.source.contains("EDITOR=") || self.source.contains("VISUAL=");
        // a function or a loop may get input as a whole
        let is_fed = |command: &Simple| command.has_input && is_among("} done exec fi while", command.name());
        let may_have_input = !functions.is_empty() || self.commands.iter().any(is_fed);
        let mut all = Vec::new();
        for (at, command) in self.commands.iter().enumerate() {
            let (words, wrappers) = unwrapped(&command.words);
            let Some(program) = words.first().filter(|word| !functions.contains(&word.text.as_str())) else { continue };
            let inner = || Self::new(&passed_on(words)?).stalls_within(depth.checked_sub(1)?).into_iter().next();
            let Some(stall) = stalls::judge(words).or_else(inner) else { continue };
            let is_piped = |command: &&Simple| command.next.starts_with('|') && command.next != "||";
            let pipeline = self.commands[at..].iter().take_while(is_piped).count();
            let pipeline = &self.commands[at..self.commands.len().min(at + pipeline + 1)];
            let is_excused = match stall.kind {
                StallKind::Terminal => false,
                StallKind::Editor => sets_editor,
                StallKind::Prompt => command.has_input || may_have_input,
                StallKind::Endless => {
                    wrappers.iter().any(|word| word.program() == "timeout")
                        || pipeline[1..].iter().any(stops_reading)
                        || pipeline.last().is_some_and(|last| is_background(&last.next))
                        || self.has_group_in_background()
                }
            };
            all.extend((!is_excused).then(|| StallingCommand { range: self.place(program), ..stall }));
        }
        all
    }

    /// Whether it has `( … ) &`, `{ …; } &` or a loop with `&`.
    fn has_group_in_background(&self) -> bool {
        self.read.windows(2).any(|pair| {
            let closes =
                pair[1].words.first().map_or(pair[0].next.starts_with(')'), |word| is_among("} done", &word.text));
            closes && is_background(&pair[1].next)
        })
    }
}
