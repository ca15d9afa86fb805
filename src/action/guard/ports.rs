//! Checks the ports of hosts from several vantages, for `down` and `up`.
//!
//! Silence proves nothing about the far side of a partition, and nothing at all if the vantage's own network is down.
//! So a vantage counts only if, right after its check, another host of the inventory answers it on one of these ports
//! or on SSH.
//!
//! Where a vantage cannot look up the name of a host, it tries the address that the SSH settings give.

use std::net::IpAddr;

use crate::fleet::{Fleet, NoLink};
use crate::probe;
use crate::words::visible;
use refloat_base::address::with_port;
use refloat_base::diag::Diagnostic;
use refloat_base::task::join_all;
use refloat_inventory::HostName;
use refloat_template::{EvalError, Plain, Text};
use refloat_transport::PortStatus;
use refloat_transport::silences::{PortPatience, PortSurvey};

use super::judgement::{GuardObservation, GuardTruth, Outcome, no_hosts, unheard};
use super::model::PortCondition;
use super::witness;

/// A port of a host, as others reach it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HostPort {
    pub(super) host: String,
    /// `address:port`.
    pub(super) address: Result<String, Loopback>,
    pub(super) port: u16,
    /// For display: `port 8300`, or the full address if it is not the host's own.
    pub(super) words: String,
}

/// An address that no other host can reach.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{address} can only be reached on {host}")]
pub(super) struct Loopback {
    address: String,
    host: String,
}

/// The reason why a vantage does not count.
#[derive(Debug, thiserror::Error)]
pub(super) enum Blind {
    #[error(transparent)]
    NoLink(NoLink),
    #[error("it reaches no other host either, so its own network may be down")]
    NoWitness,
}

/// The state that a guard must show. Doubt counts against it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    Up,
    Down,
}

/// The results from one vantage.
pub(super) struct Vantage {
    pub(super) name: String,
    /// In the order of the places; empty if the check could not run.
    pub(super) views: Vec<(HostPort, PortStatus)>,
    /// The witness: another host that answers this vantage.
    pub(super) counts: Result<String, Blind>,
}

/// Renders the ports of a host in its own scope.
pub(super) fn places(ports: &[Text<Plain>], host: &str, fleet: &dyn Fleet) -> Result<Vec<HostPort>, EvalError> {
    let scope = fleet.scope(Some(host), None);
    let own = fleet.address(host).0;
    let texts = ports.iter().map(|text| text.render(&*scope).and_then(visible).and_then(probe::valid_port));
    texts.map(|text| Ok(place(host, &own, &text?))).collect()
}

fn place(host: &str, own: &str, text: &str) -> HostPort {
    let (address, port) = text.rsplit_once(':').unwrap_or((own, text));
    let bare = address.trim_matches(['[', ']']);
    let ip: Option<IpAddr> = bare.parse().ok();
    // a wildcard address is reached at the host's address
    let bare = if ip.is_some_and(|ip| ip.is_unspecified()) { own } else { bare };
    let hidden = ip.is_some_and(|ip| ip.is_loopback()) && bare != own;
    let loopback = || Loopback { address: bare.to_owned(), host: host.to_owned() };
    let address = if hidden { Err(loopback()) } else { Ok(with_port(bare, port)) };
    let words = if bare == own { format!("port {port}") } else { with_port(bare, port) };
    HostPort { host: host.to_owned(), address, port: port.parse().unwrap_or_default(), words }
}

/// A place at the address that the SSH settings give, if it is written with the name of its host.
async fn by_ssh(fleet: &dyn Fleet, vantage: &str, place: &HostPort) -> Option<String> {
    let own = fleet.address(&place.host).0;
    if own.parse::<IpAddr>().is_ok() || place.address != Ok(with_port(&own, place.port)) {
        return None;
    }
    let destination = fleet.destination(&place.host).await;
    // the network behind a jump host is silent to the controller, whatever runs there
    let is_hidden = destination.is_relayed && vantage == HostName::CONTROLLER;
    destination.host.filter(|host| *host != own && !is_hidden).map(|host| with_port(&host, place.port))
}

/// Checks these places from one vantage.
async fn observe(
    spec: &PortCondition,
    fleet: &dyn Fleet,
    vantage: &str,
    hosts: &[String],
    places: &[HostPort],
    (wanted, patience): (Wanted, PortPatience),
) -> Vantage {
    let name = vantage.to_owned();
    let mut addresses: Vec<String> = places.iter().filter_map(|place| place.address.clone().ok()).collect();
    let mut spares = Vec::new();
    for place in places {
        spares.push(by_ssh(fleet, vantage, place).await);
    }
    addresses.extend(spares.iter().flatten().cloned());
    let find_witness = || witness::answered(fleet, vantage, hosts, &spec.ports);
    let look = match fleet.link(vantage) {
        Ok(link) => {
            fleet.silences().look(vantage, link.look(), &addresses, patience, find_witness).await.map_err(NoLink::from)
        }
        Err(why) => Err(why),
    };
    let PortSurvey { ports, witness } = match look {
        Ok(look) => look,
        Err(why) => return Vantage { name, views: Vec::new(), counts: Err(Blind::NoLink(why)) },
    };
    let seen = |address: &String| ports.get(address).cloned().unwrap_or(PortStatus::Silent);
    let view = |place: &HostPort, spare: Option<String>| match (place.address.as_ref().map(seen), spare) {
        (Ok(PortStatus::Unasked(_)), Some(spare)) => seen(&spare),
        // a lookup that hangs is silent too
        (Ok(PortStatus::Silent), Some(spare)) if wanted == Wanted::Down && seen(&spare) == PortStatus::Open => {
            PortStatus::Open
        }
        (Ok(port), _) => port,
        (Err(why), _) => PortStatus::Unasked(why.to_string()),
    };
    let views = places.iter().zip(spares).map(|(place, spare)| (place.clone(), view(place, spare))).collect();
    Vantage { name, views, counts: witness.ok_or(Blind::NoWitness) }
}

