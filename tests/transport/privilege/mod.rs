//! Steps as other users, with the real sshd, sudo, doas, su and PAM of lab hosts.

mod fleet;
mod sudo_rs;

use std::process::{Command, Stdio};

use refloat::base::exit::Exit;

use crate::support::terminal::Terminal;
use crate::support::until;
use fleet::{CANARY, Fleet, PASSWORD, printed};

const RUN: &str = "run book.yaml -i hosts.yaml";
const CHECK: &str = "check book.yaml -i hosts.yaml";
const FAILED: i32 = Exit::Failed.code() as i32;
const REFUSED: i32 = Exit::Refused.code() as i32;

const METHODS: [&str; 3] = ["become_method: sudo", "become_method: doas", "become_method: su"];
const RIGHT: [&str; 3] = [
    "become_password: { env: RIGHT }",
    "become_password: { env: RIGHT }, become_method: doas",
    "become_password: { env: RIGHT }, become_method: su",
];

/// A change as the login, then one as root.
const TWO_STEPS: &str = "
  - { id: first, hosts: all, file: { path: /home/ops/first, content: x } }
  - { id: motd, hosts: all, sudo: true, file: { path: /etc/motd, content: x } }
";

/// As root and as another user, with output that a terminal would change and that needs a channel of its own.
const USERS: &str = "
  - { id: motd, hosts: all, sudo: true, file: { path: /etc/motd, content: x } }
  - id: app
    hosts: all
    sudo: app
    run: id -un >&2; seq 100000 139999
    outputs: { user: trim result.stderr, bytes: len (trim result.stdout) }
    undo: none
    why: it only prints
  - id: whole
    hosts: all
    run: test {{outputs.app.user}}.{{outputs.app.bytes}} = app.279999
    undo: none
    why: it only compares
";

#[track_caller]
fn has(text: &str, words: &str) {
    assert!(text.contains(words), "no `{words}` in:\n{text}");
}

#[test]
#[ignore = "needs a lab"]
fn each_method_takes_a_password_that_is_found_nowhere_afterwards() {
    const STRACE: &str = "strace -f -v -s 99999 -e trace=execve -o";
    let Some(fleet) = Fleet::up(3) else { return };
    for n in 1..=3 {
        fleet.root(n, &format!("sed -i 's,^exec ,exec {STRACE} /var/log/execs ,' /etc/sv/sshd/run"));
        fleet.restart_sshd(n);
    }
    fleet.write("secret", format!("\u{feff}{PASSWORD}\r\n"));
    let connect = [
        RIGHT[0],
        "become_method: doas, become_password: { file: ~/secret }",
        "become_method: su, become_password: { command: 'echo {{name}} >>asked; cat secret' }",
    ];
    fleet.prepare(&connect, USERS);
    let traced = |args: &str| {
        let text = printed(&mut fleet.command(&format!("{STRACE} execs"), &format!("{args} -vv")), 0);
        let execs = std::fs::read_to_string(fleet.folder().join("execs")).unwrap();
        let (own, children) = execs.split_once('\n').unwrap();
        has(own, CANARY);
        has(children, "ssh");
        assert!(!children.contains(CANARY) && !text.contains(CANARY), "{args}");
    };
    traced(&format!("{CHECK} --explain --diff"));
    traced(RUN);
    let run = fleet.last_run();
    traced(&format!("undo {run} --yes"));
    traced("bundle bundle.tgz -i hosts.yaml --binary /bin/true");
    assert_eq!(std::fs::read_to_string(fleet.folder().join("asked")).unwrap(), "node-3\n".repeat(3));
    for format in ["text", "markdown", "json", "html", "junit"] {
        fleet.write(format, fleet.refloat(&format!("report {run} --format {format}"), 0));
    }
    fleet.refloat("plan book.yaml -i hosts.yaml --out plan.json", 0);
    let search = format!("rm execs; tar xf bundle.tgz; grep -qr 'become_method: doas' refloat && grep -rla {CANARY} .");
    assert_eq!(printed(Command::new("sh").args(["-ec", &search]).current_dir(fleet.folder()), 0), "./secret\n");
    for (n, program) in [(1, "sudo"), (2, "doas"), (3, "su")] {
        fleet.root(n, &format!("grep -q 'execve(\"/opt/path/{program}\"' /var/log/execs; test ! -e /etc/motd"));
        assert_eq!(fleet.output(n, &format!("grep -rlas {CANARY} /etc /home /root /run /tmp /var /dev/shm")), "");
    }
    // sudo did record its input
    fleet.root(1, "grep -rq rf_main /var/log/sudo-io");
}

