//! `copy` between hosts that are this machine: `a` is reached directly, and `b` by a command, as a container is.

mod interrupted;

use std::fs;
use std::ops::Deref;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::process::Command;

use refloat::base::digest::Digest;
use serde_json::{Value, json};

use crate::support::local_run::{Going, LocalRun, events};
use crate::support::{Capture as _, CommandOutput, tier, until};

const RUN: &str = "run book.yaml -i inventory.yaml";
const CHECK: &str = "check book.yaml -i inventory.yaml";

/// More than pipes hold, and no multiple of a block.
const SIZE: usize = (3 << 20) + 7;

/// A `cat` that counts the files that it sends. While `out/hold` exists, it waits after the first MiB.
const CAT: &str = r#"#!/bin/sh
if [ $# = 0 ] && [ -f /dev/stdin ]; then
  echo >>OUT/sent
  if [ -e OUT/hold ]; then
    dd bs=65536 count=16 2>/dev/null
    while [ -e OUT/hold ]; do sleep 0.05; done
  fi
fi
exec /bin/cat "$@"
"#;

/// Hosts with the programs of `bin`, a file `out/source`, and an empty folder `out/to`.
struct Copies {
    env: LocalRun,
    content: Vec<u8>,
}

impl Deref for Copies {
    type Target = LocalRun;

    fn deref(&self) -> &LocalRun {
        &self.env
    }
}

impl Copies {
    fn new(steps: &str) -> Self {
        let content = (0..=250_u8).collect::<Vec<_>>().repeat(SIZE / 251 + 1)[..SIZE].to_vec();
        let this = Self { env: LocalRun::with(steps), content };
        fs::write(this.path("out/source"), &this.content).expect("a file");
        this.mkdir("out/to");
        this.program_is("cat", CAT);
        let home = format!("HOME={}", this.mkdir("home-b").display());
        this.hosts([
            json!({ "connect": { "via": "local" } }),
            json!({ "connect": { "via": "exec", "command": ["env", home] } }),
        ]);
        this
    }

    fn hosts(&self, hosts: [Value; 2]) {
        let [a, b] = hosts.map(|mut host| {
            host["connect"]["path"] = format!("{}:/usr/bin:/bin", self.path("bin").display()).into();
            host
        });
        self.write("inventory.yaml", &json!({ "inventory": "test", "hosts": { "a": a, "b": b } }).to_string());
    }

    fn program_is(&self, name: &str, text: &str) {
        self.write(&format!("bin/{name}"), &text.replace("OUT", &self.path("out").display().to_string()));
        self.chmod(&format!("bin/{name}"), 0o755);
    }

    fn says(&self, line: &str) -> CommandOutput {
        self.line(line).capture()
    }

    fn is_copy(&self, name: &str) -> bool {
        fs::read(self.path(name)).is_ok_and(|bytes| bytes == self.content)
    }

    fn mode(&self, name: &str) -> u32 {
        fs::metadata(self.path(name)).expect("a file").permissions().mode() & 0o7777
    }

    /// The names in `out/to`.
    fn arrived(&self) -> Vec<String> {
        let entries = fs::read_dir(self.path("out/to")).expect("a folder");
        let mut names: Vec<String> =
            entries.flatten().map(|entry| entry.file_name().to_string_lossy().into()).collect();
        names.sort();
        names
    }

    /// How many files the hosts have sent.
    fn sent(&self) -> usize {
        self.read("out/sent").len()
    }

    /// Starts the run, and waits until its copy stands still in the middle.
    fn halfway(&self) -> Going<'_> {
        self.touch("hold");
        let going = self.spawn("run", &mut self.line(RUN));
        let is_begun = |name: &String| {
            name.starts_with(".refloat-") && fs::metadata(self.path("out/to").join(name)).is_ok_and(|it| it.len() > 0)
        };
        until("a part has arrived", || self.arrived().iter().any(is_begun));
        going
    }

    fn let_go(&self) {
        fs::remove_file(self.path("out/hold")).expect("a file");
    }

    fn outcomes(&self) -> Vec<String> {
        let report = self.report();
        events(&report, "step_closed").iter().filter_map(|end| end["outcome"].as_str()).map(str::to_owned).collect()
    }
}

const ONE: &str = "\n  - { id: send, hosts: b, copy: { from: OUT/source, from_host: a, to: OUT/to/f } }\n";

