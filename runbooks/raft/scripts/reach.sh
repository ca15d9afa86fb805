# shellcheck shell=sh
# Which ports answer from this host, as one JSON object with the lists `open`, `silent` and `refused`.
# `not_down` has the open ones, and those that could not be tried, as on a host with neither bash nor nc.
# Arguments: the seconds to wait, then each ADDRESS:PORT, in one argument or in several.
set +e -f
LC_ALL=C
export LC_ALL
seconds=$1
shift
# shellcheck disable=SC2048 # an argument may hold several
for place in $*; do
  {
    address=${place%:*} port=${place##*:}
    address=${address#[[]}
    if command -v bash >/dev/null; then
      # shellcheck disable=SC2016 # they are that shell's own
      said=$(timeout "$seconds" bash -c 'exec 3<>"/dev/tcp/$1/$2"' reach "${address%]}" "$port" 2>&1)
    else
      said=$(timeout "$seconds" nc -v -z "${address%]}" "$port" 2>&1 </dev/null)
    fi
    case $?:$said in
      0:*) echo "open $place" && echo "not_down $place" ;;
      *[Rr]efused*) echo "refused $place" ;;
      124:* | 143:* | *[Uu]nreachable* | *'No route'* | *'Invalid argument'* | *'not permitted'* | *'Permission denied'*) echo "silent $place" ;;
      *'Name or service not known'*) echo "silent $place" ;; # the name went with its machine
      *) echo "not_down $place" ;;
    esac
  } &
done | sort | awk '
{ list[$1] = list[$1] (list[$1] == "" ? "" : ", ") "\"" $2 "\"" }
END {
  printf "{ \"open\": [%s], \"silent\": [%s], ", list["open"], list["silent"]
  printf "\"refused\": [%s], \"not_down\": [%s] }\n", list["refused"], list["not_down"]
}'
