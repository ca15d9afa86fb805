# shellcheck shell=sh
# Sends a request from here and prints the answer as it comes. Standard input: $1 bytes of options for curl, $2 bytes of the
# request's head, its body. $3 and $4: where to. $5: `https`, `unix`, `http`, or `plain` for what a wget can ask as well, by its
# URL $6. $7: `body`, if there is one. $8: how many seconds it may take.
# Ends with 75 once the request may have left, with 76 when wget has asked, and with anything else when nothing has left.
LC_ALL=C
export LC_ALL
rf_has() { command -v "$1" >/dev/null 2>&1; }
rf_take() { dd bs=1 count="$1" 2>/dev/null; }
rf_bash() { # some are built without connections
  rf_has bash || return 1
  case $(bash -c ': 3<>/dev/tcp/127.0.0.1/0' 2>&1) in *"No such file"*) return 1 ;; esac
}
rf_code=0
if rf_has curl; then
  rf_one=--http1.1 # an old one speaks nothing else, and does not know the word
  curl -q "$rf_one" -V >/dev/null 2>&1 || rf_one=-s
  exec 3<&0
  { rf_take "$1"; rf_take "$2" >/dev/null; } <&3 | curl -q "$rf_one" -K - ${7:+--data-binary @/dev/fd/3} || rf_code=$?
  # no connection, no agreement on TLS, a file that cannot be read, an option that it does not know
  case $rf_code in [1-7] | 26 | 27 | 35 | 51 | 53 | 54 | 58 | 59 | 60 | 66 | 77 | 80 | 82 | 83 | 90 | 91) exit 1 ;; esac
  exit 75
fi
case $5 in
https | unix) exit 3 ;;
esac
rf_take "$1" >/dev/null
if rf_bash; then
  # shellcheck disable=SC2016 # they are that shell's own
  bash -c 'exec 3<>"/dev/tcp/$1/$2" || exit 1; cat >&3; cat <&3; exit 75' refloat "$3" "$4" || rf_code=$?
  exit "$rf_code"
fi
if rf_has nc; then
  case $(nc -h 2>&1) in
  *OpenBSD*) nc "$3" "$4" || rf_code=1 ;;
  *) # others tell the server when their input ends, and it may give up then. Alpine's ends only after its input.
    exec 4>&1
    rf_code=$({ sleep "$8" 2>&- 4>&- & echo $!; cat; } | {
      read -r rf_nap
      { nc "$3" "$4" && echo 0 >&5; } | { rf_take 1; kill "$rf_nap" || :; cat; } >&4
    } 5>&1) ;;
  esac
  [ "$rf_code" = 0 ] || exit 1
  exit 75
fi
if [ "$5" = plain ] && rf_has wget; then
  wget -S -O - "$6" || :
  exit 76
fi
exit 3
