//! A copy to one host, from the first check to the rename and its undo.
//!
//! A claim creates the staged file, which is removed when the connection ends. A stream fills it. Both ends checksum
//! their file, and the source must be unchanged. A second claim sets the owner, and the unit's own claim renames the
//! file. Any failure before the rename leaves the destination untouched.

use std::fmt::Write as _;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use crate::check::{CheckDepth, HostEffects, Prediction};
use crate::staging::{PLACE, SETTLE, replacement_note};
use crate::transfer::TransferSource;
use crate::{
    ActionError, ActionOutput, ActionResult, BuiltInScript, LogsToMark, PreparedAction, body, put_back, succeed,
};
use refloat_base::ids::UnitKey;
use refloat_base::sync::Mutex;
use refloat_base::words::bytes;
use refloat_base::{BoxFuture, task};
use refloat_template::Value;
use refloat_transport::{HostCommand, HostReader, HostWriter, LinkError, UnitWork, WorkResult};

use super::ends::{self, Fault, Found, Kind, Original, Receiver, Sender};
use super::scripts::{
    COMMIT, CREATE, DUPLICATE, FILLING, GONE, RECEIVE, RECEIVER, ROOM, SEAL, SEND, STAMP, UNDO, UNSTAGE, WRITTEN_TO,
};
use super::stream::{self, Moved, Relayed};

/// A lost connection removes the staged file, and the next round stages it again. Each round has its own part names,
/// because a host never runs the same part twice.
const ROUNDS: [Round; 4] = [
    Round { create: "stage", seal: "stage-seal", commit: "commit" },
    Round { create: "stage-2", seal: "stage-seal-2", commit: "commit-2" },
    Round { create: "stage-3", seal: "stage-seal-3", commit: "commit-3" },
    Round { create: "stage-4", seal: "stage-seal-4", commit: "commit-4" },
];

/// The part names of a unit in one round.
struct Round {
    create: &'static str,
    seal: &'static str,
    commit: &'static str,
}

/// A staged file, ready for the rename.
#[derive(Clone, Debug, Default)]
struct Staged {
    round: usize,
    /// The stamp of the staged file, or `same` if the destination is already correct.
    stamp: String,
    size: u64,
    /// The size of the replaced file.
    old_size: u64,
    kind: &'static str,
    sum: String,
}

/// A rendered copy.
#[derive(Debug)]
pub(super) struct Job {
    sender: Sender,
    receiver: Receiver,
    sha256: Option<String>,
    /// Empty if an earlier process staged the file.
    staged: Mutex<Staged>,
}

/// Cancellation and timeout of the staging.
struct Limits<'a> {
    writer: &'a HostWriter<'a>,
    /// The step's timeout and its deadline.
    total: Option<(Duration, Instant)>,
}

impl Limits<'_> {
    /// Awaits `work` until a cancel or the timeout. Only for reads and streams: a claim must not be dropped.
    async fn within<T>(&self, work: impl Future<Output = Result<T, Fault>>) -> Result<T, Fault> {
        let late = async {
            let Some((after, end)) = self.total else { return std::future::pending().await };
            sleep_until(end).await;
            after
        };
        let printed = ActionOutput::default();
        tokio::select! {
            biased;
            () = self.writer.interrupted() => {
                Err(ActionError::Cancelled { reason: "stopped before the copy was whole".to_owned(), printed: printed.into() }.into())
            }
            after = late => {
                let reason = "the copy is not whole; raise `timeout`, or remove it to go on while there is progress";
                Err(ActionError::TimedOut { after, reason: reason.to_owned(), printed: printed.into() }.into())
            }
            done = Box::pin(work) => done,
        }
    }
}

impl Job {
    pub(super) fn new(sender: Sender, receiver: Receiver, sha256: Option<String>) -> Self {
        Self { sender, receiver, sha256, staged: Mutex::default() }
    }

