//! Tests each kind of guard on hosts for which it holds, fails, or is unknown.

use std::sync::Arc;

use super::*;
use crate::StepLogin;
use crate::fleet::{Fleet, NoLink};
use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::span::Sources;
use refloat_base::task::join_all;
use refloat_inventory::Selector;
use refloat_template::{EvalError, ReadError, Scope, ScopeBase, ScopeValue, Value};
use refloat_text as text;
use refloat_transport::Link;
use refloat_transport::silences::{PortPatience, SilentPorts};

/// Hosts named after their number: `n1 n2 n2b n9 late`. None has a link.
struct Hosts;

struct Eyes<'a>(Option<&'a str>);

impl Scope for Eyes<'_> {
    fn read(&self, _: ScopeBase<'_>, path: &[&str]) -> Result<ScopeValue, ReadError> {
        match (path, self.0) {
            (["vars", "n", ..], Some("late")) => Ok(ScopeValue::new(Value::unknown("start"), 2)),
            (["vars", "n", ..], Some(host)) => {
                let digits: String = host.chars().filter(char::is_ascii_digit).collect();
                Ok(ScopeValue::new(Value::Int(digits.parse().expect("a number")), 2))
            }
            _ => Err(ReadError::NeedsHost { path: path.join(".") }),
        }
    }
}

impl Fleet for Hosts {
    fn resolve(&self, selector: &Selector) -> Result<Vec<String>, Diagnostic> {
        match selector.text().as_str() {
            "none" => Ok(Vec::new()),
            "nobody-knows" => Err(Diagnostic::placeless("unknown-hosts", "no such target")),
            hosts => Ok(hosts.split(':').map(str::to_owned).collect()),
        }
    }

    fn scope<'a>(&'a self, host: Option<&'a str>, _: Option<Value>) -> Box<dyn Scope + Send + Sync + 'a> {
        Box::new(Eyes(host))
    }

    fn link(&self, _: &str) -> Result<Arc<dyn Link>, NoLink> {
        Err(NoLink::NotConnected)
    }

    fn login(&self, _: &crate::fleet::Placement) -> Result<StepLogin, EvalError> {
        Ok(StepLogin::default())
    }

    fn address(&self, host: &str) -> (String, u16) {
        (host.to_owned(), 22)
    }

    fn inventory(&self) -> Vec<String> {
        vec!["n1".to_owned(), "other".to_owned()]
    }

    fn silences(&self) -> &SilentPorts {
        unreachable!("there is no link to look from")
    }

    fn patience(&self) -> PortPatience {
        PortPatience::Full
    }
}

fn decode(yaml: &str) -> (Vec<Guard>, Vec<String>) {
    let mut sources = Sources::default();
    let source = sources.add("guards", yaml);
    let diags = Diagnostics::new();
    let tree = text::parse(source, yaml, &diags).expect("yaml");
    let guards = Guard::decode_all(&tree, &diags);
    (guards, diags.sorted().iter().map(|d| format!("{}: {}", d.code, d.message)).collect())
}

async fn judged(yaml: &str) -> GuardJudgement {
    let (guards, wrong) = decode(yaml);
    assert!(wrong.is_empty() && guards.len() == 1, "{yaml}: {wrong:?}");
    judge(&guards[0], &Hosts, None).await
}

