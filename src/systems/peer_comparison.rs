//! Compares a sick server with its peers and with its own past: its settings, its limits, its unit and its files.

use std::fmt;

use indexmap::IndexMap;

use crate::cause::Cause;
use crate::cause::common::CommonEvidence;
use crate::examine::ExaminedServer;
use crate::findings::Findings;
use crate::host::{InspectedHost, ReadOnlyScript, ScriptOutput};
use crate::text::distinct;
use crate::trouble::VAGUE;
use refloat_base::words::shorten;
use refloat_facts::settings::FoundSettings;

const TRAITS: ReadOnlyScript = ReadOnlyScript { name: "traits.sh", text: include_str!("traits.sh") };
const OPEN_FILES: &str = "the limit of open files";
/// The share of that limit from which requests begin to fail.
const FULL_PERCENT: u64 = 95;
/// A file that changed this soon after a start may have been read by it.
const START_SECONDS: u64 = 2;
/// Two hosts whose file has changed within this time have got the same change.
const SAME_SECONDS: u64 = 60;
/// The most servers, and the most differences and files of each, that a diagnosis shows.
const SHOWN: usize = 3;

/// The traits of one server. They are empty unless a survey has found a sick server.
#[derive(Clone, Debug, Default)]
pub struct ServerTraits {
    /// The settings in its files. A value that may be secret is empty. `None` unless all files were read.
    settings: Option<IndexMap<String, String>>,
    /// The limits of its process and its unit.
    limits: IndexMap<String, String>,
    open_files: Option<u64>,
    is_paused: bool,
    /// The files that have changed, each with the seconds since; latest first.
    changed: Vec<(String, u64)>,
    age_seconds: Option<u64>,
}

/// A value that all sound servers share, and a sick one does not. `None` is not set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerDifference {
    pub name: String,
    pub own: Option<String>,
    pub usual: Option<String>,
}

impl fmt::Display for PeerDifference {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, own, usual } = self;
        let value = |value: &Option<String>| match value.as_deref() {
            None => "not set".to_owned(),
            Some("") if name.starts_with("the ") => "empty".to_owned(),
            Some("") => "set".to_owned(),
            Some(value) => shorten(value, 240),
        };
        write!(out, "{name} is {} there, and {} on the others", value(own), value(usual))
    }
}

impl ServerTraits {
    /// `settings` is `None` for a product whose settings are in .conf files. `more` are further files that a start reads.
    pub async fn read(
        host: &InspectedHost<'_>,
        subject: &ExaminedServer,
        settings: Option<&FoundSettings>,
        more: &[Option<&str>],
    ) -> Self {
        let [pid, age] =
            [subject.pid.map(u64::from), subject.age_seconds].map(|number| number.unwrap_or(0).to_string());
        let program = settings.and_then(|settings| settings.launch.program.as_deref());
        let files =
            distinct(subject.settings.iter().map(String::as_str).chain(more.iter().flatten().copied()).chain(program));
        let args = [&pid, &age, &subject.service, &subject.data_dir].into_iter().chain(&files).map(String::as_str);
        let said = host.within(10).script(TRAITS, &args.collect::<Vec<_>>()).await.and_then(ScriptOutput::text);
        let mut traits = Self {
            age_seconds: if subject.running { subject.age_seconds } else { None },
            ..Self::parse(said.as_deref().unwrap_or_default())
        };
        match settings {
            Some(settings) => {
                traits.settings =
                    Some(settings.outline.clone()).filter(|all| settings.error.is_none() && !all.is_empty());
            }
            None => drop(traits.settings.take_if(|all| all.is_empty())),
        }
        traits
    }

    fn parse(text: &str) -> Self {
        let mut traits = Self::default();
        let mut settings = IndexMap::new();
        for line in text.lines() {
            if line == "paused" {
                traits.is_paused = true;
            } else if let Some(count) = line.strip_prefix("open ") {
                traits.open_files = count.trim().parse().ok();
            } else if let Some((age, file)) = line.strip_prefix("changed ").and_then(|rest| rest.split_once(' ')) {
                let is_new = traits.changed.iter().all(|(own, _)| own != file);
                if is_new {
                    traits.changed.extend(age.parse().ok().map(|age| (file.to_owned(), age)));
                }
            } else if let Some((name, value)) = line.split_once('=') {
                let all = if name.starts_with("the ") { &mut traits.limits } else { &mut settings };
                all.insert(name.to_owned(), value.to_owned());
            }
        }
        Self { settings: Some(settings), ..traits }
    }

