//! Faults that can be caused in a lab, and their repair.
//!
//! A new one is a variant here, a row in [`Fault::parse`], an arm in `breaks`, and a key in `drill/fault.rs`.

use std::net::Ipv4Addr;
use std::time::Duration;

use refloat_text::Dur;

use super::error::LabError;
use super::mishap::{PathFault, ProcessFault};

/// A fault, or its repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Kills all processes with a name. Their service manager restarts them, unless they are kept down.
    Kill {
        /// The host.
        host: String,
        /// The exact name of the process.
        process: String,
        /// Whether to keep them down until the service is started or the host is powered on.
        keep_down: bool,
    },
    /// Stops a service cleanly, if it runs. It starts again with its host.
    Stop {
        /// The host.
        host: String,
        /// The name of the service.
        service: String,
    },
    /// Starts a service, unless it runs. A service that then crashes is no error.
    Start {
        /// The host.
        host: String,
        /// The name of the service.
        service: String,
    },
    /// Stops a service, and starts it.
    Restart {
        /// The host.
        host: String,
        /// The name of the service.
        service: String,
    },
    /// Powers a host off: it goes silent, and all its processes end at once. Its disks keep their data,
    /// but ext4 disks only what was synced.
    PowerOff {
        /// The host.
        host: String,
    },
    /// Starts the host, and waits for its sshd.
    PowerOn {
        /// The host.
        host: String,
    },
    /// Shuts the host down cleanly, starts it, and waits for its sshd.
    Reboot {
        /// The host.
        host: String,
    },
    /// Moves the host to another address, with or without power. Its services are not restarted.
    NewAddress {
        /// The host.
        host: String,
        /// The address; `None` takes a free one.
        address: Option<Ipv4Addr>,
    },
    /// Cuts the host's network link, also for SSH.
    CutLink {
        /// The host.
        host: String,
    },
    /// Restores the link.
    MendLink {
        /// The host.
        host: String,
    },
    /// Separates two sets of hosts from each other, but not from the operator.
    Partition {
        /// One side.
        a: Vec<String>,
        /// The other side.
        b: Vec<String>,
    },
    /// Drops the requests of some hosts to others, without an answer. Requests the other way still work.
    Drop {
        /// The hosts that ask.
        from: Vec<String>,
        /// The hosts that they ask.
        to: Vec<String>,
        /// The only port that is affected.
        port: Option<u16>,
    },
    /// Drops the packets of the operator to a host. Other hosts still reach it.
    Hide {
        /// The host.
        host: String,
    },
    /// Stalls all processes with a name, or lets them go on.
    Stall {
        /// The fault.
        how: ProcessFault,
        /// The host.
        host: String,
        /// The exact name of the process.
        process: String,
    },
    /// Stretches each start of a service until the host boots: its process advances in small steps.
    SlowStart {
        /// The host.
        host: String,
        /// The exact name of the process.
        process: String,
        /// The time that a start takes longer.
        time: Duration,
    },
    /// Starts a service once, right after its next stop, as a run of Puppet would.
    Agent {
        /// The host.
        host: String,
        /// The name of the service.
        service: String,
    },
    /// Spoils a file or folder, or repairs it.
    Mishap {
        /// The fault.
        how: PathFault,
        /// The host.
        host: String,
        /// An absolute path on the host.
        path: String,
    },
    /// Ends all partitions, also those of [`Fault::Drop`] and [`Fault::Hide`].
    Heal,
    /// Delays or drops packets to the host.
    Slow {
        /// The host.
        host: String,
        /// The delay in milliseconds.
        millis: u64,
        /// The loss in percent.
        loss: String,
    },
    /// Copies the data of the host's kit.
    KeepData {
        /// The host.
        host: String,
    },
    /// Replaces the data with that copy, while its service is stopped.
    StaleData {
        /// The host.
        host: String,
    },
    /// Deletes a file, or all that is in a folder, with or without power. No service is stopped.
    WipeData {
        /// The host.
        host: String,
        /// An absolute path on the host.
        path: String,
    },
    /// Overwrites the start of a file, or of all files in a folder, with or without power. No service is stopped.
    DamageData {
        /// The host.
        host: String,
        /// An absolute path on the host.
        path: String,
    },
    /// Lets time pass.
    Wait {
        /// The duration.
        time: Duration,
    },
    /// Repeats a bash command on the host, as root, until it succeeds.
    WaitUntil {
        /// The host.
        host: String,
        /// The command.
        command: String,
        /// The time limit for all attempts.
        timeout: Duration,
    },
    /// Runs a bash command on the host, as root.
    Run {
        /// The host.
        host: String,
        /// The command.
        command: String,
        /// Its time limit.
        timeout: Duration,
    },
    /// Fills the disk of a path.
    FillDisk {
        /// The host.
        host: String,
        /// A path on the disk.
        path: String,
    },
    /// Frees the disk again.
    FreeDisk {
        /// The host.
        host: String,
        /// A path on the disk.
        path: String,
    },
}

