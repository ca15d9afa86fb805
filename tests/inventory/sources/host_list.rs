//! Host lists on the command line: `-i a,b,`.

use super::Site;

#[test]
fn a_list_has_users_ports_ranges_and_ipv6() {
    let list = "a,a,ops@b:2222,me@corp@c,::1,[fd00::2]:24,fe80::1%lo,d:1,d:2,w[1:2],controller,";
    let wanted = [
        "a a null null",
        "b b ops 2222",
        "c c me@corp null",
        "host-1 ::1 null null",
        "fd00--2 fd00::2 null 24",
        "fe80--1-lo fe80::1%lo null null",
        "d-1 d null 1",
        "d-2 d null 2",
        "w1 w1 null null",
        "w2 w2 null null",
        "host-controller controller null null",
    ];
    assert_eq!(Site::new().hosts(list, &["host", "address", "user", "port"]), wanted);
}

#[test]
fn a_wrong_list_is_refused_and_a_file_is_no_list() {
    let site = Site::new();
    for (list, why) in [
        (",", "no hosts"),
        ("a:ssh,", "found `a:ssh`"),
        ("a:70000,", "found `a:70000`"),
        ("x@a,y@a", "listed twice"),
        ("a,-v", "invalid address"),
        ("a,b/hosts.yaml", "No such file"),
    ] {
        site.ask(3, list, &[why]);
    }
    site.write("a,b", "inventory: file\nhosts: { c: {} }\n");
    assert_eq!(site.hosts("a,b", &["host"]), ["c"]);
}

#[test]
fn a_list_works_with_every_verb() {
    let site = Site::new();
    site.write("more.yaml", "groups: { web: { hosts: a } }\n");
    site.works_with_every_verb("a,ops@b:24 -i more.yaml", "more.yaml", || {
        site.write("more.yaml", "hosts: { c: {} }\n");
    });
}
