//! Chooses the sudo, doas or su password to try for an account, and stops before the account gets locked.
//! Passwords stay in memory for the life of the process.

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::Arc;

use indexmap::IndexMap;
use secrecy::{ExposeSecret as _, SecretString};
use tokio::sync::{Mutex, MutexGuard, OwnedMutexGuard};

use refloat_base::BoxFuture;
use refloat_base::privilege::{BecomeMethod, PasswordSource};
use refloat_base::secret::SecretError;
use refloat_base::sync;

/// The limit on wrong passwords per account, and on rejections of a password that no host has accepted. `pam_faillock` locks
/// an account at the third failure, and hosts may share accounts through a directory.
const MAX_FAILURES: usize = 2;

/// The account whose password a host wants: the login user for sudo and doas, the target user for su.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct PasswordAccount {
    /// The host's name in the inventory.
    pub host: String,
    /// The owner of the password.
    pub user: String,
    pub method: BecomeMethod,
}

/// A prompt for a password.
#[derive(Debug)]
pub struct PasswordPrompt<'a> {
    pub account: &'a PasswordAccount,
    /// Whether the host has already rejected a password.
    pub after_rejection: bool,
    /// Whether [`TypedPassword::Previous`] is a valid answer.
    pub has_previous: bool,
}

/// The answer to a [`PasswordPrompt`].
#[derive(Debug)]
pub enum TypedPassword {
    Password(SecretString),
    /// Use the previous password, for this host and all others.
    Previous,
    Nothing,
}

/// A source of passwords.
pub trait PasswordProvider: Send + Sync {
    /// Reads the password that an inventory names.
    fn read<'a>(&'a self, source: &'a PasswordSource) -> BoxFuture<'a, Result<SecretString, SecretError>>;

    /// Prompts the operator.
    fn ask<'a>(&'a self, request: &'a PasswordPrompt<'a>) -> BoxFuture<'a, TypedPassword>;
}

#[derive(Debug, thiserror::Error)]
pub(super) enum NoPassword {
    #[error("{0}: a password is required")]
    Required(BecomeMethod),
    #[error("a password is required, and `become_password` cannot be read: {0}")]
    Unreadable(Arc<SecretError>),
    #[error("the password was not tried, because {} rejected it", hosts.join(" and "))]
    Spent { hosts: Vec<String> },
    #[error("the password of {user} was rejected")]
    Rejected { user: String },
    #[error("the password of {user} was rejected twice; a third attempt could lock the account")]
    RejectedTwice { user: String },
}

/// A distinct password, with the hosts' responses to it.
pub(super) struct Candidate {
    pub(super) text: SecretString,
    trials: Mutex<Trials>,
}

#[derive(Default)]
pub(super) struct Trials {
    accepted: bool,
    rejected_by: Vec<String>,
}

impl Trials {
    pub(super) fn record(&mut self, host: &str, accepted: bool) {
        self.accepted = accepted;
        if !accepted {
            self.rejected_by.push(host.to_owned());
        }
    }
}

impl Candidate {
    /// Permits sending the password. Until a host accepts it, only one host at a time may try, and must record the result.
    pub(super) async fn trial(&self) -> Result<Option<MutexGuard<'_, Trials>>, NoPassword> {
        let trials = self.trials.lock().await;
        if !trials.accepted && trials.rejected_by.len() >= MAX_FAILURES {
            return Err(NoPassword::Spent { hosts: trials.rejected_by.clone() });
        }
        Ok(Some(trials).filter(|trials| !trials.accepted))
    }
}

/// The login history of an account. The maps are keyed by target user, since sudo may treat each differently.
#[derive(Default)]
pub(super) struct History {
    /// The users for whom the host prompts.
    pub(super) prompts: HashSet<String>,
    /// Whether to avoid `-n`, because it counts as a failed login with this program.
    pub(super) always_prompt: bool,
    pub(super) accepted: IndexMap<String, Arc<Candidate>>,
    pub(super) rejected: Vec<Arc<Candidate>>,
    /// The errors of attempts that were neither accepted nor rejected. The host may have counted them as failures.
    pub(super) failed: HashMap<String, Vec<String>>,
    typed: Option<Arc<Candidate>>,
}

impl History {
    pub(super) fn fail(&mut self, user: &str, why: String) {
        self.failed.entry(user.to_owned()).or_default().push(why);
    }

    /// Returns an error once the account has failed too often. A user that has worked stays allowed until it fails too.
    pub(super) fn given_up(&self, user: &str) -> Option<&String> {
        let own = self.failed.get(user).and_then(|failures| failures.last());
        let failures = self.rejected.len() + self.failed.values().flatten().count();
        let others = if self.accepted.contains_key(user) { None } else { self.failed.values().flatten().min() };
        if failures >= MAX_FAILURES { own.or(others) } else { None }
    }

    fn has_rejected(&self, candidate: &Arc<Candidate>) -> bool {
        self.rejected.iter().any(|rejected| Arc::ptr_eq(rejected, candidate))
    }
}

