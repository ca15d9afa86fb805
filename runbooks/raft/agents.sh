# shellcheck shell=sh
# The process IDs of the servers on this host, as a JSON list. RAFT_PROCESS is their program and its first argument, if that
# matters: with `consul agent`, the processes of `consul watch` and `consul snapshot agent` do not count.
program=${RAFT_PROCESS%% *}
verb=${RAFT_PROCESS#"$program"}
program=$(printf %.15s "${program:?set RAFT_PROCESS}")   # as the kernel cuts it
pids=
for process in /proc/[0-9]*; do
  { read -r name <"$process/comm"; } 2>/dev/null || continue
  [ "$name" = "$program" ] || continue
  first=$(tr '\0' '\n' 2>/dev/null <"$process/cmdline" | sed -n "/^\(.*\/\)\{0,1\}${program}[^/]*\$/ { n; p; q; }")
  case $verb in '' | " $first") pids=$pids${pids:+, }${process#/proc/} ;; esac
done
if [ -z "$pids" ] && ! { read -r name </proc/1/comm; } 2>/dev/null; then
  echo "$(id -un) cannot see the processes of others (hidepid)" >&2
  exit 126
fi
echo "[$pids]"
