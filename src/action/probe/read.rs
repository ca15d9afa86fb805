//! The `read` probe: the text of a file.

use crate::simulated::{ScriptCall, SimulatedMachine, bad, cat};
use crate::words::clip;
use refloat_template::{Plain, Text, Value};
use refloat_transport::CommandAnswer;

use super::answer::{self, Asking, NONE_AT, ProbeError, ProbeResult};
use crate::OutputText;

const SCRIPT: &str = r#"if none "$1"; then echo "$1: no such file" >&2; exit 3; fi; LC_ALL=C; exec cat -- "$1""#;

pub(super) async fn ask(path: &Text<Plain>, asking: Asking<'_>) -> Result<ProbeResult, ProbeError> {
    let script = format!("{NONE_AT}{SCRIPT}");
    let (path, answer) = answer::about(path, super::valid::path, ("read", &script), asking).await?;
    let output = OutputText::new(&answer.stdout);
    let value = answer::understood(asking.probe, &output, answer.cut_stdout, asking.scope)?;
    let size =
        if answer.cut_stdout { answer::whole(&OutputText::new(b""), true) } else { Value::from(answer.stdout.len()) };
    Ok(ProbeResult {
        success: true,
        seen: format!("{path}: {}", clip(output.text().trim())),
        result: Value::map([("value", value), ("size_bytes", size)]),
        lack: None,
    })
}

pub(super) fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let (answer, path) = (cat(call, host), call.arg(0));
    if host.files.get(path).is_some() { answer } else { bad(answer::NONE, format_args!("{path}: no such file")) }
}
