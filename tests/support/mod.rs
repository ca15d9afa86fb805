//! What the integration tests share.

pub mod lab;
pub mod postgres;
pub mod proxy;
pub mod sshd;
pub mod terminal;

use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};

use rustix::net::{AddressFamily, SocketType, bind, getsockname, socket};

/// Waits for a condition; longer than anything here takes on a busy machine.
pub fn until(what: &str, mut so: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(90);
    while !so() {
        assert!(Instant::now() < deadline, "never: {what}");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Whether a tier of tests can run here. A missing tier is said out loud, and is a failure when `REFLOAT_REQUIRE` (a
/// comma-separated list of tiers) names it.
#[must_use]
pub fn tier(name: &str, available: Result<(), String>) -> bool {
    let required = std::env::var("REFLOAT_REQUIRE").unwrap_or_default();
    match available {
        Ok(()) => true,
        Err(why) if required.split(',').any(|tier| tier.trim() == name) => panic!("the tier {name} is required: {why}"),
        Err(why) => {
            eprintln!("SKIPPED, tier {name}: {why}");
            false
        }
    }
}

/// A port of this machine (0: any one) where nobody listens, and the socket that keeps it from being given to anybody.
#[must_use]
pub fn closed(port: u16) -> (OwnedFd, u16) {
    let socket = socket(AddressFamily::INET, SocketType::STREAM, None).expect("a socket");
    bind(&socket, &SocketAddr::from(([127, 0, 0, 1], port))).expect("a port");
    let address = SocketAddr::try_from(getsockname(&socket).expect("an address")).expect("an address");
    (socket, address.port())
}
