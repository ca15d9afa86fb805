//! The controller's end of the protocol with one runner.
//!
//! A session serves one request at a time. Do not reuse it after an error: its position in the stream is unknown.

use std::fmt::Write as _;
use std::sync::LazyLock;
use std::time::Duration;

use tokio::io::{AsyncWrite, AsyncWriteExt as _};
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::channel::{Channel, MIXED, NoGreeting, not_linux};
use super::frame::{self, Frame, Kept, Reader, WorkExit};
use super::host_reader::CommandAnswer;
use super::lock::{self, LockResult, LockTicket};
use super::quote::{value, word};
use super::work::WorkStart;
use super::{ConnectOptions, FencedUnit, LinkError, LinkFacts, log};
use refloat_base::{crash, ids};

/// The runner script, stripped of indentation and comments, since it is sent with every connection.
/// The script may contain ` # ` only before a comment.
static RUNNER: LazyLock<String> = LazyLock::new(|| {
    let text = concat!(include_str!("assets/ready.sh"), include_str!("assets/runner.sh"));
    let lines = text.lines().map(str::trim_start).filter(|line| !line.starts_with('#'));
    let code = lines.filter_map(|line| line.split(" # ").next().map(str::trim_end));
    code.filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
});

/// Maximum bytes to keep of each output stream of an `ask`.
pub const ASK_CAP: usize = 16 << 20;

/// How long a host may stay silent after a request's timeout before the link counts as lost.
const SLACK: Duration = Duration::from_secs(30);

/// The longest that stderr written before the greeting may lag behind it.
const APART: Duration = Duration::from_secs(5);

/// A runner's greeting.
#[derive(Clone, Debug)]
pub(super) struct Hello {
    pub facts: LinkFacts,
    /// The folder for claims, which may not exist yet.
    pub spool: String,
}

#[derive(Clone, Debug)]
pub(super) struct RunnerOptions {
    pub run: String,
    pub shell: Option<String>,
    pub path: Option<String>,
    pub only_reads: bool,
}

impl RunnerOptions {
    /// Steps use the runner's own shell unless the host sets another.
    pub(super) fn new(run: &ids::RunId, connect: &ConnectOptions, shell: &str) -> Self {
        let shell = connect.shell.clone().or_else(|| Some(shell.to_owned()));
        Self { run: run.to_string(), shell, path: connect.path.clone(), only_reads: connect.only_reads }
    }
}

/// A rendered request for claimed work.
pub(super) struct Order<'a> {
    pub key: &'a str,
    /// The host boot that it may start on; `None` means the boot in the runner's greeting.
    pub boot: Option<&'a str>,
    pub deadline: u64,
    pub timeout: Duration,
    pub grace: Duration,
    pub idle: Option<Duration>,
    pub text: String,
    pub stdin: String,
    /// Lines `W PATH`.
    pub scratch: String,
    /// Lines `F PATH` and `J UNIT`.
    pub logs: String,
    /// The path of the shared lock, if we must hold that too.
    pub shared: String,
    /// The lock that we must hold, formatted by [`lock::line`].
    pub fence: Option<String>,
    pub sources: &'a [log::LogSource],
}

/// An `ask` that was sent, but whose answer is not read yet.
struct Asked {
    text: String,
    token: String,
    limit: Duration,
}

/// A running runner.
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts about it")]
pub(super) struct Session {
    input: Box<dyn AsyncWrite + Send + Unpin>,
    output: Reader,
    errors: Reader,
    nonce: String,
    number: u64,
    /// Whether the last answer was read in full, so that another request may follow.
    pub(super) in_step: bool,
    /// Whether a request has timed out. A process may outlive that, and print into the next answer.
    pub(super) timed_out: bool,
    /// Whether it was sent work, and so may have scratch files to remove.
    pub(super) has_worked: bool,
    /// Whether the connection was made for this runner.
    pub(super) is_first: bool,
    pub(super) hello: Hello,
    /// The lock that the runner already has open and checks by itself.
    fence: Option<String>,
    /// An `ask` pipelined after a lock, for the next [`Session::ask`].
    ahead: Option<Asked>,
    _guard: Box<dyn Send + Sync>,
}

