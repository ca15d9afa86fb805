//! The sentences for the causes that every Raft service has.

use super::compare::CANNOT_START;
use super::node::{Gaps, Node, Product, those};
use crate::trouble::{self, Trouble};
use crate::words::{Messages, minus};
use refloat_quorum::{Advice, Reading, Serves, State};

/// The codes in the order in which they are shown. [`messages`] fills in the words in capitals.
#[rustfmt::skip]
const CAUSES: &[(&str, &str)] = &[
    ("two_leaders", "Both LEADERS lead and take writes. Decide which side keeps its data, and stop PRODUCT on the \
        other."),
    ("silent", "HOSTS cannot be reached. If you can, bring THEM back: that loses nothing."),
    ("pod_stopped", "The container of HOSTS does not run, and its volume cannot be read. That volume is not lost, so its data \
        may be the newest. Mend it: `kubectl describe pod` and `kubectl logs` say why it does not start."),
    ("scaled_down", "The StatefulSet was scaled down, and Raft still counts the other servers. Their claims are \
        there, so scaling up loses nothing: `HOSTS`"),
    ("partition", "HOSTS and the other servers do not reach each other on the Raft port. Repair the network or the \
        firewall."),
    ("not_mounted", "The data volume is not mounted on HOSTS, and may have the newest data. Stop PRODUCT there if it \
        runs, and mount it."),
    ("file_access", "PRODUCT cannot use its files on HOSTS. Repair their owner, mode or volume: that loses nothing."),
    ("disk_full", "The disk for PRODUCT's data is full on HOSTS. Free some space, but delete nothing in its folder."),
    ("certificate_expired", "A certificate has expired on HOSTS. Renew it, and restart PRODUCT there."),
    ("certificate", "TLS between HOSTS and the other servers fails. Correct the certificate or the CA file, and restart \
        PRODUCT there."),
    ("address", "The other servers cannot use the address of HOSTS. Correct it in the settings, and restart PRODUCT \
        there."),
    ("settings", "The settings of HOSTS do not fit those of the other servers. Correct them, and restart PRODUCT there."),
    ("crash", "PRODUCT ends with an error on HOSTS. Correct what its log names, and start it."),
    ("not_installed", "PRODUCT is not installed on HOSTS. Install and configure it, and do not start it."),
    ("interrupted", "A raft/peers.json waits on HOSTS, and counts at the next start. If a run left it, resume or \
        undo that: `refloat runs`. Otherwise remove it."),
    ("no_answer", "PRODUCT runs on HOSTS and does not answer. Check the address of its API, or restart it."),
    ("requests_hang", "Requests to HOSTS get no answer. If all do so, the leader's disk may hang: check it, and stop \
        PRODUCT there so that another server leads."),
    ("requests_fail", "Requests to HOSTS fail. Read the log there."),
    ("not_asked", "refloat could not send a client's request to HOSTS, so it cannot tell whether clients are served."),
    ("diverged", "The data of HOSTS differs from that of the others, so answers depend on the server. Decide which \
        is right, and replace the other with REJOIN and discard_data=true."),
    ("newer_data", "HOSTS may have writes that the cluster lacks, and must not start with them. To give them up, run \
        REJOIN with discard_data=true."),
    ("two_histories", "HOSTS and NEWEST have different histories, as after a recovery without a fence. Decide whose \
        data stays, and name the others as `lost` of FORCE."),
    ("damaged", "The data of HOSTS is damaged, and is the newest. Repair it: a snapshot beside a damaged log may be \
        sound. Or give it up: run GIVE_UP."),
    ("rolled_back", "HOSTS has lost writes since a recovery read its data. That run may have kept them beside the \
        data, there as *.before-RUN or elsewhere as *.fenced-RUN: put the newest copy back. To give them up, \
        delete *.last-entry.json beside the data folder."),
    ("unread_note", "The file *.last-entry.json beside the data folder of HOSTS cannot be read, so a disk that has \
        gone back in time would not show. Repair that file. If you cannot, check that no copy in *.before-RUN or \
        *.fenced-RUN is newer than the data in use. Then delete only *.last-entry.json."),
    ("unlisted", "HOSTS is in Raft and may still run, but the inventory lacks it. Add it to the group of servers."),
    ("unasked", "Raft also has HOSTS, which the inventory lacks, so refloat has not asked there and cannot fence. If \
        these servers still exist, add them and diagnose again: they may work without the others, or have newer \
        data."),
    ("unread", "The Raft log of HOSTS cannot be read, and may be the newest: WHY. Repair that if you can."),
    ("no_data", "No reachable server has usable data. Is its disk mounted? An earlier recovery keeps copies beside \
        the data, as *.fenced-RUN or *.before-RUN. If the data is gone, restore a backup with RESTORE."),
    ("catching_up", "The leader has not yet given a vote to HOSTS at the current address. If this lasts, read the \
        logs."),
    ("election", "Enough servers run to elect a leader, so an election may be under way. If this lasts, read their \
        logs."),
];

