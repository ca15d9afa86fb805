//! Raft's elections. Safety counts every vote that may be given, and progress only those that are certain.

use super::reading::{LogKind, MovedVotes, RaftMember, ServerReading, majority};
use super::view::View;

/// Whether a copy that was read may be elected while these servers run. Empty and unknown ones vote for anybody.
pub(super) fn may_win(candidate: &ServerReading, running: &[&ServerReading]) -> bool {
    let grants = |voter: &ServerReading| !voter.is_read() || voter.position() <= candidate.position();
    let votes = candidate
        .voters()
        .filter(|member| running.iter().any(|server| server.may_answer_for(member) && grants(server)));
    stands(candidate) && votes.count() >= majority(candidate.voters().count())
}

/// Whether a server whose copy is unknown may be elected although it is older than `newest`.
pub(super) fn unknown_may_win(newest: &ServerReading, running: &[&ServerReading]) -> bool {
    let is_older = |voter: &ServerReading| !voter.is_read() || voter.position() < newest.position();
    let votes =
        newest.voters().filter(|member| running.iter().any(|server| server.may_answer_for(member) && is_older(server)));
    running.iter().any(|server| server.kind() == LogKind::Unknown) && votes.count() >= majority(newest.voters().count())
}

/// Only a voter of its own configuration stands for election.
fn stands(candidate: &ServerReading) -> bool {
    candidate.is_read() && candidate.voters().any(|voter| candidate.is(voter))
}

impl View<'_> {
    /// Whether a candidate is certain to get a majority from these servers, if no other is elected first.
    pub fn wins(&self, candidate: &ServerReading, running: &[&ServerReading], links_count: bool) -> bool {
        let backs = |voter: &ServerReading, member: &RaftMember| {
            self.backs(voter, member, candidate) && (!links_count || voter.is_linked_to(candidate))
        };
        let votes = candidate.voters().filter(|member| running.iter().any(|voter| backs(voter, member)));
        stands(candidate) && running.contains(&candidate) && votes.count() >= majority(candidate.voters().count())
    }

    /// Whether a server gives a candidate the vote of this member. It must know the candidate as a voter.
    pub fn backs(&self, voter: &ServerReading, member: &RaftMember, candidate: &ServerReading) -> bool {
        let is_there = voter.is_at(&member.address);
        let stayed = candidate.voters().any(|own| candidate.is(own) && candidate.is_at(&own.address));
        let needs_snapshot = voter.log.index < candidate.log.snapshot;
        let can_talk = match self.cluster.moved_votes {
            MovedVotes::Always => is_there || voter.is(member),
            MovedVotes::WithUnmoved => {
                is_there || voter.is(member) && (stayed && !needs_snapshot || voter == candidate)
            }
            MovedVotes::Never => is_there && stayed,
        };
        can_talk
            && voter.is_read()
            && voter.position() <= candidate.position()
            && voter.voters().any(|known| candidate.is(known))
    }
}