impl Session {
    /// Sends the runner script and waits for its greeting. Discards earlier output of the login shell.
    pub(super) async fn greet(channel: Channel, terms: &RunnerOptions, patience: Duration) -> Result<Self, NoGreeting> {
        let Channel { mut input, output, errors, guard } = channel;
        let nonce = ids::nonce();
        let mut output = Reader::new(output);
        let mut errors = Reader::new(errors);
        let head = format!(
            "set -- {nonce} {} {} {} {}\n{}\n",
            terms.run,
            word(terms.shell.as_deref().unwrap_or("")),
            word(terms.path.as_deref().unwrap_or("")),
            if terms.only_reads { "reads" } else { "changes" },
            *RUNNER
        );
        let greeting = async {
            crash::point("before a runner");
            // Ignore write errors: a login that exits at once closes stdin, and its output explains why.
            let _ = input.write_all(head.as_bytes()).await;
            let _ = input.flush().await;
            crash::point("after a runner");
            let mut mixed = false;
            loop {
                let line = output.line().await.ok()?;
                // the runner writes the nonce to stderr first, so seeing it here means that the streams are merged
                mixed |= line.ends_with(nonce.as_bytes());
                if let Some(hello) = greeting(&line, &nonce) {
                    return Some(if mixed { Err(MIXED.to_owned()) } else { Ok(hello) });
                }
                if let Some((_, system)) = String::from_utf8_lossy(&line).split_once(&format!("{nonce} O ")) {
                    return Some(Err(not_linux(system)));
                }
            }
        };
        let drained = async { while errors.rest().len() < 64 << 10 && errors.fill().await.unwrap_or(false) {} };
        let hello = tokio::select! {
            hello = timeout(patience, greeting) => hello,
            () = async { drained.await; std::future::pending::<()>().await } => unreachable!("pending"),
        };
        match hello {
            Ok(Some(Ok(hello))) => {
                let mark = format!("{nonce}\n");
                let mut noise = Kept::new(0);
                if !matches!(timeout(APART, errors.until(mark.as_bytes(), &mut noise)).await, Ok(Ok(()))) {
                    return Err(NoGreeting::unfit(MIXED.to_owned()));
                }
                let fence = None;
                let ahead = None;
                Ok(Self {
                    input,
                    output,
                    errors,
                    nonce,
                    number: 0,
                    in_step: true,
                    timed_out: false,
                    has_worked: false,
                    is_first: false,
                    hello,
                    fence,
                    ahead,
                    _guard: guard,
                })
            }
            Ok(Some(Err(reason))) => Err(NoGreeting::unfit(reason)),
            hello => {
                let more = async { while errors.rest().len() < 64 << 10 && errors.fill().await.unwrap_or(false) {} };
                let _ = timeout(Duration::from_millis(500), more).await;
                // the nonce is not part of the host's message
                let stderr = String::from_utf8_lossy(errors.rest()).replace(&nonce, "").trim().to_owned();
                Err(NoGreeting::ended(stderr, hello.is_err()))
            }
        }
    }

    /// Runs a read-only script.
    pub(super) async fn ask(&mut self, text: &str, stdin: &str, limit: Duration) -> Result<CommandAnswer, LinkError> {
        if let Some(asked) = self.ahead.take_if(|asked| asked.text == text && stdin.is_empty()) {
            return self.answer(asked).await;
        }
        let (request, asked) = self.asking(text, stdin, limit).await?;
        self.write(&request).await?;
        self.answer(asked).await
    }

    /// Builds the next request as an `ask`.
    async fn asking(&mut self, text: &str, stdin: &str, limit: Duration) -> Result<(String, Asked), LinkError> {
        let number = self.next().await?;
        let token = ids::nonce();
        let body = body(number, text, stdin, &[]);
        let request = format!("ask {number} {token} {} {}\n{body}", centis(limit), body.len());
        Ok((request, Asked { text: text.to_owned(), token, limit }))
    }

    /// The number of the next request. Drains any unread pipelined answer first.
    async fn next(&mut self) -> Result<u64, LinkError> {
        if let Some(asked) = self.ahead.take() {
            self.answer(asked).await?;
        }
        self.number += 1;
        Ok(self.number)
    }

