//! Causes faults in a lab. They are real: processes are killed, hosts lose power, routes lead nowhere, disks are full.
//!
//! Limits: slow links need a kernel with `netem`. The clock of a host cannot be skewed: Linux has no namespace for the
//! time of day.

use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::PathBuf;

use super::error::{LabError, MissingPrerequisite};
use super::fault::Fault;
use super::kit::KitDataFields;
use super::mishap::{PathFault, ProcessFault};
use super::power::{self, inside};
use super::spec::Isolation;
use super::timed::Limit;
use super::{Lab, address, files, needs};

/// The file in the lab's folder that lists which host cannot reach which addresses.
pub(super) const WALLS: &str = "walls.list";
/// The file with the rules by which the bridge drops packets.
pub(super) const DROPS: &str = "drops.list";

impl Fault {
    /// The prerequisites of this fault that this machine lacks.
    pub(super) fn needs(&self, mode: Isolation) -> Vec<MissingPrerequisite> {
        let program = match self {
            Self::Drop { .. } | Self::Hide { .. } => ("nft", "nftables"),
            Self::Stall { how: ProcessFault::HangDisk, .. } => ("strace", "strace"),
            Self::Mishap { how: PathFault::Tear | PathFault::Flip, .. } | Self::SlowStart { .. } => {
                ("perl", "perl-base")
            }
            Self::Mishap { how: PathFault::ChangeOwner, .. } if mode != Isolation::Root => {
                return vec![MissingPrerequisite::Users];
            }
            _ => return Vec::new(),
        };
        needs::programs("".as_ref(), &[program])
    }
}

pub(super) fn apply(lab: &Lab, fault: &Fault, cancelled: &dyn Fn() -> bool) -> Result<(), LabError> {
    if lab.mode() == Isolation::Loopback {
        return Err(LabError::NoFaultsHere { fault: fault.name() });
    }
    let missing = fault.needs(lab.mode());
    if !missing.is_empty() {
        return Err(LabError::Fault { why: format!("{}: missing: {}", fault.name(), super::missing_words(&missing)) });
    }
    // hosts may have moved since the caller opened it
    let lab = &Lab::open(lab.dir())?;
    if let Fault::Kill { host, .. } | Fault::Stop { host, .. } | Fault::Restart { host, .. } | Fault::Reboot { host } =
        fault
    {
        end_hang(lab, host)?;
    }
    match fault {
        Fault::Kill { host, process, keep_down } => kill(lab, host, process, *keep_down),
        Fault::Stop { host, service } | Fault::Start { host, service } | Fault::Restart { host, service } => {
            manage(lab, host, fault.name(), service)
        }
        Fault::PowerOff { host } => power::off(lab, host),
        Fault::PowerOn { host } => power::on(lab, host),
        Fault::Reboot { host } => power::reboot(lab, host),
        Fault::NewAddress { host, address } => address::change(lab, host, *address).and_then(|()| lab.sync()),
        Fault::CutLink { host } => link(lab, host, "down"),
        Fault::MendLink { host } => unless_off(link(lab, host, "up")),
        Fault::Partition { a, b } => partition(lab, a, b),
        Fault::Drop { from, to, port } => {
            // the higher ports are those of clients, so replies pass
            let ports = port.map_or_else(|| "1-32767".to_owned(), |port| port.to_string());
            let from = cards(lab, from)?;
            let to = cards(lab, to)?;
            drop_packets(
                lab,
                &format!("forward iifname {from} oifname {to} meta l4proto {{ tcp, udp }} th dport {ports}"),
            )
        }
        Fault::Hide { host } => {
            drop_packets(lab, &format!("output oifname {} ether type ip", cards(lab, std::slice::from_ref(host))?))?;
            files::write(&power::hidden_mark(lab, host), 0o644, "")
        }
        Fault::Stall { how, host, process } => {
            found(&stall(lab, host, *how, process)?, host, process)?;
            if *how == ProcessFault::HangDisk { files::write(&hung_mark(lab, host), 0o644, process) } else { Ok(()) }
        }
        Fault::SlowStart { host, process, time } => {
            let seconds = time.as_secs_f64().to_string();
            inside(lab, host, &["perl", "-e", include_str!("assets/slow-start.pl"), process, &seconds]).map(drop)
        }
        Fault::Agent { host, service } => {
            inside(lab, host, &["bash", "-c", include_str!("assets/agent.sh"), "agent.sh", service]).map(drop)
        }
        Fault::Heal => heal(lab),
        Fault::Slow { host, millis, loss } => slow(lab, host, *millis, loss),
        Fault::KeepData { host } => data(lab, host, "keep"),
        Fault::StaleData { host } => {
            let KitDataFields { service, process, .. } = kit_data(lab)?;
            match kill(lab, host, process.as_ref().unwrap_or(service), true) {
                Ok(()) => data(lab, host, "back").and_then(|()| manage(lab, host, "start", service)),
                Err(LabError::NoPower { .. } | LabError::NotRunning { .. }) => data(lab, host, "back"),
                Err(error) => Err(error),
            }
        }
        Fault::WipeData { host, path } | Fault::DamageData { host, path } | Fault::Mishap { host, path, .. } => {
            spoil(lab, host, path, fault.name())
        }
        Fault::Run { host, command, timeout } => Limit::new(*timeout, cancelled).run(lab, host, command).map(drop),
        Fault::WaitUntil { host, command, timeout } => {
            Limit::new(*timeout, cancelled).until(lab, host, command).map(drop)
        }
        Fault::Wait { time } => Limit::new(*time, cancelled).sleep(),
        Fault::FillDisk { host, path } => disk(lab, host, path, "full"),
        Fault::FreeDisk { host, path } => disk(lab, host, path, "free"),
    }
}

