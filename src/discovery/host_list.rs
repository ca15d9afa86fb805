//! Hosts on the command line: `-i web-1,ops@db:2222,[fd00::1]:22`.

use std::collections::HashMap;
use std::net::Ipv6Addr;
use std::path::Path;

use indexmap::IndexSet;
use serde_json::{Map, Value, json};

use super::error::{Result, SourceError};
use refloat_base::service::ServiceDescriptions;
use refloat_inventory::{host_name, is_name};
use refloat_text::yaml;

/// The list, if the argument is one: it has a comma, and is no path.
pub fn of(argument: &Path) -> Option<&str> {
    argument.to_str().filter(|list| list.contains(',') && !list.contains('/') && !argument.exists())
}

pub fn inventory(list: &str) -> Result<String> {
    Ok(yaml::block(&json!({ "inventory": "command-line", "hosts": hosts(list)? }), 0))
}

/// An inventory file with the hosts of a list, these groups, and the other names and the services of each host.
pub fn with_groups(
    list: &str,
    groups: &[(&str, &[String])],
    about: impl Fn(&str) -> (Vec<String>, ServiceDescriptions),
) -> Result<String> {
    let mut hosts = hosts(list)?;
    for (name, host) in &mut hosts {
        let (names, services) = about(name);
        if !services.is_empty() {
            host["connect"] = json!({ "services": services });
        }
        if !names.is_empty() {
            host["vars"] = json!({ "known_as": names });
        }
    }
    let groups: Map<_, _> =
        groups.iter().map(|(name, hosts)| ((*name).to_owned(), json!({ "hosts": hosts }))).collect();
    Ok(yaml::block(&json!({ "inventory": "servers", "hosts": hosts, "groups": groups }), 0))
}

/// A list with more hosts, which get the user and the port of its first one. What is no host name or address is left out.
pub fn extended(list: &str, more: &[String]) -> String {
    let first = list.split(',').find_map(|item| Entry::parse(item.trim()));
    let (user, port) = first.map_or((None, None), |first| (first.user, first.port));
    // they come from a server's data
    let is_host = |host: &&String| is_ipv6(host) || is_name(host);
    let more = more.iter().filter(is_host).map(|host| {
        let user = user.map(|user| format!("{user}@")).unwrap_or_default();
        match port {
            Some(port) if is_ipv6(host) => format!("{user}[{host}]:{port}"),
            Some(port) => format!("{user}{host}:{port}"),
            None => format!("{user}{host}"),
        }
    });
    let all: IndexSet<String> =
        list.split(',').filter(|item| !item.is_empty()).map(str::to_owned).chain(more).collect();
    let end = if all.len() == 1 { "," } else { "" };
    Vec::from_iter(all).join(",") + end
}

/// A list without the hosts of these names.
pub fn without(list: &str, names: &[String]) -> String {
    let is_named = |item: &str| Entry::parse(item.trim()).is_some_and(|entry| names.contains(&host_name(entry.host)));
    extended(&list.split(',').filter(|item| !is_named(item)).collect::<Vec<_>>().join(","), &[])
}

fn hosts(list: &str) -> Result<Map<String, Value>> {
    let items = list.split(',').map(str::trim).filter(|item| !item.is_empty());
    let entries = items.map(|item| Entry::parse(item).ok_or_else(|| SourceError::NotAHost(item.to_owned())));
    let entries = entries.collect::<Result<IndexSet<_>>>()?;
    if entries.is_empty() {
        return Err(SourceError::EmptyList);
    }
    let mut uses = HashMap::<&str, usize>::new();
    for entry in &entries {
        *uses.entry(entry.host).or_default() += 1;
    }
    let mut hosts = Map::new();
    for Entry { user, host, port } in entries {
        let name = match port {
            _ if is_range(host) => host.to_owned(),
            Some(port) if uses[host] > 1 => format!("{}-{port}", host_name(host)),
            _ => host_name(host),
        };
        let keys = [("address", json!((name != host).then_some(host))), ("user", json!(user)), ("port", json!(port))];
        if hosts.insert(name, keys.into_iter().filter(|(_, value)| !value.is_null()).collect()).is_some() {
            return Err(SourceError::ListedTwice(host.to_owned()));
        }
    }
    Ok(hosts)
}

#[derive(PartialEq, Eq, Hash)]
struct Entry<'a> {
    user: Option<&'a str>,
    host: &'a str,
    port: Option<u16>,
}

impl<'a> Entry<'a> {
    fn parse(item: &'a str) -> Option<Self> {
        // the user of a domain has an `@` too
        let (user, place) = item.rsplit_once('@').map_or((None, item), |(user, place)| (Some(user), place));
        let (host, port) = match place.rsplit_once(':') {
            Some((host, port)) if !is_ipv6(place) && !port.contains(']') => (host, Some(port.parse().ok()?)),
            _ => (place, None),
        };
        let bare = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
        let host = bare.filter(|bare| is_ipv6(bare)).unwrap_or(host);
        let is_name = !host.is_empty() && host.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c));
        (is_name || is_ipv6(host) || is_range(host)).then_some(Self { user, host, port })
    }
}

fn is_ipv6(host: &str) -> bool {
    let (address, zone) = host.split_once('%').unwrap_or((host, ""));
    address.parse::<Ipv6Addr>().is_ok() && !zone.contains(':')
}

fn is_range(host: &str) -> bool {
    host.contains('[') && host.contains(']')
}
