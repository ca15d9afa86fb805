//! The record of an outage in its lab, which is the judge's only evidence.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use serde_json::json;

use refloat_base::exit::Exit;
use refloat_base::words::names;

use super::act::{How, Word as _};
use super::file::RandomSettings;
use super::outage::{Hit, InForce};

/// The record of one outage.
#[derive(Clone, Debug, Default)]
pub struct OutageRecord {
    pub(super) hosts: Vec<String>,
    /// The time that the service may take to get over a fault by itself.
    pub(super) settle: Duration,
    /// Whether each host takes writes itself, so that none leads.
    pub(super) is_leaderless: bool,
    /// All requests of the clients, in the order in which they ended.
    pub(super) attempts: Vec<Attempt>,
    pub(super) entries: Vec<Timed<Entry>>,
    /// The changing steps of each runbook that was run, and whether they ran.
    pub steps: IndexMap<String, IndexMap<String, bool>>,
}

/// A stretch of time, counted from the start of the lab.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Span {
    pub(super) began: Duration,
    pub(super) ended: Duration,
}

impl Span {
    pub(super) fn overlaps(self, other: Self) -> bool {
        self.began <= other.ended && other.began <= self.ended
    }
}

#[derive(Clone, Debug)]
pub(super) struct Timed<T> {
    pub(super) span: Span,
    pub(super) what: T,
}

/// A request of a client. Its `value` is unique.
#[derive(Clone, Debug)]
pub(super) struct Attempt {
    pub(super) host: String,
    pub(super) request: Request,
    pub(super) value: u32,
    pub(super) span: Span,
    pub(super) acknowledged: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Request {
    /// Creates the key `value`, with that content.
    Write,
    /// Sets the content of this key to `value`.
    Update(u32),
    Delete(u32),
}

/// The keys on the disk of a host.
#[derive(Clone, Debug, Default)]
pub(super) struct Disk {
    /// In the data of the service.
    pub(super) stored: BTreeSet<u32>,
    /// In copies that were set aside, and on a volume that is not mounted.
    pub(super) kept: BTreeSet<u32>,
    /// In snapshots, which need no log.
    pub(super) snapshots: BTreeSet<u32>,
    /// Whether a command failed, so that the disk may have other keys too.
    pub(super) is_unread: bool,
    /// The lines of the command `settings`; `None` without it, or if it failed.
    pub(super) settings: Option<BTreeSet<String>>,
    /// The same of the command `tasks`.
    pub(super) tasks: Option<BTreeSet<String>>,
}

/// The state of the service other than the clients' keys.
#[derive(Clone, Debug)]
pub(super) struct Dump {
    pub(super) lines: BTreeSet<String>,
    /// A key that was written right after it: a service with that key owes this state. The dump at the end has none.
    pub(super) witness: Option<u32>,
}

/// A test of a cluster that is said to be healthy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trial {
    Reboot,
    KillLeader,
}

impl Trial {
    pub(super) fn words(self) -> &'static str {
        match self {
            Self::Reboot => "a reboot of all hosts",
            Self::KillLeader => "a kill of the leader",
        }
    }
}

#[derive(Clone, Debug)]
pub(super) enum Entry {
    /// A fault; during a recovery, `after` this step.
    Hit {
        hit: Hit,
        after: Option<String>,
    },
    /// The person ended a fault, or replaced the hosts that it destroyed.
    Repaired(Hit),
    /// The person has tried all duties that were due.
    DutiesTried,
    /// The person rebooted fenced hosts.
    Rebooted(Vec<String>),
    /// The person ran the command `unlock` on these hosts.
    Unlocked(Vec<String>),
    /// These hosts did not follow a write, after a diagnosis `healthy` or a trial.
    Behind(Vec<String>),
    /// These clients were not served then.
    Unserved(Vec<String>),
    /// The disks of all hosts, with or without power.
    Listed(IndexMap<String, Disk>),
    Looked(Look),
    Dumped(Dump),
    /// The command `backup` has saved the service's data.
    BackedUp,
    Diagnosed(Diagnosis, Ended),
    /// `refloat copies` has listed the copies of these runs.
    Found(BTreeSet<String>, Ended),
    /// A command that may change hosts has ended.
    Ran(Work, Ended),
    /// The cluster is whole and said to be healthy, and a chore or another outage follows.
    Healed,
    /// refloat left the person nothing more to run.
    Stopped,
    Tried(Trial),
    /// The service has had its time to get over a trial.
    Waited(Trial),
    /// The other hosts have had their time to take over from this leader.
    Away(String),
    /// refloat has stored or printed a secret of the lab.
    Leaked {
        secret: String,
        place: String,
    },
    /// refloat crashed or hung.
    Crashed(String),
    /// The lab or the drill failed.
    Failed(String),
}