#[derive(Default)]
struct Known {
    candidates: Vec<Arc<Candidate>>,
    accounts: HashMap<PasswordAccount, Arc<Mutex<History>>>,
    /// The last typed password, by its owner.
    previous: HashMap<String, Arc<Candidate>>,
    /// The password that the operator chose for all hosts, by its owner.
    shared: HashMap<String, Arc<Candidate>>,
}

type Read = Result<Arc<Candidate>, Arc<SecretError>>;

/// The passwords of this process. The default has none and never prompts.
#[derive(Default)]
pub struct Passwords {
    provider: Option<Box<dyn PasswordProvider>>,
    /// The password for all hosts, from the command line.
    given: Option<SecretString>,
    known: sync::Mutex<Known>,
    /// Each source is read once, when a host first needs it.
    sources: Mutex<Vec<(PasswordSource, Read)>>,
    /// Held from a prompt until its answer has been tried.
    turn: Mutex<()>,
}

impl fmt::Debug for Passwords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Passwords")
    }
}

impl Passwords {
    /// `given` is the fallback for hosts without a working password in the inventory.
    pub fn new(provider: Box<dyn PasswordProvider>, given: Option<SecretString>) -> Self {
        Self { provider: Some(provider), given, ..Self::default() }
    }

    /// Locks an account's history. Hold the guard during an attempt.
    pub(super) async fn history(&self, account: &PasswordAccount) -> OwnedMutexGuard<History> {
        let history = Arc::clone(self.known.lock().accounts.entry(account.clone()).or_default());
        history.lock_owned().await
    }

    /// Chooses the password to try for becoming `user`. Never prompts.
    pub(super) async fn choose(
        &self,
        account: &PasswordAccount,
        history: &History,
        user: &str,
        source: Option<&PasswordSource>,
    ) -> Result<Arc<Candidate>, NoPassword> {
        if let Some(accepted) = history.accepted.get(user) {
            return Ok(Arc::clone(accepted));
        }
        if history.rejected.len() >= MAX_FAILURES {
            return Err(NoPassword::RejectedTwice { user: account.user.clone() });
        }
        let (configured, mut why) = match self.read(source).await.transpose() {
            Ok(configured) => (configured, NoPassword::Required(account.method)),
            Err(why) => (None, NoPassword::Unreadable(why)),
        };
        let shared = self.known.lock().shared.get(&account.user).cloned();
        let given = self.given.clone().map(|text| self.candidate(text));
        let of_another_user = history.accepted.values().next().cloned();
        for candidate in [history.typed.clone(), of_another_user, configured, shared, given] {
            let Some(candidate) = candidate.filter(|candidate| !history.has_rejected(candidate)) else { continue };
            let allowed = candidate.trial().await.map(drop);
            match allowed {
                Ok(()) => return Ok(candidate),
                Err(spent) => why = spent,
            }
        }
        Err(if history.rejected.is_empty() { why } else { NoPassword::Rejected { user: account.user.clone() } })
    }

    /// Waits for the turn to prompt.
    pub(super) async fn turn(&self) -> MutexGuard<'_, ()> {
        self.turn.lock().await
    }

    /// Prompts the operator for an account's password. Returns whether there was an answer.
    pub(super) async fn ask(&self, account: &PasswordAccount) -> bool {
        let mut history = self.history(account).await;
        if history.rejected.len() >= MAX_FAILURES {
            return false;
        }
        let Some(provider) = self.provider.as_ref() else {
            return false;
        };
        let previous = self.known.lock().previous.get(&account.user).cloned();
        let previous = match previous {
            Some(last) if !history.has_rejected(&last) && last.trials.lock().await.accepted => Some(last),
            _ => None,
        };
        let request =
            PasswordPrompt { account, after_rejection: !history.rejected.is_empty(), has_previous: previous.is_some() };
        match (provider.ask(&request).await, previous) {
            (TypedPassword::Password(text), _) => {
                let typed = self.candidate(text);
                // a retyped password gets one more try, even if other hosts rejected it
                typed.trials.lock().await.rejected_by.truncate(MAX_FAILURES - 1);
                self.known.lock().previous.insert(account.user.clone(), Arc::clone(&typed));
                history.typed = Some(typed);
            }
            (TypedPassword::Previous, Some(previous)) => {
                drop(self.known.lock().shared.insert(account.user.clone(), previous));
            }
            _ => return false,
        }
        true
    }

    async fn read(&self, source: Option<&PasswordSource>) -> Option<Read> {
        let source = source?;
        let provider = self.provider.as_ref()?;
        let mut sources = self.sources.lock().await;
        if let Some((_, read)) = sources.iter().find(|(known, _)| known == source) {
            return Some(read.clone());
        }
        let read = provider.read(source).await.map(|text| self.candidate(text)).map_err(Arc::new);
        sources.push((source.clone(), read.clone()));
        Some(read)
    }

    fn candidate(&self, text: SecretString) -> Arc<Candidate> {
        let mut known = self.known.lock();
        let same = known.candidates.iter().find(|known| known.text.expose_secret() == text.expose_secret());
        same.cloned().unwrap_or_else(|| {
            let new = Arc::new(Candidate { text, trials: Mutex::default() });
            known.candidates.push(Arc::clone(&new));
            new
        })
    }
}
