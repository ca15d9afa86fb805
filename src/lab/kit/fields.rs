//! The keys of a kit, for decoding and for the JSON Schema.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::class::LabManager;
use refloat_template::{Expr, Shell, Text};
use refloat_text::{self as text, Dur, FileMode, Sp, Tree};

/// The schema of a kit.
pub fn schema() -> serde_json::Value {
    text::schema::whole(text::schema::fields::<Fields>)
}

/// A kit: the software that the hosts of a lab run besides sshd.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[schemars(rename = "kit", deny_unknown_fields)]
pub(super) struct Fields {
    /// Name of the kit, as that of its folder.
    pub kit: Sp<String>,
    /// One-line description of the software on the hosts.
    pub description: Option<String>,
    /// The kit that this one starts from. Entries of maps are added or replaced by name; other keys are replaced.
    #[serde(rename = "extends")]
    pub _extends: Option<String>,
    /// The only service manager that the kit supports.
    pub manager: Option<LabManager>,
    /// Whether its hosts run containers. They then get cgroups and their own network settings, which needs root.
    #[serde(default)]
    pub containers: bool,
    /// Whether a machine is in order without its programs: `refloat doctor` names them, and does not fail.
    #[serde(default)]
    pub optional: bool,
    /// Whether it is for `refloat drill --backup`. Its `values` then find the file in the variable `BACKUP`.
    #[serde(default)]
    pub backup: bool,
    /// Programs, by name; hosts have them in PATH.
    #[serde(default)]
    pub programs: IndexMap<Sp<String>, Option<Program>>,
    /// A script that fetches the programs that this machine lacks.
    pub fetch: Option<Fetch>,
    /// Groups, and their hosts in `refloat lab up`.
    #[serde(default)]
    pub groups: IndexMap<Sp<String>, Option<Group>>,
    /// Constants, as `settings.NAME`; a kit that extends this one can replace them.
    #[serde(default)]
    pub settings: IndexMap<String, Tree>,
    /// Vars of the lab's inventory.
    #[serde(default)]
    pub vars: IndexMap<String, Tree>,
    /// Variables of the environment for drills and `refloat lab run`.
    #[serde(default)]
    pub env: IndexMap<Sp<String>, Text>,
    /// Commands on this machine before the hosts start; the output of each is `values.NAME`.
    #[serde(default)]
    pub values: IndexMap<Sp<String>, Step>,
    /// System users of all hosts, each with a group of its name.
    #[serde(default)]
    pub users: Vec<Sp<String>>,
    /// Files, folders and links of the hosts, by path.
    #[serde(default)]
    pub files: IndexMap<Sp<String>, File>,
    /// Services, by name, for runit and systemd.
    #[serde(default)]
    pub services: IndexMap<Sp<String>, Service>,
    /// Commands on the hosts when all are up, in order. The lab is ready after the last one.
    #[serde(default)]
    pub setup: IndexMap<Sp<String>, Step>,
    /// The data that the faults `keep_data` and `stale_data` copy.
    pub data: Option<KitDataFields>,
    /// By file, the prefixes of the lines in which `new_address` replaces the host's own address.
    #[serde(default)]
    pub new_address: IndexMap<Sp<String>, Vec<Sp<String>>>,
}

/// A program of this machine, or a script of the kit.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[schemars(rename = "kit-program", deny_unknown_fields)]
pub(super) struct Program {
    /// A variable of the environment that can name its file; it goes before PATH.
    pub env: Option<String>,
    /// Folders to search after PATH.
    #[serde(default)]
    pub folders: Vec<String>,
    /// The Debian package that has it.
    pub package: Option<String>,
    /// Advice on other ways to install it.
    pub help: Option<String>,
    /// Its path in the folder that `fetch` fills.
    pub fetched: Option<Sp<String>>,
    /// Whether a lab can do without it.
    #[serde(default)]
    pub optional: bool,
    /// A file of the kit that is the program.
    pub script: Option<Sp<String>>,
}

