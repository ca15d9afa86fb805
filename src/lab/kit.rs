//! Kits: what the hosts of a lab run beside sshd. The command line and drill files select one by its name.

use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::error::LabError;

/// The group of the hosts that run Consul.
pub const CONSUL_GROUP: &str = "consul_servers";
/// The group of the hosts that run nginx.
pub const WEB_GROUP: &str = "web";
/// The group of the hosts that run haproxy.
pub const BALANCER_GROUP: &str = "haproxy";

/// The programs that the kit `web` needs from this machine, and the Debian packages that bring them.
const WEB_NEEDS: &[(&str, &str)] = &[("nginx", "nginx-light"), ("haproxy", "haproxy"), ("socat", "socat")];

/// The variable from which Consul's tools and the runbooks read the token.
pub(super) const TOKEN_VARIABLE: &str = "CONSUL_HTTP_TOKEN";
/// The variable from which the runbooks read the token that a server knows without a leader.
pub(super) const RECOVERY_VARIABLE: &str = "CONSUL_RECOVERY_TOKEN";

/// What the hosts of a lab run beside sshd.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kit {
    /// Nothing.
    Bare,
    /// Consul servers on the hosts of the group `consul_servers`.
    Consul(ConsulKit),
    /// nginx on the hosts of the group `web`, haproxy on those of `haproxy`.
    Web,
}

/// How the Consul servers of a lab are configured.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConsulKit {
    /// How many servers elect the first leader; `None` means all.
    pub bootstrap_expect: Option<usize>,
    /// 2 or 3.
    pub raft_protocol: u8,
    /// 1 is the fastest election, 5 is Consul's own default.
    pub raft_multiplier: u8,
    /// Whether the servers start with their hosts. If so, `up` waits for a leader.
    pub autostart: bool,
    /// ACLs that deny by default, three tokens, and TLS between the servers and for the API.
    pub secure: bool,
}

impl Default for ConsulKit {
    fn default() -> Self {
        Self { bootstrap_expect: None, raft_protocol: 3, raft_multiplier: 1, autostart: true, secure: false }
    }
}

impl Kit {
    /// The names of the kits, with a description.
    pub const ALL: &[(&str, &str)] = &[
        ("bare", "only sshd and a service manager"),
        ("consul", "Consul servers with fast elections"),
        ("consul-protocol-2", "the same, with Raft protocol 2, which identifies servers by address"),
        ("consul-secure", "the same, with TLS, an HTTPS-only API, and ACLs that deny by default"),
        ("consul-default-timing", "the same, with the default election timing of Consul"),
        ("web", "nginx on web hosts, behind two haproxy hosts"),
    ];

    /// The kit of that name; [`Kit::ALL`] lists them.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        let consul = ConsulKit::default();
        Some(match name {
            "bare" => Self::Bare,
            "web" => Self::Web,
            "consul" => Self::Consul(consul),
            "consul-protocol-2" => Self::Consul(ConsulKit { raft_protocol: 2, ..consul }),
            "consul-secure" => Self::Consul(ConsulKit { secure: true, ..consul }),
            "consul-default-timing" => Self::Consul(ConsulKit { raft_multiplier: 5, ..consul }),
            _ => return None,
        })
    }

    /// The programs that it takes from this machine, with the Debian packages that bring them. Consul is fetched.
    #[must_use]
    pub fn programs(&self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Web => WEB_NEEDS,
            Self::Bare | Self::Consul(_) => &[],
        }
    }

    /// The variables that open the APIs of its hosts; a lab that is up knows their values.
    #[must_use]
    pub fn variables(&self) -> &'static [&'static str] {
        if self.consul().is_some_and(|kit| kit.secure) { &[RECOVERY_VARIABLE, TOKEN_VARIABLE] } else { &[] }
    }

    /// Its Consul settings, if it runs Consul.
    #[must_use]
    pub fn consul(&self) -> Option<&ConsulKit> {
        match self {
            Self::Bare | Self::Web => None,
            Self::Consul(kit) => Some(kit),
        }
    }
}

impl FromStr for Kit {
    type Err = LabError;

    fn from_str(name: &str) -> Result<Self, LabError> {
        let known = || Self::ALL.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
        Self::named(name).ok_or_else(|| LabError::Spec { why: format!("no kit `{name}`; available: {}", known()) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_name_is_a_kit_of_its_own() {
        let kits: Vec<Kit> = Kit::ALL.iter().map(|(name, _)| name.parse().unwrap()).collect();
        for (n, kit) in kits.iter().enumerate() {
            assert!(!kits[..n].contains(kit), "{kit:?}");
        }
        let error = "consul-fast".parse::<Kit>().unwrap_err();
        assert!(error.to_string().contains("consul-default-timing"), "{error}");
    }
}
