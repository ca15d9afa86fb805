//! The keys of `random` in a drill, for decoding and for the JSON Schema.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use super::condition::Condition;
use refloat_template::Text;
use refloat_text::{Dur, OneOrMany, Sp, Tree};

/// The simulated person's answers, by the id of the step that asks.
pub(super) type Answers = IndexMap<String, OneOrMany<Text>>;

/// Settings from which `refloat drill --random` generates outages.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "random", deny_unknown_fields)]
pub(crate) struct RandomFields {
    /// Area of the runbooks, for `refloat diagnose`; all by default.
    pub(super) area: Option<String>,
    /// Labs to choose from, by name.
    pub(super) labs: Sp<IndexMap<Sp<String>, WorldFields>>,
    /// Group of the hosts that run the service; all hosts by default.
    pub(super) hosts: Option<Sp<String>>,
    /// Name of the service.
    pub(super) service: String,
    /// Exact name of its process; that of the service by default.
    pub(super) process: Option<String>,
    /// Folder of its data.
    pub(super) data: String,
    /// Faults that may happen, by kind, or by a name of your own with `like`.
    pub(super) faults: Sp<IndexMap<Sp<String>, Option<RuleFields>>>,
    /// Conditions of production, one of which half of the outages have: `slow_start`, `crowd_disk` or `agent`.
    #[serde(default)]
    pub(super) conditions: Vec<Condition>,
    /// Causes of a diagnosis that pass by themselves.
    #[serde(default)]
    pub(super) wait_on: Vec<String>,
    /// Causes of a diagnosis that ask a person to choose between copies.
    #[serde(default)]
    pub(super) decide_on: Vec<String>,
    /// The hosts whose loss needs a recovery: `majority`, the default, or `leader`.
    #[serde(default)]
    pub(super) fails_without: Vital,
    /// After a host is lost during a run, how long the person waits for a step to end before Ctrl-C; 7m by default.
    pub(super) patience: Option<Dur>,
    /// Answers to questions, by the id of the step. A list gives its next item each time, and starts again at its end.
    #[serde(default)]
    pub(super) answers: Answers,
    /// Whether the person starts from one host name in half of the outages. The area needs a runbook `members`.
    #[serde(default)]
    pub(super) from_host: bool,
    /// The runbook with which the person restores what the command `backup` has saved.
    pub(super) restore: Option<Sp<Restore>>,
    /// Bash commands, which root runs on a host.
    pub(super) commands: Commands,
}

/// The person's last way, once nothing is left to repair and nothing is recommended.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "random-restore", deny_unknown_fields)]
pub(super) struct Restore {
    /// Causes of a diagnosis that say to restore a backup.
    pub(super) causes: Vec<String>,
    /// Name of the runbook.
    pub(super) runbook: String,
    /// Its params.
    #[serde(default)]
    pub(super) params: IndexMap<String, String>,
}

/// The hosts without which the service fails.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "random-vital")]
pub(super) enum Vital {
    /// More than half of them, as with Raft.
    #[default]
    Majority,
    /// The one that leads, as with a primary and its standbys.
    Leader,
}

/// A lab for generated outages.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "random-lab", deny_unknown_fields)]
pub(super) struct WorldFields {
    /// Hosts on this machine.
    #[schemars(with = "crate::drill::LabFields")]
    pub(super) lab: Tree,
    /// Its chance of being chosen, relative to the others; 1 by default.
    pub(super) weight: Option<u32>,
    /// Time that the service may take to recover from a fault by itself; 5s by default.
    pub(super) settle: Option<Dur>,
    /// Answers in this lab, merged with those for all labs.
    #[serde(default)]
    pub(super) answers: Answers,
    /// Inventory for refloat in this lab, such as one of pods; by default that of the lab. Its hosts have the same names.
    pub(super) inventory: Option<String>,
    /// Params for `refloat diagnose` in this lab.
    #[serde(default)]
    pub(super) params: IndexMap<String, String>,
    /// Group of the hosts that run the service, if it differs in this lab.
    pub(super) hosts: Option<Sp<String>>,
    /// Name of the service, if it differs in this lab.
    pub(super) service: Option<String>,
    /// Exact name of its process, if it differs in this lab.
    pub(super) process: Option<String>,
    /// Folder of its data, if it differs in this lab.
    pub(super) data: Option<String>,
    /// Port of `block_port`, if it differs in this lab.
    pub(super) port: Option<u16>,
}