    /// The checksum of the source. Fails if it differs from the step's `sha256`.
    async fn source_sum(&self, source: &dyn HostReader, original: &Original, kind: Kind) -> Result<String, Fault> {
        let sum = self.sender.sum(source, original, kind).await?;
        match &self.sha256 {
            Some(wanted) if *wanted != sum => {
                Err(self.sender.blocked(&format!("{} has the SHA-256 {sum}, not {wanted}", self.sender.source.path)))
            }
            _ => Ok(sum),
        }
    }

    /// Whether the destination has the content of the source. Only files of the same size are read.
    async fn is_equal(
        &self,
        (look, source): (&dyn HostReader, &dyn HostReader),
        original: &Original,
        found: &Found,
    ) -> Result<bool, Fault> {
        if !may_be_equal(original, found) {
            return Ok(false);
        }
        let there = self.receiver.sum(look, &self.receiver.path, original.size, Kind::Sha256);
        let (wanted, there) = tokio::try_join!(self.source_sum(source, original, Kind::Sha256), there)?;
        Ok(wanted == there)
    }

    async fn predict(
        &self,
        look: &dyn HostReader,
        source: &dyn HostReader,
        depth: CheckDepth,
    ) -> Result<Prediction, Fault> {
        let found = self.receiver.look(look).await?;
        let original = match self.sender.look(source).await {
            Ok(original) => original,
            // report the destination's fault first: an earlier step may still create the source
            Err(fault) => return self.receiver.has_room(look, 0).await.and(Err(fault)),
        };
        let room = self.receiver.has_room(look, original.size).await;
        let compares = found.right && (depth == CheckDepth::Changes || room.is_err());
        let what = format!("{}, {}", self.summary(), bytes(original.size));
        if compares && self.is_equal((look, source), &original, &found).await? {
            return Ok(Prediction::Holds(what));
        }
        room?;
        if self.sha256.is_some() && depth == CheckDepth::Changes {
            self.source_sum(source, &original, Kind::Sha256).await?;
        }
        Ok(Prediction::WouldChange(match found.size {
            Some(size) => format!("copy {what}; replaces {}", bytes(size)),
            None => format!("copy {what}"),
        }))
    }

    /// Stages the copy, starting at round `first` and moving to the next round after each lost connection.
    async fn stage_from(&self, first: usize, writer: &HostWriter<'_>) -> Result<Staged, ActionError> {
        let limits =
            Limits { writer, total: self.receiver.patience.total.map(|total| (total, Instant::now() + total)) };
        let mut fault = Fault::Gone;
        for round in first..ROUNDS.len() {
            fault = match self.stage_in(round, &limits).await {
                Ok(staged) => {
                    writer.tell(None);
                    return Ok(staged);
                }
                Err(fault) => fault,
            };
            let lost = |error: &LinkError| matches!(error, LinkError::Lost { .. });
            match &fault {
                Fault::Source(error) | Fault::Other(ActionError::Link(error)) if lost(error) => {}
                Fault::Gone => {}
                _ => break,
            }
        }
        writer.tell(None);
        if !matches!(fault, Fault::Other(ActionError::Link(_))) {
            // if this fails, the file is removed when the connection ends
            let _ = self.unstage(writer).await;
        }
        Err(self.error(fault))
    }

