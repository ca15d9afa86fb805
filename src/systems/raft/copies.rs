//! The sentences for copies that are damaged or cannot be compared. Each shows both ways on.

use super::node::{Node, Product};
use crate::words::{Messages, minus};
use refloat_quorum::{Advice, FromSnapshot};

/// The way to keep copies that the working cluster would overrule.
pub fn to_keep(product: &Product, advice: &Advice) -> String {
    let (name, led) = (product.name, advice.are.led.join(", "));
    format!(
        "To keep them instead, and give up the writes that only the working cluster has, close any open duty, stop \
         {name} on {led}, move the Raft data aside there, and diagnose again."
    )
}

/// The cause `diverged`, for a product whose servers each give a snapshot of their own data with this command.
pub fn diverged(all: &mut Messages, advice: &Advice, snapshot: &str) {
    let sentence = format!(
        "The data of HOSTS differs from that of the others at the same index, so answers depend on the server. Before \
         any restart, run `{snapshot} save -stale FILE` on each server. Decide which is right, and give its file to \
         all with `{snapshot} restore FILE`: writes that only the others have are lost."
    );
    all.say("diverged", advice.cause("diverged"), sentence);
}

/// The params of a forced quorum that keeps only this server.
fn keeping(server: &String, advice: &Advice) -> String {
    let others = minus(&[&advice.survivors[..], &advice.lost].concat(), std::slice::from_ref(server));
    format!("`-p lost={} -p discard_data=true`", others.join(","))
}

pub(super) fn add(all: &mut Messages, product: &Product, nodes: &[Node], advice: &Advice) {
    all.append("newer_data", &to_keep(product, advice));
    for side in [advice.cause("two_histories"), advice.newest.as_slice()] {
        // only peers.json takes these params, and a lone voter needs none
        let is_listed =
            |it: &Node| it.log.servers.iter().any(|member| it.id.as_ref().is_none_or(|id| *id == member.id));
        let is_alone = |it: &Node| is_listed(it) && it.log.servers.iter().filter(|it| it.voter).count() < 2;
        let copies = nodes.iter().filter(|it| side.contains(&it.name) && advice.are.read.contains(&it.name));
        let newest =
            copies.filter(|it| !it.raft_log.is_null() && !is_alone(it)).max_by_key(|it| (it.log.term, it.log.index));
        if let Some((it, index)) = newest.and_then(|it| Some((it, it.log.index?))) {
            let more = if is_listed(it) { "" } else { " and `-p allow_outsider=true`" };
            all.append(
                "two_histories",
                &format!("To keep {}, at index {index}: {}{more}.", it.name, keeping(&it.name, advice)),
            );
        }
    }
    if let Some(sentence) = super::entries::sentence(nodes) {
        all.when("two_histories", !advice.cause("two_histories").is_empty(), sentence);
    }
    let damaged = nodes.iter().filter(|it| advice.cause("damaged").contains(&it.name));
    let floors = damaged.filter_map(|it| Some((it.log.floor.as_ref()?.index, &it.name)));
    let force = product.force;
    if let Some(FromSnapshot { server, index, .. }) = &advice.force.from_snapshot {
        let sentence = format!(
            "The data of HOSTS is damaged, but {server} has a sound snapshot up to index {index}, and no copy that was \
             read is newer. {force} can start from it, and later writes are lost. If you have a later backup, use {}.",
            product.restore
        );
        all.say("damaged", &advice.are.damaged, sentence);
    } else if let Some((index, server)) = floors.max() {
        let newest = nodes.iter().find(|it| advice.newest.as_ref() == Some(&it.name));
        if newest.and_then(|it| it.log.index) < Some(index) {
            let way = format!("run {force} with {}", keeping(server, advice));
            all.append("damaged", &format!("To start from the sound snapshot of {server} at index {index}, {way}."));
        }
    }
}
