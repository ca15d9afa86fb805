//! The key `random` of a drill: its labs and its faults.

use std::time::Duration;

use indexmap::IndexMap;

use super::condition::Condition;
use crate::LabSpec;
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_template::Value;
use refloat_text::{self as text, Sp, Tree};

use super::fields::{Commands, RandomFields, Restore, RuleFields, Vital};
use super::outage::{Hit, Kind};
use super::texts::Texts;
use super::words::{RUN, unknown};
use super::world::LabChoice;

const SETTLE: Duration = Duration::from_secs(5);
/// Longer than a step with the default time limit waits for a lost host.
const PATIENCE: Duration = Duration::from_mins(7);

/// The settings from which outages are generated.
#[derive(Clone, Debug)]
pub struct RandomSettings {
    /// The labs to choose from, by name.
    pub labs: IndexMap<String, LabChoice>,
    pub(super) area: Option<String>,
    pub(super) faults: IndexMap<String, Rule>,
    pub(super) conditions: Vec<Condition>,
    pub(super) wait_on: Vec<String>,
    pub(super) decide_on: Vec<String>,
    pub(super) vital: Vital,
    pub(super) patience: Duration,
    pub(super) from_host: bool,
    pub(super) restore: Option<Restore>,
    pub(super) commands: Commands,
}

/// A fault to choose.
#[derive(Clone, Debug)]
pub(super) struct Rule {
    pub(super) kind: Kind,
    /// The labs that can have it; all if it is empty.
    labs: Vec<String>,
    pub(super) weight: u32,
    pub(super) causes: Vec<String>,
    pub(super) loses_writes: bool,
    pub(super) path: Option<String>,
    pub(super) port: Option<u16>,
    pub(super) command: Option<Sp<String>>,
    pub(super) repair: Option<Sp<String>>,
}

impl Rule {
    /// Checks the fields of a fault, and reports all findings.
    fn new(name: &Sp<String>, fields: RuleFields, all: &[&str], diags: &Diagnostics) -> Option<Self> {
        let RuleFields { like, labs, weight, causes, loses_writes, path, port, command, repair } = fields;
        let of_kind = like.as_ref().unwrap_or(name);
        let Some(kind) = Kind::named(of_kind) else {
            let known = Kind::all().map(Kind::name).collect::<Vec<_>>().join(", ");
            diags
                .error("wrong-value", of_kind.span, format!("no fault `{}`", of_kind.value))
                .help(format!("available: {known}; a name of your own needs `like` with one of them"));
            return None;
        };
        let is_word = name.starts_with(char::is_alphabetic) && name.chars().all(|c| c.is_alphanumeric() || c == '_');
        if like.is_some() && (!is_word || name.value == RUN || Kind::named(name).is_some()) {
            diags
                .error("name", name.span, format!("`{}` is not a valid name for a fault with `like`", name.value))
                .help("use a new word in snake_case");
        }
        for (key, is_needed, is_given) in [
            ("port", kind == Kind::BlockPort, port.is_some()),
            ("command", kind.needs_command(), command.is_some()),
            ("repair", kind.needs_repair(), repair.is_some()),
        ] {
            if is_needed != is_given {
                let (code, verb) = if is_needed { ("missing-key", "needs") } else { ("wrong-value", "takes no") };
                diags.error(code, name.span, format!("the fault `{}` {verb} `{key}`", name.value));
            }
        }
        for lab in labs.iter().filter(|lab| !all.contains(&lab.as_str())) {
            diags.error("wrong-value", lab.span, unknown("lab", lab, all.iter()).to_string());
        }
        let labs = labs.into_iter().map(|lab| lab.value).collect();
        let weight = weight.unwrap_or(1);
        Some(Self { kind, labs, weight, causes, loses_writes, path, port, command, repair })
    }
}

