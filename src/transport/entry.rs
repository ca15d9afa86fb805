//! Reads the command that enters a container or a pod, such as `podman exec -i NAME`; pure.

/// Options with a value that carry over to the log command.
const PLACE: &[&str] = &["-n", "--namespace", "--context", "--kubeconfig", "--cluster"];

/// Options of `exec` with a value that the log command drops.
const ENTRY: &[&str] = &["-u", "--user", "-w", "--workdir", "-e", "--env", "--env-file", "--detach-keys"];

/// Options of `exec` without a value.
const FLAGS: &[&str] =
    &["-i", "-t", "-it", "-ti", "-q", "--interactive", "--tty", "--stdin", "--quiet", "--privileged"];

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
