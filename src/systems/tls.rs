//! Judges certificates as peers and clients do: by their dates, their chains and their names.
//!
//! A chain is followed by names and key IDs, without signatures. What cannot be read is no fault.

use super::address::ip;
use refloat_facts::certificate::{Certificate, ChainCertificate};

/// The certificates of one server, for one purpose.
#[derive(Clone, Debug, Default)]
pub struct ServerTls {
    pub own: Certificate,
    /// The authorities that it accepts of the others. Empty if they are unknown.
    pub trusted: Vec<ChainCertificate>,
    pub name: CertificateName,
}

/// The name that a certificate must have.
#[derive(Clone, Debug, Default)]
pub enum CertificateName {
    #[default]
    Any,
    Required(String),
    /// A proxy or a setting of the client may ask for another. So it counts only if some server has its own.
    Likely(String),
}

fn has_issued(issuer: &ChainCertificate, link: &ChainCertificate) -> bool {
    issuer.subject == link.issuer && issuer.key_id.iter().zip(&link.issuer_key_id).all(|(own, named)| own == named)
}

/// The first certificate of a chain, and its issuers up to a trusted one. Of several, a valid one counts.
pub fn path<'a>(chain: &'a [ChainCertificate], trusted: &'a [ChainCertificate]) -> Vec<&'a ChainCertificate> {
    let mut path = Vec::from_iter(chain.first());
    while let Some(last) = path.last().filter(|last| !trusted.contains(last)) {
        let issuers = trusted.iter().chain(chain).filter(|issuer| has_issued(issuer, last) && !path.contains(issuer));
        let Some(issuer) = issuers.min_by_key(|issuer| issuer.expired) else { break };
        path.push(issuer);
    }
    path
}

/// Says when a certificate or an intermediate one has expired. A bundle of authorities is good while one of them is.
pub fn expiry(found: &Certificate) -> Option<String> {
    let is_root = |link: &ChainCertificate| has_issued(link, link);
    if found.chain.first().is_some_and(is_root) && found.chain.iter().any(|link| !link.expired) {
        return None;
    }
    if found.expired == Some(true) {
        return Some(format!("expired at {}", found.not_after.as_deref().unwrap_or_default()));
    }
    let old = path(&found.chain, &[]).into_iter().find(|link| link.expired && !is_root(link))?;
    Some(format!("has an intermediate certificate, {}, that expired at {}", old.subject, old.not_after))
}

impl ServerTls {
    /// Why this server refuses the certificate of another.
    fn refusal(&self, other: &Self) -> Option<String> {
        let path = path(&other.own.chain, &self.trusted);
        if self.trusted.is_empty() {
            return None;
        }
        let last = path.last()?;
        if !self.trusted.contains(last) {
            return Some(format!("the issuer {} is not trusted", last.issuer));
        }
        path.iter().find(|link| link.expired).map(|old| format!("{} expired at {}", old.subject, old.not_after))
    }

    /// Whether it has its name, if that is known. Programs built before Go 1.15 also take the common name.
    pub fn has_name(&self) -> Option<bool> {
        let (CertificateName::Required(name) | CertificateName::Likely(name)) = &self.name else { return None };
        let wildcard = name.split_once('.').map(|(_, domain)| format!("*.{domain}")).unwrap_or_default();
        let fits = |own: &String| match ip(name) {
            Some(address) => ip(own) == Some(address),
            None => own.eq_ignore_ascii_case(name) || own.eq_ignore_ascii_case(&wildcard),
        };
        if self.own.chain.is_empty() {
            return None;
        }
        let names = self.own.names.as_ref()?;
        Some(if names.is_empty() { self.own.common_name.iter().any(fits) } else { names.iter().any(fits) })
    }

    /// Why most servers refuse its certificate.
    fn refused_by(&self, all: &[Self]) -> Option<String> {
        let mut reasons: Vec<String> = all.iter().filter_map(|other| other.refusal(self)).collect();
        let is_most = 2 * reasons.len() > all.iter().filter(|peer| !peer.trusted.is_empty()).count();
        let found = reasons.pop();
        if is_most { found } else { None }
    }

    /// Says so if its certificate begins later than the clock of its host. Either may be wrong.
    fn too_early(&self) -> Option<String> {
        let Certificate { valid: Some(false), expired: Some(false), not_before: Some(start), .. } = &self.own else {
            return None;
        };
        Some(format!("its certificate is not valid before {start}; check the clocks of its host and of the issuer"))
    }

    /// The fault of this server among all.
    pub fn fault(&self, all: &[Self]) -> Option<String> {
        let missing = match &self.name {
            CertificateName::Required(name) => Some(name),
            CertificateName::Likely(name) if all.iter().any(|peer| peer.has_name() == Some(true)) => Some(name),
            _ => None,
        };
        let missing = if self.has_name() == Some(false) { missing } else { None };
        let of_sound = all.iter().filter(|peer| peer.refused_by(all).is_none()).find_map(|peer| self.refusal(peer));
        let refused = self.refused_by(all).map(|why| format!("its certificate is refused: {why}"));
        self.too_early()
            .or(refused)
            .or(missing.map(|name| format!("its certificate lacks the name {name}")))
            .or(of_sound.map(|why| format!("its CA file refuses another server: {why}")))
    }
}