/// All forms of `refloat lab break`, for help texts.
pub const USAGE: &str = "kill HOST PROCESS [keep-down] | stop HOST SERVICE | start HOST SERVICE | restart HOST SERVICE | \
                         power-off HOST | power-on HOST | reboot HOST | new-address HOST [ADDRESS] | cut-link HOST | \
                         mend-link HOST | partition HOST.. / HOST.. | drop HOST.. / HOST.. [PORT] | hide HOST | \
                         heal | slow HOST MILLISECONDS [LOSS] | pause HOST PROCESS | hang-disk HOST PROCESS | \
                         resume HOST PROCESS | slow-start HOST PROCESS DURATION | agent HOST SERVICE | \
                         crowd-disk HOST PATH | \
                         fill-disk HOST PATH | free-disk HOST PATH | wipe-data HOST PATH | damage-data HOST PATH | \
                         tear-data HOST PATH | flip-data HOST PATH | unmount HOST PATH | mount HOST PATH | \
                         read-only HOST PATH | writable HOST PATH | change-owner HOST PATH | \
                         restore-owner HOST PATH | keep-data HOST | stale-data HOST | run HOST [timeout=DURATION] COMMAND | \
                         wait HOST [timeout=DURATION] COMMAND | wait DURATION";

impl Fault {
    /// The default time limit of [`Fault::Run`] and [`Fault::WaitUntil`].
    pub const TIMEOUT: Duration = Duration::from_mins(2);

    /// Runs a bash command on a host as root, with the default time limit.
    pub fn run(host: &str, command: &str) -> Self {
        Self::Run { host: host.to_owned(), command: command.to_owned(), timeout: Self::TIMEOUT }
    }

