//! Streams a command's input or output over a dedicated channel, outside the frame protocol.
//! Dropping the stream closes the channel, which kills the command.

use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncWrite, AsyncWriteExt as _};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout;

use super::LinkError;
use super::channel::{Channel, NoGreeting};
use super::frame::{Kept, Reader};
use super::host_reader::{CommandAnswer, HostCommand};
use super::link::BulkStream;
use super::quote::word;
use refloat_base::task;
use refloat_base::{BoxFuture, crash, ids};

const PRELUDE: &str = include_str!("assets/bulk.sh");

/// Maximum bytes of stderr to keep.
const ERRORS_CAP: usize = 256 << 10;

/// A running command on its own channel.
pub(super) struct Streaming {
    output: Reader,
    errors: Reader,
    kept: Kept,
    nonce: String,
    /// Marks the end of stdout. Its first byte is not a newline, so a complete line is never held back as a partial match.
    mark: Vec<u8>,
    /// Stays open while the command should run. Input known in advance is written and then closed instead.
    input: Option<Box<dyn AsyncWrite + Send + Unpin>>,
    /// Whether the end mark of stdout is still to come.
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
        HostCommand { stdin, fed, .. }: &HostCommand,
        patience: Duration,
    ) -> Result<Self, NoGreeting> {
        let Channel { mut input, output, errors, guard } = channel;
        let mut output = Reader::new(output);
        let mut errors = Reader::new(errors);
        let nonce = ids::nonce();
        let begin = async {
            crash::point("before a bulk request");
            let path = word(path.unwrap_or(""));
            let fed = u8::from(*fed || !stdin.is_empty());
            let run = format!("rf_text() {{ set -e; eval {}; }}\nrf_bulk {nonce} {path} {fed}", word(script));
            let head = format!("LC_ALL=C\n{PRELUDE}{run}; exit\n");
            let _ = input.write_all(head.as_bytes()).await;
            let _ = input.flush().await;
            crash::point("after a bulk request");
            loop {
                match output.line().await {
                    // the login may have printed a partial line first
                    Ok(line) if line.ends_with(nonce.as_bytes()) => break,
                    Ok(_) => {}
                    Err(_) => return false,
                }
            }
            // discard the login's stderr too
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

    /// The next bytes of stdout, or empty at its end. Collects stderr meanwhile. Cancel-safe.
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

    /// Waits for more data on either stream, unless stdout has ended. Cancel-safe.
    async fn read(&mut self) -> Result<(), LinkError> {
        if self.output_open {
            tokio::select! {
                // output that ends without its mark is incomplete
                more = self.output.fill() => if !more? { return Err(LinkError::lost("the connection ended")) },
                more = self.errors.fill(), if self.errors_open => self.keep(more.unwrap_or(false)),
            }
        }
        Ok(())
    }

    /// Writes input while watching for the end of stdout, since a failed command stops reading.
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

    /// Collects buffered stderr, up to its end mark.
    fn keep(&mut self, more: bool) {
        let (bytes, ended) = self.errors.before(format!("\n{} ", self.nonce).as_bytes());
        self.kept.push(&bytes);
        self.errors_open = more && !ended;
    }

    async fn finish(mut self) -> Result<CommandAnswer, LinkError> {
        while !self.more().await?.is_empty() {}
        while self.errors_open {
            let more = self.errors.fill().await.unwrap_or(false);
            self.keep(more);
        }
        // the exit code follows the mark
        let code = self.errors.line().await?;
        let exit = std::str::from_utf8(&code).ok().and_then(|code| code.parse().ok());
        let exit = exit.ok_or_else(|| LinkError::lost("the connection ended"))?;
        let cut_stderr = self.kept.truncated;
        Ok(CommandAnswer { exit, stderr: self.kept.bytes(), cut_stderr, ..CommandAnswer::default() })
    }
}

impl BulkStream for Streaming {
    fn next(&mut self) -> BoxFuture<'_, Result<Vec<u8>, LinkError>> {
        Box::pin(self.more())
    }

    fn next_block<'a>(&'a mut self, block: &'a mut Vec<u8>) -> BoxFuture<'a, Result<(), LinkError>> {
        Box::pin(self.block(block))
    }

    fn feed<'a>(&'a mut self, bytes: &'a [u8]) -> BoxFuture<'a, bool> {
        Box::pin(self.write(bytes))
    }

    fn end(self: Box<Self>) -> BoxFuture<'static, Result<CommandAnswer, LinkError>> {
        Box::pin((*self).finish())
    }
}
