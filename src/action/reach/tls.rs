//! HTTPS. TLS is spoken here, over the bytes of the host's connection; what is trusted, and by what we are known, are files on
//! the host, as they would be for a program there.

use std::error::Error as StdError;
use std::sync::Arc;
use std::time::Duration;

use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::crypto::{self, CryptoProvider, ring};
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use tokio_rustls::rustls::{ClientConfig, DigitallySignedStruct, Error as Tls, RootCertStore, SignatureScheme};

use crate::action::Login;
use crate::transport::{Command, Look, Stream};

use super::error::{Why, refusal};
use super::last_word::LastWord;
use super::tls_words;

/// Where the authorities stand that a host trusts by itself: Debian's, Red Hat's, SUSE's, Alpine's and BSD's.
pub(super) const OF_THE_HOST: &[&str] = &[
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// Prints the first of its arguments that there is, all files of it if it is a folder, or says why the last cannot be read.
const READ: &str = "for file; do [ ! -e \"$file\" ] || break; done
if [ -d \"$file\" ]; then cat -- \"$file\"/*.*; else cat -- \"$file\"; fi";

/// Prints all of its arguments.
const IDENTITY: &str = "cat -- \"$@\"";

/// The files on the host that TLS needs, and how it is meant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::action) struct Files {
    /// With the authorities to trust; none: those that the host trusts by itself.
    pub ca: Option<String>,
    /// A folder of such files.
    pub ca_folder: Option<String>,
    /// The certificate of the client.
    pub cert: Option<String>,
    /// Its key; none: it is in the same file.
    pub key: Option<String>,
    /// The name that the server's certificate must be for; none: that of the URL.
    pub server_name: Option<String>,
    /// Whether any certificate will do.
    pub unverified: bool,
}

impl Files {
    /// What an author wrote counts more than what was found.
    pub(super) fn under(self, written: &Self) -> Self {
        let Self { ca, ca_folder, cert, key, server_name, unverified } = written.clone();
        Self {
            ca_folder: if ca.is_some() { None } else { ca_folder.or(self.ca_folder) },
            ca: ca.or(self.ca),
            // a certificate and its key belong together
            key: if cert.is_some() { key } else { key.or(self.key) },
            cert: cert.or(self.cert),
            server_name: server_name.or(self.server_name),
            unverified: unverified || self.unverified,
        }
    }
}

/// What is trusted, and who we are.
pub(super) struct Trust {
    /// Where the authorities are, for people.
    place: String,
    /// Where our certificate is.
    cert: Option<String>,
    config: Arc<ClientConfig>,
}

impl Trust {
    /// Reads what there is on a host. Without a file of authorities it is those that the host trusts by itself.
    pub(super) async fn read(files: &Files, look: &dyn Look, login: &Login, timeout: Duration) -> Result<Self, Why> {
        let named = files.ca.as_deref().or(files.ca_folder.as_deref());
        let place = named.unwrap_or("the CA certificates of the host");
        let authorities = if files.unverified {
            None
        } else {
            let from = named.map_or(OF_THE_HOST.to_vec(), |file| vec![file]);
            let answer = login.script(look, timeout, ("authorities", READ), &from).await?;
            if answer.exit != 0 {
                return Err(Why::Unasked(match named {
                    Some(file) => format!("`ca`: {}", refusal(&answer, file)),
                    None => "the host has no CA certificates; name a file with them on the host with `ca`".to_owned(),
                }));
            }
            Some(answer.stdout)
        };
        let client = match &files.cert {
            None => None,
            Some(cert) => {
                let argv = std::iter::once(cert).chain(&files.key).cloned().collect();
                let (script, argv) = (IDENTITY.to_owned(), Some(argv));
                let ask = Command { call: "identity", script, argv, secret: true, ..login.command(timeout) };
                let answer = look.ask(&ask).await?;
                if answer.exit != 0 {
                    return Err(Why::Unasked(format!("`cert`, `key`: {}", refusal(&answer, cert))));
                }
                Some((cert.as_str(), answer.stdout))
            }
        };
        let client = client.as_ref().map(|(cert, pem)| (*cert, pem.as_slice()));
        Self::of(place, authorities.as_deref(), client).map_err(Why::Unasked)
    }

    /// From the texts of the files. Without authorities any certificate will do.
    pub(super) fn of(place: &str, authorities: Option<&[u8]>, client: Option<(&str, &[u8])>) -> Result<Self, String> {
        let provider = Arc::new(ring::default_provider());
        let config = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .map_err(|error| error.to_string())?;
        let config = match authorities {
            Some(pem) => config.with_root_certificates(roots(place, pem)?),
            None => config.dangerous().with_custom_certificate_verifier(Arc::new(AnyCertificate(provider))),
        };
        let config = match client {
            None => config.with_no_client_auth(),
            Some((cert, pem)) => {
                let wrong = |error: &dyn std::fmt::Display| format!("`cert`, `key`: {cert}: {error}");
                let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
                let key = PrivateKeyDer::from_pem_slice(pem).map_err(|error| wrong(&error))?;
                let chain = chain.map_err(|error| wrong(&error))?;
                config.with_client_auth_cert(chain, key).map_err(|error| wrong(&error))?
            }
        };
        let cert = client.map(|(cert, _)| cert.to_owned());
        Ok(Self { place: place.to_owned(), cert, config: Arc::new(config) })
    }

    /// The stream with TLS on it. The other end has shown that it is `host`.
    pub(super) async fn wrap(&self, stream: Box<dyn Stream>, host: &str) -> Result<Box<dyn Stream>, String> {
        let host = host.trim_start_matches('[').trim_end_matches(']');
        let name = ServerName::try_from(host.to_owned()).map_err(|_| format!("invalid host name `{host}`"))?;
        match TlsConnector::from(Arc::clone(&self.config)).connect(name, stream).await {
            Ok(stream) => Ok(Box::new(LastWord::new(stream))),
            Err(error) => Err(self.words(&error, host)),
        }
    }

    /// Why an exchange over this trust failed, and what can be done.
    pub(super) fn words(&self, error: &(dyn StdError + 'static), host: &str) -> String {
        tls_words::words(error, host, &self.place, self.cert.as_deref())
    }
}

fn roots(place: &str, pem: &[u8]) -> Result<RootCertStore, String> {
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(pem) {
        let certificate = certificate.map_err(|error| format!("`ca`: {place}: {error}"))?;
        // an old authority of a form that is not known any more makes the others no worse
        let _ = roots.add(certificate);
    }
    if roots.is_empty() {
        return Err(format!("`ca`: no CA certificate in {place}"));
    }
    Ok(roots)
}

/// Accepts the certificate of anybody who has its key: where a variable of the product says so.
#[derive(Debug)]
struct AnyCertificate(Arc<CryptoProvider>);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Tls> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Tls> {
        crypto::verify_tls12_signature(message, cert, signed, &self.0.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Tls> {
        crypto::verify_tls13_signature(message, cert, signed, &self.0.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use tokio_rustls::TlsAcceptor;
    use tokio_rustls::rustls::ServerConfig;
    use tokio_rustls::rustls::server::WebPkiClientVerifier;

    use super::*;

    const CA: &str = include_str!("../../../tests/fixtures/tls/ca.pem");
    const OTHER: &str = include_str!("../../../tests/fixtures/tls/other.pem");
    const SERVER: &str = include_str!("../../../tests/fixtures/tls/server.pem");
    const EXPIRED: &str = include_str!("../../../tests/fixtures/tls/expired.pem");
    const KEY: &str = include_str!("../../../tests/fixtures/tls/server.key");

    /// A server that shows `certificate`, and asks its clients for one when it is told to.
    fn server(certificate: &str, of_clients: bool) -> TlsAcceptor {
        let provider = Arc::new(ring::default_provider());
        let authority = Arc::new(roots("", CA.as_bytes()).unwrap());
        let clients = if of_clients {
            WebPkiClientVerifier::builder_with_provider(authority, Arc::clone(&provider)).build().unwrap()
        } else {
            WebPkiClientVerifier::no_client_auth()
        };
        let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_client_cert_verifier(clients)
            .with_single_cert(vec![certificate], PrivateKeyDer::from_pem_slice(KEY.as_bytes()).unwrap())
            .unwrap();
        TlsAcceptor::from(Arc::new(config))
    }

    /// What comes of asking for `host`, trusting `ca`, from a server that shows `certificate`.
    async fn shake(ca: &str, certificate: &str, host: &str) -> Result<(), String> {
        let (near, far) = tokio::io::duplex(1 << 16);
        let trust = Trust::of("/etc/ca.pem", Some(ca.as_bytes()), None)?;
        let (shaken, _) = tokio::join!(trust.wrap(Box::new(near), host), server(certificate, false).accept(far));
        shaken.map(drop)
    }

    #[tokio::test]
    async fn the_right_server_is_trusted() {
        let both = format!("{OTHER}{CA}");
        for host in ["localhost", "127.0.0.1", "server.dc1.consul"] {
            shake(&both, SERVER, host).await.unwrap_or_else(|error| panic!("{host}: {error}"));
        }
    }

    #[tokio::test]
    async fn what_is_wrong_is_said_with_what_to_do() {
        for (ca, certificate, host, words) in [
            (CA, EXPIRED, "localhost", "its certificate expired at 2001-01-01T00:00:00Z: renew it"),
            (
                OTHER,
                SERVER,
                "localhost",
                "its certificate is not signed by /etc/ca.pem: name its CA file on the host with `ca`",
            ),
            (
                CA,
                SERVER,
                "consul-1",
                "its certificate is for localhost, server.dc1.consul, 127.0.0.1, not for consul-1: use one of these names",
            ),
            (KEY, SERVER, "localhost", "`ca`: no CA certificate in /etc/ca.pem"),
        ] {
            assert_eq!(shake(ca, certificate, host).await, Err(words.to_owned()));
        }
    }

    #[tokio::test]
    async fn a_server_without_tls_is_known() {
        use tokio::io::AsyncWriteExt as _;
        let (near, mut far) = tokio::io::duplex(1 << 16);
        far.write_all(b"HTTP/1.0 400 Bad Request\r\n\r\n").await.unwrap();
        let trust = Trust::of("/etc/ca.pem", Some(CA.as_bytes()), None).unwrap();
        let error = trust.wrap(Box::new(near), "localhost").await.err().unwrap();
        assert_eq!(error, "it does not answer with TLS: is it plain `http`?");
    }

    #[tokio::test]
    async fn a_server_that_wants_a_certificate_says_so_after_the_handshake() {
        use tokio::io::AsyncReadExt as _;
        let (near, far) = tokio::io::duplex(1 << 16);
        let trust = Trust::of("/etc/ca.pem", Some(CA.as_bytes()), None).unwrap();
        let (shaken, _) = tokio::join!(trust.wrap(Box::new(near), "localhost"), server(SERVER, true).accept(far));
        let error = shaken.unwrap().read(&mut [0]).await.unwrap_err();
        let words = trust.words(&error, "localhost");
        assert!(words.starts_with("it requires a client certificate"), "{words}");
    }
}
