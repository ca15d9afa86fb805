//! `parse: table` against the tables of real programs.
//!
//! Each file in `tests/fixtures/tables` was recorded from the program that begins its name; `lsblk.txt` is shortened. The
//! tables in this file are written by hand.

use std::fs;
use std::path::{Path, PathBuf};

use refloat::action::probe::ParseFormat;
use refloat::template::Value;

use crate::support::TestEnv;

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/tables")
}

fn recorded(name: &str) -> String {
    fs::read_to_string(folder().join(format!("{name}.txt"))).expect("a table")
}

/// The cells of a column, with `;` between them: `∅` is null, and `?` unknown. `missing` if there is no such column.
fn column(text: &str, name: &str) -> String {
    let rows = match ParseFormat::Table.apply(text) {
        Ok(rows) => rows,
        Err(why) => return why.to_string(),
    };
    let cell = |row: &Value| {
        let Value::Map(row) = row else { panic!("a map") };
        Some(match row.get(name)? {
            Value::Null => "∅".to_owned(),
            Value::Unknown(_) => "?".to_owned(),
            text => text.to_text().expect("a text"),
        })
    };
    let cells: Option<Vec<_>> = rows.as_list().expect("a list").iter().map(cell).collect();
    cells.map_or_else(|| "missing".to_owned(), |cells| cells.join(";"))
}