/// A kind of fault in generated outages.
#[derive(Default, Deserialize, JsonSchema)]
#[schemars(rename = "random-fault", deny_unknown_fields)]
pub(super) struct RuleFields {
    /// Kind of a fault with a name of your own.
    pub(super) like: Option<Sp<String>>,
    /// Labs in which it may happen; all by default.
    #[serde(default)]
    pub(super) labs: Vec<Sp<String>>,
    /// Its chance of being chosen, relative to the others; 1 by default.
    pub(super) weight: Option<u32>,
    /// Causes of a diagnosis that name this fault.
    #[serde(default)]
    pub(super) causes: Vec<String>,
    /// Whether the service may lose acknowledged writes by this fault. Those that take data or power always may.
    #[serde(default)]
    pub(super) loses_writes: bool,
    /// Path that the fault hits, absolute or below `data`; `data` by default.
    pub(super) path: Option<String>,
    /// Port of `block_port`.
    pub(super) port: Option<u16>,
    /// Bash command of a bad or wrong setting, a change by hand, `damage_log` or `load`.
    pub(super) command: Option<Sp<String>>,
    /// Bash command that ends `bad_setting` or `wrong_setting`.
    pub(super) repair: Option<Sp<String>>,
}

/// Commands by which the client and the judge use the service.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "random-commands", deny_unknown_fields)]
pub(super) struct Commands {
    /// Prepares a host, once.
    pub(super) setup: Option<Sp<String>>,
    /// Creates the key `$VALUE`, a number, with that content, and succeeds only if the service acknowledges it.
    pub(super) write: Sp<String>,
    /// Sets the content of the key `$KEY` to `$VALUE`.
    pub(super) update: Option<Sp<String>>,
    /// Deletes the key `$KEY`.
    pub(super) delete: Option<Sp<String>>,
    /// Prints all keys that the service has now, one on each line; with `update`, each with its content.
    pub(super) read: Sp<String>,
    /// Succeeds if this host leads; none if every host takes writes itself.
    pub(super) leads: Option<Sp<String>>,
    /// Prints the keys in the copies that runbooks have set aside on this host.
    pub(super) kept: Option<Sp<String>>,
    /// Prints the keys on this host's disk, one on each line, also while the service is down.
    pub(super) stored: Sp<String>,
    /// Prints the keys in the snapshots on this host, from which the service can start without its log.
    pub(super) snapshots: Option<Sp<String>>,
    /// Saves a backup on this host, before any fault.
    pub(super) backup: Option<Sp<String>>,
    /// Succeeds if this host's own copy has `$VALUE`. After a diagnosis `healthy`, it must soon succeed on every host.
    pub(super) follows: Option<Sp<String>>,
    /// Succeeds if this client is served. After a diagnosis `healthy`, it must soon succeed on each host outside `hosts`.
    pub(super) served: Option<Sp<String>>,
    /// Prints all other state of the service, such as users and policies, one item on each line. No recovery may change it.
    pub(super) state: Option<Sp<String>>,
    /// Prints this host's settings and the modes of its files, one on each line. No recovery may change them.
    pub(super) settings: Option<Sp<String>>,
    /// Prints the work that runs on this host, such as process IDs, one on each line. It must go on where no fault hits.
    pub(super) tasks: Option<Sp<String>>,
    /// The routine treatment of a returned host, such as unsealing it. It runs on hosts that should be fenced.
    pub(super) unlock: Option<Sp<String>>,
    /// Prints the log of the service, which is kept if an outage ends badly.
    pub(super) log: Option<Sp<String>>,
}

impl Commands {
    pub(super) fn all(&self) -> impl Iterator<Item = &Sp<String>> {
        let Self {
            setup,
            write,
            update,
            delete,
            read,
            leads,
            kept,
            stored,
            snapshots,
            backup,
            follows,
            served,
            state,
            settings,
            tasks,
            unlock,
            log,
        } = self;
        let optional = [
            setup, update, delete, leads, kept, snapshots, backup, follows, served, state, settings, tasks, unlock, log,
        ];
        [write, read, stored].into_iter().chain(optional.into_iter().flatten())
    }

    /// The checks that lack their command.
    pub(super) fn not_judged(&self) -> Vec<&'static str> {
        let checks = [
            (&self.update, "updates and the content of keys (`update`)"),
            (&self.delete, "deletes (`delete`)"),
            (&self.follows, "each host's own copy (`follows`)"),
            (&self.kept, "copies that were set aside (`kept`)"),
            (&self.state, "other state (`state`)"),
            (&self.settings, "settings and modes (`settings`)"),
        ];
        checks.into_iter().filter(|(command, _)| command.is_none()).map(|(_, check)| check).collect()
    }
}
