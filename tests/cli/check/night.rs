//! The documented nightly check, run verbatim: its notifications and the files that it writes.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::verdicts::checked;
use crate::support::history::has;
use crate::support::local_run::LocalRun;
use crate::support::{Capture as _, CommandOutput, TestEnv};

const STEPS: &str = "
  - { id: outage, hosts: a, symptom: { path: OUT/broken } }
  - { id: flag, hosts: a, require: { path: OUT/flag, message: 'no \"flag\" <here>' } }
";

/// The line of the crontab, with the paths and the mail of this fixture in place of those of the documentation, and `etc` in
/// place of `/etc/refloat`.
pub fn line(env: &LocalRun, etc: &str) -> String {
    let doc = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/checks.md")).expect("the documentation");
    let line = doc.lines().find(|line| line.starts_with("15 3 * * * ")).expect("a line for crontab");
    let mut line = line.splitn(6, ' ').last().expect("a command").to_owned();
    let here = |name: &str| env.path(name).display().to_string();
    for (theirs, ours) in [
        ("/etc/refloat", here(etc)),
        ("mail -s \"refloat check\" ops@example.org", format!("cat >>{}", here("told"))),
        ("/var/lib/prometheus/node-exporter/refloat.prom", here("refloat.prom")),
        ("/var/tmp/refloat-check.log", here("log")),
    ] {
        assert_eq!(line.matches(theirs).count(), 1, "{theirs} in {line}");
        line = line.replace(theirs, &ours);
    }
    line
}

/// Puts refloat where `cargo install` does, which is not on cron's `PATH`.
pub fn install(home: &Path) {
    fs::create_dir_all(home.join(".cargo/bin")).expect("a folder");
    std::os::unix::fs::symlink(TestEnv::bin(), home.join(".cargo/bin/refloat")).expect("a link");
}

/// As cron would: a shell, a small environment.
fn night(env: &LocalRun) -> CommandOutput {
    let mut shell = Command::new("sh");
    shell.args(["-c", &line(env, "")]).env_clear().env("PATH", "/usr/bin:/bin");
    shell.env("HOME", env.path("")).env("REFLOAT_STATE", env.path("state")).env("XDG_RUNTIME_DIR", env.path("control"));
    shell.capture()
}

