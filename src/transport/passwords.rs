//! The passwords for sudo, doas and su, in memory for as long as the process runs: which one to try for an account, and
//! when to stop trying so that no account gets locked.

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::Arc;

use indexmap::IndexMap;
use secrecy::{ExposeSecret as _, SecretString};
use tokio::sync::{Mutex, MutexGuard, OwnedMutexGuard};

use crate::base::BoxFuture;
use crate::base::privilege::{Method, Password};
use crate::base::secret::SecretError;
use crate::base::sync;

/// How many wrong passwords an account gets, and how many accounts a password that none has accepted. `pam_faillock` locks
/// an account at the third failure, and hosts may share their accounts through a directory.
const MAX_FAILURES: usize = 2;

/// Whose password a host wants: the login's for sudo and doas, the other user's for su.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Account {
    /// The host's name in the inventory.
    pub host: String,
    /// The owner of the password.
    pub user: String,
    pub method: Method,
}

/// A question for a password.
#[derive(Debug)]
pub struct Request<'a> {
    pub account: &'a Account,
    /// The host has rejected a password.
    pub after_rejection: bool,
    /// [`Typed::Previous`] is an answer.
    pub has_previous: bool,
}

/// The answer to a [`Request`].
#[derive(Debug)]
pub enum Typed {
    Password(SecretString),
    /// The previous password, for this host and all others.
    Previous,
    Nothing,
}

/// Where passwords come from.
pub trait Provider: Send + Sync {
    /// Reads the password that an inventory names.
    fn read<'a>(&'a self, source: &'a Password) -> BoxFuture<'a, Result<SecretString, SecretError>>;

    /// Asks a person.
    fn ask<'a>(&'a self, request: &'a Request<'a>) -> BoxFuture<'a, Typed>;
}

#[derive(Debug, thiserror::Error)]
pub(super) enum NoPassword {
    #[error("{0}: a password is required")]
    Required(Method),
    #[error("a password is required, and `become_password` cannot be read: {0}")]
    Unreadable(Arc<SecretError>),
    #[error("the password was not tried, because {} rejected it", hosts.join(" and "))]
    Spent { hosts: Vec<String> },
    #[error("the password of {user} was rejected")]
    Rejected { user: String },
    #[error("the password of {user} was rejected twice; a third attempt could lock the account")]
    RejectedTwice { user: String },
}

/// A password, and what hosts have answered to it. There is one for each text.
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
    /// The permission to send it. Until a host has accepted it, one host tries at a time, and writes down the result.
    pub(super) async fn trial(&self) -> Result<Option<MutexGuard<'_, Trials>>, NoPassword> {
        let trials = self.trials.lock().await;
        if !trials.accepted && trials.rejected_by.len() >= MAX_FAILURES {
            return Err(NoPassword::Spent { hosts: trials.rejected_by.clone() });
        }
        Ok(Some(trials).filter(|trials| !trials.accepted))
    }
}

/// What is known of an account. The maps are by the user to become: sudo may treat each differently.
#[derive(Default)]
pub(super) struct History {
    /// The users for whom the host prompts.
    pub(super) prompts: HashSet<String>,
    /// The program cannot be asked whether it wants a password: `-n` counts as a failed login.
    pub(super) always_prompt: bool,
    pub(super) accepted: IndexMap<String, Arc<Candidate>>,
    pub(super) rejected: Vec<Arc<Candidate>>,
    /// Why the attempts failed that were neither accepted nor rejected. The host may have counted them.
    pub(super) failed: HashMap<String, Vec<String>>,
    typed: Option<Arc<Candidate>>,
}

impl History {
    pub(super) fn fail(&mut self, user: &str, why: String) {
        self.failed.entry(user.to_owned()).or_default().push(why);
    }

    /// A failure, if the account has had too many to try again. What has worked for a user goes on until it fails too.
    pub(super) fn given_up(&self, user: &str) -> Option<&String> {
        let own = self.failed.get(user).and_then(|failures| failures.last());
        let failures = self.rejected.len() + self.failed.values().flatten().count();
        let others = self.failed.values().flatten().min().filter(|_| !self.accepted.contains_key(user));
        own.or(others).filter(|_| failures >= MAX_FAILURES)
    }

    fn has_rejected(&self, candidate: &Arc<Candidate>) -> bool {
        self.rejected.iter().any(|rejected| Arc::ptr_eq(rejected, candidate))
    }
}

#[derive(Default)]
struct Known {
    candidates: Vec<Arc<Candidate>>,
    accounts: HashMap<Account, Arc<Mutex<History>>>,
    /// What was typed last, by its owner.
    previous: HashMap<String, Arc<Candidate>>,
    /// What a person has chosen for all hosts, by its owner.
    shared: HashMap<String, Arc<Candidate>>,
}

type Read = Result<Arc<Candidate>, Arc<SecretError>>;

/// The passwords of a process. The default has none, and nobody to ask.
#[derive(Default)]
pub struct Passwords {
    provider: Option<Box<dyn Provider>>,
    /// For all hosts, from the command line.
    given: Option<SecretString>,
    known: sync::Mutex<Known>,
    /// Each source is read once, when a host first wants it.
    sources: Mutex<Vec<(Password, Read)>>,
    /// Held from a question until its answer was tried.
    turn: Mutex<()>,
}

impl fmt::Debug for Passwords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Passwords")
    }
}

impl Passwords {
    /// `given` is for all hosts for which the inventory has no password that works.
    pub fn new(provider: Box<dyn Provider>, given: Option<SecretString>) -> Self {
        Self { provider: Some(provider), given, ..Self::default() }
    }

    /// The history of an account, to be held during an attempt.
    pub(super) async fn history(&self, account: &Account) -> OwnedMutexGuard<History> {
        let history = Arc::clone(self.known.lock().accounts.entry(account.clone()).or_default());
        history.lock_owned().await
    }

    /// The password to try for becoming `user`, or why there is none. Asks nobody.
    pub(super) async fn choose(
        &self,
        account: &Account,
        history: &History,
        user: &str,
        source: Option<&Password>,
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

    /// Waits for the turn to ask.
    pub(super) async fn turn(&self) -> MutexGuard<'_, ()> {
        self.turn.lock().await
    }

    /// Asks a person for the password of an account. Returns whether there was an answer.
    pub(super) async fn ask(&self, account: &Account) -> bool {
        let mut history = self.history(account).await;
        let Some(provider) = self.provider.as_ref().filter(|_| history.rejected.len() < MAX_FAILURES) else {
            return false;
        };
        let previous = self.known.lock().previous.get(&account.user).cloned();
        let previous = match previous {
            Some(last) if !history.has_rejected(&last) && last.trials.lock().await.accepted => Some(last),
            _ => None,
        };
        let request =
            Request { account, after_rejection: !history.rejected.is_empty(), has_previous: previous.is_some() };
        match (provider.ask(&request).await, previous) {
            (Typed::Password(text), _) => {
                let typed = self.candidate(text);
                // a person may know better than the hosts that rejected it
                typed.trials.lock().await.rejected_by.truncate(MAX_FAILURES - 1);
                self.known.lock().previous.insert(account.user.clone(), Arc::clone(&typed));
                history.typed = Some(typed);
            }
            (Typed::Previous, Some(previous)) => drop(self.known.lock().shared.insert(account.user.clone(), previous)),
            _ => return false,
        }
        true
    }

    async fn read(&self, source: Option<&Password>) -> Option<Read> {
        let (source, provider) = (source?, self.provider.as_ref()?);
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
