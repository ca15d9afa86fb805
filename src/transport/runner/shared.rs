//! The lock that all logins share. It is root's own lock, taken beside that of the login.
//!
//! Root's folder of a run also has its `record.json`, and after a takeover `taken.kept`, which names the successor.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::RunnerLink;
use crate::LinkError;
use crate::host_reader::{CommandAnswer, HostCommand};
use crate::lock::{self, LockHolder, LockListing, LockResult, LockTicket, RunRecord};
use crate::quote::word;
use crate::session;

const READ: &str = include_str!("../assets/locks.sh");

/// Writes the file `$f` in the folder `$d`, so that it outlasts a loss of power. A full disk leaves the file as it was.
const WRITE: &str = r#"umask 077
cat >"$f~" && mv -f "$f~" "$f" || { rm -f "$f~"; exit 1; }
sync -- "$f" "$d" "${d%/*}" 2>/dev/null || :"#;

impl RunnerLink {
    /// Root, unless the login user is that or stands in for it.
    pub(super) fn root_user(&self) -> Option<String> {
        self.user(Some("root"))
    }

    /// The folder of the shared lock, if the run has one on this host.
    pub(super) async fn shared_folder(&self) -> Result<Option<&str>, LinkError> {
        if !self.shares_lock.load(Ordering::SeqCst) {
            return Ok(None);
        }
        let find = async || {
            let root = self.root_user();
            match self.pool.lease(&*self.opener, &root).await {
                Ok(lease) => {
                    let folder = lease.session.hello.spool.clone();
                    self.pool.put(&root, lease);
                    Ok(Some(folder))
                }
                Err(error @ (LinkError::Lost { .. } | LinkError::Channel { .. })) => Err(error),
                Err(_) => Ok(None),
            }
        };
        Ok(self.shared.get_or_try_init(find).await?.as_deref())
    }

    /// Takes the shared lock after the login's own, and returns the result of both.
    pub(super) async fn lock_shared(&self, ticket: &LockTicket, own: LockResult) -> Result<LockResult, LinkError> {
        let Some(folder) = self.shared_folder().await? else { return Ok(own) };
        let root = self.root_user();
        let shared = if root.is_some() { self.lock_as(root, ticket).await? } else { LockResult::Taken };
        let locked = match (own, shared) {
            (own, LockResult::Taken) => own,
            (LockResult::Over { running: own, .. }, LockResult::Over { run, running }) => {
                LockResult::Over { run, running: own + running }
            }
            (_, shared) => shared,
        };
        if let Some(run) = ticket.over.as_ref()
            && !matches!(locked, LockResult::Held(_))
        {
            // a run that has stopped holds no lock, and may have left its record
            let other = word(&format!("{folder}/{run}"));
            let own = word(&format!("{folder}/{}", self.pool.run()));
            let is_open = if matches!(locked, LockResult::Over { .. }) { "true" } else { r#"[ -f "$d/record.json" ]"# };
            let script = format!("rm -f {own}/taken.kept; d={other}; {is_open} || exit 0; f=$d/taken.kept; {WRITE}");
            // a full disk must not keep a run from taking over
            self.write_shared(script, self.pool.run()).await?;
        }
        Ok(locked)
    }

    /// The path of the shared lock that root's runner must check. For other users, who cannot read it, this checks it now.
    pub(super) async fn shared_fence(&self, user: Option<&str>) -> Result<String, LinkError> {
        let Some((token, root)) = self.token.get().zip(self.root_user()) else { return Ok(String::new()) };
        let Some(folder) = self.shared_folder().await? else { return Ok(String::new()) };
        if user == Some(&root) {
            return Ok(lock::file(folder));
        }
        let ask = HostCommand { script: lock::check(folder, token), user: Some(root), ..HostCommand::default() };
        if self.do_ask(&ask).await?.exit != 0 {
            return Err(LinkError::NotStarted { reason: session::explain("taken") });
        }
        Ok(String::new())
    }

    pub(super) async fn do_leave_record(&self, of: Option<&RunRecord>, text: &str) -> Result<(), LinkError> {
        let folder = match (of, self.shared_folder().await?) {
            (Some(of), _) => of.folder.clone(),
            (None, Some(folder)) => format!("{folder}/{}", self.pool.run()),
            (None, None) => return Ok(()),
        };
        // a run that was taken over can change nothing more, and its successor may have closed its record
        let has_right = if of.is_some() { "true" } else { r#"[ ! -e "$d/taken.kept" ]"# };
        let script = format!("d={}; {has_right} || exit 0; f=$d/record.json; {WRITE}", word(&folder));
        let answer = self.write_shared(script, text).await?;
        if answer.exit == 0 {
            return Ok(());
        }
        let why = String::from_utf8_lossy(&answer.stderr);
        Err(LinkError::NotStarted { reason: format!("the record cannot be written: {}", why.trim()) })
    }

    /// Gives a line to a script of root.
    async fn write_shared(&self, script: String, line: &str) -> Result<CommandAnswer, LinkError> {
        let stdin = format!("{line}\n").into_bytes();
        self.do_ask(&HostCommand { script, stdin, user: self.root_user(), ..HostCommand::default() }).await
    }

    pub(super) async fn do_locks(&self) -> Result<LockListing, LinkError> {
        let root = self.root_user();
        let user =
            if self.shares_lock.load(Ordering::SeqCst) || self.pool.has_idle(&root) { root.clone() } else { None };
        let script = format!("own={} run={}\n{READ}", word(&self.root), word(self.pool.run()));
        let answer = self.do_ask(&HostCommand { script, user, ..HostCommand::default() }).await?;
        parse(&answer)
    }
}

/// Reads the lines of `locks.sh`.
fn parse(answer: &CommandAnswer) -> Result<LockListing, LinkError> {
    if answer.exit != 0 || answer.timed_out || answer.cut_stdout {
        return Err(LinkError::Unknown { reason: "its locks cannot be read".into(), begun: false, restarted: false });
    }
    let mut locks = LockListing::default();
    let text = String::from_utf8_lossy(&answer.stdout);
    let mut folder = "";
    for (kind, rest) in text.lines().filter_map(|line| line.split_once(' ')) {
        match (kind, &rest.splitn(3, ' ').collect::<Vec<_>>()[..]) {
            ("lock", [run, age, owner]) => {
                let since = age.parse().ok().map(Duration::from_secs);
                locks.holders.push(LockHolder { run: (*run).into(), owner: (*owner).into(), since });
            }
            ("in", _) => folder = rest,
            ("record", [by, ..]) if locks.records.iter().all(|known| known.folder != folder) => {
                locks.records.push(RunRecord {
                    run: folder.rsplit('/').next().unwrap_or_default().to_owned(),
                    folder: folder.to_owned(),
                    text: rest[by.len()..].trim().to_owned(),
                    successor: (*by != "-").then(|| (*by).to_owned()),
                });
            }
            ("taken", [run]) => locks.successor = Some((*run).to_owned()),
            _ => {}
        }
    }
    Ok(locks)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_reading_is_not_unlocked() {
        let failed = [
            CommandAnswer { exit: 1, ..CommandAnswer::default() },
            CommandAnswer { timed_out: true, ..CommandAnswer::default() },
        ];
        assert!(failed.iter().all(|answer| parse(answer).is_err()));
        assert!(parse(&CommandAnswer::default()).is_ok_and(|locks| locks.holders.is_empty()));
    }
}
