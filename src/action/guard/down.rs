//! Judges the `down` guard: no port answers. It holds if a live host refuses the connection, or stays silent to a
//! vantage with a working network. A host that this run is connected to is alive, and reports its own listening ports.

use std::collections::HashMap;

use crate::fleet::Fleet;
use crate::simulated::{ScriptSimulations, bad, good};
use refloat_base::diag::Diagnostic;
use refloat_base::task::join_all;
use refloat_transport::{HostCommand, PortStatus};

use super::judgement::{GuardObservation, GuardTruth, no_hosts, unheard};
use super::model::PortCondition;
use super::ports::{HostPort, Sightings, Vantage, Wanted, look_from_all};

/// Prints the listening TCP ports, in hexadecimal.
const LISTENING: &str = "sed -n 's/^ *[0-9]*: [0-9A-F]*:\\([0-9A-F]*\\) [0-9A-F]*:0000 0A .*/\\1/p' /proc/net/tcp
[ ! -r /proc/net/tcp6 ] || sed -n 's/^ *[0-9]*: [0-9A-F]*:\\([0-9A-F]*\\) [0-9A-F]*:0000 0A .*/\\1/p' /proc/net/tcp6";

/// The listening ports that a connected host reports; `None` if it cannot list them.
type Own = Option<Vec<u16>>;

pub(crate) const SIMULATED: ScriptSimulations = &[("listening", |_, host| match &host.listening {
    Some(ports) => good(ports.iter().fold(String::new(), |all, port| format!("{all}{port:04X}\n"))),
    None => bad(1, "the test does not describe all ports"),
})];

/// Judges `down`. Also returns the hosts that were only silent, and so are not proved dead.
pub(super) async fn down(
    spec: &PortCondition,
    fleet: &dyn Fleet,
) -> Result<(Vec<GuardObservation>, Vec<String>), Diagnostic> {
    let Sightings { hosts, vantages } = match look_from_all(spec, fleet, (Wanted::Down, fleet.patience())).await? {
        Ok(look) => look,
        Err(unknown) => return Ok((unknown, Vec::new())),
    };
    if hosts.is_empty() {
        return Ok((no_hosts(), Vec::new()));
    }
    // an open or refused port needs no further check
    let mute = |host: &&String| {
        let said = |(place, port): &(HostPort, PortStatus)| {
            place.host == **host && matches!(port, PortStatus::Open | PortStatus::Refused)
        };
        !vantages.iter().any(|vantage| vantage.views.iter().any(said))
    };
    let mute: Vec<&String> = hosts.iter().filter(mute).collect();
    let asked = join_all(mute.into_iter().map(|host| async move { Some((host.clone(), own(fleet, host).await?)) }));
    let own: HashMap<String, Own> = asked.await.into_iter().flatten().collect();
    Ok(judge(&hosts, &vantages, &own))
}

/// Asks a host for its listening ports. `None` if the run has no link to it, or it no longer answers.
async fn own(fleet: &dyn Fleet, host: &str) -> Option<Own> {
    let link = fleet.link(host).ok()?;
    let ask = HostCommand { call: "listening", ..HostCommand::script(LISTENING) };
    let answer = link.look().ask(&ask).await.ok()?;
    let said = String::from_utf8_lossy(&answer.stdout);
    let ports = said.lines().filter_map(|line| u16::from_str_radix(line, 16).ok());
    Some((answer.exit == 0).then(|| ports.collect()))
}

fn judge(hosts: &[String], vantages: &[Vantage], own: &HashMap<String, Own>) -> (Vec<GuardObservation>, Vec<String>) {
    let mut seen = Vec::new();
    let mut silent = Vec::new();
    let counting: Vec<&Vantage> = vantages.iter().filter(|v| v.counts.is_ok()).collect();
    let names = counting.iter().map(|v| v.name.as_str()).collect::<Vec<_>>().join(", ");
    for host in hosts {
        let Some((what, verdict)) = judge_host(host, vantages, &counting, own.get(host)) else { continue };
        let what = what.unwrap_or_else(|| {
            silent.push(host.clone());
            format!("no answer, seen from {names}: it may still run")
        });
        seen.push(match verdict {
            GuardTruth::Unknown => unheard(Some(host), what),
            verdict => GuardObservation::new(Some(host), what, verdict),
        });
    }
    // a vantage that does not count affects the verdict only if none counts
    let verdict = if counting.is_empty() { GuardTruth::Unknown } else { GuardTruth::Holds };
    seen.extend(vantages.iter().filter_map(|v| {
        let why = v.counts.as_ref().err()?;
        let what = format!("is no witness: {why}");
        Some(if verdict == GuardTruth::Unknown {
            unheard(Some(&v.name), what)
        } else {
            GuardObservation::new(Some(&v.name), what, verdict)
        })
    }));
    let what = match (counting.is_empty(), vantages.is_empty()) {
        (false, _) => format!("looked from {names}"),
        (true, false) => return (seen, silent),
        (true, true) => {
            seen.push(unheard(None, "`from` names no host"));
            return (seen, silent);
        }
    };
    seen.push(GuardObservation::new(None, what, verdict));
    (seen, silent)
}