/// Ignores that a host has no power, for a change that its next boot makes anyway.
fn unless_off(result: Result<(), LabError>) -> Result<(), LabError> {
    match result {
        Err(LabError::NoPower { .. }) => Ok(()),
        other => other,
    }
}

fn kill(lab: &Lab, host: &str, process: &str, keep_down: bool) -> Result<(), LabError> {
    let keep = if keep_down { "keep" } else { "" };
    let said = inside(lab, host, &["bash", "-c", include_str!("assets/kill.sh"), "kill.sh", process, keep])?;
    found(&said, host, process)
}

fn stall(lab: &Lab, host: &str, how: ProcessFault, process: &str) -> Result<String, LabError> {
    inside(lab, host, &["bash", "-c", include_str!("assets/stall.sh"), "stall.sh", how.name(), process])
}

/// The file that names the process whose syncs hang on a host.
fn hung_mark(lab: &Lab, host: &str) -> PathBuf {
    lab.dir().join(format!("hung.{host}"))
}

/// Ends a hung disk, on which no process can end.
fn end_hang(lab: &Lab, host: &str) -> Result<(), LabError> {
    let mark = hung_mark(lab, &lab.place(host)?.name);
    let Ok(process) = std::fs::read_to_string(&mark) else { return Ok(()) };
    stall(lab, host, ProcessFault::Resume, &process)?;
    std::fs::remove_file(&mark).map_err(files::at(&mark))
}

/// Checks that a script has found its process.
fn found(said: &str, host: &str, process: &str) -> Result<(), LabError> {
    match said.trim() {
        "none" => Err(LabError::NotRunning { host: host.to_owned(), process: process.to_owned() }),
        _ => Ok(()),
    }
}

fn manage(lab: &Lab, host: &str, verb: &str, service: &str) -> Result<(), LabError> {
    inside(lab, host, &["bash", "-c", include_str!("assets/service.sh"), "service.sh", verb, service]).map(drop)
}

fn partition(lab: &Lab, a: &[String], b: &[String]) -> Result<(), LabError> {
    let mut walls = Vec::new();
    for (here, there) in [(a, b), (b, a)] {
        for host in here {
            lab.place(host)?;
            for other in there {
                walls.push((host, lab.place(other)?.address));
            }
        }
    }
    // a host without power reads the list when it starts, before anything runs there
    let lines = walls.iter().fold(String::new(), |all, (host, to)| all + &format!("{host} {to}\n"));
    let list = lab.dir().join(WALLS);
    let before = std::fs::read_to_string(&list).unwrap_or_default();
    files::write(&list, 0o644, &(before + &lines))?;
    walls.into_iter().try_for_each(|(host, to)| {
        unless_off(inside(lab, host, &["ip", "route", "replace", "unreachable", &format!("{to}/32")]).map(drop))
    })
}

fn drop_packets(lab: &Lab, rule: &str) -> Result<(), LabError> {
    lab.script("drop.sh", &[rule])?;
    let list = lab.dir().join(DROPS);
    let added = OpenOptions::new().create(true).append(true).open(&list).and_then(|mut file| writeln!(file, "{rule}"));
    added.map_err(files::at(&list))
}

