//! TLS to the database, by libpq's rules. sqlx's own differs: it ignores `sslrootcert` under `require`, and otherwise trusts
//! this machine's authorities besides.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::ring::sign::any_supported_type;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{CertificateError, ClientConfig, Error as Rustls};

use super::parameters::{ConnectionParameters, LibpqVariables, StoreUrlError};
use refloat_base::ByteStream;
use refloat_base::tls::{CertificateAuthorities, SYSTEM_CA_FILES, TlsVerification, wrong_form};

/// The message `SSLRequest`: its length, and its code.
const REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];

/// The use of TLS on one connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encryption {
    Off,
    IfOffered,
    Required,
}

pub struct StoreTls {
    /// The modes to try, in order.
    pub tries: &'static [Encryption],
    /// The file with the authorities, if the server's certificate is checked.
    authorities: Option<PathBuf>,
    checks_name: bool,
    /// The files of our certificate and its key.
    identity: Option<(PathBuf, PathBuf)>,
}

/// Why there is no encrypted connection.
#[derive(Debug, thiserror::Error)]
enum TlsError {
    #[error("the server does not support TLS, which `sslmode` asks for")]
    NotOffered,
    #[error("cannot use {file}: {why}")]
    File { file: PathBuf, why: String },
    #[error("its certificate is not signed by an authority in {0}; check `sslrootcert`")]
    Untrusted(PathBuf),
    #[error("{0}")]
    Form(&'static str),
    #[error("TLS failed: {0}")]
    Other(#[from] Rustls),
}

impl From<TlsError> for sqlx::Error {
    fn from(error: TlsError) -> Self {
        Self::Tls(Box::new(error))
    }
}

impl StoreTls {
    /// A Unix socket has no TLS, so files count only with `has_network`.
    pub fn read(
        all: &ConnectionParameters,
        variables: LibpqVariables<'_>,
        has_network: bool,
    ) -> Result<Self, StoreUrlError> {
        let is_system = all.get("sslrootcert") == Some("system");
        let mode = all.get("sslmode").unwrap_or(if is_system { "verify-full" } else { "prefer" });
        let tries: &[Encryption] = match mode {
            "disable" => &[Encryption::Off],
            "allow" => &[Encryption::Off, Encryption::Required],
            "prefer" => &[Encryption::IfOffered, Encryption::Off],
            "require" | "verify-ca" | "verify-full" => &[Encryption::Required],
            _ => {
                return Err(
                    all.invalid("sslmode", "must be one of disable, allow, prefer, require, verify-ca, verify-full")
                );
            }
        };
        let checks_name = mode == "verify-full";
        if all.is_empty("sslmode") {
            return Err(all.invalid("sslmode", "is empty"));
        }
        // anybody can get a certificate from a public authority
        if is_system && !checks_name {
            return Err(all.invalid("sslmode", "must be verify-full with `sslrootcert=system`"));
        }
        if mode == "disable" || !has_network {
            return Ok(Self { tries, authorities: None, checks_name, identity: None });
        }
        let usual = |name: &str| {
            Some(Path::new(&variables("HOME")?).join(".postgresql").join(name)).filter(|file| file.exists())
        };
        let file = |parameter: &str, name: &str| match all.get(parameter).map(PathBuf::from) {
            Some(file) if !file.exists() => Err(all.invalid(parameter, "names no file")),
            named => Ok(named.or_else(|| usual(name))),
        };
        let own = if is_system { None } else { file("sslrootcert", "root.crt")? };
        let authorities = match own {
            Some(_) if usual("root.crl").is_some() => {
                return Err(all.invalid("sslcrl", "is not supported, and ~/.postgresql/root.crl exists"));
            }
            Some(own) => Some(own),
            None if checks_name => Some(system_authorities(variables)),
            None if mode == "verify-ca" => {
                return Err(all.invalid("sslmode", "is verify-ca, which needs `sslrootcert`"));
            }
            None => None,
        };
        let identity = match (file("sslcert", "postgresql.crt")?, file("sslkey", "postgresql.key")?) {
            (Some(_), None) => return Err(all.invalid("sslcert", "needs `sslkey`")),
            (certificate, key) => certificate.zip(key),
        };
        Ok(Self { tries, authorities, checks_name, identity })
    }

    /// Asks a server for TLS.
    pub async fn start(
        &self,
        mut stream: TcpStream,
        host: &str,
        wanted: Encryption,
    ) -> sqlx::Result<Box<dyn ByteStream>> {
        if wanted == Encryption::Off {
            return Ok(Box::new(stream));
        }
        stream.write_all(&REQUEST).await?;
        match stream.read_u8().await? {
            b'S' => {}
            b'N' if wanted == Encryption::IfOffered => return Ok(Box::new(stream)),
            b'N' => return Err(TlsError::NotOffered.into()),
            _ => return Err(io::Error::other("the server takes no connection, or is not PostgreSQL").into()),
        }
        let name = match ServerName::try_from(host.to_owned()) {
            Ok(name) => name,
            Err(error) if self.checks_name => return Err(sqlx::Error::Tls(Box::new(error))),
            Err(_) => stream.peer_addr()?.ip().into(),
        };
        match TlsConnector::from(Arc::new(self.config()?)).connect(name, stream).await {
            Ok(stream) => Ok(Box::new(stream)),
            Err(error) => {
                Err(error.downcast::<Rustls>().map_or_else(sqlx::Error::Io, |error| self.explain(error).into()))
            }
        }
    }

    /// Made for each connection, so that renewed files need no restart.
    fn config(&self) -> Result<ClientConfig, TlsError> {
        let read = |file: &PathBuf| {
            let text = std::fs::read(file).map_err(|why| unusable(file, &why))?;
            CertificateAuthorities::parse(&text).map_err(|why| unusable(file, &why))
        };
        let check = match self.authorities.as_ref().map(read).transpose()? {
            None => TlsVerification::Nothing,
            Some(authorities) if self.checks_name => TlsVerification::IssuerAndName(authorities),
            Some(authorities) => TlsVerification::Issuer(authorities),
        };
        let config = check.client()?;
        let Some((certificate, key)) = &self.identity else { return Ok(config.with_no_client_auth()) };
        let chain = CertificateDer::pem_file_iter(certificate).and_then(Iterator::collect::<Result<Vec<_>, _>>);
        let chain = chain.map_err(|why| unusable(certificate, &why))?;
        let key = PrivateKeyDer::from_pem_file(key)
            .map_err(|_| unusable(key, &"expected a readable, unencrypted PEM key"))?;
        // the server judges our certificate, so it may have any form
        let identity = SingleCertAndKey::from(CertifiedKey::new(chain, any_supported_type(&key)?));
        Ok(config.with_client_cert_resolver(Arc::new(identity)))
    }

    fn explain(&self, error: Rustls) -> TlsError {
        match (&error, &self.authorities) {
            (
                Rustls::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature),
                Some(file),
            ) => TlsError::Untrusted(file.clone()),
            (Rustls::InvalidCertificate(why), _) => wrong_form(why).map_or(TlsError::Other(error), TlsError::Form),
            _ => TlsError::Other(error),
        }
    }
}

fn unusable(file: &Path, why: &dyn std::fmt::Display) -> TlsError {
    TlsError::File { file: file.to_owned(), why: why.to_string() }
}

fn system_authorities(variables: LibpqVariables<'_>) -> PathBuf {
    let usual = || SYSTEM_CA_FILES.iter().find(|file| Path::new(file).exists()).unwrap_or(&SYSTEM_CA_FILES[0]);
    variables("SSL_CERT_FILE").filter(|file| !file.is_empty()).map_or_else(|| PathBuf::from(usual()), PathBuf::from)
}
