//! Gets the passwords for sudo, doas and su from the command line, the inventory's sources, or the terminal.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::Args;
use secrecy::{ExposeSecret as _, SecretString};

use super::signals::CancelHandle;
use super::{hidden_input, live_output};
use crate::runtime::OrExit as _;
use refloat_base::BoxFuture;
use refloat_base::exit::Exit;
use refloat_base::privilege::PasswordSource;
use refloat_base::secret::SecretError;
use refloat_controller::secrets;
use refloat_report::escape;
use refloat_runbook::SecretFrom;
use refloat_transport::passwords::{PasswordAccount, PasswordPrompt, PasswordProvider, Passwords, TypedPassword};

/// The longest password, in bytes. Some versions of sudo read no more, and would leave the rest to the shell.
const MAX_BYTES: usize = 255;

/// One password for all hosts.
#[derive(Args, Clone, Debug, Default)]
pub struct PasswordArgs {
    /// Ask once for the password of sudo, doas or su.
    #[arg(short = 'K', long)]
    ask_become_pass: bool,
    /// Read that password from a file.
    // The alias is Ansible's name for it.
    #[arg(long, alias = "become-password-file", value_name = "FILE", conflicts_with = "ask_become_pass")]
    become_pass_file: Option<PathBuf>,
}

impl PasswordArgs {
    /// The passwords of this process.
    pub async fn read(&self, handle: &CancelHandle) -> Result<Arc<Passwords>, Exit> {
        let given = handle.unless_cancelled(self.given()).await?.or_exit(Exit::Usage)?;
        Ok(Arc::new(Passwords::new(Box::<Controller>::default(), given)))
    }

    /// The option as it was given, for another command line.
    pub fn option(&self) -> Option<String> {
        let file = self.become_pass_file.as_ref().map(|file| format!("--become-pass-file={}", file.display()));
        file.or_else(|| self.ask_become_pass.then(|| "-K".to_owned()))
    }

    async fn given(&self) -> Result<Option<SecretString>, String> {
        if let Some(file) = &self.become_pass_file {
            let read = read(PasswordSource::File(file.display().to_string()));
            return read.map(Some).map_err(|why| format!("cannot read --become-pass-file: {why}"));
        }
        if !self.ask_become_pass {
            return Ok(None);
        }
        if !hidden_input::is_possible() {
            return Err("--ask-become-pass needs a terminal; use --become-pass-file instead".to_owned());
        }
        Ok(typed("Password for sudo, doas or su: ").await.filter(|text| !text.expose_secret().is_empty()))
    }
}

/// This machine and its terminal.
#[derive(Default)]
struct Controller {
    /// Ctrl-D has ended all questions.
    declined: AtomicBool,
}

impl PasswordProvider for Controller {
    fn read<'a>(&'a self, source: &'a PasswordSource) -> BoxFuture<'a, Result<SecretString, SecretError>> {
        let source = source.clone();
        Box::pin(async move {
            // a password manager may ask at the terminal
            let starts_program = match &source {
                PasswordSource::Literal(literal) => literal.later.is_some(),
                other => matches!(other, PasswordSource::Command(_)),
            };
            let may_ask = starts_program && hidden_input::is_possible();
            let _screen = if may_ask { Some(live_output::pause().await) } else { None };
            tokio::task::spawn_blocking(|| read(source)).await.map_err(std::io::Error::from)?
        })
    }

    fn ask<'a>(&'a self, request: &'a PasswordPrompt<'a>) -> BoxFuture<'a, TypedPassword> {
        Box::pin(async move {
            if self.declined.load(Ordering::SeqCst) || !hidden_input::is_possible() {
                return TypedPassword::Nothing;
            }
            let _screen = live_output::pause().await;
            while let Some(text) = typed(&prompt(request)).await {
                match text.expose_secret() {
                    "" if request.has_previous => return TypedPassword::Previous,
                    "" => {}
                    _ => return TypedPassword::Password(text),
                }
            }
            self.declined.store(true, Ordering::SeqCst);
            TypedPassword::Nothing
        })
    }
}

fn prompt(request: &PasswordPrompt<'_>) -> String {
    let PasswordAccount { host, user, method } = request.account;
    let host = escape(host);
    let user = escape(user);
    let rejected = if request.after_rejection { format!("{host} rejected the password.\n") } else { String::new() };
    let offer = if request.has_previous { " (Enter: the previous one, for all hosts)" } else { "" };
    format!("{rejected}{method} password for {user} on {host}{offer}: ")
}

/// Asks until the line can be a password, or is empty. None at the end of input.
async fn typed(prompt: &str) -> Option<SecretString> {
    loop {
        match checked(hidden_input::line(prompt).await?) {
            Ok(text) => return Some(text),
            Err(why) => errln!("Invalid password: {why}."),
        }
    }
}

fn read(source: PasswordSource) -> Result<SecretString, SecretError> {
    let text = match source {
        PasswordSource::Env(variable) => {
            let name = variable.name();
            secrets::read(&SecretFrom::Env(name.to_owned()))?.ok_or_else(|| SecretError::Unset(name.to_owned()))?
        }
        PasswordSource::File(path) => secrets::read(&SecretFrom::File(path))?.unwrap_or_default(),
        PasswordSource::Command(words) => secrets::read(&SecretFrom::Command(words))?.unwrap_or_default(),
        PasswordSource::Literal(literal) => literal.read()?,
    };
    checked(text.trim_end_matches(['\r', '\n']).into())
}

/// A second line would reach the shell as a command, and a terminal interprets control characters.
fn checked(password: SecretString) -> Result<SecretString, SecretError> {
    match password.expose_secret() {
        text if text.contains(['\r', '\n']) => Err(SecretError::ManyLines),
        text if text.contains(|c: char| c.is_control() && c != '\t') => Err(SecretError::ControlCharacter),
        text if text.len() > MAX_BYTES => Err(SecretError::TooLong { limit: MAX_BYTES }),
        _ => Ok(password),
    }
}
