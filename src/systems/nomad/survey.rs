//! The input of the advice, the causes that only Nomad has, and the params that the survey proposes.

use serde_json::{Value as Json, json};

use super::model::{PRODUCT, Server, those};
use super::settings::unread;
use crate::raft::force::is_outsider;
use crate::raft::{Node, causes, copies};
use crate::words::{Messages, both, minus, split_place, union};
use refloat_quorum::{Advice, Cluster, Role, Serves, State};

pub(super) fn cluster(all: &[Server], nodes: &[Node]) -> Cluster {
    let any = |holds: fn(&Server) -> bool| all.iter().any(|it| it.reading.role != Role::Outsider && holds(it));
    let is_unseen = any(|it| it.running && !it.is_server) && !any(|it| it.reading.leader.is_some());
    // the readings of a server in a container or under another supervisor do not explain a fault
    let is_foreign = any(|it| it.in_charge.is_some()) && any(|it| it.reading.serves != Some(Serves::Ok));
    let opaque = is_unseen || is_foreign || refuses_token(all);
    // without a leader, a server may know no token
    let can_ask = all.iter().all(|it| !it.acls);
    Cluster { can_ask, opaque, other_is_down: all.iter().any(is_down_elsewhere), ..PRODUCT.cluster(nodes) }
}

fn is_down_elsewhere(it: &Server) -> bool {
    it.other_region.is_some() && it.reading.leader.is_none()
}

/// Whether the leader, or else each of its followers, keeps its Raft state to itself.
fn refuses_token(all: &[Server]) -> bool {
    let led = all.iter().filter(|it| it.other_region.is_none() && it.reading.leader.is_some());
    let best = led.max_by_key(|it| (it.reading.leader == it.reading.address, it.seen.tells_raft));
    best.is_some_and(|it| it.acls && !it.seen.tells_raft)
}

/// The servers that need no join. One can follow the leader in Raft and not know it by gossip.
pub(super) fn in_place(all: &[Server], Advice { are, .. }: &Advice) -> Vec<String> {
    let forwards = |it: &Server| it.reading.serves != Some(Serves::Refused) || it.seen.lacks_keys;
    those(all, |it| it.is_in(&are.working) && (it.is_in(&are.leaders) || forwards(it)))
}

