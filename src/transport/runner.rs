//! Implements `Link` on top of runners, for any kind of channel.

mod shared;

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::sync::{OnceCell, Semaphore, oneshot};
use tokio::time::Instant;

use super::LinkError;
use super::bulk::Streaming;
use super::channel::Opener;
use super::frame::{Frame, WorkExit};
use super::host_reader::{CommandAnswer, DialResult, HostCommand, HostReader};
use super::link::{BulkStream, ClaimCleanup, FencedUnit, Link, LinkFacts, OutputTail};
use super::lock::{self, LockListing, LockResult, LockTicket, RunRecord};
use super::log;
use super::pool::Pool;
use super::ports::Forbidden;
use super::quote;
use super::session::{self, Order, RunnerOptions, Session};
use super::shells::{Access, Shells};
use super::terminal::ShellEntrance;
use super::trace;
use super::tunnel::Tunnels;
use super::work::{UnitWork, WorkResult, WorkStart};
use refloat_base::BoxFuture;
use refloat_base::ids::UnitKey;
use refloat_base::permit::Permit;
use refloat_base::privilege::BecomeMethod;
use refloat_base::sync::Mutex;

/// The maximum number of concurrent bulk channels in each direction.
const BULKS: usize = 3;

/// How late a request may reach the host and still start work.
const LATENESS: Duration = Duration::from_mins(1);

/// The time allowed for a further shell to start on an open connection. A struggling host is slow, which is not a refusal;
/// the transport itself detects dead connections.
const PATIENCE: Duration = Duration::from_secs(20);

pub(super) struct RunnerLink {
    name: String,
    facts: LinkFacts,
    since: Instant,
    opener: Arc<dyn Opener>,
    pool: Pool,
    path: Option<String>,
    /// The login user's folder for claims and the lock.
    root: String,
    /// The token with which this run has locked the host.
    token: OnceLock<String>,
    /// Whether `lock_ahead` took the lock, and `lock` has not reported that yet.
    locked_ahead: AtomicBool,
    shares_lock: AtomicBool,
    /// Root's folder for claims and the lock, once a shared lock has needed it; `None` if root is out of reach.
    shared: OnceCell<Option<String>>,
    bulks: Arc<Semaphore>,
    /// Separate from `bulks`, so that copies, which hold one permit of each, cannot deadlock.
    feeds: Arc<Semaphore>,
    /// The users that may have claimed work: the login user, and all others that this link has worked as.
    workers: Mutex<BTreeSet<Option<String>>>,
    /// The authors' commands that are running, by key, each with its user and the path of its record.
    running: Mutex<HashMap<String, (Option<String>, String)>>,
    /// Serializes `tail` requests, so that they share one runner.
    tailing: tokio::sync::Mutex<()>,
    finished: AtomicBool,
    forbidden: Forbidden,
    tunnels: Tunnels,
    /// Whether the host lacks sudo, so that work for root runs as the login user.
    no_sudo: bool,
}

impl RunnerLink {
    pub(super) fn new(
        access: Access,
        opener: Arc<dyn Opener>,
        first: Session,
        terms: RunnerOptions,
        shell: String,
    ) -> Self {
        let facts = first.hello.facts.clone();
        let path = terms.path.clone();
        let root = first.hello.spool.clone();
        let name = access.host.clone();
        let workers = BTreeSet::from_iter((!terms.only_reads).then_some(None));
        let pool = Pool::new(first, terms, Shells::new(access, facts.login.clone(), shell), PATIENCE);
        Self {
            name,
            facts,
            since: Instant::now(),
            opener,
            pool,
            path,
            root,
            token: OnceLock::new(),
            locked_ahead: AtomicBool::new(false),
            shares_lock: AtomicBool::new(false),
            shared: OnceCell::new(),
            bulks: Arc::new(Semaphore::new(BULKS)),
            feeds: Arc::new(Semaphore::new(BULKS)),
            workers: Mutex::new(workers),
            running: Mutex::default(),
            tailing: tokio::sync::Mutex::default(),
            finished: AtomicBool::new(false),
            forbidden: Forbidden::default(),
            tunnels: Tunnels::default(),
            no_sudo: false,
        }
    }

