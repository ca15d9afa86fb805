//! What `validate` says of commands: lost state of a shell, terminals, endless commands, and values in other code.

use std::fmt::Write as _;

use serde_json::Value;

use crate::support::TestEnv;

const PARAMS: &str = r#"params:
  n: { type: int, default: 1 }
  count: { type: int, min: 0, default: 1 }
  share: { type: float, default: 0.5 }
  text: { type: string, default: a }
  mode: { type: string, values: [ fast, read-only ], default: fast }
  state: { type: string, values: [ idle in transaction ], default: idle in transaction }
  folder: { type: path, values: [ /srv/a ], default: /srv/a }
  name: { type: string, values: [ a, "o'brien" ], default: a }
  flag: { type: string, values: [ a, "--" ], default: a }
vars:
  port: { type: int, default: 80 }
"#;

/// Validates a runbook for each list of steps, and asserts the codes of all its findings. `---` divides steps.
fn assert_codes(all: &[(&str, &str)]) -> Vec<Value> {
    let env = TestEnv::new().isolated();
    env.write("scripts/reads.sh", "echo start\nrm -r \"/srv/$OLD\"\n");
    env.write("scripts/sets.sh", "OLD=41\n");
    let names: Vec<String> = (0..all.len()).map(|n| format!("case-{n}.yaml")).collect();
    for (n, (steps, _)) in all.iter().enumerate() {
        let mut book = format!("runbook: a/case-{n}\nrisk: reversible\n{PARAMS}defaults: {{ hosts: web }}\nsteps:\n");
        for step in steps.split(" --- ") {
            let undo = if step.starts_with("run:") && !step.contains("undo:") { "\nundo: none" } else { "" };
            let _ = writeln!(book, "  - {}", format!("{step}{undo}").replace('\n', "\n    "));
        }
        env.write(&names[n], &book);
    }
    let arguments: Vec<&str> =
        ["validate", "--output", "json"].into_iter().chain(names.iter().map(String::as_str)).collect();
    let output = env.refloat(&arguments);
    let document: Value = serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{output:?}"));
    let findings = document["diagnostics"]["diagnostics"].as_array().expect("findings").clone();
    let codes = |name: &String| {
        let own = findings.iter().filter(|finding| finding["place"]["file"] == **name);
        own.filter_map(|finding| finding["code"].as_str()).collect::<Vec<_>>().join(" ")
    };
    let found = all.iter().zip(names.iter().map(codes));
    let wrong: Vec<_> = found.filter(|((_, expected), found)| expected != found).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
    findings
}

/// Each of `warned` has one finding of this code, and each of `fine` none.
fn assert_lint(code: &str, warned: &[&str], fine: &[&str]) -> Vec<Value> {
    let all = warned.iter().map(|steps| (*steps, code)).chain(fine.iter().map(|steps| (*steps, "")));
    assert_codes(&all.collect::<Vec<_>>())
}

