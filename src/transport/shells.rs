//! Opens shells on a connection, as the login user or as another user through sudo, doas or su.
//!
//! sudo and doas first run with `-n`, which does not count as a failed login, and run interactively only if they need a
//! password. su has no such option, and in sudo-rs before 0.2.9 it does count. These run interactively from the start, and are
//! killed if they prompt.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::channel::{self, Channel, NoGreeting, Opener};
use super::password_prompt::{Dialog, Reaction, is_forbidden};
use super::passwords::{Candidate, History, PasswordAccount, Passwords};
use super::quote::word;
use super::{HostAddr, LinkError};
use refloat_base::privilege::{BecomeMethod, Privilege, is_user};
use refloat_base::sync::Mutex;

/// The message that [`without_prompt`] prints instead of starting a sudo-rs older than 0.2.9.
const OLD_SUDO_RS: &str = "this sudo-rs counts -n as a failed login";

/// A host's settings and passwords for becoming other users.
#[derive(Clone, Debug)]
pub(super) struct Access {
    pub(super) host: String,
    privilege: Privilege,
    passwords: Arc<Passwords>,
}

impl Access {
    pub(super) fn new(host: &HostAddr, passwords: &Arc<Passwords>) -> Self {
        Self { host: host.name.clone(), privilege: host.connect.privilege.clone(), passwords: Arc::clone(passwords) }
    }
}

/// The shells of one connection.
pub(super) struct Shells {
    access: Access,
    login: String,
    shell: String,
    /// Whether su replaces sudo, because the login user is root and the host has no sudo.
    su_instead: AtomicBool,
    /// The result of becoming each user. A refusal is cached until a step has run on the host.
    became: Mutex<HashMap<String, Result<(), LinkError>>>,
    /// Held during the first attempt for a user, so that later attempts can use its result.
    trying: tokio::sync::Mutex<()>,
}

impl Shells {
    pub(super) fn new(access: Access, login: String, shell: String) -> Self {
        let (became, trying) = Default::default();
        Self { access, login, shell, su_instead: AtomicBool::new(false), became, trying }
    }

    pub(super) fn method(&self) -> BecomeMethod {
        if self.su_instead.load(Ordering::SeqCst) { BecomeMethod::Su } else { self.access.privilege.method }
    }

    /// Opens a shell as `user` (`None`: the login user) and greets it. Never prompts for a password.
    pub(super) async fn open<T, F: Future<Output = Result<T, NoGreeting>>>(
        &self,
        opener: &dyn Opener,
        user: Option<&str>,
        greet: impl Fn(Channel) -> F,
    ) -> Result<T, LinkError> {
        let Some(user) = user else { return channel::login(opener, &self.shell, greet).await };
        if !is_user(user) {
            return Err(LinkError::NotStarted { reason: format!("{user:?} is not a user's name") });
        }
        let known = || self.became.lock().get(user).cloned();
        let turn = if known().is_none() { Some(self.trying.lock().await) } else { None };
        if known().transpose()?.is_some() {
            drop(turn);
            return self.open_as(opener, user, greet).await;
        }
        let opened = self.open_as(opener, user, greet).await;
        let outcome = match &opened {
            Ok(_) => Ok(()),
            Err(error @ LinkError::SudoRefused { stderr, .. }) if !may_pass(stderr) => Err(error.clone()),
            Err(_) => return opened,
        };
        self.became.lock().insert(user.to_owned(), outcome);
        opened
    }

    /// Clears cached refusals after a step, which may have changed the rules.
    pub(super) fn changed(&self) {
        self.became.lock().retain(|_, outcome| outcome.is_ok());
    }

