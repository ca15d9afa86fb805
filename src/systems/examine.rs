//! The examination of a server, the same for every product: is it stopped, hung, crashing or sick, and why?
//!
//! [`signs`] asks the host, and [`examine`] is pure.

use super::cause::Cause;
use super::changes::{self, SettingsEdit};
use super::fact::{CertificateIn, LastExitOf, VolumeOf};
use super::host::{HostAnswer, InspectedHost, NoAnswer, ReadOnlyScript, ScriptOutput, ask_if};
use super::raft::read::is_bad_entry;
use super::text::mentions;
use super::witness::Testimony;
use super::{tls, trouble};
use refloat_facts::LogState;
use refloat_facts::certificate::Certificate;
use refloat_facts::last_exit::LastExit;
use refloat_facts::settings::FoundSettings;
use refloat_facts::volume::Volume;
use refloat_quorum::{ProcessState, ServerReading};

/// A process of less than this age may be between two crashes.
const YOUNG_SECONDS: u64 = 10;
/// A file that changed this soon after a crash may have been written by the server itself.
const SETTLE_SECONDS: u64 = 2;
/// The room that a server needs after it has run out of space. A write-ahead log grows by this much at once.
pub const SEGMENT_BYTES: u64 = 64 << 20;

const BLOCKED: ReadOnlyScript = ReadOnlyScript { name: "blocked.sh", text: include_str!("blocked.sh") };
const LOADING: ReadOnlyScript = ReadOnlyScript { name: "loading.sh", text: include_str!("loading.sh") };
/// Prints the seconds since any file below these paths has changed, also by chown or chmod.
const UNCHANGED: ReadOnlyScript = ReadOnlyScript {
    name: "unchanged.sh",
    text: r#"last=$(find -H "$@" -exec stat -c %Z {} + | sort -n | tail -n 1); [ -n "$last" ] && echo $(($(date +%s) - last))"#,
};

/// The same for the files of a Raft log. The undo of a failed start changes their folder.
const LOG_UNCHANGED: ReadOnlyScript = ReadOnlyScript {
    name: "unchanged.sh",
    text: r#"last=$(find -H "$1" -mindepth 1 -exec stat -c %Z {} + | sort -n | tail -n 1); [ -n "$last" ] && echo $(($(date +%s) - last))"#,
};

/// A server, as its settings describe it.
#[derive(Clone, Debug, Default)]
pub struct ExaminedServer {
    pub service: String,
    /// `None` for the log of its supervisor.
    pub log: Option<String>,
    pub user: String,
    pub data_dir: String,
    /// The folder in which its user must be able to read every file: `data_dir`, or one in it.
    pub store: String,
    /// The files and folders of its settings.
    pub settings: Vec<String>,
    /// False only if it is shown to be missing.
    pub installed: bool,
    pub running: bool,
    pub pid: Option<u32>,
    pub age_seconds: Option<u64>,
    /// The result of [`volume`] for its data.
    pub volume: Volume,
    /// The bytes that it needs on that volume, if more than any server.
    pub needs_bytes: u64,
}

/// The answer of a server's API.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ApiState {
    Answers,
    /// It takes no part in the cluster yet, as a sealed Vault.
    Idle,
    #[default]
    Silent,
}

/// The meaning of the error with which a server has ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ExitMeaning {
    /// Its data is corrupt, in a way that no reading of the files shows.
    Damage,
    /// It may be about its data, and is over once that is gone.
    Storage,
    /// The product reads this cause anew, so the old error says nothing.
    ReadAnew,
    #[default]
    Other,
}

/// A snapshot or a log in which a server reads on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoadingProgress {
    pub file: String,
    pub read_bytes: u64,
    pub size_bytes: u64,
}

impl LoadingProgress {
    fn parse(line: &str) -> Option<Self> {
        let mut words = line.splitn(3, ' ');
        let read_bytes = words.next()?.parse().ok()?;
        let size_bytes = words.next()?.parse().ok()?;
        Some(Self { file: words.next()?.to_owned(), read_bytes, size_bytes })
    }
}