    async fn stage_in(&self, round: usize, limits: &Limits<'_>) -> Result<Staged, Fault> {
        let writer = limits.writer;
let receiver = &self.receiver;
        let look = writer.look();
let source = writer.source().map_err(Fault::Source)?.look();
        let compared = limits.within(async {
            let (original, found) = tokio::try_join!(self.sender.look(source), receiver.look(look))?;
            writer.tell(may_be_equal(&original, &found).then_some("comparing checksums"));
            let equal = self.is_equal((look, source), &original, &found).await?;
            Ok((original, found, equal))
        });
        let (original, found, equal) = compared.await?;
        let size = original.size;
let old_size = found.size.unwrap_or(0);
        if equal && found.right {
            return Ok(Staged { round, stamp: "same".to_owned(), size, ..Staged::default() });
        }

        let staged = receiver.staged(&found.path, Some((writer.key(), round)));
        let script = receiver.script(("copy-create", &format!("sweep{ROOM}{CREATE}")), &staged, &[&size.to_string()]);
        let scratch = vec![staged.clone()];
let kept = vec![*writer.key()];
        claim(writer, UnitWork { part: ROUNDS[round].create, scratch, kept, ..receiver.command(script, 0).into() })
            .await?;

        let fast = self.sha256.is_none() && !equal && [original.fastest, found.fastest] == [Kind::Crc; 2];
        let kind = if fast { Kind::Crc } else { Kind::Sha256 };
        let is_here = self.sender.source.host == receiver.host
            && self.sender.command.user == receiver.command.user
            && (self.sender.command.cwd.is_none() || self.sender.command.cwd == receiver.command.cwd);
        // if only the owner or mode differs, copy locally
        let here = if equal { Some(&receiver.path) } else { is_here.then_some(&self.sender.path) };
        let filled = async {
            self.fill(writer, &staged, here.map(String::as_str), size).await?;
            writer.tell(Some("verifying the checksum"));
            receiver.sum(look, &staged, size, kind).await
        };
        let verified = limits.within(async {
            let (arrived, sum) = tokio::try_join!(filled, self.source_sum(source, &original, kind))?;
            if self.sender.look(source).await? != original {
                return Err(self.sender.changed());
            }
            if arrived != sum {
                let why = format!("the copy is corrupt: its checksum is {arrived}, and that of the source is {sum}");
                return Err(ActionError::failed(why).into());
            }
            Ok(sum)
        });
        let sum = verified.await?;

        writer.tell(Some("writing it to disk"));
        let bits = original.mode & receiver.inherited_bits;
        // a file that others cannot read is not opened to another group
        let for_another_group = if bits & 0o004 == 0 { bits & 0o700 } else { bits };
        let modes = [bits, for_another_group].map(|bits| format!("{bits:04o}"));
        let args = [modes[0].as_str(), original.group(), modes[1].as_str()];
        let script = receiver.script(("copy-seal", &format!("{SEAL}{SETTLE}{STAMP}")), &staged, &args);
        let sealed =
            claim(writer, UnitWork { part: ROUNDS[round].seal, ..receiver.command(script, size).into() }).await?;
        let stamp = String::from_utf8_lossy(&sealed.stdout).trim().to_owned();
        Ok(Staged { round, stamp, size, old_size, kind: kind.word(), sum })
    }

    /// Fills the staged file from the local path `here`, or else by relaying through this process.
    async fn fill(&self, writer: &HostWriter<'_>, staged: &str, here: Option<&str>, size: u64) -> Result<(), Fault> {
        let receiver = &self.receiver;
let moved = Moved::default();
        let counter = Arc::clone(&moved);
        // a separate task, so that each block does not wake the whole run
        let transfer = if let Some(path) = here {
            let script = receiver.script(("copy-duplicate", &format!("{FILLING}{DUPLICATE}")), staged, &[path]);
            let copier = writer.bulk(&receiver.command(script, size)).await?;
            task::spawn_owned(async move { Relayed::Receiver(stream::count(copier, counter).await) })
        } else {
            writer.tell(Some("waiting for its turn"));
            let source = writer.source().map_err(Fault::Source)?;
            let from = source.bulk(&self.sender.send()).await.map_err(Fault::Source)?;
            let script =
                receiver.script(("copy-receive", &format!("{FILLING}{RECEIVE}")), staged, &[&size.to_string()]);
            let to = writer.bulk(&HostCommand { fed: true, ..receiver.command(script, size) }).await?;
            task::spawn_owned(stream::relay(from, to, size, counter))
        };
        let ended = stream::watch(transfer, (&*moved, size), receiver.patience.idle, |line| writer.tell(Some(line)));
        match ended.await?.map_err(|error| ActionError::failed(error.to_string()))? {
            Relayed::Receiver(answer) => receiver.heard(answer?).map(drop),
            Relayed::Sender(answer) => {
                self.sender.heard(answer.map_err(Fault::Source)?).and(Err(self.sender.changed()))
            }
            Relayed::Longer => Err(self.sender.changed()),
        }
    }