#[test]
fn a_file_goes_in_every_direction_and_only_once() {
    let env = Copies::new(
        r#"
  - { id: up, hosts: [ a, b ], copy: { from: OUT/source, from_host: controller, to: "OUT/to/up-{{host.name}}" } }
  - { id: across, hosts: b, copy: { from: "{{outputs.up.path}}", from_host: a, to: OUT/to/across } }
  - { id: here, hosts: a, copy: { from: OUT/source, to: OUT/to/here } }
  - { id: down, hosts: controller, copy: { from: OUT/to/across, from_host: b, to: OUT/to/down } }
  - id: each
    hosts: [ a, b ]
    run_on: controller
    copy: { from: "OUT/to/up-{{host.name}}", from_host: "{{host.name}}", to: "OUT/to/of-{{host.name}}" }
  - { id: empty, hosts: b, copy: { from: OUT/empty, from_host: a, to: OUT/nothing } }
  - { id: size, note: "{{outputs.down.size_bytes}} bytes" }
"#,
    );
    env.touch("empty");
    env.chmod("out/source", 0o660);
    env.says(RUN).is(0, &format!("{SIZE} bytes"));
    assert_eq!(env.arrived(), ["across", "down", "here", "of-a", "of-b", "up-a", "up-b"]);
    for name in env.arrived().iter().map(|name| format!("out/to/{name}")) {
        assert!(env.is_copy(&name) && env.mode(&name) == 0o640, "{name}");
    }
    assert!(env.out("nothing"));
    assert_eq!(env.sent(), 6, "all but those that the controller has");
    env.ends(0, RUN);
    assert_eq!((env.outcomes(), env.sent()), (vec!["ok".to_owned(); 7], 6));
}

#[test]
fn a_replaced_file_keeps_its_mode_and_comes_back() {
    let env = Copies::new(
        "\n  - { id: send, hosts: b, copy: { from: OUT/source, from_host: a, to: OUT/to/f, backup: true } }\n",
    );
    // of the same size, so that only a checksum tells
    let old = "o".repeat(SIZE);
    env.write("out/to/f", &old);
    env.chmod("out/to/f", 0o604);
    env.says(CHECK).is(0, "replaces 3.0 MiB");
    env.ends(0, RUN);
    let backup = backup(&env);
    assert!(env.is_copy("out/to/f") && env.mode("out/to/f") == 0o604 && env.read(&backup) == old);
    env.ends(0, &format!("undo {} --yes", env.id()));
    assert!(env.read("out/to/f") == old && env.mode("out/to/f") == 0o604);
    let inode = |name: &str| fs::metadata(env.path(name)).expect("a file").ino();
    assert_ne!(inode("out/to/f"), inode(&backup), "the backup would change with the file");
    assert_eq!(env.arrived().len(), 1);
}

/// The backup that the last run has made.
fn backup(env: &Copies) -> String {
    super::named_backup(&env.says("report --format json").out).to_owned()
}

#[test]
fn the_first_backup_of_a_run_stays() {
    let env = Copies::new(
        "
  - { id: one, hosts: a, file: { path: OUT/to/f, content: x, backup: true } }
  - { id: two, hosts: a, edit: { path: OUT/to/f, line: y, backup: true } }
  - { id: three, hosts: a, copy: { from: OUT/source, to: OUT/to/f, backup: true } }
",
    );
    env.write("out/to/f", "old");
    env.ends(0, RUN);
    assert_eq!(env.read(&backup(&env)), "old");
}

#[test]
fn a_write_to_the_replaced_file_spares_the_backup_and_is_told_by_the_undo() {
    let env = Copies::new("\n  - { id: it, hosts: a, copy: { from: OUT/source, to: OUT/to/f, backup: true } }\n");
    env.write("out/to/f", "old");
    let mut held = fs::File::options().append(true).open(env.path("out/to/f")).expect("a file");
    env.ends(0, RUN);
    std::io::Write::write_all(&mut held, b" and more").expect("a write");
    assert_eq!(env.read(&backup(&env)), "old");
    env.says(&format!("undo {} --yes", env.id())).is(0, "is back, but not as it was");
}

#[test]
fn a_damaged_copy_is_not_put_in_place() {
    for without_cksum in [false, true] {
        let env = Copies::new(ONE);
        env.program_is("cat", "#!/bin/sh\n[ $# = 0 ] && [ -f /dev/stdin ] || exec /bin/cat \"$@\"\nexec tr a b\n");
        if without_cksum {
            let link =
                "cp -sn /usr/bin/* bin/; rm -f bin/cksum bin/openssl; sed -i 's,:/usr/bin:/bin,,g' inventory.yaml";
            assert!(env.program("sh", &["-c", link]).capture().success());
        }
        env.write("out/to/f", "old");
        let said = env.says(RUN);
        said.is(4, "the copy is corrupt");
        assert_eq!(said.all().contains(&Digest::of(&env.content).to_string()), without_cksum, "{said:?}");
        assert_eq!((env.read("out/to/f"), env.arrived().len()), ("old".to_owned(), 1));
    }
}

