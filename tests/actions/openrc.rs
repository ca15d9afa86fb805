//! `service` with Debian's real OpenRC, in namespaces without another service manager. Daemons are started by dpkg's
//! start-stop-daemon, which, unlike Alpine's, does not report them to OpenRC.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use super::Bench;
use crate::support::tier;

const WORLD: &str = include_str!("openrc.sh");

/// The host `a` of a bench has OpenRC. Dropped, all of it goes.
struct World {
    bench: Bench,
    outer: Child,
    /// The command that enters it.
    enter: String,
}

/// The files of OpenRC, from Debian's packages; they are fetched once.
fn openrc() -> Result<PathBuf, String> {
    let files = Path::new(env!("CARGO_TARGET_TMPDIR")).join("openrc");
    if files.join("sbin/openrc").exists() {
        return Ok(files);
    }
    let fetched = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
    let script = "apt-get -qq download openrc librc1 libeinfo1 && for f in *.deb; do dpkg-deb -x \"$f\" files; done";
    let output = Command::new("sh").args(["-ec", script]).current_dir(&fetched).output().expect("a shell");
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&output.stderr).into_owned());
    }
    // another test process may have been faster
    let _ = fs::rename(fetched.path().join("files"), &files);
    Ok(files)
}

impl World {
    fn up() -> Option<Self> {
        let root = rustix::process::geteuid().is_root().then_some(()).ok_or("not root".to_owned());
        let files = root.and_then(|()| openrc());
        if !tier("openrc", files.as_ref().map(drop).map_err(Clone::clone)) {
            return None;
        }
        let bench = Bench::new();
        let mut command = Command::new("unshare");
        command.args(["-m", "-p", "--fork", "--mount-proc", "--kill-child", "sh", "-ec", WORLD, "sh"]);
        command.args([bench.out("world"), files.expect("OpenRC")]);
        let mut outer = command.process_group(0).stdout(Stdio::piped()).spawn().expect("unshare");
        let mut said = String::new();
        BufReader::new(outer.stdout.take().expect("its output")).read_line(&mut said).expect("a line");
        assert_eq!(said, "ready\n", "OpenRC starts");
        let children = format!("/proc/{0}/task/{0}/children", outer.id());
        let inner = fs::read_to_string(children).expect("a process in the namespaces");
        let enter = format!("nsenter -t {} -m -p", inner.trim());
        let world = Self { bench, outer, enter };
        world.inventory("");
        Some(world)
    }

    /// What the inventory says of the host; `more` goes to `connect`.
    fn inventory(&self, more: &str) {
        let connect = format!("{{ via: exec, command: {}{more} }}", self.enter);
        let text = format!("inventory: test\nhosts: {{ a: {{ connect: {connect} }} }}\n");
        fs::write(self.bench.beside("inventory.yaml"), text).expect("a file");
    }

    /// What `refloat check` says of these steps.
    fn check(&self, steps: &str) -> String {
        self.bench.refloat(&["check", "book.yaml", "-i", "inventory.yaml"], steps).out
    }
}

impl Drop for World {
    fn drop(&mut self) {
        let _ = self.outer.kill();
        let _ = self.outer.wait();
    }
}

fn service(id: &str, fields: &str) -> String {
    format!("  - {{ id: {id}, hosts: a, timeout: 30s, service: {{ {fields} }} }}\n")
}

/// Steps that are undone, since the last one fails.
fn undone(steps: &str) -> String {
    let steps = format!("    {}\n", steps.trim_end().replace('\n', "\n    "));
    let bad = "      - { id: bad, hosts: a, undo: none, why: it fails, run: exit 3 }\n";
    format!("  - id: all\n    on_failure: undo\n    steps:\n{steps}{bad}")
}

#[test]
#[ignore = "needs a download"]
fn openrc_starts_stops_and_enables_services() {
    let Some(world) = World::up() else { return };
    let bench = &world.bench;
    // the state in which a service is, by the probe; `web` is in the runlevel `boot`
    let is = |name: &str, that: &str| {
        format!("  - {{ id: is, hosts: a, require: {{ service: {name}, that: '{that}' }} }}\n")
    };

    let start = service("up", "name: web, state: started");
    let said = world.check(&start);
    assert!(said.contains("now stopped, enabled"), "{said}");
    bench.run(&start).well(&["changed"]);
    bench.run(&(start + &is("web", "eq result.active_state \"started\""))).well(&["ok", "ok"]);
    bench.run(&service("again", "name: web, state: restarted")).well(&["changed"]);
    bench.run(&service("read", "name: web, state: reloaded")).failed("service web cannot be reloaded: web: unknown");
    bench.run(&service("read", "name: plain, state: reloaded")).failed("service plain is not running");

    // undone, it runs again and is in the runlevel in which it was
    let down = service("down", "name: web, state: stopped, enabled: false");
    bench.run(&undone(&down)).failed("exit");
    bench.run(&is("web", "eq result.state \"running\"")).well(&["ok"]);
    bench.run("  - { id: boot, hosts: a, undo: none, why: it looks, run: test -e /etc/runlevels/boot/web -a ! -e /etc/runlevels/default/web }\n").well(&["changed"]);
    bench.run(&down).well(&["changed"]);
    bench.run(&(down + &is("web", "not result.enabled"))).well(&["ok", "ok"]);

    // what has ended by itself does not run, whatever OpenRC remembers
    let plain = service("up", "name: plain, state: started, enabled: true");
    bench.run(&plain).well(&["changed"]);
    bench.run("  - { id: kill, hosts: a, undo: none, why: it is started again, run: 'kill $(cat /run/plain.pid); sleep 0.5' }\n").well(&["changed"]);
    bench.run(&is("plain", "eq result.active_state \"crashed\"")).well(&["ok"]);
    bench.run(&plain).well(&["changed"]);

    // it ignores SIGTERM, and its supervisor would wait for ten minutes
    let killed =
        service("up", "name: deaf, state: started") + &service("down", "name: deaf, state: stopped, kill_after: 300ms");
    bench.run(&killed).well(&["changed", "changed"]);

    bench.run(&service("up", "name: bad, state: started")).failed("service bad stays stopped; no configuration");
    bench.run(&service("up", "name: none, state: started")).failed("unknown to the service manager");

    // the same where the inventory names it
    world.inventory(", service_manager: openrc");
    bench.run(&is("web", "eq result.state \"stopped\"")).well(&["ok"]);
}
