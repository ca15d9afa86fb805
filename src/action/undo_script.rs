//! What actions have in common that put things in their place by a script, and back again.

use crate::base::ids::UnitKey;
use crate::template::Value;
use crate::transport::{HostWriter, Work};

use super::{ActionError, Applied, Printed, Script, succeed};

/// Where nothing was kept, nothing was begun: whatever is there is somebody's own.
const BEGUN: &str = "[ -e \"$refloat_kept\" ] || { echo same; exit 0; }\n";

/// Runs a script that puts something back, and prints `same` when there was nothing to do. It runs only where something was
/// kept of what was there before.
pub(super) async fn put_back(
    writer: &HostWriter<'_>,
    applied: &[UnitKey],
    script: Script,
    work: &Work,
) -> Result<Applied, ActionError> {
    let script = Script { text: format!("{BEGUN}{}", script.text), ..script };
    let work = Work { kept: applied.to_vec(), ..script.work(work) };
    let done = succeed(writer.run(&work, None).await?, &work)?;
    let changed = !done.stdout.starts_with(b"same");
    let printed = Printed { stdout: Vec::new(), ..done.into() };
    Ok(Applied { printed, ..Applied::new(changed, Value::map(Vec::<(String, Value)>::new())) })
}
