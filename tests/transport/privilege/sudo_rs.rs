//! sudo-rs behind `pam_faillock`: `SUDO_RS` is the program from 0.2.9 on, `SUDO_RS_OLD` one before, both below `/usr`.

use super::fleet::Fleet;
use super::{CHECK, FAILED, REFUSED, RIGHT, RUN, USERS, has};
use crate::support::tier;

const WRONG: &str = "become_password: { env: WRONG }";

/// Rules that never reset the count, and after which PAM denies the permission rather than fail the authentication.
const PAM: &str = "printf '%s\\n' 'auth requisite pam_faillock.so preauth nodelay' \
    'auth [success=2 default=ignore] pam_unix.so nodelay' 'auth [default=die] pam_faillock.so authfail nodelay' \
    'auth requisite pam_deny.so' 'auth required pam_permit.so' 'account required pam_permit.so' \
    'session required pam_permit.so' >/etc/pam.d/sudo";

fn fleet(variable: &str, hosts: u16) -> Option<Fleet> {
    let sudo = std::env::var(variable).map_err(|_| format!("{variable} names no sudo-rs"));
    let fleet = tier("sudo-rs", sudo.clone().map(drop)).then(|| Fleet::up(hosts))??;
    let install = format!("rm /opt/path/sudo; install -m 4755 {} /opt/path/sudo", sudo.expect("a program"));
    (1..=hosts).for_each(|n| fleet.root(n, &format!("{install}; sed -i '/^Defaults/d' /etc/sudoers; {PAM}")));
    Some(fleet)
}

fn locks_no_account(variable: &str) {
    let Some(fleet) = fleet(variable, 3) else { return };
    // a secret makes `check` ask sudo what it records
    let book = |connect: &[&str]| {
        let secret = "  - { id: secret, hosts: all, sudo: true, run: 'true', env: { S: '{{params.s}}' }, undo: none, why: a test }\n";
        fleet.prepare(connect, &format!("{USERS}{secret}params: {{ s: {{ type: secret, env: WRONG }} }}\n"));
    };
    for (connect, exits, why, failures) in [
        (RIGHT[0], [0, 0], "", 0),
        ("", [FAILED, REFUSED], "to give a password, use -K", 0),
        (WRONG, [FAILED, REFUSED], "the password of ops was rejected", 1),
    ] {
        book(&[connect]);
        for (args, exit) in [CHECK, RUN].into_iter().zip(exits) {
            has(&fleet.refloat(args, exit), why);
            assert_eq!(fleet.failures(1), failures, "{args}: {connect}");
        }
    }
    book(&[WRONG; 3]);
    fleet.refloat(CHECK, FAILED);
    let mut failures = [1, 2, 3].map(|n| fleet.failures(n));
    failures.sort_unstable();
    assert_eq!(failures, [0, 1, 1]);

    fleet.root(1, "mount -o remount,hidepid=2 /proc");
    book(&[""]);
    fleet.refloat(CHECK, FAILED);
    assert_eq!(fleet.failures(1), 0);
    fleet.root(1, "echo 'ops ALL=(ALL) NOPASSWD: ALL' >>/etc/sudoers");
    fleet.refloat(RUN, 0);
}

#[test]
#[ignore = "needs a lab"]
fn the_old_one_locks_no_account() {
    locks_no_account("SUDO_RS_OLD");
}

#[test]
#[ignore = "needs a lab"]
fn the_new_one_locks_no_account() {
    locks_no_account("SUDO_RS");
}

#[test]
#[ignore = "needs a lab"]
fn an_n_that_counts_is_tried_once() {
    let Some(fleet) = fleet("SUDO_RS", 1) else { return };
    fleet.root(1, "echo 'Defaults noninteractive_auth' >>/etc/sudoers");
    fleet.prepare(&[RIGHT[0]], USERS);
    fleet.refloat(RUN, 0);
    assert_eq!(fleet.failures(1), 1);
}

#[test]
#[ignore = "needs a lab"]
fn a_refusal_stands_until_a_step_has_run() {
    let Some(fleet) = fleet("SUDO_RS", 1) else { return };
    fleet.root(
        1,
        "sed -i 's/^ops.*/ops ALL=(root) NOPASSWD: ALL/' /etc/sudoers; mv /opt/path/sudo /opt/sudo; : >/run/asked",
    );
    let counting = "#!/bin/sh\\necho \"$*\" >>/run/asked\\nexec /opt/sudo \"$@\"\\n";
    fleet.root(1, &format!("printf '{counting}' >/opt/path/sudo; chmod 755 /opt/path/sudo; chmod 666 /run/asked"));
    let as_app = ["a", "b", "c"]
        .map(|id| format!("\n  - {{ id: {id}, hosts: all, sudo: app, require: {{ command: id }} }}"))
        .concat();
    fleet.prepare(&[""], &as_app);
    has(&fleet.refloat(CHECK, FAILED), "I'm afraid I can't");
    assert_eq!(fleet.output(1, "grep -c 'u app' /run/asked"), "1");
    let grant = "echo 'ops ALL=(app) NOPASSWD:ALL' >>/etc/sudoers";
    fleet.prepare(
        &[""],
        &format!("\n  - {{ id: grant, hosts: all, sudo: true, run: \"{grant}\", undo: none, why: a test }}{as_app}"),
    );
    fleet.refloat(RUN, 0);
}
