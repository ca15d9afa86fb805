//! The recipes of the manual that change files. Pasted into a shell, each does nothing after a step that fails.

use std::fs;
use std::os::unix::fs::symlink;

use crate::support::{Capture as _, TestEnv, manual};

/// The block of a page that has these words.
fn recipe(page: &str, words: &str) -> String {
    let mut blocks = manual::read(page).blocks().into_iter().map(|(_, text)| text).collect::<Vec<_>>();
    blocks.retain(|text| text.contains(words));
    assert_eq!(blocks.len(), 1, "{page}: {words}");
    blocks.remove(0)
}

/// Runs a recipe line by line in `live`, with the programs of `bin` first. The shell must outlive it.
fn paste(env: &TestEnv, recipe: &str) -> String {
    env.write("pasted", &format!("PATH=$HOME/bin:$PATH\ncd live\n{recipe}echo \"still in $PWD\"\n"));
    let mut shell = env.program("sh", &["pasted"]);
    let said =
        shell.env("HOME", env.path("")).env("TMPDIR", env.path("clones")).env("COPY", env.path("kept")).capture();
    assert!(said.out.ends_with("/live\n"), "{}", said.all());
    said.all()
}

fn program(env: &TestEnv, name: &str, text: &str) {
    env.write(&format!("bin/{name}"), &format!("#!/bin/sh\n{text}\n"));
    env.chmod(&format!("bin/{name}"), 0o755);
}

/// The paths and contents of all that lies below a folder.
fn picture(env: &TestEnv, folder: &str) -> String {
    let list = r#"cd "$0" && { find . -mindepth 1 && grep -r '' .; } | sort"#;
    env.program("sh", &["-c", list, folder]).capture().out
}

/// A standby's data folder and a kept copy, with programs that only say that they were called.
fn with_kept_copy() -> TestEnv {
    let env = TestEnv::new();
    for folder in ["live", "kept"] {
        for file in ["postmaster.pid", "standby.signal", "postgresql.auto.conf", "pg_wal/1", "pg_replslot/one/state"] {
            env.write(&format!("{folder}/{file}"), folder);
        }
        env.mkdir(&format!("{folder}/pg_tblspc"));
    }
    env.mkdir("clones");
    program(&env, "pg_ctl", "echo started in \"$PWD\"");
    program(&env, "psql", "");
    env
}

#[test]
fn failed_clone_changes_nothing() {
    let faults: [fn(&TestEnv); 4] = [
        |env| program(env, "cp", "echo No space left on device; exit 1"),
        |env| program(env, "mktemp", "exit 1"),
        |env| fs::remove_dir_all(env.path("kept")).unwrap(),
        |env| symlink(env.path("live/pg_wal"), env.path("kept/pg_tblspc/1")).unwrap(),
    ];
    for fault in faults {
        let env = with_kept_copy();
        fault(&env);
        let pictures = || ["live", "kept", "clones"].map(|folder| picture(&env, folder));
        let before = pictures();
        let said = paste(&env, &recipe("docs/restore.md", "pg_ctl"));
        assert_eq!(pictures(), before, "{said}");
        assert!(!said.contains("started"), "{said}");
    }
}

#[test]
fn clone_has_its_own_tablespaces() {
    let env = with_kept_copy();
    env.write("space.before-run/table", "rows");
    symlink(env.path("space.before-run"), env.path("kept/pg_tblspc/1")).unwrap();
    let before = ["live", "kept"].map(|folder| picture(&env, folder));
    let said = paste(&env, &recipe("docs/restore.md", "pg_ctl"));
    assert!(said.contains(&format!("started in {}/old.", env.path("clones").display())), "{said}");
    assert_eq!(["live", "kept"].map(|folder| picture(&env, folder)), before);
    let clone = picture(&env, "clones");
    assert!(clone.contains("pg_tblspc/1/table:rows") && !clone.contains("standby.signal"), "{clone}");
}

#[test]
fn drill_starts_the_clone_of_the_manual() {
    let drill = manual::read("runbooks/postgres/tests/rejoin.drill.yaml").text.replace("\n      ", "\n");
    assert!(drill.contains(&recipe("docs/restore.md", "pg_ctl")));
}

#[test]
fn drills_have_the_least_policies_of_the_manual() {
    for (page, kit, words) in [("consul", "consul-secure", "key_prefix"), ("vault", "vault", "capabilities =")] {
        let policy = manual::read(&format!("runbooks/kits/{kit}/least-policy.hcl.hbs")).text;
        assert_eq!(policy, recipe(&format!("docs/{page}.md"), words));
    }
}

#[test]
fn journal_is_replaced_only_by_a_whole_copy() {
    let env = TestEnv::new();
    env.mkdir("live");
    env.write("backup/refloat-monday/journal", "monday");
    env.write(".local/state/refloat/journal", "today");
    let restore = recipe("docs/journal.md", "cp -a").replace(" /backup/", " ~/backup/");

    let before = picture(&env, ".local");
    program(&env, "cp", "exit 1");
    paste(&env, &restore);
    assert_eq!(picture(&env, ".local"), before);

    fs::remove_file(env.path("bin/cp")).unwrap();
    for _ in 0..2 {
        paste(&env, &restore);
        assert_eq!(picture(&env, ".local/state/refloat"), "./journal\n./journal:monday\n");
        assert!(picture(&env, ".local").contains("/journal:today"));
    }
}

#[test]
fn printed_repairs_quote_their_paths() {
    let env = TestEnv::with_runbook("runbook: test/wipe\nrisk: destructive\nsteps: [{ id: say, note: hello }]\n");
    env.write("my book.yaml", &env.read("r.yaml"));
    env.chmod("my book.yaml", 0o666);
    env.write("my hosts", "#!/bin/sh\n");
    env.mkdir("my state");
    env.chmod("my state", 0o777);
    let lines: [&[&str]; 3] = [
        &["run", "my book.yaml", "-i", "i.yaml"],
        &["hosts", "-i", "my hosts"],
        &["run", "r.yaml", "-i", "i.yaml", "--state", "my state"],
    ];
    for words in lines {
        let said = env.program(TestEnv::bin(), words).capture().all();
        let path = said.split_once("chmod ").and_then(|(_, rest)| rest.split_whitespace().nth(1));
        assert!(path.is_some_and(|path| path.starts_with('\'')), "{said}");
    }
}
