//! Verifies server certificates for TLS clients.

use std::sync::Arc;

use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::client::{WantsClientCert, verify_server_cert_signed_by_trust_anchor, verify_server_name};
use tokio_rustls::rustls::crypto::{self, WebPkiSupportedAlgorithms, ring};
use tokio_rustls::rustls::pki_types::pem::{self, PemObject as _};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{
    CertificateError, ClientConfig, ConfigBuilder, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};

/// The system CA bundles of Debian, Red Hat, SUSE, Alpine and BSD.
pub const SYSTEM_CA_FILES: &[&str] = &[
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// The certificates of a PEM file.
#[derive(Debug)]
pub struct CertificateAuthorities {
    pub roots: RootCertStore,
    certificates: Vec<CertificateDer<'static>>,
}

impl CertificateAuthorities {
    pub fn parse(text: &[u8]) -> Result<Self, pem::Error> {
        let certificates: Vec<_> = CertificateDer::pem_slice_iter(text).collect::<Result<_, _>>()?;
        let mut roots = RootCertStore::empty();
        // an old CA that cannot be parsed must not invalidate the others
        roots.add_parsable_certificates(certificates.iter().cloned());
        Ok(Self { roots, certificates })
    }
}

/// The level of verification for a server's certificate.
#[derive(Debug)]
pub enum TlsVerification {
    /// Accepts any certificate, even a malformed one: the connection is only encrypted.
    Nothing,
    Issuer(CertificateAuthorities),
    IssuerAndName(CertificateAuthorities),
}

impl TlsVerification {
    /// The settings of a client, up to its own certificate.
    pub fn client(self) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, Error> {
        let provider = Arc::new(ring::default_provider());
        let verifier = Arc::new(Verifier { check: self, algorithms: provider.signature_verification_algorithms });
        let config = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
        Ok(config.dangerous().with_custom_certificate_verifier(verifier))
    }
}

#[derive(Debug)]
struct Verifier {
    check: TlsVerification,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let (TlsVerification::Issuer(trusted) | TlsVerification::IssuerAndName(trusted)) = &self.check else {
            return Ok(ServerCertVerified::assertion());
        };
        let parsed = ParsedCertificate::try_from(certificate)?;
        let is_listed = || trusted.certificates.iter().any(|one| one[..] == certificate[..]);
        match verify_server_cert_signed_by_trust_anchor(&parsed, &trusted.roots, chain, now, self.algorithms.all) {
            // `openssl req -x509` makes such a certificate; its dates are checked before its kind
            Err(Error::InvalidCertificate(why)) if is_named(&why, AN_AUTHORITY) && is_listed() => {}
            verified => verified?,
        }
        if matches!(self.check, TlsVerification::IssuerAndName(_)) {
            verify_server_name(&parsed, name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match self.check {
            // a signature proves nothing if any key is accepted
            TlsVerification::Nothing => Ok(HandshakeSignatureValid::assertion()),
            _ => crypto::verify_tls12_signature(message, certificate, signed, &self.algorithms),
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match self.check {
            TlsVerification::Nothing => Ok(HandshakeSignatureValid::assertion()),
            _ => crypto::verify_tls13_signature(message, certificate, signed, &self.algorithms),
        }
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// The names of webpki's errors for a certificate with CA:TRUE, and for X.509 version 1.
pub const AN_AUTHORITY: &str = "CaUsedAsEndEntity";
pub const VERSION_1: &str = "UnsupportedCertVersion";

/// rustls passes these errors of webpki on without a type of its own.
fn is_named(error: &CertificateError, name: &str) -> bool {
    matches!(error, CertificateError::Other(other) if format!("{other:?}").contains(name))
}

/// Advice for a server certificate that OpenSSL accepts and rustls rejects.
pub fn wrong_form(error: &CertificateError) -> Option<&'static str> {
    match error {
        _ if is_named(error, VERSION_1) => Some(
            "its certificate has X.509 version 1, which cannot be verified: issue it again with a subjectAltName, as by \
             `openssl x509 -req -extfile`",
        ),
        _ if is_named(error, AN_AUTHORITY) => Some(
            "its certificate is that of an authority, and not among the trusted ones: trust that very file, or issue it again \
             with CA:FALSE",
        ),
        CertificateError::NotValidForNameContext { presented, .. } if presented.is_empty() => Some(
            "its certificate names no host in a subjectAltName, and its common name does not count: issue it again",
        ),
        _ => None,
    }
}
