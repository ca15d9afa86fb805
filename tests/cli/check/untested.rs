//! The line on a version with which no built-in runbook has run.

use std::sync::Arc;

use refloat::base::clock::SystemClock;
use refloat::base::secret::Redactor;
use refloat::journal::{DrillResult, Journal};

use crate::support::{Capture as _, TestEnv, tier};

const BOOK: &str = "runbook: own/wipe
risk: destructive
steps:
  - { id: it, inspect: { system: consul, servers: a, require: settings } }
  - { id: again, inspect: { system: consul, servers: a, require: settings, as: twice } }
  - { id: agree, confirm: { message: Wipe it } }
";
const LINE: &str = "No drill has run with Consul 1.22: `refloat drill consul/quorum-loss`.";

#[tokio::test]
async fn newer_version_is_named_until_a_drill_passes() {
    let env = TestEnv::with_runbook(BOOK).folded();
    // the host must not see the servers of other tests
    let has_namespaces = env.program("unshare", &["-Urpf", "--mount-proc", "true"]).capture().success();
    if !tier("namespaces", has_namespaces.then_some(()).ok_or("no namespaces for processes".to_owned())) {
        return;
    }
    let command =
        format!("[ unshare, -Urpf, --mount-proc, env, \"PATH={}:/usr/bin:/bin\" ]", env.mkdir("bin").display());
    env.write("i.yaml", &format!("inventory: t\nhosts: {{ a: {{ connect: {{ via: exec, command: {command} }} }} }}\n"));
    env.write("bin/consul", "#!/bin/sh\necho Consul v1.22.4\n");
    env.chmod("bin/consul", 0o755);
    env.write("mild.yaml", &BOOK.replace("own/wipe", "own/mild").replace("destructive", "reversible"));
    let lines = |code, line: &str| env.ends(code, line).all().matches(LINE).count();
    let in_question = |file: &str| env.ends(4, &format!("run {file} -i i.yaml")).all().contains(&format!("    {LINE}"));
    assert_eq!(lines(0, "check r.yaml mild.yaml -i i.yaml"), 1);
    assert!(in_question("r.yaml") && !in_question("mild.yaml"));

    let journal =
        Journal::open(&env.path("state"), Arc::new(SystemClock::default()), Redactor::default()).expect("opens");
    let drill = |version: &str, as_expected, recovered| DrillResult {
        untested: vec![version.to_owned()],
        as_expected,
        recovered,
        ..DrillResult::default()
    };
    for other in
        [drill("Consul 1.22", false, true), drill("Consul 1.22", true, false), drill("Consul 1.21", true, true)]
    {
        journal.add_drill(&other).await.expect("stored");
    }
    assert!(in_question("r.yaml"));
    journal.add_drill(&drill("Consul 1.22", true, true)).await.expect("stored");
    assert_eq!([lines(0, "check r.yaml -i i.yaml"), lines(4, "run r.yaml -i i.yaml")], [0, 0]);
}
