# shellcheck shell=sh
# Prints the recent crashes that the postmaster has survived, which no supervisor sees. Argument: its log.
log=${1:-journal:$PG_UNIT}
[ ! -d "$log" ] || log=$(find "$log/" -maxdepth 1 -type f -printf '%T@ %p\n' | sort -n | sed -n '$s/[^ ]* //p')
case $log in journal:*) journalctl -o cat -n 1000 -u "${log#*:}" ;; *) tail -n 1000 "$log" ;; esac | awk '
  /LOG:  starting PostgreSQL/ { count = 0 }
  /LOG:  [a-z ]+ \(PID [0-9]+\) (was terminated|exited)/ { sub(/.*LOG:  /, ""); last = $0 }
  /LOG:  all server processes terminated; reinitializing/ { count++; crash = last }
  END { print "crashes=" count + 0; print "last=" crash }'
