//! Kits that users write, the values that reach a drill, and labs that are used again.

use std::fs;
use std::process::Command;

use super::{Labs, Range};
use crate::support::lab::{namespaces, systemd, web};
use crate::support::{TestEnv, manual};

fn write(range: &Range, name: &str, text: &str) {
    fs::create_dir_all(range.path("texts").join(name).parent().expect("a folder")).expect("a folder");
    range.write(name, text);
}

fn the_kit_of_the_manual(systemd: bool) {
    let range = Range::new();
    let page = manual::read("docs/drills.md");
    let files = ["kits/door/kit.yaml", "door/start.yaml", "door/start.drill.yaml"];
    let blocks = page.blocks().into_iter().filter(|(language, _)| *language == "yaml");
    for (name, (_, text)) in files.iter().zip(blocks) {
        let text = text.replace("kit: door,", &format!("kit: door, systemd: {systemd},"));
        write(&range, &format!("runbooks/{name}"), &text);
    }
    let (said, drill) = range.drill("door/start", "main");
    assert!(said.success() && drill["recovered"] == true, "{}", said.err);
}

#[test]
#[ignore = "needs a lab"]
fn the_kit_of_the_manual_is_drilled() {
    if web() {
        the_kit_of_the_manual(false);
    }
}

#[test]
#[ignore = "needs a lab"]
fn the_same_kit_runs_under_systemd() {
    if web() && systemd() {
        the_kit_of_the_manual(true);
    }
}

#[test]
fn mistakes_of_a_kit_have_positions() {
    let range = Range::new();
    let kit = "kit: db\ngroups: { dbs: }\nfiles:\n  /usr/db: { content: a }\n  /etc/db: { template: db.hbs, hosts: db }\n  \
               /etc/key: { content: '{{values.key}}', owner: db }\nsetup:\n  key: { run: init, output: secret }\n  \
               ready: { hosts: dbs }\nservices:\n  db: { command: db >log }\n";
    write(&range, "runbooks/kits/db/kit.yaml", kit);
    write(&range, "runbooks/kits/db/db.hbs", "a\n{{#if lab.root}}b{{else}}{{host.adress}}{{/if}}\n");
    write(&range, "runbooks/kits/db/settings.yaml", "no: runbook\n");
    write(&range, "runbooks/kits/loop/kit.yaml", "kit: loop\nextends: loop\n");
    let said = range.ends(3, "validate").err;
    for (place, words) in [
        ("db/kit.yaml:4:3", "/usr is not on the disk"),
        ("db/kit.yaml:5:39", "no group `db`"),
        ("db/kit.yaml:6:27", "no `values.key` here"),
        ("db/kit.yaml:6:49", "no user `db`"),
        ("db/kit.yaml:9:3", "either `run` or `until`"),
        ("db/kit.yaml:11:18", "a program and its arguments"),
        ("db/db.hbs:2:28", "did you mean `address`?"),
        ("loop/kit.yaml:2:10", "extends itself"),
    ] {
        assert!(said.contains(place) && said.contains(words), "{place} {words}: {said}");
    }
    assert!(!said.contains("settings.yaml"), "{said}");
    range.ends(3, "lab up --dir lab --kit db");
    assert!(range.ends(2, "lab up --dir lab --kit wep").err.contains("`web`"));
}

#[test]
#[ignore = "needs a lab"]
fn a_missing_program_says_how_to_get_it() {
    let range = Range::new();
    let programs = "programs: { no-db: { package: db-server }, no-tool: { help: build it yourself } }";
    write(&range, "runbooks/kits/db/kit.yaml", &format!("kit: db\n{programs}\n"));
    let mut said = vec![range.refloat(&["doctor"]).out];
    said.extend(namespaces().then(|| range.ends(4, "lab up --dir lab --kit ./runbooks/kits/db").err));
    for said in said {
        assert!(said.contains("no-db, no-tool (build it yourself)") && said.contains("db-server"), "{said}");
    }
}