    /// Adapts the link to a container, which often has no sudo.
    pub(super) async fn of_a_container(mut self, pod: Option<super::PodContainer>) -> Result<Self, LinkError> {
        self.tunnels.pod = pod;
        let ask = HostCommand { call: "sudo", ..HostCommand::script("command -v sudo >/dev/null") };
        self.no_sudo = self.pool.shells.method() == BecomeMethod::Sudo && self.do_ask(&ask).await?.exit != 0;
        Ok(self)
    }

    /// The user to become; `None` if that is the login user, or root on a host without sudo.
    fn user(&self, user: Option<&str>) -> Option<String> {
        user.filter(|user| *user != self.facts.login && !(self.no_sudo && *user == "root")).map(str::to_owned)
    }

    fn open_for_requests(&self) -> Result<(), LinkError> {
        if self.finished.load(Ordering::SeqCst) { Err(LinkError::lost("the connection is closed")) } else { Ok(()) }
    }

    async fn do_ask(&self, ask: &HostCommand) -> Result<CommandAnswer, LinkError> {
        self.open_for_requests()?;
        let text = ask.text("")?;
        let stdin = quote::stdin(&ask.stdin)?;
        let user = self.user(ask.user.as_deref());
        if ask.eager
            && let Some((mut session, _permit)) = self.pool.overflow(&*self.opener, &user).await
        {
            return session.ask(&text, &stdin, ask.timeout).await;
        }
        let mut lease = self.pool.lease(&*self.opener, &user).await?;
        let answer = lease.session.ask(&text, &stdin, ask.timeout).await?;
        self.pool.put(&user, lease);
        Ok(answer)
    }

    async fn do_claim(
        &self,
        key: String,
        work: &UnitWork,
        started: Option<oneshot::Sender<WorkStart>>,
    ) -> Result<WorkResult, LinkError> {
        self.open_for_requests()?;
        let user = self.user(work.user.as_deref());
        let token = self.fence(user.as_deref()).await?;
        let shared = self.shared_fence(user.as_deref()).await?;
        let stdin = quote::stdin(&work.stdin)?;
        let (scratch, logs) = lines(work)?;
        let mut lease = self.pool.lease(&*self.opener, &user).await?;
        let spool = format!("{}/{}", lease.session.hello.spool, self.pool.run());
        let text = match work.text(&kept(&spool, &work.kept)) {
            Ok(text) => text,
            Err(error) => {
                self.pool.put(&user, lease);
                return Err(error);
            }
        };
        self.workers.lock().insert(user.clone());
        let deadline = self.facts.uptime + self.since.elapsed() + LATENESS;
        let order = Order {
            key: &key,
            boot: work.boot.as_deref(),
            deadline: u64::try_from(deadline.as_millis() / 10).unwrap_or(0),
            timeout: work.timeout,
            grace: work.grace,
            idle: work.idle,
            text,
            stdin,
            scratch,
            logs,
            shared,
            fence: token.map(|token| lock::line(&self.root, token)),
            sources: &work.cursors,
        };
        if work.call.is_empty() && !work.secret {
            self.running.lock().insert(key.clone(), (user.clone(), format!("{spool}/{key}")));
        }
        let ran = lease.session.run(order, started).await;
        self.running.lock().remove(&key);
        self.pool.shells.changed();
        self.pool.put(&user, lease);
        let (ended, output) = ran?;
        let (stdout, stderr) = match output {
            Some(both) => both,
            None => self.fetch(user.as_ref(), &format!("{spool}/{key}"), &ended, work.cap).await?,
        };
        let WorkExit { exit, timed_out, idle, cancelled, background, millis, cut, out, err, .. } = ended;
        let mut omitted = [out, err];
        for (omitted, kept) in omitted.iter_mut().zip([&stdout, &stderr]) {
            *omitted = omitted.saturating_sub(kept.len() as u64);
        }
        if cut && omitted == [0, 0] {
            // a full disk prevents counting; assume that stdout was cut, since stderr is seldom long
            omitted[0] = 1;
        }
        let truncated = omitted != [0, 0];
        Ok(WorkResult { exit, stdout, stderr, timed_out, idle, cancelled, truncated, omitted, background, millis })
    }

