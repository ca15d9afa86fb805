# shellcheck shell=sh
# Whether ports answer, asked from here: pairs of an address and a port. For each a line with its number, and `open` or what was
# said; none for those that are silent. All at once, for whoever asks ends it when the time is up.
LC_ALL=C
export LC_ALL
rf_has() { command -v "$1" >/dev/null 2>&1; }
rf_try() { # ADDRESS PORT
  if rf_has bash; then
    # shellcheck disable=SC2016 # they are that shell's own
    rf_said=$(bash -c 'exec 3<>"/dev/tcp/$1/$2"' refloat "$1" "$2" 2>&1) && { echo open; return; }
    # some are built without this
    case $rf_said in *"/dev/tcp/"*"No such file"*) ;; *) echo "$rf_said"; return ;; esac
  fi
  if rf_has nc; then
    case $(nc -h 2>&1) in
    *-z* | *z]*) rf_said=$(nc -vv -z "$1" "$2" </dev/null 2>&1) && rf_said=open ;; # with one -v, Alpine's hides a refusal
    *) rf_said=$(nc "$1" "$2" -e true </dev/null 2>&1) && rf_said=open ;;
    esac
    echo "$rf_said"
  elif rf_has curl; then
    case $1 in *:*) set -- "[$1]" "$2" ;; esac
    # it would wait for the other end; without -v some do not say what went wrong
    rf_said=$(curl -q -v -s -g -m 1 -w ' %{time_connect}' "telnet://$1:$2" </dev/null 2>&1) || :
    case $rf_said in *" 0.000000" | *" 0,000000") echo "${rf_said% *}" ;; *) echo open ;; esac
  else
    echo none
  fi
}
rf_n=0
while [ $# -gt 1 ]; do
  {
    rf_line=$(rf_try "$1" "$2" | tr '\n' ' ')
    echo "$rf_n $rf_line"
  } &
  rf_n=$((rf_n + 1))
  shift 2
done
wait
