//! Reads a drill file, and merges its variants.

use std::cell::RefCell;
use std::path::Path;
use std::time::Duration;

use indexmap::IndexMap;

use crate::answers::ApproverDecisions;
use crate::random::RandomSettings;
use crate::{HostSpec, Kit, LabManager, LabSpec};
use refloat_base::diag::Diagnostics;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_inventory::Inventory;
use refloat_template::Value;
use refloat_text::{self as text, Sp, Tree};

use super::fault::TimedFault;
use super::fields::{Fields, LabFields};
use super::fill::{CaseTemplate, Inputs};

/// The name of the drill itself, beside those of its variants.
pub const MAIN: &str = "main";

/// A drill file.
#[derive(Clone, Debug)]
pub struct Drill {
    /// `area/name`.
    pub name: Sp<String>,
    /// The name of the runbook.
    pub runbook: Sp<String>,
    /// The drill itself, then its variants.
    pub cases: Vec<DrillCase>,
    /// The settings for generated outages.
    pub random: Option<RandomSettings>,
}

/// A drill or one of its variants.
#[derive(Clone, Debug)]
pub struct DrillCase {
    /// The name of the variant; [`MAIN`] for the drill itself.
    pub name: Sp<String>,
    /// A one-line title.
    pub title: Option<String>,
    /// Its params, answers, faults and expectations.
    pub written: CaseTemplate,
    /// Decisions of simulated approvers, by step and name.
    pub approvals: IndexMap<Sp<String>, ApproverDecisions>,
    /// The lab, if it is valid.
    pub lab: Option<LabSpec>,
    /// The name of its kit.
    pub kit: String,
    /// The steps before the faults.
    pub setup: Vec<Tree>,
    /// The steps that must succeed after the run.
    pub verify: Vec<Tree>,
    /// The time that its faults let pass on purpose.
    pub delay: Duration,
}

impl Drill {
    /// Parses a drill. `None` if it cannot be decoded. A drill that is returned may still have findings.
    pub fn parse(source: SourceId, path: &Path, sources: &mut Sources, diags: &Diagnostics) -> Option<Self> {
        let tree = text::parse(source, &sources.get(source).text, diags)?;
        let fields: Fields = text::decode(&tree, diags)?;
        for name in [&fields.drill, &fields.runbook] {
            if !name.span.is_nowhere() && !name.value.split('/').all(text::is_kebab) {
                diags
                    .error("name", name.span, format!("`{}` is not a valid name", name.value))
                    .help("use kebab-case with slashes, such as `consul/quorum-loss`");
            }
        }
        let kits = RefCell::new((sources, IndexMap::new()));
        let spec = |lab: &LabFields, span| {
            let (sources, kits) = &mut *kits.borrow_mut();
            let known = kits.get(&lab.kit.value).cloned();
            let kit = known.or_else(|| Kit::named(&lab.kit, path, sources, diags));
            kits.extend(kit.clone().map(|kit: Kit| (lab.kit.value.clone(), kit)));
            lab.spec(kit, &fields.drill.value, span, diags)
        };
        let main = DrillCase {
            name: Sp::new(MAIN.to_owned(), fields.drill.span),
            title: fields.title,
            written: CaseTemplate {
                params: fields.params,
                answers: fields.answers,
                faults: fields.faults,
                expect: fields.expect,
            },
            approvals: fields.approvals,
            lab: spec(&fields.lab, fields.lab.span),
            kit: fields.lab.value.kit.value.clone(),
            setup: fields.setup,
            verify: fields.verify,
            delay: Duration::ZERO,
        };
        let mut cases = vec![main.clone()];
        for variant in fields.variants {
            if let Some(before) = cases.iter().find(|case| case.name.value == variant.name.value) {
                let message = format!("duplicate variant `{}`", variant.name.value);
                let what =
                    if before.name.value == MAIN { "this is the name of the drill itself" } else { "first used here" };
                diags.error("same-variant", variant.name.span, message).and(before.name.span, what);
            }
            let mut case = main.clone();
            case.title = None;
            merge(&mut case.written.params, variant.params);
            merge(&mut case.written.answers, variant.answers);
            merge(&mut case.approvals, variant.approvals);
            if let Some(lab) = &variant.lab {
                case.lab = spec(lab, lab.span);
                case.kit.clone_from(&lab.value.kit.value);
            }
            if let Some(setup) = variant.setup {
                case.setup = setup;
            }
            if let Some(faults) = variant.faults {
                case.written.faults = faults;
            }
            if let Some(verify) = variant.verify {
                case.verify = verify;
            }
            case.written.expect = variant.expect.or(case.written.expect);
            case.name = variant.name;
            cases.push(case);
        }
        let of_tree = |lab: &Tree| spec(&text::decode::<LabFields>(lab, diags)?, lab.span);
        let random = fields.random.map(|random| RandomSettings::new(random, &of_tree, diags));
        if let Some(random) = &random {
            random.check_texts(kits.borrow().0, diags);
        }
        for case in &mut cases {
            let filled = Inputs::unknown().fill(&case.written, kits.borrow().0, diags);
            case.delay = filled.faults.iter().map(TimedFault::delay).fold(Duration::ZERO, Duration::saturating_add);
        }
        Some(Self { name: fields.drill, runbook: fields.runbook, cases, random })
    }
}

