//! The copies that runs have kept. Old ones take room, and have the secrets of their day.

use super::{Code, Risks, Server};
use crate::copies::{self, Copy};
use crate::host::Answer;
use crate::system::Context;
use crate::words::risks::{Found, Unchecked};

const OLD_DAYS: u64 = 30;

/// `None` for a host that cannot be reached, or has no data folder.
pub(super) async fn read(it: &Server<'_>, context: &Context) -> Option<Answer<Vec<Copy>>> {
    let (folder, _) = it.data.as_ref().filter(|(folder, _)| it.host.is_up() && folder.starts_with('/'))?;
    Some(if context.copies { copies::describe(&it.host, folder).await } else { copies::list(&it.host, folder).await })
}

pub(super) fn judge(it: &Server<'_>, kept: Option<Answer<Vec<Copy>>>, risks: &mut Risks) {
    let host = [it.host.name];
    match kept {
        Some(Ok(all)) => {
            if all.iter().any(|it| it.age_seconds > OLD_DAYS * 86_400) {
                risks.add(host, Found::OldCopies { days: OLD_DAYS });
            }
            risks.copies.extend(all);
        }
        Some(Err(why)) => risks.doubt(&[Code::CopiesOld], host, &Unchecked::Failed(why.to_string())),
        None if !it.host.is_up() => risks.doubt(&[Code::CopiesOld], host, &Unchecked::Silent),
        None => {}
    }
}