    /// Renames the staged file, unless the host has already claimed this part.
    async fn commit(
        &self,
        writer: &HostWriter<'_>,
        part: &'static str,
        logs: LogsToMark,
    ) -> Result<WorkResult, ActionError> {
        let Staged { round, stamp, size, old_size, kind, sum } = self.staged.lock().clone();
        let staged = self.receiver.staged(&self.receiver.path, Some((writer.key(), round)));
        let script = self.receiver.script(("copy-commit", COMMIT), &staged, &[&stamp, &size.to_string(), kind, &sum]);
        let cursors = logs.sources;
let kept = vec![*writer.key()];
        let work = UnitWork { part, cursors, kept, ..self.receiver.command(script, old_size).into() };
        succeed(writer.run(&work, logs.noted).await?, &work)
    }

    /// Converts a fault to the step's error. The destination is untouched, so a lost link is not an unknown outcome.
    fn error(&self, fault: Fault) -> ActionError {
        let host = &self.sender.source.host;
        let unreachable = |reason| LinkError::Unreachable { reason }.into();
        match fault {
            Fault::Blocked(why, _) => ActionError::failed(why),
            Fault::Gone => unreachable("the connection was lost again and again".to_owned()),
            Fault::Source(LinkError::Lost { reason } | LinkError::Unreachable { reason }) => {
                unreachable(format!("the source {host}: {reason}"))
            }
            Fault::Source(error @ (LinkError::SudoRefused { .. } | LinkError::Password { .. })) => {
                ActionError::failed(format!("on {host}, {error}; to read as the login user, add from_sudo: false"))
            }
            Fault::Source(error) => ActionError::failed(format!("on {host}, {error}")),
            Fault::Other(ActionError::Link(LinkError::Lost { reason } | LinkError::Unknown { reason, .. })) => {
                unreachable(reason)
            }
            Fault::Other(error) => error,
        }
    }
}

fn may_be_equal(original: &Original, found: &Found) -> bool {
    found.readable && found.size == Some(original.size)
}

async fn claim(writer: &HostWriter<'_>, work: UnitWork) -> Result<WorkResult, ActionError> {
    succeed(writer.run(&work, None).await?, &work)
}

impl PreparedAction for Job {
    fn summary(&self) -> String {
        let host = &self.sender.source.host;
let path = &self.sender.path;
let to = &self.receiver;
        let host = if *host == to.host { String::new() } else { format!("{host}:") };
        let mut words = format!("{host}{path} to {}", to.path);
        for (name, value) in [("mode", &to.mode), ("owner", &to.owner), ("group", &to.group)] {
            if !value.is_empty() {
                let _ = write!(words, ", {name} {value}");
            }
        }
        words
    }

    fn body(&self) -> String {
        let TransferSource { host, path } = &self.sender.source;
let user = self.sender.command.user.as_deref();
        let source = [host.as_str(), path, user.unwrap_or_default(), self.sha256.as_deref().unwrap_or_default()];
        body(&self.receiver.command, &self.receiver.script(("", ""), "", &source).args)
    }

    fn sends(&self) -> Vec<String> {
        let all =
            [format!("{ROOM}{CREATE}"), SEND.to_owned(), format!("{FILLING}{RECEIVE}"), format!("{SEAL}{SETTLE}")];
        all.into_iter().chain([self.receiver.script(("", COMMIT), "", &[]).text]).collect()
    }

    fn makes(&self) -> HostEffects {
        let path = self.receiver.whole_path();
        HostEffects::paths(&path, [&*path]).through_links(self.receiver.follow)
    }