    /// The last bytes of both streams of a running command.
    async fn do_tail(&self, key: &UnitKey, bytes: usize) -> Result<OutputTail, LinkError> {
        let running = self.running.lock().get(&key.to_string()).cloned();
        let Some((user, record)) = running else { return Ok(OutputTail::default()) };
        let script = format!(
            r#"f={}
            {{ tail -c {bytes} <"$f.o"; tail -c {bytes} <"$f.e" >&3; }} 3>&2 2>/dev/null
            [ -s "$f.e" ] && {{ [ ! -s "$f.o" ] || [ "$f.e" -nt "$f.o" ]; }}"#,
            quote::word(&record)
        );
        let text = HostCommand { script, ..HostCommand::default() }.text("")?;
        let stdin = quote::stdin(&[])?;
        let _turn = self.tailing.lock().await;
        self.open_for_requests()?;
        let mut lease = self.pool.spare(&*self.opener, &user).await?;
        let answer = lease.session.ask(&text, &stdin, Duration::from_secs(10)).await?;
        self.pool.put(&user, lease);
        Ok(OutputTail { stdout: answer.stdout, stderr: answer.stderr, stderr_is_newer: answer.exit == 0 })
    }

    /// The token that this user's runner must find in the host's lock, if this run holds it.
    async fn fence(&self, user: Option<&str>) -> Result<Option<&str>, LinkError> {
        let Some(token) = self.token.get() else { return Ok(None) };
        if matches!(user, None | Some("root")) {
            return Ok(Some(token));
        }
        // other users cannot read the lock's folder, so check as the login user
        let ask = HostCommand { script: lock::check(&self.root, token), ..HostCommand::default() };
        if self.do_ask(&ask).await?.exit != 0 {
            return Err(LinkError::NotStarted { reason: session::explain("taken") });
        }
        Ok(None)
    }

    async fn do_lock_ahead(&self, ticket: &LockTicket, ask: &HostCommand) -> Result<(), LinkError> {
        self.open_for_requests()?;
        let text = ask.text("")?;
        let mut lease = self.pool.lease(&*self.opener, &None).await?;
        let locked = lease.session.lock_ahead(ticket, &text, ask.timeout).await;
        self.pool.put(&None, lease);
        if locked? == LockResult::Taken {
            self.holds(&ticket.token);
            self.locked_ahead.store(true, Ordering::SeqCst);
        }
        Ok(())
    }

    async fn do_lock(&self, ticket: &LockTicket) -> Result<LockResult, LinkError> {
        self.open_for_requests()?;
        if self.locked_ahead.swap(false, Ordering::SeqCst) {
            return Ok(LockResult::Taken);
        }
        let own = self.lock_as(None, ticket).await?;
        if matches!(own, LockResult::Held(_)) {
            return Ok(own);
        }
        self.holds(&ticket.token);
        self.lock_shared(ticket, own).await
    }

    async fn lock_as(&self, user: Option<String>, ticket: &LockTicket) -> Result<LockResult, LinkError> {
        let mut lease = self.pool.lease(&*self.opener, &user).await?;
        let locked = lease.session.lock(ticket).await;
        self.pool.put(&user, lease);
        locked
    }

    async fn do_fence(&self, key: &UnitKey, user: Option<&str>) -> Result<FencedUnit, LinkError> {
        self.open_for_requests()?;
        let user = self.user(user);
        let mut lease = self.pool.extra(&*self.opener, &user).await?;
        let record = lease.session.fence(&key.to_string()).await;
        self.pool.put(&user, lease);
        record
    }

