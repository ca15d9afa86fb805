//! Asks the API of a server's Patroni for its state, its members and its rules.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json};

use crate::host::{HttpQuestion, InspectedHost};
use crate::postgres::model::{PatroniApi, PatroniLeader, PatroniRules, PatroniSettings, PostgresServer};
use crate::text::mentions;
use refloat_facts::last_exit::ErrorGroup;

/// A round of Patroni with its default `loop_wait`, and a retry.
const ROUND_SECONDS: u64 = 20;
/// The seconds that the work of a round may add to `loop_wait`.
const WORK_SECONDS: u64 = 5;
/// The fewest records of an error that Patroni keeps getting.
const REPEATS: usize = 3;
/// The marks of the exceptions that its clients for a store raise. That for etcd 3 prints `<Name error: '…', code: 3>`.
const STORE_ERRORS: &[&str] = &["patroni.dcs.", "etcd.Etcd", "consul.base.", "', code: "];
/// The words with which such an exception tells of no answer, or of a store without a leader. In lower case.
const STORE_SILENCE: &[&str] =
    &["not responding", "unavailable", "deadline", "timeout", "timed out", "connection", "no more machines", "leader"];

#[derive(Default)]
pub struct PatroniAnswers {
    pub status: Option<PatroniStatus>,
    /// It lists none without its store, and forgets a dead one within a minute.
    pub members: Option<Vec<PatroniMember>>,
    config: Option<Map<String, Json>>,
}

/// The answer of `/patroni`.
#[derive(Default, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "the keys of the answer")]
pub struct PatroniStatus {
    pub state: String,
    pub cluster_unlocked: bool,
    pub pause: bool,
    /// The seconds since 1970 at which its store has last answered.
    dcs_last_seen: Option<u64>,
    failsafe_mode_is_active: bool,
    watchdog_failed: bool,
    tags: Map<String, Json>,
    patroni: Map<String, Json>,
}

const STATUS_KEYS: &[&str] = &[
    "state",
    "cluster_unlocked",
    "pause",
    "dcs_last_seen",
    "failsafe_mode_is_active",
    "watchdog_failed",
    "tags",
    "patroni",
];
const CONFIG_KEYS: &[&str] = &[
    "ttl",
    "loop_wait",
    "retry_timeout",
    "maximum_lag_on_failover",
    "synchronous_mode",
    "synchronous_mode_strict",
    "standby_cluster",
];

#[derive(Deserialize)]
struct PatroniCluster {
    members: Vec<PatroniMember>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct PatroniMember {
    pub name: Option<String>,
    pub host: Option<String>,
    api_url: Option<String>,
    role: String,
    /// A number of bytes, or `unknown`.
    lag: Json,
}

/// Gets these keys of an answer.
async fn get<T: DeserializeOwned>(host: &InspectedHost<'_>, api: &PatroniApi, path: &str, keep: &[&str]) -> Option<T> {
    let PatroniApi { url, cert, key } = api.clone();
    let question = HttpQuestion { path: &(url + path), cert, key, unverified: true, keep, ..HttpQuestion::default() };
    host.http(question).await.ok()?.body().ok()
}

/// Asks the Patroni of the leader from a standby that its PostgreSQL does not answer.
pub async fn ask_leader(host: &InspectedHost<'_>, server: &mut PostgresServer) {
    let leader = server.patroni.as_mut().and_then(|own| own.other_leader.as_mut());
    if server.upstream.is_empty() || server.upstream_answers {
        return;
    }
    let Some(leader) = leader else { return };
    let Some(api) = &leader.api else { return };
    let status: Option<PatroniStatus> = get(&host.within(2), api, "/patroni", STATUS_KEYS).await;
    leader.answers = status.is_some_and(|status| !status.state.is_empty() && !status.cluster_unlocked);
}

/// Patroni takes a number or a switch also as a text.
fn number(value: Option<&Json>) -> Option<i64> {
    value.and_then(|value| value.as_i64().or_else(|| value.as_str()?.trim().parse().ok()))
}

fn is_on(value: &Json) -> bool {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_lowercase);
    matches!(&*text, "true" | "on" | "yes" | "1" | "quorum")
}

/// Whether a switch such as `nofailover` is on. Without it, a priority of 0 says the same.
fn forbids(tags: &Map<String, Json>, switch: &str, priority: &str) -> bool {
    tags.get(switch).map_or_else(|| number(tags.get(priority)).is_some_and(|priority| priority <= 0), is_on)
}

fn settings(config: &Map<String, Json>) -> PatroniSettings {
    let number = |key, default| number(config.get(key)).and_then(|value| value.try_into().ok()).unwrap_or(default);
    let is_on = |key| config.get(key).is_some_and(is_on);
    let has_source = |cluster: &Json| ["host", "port", "restore_command"].iter().any(|key| !cluster[key].is_null());
    PatroniSettings {
        ttl: number("ttl", 30),
        loop_wait: number("loop_wait", 10),
        retry_timeout: number("retry_timeout", 10),
        maximum_lag: number("maximum_lag_on_failover", 1 << 20),
        is_synchronous: is_on("synchronous_mode"),
        is_strict: is_on("synchronous_mode") && is_on("synchronous_mode_strict"),
        is_standby_cluster: config.get("standby_cluster").is_some_and(has_source),
    }
}