#[test]
fn a_written_checksum_must_be_that_of_the_source() {
    let env = Copies::new(&format!(
        "{}params: {{ sum: {{ type: string }} }}\n",
        ONE.replace("to/f", "to/f, sha256: \"{{params.sum}}\"")
    ));
    let right = Digest::of(&env.content);
    let wrong = Digest::of("other");
    for verb in [CHECK, RUN] {
        let said = env.says(&format!("{verb} -p sum={wrong}"));
        assert!(!said.success() && said.all().contains(&right.to_string()), "{said:?}");
        assert!(env.arrived().is_empty());
    }
    env.ends(0, &format!("{RUN} -p sum={}", right.to_string().to_uppercase()));
    assert!(env.is_copy("out/to/f"));
}

#[test]
fn a_missing_source_blocks_unless_a_step_on_its_host_makes_it() {
    for (maker, code) in [("a", 0), ("b", 4)] {
        let env = Copies::new(&format!("\n  - {{ id: dump, hosts: {maker}, run: echo x >OUT/source }}{ONE}"));
        fs::remove_file(env.path("out/source")).expect("a file");
        let said = env.says(CHECK);
        assert!(said.success() == (code == 0) && said.all().contains("source does not exist"), "{said:?}");
        env.ends(code, RUN);
        assert_eq!(env.out("source"), code == 0, "it is refused before its first change");
    }
}

#[test]
fn a_source_is_one_host_and_may_be_picked() {
    let env = Copies::new(&ONE.replace("from_host: a", "from_host: [ a, b ]"));
    env.says("validate book.yaml -i inventory.yaml").is(3, "expected one host, found 2");
    let pick = "\n  - { id: choose, pick: { first: { from: all, lowest: host.name } } }";
    let env = Copies::new(&format!("{pick}{}", ONE.replace("from_host: a", "from_host: first")));
    env.ends(0, "plan book.yaml -i inventory.yaml");
    env.ends(0, CHECK);
    env.ends(0, RUN);
    assert!(env.is_copy("out/to/f"));
}

#[test]
fn room_is_checked_before_anything_is_sent() {
    let can = Command::new("unshare").args(["-rm", "mount", "-t", "tmpfs", "none", "/run"]).capture().success();
    if !tier("namespaces", if can { Ok(()) } else { Err("no mount namespaces".to_owned()) }) {
        return;
    }
    let env = Copies::new(ONE);
    let on_small = |folder: &str, line: &str| {
        let mount = format!("mount -t tmpfs -o size=1m,mode=755 none {folder} && exec \"$0\" {line}");
        env.behind(&["unshare", "-rm", "sh", "-c", &mount], &[]).capture()
    };
    fs::write(env.path("out/to/f"), &env.content[1..]).expect("a file");
    for (folder, why) in [("out/to", "3072 KiB are needed, and 1024 KiB are free"), ("home-b", "or set undo: none")] {
        for verb in [CHECK, RUN] {
            let said = on_small(folder, verb);
            assert!(!said.success() && said.all().contains(why), "{said:?}");
        }
    }
    assert_eq!(env.sent(), 0);
    env.write("book.yaml", &env.read("book.yaml").replace("id: send,", "id: send, undo: none, why: It is large.,"));
    on_small("home-b", RUN).is(0, "changed");
}

#[test]
fn a_receiver_that_fails_says_why() {
    let env = Copies::new(ONE);
    env.program_is(
        "dd",
        "#!/bin/sh\ncase $* in *count=0*) exit;; esac\necho 'dd: No space left on device' >&2; exit 1\n",
    );
    env.says(RUN).is(4, "No space left on device");
    assert!(env.arrived().is_empty());
}

#[test]
fn a_typed_path_begins_in_the_working_folder() {
    let params = "params: { dump: { type: path } }\n";
    for body in [
        "copy: { from: \"{{params.dump}}\", from_host: controller, to: OUT/to/f }",
        "file: { upload: \"{{params.dump}}\", path: OUT/to/f }",
    ] {
        let env = Copies::new(&format!("\n  - {{ id: send, hosts: b, {body} }}\n{params}"));
        let mut run = env.line("run ../../book.yaml -i ../../inventory.yaml -p dump=../source");
        run.current_dir(env.path("out/to")).capture().is(0, "changed");
        assert!(env.is_copy("out/to/f"));
    }
    let env = Copies::new(&format!("{}{params}", ONE.replace("OUT/source", "\"{{params.dump}}\"")));
    env.says(&format!("{RUN} -p dump=out/source")).is(3, "an absolute path");
}

