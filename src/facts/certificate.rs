//! X.509 certificates, from a file or as a port serves them. They are described, and not verified.

use std::net::IpAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio_rustls::rustls::ClientConnection;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use x509_cert::der::Decode as _;
use x509_cert::der::oid::ObjectIdentifier;
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{AuthorityKeyIdentifier, ExtendedKeyUsage, SubjectAltName, SubjectKeyIdentifier};

use super::disk::{FileReader as _, HostFiles};
use super::{FactHost, ReadFailure};
use refloat_base::ByteStream;
use refloat_base::tls::TlsVerification;

/// The most bytes that are read of a file.
const LIMIT: usize = 1 << 20;

/// The key usages `clientAuth` and `anyExtendedKeyUsage`.
const FOR_CLIENTS: [ObjectIdentifier; 2] =
    [ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.2"), ObjectIdentifier::new_unwrap("2.5.29.37.0")];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Certificate {
    /// The reason why it could not be read.
    pub error: Option<String>,
    /// The common name of its subject.
    pub common_name: Option<String>,
    /// The full name of its subject.
    pub subject: Option<String>,
    /// The full name of its issuer.
    pub issuer: Option<String>,
    /// Its DNS names and IP addresses.
    pub names: Option<Vec<String>>,
    /// The start of its validity, such as `2027-01-31T12:00:00Z`.
    pub not_before: Option<String>,
    /// The end of its validity.
    pub not_after: Option<String>,
    /// Whether it has expired, by the clock of the host.
    pub expired: Option<bool>,
    /// The time until it expires.
    pub seconds_left: Option<i64>,
    /// Whether the clock of the host is between its two times.
    pub valid: Option<bool>,
    /// Whether a client may log in with it.
    pub for_clients: Option<bool>,
    /// This certificate and those after it, each with `subject`, `issuer`, `key_id`, `issuer_key_id`, `not_after` and
    /// `expired`. Empty if one of them cannot be read.
    pub chain: Vec<ChainCertificate>,
}

/// A certificate in a chain or a bundle.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChainCertificate {
    pub subject: String,
    pub issuer: String,
    pub key_id: Option<String>,
    pub issuer_key_id: Option<String>,
    pub not_after: String,
    pub expired: bool,
}

/// Reads the certificates of a file in PEM or DER.
pub async fn in_file(host: &dyn FactHost, path: &str) -> Certificate {
    judged(host, path, HostFiles(host).read(path, 0, LIMIT).await.map(split)).await
}

/// Describes a chain in DER by the clock of the host. `place` is its origin, for messages.
pub async fn judged(host: &dyn FactHost, place: &str, der: Result<Vec<Vec<u8>>, ReadFailure>) -> Certificate {
    let read = async {
        let der = der?;
        let now = String::from_utf8_lossy(&host.run("date +%s", &[]).await?).trim().parse();
        let now = now.map_err(|_| ReadFailure("`date +%s` does not give the time".to_owned()))?;
        describe(&der, now).map_err(|_| ReadFailure(format!("{place} has no certificate in PEM or DER")))
    };
    read.await.unwrap_or_else(|ReadFailure(why)| Certificate { error: Some(why), ..Certificate::default() })
}

/// The certificates of a PEM text; any other bytes stay as they are.
fn split(bytes: Vec<u8>) -> Vec<Vec<u8>> {
    let text = refloat_text::from_bytes(&bytes).unwrap_or_default();
    let all: Vec<_> =
        CertificateDer::pem_slice_iter(text.as_bytes()).map_while(Result::ok).map(|der| der.to_vec()).collect();
    if all.is_empty() { vec![bytes] } else { all }
}

fn link(der: &[u8], now: i64) -> Result<ChainCertificate, x509_cert::der::Error> {
    let certificate = x509_cert::Certificate::from_der(der)?;
    let inner = certificate.tbs_certificate();
    let hex = |id: &[u8]| id.iter().map(|byte| format!("{byte:02X}")).collect::<Vec<_>>().join(":");
    let issuer = inner.get_extension::<AuthorityKeyIdentifier>()?.and_then(|(_, extension)| extension.key_identifier);
    Ok(ChainCertificate {
        subject: inner.subject().to_string(),
        issuer: inner.issuer().to_string(),
        key_id: inner.get_extension::<SubjectKeyIdentifier>()?.map(|(_, id)| hex(id.0.as_bytes())),
        issuer_key_id: issuer.map(|id| hex(id.as_bytes())),
        not_after: inner.validity().not_after.to_date_time().to_string(),
        expired: u64::try_from(now).is_ok_and(|now| now > inner.validity().not_after.to_unix_duration().as_secs()),
    })
}

fn describe(chain: &[Vec<u8>], now: i64) -> Result<Certificate, x509_cert::der::Error> {
    let certificate = x509_cert::Certificate::from_der(chain.first().map_or(&[][..], Vec::as_slice))?;
    let inner = certificate.tbs_certificate();
    let times = [inner.validity().not_before, inner.validity().not_after];
    let [from, to] = times.map(|time| i64::try_from(time.to_unix_duration().as_secs()).unwrap_or(i64::MAX));
    let name = |name: &GeneralName| match name {
        GeneralName::DnsName(name) => Some(name.to_string()),
        GeneralName::IpAddress(bytes) => {
            let v4 = <[u8; 4]>::try_from(bytes.as_bytes()).map(IpAddr::from);
            Some(v4.or_else(|_| <[u8; 16]>::try_from(bytes.as_bytes()).map(IpAddr::from)).ok()?.to_string())
        }
        _ => None,
    };
    let names = inner.get_extension::<SubjectAltName>()?.map(|(_, all)| all.0).unwrap_or_default();
    let usages = inner.get_extension::<ExtendedKeyUsage>()?;
    Ok(Certificate {
        error: None,
        common_name: inner.subject().common_name()?.map(|name| name.value().into_owned()),
        subject: Some(inner.subject().to_string()),
        issuer: Some(inner.issuer().to_string()),
        names: Some(names.iter().filter_map(name).collect()),
        not_before: Some(times[0].to_date_time().to_string()),
        not_after: Some(times[1].to_date_time().to_string()),
        expired: Some(now > to),
        seconds_left: Some(to.saturating_sub(now)),
        valid: Some((from..=to).contains(&now)),
        for_clients: Some(usages.is_none_or(|(_, all)| all.0.iter().any(|usage| FOR_CLIENTS.contains(usage)))),
        chain: chain.iter().map(|der| link(der, now)).collect::<Result<_, _>>().unwrap_or_default(),
    })
}