/// Asserts rows of a table, the name of a column, and its cells.
fn assert_columns(text: fn(&str) -> String, all: &[(&str, &str, &str)]) {
    let found = all.iter().map(|(table, name, cells)| (table, name, cells, column(&text(table), name)));
    let wrong: Vec<_> = found.filter(|(_, _, cells, found)| *cells != found).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn headings_may_have_several_words() {
    assert_columns(
        recorded,
        &[
            ("kubectl-pods-wide", "NODE", "node-1;node-2;<none>"),
            ("kubectl-pods-wide", "NOMINATED NODE", "<none>;<none>;<none>"),
            ("kubectl-pods-wide", "GATES", "missing"),
            ("kubectl-cronjobs", "SCHEDULE", "*/5 * * * *"),
            ("kubectl-events", "LAST SEEN", "5m4s (x4 over 9m4s)"),
            ("nomad-allocs", "ID", "29e0fc22;a2963347"),
            ("nomad-allocs", "Node ID", "0bcc3546;0bcc3546"),
            ("nomad-evals", "ID", "5d97ba36"),
            ("nomad-evals", "Job ID", "web"),
            ("nomad-members", "Raft Version", "3"),
            ("podman-ps", "CONTAINER ID", "6359bd00610f;b165e9845f4b"),
            ("podman-images", "IMAGE ID", "7a999b4fac9c"),
            ("df-h", "Mounted on", "/mnt;/mnt/my disk;/mnt/data"),
            ("df-output", "Mounted on", "/mnt"),
            ("df-full", "Mounted on", "/mnt/a"),
            ("sqlite", "full name", "a b"),
        ],
    );
}

#[test]
fn first_word_still_names_its_column() {
    assert_columns(
        recorded,
        &[
            ("kubectl-pods-wide", "NOMINATED", "<none>;<none>;<none>"),
            ("nomad-allocs", "Task", "web;web"),
            ("podman-ps", "CONTAINER", "6359bd00610f;b165e9845f4b"),
            ("df-P", "Mounted", "/mnt;/mnt/data"),
        ],
    );
    assert_columns(
        str::to_owned,
        &[
            ("Node  Commit Index  Trails Leader By\na     12            0 commits", "Commit", "12"),
            ("Node  Commit Index  Trails Leader By\na     12            0 commits", "Trails Leader By", "0 commits"),
            ("Node ID  Node\nabc      web", "Node", "web"),
            ("Job ID  Job Version\nweb     0", "Job", "missing"),
        ],
    );
}

#[test]
fn cells_may_have_blanks_or_be_empty() {
    assert_columns(
        recorded,
        &[
            ("kubectl-pods", "RESTARTS", "0;3 (5m ago);0"),
            ("kubectl-pods-wide", "IP", "10.77.1.14;10.77.2.31;<none>"),
            ("kubectl-pvc", "ACCESS MODES", "∅"),
            ("kubectl-pvc", "STORAGECLASS", "fast"),
            ("kubectl-nodes-wide", "OS-IMAGE", "Debian GNU/Linux 12 (bookworm)"),
            ("kubectl-events", "MESSAGE", "Back-off restarting failed container a:  exit 1"),
            ("consul-members", "Status", "alive"),
            ("consul-peers", "Voter", "true"),
            ("consul-nodes-detailed", "Meta", "consul-network-segment="),
            ("podman-ps", "PORTS", "127.0.0.1:8080->80/tcp;∅"),
            ("podman-ps", "NAMES", "web;job"),
            ("podman-none", "NAMES", ""),
            ("lsblk", "MOUNTPOINTS", "∅;/"),
            ("lsof", "NAME", "127.0.0.1:8000 (LISTEN)"),
            ("sqlite", "x", "∅"),
            ("mariadb-batch", "state", ";Sending data"),
            ("mariadb-batch", "user name", "system user;山田"),
        ],
    );
}

#[test]
fn numbers_may_be_aligned_right_or_overflow() {
    assert_columns(
        recorded,
        &[
            ("df-h", "Filesystem", "tmpfs;my share;/dev/mapper/a-very-long-volume-group-data"),
            ("df-h", "Used", "0;0;0"),
            ("df-i", "IUse%", "1%;1%"),
            ("df-wide", "Filesystem", "//files/the shared disk;共有ディスク"),
            ("df-wide", "Avail", "0;20M"),
            ("df-busybox", "Filesystem", "tmpfs;/dev/mapper/a-very-long-volume-group-data"),
            ("df-busybox", "Available", "10240;5120"),
            ("ps-aux", "TTY", "?;?;?;?"),
            ("ps-aux", "COMMAND", "sh ps.sh;sleep 100;/usr/bin/python3 big.py;ps aux"),
            ("ps-ef", "PPID", "0;1;1"),
            ("ps-el", "CMD", "sh;sleep;python3;ps"),
            ("ps-args", "COMMAND", "sh ps.sh;sleep 100;ps -eo pid,args"),
            ("ps-busybox", "USER", "root;root;root"),
            ("ps-lstart", "STARTED", "Mon Jan  4 22:07:45 2027;Mon Jan  4 22:07:45 2027;Mon Jan  4 22:07:49 2027"),
        ],
    );
}

#[test]
fn rulers_and_footers_are_no_rows() {
    for name in ["psql", "psql-border", "psql-unicode", "psql-tabs"] {
        assert_columns(
            recorded,
            &[
                (name, "pid", "7;12345;88"),
                (name, "wait event", ";Lock;"),
                (name, "query", "select a || b | c from t;update  t set a = 1;"),
            ],
        );
    }
    assert_columns(
        recorded,
        &[
            ("psql-border0", "wait event", "∅;Lock;∅"),
            ("psql-unaligned-plain", "state", "idle in transaction;active;"),
            ("psql-none", "pid", ""),
            ("psql-one", "state", "idle in transaction;active;"),
            ("psql-lines", "query", "select a\n  from t;b+"),
            ("psql-list", "Name", "postgres;template0;template1"),
            ("mariadb-table", "info", "select a | b;x"),
        ],
    );
    assert_eq!(column("Key          Value\n---          -----\nSeal Type    shamir", "Key"), "Seal Type");
}

#[test]
fn scripts_need_not_line_up_cells() {
    assert_columns(
        str::to_owned,
        &[
            ("name ip port\na 10.0.0.1", "port", "∅"),
            ("# name idle[2]\nweb 1 2", "idle[2]", "1"),
            ("a  b  c\n111  222  333", "c", "333"),
            ("NAME  STATUS  AGE\nab  c  ready", "AGE", "ready"),
            ("COUNT NAME\n      3 web", "COUNT", "3"),
            ("PID   RSS  TTY  COMMAND\n7   1234567 a   sleep 1", "COMMAND", "sleep 1"),
            ("ID   USER         DB    STATE\n7    system user        Query", "DB", "∅"),
            ("Database\nmy shop", "Database", "my shop"),
        ],
    );
}

#[test]
fn wide_characters_may_be_counted_in_any_way() {
    // the name has 5 characters, 10 places and 15 bytes
    for length in [5, 10, 15] {
        let text = format!("{:18}NOTE   AGE\n日本語の本{}a b", "NAME", " ".repeat(18 - length));
        assert_eq!([column(&text, "NOTE"), column(&text, "AGE")], ["a b", "∅"], "{text}");
    }
}

#[test]
fn line_ends_and_byte_order_mark_change_nothing() {
    for file in fs::read_dir(folder()).expect("a folder") {
        let text = fs::read_to_string(file.expect("a file").path()).expect("a table");
        let other = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        assert_eq!(ParseFormat::Table.apply(&other).ok(), ParseFormat::Table.apply(&text).ok(), "{text}");
    }
}

#[test]
fn ambiguous_cell_is_unknown() {
    assert_columns(
        recorded,
        &[
            ("ps-twice", "COMMAND", "?;?;?"),
            ("ps-twice", "PID", "1;2;10"),
            ("ss", "State", "LISTEN"),
            ("ss", "Local", "?"),
            ("ps-user-lstart", "USER", "?;?;?"),
            ("ps-user-lstart", "PID", "1;2;9"),
        ],
    );
}

#[test]
fn line_that_may_be_no_row_is_an_error() {
    let written = [
        "a b c\n1 2 3 4",
        "a b c\n1  3",
        "a\tb\tc\n1\t3",
        "a\tb\tc\n1\t2 3",
        "Node ID Status\nabc ready",
        "NAME  STATUS\nweb ok",
        "NAME     STATUS\nweb      ok\n\n1 listed",
        " a | b \n---+---\n 1 | 2\n(2 rows)",
    ];
    let names = ["kubectl-two", "nomad-job", "free", "psql-unaligned", "psql-expanded", "mariadb-vertical"];
    for text in names.map(recorded).into_iter().chain(written.map(str::to_owned)) {
        assert_eq!(ParseFormat::Table.apply(&text).ok().map(|rows| rows.to_json()), None, "{text}");
    }
}

#[test]
fn error_or_title_is_no_line_of_headings() {
    for text in [
        r#"{"error":{"type":"master_not_discovered_exception"},"status":503}"#,
        "{\n  \"status\": 503\n}",
        "<html>\n<body>\nBusy\n</body>\n</html>",
        "no healthy upstream",
        "404 page not found",
        "context deadline exceeded",
        "ERROR  connection refused",
        "total 4.0K\n-rw-r--r-- 1 root root 4 Jan  4 22:07 a",
        "Unauthorized",
        "ACCESS DENIED",
        "Gateway Time-out",
        "No resources found in default namespace.",
        "ERROR:  out of memory",
        "error: a | b",
        "Kernel IP routing table\nDestination  Gateway\ndefault      10.0.0.1",
        "Chain INPUT (policy ACCEPT)\ntarget     prot opt source               destination",
        "total 8\ndrwxr-xr-x 2 root root 4096 Jan  4 22:07 a",
        "Allocations\nID        Status\n29e0fc22  running",
        "Cluster Members\n\nName    Status\nweb     alive",
        "till-4kq7x   1/1   Running   0   1s\ntill-9wz2m   1/1   Running   0   1s",
    ] {
        assert!(column(text, "").contains("not like headings"), "{text}");
    }
}

#[test]
fn headings_alone_are_an_empty_table() {
    for text in [
        "",
        "NAME   READY   STATUS   RESTARTS   AGE",
        "CONTAINER ID   IMAGE     COMMAND   CREATED   STATUS    PORTS     NAMES",
        "NAME      CPU %     MEM USAGE / LIMIT",
        "    PID TTY          TIME CMD",
        "NAMES",
        "address name",
        "# left right",
        "Node  Address  Failed",
        "index shard prirep state docs store ip node",
        "# bkname/svname addr port - used_cur idle_per_thr[4]",
        "id\tuser name",
        " ?column? \n----------\n(0 rows)",
    ] {
        assert_eq!(column(text, ""), "", "{text}");
    }
}

#[test]
fn wrapped_cell_is_no_row() {
    const ETCD: &str = "\
+----------------+-----------+--------------------------------+
|    ENDPOINT    | IS LEADER |             ERRORS             |
+----------------+-----------+--------------------------------+
| 10.0.4.11:2379 |      true |  memberID:10276657743932975437 |
|                |           |                 alarm:NOSPACE  |
| 10.0.4.12:2379 |     false |                                |
+----------------+-----------+--------------------------------+";
    assert_eq!(column(ETCD, "ERRORS"), "memberID:10276657743932975437 alarm:NOSPACE;");
    for text in [
        "+-------+-------+\n| Field | Value |\n+-------+-------+\n| tags  | a: 1  |\n|       | b: 2  |\n+-------+-------+",
        "| NAME                 | UP |\n|----------------------|----|\n| the first server in  | no |\n| Berlin               |    |",
        "NAME  TYPE  MOUNTPOINTS\nsda1  part  /home\n            /var",
    ] {
        assert!(column(text, "").contains("wrapped cell"), "{text}");
    }
    // the footer says that it is a row
    assert_eq!(column(" a | b \n---+---\n 1 | 2\n   | 3\n(2 rows)", "b"), "2;3");
}

#[test]
fn empty_cell_between_single_blanks_shifts_nothing() {
    assert_columns(
        str::to_owned,
        &[
            ("TARGET LABEL FSTYPE\n/proc  proc\n/sys  sysfs\n/ root ext4", "LABEL", "∅;∅;root"),
            ("TARGET LABEL FSTYPE\n/proc  proc\n/sys  sysfs\n/ root ext4", "FSTYPE", "proc;sysfs;ext4"),
            ("TARGET LABEL FSTYPE\n/proc  proc", "LABEL", "?"),
            ("TARGET LABEL FSTYPE\n/proc  proc", "TARGET", "/proc"),
        ],
    );
}

#[test]
fn guard_sees_right_cells_and_refuses_unknown_ones() {
    for (table, that, code, words) in [
        ("kubectl-pods-wide", r#"p.NODE != "node-2""#, 4, "found node-2"),
        ("kubectl-pods-wide", r#"p.NODE != "node-3""#, 0, ""),
        ("ps-twice", r#"p.COMMAND != "sleep""#, 4, "several columns are named `COMMAND`"),
        ("ps-twice", r#"p.PID != "99""#, 0, ""),
    ] {
        let env = TestEnv::local();
        let path = folder().join(format!("{table}.txt"));
        let gather = format!(
            "{{ id: a, hosts: controller, gather: {{ rows: {{ read: '{}', parse: table }} }} }}",
            path.display()
        );
        let require = format!("{{ id: b, require: {{ that: 'outputs.a.rows.all(p => {that})' }} }}");
        env.write("book.yaml", &format!("runbook: a/b\nrisk: read-only\nsteps: [ {gather}, {require} ]\n"));
        env.refloat(&["run", "book.yaml"]).is(code, words);
    }
}

#[test]
fn look_shows_each_column_once() {
    let env = TestEnv::local();
    let look = format!("{{ disks: {{ read: '{}', parse: table }} }}", folder().join("df-output.txt").display());
    env.write(
        "book.yaml",
        &format!("runbook: a/b\nrisk: read-only\nsteps: [ {{ hosts: controller, look: {look} }} ]\n"),
    );
    env.refloat(&["run", "book.yaml"]).is(0, "Use%  Mounted on\n");
}
