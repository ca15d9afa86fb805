//! The faults of a drill, with their hosts and timing.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::{Fault, PathFault, ProcessFault};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Span;
use refloat_inventory::Selector;
use refloat_plan::RunScope;
use refloat_text::{self as text, Dur, Node, Sp, Tree};

use super::fault_fields::{
    Data, FillDisk, Hosts, Kill, NewAddress, Process, Requests, RunFields, Service, SkewClock, Slow, SlowStart, Times,
    Wait,
};

/// The point in a drill at which a fault happens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultTime {
    /// Before the run.
    First,
    /// Before this step of the run starts.
    Before(Sp<String>),
    /// After this step of the run has ended.
    After(Sp<String>),
}

/// A fault and its time.
#[derive(Clone, Debug)]
pub struct TimedFault {
    /// Its place in the file.
    pub span: Span,
    /// A one-line description.
    pub words: String,
    pub when: FaultTime,
    what: What,
}

type Sides = dyn Fn(Vec<String>, Vec<String>) -> Fault + Send + Sync;

#[derive(Clone)]
enum What {
    /// One fault for each host.
    Each(Selector, Arc<dyn Fn(String) -> Fault + Send + Sync>),
    /// One fault for two sets of hosts.
    Between(Selector, Selector, Arc<Sides>),
    /// A fault that names no host.
    Whole(Fault),
}

impl fmt::Debug for What {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Each(hosts, make) => make(hosts.text()).fmt(f),
            Self::Between(a, b, make) => make(vec![a.text()], vec![b.text()]).fmt(f),
            Self::Whole(fault) => fault.fmt(f),
        }
    }
}

pub(super) const KINDS: &[&str] = &[
    "kill",
    "stop",
    "start",
    "restart",
    "power_off",
    "power_on",
    "reboot",
    "new_address",
    "cut_link",
    "mend_link",
    "partition",
    "drop",
    "hide",
    "heal",
    "pause",
    "hang_disk",
    "resume",
    "slow",
    "slow_start",
    "agent",
    "crowd_disk",
    "fill_disk",
    "free_disk",
    "wipe_data",
    "damage_data",
    "tear_data",
    "flip_data",
    "unmount",
    "mount",
    "read_only",
    "writable",
    "change_owner",
    "restore_owner",
    "keep_data",
    "stale_data",
    "skew_clock",
    "run",
    "wait",
];

