//! Runs the undo scripts of actions.

use refloat_base::ids::UnitKey;
use refloat_template::Value;
use refloat_transport::{HostWriter, UnitWork};

use super::{ActionError, ActionOutput, ActionResult, BuiltInScript, succeed};

/// Without a record the action never started, so there is nothing to undo.
const BEGUN: &str = "[ -e \"$refloat_kept\" ] || { echo same; exit 0; }\n";

/// Runs an undo script, only if the units kept a record. The script prints `same` if there was nothing to do.
pub(super) async fn put_back(
    writer: &HostWriter<'_>,
    applied: &[UnitKey],
    script: BuiltInScript,
    work: &UnitWork,
) -> Result<ActionResult, ActionError> {
    let script = BuiltInScript { text: format!("{BEGUN}{}", script.text), ..script };
    let work = UnitWork { kept: applied.to_vec(), ..script.work(work) };
    let done = succeed(writer.run(&work, None).await?, &work)?;
    let changed = !done.stdout.starts_with(b"same");
    let printed = ActionOutput { stdout: Vec::new(), ..done.into() };
    Ok(ActionResult { printed, ..ActionResult::new(changed, Value::map(Vec::<(String, Value)>::new())) })
}
