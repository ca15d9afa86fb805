//! Reads the TLS files of a host. TLS ends in this process, but uses the CAs and client identity that a program on the
//! host would.

use std::time::Duration;

use crate::StepLogin;
use crate::words::refusal;
use refloat_base::tls::SYSTEM_CA_FILES;
use refloat_http::tls::TlsTrust;
use refloat_transport::{HostCommand, HostReader};

use super::error::NoResponseCause;

/// Prints the first existing argument, or all its files if it is a folder. If none exists, fails on the last.
const READ: &str = "for file; do [ ! -e \"$file\" ] || break; done
if [ -d \"$file\" ]; then cat -- \"$file\"/*.*; else cat -- \"$file\"; fi";

/// Prints the files named in its arguments.
const IDENTITY: &str = "cat -- \"$@\"";

/// TLS settings, and the paths of TLS files on the host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TlsFiles {
    /// The CA file; `None` for the host's system CAs.
    pub ca: Option<String>,
    /// A folder of CA files.
    pub ca_folder: Option<String>,
    /// The client certificate.
    pub cert: Option<String>,
    /// The client key; `None` if it is in the certificate's file.
    pub key: Option<String>,
    /// The name that the server's certificate must match; `None` for the URL's host.
    pub server_name: Option<String>,
    /// Whether to accept any certificate.
    pub unverified: bool,
}

impl TlsFiles {
    /// Merges settings: those `written` in the runbook override those found on the host.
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

/// Reads the CAs and the client identity from the host. Without a CA file, it uses the host's system CAs.
pub(super) async fn trust(
    files: &TlsFiles,
    look: &dyn HostReader,
    login: &StepLogin,
    timeout: Duration,
) -> Result<TlsTrust, NoResponseCause> {
    let named = files.ca.as_deref().or(files.ca_folder.as_deref());
    let place = named.unwrap_or("the CA certificates of the host");
    let authorities = if files.unverified {
        None
    } else {
        let from = named.map_or(SYSTEM_CA_FILES.to_vec(), |file| vec![file]);
        let answer = login.script(look, timeout, ("authorities", READ), &from).await?;
        if answer.exit != 0 {
            return Err(NoResponseCause::Unasked(match named {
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
            let script = IDENTITY.to_owned();
            let argv = Some(argv);
            let ask = HostCommand { call: "identity", script, argv, secret: true, ..login.command(timeout) };
            let answer = look.ask(&ask).await?;
            if answer.exit != 0 {
                return Err(NoResponseCause::Unasked(format!("`cert`, `key`: {}", refusal(&answer, cert))));
            }
            Some((cert.as_str(), answer.stdout))
        }
    };
    let client = client.as_ref().map(|(cert, pem)| (*cert, pem.as_slice()));
    TlsTrust::of(place, authorities.as_deref(), client).map_err(|cause| NoResponseCause::Unasked(cause.to_string()))
}
