//! Decides by which rules the shell runs an author's command, and builds the text that the host gets.

use std::sync::{Arc, LazyLock};

use refloat_base::digest::Digest;
use refloat_base::memo::Memo;
use refloat_base::words::last_segment;
use refloat_template::ShellScript;
use refloat_transport::{HostCommand, shell_word};

use super::command::{InvokedCommand, InvokedProgram};
use super::errexit;
use super::script_file::{Shebang, is_launch};

/// The digests of the shell texts that releases have built in for [`ShellRules::Original`].
const RELEASED: &str = include_str!("released-texts.txt");

/// Runs `$refloat_text` in a shell that has `pipefail`.
const WITH_PIPEFAIL: &str = include_str!("pipefail.sh");

/// Without this option, bash goes on after a failure inside `$(…)`.
const INHERIT_ERREXIT: &str = r#"[ -z "${BASH_VERSION-}" ] || shopt -s inherit_errexit 2>/dev/null || :; "#;

/// How much a shell lets pass.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum ShellRules {
    /// `sh -e` with umask 022, as in all plans before format 5. The steps of drills and kits have these rules too.
    #[default]
    Original,
    /// `sh -e` with the login's umask: for a look, and for a text that asks for it.
    Plain,
    /// An unset variable is an error, and so is a failure in a pipe, before `&&` or in `$(…)`.
    Strict,
}

/// Begins each strict script.
pub(super) const NO_UNSET: &str = "set -u; ";

impl ShellRules {
    /// The rules for a command or script, as its author wrote it. Users have copies of the built-in ones, which must go on
    /// working, also on a host without bash.
    pub fn for_text(self, written: &str) -> Self {
        static RULES: LazyLock<Memo<String, ShellRules>> = LazyLock::new(|| Memo::new(2048));
        let own = RULES.get(written, || {
            let digest = Digest::of(written.trim()).to_string();
            if RELEASED.lines().any(|line| line.starts_with(&digest)) {
                Self::Original
            } else if written.contains("# plain sh:") && ShellScript::new(written).is_plain() {
                Self::Plain
            } else {
                Self::Strict
            }
        });
        self.min(*own)
    }

    /// Completes a command that has its script and its shell.
    pub(super) fn apply(self, command: &mut HostCommand) {
        command.has_login_umask = self != Self::Original;
        if command.script.is_empty() || is_launch(&command.script) {
            return;
        }
        let prelude = errexit::prelude(&command.script);
        if self != Self::Strict {
            command.rewritten = Some(format!("{prelude}{}", command.script));
            return;
        }
        let is_zsh = command.shell.as_deref().is_some_and(|shell| last_segment(shell) == "zsh");
        let strict = ShellScript::new(&command.script).strict(!is_zsh);
        let inherit = if command.script.contains("$(") { INHERIT_ERREXIT } else { "" };
        let text = format!("{}{prelude}{inherit}{NO_UNSET}{}", strict.functions, strict.text);
        command.rewritten = Some(if strict.needs_pipefail { with_pipefail(&text) } else { text });
    }
}

fn with_pipefail(text: &str) -> String {
    let code = WITH_PIPEFAIL.lines().filter(|line| !line.trim_start().starts_with('#'));
    format!("refloat_text={}\n{}", shell_word(text), code.collect::<Vec<_>>().join("\n"))
}

impl InvokedCommand<'_> {
    /// The shell that it names, or else `default`, if a pipe needs `pipefail` or bash there. `files` reads scripts.
    pub fn shell_of_pipe(
        &self,
        rules: ShellRules,
        default: &str,
        files: impl FnOnce(&str) -> Option<Arc<[u8]>>,
    ) -> Option<String> {
        let (script, own_shell) = match self.program {
            InvokedProgram::Inline(text) => {
                (ShellScript::of_template(text.source()), Shebang::shell_of(text.source()).map(str::to_owned))
            }
            InvokedProgram::Script(source) => {
                let file = source.load(files).ok().filter(|file| file.interpreter.is_none())?;
                (ShellScript::new(&file.text), file.shell)
            }
            InvokedProgram::Argv(_) => return None,
        };
        if rules.for_text(script.source()) != ShellRules::Strict || !script.needs_pipefail() {
            return None;
        }
        let shell = self.shell.map(|shell| shell.source().value.clone()).or(own_shell);
        Some(shell.unwrap_or_else(|| default.to_owned())).filter(|shell| !shell.contains("{{"))
    }
}