    /// Tries to become `user`, and retries once if the refusal points to another method.
    async fn open_as<T, F: Future<Output = Result<T, NoGreeting>>>(
        &self,
        opener: &dyn Opener,
        user: &str,
        greet: impl Fn(Channel) -> F,
    ) -> Result<T, LinkError> {
        let method = self.method();
        let open = || Box::pin(self.channel(opener, user));
        let first = channel::answering(opener, Some(method), &open, &greet).await;
        let Err(LinkError::SudoRefused { stderr, .. }) = &first else { return first };
        let mut history = self.access.passwords.history(&self.account(user)).await;
        if stderr.contains(OLD_SUDO_RS) {
            history.always_prompt = true;
        } else if wants_password(stderr) {
            history.prompts.insert(user.to_owned());
        } else if went_through_pam(stderr) && !history.always_prompt && !history.prompts.contains(user) {
            history.always_prompt = true;
            history.fail(user, stderr.clone());
        } else if !is_missing(method, stderr) {
            return first;
        } else if method == BecomeMethod::Sudo && self.login == "root" {
            self.su_instead.store(true, Ordering::SeqCst);
        } else {
            let stderr = format!("{method} is not installed; install it, or set `become_method` in the inventory");
            return Err(LinkError::SudoRefused { method, stderr });
        }
        drop(history);
        channel::answering(opener, Some(self.method()), &open, &greet).await
    }

    /// Repeats `open` while it lacks the password for `user` and the operator types one.
    pub(super) async fn asking<T, F: Future<Output = Result<T, LinkError>>>(
        &self,
        user: &str,
        open: impl Fn() -> F,
    ) -> Result<T, LinkError> {
        let passwords = &self.access.passwords;
        let mut turn = None;
        loop {
            let opened = open().await;
            if !matches!(opened, Err(LinkError::Password { .. })) {
                return opened;
            }
            if turn.is_none() {
                turn = Some(passwords.turn().await);
            }
            // a password typed for another host or user may work here too
            let history = passwords.history(&self.account(user)).await;
            let has_one = self.password(user, &history).await.is_ok();
            drop(history);
            if has_one {
                turn = None;
            } else if !passwords.ask(&self.account(user)).await {
                return opened;
            }
        }
    }

    /// Whether a shell as this user has needed a password.
    pub(super) async fn prompts(&self, user: &str) -> bool {
        self.access.passwords.history(&self.account(user)).await.prompts.contains(user)
    }

    fn account(&self, user: &str) -> PasswordAccount {
        let method = self.method();
        let owner = if method == BecomeMethod::Su { user } else { &self.login };
        PasswordAccount { host: self.access.host.clone(), user: owner.to_owned(), method }
    }

    async fn password(&self, user: &str, history: &History) -> Result<Arc<Candidate>, LinkError> {
        let Access { privilege, passwords, .. } = &self.access;
        let chosen = passwords.choose(&self.account(user), history, user, privilege.password.as_ref()).await;
        chosen.map_err(|why| LinkError::Password { method: self.method(), reason: why.to_string() })
    }

    /// Opens a channel whose stdin goes to a shell of `user`.
    async fn channel(&self, opener: &dyn Opener, user: &str) -> Result<Channel, LinkError> {
        let method = self.method();
        let mut history = self.access.passwords.history(&self.account(user)).await;
        loop {
            let channel = if history.prompts.contains(user) {
                self.with_password(opener, user, &mut history).await?
            } else if method == BecomeMethod::Su || history.always_prompt {
                self.without_password(opener, user, &mut history).await?
            } else {
                drop(history);
                return opener.open(without_prompt(method, user, &self.shell)).await;
            };
            if let Some(channel) = channel {
                return Ok(channel);
            }
        }
    }

    /// Starts the program without a password. Returns `None` if it prompts.
    async fn without_password(
        &self,
        opener: &dyn Opener,
        user: &str,
        history: &mut History,
    ) -> Result<Option<Channel>, LinkError> {
        let (dialog, reaction) = self.start(opener, user, history).await?;
        if reaction == Reaction::Ready {
            return Ok(Some(dialog.into_channel()));
        }
        history.prompts.insert(user.to_owned());
        dialog.abandon(opener).await;
        Ok(None)
    }

