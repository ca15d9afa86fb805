//! The controller has the vars at the top of the inventory.

use crate::support::TestEnv;

const HOST: &str = "hosts: { a: { connect: { via: local }, vars: { context: of-a } } }";

fn env(vars: &str, steps: &str) -> TestEnv {
    let env = TestEnv::with_runbook("");
    let text = format!("runbook: t/r\nrisk: reversible\nvars: {{ {vars} }}\nsteps:\n{steps}");
    env.write("r.yaml", &text.replace("ROOT", &env.root().display().to_string()));
    env
}

#[test]
fn a_resumed_plan_keeps_the_values_and_reads_a_secret_again() {
    let env = env(
        "context: { type: string, default: production }, token: { type: secret }",
        r#"
  - { id: wait, hosts: controller, run: 'echo "$T"; test -e ROOT/go', env: { T: "{{vars.token}}" }, undo: none, why: x }
  - { id: own, hosts: controller, file: { path: ROOT/own, content: "{{vars.context}} {{vars.token}}" } }
  - { id: for-a, hosts: a, run_on: controller, file: { path: ROOT/for-a, content: "{{vars.context}} {{vars.token}}" } }
"#,
    );
    let inventory = |context: &str| format!("inventory: t\nvars: {{ context: {context}, token: hunter2 }}\n{HOST}\n");
    env.write("i.yaml", &inventory("staging"));
    env.ends(0, "plan r.yaml -i i.yaml --out plan.json");
    assert!(!env.read("plan.json").contains("hunter2"));
    assert!(!env.ends(1, "run --plan plan.json").all().contains("hunter2"));
    env.write("go", "");
    env.write("i.yaml", &inventory("other"));
    assert!(env.ends(0, "resume --retry-failed").all().contains("the inventory of controller"));
    assert_eq!([env.read("own"), env.read("for-a")], ["staging hunter2", "of-a hunter2"]);
}

#[test]
fn a_var_of_ansibles_all_is_used_or_refused_if_the_controller_reads_it() {
    let vars = "context: { type: string, default: production }, dir: { type: string, default: x }, \
                both: { type: string, default: '{{vars.dir}}' }";
    for (read, code, said) in [("context", 0, "echo staging"), ("both", 3, "`dir` of `controller`")] {
        let env = env(
            vars,
            &format!(
                "  - {{ id: a, hosts: a, run: 'echo {{{{vars.dir}}}}', undo: none, why: x }}\n  \
                 - {{ id: b, hosts: controller, run: 'echo {{{{vars.{read}}}}}', undo: none, why: x }}\n"
            ),
        );
        env.write("hosts", "a ansible_connection=local base=/srv\n[all:vars]\ncontext=staging\n");
        env.write("group_vars/all.yml", "dir: '{{ base }}/data'\n");
        env.ends(code, "plan r.yaml -i hosts").is(code, said);
    }
}