#[tokio::test]
async fn the_table() {
    use GuardTruth::{Fails, Holds, Unknown};
    let rows = [
        ("{ that: gt 2 1 }", Holds),
        ("{ that: gt 1 2 }", Fails),
        ("{ that: [ gt 2 1, gt 1 2 ] }", Fails),
        ("{ that: eq vars.n 1 }", Unknown),
        ("{ that: add 1 1 }", Unknown),
        ("{ every: { hosts: none, that: eq vars.n 1 } }", Holds),
        ("{ every: { hosts: nobody-knows, that: eq vars.n 1 } }", Unknown),
        ("{ every: { hosts: \"n2:n2b\", that: eq vars.n 2 } }", Holds),
        ("{ every: { hosts: \"n1:n2\", that: eq vars.n 2 } }", Fails),
        ("{ every: { hosts: \"n1:n2\", when: gt vars.n 1, that: eq vars.n 2 } }", Holds),
        ("{ every: { hosts: \"n2:late\", that: eq vars.n 2 } }", Unknown),
        ("{ every: { hosts: \"n1:late\", that: eq vars.n 2 } }", Fails),
        ("{ every: { hosts: \"n2:late\", when: eq vars.n 2, that: eq vars.n 2 } }", Unknown),
        ("{ every: { hosts: n1, port: 80 } }", Unknown),
        ("{ every: { hosts: n1, port: 80, optional: true, that: empty result.open } }", Unknown),
        ("{ count: { hosts: none, that: eq vars.n 1, at_least: 1 } }", Fails),
        ("{ count: { hosts: none, that: eq vars.n 1, exactly: 0 } }", Holds),
        ("{ count: { hosts: \"n1:n2:n2b:n9\", that: eq vars.n 2, exactly: 2 } }", Holds),
        ("{ count: { hosts: \"n1:n2:n2b:n9\", that: eq vars.n 2, at_least: 50% } }", Holds),
        ("{ count: { hosts: \"n1:n2:n2b:n9\", that: eq vars.n 2, at_least: \"51%\" } }", Fails),
        ("{ count: { hosts: \"n1:n2:n9\", that: eq vars.n 2, at_most: \"34%\" } }", Holds),
        ("{ count: { hosts: \"n1:n2:n9\", that: eq vars.n 2, at_most: \"33%\" } }", Fails),
        ("{ count: { hosts: \"n2:late\", that: eq vars.n 2, at_least: 1 } }", Holds),
        ("{ count: { hosts: \"n2:late\", that: eq vars.n 2, at_least: 2 } }", Unknown),
        ("{ count: { hosts: \"n1:late\", that: eq vars.n 2, at_least: 2 } }", Fails),
        ("{ count: { hosts: \"n2:late\", that: eq vars.n 2, at_most: 1 } }", Unknown),
        ("{ count: { hosts: \"n2:n2b:late\", that: eq vars.n 2, exactly: 1 } }", Fails),
        ("{ count: { hosts: \"n2:late\", that: eq vars.n 2, exactly: 1 } }", Unknown),
        // an unreachable host is unknown, not failing
        ("{ count: { hosts: n1, port: 80, exactly: 0 } }", Unknown),
        ("{ agree: { hosts: none, value: vars.n } }", Holds),
        ("{ agree: { hosts: \"n2:n2b\", value: vars.n } }", Holds),
        ("{ agree: { hosts: \"n1:n2\", value: vars.n } }", Fails),
        ("{ agree: { hosts: \"n2:n2b:late\", value: vars.n } }", Unknown),
        ("{ agree: { hosts: n1, port: 80, value: result.open } }", Unknown),
        ("{ differ: { hosts: none, value: vars.n } }", Holds),
        ("{ differ: { hosts: \"n1:n2\", value: vars.n } }", Holds),
        ("{ differ: { hosts: \"n1:n2:n2b\", value: vars.n } }", Fails),
        ("{ differ: { hosts: \"n1:late\", value: vars.n } }", Unknown),
        ("{ down: { hosts: none, ports: [ 80 ] } }", Holds),
        ("{ down: { hosts: n1, ports: [ 80 ] } }", Unknown),
        ("{ down: { hosts: n1, ports: [ 80 ], from: none } }", Unknown),
        ("{ up: { hosts: none, ports: [ 80 ] } }", Holds),
        ("{ up: { hosts: n1, ports: [ 80 ], from: none } }", Unknown),
        ("{ up: { hosts: n1, ports: [ 80 ] } }", Unknown),
        ("{ quorum: { hosts: \"n1:n2\", of: \"n1:n2:n9\" } }", Holds),
        ("{ quorum: { hosts: \"n1:n2\", of: \"n1:n2:n2b:n9\" } }", Fails),
        ("{ quorum: { hosts: \"n1:other\", of: \"n1:n2:n9\" } }", Fails),
        ("{ quorum: { hosts: none, of: none } }", Fails),
        ("{ no_quorum: { hosts: none, of: n1 } }", Holds),
        ("{ no_quorum: { hosts: \"n1:n2\", of: \"n1:n2:n9\" } }", Fails),
    ];
    for (yaml, verdict) in rows {
        let judgement = judged(yaml).await;
        assert_eq!(judgement.verdict, verdict, "{yaml}: {:?}", judgement.seen);
        assert!(!judgement.seen.is_empty(), "{yaml}");
        if yaml.contains("hosts: none") && !yaml.contains("count") && !yaml.contains("quorum") {
            assert_eq!(judgement.seen[0].what, "no hosts".into(), "{yaml}");
        }
    }
}