impl PatroniAnswers {
    /// Asks all at once. Without its store, the list of members takes all the time that it is given.
    pub async fn ask(host: &InspectedHost<'_>, api: &PatroniApi, only_names: bool) -> Self {
        let patient = host.within(3);
        let hasty = host.within(if only_names { 1 } else { 3 });
        // the restore_command of a standby cluster may have a password
        let secret = hasty.secretly();
        let (status, cluster, config) = tokio::join!(
            get(&patient, api, "/patroni", STATUS_KEYS),
            get(&hasty, api, "/cluster", &["members"]),
            get(&secret, api, "/config", CONFIG_KEYS),
        );
        Self { status, members: cluster.map(|PatroniCluster { members }| members), config }
    }

    /// The member that has the lock.
    pub fn leader(&self) -> Option<&PatroniMember> {
        self.members.iter().flatten().find(|member| member.role.ends_with("leader"))
    }

    /// The leader, unless that is the member `name`. Its API takes the same certificate as that member's `own`.
    pub fn other_leader(&self, name: &str, own: &PatroniApi) -> Option<PatroniLeader> {
        let leader = self.leader().filter(|leader| leader.name.as_deref() != Some(name))?;
        let url = leader.api_url.as_ref().and_then(|url| url.strip_suffix("/patroni"));
        let api = url.map(|url| PatroniApi { url: url.into(), ..own.clone() });
        Some(PatroniLeader { host: leader.host.clone()?, api, answers: false })
    }

    /// The rules for the member `name`. While its API does not answer, its file tells whether it has `nofailover`.
    pub fn rules(&self, name: &str, nofailover: Option<String>) -> PatroniRules {
        let own = self.members.iter().flatten().find(|member| member.name.as_deref() == Some(name));
        let in_file = nofailover.map(|value| ("nofailover".to_owned(), value.into())).into_iter().collect();
        let tags = self.status.as_ref().map_or(&in_file, |status| &status.tags);
        PatroniRules {
            settings: self.config.as_ref().map(settings),
            lists_members: self.members.is_some(),
            is_standby_leader: own.is_some_and(|member| member.role == "standby_leader"),
            is_synchronous: own.map(|member| matches!(&*member.role, "sync_standby" | "quorum_standby")),
            lag: own.and_then(|member| member.lag.as_u64()),
            nofailover: forbids(tags, "nofailover", "failover_priority"),
            nosync: forbids(tags, "nosync", "sync_priority"),
            ignores_leader: tags.contains_key("replicatefrom") || tags.get("nostream").is_some_and(is_on),
            version: self.status.as_ref().and_then(|status| status.patroni.get("version")?.as_str()).map(Into::into),
            lacks_watchdog: self.status.as_ref().is_some_and(|status| status.watchdog_failed),
            other_state: self.other_state(),
            ..PatroniRules::default()
        }
    }

    /// The error with which its store keeps refusing it, up to its latest round. Only its log tells: the API answers
    /// from a cache, which also renews `dcs_last_seen`.
    pub fn store_refusal(&self, errors: &[ErrorGroup]) -> Option<String> {
        let round = settings(self.config.as_ref().unwrap_or(&Map::new())).loop_wait + WORK_SECONDS;
        let lasting = errors.iter().filter(|group| group.count >= REPEATS && group.last_seconds <= round);
        let is_refusal =
            |text: &&String| mentions(text, STORE_ERRORS) && !mentions(&text.to_lowercase(), STORE_SILENCE);
        lasting.map(|group| &group.text).find(is_refusal).cloned()
    }

    /// The state of PostgreSQL by its API, unless that is `running`.
    fn other_state(&self) -> Option<String> {
        Some(self.status.as_ref()?.state.clone()).filter(|state| !matches!(&**state, "" | "running"))
    }

    /// Whether its store does not answer it. Its API starts only after a first answer, so until then its log tells.
    pub fn has_lost_store(&self, now: Option<u64>, log: &[String]) -> bool {
        // each round that has reached the store tells who has the lock, or "no action". It never ends for its store
        let since = log.iter().rev().take_while(|line| !mentions(line, &["no action", "Lock owner", "CRITICAL"]));
        let complains = since
            .filter(|line| !line.contains("Selected new"))
            .any(|line| mentions(line, &["DCS", "Etcd", "etcd", "Consul", "consul", "list of machines"]));
        let Some(status) = &self.status else { return complains };
        let settings = self.config.as_ref().map(settings);
        let round = settings.map_or(0, |settings| settings.loop_wait + settings.retry_timeout).max(ROUND_SECONDS);
        let is_late = status.dcs_last_seen.zip(now).map(|(seen, now)| now.saturating_sub(seen) > round);
        // one dead endpoint among those that work brings a complaint too, and may delay the list
        let has_given_up = status.failsafe_mode_is_active || status.cluster_unlocked && complains;
        self.members.is_none() && (is_late.unwrap_or(complains) || has_given_up)
    }
}
