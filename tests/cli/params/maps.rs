//! Maps, and lists of maps, as params and vars.

use super::{env, has, mark, run, write};

#[test]
fn a_param_is_a_map_or_a_list_of_maps() {
    let head =
        "params:\n  db: { type: map, default: { port: 1 } }\n  users: { type: list, default: [ { name: ada } ] }";
    let each = mark("id: each, hosts: a-1, for_each: params.users", "{{item.name}}");
    let all = mark("id: all, hosts: a-1", "{{params.db.port}} {{params.users.map(u => u.name).join()}}");
    let env = env(head, &[&each, &all]);
    assert_eq!(run(&env, ""), ["ada", "1 ada"]);
    assert_eq!(run(&env, r#"-p db={"port":2} -p users=[{"name":"bo"},{"name":"cy"}]"#), ["bo", "cy", "2 bo, cy"]);
    has(&env.refloat(&["plan", "r.yaml", "-i", "i.yaml", "-p", "db={ port: 1.10 }"]).out, &["1.10"]);
    has(&env.ends(3, "plan r.yaml -i i.yaml -p db=port").err, &["expected a map such as"]);
    env.ends(3, r#"plan r.yaml -i i.yaml -p db={"port":1,"port":2}"#);
    has(&env.ends(3, "plan r.yaml -i i.yaml -p db=").err, &["params.db.port"]);
}

#[test]
fn a_list_in_brackets_is_still_split_at_commas() {
    let env = env("params: { to: { type: list } }", &[&mark("id: a, hosts: a-1, for_each: params.to", "{{item}}")]);
    assert_eq!(run(&env, "-p to=[::1]:80,[::2]"), ["[::1]:80", "[::2]"]);
}

#[test]
fn a_var_is_a_map_in_either_inventory() {
    let head = "vars: { db: { type: map, default: { name: 'of-{{host.name}}' } } }";
    let env = env(head, &[&mark("id: a, hosts: all, parallel: 1", "{{vars.db.name}}")]);
    assert_eq!(run(&env, ""), ["of-a-1", "of-a-2"]);
    env.write(
        "i.yaml",
        "inventory: x\nhosts: { a: { connect: { via: local }, vars: { db: { name: '{{host.name}}!' } } } }",
    );
    assert_eq!(run(&env, ""), ["a!"]);
    env.write("i.yaml", "all: { hosts: { a: { ansible_connection: local, x: shop, db: { name: '{{ x }}' } } } }");
    assert_eq!(run(&env, ""), ["shop"]);
    env.write("hosts.ini", "[db]\na ansible_connection=local\n[db:vars]\ndb={'name': 'from-ini'}\n");
    has(&env.ends(0, "plan r.yaml -i hosts.ini").out, &["from-ini"]);
}

#[test]
fn a_map_reaches_a_part_and_a_resumed_run() {
    let go = "{ id: go, hosts: a-1, run: 'test -e \"$HOME/go\"', undo: none, why: x }";
    let part = "{ id: part, use: { runbook: test/part, params: { one: '{{params.db}}', two: { port: '{{params.db.port}}' } } } }";
    let env = env("params: { db: { type: map } }", &[go, part]);
    let step = mark("id: a, hosts: a-1", "{{params.one.port}} {{params.two.port}}");
    write(&env, "runbooks/test/part.yaml", "test/part", "params: { one: { type: map }, two: { type: map } }", &[&step]);
    env.ends(1, r#"run r.yaml -i i.yaml -p db={"port":7}"#);
    env.write("go", "");
    env.ends(0, "resume @1 --retry-failed");
    assert_eq!(env.read("marks"), "7 7\n");
}

#[test]
fn a_map_with_a_password_is_refused() {
    let head = "params: { one: { type: map, optional: true } }\nvars: { db: { type: map, optional: true } }";
    let env = env(head, &[&mark("id: a, hosts: all", "x")]);
    env.write("p.yaml", "one: { users: [ { password: hunter22 } ] }");
    let inventory = env.read("i.yaml") + "vars: { db: { name: '{{host.name}}', password: hunter22 } }\n";
    env.write("other.yaml", &inventory);
    for flags in ["-i i.yaml -p @p.yaml", "-i other.yaml"] {
        let said = env.ends(3, &format!("plan r.yaml {flags}")).err;
        assert!(said.contains("`password` looks like a secret") && !said.contains("hunter22"), "{said}");
    }
}
