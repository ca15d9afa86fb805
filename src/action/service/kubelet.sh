# shellcheck shell=sh disable=SC2034,SC2154
# A static pod, as the service `kubelet:FILE`. It is stopped and disabled while its manifest is in the folder `aside`.
manifests=/etc/kubernetes/manifests aside=/etc/kubernetes/stopped-by-refloat
manages() { false; }
owns() { case $1 in kubelet:*) ;; *) false;; esac; }
manifest() {
  for f in "$manifests/${1#*:}" "$aside/${1#*:}"; do [ ! -f "$f" ] || { echo "$f"; return; }; done
  return 1
}
# The kubelet gives each container a file for its last words. Its path has the pod's ID, which the folder of its logs has too.
main_pid() {
  pod=${1#*:}
  for logs in /var/log/pods/*_"${pod%.*}"-*_*; do
    grep -ls "/pods/${logs##*_}/containers/" /proc/[0-9]*/mountinfo || :
  done | while read -r f; do
    f=${f%/*}
    # the first process of a container
    ! grep -qs '^NSpid:.*[[:space:]]1$' "$f/status" || echo "${f#/proc/}"
  done | head -n 1
}
state() {
  pid=- type=- user=-
  [ "$(id -u)" = 0 ] || { echo "$(id -un) cannot read its state; add sudo: true" >&2; return 1; }
  f=$(manifest "$1") || { echo "absent ? - - -"; return; }
  pid=$(main_pid "$1"); pid=${pid:--}
  case $f.$pid in
  "$aside"/*.-) echo "stopped no - - -";;
  "$aside"/*) echo "changing no $pid terminating -";;
  *.-) echo "changing yes - waiting -";;
  *) echo "running yes $pid running -";;
  esac
}
place() { # FOLDER
  f=$(manifest "$name"); [ "${f%/*}" != "$1" ] || return 0
  mkdir -p "$1" && mv -- "$f" "$1/" && sync_boot
}
order() {
  case $1 in
  start|enable) place "$manifests";;
  stop|disable) place "$aside";;
  restart) place "$aside"; while [ -n "$(main_pid "$name")" ]; do nap; done; place "$manifests";;
  reload) said='a static pod has no reload'; return 1;;
  esac
}
boot_folders() { echo "$manifests $aside"; }
log() { echo /var/log/pods; }
