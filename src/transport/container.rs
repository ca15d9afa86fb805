//! Reads the command that enters a container, and derives the one for its log: `podman logs`, `docker logs` or
//! `kubectl logs`, on the controller.
//!
//! The engine's timestamp of the last line serves as the log position. It survives container restarts if the engine keeps
//! earlier lines. Kubernetes keeps those of one earlier start.

use super::LinkError;
use super::host_reader::{Command, HostReader};

/// Options with a value that carry over to the log command.
const PLACE: &[&str] = &["-n", "--namespace", "--context", "--kubeconfig", "--cluster"];

/// Options of `exec` with a value that the log command drops.
const ENTRY: &[&str] = &["-u", "--user", "-w", "--workdir", "-e", "--env", "--env-file", "--detach-keys"];

/// Options of `exec` without a value.
const FLAGS: &[&str] =
    &["-i", "-t", "-it", "-ti", "-q", "--interactive", "--tty", "--stdin", "--quiet", "--privileged"];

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

/// No log command can be derived from the command that enters a container.
#[derive(Debug, thiserror::Error)]
pub enum LogCommandError {
    #[error("it uses none of podman, docker, nerdctl, kubectl and oc")]
    UnknownEngine,
    #[error("it has no word `exec`")]
    NoExec,
    #[error("unknown option `{0}`")]
    UnknownOption(String),
    #[error("`{0}` follows the name")]
    ExtraWord(String),
    #[error("a command follows `--`")]
    ExtraCommand,
    #[error("it names no container")]
    NoContainer,
}

/// The parts of a command that enters a container, such as `podman exec -i NAME`.
#[derive(Clone, Debug, Default)]
pub(super) struct Entry {
    /// The words before `exec`.
    pub engine: Vec<String>,
    /// The options that choose the cluster and the namespace.
    pub place: Vec<String>,
    /// The container, or the pod.
    pub name: String,
    /// The container of a pod.
    pub container: Option<String>,
    /// The words after `--`.
    inside: Vec<String>,
}

fn program(word: &str) -> &str {
    word.rsplit('/').next().unwrap_or_default()
}

impl Entry {
    pub fn parse(enter: &[String]) -> Result<Self, LogCommandError> {
        if !enter.iter().any(|word| matches!(program(word), "podman" | "docker" | "nerdctl" | "kubectl" | "oc")) {
            return Err(LogCommandError::UnknownEngine);
        }
        let exec = enter.iter().position(|word| word == "exec").ok_or(LogCommandError::NoExec)?;
        let mut entry = Self { engine: enter[..exec].to_vec(), ..Self::default() };
        let mut rest = enter[exec + 1..].iter();
        while let Some(word) = rest.next() {
            let (option, value) =
                word.split_once('=').map_or((word.as_str(), None), |(option, value)| (option, Some(value)));
            let behind = usize::from(value.is_none());
            match option {
                "--" => break,
                "-c" | "--container" => entry.container = value.map(str::to_owned).or_else(|| rest.next().cloned()),
                _ if FLAGS.contains(&option) => {}
                _ if PLACE.contains(&option) => {
                    entry.place.push(word.clone());
                    entry.place.extend(rest.by_ref().take(behind).cloned());
                }
                _ if ENTRY.contains(&option) => drop(rest.by_ref().take(behind).count()),
                _ if word.starts_with('-') => return Err(LogCommandError::UnknownOption(word.clone())),
                _ if !entry.name.is_empty() => return Err(LogCommandError::ExtraWord(word.clone())),
                _ => entry.name.clone_from(word),
            }
        }
        entry.inside = rest.cloned().collect();
        // allow `env HOME=/data`, which puts refloat's files on a volume that outlives the container
        if entry.inside.iter().any(|word| word != "env" && !word.contains('=')) {
            return Err(LogCommandError::ExtraCommand);
        }
        if entry.name.is_empty() { Err(LogCommandError::NoContainer) } else { Ok(entry) }
    }

    pub fn is_pod(&self) -> bool {
        self.engine.iter().any(|word| matches!(program(word), "kubectl" | "oc"))
    }

    /// The command that enters another container of the pod.
    pub fn entering(&self, container: &str) -> Vec<String> {
        let exec = ["exec", "-i", &self.name, "-c", container].map(str::to_owned);
        [&self.engine[..], &exec, &self.place, &["--".to_owned()], &self.inside].concat()
    }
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
        let answer = controller.ask(&Command { script, argv, ..Command::default() }).await?;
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
