//! Simulated hosts behave like real ones: the same state, actions and probes give the same verdicts, results and effects on
//! this machine and on a simulated host.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexMap;
use refloat::action::probe::Probe;
use refloat::action::registry;
use refloat::action::transfer::{Transfer, TransferRoute};
use refloat::action::{
    ActionContext, ActionError, ActionResult, LogsToMark, PlaceholderPolicy, PreparedAction, RerunEffect, StepLogin,
};
use refloat::base::diag::Diagnostics;
use refloat::base::ids::RunId;
use refloat::base::span::SourceId;
use refloat::inventory::{Inventory, Selector};
use refloat::lab::sim::{HostDescription, SimulatedHosts, SimulatedTransport};
use refloat::text::{self, Tree};
use refloat::transport::local::LocalTransport;
use refloat::transport::ssh::TransportOptions;
use refloat::transport::{ClaimCleanup, HostWriter, Link as _, Transport as _, TransportKind};
use regex::Regex;
use secrecy::SecretString;

use super::checks::{Counting, Service, decode, server};
use crate::support::closed;
use crate::support::world::TestScope;
use crate::transport::{host, permit};

/// What is tried on both hosts, in this order. `OUT` is a folder, `PORT` a server.
enum Tried {
    /// An action: looked at, done, looked at, undone, done again; then what lies at these paths.
    Does(&'static str, &'static str, &'static [&'static str]),
    /// An action that is done, and undone when another one has changed the same since.
    Since(&'static str, [&'static str; 2]),
    /// A question.
    Asks(&'static str),
}
use Tried::{Asks, Does, Since};

