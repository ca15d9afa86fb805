//! Numbers such as `1.10` keep their spelling, from where they are read to where they are written.

use crate::support::TestEnv;

#[test]
fn number_keeps_its_spelling_and_its_value_across_a_resume() {
    let runbook = r#"
runbook: t/r
risk: reversible
params: { share: { type: float } }
defaults: { hosts: controller }
steps:
  - id: see
    gather:
      v: { read: ROOT/a.yaml, parse: yaml }
      j: { read: ROOT/a.json, parse: json }
      f: { command: echo 2.50, parse: float }
  - id: each
    for_each: outputs.see.j.tags
    steps:
      - { id: wait, run: test -e ROOT/go, undo: none, why: a test }
      - { id: list, run: "echo {{item}} >>ROOT/items", undo: none, why: a test }
  - id: numbers
    require:
      that:
        - outputs.see.v.tag < 1.2 and outputs.see.v.tag == 1.1 and outputs.see.v.tag == "1.10"
        - version(outputs.see.j.tags[0]) > version(outputs.see.j.tags[1])
        - outputs.see.v.mask + 1 == 32 and params.share * 2 == 1 and int(outputs.see.v.commit) == 1000
  - id: text
    file:
      path: ROOT/text
      content: >-
        {{outputs.see.v.tag}} {{outputs.see.v.commit}} {{outputs.see.v.mask}} {{outputs.see.v.agent}} {{outputs.see.f}}
        {{params.share}} {{json(outputs.see.j)}} {{null ?? 3.10}}
  - { id: yaml, file: { path: ROOT/out.yaml, yaml: { read: "{{outputs.see.v}}", own: 3.10 } } }
  - { id: json, file: { path: ROOT/out.json, json: [ "{{outputs.see.v.tag}}", "{{outputs.see.v.mask}}" ] } }
  - { id: edit, edit: { path: ROOT/b.yaml, key: tag, value: "{{outputs.see.v.tag}}" } }
  - { id: add, edit: { path: ROOT/b.yaml, key: image.tag, value: 2.10 } }
"#;
    let env = TestEnv::with_runbook("");
    env.write("r.yaml", &runbook.replace("ROOT", &env.root().display().to_string()));
    env.write("a.yaml", "{ tag: 1.10, commit: 1e3, mask: 0x1F, agent: 007 }\n");
    env.write("b.yaml", "tag: 1.9\n");
    env.write("a.json", r#"{"say": "\" 1.0", "tags": [1.10, 1.9], "n": 7}"#);
    env.ends(1, "run r.yaml -p share=0.50");
    env.write("go", "");
    env.ends(0, "resume --retry-failed");
    assert_eq!(env.read("items"), "1.10\n1.9\n");
    assert_eq!(env.read("text"), r#"1.10 1e3 0x1F 007 2.50 0.50 {"say":"\" 1.0","tags":[1.10,1.9],"n":7} 3.10"#);
    assert_eq!(env.read("out.yaml"), "read:\n  tag: 1.10\n  commit: 1e3\n  mask: 0x1F\n  agent: \"007\"\nown: 3.10\n");
    assert_eq!(env.read("out.json"), "[\n  1.10,\n  31\n]\n");
    assert_eq!(env.read("b.yaml"), "tag: 1.10\nimage:\n  tag: 2.10\n");
}

#[test]
fn pad_gives_the_whole_width_or_fails() {
    let env = TestEnv::with_runbook(
        "runbook: t/r\nrisk: read-only\nparams: { width: { type: int } }\n\
         steps: [ { id: a, require: { that: 'len(pad(\"a\", params.width)) == params.width' } } ]\n",
    );
    env.ends(0, "run r.yaml -p width=300");
    let ran = env.refloat(&["run", "r.yaml", "-p", "width=1000000"]);
    assert!(ran.code != Some(0) && ran.all().contains("the width is more than"), "{ran:?}");
}