#[test]
#[ignore = "needs a lab"]
fn a_password_is_not_even_read_unless_a_host_wants_it() {
    let Some(fleet) = Fleet::up(3) else { return };
    fleet.root(1, "echo 'ops ALL=(ALL) NOPASSWD: /bin/sh -s refloat' >>/etc/sudoers");
    fleet.root(2, "echo 'permit nopass ops' >/etc/doas.conf; rm /opt/path/script");
    fleet.root(3, "sed -i '1i auth sufficient pam_permit.so' /etc/pam.d/su");
    fleet.root(3, "echo \"printf 'Password: ' >&2\" >>/home/ops/.bashrc");
    let connect = METHODS.map(|method| format!("{method}, become_password: {{ command: touch asked }}"));
    fleet.prepare(&connect.each_ref().map(String::as_str), USERS);
    fleet.refloat(RUN, 0);
    assert!(!fleet.folder().join("asked").exists());
}

#[test]
#[ignore = "needs a lab"]
fn a_missing_password_costs_no_failure_and_a_wrong_one_costs_one() {
    let Some(fleet) = Fleet::up(1) else { return };
    for method in METHODS {
        for (more, why, failures) in [
            ("", "to give a password, use -K", 0),
            (", become_password: { env: WRONG }", "was rejected", 1),
            (", become_password: { env: UNSET }", "UNSET is not set", 0),
            (", become_password: { command: [seq, '2'] }", "more than one line", 0),
        ] {
            fleet.prepare(&[&format!("{method}{more}")], TWO_STEPS);
            for (args, exit) in [(CHECK, FAILED), (RUN, REFUSED)] {
                has(&fleet.refloat(args, exit), why);
                assert_eq!(fleet.failures(1), failures, "{args}: {method}{more}");
            }
        }
    }
    fleet.root(1, "test ! -e /home/ops/first");
}

#[test]
#[ignore = "needs a lab"]
fn a_wrong_password_is_tried_on_two_hosts_at_most() {
    let Some(fleet) = Fleet::up(4) else { return };
    fleet.prepare(&["become_password: { env: WRONG }"; 4], USERS);
    has(&fleet.refloat(RUN, REFUSED), "the password was not tried, because node-");
    assert_eq!((1..=4).map(|n| fleet.failures(n)).sum::<usize>(), 2);
}

/// The display polls all hosts at the same rate. `node-2` needs no password, so its lines show that polls happen.
#[test]
#[ignore = "needs a lab"]
fn the_live_display_sends_no_password() {
    let Some(fleet) = Fleet::up(2) else { return };
    fleet.root(2, "echo 'ops ALL=(ALL) NOPASSWD: ALL' >>/etc/sudoers");
    let run = "echo ops:another-one | chpasswd -c SHA512; touch /run/rotated; \
               until test -e /run/go; do cat /run/line || true; sleep 0.1; done 2>/dev/null";
    fleet.prepare(
        &[RIGHT[0]; 2],
        &format!(" [ {{ id: rotate, hosts: all, sudo: true, run: '{run}', undo: none, why: a test }} ]"),
    );
    let mut terminal = Terminal::start(&mut fleet.command("setsid --ctty env TERM=xterm", RUN));
    until("the new password", || fleet.lab.try_say("node-1", "test -e /run/rotated").0 == Some(0));
    for line in ["first-poll", "second-poll", "third-poll"] {
        fleet.root(2, &format!("echo {line} >/run/line"));
        terminal.shows(line);
    }
    for n in [1, 2] {
        fleet.root(n, "touch /run/go");
    }
    let (exit, screen) = terminal.end();
    has(&screen, "Step 1");
    assert_eq!((exit, fleet.failures(1)), (Some(0), 0), "{screen}");
}

#[test]
#[ignore = "needs a lab"]
fn a_person_types_one_password_for_all_hosts() {
    let Some(fleet) = Fleet::up(4) else { return };
    let gate = "  - { id: sure, confirm: { message: Go on?, type: go } }\n";
    fleet.prepare(&["", "", "", METHODS[1]], &format!("{USERS}{gate}"));
    let mut terminal = fleet.terminal(RUN);
    for (prompt, line) in [
        ("password for ops on node-", "a typo"),
        ("rejected the password.\n", PASSWORD),
        ("(Enter: the previous one, for all hosts): ", ""),
        ("or no to stop: ", "go"),
    ] {
        terminal.shows(prompt);
        terminal.types(line);
    }
    let (exit, screen) = terminal.end();
    assert_eq!((exit, screen.matches("password for ops").count()), (Some(0), 3), "{screen}");
    assert!(!screen.contains(CANARY) && !screen.contains("typo"), "{screen}");
    has(&screen, "to stop: go\n");

    let mut terminal = fleet.terminal(&format!("{CHECK} -K"));
    terminal.shows("Password for sudo, doas or su: ");
    terminal.types(PASSWORD);
    let (exit, screen) = terminal.end();
    assert!(exit == Some(0) && !screen.contains(CANARY), "{screen}");
    has(&fleet.refloat(&format!("{RUN} -K"), Exit::Usage.code().into()), "needs a terminal");
}

