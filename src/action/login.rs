//! Who does something on a host, and in which surroundings: `sudo`, `env`, `cwd`, and what the inventory says of the
//! host.

use std::collections::BTreeMap;
use std::time::Duration;

use secrecy::SecretString;

use crate::base::digest::Digest;
use crate::transport::{Answer, Command, HostReader, LinkError, Work};

/// The surroundings of one step on one host, rendered.
#[derive(Clone, Debug, Default)]
pub struct Login {
    /// The user that `sudo` names; `None` is the login itself.
    pub user: Option<String>,
    /// Variables of the environment. Values are treated as secrets everywhere.
    pub env: BTreeMap<String, SecretString>,
    /// The working folder; `/` when not written.
    pub cwd: Option<String>,
    /// Where the author's commands run instead of `/`: the project's folder, on the controller.
    pub folder: Option<String>,
    /// The shell of steps; the host's `/bin/sh` when not written.
    pub shell: Option<String>,
    /// What manages services there; found out when not written.
    pub service_manager: Option<String>,
}

impl Login {
    /// A command in these surroundings, still without text.
    pub fn command(&self, timeout: Duration) -> Command {
        Command {
            user: self.user.clone(),
            env: self.env.iter().map(|(k, v)| (k.clone(), v.clone())).collect(),
            cwd: self.cwd.clone(),
            shell: self.shell.clone(),
            timeout,
            ..Command::default()
        }
    }

    /// Work in these surroundings, still without text.
    pub fn work(&self, timeout: Duration) -> Work {
        self.command(timeout).into()
    }

    /// Asks one of our own scripts. Values are positional parameters, so they are never part of a shell text.
    pub async fn script(
        &self,
        look: &dyn HostReader,
        timeout: Duration,
        (call, script): (&'static str, &str),
        args: &[&str],
    ) -> Result<Answer, LinkError> {
        look.ask(&Script::new(call, script, args).ask(&self.command(timeout))).await
    }
}

/// One of our scripts with its positional parameters. Values are parameters, so they are never part of a shell text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// Its name, by which a simulated host knows it.
    pub call: &'static str,
    pub text: String,
    /// `"$@"`.
    pub args: Vec<String>,
}

impl Script {
    pub fn new(call: &'static str, text: impl Into<String>, args: &[&str]) -> Self {
        Self { call, text: text.into(), args: args.iter().map(|arg| (*arg).to_owned()).collect() }
    }

    /// As a question in the surroundings of another command.
    pub fn ask(self, like: &Command) -> Command {
        Command { call: self.call, script: self.text, argv: Some(self.args), ..like.clone() }
    }

    /// As work in the surroundings of other work.
    pub fn work(self, like: &Work) -> Work {
        Work { command: self.ask(like), ..like.clone() }
    }
}

/// The canonical text of a command, for its digest. Secrets enter by their digests.
pub(super) fn body(command: &Command, more: &[String]) -> String {
    use secrecy::ExposeSecret as _;
    let env: Vec<_> = command.env.iter().map(|(name, value)| (name, Digest::of(value.expose_secret()))).collect();
    serde_json::json!({
        "script": command.script,
        "argv": command.argv,
        "more": more,
        "stdin": Digest::of(&command.stdin),
        "user": command.user,
        "env": env,
        "cwd": command.cwd,
        "shell": command.shell,
    })
    .to_string()
}