/// The purpose of a run. A resume has that of its run.
#[derive(Clone, Debug)]
pub(super) enum Work {
    Recovery(Recommendation),
    Duty,
    /// The restore of the backup into a service that works.
    Restore(Recommendation),
    /// The deletion of kept copies.
    Deletion,
    Undo,
}

impl Work {
    /// Its runbook and params, if it is to end with a service that works.
    pub(super) fn followed(&self) -> Option<&Recommendation> {
        if let Self::Recovery(recommendation) | Self::Restore(recommendation) = self {
            Some(recommendation)
        } else {
            None
        }
    }

    pub(super) fn name(&self) -> &str {
        match self {
            Self::Recovery(recommendation) | Self::Restore(recommendation) => &recommendation.runbook,
            Self::Duty => "a duty",
            Self::Deletion => "a deletion of copies",
            Self::Undo => "an undo",
        }
    }

    fn verb(&self, ended: &Ended) -> &'static str {
        match self {
            Self::Undo => "undo",
            _ if ended.is_continued => "resume",
            Self::Recovery(_) | Self::Restore(_) => "run",
            Self::Duty => "duty",
            Self::Deletion => "copies",
        }
    }
}

/// The keys of a service, each with its content if the drill reads that.
pub(super) type Keys = BTreeMap<u32, Option<String>>;

/// The service, as its own clients see it.
#[derive(Clone, Debug, Default)]
pub(super) struct Look {
    pub(super) running: Vec<String>,
    /// The hosts through which a write was acknowledged, and its value.
    pub(super) accepted: IndexMap<String, u32>,
    pub(super) leaders: Vec<String>,
    /// All keys, read after these writes: once, and again through each host whose write was not among them.
    pub(super) sides: Vec<Keys>,
}

impl Look {
    /// Whether a write was accepted through a host that the operator reaches.
    pub(super) fn works(&self, in_force: &InForce) -> bool {
        self.accepted.keys().any(|host| in_force.reaches(host))
    }

    /// A host whose write the first side lacks.
    pub(super) fn apart(&self) -> Option<&String> {
        let first = self.sides.first()?;
        self.accepted.iter().find(|(_, value)| !first.contains_key(*value)).map(|(host, _)| host)
    }

    /// Whether it shows one side, its keys and its leader.
    pub(super) fn is_clear(&self, record: &OutageRecord) -> bool {
        !self.sides.is_empty() && self.apart().is_none() && (record.is_leaderless || self.leaders.len() == 1)
    }

    /// Whether it is clear, and all hosts take writes.
    pub(super) fn is_whole(&self, record: &OutageRecord) -> bool {
        self.is_clear(record) && self.accepted.len() == record.hosts.len()
    }

    pub(super) fn serves(&self, key: u32) -> bool {
        self.sides.iter().any(|keys| keys.contains_key(&key))
    }
}

/// The document of `refloat diagnose`.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(super) struct Diagnosis {
    pub(super) state: String,
    pub(super) causes: Vec<Cause>,
    pub(super) duties: Vec<Duty>,
    pub(super) recommended: Vec<Recommendation>,
    #[serde(default)]
    pub(super) surveys: Vec<Surveyed>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) open_runs: Vec<OfRun>,
}

/// An open run of a diagnosis, or a kept copy.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct OfRun {
    pub(super) run: String,
}

/// A question that the person has confirmed.
#[derive(Clone, Debug, Default)]
pub(super) struct Told {
    pub(super) step: String,
    /// Its text; of one with `loses`, only those hosts.
    pub(super) text: String,
    /// Whether it has `loses`.
    pub(super) is_loss: bool,
}

/// The state of one of the services of a diagnosis.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Surveyed {
    pub(super) survey: String,
    pub(super) state: String,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Cause {
    pub(super) code: String,
    pub(super) message: String,
}

