//! The settings of a server, from its flags, its variables and its files in HCL, JSON or YAML.

mod addresses;
mod fetch;
mod flags;
mod format;
mod hcl;
mod outline;
mod query;
mod sources;
#[cfg(test)]
mod tests;
mod tree;
mod values;

use indexmap::{IndexMap, IndexSet};
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::addresses::InterfaceAddress;
pub use self::query::{BlocksQuery, SettingKeys, SettingsQuery};
use self::sources::Sources;
use super::launch::{self, Launch};
use super::{FactHost, ReadFailure};
use refloat_base::words::first_few;

/// The most problems that an error spells out.
const MAX_SHOWN: usize = 3;

/// The settings that were asked for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FoundSettings {
    /// The reason why some source could not be read.
    pub error: Option<String>,
    /// The part of the error that is about the first file with wrong syntax.
    pub malformed: Option<String>,
    /// That file, as the server sees it.
    pub malformed_file: Option<String>,
    /// The fact `launch` of this server.
    pub launch: Launch,
    /// Every name of the query; null if it is not set, or, with an error, not known.
    pub values: serde_json::Map<String, serde_json::Value>,
    /// The first 300 keys that its files and flags set, by their dotted path. Only switches, numbers and durations
    /// have their value, unless the key names a secret; the others have an empty text.
    pub outline: IndexMap<String, String>,
    /// The files that were read, in order, as the host sees them.
    pub files: Vec<String>,
    /// The folders among the named or default places.
    pub folders: Vec<String>,
    /// Whether the default files were used.
    pub defaults: bool,
    /// The name of the host.
    pub hostname: Option<String>,
    /// The IP addresses of the host, each with its `interface` and `ip`. Loopback is left out.
    pub addresses: Vec<InterfaceAddress>,
}

/// Reads the settings of the first of `launches`, or of the first for which `prefer` is true.
pub async fn read(host: &dyn FactHost, launches: Vec<Launch>, query: &SettingsQuery) -> FoundSettings {
    let (mut settings, mut problems) = choose(host, &launches, query).await;
    if let Err(ReadFailure(why)) = move_to_host(host, &mut settings, query).await {
        problems.push(format!("its paths cannot be found on the host: {why}"));
    }
    settings.error = summary(&problems);
    settings.launch.args.clear();
    settings.launch.env.clear();
    settings
}

async fn choose(host: &dyn FactHost, launches: &[Launch], query: &SettingsQuery) -> (FoundSettings, Vec<String>) {
    let Some(first) = launches.first() else {
        let none = Launch { error: Some("no server was looked for".into()), ..Launch::default() };
        return read_one(host, &none, query).await;
    };
    let mut place = 0;
    let (mut settings, mut problems) = read_one(host, first, query).await;
    let is_on = |settings: &FoundSettings, name: &str| settings.values.get(name) == Some(&Value::Bool(true));
    if let Some(name) = query.prefer.as_deref().filter(|name| !is_on(&settings, name)) {
        for (index, launch) in launches.iter().enumerate().skip(1) {
            let (other, unread) = read_one(host, launch, query).await;
            if is_on(&other, name) {
                (place, settings, problems) = (index, other, unread);
                break;
            }
            // One that cannot be read may be the right one.
            let who = launch.service.as_deref().unwrap_or("another process");
            problems.extend(unread.first().map(|why| format!("`{name}` is not known for {who}: {why}")));
        }
    }
    if launches.len() > 1 {
        let others = launches.iter().enumerate().filter(|(index, _)| *index != place);
        settings.launch.others = others.map(|(_, other)| other.service.clone().unwrap_or_default()).collect();
    }
    (settings, problems)
}

/// The settings of one server with paths as it sees them, and what could not be read.
async fn read_one(host: &dyn FactHost, launch: &Launch, query: &SettingsQuery) -> (FoundSettings, Vec<String>) {
    let mut problems: Vec<String> = launch.error.iter().cloned().collect();
    let mut sources = Sources::new(launch, query, &mut problems);
    let (places, defaults) = sources.places(query, &mut problems);
    let places: Vec<String> = places.iter().filter_map(|place| launch.stopped_path(place).ok()).collect();
    let mut fetched = fetch::fetch(host, launch.root.as_deref(), &places, defaults).await;
    problems.append(&mut fetched.problems);
    let mut files = Vec::new();
    let mut malformed = None;
    for (path, bytes) in fetched.files {
        match format::parse(&path, &bytes) {
            Ok(tree) => {
                sources.trees.push(tree);
                files.push(path);
            }
            Err(ReadFailure(why)) => {
                malformed.get_or_insert_with(|| (why.clone(), path));
                problems.push(why);
            }
        }
    }
    sources.add_inline(query, &mut problems);
    let values = values::all(&sources, query, &mut problems);
    let fetch::Fetched { folders, hostname, addresses, .. } = fetched;
    let launch = launch.clone();
    let outline = outline::of(&sources.trees, &launch.args);
    let (malformed, malformed_file) = malformed.unzip();
    let read =
        FoundSettings { launch, values, files, folders, defaults, hostname, addresses, ..FoundSettings::default() };
    (FoundSettings { malformed, malformed_file, outline, ..read }, problems)
}

/// Turns all paths into those of the host. If that fails they are dropped, since they may lead to other files there.
async fn move_to_host(
    host: &dyn FactHost,
    settings: &mut FoundSettings,
    query: &SettingsQuery,
) -> Result<(), ReadFailure> {
    let slots = values::paths_in(&mut settings.values, query);
    // those of a stopped server were fetched by the host's paths
    let take = |all: &mut Vec<String>| if settings.launch.root.is_some() { std::mem::take(all) } else { Vec::new() };
    let files = take(&mut settings.files);
    let folders = take(&mut settings.folders);
    let mut paths = [files.as_slice(), &folders].concat();
    let mut set = Vec::new();
    for slot in slots {
        if let Value::String(path) = slot.take() {
            paths.push(path);
            set.push(slot);
        }
    }
    if paths.is_empty() {
        return Ok(());
    }
    let mut moved = launch::on_host(host, &settings.launch, &paths).await?.into_iter();
    settings.files.extend(moved.by_ref().take(files.len()));
    settings.folders.extend(moved.by_ref().take(folders.len()));
    for (slot, path) in set.into_iter().zip(moved) {
        *slot = path.into();
    }
    Ok(())
}

fn summary(problems: &[String]) -> Option<String> {
    let distinct: IndexSet<&str> = problems.iter().map(String::as_str).collect();
    (!distinct.is_empty()).then(|| first_few(distinct, MAX_SHOWN).join("; "))
}