    /// Fetches output that was too large for the exit frame, over a bulk channel.
    async fn fetch(
        &self,
        user: Option<&String>,
        file: &str,
        ended: &WorkExit,
        cap: u64,
    ) -> Result<(Vec<u8>, Vec<u8>), LinkError> {
        let mut streams = Vec::new();
        for (name, size) in [("o", ended.out), ("e", ended.err)] {
            if size == 0 && !ended.cut {
                streams.push(Vec::new());
                continue;
            }
            let head = cap - cap / 2;
            let tail = cap / 2;
            let script = format!(
                "f={}.{name}; if [ -e \"$f.h\" ]; then head -c {head} <\"$f.h\"; tail -c {tail} <\"$f\"
                elif [ {size} -le {cap} ]; then head -c {size} <\"$f\"
                else head -c {head} <\"$f\"; head -c {size} <\"$f\" | tail -c {tail}; fi",
                quote::word(file)
            );
            let ask = HostCommand { script, user: user.cloned(), ..HostCommand::default() };
            let (end, bytes) = match self.whole(&ask).await {
                // The server allows no further channel, so fall back to a runner.
                Err(LinkError::Channel { .. }) => self.do_ask(&ask).await.map(|mut end| {
                    let bytes = std::mem::take(&mut end.stdout);
                    (end, bytes)
                }),
                fetched => fetched,
            }
            .map_err(|e| LinkError::lost(format!("the work ended with {}, its output: {e}", ended.exit)))?;
            if end.exit != 0 {
                return Err(LinkError::lost(format!(
                    "the work ended with {}, its output could not be fetched: {}",
                    ended.exit,
                    String::from_utf8_lossy(&end.stderr).trim()
                )));
            }
            streams.push(bytes);
        }
        let err = streams.pop().unwrap_or_default();
        Ok((streams.pop().unwrap_or_default(), err))
    }

    /// Reads a bulk channel to its end.
    async fn whole(&self, ask: &HostCommand) -> Result<(CommandAnswer, Vec<u8>), LinkError> {
        let mut bulk = self.do_bulk(ask).await?;
        let mut bytes = Vec::new();
        loop {
            let more = bulk.next().await?;
            if more.is_empty() {
                return Ok((bulk.end().await?, bytes));
            }
            bytes.extend_from_slice(&more);
        }
    }

    async fn do_bulk(&self, ask: &HostCommand) -> Result<Box<dyn BulkStream>, LinkError> {
        self.open_for_requests()?;
        let text = ask.text("")?;
        let user = self.user(ask.user.as_deref());
        let permit = Arc::clone(if ask.fed { &self.feeds } else { &self.bulks }).acquire_owned().await;
        let permit = permit.map_err(|_| LinkError::lost("the connection is closed"))?;
        let permit = Arc::new(permit);
        let start =
            |channel| Streaming::start(channel, Arc::clone(&permit), &text, self.path.as_deref(), ask, PATIENCE);
        Ok(Box::new(self.pool.shells.open(&*self.opener, user.as_deref(), start).await?))
    }

    async fn do_cancel(&self, key: &UnitKey, grace: Duration) -> Result<(), LinkError> {
        self.open_for_requests()?;
        let users = self.workers.lock().clone();
        let words = format!("{key} {}", grace.as_secs().max(1));
        for user in users {
            let mut lease = self.pool.extra(&*self.opener, &user).await?;
            match lease.session.plain("cancel", &words, grace + Duration::from_secs(30)).await? {
                Frame::Cancelled { left: false } => self.pool.put(&user, lease),
                Frame::Cancelled { left: true } => {
                    let reason = "some of its processes survived SIGKILL".to_owned();
                    return Err(LinkError::Unknown { reason, begun: true, restarted: false });
                }
                Frame::Refused { reason } => return Err(LinkError::NotStarted { reason }),
                _ => return Err(LinkError::lost("unexpected reply from the host")),
            }
        }
        Ok(())
    }