/// Whether Raft has voters that the inventory lacks. A server that was made anew accounts for one.
fn lacks_voters(nodes: &[Node], advice: &Advice) -> bool {
    let new = those(nodes, |node| !advice.are.members.contains(&node.name));
    advice.gone.iter().filter(|member| member.voter).count() > new.len()
}

pub fn messages(product: &Product, nodes: &[Node], advice: &Advice) -> Messages {
    let are = &advice.are;
    let scale_up = nodes.first().and_then(|node| node.pod.scale_up.clone()).filter(|_| lacks_voters(nodes, advice));
    let is_unasked = are.led.is_empty() && scale_up.is_none() && lacks_voters(nodes, advice);
    let unread = advice.table.iter().find(|row| advice.cause("unread").contains(&row.server));
    let discard = format!("{} with discard_data=true", product.force);
    let words = [
        ("PRODUCT", product.name),
        ("REJOIN", product.rejoin),
        ("FORCE", product.force),
        ("RESTORE", product.restore),
        ("GIVE_UP", if advice.newest.is_some() { &discard } else { product.restore }),
        ("THEM", if are.silent.len() == 1 { "it" } else { "them" }),
        ("LEADERS", &advice.cause("two_leaders").join(" and ")),
        ("NEWEST", advice.newest.as_deref().unwrap_or_default()),
        ("WHY", unread.map_or("", |row| &row.why)),
    ];
    let mut all = Messages::default();
    for &(code, sentence) in CAUSES {
        let hosts = match code {
            "pod_stopped" => those(nodes, |node| node.pod.is_stopped() && are.silent.contains(&node.name)),
            "scaled_down" => scale_up.iter().cloned().collect(),
            "unasked" => advice.gone.iter().filter(|_| is_unasked).map(|member| member.address.clone()).collect(),
            "catching_up" => minus(advice.cause(code), &[advice.cause("settings"), advice.cause("address")].concat()),
            _ => advice.cause(code).to_vec(),
        };
        all.say(code, hosts, words.iter().fold(sentence.to_owned(), |text, (name, word)| text.replace(name, word)));
    }
    super::copies::add(&mut all, product, nodes, advice);
    if !advice.restore.warning.is_empty() {
        super::fenced::add(&mut all, product, nodes);
    }
    let gaps = Gaps::of(nodes);
    if let Some(why) = gaps.refusal() {
        all.when("unasked", true, why + ".");
    }
    all.when("missing", true, gaps.missing.map(|(_, sentence)| sentence).unwrap_or_default());
    if !are.alive.is_empty() {
        all.say("silent", &are.silent, format!("HOSTS cannot be reached{}", may_run(product, nodes, &are.alive)));
    } else if advice.leads && !minus(&are.silent, &are.members).is_empty() {
        let sentence = "HOSTS cannot be reached. With data from before a recovery, a server may lead a second cluster: \
            if a recovery has left a duty for it, finish that as soon as it is back.";
        all.say("silent", &are.silent, sentence);
    }
    let unplaced = nodes.iter().filter(|it| are.silent.contains(&it.name));
    for (it, why) in unplaced.filter_map(|it| Some((it, it.pod.no_node.as_ref()?))) {
        all.append("silent", &format!("{} has no node: {why}.", it.name));
    }
    all
}

