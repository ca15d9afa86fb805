# shellcheck shell=sh
# How far the server with the data folder $1 has got, as JSON for `progress`. Requests and elections move bytes too, so those
# count only while it has a snapshot open. Its peak memory grows while it loads a log or a database.
cd "$1" || exit
# shellcheck disable=SC2012 # the targets of the links
ls -l /proc/[0-9]*/fd 2>/dev/null | DATA=" -> $(pwd -P)/" awk '
  BEGIN { data = ENVIRON["DATA"] }
  /^.proc/ { process = $0; sub(/fd:$/, "", process) }
  index($0, data) && !index($0, data ".refloat") {
    snapshots[process] += substr($0, index($0, data) + length(data)) ~ /snapshots\/|snap\/tmp|\.snap/
  }
  END {
    for (process in snapshots) {
      while ((getline < (process "status")) > 0) if ($1 == "VmHWM:") memory += $2
      while (snapshots[process] && (getline < (process "io")) > 0) if ($1 ~ /^[rw]char/) bytes += $2
    }
    printf "{ \"MiB read or written\": %.1f, \"MiB of memory\": %d }\n", bytes / 1048576, int(memory / 16384) * 16
  }'
