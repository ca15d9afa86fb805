//! Finds a witness: another host whose answer shows that a vantage's network works.

use std::collections::HashSet;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;

use super::ports::places;
use crate::fleet::Fleet;
use refloat_base::address::with_port;
use refloat_template::{Plain, Text};
use refloat_transport::silences::PATIENCE;
use refloat_transport::{DialResult, HostReader, PortStatus};

/// The delay before dialing the next host in parallel. The first usually answers. Dialing all at once would hit every
/// sshd of a large inventory from every vantage, and sshd starts dropping connections at ten unauthenticated ones.
const ALONE: Duration = Duration::from_millis(50);

/// The batch size if forwarding is forbidden, so that the vantage must connect by itself.
const BY_ITSELF: usize = 8;

/// The most hosts that are looked up in the SSH settings, each with a process of its own.
const BY_SSH: usize = 8;

/// The first other host that answers a vantage, on SSH or on one of these ports.
pub(super) async fn answered(
    fleet: &dyn Fleet,
    vantage: &str,
    hosts: &[String],
    ports: &[Text<Plain>],
) -> Option<String> {
    let link = fleet.link(vantage).ok()?;
    let look = link.look();
    let linked = |host: &str| fleet.link(host).is_ok();
    let others = order(&fleet.inventory(), vantage, hosts, linked);
    let mut looks = Vec::new();
    for other in &others {
        let (address, ssh) = fleet.address(other);
        let own = places(ports, other, fleet).unwrap_or_default().into_iter().filter_map(|place| place.address.ok());
        looks.extend(addresses(&address, ssh, own.collect()).into_iter().map(|address| (other.clone(), address)));
    }
    if let Some(other) = first_open(look, looks.clone()).await {
        return Some(other);
    }
    let own = fleet.destination(vantage).await;
    let mut by_ssh = Vec::new();
    for other in others.iter().take(BY_SSH) {
        let to = fleet.destination(other).await;
        // outside of the jump host's network, that address may be another machine's
        let is_its_jump = to.jump.is_some() && (to.jump == own.host || to.jump == Some(fleet.address(vantage).0));
        let is_other = (own.is_relayed || is_its_jump || !to.is_relayed) && to.host != own.host;
        let place = to.host.zip(to.port).map(|(host, port)| (other.clone(), with_port(&host, port)));
        by_ssh.extend(place.filter(|place| is_other && !looks.contains(place)));
    }
    if let Some(other) = first_open(look, by_ssh).await {
        return Some(other);
    }
    // The last host behind a jump host has only that one to talk to. Any answer from it has come that way.
    if !own.is_relayed || others.iter().any(|other| linked(other)) {
        return None;
    }
    let seen = look.ports(&[with_port("127.0.0.1", own.port?)], PATIENCE).await.ok()?;
    matches!(seen[..], [PortStatus::Open | PortStatus::Refused]).then(|| "its jump host".to_owned())
}

/// The first of these hosts that answers at its address.
async fn first_open(look: &dyn HostReader, looks: Vec<(String, String)>) -> Option<String> {
    let mut looks = looks.into_iter();
    let mut asked = FuturesUnordered::new();
    let mut forbidden = Vec::new();
    loop {
        let next = looks.next();
        let more = next.is_some();
        if let Some((other, address)) = next {
            asked.push(async move { (look.dial(&address, PATIENCE).await, other, address) });
        }
        tokio::select! {
            answer = asked.next() => match answer {
                Some((Ok(DialResult::Open(_)), other, _)) => return Some(other),
                Some((Ok(DialResult::Forbidden(_)), other, address)) => forbidden.push((other, address)),
                Some(_) => {}
                None => break,
            },
            () = tokio::time::sleep(ALONE), if more => {}
        }
    }
    // a request to the host cannot be abandoned, so await each batch
    for some in forbidden.chunks(BY_ITSELF) {
        let addresses: Vec<String> = some.iter().map(|(_, address)| address.clone()).collect();
        let seen = look.ports(&addresses, PATIENCE).await.ok()?;
        if let Some(((other, _), _)) = some.iter().zip(seen).find(|(_, port)| *port == PortStatus::Open) {
            return Some(other.clone());
        }
    }
    None
}

/// The addresses at which a host may answer: its ports, SSH, and SSH at the addresses of those ports. The last case
/// covers a host whose service the run has stopped, and whose own address is an alias that only ssh knows.
/// The ports come first, since knocks at an sshd are rationed.
fn addresses(own: &str, ssh: u16, ports: Vec<String>) -> Vec<String> {
    let beside = |port: &String| Some(with_port(port.rsplit_once(':')?.0.trim_matches(['[', ']']), ssh));
    let beside: Vec<String> = ports.iter().filter_map(beside).collect();
    let mut seen = HashSet::new();
    let all = ports.into_iter().chain([with_port(own, ssh)]).chain(beside);
    all.filter(|address| seen.insert(address.clone())).collect()
}

/// Orders the candidate witnesses. Hosts with a link come first, since they are alive. Each vantage starts after itself
/// in the inventory, to spread the load.
fn order(all: &[String], vantage: &str, hosts: &[String], linked: impl Fn(&str) -> bool) -> Vec<String> {
    let own = all.iter().position(|host| host == vantage).map_or(0, |at| at + 1);
    let (before, behind) = all.split_at(own);
    let turned = behind.iter().chain(before).filter(|host| !hosts.contains(host) && *host != vantage);
    let (first, rest): (Vec<String>, Vec<String>) = turned.cloned().partition(|host| linked(host));
    [first, rest].concat()
}

#[cfg(test)]
mod tests {
    use super::{addresses, order};

    #[test]
    fn ssh_is_also_asked_where_the_service_listens() {
        let asked = |own, port: &str| addresses(own, 22, vec![port.to_owned()]);
        assert_eq!(asked("10.0.0.1", "10.0.0.1:8300"), ["10.0.0.1:8300", "10.0.0.1:22"]);
        assert_eq!(asked("alias", "[fd00::1]:8300"), ["[fd00::1]:8300", "alias:22", "[fd00::1]:22"]);
    }

    #[test]
    fn whoever_lives_is_asked_first_and_not_the_same_by_all() {
        let all = || ["a", "b", "c", "d", "e"].map(str::to_owned).to_vec();
        let looked_at = ["d".to_owned()];
        assert_eq!(order(&all(), "b", &looked_at, |_| true), ["c", "e", "a"]);
        assert_eq!(order(&all(), "b", &looked_at, |host| host != "c"), ["e", "a", "c"]);
        assert_eq!(order(&all(), "controller", &[], |_| false), ["a", "b", "c", "d", "e"]);
    }
}
