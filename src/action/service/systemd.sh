# shellcheck shell=sh disable=SC2034,SC2154
manages() { [ -d /run/systemd/system ]; }
state() {
  load=; active=; sub=; pid=0; unit=; type=; user=
  while IFS='=' read -r k v; do
    case $k in
    LoadState) load=$v;; ActiveState) active=$v;; SubState) sub=$v;; MainPID) pid=$v;; UnitFileState) unit=$v;;
    Type) type=$v;; User) user=${v:-root};;
    esac
  done <<EOF
$(systemctl show -p LoadState -p ActiveState -p SubState -p MainPID -p UnitFileState -p Type -p User -- "$1")
EOF
  [ -n "$load" ] || return 1 # it could not be asked, and has said why
  [ "$load" != not-found ] || { pid=- type=- user=-; echo "absent ? - - -"; return; }
  case $active in active) s=running;; inactive|failed) s=stopped;; *) s=changing;; esac
  case $unit in enabled|enabled-runtime|static|indirect|generated|alias) e=yes;; disabled|masked|masked-runtime|linked) e=no;; *) e='?';; esac
  [ "$pid" != 0 ] || pid=-
  case $unit.$load in masked-runtime.*) k=' masked-runtime';; masked.*|*.masked) k=' masked';; *) k=;; esac
  echo "$s $e $pid $active ${sub:--}$k"
}
boot_folders() { echo /etc/systemd/system /etc/systemd/system/*.wants /etc/systemd/system/*.requires; }
masks=1
set_mask() {
  if [ "$1" = masked ]; then systemctl mask --quiet -- "$name"; return; fi
  systemctl unmask --quiet -- "$name"
  if [ "$1" = - ]; then k=unmask; else k=mask; fi
  systemctl "$k" --runtime --quiet -- "$name"
}
order() {
  case $1 in
  enable|disable) systemctl "$1" --quiet -- "$name";;
  # a start that takes longer than there is time goes on by itself
  *)
    # an edited unit would start with its old settings. A user may have the right to start it, and not to reload
    [ "$1" = stop ] || [ "$(property NeedDaemonReload)" != yes ] || systemctl daemon-reload >&2 || :
    case $1.${active-} in *start.failed) clear_failure;; esac # its start limit may hold
    code=0; said=$(timeout "$limit" systemctl ${begun:+--no-block} "$1" -- "$name" 2>&1) || code=$?
    said=$(printf '%s\n' "$said" | sed -n '/^Warning:/d; /^See /d; p; q')
    [ "$1" != reload ] || return "$code";; # its state does not tell
  esac
}
# systemd restarts no unit that has a stop job
kill_service() {
  systemctl --no-block stop -- "$name" 2>/dev/null || return 1
  case $(property KillMode) in process|none) whom=main;; *) whom=all;; esac # its own stop leaves the others, such as Nomad's tasks
  systemctl kill --kill-who="$whom" --signal=KILL -- "$name" 2>/dev/null || :
}
# no job is queued, and only targets pull it in: no socket, timer or other service, which may do so at any time
stays_down() {
  ties=$(systemctl show --all -p Job -p TriggeredBy -p UpheldBy -p WantedBy -p RequiredBy -p BoundBy -p OnFailure -p OnSuccess \
    -p OnFailureOf -p OnSuccessOf -p BusName -p ActiveState -- "$name") || return 1
  case $ties in *Job=*) ;; *) return 1;; esac
  for tie in $ties; do
    case $tie in
    *=|Job=0|ActiveState=inactive|ActiveState=failed|WantedBy=*.target|RequiredBy=*.target) ;;
    *=*) return 1;;
    *.target) ;;
    *) return 1;;
    esac
  done
}
clear_failure() { systemctl reset-failed -- "$name" 2>/dev/null || :; }
property() { systemctl show -p "$1" -- "$name" | sed 's/^[^=]*=//'; }
# a main process that does not say in time that it is ready is killed, and may be started again
watch_end() {
  case $active.$sub in
  deactivating.*|failed.*|*.auto-restart*) [ -n "$late" ] || [ "$(property Result)" != timeout ] || late=1;;
  esac
}
count_ends() {
  case $said in *denied*|*uthentication*) return 0;; esac # it was not started
  case $(property Result) in
  exit-code|signal|core-dump|start-limit-hit)
    n=$(property NRestarts); [ "${n:-0}" -gt 0 ] || n=1
    [ "$n" -le "$ended" ] || ended=$n;;
  esac
}
explain() {
  case $late.$active.$sub in
  1.*)
    why="$why; systemd killed it, since it was not ready within TimeoutStartSec=$(property TimeoutStartUSec) (Type=$(property Type))";;
  .activating.start*)
    why="$why; it is not ready yet for systemd (Type=$(property Type), TimeoutStartSec=$(property TimeoutStartUSec))";;
  esac
}
log() { echo "journalctl -u $1"; }
