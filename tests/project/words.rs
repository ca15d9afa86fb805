//! Tests the messages and refusals of commands before they connect. They need no hosts.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use crate::support::{Capture as _, CommandOutput, TestEnv};

const INVENTORY: &str =
    "inventory: here\nconnect: { via: local }\nhosts: { a-1: { address: 127.0.0.1, vars: { key: inventory-key } } }\n";

/// An environment without `HOME`, with this runbook as `r.yaml` and an inventory as `i.yaml`.
fn setup(runbook: &str) -> TestEnv {
    let env = TestEnv::new().isolated().with_state_flag();
    write(&env, "i.yaml", INVENTORY);
    write(&env, "r.yaml", runbook);
    env
}

/// Writes a file that no other user can change, whatever the umask.
fn write(env: &TestEnv, name: &str, text: &str) {
    env.write(name, text);
    env.chmod(name, 0o644);
}

const NOTE: &str = "runbook: test/note\nrisk: read-only\nsteps: [{ id: say, note: hello }]\n";

#[test]
fn a_plan_shows_no_secret_of_params_or_vars() {
    let env = setup(
        "runbook: test/secrets\nrisk: read-only\nparams: { token: { type: secret } }\nvars: { key: { type: secret } }\n\
         steps:\n  - { id: say, note: \"token {{params.token}}\" }\n  \
         - { id: each, hosts: a-1, note: \"key {{vars.key}}\" }\n",
    );
    for output in ["text", "json"] {
        let shown = env.ends(0, &format!("plan r.yaml -i i.yaml -p token=param-token --output {output}")).out;
        assert!(shown.matches("[secret]").count() == 2, "{shown}");
        assert!(!shown.contains("param-token") && !shown.contains("inventory-key"), "{shown}");
    }
    env.ends(0, "run r.yaml -i i.yaml -p token=param-token");
    let files = kept(crate::support::history::unpacked(&env.path("state")), &[b"inventory-key", b"param-token"]);
    assert!(files >= 2, "the journal and what it stores: {files}");
}

#[test]
fn validate_says_what_it_could_not_check() {
    let env = setup(NOTE);
    let words = "Host and group names were not checked: add -i INVENTORY";
    assert!(env.line("validate r.yaml").capture().out.contains(words));
    assert!(!env.line("validate r.yaml -i i.yaml").capture().out.contains(words));
}

#[test]
fn a_plan_leaves_out_the_hosts_that_a_group_leaves_out() {
    let env = setup(
        "runbook: test/group\nrisk: reversible\nsteps:\n  - id: group\n    hosts: [a-1, a-2]\n    \
         when: eq host.name \"a-1\"\n    steps:\n      \
         - { id: own, hosts: a-2, run: echo own, undo: none, why: tried }\n      \
         - { id: all, run: echo all, undo: none, why: tried }\n",
    );
    write(&env, "i.yaml", "inventory: two\nhosts: { a-1: { address: 10.0.0.1 }, a-2: { address: 10.0.0.2 } }\n");
    let shown = env.ends(0, "plan r.yaml -i i.yaml").out;
    for line in ["a-2: skipped: `eq host.name \"a-1\"` is false", "skipped: its group leaves out", "a-1: echo all"] {
        assert!(shown.contains(line), "{line:?} is not in\n{shown}");
    }
    assert!(!shown.contains("echo own") && !shown.contains("a-2: echo all"), "{shown}");
}

/// How many files a folder holds, none of them with any of these words.
fn kept(folder: &Path, hidden: &[&[u8]]) -> usize {
    let mut files = 0;
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            files += kept(&path, hidden);
            continue;
        }
        files += 1;
        let bytes = fs::read(&path).expect("a file");
        let holds = |word: &[u8]| bytes.windows(word.len()).any(|window| window == word);
        assert!(!hidden.iter().any(|word| holds(word)), "{}", path.display());
    }
    files
}

#[test]
fn a_step_that_can_never_be_rendered_is_refused_before_the_run() {
    let text = |more: &str| {
        format!(
            "runbook: test/never\nrisk: reversible\nvars: {{ gone: {{ type: string }} }}\nsteps: [{{ id: a, hosts: a-1, run: 'echo {{{{vars.gone}}}}'{more} }}]\n"
        )
    };
    let env = setup(&text(""));
    for verb in ["plan", "run"] {
        let said = env.ends(3, &format!("{verb} r.yaml -i i.yaml")).err;
        assert!(said.contains("not-renderable") && said.contains("on a-1"), "{said}");
    }
    assert!(!env.path("state").exists(), "no run began");
    // whether it is carried out is known later only
    write(&env, "r.yaml", &text(", when: 'eq host.name \"b\"'"));
    env.ends(0, "plan r.yaml -i i.yaml");
}

