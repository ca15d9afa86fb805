//! Watches of systemd's journal: an unreadable journal gives an unknown result.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use refloat::lab::{LabManager, LabSpec};

use crate::support::controller::{Controller, Ran};
use crate::support::lab::{TestLab, systemd};

/// As of systemd 219: without the option of later ones.
const OLD: &str = "case \" $* \" in *' --output-fields'*) echo \"journalctl: unrecognized option '--output-fields=MESSAGE'\" >&2; exit 1;; esac";

/// One that begins to follow and is killed.
const ENDS: &str = "case \" $* \" in *' -f '*) exit 137;; esac";

const WATCHES: &str = "
runbook: test/journal
risk: reversible
steps:
  - id: speak
    hosts: nodes
    sudo: SUDO
    run: systemd-run --quiet --unit speaks-RUN sh -c 'echo SAYS'
    undo: none
    why: it only speaks
    watch: { log: 'journal:UNIT', within: 8s, settle: 1s, WANTED }
";

#[test]
#[ignore = "needs a lab"]
fn what_is_not_read_of_the_journal_is_unknown_with_its_reason() {
    if !systemd() {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::numbered("node", 1, "nodes") });
    let env = Controller::at(&lab);
    let stand_in = lab.dir().join("bin/journalctl");
    let mut number = 0;
    let mut run = |program: &str, says: &str, wanted: &str| -> Ran {
        fs::write(&stand_in, format!("#!/bin/sh\n{program}\nexec /usr/bin/journalctl \"$@\"\n")).expect("a program");
        fs::set_permissions(&stand_in, fs::Permissions::from_mode(0o755)).expect("a mode");
        number += 1;
        let unit = format!("speaks-{number}");
        let text = WATCHES.replace("RUN", &number.to_string()).replace("SAYS", says).replace("WANTED", wanted);
        let text = text.replace("SUDO", "true").replace("UNIT", &unit);
        env.run(&[&env.write("journal.yaml", &text), "-i", &env.inventory()])
    };
    let ready = "expect: [ { line: ready } ]";
    let never = "never: [ { line: panic } ]";

    for program in [":", OLD] {
        run(program, "panic, no leader", never).ended(1, "speak", "\"panic, no leader\", which it must never say");
        let ran = run(program, "ready", &format!("{ready}, {never}"));
        assert_eq!(ran.said.code, Some(0), "{}\n{}", ran.said.out, ran.said.err);
    }
    let why = "the log of node-1 cannot be read: journalctl ended with 137";
    run(ENDS, "nothing", never).ended(5, "speak", why);
    run(ENDS, "ready", ready).ended(5, "speak", why);
    fs::remove_file(&stand_in).expect("a program");

    let watch = |log: &str, sudo: &str, code: i32, why: &str| {
        let text = WATCHES.replace("UNIT", log).replace("SUDO", sudo).replace("WANTED", never);
        let text = text.replace("systemd-run --quiet --unit speaks-RUN sh -c 'echo SAYS'", "'true'");
        env.run(&[&env.write("journal.yaml", &text), "-i", &env.inventory()]).ended(code, "speak", why);
    };
    watch("nowhere.service", "true", 5, "there is no unit nowhere.service");
    // that is seen before anything is changed
    watch("ssh.service", "nobody", 4, "the journal cannot be read by nobody");
}
