//! `refloat alert`, and the nightly check of a runbook with `alert`.

use serde_json::{Value, json};

use crate::support::{Capture as _, CommandOutput, TestEnv};

const INVENTORY: &str = "
inventory: shop
connect: { via: exec, command: [ env, 'N={{name}}' ] }
hosts:
  web-1: { address: 10.0.0.1, vars: { known_as: [ web-1.example.com ] } }
  web-2: { address: 'fd00::2' }
  web-3: { address: 10.0.0.3, vars: { known_as: 'three.example.com:9100' } }
  web-4: { address: 10.0.0.3 }
  db-1: { address: 10.0.0.9 }
groups: { web: { hosts: 'web-*' } }
";

const HEAD: &str = "
runbook: web/full
risk: reversible
alert: { match: { alertname: Full }, params: { host: labels.instance, name: labels.name } }
params:
  host: { type: host, of: web }
  name: { type: string }
  size: { type: int }
defaults: { hosts: host }
";

const SYMPTOM: &str = "id: full, symptom: { path: 'HERE/{{host.name}}.full' }";
const CHANGE: &str = "id: clean, title: Clean up, run: 'touch HERE/changed', undo: none";

/// `SEE(x)` is a look that notes x in the file `seen`.
fn env(steps: &[&str]) -> TestEnv {
    let env = TestEnv::local();
    env.write("inventory.yaml", INVENTORY);
    write(&env, "full", HEAD, steps);
    env
}

fn write(env: &TestEnv, name: &str, head: &str, steps: &[&str]) {
    let see = regex::Regex::new(r"SEE\(([^)]*)\)").expect("a pattern");
    let steps = steps.iter().map(|step| format!("  - {{ {step} }}\n")).collect::<Vec<_>>().concat();
    let steps = see.replace_all(&steps, "look: 'echo $1 | tee -a HERE/seen'");
    let text = format!("{head}\nsteps:\n{steps}").replace("HERE", &env.root().display().to_string());
    env.write(&format!("runbooks/web/{name}.yaml"), &text);
}

fn alert(env: &TestEnv, instance: &str, name: &str) -> CommandOutput {
    let instance = format!("instance={instance}");
    let name = format!("name={name}");
    env.refloat(&["alert", "--output=json", "alertname=Full", &instance, &name, "size=1", "host=db-1"])
}

fn found(env: &TestEnv, instance: &str, name: &str) -> Value {
    let said = alert(env, instance, name);
    serde_json::from_str::<Value>(&said.out).unwrap_or_else(|_| panic!("{said:?}"))["runbooks"][0].take()
}

