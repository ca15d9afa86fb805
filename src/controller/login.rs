//! Identifies the user of a process: IDs from the kernel, names and groups from the user database.
//!
//! The login UID (`/proc/PID/loginuid`) survives `sudo` and `su`. A process without a login UID may choose it, so it is only
//! used to refuse users.

use std::time::Duration;

use super::env;
use refloat_base::process;
use refloat_runbook::Approvers;

/// The time limit for a directory service.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

/// Why a user may not approve.
#[derive(Debug, thiserror::Error)]
pub enum NotApprover {
    #[error("you logged in as uid {login}, but act as uid {uid}; approve from your own login, without sudo or su")]
    OtherLogin { login: u32, uid: u32 },
    #[error("cannot find uid {0} in the user database; check with: getent passwd {0}")]
    Unknown(u32),
    #[error("{0} is a system account; approve from your own login, without sudo or su")]
    System(String),
    #[error("{name} is not among the approvers: {approvers}")]
    NotListed { name: String, approvers: String },
    #[error("cannot read the groups of {0}; check with: id {0}")]
    Groups(String),
}

/// The user IDs behind this process: its own, and the one that logged in.
pub fn own_uids() -> Vec<u32> {
    let uid = rustix::process::geteuid().as_raw();
    std::iter::once(uid).chain(login_uid("self").filter(|login| *login != uid)).collect()
}

fn login_uid(process: &str) -> Option<u32> {
    let uid = std::fs::read_to_string(format!("/proc/{process}/loginuid")).ok()?.trim().parse().ok()?;
    (uid != u32::MAX).then_some(uid)
}

/// Refuses a process (a PID, or `self`) that runs as another user than the one who logged in.
pub fn check_own_login(process: &str, uid: u32) -> Result<(), NotApprover> {
    match login_uid(process).filter(|login| *login != uid) {
        Some(login) => Err(NotApprover::OtherLogin { login, uid }),
        None => Ok(()),
    }
}

/// An entry of the user database.
pub struct LocalAccount {
    pub name: String,
    uid: u32,
    shell: String,
}

impl LocalAccount {
    /// Refuses an ID without an entry: with user namespaces, one user has thousands of IDs.
    pub async fn find(uid: u32) -> Result<Self, NotApprover> {
        match entry("passwd", 2, &uid.to_string()).await.as_deref() {
            Some([name, .., shell]) => Ok(Self { name: name.clone(), uid, shell: shell.clone() }),
            _ => Err(NotApprover::Unknown(uid)),
        }
    }

    /// Refuses an account that is not among the approvers.
    pub async fn check(&self, approvers: &Approvers) -> Result<(), NotApprover> {
        let name = &self.name;
        if approvers.is_anyone() {
            if self.uid < first_personal_uid() || env::is_no_shell(&self.shell) {
                return Err(NotApprover::System(name.clone()));
            }
            return Ok(());
        }
        if approvers.users.contains(name) {
            return Ok(());
        }
        for group in &approvers.groups {
            if self.is_in(group).await? {
                return Ok(());
            }
        }
        Err(NotApprover::NotListed { name: name.clone(), approvers: approvers.who() })
    }

    async fn is_in(&self, group: &str) -> Result<bool, NotApprover> {
        let name = &self.name;
        let own = output("id", &["-G", "--", name]).await;
        let own = own.ok_or_else(|| NotApprover::Groups(name.clone()))?;
        let group = entry("group", 0, group).await.unwrap_or_default();
        Ok(group.get(2).is_some_and(|gid| own.split_whitespace().any(|own| own == gid)))
    }
}

fn first_personal_uid() -> u32 {
    let settings = std::fs::read_to_string("/etc/login.defs").unwrap_or_default();
    settings.lines().find_map(|line| line.trim().strip_prefix("UID_MIN")?.trim().parse().ok()).unwrap_or(1000)
}

/// The fields of the entry that has `key` in a column. The local file comes first, since a directory service may be part
/// of the outage; `getent` asks that service, which a static binary cannot.
async fn entry(database: &str, column: usize, key: &str) -> Option<Vec<String>> {
    let fields = |line: &str| line.split(':').map(str::to_owned).collect();
    let file = std::fs::read(format!("/etc/{database}")).unwrap_or_default();
    let local =
        String::from_utf8_lossy(&file).lines().find(|line| line.split(':').nth(column) == Some(key)).map(fields);
    if local.is_some() { local } else { output("getent", &[database, key]).await?.lines().next().map(fields) }
}

async fn output(program: &str, args: &[&str]) -> Option<String> {
    let ended = tokio::time::timeout(LOOKUP_TIMEOUT, process::piped(program).args(args).output()).await.ok()?.ok()?;
    ended.status.success().then(|| String::from_utf8_lossy(&ended.stdout).into_owned())
}
