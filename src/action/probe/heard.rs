//! What a command has printed or a server has sent, as it came. A step shows it to people, also if the probe fails.

/// The raw answer to a `command` or `http` probe.
#[derive(Clone, Debug)]
pub struct RawProbeAnswer {
    /// How it ended: `exit 1`, `status 500`.
    pub ending: String,
    /// Whether that ending is a failure.
    pub failed: bool,
    /// Standard output, or the body.
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
}
