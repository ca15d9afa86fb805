//! Runs each command only once. A product reads its settings in several parts, all from the same processes and files,
//! and its certificates for several purposes.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::OnceCell;

use refloat_base::BoxFuture;
use refloat_transport::{CommandAnswer, DialResult, HostCommand, HostReader, LinkError, PodContainer};

/// The script, arguments and input of a command.
type Key = (String, Option<Vec<String>>, Vec<u8>);

/// The answers of one host to one user.
#[derive(Default)]
pub(super) struct Answers(Mutex<HashMap<Key, Arc<OnceCell<CommandAnswer>>>>);

pub(super) struct Once<'a> {
    pub host: &'a dyn HostReader,
    pub answers: &'a Answers,
}

impl HostReader for Once<'_> {
    fn ask<'a>(&'a self, command: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>> {
        let key = (command.script.clone(), command.argv.clone(), command.stdin.clone());
        let answer = self.answers.0.lock().unwrap_or_else(PoisonError::into_inner).entry(key).or_default().clone();
        Box::pin(async move { answer.get_or_try_init(|| self.host.ask(command)).await.cloned() })
    }

    fn dial<'a>(&'a self, address: &'a str, timeout: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
        self.host.dial(address, timeout)
    }

    fn fact(&self, name: &str, result: &serde_json::Value) {
        self.host.fact(name, result);
    }

    fn tunnel<'a>(
        &'a self,
        address: &'a str,
        tls: bool,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Option<DialResult>, LinkError>> {
        self.host.tunnel(address, tls, timeout)
    }

    fn pod(&self) -> Option<&PodContainer> {
        self.host.pod()
    }

    fn is_simulated(&self) -> bool {
        self.host.is_simulated()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI32, Ordering};

    use super::*;

    /// Answers with the number of earlier commands.
    struct Counter(AtomicI32);

    impl HostReader for Counter {
        fn ask<'a>(&'a self, _: &'a HostCommand) -> BoxFuture<'a, Result<CommandAnswer, LinkError>> {
            Box::pin(async {
                tokio::task::yield_now().await;
                Ok(CommandAnswer { exit: self.0.fetch_add(1, Ordering::Relaxed), ..CommandAnswer::default() })
            })
        }

        fn dial<'a>(&'a self, _: &'a str, _: Duration) -> BoxFuture<'a, Result<DialResult, LinkError>> {
            Box::pin(async { Ok(DialResult::Refused) })
        }
    }

    #[tokio::test]
    async fn equal_commands_run_once() {
        let once = Once { host: &Counter(0.into()), answers: &Answers::default() };
        let [one, other] =
            ["a", "b"].map(|word| HostCommand { argv: Some(vec![word.into()]), ..HostCommand::default() });
        let (first, beside) = tokio::join!(once.ask(&one), once.ask(&one));
        let all = [first, beside, once.ask(&other).await, once.ask(&one).await];
        assert_eq!(all.map(|answer| answer.unwrap().exit), [0, 0, 1, 0]);
    }
}
