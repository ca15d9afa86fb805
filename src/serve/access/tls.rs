//! The server's certificate. Its files are read for each connection, so a renewal needs no restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{Error, ServerConfig};

use refloat_base::sync::Mutex;
use refloat_text as text;

/// Why the files of `tls` are unusable.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum CertificateError {
    #[error("`tls`: cannot read {file}: {why}")]
    Unreadable { file: PathBuf, why: String },
    #[error("`tls.cert` has no certificate in PEM format")]
    NoCertificate,
    #[error("`tls.key` has no unencrypted key in PEM format")]
    NoKey,
    #[error("`tls.key` is not the key of `tls.cert`")]
    WrongKey,
    #[error("`tls`: {0}")]
    Rejected(Error),
}

/// The texts of the certificate and of the key.
type Texts = Result<(String, String), CertificateError>;

pub struct ServerCertificate {
    cert: PathBuf,
    key: PathBuf,
    /// The texts last read, and the last valid pair.
    last: Mutex<(Texts, TlsAcceptor)>,
}

impl ServerCertificate {
    pub fn load(cert: PathBuf, key: PathBuf) -> Result<Self, CertificateError> {
        let texts = read(&cert, &key);
        let acceptor = parse(&texts)?;
        Ok(Self { cert, key, last: Mutex::new((texts, acceptor)) })
    }

    /// Blocks. In the middle of a renewal the files do not match, and the previous pair stays in use.
    pub fn acceptor(&self) -> TlsAcceptor {
        let mut last = self.last.lock();
        let texts = read(&self.cert, &self.key);
        if texts != last.0 {
            match parse(&texts) {
                Ok(acceptor) => last.1 = acceptor,
                Err(why) => tracing::warn!("{why}; the previous certificate stays in use"),
            }
            last.0 = texts;
        }
        last.1.clone()
    }
}

fn read(cert: &Path, key: &Path) -> Texts {
    let read = |file: &Path| {
        text::read(file).map_err(|error| CertificateError::Unreadable { file: file.to_owned(), why: error.to_string() })
    };
    Ok((read(cert)?, read(key)?))
}

fn parse(texts: &Texts) -> Result<TlsAcceptor, CertificateError> {
    let (cert, key) = texts.as_ref().map_err(Clone::clone)?;
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(cert.as_bytes()).collect();
    let chain = chain.ok().filter(|chain| !chain.is_empty()).ok_or(CertificateError::NoCertificate)?;
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|_| CertificateError::NoKey)?;
    let config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .and_then(|config| config.with_no_client_auth().with_single_cert(chain, key));
    match config {
        Ok(config) => Ok(TlsAcceptor::from(Arc::new(config))),
        Err(Error::InconsistentKeys(_)) => Err(CertificateError::WrongKey),
        Err(error) => Err(CertificateError::Rejected(error)),
    }
}