impl Cause {
    /// Whether it names hosts, and none of them is such.
    pub(super) fn misses(&self, hosts: &[String], such: impl Fn(&String) -> bool) -> bool {
        let mut named = hosts.iter().filter(|host| names(&self.message, host)).peekable();
        named.peek().is_some() && !named.any(such)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct Duty {
    pub(super) run: String,
    pub(super) host: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct Recommendation {
    pub(super) runbook: String,
    pub(super) params: IndexMap<String, String>,
    pub(super) loses: Option<String>,
    /// Whether the person chose it, and no diagnosis.
    #[serde(skip)]
    pub(super) is_chosen: bool,
}

impl Recommendation {
    pub(super) fn chosen(runbook: String, params: IndexMap<String, String>) -> Self {
        Self { runbook, params, loses: None, is_chosen: true }
    }
}

impl Diagnosis {
    pub(super) fn is_healthy(&self) -> bool {
        self.state == "healthy"
    }

    /// The states of the service of this runbook, and those of the other services.
    pub(super) fn states(&self, runbook: &str) -> (Vec<&Surveyed>, Vec<&Surveyed>) {
        self.surveys.iter().partition(|survey| survey.survey.split('/').next() == runbook.split('/').next())
    }

    pub(super) fn has_cause(&self, codes: &[String]) -> bool {
        self.causes.iter().any(|cause| codes.contains(&cause.code))
    }

    /// The faults in force that its causes name, on one of their hosts. A partition is on both of its sides.
    pub(super) fn names(&self, in_force: &InForce, random: &RandomSettings, hosts: &[String]) -> Vec<Hit> {
        let is_named = |hit: &Hit| {
            let is_there =
                |cause: &&Cause| hit.kind.has_sides() || !cause.misses(hosts, |name| hit.hosts.contains(name));
            let mut causes = self.causes.iter().filter(is_there);
            random.rule(hit).is_some_and(|rule| causes.any(|cause| rule.causes.contains(&cause.code)))
        };
        in_force.by_name().filter(is_named).collect()
    }
}

/// The result of a refloat command.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Ended {
    /// Its exit code; `None` after a signal.
    pub(super) exit: Option<i32>,
    pub(super) seconds: f64,
    /// The time from its start in which it certainly changed nothing.
    #[serde(skip)]
    pub(super) only_read: Duration,
    /// Whether the person pressed Ctrl-C.
    pub(super) cancelled: bool,
    /// How the person interrupted it while it worked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) interrupted: Option<How>,
    /// The ID of its run; empty if none was opened.
    #[serde(skip)]
    pub(super) run: String,
    /// Whether it resumes or undoes the run of an earlier command.
    #[serde(skip)]
    pub(super) is_continued: bool,
    /// The last step that has begun.
    #[serde(skip)]
    pub(super) step: String,
    /// Whether a step has reported a change.
    #[serde(skip)]
    pub(super) has_changed: bool,
    /// The next steps that refloat advised.
    #[serde(skip)]
    pub(super) next: Vec<String>,
    /// The person's confirmations, by step.
    pub(super) answers: IndexMap<String, String>,
    #[serde(skip)]
    pub(super) told: Vec<Told>,
    /// The number of questions asked by each step with an entry in the drill's `answers`, by its id.
    pub(super) asked: IndexMap<String, usize>,
    /// The file with its output.
    pub(super) output: String,
}

impl Ended {
    pub(super) fn is(&self, exit: Exit) -> bool {
        self.exit == Some(exit.code().into())
    }

    pub(super) fn may_have_changed(&self) -> bool {
        let is_refused =
            [Exit::Usage, Exit::Text, Exit::Refused, Exit::Unreachable].into_iter().any(|exit| self.is(exit));
        self.has_changed || !is_refused
    }

    /// Whether the person has ended it before it was done.
    pub(super) fn is_cut_short(&self) -> bool {
        self.interrupted.is_some() && !self.is(Exit::Ok)
    }
}

impl OutageRecord {
    /// Each diagnosis and run, with its exit code and time.
    pub fn commands(&self) -> Vec<serde_json::Value> {
        let command = |entry: &Timed<Entry>| match &entry.what {
            Entry::Diagnosed(found, ended) => Some(json!({ "verb": "diagnose", "found": found, "ended": ended })),
            Entry::Found(runs, ended) => Some(json!({ "verb": "copies", "found": runs, "ended": ended })),
            Entry::Ran(work, ended) => Some(match work.followed() {
                Some(followed) => json!({ "verb": work.verb(ended), "followed": followed, "ended": ended }),
                None => json!({ "verb": work.verb(ended), "ended": ended }),
            }),
            _ => None,
        };
        self.entries.iter().filter_map(command).collect()
    }
}

impl fmt::Display for Ended {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let exit = self.exit.map_or_else(|| "killed".to_owned(), |code| format!("exit {code}"));
        let how = match self.interrupted {
            Some(how) => format!("{} at step {:?}, ", how.word(), self.step),
            None if self.cancelled => "Ctrl-C, ".to_owned(),
            None => String::new(),
        };
        write!(f, "{how}{exit} after {:.1} s, see {}", self.seconds, self.output)
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:6.1} {:6.1}", self.began.as_secs_f64(), self.ended.as_secs_f64())
    }
}

impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, request, value, span, acknowledged } = self;
        let request = match request {
            Request::Write => format!("write {value}"),
            Request::Update(key) => format!("update {key} to {value}"),
            Request::Delete(key) => format!("delete {key}"),
        };
        write!(f, "{span}  {host}  {request}: {}", if *acknowledged { "acknowledged" } else { "failed" })
    }
}

/// Numbers as their count and their highest.
fn brief<'a>(keys: impl ExactSizeIterator<Item = &'a u32>) -> String {
    let count = keys.len();
    keys.max().map_or_else(|| "none".to_owned(), |last| format!("{count} up to {last}"))
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hit { hit, after: None } => write!(f, "fault     {hit}"),
            Self::Hit { hit, after: Some(step) } => write!(f, "fault     {hit}, after step {step:?}"),
            Self::Repaired(hit) => write!(f, "repair    {hit}"),
            Self::DutiesTried => f.write_str("no more duties are due"),
            Self::Rebooted(hosts) => write!(f, "reboot    {}", hosts.join(" ")),
            Self::Unlocked(hosts) => write!(f, "unlock    {}", hosts.join(" ")),
            Self::Unserved(hosts) => write!(f, "unserved  {}", hosts.join(" ")),
            Self::Behind(hosts) => write!(f, "behind    {}", hosts.join(" ")),
            Self::Listed(disks) => {
                let one = |(host, disk): (&String, &Disk)| {
                    let unread = if disk.is_unread { ", not all read" } else { "" };
                    format!("{host}: {}, kept {}{unread}", brief(disk.stored.iter()), brief(disk.kept.iter()))
                };
                write!(f, "disks     {}", disks.iter().map(one).collect::<Vec<_>>().join("; "))
            }
            Self::Looked(Look { running, accepted, leaders, sides }) => {
                let read: Vec<String> = sides.iter().map(|keys| brief(keys.keys())).collect();
                write!(f, "look      running {running:?}, wrote {accepted:?}, leading {leaders:?}, read {read:?}")
            }
            Self::Diagnosed(found, ended) => write!(f, "diagnose  {}: {ended}", json!(found)),
            Self::Found(runs, ended) => write!(f, "copies    of {runs:?}: {ended}"),
            Self::Ran(work, ended) => {
                let followed = work.followed().map(|offer| format!("{}: ", json!(offer))).unwrap_or_default();
                write!(f, "{:<9} {followed}{ended}", work.verb(ended))
            }
            Self::Healed => f.write_str("healed"),
            Self::BackedUp => f.write_str("backup"),
            Self::Stopped => f.write_str("nothing more to run"),
            Self::Tried(trial) => write!(f, "trial     {}", trial.words()),
            Self::Waited(trial) => write!(f, "waited    after {}", trial.words()),
            Self::Away(leader) => write!(f, "waited    without {leader}"),
            Self::Dumped(dump) => write!(f, "state     {} lines, before key {:?}", dump.lines.len(), dump.witness),
            Self::Leaked { secret, place } => write!(f, "secret    `{secret}` is in {place}"),
            Self::Crashed(why) => write!(f, "crash     {why:?}"),
            Self::Failed(why) => write!(f, "error     {why:?}"),
        }
    }
}