impl TimedFault {
    pub(super) fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let Node::Map(entries) = &tree.value else {
            let message = format!("expected a map, found {}", tree.value.kind());
            diags.error("wrong-type", tree.span, message).help("for example `- power_off: web-1`");
            return None;
        };
        let (_, rest) = text::split(tree, KINDS);
        let times: Times = text::decode_beside(&rest, KINDS, diags)?;
        let found: Vec<_> = entries.iter().filter(|(key, _)| KINDS.contains(&key.value.as_str())).collect();
        let (key, value) = match found.as_slice() {
            [one] => one,
            [] => {
                // an unknown key was reported already, and may be the intended fault
                if !diags.has_errors_within(tree.span) {
                    diags
                        .error("no-fault", text::head(tree), "this entry has no fault")
                        .help(format!("add one of {}", KINDS.join(", ")));
                }
                return None;
            }
            [(first, _), (second, _), ..] => {
                let message = format!("an entry has one fault, found `{}` and `{}`", first.value, second.value);
                diags
                    .error("two-faults", second.span, message)
                    .and(first.span, "the first one")
                    .help("write two entries");
                return None;
            }
        };
        let what = What::decode(key, value, diags);
        let when = match (times.before, times.after) {
            (None, None) => FaultTime::First,
            (Some(step), None) => FaultTime::Before(step),
            (None, Some(step)) => FaultTime::After(step),
            (Some(_), Some(step)) => {
                let message = "a fault cannot have both `before` and `after`";
                diags.error("two-times", step.span, message).help("write two entries");
                return None;
            }
        };
        let (what, words) = what?;
        Some(Self { span: tree.span, words: format!("{} {words}", key.value.replace('_', "-")), when, what })
    }

    /// The time that it lets pass on purpose.
    pub(super) fn delay(&self) -> Duration {
        let fault = match &self.what {
            What::Each(hosts, make) => make(hosts.text()),
            What::Whole(fault) => fault.clone(),
            What::Between(..) => return Duration::ZERO,
        };
        match fault {
            Fault::SlowStart { time, .. } | Fault::Wait { time } => time,
            _ => Duration::ZERO,
        }
    }

    /// The selectors of its hosts.
    pub(super) fn selectors(&self) -> Vec<&Selector> {
        match &self.what {
            What::Each(hosts, _) => vec![hosts],
            What::Whole(_) => Vec::new(),
            What::Between(a, b, _) => vec![a, b],
        }
    }

    /// The faults to cause in the lab, which can be done at the same time.
    pub(super) fn faults(&self, world: &RunScope) -> Result<Vec<Fault>, Diagnostic> {
        let wrong = |message| Diagnostic::error("wrong-hosts", self.span, message);
        let resolve = |hosts: &Selector| world.resolve(hosts).map_err(|why| wrong(why.message));
        match &self.what {
            What::Each(hosts, make) => Ok(resolve(hosts)?.into_iter().map(&**make).collect()),
            What::Whole(fault) => Ok(vec![fault.clone()]),
            What::Between(a, b, make) => {
                let a = resolve(a)?;
                let b = resolve(b)?;
                match a.iter().find(|host| b.contains(host)) {
                    Some(both) => Err(wrong(format!("{both} is on both sides of the partition"))),
                    None => Ok(vec![make(a, b)]),
                }
            }
        }
    }
}

/// A fault, and the words that follow its name.
type Described = Option<(What, String)>;

/// A fault for each host of a selector. `detail` follows the hosts in its description.
fn each(
    hosts: &Tree,
    detail: &str,
    diags: &Diagnostics,
    make: impl Fn(String) -> Fault + Send + Sync + 'static,
) -> Described {
    let hosts = Selector::decode(hosts, diags)?;
    let words = format!("{}{detail}", hosts.text());
    Some((What::Each(hosts, Arc::new(make)), words))
}

