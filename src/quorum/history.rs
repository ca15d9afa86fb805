//! Compares two copies: does one of them have every write of the other?

use super::reading::{LogKind, RaftMember, RaftPosition, ServerReading, TermChecksums, majority};

/// How a copy stands to the one that is kept, from harmless to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    /// The kept copy has all of its entries.
    Covered,
    /// It is behind. Only a fork that the kept copy has outgrown could have left writes on it.
    Stale,
    /// It may have writes that the kept copy lacks.
    Doubtful,
    Unknown,
    /// Raft would prefer it.
    Newer,
    /// It has another history.
    Forked,
}

/// Compares a copy with one that was read.
pub(super) fn fit(copy: &ServerReading, kept: &ServerReading) -> Fit {
    let (own, ours) = match (copy.kind(), copy.position(), kept.position()) {
        _ if copy == kept => return Fit::Covered,
        (LogKind::Empty, ..) => return Fit::Covered,
        // a sound snapshot beside the damaged log has committed entries that the kept copy lacks
        (LogKind::Damaged, None, Some(ours)) if copy.log.applied > Some(ours.index) => return Fit::Newer,
        (LogKind::Damaged, None, _) => return Fit::Stale,
        (LogKind::Read | LogKind::Damaged, Some(own), Some(ours)) => (own, ours),
        _ => return Fit::Unknown,
    };
    let is_same_line = own.term == ours.term && copy.has_members_of(kept);
    // a forced quorum leaves the old majority unknown to the new cluster
    let was_left_out = has_majority_apart(copy, kept);
    let went_alone = is_alone(copy) && !is_alone(kept) && !copy.has_members_of(kept);
    let was_forced = copy.is_read() && !is_misnamed(copy) && (has_majority_apart(kept, copy) || went_alone);
    let has_lost_commits = has_other_commits(copy, kept.log.terms.iter().chain([&ours]));
    // two logs with the same term at an index agree up to it; below its first known entry, only that term proves it
    let theirs = kept.log.terms.iter().rfind(|entry| entry.index <= own.index).or(kept.log.terms.first());
    let is_outgrown = theirs.is_some_and(|entry| entry.term != own.term);
    if differ(copy, kept) || was_forced || has_lost_commits || was_left_out && (own > ours || own.index > ours.index) {
        Fit::Forked
    } else if own > ours {
        Fit::Newer
    } else if is_same_line {
        Fit::Covered
    } else if was_left_out || is_misnamed(copy) || is_outgrown || own.index >= ours.index {
        Fit::Doubtful
    } else {
        Fit::Stale
    }
}

/// Whether a copy has committed an entry where another log has one of these, of a later term.
pub(super) fn has_other_commits<'a>(copy: &ServerReading, entries: impl IntoIterator<Item = &'a RaftPosition>) -> bool {
    let Some(own) = copy.position() else { return false };
    entries.into_iter().any(|entry| own.term < entry.term && copy.log.applied >= Some(entry.index))
}

/// Whether their marks show different histories.
pub(super) fn differ(one: &ServerReading, other: &ServerReading) -> bool {
    one.marks.iter().any(|(name, mark)| other.marks.get(name).is_some_and(|theirs| theirs != mark))
}

/// Whether two logs have different commands at one term and index. Raft never writes that, so a disk has spoilt one.
pub(super) fn have_spoilt_entry(one: &[TermChecksums], other: &[TermChecksums]) -> bool {
    let from = |own: &TermChecksums, index: u64| usize::try_from(index.saturating_sub(own.index)).unwrap_or(usize::MAX);
    one.iter().any(|own| {
        other.iter().filter(|theirs| theirs.term == own.term).any(|theirs| {
            let shared = own.crc.iter().skip(from(own, theirs.index));
            shared.zip(theirs.crc.iter().skip(from(theirs, own.index))).any(|(own, theirs)| own != theirs)
        })
    })
}

/// Whether a majority of a copy's voters is missing from the configuration of another.
fn has_majority_apart(copy: &ServerReading, other: &ServerReading) -> bool {
    let apart = copy.voters().filter(|voter| !other.log.servers.iter().any(|member| member.resembles(voter)));
    apart.count() >= majority(copy.voters().count())
}

/// Whether two configurations have no ID in common, as when wiped servers have begun anew at the old addresses. Their
/// terms and indexes then say nothing of each other. Raft protocol 2 has no IDs.
pub(super) fn is_of_other_servers(copy: &ServerReading, kept: &ServerReading) -> bool {
    let has_id = |member: &RaftMember| !member.id.is_empty() && member.id != member.address;
    let has_ids =
        |server: &ServerReading| server.is_read() && !is_misnamed(server) && server.log.servers.iter().all(has_id);
    let is_shared = |id: &String| kept.log.servers.iter().any(|member| member.id == *id);
    has_ids(copy) && has_ids(kept) && !copy.log.servers.iter().any(|member| is_shared(&member.id))
}

/// Whether it is the only voter of its configuration.
pub(super) fn is_alone(copy: &ServerReading) -> bool {
    copy.voters().count() == 1 && copy.voters().all(|voter| copy.is(voter))
}

/// Whether its configuration has only its address, under another ID, as after a wrong peers.json. It cannot have led with
/// that, so it has no history of its own, unless its ID has changed since.
pub(super) fn is_misnamed(copy: &ServerReading) -> bool {
    matches!(&copy.log.servers[..], [only] if copy.is_at(&only.address) && !copy.is(only) && only.id != only.address)
}
