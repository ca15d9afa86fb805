//! Helpers shared by the integration tests.

pub mod browser;
pub mod controller;
pub mod diagnosis;
mod env;
pub mod history;
pub mod lab;
pub mod local_run;
pub mod manual;
mod output;
pub mod pgbouncer;
pub mod postgres;
pub mod proxy;
pub mod sshd;
pub mod terminal;
#[path = "../../src/template/tests/world.rs"]
#[expect(dead_code, reason = "only the tests of templates add to it")]
pub mod world;

use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rustix::net::{AddressFamily, SocketType, bind, getsockname, socket};

pub use env::TestEnv;
pub use output::{Capture, CommandOutput, without_inventory};

/// Waits for a condition; longer than anything here takes on a busy machine. A costly look, such as a login, is
/// followed by a longer pause, so that it leaves the CPU to what it waits for.
pub fn until(what: &str, mut so: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(90);
    loop {
        let began = Instant::now();
        if so() {
            return;
        }
        assert!(Instant::now() < deadline, "never: {what}");
        std::thread::sleep((began.elapsed() * 3).clamp(Duration::from_millis(10), Duration::from_millis(300)));
    }
}

/// Whether a tier of tests can run here. If not, `skip.sh` names the test, or fails it when the tier is required.
pub fn tier(name: &str, available: Result<(), String>) -> bool {
    let Err(why) = available else { return true };
    let thread = std::thread::current();
    let skipped = script("skip.sh").args([thread.name().unwrap_or("unnamed"), name, &why]).status().expect("a shell");
    assert!(skipped.success(), "the tier {name} is required: {why}");
    false
}

/// Keeps a test that needs a lab, a browser or a download out of `make test`.
pub fn not_quick(need: &str) {
    let is_quick = std::env::var("REFLOAT_SET").is_ok_and(|set| set == "quick");
    assert!(!is_quick, "this test needs {need}, so `make test` cannot run it: mark it with #[ignore]");
}

/// A script of `tests/scripts`.
pub fn script(name: &str) -> Command {
    let mut command = Command::new("/bin/sh");
    command.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts").join(name)).stdin(Stdio::null());
    command
}

/// Chooses kill points and samples: 1 in the gate, and the date in `make nightly`.
pub fn seed() -> u64 {
    let seed = std::env::var("REFLOAT_SEED").map_or(1, |text| text.parse().expect("REFLOAT_SEED is a number"));
    eprintln!("REFLOAT_SEED={seed}");
    seed
}

/// A port of this machine (0: any one) where nobody listens, and the socket that keeps it from being given to anybody.
pub fn closed(port: u16) -> (OwnedFd, u16) {
    let socket = socket(AddressFamily::INET, SocketType::STREAM, None).expect("a socket");
    bind(&socket, &SocketAddr::from(([127, 0, 0, 1], port))).expect("a port");
    let address = SocketAddr::try_from(getsockname(&socket).expect("an address")).expect("an address");
    (socket, address.port())
}

/// Copies the folder `runbooks` of the project into another one, with the parts that only built-in runbooks may include.
pub fn copy_runbooks(into: &std::path::Path) {
    std::fs::create_dir_all(into).expect("a folder");
    let mut copy = std::process::Command::new("cp");
    assert!(copy.arg("-R").arg(controller::project("runbooks")).arg(into).status().expect("cp").success());
}