fn heal(lab: &Lab) -> Result<(), LabError> {
    files::write(&lab.dir().join(WALLS), 0o644, "")?;
    if std::fs::remove_file(lab.dir().join(DROPS)).is_ok() {
        lab.script("drop.sh", &[])?;
    }
    lab.hosts().iter().try_for_each(|place| {
        // most hosts are not hidden
        let _ = std::fs::remove_file(power::hidden_mark(lab, &place.name));
        unless_off(inside(lab, &place.name, &["ip", "route", "flush", "type", "unreachable"]).map(drop))
    })
}

/// The name of the lab's end of a host's network link.
fn card_name(lab: &Lab, host: &str) -> Result<String, LabError> {
    lab.place(host)?;
    Ok(format!("v{}", lab.hosts().iter().position(|p| p.name == host).map_or(0, |i| i + 1)))
}

/// That end, which exists while the host has power.
fn card(lab: &Lab, host: &str) -> Result<String, LabError> {
    power::init_of(lab, host)?;
    card_name(lab, host)
}

/// The links of hosts, as a set of nft.
fn cards(lab: &Lab, hosts: &[String]) -> Result<String, LabError> {
    let names: Result<Vec<String>, _> = hosts.iter().map(|host| card_name(lab, host)).collect();
    Ok(format!("{{ {} }}", names?.join(", ")))
}

fn link(lab: &Lab, host: &str, state: &str) -> Result<(), LabError> {
    files::run(&mut power::command(&lab.enter(), &["ip", "link", "set", &card(lab, host)?, state])).map(drop)
}

fn slow(lab: &Lab, host: &str, millis: u64, loss: &str) -> Result<(), LabError> {
    let words = netem(&card(lab, host)?, millis, loss);
    files::run(power::command(&lab.enter(), &[]).args(words)).map(drop).map_err(without_netem)
}

/// The command that sets the delay and loss of a link; it replaces earlier settings.
fn netem(card: &str, millis: u64, loss: &str) -> Vec<String> {
    let delay = format!("{millis}ms");
    let loss = format!("{}%", loss.trim_end_matches('%'));
    let words = ["tc", "qdisc", "replace", "dev", card, "root", "netem", "delay", &delay, "loss", &loss];
    words.map(str::to_owned).to_vec()
}

/// Adds advice to the error if the kernel has no netem.
fn without_netem(error: LabError) -> LabError {
    match error {
        LabError::Program { stderr, .. } if stderr.contains("qdisc kind is unknown") => LabError::Fault {
            why: "slow: this machine's kernel has no netem (CONFIG_NET_SCH_NETEM); if it is a module, \
                  run: modprobe sch_netem"
                .to_owned(),
        },
        other => other,
    }
}

fn kit_data(lab: &Lab) -> Result<&KitDataFields, LabError> {
    lab.record.data.as_ref().ok_or_else(|| LabError::Fault { why: "the kit of this lab has no `data`".to_owned() })
}

fn data(lab: &Lab, host: &str, what: &str) -> Result<(), LabError> {
    lab.place(host)?;
    let KitDataFields { path, service, process } = kit_data(lab)?;
    lab.script("data.sh", &[host, path, process.as_ref().unwrap_or(service), what])?;
    lab.sync()
}

fn disk(lab: &Lab, host: &str, path: &str, what: &str) -> Result<(), LabError> {
    lab.place(host)?;
    let disks = lab.record.spec.disks.iter().map(|d| d.path.as_str());
    let holds = |disk: &&str| std::path::Path::new(path).starts_with(disk);
    let mount = disks.filter(holds).max_by_key(|d| d.len()).unwrap_or("/");
    lab.script("fill-disk.sh", &[host, mount, what])?;
    lab.sync()
}

fn spoil(lab: &Lab, host: &str, path: &str, how: &str) -> Result<(), LabError> {
    lab.place(host)?;
    match lab.script("spoil.sh", &[host, path, how])?.trim() {
        "none" => Err(LabError::NoFile { host: host.to_owned(), path: path.to_owned() }),
        _ => lab.sync(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_link_is_made_by_netem() {
        let line = |millis, loss| netem("v2", millis, loss).join(" ");
        assert_eq!(line(120, "0"), "tc qdisc replace dev v2 root netem delay 120ms loss 0%");
        assert_eq!(line(0, "1.5%"), "tc qdisc replace dev v2 root netem delay 0ms loss 1.5%");
        let said = |stderr: &str| {
            without_netem(LabError::Program { program: "tc".to_owned(), stderr: stderr.to_owned() }).to_string()
        };
        assert!(said("Error: Specified qdisc kind is unknown.").contains("modprobe sch_netem"));
        assert!(said("Cannot find device \"v9\"").contains("v9"));
    }
}
