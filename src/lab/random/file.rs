//! The key `random` of a drill: its labs and its faults.

use std::time::Duration;

use indexmap::IndexMap;

use crate::base::diag::Diagnostics;
use crate::base::span::Sources;
use crate::lab::Spec;
use crate::template::Value;
use crate::text::{self, Sp, Tree};

use super::fields::{Answers, Commands, Fields, RuleFields, Vital};
use super::outage::{Hit, Kind, Outage, When, roles};
use super::texts::Texts;

const SETTLE: Duration = Duration::from_secs(5);
/// Longer than a step with the default time limit waits for a lost host.
const PATIENCE: Duration = Duration::from_mins(7);

/// The settings from which outages are generated.
#[derive(Clone, Debug)]
pub struct Random {
    /// The labs to choose from, by name.
    pub labs: IndexMap<String, World>,
    pub(super) area: Option<String>,
    pub(super) faults: IndexMap<Kind, Rule>,
    pub(super) wait_on: Vec<String>,
    pub(super) decide_on: Vec<String>,
    pub(super) vital: Vital,
    pub(super) patience: Duration,
    pub(super) commands: Commands,
}

/// A lab to choose.
#[derive(Clone, Debug)]
pub struct World {
    /// Its hosts.
    pub spec: Spec,
    /// The hosts as written in the file.
    pub(super) written: serde_json::Value,
    /// The hosts that run the service. Faults and commands leave the others alone.
    pub(super) hosts: Vec<String>,
    pub(super) weight: u32,
    pub(super) settle: Duration,
    pub(super) answers: Answers,
    pub(super) params: IndexMap<String, String>,
    pub(super) inventory: Option<String>,
    pub(super) service: String,
    pub(super) process: String,
    pub(super) data: String,
    pub(super) port: Option<u16>,
}

/// A kind of fault to choose.
#[derive(Clone, Debug, Default)]
pub(super) struct Rule {
    pub(super) weight: u32,
    pub(super) causes: Vec<String>,
    pub(super) loses_writes: bool,
    pub(super) path: Option<String>,
    pub(super) port: Option<u16>,
    pub(super) command: Option<Sp<String>>,
    pub(super) repair: Option<Sp<String>>,
}

