//! The recent changes of servers that no cause names: the first thing that a colleague would ask about.

use indexmap::IndexMap;

use crate::findings::Findings;
use crate::host::{InspectedHost, ReadOnlyScript, ScriptOutput};
use crate::peer_comparison::differences;
use crate::witness::Testimony;
use refloat_base::words::age;
use refloat_facts::settings::FoundSettings;
use refloat_quorum::HostSet;

const EDITS: ReadOnlyScript = ReadOnlyScript { name: "edits.sh", text: include_str!("edits.sh") };
/// A start within this time may have brought new settings.
const RECENT_SECONDS: u64 = 86_400;
/// The most files, and the most differences of a server, that a diagnosis shows.
const SHOWN: usize = 3;

/// A file of a server's settings that was written within a day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingsEdit {
    pub path: String,
    pub age_seconds: u64,
}

/// Finds the edited files among `settings`. Those from before the data in `data_dir` are the first setup.
pub async fn edited_files(host: &InspectedHost<'_>, data_dir: &str, settings: &[String]) -> Vec<SettingsEdit> {
    if settings.is_empty() {
        return Vec::new();
    }
    let args: Vec<&str> = std::iter::once(data_dir).chain(settings.iter().map(String::as_str)).collect();
    let said = host.within(5).script(EDITS, &args).await.and_then(ScriptOutput::text).unwrap_or_default();
    let parse = |line: &str| {
        let (seconds, path) = line.split_once(' ')?;
        Some(SettingsEdit { path: path.to_owned(), age_seconds: seconds.parse().ok()? })
    };
    said.lines().filter_map(parse).collect()
}

/// The remarks on edited files, and on servers that were started with settings of their own.
pub fn remarks(servers: &[Testimony<'_>], found: &Findings) -> Vec<String> {
    let is_unnamed = |server: &&Testimony<'_>| !found.all().iter().any(|finding| finding.hosts.contains(server.host));
    let unnamed = || servers.iter().filter(is_unnamed);
    edits(unnamed()).into_iter().chain(unnamed().filter_map(|server| own_settings(server, servers))).collect()
}

fn edits<'a>(servers: impl Iterator<Item = &'a Testimony<'a>>) -> Option<String> {
    let mut files: IndexMap<&str, (u64, HostSet)> = IndexMap::new();
    for server in servers {
        for file in server.edits {
            let (latest, hosts) = files.entry(&file.path).or_insert((file.age_seconds, HostSet::new()));
            *latest = file.age_seconds.min(*latest);
            hosts.insert(server.host.clone());
        }
    }
    files.sort_by(|_, (one, _), _, (other, _)| one.cmp(other));
    let shown = files.iter().take(SHOWN);
    let shown: Vec<_> =
        shown.map(|(path, (seconds, hosts))| format!("{path} on {hosts}, {} ago", age(*seconds))).collect();
    (!shown.is_empty()).then(|| format!("Edited lately: {}.", shown.join("; ")))
}

/// Names the settings of a newly started server on which two or more others agree, and it does not.
fn own_settings(server: &Testimony<'_>, all: &[Testimony<'_>]) -> Option<String> {
    let own = whole_settings(server)?;
    let started = own.launch.age_seconds.filter(|seconds| *seconds < RECENT_SECONDS)?;
    let peers = all.iter().filter(|peer| peer.host != server.host).filter_map(whole_settings);
    let usual: Vec<_> = peers.map(|settings| &settings.outline).collect();
    let shown: Vec<_> =
        differences(&own.outline, &usual).take(SHOWN).map(|difference| difference.to_string()).collect();
    (usual.len() >= 2 && !shown.is_empty()).then(|| {
        format!("{} was started {} ago, and differs from its peers: {}.", server.host, age(started), shown.join("; "))
    })
}

fn whole_settings<'a>(server: &Testimony<'a>) -> Option<&'a FoundSettings> {
    server.settings.filter(|settings| settings.error.is_none() && !settings.outline.is_empty())
}