impl What {
    fn decode(key: &Sp<String>, tree: &Tree, diags: &Diagnostics) -> Described {
        let plain = |make: fn(String) -> Fault| each(tree, "", diags, make);
        let named = |hosts: &Tree, name: String, make: fn(String, String) -> Fault| {
            each(hosts, &format!(" {name}"), diags, move |host| make(host, name.clone()))
        };
        let service = |make: fn(String, String) -> Fault| {
            text::decode::<Service>(tree, diags).and_then(|fields| named(&fields.hosts, fields.service, make))
        };
        let disk = |make: fn(String, String) -> Fault| {
            text::decode::<FillDisk>(tree, diags).and_then(|fields| named(&fields.hosts, fields.path, make))
        };
        let data = |make: fn(String, String) -> Fault| {
            text::decode::<Data>(tree, diags).and_then(|fields| named(&fields.hosts, fields.path, make))
        };
        let copy = |make: fn(String) -> Fault| each(&text::decode::<Hosts>(tree, diags)?.hosts, "", diags, make);
        let dashed = key.value.replace('_', "-");
        match key.value.as_str() {
            _ if let Some(how) = ProcessFault::named(&dashed) => {
                let Process { hosts, process } = text::decode(tree, diags)?;
                each(&hosts, &format!(" {process}"), diags, move |host| Fault::Stall {
                    how,
                    host,
                    process: process.clone(),
                })
            }
            _ if let Some(how) = PathFault::named(&dashed) => {
                let Data { hosts, path } = text::decode(tree, diags)?;
                each(&hosts, &format!(" {path}"), diags, move |host| Fault::Mishap { how, host, path: path.clone() })
            }
            "drop" => drop_requests(tree, diags),
            "hide" => plain(|host| Fault::Hide { host }),
            "kill" => {
                let Kill { hosts, process, keep_down } = text::decode(tree, diags)?;
                let detail = format!(" {process}{}", if keep_down { ", kept down" } else { "" });
                each(&hosts, &detail, diags, move |host| Fault::Kill { host, process: process.clone(), keep_down })
            }
            "stop" => service(|host, service| Fault::Stop { host, service }),
            "start" => service(|host, service| Fault::Start { host, service }),
            "restart" => service(|host, service| Fault::Restart { host, service }),
            "power_off" => plain(|host| Fault::PowerOff { host }),
            "power_on" => plain(|host| Fault::PowerOn { host }),
            "reboot" => plain(|host| Fault::Reboot { host }),
            "new_address" => new_address(tree, diags),
            "cut_link" => plain(|host| Fault::CutLink { host }),
            "mend_link" => plain(|host| Fault::MendLink { host }),
            "partition" => partition(tree, diags),
            "heal" if tree.value.text() == Some("partitions") => {
                Some((Self::Whole(Fault::Heal), "partitions".to_owned()))
            }
            "heal" => {
                diags
                    .error("wrong-value", tree.span, "expected `partitions`")
                    .help("other faults end with `power_on`, `start`, `mend_link` and `free_disk`");
                None
            }
            "slow_start" => slow_start(tree, diags),
            "agent" => service(|host, service| Fault::Agent { host, service }),
            "slow" => slow(tree, diags),
            "fill_disk" => disk(|host, path| Fault::FillDisk { host, path }),
            "free_disk" => disk(|host, path| Fault::FreeDisk { host, path }),
            "wipe_data" => data(|host, path| Fault::WipeData { host, path }),
            "damage_data" => data(|host, path| Fault::DamageData { host, path }),
            "keep_data" => copy(|host| Fault::KeepData { host }),
            "stale_data" => copy(|host| Fault::StaleData { host }),
            "skew_clock" => {
                let _: Option<SkewClock> = text::decode(tree, diags);
                diags
                    .error("no-such-fault", key.span, "a lab cannot change the clock of a host")
                    .label("all hosts of a lab share this machine's clock")
                    .help(
                        "Linux has no namespace for the clock, and a preloaded library does not reach programs that \
                             ask the kernel directly, such as those written in Go",
                    );
                None
            }
            "wait" if matches!(tree.value, Node::Map(_)) => {
                let Wait { hosts, until, timeout } = text::decode(tree, diags)?;
                let timeout = timeout.map_or(Fault::TIMEOUT, Duration::from);
                let detail = first_line(&until);
                each(&hosts, &detail, diags, move |host| Fault::WaitUntil { host, command: until.clone(), timeout })
            }
            "wait" => {
                let time: Dur = text::decode(tree, diags)?;
                Some((Self::Whole(Fault::Wait { time: time.0 }), time.to_string()))
            }
            _ => {
                let RunFields { hosts, command, timeout } = text::decode(tree, diags)?;
                let timeout = timeout.map_or(Fault::TIMEOUT, Duration::from);
                let detail = first_line(&command);
                each(&hosts, &detail, diags, move |host| Fault::Run { host, command: command.clone(), timeout })
            }
        }
    }
}

fn first_line(command: &str) -> String {
    format!(": {}", command.lines().next().unwrap_or_default())
}

fn slow_start(tree: &Tree, diags: &Diagnostics) -> Described {
    let SlowStart { hosts, process, by } = text::decode(tree, diags)?;
    each(&hosts, &format!(" {process} {by}"), diags, move |host| Fault::SlowStart {
        host,
        process: process.clone(),
        time: by.0,
    })
}

