//! The copies that runs have kept. Old ones take room, and have the secrets of their day.

use super::{Code, Risks, Server};
use crate::risks::words::{Found, Unchecked};

const OLD_DAYS: u64 = 30;

pub(super) fn judge(server: &Server<'_>, risks: &mut Risks) {
    let host = [server.host.name];
    match &server.copies {
        Some(Ok(all)) => {
            if all.copies.iter().any(|copy| copy.age_seconds > OLD_DAYS * 86_400) {
                risks.add(host, Found::OldCopies { days: OLD_DAYS });
            }
            risks.copies.push((server.host.name.to_owned(), all.clone()));
        }
        Some(Err(why)) => risks.doubt(&[Code::CopiesOld], host, &Unchecked::Failed(why.to_string())),
        None if !server.host.is_up() => risks.doubt(&[Code::CopiesOld], host, &Unchecked::Silent),
        None => {}
    }
}