#[test]
fn a_destructive_run_reads_only_what_nobody_else_can_write() {
    let env = setup("runbook: test/d\nrisk: destructive\nsteps: [{ id: say, note: hello }]\n");
    fs::create_dir(env.path("inv")).expect("made");
    env.chmod("inv", 0o755);
    write(&env, "inv/i.yaml", "inventory: here\nconnect: { ssh_config: ../ssh }\nhosts: { a-1: }\n");
    write(&env, "ssh", "");
    for (file, mode) in [("inv/i.yaml", 0o666), ("ssh", 0o666), ("r.yaml", 0o662), ("inv", 0o777)] {
        let before = fs::metadata(env.path(file)).expect("there").permissions().mode() & 0o7777;
        env.chmod(file, mode);
        let said = env.ends(4, "run r.yaml -i inv").err;
        assert!(said.contains("is writable by"), "{file}: {said}");
        env.chmod(file, before);
    }
    let said = env.line("run r.yaml -i inv").capture().err;
    assert!(!said.contains("is writable by"), "{said}");
}

#[test]
fn what_is_given_twice_is_refused() {
    let env = setup(NOTE);
    for line in ["plan r.yaml -i i.yaml -p n=1 -p n=3", "duty 01 -p a-1/key=1 -p a-1/key=3"] {
        let said = env.ends(2, line).err;
        assert!(said.contains("number 1 and number 2"), "{line}: {said}");
    }
}

#[test]
fn a_good_end_is_called_what_it_was() {
    let env = setup(NOTE);
    let shown = env.ends(0, "run r.yaml -i i.yaml").out;
    assert!(shown.contains("✓ done in"), "{shown}");
    for words in ["report", "runs"] {
        let shown = env.line(words).capture().out;
        assert!(shown.contains("done") && !shown.contains("recovered"), "{shown}");
    }
}

#[test]
fn what_a_runbook_does_not_declare_is_kept_nowhere() {
    let env = setup("runbook: test/other\nrisk: read-only\nsteps: [{ id: say, hosts: a-1, note: hello }]\n");
    env.ends(0, "run r.yaml -i i.yaml");
    assert!(kept(crate::support::history::unpacked(&env.path("state")), &[b"inventory-key"]) >= 2);
    for form in ["text", "markdown", "json", "html", "junit"] {
        assert!(!env.line(&format!("report --format {form}")).capture().out.contains("inventory-key"), "{form}");
    }
}

#[test]
fn a_state_that_is_not_there_is_not_made_by_looking() {
    let env = setup(NOTE);
    for words in ["report", "runs", "duty"] {
        let said = env.ends(6, words).err;
        assert!(said.contains("there is no journal in state"), "{said}");
        assert!(!env.path("state").exists(), "{words}");
    }
}

/// Whether folders can be mounted, in a mount namespace of their own.
fn mounts() -> Option<&'static str> {
    let own = if rustix::process::geteuid().is_root() { "-m" } else { "-rm" };
    let probe = Command::new("unshare").args([own, "mount", "-t", "tmpfs", "none", "/tmp"]).output();
    let probe = probe.map_err(|error| error.to_string()).and_then(|done| {
        if done.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&done.stderr).into_owned()) }
    });
    crate::support::tier("namespaces", probe).then_some(own)
}

/// The program behind some mounts.
fn mounted(env: &TestEnv, own: &str, mount: &str, words: &str) -> CommandOutput {
    let script = format!("{mount} && exec \"$0\" \"$@\"");
    let words: Vec<&str> = words.split(' ').collect();
    env.behind(&["unshare", own, "sh", "-c", &script], &words).env("HOME", env.root()).capture()
}

#[test]
fn a_state_that_cannot_be_written_is_read() {
    let Some(own) = mounts() else { return };
    let env = setup(NOTE);
    env.ends(0, "run r.yaml -i i.yaml");
    let mount = "mount --bind state state && mount -o remount,bind,ro state && ! touch state/x 2>/dev/null";
    for left in [&["journal.db-wal", "journal.db-shm"][..], &[]] {
        for name in left {
            // as after a run that ended well
            let _ = fs::remove_file(env.path("state").join(name));
        }
        for (words, wanted) in [("runs", "test/note"), ("report", "test/note"), ("report --verify", "intact")] {
            let CommandOutput { code, out: shown, err: said } = mounted(&env, own, mount, words);
            assert_eq!(code, Some(0), "{words}: {said}");
            assert!(shown.contains(wanted), "{shown}");
        }
        let CommandOutput { code, err: said, .. } = mounted(&env, own, mount, "run r.yaml -i i.yaml");
        assert_eq!(code, Some(6), "{said}");
        assert!(said.to_lowercase().contains("read-only"), "the cause: {said}");
        // a run that was cut off leaves a log beside the journal
        let cut = env.line("run r.yaml -i i.yaml").env("REFLOAT_KILL_AT", "5").capture();
        assert_eq!(cut.code, None, "it was killed");
    }
    let CommandOutput { out: shown, err: said, .. } = mounted(&env, own, mount, "runs");
    assert_eq!(shown.matches("  interrupted  ").count(), 2, "{shown}{said}");
}

