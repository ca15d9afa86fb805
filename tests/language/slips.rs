//! Slips that YAML or a shell would misread are refused offline, and valid lookalikes are accepted.

use std::path::PathBuf;

use refloat::base::diag::{Diagnostic, Diagnostics};
use refloat::base::digest::Digest;
use refloat::base::span::{SourceId, Sources};
use refloat::inventory::Inventory;
use refloat::plan::{self, OperatorInputs};
use refloat::runbook::{self, TemplateFiles};
use refloat::template::ShellScript;
use refloat::text::yaml11;

fn book(step: &str) -> String {
    let params =
        "{ dry: { type: bool, default: true }, size: { type: string, values: [ small, large ], default: small } }";
    let first = "{ id: a, hosts: all, run: x, outputs: { all: result.stdout }, undo: none, why: x }";
    let step = step.replace('\n', "\n    ");
    format!(
        "runbook: a/b\nrisk: reversible\nparams: {params}\nsteps:\n  - {first}\n  - id: b\n    hosts: all\n    {step}\n"
    )
}

fn findings(step: &str, inventory: Option<&str>) -> Vec<Diagnostic> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let inventory = inventory.map(|text| sources.add("inventory", text));
    let inventory = inventory.and_then(|id| Inventory::from_sources(&[(id, PathBuf::new())], &sources, &diags));
    let source = sources.add("book", book(step));
    refloat::register();
    if let Some(runbook) = runbook::parse(source, &sources, &diags) {
        runbook::validate(&runbook, &sources, &TemplateFiles::new(), inventory.as_ref(), &diags);
    }
    diags.into_sorted().into_iter().filter(|found| found.code != "reversible-no-undo").collect()
}

