//! Finds the certificates that end soon, by the clock of their host.

use std::cmp::Reverse;

use jiff::Timestamp;

use super::{RiskCode, RiskFindings, RiskSubject};
use crate::risks::words::{CertificateExpiry, RiskEvidence, UnjudgedReason};
use crate::tls;
use refloat_facts::certificate::{Certificate, ChainCertificate};

/// Most programs that renew a certificate of 90 days do so 30 days before its end.
const SOON_SECONDS: i64 = 28 * 86_400;

/// The files of one listener, or of its links to its peers.
#[derive(Clone, Default)]
pub struct CertificateFiles {
    pub cert: Option<String>,
    pub key: Option<String>,
    pub ca: Option<String>,
}

impl CertificateFiles {
    pub fn of([cert, key, ca]: [&Option<String>; 3]) -> Self {
        Self { cert: cert.clone(), key: key.clone(), ca: ca.clone() }
    }
}

/// The end of a certificate, if that is near. `read` gives the time of the host.
fn soon(not_after: &str, read: &Certificate) -> Option<CertificateExpiry> {
    let now = read.not_after.as_ref()?.parse::<Timestamp>().ok()?.as_second() - read.seconds_left?;
    let at: Timestamp = not_after.parse().ok()?;
    Some(CertificateExpiry { at, seconds_left: at.as_second() - now })
        .filter(|ending| ending.seconds_left <= SOON_SECONDS)
}

/// The authorities on which a certificate depends. A bundle may have many others, and the old one beside its successor.
fn authorities(own: Option<&Certificate>, bundle: Option<&Certificate>) -> Vec<ChainCertificate> {
    let mut trusted = bundle.map(|bundle| bundle.chain.clone()).unwrap_or_default();
    trusted.sort_by_key(|link| Reverse(link.not_after.clone()));
    let path = tls::path(own.map_or(&[], |own| &own.chain), &trusted);
    // a bundle that has not issued it is for clients, and is good while one of its authorities is
    let last = if path.iter().any(|link| trusted.contains(link)) { None } else { trusted.first() };
    path.into_iter().skip(1).chain(last).cloned().collect()
}

pub(super) fn judge(server: &RiskSubject<'_>, read: &[(String, Certificate)], risks: &mut RiskFindings) {
    let name = [server.host.name];
    if let Some(why) = server.doubt()
        && read.is_empty()
    {
        return risks.doubt(&[RiskCode::CertificateEnds, RiskCode::CaEnds], name, &why);
    }
    for CertificateFiles { cert, ca, .. } in &server.tls {
        let [own, bundle] = [(cert, RiskCode::CertificateEnds), (ca, RiskCode::CaEnds)].map(|(file, code)| {
            let (file, found) = read.iter().find(|(own, _)| Some(own) == file.as_ref())?;
            if found.seconds_left.is_none() {
                let why = found
                    .error
                    .clone()
                    .map_or(UnjudgedReason::Untold("the end of a certificate"), UnjudgedReason::Failed);
                risks.doubt(&[code], name, &why);
            }
            found.seconds_left.map(|_| (file, found))
        });
        if let Some((file, own)) = own
            && let Some(ends) = own.not_after.as_ref().and_then(|end| soon(end, own))
        {
            risks.add(name, RiskEvidence::Certificate { file: file.clone(), ends });
        }
        for link in authorities(own.map(|own| own.1), bundle.map(|bundle| bundle.1)) {
            if let Some((file, holder)) =
                bundle.into_iter().chain(own).find(|(_, certificate)| certificate.chain.contains(&link))
                && let Some(ends) = soon(&link.not_after, holder)
            {
                risks.add(name, RiskEvidence::Authority { file: file.clone(), subject: link.subject, ends });
            }
        }
    }
    let is_replaced = |served: &&Certificate| read.iter().all(|(_, file)| file.not_after != served.not_after);
    if let Some(served) = server.served.as_ref().filter(is_replaced)
        && let Some(ends) = served.not_after.as_ref().and_then(|end| soon(end, served))
    {
        risks.add(name, RiskEvidence::Served { ends });
    }
}
