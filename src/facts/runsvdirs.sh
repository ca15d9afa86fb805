# shellcheck shell=sh
# Prints the folder of each runsvdir that runs here, such as a product suite's own, and its pid after a colon.
# Those of containers and of other users are left out. SVDIR turns the search off.
runsvdirs() {
  [ -z "${SVDIR-}" ] || return 0
  for proc in /proc/[0-9]*; do
    if ! read -r comm <"$proc/comm" || [ "$comm" != runsvdir ]; then continue; fi
    case $(stat -c %u "$proc") in 0 | "$(id -u)") ;; *) continue ;; esac
    case $(readlink "$proc/ns/mnt") in '' | "$(readlink /proc/self/ns/mnt)") ;; *) continue ;; esac
    tr '\0' '\n' <"$proc/cmdline" | sed -n "1d; /^\//{ s|/*\$|:${proc##*/}|p; q; }"
  done 2>/dev/null
}
# Prints the folder of the service NAME below one of them, and that pid after a colon.
supervised() {
  runsvdirs | while IFS= read -r tree; do [ ! -d "${tree%:*}/$1" ] || echo "${tree%:*}/$1:${tree##*:}"; done | grep -m 1 .
}
