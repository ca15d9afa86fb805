//! Finds the aliases that the SSH settings have for the other members of a host's cluster.

use std::net::IpAddr;

use futures_util::future::join_all;

use super::clusters::Member;
use crate::controller;
use crate::inventory::{self, SshConfig};
use crate::transport::destination::lookup_on;
use crate::transport::{HostAddr, HostReader, Via};

/// The most names that a host is asked to look up.
const LOOKUPS: usize = 32;

/// Each alias, with the name and the addresses to which it leads.
#[derive(Default)]
pub(super) struct Aliases(Vec<(String, Vec<String>)>);

impl Aliases {
    /// The aliases near a host. It looks up the names behind a jump host, which may mean nothing here.
    pub(super) async fn near(host: &HostAddr, reader: Option<&dyn HostReader>) -> Self {
        let home = controller::home();
        let file = host.connect.ssh_config.clone().or(home.as_ref().map(|home| home.join(".ssh/config")));
        let config = file.filter(|_| host.connect.via == Via::Ssh).map(|file| SshConfig::read(&file, home.as_deref()));
        // without settings that can be read, members keep their addresses
        let config = config.and_then(Result::ok).unwrap_or_default();
        let (mut asked, mut lookups) = (Vec::new(), 0..LOOKUPS);
        for (alias, route) in config.neighbours(&host.address).into_iter().filter(|it| inventory::is_name(it.0)) {
            let is_hidden = route.relay.is_some() && route.host.parse::<IpAddr>().is_err();
            let reader = reader.filter(|_| is_hidden && lookups.next().is_some());
            asked.push(async move {
                let found = if let Some(reader) = reader { lookup_on(reader, &route.host).await } else { Vec::new() };
                (alias.to_owned(), [vec![route.host], found].concat())
            });
        }
        Self(join_all(asked).await)
    }

    /// The alias that is a member's address, or else the first that leads there.
    pub(super) fn of(&self, Member { address, .. }: &Member) -> Option<&(String, Vec<String>)> {
        let leading = self.0.iter().find(|(_, names)| names.iter().any(|name| name.eq_ignore_ascii_case(address)));
        self.0.iter().find(|(alias, _)| alias == address).or(leading)
    }
}