fn new_address(tree: &Tree, diags: &Diagnostics) -> Described {
    let NewAddress { hosts, address } = text::decode(tree, diags)?;
    let Some(written) = address else {
        return each(&hosts, "", diags, |host| Fault::NewAddress { host, address: None });
    };
    let Ok(address) = written.value.parse() else {
        diags.error("wrong-value", written.span, format!("`{}` is not an IPv4 address", written.value));
        return None;
    };
    each(&hosts, &format!(" {}", written.value), diags, move |host| Fault::NewAddress { host, address: Some(address) })
}

fn partition(tree: &Tree, diags: &Diagnostics) -> Described {
    match &tree.value {
        Node::List(sides) if sides.len() == 2 => {
            let (a, b) = Selector::decode(&sides[0], diags).zip(Selector::decode(&sides[1], diags))?;
            let words = format!("{} / {}", a.text(), b.text());
            Some((What::Between(a, b, Arc::new(|a, b| Fault::Partition { a, b })), words))
        }
        _ => {
            diags
                .error("wrong-type", tree.span, "expected a list of two sides")
                .help("for example `partition: [ \"web-[1:2]\", web-3 ]`");
            None
        }
    }
}

fn drop_requests(tree: &Tree, diags: &Diagnostics) -> Described {
    let Requests { from, to, port } = text::decode(tree, diags)?;
    let (from, to) = Selector::decode(&from, diags).zip(Selector::decode(&to, diags))?;
    let words = format!("{} / {}{}", from.text(), to.text(), port.map(|port| format!(" {port}")).unwrap_or_default());
    Some((What::Between(from, to, Arc::new(move |from, to| Fault::Drop { from, to, port })), words))
}

fn slow(tree: &Tree, diags: &Diagnostics) -> Described {
    let slow: Slow = text::decode(tree, diags)?;
    let loss = match &slow.loss {
        Some(text) => percent(text, diags)?,
        None => 0.0,
    };
    let millis = slow.delay.map_or(0, |delay| u64::try_from(delay.0.as_millis()).unwrap_or(u64::MAX));
    if millis == 0 && loss == 0.0 {
        diags.error("missing-key", text::head(tree), "`slow` needs a `delay`, a `loss` or both");
        return None;
    }
    let detail = format!(" by {millis} ms, loss {loss} %");
    each(&slow.hosts, &detail, diags, move |host| Fault::Slow { host, millis, loss: loss.to_string() })
}

fn percent(text: &Sp<String>, diags: &Diagnostics) -> Option<f64> {
    let value = text.value.strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
    let value = value.filter(|value| (0.0..=100.0).contains(value));
    if value.is_none() && !text.span.is_nowhere() {
        let message = format!("expected a percentage such as 10%, found `{}`", text.value);
        diags.error("wrong-value", text.span, message);
    }
    value
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FAULT_USAGE;
    use refloat_base::span::Sources;

    #[test]
    fn printed_faults_read_back() {
        for form in FAULT_USAGE.split(" | ") {
            let line = form.replace(['[', ']'], "").replace("HOST.. / HOST..", "a / b").replace("HOST", "a");
            let line = line.replace("MILLISECONDS", "10").replace("LOSS", "1.5%").replace("DURATION", "5s");
            let line =
                line.replace("PORT", "80").replace("ADDRESS", "10.66.0.99").replace("COMMAND", "echo \"a: #b\"\n}");
            let fault = Fault::parse(&line.split(' ').collect::<Vec<_>>()).unwrap();
            let yaml = fault.yaml();
            let diags = Diagnostics::new();
            let tree = text::parse(Sources::default().add("fault", yaml.as_str()), &yaml, &diags).unwrap();
            let read = match TimedFault::decode(&tree, &diags).unwrap_or_else(|| panic!("{yaml}")).what {
                What::Each(hosts, make) => make(hosts.text()),
                What::Between(a, b, make) => make(vec![a.text()], vec![b.text()]),
                What::Whole(fault) => fault,
            };
            assert_eq!(read, fault, "{yaml}");
        }
    }
}
