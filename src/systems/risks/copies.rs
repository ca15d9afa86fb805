//! The copies that runs have kept. Old ones take room, and have the secrets of their day.

use super::{Code, Risks, Server};
use crate::risks::words::{Found, Unchecked};

const OLD_DAYS: u64 = 30;

pub(super) fn judge(it: &Server<'_>, risks: &mut Risks) {
    let host = [it.host.name];
    match &it.copies {
        Some(Ok(all)) => {
            if all.copies.iter().any(|it| it.age_seconds > OLD_DAYS * 86_400) {
                risks.add(host, Found::OldCopies { days: OLD_DAYS });
            }
            risks.copies.push((it.host.name.to_owned(), all.clone()));
        }
        Some(Err(why)) => risks.doubt(&[Code::CopiesOld], host, &Unchecked::Failed(why.to_string())),
        None if !it.host.is_up() => risks.doubt(&[Code::CopiesOld], host, &Unchecked::Silent),
        None => {}
    }
}
