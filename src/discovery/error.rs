//! Errors of dynamic inventories.

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;

use refloat_base::process::ProgramError;
use refloat_inventory::MAX_NAMES;

const TOKEN: &str = "set CONSUL_HTTP_TOKEN to a token that may read all nodes and the service `consul`";

pub type Result<T> = std::result::Result<T, SourceError>;

#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    #[error("expected [USER@]HOST[:PORT], found `{0}`")]
    NotAHost(String),
    #[error("the list has no hosts")]
    EmptyList,
    #[error("`{0}` is listed twice")]
    ListedTwice(String),
    #[error("unknown source `{0}`; expected `kubernetes` or `consul`")]
    UnknownSource(String),
    #[error("{}", .0.join("; "))]
    Settings(Vec<String>),
    #[error("its output exceeds {0} MiB; make it list fewer hosts or vars")]
    TooLarge(usize),
    #[error(transparent)]
    Program(#[from] ProgramError),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    NotText(#[from] refloat_text::NotText),
    /// The operation, and its error.
    #[error("{0}: {1}")]
    While(String, Box<Self>),
    #[error("{0} did not print a JSON object: {1}")]
    NotAnObject(&'static str, serde_json::Error),
    #[error("the program has Windows line ends or a byte-order mark; run: dos2unix {}", quoted(.0))]
    WindowsText(PathBuf),
    #[error("the program is not executable; run: chmod +x {}", quoted(.0))]
    NotExecutable(PathBuf),
    #[error("an inventory plugin needs ansible-inventory, which is not in PATH; install ansible-core")]
    NoAnsible,
    #[error("ansible-inventory failed ({0}): {1}")]
    PluginFailed(ExitStatus, String),
    #[error("ansible-inventory found no hosts: {0}")]
    PluginEmpty(String),
    #[error("kubectl is not installed, or its folder is not in PATH")]
    NoKubectl,
    #[error("kubectl did not print JSON: {0}")]
    KubectlOutput(serde_json::Error),
    #[error("{0}; choose a context from `kubectl config get-contexts`")]
    NoContext(Box<Self>),
    #[error("no pod in namespace {namespace} has the labels {selector}{hint}; set `namespace` and `selector`")]
    NoPods { namespace: String, selector: String, hint: String },
    #[error("the servers were scaled to zero, and their claims are there. To bring them back:\n{0}")]
    ScaledToZero(String),
    #[error(
        "these pods belong to several releases: {0}. Name the inventory with -i, and add `,release=NAME` to it; in a file, \
         add {1}=NAME to `selector`"
    )]
    Releases(String, String),
    #[error("expected `namespace=NAME`, `context=NAME` or `release=NAME`, found `{0}`")]
    ChartSetting(String),
    #[error("no pod there has the labels of the charts of Consul, Vault or OpenBao; see `refloat help containers`")]
    NoCharts,
    #[error("choose a namespace that has servers, with --namespace: {0}")]
    ChartsIn(String),
    #[error("{0} has {1} replicas; the limit is {MAX_NAMES}")]
    TooManyReplicas(String, u64),
    #[error("cannot reach Consul: {0} (see CONSUL_HTTP_ADDR, CONSUL_CACERT and CONSUL_CLIENT_CERT)")]
    ConsulUnreachable(String),
    #[error("Consul answered {0}: {1}")]
    ConsulStatus(u16, String),
    #[error("Consul answered 403: {0}; {TOKEN}")]
    ConsulForbidden(String),
    #[error("invalid answer to {0}: {1}")]
    ConsulAnswer(String, serde_json::Error),
    #[error("Consul's ACLs hide some servers; {TOKEN}")]
    HiddenServers,
    #[error("Consul lists no servers; {TOKEN}")]
    NoServers,
    #[error("two servers would both be named `{0}`")]
    SameName(String),
}

impl SourceError {
    pub fn during(self, attempt: impl Into<String>) -> Self {
        Self::While(attempt.into(), Box::new(self))
    }
}

fn quoted(path: &Path) -> String {
    shlex::try_quote(&path.to_string_lossy()).unwrap_or_default().into_owned()
}