    fn writes(&self) -> Option<String> {
        Some(self.receiver.whole_path())
    }

    fn source(&self) -> Option<&TransferSource> {
        Some(&self.sender.source)
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        self.check_with(look, look, CheckDepth::Changes)
    }

    fn check_with<'a>(
        &'a self,
        look: &'a dyn HostReader,
        source: &'a dyn HostReader,
        depth: CheckDepth,
    ) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            match self.predict(look, source, depth).await {
                Ok(prediction) => Ok(prediction),
                Err(Fault::Blocked(why, missing)) => Ok(Prediction::Blocked(why, missing)),
                Err(Fault::Other(error)) => Err(error),
                Err(fault) => Err(self.error(fault)),
            }
        })
    }

    fn two_phase(&self) -> bool {
        true
    }

    fn stage<'a>(&'a self, writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(async move {
            let staged = self.stage_from(0, writer).await?;
            *self.staged.lock() = staged;
            Ok(())
        })
    }

    fn unstage<'a>(&'a self, writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(async move {
            let receiver = &self.receiver;
            let script = receiver.script(("copy-unstage", UNSTAGE), &receiver.staged(&receiver.path, None), &[]);
            // skip the usual checks, so that this works whatever is at the destination
            let script = BuiltInScript { text: format!("{PLACE}{RECEIVER}{UNSTAGE}"), ..script };
            claim(writer, UnitWork { part: "unstage", ..receiver.command(script, 0).into() }).await.map(drop)
        })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let mut done = self.commit(writer, "", logs).await;
            while matches!(done, Err(ActionError::Failed { exit: Some(GONE), .. })) {
                let next = self.staged.lock().round + 1;
                let staged = self.stage_from(next, writer).await?;
                let part = ROUNDS[staged.round].commit;
                *self.staged.lock() = staged;
                done = self.commit(writer, part, LogsToMark::default()).await;
            }
            let done = done?;
            let said = String::from_utf8_lossy(&done.stdout);
            let (verb, size) = said.trim().split_once(' ').unwrap_or_default();
            let size = size.parse().map_or(Value::Null, Value::Int);
            let result = Value::map([("path", Value::str(&*self.receiver.path)), ("size_bytes", size)]);
            let mut applied = ActionResult::new(verb == "changed", result);
            let notes =
                [replacement_note(&self.receiver.path, &done.stderr), if applied.changed { self.sender.holes_note() } else { None }];
            applied.printed.note = notes.into_iter().flatten().reduce(|a, b| format!("{a}; {b}"));
            Ok(applied)
        })
    }

    fn undoes(&self) -> Option<String> {
        Some(format!("{} as it was before", self.receiver.path))
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let receiver = &self.receiver;
            let there = writer.look().ask(&receiver.command(ends::stat(&receiver.path), 0)).await;
            let size = there.ok().and_then(|answer| Original::parse(&answer)).map_or(0, |there| there.size);
            let staged = receiver.staged(&receiver.whole_path(), Some((writer.key(), 0)));
            let script: BuiltInScript = receiver.script(("copy-undo", UNDO), &staged, &[]);
            let work = UnitWork { scratch: vec![staged], ..receiver.command(script.clone(), size).into() };
            let mut undone = put_back(writer, applied, script, &work).await?;
            undone.printed.note = undone.printed.stderr.ends_with(WRITTEN_TO).then(|| {
                format!(
                    "{} is back, but not as it was: the old file was written to after it was replaced, as by a process \
                     that held it open. Check its content",
                    receiver.path
                )
            });
            Ok(undone)
        })
    }

    fn undo_by_hand(&self, _outputs: &serde_json::Value, kept: &str) -> Option<String> {
        let path = self.receiver.whole_path();
        Some(format!(
            "restore {path} from {kept}/was; if {kept} exists without it, delete {path}; if it does not exist, leave {path} as it is"
        ))
    }
}
