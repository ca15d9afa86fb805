# shellcheck shell=sh
# Prints those of the files that surely do not exist. One behind a closed folder may.
for file; do
  above=$file
  until [ -e "$above" ]; do case $above in ?*/*) above=${above%/*} ;; *) above=/ ;; esac done
  [ -e "$file" ] || [ ! -x "$above" ] || printf '%s\n' "$file"
done
