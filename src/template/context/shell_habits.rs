//! Finds shell habits that work in a terminal but mislead in a runbook: `sudo` in a command, and a pipe whose last command
//! alone sets the exit status. Also applies to scripts without inserted values.

use std::ops::Range;

use super::options::{inner_script, unwrapped};
use super::shell::Lexer;
use super::shell_outline::{Chain, Pipeline, members};
use super::shell_script::ShellScript;
use super::shell_stalls::{DEPTH, passed_on};
use super::word::ShellWord;
use crate::problem::TemplateProblem;

impl ShellScript {
    /// Warnings about valid but discouraged constructs.
    pub fn habits(&self) -> Vec<TemplateProblem> {
        self.habits.clone()
    }

    /// Whether a shell without `pipefail` could hide a failure in one of its pipes. Those of conditions and of `$(…)` do not count.
    pub fn has_open_pipe(&self) -> bool {
        self.open_pipes().next().is_some()
    }

    fn open_pipes(&self) -> impl Iterator<Item = &Pipeline> {
        let chains = if self.source.contains("pipefail") { None } else { self.outline.as_deref() };
        let chains = chains.unwrap_or_default();
        let inner = members(chains).into_iter().flat_map(|member| member.bodies.iter().flatten());
        let pipelines = chains.iter().chain(inner).flat_map(|chain: &Chain| &chain.pipelines);
        pipelines.filter(|pipeline| pipeline.members.iter().rev().skip(1).any(|writer| !writer.only_prints()))
    }

    /// The programs that give such a pipe to another shell, as `sh -c` and `ssh` do. `grep` at its end fails without input.
    pub fn pipes_passed_on(&self) -> Vec<Range<usize>> {
        self.pipes_passed_on_within(DEPTH)
    }

    fn pipes_passed_on_within(&self, depth: usize) -> Vec<Range<usize>> {
        let mut found = Vec::new();
        for command in &self.commands {
            let words = unwrapped(&command.words).0;
            // as in `find -exec sh -c` and `xargs sh -c`
            let behind = || (1..words.len()).find_map(|at| inner_script(&words[at..])).map(str::to_owned);
            let Some(inner) = passed_on(words).or_else(behind) else { continue };
            if depth == 0 || words.iter().any(|word| word.text.contains("pipefail")) {
                continue;
            }
            let inner = Self::new(&inner);
            let hides = inner.open_pipes().any(|pipeline| !pipeline.last().searches());
            if hides || !inner.pipes_passed_on_within(depth - 1).is_empty() {
                found.push(self.place(&words[0]));
            }
        }
        found
    }
}

impl Lexer {
    /// `sudo` as a command's name.
    pub(super) fn sudo(&mut self, words: &[ShellWord]) {
        let Some(word) = words.iter().find(|word| !word.is_assignment()) else { return };
        if word.quoted || word.program() != "sudo" {
            return;
        }
        self.habits.push(
            TemplateProblem::warning("sudo-in-run", word.at..word.at + word.text.len(), "`sudo` in a command")
                .label("may wait for a password")
                .help("set `sudo: true` or `sudo: USER` on the step, and remove `sudo` here"),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn codes(source: &str) -> Vec<(&'static str, usize)> {
        ShellScript::of_template(source).habits().into_iter().map(|habit| (habit.code, habit.range.start)).collect()
    }

    #[test]
    fn sudo_is_found_where_a_command_begins() {
        assert_eq!(codes("sudo reboot"), [("sudo-in-run", 0)]);
        assert_eq!(codes("é=1; X=1 sudo -u a b"), [("sudo-in-run", 10)]);
        assert_eq!(codes("if /usr/bin/sudo true; then echo; fi"), [("sudo-in-run", 3)]);
        assert_eq!(codes("a {{params.x}} && sudo b"), [("sudo-in-run", 18)]);
        assert_eq!(codes("x=$(sudo b)"), [("sudo-in-run", 4)]);
        for fine in ["echo sudo", "'sudo' x", "cat /etc/sudoers", "# sudo x", "visudo", "echo 'sudo x'"] {
            assert_eq!(codes(fine), [], "{fine}");
        }
    }

    #[test]
    fn a_pipe_behind_what_may_fail_is_open() {
        for open in ["consul info | grep x", "echo x | tee a | sort", "! a | grep x", "if a; then b | c; fi"] {
            assert!(ShellScript::new(open).has_open_pipe(), "{open}");
        }
        for fine in [
            "echo x | socat stdio a",
            "a || b",
            "if a | grep -q x; then b; fi",
            "set -o pipefail; a | b",
            "echo 'a | b'",
            "x=$(a | b)",
            "case x in a|b) c ;; esac",
        ] {
            assert!(!ShellScript::new(fine).has_open_pipe(), "{fine}");
        }
    }
}