impl RandomSettings {
    /// Checks the fields, and reports all findings. `spec` reads a lab.
    pub(crate) fn new(fields: RandomFields, spec: &dyn Fn(&Tree) -> Option<LabSpec>, diags: &Diagnostics) -> Self {
        let all: Vec<&str> = fields.labs.keys().map(|name| name.as_str()).collect();
        let rule = |(name, rule): (Sp<String>, Option<RuleFields>)| {
            Rule::new(&name, rule.unwrap_or_default(), &all, diags).map(|rule| (name.value, rule))
        };
        let faults: IndexMap<String, Rule> = fields.faults.value.into_iter().filter_map(rule).collect();
        let mut labs = IndexMap::new();
        for (name, world) in fields.labs.value {
            if !text::is_kebab(&name.value) {
                diags.error("name", name.span, format!("`{}` is not a valid name", name.value)).help("use kebab-case");
            }
            let Some(spec) = spec(&world.lab) else { continue };
            let weight = world.weight.unwrap_or(1);
            let settle = world.settle.map_or(SETTLE, Duration::from);
            let group = world.hosts.as_ref().or(fields.hosts.as_ref());
            let members = spec.hosts.iter().filter(|host| group.is_none_or(|group| host.groups.contains(group)));
            let hosts: Vec<String> = members.map(|host| host.name.clone()).collect();
            if let Some(group) = group
                && hosts.is_empty()
            {
                let message = format!("the lab `{}` has no host in the group `{}`", name.value, group.value);
                diags.error("unknown-hosts", group.span, message).and(name.span, "this lab");
            }
            let answers = fields.answers.clone().into_iter().chain(world.answers).collect();
            let written = Value::from_tree(&world.lab).to_json();
            let service = world.service.unwrap_or_else(|| fields.service.clone());
            let params = world.params;
            let process = world.process.or_else(|| fields.process.clone()).unwrap_or_else(|| fields.service.clone());
            let data = world.data.unwrap_or_else(|| fields.data.clone());
            let port = world.port;
            let inventory = world.inventory;
            let world = LabChoice {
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
        if let Some(restore) = fields.restore.as_ref()
            && fields.commands.backup.is_none()
        {
            diags.error("missing-key", restore.span, "`restore` needs the command `backup`");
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
        let RandomFields {
            area,
            conditions,
            wait_on,
            decide_on,
            fails_without: vital,
            from_host,
            restore,
            commands,
            ..
        } = fields;
        let restore = restore.map(|restore| restore.value);
        Self { labs, area, faults, conditions, wait_on, decide_on, vital, patience, from_host, restore, commands }
    }

    /// The faults that a lab can have.
    pub(super) fn faults_of(&self, lab: &str) -> impl Iterator<Item = (&String, &Rule)> {
        self.faults.iter().filter(move |(_, rule)| rule.labs.is_empty() || rule.labs.iter().any(|name| name == lab))
    }

    pub(super) fn rule(&self, hit: &Hit) -> Option<&Rule> {
        self.faults.get(&hit.name)
    }

    /// Reports the mistakes of its commands and answers, in each lab.
    pub(crate) fn check_texts(&self, sources: &Sources, diags: &Diagnostics) {
        for (lab, world) in &self.labs {
            let of_faults = self.faults_of(lab).flat_map(|(_, rule)| rule.command.iter().chain(&rule.repair));
            Texts::foreseen(world).check(self.commands.all().chain(of_faults), sources, diags);
        }
    }
}

#[cfg(test)]
impl RandomSettings {
    /// The labs `one` and `three`, with hosts from `h-1` on, and all faults. A fault's name is its cause.
    pub(super) fn example() -> Self {
        let world = |n| LabChoice {
            spec: LabSpec::numbered("h", n, "all-of-them"),
            written: serde_json::json!({ "kit": "bare", "hosts": { format!("h-[1:{n}]"): null } }),
            hosts: (1..=n).map(|n| format!("h-{n}")).collect(),
            weight: 1,
            settle: SETTLE,
            answers: IndexMap::new(),
            params: IndexMap::new(),
            inventory: None,
            service: "db".to_owned(),
            process: "db".to_owned(),
            data: "/data".to_owned(),
            port: None,
        };
        let put = || text::Sp::new("put {{host.name}}".to_owned(), refloat_base::span::Span::NOWHERE);
        let rule = |kind: Kind| {
            let (labs, loses_writes, path, port, command, repair) = Default::default();
            let causes = vec![kind.name().to_owned()];
            Rule { kind, labs, weight: 1, causes, loses_writes, path, port, command, repair }
        };
        Self {
            labs: [("one".to_owned(), world(1)), ("three".to_owned(), world(3))].into(),
            area: None,
            faults: Kind::all().map(|kind| (kind.name().to_owned(), rule(kind))).collect(),
            conditions: Condition::ALL.into(),
            wait_on: Vec::new(),
            decide_on: vec!["decide".to_owned()],
            vital: Vital::Majority,
            patience: PATIENCE,
            from_host: true,
            restore: Some(Restore { causes: Vec::new(), runbook: "restore".to_owned(), params: IndexMap::new() }),
            commands: Commands {
                snapshots: Some(put()),
                backup: Some(put()),
                setup: None,
                write: put(),
                read: put(),
                update: Some(put()),
                delete: Some(put()),
                leads: Some(put()),
                kept: Some(put()),
                stored: put(),
                follows: Some(put()),
                served: None,
                state: Some(put()),
                settings: Some(put()),
                tasks: None,
                unlock: None,
                log: None,
            },
        }
    }

    /// The value of a drill's key, and the findings about it.
    pub(super) fn parse(random: &str) -> (Self, Vec<String>) {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let head = "drill: a\nrunbook: b\nlab: { kit: bare, hosts: { a: } }\nfaults: []\n";
        let source = sources.add("drill", format!("{head}random: {random}"));
        let drill = crate::drill::Drill::parse(source, text::built_in::ROOT.as_ref(), &mut sources, &diags);
        let findings: Vec<String> = diags.into_sorted().into_iter().map(|finding| finding.message).collect();
        (drill.and_then(|drill| drill.random).unwrap_or_else(|| panic!("{findings:?}")), findings)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_faults(faults: &str) -> (RandomSettings, Vec<String>) {
        RandomSettings::parse(&format!(
            "{{ labs: {{ one: &a {{ lab: {{ kit: bare, hosts: {{ a: }} }} }}, tls: *a }}, service: s, data: /d,
               faults: {{ kill: , {faults} }}, commands: {{ write: x, read: x, stored: x }} }}"
        ))
    }

    #[test]
    fn own_fault_stays_in_its_labs() {
        let (random, findings) = with_faults("wrong_key: { like: wrong_setting, labs: [tls], command: x, repair: y }");
        assert_eq!(findings, [""; 0]);
        let words = "tls from a: wrong_key a; run db/restore file=/a=b force=true";
        let outage = random.outage(words).unwrap();
        assert_eq!((outage.before[0].kind, outage.to_string().as_str()), (Kind::WrongSetting, words));
        assert_eq!(random.outage("one: wrong_key a").unwrap_err().to_string(), "no fault `wrong_key`; available: kill");
    }

    #[test]
    fn own_fault_needs_a_kind_and_a_new_name() {
        for (fault, why) in [
            ("melt: ", "no fault `melt`"),
            ("melt: { like: burn }", "no fault `burn`"),
            ("stop: { like: kill }", "`stop` is not a valid name"),
            ("run: { like: kill }", "`run` is not a valid name"),
            ("'a b': { like: kill }", "`a b` is not a valid name"),
            ("stop: { labs: [ssl] }", "no lab `ssl`; available: one, tls"),
        ] {
            let (_, findings) = with_faults(fault);
            assert!(findings.len() == 1 && findings[0].contains(why), "{findings:?}");
        }
    }

    #[test]
    fn fault_needs_its_own_keys() {
        let (_, findings) = RandomSettings::parse(
            "{ labs: { one: { lab: { kit: bare, hosts: { a: } } } }, service: s, data: /d,
               faults: { block_port: , bad_setting: { command: x }, kill: { port: 1 } },
               commands: { write: x, read: x, stored: x } }",
        );
        let expected = ["`block_port` needs `port`", "`bad_setting` needs `repair`", "`kill` takes no `port`"];
        assert_eq!(findings, expected.map(|end| format!("the fault {end}")));
    }
}
