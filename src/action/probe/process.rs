//! The `process` probe: finds processes by the base name of their program or script. It reads `/proc`, so nothing needs
//! to be installed.

use crate::simulated::{ScriptCall, SimulatedMachine, good};
use refloat_template::{Plain, Text, Value};
use refloat_transport::CommandAnswer;

use super::answer::{self, Asking, ProbeError, ProbeResult};

/// Avoids a fork per process, since a busy host has thousands: one `head` reads the arguments of all that need a second
/// look. Those are interpreters, and the names that the kernel has truncated to 15 characters. Skips zombies, which hold
/// no resources, and processes that exit during the scan.
const SCRIPT: &str = r#"
by_arguments() {
  at=
  while IFS= read -r a; do
    case $at:$a in
      *:'==> /proc/'*'/cmdline <==') d=${a#*/proc/}; at=program;;
      program:*|value:*) at=script; [ "${a##*/}" != "$1" ] || { at=; echo "${d%%/*}"; };;
      script:-[cms]|script:-[a-z]c|script:-[a-z][a-z]c) at=;;
      script:-[IWXor]) at=value;;
      script:-*) ;;
      script:*) at=; [ "${a##*/}" != "$1" ] || echo "${d%%/*}";;
    esac
  done
}
found= others=
short=$(printf %.15s "$1")
for d in /proc/[0-9]*; do
  { read -r c <"$d/comm"; } 2>/dev/null || continue
  case $c in
    "$1")
      { read -r s <"$d/stat"; } 2>/dev/null || continue
      case ${s##*) } in Z*|X*) continue;; esac
      echo "${d#/proc/}"
      found=1;;
    "$short"|python*|pypy*|perl|perl5*|ruby*|php|php[0-9]*|node|nodejs|lua*|java|sh|ash|bash|dash|ksh|zsh)
      others="$others $d/cmdline";;
  esac
done
for p in $(head -n 1 /dev/null $others 2>/dev/null | tr '\0' '\n' | by_arguments "$1"); do
  echo "$p"
  found=1
done
if [ -z "$found" ] && ! { read -r c </proc/1/comm; } 2>/dev/null; then
  echo "$(id -un) cannot see the processes of others (hidepid); add sudo: true" >&2
  exit 1
fi
"#;

pub(super) async fn ask(name: &Text<Plain>, asking: Asking<'_>) -> Result<ProbeResult, ProbeError> {
    let (name, answer) = answer::about(name, super::valid::name, ("process", SCRIPT), asking).await?;
    let text = String::from_utf8_lossy(&answer.stdout);
    let pids: Vec<Value> = text.lines().filter_map(|line| line.trim().parse().ok().map(Value::Int)).collect();
    let count = pids.len();
    Ok(ProbeResult {
        success: count > 0,
        seen: format!("{count} {} of {name}", if count == 1 { "process" } else { "processes" }),
        result: Value::map([("count", count.into()), ("pids", pids.into())]),
        lack: None,
        is_private: false,
    })
}

/// The processes that the test describes, or that of the service with this name.
pub(super) fn simulated(call: &ScriptCall<'_>, host: &mut SimulatedMachine) -> CommandAnswer {
    good(host.pids(call.arg(0)).into_iter().map(|pid| pid.to_string() + "\n").collect::<String>())
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;
    use std::process::{Child, Stdio};

    use refloat_base::process;

    /// Starts a command that prints a line, and then waits for its input to end.
    fn start(words: &[&str]) -> Child {
        let mut child = process::blocking(words[0]).args(&words[1..]).stdin(Stdio::piped()).spawn().unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        child
    }

    #[test]
    fn a_script_is_found_behind_its_interpreter() {
        let folder = tempfile::tempdir().unwrap();
        let name = format!("a long-named worker-{}.sh", std::process::id());
        let script = folder.path().join(&name).display().to_string();
        std::fs::write(&script, "echo; read -r line").unwrap();
        let workers = [start(&["sh", &script]), start(&["sh", "-u", "-o", "noglob", &script, "more"])];
        let other = start(&["sh", "-c", "echo; read -r line", &script]);
        let said = process::blocking("sh").args(["-c", super::SCRIPT, "sh", &name]).output().unwrap();
        let mut found: Vec<u32> =
            String::from_utf8_lossy(&said.stdout).lines().map(|pid| pid.parse().unwrap()).collect();
        let mut wanted = workers.each_ref().map(Child::id);
        found.sort_unstable();
        wanted.sort_unstable();
        assert_eq!(found, wanted, "{said:?}");
        for mut child in workers.into_iter().chain([other]) {
            child.wait().unwrap();
        }
    }
}
