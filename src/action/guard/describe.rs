//! Describes an unrendered guard in a sentence, for a reader new to refloat.

use crate::probe::Probe;
use refloat_template::{Expr, Plain, Text};

use super::model::{Guard, GuardKind, HostCondition, PortCondition};

impl Guard {
    /// The condition, followed by the author's message if there is one.
    pub fn sentence(&self) -> String {
        let said = match &self.kind {
            GuardKind::That(that) => all(that),
            GuardKind::Here(probe, that) => of(Some(probe), that),
            GuardKind::Every(members, when) => {
                let whom = if when.is_empty() { String::new() } else { format!(" where {}", all(when)) };
                format!("on every host of {}{whom}: {}", members.hosts.words(), member(members))
            }
            GuardKind::Count(members, amount) => {
                format!("on {amount} of {}: {}", members.hosts.words(), member(members))
            }
            GuardKind::Agree(members, value) => {
                format!("{} is the same on {}", valued(members, value), members.hosts.words())
            }
            GuardKind::Differ(members, value) => {
                format!("{} is different on each of {}", valued(members, value), members.hosts.words())
            }
            GuardKind::Down(PortCondition { hosts, ports, from }) => {
                format!("{} do not answer {} on {}", hosts.words(), from.words(), numbers(ports))
            }
            GuardKind::Up(PortCondition { hosts, ports, from }) => {
                format!("{} answer {} on {}", hosts.words(), from.words(), numbers(ports))
            }
            GuardKind::Quorum(hosts, of) => format!("{} are a majority of {}", hosts.words(), of.words()),
            GuardKind::NoQuorum(hosts, of) => format!("{} are no majority of {}", hosts.words(), of.words()),
        };
        match &self.message {
            Some(message) => {
                let words: Vec<&str> = message.source().value.split_whitespace().collect();
                format!("{said} (else: {})", words.join(" "))
            }
            None => said,
        }
    }
}

fn member(members: &HostCondition) -> String {
    of(members.probe.as_ref(), &members.that)
}

fn of(probe: Option<&Probe>, that: &[Expr]) -> String {
    match (probe, that) {
        (Some(probe), []) => format!("{} {}", probe.asked(), probe.success()),
        (Some(probe), that) => format!("{}: {}", probe.asked(), all(that)),
        (None, that) => all(that),
    }
}

fn valued(members: &HostCondition, value: &Expr) -> String {
    let value = all(std::slice::from_ref(value));
    match &members.probe {
        Some(probe) => format!("{value} of {}", probe.asked()),
        None => value,
    }
}

/// Joins expressions in their readable form.
fn all(that: &[Expr]) -> String {
    let that: Vec<String> = that.iter().map(|that| format!("`{}`", that.words())).collect();
    that.join(" and ")
}

fn numbers(ports: &[Text<Plain>]) -> String {
    let ports: Vec<String> = ports.iter().map(|port| format!("port {}", port.source().value)).collect();
    ports.join(" or ")
}
