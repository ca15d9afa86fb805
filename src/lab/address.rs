//! Moves a host to another address. The lab's own files follow, as DNS would.

use std::fs::File;
use std::net::Ipv4Addr;

use super::error::LabError;
use super::files::{self, at};
use super::record::LabEndpoint;
use super::spec::LabSpec;
use super::{Lab, power};

/// The address that a host moves to. `places` has the present addresses of the hosts in `spec`. Without a wish, it
/// takes the next free address with the same last number, and none that a host had at first.
pub(super) fn choose(
    spec: &LabSpec,
    places: &[LabEndpoint],
    host: &LabEndpoint,
    wish: Option<Ipv4Addr>,
) -> Result<Ipv4Addr, LabError> {
    let refuse = |why: String| LabError::Fault { why };
    let owner = |address: Ipv4Addr| places.iter().find(|place| place.address == address);
    let Some(address) = wish else {
        let [a, b, row, last] = host.address.octets();
        return (1..=u8::MAX)
            .map(|step| Ipv4Addr::new(a, b, row.wrapping_add(step), last))
            .find(|&address| owner(address).is_none() && spec.hosts.iter().all(|first| first.address != address))
            .ok_or_else(|| refuse(format!("found no free address for {}; name one", host.name)));
    };
    if !spec.has_address(address) {
        return Err(refuse(format!("{address} is not a host address in the network of {}", spec.gateway())));
    }
    owner(address).map_or(Ok(address), |owner| Err(refuse(format!("{address} is the address of {}", owner.name))))
}

/// The text of a lab's inventory after a move. Addresses in vars stay.
pub(super) fn in_inventory(text: &str, old: Ipv4Addr, new: Ipv4Addr) -> String {
    text.replace(&format!("    address: {old}\n"), &format!("    address: {new}\n"))
}

pub(super) fn change(lab: &Lab, host: &str, wish: Option<Ipv4Addr>) -> Result<(), LabError> {
    // hosts that move at the same time edit the same files
    let path = lab.dir().join("script");
    let lock = File::open(&path).map_err(at(&path))?;
    lock.lock().map_err(at(&path))?;
    let mut lab = Lab::open(lab.dir())?;
    let place = lab.place(host)?;
    let old = place.address;
    let new = choose(&lab.record.spec, lab.hosts(), place, wish)?;
    if power::is_on(&lab, host) {
        power::init_of(&lab, host)?;
    }
    let edit = |name: &str, change: &dyn Fn(&str) -> String| {
        let path = lab.dir().join(name);
        if path.exists() { files::replace(&path, &change(&files::read(&path)?)) } else { Ok(()) }
    };
    edit("inventory.yaml", &|text| in_inventory(text, old, new))?;
    edit("known_hosts", &|text| text.replace(&format!(",{old} "), &format!(",{new} ")))?;
    for name in ["ssh_config", "hosts.list", "walls.list"] {
        edit(name, &|text| text.replace(&format!(" {old}\n"), &format!(" {new}\n")))?;
    }
    for place in lab.record.places.iter_mut().filter(|place| place.name == host) {
        place.address = new;
    }
    lab.record.store(&lab.dir)?;
    lab.script("address.sh", &[host, &old.to_string(), &new.to_string()]).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_address_is_free() {
        let spec = LabSpec::numbered("node", 201, "nodes");
        let places = LabEndpoint::of(&spec);
        let chosen = |host: usize, wish: Option<[u8; 4]>| {
            let chosen = choose(&spec, &places, &places[host], wish.map(Ipv4Addr::from));
            chosen.map_or_else(|error| error.to_string(), |address| address.to_string())
        };
        assert_eq!(chosen(1, None), "10.66.1.12");
        assert_eq!(chosen(0, None), "10.66.2.11");
        assert_eq!(chosen(0, Some([10, 66, 9, 9])), "10.66.9.9");
        assert_eq!(chosen(0, Some([10, 66, 0, 12])), "10.66.0.12 is the address of node-2");
        assert!(chosen(0, Some([10, 66, 0, 1])).contains("not a host address"));
    }
}