fn seen(env: &TestEnv) -> String {
    env.read("seen").split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn alert_looks_at_its_host() {
    let env = env(&[SYMPTOM, "SEE({{host.name}} {{params.name}})", CHANGE, "SEE(later)"]);
    env.write("web-2.full", "");
    let sick = found(&env, "web-2:9100", "a");
    assert_eq!((&sick["verdict"], &sick["params"]), (&json!("present"), &json!({ "host": "web-2", "name": "a" })));
    assert_eq!((&sick["shown"][0]["text"], &sick["next"]), (&json!("web-2 a"), &json!("Clean up")));
    let well = found(&env, "web-1", "b");
    assert_eq!((&well["verdict"], &well["next"]), (&json!("absent"), &Value::Null));
    assert_eq!(seen(&env), "web-2 a web-1 b");
    assert!(!env.path("changed").exists());
    let said = env.ends(0, "alert alertname=Full instance=web-2 name=a");
    said.is(0, "symptom present");
    said.is(0, "refloat run web/full -i inventory.yaml -p host=web-2 -p name=a\n");
    env.ends(6, "runs").is(6, "nothing was run yet");
}

#[test]
fn label_names_one_host() {
    let env = env(&["SEE({{host.name}})"]);
    for (label, host) in [
        ("10.0.0.1", "web-1"),
        ("10.0.0.1:9100", "web-1"),
        ("WEB-1.example.com.:443", "web-1"),
        ("[fd00:0::2]:9100", "web-2"),
        ("fd00::2", "web-2"),
        ("web-4:9100", "web-4"),
        ("three.example.com", "web-3"),
    ] {
        assert_eq!(found(&env, label, "a")["params"]["host"], host, "{label}");
    }
    env.write("seen", "");
    for label in ["web", "all", "web-*", "web[0]", "web-1,web-2", "web-1:web-2", "[\"web-1\"]", "controller", "db-1"] {
        assert_eq!(found(&env, label, "a")["verdict"], "no_such_host", "{label}");
    }
    alert(&env, "10.0.0.3:9100", "a").is(4, "is the address of web-3 and web-4");
    alert(&env, "web-1", "-rf").is(4, "begins with a dash");
    alert(&env, "", "a").is(4, "the label `instance` is missing");
    assert_eq!(seen(&env), "");
}

#[test]
fn labels_stay_text() {
    let env = env(&["look: 'printf %s {{params.name}}'"]);
    let made = env.path("made").display().to_string();
    for name in [format!("$(touch {made})"), format!("'; touch {made} #"), "{{run.id}}".into(), "a \"b\" *".into()] {
        assert_eq!(found(&env, "web-1", &name)["shown"][0]["text"], name.as_str());
    }
    assert!(!env.path("made").exists());
}

#[test]
fn looks_end_where_a_run_would_wait_or_end() {
    let skipped = format!("when: 'false', {CHANGE}");
    let inside = "steps: [ { confirm: { message: Go on } }, { SEE(inside) } ], always: [ { SEE(always) } ]";
    for (step, looks) in [
        ("confirm: { message: Go on }", "first"),
        ("manual: Do it", "first"),
        (inside, "first"),
        ("use: { runbook: web/asks }", "first"),
        ("require: { path: HERE/never }", "first"),
        ("require: { that: params.size > 0 }", "first"),
        ("when: 'true', end: { as: done }", "first"),
        ("when: 'int(params.name) > 0', steps: [ { confirm: { message: Go on } } ]", "first"),
        ("use: { runbook: web/done }", "first last"),
        ("when: 'false', end: { as: done }", "first last"),
        ("look: 'false'", "first last"),
        ("SEE({{params.size}})", "first last"),
        (&skipped, "first last"),
    ] {
        let env = env(&["SEE(first)", "when: 'true', note: Read on", step, "SEE(last)"]);
        write(&env, "asks", "runbook: web/asks\nrisk: read-only", &["confirm: { message: Go on }"]);
        let done = ["when: 'true', end: { as: done }", "hosts: controller, SEE(part)"];
        write(&env, "done", "runbook: web/done\nrisk: read-only", &done);
        let found = found(&env, "web-1", "a");
        assert_eq!((seen(&env).as_str(), &found["said"][0]), (looks, &json!("Read on")), "{step}: {found}");
    }
}

#[test]
fn rehearsal_is_not_used_for_an_alert() {
    let env = env(&[]);
    let head = format!("{HEAD}rehearse: {{ params: {{ host: web-1, name: x, size: 5 }} }}");
    write(&env, "full", &head, &["symptom: { that: params.size > 1 }", "SEE({{host.name}})"]);
    let found = found(&env, "web-2", "a");
    assert_eq!((&found["verdict"], seen(&env).as_str()), (&json!("unknown"), "web-2"));
    assert!(found["reason"].to_string().contains("until `size` is given"), "{found}");
}

#[test]
fn silent_host_gives_no_verdict() {
    for steps in [&[SYMPTOM, "SEE(a)"][..], &["SEE(a)"]] {
        let env = env(steps);
        env.write("inventory.yaml", &INVENTORY.replace("[ env,", "[ 'false',"));
        alert(&env, "web-1", "a").is(6, "\"verdict\": \"unknown\"");
    }
    alert(&env(&["look: 'false'"]), "web-1", "a").is(6, "every look has failed");
    alert(&env(&[CHANGE]), "web-1", "a").is(6, "no symptom and no look");
}

#[test]
fn alert_without_a_runbook_says_what_to_do() {
    let env = env(&["SEE(a)"]);
    env.ends(1, "alert alertname=Ful").is(1, "did you mean `Full`?");
    env.ends(2, "alert instance=web-1").is(2, "add alertname=NAME");
    env.ends(2, "alert Full").is(2, "alertname=");
    write(&env, "full", &HEAD.replace("alertname: Full", "alertname: Full, env: prod"), &["SEE(a)"]);
    env.ends(1, "alert alertname=Full env=test").is(1, "web/full needs env=prod");
}

#[test]
fn nightly_check_invents_no_value() {
    let env = env(&[
        SYMPTOM,
        "id: see, SEE({{params.name}})",
        "confirm: { message: 'Clean {{targets.host.one.name}}?' }",
        CHANGE,
    ]);
    env.write("web-1.full", "");
    let check: Value = serde_json::from_str(&env.ends(0, "check web/full --output json").out).expect("JSON");
    let check = &check["checks"][0]["check"];
    assert_eq!((&check["ready"], &check["symptom"], seen(&env).as_str()), (&json!(true), &json!("unknown"), ""));
    env.ends(0, "check web/full").is(0, "unknown until `host` is given");
    let unchecked = check["unchecked"].as_array().expect("a list").iter().filter(|one| one["code"] == "no-alert");
    assert_eq!(unchecked.map(|one| &one["step"]).collect::<Vec<_>>(), ["full", "see", "clean"]);
    env.ends(0, "check").is(0, "3 steps unchecked");
    env.ends(0, "report").is(0, "web/full");
    env.ends(3, "run web/full -i inventory.yaml").is(3, "param `host` has no value");
}

#[test]
fn nightly_check_asks_all_hosts_that_an_alert_may_name() {
    for step in ["look: 'no-such-program {{params.name}}'", "run: 'no-such-program {{params.name}}', undo: none"] {
        let said = env(&[step]).ends(1, "check web/full");
        said.is(1, "no-such-program");
        assert!(said.out.contains("web-4") && !said.out.contains("db-1"), "{said:?}");
    }
}

#[test]
fn nightly_check_is_blocked_if_no_host_answers() {
    let env = env(&[SYMPTOM, "SEE(a)"]);
    env.write("inventory.yaml", &INVENTORY.replace("'fd00::2'", "'fd00::2', connect: { command: [ 'false' ] }"));
    env.ends(0, "check web/full").is(0, "the host cannot be asked");
    env.write("inventory.yaml", &INVENTORY.replace("[ env,", "[ 'false',"));
    env.ends(1, "check web/full").is(1, "ready: no");
}

#[test]
fn nightly_check_counts_the_steps_behind_use_and_pick() {
    let env = env(&[
        "use: { runbook: web/inner, params: { at: host } }",
        "pick: { peer: { from: 'web:!host' } }",
        "hosts: peer, SEE(peer)",
    ]);
    let head = "runbook: web/inner\nrisk: reversible\nparams: { at: { type: host } }\ndefaults: { hosts: at }";
    write(&env, "inner", head, &[SYMPTOM, CHANGE]);
    let said = env.ends(0, "check web/full");
    said.is(0, "symptom: unknown");
    said.is(0, "unchecked: 3 steps");
    env.write("inventory.yaml", &INVENTORY.replace("[ env,", "[ 'false',"));
    env.ends(1, "check web/full").is(1, "ready: no");
}

#[test]
fn partial_symptom_says_that_a_run_is_refused() {
    let env = env(&[&format!("hosts: web, {SYMPTOM}")]);
    env.write("web-2.full", "");
    alert(&env, "web-1", "a").is(0, "It holds on web-2, but not for all");
}

#[test]
fn label_chooses_no_code_and_no_host() {
    let validate = |steps: &[&str]| {
        let env = env(&[]);
        let vars = "vars: { base: { type: string, default: 'http://{{params.name}}' } }";
        write(&env, "full", &format!("{HEAD}{vars}"), steps);
        let head = "runbook: web/get\nrisk: read-only\nparams: { at: { type: string } }";
        write(&env, "get", head, &["hosts: controller, look: { a: { http: '{{params.at}}' } }"]);
        env.line("validate runbooks/web/full.yaml").capture().all().matches("foreign-label").count()
    };
    // the default of `base` is one
    for steps in [
        &["look: 'ls {{raw(params.name)}}'"][..],
        &["look: { a: { http: 'http://{{params.name}}/health' } }"],
        &["look: { a: { http: 'http://db.{{params.name.lower()}}.svc' } }"],
        &["look: { a: { http: '{{vars.base}}/health' } }"],
        &["look: { a: { port: '{{params.name}}:80' } }"],
        &["look: 'curl -s https://{{params.name}}/health'"],
        &["look: 'curl -fsS -m 3 {{params.name}}'"],
        &["look: 'wget --spider \"{{params.name}}\"'"],
        &["look: 'kubectl -n a exec app -- {{params.name}}'"],
        &["look: 'timeout 5 /etc/init.d/{{params.name}} status'"],
        &["env: { U: '{{params.name}}' }, look: 'curl \"http://$U/\"'"],
        &["look: 'U={{params.name}}; curl -s \"${U}\"'"],
        &["env: { CONSUL_HTTP_ADDR: '{{params.name}}' }, look: consul members"],
        &["sudo: '{{params.name}}', look: id"],
        &["look: 'sh {{params.name}}'"],
        &["look: 'uptime; {{params.name}} status'"],
        &["look: { a: { command: { argv: [ '{{params.name}}', status ] } } }"],
        &["id: it, set: { a: '{{params.name}}', b: x }", "look: 'ls {{raw(outputs.it.a)}} {{raw(outputs.it.b)}}'"],
        &["for_each: 'params.name.split(\",\")', look: 'ls {{raw(item)}}'"],
        &["file: { path: /tmp/a, content: '{{#each params.name.split(\",\")}}{{raw(this)}}{{/each}}' }"],
        &["use: { runbook: web/get, params: { at: '{{params.name}}' } }"],
    ] {
        assert_eq!(validate(steps), 2, "{steps:?}");
    }
    for step in [
        "look: { a: { http: 'http://{{host.address}}/pods/{{params.name}}?q={{params.name}}' } }",
        "look: 'curl -s -H {{params.name}} localhost/{{params.name}} | grep -F {{params.name}}'",
        "look: 'ls {{raw(params.size)}}'",
        "env: { POD: '{{params.name}}' }, look: 'kubectl logs \"$POD\"; curl \"localhost/$POD\"'",
        "look: 'curl -H \"Pod: {{params.name}}\" localhost'",
        "look: 'kubectl exec {{params.name}} -- grep {{params.name}} /log; docker exec -it {{params.name}} df'",
    ] {
        assert_eq!(validate(&[step]), 1, "{step}");
    }
}

const RULES: &str = "
groups:
  - name: hosts
    rules:
      - { record: 'job:up', expr: sum(up) }
      - { alert: Full, expr: 'max by (instance) (used) > 0.9', labels: { name: data } }
      - { alert: Slow, expr: latency > 1 }
";

#[test]
fn a_query_that_cannot_be_read_is_named() {
    let env = TestEnv::with_runbook("");
    env.write(
        "runbooks/a/b.yaml",
        "runbook: a/b\nrisk: read-only\nalert: { match: { alertname: Loud } }\nsteps: [ { id: a, note: It is loud. } ]\n",
    );
    let rule = r#"{ alert: Loud, expr: 'sum by (job) (rate({app="a"} |= "error" [5m])) > 1' }"#;
    env.write("rules.yml", &format!("groups: [ {{ name: logs, rules: [ {rule} ] }} ]\n"));
    let said = env.ends(0, "alert --rules rules.yml").out;
    assert!(said.contains("cannot read the query of `Loud`") && said.contains("fits the other rules"), "{said}");
}

#[test]
fn rules_are_compared_with_runbooks() {
    let env = env(&["SEE(a)"]);
    let compare = |code, rules: &str| {
        env.write("rules.yml", rules);
        let said = env.ends(code, "alert --output json --rules rules.yml");
        serde_json::from_str::<Value>(&said.out).expect("JSON")
    };
    let fine = json!({ "alerts": 2, "without_runbook": ["Slow"], "misfits": [], "unread": [] });
    assert_eq!(compare(0, RULES), fine);
    let object = format!("---\nkind: Namespace\n---\nkind: PrometheusRule\nspec:{}", RULES.replace('\n', "\n  "));
    assert_eq!(compare(0, &format!("\u{feff}{}", object.replace('\n', "\r\n"))), fine);
    assert_eq!(compare(1, &RULES.replace("Full", "Fully"))["misfits"][0]["alert"], "Full");
    assert_eq!(compare(1, &RULES.replace("(instance)", "(node)"))["misfits"][0]["label"], "instance");
    assert_eq!(compare(1, &RULES.replace("name: data", "team: a"))["misfits"][0]["label"], "name");
    let passed = RULES.replace("name: data", "name: '{{ $labels.device }}'");
    assert_eq!(compare(1, &passed)["misfits"][0]["label"], "name");
    env.write("prometheus.yml", "global: { external_labels: { name: shop } }");
    env.ends(0, "alert --rules rules.yml prometheus.yml").is(0, "1 of 2 alerts with a runbook");
    env.ends(3, "alert --rules inventory.yaml").is(3, "has no `groups` of rules");
    env.ends(3, "alert --rules prometheus.yml").is(3, "no alerting rule");
}