#[test]
#[ignore = "needs a lab"]
fn a_kit_fetches_once_and_a_failure_shows_no_secret() {
    if !namespaces() {
        return;
    }
    let mut range = Range::new();
    let cache = range.path("cache");
    range.env = range.env.with_var("XDG_CACHE_HOME", cache);
    let kit = "kit: db\nprograms: { db-tool: { fetched: tool } }\nfetch: { script: fetch.sh, from: here }\n\
               values: { key: { run: db-tool } }\nsetup: { init: { run: 'echo bad key {{values.key}} $(db-tool) >&2; false' } }\n";
    write(&range, "kit/kit.yaml", kit);
    write(&range, "kit/fetch.sh", "printf '#!/bin/sh\\necho sesame-1\\n' >tool; chmod 755 tool\n");
    for fetches in [true, false] {
        let said = range.ends(1, "lab up 1 --dir ../tmp/lab --kit ./kit").err;
        assert!(said.contains("kit db: setup.init for db-1") && said.contains("bad key [secret] [secret]"), "{said}");
        assert_eq!(said.contains("fetching db-tool from here"), fetches, "{said}");
        range.nothing_is_left();
    }
    range.chmod("texts/kit/fetch.sh", 0o666);
    assert!(range.ends(4, "lab up 1 --dir ../tmp/lab --kit ./kit").err.contains("fetch.sh is writable"));
}

#[test]
#[ignore = "needs a lab"]
fn consul_is_fetched_from_the_mirror_of_this_machine() {
    let stanzas = "Types: deb\nURIs: http://b.invalid/debian-security\nSuites: x-security\nComponents: main\n\n\
                   Types: deb\n# a comment\nURIs: http://a.invalid/debian\nSuites: x x-updates\nComponents: main\nSigned-By: /k.gpg\n";
    let lines = "# deb http://no.invalid/debian x main\ndeb-src http://no.invalid/debian x main\n\
                 deb http://vendor.invalid/apt stable main\ndeb [arch=amd64] http://a.invalid/debian/ x main contrib\n";
    let ubuntu = "deb [signed-by=/k.gpg] http://a.invalid/ubuntu/ noble main\n";
    for (release, file, text, wanted) in [
        (
            "ID=debian",
            "sources.list.d/a.sources",
            stanzas,
            "deb [signed-by=/k.gpg] http://a.invalid/debian bullseye main",
        ),
        ("", "sources.list", lines, "deb http://a.invalid/debian/ bullseye main"),
        (
            "ID_LIKE=\"ubuntu debian\"",
            "sources.list",
            ubuntu,
            "deb [signed-by=/k.gpg] http://a.invalid/ubuntu/ jammy universe",
        ),
        ("ID=debian", "sources.list", "# empty\n", "apt has no source for it"),
    ] {
        let env = TestEnv::new();
        fs::create_dir_all(env.path("etc/apt/sources.list.d")).expect("a folder");
        env.write("etc/os-release", release);
        env.write(&format!("etc/apt/{file}"), text);
        env.write("apt-get", "#!/bin/sh\ncat consul.list >&2; exit 1\n");
        env.chmod("apt-get", 0o755);
        let mut fetch = Command::new("bash");
        fetch.arg(manual::root().join("runbooks/kits/consul/fetch.sh")).arg(env.path("etc")).current_dir(env.root());
        let said = fetch.env("PATH", format!("{}:/usr/bin:/bin", env.root().display())).output().expect("bash");
        assert_eq!(String::from_utf8_lossy(&said.stderr).trim(), wanted);
    }
}

const KIT: &str = r#"
kit: safe
values:
  card: { hosts: safes, run: "echo card of {{host.name}}", output: public }
groups: { safes: }
files: { /etc/card: { content: "{{values.card}}" } }
setup:
  init: { once: true, run: 'echo "{\"keys\": [\"key-$RANDOM$RANDOM\"]}"', output: secret, parse: json }
  unseal: { run: "echo {{values.init.keys[0]}} >/etc/key" }
"#;

const RUNBOOK: &str = r#"
runbook: safe/open
risk: reversible
params: { token: { type: secret }, size: { type: int }, stuck: { type: host }, by: { type: string } }
targets: { others: "safes:!stuck" }
steps:
  - { id: key, ask: { message: Key? }, sensitive: true }
  - id: open
    hosts: stuck
    sudo: true
    undo: none
    why: it is open for good
    env: { TOKEN: "{{params.token}}", KEY: "{{outputs.key.answer}}" }
    run: |
      test "$KEY $TOKEN" = "$(cat /etc/key) $(cat /var/lib/stuck)"
      cat /var/lib/stuck /etc/key
      rm /var/lib/stuck
outputs: { size: params.size, by: params.by }
"#;

const DRILL: &str = r#"
drill: safe/open
runbook: safe/open
lab: { kit: ./kit, hosts: { "safe-[1:2]": { groups: [ safes ] } } }
setup:
  - id: count
    hosts: safe-1
    sudo: true
    run: echo {{env.SAFE_USER}} >>/var/lib/setups
  - { id: init, hosts: safe-1, sensitive: true, gather: { token: { command: "echo \"tok'en $(cat /etc/key) $$\"" } } }
  - { id: look, hosts: safes, gather: { name: { command: hostname } } }
  - { id: size, hosts: safe-2, gather: { bytes: { command: echo 7, parse: int } } }