/// A script that fetches programs, once for all labs.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "kit-fetch", deny_unknown_fields)]
pub(super) struct Fetch {
    /// A Bash script of the kit that fills its working folder.
    pub script: Sp<String>,
    /// Its download source, in words.
    pub from: String,
    /// The programs that it needs.
    #[serde(default)]
    pub needs: Vec<String>,
}

/// A group of hosts.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[schemars(rename = "kit-group", deny_unknown_fields)]
pub(super) struct Group {
    /// Text before the number in a host's name; by default the name of the group.
    pub prefix: Option<String>,
    /// The least number of digits of that number.
    #[serde(default)]
    pub digits: u8,
    /// Number of hosts; by default N of `refloat lab up N`.
    pub count: Option<u16>,
    /// Refuse a lab without hosts in this group.
    #[serde(default)]
    pub required: bool,
}

/// A command.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "kit-step", deny_unknown_fields)]
pub(super) struct Step {
    /// Title to show while it runs.
    pub title: Option<String>,
    /// The group for whose hosts it runs, one after the other.
    pub hosts: Option<Sp<String>>,
    /// Only where this holds.
    pub when: Option<Expr>,
    /// Only for the first of these hosts.
    #[serde(default)]
    pub once: bool,
    /// Bash commands; the first that fails ends them.
    pub run: Option<Text<Shell>>,
    /// In `setup`: the same, repeated until they succeed.
    pub until: Option<Text<Shell>>,
    /// Time limit on each host; 60s by default.
    pub timeout: Option<Dur>,
    /// Keep the output as `values.NAME`; in `values`, `secret` is the default.
    pub output: Option<Output>,
    /// Read the output in this format.
    pub parse: Option<Format>,
}

/// The visibility of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "kit-output")]
pub(super) enum Output {
    /// It is masked wherever it comes up.
    Secret,
    /// It may be shown.
    Public,
}

/// The format of an output.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "kit-format")]
pub(super) enum Format {
    /// A JSON document.
    Json,
}

/// A file, a folder or a link.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "kit-file", deny_unknown_fields)]
pub(super) struct File {
    /// The group whose hosts have it; by default all hosts.
    pub hosts: Option<Sp<String>>,
    /// Only where this holds.
    pub when: Option<Expr>,
    /// Its text.
    pub content: Option<Text>,
    /// A file of the kit that has its text.
    pub template: Option<Sp<String>>,
    /// It is a symbolic link to this.
    pub link: Option<String>,
    /// It is a folder.
    #[serde(default)]
    pub folder: bool,
    /// Its mode; 0644 by default, for a folder 0755.
    pub mode: Option<FileMode>,
    /// The user who owns it, and all that is in a folder; root by default.
    pub owner: Option<Sp<String>>,
}

/// A service. Its manager starts it again when it fails.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "kit-service", deny_unknown_fields)]
pub(super) struct Service {
    /// The group whose hosts have it; by default all hosts.
    pub hosts: Option<Sp<String>>,
    /// Only where this holds.
    pub when: Option<Expr>,
    /// A program that stays in the foreground, and its arguments.
    pub command: Text<Shell>,
    /// Shell commands that root runs before each start.
    pub before: Option<Text<Shell>>,
    /// The user who runs it; root by default.
    pub user: Option<Sp<String>>,
    /// Whether it starts with its host; true by default.
    pub enabled: Option<Expr>,
    /// A file for its output, instead of the log of its manager.
    pub log: Option<Sp<String>>,
    /// More settings for the section `Service` of its unit.
    #[serde(default)]
    pub systemd: IndexMap<String, String>,
}

/// The data of a service.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "kit-data", deny_unknown_fields)]
pub(crate) struct KitDataFields {
    /// Its folder.
    pub path: String,
    /// The service that writes there.
    pub service: String,
    /// The name of its process, if that differs.
    pub process: Option<String>,
}