#[test]
fn a_relative_path_of_the_controller_begins_in_the_project() {
    let env = Copies::new(
        "
  - { id: send, hosts: b, copy: { from: out/source, from_host: controller, to: OUT/to/f } }
  - { id: fetch, hosts: controller, copy: { from: OUT/to/f, from_host: b, to: fetched } }
  - { id: again, hosts: controller, copy: { from: fetched, to: ./out/again } }
",
    );
    for verb in ["plan", "check", "run"] {
        let mut command = env.line(&format!("{verb} ../book.yaml -i ../inventory.yaml"));
        command.current_dir(env.path("out")).capture().is(0, "fetch");
    }
    assert!(env.is_copy("fetched") && env.is_copy("out/again"));
    env.ends(0, &format!("undo {} --yes", env.id()));
    assert!(!env.path("fetched").exists() && !env.out("again") && env.arrived().is_empty());
    let env = Copies::new(&ONE.replace("OUT/source", "out/source"));
    env.says("validate book.yaml").is(3, "not an absolute path");
}

#[test]
fn the_keys_of_ansible_lead_to_ours() {
    let env = LocalRun::with("\n  - { id: send, hosts: a, copy: { src: web.conf, dest: /etc/web.conf } }\n");
    let said = env.ends(3, "validate book.yaml").all();
    assert!(said.contains("write `from: ") && said.contains("write `to: ") && !said.contains("missing-key"), "{said}");
}

#[test]
fn what_cannot_carry_a_file_leads_to_copy() {
    for (body, verb) in [
        ("file: { path: OUT/f, upload: ../outside }", "validate book.yaml -i inventory.yaml"),
        ("file: { path: OUT/f, upload: out/large }", "validate book.yaml -i inventory.yaml"),
        ("download: { path: OUT/large, as: large }", CHECK),
    ] {
        let env = LocalRun::with(&format!("\n  - {{ id: it, hosts: a, {body} }}\n"));
        let size = if body.starts_with("file") { 5 << 20 } else { refloat::action::MAX_DOWNLOAD + 1 };
        fs::File::create(env.path("out/large")).and_then(|file| file.set_len(size)).expect("a file");
        let said = env.line(verb).capture();
        assert!(!said.success() && said.all().contains("`copy`"), "{said:?}");
    }
}

#[test]
fn a_run_with_copies_becomes_a_test() {
    let sum = Digest::of("pinned");
    let env = Copies::new(&format!(
        "{ONE}  - {{ id: same, hosts: a, copy: {{ from: OUT/source, to: OUT/equal }} }}
  - {{ id: dump, hosts: a, run: printf pinned >OUT/dump }}
  - {{ id: fetch, hosts: controller, copy: {{ from: OUT/dump, from_host: a, to: OUT/to/dump, sha256: {sum} }} }}
  - {{ id: as-it-was, require: {{ that: [ outputs.send.changed, not outputs.same.changed ] }} }}\n"
    ));
    fs::copy(env.path("out/source"), env.path("out/equal")).expect("a file");
    env.ends(0, RUN);
    let test = env.ends(0, "report --as-test").out;
    assert!(test.len() < 10_000, "the content is not recorded");
    env.write("runbooks/test/talk.yaml", &env.read("book.yaml"));
    env.write("runbooks/test/talk.test.yaml", &test);
    let said = env.says("test test/talk");
    assert!(said.out.contains("1 passed"), "{test}\n{said:?}");
}

#[test]
fn memory_does_not_grow_with_the_file() {
    let env = Copies::new(&format!("{ONE}  - {{ id: peak, hosts: controller, run: sh OUT/peak }}\n"));
    // the nearest of its ancestors that has threads is refloat
    let peak = "p=$PPID; while grep -q '^Threads:.1$' /proc/$p/status; do p=$(awk '/^PPid/ { print $2 }' /proc/$p/status); done
        awk '/^VmHWM/ { print $2 }' /proc/$p/status >\"$0.kib\"";
    env.write("out/peak", peak);
    let peak_for = |size: u64| {
        fs::File::create(env.path("out/source")).and_then(|file| file.set_len(size)).expect("a file");
        env.ends(0, RUN);
        assert_eq!(fs::metadata(env.path("out/to/f")).expect("a file").len(), size);
        env.read("out/peak.kib").trim().parse::<u64>().expect("a number")
    };
    let small = peak_for(1 << 20);
    let large = peak_for(96 << 20);
    assert!(large < small + (24 << 10), "{small} KiB for a small file, {large} KiB for a large one");
}
