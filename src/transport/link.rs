//! A connection to a host.

use std::time::Duration;

use tokio::sync::oneshot;

use super::LinkError;
use super::host_reader::{Answer, Command, HostReader};
use super::lock::{Locked, Ticket};
use super::work::{Done, Started, Work};
use crate::base::BoxFuture;
use crate::base::ids::UnitKey;
use crate::base::permit::Permit;

/// What the host says about itself when the link is made.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// The id of this boot: another one means that the host was restarted.
    pub boot_id: String,
    /// The id of the installation, by which one machine under two names is found. Empty when it has none.
    pub machine_id: String,
    /// The login user's name.
    pub login: String,
    /// Since the boot, when the link was made.
    pub uptime: Duration,
    /// What `/bin/sh` is: `dash`, `bash`, `busybox`, or its path.
    pub shell: String,
}

/// What becomes of a run's claims on the host when the run is finished.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Claims {
    /// They stay, so that `resume` can ask for what happened, and so does the host's lock.
    Keep,
    /// They stay for what they keep of what was there before; nothing may happen any more, so the lock is freed.
    Free,
    /// Only what they keep of what was there before stays, until another run has acted there and is over; the lock is
    /// freed.
    Leave,
    /// They are removed, and the lock is freed: all outcomes are known and durable.
    Remove,
}

/// What a host knows of a key that was never to start from now on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Record {
    /// It never ran, and never will.
    Never,
    /// It runs.
    Running,
    /// It has ended.
    Ended { exit: i32 },
    /// It was begun, and its end is not written down.
    Lost,
}

/// Output as it comes, over a channel of its own.
pub trait Bulk: Send {
    /// The next bytes of standard output; empty at its end.
    fn next(&mut self) -> BoxFuture<'_, Result<Vec<u8>, LinkError>>;

    /// The same in place of what `block` holds, at no cost for each byte. Only for a command that leaves nothing behind
    /// that prints.
    fn next_block<'a>(&'a mut self, block: &'a mut Vec<u8>) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async move {
            *block = self.next().await?;
            Ok(())
        })
    }

    /// Sends input to a command that is [fed](Command::fed), and drops its output. `false`: it takes no more, and `end` says
    /// why.
    fn feed<'a>(&'a mut self, _bytes: &'a [u8]) -> BoxFuture<'a, bool> {
        Box::pin(async { false })
    }

    /// Waits for the end, without further output: exit code and standard error.
    fn end(self: Box<Self>) -> BoxFuture<'static, Result<Answer, LinkError>>;
}

/// What an operator is to hear of a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// It was lost, and the host is connected to again.
    Lost { why: String },
    /// It is not back yet, and somebody's work waits for it.
    Still {
        /// What is known of the outage, and how much longer it is waited for.
        how: String,
    },
    /// It stands again.
    Back,
    /// No connections are made there for us, so ports and http are asked on the host itself.
    Forbidden { why: String },
}

/// Hears of a host's link.
pub type Tell = Box<dyn Fn(&str, Notice) + Send + Sync>;

/// The end of what a running command has printed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tail {
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    /// Whether it wrote to standard error last.
    pub stderr_is_newer: bool,
}

/// A connection to a host. Work needs a permit: see [`super::HostWriter`].
pub trait Link: HostReader {
    /// The host's name in the inventory.
    fn host(&self) -> &str;

    /// What the host said about itself.
    fn facts(&self) -> &Facts;

    /// This link as something that can only look.
    fn look(&self) -> &dyn HostReader;

    /// Starts work under the permit's key, or answers what the same key came to before.
    fn claim<'a>(
        &'a self,
        permit: &'a Permit,
        work: &'a Work,
        started: Option<oneshot::Sender<Started>>,
    ) -> BoxFuture<'a, Result<Done, LinkError>>;

    /// The last bytes that an author's command has printed while it runs under this key; empty if none is running.
    fn tail<'a>(&'a self, _key: &'a UnitKey, _bytes: usize) -> BoxFuture<'a, Result<Tail, LinkError>> {
        Box::pin(async { Ok(Tail::default()) })
    }

    /// Opens a shell as this user for later requests. Unlike them, it may ask a person for a password.
    fn become_user<'a>(&'a self, _user: &'a str) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async { Ok(()) })
    }

    /// Says that earlier links of this run have worked as this user, so that `cancel` and `finish` look there too.
    fn worked_as(&self, user: Option<&str>);

    /// Takes the lock of the host, which everything that is claimed from then on needs; it is freed by [`Link::finish`].
    /// Asked again it says the same. A link that is healed takes one that could not be asked for before it claims.
    fn lock<'a>(&'a self, ticket: &'a Ticket) -> BoxFuture<'a, Result<Locked, LinkError>>;

    /// Tries the lock and sends `ask` in one round trip. What comes of either is told when [`Link::lock`] and
    /// [`HostReader::ask`] are called; they ask the host for what is missing. Takes no lock over.
    fn lock_ahead<'a>(&'a self, _ticket: &'a Ticket, _ask: &'a Command) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(async { Ok(()) })
    }

    /// Says that an earlier link of this run may have taken the lock, with this token or one of an earlier session.
    fn holds(&self, token: &str);

    /// Says who hears of losses. Only a link that is healed has anything to tell.
    fn told(&self, _tell: Tell) {}

    /// Ends the process groups of a key's work (all its parts, as the login user and any user that this link has worked
    /// as; see [`Link::worked_as`]) over another channel: SIGTERM, after `grace` SIGKILL. `Ok` means that none of them is left.
    fn cancel<'a>(&'a self, key: &'a UnitKey, grace: Duration) -> BoxFuture<'a, Result<(), LinkError>>;

    /// Sees to it that what has not begun under a key never will, and says what became of what has. As the user whose work
    /// it was; none: the login user.
    fn fence<'a>(&'a self, key: &'a UnitKey, user: Option<&'a str>) -> BoxFuture<'a, Result<Record, LinkError>>;

    /// Like `ask`, with its output as it comes, over a channel of its own. Dropping it ends the command.
    fn bulk<'a>(&'a self, ask: &'a Command) -> BoxFuture<'a, Result<Box<dyn Bulk>, LinkError>>;

    /// The end of the run: scratch is removed, claims as asked, the runners and the connection end. `false`: the host
    /// could not be told of it.
    fn finish(&self, claims: Claims) -> BoxFuture<'_, bool>;
}