const TRIED: &[Tried] = &[
    Does("directory", "{ path: OUT/d, mode: \"0750\" }", &["d"]),
    Does("directory", "{ path: OUT/d, mode: \"0700\" }", &["d"]),
    Does("directory", "{ path: OUT/empty, state: absent }", &["empty"]),
    Does("directory", "{ path: OUT/full, state: absent }", &["full", "full/x"]),
    Does("directory", "{ path: OUT/there }", &["there"]),
    Does("directory", "{ path: OUT/old }", &["old"]),
    Does("file", "{ path: OUT/f, content: \"é\\n\", mode: \"0640\" }", &["f"]),
    Does("file", "{ path: OUT/there, content: other }", &["there"]),
    Does("file", "{ path: OUT/gone, state: absent }", &["gone"]),
    Does("file", "{ path: OUT/full, content: x }", &["full"]),
    Does("file", "{ path: OUT/old, content: x }", &["old"]),
    Does("file", "{ path: OUT/to-f, content: through, follow: true }", &["to-f", "f"]),
    Since("file", ["{ path: OUT/since, content: a }", "{ path: OUT/since, content: b }"]),
    Since("file", ["{ path: OUT/since, content: c }", "{ path: OUT/since, state: absent }"]),
    Does("edit", "{ path: OUT/f, key: a, value: 1 }", &["f"]),
    Does("edit", "{ path: OUT/to-f, line: a=1, state: absent, follow: true }", &["f"]),
    Does("edit", "{ path: OUT/to-f, line: x }", &[]),
    Does("edit", "{ path: OUT/none, line: x }", &["none"]),
    Does("edit", "{ path: OUT/f, key: a, value: 1, format: json }", &[]),
    Does("edit", "{ path: OUT/f, key: User, value: a, format: systemd }", &["f"]),
    Since("edit", ["{ path: OUT/f, key: a, value: 2 }", "{ path: OUT/f, key: b, value: 3 }"]),
    Does("permissions", "{ path: OUT/f, mode: \"0600\" }", &["f"]),
    Does(
        "permissions",
        "{ path: OUT/tree, file_mode: \"0600\", directory_mode: \"2750\", recursive: true }",
        &["tree/in", "tree/in/x"],
    ),
    Does("permissions", "{ path: OUT/none, mode: \"0600\" }", &[]),
    Does("permissions", "{ path: OUT/old, mode: \"0600\" }", &[]),
    Since("permissions", ["{ path: OUT/f, mode: \"0604\" }", "{ path: OUT/f, mode: \"0640\" }"]),
    Does("directory", "{ path: OUT/tree/in, state: absent, recursive: true }", &["tree/in", "tree/in/x"]),
    Does("directory", "{ path: OUT/tree, state: absent, recursive: true, permanent: true }", &["tree"]),
    Does("directory", "{ path: OUT/old, state: absent, recursive: true }", &["old"]),
    Since("directory", ["{ path: OUT/again, state: absent, recursive: true }", "{ path: OUT/again }"]),
    Does("copy", "{ from: OUT/f, to: OUT/c }", &["c"]),
    Does("copy", "{ from: OUT/from, from_host: other, to: OUT/c, backup: true }", &["c"]),
    Does("file", "{ path: OUT/c, content: second, backup: true }", &["c"]),
    Does("copy", "{ from: OUT/from, to: OUT/c, backup: true }", &["c"]),
    Does("copy", "{ from: OUT/from, from_host: other, to: OUT/c, mode: \"0600\" }", &["c"]),
    Does("copy", "{ from: OUT/from, to: OUT/to-f, follow: true }", &["to-f", "f"]),
    Does("copy", "{ from: OUT/from, to: OUT/to-f }", &["to-f"]),
    Does("copy", "{ from: OUT/none, to: OUT/c }", &["c"]),
    Does("copy", "{ from: OUT/full, to: OUT/c }", &["c"]),
    Does("copy", "{ from: OUT/from, to: OUT/full }", &["full"]),
    Does(
        "copy",
        "{ from: OUT/there, to: OUT/c, sha256: e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855 }",
        &["c"],
    ),
    Since("copy", ["{ from: OUT/there, to: OUT/later }", "{ from: OUT/from, to: OUT/later }"]),
    Does("link", "{ path: OUT/l, to: OUT/there }", &["l"]),
    Does("link", "{ path: OUT/old, to: OUT/there }", &["old"]),
    Does("link", "{ path: OUT/there, to: OUT/f }", &["there"]),
    Since("link", ["{ path: OUT/l, to: OUT/f }", "{ path: OUT/l, to: OUT/d }"]),
    Does("move", "{ from: OUT/from, to: OUT/to }", &["from", "to"]),
    Does("move", "{ from: OUT/full, to: OUT/fuller }", &["full/x", "fuller/x"]),
    Does("move", "{ from: OUT/none, to: OUT/nowhere }", &["none", "nowhere"]),
    Does("move", "{ from: OUT/there, to: OUT/f }", &["there", "f"]),
    Does("move", "{ from: OUT/old, to: OUT/older }", &["old", "older"]),
    Does("download", "{ path: OUT/there, as: kept }", &[]),
    Does("download", "{ path: OUT/none, as: kept }", &[]),
    Does("download", "{ path: OUT/d, as: kept }", &[]),
    Does("http", "{ url: \"http://127.0.0.1:PORT/a\", method: POST }", &[]),
    Does("run", "{ command: echo said; exit 3 }", &[]),
    Does("service", "{ name: web, state: reloaded }", &[]),
    Does("service", "{ name: web, state: started, enabled: true }", &[]),
    Does("service", "{ name: web, state: restarted }", &[]),
    Does("service", "{ name: none, state: stopped }", &[]),
    Does("service", "{ name: web, masked: true }", &[]),
    Asks("service: web"),
    Asks("service: none"),
    Does("service", "{ name: web, state: stopped, kill_after: 5s }", &[]),
    Asks("{ path: OUT/there }"),
    Asks("{ path: OUT/none }"),
    Asks("{ read: OUT/there }"),
    Asks("{ read: OUT/none }"),
    Asks("{ read: OUT/none, optional: true }"),
    Asks("{ read: OUT/d }"),
    Asks("{ disk: OUT/d }"),
    Asks("process: refloat-nap"),
    Asks("process: refloat-none"),
    Asks("port: PORT"),
    Asks("port: SHUT"),
    Asks("http: http://127.0.0.1:PORT/a"),
    Asks("http: { api: consul, path: /a }"),
    Asks("{ command: echo said; exit 3, that: x }"),
];

/// The texts that neither an action nor a probe above sends, and where else a simulated host shows that it knows them.
const ELSEWHERE: &[(&str, &str)] = &[
    ("authorities", "a simulated host speaks no TLS"),
    ("boot", "author::trying"),
    ("clients", "a_client_shows_its_certificate; a simulated host has no tunnel"),
    ("listens", "shell_only in pods.sh"),
    ("identity", "a simulated host speaks no TLS"),
    ("listening", "author::trying"),
    ("pod-records", "recovery::pods; a simulated host is no pod"),
    ("pod-service", "recovery::pods"),
    ("pod-service-undo", "recovery::pods"),
    ("ports", "what_cannot_be_asked_is_simulated"),
    ("request-there", "what_cannot_be_asked_is_simulated"),
    ("session", "what_a_later_step_lacks_refuses_a_run_before_its_first_change"),
    ("sudo", "simulated hosts have it; recovery::pods has none"),
    ("terminal", "engine::terminal; a simulated person runs such a command by hand"),
    ("token", "it is `read` of a file"),
    ("claimed", "a simulated run is never taken up again"),
    ("cursors", "every watched log in the tests of the built-in runbooks"),
    ("fact", "facts::facts_of_a_run_become_its_test; a simulated host gives the result, and runs no reader"),
    ("follow", "every watched log in the tests of the built-in runbooks"),
    ("follow-container", "logs of containers are not simulated"),
    ("follow-journal", "author::trying"),
    ("ready", "every case in the tests of the built-in runbooks that checks"),
    ("reboot", "author::trying; this machine must not"),
];

