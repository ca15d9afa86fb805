# shellcheck shell=sh
# What is there of what steps need: pairs of a kind and a value. Says for each `ok`, or in a line what is the matter; a `?`
# before it: it may do all the same. First the time, in seconds. Only looks.
set +e
date +%s
rf_room() { # of the file system of a folder, in KiB; nothing: not known
  set -- "$(df -Pk -- "$1" 2>/dev/null | tail -n 1)"
  # shellcheck disable=SC2086 # columns
  set -- $1
  case ${4-} in ''|*[!0-9]*) ;; *) echo "$4" ;; esac
}
# the runner, in which this runs, has chosen where claims and the lock are
# shellcheck disable=SC2154
rf_root=$_root
rf_unlocked() {
  rf_owner=; { IFS=' ' read -r rf_run _ _ rf_owner <"$rf_root/lock"; } 2>/dev/null
  case $rf_owner in
  *' .')
    rf_run=${rf_run%.*}
    echo "it is locked by run $rf_run of ${rf_owner%' .'}; wait for that run, or if it was interrupted, resume it where it was started: refloat resume $rf_run; to take over its hosts: refloat run --takeover $rf_run" ;;
  *) echo ok ;;
  esac
}
rf_spool() {
  rf_near=$rf_root
  if [ -L "$rf_root" ]; then echo "$rf_root is a symbolic link; refloat needs a folder of $(id -un) there"; return; fi
  if [ -d "$rf_root" ] && ! [ -O "$rf_root" ]; then echo "$rf_root belongs to another user"; return; fi
  # what is not there yet is made in the nearest folder that is
  while [ ! -d "${rf_near:-/}" ]; do rf_near=${rf_near%/*}; done
  rf_near=${rf_near:-/}
  if ! [ -w "$rf_near" ]; then echo "$(id -un) cannot write to $rf_near, where refloat keeps its records"; return; fi
  rf_free=$(rf_room "$rf_near")
  if [ "${rf_free:-9999}" -lt 256 ] && [ ! -s "$rf_root/reserve" ]; then echo "the disk of $rf_near is full ($rf_free KiB free), and refloat keeps its records there"; return; fi
  echo ok
}
rf_log() {
  if [ -r "$1" ] && [ -f "$1" ]; then echo ok
  elif [ -d "$1" ]; then echo "$1 is a folder, not a log"
  elif [ -e "$1" ]; then echo "$1 cannot be read by $(id -un)"
  elif [ -d "${1%/*}/" ] && ! [ -x "${1%/*}/" ]; then echo "$(id -un) cannot access $1"
  else echo "?$1 does not exist yet"; fi
}
while [ $# -gt 1 ]; do
  case $1 in
  user) echo ok ;;
  spool) rf_spool ;;
  unlocked) rf_unlocked ;;
  folder)
    if (cd -- "$2") 2>/dev/null; then echo ok
    elif [ -d "$2" ]; then echo "$(id -un) cannot enter $2, where the step runs"
    else echo "the folder $2, where the step runs, does not exist"; fi ;;
  program) if command -v "$2" >/dev/null 2>&1; then echo ok; else echo "no program $2 for $(id -un)"; fi ;;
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