pub(super) fn judge(all: &[Server], nodes: &[Node], advice: &Advice, has_token: bool) -> (Messages, Json) {
    let Advice { are, readdress, .. } = advice;
    let (mut said, own) =
        (causes::messages(&PRODUCT, nodes, advice), all.iter().filter(|it| !it.is_in(&are.outsiders)));
    if let Some(cut) = all.iter().find(|it| it.is_in(&are.cut)) {
        let (rpc, gossip) = (split_place(&cut.rpc_address).1, split_place(&cut.serf_address).1);
        said.say(
            "partition",
            &are.cut,
            format!(
                "HOSTS and the other servers do not reach each other. Repair the \
            network or the firewall: Nomad needs the ports {rpc} for RPC and {gossip} for gossip, with TCP and UDP."
            ),
        );
    }
    for row in advice.table.iter().filter(|row| advice.cause("file_access").contains(&row.server)) {
        said.append("file_access", &format!("On {}, {}.", row.server, row.why));
    }
    copies::diverged(&mut said, advice, "nomad operator snapshot");
    let errors: String = own.clone().filter(|it| it.in_charge.is_none()).filter_map(unread).collect();
    said.when("settings", !errors.is_empty(), errors + "If that is a mistake, correct it before Nomad starts again.");
    said.say(
        "not_installed",
        advice.cause("not_installed"),
        "No service runs a Nomad server on HOSTS. Install and configure one, or set `nomad_service` in the inventory.",
    );
    let under = own.clone().filter_map(|it| Some(format!("{} on {}", it.in_charge.as_ref()?, it.reading.name)));
    said.say(
        "in_charge",
        under.collect::<Vec<_>>(),
        "Nomad runs under HOSTS. The recoveries need a service of systemd or runit.",
    );
    said.when(
        "token",
        refuses_token(all),
        "Nomad refuses NOMAD_TOKEN. Export a management token. If all servers have \
        lost their data, the tokens are gone too: restore a snapshot with nomad/snapshot-restore.",
    );
    said.when(
        "token",
        !has_token && own.clone().any(|it| it.acls),
        "Nomad has ACLs on. Export a management token as NOMAD_TOKEN.",
    );
    said.say(
        "bootstraps",
        advice.cause("bootstraps"),
        "HOSTS has no data that can be read and `bootstrap_expect = 1`, \
        so Nomad would start a cluster of its own. Change that setting.",
    );
    let moved_leader = those(all, |it| it.is_in(&are.moved) && it.is_in(&are.leaders) && advice.members.len() < 3);
    said.when(
        "address",
        !moved_leader.is_empty() && readdress.hosts.is_empty() && advice.cause("address").is_empty(),
        "Raft has the leader at an old address. Nomad corrects that once it has three servers.",
    );
    let unplaced = both(&those(all, |it| it.is_in(&are.moved) && it.reading.address_guessed), advice.newest.as_slice());
    said.say("address", &unplaced, "Nomad's settings do not give the address of HOSTS. Set the var `nomad_address`.");
    let waits = own.clone().any(|it| it.seen.lacks_keys && it.uses_vault);
    said.when(
        "waits_for",
        waits,
        "Nomad cannot decrypt its keyring, which Vault wraps. Unseal or recover Vault first.",
    );
    let closed = own.clone().filter(|it| it.is_in(advice.cause("not_asked"))).filter_map(|it| it.api_place.clone());
    said.say(
        "requests_fail",
        closed.collect::<Vec<_>>(),
        "No other server reaches the API at HOSTS, so clients may \
        not either. Repair the firewall; if it is meant so, set `nomad_addr` in the inventory.",
    );
    said.when(
        "requests_fail",
        own.clone().any(|it| it.seen.lacks_keys),
        "Nomad cannot decrypt its keyring, so \
        variables and workload identities fail. Repair the service that its `keyring` block names, or put the files \
        of server/keystore back.",
    );
    said.say(
        "other_cluster",
        those(all, is_down_elsewhere),
        "HOSTS knows no leader, and is of another region. To look at that one, name its servers with `-p servers=`.",
    );
    let troubles: Vec<_> = all.iter().map(|it| (&it.reading, &it.seen.profile.trouble)).collect();
    causes::complete(&mut said, &PRODUCT, advice, &troubles);
    (said, proposals(all, advice, &moved_leader, &unplaced, waits))
}

/// The params that the survey proposes for each runbook.
fn proposals(all: &[Server], advice: &Advice, moved_leader: &[String], unplaced: &[String], waits: bool) -> Json {
    let Advice { are, ask, start, readdress, leads, .. } = advice;
    let is_off = |it: &Server| it.reading.state == State::Stopped;
    let copies = both(&are.able, &union(&[&are.read, &are.unknown]));
    // a join gives these their vote or their clients
    let mut waiting = minus(&both(&are.led, &are.able), &union(&[&in_place(all, advice), moved_leader, &are.cut]));
    waiting.retain(|_| *leads && readdress.hosts.is_empty());
    let voting = those(all, |it| it.is_in(&advice.survivors) || it.is_in(&advice.lost));
    let gone: Vec<String> = advice.gone.iter().map(|it| it.address.clone()).collect();
    let asked = ask.hosts.join(", ");
    let asked = format!("writes that only {asked} may have, if the copies disagree; the run asks you first");
    json!({
        "waits_for": waits.then_some("vault/survey").as_slice(),
        "to_start": those(all, |it| is_off(it) && it.is_in(if ask.hosts.is_empty() { &start.hosts } else { &copies })),
        "start_loses": if ask.hosts.is_empty() { &start.warning } else { &asked },
        "misplaced": !readdress.hosts.is_empty() && unplaced.is_empty(),
        "returning": union(&[&advice.join.hosts, &waiting]),
        "voting": (voting.len() < all.len()).then_some(voting),
        "gone": gone, "unknown_copies": minus(&union(&[&are.silent, &are.damaged, &gone]), &advice.survivors),
        "outsider": is_outsider(&all.iter().map(Server::node).collect::<Vec<_>>(), advice),
    })
}
