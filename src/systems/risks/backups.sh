# shellcheck shell=sh
# Prints the time, and then the time and path of the newest file at a path, below it, or at a pattern.
# Empty and hidden files are no backups. It fails if a folder cannot be read.
date +%s
above=$1
until [ -e "$above" ]; do case $above in ?*/*) above=${above%/*} ;; *) above=/ ;; esac done
if [ -d "$above" ] && { [ ! -r "$above" ] || [ ! -x "$above" ]; }; then
  echo "$above: permission denied" >&2
  exit 1
fi
IFS=
# shellcheck disable=SC2086 # a pattern, which the empty IFS keeps in one piece
[ -e "$1" ] || set -- $1
[ -e "$1" ] || exit 0
files=$(find -L "$@" -maxdepth 3 -name lost+found -prune -o -type f -size +0 ! -name '.*' -exec stat -L -c '%Y %n' {} +)
printf '%s\n' "$files" | sort -n | tail -n 1