    async fn answer(&mut self, Asked { token, limit, .. }: Asked) -> Result<CommandAnswer, LinkError> {
        self.in_step = false;
        let begin = format!("{} B {}\n", self.nonce, self.number);
        let end = format!("\n{} {token} E {}", self.nonce, self.number);
        let mut out = Kept::new(ASK_CAP);
        let mut err = Kept::new(ASK_CAP);
        let both = async {
            tokio::try_join!(
                async {
                    let line = self.output.line().await?;
                    if line != begin.trim_end().as_bytes() {
                        frame::parse(&line, &self.nonce, self.number)?;
                        return Err(LinkError::lost("unexpected reply from the host"));
                    }
                    self.output.until(end.as_bytes(), &mut out).await?;
                    self.output.line().await
                },
                async {
                    self.errors.until(begin.as_bytes(), &mut Kept::new(0)).await?;
                    self.errors.until(end.as_bytes(), &mut err).await?;
                    self.errors.line().await
                }
            )
        };
        let (line, _) = timeout(limit.saturating_add(SLACK), both).await.map_err(|_| silent())??;
        let words = String::from_utf8_lossy(&line).into_owned();
        let mut words = words.split_ascii_whitespace();
        let exit = words.next().and_then(|w| w.parse().ok());
        let exit = exit.ok_or_else(|| LinkError::lost("unexpected reply from the host"))?;
        let timed_out = words.next() == Some("timeout");
        let cut_stdout = out.truncated;
        let cut_stderr = err.truncated;
        (self.in_step, self.timed_out) = (true, timed_out);
        Ok(CommandAnswer { exit, stdout: out.bytes(), stderr: err.bytes(), timed_out, cut_stdout, cut_stderr })
    }

    /// Starts claimed work or attaches to it. Also returns stdout and stderr if they came inline with the exit frame.
    pub(super) async fn run(
        &mut self,
        order: Order<'_>,
        started: Option<oneshot::Sender<WorkStart>>,
    ) -> Result<(WorkExit, Option<(Vec<u8>, Vec<u8>)>), LinkError> {
        self.next().await?;
        self.has_worked = true;
        let news = order.fence.filter(|fence| self.fence.as_ref() != Some(fence));
        let fence = news.as_deref().unwrap_or_default();
        let more = [("_W", &*order.scratch), ("_C", &*order.logs), ("_T", fence), ("_G", &*order.shared)];
        let body = body(self.number, &order.text, &order.stdin, &more);
        // omit the runner's own boot ID, since the shell reads byte by byte
        let other_boot = order.boot.filter(|boot| *boot != self.hello.facts.boot_id);
        let request = format!(
            "run {} {} {} {} {} {} {} {} {}\n{body}",
            self.number,
            order.key,
            other_boot.unwrap_or("="),
            order.deadline,
            centis(order.timeout),
            order.grace.as_secs().max(1),
            u8::from(started.is_some()),
            body.len(),
            order.idle.map_or(0, centis)
        );
        self.write(&request).await?;
        self.fence = news.or_else(|| self.fence.take());
        let limit = order.timeout.saturating_add(order.grace).saturating_add(SLACK);
        let mut started = started;
        loop {
            match timeout(limit, self.frame()).await.map_err(|_| silent())?? {
                Frame::Started { len } => {
                    let text = self.output.exact(len).await?;
                    let cursors = log::parse(order.sources, &String::from_utf8_lossy(&text))
                        .ok_or_else(|| LinkError::lost("unexpected reply from the host: no log position"))?;
                    if let Some(started) = started.take() {
                        let _ = started.send(WorkStart { cursors });
                    }
                }
                Frame::Ended(ended) if ended.inline => {
                    let len = |n: u64| usize::try_from(n).unwrap_or(usize::MAX);
                    let out = self.output.exact(len(ended.out)).await?;
                    let err = self.output.exact(len(ended.err)).await?;
                    self.in_step = true;
                    return Ok((ended, Some((out, err))));
                }
                Frame::Ended(ended) => {
                    self.in_step = true;
                    return Ok((ended, None));
                }
                // The session survives a refusal, unless the runner could not read the request and exits.
                Frame::Refused { reason } => {
                    self.in_step = reason != "body";
                    return Err(refusal(&reason, order.boot.is_some()));
                }
                Frame::Unknown { state, alive } => {
                    self.in_step = true;
                    return Err(LinkError::Unknown {
                        reason: unknown(&state, alive),
                        begun: true,
                        restarted: state == "B",
                    });
                }
                _ => return Err(LinkError::lost("unexpected reply from the host")),
            }
        }
    }