/// The answers of a host about a server. `None` was not asked.
#[derive(Clone, Debug, Default)]
pub struct ServerSigns {
    pub reachable: bool,
    /// `Silent` also for a server that answers between two crashes.
    pub api: ApiState,
    pub exit: Option<LastExit>,
    /// A file in its store that its user cannot read.
    pub denied: Option<HostAnswer<Option<String>>>,
    pub unchanged_seconds: Option<HostAnswer<u64>>,
    pub disk_hangs: Option<HostAnswer<bool>>,
    /// `None` unless it is silent, and shown to get on.
    pub loading: Option<LoadingProgress>,
    pub edits: Vec<SettingsEdit>,
}

impl ServerSigns {
    /// The error of its last start, if that has failed.
    pub fn failure(&self) -> Option<&str> {
        let exit = self.exit.as_ref().filter(|exit| exit.failed == Some(true))?;
        Some(exit.reason.as_deref().unwrap_or("its last start failed"))
    }

    /// Its own account, with the result of a request to it.
    pub fn trouble(&self, request: Option<String>, reply: Option<trouble::FailedReply>) -> trouble::ServerTrouble {
        trouble::ServerTrouble {
            request,
            reply,
            loading: self.loading.clone(),
            ..trouble::ServerTrouble::of(self.exit.as_ref())
        }
    }

    /// `settings` is `None` unless it is a server, whose peers should have the same.
    pub fn testimony<'a>(&'a self, host: &'a String, settings: Option<&'a FoundSettings>) -> Testimony<'a> {
        Testimony { host, errors: self.exit.as_ref().map_or(&[], |exit| &exit.groups), edits: &self.edits, settings }
    }

    pub fn shows_log(&self) -> bool {
        self.exit.as_ref().is_some_and(|exit| exit.error.is_none())
    }

    pub fn disk_hangs(&self) -> bool {
        self.disk_hangs == Some(Ok(true)) && self.loading.is_none()
    }

    /// Whether somebody has changed its files since it ended.
    fn has_changed(&self) -> bool {
        let ended = self.exit.as_ref().and_then(|exit| exit.age_seconds);
        matches!((&self.unchanged_seconds, ended), (Some(Ok(since)), Some(ended)) if since + SETTLE_SECONDS < ended)
    }
}

pub async fn volume(host: &InspectedHost<'_>, path: &str, user: Option<&str>) -> Volume {
    host.fact(VolumeOf { path, user }).await
}

pub async fn certificate(host: &InspectedHost<'_>, file: Option<&str>) -> Option<Certificate> {
    Some(host.fact(CertificateIn(file?)).await)
}

/// Says which of these certificate files has expired, and when.
pub async fn expired(host: &InspectedHost<'_>, files: &[Option<&str>]) -> Option<String> {
    for file in files.iter().flatten() {
        let found = host.fact(CertificateIn(file)).await;
        if let Some(expiry) = tls::expiry(&found) {
            return Some(format!("{file} {expiry}"));
        }
    }
    None
}

pub async fn signs(host: &InspectedHost<'_>, subject: &ExaminedServer, api: ApiState) -> ServerSigns {
    if !host.is_up() {
        return ServerSigns::default();
    }
    let may_crash = api == ApiState::Silent || subject.age_seconds.unwrap_or(0) < YOUNG_SECONDS;
    let last_exit = LastExitOf { service: &subject.service, log: subject.log.as_deref() };
    let pid = subject.pid.unwrap_or(0).to_string();
    let process = [&*pid, &subject.data_dir];
    let (mut exit, blocked, loading, edits) = tokio::join!(
        host.fact(last_exit),
        ask_if(subject.pid.is_some(), host.script(BLOCKED, &process)),
        ask_if(subject.pid.is_some() && api == ApiState::Silent, host.script(LOADING, &process)),
        changes::edited_files(host, &subject.data_dir, &subject.settings)
    );
    exit.failed = if may_crash { exit.failed } else { Some(false) };
    let mut signs = ServerSigns { reachable: true, api, exit: Some(exit), edits, ..ServerSigns::default() };
    if let Some(failure) = signs.failure() {
        let (script, paths): (_, Vec<&str>) = if is_bad_entry(failure) && subject.store != subject.data_dir {
            (LOG_UNCHANGED, vec![&subject.store])
        } else {
            (UNCHANGED, std::iter::once(&subject.data_dir).chain(&subject.settings).map(String::as_str).collect())
        };
        signs.unchanged_seconds = Some(host.script(script, &paths).await.and_then(ScriptOutput::json));
        signs.api = ApiState::Silent;
    } else {
        signs.disk_hangs = blocked.map(|answer| answer.and_then(ScriptOutput::json));
        signs.loading = loading.and_then(|answer| LoadingProgress::parse(&answer.and_then(ScriptOutput::text).ok()?));
    }
    if signs.api != ApiState::Answers {
        let Volume { denied, error, .. } = volume(host, &subject.store, Some(&subject.user)).await;
        signs.denied = Some(match error {
            Some(why) if denied.is_none() => Err(NoAnswer::Unknown(why)),
            _ => Ok(denied),
        });
    }
    signs
}

