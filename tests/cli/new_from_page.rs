//! `refloat new --from`: a page becomes a runbook that a person follows, and automates step by step.

use std::fs;

use crate::support::TestEnv;
use crate::support::terminal::Terminal;

const PAGE: &str = r#"---
team: storage
---
# Free the disk of the queue

> Ask in **#storage** first. The [dashboard][board] shows the trend.

## 1. Look

Which files are large?

```console
ops@queue-1:~$ du -s <spool dir>/*
8123 old.log
```

| size | do |
|------|----|
| over 1G | go on |

## 2. Clean up

### Remove the log

1. Remove it:

   ```bash
   rm <spool dir>/old.log
   ```

### Проверка

```sh
id=$(docker ps -q)
```

```sh
docker inspect --format '{{.State.Status}}' $id
```

```json
{ "status": "running" }
```

[board]: https://grafana.example/d/queue
"#;

const FILE: &str = "runbooks/queue/disk.yaml";

fn with_page(page: &[u8]) -> TestEnv {
    let env = TestEnv::with_runbook("");
    fs::write(env.path("page.md"), page).expect("written");
    env
}

#[test]
fn a_page_becomes_the_same_runbook_however_it_is_saved() {
    let windows = format!("\u{feff}{}", PAGE.replace('\n', "\r\n"));
    let utf16: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let [plain, others @ ..] = [PAGE.as_bytes(), windows.as_bytes(), &utf16].map(|page| {
        let env = with_page(page);
        let said = env.ends(0, "new queue/disk --from page.md").out;
        assert!(said.contains("7 steps, 4 with commands; 1 param") && said.contains("`manual` to `run`"), "{said}");
        assert_eq!(env.ends(0, "validate").err, "");
        env.read(FILE)
    });
    assert!(others.iter().all(|other| *other == plain));
    insta::assert_snapshot!(plain);
}

#[test]
fn a_command_runs_only_after_one_word_is_changed() {
    let env =
        with_page(b"# Clean\n\nRemove it:\n\n```console\n$ rm <file> # not {{.This}} or \\{{{that}}}\nremoved\n```\n");
    env.write("old log", "");
    env.ends(0, "new queue/disk --from page.md --hosts pair");
    env.write(FILE, &env.read(FILE).replace("risk: destructive", "risk: reversible").replace("pair", "a-1"));
    let file = format!("file={}", env.path("old log").display());
    let run = ["run", "queue/disk", "-i", "i.yaml", "-p", &file];
    let mut terminal = Terminal::start(&mut env.command(&run));
    terminal.shows("Remove it:");
    terminal.shows("old log # not {{.This}} or \\{{{that}}}");
    terminal.shows("Type done");
    terminal.types("done");
    assert_eq!(terminal.end().0, Some(0));
    assert!(env.path("old log").exists());
    env.write(FILE, &env.read(FILE).replace("manual: |", "run: |"));
    let ran = env.refloat(&run);
    assert!(ran.success() && !env.path("old log").exists(), "{}{}", ran.out, ran.err);
}

#[test]
fn nothing_is_written_if_the_page_or_the_name_is_unfit() {
    let large = "x".repeat(5 << 20);
    for (page, why) in
        [(&b"\n"[..], "the page is empty"), (large.as_bytes(), "larger than 1MiB"), (b"\xe4", "not UTF-8")]
    {
        let env = with_page(page);
        let said = env.ends(3, "new queue/disk --from page.md").err;
        assert!(said.contains("page.md: ") && said.contains(why) && !env.path("runbooks").exists(), "{said}");
    }
    let env = with_page(PAGE.as_bytes());
    env.write(FILE, "mine");
    assert!(env.ends(4, "new queue/disk --from page.md").err.contains("exists already"));
    assert_eq!(env.read(FILE), "mine");
}

#[test]
fn changing_one_word_makes_a_look() {
    let env = with_page(b"# Count\n\n## Diagnosis\n\nSee what `wc -l <file>` says.\n");
    env.write("three", "a\nb\nc\n");
    let said = env.ends(0, "new queue/disk --from page.md").out;
    assert!(said.contains("`manual` to `look`") && !said.contains("`run`"), "{said}");
    env.write(FILE, &env.read(FILE).replace("manual: |", "look: |"));
    assert_eq!(env.ends(0, "validate").err, "");
    let ran = env.ends(0, "run queue/disk -p file=three");
    assert!(format!("{}{}", ran.out, ran.err).contains("3 three"), "{}{}", ran.out, ran.err);
}

#[test]
fn alternative_fix_can_be_skipped() {
    let env =
        with_page(b"## Impact\n\nLate mail.\n\n## Fix\n\nEither run `web restart`, or run `web purge <queue>`.\n");
    env.ends(0, "new queue/disk --from page.md");
    let mut terminal = Terminal::start(&mut env.command(&["run", "queue/disk"]));
    terminal.answers("Type done", "done");
    terminal.answers("default <queue>: ", "");
    terminal.answers("Type done", "skip");
    assert_eq!(terminal.end().0, Some(0));
}

#[test]
fn restructured_text_is_named_and_read() {
    let env = with_page(b"");
    let page = ".. date: 2020-01-01\n\n=====\nQueue\n=====\n\nLook\n----\n\nAs in `the wiki <https://wiki.example>`_::\n\n  df -h\n\n\
                Mend\n----\n\n.. code-block:: bash\n\n   web restart\n\nThen run ``uptime``.\n";
    env.write("page.rst", page);
    let said = env.ends(0, "new queue/disk --from page.rst");
    assert!(said.err.contains("page.rst is reStructuredText") && said.out.contains("3 with commands"), "{}", said.err);
    let yaml = env.read(FILE);
    assert!(yaml.contains("title: Queue\n") && yaml.contains("As in [the wiki](https://wiki.example):"), "{yaml}");
}
