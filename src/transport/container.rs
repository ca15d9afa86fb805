//! Reads a container's log on the controller, with `podman logs`, `docker logs` or `kubectl logs`.
//! The log command is derived from the command that enters the container.
//!
//! The engine's timestamp of the last line serves as the log position. It survives container restarts if the engine keeps
//! earlier lines. Kubernetes keeps those of one earlier start.

use super::LinkError;
use super::entry::{Entry, LogCommandError};
use super::host_reader::{HostCommand, HostReader};

/// A container engine's log command.
#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct LogCommand {
    /// The program and its arguments; further options may be appended.
    words: Vec<String>,
    /// The container's name. It must come last, since podman reads later options as more names.
    name: String,
    /// The option that sets the start time.
    since: String,
}

impl LogCommand {
    /// Derives the log command from one that enters the container.
    pub fn beside(enter: &[String]) -> Result<Self, LogCommandError> {
        let entry = Entry::parse(enter)?;
        let since = if entry.is_pod() { "--since-time" } else { "--since" };
        let container = entry.container.into_iter().flat_map(|name| ["-c".to_owned(), name]);
        let words = entry.engine.into_iter().chain(["logs".to_owned()]).chain(entry.place).chain(container).collect();
        Ok(Self { words, name: entry.name, since: since.to_owned() })
    }

    /// The arguments of the follower script: the mark, the `since` option (or empty), the container, and the command.
    pub fn argv(&self, mark: &str, from: &str) -> Vec<String> {
        let since = if from.is_empty() { String::new() } else { format!("{}={from}", self.since) };
        [mark.to_owned(), since, self.name.clone()].into_iter().chain(self.words.iter().cloned()).collect()
    }

    /// The timestamp of the log's last line; empty when there is none.
    pub(super) async fn last(&self, controller: &dyn HostReader) -> Result<String, LinkError> {
        let script = "n=$1; shift; exec \"$@\" --timestamps --tail=1 \"$n\" 2>&1".to_owned();
        let argv = Some([std::slice::from_ref(&self.name), &self.words[..]].concat());
        let answer = controller.ask(&HostCommand { script, argv, ..HostCommand::default() }).await?;
        let text = String::from_utf8_lossy(&answer.stdout);
        let last = text.lines().last().unwrap_or_default();
        // the kubelet keeps no log of a container that has not started since its node or its pod did
        if answer.exit != 0 && last.contains("is waiting to start") {
            return Ok(String::new());
        }
        if answer.exit != 0 {
            let reason = format!("the engine of container `{}` ended with {}: {}", self.name, answer.exit, last.trim());
            return Err(LinkError::NotStarted { reason });
        }
        Ok(last.split(' ').next().unwrap_or_default().to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn logs(enter: &str) -> Result<String, LogCommandError> {
        let words: Vec<String> = enter.split(' ').map(str::to_owned).collect();
        LogCommand::beside(&words).map(|command| command.argv("M", "T").join(" "))
    }

    #[test]
    fn the_log_command_follows_from_the_one_that_enters() {
        for (enter, expected) in [
            ("podman exec -i web", "M --since=T web podman logs"),
            (
                "sudo -n /usr/bin/docker --host unix:///d exec -u root -i web",
                "M --since=T web sudo -n /usr/bin/docker --host unix:///d logs",
            ),
            (
                "kubectl --context=c exec -i -n prod consul-0 -c consul --",
                "M --since-time=T consul-0 kubectl --context=c logs -n prod -c consul",
            ),
            ("kubectl exec -i consul-0 -n prod -- env HOME=/data", "M --since-time=T consul-0 kubectl logs -n prod"),
            ("podman exec --interactive --env=A=B web", "M --since=T web podman logs"),
        ] {
            assert_eq!(logs(enter).expect("a command"), expected);
        }
    }

    #[test]
    fn where_it_does_not_follow_that_is_said() {
        for (enter, why) in [
            ("chroot /srv/root", "uses none of podman"),
            ("podman run -i web", "no word `exec`"),
            ("podman exec -i", "no container"),
            ("podman exec -i web sh", "`sh` follows the name"),
            ("kubectl exec -i web -- sh", "follows `--`"),
            ("podman exec --latest", "unknown option `--latest`"),
        ] {
            let error = logs(enter).expect_err("no command").to_string();
            assert!(error.contains(why), "{error}");
        }
    }
}
