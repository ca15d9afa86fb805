//! The kit `consul-secure`: a certificate authority with a certificate for each server, made with `consul tls`, and
//! three tokens that differ, as in production: for management, for recovery, and for the agents themselves.
//!
//! In the lab's folder, each token is in a file, and the certificate of the authority in `tls/ca.pem`. On the hosts,
//! everything is in `/etc/consul.d`, readable by Consul and root. The private key of the authority is on none of them.

use std::fs;
use std::path::Path;

use crate::base::{ids, process};

use super::error::LabError;
use super::files::{self, at};
use super::kit::{ConsulKit, RECOVERY_VARIABLE, TOKEN_VARIABLE};
use super::spec::HostSpec;

/// The vars of such hosts in the inventory.
pub(super) const VARS: &[(&str, &str)] = &[("http_addr", API), ("ca", CA)];

const API: &str = "https://127.0.0.1:8501";
const CA: &str = "/etc/consul.d/ca.pem";

/// The files of the tokens.
const MANAGEMENT: &str = "token";
const RECOVERY: &str = "recovery-token";
const AGENT: &str = "agent-token";

/// Creates the authority, the certificates and the tokens.
pub(super) fn make(dir: &Path, consul: &Path, servers: &[&HostSpec]) -> Result<(), LabError> {
    let tls = dir.join("tls");
    files::folder(&tls, 0o700)?;
    let run = |args: &[&str]| files::run(process::blocking(consul).current_dir(&tls).arg("tls").args(args)).map(drop);
    let rename = |from: &str, to: &str| fs::rename(tls.join(from), tls.join(to)).map_err(at(&tls.join(from)));
    run(&["ca", "create"])?;
    for host in servers {
        let (name, address) = (format!("-additional-dnsname={}", host.name), host.address.to_string());
        let address = format!("-additional-ipaddress={address}");
        run(&["cert", "create", "-server", "-dc=dc1", &name, &address])?;
        rename("dc1-server-consul-0.pem", &format!("{}.pem", host.name))?;
        rename("dc1-server-consul-0-key.pem", &format!("{}.key", host.name))?;
    }
    rename("consul-agent-ca.pem", "ca.pem")?;
    [MANAGEMENT, RECOVERY, AGENT].iter().try_for_each(|file| files::write(&dir.join(file), 0o600, &token_text()))
}

/// A random token; Consul expects a UUID.
fn token_text() -> String {
    let random = ids::nonce();
    format!("{}-{}-{}-{}-{}", &random[..8], &random[8..12], &random[12..16], &random[16..20], &random[20..32])
}

fn token(dir: &Path, file: &str) -> Result<String, LabError> {
    files::read(&dir.join(file)).map(|text| text.trim().to_owned())
}

/// The value of one of the kit's variables.
pub(super) fn variable(dir: &Path, name: &str) -> Result<String, LabError> {
    token(dir, if name == RECOVERY_VARIABLE { RECOVERY } else { MANAGEMENT })
}

/// Writes the additional configuration of a secure server, and its files. `agent_master` is needed for a server that
/// restarts while there is no leader, when it knows no other token.
pub(super) fn seed(dir: &Path, etc: &Path, host: &HostSpec) -> Result<(), LabError> {
    let tls = dir.join("tls");
    let (management, recovery, agent) = (token(dir, MANAGEMENT)?, token(dir, RECOVERY)?, token(dir, AGENT)?);
    let config = format!(
        "ports {{\n  http = -1\n  https = 8501\n}}\nca_file = \"{CA}\"\ncert_file = \"/etc/consul.d/server.pem\"\n\
         key_file = \"/etc/consul.d/server.key\"\nverify_incoming_rpc = true\nverify_outgoing = true\n\
         verify_server_hostname = true\nacl {{\n  enabled = true\n  default_policy = \"deny\"\n  tokens {{\n    \
         master = \"{management}\"\n    agent_master = \"{recovery}\"\n    agent = \"{agent}\"\n  }}\n}}\n"
    );
    let folder = etc.join("consul.d");
    files::write(&folder.join("20-secure.hcl"), 0o600, &config)?;
    files::write(&folder.join("ca.pem"), 0o644, &files::read(&tls.join("ca.pem"))?)?;
    files::write(&folder.join("server.pem"), 0o644, &files::read(&tls.join(format!("{}.pem", host.name)))?)?;
    files::write(&folder.join("server.key"), 0o600, &files::read(&tls.join(format!("{}.key", host.name)))?)?;
    files::write(&folder.join(RECOVERY), 0o600, &recovery)?;
    files::write(&folder.join(MANAGEMENT), 0o600, &management)
}

/// The script `consul-admin`: `consul` with the credentials of the lab, the same command for every kit. Without a
/// leader, a server may show its `info` only to the recovery token.
pub(super) fn admin(kit: &ConsulKit) -> String {
    let secure = format!(
        "export CONSUL_HTTP_ADDR={API} CONSUL_CACERT={CA} {TOKEN_VARIABLE}=\n\
         if [ \"$1\" = info ]; then\n\
         {TOKEN_VARIABLE}=$(sudo -n cat /etc/consul.d/{RECOVERY}) consul \"$@\" 2>/dev/null && exit\n\
         fi\n\
         {TOKEN_VARIABLE}=$(sudo -n cat /etc/consul.d/{MANAGEMENT})\n"
    );
    format!("#!/bin/sh\n{}exec consul \"$@\"\n", if kit.secure { &secure } else { "" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_has_the_form_of_a_uuid() {
        let token = token_text();
        let lengths: Vec<usize> = token.split('-').map(str::len).collect();
        assert_eq!(lengths, [8, 4, 4, 4, 12], "{token}");
        assert_ne!(token, token_text());
    }
}
