# shellcheck shell=sh
# Starts a shell as another user, with a program that may prompt for a password. rf_become METHOD USER SHELL MARK
# Prompts and marks go to standard error. Only the program reads the password: it is in no variable and no argument.
rf_become() {
  LC_ALL=C; export LC_ALL
  _start="echo $4 ready >&2; exec $3 -s refloat"
  echo "$4 pid $$" >&2
  case $1 in
  sudo)
    # the prompt of sudo-rs is fine, and early ones have no -p
    case $(sudo -V 2>&1 </dev/null) in *'sudo-rs '*) exec sudo -S -H -u "$2" -- /bin/sh -c "$_start" ;; esac
    exec sudo -S -p 'Password: ' -H -u "$2" -- /bin/sh -c "$_start" ;;
  su) exec su -s /bin/sh -c "$_start >&3 3>&-" "$2" 3>&1 >&2 ;; # BusyBox prompts on standard output
  doas)
    if ! command -v script >/dev/null; then
      echo "doas reads a password only from a terminal, and the host has no \`script\` to make one; install it (util-linux), or use nopass in doas.conf" >&2
      return
    fi
    # The terminal carries only the prompt and the password. The shell gets the streams of the channel.
    exec 3<&0 4>&1 5>&2
    head -n 1 4>&- 5>&- | {
      SHELL=/bin/sh script -q -c "exec doas -u $2 -- /bin/sh -c '$_start' <&3 >&4 2>&5 3<&- 4>&- 5>&-" /dev/null >&2
      echo "$4 ended" >&2
    } ;;
  esac
}