/// Begins a TLS handshake, and ends it at the server's certificate. So a server that wants one of the client shows its own too.
pub async fn from_handshake(
    mut stream: Box<dyn ByteStream>,
    address: &str,
    name: Option<&str>,
) -> Result<Vec<Vec<u8>>, ReadFailure> {
    let failed = |why: &dyn std::fmt::Display| ReadFailure(format!("{address} shows no certificate: {why}"));
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
    let name = ServerName::try_from(name.unwrap_or(host).to_owned()).map_err(|why| failed(&why))?;
    let config = TlsVerification::Nothing.client().map_err(|why| failed(&why))?.with_no_client_auth();
    let mut tls = ClientConnection::new(Arc::new(config), name).map_err(|why| failed(&why))?;
    let mut received = vec![0; 2048];
    loop {
        let mut sent = Vec::new();
        while tls.wants_write() {
            tls.write_tls(&mut sent).map_err(|why| failed(&why))?;
        }
        stream.write_all(&sent).await.and(stream.flush().await).map_err(|why| failed(&why))?;
        let length = stream.read(&mut received).await.map_err(|why| failed(&why))?;
        if length == 0 {
            return Err(failed(&"it closed the connection"));
        }
        let mut rest = &received[..length];
        while !rest.is_empty() {
            tls.read_tls(&mut rest).map_err(|why| failed(&why))?;
            let processed = tls.process_new_packets();
            if let Some(chain @ [_, ..]) = tls.peer_certificates() {
                return Ok(chain.iter().map(|der| der.to_vec()).collect());
            }
            processed.map_err(|why| failed(&why))?;
        }
    }
}

/// Has the host's `openssl` fetch the certificate, where connections cannot be forwarded.
pub async fn from_openssl(host: &dyn FactHost, address: &str, name: Option<&str>) -> Result<Vec<Vec<u8>>, ReadFailure> {
    const SCRIPT: &str = r#"
command -v openssl >/dev/null || { echo "the host forwards no connections, and has no openssl" >&2; exit 1; }
openssl s_client -showcerts -connect "$1" ${2:+-servername "$2"} </dev/null 2>/dev/null || :
"#;
    host.run(SCRIPT, &[address, name.unwrap_or_default()]).await.map(split)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Local, finish};

    fn fixture(name: &str) -> String {
        format!("{}/../../tests/fixtures/tls/{name}", env!("CARGO_MANIFEST_DIR"))
    }

    #[test]
    fn reads_names_and_times() {
        let server = finish(in_file(&Local, &fixture("server.pem")));
        assert!(server.names.as_ref().unwrap().contains(&"127.0.0.1".to_owned()), "{server:?}");
        assert_eq!((server.valid, server.expired), (Some(true), Some(false)));
        let expired = finish(in_file(&Local, &fixture("expired.pem")));
        assert_eq!((expired.valid, expired.expired), (Some(false), Some(true)));
        assert!(expired.not_after.unwrap().ends_with('Z') && expired.seconds_left.unwrap() < 0);
        assert_eq!(finish(in_file(&Local, &fixture("version-1.pem"))).names, Some(Vec::new()));
    }

    #[test]
    fn reads_the_whole_chain() {
        let pem = ["server.pem", "ca.pem", "expired.pem"].map(|name| std::fs::read(fixture(name)).unwrap()).concat();
        let chain = describe(&split(pem), 1_800_000_000).unwrap().chain;
        assert_eq!(chain.iter().map(|link| link.expired).collect::<Vec<_>>(), [false, false, true]);
        assert_eq!((&chain[0].issuer, &chain[0].issuer_key_id), (&chain[1].subject, &chain[1].key_id));
    }

    #[test]
    fn not_yet_valid() {
        let early = describe(&split(std::fs::read(fixture("server.pem")).unwrap()), 0).unwrap();
        assert_eq!((early.valid, early.expired), (Some(false), Some(false)));
    }

    #[test]
    fn any_encoding_of_the_file() {
        let pem = std::fs::read_to_string(fixture("server.pem")).unwrap();
        let der = split(pem.clone().into_bytes());
        let utf16 = format!("\u{feff}{pem}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let with_key = std::fs::read_to_string(fixture("server.key")).unwrap() + &pem;
        for bytes in
            [format!("\u{feff}{}", pem.replace('\n', "\r\n")).into_bytes(), utf16, with_key.into(), der[0].clone()]
        {
            assert_eq!(describe(&split(bytes), 0).unwrap(), describe(&der, 0).unwrap());
        }
    }

    #[test]
    fn unreadable_is_not_valid() {
        for name in ["server.key", "missing.pem"] {
            let read = finish(in_file(&Local, &fixture(name)));
            assert!(read.error.unwrap().contains(name) && read.expired.is_none());
        }
    }
}
