//! A var that a play or a role would change is refused.

use super::{Tree, has, runbook};

const PROJECT: &str = "
@@ hosts
[db]
d
[web]
w
@@ group_vars/all.yml
{ version: '{{ pg_version | default(13) }}', of_play: 1, of_role: 1, of_file: 1, param: 1, fact: 1, needed: 1, same: 1, weak: 1, lazy: 1 }
@@ site.yml
- import_playbook: plays/db.yml
- { hosts: 'all:!db', vars: { same: 1 } }
@@ plays/db.yml
- hosts: db
  vars: { of_play: 2, same: 1, ansible_user: other }
  vars_files: [ 'vars/{{ ansible_os_family }}.yml' ]
  roles: [ { role: pg, param: 2 } ]
@@ plays/vars/Debian.yml
of_file: 2
@@ roles/pg/defaults/main.yml
{ pg_version: 16, weak: 2, unset: 2, agreed: 1 }
@@ roles/pg/vars/main.yml
of_role: 2
@@ roles/pg/meta/main.yml
dependencies: [ base ]
@@ roles/pg/tasks/main.yml
- block: [ { ansible.builtin.set_fact: { fact: 2 } } ]
- { set_fact: { lazy: 2 }, when: lazy is not defined }
@@ roles/base/vars/main.yml
needed: 2
@@ roles/unused/vars/main.yml
same: 2
";

#[test]
fn only_the_hosts_of_the_play_are_refused_and_a_second_inventory_settles_it() {
    let tree = Tree::new(PROJECT);
    for (var, file) in [
        ("version", "roles/pg/defaults/main.yml"),
        ("unset", "roles/pg/defaults/main.yml"),
        ("of_play", "plays/db.yml"),
        ("param", "plays/db.yml"),
        ("of_file", "plays/vars/Debian.yml"),
        ("of_role", "roles/pg/vars/main.yml"),
        ("fact", "roles/pg/tasks/main.yml"),
        ("needed", "roles/base/vars/main.yml"),
    ] {
        let declared = format!("{var}: {{ type: int, default: 1 }}");
        let echo = format!("echo {{{{vars.{var}}}}}");
        runbook(&tree, "web", &declared, &echo);
        tree.run(0, "plan t/r -i hosts");
        runbook(&tree, "db", &declared, &echo);
        has(&tree.run(3, "plan t/r -i hosts"), &[&format!("cannot use `{var}` of `d`"), file, "second inventory"]);
        tree.write("more.yaml", &format!("vars: {{ {var}: 7 }}\n"));
        has(&tree.run(0, "plan t/r -i hosts -i more.yaml"), &["echo 7"]);
    }
}

#[test]
fn a_value_that_ansible_would_use_too_is_not_refused() {
    let tree = Tree::new(PROJECT);
    for var in ["same", "weak", "lazy", "agreed"] {
        runbook(&tree, "all", &format!("{var}: {{ type: int, default: 1 }}"), &format!("echo {{{{vars.{var}}}}}"));
        has(&tree.run(0, "plan t/r -i hosts"), &["echo 1"]);
    }
}