/// A process of a name that no other has.
struct Nap(Child);

impl Nap {
    fn start(folder: &Path) -> Self {
        let program = folder.join("refloat-nap");
        fs::copy("/bin/sleep", &program).expect("a program");
        Self(Command::new(program).arg("100000").spawn().expect("it starts"))
    }
}

impl Drop for Nap {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn tree(text: &str) -> Tree {
    text::parse(SourceId(0), text, &Diagnostics::new()).expect("YAML")
}

/// A host of which a test says this.
fn host_of(world: &str) -> SimulatedTransport {
    let diags = Diagnostics::new();
    let hosts = text::decode::<IndexMap<_, _>>(&tree("web1: { address: 127.0.0.1 }"), &diags).expect("a host");
    let things: HostDescription = text::decode(&tree(world), &diags).expect("a world");
    let hosts =
        SimulatedHosts::new(&Inventory::simple("t", &hosts, &diags), IndexMap::from([("web1".to_owned(), things)]));
    assert!(!diags.has_errors(), "{:?}", diags.into_sorted());
    SimulatedTransport(Arc::new(hosts))
}

/// The same world as [`real`] makes, in the words of a test.
fn simulated(words: &dyn Fn(&str) -> String) -> SimulatedTransport {
    host_of(&words(
        "files:
  OUT/there: \"xé\\n\"
  OUT/gone: \"xé\\n\"
  OUT/from: \"xé\\n\"
  OUT/full/x: \"xé\\n\"
  OUT/tree/in/x: \"xé\\n\"
  OUT/again/x: \"xé\\n\"
  OUT/empty: { kind: directory }
  OUT/old: { kind: link, target: /nowhere }
  OUT/to-f: { kind: link, target: f }
services: { web: disabled }
processes: { refloat-nap: 1 }
ports: { SHUT: refused }
http: { \"http://127.0.0.1:PORT/a\": { body: é } }
commands: { \"echo said; exit 3\": { exit: 3, stdout: \"said\\n\" } }
",
    ))
}

fn real(out: &Path) {
    for name in ["empty", "full", "tree/in", "again"] {
        fs::create_dir_all(out.join(name)).expect("a folder");
    }
    for name in ["there", "gone", "from", "full/x", "tree/in/x", "again/x"] {
        fs::write(out.join(name), "xé\n").expect("a file");
    }
    for (name, to) in [("old", "/nowhere"), ("to-f", "f")] {
        std::os::unix::fs::symlink(to, out.join(name)).expect("a link");
    }
}

/// What differs between any two hosts: who works there, when, and how large things are.
fn same_for_all(mut value: serde_json::Value) -> serde_json::Value {
    let own = ["age_seconds", "free_bytes", "free_percent", "free_inodes_percent", "pid", "pids", "owner", "group"];
    if let Some(fields) = value.as_object_mut() {
        fields.remove("headers");
        fields.remove("user");
        fields.remove("command");
        if fields.get("kind").is_some_and(|kind| kind == "directory") {
            fields.remove("size_bytes");
        }
        for (_, value) in fields.iter_mut().filter(|(name, value)| own.contains(&name.as_str()) && !value.is_null()) {
            *value = serde_json::json!("some");
        }
    }
    value
}

fn ended(done: Result<ActionResult, ActionError>) -> String {
    match done {
        Ok(done) => format!("changed {}: {}", done.changed, same_for_all(done.result.to_json())),
        Err(error) => format!("failed: {error}"),
    }
}

async fn apply(ready: &dyn PreparedAction, link: &Counting, unit: &str) -> String {
    let writer = HostWriter::new(link, permit(unit));
    if ready.two_phase()
        && let Err(error) = ready.stage(&writer).await
    {
        return format!("not staged: {error}");
    }
    ended(ready.apply(&writer, LogsToMark::default()).await)
}

async fn undo(ready: &dyn PreparedAction, link: &Counting, unit: &str) -> String {
    let writer = HostWriter::new(link, permit(&format!("{unit} undone")));
    let of = permit(unit);
    ended(ready.undo(&writer, &[*of.key()]).await)
}

async fn ask(question: &str, link: &Counting, login: &StepLogin) -> String {
    let probe = Probe::decode(&tree(question), &Diagnostics::new()).expect("a probe");
    match probe.ask(link, login, &TestScope::new(), probe.gathered()).await {
        Ok(found) => format!("{} {}", found.success, same_for_all(found.result.to_json())),
        Err(error) => format!("not asked: {error}"),
    }
}

/// Everything that a host says and comes to.
async fn transcript(link: &Counting, login: &StepLogin, services: bool, words: &dyn Fn(&str) -> String) -> Vec<String> {
    let world = TestScope::new();
    let cx = ActionContext {
        is_final: false,
        is_sensitive: false,
        start_follows: false,
        idle_timeout: None,
        scope: &world,
        login,
        timeout: Duration::from_mins(1),
        run: "01TEST",
        template: &|_| None,
        files: &|_| None,
        holes: PlaceholderPolicy::No,
        route: TransferRoute::default(),
    };
    let whose = Regex::new(r"owner \S+, group [^, ]+").expect("a pattern");
    let mut said = Vec::new();
    for (n, tried) in TRIED.iter().enumerate() {
        let mut lines = String::new();
        let mut line = |what: &str, came: String| {
            let _ = write!(lines, "\n  {what}: {came}");
        };
        let prepare = |key: &str, value: &str| {
            let action = decode(key, &words(value));
            // both ends are this link, and the bytes pass through this process if their names differ
            let source = action.transfer().and_then(Transfer::selector).map(Selector::text).unwrap_or_default();
            let cx = ActionContext { route: TransferRoute { source, ..TransferRoute::default() }, ..cx };
            (action.prepare(&cx).unwrap_or_else(|error| panic!("{value}: {error}")), action)
        };
        let title = match tried {
            Does("service", ..) if !services => continue,
            Asks(question) if !services && question.starts_with("service") => continue,
            Does(key, value, paths) => {
                let (ready, action) = prepare(key, value);
                let check = || async {
                    let verdict = format!("{:?}", ready.check(link).await);
                    whose.replace_all(&verdict, "owner X, group X").into_owned()
                };
                line("check", check().await);
                if ready.two_phase() {
                    let writer = HostWriter::new(link, permit(&format!("{n} never")));
                    let staged = ready.stage(&writer).await.is_ok();
                    line("staged and taken back", format!("{staged} {}", ready.unstage(&writer).await.is_ok()));
                }
                line("apply", apply(&*ready, link, &format!("{n} first")).await);
                line("check", check().await);
                if action.effect() == RerunEffect::Idempotent {
                    line("again", apply(&*ready, link, &format!("{n} second")).await);
                }
                if action.undoes_itself() {
                    line("undo", undo(&*ready, link, &format!("{n} first")).await);
                    line("check", check().await);
                    line("apply", apply(&*ready, link, &format!("{n} third")).await);
                }
                for path in *paths {
                    line(path, ask(&words(&format!("{{ path: OUT/{path}, optional: true }}")), link, login).await);
                }
                format!("{key}: {value}")
            }
            Since(key, values) => {
                let [(first, _), (second, _)] = values.map(|value| prepare(key, value));
                line("first", apply(&*first, link, &format!("{n} first")).await);
                line("second", apply(&*second, link, &format!("{n} second")).await);
                line("undo the first", undo(&*first, link, &format!("{n} first")).await);
                format!("{key}: {values:?}")
            }
            Asks(question) => {
                line("asked", ask(&words(question), link, login).await);
                (*question).to_owned()
            }
        };
        said.push(title + &lines);
    }
    said
}

/// The names of refloat's own texts, as its sources send them.
fn sent_by_the_sources() -> BTreeSet<String> {
    let sends = Regex::new(
        r#"(?:call: |Script::new\(\s*)"([a-z-]+)"|\("([a-z][a-z-]*)", (?:[A-Z]{2,}\b|&script\b|"cat )|script\(\("([a-z-]+)""#,
    );
    let sends = sends.expect("a pattern");
    let mut names = BTreeSet::new();
    let mut folders = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("src")];
    while let Some(folder) = folders.pop() {
        for path in fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path()) {
            // `report` and `tests` cannot reach a host, and their labels and data look like calls
            if path.is_dir() && !["lab", "report", "tests"].iter().any(|name| path.ends_with(name)) {
                folders.push(path);
            } else if path.extension().is_some_and(|ending| ending == "rs") {
                let text = fs::read_to_string(path).expect("a source");
                let text = text.split("#[cfg(test)]").next().unwrap_or_default();
                // `LAUNCH` is the list of that fact's fields, and no script; every fact is sent as `fact`
                let text = text.replace(r#"("launch", LAUNCH"#, "");
                // `PRODUCT` has the names of runbooks
                let text = text.replace(", PRODUCT.", "");
                let name =
                    |found: regex::Captures<'_>| found.iter().flatten().last().map(|name| name.as_str().to_owned());
                names.extend(sends.captures_iter(&text).filter_map(name));
            }
        }
    }
    names
}

#[tokio::test]
async fn simulated_hosts_answer_as_real_ones() {
    let runit = Command::new("runsv").output().map(drop).map_err(|error| format!("runsv: {error}"));
    let runit = crate::support::tier("runit", runit);
    let keys: BTreeSet<&str> = registry::keys().filter(|key| registry::is_on_hosts(key) && *key != "reboot").collect();
    let tried = |tried: &Tried| if let Does(key, ..) = tried { Some(*key) } else { None };
    assert_eq!(TRIED.iter().filter_map(tried).collect::<BTreeSet<_>>(), keys, "TRIED has each action");

    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("out");
    real(&out);
    let _nap = Nap::start(folder.path());
    let services = folder.path().join("sv");
    let _service = if runit { Some(Service::start(&services.join("web")).await) } else { None };
    let (port, _) = server();
    let (_held, shut) = closed(0);
    let words = |text: &str| {
        let text = text.replace("OUT", &out.display().to_string());
        text.replace("PORT", &port.to_string()).replace("SHUT", &shut.to_string())
    };
    let login = StepLogin {
        env: BTreeMap::from([
            ("SVDIR".to_owned(), SecretString::from(services.display().to_string())),
            ("CONSUL_HTTP_ADDR".to_owned(), SecretString::from(format!("127.0.0.1:{port}"))),
        ]),
        service_manager: Some("runit".to_owned()),
        ..StepLogin::default()
    };

    let local = LocalTransport::new(TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent")));
    let local = Counting::new(local.connect(&host(TransportKind::Local)).await.expect("a link"));
    let wanted = transcript(&local, &login, runit, &words).await;
    local.finish(ClaimCleanup::Remove).await;
    let simulated = Counting::new(simulated(&words).connect(&host(TransportKind::Local)).await.expect("a link"));
    let said = transcript(&simulated, &login, runit, &words).await;
    let different: Vec<String> = wanted
        .iter()
        .zip(&said)
        .filter(|(wanted, said)| wanted != said)
        .map(|(wanted, said)| format!("on this machine {wanted}\nsimulated {said}"))
        .collect();
    assert!(different.is_empty(), "{} of {}:\n{}", different.len(), wanted.len(), different.join("\n\n"));

    if runit {
        let known: BTreeSet<String> =
            local.calls().into_iter().chain(ELSEWHERE.iter().map(|(name, _)| *name)).map(str::to_owned).collect();
        assert_eq!(sent_by_the_sources(), known, "each of refloat's own texts is tried here or shown elsewhere");
    }
}

/// Hosts that make no connections for us and have nothing to ask with: a command enters this machine, without its programs.
#[tokio::test]
async fn what_cannot_be_asked_is_simulated() {
    let hide = "for p in curl bash nc ncat wget; do [ ! -e /usr/bin/$p ] || mount --bind /dev/null /usr/bin/$p; done; exec \"$@\"";
    let enter = ["unshare", "-m", "sh", "-ec", hide, "sh"].map(str::to_owned);
    let allowed = Command::new("unshare").args(["-m", "true"]).status().is_ok_and(|done| done.success());
    if !crate::support::tier("namespaces", if allowed { Ok(()) } else { Err("no mount namespaces".to_owned()) }) {
        return;
    }
    let (port, _) = server();
    let options = TransportOptions::new(RunId::generate(), PathBuf::from("/nonexistent"));
    let real = LocalTransport::through(options, &enter).connect(&host(TransportKind::Local)).await.expect("a link");
    let world = format!("ports: {{ {port}: forbidden }}");
    let simulated = host_of(&world).connect(&host(TransportKind::Local)).await.expect("a link");
    let real = Counting::new(real);
    let simulated = Counting::new(simulated);
    for question in [format!("port: {port}"), format!("http: http://127.0.0.1:{port}/")] {
        let wanted = ask(&question, &real, &StepLogin::default()).await;
        let wanted = wanted.replace("`unshare` makes no connections", "its sshd forbids forwarding");
        assert_eq!(ask(&question, &simulated, &StepLogin::default()).await, wanted);
        assert!(wanted.contains("the host has"), "{wanted}");
    }
    assert_eq!(real.calls(), simulated.calls());
    real.finish(ClaimCleanup::Remove).await;
}
