//! Summarizes a guard in a few words, for screens, reports and channels.

use crate::clip;
use crate::probe::{Probe, ProbeKind};
use refloat_inventory::Selector;
use refloat_template::{Expr, Plain, Text};

use super::model::{Guard, GuardKind, HostCondition, PortCondition};

impl Guard {
    pub fn words(&self) -> String {
        let of = |kind: &str, hosts: &Selector, more: String| format!("{kind} {}: {more}", hosts.text());
        match &self.kind {
            GuardKind::That(that) => expressions(that),
            GuardKind::Here(probe, that) => statement(Some(probe), that),
            GuardKind::Every(members, _) => of("every", &members.hosts, said(members)),
            GuardKind::Count(members, amount) => of(&format!("{amount} of"), &members.hosts, said(members)),
            GuardKind::Agree(members, value) => of("agree", &members.hosts, valued(members, value)),
            GuardKind::Differ(members, value) => of("differ", &members.hosts, valued(members, value)),
            GuardKind::Down(PortCondition { hosts, ports, .. }) => of("down", hosts, numbers(ports)),
            GuardKind::Up(PortCondition { hosts, ports, .. }) => of("up", hosts, numbers(ports)),
            GuardKind::Quorum(hosts, of) => format!("{} are a majority of {}", hosts.text(), of.text()),
            GuardKind::NoQuorum(hosts, of) => format!("{} are no majority of {}", hosts.text(), of.text()),
        }
    }

    /// What it expects, as written. It leaves out a command, which may hold a password.
    pub(super) fn expectation(&self) -> String {
        let Some(probe) = self.probe() else { return self.words() };
        let asked = if matches!(probe.kind, ProbeKind::Command(_)) { "the command".to_owned() } else { probe.asked() };
        match &self.kind {
            GuardKind::Here(_, that) if that.is_empty() => format!("{asked} {}", probe.success()),
            GuardKind::Here(_, that) => format!("`{}` of {asked}", expressions(that)),
            _ => format!("`{}` of {asked}", self.words()),
        }
    }
}

fn said(members: &HostCondition) -> String {
    statement(members.probe.as_ref(), &members.that)
}

fn statement(probe: Option<&Probe>, that: &[Expr]) -> String {
    match (probe, that) {
        (Some(probe), []) => probe.kind.key().to_owned(),
        (Some(probe), that) => format!("{}, {}", probe.kind.key(), expressions(that)),
        (None, that) => expressions(that),
    }
}

fn valued(members: &HostCondition, value: &Expr) -> String {
    statement(members.probe.as_ref(), std::slice::from_ref(value))
}

fn expressions(that: &[Expr]) -> String {
    clip(&that.iter().map(|e| e.source().value.as_str()).collect::<Vec<_>>().join(" and "))
}

fn numbers(ports: &[Text<Plain>]) -> String {
    let ports: Vec<String> = ports.iter().map(|port| format!("port {}", port.source().value)).collect();
    ports.join(", ")
}
