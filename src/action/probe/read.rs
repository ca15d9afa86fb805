//! The `read` probe: the text of a file.

use crate::simulated::{ScriptCall, SimulatedMachine, bad, cat};
use crate::words::quote;
use refloat_template::{Plain, Text, Value};
use refloat_transport::CommandAnswer;

use super::answer::{self, Asking, NONE_AT, NoAnswerReason, ProbeError, ProbeResult};
use crate::{OutputText, masking};

/// Stands for the content of a file that others may not read.
pub const PRIVATE: &str = "not shown, since the file is private";

const FIND: &str = r#"if none "$1"; then echo "$1: no such file" >&2; exit 3; fi; LC_ALL=C; "#;
const PRINT: &str = r#"exec cat -- "$1""#;

/// Prints the mode of a file that can be read, apart from its content.
const PRINT_MODE: &str = r#"[ -d "$1" ] || [ ! -r "$1" ] || stat -Lc %a -- "$1" >&2 || :; "#;

/// Whether the answer to a `read` of this path is the content of a private file.
pub fn reports_private(path: &str, answer: &CommandAnswer) -> bool {
    let mode = String::from_utf8_lossy(&answer.stderr);
    answer.exit == 0 && masking::is_private(path, &[mode.trim()])
}

pub(super) async fn ask(path: &Text<Plain>, asking: Asking<'_>) -> Result<ProbeResult, ProbeError> {
    let print_mode = if asking.probe.in_inspection { "" } else { PRINT_MODE };
    let script = format!("{NONE_AT}{FIND}{print_mode}{PRINT}");
    let (path, answer) = answer::about(path, super::valid::path, ("read", &script), asking).await?;
    let output = OutputText::new(&answer.stdout);
    let is_private = !asking.probe.in_inspection && reports_private(&path, &answer);
    let value = match answer::understood(asking.probe, &output, answer.cut_stdout, asking.scope) {
        // such an error quotes the file
        Err(error) if is_private && let Some(lack) = error.lack() => {
            let fault = if lack == NoAnswerReason::Absent { "has no match" } else { "cannot be parsed" };
            return Err(ProbeError::Failed {
                lack,
                seen: format!("{path} {fault}; its text is {PRIVATE}"),
                brief: None,
            });
        }
        value => value?,
    };
    let content = if is_private { PRIVATE.to_owned() } else { quote(output.text().trim()) };
    let size =
        if answer.cut_stdout { answer::whole(&OutputText::new(b""), true) } else { Value::from(answer.stdout.len()) };
    Ok(ProbeResult {
        success: true,
        seen: format!("{path}: {content}"),
        result: Value::map([("value", value), ("size_bytes", size)]),
        lack: None,
        is_private,
    })
}

pub(super) fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let answer = cat(call, host);
    let path = call.arg(0);
    if host.files.get(path).is_some() { answer } else { bad(answer::NONE, format_args!("{path}: no such file")) }
}