#[test]
#[ignore = "needs a lab"]
fn questions_end_at_two_wrong_passwords_and_at_ctrl_c_or_ctrl_d() {
    let Some(fleet) = Fleet::up(1) else { return };
    fleet.prepare(&[""], TWO_STEPS);
    for (lines, expected, failures) in
        [(&["one", "two"][..], Exit::Refused, 2), (&["\x04"], Exit::Refused, 0), (&["\x03"], Exit::Cancelled, 0)]
    {
        let mut terminal = fleet.terminal(RUN);
        for line in lines {
            terminal.shows("sudo password for ops on node-1: ");
            terminal.types(line);
        }
        let (exit, screen) = terminal.end();
        assert_eq!((exit, fleet.failures(1)), (Some(expected.code().into()), failures), "{screen}");
    }
    fleet.root(1, "test ! -e /home/ops/first");
}

#[test]
#[ignore = "needs a lab"]
fn su_asks_for_the_password_of_each_user() {
    let Some(fleet) = Fleet::up(1) else { return };
    fleet.set_password(1, "app", "another");
    fleet.prepare(&[RIGHT[2]], USERS);
    let mut terminal = fleet.terminal(RUN);
    terminal.shows("su password for app on node-1: ");
    terminal.types("another");
    let (exit, screen) = terminal.end();
    assert_eq!(exit, Some(0), "{screen}");
}

/// A step as root that waits for `/run/go`, and one after it.
const SLOW: &str = "
  - id: slow
    hosts: all
    sudo: true
    run: id -un >>/run/began; until [ -e /run/go ]; do sleep 0.1; done
    undo: none
    why: it is a mark
  - { id: motd, hosts: all, sudo: true, file: { path: /etc/motd, content: x } }
";

/// Ends the connections of the login on a lab host.
const DISCONNECT: &str = "for p in $(pgrep -P \"$(cat /run/sshd.pid)\"); do kill $(pgrep -P $p) || :; done";

fn until_begun(fleet: &Fleet, n: u16) {
    until("the step", || fleet.output(n, "cat /run/began") == "root");
}

#[test]
#[ignore = "needs a lab"]
fn a_link_that_reconnects_has_the_password() {
    let Some(fleet) = Fleet::up(3) else { return };
    fleet.prepare(&METHODS, SLOW);
    let mut terminal = fleet.terminal(&format!("{RUN} -K"));
    terminal.shows("Password for");
    terminal.types(PASSWORD);
    for n in 1..=3 {
        until_begun(&fleet, n);
        fleet.root(n, DISCONNECT);
        terminal.shows(&format!("node-{n}: connection restored"));
        fleet.root(n, "touch /run/go");
    }
    let (exit, screen) = terminal.end();
    assert_eq!(exit, Some(0), "{screen}");
    for n in 1..=3 {
        assert_eq!(fleet.output(n, "cat /run/began /etc/motd"), "root\nx");
        until("nothing is left", || fleet.output(n, "pgrep -f 'refloa[t]$|^script|^head'").is_empty());
    }
}

#[test]
#[ignore = "needs a lab"]
fn a_step_is_unknown_if_the_password_changes_while_it_runs() {
    let Some(fleet) = Fleet::up(1) else { return };
    fleet.prepare(&[RIGHT[0]], SLOW);
    let terminal = fleet.terminal(RUN);
    until_begun(&fleet, 1);
    fleet.set_password(1, "ops", "another");
    fleet.root(1, DISCONNECT);
    let (exit, screen) = terminal.end();
    assert_eq!((exit, fleet.failures(1)), (Some(Exit::Attention.code().into()), 1), "{screen}");
    has(&screen, "was rejected");
}