    /// Takes the host's lock, or reports its holder.
    pub(super) async fn lock(&mut self, ticket: &LockTicket) -> Result<LockResult, LinkError> {
        let request = self.locking(ticket, ticket.over.as_deref().unwrap_or("-")).await?;
        self.write(&request).await?;
        let frame = timeout(SLACK, self.frame()).await.map_err(|_| silent())??;
        self.locked(ticket, frame).await
    }

    /// Takes the lock if the host's disk has room, and pipelines the script of the next [`Session::ask`] in the same write.
    pub(super) async fn lock_ahead(
        &mut self,
        ticket: &LockTicket,
        text: &str,
        limit: Duration,
    ) -> Result<LockResult, LinkError> {
        let lock = self.locking(ticket, "+").await?;
        let number = self.number;
        let (ask, asked) = self.asking(text, "", limit).await?;
        self.write(&(lock + &ask)).await?;
        self.ahead = Some(asked);
        // leave stderr unread: it belongs to the pipelined answer
        let line = timeout(SLACK, self.output.line()).await.map_err(|_| silent())??;
        self.locked(ticket, frame::parse(&line, &self.nonce, number)?).await
    }

    /// Builds the next request as a `lock`.
    async fn locking(&mut self, ticket: &LockTicket, over: &str) -> Result<String, LinkError> {
        let number = self.next().await?;
        let owner = ticket.owner.replace(|c: char| c.is_control(), " ");
        Ok(format!("lock {number} {} {over} {}\n{owner}\n. {number}\n", ticket.token, owner.len() + 1))
    }

    async fn locked(&mut self, ticket: &LockTicket, frame: Frame) -> Result<LockResult, LinkError> {
        match frame {
            Frame::Lock { mut locked, len } => {
                let owner = self.output.exact(len).await?;
                match &mut locked {
                    LockResult::Held(holder) => holder.owner = String::from_utf8_lossy(&owner).into_owned(),
                    _ => self.fence = Some(lock::line(&self.hello.spool, &ticket.token)),
                }
                self.in_step = true;
                Ok(locked)
            }
            Frame::Refused { reason } => {
                self.in_step = reason != "body";
                Err(refusal(&reason, false))
            }
            _ => Err(LinkError::lost("unexpected reply from the host")),
        }
    }

    /// Ensures that a key that has not begun never will, and returns the key's state.
    pub(super) async fn fence(&mut self, key: &str) -> Result<FencedUnit, LinkError> {
        match self.plain("fence", key, Duration::ZERO).await? {
            Frame::State { state } if state == "X" => {}
            Frame::State { state } if state == "N" => return Ok(FencedUnit::Never),
            Frame::State { state } if state == "R" => return Ok(FencedUnit::Running),
            Frame::State { .. } => return Ok(FencedUnit::Lost),
            Frame::Refused { reason } => return Err(refusal(&reason, false)),
            _ => return Err(LinkError::lost("unexpected reply from the host")),
        }
        let Frame::Ended(ended) = self.plain("state", key, Duration::ZERO).await? else {
            return Err(LinkError::lost("unexpected reply from the host"));
        };
        if ended.inline {
            self.output.exact(usize::try_from(ended.out + ended.err).unwrap_or(usize::MAX)).await?;
        }
        Ok(FencedUnit::Ended { exit: ended.exit })
    }

    /// Sends a request without a body, and reads one frame.
    pub(super) async fn plain(&mut self, op: &str, words: &str, limit: Duration) -> Result<Frame, LinkError> {
        let number = self.next().await?;
        self.write(&format!("{op} {number} {words}\n. {number}\n")).await?;
        let frame = timeout(limit.saturating_add(SLACK), self.frame()).await.map_err(|_| silent())??;
        self.in_step = true;
        Ok(frame)
    }

    /// Reads the next frame. Drains stderr meanwhile, so that a full pipe cannot block the host.
    async fn frame(&mut self) -> Result<Frame, LinkError> {
        let drain = async {
            while self.errors.fill().await.unwrap_or(false) {
                self.errors.take();
            }
            std::future::pending::<()>().await;
        };
        let line = tokio::select! {
            line = self.output.line() => line?,
            () = drain => unreachable!("pending"),
        };
        frame::parse(&line, &self.nonce, self.number)
    }

