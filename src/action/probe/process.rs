//! The `process` probe: finds processes by the base name of their program or script. It reads `/proc`, so nothing needs
//! to be installed.

use crate::action::simulated::{Call, Machine, good};
use crate::template::{Plain, Text, Value};
use crate::transport::Answer;

use super::answer::{self, Asking, Found, ProbeError};

/// Avoids a fork per process, since a busy host has thousands. The kernel truncates names to 15 characters, so a longer
/// name is also compared with the first argument. Skips zombies, which hold no resources, and processes that exit
/// during the scan.
const SCRIPT: &str = r#"
found=
short=$(printf %.15s "$1")
for d in /proc/[0-9]*; do
  { read -r c <"$d/comm"; } 2>/dev/null || continue
  [ "$c" = "$short" ] || continue
  if [ "$short" != "$1" ]; then
    a=$(tr '\0' '\n' 2>/dev/null <"$d/cmdline" | head -n 1) || continue
    [ "${a##*/}" = "$1" ] || continue
  fi
  { read -r s <"$d/stat"; } 2>/dev/null || continue
  s=${s##*) }
  case $s in Z*|X*) continue;; esac
  echo "${d#/proc/}"
  found=1
done
if [ -z "$found" ] && ! { read -r c </proc/1/comm; } 2>/dev/null; then
  echo "$(id -un) cannot see the processes of others (hidepid); add sudo: true" >&2
  exit 1
fi
"#;

pub(super) async fn ask(name: &Text<Plain>, asking: Asking<'_>) -> Result<Found, ProbeError> {
    let (name, answer) = answer::about(name, super::valid::name, ("process", SCRIPT), asking).await?;
    let text = String::from_utf8_lossy(&answer.stdout);
    let pids: Vec<Value> = text.lines().filter_map(|line| line.trim().parse().ok().map(Value::Int)).collect();
    let count = pids.len();
    Ok(Found {
        success: count > 0,
        seen: format!("{count} {} of {name}", if count == 1 { "process" } else { "processes" }),
        result: Value::map([("count", count.into()), ("pids", pids.into())]),
        lack: None,
    })
}

/// The processes that the test describes, or that of the service with this name.
pub(super) fn simulated(call: &Call<'_>, host: &mut Machine) -> Answer {
    good(host.pids(call.arg(0)).into_iter().map(|pid| pid.to_string() + "\n").collect::<String>())
}