#[test]
#[ignore = "needs a lab"]
fn resume_and_undo_need_the_password_before_they_do_anything() {
    let Some(fleet) = Fleet::up(1) else { return };
    fleet.write("secret", PASSWORD);
    let last = "  - { id: last, hosts: all, file: { path: /home/ops/last, content: x } }\n";
    fleet.prepare(&[METHODS[1]], &format!("{SLOW}{last}"));
    let mut first =
        fleet.command("", &format!("{RUN} --become-pass-file secret")).stdout(Stdio::null()).spawn().unwrap();
    until_begun(&fleet, 1);
    first.kill().unwrap();
    first.wait().unwrap();
    fleet.root(1, "touch /run/go");
    let run = fleet.last_run();
    has(&fleet.refloat(&format!("resume {run}"), Exit::Attention.code().into()), &format!("refloat resume {run} -K"));
    fleet.refloat(&format!("resume {run} --become-pass-file secret"), 0);
    has(&fleet.refloat(&format!("undo {run} --yes"), REFUSED), "a password is required");
    assert_eq!(fleet.output(1, "cat /run/began /etc/motd /home/ops/last"), "root\nxx");
    fleet.refloat(&format!("undo {run} --yes --become-pass-file secret"), 0);
    fleet.root(1, "test ! -e /etc/motd");
}

#[test]
#[ignore = "needs a lab"]
fn a_duty_asks_for_the_password() {
    let Some(fleet) = Fleet::up(1) else { return };
    let step = "\n  - { id: motd, hosts: all, reach: later, sudo: true, file: { path: /etc/motd, content: x } }\n";
    fleet.prepare(&[""], step);
    fleet.root(1, "sv -w 60 stop sshd");
    fleet.refloat(RUN, 0);
    fleet.restart_sshd(1);
    let duty = format!("duty {}", fleet.last_run());
    has(&fleet.refloat(&duty, REFUSED), "a password is required");
    let mut terminal = fleet.terminal(&duty);
    terminal.shows("sudo password for ops on node-1: ");
    terminal.types(PASSWORD);
    assert_eq!((terminal.end().0, &*fleet.output(1, "cat /etc/motd")), (Some(0), "x"));
}

#[test]
#[ignore = "needs a lab"]
fn become_is_for_steps_that_name_no_user() {
    let Some(fleet) = Fleet::up(3) else { return };
    let steps = "
  - { id: a, hosts: all, file: { path: /tmp/a, content: x, follow: true } }
  - { id: b, hosts: all, sudo: false, file: { path: /tmp/b, content: x, follow: true } }
  - { id: c, hosts: all, sudo: true, file: { path: /tmp/c, content: x, follow: true } }
";
    fleet.write("secret", PASSWORD);
    fleet.prepare(&["become: true", "become: true, become_user: app", "become_user: app"], steps);
    fleet.refloat(&format!("{RUN} --become-password-file secret"), 0);
    let owners = [1, 2, 3].map(|n| fleet.output(n, "stat -c %U /tmp/[abc] | xargs"));
    assert_eq!(owners, ["root ops root", "app ops root", "ops ops root"]);
}

#[test]
#[ignore = "needs a lab"]
fn what_a_host_lacks_is_named_and_root_needs_no_sudo() {
    let Some(fleet) = Fleet::up(1) else { return };
    for (change, connect, why) in [
        ("sed -i '/^ops/s,ALL$,/bin/ls,' /etc/sudoers", RIGHT[0], "is not allowed to execute"),
        ("echo 'Defaults requiretty' >>/etc/sudoers", RIGHT[0], "you must have a tty"),
        ("rm /opt/path/script", RIGHT[1], "the host has no `script`"),
        ("rm /opt/path/sudo", RIGHT[0], "sudo is not installed"),
    ] {
        fleet.root(1, change);
        fleet.prepare(&[connect], TWO_STEPS);
        has(&fleet.refloat(RUN, REFUSED), why);
    }
    fleet.root(1, "cp -r /home/ops/.ssh /root/; sed -i '/^AllowUsers/d; /^PermitRootLogin/d' /etc/ssh/sshd_config");
    fleet.restart_sshd(1);
    // `consul` has no login shell
    fleet.prepare(&["user: root"], &USERS.replace("app", "consul"));
    fleet.refloat(RUN, 0);
}

