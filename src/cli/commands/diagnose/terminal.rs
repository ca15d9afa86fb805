//! The questions of a diagnosis.

use std::io::IsTerminal as _;

use tokio::signal::unix::{SignalKind, signal};

use crate::base::exit::Exit;
use crate::cli::args::{Common, Output};
use crate::cli::ui::operator::{self, Lines};
use crate::cli::ui::print;

/// Whether a person reads the output, and can answer.
pub fn is_attended(common: &Common) -> bool {
    common.output == Output::Text && operator::has_terminal() && std::io::stdout().is_terminal()
}

/// Asks for yes or no. An empty line gives the default, and the end of the input means no.
pub async fn agrees(question: &str, default: bool) -> Result<bool, Exit> {
    let [Ok(mut interrupt), Ok(mut terminate)] = [SignalKind::interrupt(), SignalKind::terminate()].map(signal) else {
        return Ok(false);
    };
    Lines::here().discard().await;
    print::tell(&format!("{question} {} ", if default { "[Y/n]" } else { "[y/N]" }));
    // exactly one line: the next ones answer the next questions
    let line = tokio::task::spawn_blocking(|| std::io::stdin().lines().next());
    tokio::select! {
        line = line => {
            let answer = line.ok().flatten().and_then(Result::ok).map(|answer| answer.trim().to_lowercase());
            return Ok(answer.is_some_and(|answer| matches!(answer.as_str(), "y" | "yes") || answer.is_empty() && default));
        }
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    print::tell("\n");
    Err(Exit::Cancelled)
}