    /// Sends a runner's last request. Returns whether it was answered.
    async fn last(&self, session: Result<Session, LinkError>, op: &str, token: &str) -> bool {
        let done = match session {
            Ok(mut session) => session.plain(op, token, Duration::ZERO).await.map(drop),
            Err(error) => Err(error),
        };
        if let Err(error) = &done {
            tracing::debug!(host = self.name, op, %error, "at the end of the link");
        }
        done.is_ok()
    }

    async fn do_finish(&self, claims: ClaimCleanup) -> bool {
        self.finished.store(true, Ordering::SeqCst);
        // the users whose folders have the lock
        let mut owners = Vec::from_iter(self.token.get().map(|_| None));
        if !owners.is_empty() && claims != ClaimCleanup::Keep && !matches!(self.shared_folder().await, Ok(None)) {
            owners.extend(self.root_user().map(Some));
        }
        let mut workers = self.workers.lock().clone();
        workers.extend(owners.iter().cloned());
        let mut sessions = self.pool.drain();
        let (op, users) = match claims {
            ClaimCleanup::Keep => ("forget", Vec::new()),
            ClaimCleanup::Free => ("forget", owners.clone()),
            ClaimCleanup::Leave => ("leave", workers.into_iter().collect()),
            ClaimCleanup::Hold => ("hold", workers.into_iter().collect()),
            ClaimCleanup::Halt => ("halt", workers.into_iter().collect()),
            ClaimCleanup::Remove => ("reap", workers.into_iter().collect()),
        };
        let mut heard = true;
        for user in users {
            let open = sessions.iter().position(|(of, _)| *of == user);
            let ready = match open {
                Some(n) => Ok(sessions.swap_remove(n).1),
                None => self.pool.extra(&*self.opener, &user).await.map(|lease| lease.session),
            };
            let token = if owners.contains(&user) { self.token.get() } else { None };
            let told = self.last(ready, op, token.map_or("", String::as_str)).await;
            // a user that sudo refuses has nothing to clean up
            heard &= told || user.is_some() && !owners.contains(&user);
        }
        for (_, session) in sessions.into_iter().filter(|(_, session)| session.has_worked) {
            self.last(Ok(session), "forget", "").await;
        }
        self.opener.close().await;
        heard
    }
}

impl HostReader for RunnerLink {
    fn ask<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>> {
        trace::request(&self.name, ("ask", ask.label()), Box::pin(self.do_ask(ask)), |end| format!("exit {}", end.exit))
    }

    fn tunnel<'a>(
        &'a self,
        address: &'a str,
        tls: bool,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Option<DialResult>, LinkError>> {
        Box::pin(self.tunnels.open((self, &*self.opener), address, tls, timeout))
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        let dialed = Box::pin(async move {
            self.open_for_requests()?;
            if let Some(why) = self.forbidden.why(address) {
                return Ok(DialResult::Forbidden(why));
            }
            let dialed = self.opener.dial(address, timeout).await?;
            self.forbidden.learn(address, &dialed);
            Ok(dialed)
        });
        let summary =
            |dialed: &DialResult| if matches!(dialed, DialResult::Open(_)) { "open" } else { "not open" }.to_owned();
        trace::request(&self.name, ("dial", address), dialed, summary)
    }
}

impl Link for RunnerLink {
    fn host(&self) -> &str {
        &self.name
    }

    fn facts(&self) -> &LinkFacts {
        &self.facts
    }

    fn look(&self) -> &dyn HostReader {
        self
    }

