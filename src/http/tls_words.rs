//! Explains TLS errors and suggests fixes.

use std::error::Error as StdError;

use tokio_rustls::rustls::pki_types::UnixTime;
use tokio_rustls::rustls::{AlertDescription, CertificateError, Error as Tls};

use refloat_base::tls::wrong_form;

/// Why an exchange with `host` failed. `place` is the location of the trusted authorities, `cert` that of the client's
/// certificate.
pub fn words(error: &(dyn StdError + 'static), host: &str, place: &str, cert: Option<&str>) -> String {
    match tls_in(error) {
        None => plain(error),
        Some(Tls::InvalidCertificate(why)) => match why {
            CertificateError::Expired => "its certificate has expired: renew it".to_owned(),
            CertificateError::ExpiredContext { not_after, .. } => {
                format!("its certificate expired at {}: renew it", time(*not_after))
            }
            CertificateError::NotValidYet => "its certificate is not valid yet: check the clocks".to_owned(),
            CertificateError::NotValidYetContext { not_before, .. } => {
                format!("its certificate is not valid before {}: check the clocks", time(*not_before))
            }
            CertificateError::UnknownIssuer | CertificateError::BadSignature => {
                format!("its certificate is not signed by {place}: name its CA file on the host with `ca`")
            }
            CertificateError::NotValidForName => {
                format!("its certificate is not for {host}: use a name that it is for")
            }
            CertificateError::NotValidForNameContext { presented, .. } if !presented.is_empty() => {
                let names: Vec<&str> = presented.iter().map(|name| bare(name)).collect();
                format!("its certificate is for {}, not for {host}: use one of these names", names.join(", "))
            }
            other => {
                wrong_form(other).map_or_else(|| format!("its certificate is not accepted: {other}"), str::to_owned)
            }
        },
        Some(Tls::InvalidMessage(_)) => "it does not answer with TLS: is it plain `http`?".to_owned(),
        Some(Tls::AlertReceived(
            AlertDescription::CertificateRequired | AlertDescription::BadCertificate | AlertDescription::NoCertificate,
        )) => match cert {
            Some(cert) => format!("it does not accept the client's certificate in {cert}"),
            None => "it requires a client certificate: set `cert` and `key`, files on the host".to_owned(),
        },
        Some(other) => other.to_string(),
    }
}

/// An error with its root cause, which hyper leaves out. A custom I/O error stands alone.
pub fn plain(error: &(dyn StdError + 'static)) -> String {
    let mut deepest = error;
    while let Some(source) = deepest.source() {
        deepest = source;
    }
    let io = deepest.downcast_ref::<std::io::Error>();
    let whole = error.to_string();
    let deepest = deepest.to_string();
    if io.is_some_and(|io| io.get_ref().is_some()) || whole == deepest {
        deepest
    } else {
        format!("{whole}: {deepest}")
    }
}

/// Whether the peer refused the connection, and so never read the request.
pub fn is_refusal(error: &(dyn StdError + 'static)) -> bool {
    matches!(tls_in(error), Some(Tls::AlertReceived(_)))
}

/// Finds the TLS error in a chain of sources.
pub(super) fn tls_in<'a>(error: &'a (dyn StdError + 'static)) -> Option<&'a Tls> {
    let mut next = Some(error);
    while let Some(error) = next {
        if let Some(tls) = error.downcast_ref() {
            return Some(tls);
        }
        // an I/O error hides its inner error from `source`
        let inner = error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
        next = match inner {
            Some(inner) => Some(inner),
            None => error.source(),
        };
    }
    None
}

/// `localhost` of `DnsName("localhost")`.
fn bare(name: &str) -> &str {
    let inner = name.split_once('(').map_or(name, |(_, rest)| rest.trim_end_matches(')'));
    inner.trim_matches('"')
}

fn time(at: UnixTime) -> String {
    let second = i64::try_from(at.as_secs()).unwrap_or(i64::MAX);
    jiff::Timestamp::from_second(second).map_or_else(|_| format!("second {second}"), |at| at.to_string())
}
