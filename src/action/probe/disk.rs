//! The `disk` probe: free space and inodes of the file system that holds a path.

use crate::simulated::{ScriptCall, SimulatedMachine, good};
use crate::words::clip;
use refloat_template::{Plain, Text, Value};
use refloat_transport::CommandAnswer;

use super::answer::{self, Asking, ProbeError, ProbeResult};

/// A missing path counts as its nearest existing ancestor.
const SCRIPT: &str = r#"
p=$1
while [ ! -e "$p" ] && [ "$p" != / ] && [ "$p" != . ]; do p=$(dirname -- "$p"); done
df -Pk -- "$p" | tail -n 1
df -Pi -- "$p" 2>/dev/null | tail -n 1
"#;

pub(super) async fn ask(path: &Text<Plain>, asking: Asking<'_>) -> Result<ProbeResult, ProbeError> {
    let (path, answer) = answer::about(path, super::valid::path, ("disk", SCRIPT), asking).await?;
    let text = String::from_utf8_lossy(&answer.stdout);
    let mut lines = text.lines();
    let (free_kib, percent) = lines
        .next()
        .and_then(columns)
        .ok_or_else(|| ProbeError::Unasked(format!("`df {path}` said: {}", clip(&text))))?;
    let inodes = lines.next().and_then(columns).map_or(Value::Null, |(_, percent)| Value::Int(percent));
    Ok(ProbeResult {
        success: true,
        seen: format!("{path}: {} MiB free ({percent} %)", free_kib / 1024),
        result: Value::map([
            ("free_bytes", Value::Int(free_kib * 1024)),
            ("free_percent", Value::Int(percent)),
            ("free_inodes_percent", inodes),
        ]),
        lack: None,
        is_private: false,
    })
}

/// Available units and free percent of a `df -P` line. File systems without a fixed number of inodes print `-`.
fn columns(line: &str) -> Option<(i128, i128)> {
    let cells: Vec<&str> = line.split_whitespace().collect();
    let used = cells.iter().rposition(|cell| cell.ends_with('%'))?;
    let percent: i128 = cells[used].trim_end_matches('%').parse().ok()?;
    Some((cells.get(used.checked_sub(1)?)?.parse().ok()?, 100 - percent))
}

/// Every simulated disk has 100 GiB.
pub(super) fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    let free = u64::from(host.free(call.arg(0)));
    let kib = free << 20;
    let used = 100 - free;
    good(format!("/dev/sim 104857600 {} {kib} {used}% /\n/dev/sim 6553600 655360 5898240 10% /\n", used << 20))
}

#[cfg(test)]
mod tests {
    use super::columns;

    #[test]
    fn df_lines() {
        assert_eq!(columns("/dev/vda 263174212 10943532 83860680 12% /"), Some((83_860_680, 88)));
        assert_eq!(columns("tmpfs 0 0 0 - /x"), None);
    }
}