    /// Its limit of open files, if it has reached that.
    pub fn full_limit(&self) -> Option<u64> {
        let limit: u64 = self.limits.get(OPEN_FILES)?.parse().ok()?;
        (self.open_files? * 100 >= limit.saturating_mul(FULL_PERCENT)).then_some(limit)
    }

    /// The files that have changed since its process began.
    pub fn unread_files(&self) -> impl Iterator<Item = &String> {
        let is_later = |age: u64| self.age_seconds.is_some_and(|own| age + START_SECONDS < own);
        self.changed.iter().filter(move |(_, age)| is_later(*age)).map(|(file, _)| file)
    }

    /// The changed files, without those that it has read and that have changed at the same time on all sound servers.
    fn suspect_files<'a>(&'a self, sound: &'a [&Self]) -> impl Iterator<Item = &'a (String, u64)> {
        self.changed.iter().filter(move |(file, age)| {
            let has_too = |peer: &&Self| {
                peer.changed.iter().any(|(own, since)| own == file && since.abs_diff(*age) < SAME_SECONDS)
            };
            sound.is_empty() || !sound.iter().all(has_too) || self.unread_files().any(|own| own == file)
        })
    }

    fn differences(&self, sound: &[&Self]) -> Vec<PeerDifference> {
        let mut found = Vec::new();
        let settings: Vec<_> = sound.iter().filter_map(|peer| peer.settings.as_ref()).collect();
        if let Some(own) = &self.settings {
            found.extend(differences(own, &settings));
        }
        // a limit that was not read is not unset
        let limits: Vec<_> = sound.iter().map(|peer| &peer.limits).collect();
        found.extend(
            differences(&self.limits, &limits)
                .filter(|difference| difference.own.is_some() && difference.usual.is_some()),
        );
        found
    }
}

/// The values that all `others` share, and `own` does not.
pub(crate) fn differences<'a>(
    own: &'a IndexMap<String, String>,
    others: &'a [&'a IndexMap<String, String>],
) -> impl Iterator<Item = PeerDifference> + 'a {
    let names = distinct(own.keys().chain(others.iter().flat_map(|other| other.keys())));
    names.into_iter().filter_map(move |name| {
        let usual = others.first()?.get(&name);
        let differs = others.iter().all(|other| other.get(&name) == usual) && own.get(&name) != usual;
        differs.then(|| PeerDifference { own: own.get(&name).cloned(), usual: usual.cloned(), name })
    })
}

/// Adds what sets each sick server apart to the cause that names it, unless that cause explains enough. Each server
/// comes with whether it is sound.
pub fn add_details(found: &mut Findings, servers: &[(&String, &ServerTraits, bool)]) {
    let sound: Vec<&ServerTraits> =
        servers.iter().filter(|(.., is_sound)| *is_sound).map(|(_, traits, _)| *traits).collect();
    let is_about =
        |cause: Cause, host| found.hosts(cause).contains(host) || cause == Cause::ELECTION && found.has(cause);
    let cause_of = |host| [Cause::CRASH].into_iter().chain(VAGUE).find(|cause| is_about(*cause, host));
    let sick = servers
        .iter()
        .filter(|(.., is_sound)| !is_sound)
        .filter_map(|(host, traits, _)| Some((cause_of(host)?, *host, *traits)));
    for (cause, host, traits) in sick.take(SHOWN).collect::<Vec<_>>() {
        let mut differences = traits.differences(&sound);
        differences.truncate(SHOWN);
        if !differences.is_empty() {
            found.add_detail(CommonEvidence::Differs { cause, host: host.clone(), differences });
        }
        if let Some(limit) = traits.full_limit() {
            found.add_detail(CommonEvidence::OutOfFiles { cause, host: host.clone(), limit });
        }
        if traits.is_paused {
            found.add_detail(CommonEvidence::Paused { cause, host: host.clone() });
        }
        let files: Vec<_> = traits.suspect_files(&sound).take(SHOWN).cloned().collect();
        if !files.is_empty() {
            found.add_detail(CommonEvidence::Changed {
                cause,
                host: host.clone(),
                files,
                is_unread: traits.unread_files().next().is_some(),
            });
        }
    }
}