    fn claim<'a>(
        &'a self,
        permit: &'a Permit,
        work: &'a UnitWork,
        started: Option<oneshot::Sender<WorkStart>>,
    ) -> BoxFuture<'a, Result<WorkResult, LinkError>> {
        let key = permit.key();
        let key = if work.part.is_empty() { key.to_string() } else { format!("{key}-{}", work.part) };
        let done = Box::pin(self.do_claim(key, work, started));
        trace::request(&self.name, ("run", work.command.label()), done, |end| format!("exit {}", end.exit))
    }

    fn tail<'a>(&'a self, key: &'a UnitKey, bytes: usize) -> BoxFuture<'a, Result<OutputTail, LinkError>> {
        Box::pin(self.do_tail(key, bytes))
    }

    fn become_user<'a>(&'a self, user: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        let opened = Box::pin(async move {
            let other = self.user(Some(user));
            let lease = self.pool.shells.asking(user, || self.pool.lease(&*self.opener, &other)).await?;
            self.pool.put(&other, lease);
            Ok(())
        });
        trace::request(&self.name, ("become", user), opened, |()| "done".to_owned())
    }

    fn entrance(&self, user: Option<&str>) -> Option<ShellEntrance> {
        let user = self.user(user).map(|user| (self.pool.shells.method(), user));
        Some(ShellEntrance { door: self.opener.door()?, user, path: self.path.clone() })
    }

    fn worked_as(&self, user: Option<&str>) {
        self.workers.lock().insert(self.user(user));
    }

    fn lock<'a>(&'a self, ticket: &'a LockTicket) -> BoxFuture<'a, Result<LockResult, LinkError>> {
        trace::request(&self.name, ("lock", "host"), Box::pin(self.do_lock(ticket)), |_| "answered".to_owned())
    }

    fn lock_ahead<'a>(&'a self, ticket: &'a LockTicket, ask: &'a HostCommand) -> BoxFuture<'a, Result<(), LinkError>> {
        let tried = Box::pin(self.do_lock_ahead(ticket, ask));
        trace::request(&self.name, ("lock", "host"), tried, |()| "answered".to_owned())
    }

    fn holds(&self, token: &str) {
        let _ = self.token.set(token.to_owned());
    }

    fn share_lock(&self) {
        self.shares_lock.store(true, Ordering::SeqCst);
    }

    fn leave_record<'a>(&'a self, of: Option<&'a RunRecord>, text: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        trace::request(&self.name, ("lock", "record"), Box::pin(self.do_leave_record(of, text)), |()| "done".to_owned())
    }

    fn locks(&self) -> BoxFuture<'_, Result<LockListing, LinkError>> {
        trace::request(&self.name, ("lock", "read"), Box::pin(self.do_locks()), |_| "answered".to_owned())
    }

    fn cancel<'a>(&'a self, key: &'a UnitKey, grace: Duration) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(self.do_cancel(key, grace))
    }

    fn fence<'a>(&'a self, key: &'a UnitKey, user: Option<&'a str>) -> BoxFuture<'a, Result<FencedUnit, LinkError>> {
        Box::pin(self.do_fence(key, user))
    }

    fn bulk<'a>(&'a self, ask: &'a HostCommand) -> BoxFuture<'a, Result<Box<dyn BulkStream>, LinkError>> {
        trace::request(&self.name, ("stream", ask.label()), Box::pin(self.do_bulk(ask)), |_| "open".to_owned())
    }

    fn finish(&self, claims: ClaimCleanup) -> BoxFuture<'_, bool> {
        Box::pin(self.do_finish(claims))
    }
}

/// Shell text that sets `$refloat_kept` to the backup path of these units; empty if there are none.
fn kept(spool: &str, units: &[UnitKey]) -> String {
    if units.is_empty() {
        return String::new();
    }
    let paths: Vec<String> = units.iter().map(|unit| quote::word(&format!("{spool}/{unit}.kept"))).collect();
    format!("for refloat_kept in {}; do [ ! -e \"$refloat_kept\" ] || break; done\n", paths.join(" "))
}

/// The request lines for scratch paths and log sources.
fn lines(work: &UnitWork) -> Result<(String, String), LinkError> {
    let scratch = work.scratch.iter().map(|path| {
        if path.starts_with('/') && !path.contains(['\n', '\0']) {
            Ok(format!("W {path}\n"))
        } else {
            Err(LinkError::NotStarted { reason: format!("{path:?} is not an absolute path") })
        }
    });
    let logs = work.cursors.iter().map(|source| log::line(source).map(|line| line + "\n"));
    Ok((scratch.collect::<Result<_, _>>()?, logs.collect::<Result<_, _>>()?))
}