/// Each step has one finding, of this code, whose help has these words.
fn reported(rows: &[(&str, &str, &str)]) {
    let is_wrong = |(step, code, help): &&(&str, &str, &str)| !matches!(&findings(step, None)[..], [one] if one.code == *code && one.help.as_deref().unwrap_or_default().contains(help));
    let wrong: Vec<_> = rows.iter().filter(is_wrong).map(|(step, ..)| (step, findings(step, None))).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn accepted(steps: &[&str]) {
    for step in steps {
        assert_eq!(findings(step, None), [], "{step}");
    }
}

#[test]
fn dropped_tag_is_refused() {
    reported(&[
        ("require:\n  command: ! test -e /x", "yaml-sign", "quote it: \"! test -e /x\""),
        ("require: { command: ! test -e /x, message: a }", "yaml-sign", "quote it: \"! test -e /x\""),
        ("require:\n  command: ! |\n    test -e /x", "yaml-sign", "quote it"),
        ("require:\n  command: !\n    test -e /x", "yaml-sign", "quote it"),
        ("require:\n  ! command: test -e /x", "yaml-sign", "quote it"),
        ("require: ! { port: 80 }", "yaml-sign", "quote it"),
        ("require:\n  command: &>/dev/null test -e /x", "yaml-sign", "quote it: \"&>/dev/null test -e /x\""),
        ("note: a\nwhen: ! params.dry", "yaml-sign", "write `not params.dry`"),
        ("note: a\nwhen: ! 'params.dry'", "yaml-sign", "write `not (…)`"),
        ("note: a\nwhen: [ ! eq 1 2 ]", "yaml-sign", "write `not (eq 1 2)`"),
        ("note: a\nwhen:\n  - ! params.dry", "yaml-sign", "write `not params.dry`"),
    ]);
    accepted(&[
        "require: { command: '! test -e /x' }",
        "note: !!str 1.10",
        "note: &a Hello!\nwhy: *a",
        "run: |\n  ! a",
    ]);
}

#[test]
fn ansible_keeps_only_its_own_tags() {
    for (text, is_read) in [
        ("a: ! test -e x", false),
        ("a: [ ! b ]", false),
        ("a: !!binary YQ==", false),
        ("a: !!web b", false),
        ("a: !unsafe '{{ b }}'", true),
        ("a: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  30", true),
        ("a: &b !!str 1\nc: *b", true),
    ] {
        assert_eq!(yaml11::parse(SourceId(0), text).is_ok(), is_read, "{text}");
    }
}

#[test]
fn yaml_drops_no_condition() {
    reported(&[
        ("note: a\nwhen:", "empty-value", "give it a value"),
        ("note: a\nwhen: []", "empty-value", ""),
        ("note: a\nwhen: # params.dry", "empty-value", ""),
        ("require:\n  command: a\n  that:", "empty-value", ""),
        ("require: { read: /a, matches: '' }", "empty-value", ""),
        ("run: a\nverify:", "empty-value", ""),
        ("run: a\nstill: ~", "empty-value", ""),
        ("run: a\nrolling:", "empty-value", ""),
        ("steps: [ { id: c, hosts: , run: a } ]", "empty-value", ""),
        ("confirm: { message: a, approvers: }", "empty-value", ""),
        ("require:\n  read: /a\n  matches: ^node #2", "cut-by-comment", "'^node #2'"),
        ("require:\n  read: /a\n  matches: #2", "cut-by-comment", "'#2'"),
        ("require: { port: 80, port: 81 }", "duplicate-key", ""),
        ("note: a\nwhen: no", "unknown-name", ""),
        ("note: a\nwhen: params.size", "wrong-kind", ""),
        ("note: a\nwhen: ne params.size 010", "kinds-differ", ""),
        ("run: a\nsudo: off", "wrong-type", ""),
    ]);
    accepted(&[
        "require:\n  read: /a\n  matches: ^node # the name",
        "require:\n  read: /a\n  matches: '^node' #name",
        "require:\n  - &guard { port: 80 }\n  - { <<: *guard, port: 81 }",
        "set: { when: , that: [] }",
        "file: { path: /a, json: { hosts: } }",
    ]);
}

#[test]
fn joined_lines_are_refused() {
    reported(&[
        ("require:\n  command:\n    echo looking\n    test -e /x", "joined-lines", "`|`"),
        ("require:\n  command: >\n    # not here\n    test -e /x", "joined-lines", "`|`"),
        ("run: >\n  #!/bin/bash\n  web stop", "joined-lines", "`|`"),
        ("run: 'web drain\n  web stop'", "joined-lines", "`|`"),
        ("run:\n  web stop\n  rm /x", "maybe-joined", "`|`"),
        ("require: { command: '# test -e /x' }", "no-command", ""),
        ("require: { command: { command: '' } }", "no-command", ""),
    ]);
    accepted(&[
        "run: >-\n  rm -f\n  /a\n  /b",
        "run: >\n  test -e /x &&\n  rm /x",
        "run: >\n  docker exec web\n  rm /x",
        "run: >\n  aws s3\n  cp a b",
        "run: >\n  kubectl -n shop\n  set image a b",
        "run: >\n  web drain --wait\n  true",
        "run: |\n  # first\n  echo a\n  test -e /x",
    ]);
}

#[test]
fn guard_that_cannot_fail_is_reported() {
    reported(&[
        ("require: { service: web, that: ne result.state \"active\" }", "never-equal", "running, stopped, absent"),
        ("require: { path: /a, that: ne result.mode \"644\" }", "never-equal", "\"0644\""),
        ("require: { path: /a, that: ne result.kind \"folder\" }", "never-equal", "directory"),
        ("require: { that: ne outcomes.a \"fialed\" }", "never-equal", "\"failed\""),
        ("require: { that: ne params.size \"lrage\" }", "never-equal", "\"large\""),
        ("require: { process: web, matches: master }", "no-effect", "`that`"),
        ("require: { port: 80, optional: true }", "always-holds", "add `that`"),
    ]);
    accepted(&["require: { command: a, parse: json, that: ne result.value.state \"active\" }"]);
}

#[test]
fn stdout_as_a_word_names_value() {
    reported(&[
        ("run: rm -f {{outputs.a.stdout}}", "final-newline", "`outputs.a.value`"),
        ("run: rm -f \"/a/{{outputs.a.all}}\"", "final-newline", "`result.value`"),
        ("run: [ rm, '{{outputs.a.stdout}}' ]", "final-newline", "`outputs.a.value`"),
        ("require: { path: '{{outputs.a.stdout}}', that: not result.exists }", "final-newline", "`outputs.a.value`"),
        ("file: { path: '{{outputs.a.stdout}}', state: absent }", "final-newline", "`outputs.a.value`"),
        ("run: a\nregister: b", "unknown-key", "result.value"),
    ]);
    accepted(&["run: rm {{trim outputs.a.stdout}}", "run: { command: a, stdin: '{{outputs.a.stdout}}' }"]);
}

#[test]
fn a_loop_that_cannot_work_names_one_that_does() {
    let repeat = "repeat: { until: { port: 80 }, at_most: 3 }";
    reported(&[
        ("run: x\nuntil: { port: 80 }", "unknown-key", "repeat: { until:"),
        ("steps: [ { note: x } ]\nuntil: { port: 80 }", "unknown-key", "repeat: { until:"),
        ("run: x\nrepeat: { until: { port: 80 } }", "missing-key", ""),
        ("run: x\nrepeat: { at_most: 3 }", "missing-key", ""),
        ("run: x\nrepeat: { until: { port: 80 }, at_most: 0 }", "wrong-value", ""),
        ("run: x\nrepeat:", "empty-value", ""),
        (&format!("run: x {{{{item}}}}\n{repeat}"), "no-item", ""),
        (&format!("run: x\nrolling: 1\n{repeat}"), "not-together", "into a group"),
        (&format!("run: x\ndone_when: {{ port: 80 }}\n{repeat}"), "not-together", "into a group"),
        (&format!("run: x\nfor_each: host.groups\n{repeat}"), "for-each-inside", "keep one loop"),
        (&format!("steps: [ {{ run: x, for_each: host.groups }} ]\n{repeat}"), "for-each-inside", "keep one loop"),
        (&format!("require: {{ port: 80 }}\n{repeat}"), "not-on-this", "`wait:"),
        ("run: x\nrolling: 1\nfor_each: host.groups", "items-before-batches", "into a group"),
    ]);
    accepted(&[
        "run: x {{index}}\nrepeat: { until: { that: outputs.b.changed }, at_most: 3 }",
        &format!("rolling: 1\nsteps: [ {{ run: x, {repeat} }} ]"),
    ]);
}

#[test]
fn values_of_a_question_are_a_list() {
    reported(&[
        ("ask: { message: x, values: outputs.a.value }", "wrong-type", "\"{{outputs.a.value}}\""),
        ("ask: { message: x, values: '{{params.size}}' }", "wrong-kind", "split"),
        ("ask: { message: x, values: '{{params.sizes}}' }", "unknown-name", "`size`"),
        ("ask: { message: x, type: secret }", "ask-type", "`sensitive: true`"),
    ]);
}

#[test]
fn a_request_that_misleads_is_reported() {
    let get = "http: { url: 'http://h/' }\nparse: json";
    reported(&[
        (&format!("{get}\noutputs: {{ k: result.body.keys }}"), "wrong-kind", "`result.value.keys`"),
        ("run: x\nparse: json\noutputs: { k: result.stdout.keys }", "wrong-kind", "`result.value.keys`"),
        ("require: { port: 80, ok_status: 429 }", "no-effect", "belongs to `http`"),
        ("require: { http: 'http://h/', ok_status: 99 }", "wrong-value", ""),
        ("require: { http: { api: vault, path: /v1/secret/canary } }", "secret-shown", "`sensitive: true`"),
        ("http: { api: vault, path: /v1/secret/canary }", "secret-shown", "`sensitive: true`"),
    ]);
    accepted(&[
        "require: { http: { api: vault, path: /v1/sys/health } }",
        "require: { http: { api: vault, path: /v1/secret/canary } }\nsensitive: true",
    ]);
}

#[test]
fn shell_must_fit_its_script() {
    reported(&[
        ("run:\n  shell: sh\n  command: |\n    #!/usr/bin/env python3\n    print(1)", "script", "remove `shell`"),
        ("run: |\n  #!/bin/bash -eu\n  a", "script", "`set -eu`"),
        ("run:\n  shell: sh\n  command: |\n    #!/bin/bash\n    a", "script", "remove one"),
        ("run: |\n  #!/bin/sh\n  [[ -e a ]]", "bash-syntax", "`shell: bash`"),
        ("run: a\ndone_when: { command: '[[ -e a ]]' }", "bash-syntax", "`[ … ]`"),
        ("run: a\nundo: [ { run: source a } ]", "bash-syntax", "`. FILE`"),
        ("gather: { a: { command: 'a &>/dev/null' } }", "bash-syntax", "2>&1"),
        ("run: [ sh, -c, '[[ -e a ]]' ]", "bash-syntax", "`bash`"),
        ("run: { argv: [ sh ], stdin: '[[ -e a ]]' }", "bash-syntax", "`bash`"),
        ("run: { command: 'grep -q a b; c', ok_codes: [ 0, 1 ] }", "stops-early", "ok_codes"),
    ]);
    accepted(&[
        "run: |\n  #!/bin/bash -e\n  [[ -e a ]]",
        "run: { command: '[[ -e a ]]', shell: bash }",
        "run: [ bash, -c, '[[ -e a ]]' ]",
        "run: echo $UID\nenv: { UID: '1' }",
    ]);
    let with_bash = "inventory: a\nhosts: { a: { connect: { shell: /bin/bash } } }";
    assert_eq!(findings("run: '[[ -e a ]]'", Some(with_bash)), []);
}

fn bash_syntax(text: &str) -> Vec<String> {
    ShellScript::new(text).bash_syntax(&|_| false).into_iter().map(|problem| problem.message).collect()
}

#[test]
fn bash_syntax_is_found() {
    for (text, what) in [
        ("if ! [[ a && b ]]; then exit 1; fi", "[["),
        ("a=$(b || [[ c ]])", "[["),
        ("case a in b) source c;; esac", "source"),
        ("if (( a > (1) )); then b; fi", "(("),
        ("for ((i=0; i<3; i++)); do a; done", "(("),
        ("a=(b c)", "a=(…)"),
        ("a+=b", "a+="),
        ("a[1]=b", "a[1]="),
        ("echo \"${a[@]}\"", "${a[@]}"),
        ("echo ${a//b/c}", "${a//b/c}"),
        ("echo ${a:0:2}", "${a:0:2}"),
        ("cat <<<a", "<<<"),
        ("if [ ! -v LOCK ]; then a; fi", "[ -v"),
        ("sleep $((RANDOM % 60))", "$RANDOM"),
        ("diff <(a) b", "<("),
        ("a&>b", "&>"),
        ("a |& b", "|&"),
        ("[ \"$a\" == b ]", "=="),
        ("set -euo pipefail", "pipefail"),
        ("for a in {1..3}; do b; done", "{1..3}"),
        ("rm /a/{b,c}", "{b,c}"),
        ("function a { b; }", "function"),
        ("IFS=$'\\n'", "$'"),
        ("[ \"$EUID\" -ne 0 ]", "$EUID"),
        ("if echo > /dev/tcp/a/1; then b; fi", "> /dev/tcp/"),
        ("echo -e a", "echo -e"),
        ("read -ra a", "read -ra"),
        ("trap a ERR", "ERR"),
        ("sudo=1 sh -c '[[ a ]]'", "[["),
    ] {
        assert_eq!(bash_syntax(text), [format!("`{what}` needs bash, but this runs in sh")], "{text}");
    }
}

#[test]
fn sh_raises_no_alarm() {
    for text in [
        "echo '[[ a ]] &> {1..3} $RANDOM' \"[[ (( <<< &> {a,b} $'\" \\$UID",
        "a # [[ b ]] &> ${c[0]}",
        "cat <<E\n[[ a ]] &> b\nsource c\nE\ncat <<-'E'\n\t((a))\n\tE\n",
        "grep [[:digit:]] a; echo source let ==",
        "case $a in source|let) b;; (declare) c;;\n select) d;; esac",
        "a=$((1 + (2))); ((b; c) | d)",
        "echo ${a:-b} ${a#*/} ${a%%,*} ${#a} ${a:+/b} ${HOSTNAME:-a} $!",
        "a &&>b; a & >b; a 2>&1 | b",
        "[ \"$a\" = == ]; find . -exec a {} +; { a; }",
        "kubectl get -o jsonpath={.a,.b}",
        "source() { . \"$1\"; }; source a",
        "HOSTNAME=$(hostname); echo $HOSTNAME",
        "(set -o pipefail) 2>/dev/null && set -o pipefail",
        "bash -c '[[ a ]]'; read -r a; set -- -E",
    ] {
        assert_eq!(bash_syntax(text), [""; 0], "{text}");
    }
}

#[test]
fn stored_plan_with_slips_still_opens() {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let given =
        OperatorInputs { params: &[], written: None, limit: None, dry: false, env: &|_| None, secrets: &|_| Ok(None) };
    let hosts = sources.add("inventory", "inventory: a\nhosts: { a: }");
    let inventory = Inventory::from_sources(&[(hosts, PathBuf::new())], &sources, &diags).expect("an inventory");
    let source = sources.add("book", book("run: HERE"));
    let runbook = runbook::parse(source, &sources, &diags).expect("a runbook");
    let plan = plan::build(runbook, inventory, &TemplateFiles::new(), &given, &mut sources, &diags).expect("a plan");
    let stored = String::from_utf8_lossy(&plan.stored).replace("HERE", "! source a\\n    verify:");
    let diags = Diagnostics::new();
    assert!(plan::restore(stored.as_bytes(), Digest::of("a"), &given, &mut sources, &diags).is_some());
    assert_eq!(diags.sorted().iter().map(|found| found.code).collect::<Vec<_>>(), ["yaml-sign", "empty-value"]);
}

#[test]
fn a_command_that_is_too_long_is_refused() {
    let word = "x".repeat(120_000);
    reported(&[
        (&format!("run: echo {word}"), "script", "stdin"),
        (&format!("run: echo {word} {{{{host.name}}}}"), "script", "stdin"),
        (&format!("require: {{ command: echo {word} }}"), "script", "stdin"),
        (&format!("run: [ echo, {word} ]"), "script", "stdin"),
    ]);
}

#[test]
fn a_query_for_clickhouse_names_both_kinds_of_param() {
    let step = "run: clickhouse-client -q \"SYSTEM RESTORE REPLICA {{host.name}}\"";
    reported(&[(step, "nested-interpreter", "{x:String}"), (step, "nested-interpreter", "{x:Identifier}")]);
}

#[test]
fn a_shown_command_without_undo_names_look() {
    reported(&[
        ("run: uptime\nshow: true\non_failure: undo", "no-undo", "only reads, write `look"),
        ("run: uptime\non_failure: undo", "no-undo", "add `undo:`"),
    ]);
}
