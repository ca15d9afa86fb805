//! Finds the aliases that the SSH settings have for the other members of a host's cluster.

use std::net::IpAddr;

use super::clusters::FoundMember;
use refloat_base::task::join_all;
use refloat_controller as controller;
use refloat_inventory::{self as inventory, SshConfig};
use refloat_transport::destination::lookup_on;
use refloat_transport::{HostAddr, HostReader, TransportKind};

/// The most names that a host is asked to look up.
const LOOKUPS: usize = 32;

/// Each alias, with the name and the addresses to which it leads.
#[derive(Default)]
pub(super) struct Aliases {
    all: Vec<(String, Vec<String>)>,
    /// Why one may be missing.
    pub unknown: Option<String>,
}

impl Aliases {
    /// The aliases near a host. It looks up the names behind a jump host, which may mean nothing here.
    pub(super) async fn near(host: &HostAddr, reader: Option<&dyn HostReader>) -> Self {
        let home = controller::home();
        let file = host.connect.ssh_config.clone().or(home.as_ref().map(|home| home.join(".ssh/config")));
        let Some(file) = file.filter(|file| host.connect.via == TransportKind::Ssh && file.exists()) else {
            return Self::default();
        };
        let Ok(config) = SshConfig::read(&file, home.as_deref()) else {
            return Self { all: Vec::new(), unknown: Some(format!("refloat cannot read {}", file.display())) };
        };
        let mut asked = Vec::new();
        let mut lookups = 0..LOOKUPS;
        for (alias, route) in
            config.neighbours(&host.address).into_iter().filter(|neighbour| inventory::is_name(neighbour.0))
        {
            let is_hidden = route.relay.is_some() && route.host.parse::<IpAddr>().is_err();
            let reader = if reader.is_some() && is_hidden && lookups.next().is_some() { reader } else { None };
            asked.push(async move {
                let found = if let Some(reader) = reader { lookup_on(reader, &route.host).await } else { Vec::new() };
                let unknown = (is_hidden && found.is_empty()).then(|| format!("the address of `{alias}` is unknown"));
                ((alias.to_owned(), [vec![route.host], found].concat()), unknown)
            });
        }
        let (all, unknown): (_, Vec<_>) = join_all(asked).await.into_iter().unzip();
        Self { all, unknown: unknown.into_iter().flatten().next() }
    }

    /// The alias that is a member's address, or else the first that leads there.
    pub(super) fn of(&self, FoundMember { address, .. }: &FoundMember) -> Option<&(String, Vec<String>)> {
        let leading = self.all.iter().find(|(_, names)| names.iter().any(|name| name.eq_ignore_ascii_case(address)));
        self.all.iter().find(|(alias, _)| alias == address).or(leading)
    }
}