/// Merges entries; later ones replace earlier ones of the same name.
fn merge<T>(into: &mut IndexMap<Sp<String>, T>, more: IndexMap<Sp<String>, T>) {
    for (name, value) in more {
        into.retain(|known, _| known.value != name.value);
        into.insert(name, value);
    }
}

impl LabFields {
    /// The specification of the lab; reports all findings.
    fn spec(&self, kit: Option<Kit>, drill: &str, span: Span, diags: &Diagnostics) -> Option<LabSpec> {
        let hosts = self.hosts.iter().map(|(name, host)| (name.clone(), host.clone().unwrap_or_default())).collect();
        let mine = Diagnostics::new();
        let inventory = Inventory::simple(drill, &hosts, &mine);
        let wrong = mine.has_errors();
        mine.into_sorted().into_iter().for_each(|finding| diags.push(finding));
        if wrong {
            return None;
        }
        let mut all = Vec::new();
        for (n, host) in inventory.hosts().enumerate() {
            let given = host.address != host.name.as_str();
            let last = u8::try_from(n + 11).unwrap_or(u8::MAX);
            let address = if given { host.address.parse().ok() } else { Some([10, 66, 0, last].into()) };
            let Some(address) = address else {
                let message = format!("`{}` is not an IPv4 address", host.address);
                diags.error("lab", host.span, message).help("remove it, or use one in 10.66.0.0/24");
                return None;
            };
            let vars = host.vars.iter().map(|(name, var)| (name.to_owned(), Value::as_written(&var.written).to_json()));
            let vars = vars.collect();
            all.push(HostSpec { name: host.name.to_string(), address, groups: host.groups.clone(), vars });
        }
        let usual = LabSpec::of(kit?, 0);
        let class = if self.systemd { LabManager::Systemd } else { usual.class };
        let spec = LabSpec { hosts: all, class, ext4: self.ext4, ..usual };
        match spec.check() {
            Ok(()) => Some(spec),
            Err(why) => {
                diags.error("lab", span, why.to_string());
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::DrillHistory;
    use super::super::fault::FaultTime;
    use super::*;
    use refloat_journal::DrillResult;

    const TEXT: &str = "
drill: a/b
runbook: a/c
params: { one: 1, two: 2 }
answers: { gate: \"yes\" }
lab: { kit: bare, hosts: { \"web-[1:2]\": { groups: [ web ], vars: { port: 80 } }, db: { address: 10.66.0.9 } } }
setup: [ { note: x } ]
faults: [ { power_off: web-1 } ]
verify: [ { note: y } ]
variants:
  - name: other
    params: { two: 3, three: 4 }
    lab: { kit: consul, hosts: { c: { groups: [ consul_servers ] } } }
    faults: [ { kill: { hosts: c, process: consul, keep_down: true }, after: start } ]
    verify: []
";

    fn parse(text: &str) -> (Option<Drill>, Vec<String>) {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = sources.add("drill", text);
        let drill = Drill::parse(source, Path::new(text::built_in::ROOT), &mut sources, &diags);
        (drill, diags.into_sorted().into_iter().map(|finding| finding.message).collect())
    }

    #[test]
    fn a_variant_merges_params_and_answers_and_replaces_the_rest() {
        let (drill, findings) = parse(TEXT);
        assert_eq!(findings, [""; 0]);
        let drill = drill.unwrap();
        let [main, other] = drill.cases.as_slice() else { panic!("{drill:#?}") };
        let params = |case: &DrillCase| {
            let text =
                |(name, tree): (&Sp<String>, &Tree)| format!("{}={}", name.value, Value::from_tree(tree).to_json());
            case.written.params.iter().map(text).collect::<Vec<_>>()
        };
        assert_eq!(
            (params(main), params(other)),
            (vec!["one=1".into(), "two=2".into()], vec!["one=1".into(), "two=3".into(), "three=4".into()])
        );
        assert_eq!((main.name.value.as_str(), other.written.answers.len(), other.setup.len()), (MAIN, 1, 1));
        assert_eq!((main.verify.len(), other.verify.len()), (1, 0));
        let first = |case: &DrillCase| {
            Inputs::unknown().fill(&case.written, &Sources::default(), &Diagnostics::new()).faults.remove(0)
        };
        assert_eq!(first(main).when, FaultTime::First);
        assert!(matches!(&first(other).when, FaultTime::After(step) if step.value == "start"));
        assert_eq!(first(other).words, "kill c consul, kept down");
    }

    #[test]
    fn without_a_history_the_faults_tell_which_drill_takes_long() {
        let faults = "[ { wait: 10s }, { slow_start: { hosts: db, process: db, by: 3m } } ]";
        let drill = parse(&format!("{TEXT}  - {{ name: slow, faults: {faults} }}\n")).0.unwrap();
        let seconds = |history: &DrillHistory| -> Vec<u64> {
            drill.cases.iter().map(|case| history.expected_time(&drill, case).as_secs()).collect()
        };
        assert_eq!(seconds(&DrillHistory::default()), [15, 5, 205]);
        let result = DrillResult {
            drill: "a/b".to_owned(),
            variant: "slow".to_owned(),
            as_expected: true,
            recovery_seconds: Some(2.0),
            ..DrillResult::default()
        };
        assert_eq!(seconds(&DrillHistory(vec![result])), [15, 5, 17]);
    }

    #[test]
    fn hosts_have_addresses_in_their_order_unless_they_say_so() {
        let spec = parse(TEXT).0.unwrap().cases[0].lab.clone().unwrap();
        let hosts: Vec<_> = spec.hosts.iter().map(|host| format!("{} {}", host.name, host.address)).collect();
        assert_eq!(hosts, ["web-1 10.66.0.11", "web-2 10.66.0.12", "db 10.66.0.9"]);
        assert_eq!((&spec.hosts[0].groups, &spec.hosts[0].vars["port"]), (&vec!["web".to_owned()], &80.into()));
    }

    #[test]
    fn a_lab_that_cannot_be_is_refused_where_it_stands() {
        for (lab, why) in [
            ("{ kit: consul, hosts: { a: } }", "needs hosts in the group consul_servers"),
            ("{ kit: bare, hosts: { a: { address: nowhere } } }", "not an IPv4 address"),
            ("{ kit: bare, hosts: { A: } }", "not a host name"),
            ("{ kit: web, systemd: true, hosts: { a: } }", "only runit hosts"),
            ("{ kit: bare, hosts: {} }", "1 to 600 hosts"),
        ] {
            let (_, findings) = parse(&format!("drill: a\nrunbook: b\nlab: {lab}\nfaults: []\n"));
            assert!(findings.len() == 1 && findings[0].contains(why), "{lab}: {findings:?}");
        }
    }
}
