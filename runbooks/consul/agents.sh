# shellcheck shell=sh
# The process IDs of the Consul agents on this host, as a JSON list. `consul watch`, `consul lock` and
# `consul snapshot agent` have the same name, and are no agents.
pids=
for process in /proc/[0-9]*; do
  { read -r name <"$process/comm"; } 2>/dev/null || continue
  [ "$name" = consul ] || continue
  verb=$(tr '\0' '\n' 2>/dev/null <"$process/cmdline" | sed -n '/^\(.*\/\)\{0,1\}consul[^/]*$/ { n; p; q; }')
  [ "$verb" != agent ] || pids=$pids${pids:+, }${process#/proc/}
done
if [ -z "$pids" ] && ! { read -r name </proc/1/comm; } 2>/dev/null; then
  echo "$(id -un) cannot see the processes of others (hidepid)" >&2
  exit 126
fi
echo "[$pids]"
