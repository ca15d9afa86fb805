//! Reads a line at the terminal without echo. No thread blocks on it, so a cancelled question consumes no later input.

use std::io::{IsTerminal as _, stderr, stdin};
use std::os::fd::{AsFd as _, BorrowedFd};
use std::sync::{Mutex, PoisonError};

use rustix::termios::{LocalModes, OptionalActions, QueueSelector, Termios, tcflush, tcgetattr, tcgetpgrp, tcsetattr};
use secrecy::SecretString;
use secrecy::zeroize::Zeroizing;
use tokio::net::unix::pipe::Receiver;

/// Whether standard input is a terminal. A job in the background has none: reading it would stop the job.
pub fn is_possible() -> bool {
    stdin().is_terminal() && !tcgetpgrp(stdin()).is_ok_and(|group| group != rustix::process::getpgrp())
}

/// The terminal's modes from before [`MutedEcho`].
static AUDIBLE: Mutex<Option<Termios>> = Mutex::new(None);

/// Turns off echo while it is held, so that an answer typed ahead stays hidden too.
pub struct MutedEcho(());

impl MutedEcho {
    /// None without a terminal.
    pub fn new() -> Option<Self> {
        if !is_possible() {
            return None;
        }
        let modes = tcgetattr(stdin()).ok()?;
        *AUDIBLE.lock().unwrap_or_else(PoisonError::into_inner) = Some(modes);
        let muted = Self(());
        muted.set(true);
        Some(muted)
    }

    /// Turns echo off, or on for a question that is not sensitive.
    #[expect(clippy::unused_self, reason = "only who holds it may")]
    pub fn set(&self, muted: bool) {
        let Some(mut modes) = AUDIBLE.lock().unwrap_or_else(PoisonError::into_inner).clone() else { return };
        if muted {
            modes.local_modes.remove(LocalModes::ECHO);
            modes.local_modes.insert(LocalModes::ECHONL);
        }
        if is_possible() {
            let _ = tcsetattr(stdin(), OptionalActions::Now, &modes);
        }
    }
}

impl Drop for MutedEcho {
    fn drop(&mut self) {
        unmute();
    }
}

/// Ends [`MutedEcho`], also for a process that exits without unwinding. Discards unread input, which must not reach the shell.
pub fn unmute() {
    let modes = AUDIBLE.lock().unwrap_or_else(PoisonError::into_inner).take();
    if let Some(modes) = modes
        && is_possible()
    {
        let _ = tcflush(stdin(), QueueSelector::IFlush);
        let _ = tcsetattr(stdin(), OptionalActions::Now, &modes);
    }
}

/// Turns the echo back on when it is dropped.
struct Hidden(Termios);

impl Drop for Hidden {
    fn drop(&mut self) {
        // half a password must not reach the user's shell
        let _ = tcsetattr(stdin(), OptionalActions::Flush, &self.0);
        show("\n");
    }
}

/// The line that is typed after the prompt; none at the end of input.
pub async fn line(prompt: &str) -> Option<SecretString> {
    let hidden = Hidden(tcgetattr(stdin()).ok()?);
    let mut modes = hidden.0.clone();
    modes.local_modes.remove(LocalModes::ECHO);
    modes.local_modes.insert(LocalModes::ICANON);
    tcsetattr(stdin(), OptionalActions::Flush, &modes).ok()?;
    show(prompt);
    Some(String::from_utf8_lossy(&read(stdin().as_fd()).await?).strip_suffix('\n')?.into())
}

/// Waits for input at a terminal; none at its end.
pub(super) async fn read(terminal: BorrowedFd<'_>) -> Option<Zeroizing<Vec<u8>>> {
    // only to wait on: the terminal stays in blocking mode
    Receiver::from_owned_fd_unchecked(terminal.try_clone_to_owned().ok()?).ok()?.readable().await.ok()?;
    // a terminal is readable when it has a whole line, which is at most this long
    let mut bytes = Zeroizing::new(vec![0; 4096]);
    let len = rustix::io::retry_on_intr(|| rustix::io::read(terminal, &mut bytes[..])).ok()?;
    bytes.truncate(len);
    (len > 0).then_some(bytes)
}

/// Writes to the terminal itself if possible, because standard error may be redirected.
fn show(text: &str) {
    let _ = rustix::io::write(stdin(), text.as_bytes()).or_else(|_| rustix::io::write(stderr(), text.as_bytes()));
}