/// Why a text is not a valid outage of a drill.
#[derive(Debug, thiserror::Error)]
pub enum NoOutage {
    #[error("no {what} `{name}`; available: {known}")]
    Unknown { what: &'static str, name: String, known: String },
    #[error("expected `LAB: FAULT HOST...; FAULT HOST...`, with `@N` or `@duty` before at most one fault")]
    Form,
    #[error("a partition needs hosts on its other side")]
    OneSide,
}

fn unknown<S: AsRef<str>>(what: &'static str, name: &str, known: impl Iterator<Item = S>) -> NoOutage {
    let known: Vec<String> = known.map(|name| name.as_ref().to_owned()).collect();
    NoOutage::Unknown { what, name: name.to_owned(), known: known.join(", ") }
}

impl Random {
    /// Checks the fields, and reports all findings. `spec` reads a lab.
    pub(in crate::lab) fn new(fields: Fields, spec: &dyn Fn(&Tree) -> Option<Spec>, diags: &Diagnostics) -> Self {
        let mut labs = IndexMap::new();
        for (name, world) in fields.labs.value {
            if !text::is_kebab(&name.value) {
                diags.error("name", name.span, format!("`{}` is not a valid name", name.value)).help("use kebab-case");
            }
            let Some(spec) = spec(&world.lab) else { continue };
            let (weight, settle) = (world.weight.unwrap_or(1), world.settle.map_or(SETTLE, Duration::from));
            let group = world.hosts.as_ref().or(fields.hosts.as_ref());
            let members = spec.hosts.iter().filter(|host| group.is_none_or(|group| host.groups.contains(group)));
            let hosts: Vec<String> = members.map(|host| host.name.clone()).collect();
            if let Some(group) = group.filter(|_| hosts.is_empty()) {
                let message = format!("the lab `{}` has no host in the group `{}`", name.value, group.value);
                diags.error("unknown-hosts", group.span, message).and(name.span, "this lab");
            }
            let answers = fields.answers.clone().into_iter().chain(world.answers).collect();
            let written = Value::from_tree(&world.lab).to_json();
            let (service, params) = (world.service.unwrap_or_else(|| fields.service.clone()), world.params);
            let process = world.process.or_else(|| fields.process.clone()).unwrap_or_else(|| fields.service.clone());
            let data = world.data.unwrap_or_else(|| fields.data.clone());
            let (port, inventory) = (world.port, world.inventory);
            let world = World {
                spec,
                written,
                hosts,
                weight,
                settle,
                answers,
                params,
                inventory,
                service,
                process,
                data,
                port,
            };
            labs.insert(name.value, world);
        }
        let mut faults = IndexMap::new();
        for (name, rule) in fields.faults.value {
            let Some(kind) = Kind::named(&name.value) else {
                let known = Kind::all().map(Kind::name).collect::<Vec<_>>().join(", ");
                diags
                    .error("wrong-value", name.span, format!("no fault `{}`", name.value))
                    .help(format!("available: {known}"));
                continue;
            };
            let RuleFields { weight, causes, loses_writes, path, port, command, repair } = rule.unwrap_or_default();
            for (key, is_needed, is_given) in [
                ("port", kind == Kind::BlockPort, port.is_some()),
                ("command", matches!(kind, Kind::BadSetting | Kind::Load), command.is_some()),
                ("repair", kind == Kind::BadSetting, repair.is_some()),
            ] {
                if is_needed != is_given {
                    let (code, verb) = if is_needed { ("missing-key", "needs") } else { ("wrong-value", "takes no") };
                    diags.error(code, name.span, format!("the fault `{}` {verb} `{key}`", name.value));
                }
            }
            faults
                .insert(kind, Rule { weight: weight.unwrap_or(1), causes, loses_writes, path, port, command, repair });
        }
        for (what, span, any) in [
            ("lab", fields.labs.span, labs.values().any(|world| world.weight > 0)),
            ("fault", fields.faults.span, faults.values().any(|rule| rule.weight > 0)),
        ] {
            if !any && !span.is_nowhere() && !diags.has_errors_within(span) {
                diags.error("wrong-value", span, format!("expected at least one {what} with a weight above 0"));
            }
        }
        let patience = fields.patience.map_or(PATIENCE, Duration::from);
        let Fields { area, wait_on, decide_on, fails_without: vital, commands, .. } = fields;
        Self { labs, area, faults, wait_on, decide_on, vital, patience, commands }
    }

    /// Reports the mistakes of its commands and answers, in each lab.
    pub(in crate::lab) fn check_texts(&self, sources: &Sources, diags: &Diagnostics) {
        for world in self.labs.values() {
            let of_faults = self.faults.values().flat_map(|rule| rule.command.iter().chain(&rule.repair));
            Texts::foreseen(world).check(self.commands.all().chain(of_faults), sources, diags);
        }
    }

    /// Reads an outage from the words in which it is shown.
    pub fn outage(&self, words: &str) -> Result<Outage, NoOutage> {
        let (lab, faults) = words.split_once(':').ok_or(NoOutage::Form)?;
        let all = &self.labs.get(lab).ok_or_else(|| unknown("lab", lab, self.labs.keys()))?.hosts;
        let mut outage = Outage { lab: lab.to_owned(), before: Vec::new(), during: None };
        for fault in faults.split(';').map(str::trim).filter(|fault| !fault.is_empty()) {
            match fault.strip_prefix('@') {
                None => outage.before.push(self.hit(fault, all)?),
                Some(rest) => {
                    let (when, fault) = rest.split_once(' ').ok_or(NoOutage::Form)?;
                    let when = When::named(when).filter(|_| outage.during.is_none());
                    outage.during = Some((when.ok_or(NoOutage::Form)?, self.hit(fault, all)?));
                }
            }
        }
        Ok(outage)
    }

