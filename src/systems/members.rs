//! The outputs of a runbook `AREA/members`, from which a diagnosis puts the machines of a cluster together.

use serde::Serialize;

use super::host::{InspectedHost, ReadOnlyScript, ScriptOutput};

/// Clones share /etc/machine-id, and containers the ID of the boot. A clone of a running machine differs only in its addresses.
const MACHINE: ReadOnlyScript = ReadOnlyScript {
    name: "machine.sh",
    text: r"cat /proc/sys/kernel/random/boot_id
for kind in pid net; do readlink /proc/self/ns/$kind; done
{ stat -c %d:%i /; uname -n; cat /proc/net/if_inet6 /sys/class/net/*/address 2>/dev/null; } | cksum",
};

/// A machine as a server knows it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct KnownMember {
    pub id: Option<String>,
    pub name: Option<String>,
    /// A host name or an IP address, also with a port or as a URL.
    pub address: String,
}

/// A host with a server.
#[derive(Clone, Debug, Default, Serialize)]
pub struct MembersEntry {
    pub host: String,
    pub id: Option<String>,
    /// The result of [`machine`].
    pub machine: Option<String>,
    /// The names and addresses by which the others may know it.
    pub addresses: Vec<String>,
    pub members: Vec<KnownMember>,
    /// The machines that may be the members which it lacks.
    pub hints: Vec<KnownMember>,
    /// The number of servers that there should be; 0 if nothing tells.
    pub expected: usize,
    /// Whether it may know only some of the members.
    pub partial: bool,
    /// The addresses of servers of the same product that serve its cluster, and are no members.
    pub uses: Vec<String>,
    /// Its service, if it runs.
    pub service: Option<RunningService>,
}

/// What a saved inventory keeps of a server that runs.
#[derive(Clone, Debug, Default, Serialize)]
pub struct RunningService {
    pub name: String,
    pub program: Option<String>,
    pub data: Option<String>,
}

/// A text that is the same only for two names of one running machine.
pub async fn machine(host: &InspectedHost<'_>) -> Option<String> {
    let text = host.script(MACHINE, &[]).await.and_then(ScriptOutput::text).ok()?;
    Some(text.replace('\n', " ")).filter(|text| !text.is_empty())
}
