//! Warns about shell habits that work in a terminal but mislead in a runbook: `sudo` in a command, and a pipeline whose last
//! command alone sets the exit status. Also applies to scripts without inserted values.

use super::shell::Lexer;
use super::shell_script::ShellScript;
use super::shell_words::Command;
use super::word::ShellWord;
use crate::problem::TemplateProblem;

/// Programs that write what they are given: when one of them fails there is nothing to write to either.
const PLAIN: &[&str] = &["echo", "printf", "yes", "seq", "true", ":"];

impl ShellScript {
    /// Warnings about valid but discouraged constructs.
    pub fn habits(&self) -> Vec<TemplateProblem> {
        // the patterns of `case` have the same sign
        let pipes = !self.source.contains("pipefail") && !self.source.split_whitespace().any(|word| word == "case");
        self.habits.iter().filter(|habit| pipes || habit.code != "hidden-exit-code").cloned().collect()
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

    /// The `|` behind a command, where nothing else asks whether that command failed.
    pub(super) fn pipe(&mut self, command: &Command) {
        let words = command.words();
        let program = words.iter().find(|word| !word.is_assignment());
        let Some(program) = program.filter(|word| !PLAIN.contains(&word.text.as_str())) else { return };
        if self.depth > 1 || command.is_condition() {
            return;
        }
        let at = self.place();
        self.habits.push(
            TemplateProblem::warning(
                "hidden-exit-code",
                at..at + 1,
                format!("the exit code of `{}` is ignored", program.text),
            )
            .label("a pipe has the exit code of its last command")
            .help("write its output to a file first, or use `shell: bash` and start with `set -o pipefail`"),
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
    fn a_pipe_behind_what_may_fail_is_found() {
        assert_eq!(codes("consul info | grep x"), [("hidden-exit-code", 12)]);
        assert_eq!(codes("echo x | tee a | sort"), [("hidden-exit-code", 15)]);
        assert_eq!(codes("! a | grep x"), [("hidden-exit-code", 4)]);
        for fine in [
            "echo x | socat stdio a",
            "printf %s x | sort",
            "a || b",
            "if a | grep -q x; then b; fi",
            "set -o pipefail; a | b",
            "echo 'a | b'",
            "x=$(a | b)",
            "case x in a|b) c ;; esac",
        ] {
            assert_eq!(codes(fine), [], "{fine}");
        }
    }
}
