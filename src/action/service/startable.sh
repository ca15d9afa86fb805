# shellcheck shell=sh disable=SC2154
# Finds what would keep a running service from starting again. Behind manager.sh. Only an obstacle that is seen counts.

# missing PATH: whether it surely does not exist. One behind a closed folder may
missing() {
  [ ! -e "$1" ] || return 1
  above=$1
  while [ -n "$above" ] && [ ! -e "$above" ]; do above=${above%/*}; done
  [ -x "${above:-/}" ]
}
check_program() {
  case $1 in /*) ;; *) return 0;; esac
  if missing "$1"; then echo "its program $1 is missing"
  elif [ "$(id -u)" = 0 ] && [ ! -x "$1" ]; then echo "its program $1 is not executable"
  fi
}
# prints the files and folders that the process `main` got as options such as -config-dir, and the certificates that they name
settings() {
  tr '\0=' '[\n*]' <"/proc/$main/cmdline" | sed -n '/^-.*conf/ { n; /^\//p; }' | while IFS= read -r path; do
    for file in "$path" "$path"/*.hcl "$path"/*.json "$path"/*.conf; do
      printf '%s\n' "$file"
      [ ! -f "$file" ] || sed -nE 's/^[[:space:]]*"?[a-z_]*(ca|cert|key)_file"?[[:space:]]*[=:][[:space:]]*"(\/[^"]*)".*/\2/p' "$file"
    done
  done
}
check_settings() {
  [ "$(id -u)" = 0 ] || return 0
  while read -r key values; do
    case $key in
    Uid:) uid=${values##*[!0-9]};;
    Gid:) gid=${values##*[!0-9]};;
    Groups:) groups=$values;;
    CapEff:) [ $((0x$values & 6)) = 0 ] || return 0;; # it may read all files
    esac
  done <"/proc/$main/status" || return 0
  # the next start also gets the groups that its user has joined since
  groups=$(echo "$gid $groups $(id -G "$uid")" | xargs | tr ' ' ,)
  set -- setpriv --reuid "$uid" --regid "$gid" --groups "$groups"
  "$@" true || return 0
  settings | while IFS= read -r file; do
    # shellcheck disable=SC3013 # a service with mounts of its own may see another file
    [ "$file" -ef "/proc/$main/root$file" ] || continue
    "$@" test -r "$file" || echo "its user $(id -un "$uid" || echo "$uid") cannot read $file"
  done
}
check_systemd() {
  # a unit that was edited, or that prepares its own start, may mend the rest
  [ "$(property NeedDaemonReload)" = no ] || return 0
  property EnvironmentFiles | sed -n '/[*?]/d; s/ (ignore_errors=no)$//p' | while IFS= read -r file; do
    ! missing "$file" || echo "its EnvironmentFile $file is missing"
  done
  [ -z "$(property ExecStartPre,RootDirectory,RootImage,BindPaths,BindReadOnlyPaths)" ] || return 0
  check_program "$(property ExecStart | sed -n '1s/^{ path=\([^;]*\) ; .*/\1/p')"
  [ -z "$(property User)" ] || check_settings
}
check_runit() {
  script=$(folder "$name")/run
  check_program "$script"
  program=$(tr '\0' '\n' <"/proc/$main/cmdline" | sed q)
  ! grep -qF -e " $program " "$script" || check_program "$program"
  ! grep -qE 'chpst.* -u|setuidgid' "$script" || check_settings
}
# obstacle STATE: prints the first one of the service `name`, given the line of `state`
obstacle() {
  echo "$1" | {
    set +e
    read -r run _ main _ _ has_mask
    [ "$run" = running ] || [ "$main" != - ] || exit 0
    [ -z "$has_mask" ] || echo 'it is masked'
    case $m in systemd|runit) "check_$m";; esac
  } 2>/dev/null | sed q
}
