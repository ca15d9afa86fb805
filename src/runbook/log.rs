//! Log names in a runbook: a path, `journal:UNIT`, or `container:`.

use std::str::FromStr;

use refloat_transport::{LogCommand, LogCommandError, LogSource};

/// A log, as an author names it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogName {
    /// A file, by its absolute path.
    File(String),
    /// The journal of a systemd unit.
    Journal(String),
    /// The log of a host that is a container.
    Container,
}

/// Why a name leads to no log.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    #[error("expected a path, `journal:UNIT` or `container:`, found `{0}`")]
    Invalid(String),
    #[error("`container:` takes no name: it is the log of the host's own container")]
    NamedContainer,
    #[error("`container:` needs a host with `via: exec`")]
    NoContainer,
    #[error("cannot derive the log command from `{enter}`: {why}")]
    Command { enter: String, why: LogCommandError },
}

impl FromStr for LogName {
    type Err = LogError;

    fn from_str(text: &str) -> Result<Self, LogError> {
        match text.split_once(':') {
            Some(("journal", unit)) if is_unit(unit) => Ok(Self::Journal(unit.to_owned())),
            Some(("container", "")) => Ok(Self::Container),
            Some(("container", _)) => Err(LogError::NamedContainer),
            _ if text.starts_with('/') => Ok(Self::File(text.to_owned())),
            _ => Err(LogError::Invalid(text.to_owned())),
        }
    }
}

impl LogName {
    /// The log name for a host that is a container.
    pub const CONTAINER: &str = "container:";

    /// Resolves the log's source. `enter` is the command that enters the host; only a container log needs it.
    pub fn source(self, enter: &[String]) -> Result<LogSource, LogError> {
        match self {
            Self::File(path) => Ok(LogSource::File(path)),
            Self::Journal(unit) => Ok(LogSource::Journal(unit)),
            Self::Container if enter.is_empty() => Err(LogError::NoContainer),
            Self::Container => LogCommand::beside(enter)
                .map(LogSource::Container)
                .map_err(|why| LogError::Command { enter: enter.join(" "), why }),
        }
    }

    /// As an author writes it.
    pub fn written(source: &LogSource) -> String {
        match source {
            LogSource::File(path) => path.clone(),
            LogSource::Journal(unit) => format!("journal:{unit}"),
            LogSource::Container(_) => Self::CONTAINER.to_owned(),
        }
    }
}

/// The name of one unit: journalctl would take a pattern for many.
fn is_unit(name: &str) -> bool {
    let plain = |b: u8| b.is_ascii_alphanumeric() || b"-_.@:\\".contains(&b);
    !name.is_empty() && !name.starts_with('-') && name.bytes().all(plain)
}
