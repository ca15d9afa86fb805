//! Counts the machines of a cluster: reads the hints of its servers, and finds silent hosts among its members.

use futures_util::future::join_all;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::hints::{Hints, Source, Standing, joins};
use super::node::Gaps;
use crate::host::{Host, Printed, Script, ask_if, typed};
use crate::members::{Member, bare};
use crate::system::{Context, Request, System};
use crate::words::{ip, union};
use refloat_facts::settings::Settings;
use refloat_quorum::{self as quorum, Reading, Role, State};

/// Prints lines of a name and one of its addresses. DNS may be part of the outage.
const LOOKUP: Script = Script {
    name: "lookup.sh",
    text: r#"for name; do timeout 1 getent ahosts "$name" | awk -v name="$name" '!seen[$1]++ { print name, $1 }' & done; wait"#,
};

/// The hints of a product.
pub trait Hinting: System {
    /// The name of its join list, for people.
    const JOIN_LIST: &'static str;

    /// The probe `settings`, with the list `joins` and maybe the key `size`.
    fn sources(vars: &Self::Vars) -> Json;

    /// The var `PRODUCT_expected_servers`.
    fn given(vars: &Self::Vars) -> Option<usize>;

    /// Asks a running server for the members of its gossip.
    fn gossip(_client: &Host<'_>) -> impl Future<Output = Vec<(Member, Standing)>> + Send {
        std::future::ready(Vec::new())
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Values {
    joins: Vec<String>,
    size: String,
}

/// Reads the hints in the settings. They are asked apart from the others, since a start script often works a join list out.
pub(super) async fn read<S: Hinting>(host: &Host<'_>, vars: &S::Vars) -> (Settings, Hints) {
    let found: Settings = host.fact(json!({ "settings": S::sources(vars) })).await;
    let values: Values = typed(json!(found.values)).unwrap_or_default();
    let mut own: Vec<String> = found.addresses.iter().map(|it| it.ip.clone()).collect();
    own.push(found.hostname.clone().unwrap_or(host.name.into()));
    let (size, joins) = (values.size.parse().unwrap_or(0), joins(&values.joins));
    (found, Hints { given: S::given(vars), size, joins, own, ..Hints::default() })
}

/// Looks host names up, so that no machine counts twice.
pub(super) async fn resolve(host: &Host<'_>, hints: &mut Hints, known: &[Member]) {
    let names = hints.joins.iter().chain(known).map(|it| bare(&it.address));
    let names: indexmap::IndexSet<&str> = names.filter(|name| ip(name).is_none() && !name.is_empty()).collect();
    let names: Vec<&str> = names.into_iter().collect();
    let text =
        ask_if(!names.is_empty(), host.script(LOOKUP, &names)).await.and_then(|it| it.and_then(Printed::text).ok());
    for (name, ip) in text.iter().flat_map(|text| text.lines()).filter_map(|line| line.split_once(' ')) {
        hints.resolved.entry(name.into()).or_default().push(ip.into());
    }
}

fn sentence<S: Hinting>(host: &str, hints: &Hints, known: &[Member], count: usize) -> String {
    let ((expected, source), var) = (hints.expected(known, count), format!("{}_expected_servers", S::NAME));
    let setting = format!("correct that on each server, or set `{var}: {count}` in the inventory");
    let (by, way) = match source {
        Source::Inventory => (format!("`{var}`"), "lower that var".to_owned()),
        Source::Size => (format!("`bootstrap_expect` on {host}"), setting),
        Source::JoinList => (format!("`{}` on {host}", S::JOIN_LIST), setting),
        Source::Gossip => {
            ("gossip".to_owned(), format!("use `force-leave -prune`, or set `{var}: {count}` in the inventory"))
        }
    };
    let suspects: Vec<String> =
        hints.suspects(known, usize::MAX).into_iter().map(|it| it.name.unwrap_or(it.address)).collect();
    let look = if suspects.is_empty() { String::new() } else { format!(" Look for {}.", suspects.join(", ")) };
    format!(
        "By {by} there should be {expected} servers, and refloat knows {count}.{look} Name all servers, also those that \
         are down, and diagnose again. If the cluster is meant to be smaller, {way}."
    )
}

fn own<'a>(readings: &'a [&'a Reading]) -> impl Iterator<Item = &'a Reading> + Clone {
    readings.iter().copied().filter(|it| it.role != Role::Outsider)
}

/// Says why there should be more servers than the hosts and Raft have.
async fn missing<S: Hinting>(
    request: &Request<'_, S>,
    clients: &[Host<'_>],
    readings: &[&Reading],
) -> Option<(String, String)> {
    let of_host = |it: &Reading| Member {
        id: it.id.clone(),
        name: Some(it.name.clone()),
        address: it.address.clone().unwrap_or_default(),
    };
    let of_raft = |it: &quorum::Member| Member { id: Some(it.id.clone()), name: None, address: it.address.clone() };
    let known = &own(readings)
        .map(of_host)
        .chain(own(readings).flat_map(|it| &it.log.servers).map(of_raft))
        .collect::<Vec<_>>();
    let count = own(readings).map(|it| it.log.servers.len()).fold(own(readings).count(), usize::max);
    let (mut asked, mut teller) = (Vec::new(), None);
    for (((host, vars), client), it) in request.hosts.iter().zip(clients).zip(readings) {
        if it.role == Role::Outsider || !host.is_up() {
            continue;
        }
        // one server tells the gossip, which may have thousands of clients
        teller = teller.or((it.state == State::Running && it.leader.is_some()).then_some(client));
        asked.push(async move {
            let (_, mut hints) = read::<S>(host, vars).await;
            hints.own.extend(it.address.clone());
            ask_if(hints.expected(known, count).0 > count, resolve(host, &mut hints, known)).await;
            (host.name, hints)
        });
    }
    let (all, gossip) = tokio::join!(join_all(asked), async { Some(S::gossip(teller?).await) });
    let all =
        all.into_iter().map(|(host, hints)| (host, Hints { gossip: gossip.clone().unwrap_or_default(), ..hints }));
    let (host, hints) = all.rev().max_by_key(|(_, hints)| hints.expected(known, count))?;
    (hints.expected(known, count).0 > count).then(|| (host.to_owned(), sentence::<S>(host, &hints, known, count)))
}

/// The hosts of the inventory that vote in Raft, and are not among the servers.
fn left_out(context: &Context, readings: &[&Reading]) -> Vec<String> {
    let is_here = |member: &quorum::Member| {
        readings.iter().any(|it| it.id.as_ref() == Some(&member.id) || it.address.as_ref() == Some(&member.address))
    };
    let newest = own(readings).filter(|it| !it.log.servers.is_empty()).max_by_key(|it| (it.log.term, it.log.index));
    let away = newest.iter().flat_map(|it| &it.log.servers).filter(|it| it.voter && !is_here(it));
    let is_away = |name: &String| away.clone().any(|it| it.id == *name || bare(&it.address) == name);
    context.others.iter().filter(|(_, names)| names.iter().any(is_away)).map(|(host, _)| host.clone()).collect()
}

/// Finds the servers that an inspection has not seen. Only a survey asks the hosts for that.
pub async fn gaps<S: Hinting>(request: &Request<'_, S>, clients: &[Host<'_>], readings: Vec<&Reading>) -> Gaps {
    let (is_survey, left_out) = (request.way.is_none(), left_out(&request.context, &readings));
    let halts = is_survey && !left_out.is_empty() && own(&readings).all(|it| it.leader.is_none());
    Gaps { missing: ask_if(is_survey, missing(request, clients, &readings)).await.flatten(), left_out, halts }
}

/// Gives a silent host the Raft address of the member that its saved names or the SSH settings show it to be. `servers` has
/// the ID and the address of each host.
pub fn place_silent<'a>(
    hosts: impl IntoIterator<Item = &'a Host<'a>>,
    mut servers: Vec<(Option<&String>, &mut String)>,
    members: &[quorum::Member],
) {
    for (n, host) in hosts.into_iter().enumerate() {
        if host.is_up() || members.iter().any(|member| member.address == *servers[n].1) {
            continue;
        }
        let is_free = |it: &&quorum::Member| servers.iter().all(|(id, at)| *id != Some(&it.id) && **at != it.address);
        let called =
            |name: &String| members.iter().filter(is_free).find(|it| it.id == *name || bare(&it.address) == name);
        if let Some(member) = union(&[&host.destination, &host.known_as]).iter().find_map(called) {
            servers[n].1.clone_from(&member.address);
        }
    }
}