    /// Reads a fault from words, as in `refloat lab break power-off db-1`.
    pub fn parse<S: AsRef<str>>(words: &[S]) -> Result<Self, LabError> {
        let words: Vec<&str> = words.iter().map(AsRef::as_ref).collect();
        let own = |s: &str| s.to_owned();
        let fault = match words.as_slice() {
            ["kill", host, process] => Self::Kill { host: own(host), process: own(process), keep_down: false },
            ["kill", host, process, "keep-down"] => {
                Self::Kill { host: own(host), process: own(process), keep_down: true }
            }
            ["stop", host, service] => Self::Stop { host: own(host), service: own(service) },
            ["start", host, service] => Self::Start { host: own(host), service: own(service) },
            ["restart", host, service] => Self::Restart { host: own(host), service: own(service) },
            ["reboot", host] => Self::Reboot { host: own(host) },
            ["new-address", host] => Self::NewAddress { host: own(host), address: None },
            ["new-address", host, address] => {
                let wrong = |_| LabError::Fault { why: format!("`{address}` is not an IPv4 address") };
                Self::NewAddress { host: own(host), address: Some(address.parse().map_err(wrong)?) }
            }
            ["power-off", host] => Self::PowerOff { host: own(host) },
            ["power-on", host] => Self::PowerOn { host: own(host) },
            ["cut-link", host] => Self::CutLink { host: own(host) },
            ["mend-link", host] => Self::MendLink { host: own(host) },
            ["partition", words @ ..] => sides(words).map(|(a, b)| Self::Partition { a, b })?,
            ["drop", words @ ..] => {
                let port = words.last().and_then(|last| last.parse().ok());
                let (from, to) = sides(&words[..words.len() - usize::from(port.is_some())])?;
                Self::Drop { from, to, port }
            }
            ["hide", host] => Self::Hide { host: own(host) },
            [name, host, process] if let Some(how) = ProcessFault::named(name) => {
                Self::Stall { how, host: own(host), process: own(process) }
            }
            [name, host, path] if let Some(how) = PathFault::named(name) => {
                Self::Mishap { how, host: own(host), path: own(path) }
            }
            ["slow-start", host, process, time] => {
                Self::SlowStart { host: own(host), process: own(process), time: duration(time)? }
            }
            ["agent", host, service] => Self::Agent { host: own(host), service: own(service) },
            ["heal"] => Self::Heal,
            ["slow", host, millis, loss @ ..] if loss.len() < 2 => {
                let number = |text: &str| text.parse::<f64>().ok().filter(|n| (0.0..=100.0).contains(n));
                let loss = loss.first().map_or("0", |loss| loss.trim_end_matches('%'));
                match (millis.trim_end_matches("ms").parse(), number(loss)) {
                    (Ok(millis), Some(_)) => Self::Slow { host: own(host), millis, loss: own(loss) },
                    _ => {
                        return Err(LabError::Fault {
                            why: "slow: expected the delay in whole milliseconds, then the loss in percent".to_owned(),
                        });
                    }
                }
            }
            ["keep-data", host] => Self::KeepData { host: own(host) },
            ["stale-data", host] => Self::StaleData { host: own(host) },
            ["wipe-data", host, path] => Self::WipeData { host: own(host), path: own(path) },
            ["damage-data", host, path] => Self::DamageData { host: own(host), path: own(path) },
            ["run", host, rest @ ..] => {
                let (command, timeout) = timed_command(rest)?;
                Self::Run { host: own(host), command, timeout }
            }
            ["wait", time] => Self::Wait { time: duration(time)? },
            ["wait", host, rest @ ..] => {
                let (command, timeout) = timed_command(rest)?;
                Self::WaitUntil { host: own(host), command, timeout }
            }
            ["fill-disk", host, path] => Self::FillDisk { host: own(host), path: own(path) },
            ["free-disk", host, path] => Self::FreeDisk { host: own(host), path: own(path) },
            _ => {
                return Err(LabError::Fault {
                    why: format!("`{}` is not a fault; expected: {USAGE}", words.join(" ")),
                });
            }
        };
        Ok(fault)
    }

    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::Kill { .. } => "kill",
            Self::Stop { .. } => "stop",
            Self::Start { .. } => "start",
            Self::Restart { .. } => "restart",
            Self::Reboot { .. } => "reboot",
            Self::NewAddress { .. } => "new-address",
            Self::WipeData { .. } => "wipe-data",
            Self::DamageData { .. } => "damage-data",
            Self::Wait { .. } | Self::WaitUntil { .. } => "wait",
            Self::PowerOff { .. } => "power-off",
            Self::PowerOn { .. } => "power-on",
            Self::CutLink { .. } => "cut-link",
            Self::MendLink { .. } => "mend-link",
            Self::Partition { .. } => "partition",
            Self::Drop { .. } => "drop",
            Self::Hide { .. } => "hide",
            Self::Stall { how, .. } => how.name(),
            Self::Mishap { how, .. } => how.name(),
            Self::SlowStart { .. } => "slow-start",
            Self::Agent { .. } => "agent",
            Self::Heal => "heal",
            Self::Slow { .. } => "slow",
            Self::KeepData { .. } => "keep-data",
            Self::StaleData { .. } => "stale-data",
            Self::Run { .. } => "run",
            Self::FillDisk { .. } => "fill-disk",
            Self::FreeDisk { .. } => "free-disk",
        }
    }
}