#[test]
fn a_full_disk_is_told_by_its_name() {
    let Some(own) = mounts() else { return };
    let env = setup(
        "runbook: test/full\nrisk: reversible\nsteps:\n  - { id: fill, hosts: a-1, run: 'cat /dev/zero >DISK/fill || true' }\n  \
         - { id: after, hosts: a-1, run: 'touch DISK/after' }\n",
    );
    fs::create_dir(env.path("state")).expect("made");
    env.chmod("state", 0o700);
    let text = fs::read_to_string(env.path("r.yaml")).expect("there");
    write(&env, "r.yaml", &text.replace("DISK", &env.path("state").display().to_string()));
    let mount = "mount -t tmpfs -o size=4m,mode=0700 none state";
    let CommandOutput { code, err: said, .. } = mounted(&env, own, mount, "run r.yaml -i i.yaml");
    assert_eq!(code, Some(5), "{said}");
    assert!(said.contains("the disk that holds") && said.contains("is full; free some space there"), "{said}");
    assert!(said.contains("may have changed hosts"), "{said}");
    let CommandOutput { code, err: said, .. } = mounted(
        &env,
        own,
        &format!("{mount} && (cat /dev/zero >state/fill 2>/dev/null; true)"),
        "run r.yaml -i i.yaml",
    );
    assert_eq!(code, Some(6), "{said}");
    assert!(said.contains("is full; free some space there"), "{said}");
}

/// What the program writes to a terminal of this kind.
fn at_a_terminal(env: &TestEnv, kind: &str, words: &str) -> String {
    use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
    let keys = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal");
    grantpt(&keys).expect("ours");
    unlockpt(&keys).expect("open");
    let name = ptsname(&keys, Vec::new()).expect("a name").into_string().expect("a path");
    let screen = OpenOptions::new().read(true).write(true).open(name).expect("the other end");
    let mut child = env.line(words).env("TERM", kind).stdout(screen).spawn().expect("the binary starts");
    let mut shown = Vec::new();
    let mut piece = [0; 4096];
    // the last writer's end is an error here
    while let Ok(n) = std::io::Read::read(&mut fs::File::from(keys.try_clone().expect("an end")), &mut piece) {
        shown.extend_from_slice(&piece[..n]);
    }
    assert!(child.wait().expect("it ends").success());
    String::from_utf8(shown).expect("UTF-8")
}

#[test]
fn a_terminal_that_cannot_be_steered_is_not() {
    let env = setup(NOTE);
    let steered = at_a_terminal(&env, "xterm", "run r.yaml -i i.yaml");
    assert!(steered.contains('\u{1b}'), "{steered:?}");
    let dumb = at_a_terminal(&env, "dumb", "run r.yaml -i i.yaml");
    assert!(dumb.contains("hello") && !dumb.contains('\u{1b}'), "{dumb:?}");
}

#[test]
fn a_plan_steers_no_terminal() {
    let env = setup(
        "runbook: test/esc\ntitle: \"T\\e[2J\"\nrisk: read-only\nsteps: [{ id: say, title: \"a\\rb\", why: \"c\\e[1m\", note: hello }]\n",
    );
    let shown = env.ends(0, "plan r.yaml -i i.yaml").out;
    assert!(shown.contains("a\\rb") && shown.contains("c\\u{1b}") && shown.contains("T\\u{1b}"), "{shown}");
    assert!(!shown.contains(['\r', '\u{1b}']), "{shown}");
}

#[test]
fn output_that_cannot_be_written_is_an_error_and_no_panic() {
    let env = setup(NOTE);
    env.ends(0, "run r.yaml -i i.yaml");
    for words in ["plan r.yaml -i i.yaml", "plan r.yaml -i i.yaml --output json", "report", "runs"] {
        let full = OpenOptions::new().write(true).open("/dev/full").expect("it is there");
        let output = env.line(words).stdout(full).capture();
        let said = output.err;
        assert_eq!(output.code, Some(1), "{words}: {said}");
        assert!(said.contains("cannot write to standard output") && !said.contains("panic"), "{words}: {said}");
    }
}

#[test]
fn what_never_ends_is_not_read() {
    let env = setup(NOTE);
    for words in ["validate /dev/zero", "plan r.yaml -i /dev/zero"] {
        let said = env.ends(3, words).err;
        assert!(said.contains("not a regular file"), "{said}");
    }
}

#[test]
fn a_state_folder_that_is_open_to_others_is_left_as_it_is() {
    let env = setup(NOTE);
    fs::create_dir(env.path("state")).expect("made");
    env.chmod("state", 0o755);
    env.ends(6, "run r.yaml -i i.yaml");
    assert_eq!(fs::read_dir(env.path("state")).expect("there").count(), 0);
}

#[test]
fn the_head_of_another_run_is_no_damage() {
    let env = setup(NOTE);
    env.ends(0, "run r.yaml -i i.yaml");
    let said = env.ends(1, &format!("report --verify --head {}", "0".repeat(64))).err;
    assert!(said.contains("the history is intact, but") && !said.contains("damaged"), "{said}");
}