    async fn write(&mut self, text: &str) -> Result<(), LinkError> {
        self.in_step = false;
        crash::point("before a request");
        let sent = async {
            self.input.write_all(text.as_bytes()).await?;
            self.input.flush().await
        };
        let sent = sent.await;
        crash::point("after a request");
        sent.map_err(|e| LinkError::lost(format!("writing to the host: {e}")))
    }
}

/// Encodes the body of a request. Empty variables are left out.
fn body(number: u64, text: &str, stdin: &str, more: &[(&str, &str)]) -> String {
    let mut line = "{ ".to_owned();
    for (name, text) in [("_B", text), ("_I", stdin)].iter().chain(more).filter(|(_, text)| !text.is_empty()) {
        let _ = write!(line, "{name}={} ", value(text));
    }
    let _ = writeln!(line, "_end='{number} {} {}'; return; }}", text.len(), stdin.len());
    line
}

fn greeting(line: &[u8], nonce: &str) -> Option<Hello> {
    let line = String::from_utf8_lossy(line);
    // the login may have printed a partial line first
    let (_, rest) = line.split_once(&format!("{nonce} K "))?;
    let words: Vec<&str> = rest.splitn(5, ' ').collect();
    let [boot, machine, up, shell, names] = words.as_slice() else { return None };
    // a login name may contain spaces, but no slash
    let at = names.find(" /")?;
    let login = &names[..at];
    let spool = &names[at + 1..];
    let facts = LinkFacts {
        boot_id: (*boot).to_owned(),
        machine_id: if *machine == "-" { String::new() } else { (*machine).to_owned() },
        login: login.to_owned(),
        uptime: Duration::from_millis(up.parse::<u64>().ok()? * 10),
        shell: (*shell).to_owned(),
    };
    Some(Hello { facts, spool: spool.to_owned() })
}

/// Converts to hundredths of a second, clamped between 1 and a few centuries so that no shell's arithmetic overflows.
fn centis(time: Duration) -> u64 {
    u64::try_from(time.as_millis() / 10).unwrap_or(u64::MAX).clamp(1, 1_000_000_000_000)
}

fn silent() -> LinkError {
    LinkError::lost("the host stopped responding")
}

/// Converts a refusal to an error. `again` means that the request was sent before and may have run then.
fn refusal(reason: &str, again: bool) -> LinkError {
    match reason {
        // the deadline came from a link made before this machine slept; a new link resyncs the clock
        "expired" => LinkError::lost("the request arrived too late"),
        "rebooted" if again => {
            let reason = "the host was restarted, and has no record of this step".to_owned();
            LinkError::Unknown { reason, begun: false, restarted: true }
        }
        _ => LinkError::NotStarted { reason: explain(reason) },
    }
}

fn unknown(state: &str, alive: bool) -> String {
    let why = if state == "B" { "the host was restarted" } else { "its supervisor there was killed" };
    let left = if alive { "; some of its processes still run" } else { "" };
    format!("the step was started, but {why} before its end was recorded{left}")
}

pub(super) fn explain(reason: &str) -> String {
    match reason {
        "nospool" => "refloat cannot write to its folder on the host (~/.refloat, or /var/tmp/.refloat-UID without a home): the disk is full or read-only, or the name is taken".to_owned(),
        "elsewhere" => "another run is locking the host: try again".to_owned(),
        "spoolnotours" => "refloat's folder on the host (~/.refloat, or /var/tmp/.refloat-UID without a home) is a link or belongs to another user: find out who made it, and remove it".to_owned(),
        "rebooted" => "the host was restarted since refloat connected".to_owned(),
        "fenced" => "the step was cancelled before it started".to_owned(),
        "taken" => "another run has taken over the host, so this one can change nothing there".to_owned(),
        "unlocked" => "this run no longer holds the lock of the host: another run took it over and has ended, or the lock was removed; refloat resume takes it again".to_owned(),
        "nosetsid" => "the host has no setsid program".to_owned(),
        "body" => "the request arrived incomplete".to_owned(),
        other => other.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_runner_has_as_many_characters_as_bytes_in_every_locale() {
        assert!(RUNNER.is_ascii());
    }
}