/// The findings that only the product can make.
#[derive(Clone, Debug, Default)]
pub struct ProductObservations {
    pub copy: LogState,
    /// Why the copy is damaged or unknown.
    pub copy_why: Option<String>,
    /// The meaning of [`ServerSigns::failure`].
    pub ending: ExitMeaning,
    /// The result of [`expired`].
    pub expired: Option<String>,
    /// Whether a peers.json waits to be read.
    pub interrupted: bool,
    /// Why the product does not let it join with this data.
    pub too_old: Option<String>,
    /// A cause in its setup. It counts before damage.
    pub setup: Option<(Cause, String)>,
    /// Any other cause of the product's own. It counts after a crash.
    pub other: Option<(Cause, String)>,
}

/// The result of the examination.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerCondition {
    pub state: ProcessState,
    /// The first cause.
    pub cause: Option<Cause>,
    /// The evidence for that cause, or else why the copy is unknown.
    pub why: Option<String>,
    pub copy: LogState,
    pub full: bool,
    pub too_old: bool,
    /// Whether its data cannot be moved aside.
    pub unfenceable: bool,
    /// The error of a crash that has not been mended.
    pub crash: Option<String>,
    /// The questions without an answer, each with its reason.
    pub unknowns: Vec<String>,
}

impl ServerCondition {
    /// The cause, if a person must mend it. The advice has ways on for the others.
    pub fn obstacle(&self) -> Option<Cause> {
        self.cause.filter(|cause| cause.is_obstacle())
    }

    /// The part of a reading that the examination decides.
    pub fn reading(&self, name: &str) -> ServerReading {
        let obstacle = self.obstacle().map(Into::into);
        let why = self.why.clone();
        let Self { state, full, too_old, unfenceable, .. } = *self;
        ServerReading {
            name: name.to_owned(),
            state,
            obstacle,
            why,
            full,
            too_old,
            unfenceable,
            ..ServerReading::default()
        }
    }
}

/// Whether the reason of a crash is gone, or is read anew. If that cannot be told, the crash counts.
fn is_mended(error: &str, subject: &ExaminedServer, signs: &ServerSigns, observed: &ProductObservations) -> bool {
    let lower = error.to_lowercase();
    let is_in = |folder: &str| error.contains(&format!("{folder}/"));
    let is_of_volume = lower.contains("no space left")
        || is_in(&subject.data_dir) && lower.contains("read-only file system")
        || is_in(&subject.store) && lower.contains("permission denied") && matches!(signs.denied, Some(Ok(_)));
    let is_of_data = matches!(observed.ending, ExitMeaning::Damage | ExitMeaning::Storage)
        || !subject.running && mentions(&lower, &["panic", "fatal error"]);
    observed.ending == ExitMeaning::ReadAnew
        || is_of_volume && subject.volume.error.is_none()
        || is_of_data && observed.copy == LogState::Empty && !lower.contains("permission denied")
        || signs.has_changed()
}