#[test]
fn variable_of_an_earlier_step_is_reported() {
    let findings = assert_lint(
        "lost-shell-state",
        &[
            "run: export OLD=\"$(cat old)\" --- run: rm -rf /srv/$OLD",
            "run: OLD=größe --- run: rm -rf \"/srv/${OLD}\"",
            "run: read -r OLD <old --- run: echo ${OLD%.1}",
            "run: for OLD in a b; do true; done --- run: echo `ls $OLD`",
            "run: OLD=1 --- run: echo $((OLD + 1))",
            "run: OLD=1 --- run: |\n  cat <<END\n  $OLD\n  END",
            "run: OLD=1 --- run: export OLD=$OLD/a",
            "run: OLD=1 --- run: OLD=2 ls $OLD",
            "run: OLD=1 --- run: sh -c 'echo $OLD'",
            "run: OLD=1 --- run: [ sh, -c, 'echo $OLD' ]",
            "run: OLD=1 --- require: { command: test -d /srv/$OLD }",
            "run: OLD=1 --- wait: { within: 1s, until: { command: test -d /srv/$OLD } }",
            "gather: { a: { command: OLD=1; echo $OLD } } --- run: echo $OLD",
            "run: OLD=1; ls $OLD\nundo: [ run: rm /srv/$OLD ]",
            "run: OLD=1; ls $OLD\nverify: { command: test -d /srv/$OLD }",
            "run: OLD=1 --- look: ls /srv/$OLD",
            "run: OLD=1 --- run: { script: reads.sh }",
            "run: { script: sets.sh } --- run: echo $OLD",
            "run: . /etc/web.env; web check $DB --- run: web drop $DB",
            "run: export KUBECONFIG=/etc/stage --- run: kubectl delete pod web",
        ],
        &[
            "run: export OLD=1 --- run: export OLD=2; echo $OLD",
            "run: export OLD=1 --- run: echo $OLD\nenv: { OLD: a }",
            "run: export OLD=1 --- env: { OLD: a }\nsteps: [ { run: echo $OLD, undo: none } ]",
            "run: export OLD=1 --- run: echo ${OLD:-} ${OLD-a}",
            "run: export OLD=1 --- run: test -z \"${OLD:-}\" || echo $OLD",
            "run: export OLD=1 --- run: echo '$OLD' \\$OLD \"\\$OLD\" $OLDER",
            "run: export OLD=1 --- run: |\n  cat <<'END'\n  $OLD\n  END",
            "run: export OLD=1 --- run: while read -r NEW OLD; do echo $OLD; done <list",
            "run: export OLD=1 --- run: if OLD=$(cat old); then echo $OLD; fi",
            "run: export OLD=1 --- run: OLD=2 sh -c 'echo $OLD'",
            "run: export OLD=1 --- run: . /etc/web.env; echo $OLD",
            "run: OLD=1 web check --- run: echo $OLD",
            "run: export PATH=/opt/bin:$PATH HOME=/srv --- run: echo $PATH $HOME",
            "run: echo $OLD --- run: OLD=1",
            "run: export KUBECONFIG=/a; kubectl version --- run: KUBECONFIG=/b kubectl version",
        ],
    );
    let said = |words: &str| findings.iter().any(|finding| finding["message"] == words);
    assert!(said("`$OLD` is not set here") && said("`reads.sh`, line 2: `$OLD` is not set here"), "{findings:#?}");
}

#[test]
fn folder_and_loaded_file_of_an_earlier_step_are_reported() {
    assert_lint(
        "lost-shell-state",
        &[
            "run: cd /srv/web --- run: rm -r tmp",
            "run: cd /srv/web || exit 1 --- run: git pull",
            "run: cd /srv/web && git pull --- run: ./deploy.sh",
            "run: . /srv/venv/bin/activate --- run: pip list",
            "run: eval \"$(ssh-agent)\" --- run: ssh-add",
            "run: export REGION=eu PATH=/opt/bin:$PATH --- run: deploy",
            "run: umask 077 --- run: touch /srv/key",
        ],
        &[
            "run: cd /srv/web && git pull --- run: systemctl reload web",
            "run: cd /srv/web && git pull --- run: ./deploy.sh\ncwd: /srv/web",
            "run: cd /srv/web --- run: cd /srv/web && ./deploy.sh",
            "require: { command: cd /srv/web } --- run: web check",
            "run: . /etc/web.env && web check --- run: web start",
        ],
    );
}