/// The rest of a sentence on silent hosts whose servers answer, or could not be tried.
fn may_run(Product { name, .. }: &Product, nodes: &[Node], alive: &[String]) -> String {
    let tries = |host: &Node| -> Vec<Option<&str>> {
        let at = host.address.clone().unwrap_or_default();
        let asked = nodes.iter().filter(|it| it.ports.not_down.contains(&at) || it.ports.open.contains(&at));
        asked.map(|it| it.untried(&at)).collect()
    };
    let answering = those(nodes, |it| alive.contains(&it.name) && tries(it).contains(&None));
    let way = if nodes.iter().any(|it| it.pod.pod_state.is_some()) { "`kubectl exec`" } else { "SSH" };
    let mut text = match answering.join(", ") {
        none if none.is_empty() => ".".to_owned(),
        hosts => format!(", but {name} answers on {hosts}: repair {way} there."),
    };
    let unknown = minus(alive, &answering);
    let why = nodes.iter().filter(|it| unknown.contains(&it.name)).flat_map(tries).flatten().next();
    let hosts = unknown.join(", ");
    text.extend(why.map(|why| format!(" {name} may still run on {hosts}, whose port could not be tried: {why}.")));
    text
}

/// Completes a product's messages: with the errors of sick servers, and the way on if a repair is not possible.
pub fn complete(all: &mut Messages, product: &Product, advice: &Advice, servers: &[(&Reading, &Trouble)]) {
    let is_sick = |it: &Reading| matches!(it.state, State::Running | State::Hung) && it.serves != Some(Serves::Ok);
    let sick = servers.iter().filter(|(it, _)| is_sick(it) && !advice.are.outsiders.contains(&it.name));
    trouble::quote(all, &sick.map(|(it, trouble)| (it.name.as_str(), *trouble)).collect::<Vec<_>>(), advice.leads);
    for code in ["not_mounted", "file_access"] {
        all.append(code, "If the volume is lost, mount an empty one and diagnose again.");
    }
    if 2 * advice.cause("diverged").len() >= advice.are.led.len() {
        all.append("diverged", "No majority agrees, so the leader's data may be the wrong one.");
    }
    all.append("disk_full", "If you cannot, move that folder to a larger volume.");
    all.append("partition", "If you cannot, shut down the hosts of one side and diagnose again.");
    let is_sound = |(it, trouble): &(&Reading, &Trouble)| advice.are.read.contains(&it.name) && !trouble.is_of_data;
    for code in ["crash", "unread"].into_iter().filter(|_| !product.restore.is_empty()) {
        let way = match minus(&advice.are.read, advice.cause(code))[..] {
            _ if advice.leads => format!("copy the leader's data: run {} with discard_data=true", product.rejoin),
            [] if servers.iter().any(is_sound) => {
                all.append(
                    code,
                    "No other sound copy was read. If the host is beyond repair, move its data to a new one.",
                );
                continue;
            }
            [] => format!("restore a backup with {}", product.restore),
            _ => format!("name the host as `lost` of {}, with discard_data=true", product.force),
        };
        all.append(code, &format!("If its data is beyond repair, {way}."));
    }
    let spoilt = servers.iter().filter(|(it, _)| it.why.as_ref().is_some_and(|why| why.starts_with(CANNOT_START)));
    let spoilt: Vec<String> = spoilt.map(|(it, _)| it.name.clone()).collect();
    if advice.cause("crash").is_empty() {
        all.say("crash", spoilt, format!("{} ends at each start on HOSTS. A new copy may mend that.", product.name));
    } else if servers.iter().all(|(it, trouble)| trouble.lacks_memory || !advice.cause("crash").contains(&it.name)) {
        let sentence = "was killed on HOSTS for lack of memory. Raise its memory limit, or give it a larger host.";
        all.say("crash", advice.cause("crash"), format!("{} {sentence}", product.name));
    }
}