    /// Tries one password. `None` means that the caller should retry with the updated history.
    async fn with_password(
        &self,
        opener: &dyn Opener,
        user: &str,
        history: &mut History,
    ) -> Result<Option<Channel>, LinkError> {
        let method = self.method();
        let password = self.password(user, history).await?;
        let Ok(mut trial) = password.trial().await else { return Ok(None) };
        let (mut dialog, reaction) = self.start(opener, user, history).await?;
        if reaction == Reaction::Ready {
            history.prompts.remove(user);
            // the terminal of doas would swallow the first line meant for the shell
            return Ok((method != BecomeMethod::Doas).then(|| dialog.into_channel()));
        }
        // record a failure in advance, in case this future is dropped before the answer
        let is_new = !history.accepted.contains_key(user);
        if is_new {
            history.fail(user, String::new());
        }
        let reaction = dialog.answer(&password.text).await;
        if is_new {
            history.failed.get_mut(user).and_then(Vec::pop);
        }
        if let Reaction::Failed(text) = reaction {
            // a "forbidden" message means that the password was right
            let counts = !is_forbidden(&text);
            dialog.abandon(opener).await;
            let error = channel::refused_or_lost(opener, Some(method), text.clone()).await;
            let refused = matches!(error, LinkError::SudoRefused { .. });
            if counts && (is_new || refused) {
                history.fail(user, text);
            }
            if let Some(trial) = trial.as_mut()
                && counts
                && refused
            {
                trial.record(&self.access.host, false);
            }
            return Err(error);
        }
        if let Some(trial) = &mut trial {
            trial.record(&self.access.host, reaction == Reaction::Ready);
        }
        if reaction == Reaction::Ready {
            history.failed.remove(user);
            history.accepted.insert(user.to_owned(), Arc::clone(&password));
            return Ok(Some(dialog.into_channel()));
        }
        history.accepted.shift_remove(user);
        history.rejected.push(Arc::clone(&password));
        dialog.abandon(opener).await;
        Ok(None)
    }

    /// Starts the program, and waits until it prompts or the shell runs.
    async fn start(
        &self,
        opener: &dyn Opener,
        user: &str,
        history: &mut History,
    ) -> Result<(Dialog, Reaction), LinkError> {
        let method = self.method();
        if let Some(last) = history.given_up(user) {
            return Err(channel::refused(Some(method), last.clone()));
        }
        let login = opener.open(channel::command(&self.shell)).await?;
        let mut dialog = Dialog::start(login, method, user, &self.shell).await;
        let (text, counts) = match dialog.next().await {
            // it may be prompting for something else, such as a one-time code, and would do so again
            Reaction::Failed(text) => (text, dialog.is_waiting()),
            Reaction::Rejected => {
                ("authentication failed without a prompt; the account may be locked".to_owned(), true)
            }
            reaction => return Ok((dialog, reaction)),
        };
        if counts {
            history.fail(user, text.clone());
        }
        dialog.abandon(opener).await;
        Err(channel::refused_or_lost(opener, Some(method), text).await)
    }
}

/// The command line for sudo or doas that never prompts and reports errors in English. It avoids `!`, which csh would expand.
fn without_prompt(method: BecomeMethod, user: &str, shell: &str) -> String {
    let start =
        |options: &str, user: &str| format!("exec env LC_ALL=C {method} {options} -u {user} -- {shell} -s refloat");
    if method != BecomeMethod::Sudo {
        return start("-n", &word(user));
    }
    let old = r#"*"sudo-rs 0."[01].* | *"sudo-rs 0.2."[0-8] | *"sudo-rs 0.2."[0-8][-+~]*"#;
    let refuse = format!("case $(sudo -V 2>&1 </dev/null) in {old}) echo {OLD_SUDO_RS} >&2; exit 1;; esac");
    format!("exec {shell} -c '{refuse}; {}' {}", start("-n -H", r#""$0""#), word(user))
}

/// Whether a refusal is transient and not a failed login: the host is slow, or the user does not exist yet.
fn may_pass(stderr: &str) -> bool {
    [channel::NO_MESSAGE, "unknown user", "' not found", "does not exist"].iter().any(|words| stderr.contains(words))
}

/// Whether sudo, sudo-rs or doas refused `-n` because it needs a password.
fn wants_password(stderr: &str) -> bool {
    ["a password is required", "authentication is required", "Authentication required", "Authorization required"]
        .iter()
        .any(|words| stderr.contains(words))
}

/// Whether `-n` went through PAM after all, as with `noninteractive_auth`, and so may have counted as a failed login.
fn went_through_pam(stderr: &str) -> bool {
    ["PAM", "Interaction is required"].iter().any(|words| stderr.contains(words))
}

/// Whether `env` did not find the program.
fn is_missing(method: BecomeMethod, stderr: &str) -> bool {
    stderr.lines().any(|line| ["env: ", method.name(), "No such file"].iter().all(|words| line.contains(words)))
}
