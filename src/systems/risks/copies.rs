//! The copies that runs have kept. Old ones take room, and have the secrets of their day.

use super::{RiskCode, RiskFindings, RiskSubject};
use crate::risks::words::{RiskEvidence, UnjudgedReason};

const OLD_DAYS: u64 = 30;

pub(super) fn judge(server: &RiskSubject<'_>, risks: &mut RiskFindings) {
    let host = [server.host.name];
    match &server.copies {
        Some(Ok(all)) => {
            if all.copies.iter().any(|copy| copy.age_seconds > OLD_DAYS * 86_400) {
                risks.add(host, RiskEvidence::OldCopies { days: OLD_DAYS });
            }
            risks.copies.push((server.host.name.to_owned(), all.clone()));
        }
        Some(Err(why)) => risks.doubt(&[RiskCode::CopiesOld], host, &UnjudgedReason::Failed(why.to_string())),
        None if !server.host.is_up() => risks.doubt(&[RiskCode::CopiesOld], host, &UnjudgedReason::Silent),
        None => {}
    }
}