#[test]
fn pipe_in_another_shell_is_reported() {
    assert_lint(
        "hidden-exit-code",
        &[
            "run: sh -c 'dump | gzip >backup'",
            "run: [ bash, -c, 'dump | gzip >backup' ]",
            "run: ssh db 'dump | gzip >backup'",
            "run: find /srv -exec sh -c 'dump \"$1\" | gzip >\"$1.gz\"' _ {} +",
            "run: flock /run/lock -c 'dump | gzip >backup'",
            "require: { command: \"kubectl exec db -- sh -c 'query | wc -l'\" }",
        ],
        &[
            "run: dump | gzip >backup",
            "run: ssh db dump | gzip >backup",
            "run: [ bash, -o, pipefail, -c, 'dump | gzip >backup' ]",
            "run: sh -c 'echo a | tee b'",
            "require: { command: ssh db 'query | grep a' }",
            "look: ssh db 'du | sort'",
        ],
    );
}

#[test]
fn command_that_needs_a_terminal_is_reported() {
    let findings = assert_lint(
        "needs-terminal",
        &[
            "run: vim /etc/hosts",
            "run: crontab -u web -e",
            "run: systemctl edit web",
            "run: kubectl -n shop edit deploy/web",
            "run: [ oc, edit, \"{{params.text}}\" ]",
            "run: kubectl exec -it web -- ls",
            "run: kubectl exec db -- psql shop",
            "run: docker exec -i -t web ls",
            "run: psql -U postgres -d cache",
            "run: env PGUSER=a psql",
            "run: mariadb -uroot shop",
            "run: redis-cli -h cache",
            "run: ssh -p 22 web",
            "run: su - postgres",
            "run: aws ssm start-session --target i-1",
            "run: bundle exec rails console",
            "run: terraform apply -replace aws_instance.web",
            "gather: { a: { command: psql shop } }",
            "run: psql\nterminal: true\nverify: { command: psql }",
            "look: { a: df, b: psql shop }",
            "run: a\nundo: [ run: nano /etc/hosts ]",
        ],
        &[
            "run: kubectl edit deploy/web; psql\nterminal: true",
            "run: kubectl get pod edit",
            "run: kubectl exec web -- ls -it",
            "run: docker exec web ls -it",
            "run: docker run -dit web",
            "run: KUBE_EDITOR=cat kubectl edit deploy/web",
            "run: kubectl edit deploy/web\nenv: { KUBE_EDITOR: cat }",
            "run: psql -Atc 'select 1'",
            "run: psql shop </srv/a.sql",
            "run: echo 'select 1' | psql",
            "run: |\n  echo 'select 1' |\n    psql",
            "run: |\n  psql <<END\n  select 1\n  END",
            "run: { command: psql, stdin: select 1 }",
            "run: { argv: [ mariadb ], stdin: select 1 }",
            "run: redis-cli -h cache ping",
            "run: ssh web uptime",
            "run: command -v vim; echo vim psql",
            "run: case $1 in vim) true ;; top) true ;; esac",
            "run: visudo -cf /etc/sudoers",
            "run: terraform apply -auto-approve; terraform apply saved.plan",
        ],
    );
    assert!(findings.iter().all(|finding| finding["help"].to_string().contains("`terminal: true`")), "{findings:#?}");
}

#[test]
fn command_that_never_ends_is_reported() {
    assert_lint(
        "never-ends",
        &[
            "run: tail -f /var/log/web",
            "run: tail -n 20 -F /var/log/web",
            "run: journalctl -fu web",
            "run: kubectl -n shop logs web --follow",
            "run: kubectl get pods -w",
            "run: kubectl port-forward web 80",
            "run: docker compose logs -f",
            "run: podman stats",
            "run: nomad alloc logs -f 29e0fc22",
            "run: watch df",
            "run: top",
            "run: ping web",
            "run: vmstat 1",
            "run: ssh -NL 8080:web:80 jump",
            "run: ssh web tail -f /var/log/web",
            "run: sh -c 'nice tcpdump -i any'",
            "run: a && tail -f /var/log/web && b",
            "require: { command: ping web }",
            "look: kubectl logs -f web",
            "run: { command: tail -f /var/log/web, stdin: a }",
        ],
        &[
            "run: timeout 5 tail -f /var/log/web",
            "run: timeout -k 1 5 sh -c 'journalctl -f'",
            "run: timeout 5 top -b",
            "run: top; tail -f /var/log/web\nterminal: true",
            "look: { log: { command: journalctl -f, timeout: 10s } }",
            "run: journalctl -f\ntimeout: 10s\non_failure: continue",
            "run: kubectl port-forward web 80 >/dev/null 2>&1 &",
            "run: (tail -f /var/log/web) &",
            "run: x=$(tail -f /var/log/web | grep -m1 ready)",
            "run: tail -n 20 /var/log/web; journalctl -ufoo",
            "run: kubectl logs -f job/migrate; kubectl apply -f a.yaml",
            "run: docker compose -f web.yaml logs",
            "run: top -bn1; ping -c3 web; ping -w 3 web; vmstat 1 5; podman stats --no-stream",
        ],
    );
}