pub(super) struct Sightings {
    pub(super) hosts: Vec<String>,
    pub(super) vantages: Vec<Vantage>,
}

/// Checks the ports from all vantages. The inner error has the observations for ports that cannot be rendered.
pub(super) async fn look_from_all(
    spec: &PortCondition,
    fleet: &dyn Fleet,
    manner: (Wanted, PortPatience),
) -> Result<Result<Sightings, Vec<GuardObservation>>, Diagnostic> {
    let hosts = fleet.resolve(&spec.hosts)?;
    let mut all = Vec::new();
    let mut unknown = Vec::new();
    for host in &hosts {
        match places(&spec.ports, host, fleet) {
            Ok(places) => all.extend(places),
            Err(error) => {
                let why = format!("`ports`: {error}");
                let until = error.waits_for().cloned();
                let seen = unheard(Some(host), why);
                unknown.push(GuardObservation { unheard: until.is_none(), ..seen }.until(until));
            }
        }
    }
    if !unknown.is_empty() {
        return Ok(Err(unknown));
    }
    // without hosts, no vantage is needed
    let from = if hosts.is_empty() { Vec::new() } else { fleet.resolve(&spec.from)? };
    let vantages = join_all(from.iter().map(|vantage| observe(spec, fleet, vantage, &hosts, &all, manner))).await;
    Ok(Ok(Sightings { hosts, vantages }))
}

/// Judges `up`: every port of every host answers every vantage.
pub(super) async fn up(spec: &PortCondition, fleet: &dyn Fleet) -> Outcome {
    let Sightings { hosts, vantages } = match look_from_all(spec, fleet, (Wanted::Up, PortPatience::Full)).await? {
        Ok(look) => look,
        Err(unknown) => return Ok(unknown),
    };
    if hosts.is_empty() {
        return Ok(no_hosts());
    }
    if vantages.is_empty() {
        return Ok(vec![GuardObservation::new(None, "`from` names no host", GuardTruth::Unknown)]);
    }
    let seen = |vantage: &Vantage| -> Vec<GuardObservation> {
        if let (true, Err(why)) = (vantage.views.is_empty(), &vantage.counts) {
            return vec![unheard(Some(&vantage.name), format!("cannot look: {why}"))];
        }
        let view = |(place, port): &(HostPort, PortStatus)| {
            let (word, verdict) = match port {
                PortStatus::Open => ("answers", GuardTruth::Holds),
                PortStatus::Refused => ("refuses", GuardTruth::Fails),
                PortStatus::Silent => ("does not answer", GuardTruth::Fails),
                PortStatus::Unasked(why) => {
                    let what = format!("{} cannot be asked from {}: {why}", place.words, vantage.name);
                    return unheard(Some(&place.host), what);
                }
            };
            GuardObservation::new(
                Some(&place.host),
                format!("{} {word}, seen from {}", place.words, vantage.name),
                verdict,
            )
        };
        vantage.views.iter().map(view).collect()
    };
    Ok(vantages.iter().flat_map(seen).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn where_a_port_is() {
        for (own, text, address, words) in [
            ("10.0.0.1", "8300", Ok("10.0.0.1:8300"), "port 8300"),
            ("10.0.0.1", "10.0.0.1:9300", Ok("10.0.0.1:9300"), "port 9300"),
            ("10.0.0.1", "10.1.0.1:9300", Ok("10.1.0.1:9300"), "10.1.0.1:9300"),
            ("10.0.0.1", "0.0.0.0:9300", Ok("10.0.0.1:9300"), "port 9300"),
            ("fd00::1", "[fd00::1]:9300", Ok("[fd00::1]:9300"), "port 9300"),
            ("fd00::1", "[::]:9300", Ok("[fd00::1]:9300"), "port 9300"),
            ("web.example", "80", Ok("web.example:80"), "port 80"),
            ("127.0.0.1", "80", Ok("127.0.0.1:80"), "port 80"),
            ("10.0.0.1", "127.0.0.1:8500", Err("127.0.0.1 can only be reached on web1"), "127.0.0.1:8500"),
        ] {
            let place = place("web1", own, text);
            let found = place.address.as_deref().map_err(ToString::to_string);
            assert_eq!((found, place.words.as_str()), (address.map_err(str::to_owned), words), "{text}");
        }
    }
}
