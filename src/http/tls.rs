//! TLS over any stream: the authorities that are trusted, and the identity of the client.

use std::error::Error as StdError;
use std::sync::Arc;

use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};

use refloat_base::ByteStream;
use refloat_base::tls::{CertificateAuthorities, TlsVerification};

use super::error::FailureStage;
use super::last_word::LastWord;
use super::tls_words;

/// The trusted authorities and the client's identity.
pub struct TlsTrust {
    /// The location of the authorities, for messages.
    place: String,
    /// The location of the client's certificate.
    cert: Option<String>,
    config: Arc<ClientConfig>,
}

impl TlsTrust {
    /// From the texts of the files. Without authorities any certificate will do.
    pub fn of(place: &str, authorities: Option<&[u8]>, client: Option<(&str, &[u8])>) -> Result<Self, FailureStage> {
        let authorities = authorities.map(|pem| trusted(place, pem)).transpose()?;
        let config = authorities.map_or(TlsVerification::Nothing, TlsVerification::IssuerAndName).client()?;
        let config = match client {
            None => config.with_no_client_auth(),
            Some((cert, pem)) => {
                let wrong = |error: &dyn std::fmt::Display| FailureStage::InvalidIdentity {
                    cert: cert.to_owned(),
                    why: error.to_string(),
                };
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
    pub async fn wrap(&self, stream: Box<dyn ByteStream>, host: &str) -> Result<Box<dyn ByteStream>, FailureStage> {
        let host = host.trim_start_matches('[').trim_end_matches(']');
        let name = ServerName::try_from(host.to_owned()).map_err(|_| FailureStage::InvalidHostName(host.to_owned()))?;
        match TlsConnector::from(Arc::clone(&self.config)).connect(name, stream).await {
            Ok(stream) => Ok(Box::new(LastWord::new(stream))),
            Err(error) if tls_words::tls_in(&error).is_none() => Err(FailureStage::Exchange(tls_words::plain(&error))),
            Err(error) => Err(FailureStage::Handshake(self.words(&error, host))),
        }
    }

    /// Explains a failed exchange and suggests a fix.
    pub fn words(&self, error: &(dyn StdError + 'static), host: &str) -> String {
        tls_words::words(error, host, &self.place, self.cert.as_deref())
    }
}

fn trusted(place: &str, pem: &[u8]) -> Result<CertificateAuthorities, FailureStage> {
    let authorities = CertificateAuthorities::parse(pem)
        .map_err(|error| FailureStage::InvalidCa { place: place.to_owned(), error })?;
    if authorities.roots.is_empty() {
        return Err(FailureStage::EmptyCa(place.to_owned()));
    }
    Ok(authorities)
}

#[cfg(test)]
mod tests {
    use tokio_rustls::TlsAcceptor;
    use tokio_rustls::rustls::ServerConfig;
    use tokio_rustls::rustls::crypto::ring;
    use tokio_rustls::rustls::server::WebPkiClientVerifier;

    use super::*;

    const CA: &str = include_str!("../../tests/fixtures/tls/ca.pem");
    const OTHER: &str = include_str!("../../tests/fixtures/tls/other.pem");
    const SERVER: &str = include_str!("../../tests/fixtures/tls/server.pem");
    const EXPIRED: &str = include_str!("../../tests/fixtures/tls/expired.pem");
    const KEY: &str = include_str!("../../tests/fixtures/tls/server.key");

    /// A server that presents `certificate`, and requires client certificates if `of_clients`.
    fn server(certificate: &str, of_clients: bool) -> TlsAcceptor {
        let provider = Arc::new(ring::default_provider());
        let authority = Arc::new(trusted("", CA.as_bytes()).unwrap().roots);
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

    /// Shakes hands for `host`, trusting `ca`, with a server that presents `certificate`.
    async fn shake(ca: &str, certificate: &str, host: &str) -> Result<(), FailureStage> {
        let (near, far) = tokio::io::duplex(1 << 16);
        let trust = TlsTrust::of("/etc/ca.pem", Some(ca.as_bytes()), None)?;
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
            assert_eq!(shake(ca, certificate, host).await.unwrap_err().to_string(), words);
        }
    }

    #[tokio::test]
    async fn a_server_without_tls_is_known() {
        use tokio::io::AsyncWriteExt as _;
        let (near, mut far) = tokio::io::duplex(1 << 16);
        far.write_all(b"HTTP/1.0 400 Bad Request\r\n\r\n").await.unwrap();
        let trust = TlsTrust::of("/etc/ca.pem", Some(CA.as_bytes()), None).unwrap();
        let error = trust.wrap(Box::new(near), "localhost").await.err().unwrap();
        assert_eq!(error.to_string(), "it does not answer with TLS: is it plain `http`?");
    }

    #[tokio::test]
    async fn a_server_that_wants_a_certificate_says_so_after_the_handshake() {
        use tokio::io::AsyncReadExt as _;
        let (near, far) = tokio::io::duplex(1 << 16);
        let trust = TlsTrust::of("/etc/ca.pem", Some(CA.as_bytes()), None).unwrap();
        let (shaken, _) = tokio::join!(trust.wrap(Box::new(near), "localhost"), server(SERVER, true).accept(far));
        let error = shaken.unwrap().read(&mut [0]).await.unwrap_err();
        let words = trust.words(&error, "localhost");
        assert!(words.starts_with("it requires a client certificate"), "{words}");
    }
}