    fn hit(&self, words: &str, all: &[String]) -> Result<Hit, NoOutage> {
        let (name, named) = words.split_once(' ').ok_or(NoOutage::Form)?;
        let kind = Kind::named(name).filter(|kind| self.faults.contains_key(kind));
        let kind = kind.ok_or_else(|| unknown("fault", name, self.faults.keys().map(|kind| kind.name())))?;
        let named: Vec<&str> = named.split_whitespace().collect();
        let known: Vec<String> =
            all.iter().cloned().chain(roles(all.len()).filter(|role| !all.contains(role))).collect();
        if let Some(other) = named.iter().find(|name| !known.iter().any(|host| host == **name)) {
            return Err(unknown("host", other, known.iter()));
        }
        let hosts: Vec<String> = known.into_iter().filter(|host| named.contains(&host.as_str())).collect();
        if kind.has_sides() && hosts.len() >= all.len() {
            return Err(NoOutage::OneSide);
        }
        Ok(Hit { kind, hosts })
    }
}

#[cfg(test)]
impl Random {
    /// The labs `one` and `three`, with hosts from `h-1` on, and all faults. A fault's name is its cause.
    pub(super) fn example() -> Self {
        let world = |n| World {
            spec: Spec::numbered("h", n, "all-of-them"),
            written: serde_json::json!({ "kit": "bare", "hosts": { format!("h-[1:{n}]"): null } }),
            hosts: (1..=n).map(|n| format!("h-{n}")).collect(),
            weight: 1,
            settle: SETTLE,
            answers: Answers::new(),
            params: IndexMap::new(),
            inventory: None,
            service: "db".to_owned(),
            process: "db".to_owned(),
            data: "/data".to_owned(),
            port: None,
        };
        let put = || text::Sp::new("put {{host.name}}".to_owned(), crate::base::span::Span::NOWHERE);
        let rule = |kind: Kind| Rule { weight: 1, causes: vec![kind.name().to_owned()], ..Rule::default() };
        Self {
            labs: [("one".to_owned(), world(1)), ("three".to_owned(), world(3))].into(),
            area: None,
            faults: Kind::all().map(|kind| (kind, rule(kind))).collect(),
            wait_on: Vec::new(),
            decide_on: vec!["decide".to_owned()],
            vital: Vital::Majority,
            patience: PATIENCE,
            commands: Commands {
                setup: None,
                write: put(),
                read: put(),
                update: Some(put()),
                delete: Some(put()),
                leads: Some(put()),
                kept: Some(put()),
                stored: put(),
                follows: Some(put()),
                state: Some(put()),
                settings: Some(put()),
                unlock: None,
                log: None,
            },
        }
    }

    /// The value of a drill's key, and the findings about it.
    pub(super) fn parse(random: &str) -> (Self, Vec<String>) {
        let (mut sources, diags) = (Sources::default(), Diagnostics::new());
        let head = "drill: a\nrunbook: b\nlab: { kit: bare, hosts: { a: } }\nfaults: []\n";
        let source = sources.add("drill", format!("{head}random: {random}"));
        let drill = crate::lab::drill::Drill::parse(source, text::built_in::ROOT.as_ref(), &mut sources, &diags);
        let findings: Vec<String> = diags.into_sorted().into_iter().map(|finding| finding.message).collect();
        (drill.and_then(|drill| drill.random).unwrap_or_else(|| panic!("{findings:?}")), findings)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrong_words_are_refused() {
        for (words, why) in [
            ("three", "expected `LAB:"),
            ("two: kill h-1", "no lab `two`; available: one, three"),
            ("one: kill", "expected `LAB:"),
            ("one: melt h-1", "no fault `melt`"),
            ("one: kill h-2", "no host `h-2`; available: h-1"),
            ("one: partition h-1", "its other side"),
            ("one: @0 kill h-1", "expected `LAB:"),
            ("one: @1 kill h-1; @2 kill h-1", "at most one"),
        ] {
            let error = Random::example().outage(words).unwrap_err().to_string();
            assert!(error.contains(why), "{words}: {error}");
        }
    }

    #[test]
    fn fault_needs_its_own_keys() {
        let (_, findings) = Random::parse(
            "{ labs: { one: { lab: { kit: bare, hosts: { a: } } } }, service: s, data: /d,
               faults: { block_port: , bad_setting: { command: x }, kill: { port: 1 } },
               commands: { write: x, read: x, stored: x } }",
        );
        let expected = ["`block_port` needs `port`", "`bad_setting` needs `repair`", "`kill` takes no `port`"];
        assert_eq!(findings, expected.map(|end| format!("the fault {end}")));
    }
}