/// Returns the finding for a host (`None` for mere silence) and whether it is down. Returns `None` if no vantage that
/// counts has checked it.
fn judge_host(
    host: &str,
    vantages: &[Vantage],
    counting: &[&Vantage],
    own: Option<&Own>,
) -> Option<(Option<String>, GuardTruth)> {
    let of = |vantage: &'_ Vantage| -> Vec<(String, HostPort, PortStatus)> {
        let own = vantage.views.iter().filter(|(place, _)| place.host == host);
        own.map(|(place, port)| (vantage.name.clone(), place.clone(), port.clone())).collect()
    };
    // an open port fails the guard even if the vantage does not count
    let answers = vantages.iter().flat_map(of).find(|(.., port)| *port == PortStatus::Open);
    if let Some((vantage, place, _)) = answers {
        return Some((Some(format!("answers on {}, seen from {vantage}", place.words)), GuardTruth::Fails));
    }
    let views: Vec<(String, HostPort, PortStatus)> = counting.iter().flat_map(|vantage| of(vantage)).collect();
    let (_, first, _) = views.first()?;
    let places = || views.iter().filter(|(vantage, ..)| *vantage == views[0].0).map(|(_, place, _)| place);
    if let Some(own) = own {
        let up = "does not answer, but is up: this run is connected to it";
        let Some(ports) = own else { return Some((Some(up.to_owned()), GuardTruth::Fails)) };
        return Some(match places().find(|place| ports.contains(&place.port)) {
            Some(place) => {
                let what = format!("{up}, and it listens on port {}", place.port);
                (Some(what), GuardTruth::Fails)
            }
            None => (Some(format!("up, and nothing listens on {}", first.words)), GuardTruth::Holds),
        });
    }
    // at least one vantage must have checked each port
    for place in places() {
        let mut states = views.iter().filter(|(_, at, _)| at == place).map(|(vantage, _, port)| (vantage, port));
        let seen = states.clone().any(|(_, port)| !matches!(port, PortStatus::Unasked(_)));
        if let (false, Some((vantage, PortStatus::Unasked(why)))) = (seen, states.next()) {
            let what = format!("{} cannot be asked from {vantage}: {why}", place.words);
            return Some((Some(what), GuardTruth::Unknown));
        }
    }
    Some(match views.iter().find(|(.., port)| *port == PortStatus::Refused) {
        Some((vantage, place, _)) => {
            let what = format!("refuses on {}, seen from {vantage}: the host is up, the port is closed", place.words);
            (Some(what), GuardTruth::Holds)
        }
        None => (None, GuardTruth::Holds),
    })
}

#[cfg(test)]
mod tests {
    use super::super::ports::Blind;
    use super::*;

    fn vantage(name: &str, port: PortStatus, counts: bool) -> Vantage {
        let host = "lost".to_owned();
        let address = Ok("lost:8300".to_owned());
        let place = HostPort { host, address, port: 8300, words: "port 8300".to_owned() };
        let counts = if counts { Ok("other".to_owned()) } else { Err(Blind::NoWitness) };
        Vantage { name: name.to_owned(), views: vec![(place, port)], counts }
    }

    /// The columns of the table below.
    type Row = (Vec<Vantage>, Option<Own>, GuardTruth, bool, &'static str);

    /// | vantages | the host's own ports | verdict | listed as silent | message |
    #[test]
    fn the_table() {
        use GuardTruth::{Fails, Holds, Unknown};
        use PortStatus::{Open, Refused, Silent};
        let unasked = || PortStatus::Unasked("Name or service not known".to_owned());
        let a = |port| vantage("a", port, true);
        let b = |port| vantage("b", port, true);
        let dead = |port| vantage("dead", port, false);
        let listens = Some(Some(vec![22, 8300]));
        let closed = Some(Some(vec![22]));
        let rows: Vec<Row> = vec![
            (vec![a(Silent)], None, Holds, true, "no answer, seen from a: it may still run"),
            (vec![a(Refused)], None, Holds, false, "refuses on port 8300, seen from a"),
            (vec![a(Open)], None, Fails, false, "answers on port 8300, seen from a"),
            (vec![a(unasked())], None, Unknown, false, "cannot be asked from a: Name or service not known"),
            (vec![a(unasked()), b(Silent)], None, Holds, true, "no answer"),
            (vec![a(Silent), b(unasked())], None, Holds, true, "no answer"),
            (vec![a(unasked()), b(Open)], None, Fails, false, "answers"),
            (vec![dead(Silent)], None, Unknown, false, "is no witness"),
            (vec![], None, Unknown, false, "`from` names no host"),
            (vec![dead(Silent), vantage("c", Open, false)], None, Fails, false, "answers on port 8300, seen from c"),
            (vec![dead(Refused), b(Silent)], None, Holds, true, "no answer, seen from b"),
            (vec![a(Silent), b(Refused)], None, Holds, false, "refuses"),
            // the run is connected to the host
            (vec![a(Silent)], listens.clone(), Fails, false, "is up: this run is connected to it, and it listens"),
            (vec![a(unasked())], listens, Fails, false, "is up"),
            (vec![a(Silent)], closed.clone(), Holds, false, "up, and nothing listens on port 8300"),
            (vec![a(unasked())], closed, Holds, false, "nothing listens"),
            (vec![a(Silent)], Some(None), Fails, false, "is up"),
        ];
        for (vantages, own, verdict, listed, words) in rows {
            let own = own.map(|own| ("lost".to_owned(), own)).into_iter().collect();
            let (seen, silent) = judge(&["lost".to_owned()], &vantages, &own);
            let said = seen.iter().map(|seen| seen.what.to_string()).collect::<Vec<_>>().join(" | ");
            assert_eq!(seen.iter().map(|seen| seen.verdict).max(), Some(verdict), "{said}");
            assert_eq!(!silent.is_empty(), listed, "{said}");
            assert!(said.contains(words), "{said}");
        }
    }
}
