# shellcheck shell=sh
# Prints the segment that the startup process with this ID replays, at first and once that has changed, or after 3 s.
segment() { { cat "/proc/$1/cmdline"; readlink "/proc/$1"/fd/*; } 2>/dev/null | grep -aoE '[0-9A-F]{24}' | head -n 1; }
first=$(segment "$1")
for pause in 0.2 0.8 1 1; do
  sleep "$pause"
  last=$(segment "$1") && first=${first:-$last}
  [ "${last:-$first}" = "$first" ] || break
done
printf '%s\n' "first=$first" "last=${last:-$first}"
