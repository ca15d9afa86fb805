//! The questions before a recovery of a product with Raft.

use crate::question_text::QuestionText;
use crate::raft::entries::EntryDifference;
use crate::raft::force::ForcedQuorum;
use crate::raft::{RaftServer, entries};
use refloat_quorum::{self as quorum, Advice, HostSet};

/// A line for each server on what a forced quorum does to it.
pub fn force<D>(asked: &ForcedQuorum<'_, D>, newest: &str) -> String {
    let Advice { are, force, .. } = asked.advice;
    let index = asked.servers.iter().find(|server| server.name == newest).and_then(|server| server.log.index);
    let index = force.from_snapshot.as_ref().map(|start| start.index).or(index);
    let survivors = asked.survivors_that(|_| true).join(", ");
    let cluster = asked.cluster.unwrap_or("the cluster");
    let act = vec![format!("{survivors} will be all of {cluster}.")];
    let last = index.map_or("?".to_owned(), |index| index.to_string());
    let mut details = vec![format!("Newest data: {newest}, up to index {last}.")];
    let mut loss = Vec::new();
    for server in asked.survivors() {
        let name = &server.name;
        if !are.members.contains(name) {
            loss.push(format!("{name} had left the cluster: all writes since then are lost."));
        } else if are.moved.contains(name) {
            details.push(format!("{name} moves to {}.", server.address.as_deref().unwrap_or("?")));
        }
        let overruled = if force.from_snapshot.is_some() {
            "starts from its snapshot: all later writes are lost. Its corrupt log is moved aside."
        } else if asked.params.copy.safety_copy == Some(false) {
            "may have writes that the newest data lacks: they are lost."
        } else {
            "may have writes that the newest data lacks: they are lost. Its data is backed up first."
        };
        loss.extend(force.loses.contains(name).then(|| format!("{name} {overruled}")));
    }
    let fates = [
        (
            &are.silent,
            "cannot be reached: writes that only it has are lost. If it can be brought back, do that instead.",
        ),
        (&are.empty, "is fenced now. It has no data: writes that only it had are lost."),
        (&force.loses, "is fenced now. Its data may be newer: writes that only it has are lost."),
        (&asked.params.lost, "is fenced now. It has no newer data."),
    ];
    for name in &asked.params.lost {
        loss.extend(fates.iter().find(|(hosts, _)| hosts.contains(name)).map(|(_, fate)| format!("{name} {fate}")));
    }
    let fenced = asked.servers.iter().filter(|server| server.is_in(&asked.params.lost));
    loss.extend(
        fenced.filter_map(|server| Some(format!("The fence of {} also stops {}.", server.name, server.work.as_ref()?))),
    );
    let unread = crate::raft::given_up::unread(asked.servers);
    loss.extend(unread.map(|(host, why)| format!("The note of an earlier recovery on {host} cannot be read: {why}.")));
    loss.extend(doubts(asked.servers));
    let floors = asked.servers.iter().filter_map(|server| Some((&server.name, server.log.floor.as_ref()?.index)));
    for (name, floor) in floors.filter(|(_, floor)| Some(*floor) > index) {
        loss.push(format!(
            "{name} has a sound snapshot up to index {floor}. As the only survivor, it would keep more."
        ));
    }
    for address in &asked.params.unlisted {
        loss.push(format!("{address} is not in the inventory, so it is not fenced: writes that only it has are lost."));
    }
    let warning = "If the lost servers still run, fence them before they reach the survivors: they can overrule \
            all new writes.";
    let mut to_do = Vec::from_iter((!are.silent.is_empty()).then(|| warning.to_owned()));
    let rejoin = asked.product.rejoin;
    to_do.push(format!("The lost servers must never rejoin with their old data. {rejoin} adds them again, empty."));
    QuestionText { act, loss, to_do, details }.to_string()
}

/// The lines on entries that differ, or that were not compared.
fn doubts<D>(servers: &[RaftServer<D>]) -> Vec<String> {
    let differing = entries::difference(servers).map(|EntryDifference { entry, sides, .. }| {
        let sides: Vec<String> = sides.iter().map(HostSet::to_string).collect();
        format!("The logs differ in {entry}: {}. The new leader's counts.", sides.join(" against "))
    });
    let unread = servers.iter().filter_map(|server| Some(format!("{}: {}.", server.name, server.uncompared.as_ref()?)));
    differing.into_iter().chain(unread).collect()
}

/// The writes that a late fence loses; empty if none.
pub fn fence(name: &str, fence: &quorum::LateFence) -> String {
    let mut lines = Vec::new();
    if !fence.loses.is_empty() {
        lines.push(format!("{name} has, or may have, writes that the recovered cluster lacks."));
    }
    if !fence.differ.is_empty() {
        lines.push("An entry in its log differs from the one that the recovery kept.".to_owned());
        lines.push("A disk has corrupted one of the two.".to_owned());
    }
    lines.join(" ")
}

pub(super) const FENCE: &str = "stop and disable its service and move its data aside";

/// Warns of the servers that a restore cannot rule out. `unread` is a host whose join list was not read, and why.
pub fn strangers(left_out: &HostSet, unread: Option<&(String, String)>) -> String {
    let of_host =
        |name| format!("{name} is left out. If it is of this cluster, {FENCE} first, or its old data may win.\n");
    let of_list = unread.map(|(host, why)| {
        format!("The join list of {host} was not read: {why}. If it names another server, {FENCE} first.\n")
    });
    left_out.iter().map(of_host).chain(of_list).collect()
}
