//! The logs that Raft, disks that go back in time, and forced quorums can leave on the servers of a cluster.

use super::log::{ModelConfig, ModelLog, ServerBits};

/// Logs that can be found together, each with the servers that may have it.
pub struct ModelPast {
    pub observers: ServerBits,
    pub logs: Vec<(ModelLog, ServerBits)>,
}

pub fn pasts(size: usize) -> Vec<ModelPast> {
    let all: ServerBits = (1 << size) - 1;
    let last: ServerBits = 1 << (size - 1);
    let whole = ModelConfig::of(all);
    let begun = |config| ModelLog::found(config, None).grow(1, 2);
    let old = begun(whole);
    let stale = old.grow(2, 3);
    let newest = old.grow(2, 4);
    let mut pasts = Vec::new();
    let mut add = |observers, logs: &[(ModelLog, ServerBits)]| pasts.push(ModelPast { observers, logs: logs.to_vec() });

    // one history, with copies that lag or went back
    add(0, &[(old, all), (stale, all), (newest, all)]);
    if size == 1 {
        return pasts;
    }

    // a majority went back and chose another leader, whose log is now shorter, as long, or longer
    let dropped = old.grow(1, 4);
    add(0, &[(old, all), (dropped, all), (stale, all)]);
    add(0, &[(dropped, all), (newest, all)]);
    add(0, &[(dropped, all), (old.grow(2, 5), all)]);
    // it chose one in the same term, which only marks show
    add(0, &[(old.marked(1), all), (old.marked(2).grow(1, 4), all)]);

    // a server was added or removed; the cluster grew from one server
    let fewer = whole.without(last);
    add(0, &[(begun(fewer), all), (begun(fewer).change(whole), all)]);
    add(0, &[(old, all), (stale.change(fewer), all)]);
    if size > 2 {
        let first = begun(ModelConfig::of(1));
        add(0, &[(first, 1), (first.change(ModelConfig::of(3)).change(whole).grow(2, 5), all)]);
    }

    // a quorum was forced; each side has taken no writes since, few or many
    for survivors in [1, 3].into_iter().filter(|survivors| *survivors < all) {
        let forced = old.force(ModelConfig::of(survivors));
        for ours in [forced, forced.grow(2, 3), forced.grow(2, 5)] {
            let has_majority = whole.is_quorum(all & !survivors);
            for theirs in [old, dropped].into_iter().chain(has_majority.then(|| old.grow(3, 4))) {
                add(0, &[(ours, survivors), (theirs, all)]);
            }
        }
    }

    // the last server has data of another cluster: its own, one with other servers, or one with the same names
    for config in [ModelConfig::of(last), ModelConfig::of(last | 0b110_0000)] {
        for foreign in [ModelLog::found(config, None), ModelLog::found(config, None).grow(3, 5)] {
            add(0, &[(newest, all), (foreign, last)]);
        }
    }
    add(0, &[(ModelLog::found(whole, Some(3)).grow(2, 4), all), (ModelLog::found(whole, Some(4)).grow(3, 5), last)]);

    // the last server has no vote: by design, or not yet
    let watched = begun(ModelConfig { voters: all & !last, ..whole });
    add(last, &[(watched, all), (watched.grow(2, 3), all)]);
    add(0, &[(watched, all), (watched.change(whole), all)]);
    pasts
}