/// Reads `HOST.. / HOST..`.
fn sides(words: &[&str]) -> Result<(Vec<String>, Vec<String>), LabError> {
    let own = |side: &[&str]| side.iter().map(|&s| s.to_owned()).collect::<Vec<_>>();
    let sides: Vec<Vec<String>> = words.split(|w| *w == "/").map(own).collect();
    match <[Vec<String>; 2]>::try_from(sides) {
        Ok([a, b]) if !a.is_empty() && !b.is_empty() && !a.iter().any(|h| b.contains(h)) => Ok((a, b)),
        _ => Err(LabError::Fault { why: "expected two sides without a common host: A.. / B..".to_owned() }),
    }
}

fn duration(text: &str) -> Result<Duration, LabError> {
    text.parse::<Dur>().map(Duration::from).map_err(|why| LabError::Fault { why: why.to_string() })
}

/// Reads `[timeout=DURATION] COMMAND`.
fn timed_command(words: &[&str]) -> Result<(String, Duration), LabError> {
    let (timeout, command) = match words.first().and_then(|first| first.strip_prefix("timeout=")) {
        Some(limit) => (duration(limit)?, &words[1..]),
        None => (Fault::TIMEOUT, words),
    };
    if command.is_empty() {
        return Err(LabError::Fault { why: "expected a command after the host".to_owned() });
    }
    Ok((command.join(" "), timeout))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Fault, String> {
        let words: Vec<&str> = line.split(' ').collect();
        Fault::parse(&words).map_err(|e| e.to_string())
    }

    #[test]
    fn every_form_of_the_usage_can_be_read_and_carries_its_name() {
        for form in USAGE.split(" | ") {
            let line = form.replace(['[', ']'], "").replace("HOST.. / HOST..", "a b / c");
            let line = line.replace("MILLISECONDS", "10").replace("LOSS", "1.5%");
            let line = line.replace("DURATION", "5s").replace("ADDRESS", "10.66.0.99").replace("PORT", "80");
            let fault = parse(&line).unwrap_or_else(|e| panic!("{line}: {e}"));
            assert_eq!(Some(fault.name()), line.split(' ').next());
        }
    }

    #[test]
    fn a_kill_may_be_for_good() {
        let kill = |keep_down| Fault::Kill { host: "a".into(), process: "db".into(), keep_down };
        assert_eq!(parse("kill a db"), Ok(kill(false)));
        assert_eq!(parse("kill a db keep-down"), Ok(kill(true)));
    }

    #[test]
    fn commands_have_a_time_limit() {
        assert_eq!(parse("run a echo hi"), Ok(Fault::run("a", "echo hi")));
        let until = Fault::WaitUntil { host: "a".into(), command: "true".into(), timeout: Duration::from_secs(5) };
        assert_eq!(parse("wait a timeout=5s true"), Ok(until));
        assert!(parse("run a timeout=5 true").unwrap_err().contains("missing unit"));
        assert!(parse("run a timeout=5s").unwrap_err().contains("expected a command"));
    }

    #[test]
    fn a_partition_has_two_sides() {
        let partition = Fault::Partition { a: vec!["a".into()], b: vec!["b".into(), "c".into()] };
        assert_eq!(parse("partition a / b c"), Ok(partition));
        for wrong in ["partition a", "partition a /", "partition / a", "partition a / a", "partition a / b / c"] {
            assert!(parse(wrong).unwrap_err().contains("two sides"), "{wrong}");
        }
    }

    #[test]
    fn what_is_no_fault_shows_all_faults() {
        assert!(parse("explode a").unwrap_err().contains("power-off HOST"));
        assert!(parse("kill a").unwrap_err().contains("not a fault"));
    }
}