#[test]
fn numbers_and_listed_words_may_stand_in_code() {
    let findings = assert_lint(
        "nested-interpreter",
        &[
            "run: psql -c 'select {{params.text}}'",
            "run: psql -c 'select {{params.text if params.n > 1 else 0}}'",
            "run: psql -c \"select '{{params.name}}'\"",
            "run: psql -c 'select 1 {{params.flag}}'",
            "run: psql -c 'select {{params.state}}'",
            "run: psql -c 'select 1 -{{params.n}}'",
            "run: psql -c 'select 1 -'{{params.share}}",
            "run: echo 'select 1 -{{int(params.text)}}' | psql",
            "run: [ psql, -c, 'select 1 -{{params.n}}' ]",
            "run: [ psql, -c, 'select {{params.text}}' ]",
            "run: { command: psql, stdin: 'select 1 -{{params.n}}' }",
            "require: { command: { argv: [ psql ], stdin: 'select {{params.text}}' } }",
            "run: sed 's/a/{{params.folder}}/' /a",
            "id: a\nask: { message: a } --- run: sh -c 'echo {{outputs.a.answer}}'",
        ],
        &[
            "run: psql -c 'select {{params.n}}, 1 - {{params.n}}, 1 -{{params.count}}, {{params.share}}'",
            "run: psql -c \"select '{{params.mode}}', '{{params.state}}', {{params.n * 60}}, {{int(params.text)}}\"",
            "run: sh -c 'ls {{params.folder}} {{vars.port}}'",
            "run: awk '$1 > {{params.n}}' /a",
            "run: echo 'select {{params.n}}' | psql",
            "run: [ psql, -c, 'select {{params.n}}' ]",
            "require: { command: { argv: [ psql ], stdin: 'select {{params.n}}' } }",
            "id: a\nask: { message: a, values: [ x, z ] } --- run: sh -c 'echo {{outputs.a.answer}}'",
            "id: a\ngather: { pid: { command: a, parse: int } } --- run: psql -c 'select {{outputs.a.pid}}'",
        ],
    );
    for words in ["set `min: 0`", "the value `o'brien`"] {
        assert!(findings.iter().any(|finding| finding["help"].to_string().contains(words)), "{words}");
    }
}

#[test]
fn number_reaches_the_interpreter() {
    let env = TestEnv::local();
    let guard = "{ command: \"awk 'BEGIN { print {{params.n}} * 2 }'\", that: result.value == \"42\" }";
    let steps = format!("steps: [ {{ id: a, hosts: controller, require: {guard} }} ]");
    env.write("book.yaml", &format!("runbook: a/b\nrisk: read-only\nparams: {{ n: {{ type: int }} }}\n{steps}\n"));
    env.refloat(&["run", "book.yaml", "-p", "n=21"]).is(0, "");
    env.refloat(&["run", "book.yaml", "-p", "n=1; print"]).is(3, "expected a whole number");
}

#[test]
fn undo_none_needs_no_why() {
    assert_codes(&[("run: a\nundo: none", "")]);
}