params:
  token: "{{outputs.init.token}}"
  size: "{{outputs.size.bytes}}"
  stuck: '{{outputs.look.name["safe-2"]}}'
  by: "{{env.SAFE_USER}}"
answers: { key: "{{values.init.keys}}" }
faults:
  - run: { hosts: stuck, command: "echo {{outputs.init.token}} >/var/lib/stuck" }
  - run: { hosts: others, command: "printf '{{.Text}}' >/var/lib/braces" }
  - wait: 10ms
verify:
  - id: same
    hosts: safe-2
    env: { TOKEN: "{{setup.init.token}}", KEY: "{{values.init.keys[0]}}" }
    run: echo "$TOKEN" | grep -qF "$KEY"
expect:
  outcome: ok
  outputs: { size: "{{outputs.size.bytes}}", by: ada }
  files:
    safe-1: { /var/lib/setups: "ada\n", /var/lib/braces: "{{.Text}}" }
    safe-2: { /etc/card: '{{values.card["safe-2"]}}' }
variants:
  - { name: other-setup, setup: [], params: { token: abcd, size: 1, stuck: safe-1 }, faults: [], verify: [], expect: {} }
  - { name: other-hosts, lab: { kit: ./kit, hosts: { "safe-[1:3]": { groups: [ safes ] } } } }
"#;

fn safe(drill: &str) -> Range {
    let mut range = Range::new();
    range.env = range.env.with_var("SAFE_USER", "ada");
    write(&range, "runbooks/safe/kit/kit.yaml", KIT);
    write(&range, "runbooks/safe/open.yaml", RUNBOOK);
    write(&range, "runbooks/safe/open.drill.yaml", drill);
    range
}

#[test]
#[ignore = "needs a lab"]
fn values_reach_the_run_also_in_a_kept_lab() {
    if !namespaces() {
        return;
    }
    let range = safe(DRILL);
    let labs = Labs(&range);
    let first = range.ends(0, "drill safe/open --variant main --keep -v");
    let lab = labs.all().remove(0);
    assert!(first.out.contains(&format!("--variant main --lab {lab}")), "{}", first.out);
    range.ends(0, &format!("lab --dir {lab} break new-address safe-2"));
    // the drill expects one line in /var/lib/setups
    let again = range.ends(0, &format!("drill safe/open --variant main --lab {lab} -v"));
    for state in ["nothing is reset", "after safe/open: recovered", "safe-2 has moved to 10.66.1.12"] {
        assert!(again.out.contains(state), "{}", again.out);
    }
    let key = range.ends(0, &format!("lab --dir {lab} ssh safe-1 cat /etc/key")).out;
    let shown = [first.out, first.err, again.out, again.err].concat();
    assert!(key.starts_with("key-") && !shown.contains(key.trim()), "{shown}");
    let stored = Command::new("grep")
        .args(["-rlF", key.trim()])
        .arg(crate::support::history::unpacked(&range.path("state")))
        .output()
        .expect("grep");
    assert_eq!(stored.status.code(), Some(1), "{stored:?}");
    for (variant, why) in [("other-setup", "another `setup`"), ("other-hosts", "not safe-1, safe-2, safe-3")] {
        let said = range.ends(4, &format!("drill safe/open --variant {variant} --lab {lab}")).err;
        assert!(said.contains(why), "{said}");
    }
    write(&range, "runbooks/safe/kit/kit.yaml", &KIT.replace("card of", "pass of"));
    assert!(range.ends(4, &format!("drill safe/open --variant main --lab {lab}")).err.contains("has changed"));
}

#[test]
fn wrong_values_are_refused_before_the_lab_starts() {
    for (right, wrong, words) in [
        ("size: \"{{outputs.size.bytes}}\"\n", "size: \"{{outputs.size.byte}}\"\n", "did you mean `bytes`?"),
        ("by: \"{{env.SAFE_USER}}\"", "by: \"{{outputs.init.token}}\"", "the param `by` is not"),
        ("by: \"{{env.SAFE_USER}}\"", "by: \"{{env.SAFE_NOBODY}}\"", "no variable SAFE_NOBODY"),
        ("echo {{env.SAFE_USER}}", "echo {{values.cart}}", "did you mean `card`?"),
        ("wait: 10ms", "wipe_data: { hosts: stuck, path: '{{outputs.init.token}}' }", "only the command of a fault"),
    ] {
        let said = safe(&DRILL.replace(right, wrong)).ends(3, "drill safe/open --variant main").err;
        assert!(said.contains(words), "{said}");
    }
}