pub fn examine(subject: &ExaminedServer, signs: &ServerSigns, observed: &ProductObservations) -> ServerCondition {
    if !signs.reachable {
        return ServerCondition::default();
    }
    let ExaminedServer { volume, data_dir, user, .. } = subject;
    let failure = signs.failure();
    let answers = signs.api == ApiState::Answers;
    let crash = failure.filter(|error| !is_mended(error, subject, signs, observed)).map(str::to_owned);
    let damage = match observed.copy {
        LogState::Damaged => observed.copy_why.clone().or_else(|| Some("its data is corrupt".to_owned())),
        LogState::Read if observed.ending == ExitMeaning::Damage => crash.clone(),
        _ => None,
    };
    let crash = crash.or(if failure.is_none() { signs.exit.as_ref().and_then(trouble::crash_loop) } else { None });
    let crash = crash.map(|why| trouble::with_limits(&why, signs.exit.as_ref()));
    let ran_out = failure.is_some_and(|error| error.to_lowercase().contains("no space left"));
    let needs = subject.needs_bytes.max(if ran_out { SEGMENT_BYTES } else { 0 });
    let full = volume.full == Some(true) || volume.free_bytes.is_some_and(|free| free < needs);
    let is_missing = !subject.installed && !subject.running && signs.api == ApiState::Silent;
    // a link to nothing in place of the data may lead to a volume that is not there
    let link = if !answers && observed.copy != LogState::Read { volume.broken_link.as_ref() } else { None };
    let hidden = volume.unmounted.as_ref().or(link);
    let causes = [
        hidden.map(|path| (Cause::NOT_MOUNTED, format!("{path} is not mounted"))),
        observed.setup.clone(),
        signs
            .denied
            .iter()
            .flatten()
            .flatten()
            .next()
            .map(|file| (Cause::FILE_ACCESS, format!("{user} cannot read {file}"))),
        (volume.writable == Some(false)).then(|| (Cause::FILE_ACCESS, format!("{data_dir} is read-only"))),
        damage.clone().map(|why| (Cause::DAMAGED, why)),
        full.then(|| (Cause::DISK_FULL, format!("no space is left for {data_dir}"))),
        observed.expired.clone().map(|why| (Cause::CERTIFICATE_EXPIRED, why)),
        observed
            .interrupted
            .then(|| (Cause::INTERRUPTED, failure.unwrap_or("raft/peers.json waits to be read").to_owned())),
        observed.too_old.clone().map(|why| (Cause::TOO_OLD, why)),
        crash.clone().map(|why| (Cause::CRASH, why)),
        signs.disk_hangs().then(|| (Cause::REQUESTS_HANG, "its disk hangs".to_owned())),
        observed.other.clone(),
        is_missing.then(|| (Cause::NOT_INSTALLED, "it is not installed".to_owned())),
    ];
    let (cause, why) = causes.into_iter().flatten().next().unzip();
    let state = match signs.api {
        ApiState::Answers => ProcessState::Running,
        // a process may vote, unless it is shown to end after each start
        ApiState::Silent if subject.running && failure.is_none() && damage.is_none() => ProcessState::Hung,
        ApiState::Silent | ApiState::Idle => ProcessState::Stopped,
    };
    let copy = match observed.copy {
        // a server that has started without its volume is empty, and its data is not
        copy if hidden.is_some() && !(answers && copy == LogState::Read) => LogState::Unknown,
        _ if damage.is_some() => LogState::Damaged,
        copy => copy,
    };
    let why = why.or_else(|| observed.copy_why.clone()).or(unseen_loop(subject, signs));
    let too_old = observed.too_old.is_some();
    let unfenceable = volume.writable == Some(false) || signs.disk_hangs();
    ServerCondition {
        state,
        cause,
        why,
        copy,
        full,
        too_old,
        unfenceable,
        crash,
        unknowns: unknowns(subject, signs, observed),
    }
}

/// Says so if a server has just started, and nothing shows how it ended before.
fn unseen_loop(subject: &ExaminedServer, signs: &ServerSigns) -> Option<String> {
    let age = subject.age_seconds.filter(|age| *age < 60)?;
    let why = signs.exit.as_ref()?.error.as_ref()?;
    Some(format!("it started {age} s ago, and earlier crashes are unknown: {why}"))
}

fn unknowns(subject: &ExaminedServer, signs: &ServerSigns, observed: &ProductObservations) -> Vec<String> {
    let all = [
        ("its data", if observed.copy == LogState::Unknown { observed.copy_why.clone() } else { None }),
        ("its volume", subject.volume.error.clone()),
        ("its last exit", signs.exit.as_ref().and_then(|exit| exit.error.clone())),
        ("the access to its files", signs.denied.clone().and_then(Result::err).map(|why| why.to_string())),
        ("the age of its files", signs.unchanged_seconds.clone().and_then(Result::err).map(|why| why.to_string())),
        ("the state of its disk", signs.disk_hangs.clone().and_then(Result::err).map(|why| why.to_string())),
    ];
    all.into_iter().filter_map(|(what, why)| Some(format!("{what} is unknown: {}", why?))).collect()
}