#[test]
#[ignore = "needs a lab"]
fn a_step_may_become_the_user_that_an_earlier_one_adds() {
    let Some(fleet) = Fleet::up(1) else { return };
    let as_new = "
  - { id: look, hosts: all, sudo: new, require: { command: id } }
  - { id: work, hosts: all, sudo: new, run: touch /home/new/by-new, undo: none }
  - { id: write, hosts: all, sudo: new, file: { path: /home/new/of-new, content: x } }
";
    fleet.prepare(&[RIGHT[0]], as_new);
    has(&fleet.refloat(RUN, REFUSED), "unknown user");
    fleet.prepare(
        &[RIGHT[0]],
        &format!("\n  - {{ id: add, hosts: all, sudo: true, run: useradd -m new, undo: none }}{as_new}"),
    );
    fleet.refloat(CHECK, 0);
    fleet.refloat(RUN, 0);
    assert_eq!(fleet.output(1, "stat -c %U /home/new/by-new /home/new/of-new"), "new\nnew");
}

#[test]
#[ignore = "needs a lab"]
fn the_su_of_busybox_works_too() {
    let Some(fleet) = Fleet::up(1) else { return };
    fleet.root(1, "rm /opt/path/su; install -m 4755 /bin/busybox /opt/path/su");
    fleet.prepare(&[RIGHT[2]], USERS);
    fleet.refloat(RUN, 0);
    fleet.prepare(&[&RIGHT[2].replace("RIGHT", "WRONG")], USERS);
    has(&fleet.refloat(RUN, REFUSED), "the password of root was rejected");
}

#[test]
#[ignore = "needs a lab"]
fn a_password_in_an_ansible_inventory_is_used_and_not_stored() {
    let Some(fleet) = Fleet::up(1) else { return };
    fleet.set_password(1, "ops", CANARY);
    fleet.prepare(&[""], TWO_STEPS);
    let address = &fleet.lab.hosts()[0].address;
    let config = fleet.lab.ssh_config_path();
    let login = format!("ansible_host={address} ansible_user=ops ansible_ssh_common_args='-F {}'", config.display());
    fleet.write("hosts.ini", format!("[nodes]\nnode-1 {login} ansible_become_password={CANARY}\n"));
    for verb in ["run book.yaml", "plan book.yaml --out plan.json", "bundle bundle.tgz --binary /bin/true"] {
        assert!(!fleet.refloat(&format!("{verb} -i hosts.ini -vv"), 0).contains(CANARY), "{verb}");
    }
    has(&fleet.refloat(&format!("undo {} --yes", fleet.last_run()), REFUSED), "was not stored with the run");
    let search = format!("tar xf bundle.tgz; grep -rla {CANARY} .");
    assert_eq!(printed(Command::new("sh").args(["-ec", &search]).current_dir(fleet.folder()), 0), "./hosts.ini\n");

    // one in Ansible Vault is decrypted, also for an undo
    fleet.write("hosts.ini", format!("[nodes]\nnode-1 {login}\n"));
    fleet.write("password", "open-sesame\n");
    fleet.write("ansible.cfg", "[defaults]\ninventory = hosts.ini\nvault_password_file = password\n");
    std::fs::create_dir(fleet.folder().join("group_vars")).unwrap();
    fleet.write("group_vars/all", include_str!("../../fixtures/vault/vars"));
    fleet.root(1, "echo old >/etc/motd");
    assert!(!fleet.refloat("run book.yaml -vv", 0).contains(CANARY));
    fleet.refloat(&format!("undo {} --yes", fleet.last_run()), 0);
    assert_eq!(fleet.output(1, "cat /etc/motd"), "old");
}

#[test]
#[ignore = "needs a lab"]
fn both_ends_of_a_copy_become_their_users() {
    let Some(fleet) = Fleet::up(2) else { return };
    fleet.root(1, "seq 100000 >/etc/dump; chmod 600 /etc/dump");
    fleet.root(2, "mkdir -p /srv/app; chown app /srv/app");
    let steps = "
  - { id: root, hosts: node-2, sudo: true, copy: { from: /etc/dump, from_host: node-1, to: /etc/dump, owner: app } }
  - { id: app, hosts: node-2, sudo: app, copy: { from: /etc/dump, from_host: node-1, from_sudo: true, to: /srv/app/dump } }
";
    fleet.prepare(&["", RIGHT[1]], steps);
    has(&fleet.refloat(RUN, REFUSED), "node-2 (on node-1)");
    fleet.prepare(&RIGHT[..2], &steps.replace("from_sudo: true", "from_sudo: false"));
    has(&fleet.refloat(RUN, REFUSED), "/etc/dump cannot be read by ops");
    fleet.prepare(&RIGHT[..2], steps);
    fleet.refloat(RUN, 0);
    let found = "for f in /etc/dump /srv/app/dump; do seq 100000 | cmp - $f && stat -c '%U %a' $f; done";
    assert_eq!(fleet.output(2, found), "app 600\napp 600");
}
