//! Output beside the frames: a channel of its own, whose stream is the command's. It ends when it is dropped: the
//! command then sees the end of the channel and is killed.

use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncWrite, AsyncWriteExt as _};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout;

use super::LinkError;
use super::channel::{Channel, NoGreeting};
use super::frame::{Kept, Reader};
use super::host_reader::{Answer, Command};
use super::link::Bulk;
use super::quote::word;
use crate::base::task;
use crate::base::{BoxFuture, crash, ids};

const PRELUDE: &str = include_str!("assets/bulk.sh");

/// The most of standard error that is kept, in bytes.
const ERRORS_CAP: usize = 256 << 10;

/// A running command with a channel of its own.
pub(super) struct Streaming {
    output: Reader,
    errors: Reader,
    kept: Kept,
    nonce: String,
    /// What ends its output. It begins with what no line ends in, so that none waits for the next one.
    mark: Vec<u8>,
    /// Open as long as the command is wanted; with input that is known beforehand, closed behind it.
    input: Option<Box<dyn AsyncWrite + Send + Unpin>>,
    /// Its mark has not come yet.
    output_open: bool,
    errors_open: bool,
    _guard: Box<dyn Send + Sync>,
    _permit: Arc<OwnedSemaphorePermit>,
}

impl Streaming {
    /// Sends a script and waits until it runs.
    pub(super) async fn start(
        channel: Channel,
        permit: Arc<OwnedSemaphorePermit>,
        script: &str,
        path: Option<&str>,
        Command { stdin, fed, .. }: &Command,
        patience: Duration,
    ) -> Result<Self, NoGreeting> {
        let Channel { mut input, output, errors, guard } = channel;
        let (mut output, mut errors) = (Reader::new(output), Reader::new(errors));
        let nonce = ids::nonce();
        let begin = async {
            crash::point("before a bulk request");
            let (path, fed) = (word(path.unwrap_or("")), u8::from(*fed || !stdin.is_empty()));
            let run = format!("rf_text() {{ set -e; eval {}; }}\nrf_bulk {nonce} {path} {fed}", word(script));
            let head = format!("LC_ALL=C\n{PRELUDE}{run}; exit\n");
            let _ = input.write_all(head.as_bytes()).await;
            let _ = input.flush().await;
            crash::point("after a bulk request");
            loop {
                match output.line().await {
                    // a login may have printed half a line before
                    Ok(line) if line.ends_with(nonce.as_bytes()) => break,
                    Ok(_) => {}
                    Err(_) => return false,
                }
            }
            // what the login said on standard error is not the command's either
            errors.until(format!("{nonce}\n").as_bytes(), &mut Kept::new(0)).await.is_ok()
        };
        let begun = timeout(patience, begin).await;
        if begun != Ok(true) {
            let more = async { while errors.rest().len() < 64 << 10 && errors.fill().await.unwrap_or(false) {} };
            let _ = timeout(Duration::from_millis(500), more).await;
            let stderr = String::from_utf8_lossy(errors.rest()).trim().to_owned();
            return Err(NoGreeting::ended(stderr, begun.is_err()));
        }
        let input = if stdin.is_empty() {
            Some(input)
        } else {
            let stdin = stdin.clone();
            // The command may write before it has read everything.
            task::spawn(async move {
                let _ = input.write_all(&stdin).await;
                let _ = input.shutdown().await;
            });
            None
        };
        let kept = Kept::new(ERRORS_CAP);
        Ok(Self {
            output,
            errors,
            kept,
            mark: format!("\u{4}{nonce}\n").into_bytes(),
            nonce,
            input,
            output_open: true,
            errors_open: true,
            _guard: guard,
            _permit: permit,
        })
    }

    /// The next bytes of standard output; empty at its end. Standard error is kept meanwhile. Cancel-safe.
    async fn more(&mut self) -> Result<Vec<u8>, LinkError> {
        while self.output_open {
            let (bytes, ended) = self.output.before(&self.mark);
            self.output_open = !ended;
            if !bytes.is_empty() {
                return Ok(bytes);
            }
            self.read().await?;
        }
        Ok(Vec::new())
    }

    async fn block(&mut self, block: &mut Vec<u8>) -> Result<(), LinkError> {
        block.clear();
        while self.output_open {
            self.output_open = !self.output.before_last(&self.mark, block);
            if !block.is_empty() {
                break;
            }
            self.read().await?;
        }
        Ok(())
    }

    /// Waits for more of either stream, unless the output has ended. Cancel-safe.
    async fn read(&mut self) -> Result<(), LinkError> {
        if self.output_open {
            tokio::select! {
                // without its mark it is not whole
                more = self.output.fill() => if !more? { return Err(LinkError::lost("the connection ended")) },
                more = self.errors.fill(), if self.errors_open => self.keep(more.unwrap_or(false)),
            }
        }
        Ok(())
    }

    /// Writes input, and listens meanwhile: a command that has failed reads no more of it.
    async fn write(&mut self, bytes: &[u8]) -> bool {
        let Some(mut input) = self.input.take() else { return false };
        let ended = async { while self.more().await.is_ok_and(|output| !output.is_empty()) {} };
        let written = tokio::select! {
            biased;
            () = ended => false,
            written = input.write_all(bytes) => written.is_ok(),
        };
        self.input = Some(input);
        written
    }

    /// Keeps what was read of standard error, up to its mark.
    fn keep(&mut self, more: bool) {
        let (bytes, ended) = self.errors.before(format!("\n{} ", self.nonce).as_bytes());
        self.kept.push(&bytes);
        self.errors_open = more && !ended;
    }

    async fn finish(mut self) -> Result<Answer, LinkError> {
        while !self.more().await?.is_empty() {}
        while self.errors_open {
            let more = self.errors.fill().await.unwrap_or(false);
            self.keep(more);
        }
        // behind the mark
        let code = self.errors.line().await?;
        let exit = std::str::from_utf8(&code).ok().and_then(|code| code.parse().ok());
        let exit = exit.ok_or_else(|| LinkError::lost("the connection ended"))?;
        let cut_stderr = self.kept.truncated;
        Ok(Answer { exit, stderr: self.kept.bytes(), cut_stderr, ..Answer::default() })
    }
}

impl Bulk for Streaming {
    fn next(&mut self) -> BoxFuture<'_, Result<Vec<u8>, LinkError>> {
        Box::pin(self.more())
    }

    fn next_block<'a>(&'a mut self, block: &'a mut Vec<u8>) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(self.block(block))
    }

    fn feed<'a>(&'a mut self, bytes: &'a [u8]) -> BoxFuture<'a, bool> {
        Box::pin(self.write(bytes))
    }

    fn end(self: Box<Self>) -> BoxFuture<'static, Result<Answer, LinkError>> {
        Box::pin((*self).finish())
    }
}