/// A list is judged whole, so that all failures can be shown at once.
#[tokio::test]
async fn all_are_evaluated() {
    let (guards, wrong) = decode("[ { that: gt 1 2 }, { that: eq 1 1 }, { that: gt 3 4, message: \"so it is\" } ]");
    assert!(wrong.is_empty(), "{wrong:?}");
    let judged = join_all(guards.iter().map(|guard| judge(guard, &Hosts, None))).await;
    let verdicts: Vec<_> = judged.into_iter().map(|j| (j.verdict, j.message)).collect();
    let so = Some("so it is".to_owned());
    assert_eq!(verdicts, [(GuardTruth::Fails, None), (GuardTruth::Holds, None), (GuardTruth::Fails, so)]);
}

/// The author's message applies only to a guard that fails.
#[tokio::test]
async fn a_guard_that_cannot_be_judged_has_only_the_reason() {
    for (that, speaks, what) in [
        ("eq vars.n 2", true, "expected"),
        ("eq vars.n \"1\"", false, "write `int(…)` around the string"),
        ("add 1 1", false, "expected true or false"),
    ] {
        let judgement = judged(&format!("{{ every: {{ hosts: n1, that: '{that}' }}, message: too many }}")).await;
        let seen = &judgement.seen[0];
        assert_eq!(seen.speaks(), speaks, "{that}: {seen:?}");
        assert!(seen.what.to_string().contains(what), "{that}: {seen:?}");
    }
}

/// A key that would never be evaluated is an error.
#[test]
fn nothing_is_ignored() {
    for (yaml, code) in [
        ("{ every: { hosts: n1, that: eq vars.n 1, at_least: 1 } }", "unknown-key"),
        ("{ count: { hosts: n1, that: eq vars.n 1, when: eq vars.n 1, at_least: 1 } }", "unknown-key"),
        ("{ quorum: { hosts: n1, of: n1 }, that: eq 1 2 }", "two-guards"),
        ("{ quorum: { hosts: n1, of: n1 }, port: 80 }", "two-guards"),
        ("{ that: eq 1 1, timeout: 3s }", "no-probe"),
        ("{ every: { hosts: n1, that: eq vars.n 1, optional: true } }", "no-probe"),
        ("{ agree: { hosts: n1, value: vars.n, parse: json } }", "no-probe"),
        ("{ port: 80, value: result.open }", "no-effect"),
        ("{ every: { hosts: n1, port: 80, value: result.open } }", "no-effect"),
        ("{ down: { hosts: n1, ports: [] } }", "no-ports"),
    ] {
        let (_, wrong) = decode(yaml);
        assert!(wrong.len() == 1 && wrong[0].starts_with(code), "{yaml}: {wrong:?}");
    }
}

#[tokio::test]
async fn unknown_count_gives_its_cause_once() {
    let judgement = judged("{ count: { hosts: n1, port: 80, exactly: 0 } }").await;
    let said = sentence(judgement.seen.iter().filter(|seen| seen.verdict != GuardTruth::Holds));
    assert_eq!(said.matches("n1:").count(), 1, "{said}");
}