fn told(env: &LocalRun) -> Vec<Value> {
    let text = fs::read_to_string(env.path("told")).unwrap_or_default();
    text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

#[test]
fn the_line_of_the_documentation_tells_of_each_change_once() {
    let env = LocalRun::with(STEPS);
    fs::create_dir(env.path("runbooks")).expect("a folder");
    fs::rename(env.path("book.yaml"), env.path("runbooks/book.yaml")).expect("a file");
    install(&env.path(""));
    let log = || fs::read_to_string(env.path("log")).expect("a log");
    let mails = || fs::read_to_string(env.path("told")).unwrap_or_default();
    env.touch("flag");
    assert_eq!(night(&env).code, Some(0), "{}", log());
    assert_eq!(mails(), "", "all was well and is: {}", log());

    // what breaks in the night is told once
    fs::remove_file(env.path("out/flag")).expect("a file");
    assert_eq!(night(&env).code, Some(1), "{}", log());
    assert!(log().contains("became blocked: flag, a: no \"flag\" <here>"), "{}", log());
    assert_eq!(night(&env).code, Some(1), "{}", log());
    assert!(log().contains("no changes"), "{}", log());
    assert_eq!(mails().matches("test/talk is ").count(), 1, "{}", mails());
    has(&mails(), "test/talk is not ready.");
    has(&mails(), "Became blocked: flag, a: no \"flag\" <here>");
    let metrics = crate::support::without_inventory(&fs::read_to_string(env.path("refloat.prom")).expect("metrics"));
    assert!(metrics.contains("refloat_check_ready{runbook=\"test/talk\"} 0\n"), "{metrics}");
    let blocked =
        "refloat_check_blocked{runbook=\"test/talk\",step=\"flag\",host=\"a\",reason=\"no \\\"flag\\\" <here>";
    assert!(metrics.contains(blocked), "{metrics}");
    assert!(metrics.contains("refloat_check_symptom{runbook=\"test/talk\",symptom=\"absent\"} 1\n"), "{metrics}");
    let mode = fs::metadata(env.path("refloat.prom")).expect("metrics").permissions().mode();
    assert_eq!(mode & 0o777, 0o644);

    // and so is what recovers, and an outage
    env.touch("flag");
    env.touch("broken");
    assert_eq!(night(&env).code, Some(0), "{}", log());
    assert_eq!(night(&env).code, Some(0), "{}", log());
    assert_eq!(mails().matches("test/talk is ").count(), 2, "{}", mails());
    for part in ["test/talk is ready.", "Recovered: flag, a", "The symptom changed from absent to present."] {
        has(&mails(), part);
    }
}

#[test]
fn the_command_gets_the_change_as_json() {
    let env = LocalRun::with(STEPS);
    let notify = format!("cat >>{}", env.path("told").display());
    let check = || env.refloat(&["check", "-i", "inventory.yaml", "book.yaml", "--notify", &notify]).code;
    assert_eq!(check(), Some(1));
    env.touch("flag");
    env.touch("broken");
    assert_eq!(check(), Some(0));
    let [first, last] = &told(&env)[..] else { panic!("{:#?}", told(&env)) };
    assert_eq!((&first["ready"], &first["blocked"][0]["step"]), (&false.into(), &"flag".into()), "{first:#}");
    assert_eq!([&last["recovered"][0]["step"], &last["symptom"], &last["symptom_was"]], ["flag", "present", "absent"]);
}

#[test]
fn a_text_that_breaks_is_told_once_and_so_is_another_reason() {
    let env = LocalRun::with(STEPS);
    let notify = format!("cat >>{}", env.path("told").display());
    let args = ["check", "-i", "inventory.yaml", "book.yaml", "--since-last", "--notify", &notify];
    let check = |code: i32, changes: usize| {
        let said = env.refloat(&args);
        assert_eq!((said.code, told(&env).len()), (Some(code), changes), "{said:?}");
    };
    env.touch("flag");
    check(0, 0);
    let text = fs::read_to_string(env.path("book.yaml")).expect("a file");
    fs::write(env.path("book.yaml"), format!("{text}oops: [\n")).expect("a file");
    check(3, 1);
    check(3, 1);
    fs::write(env.path("book.yaml"), &text).expect("a file");
    check(0, 2);
    check(0, 2);
    let all = told(&env);
    assert_eq!((&all[0]["ready"], &all[1]["ready"]), (&Value::from(false), &Value::from(true)), "{all:#?}");

    // at the same step something else stands in the way
    let other = text.replace("/flag, message: 'no \"flag\" <here>'", "/second");
    assert_ne!(other, text);
    fs::remove_file(env.path("out/flag")).expect("a file");
    fs::write(env.path("book.yaml"), &text).expect("a file");
    check(1, 3);
    fs::write(env.path("book.yaml"), &other).expect("a file");
    check(1, 4);
    check(1, 4);
    let last = told(&env).pop().expect("a change");
    let of = |what: &str| last[what].as_array().map_or(0, Vec::len);
    assert_eq!((of("blocked"), of("recovered")), (1, 1), "{last:#}");
}

#[test]
fn each_series_of_the_metrics_is_there_once() {
    let env = LocalRun::with(
        "
  - id: flag
    hosts: a
    require:
      - { path: OUT/one, message: \"the same\\nbut for this\" }
      - { path: OUT/two, message: \"the same\\nbut for this\" }
",
    );
    fs::copy(env.path("book.yaml"), env.path("again.yaml")).expect("a file");
    let said = env.refloat(&["check", "-i", "inventory.yaml", "book.yaml", "again.yaml", "--textfile", "x.prom"]);
    assert_eq!(said.code, Some(1), "{said:?}");
    let metrics = crate::support::without_inventory(&fs::read_to_string(env.path("x.prom")).expect("metrics"));
    let series: Vec<&str> = metrics.lines().filter(|line| !line.starts_with('#')).collect();
    let names: std::collections::BTreeSet<&str> =
        series.iter().map(|line| line.rsplit_once(' ').expect("a value").0).collect();
    assert_eq!(series.len(), names.len(), "{metrics}");
    assert!(metrics.contains("refloat_check_ready{runbook=\"test/talk (again.yaml)\"} 0"), "{metrics}");
}

#[test]
fn two_inventories_share_no_series() {
    let env = LocalRun::with(STEPS);
    // the same name inside, and the same name of the file
    fs::create_dir(env.path("west")).expect("a folder");
    fs::copy(env.path("inventory.yaml"), env.path("west/inventory.yaml")).expect("a file");
    let [east, west] = ["inventory.yaml", "west/inventory.yaml"].map(|inventory| {
        assert_eq!(env.refloat(&["check", "-i", inventory, "book.yaml", "--textfile", "x.prom"]).code, Some(1));
        fs::read_to_string(env.path("x.prom")).expect("metrics")
    });
    assert!(east.contains("refloat_duties_open{"), "{east}");
    for line in east.lines().filter(|line| !line.starts_with('#')) {
        assert!(!west.contains(line.rsplit_once(' ').expect("a value").0), "{line}");
    }
}

#[test]
fn other_params_and_other_runbooks_are_not_compared() {
    let env = LocalRun::with("\n  - { id: flag, hosts: a, require: { path: 'OUT/{{params.name}}' } }\n");
    let text = fs::read_to_string(env.path("book.yaml")).expect("a file");
    fs::write(env.path("book.yaml"), text.replace("steps:", "params: { name: { type: string } }\nsteps:"))
        .expect("a file");
    env.touch("there");
    let since = |name: &str| {
        let (_, document) = checked(&env, &["book.yaml", "-p", &format!("name={name}"), "--since-last"]);
        let since = document["checks"][0]["since_last"].clone();
        (since["since"].is_null(), since["blocked"].as_array().map_or(0, Vec::len))
    };
    assert_eq!(since("there"), (true, 0));
    assert_eq!(since("gone"), (true, 1));
    assert_eq!(since("there"), (false, 0));
    assert_eq!(since("gone"), (false, 0));
    let text = fs::read_to_string(env.path("book.yaml")).expect("a file");
    fs::write(env.path("book.yaml"), text.replace("test/talk", "test/other")).expect("a file");
    assert_eq!(since("gone"), (true, 1));
}

#[test]
fn a_webhook_is_signed_and_one_that_fails_harms_nothing() {
    let env = LocalRun::with(STEPS);
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/hook", listener.local_addr().expect("an address"));
    let server = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().expect("a request");
        let mut request = Vec::new();
        let mut byte = [0; 1];
        while !request.ends_with(b"}\n") && stream.read(&mut byte).is_ok_and(|n| n > 0) {
            request.push(byte[0]);
        }
        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").expect("an answer");
        String::from_utf8(request).expect("text")
    });
    let args = ["check", "-i", "inventory.yaml", "book.yaml", "--webhook", &url];
    let unsigned = env.refloat(&args);
    assert_eq!(unsigned.code, Some(2), "{unsigned:?}");
    assert!(unsigned.err.contains("REFLOAT_WEBHOOK_SECRET"), "{unsigned:?}");
    let signed = |env: &LocalRun| env.command(&args).env("REFLOAT_WEBHOOK_SECRET", "between us").capture();
    assert_eq!(signed(&env).code, Some(1));
    let request = server.join().expect("a server");
    let (head, body) = request.split_once("\r\n\r\n").expect("a body");
    assert!(head.starts_with("POST /hook HTTP/1.1"), "{head}");
    // the same by another program than ours
    let mut openssl = Command::new("openssl");
    openssl.args(["dgst", "-sha256", "-hmac", "between us", "-r"]).stdin(std::process::Stdio::piped());
    let mut openssl = openssl.stdout(std::process::Stdio::piped()).spawn().expect("openssl");
    openssl.stdin.take().expect("its input").write_all(body.as_bytes()).expect("it reads");
    let said = String::from_utf8(openssl.wait_with_output().expect("its end").stdout).expect("text");
    let wanted = format!("x-refloat-signature: sha256={}", said.split(' ').next().expect("a digest"));
    assert!(head.to_lowercase().contains(&wanted), "{head}\n{wanted}");
    // nobody listens any more, and there is something to tell
    env.touch("flag");
    let gone = signed(&env);
    assert_eq!(gone.code, Some(0), "{gone:?}");
    let said = gone.err;
    assert!(said.contains("--webhook failed: ") && said.contains("refused"), "{said}");
    let failing =
        env.refloat(&["check", "-i", "inventory.yaml", "book.yaml", "--notify", "echo no mail here >&2; exit 3"]);
    assert_eq!((failing.code, failing.err.as_str()), (Some(0), ""), "nothing has changed: {failing:?}");
    fs::remove_file(env.path("out/flag")).expect("a file");
    let failing =
        env.refloat(&["check", "-i", "inventory.yaml", "book.yaml", "--notify", "echo no mail here >&2; exit 3"]);
    assert_eq!(failing.code, Some(1), "{failing:?}");
    assert!(failing.err.contains("no mail here"), "{failing:?}");
}

#[test]
fn junit_has_a_case_for_each_step_and_host_and_a_broken_text_is_one_too() {
    let env = LocalRun::with(STEPS);
    fs::write(env.path("wrong.yaml"), "runbook: test/wrong\nrisk: reversible\nsteps: 1\n").expect("a file");
    let said = env.refloat(&[
        "check",
        "-i",
        "inventory.yaml",
        "book.yaml",
        "wrong.yaml",
        "--junit",
        "out.xml",
        "--textfile",
        "out.prom",
    ]);
    assert_eq!(said.code, Some(3), "{said:?}");
    let xml = fs::read_to_string(env.path("out.xml")).expect("JUnit");
    // another program's parser
    let parse = "import sys, xml.etree.ElementTree as e\nfor s in e.parse(sys.argv[1]).getroot():\n  print(s.get('name'), s.get('tests'), s.get('failures'), s.get('errors'))\n  for c in s:\n    print(' ', c.get('name'), [(x.tag, x.get('message')) for x in c])";
    let python = Command::new("python3").args(["-c", parse]).arg(env.path("out.xml")).output().expect("python3");
    let read = String::from_utf8_lossy(&python.stdout).into_owned();
    assert!(python.status.success(), "{xml}\n{}", String::from_utf8_lossy(&python.stderr));
    assert!(
        read.contains("test/talk 2 1 0\n  outage on a []\n  flag on a [('failure', 'no \"flag\" <here> ("),
        "{read}"
    );
    assert!(read.contains("test/wrong 1 0 1\n  text [('error', "), "{read}");
    let metrics = crate::support::without_inventory(&fs::read_to_string(env.path("out.prom")).expect("metrics"));
    assert!(metrics.contains("refloat_check_ready{runbook=\"test/wrong\"} 0\n"), "{metrics}");
    let said = env.refloat(&["check", "-i", "inventory.yaml", "book.yaml", "--textfile", "no/such/folder/x.prom"]);
    assert_eq!(said.code, Some(6), "{said:?}");
    assert!(said.err.contains("cannot write no/such/folder/x.prom"), "{said:?}");
}
