//! The user and environment of a step on a host, from `sudo`, `env`, `cwd` and the inventory.

use std::collections::BTreeMap;
use std::time::Duration;

use secrecy::SecretString;

use refloat_base::digest::Digest;
use refloat_transport::{CommandAnswer, HostCommand, HostReader, LinkError, UnitWork};

use super::ShellRules;

/// The rendered user and environment of one step on one host.
#[derive(Clone, Debug, Default)]
pub struct StepLogin {
    /// The user that `sudo` names; `None` for the login user.
    pub user: Option<String>,
    /// The values are treated as secrets everywhere.
    pub env: BTreeMap<String, SecretString>,
    /// The variables of `env` that are empty by surprise, each with its expression as written.
    pub empty: Vec<(String, String)>,
    /// The working directory; `/` by default.
    pub cwd: Option<String>,
    /// Replaces `/` as the default for the author's commands: the project's folder, on the controller.
    pub folder: Option<String>,
    /// The shell of steps; `/bin/sh` by default.
    pub shell: Option<String>,
    pub rules: ShellRules,
    /// Detected on the host by default.
    pub service_manager: Option<String>,
    /// What the inventory says about the services of the host.
    pub services: refloat_base::service::ServiceDescriptions,
    /// The longest wait for a service that keeps ending.
    pub give_up_after: Option<Duration>,
}

impl StepLogin {
    /// A command with this user and environment, and no script yet.
    pub fn command(&self, timeout: Duration) -> HostCommand {
        HostCommand {
            user: self.user.clone(),
            env: self.env.iter().map(|(k, v)| (k.clone(), v.clone())).collect(),
            cwd: self.cwd.clone(),
            shell: self.shell.clone(),
            timeout,
            ..HostCommand::default()
        }
    }

    /// Work with this user and environment, and no script yet.
    pub fn work(&self, timeout: Duration) -> UnitWork {
        self.command(timeout).into()
    }

    /// Runs a built-in read-only script.
    pub async fn script(
        &self,
        look: &dyn HostReader,
        timeout: Duration,
        (call, script): (&'static str, &str),
        args: &[&str],
    ) -> Result<CommandAnswer, LinkError> {
        look.ask(&BuiltInScript::new(call, script, args).ask(&self.command(timeout))).await
    }
}

/// A built-in script with its arguments. Values are passed as arguments, so they never become shell syntax.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BuiltInScript {
    /// The name by which a simulated host recognizes it.
    pub call: &'static str,
    pub text: String,
    pub args: Vec<String>,
}

impl BuiltInScript {
    pub fn new(call: &'static str, text: impl Into<String>, args: &[&str]) -> Self {
        Self { call, text: text.into(), args: args.iter().map(|arg| (*arg).to_owned()).collect() }
    }

    /// Makes a command with the other settings of `like`.
    pub fn ask(self, like: &HostCommand) -> HostCommand {
        HostCommand { call: self.call, script: self.text, argv: Some(self.args), ..like.clone() }
    }

    /// Makes work with the other settings of `like`.
    pub fn work(self, like: &UnitWork) -> UnitWork {
        UnitWork { command: self.ask(like), ..like.clone() }
    }
}

/// The canonical text of a command, for its digest. Secrets appear only as digests.
pub(super) fn body(command: &HostCommand, more: &[String]) -> String {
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
