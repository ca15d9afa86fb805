# shellcheck shell=sh
# shellcheck disable=SC2154 # the runner, of which this is a part, has chosen where claims and the lock are
# What is there of what steps need. Only looks.
rf_unlocked() {
  rf_owner=; { IFS=' ' read -r rf_run _ _ rf_owner <"$_root/lock"; } 2>/dev/null
  case $rf_owner in
  *' .')
    rf_run=${rf_run%.*}
    echo "it is locked by run $rf_run of ${rf_owner%' .'}; wait for that run, or if it was interrupted, resume it where it was started: refloat resume $rf_run; to take over its hosts: refloat run --takeover $rf_run" ;;
  *) echo ok ;;
  esac
}
rf_records() {
  rf_near=$_root
  if [ -L "$_root" ]; then echo "$_root is a symbolic link; refloat needs a folder of $(id -un) there"; return; fi
  if [ -d "$_root" ] && ! [ -O "$_root" ]; then echo "$_root belongs to another user"; return; fi
  # what is not there yet is made in the nearest folder that is
  while [ ! -d "${rf_near:-/}" ]; do rf_near=${rf_near%/*}; done
  rf_near=${rf_near:-/}
  if ! [ -w "$rf_near" ]; then echo "$(id -un) cannot write to $rf_near, where refloat keeps its records"; return; fi
  if [ ! -s "$_root/reserve" ] && rf_space "$rf_near" && [ "$_kib" -lt 256 ]; then
    echo "the disk of $rf_near is full ($_kib KiB free), and refloat keeps its records there"; return
  fi
  echo ok
}
rf_log() {
  if [ -r "$1" ] && [ -f "$1" ]; then echo ok
  elif [ -d "$1" ]; then echo "$1 is a folder, not a log"
  elif [ -e "$1" ]; then echo "$1 cannot be read by $(id -un)"
  elif [ -d "${1%/*}/" ] && ! [ -x "${1%/*}/" ]; then echo "$(id -un) cannot access $1"
  else echo "?$1 does not exist yet"; fi
}
# Takes pairs of a kind and a value. Says for each `ok`, or in a line what is the matter; a `?` before it: it may do all the
# same. First the time, in seconds.
rf_ready() {
  set +e
  LC_ALL=C date +%s
  while [ $# -gt 1 ]; do
    case $1 in
    user) echo ok ;;
    spool) rf_records ;;
    unlocked) rf_unlocked ;;
    folder)
      if (cd -- "$2") 2>/dev/null; then echo ok
      elif [ -d "$2" ]; then echo "$(id -un) cannot enter $2, where the step runs"
      else echo "the folder $2, where the step runs, does not exist"; fi ;;
    program) if command -v "$2" >/dev/null 2>&1; then echo ok; else echo "no program $2 for $(id -un)"; fi ;;
    program-in) # a name, a slash and a PATH
      if (PATH=${2#*/}; command -v "${2%%/*}") >/dev/null 2>&1; then echo ok; else echo "no program ${2%%/*} in ${2#*/}"; fi ;;
    pipefail) # the shell of the step
      if "$2" -c 'set -o pipefail' 2>/dev/null || command -v bash >/dev/null 2>&1; then echo ok
      else echo "a failure in its pipe would go unnoticed: $2 has no pipefail, and $(id -un) has no bash; install bash, or write the output to a file or a variable first"; fi ;;
    log) rf_log "$2" ;;
    journal)
      if rf_said=$(journalctl -q -n 0 -u "$2" 2>&1); then echo ok
      else echo "the journal cannot be read by $(id -un): $(echo "$rf_said" | tail -n 1)"; fi ;;
    address) # as sshd sees it
      rf_at=${SSH_CONNECTION-}; rf_at=${rf_at% *}; rf_at=${rf_at##* }
      case $rf_at in
      ''|"$2") echo ok ;;
      *) echo "?the inventory has the address $2, but the host has $rf_at" ;;
      esac ;;
    unrecorded) # sudo-rs records no input, and may count -n as a failed login
      case $(sudo -V 2>&1 | grep -q '^sudo-rs ' || sudo -n -l 2>/dev/null) in
      *[' ,']log_input* | *[' ,']log_stdin*)
        echo "?sudo records what commands read (log_input), so secrets for $2 are written to its log there; sudoers can leave them out: Defaults:$(id -un) !log_input" ;;
      *) echo ok ;;
      esac ;;
    *) echo ok ;;
    esac
    shift 2
  done
}
