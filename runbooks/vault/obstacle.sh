# shellcheck shell=sh
# What keeps Vault from working on this host, as one JSON object: a `cause`, and the line that says `why`. Both are empty if
# nothing does. `disk_full` is told apart, since it may come on top of another cause.
# Arguments: the data folder, the log (a path or journal:UNIT), `true` if Vault answers, its seal, and its certificate.
set +e
LC_ALL=C
export LC_ALL
data=$1 log=$2 answers=$3 seal=$4 certificate=$5 full=false crash=

if [ -d "$data" ]; then folder=$data; else folder=$(dirname "$data"); fi
free=$(df -Pk "$folder" 2>/dev/null | awk 'NR == 2 { print $4 }')
inodes=$(df -Pi "$folder" 2>/dev/null | awk 'NR == 2 && $2 + 0 > 0 { print $4 }')
if [ "${free:-1024}" -lt 1024 ] || [ "${inodes:-10}" -lt 10 ]; then full=true; fi

say() { # CAUSE WHY
  why=$(printf %s "$2" | tr -c ' -~' ' ' | cut -c 1-400 | sed 's/[\\"]/\\&/g')
  printf '{ "cause": "%s", "why": "%s", "disk_full": %s }\n' "$1" "$why" "$full"
  exit 0
}

if [ "$answers" != true ]; then
  # the last error that ended Vault, unless it has started since
  crash=$(case $log in
    journal:*) journalctl -o cat -n 2000 -u "${log#journal:}" ;;
    *) tail -n 2000 "$log" ;;
  esac 2>/dev/null | awk '
    /Vault server started/ { crash = "" }
    /\[(ERROR|WARN|INFO|DEBUG|TRACE)\]|"@level"|^ / { next }
    match($0, /[Ee]rror (initializing|loading|parsing|configuring|creating) |panic: |fatal error: /) { crash = substr($0, RSTART) }
    END { print crash }')

  for db in vault.db raft/raft.db; do
    [ -s "$data/$db" ] || continue
    # BoltDB needs one of its two meta pages; where the second is depends on the size of a page
    case $(for at in 16 4112 16400 65552; do od -A n -t x4 -j $at -N 4 "$data/$db" 2>/dev/null; done) in
      *ed0cdaed*) ;;
      *) say damaged "$db is not a database" ;;
    esac
    case $crash in
      *'checksum error'* | *'file size too small'* | *'invalid page'* | *freelist* | *'already freed'* | \
        *'Page expected to be'*) say damaged "$crash" ;;
    esac
  done
fi
[ $full = false ] || say disk_full "no space is left for $folder"

case $seal:$crash in
  *: | *'no space left'* | *'invalid database'* | *:panic:* | *:fatal* | transit:*[Ss]eal*) ;; # asked anew, or a start tells
  *) say crash "$crash" ;;
esac

if end=$(openssl x509 -noout -enddate -checkend 0 -in "$certificate" 2>/dev/null); then say '' ''; fi
case $end in notAfter=*) say certificate_expired "$certificate expired on $(echo "${end#*=}" | sed 1q)" ;; esac
say '' ''
