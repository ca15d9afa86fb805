#!/bin/sh
# `make worlds`: what the runbooks for Consul do on hosts as real fleets have them.
#
# A file tests/scripts/worlds/NAME.sh makes one difference from our own lab, as root on each host, and NAME.controller.sh where
# people sit. A world has one or several of them, as NAME+NAME. In each world every runbook is run on a healthy cluster, where no
# recovery may get past its guards, and then consul/quorum-loss on a broken one, which it recovers, or refuses before the first
# change with the cause.
#
# BOOKS=NAME,... names runbooks; `broken` is quorum-loss on the broken cluster.
# ONLY=WORLD,... names worlds (those of worlds/merged.txt); JOBS is how many labs are up at once (4); MARKDOWN is a file with the
# table, in which the rows of these worlds are replaced; REFLOAT_BIN is a refloat that is built.
# What was said is kept in target/worlds.
set -eu
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."

# On a healthy cluster, as if consul-3 had failed: the runbook, what it says of such a cluster, its params.
books() {
    cat <<'END'
server|done|
members|done|
healthy|done|
survey|done|
proof|done|-p canary_key=world/old
quorum-loss|there is still a leader|-p lost=consul-[2:3] -p canary_key=world/old
snapshot-restore|there is still a leader|-p snapshot=/run/world/snapshot -p data_is_useless=true -p beside_leader=false
add-servers|already has data of a cluster|-p new=consul-3
failed-server-rejoin|has a leader|-p failed=consul-3
failed-server-remove|failed server answers|-p failed=consul-3
failed-server-remove-offline|failed server answers|-p failed=consul-3 -p anyway=true
rejoin-after-leave|has a leader|-p left=consul-3
single-server-restart|it is the leader|
single-server-raft-upgrade|it is the leader|
single-server-new-address|Raft has other servers|
cancel-quorum-loss|it has no peers.json|-p waiting=consul-1
fence-returned|no server has the note|-p lost=consul-3
join-agents|knows a server|-p agents=consul-3
deregister-old-nodes|no earlier node of its name|-p agents=consul-3
delete-copies|done|
try-write|done|
rolling-restart|done|-p only=consul-3
END
}

differences() {
    basename -s .sh tests/scripts/worlds/*.sh | grep -v '\.controller$'
}

# The scripts of a world, each in a shell of its own.
scripts() { # WORLD SUFFIX
    for part in $(echo "$1" | tr + ' '); do
        [ ! -e "tests/scripts/worlds/$part.$2" ] || printf '(\n:\n%s\n)\n' "$(cat "tests/scripts/worlds/$part.$2")"
    done
}

# The values of the lines `# KEY: VALUE` of a world's files.
of_world() { # WORLD KEY
    scripts "$1" sh | sed -n "s/^# $2: //p"
}

# ---- one world

wanted() { # RUNBOOK
    case ",${BOOKS-}," in ,, | *",$1,"*) ;; *) return 1 ;; esac
}

refloat() {
    HOME=$lab_dir XDG_RUNTIME_DIR=$lab_dir XDG_CACHE_HOME=$target/tmp USER=${USER:-root} \
        "$REFLOAT_BIN" --state "$lab_dir/state" "$@"
}
lab() { refloat lab --dir "$lab_dir/lab" "$@"; }
there() { lab run -- timeout -k 5 180 "$REFLOAT_BIN" --state "$lab_dir/state" "$@"; } # in the lab's network, with its token

on() { # HOST SHELL-TEXT: as root, with the functions of host.sh
    lab break run "$1" "$(cat tests/scripts/worlds/lib/host.sh)
$2" >>"$logs/lab.log" 2>&1
}
on_all() { # SHELL-TEXT
    pids=''
    for number in 1 2 3; do
        on "consul-$number" "$1" &
        pids="$pids $!"
    done
    for pid in $pids; do
        wait "$pid" || return 1
    done
}

# Runs a runbook as somebody who agrees to all that it asks. The exit code is the run's.
run_book() { # LOG RUNBOOK INVENTORY PARAM...
    log=$logs/$1.log subject=runbooks/consul/$2.yaml
    inventory=$lab_dir/lab/$3
    shift 3
    plan=$(there --output json plan "$subject" -i "$inventory" "$@" 2>"$log" | sed -n 's/^  "plan": "\([0-9a-f]*\)".*/\1/p')
    there run "$subject" -i "$inventory" "$@" --confirm "dc1@$plan" >>"$log" 2>&1 </dev/null
}

# Why a run ended: what its last event says, or the error that kept it from starting.
reason() { # LOG
    sed -n '/^error/p; s/^[0-9:.]*Z .* run ended: [^|]*| //p' "$logs/$1.log" | head -n 1
}

found() { # RUNBOOK AS-EXPECTED(ok|WRONG) WHAT
    printf '%s|%s|%s\n' "$1" "$2" "$3" >>"$logs/result"
}

# What a refusal is in this world: the words of its line `refuses`, which have to be in the reason; nothing when it has none.
refusal() { # CODE LOG
    case $1 in 4 | 6) ;; *) return 0 ;; esac
    of_world "$world" refuses | while read -r words; do
        if reason "$2" | grep -qF -- "$words"; then
            echo "refuses: $words"
            break
        fi
    done
}

on_healthy() {
    sed 's/hosts: \[consul-1,.*/hosts: [consul-1]/' "$lab_dir/lab/inventory.yaml" >"$lab_dir/lab/one.yaml"
    while IFS='|' read -r book says params; do
        wanted "$book" || continue
        inventory=inventory.yaml code=0
        case $book in single-*) inventory=one.yaml ;; esac
        # shellcheck disable=SC2086  # words they are
        run_book "$book" "$book" $inventory $params || code=$?
        refused=$(refusal $code "$book")
        if [ "$says" = 'done' ] && [ $code = 0 ]; then
            found "$book" ok 'works'
        elif [ "$says" != 'done' ] && [ $code = 4 ] && reason "$book" | grep -qF -- "$says"; then
            found "$book" ok 'nothing to recover'
        elif [ -n "$refused" ]; then
            found "$book" ok "$refused"
        else
            found "$book" WRONG "exit $code: $(reason "$book")"
        fi
        # a restart gives Consul a new process
        [ "$book:$code" != rolling-restart:0 ] || on consul-3 remember
        # what comes behind harm says nothing
        if ! on_all unchanged || ! on consul-1 'voters 3; has_old_key'; then
            found "$book" WRONG "the healthy cluster is not as it was: $(tail -n 1 "$logs/lab.log")"
            return 1
        fi
    done <<END
$(books)
END
}

on_broken() {
    code=0
    run_book broken quorum-loss inventory.yaml -p 'lost=consul-[2:3]' -p discard_data=true -p canary_key=world/old || code=$?
    refused=$(refusal $code broken)
    if [ $code = 0 ]; then
        if ! on consul-1 'runs; has_old_key; takes_new_key; voters 1'; then
            found broken WRONG "it says that it recovered, and did not: $(tail -n 1 "$logs/lab.log")"
        elif [ -n "$(of_world "$world" refuses)" ]; then
            found broken WRONG "recovers, and the world says that it refuses"
        else
            found broken ok recovers
        fi
    elif [ -n "$refused" ] && on consul-1 unchanged && on consul-2 unchanged; then
        found broken ok "$refused"
    else
        found broken WRONG "exit $code: $(reason broken)"
    fi
}

# What a world changes where people sit: a script of its own, in the folder of the lab's inventory and ssh_config.
here() {
    lab run -- env -C "$lab_dir/lab" bash -euc "$(scripts "$world" controller.sh)" >>"$logs/lab.log" 2>&1
}

one_world() {
    world=$1
    logs=$target/worlds/$world
    rm -rf "$logs"
    mkdir -p "$logs"
    lab_dir=$(mktemp -d "${TMPDIR:-/tmp}/refloat-world.XXXXXX")
    trap 'lab down >/dev/null 2>&1 || true; rm -rf "$lab_dir"' EXIT
    trap 'exit 130' INT TERM HUP
    began=$(date +%s)
    kit=$(of_world "$world" lab | head -n 1)
    manager=''
    case $kit in systemd*) manager=--systemd ;; esac
    kit=${kit#* }
    case $kit in systemd | runit) kit=consul ;; esac
    code=0
    lab up 3 $manager --kit "$kit" >>"$logs/lab.log" 2>&1 || code=$?
    if [ $code = 4 ] && [ -n "$manager" ] && sh tests/scripts/skip.sh "world:$world" systemd "$(tail -n 1 "$logs/lab.log")"; then
        :
    elif [ $code != 0 ]; then
        found lab WRONG "no lab: $(tail -n 1 "$logs/lab.log")"
    elif ! on_all "old_life
$(scripts "$world" sh)
new_life" || ! here; then
        found lab WRONG "the world cannot be made: $(tail -n 1 "$logs/lab.log")"
    elif ! on consul-1 begin || ! on_all remember; then
        found lab WRONG "its cluster does not work: $(tail -n 1 "$logs/lab.log")"
    elif on_healthy && wanted broken; then
        lab break kill consul-2 consul keep-down
        lab break power-off consul-3
        if on consul-1 'until_so 60 nobody_leads' && on consul-1 remember && on consul-2 remember; then
            on_broken
        else
            found lab WRONG "it does not break: $(tail -n 1 "$logs/lab.log")"
        fi
    fi
    ended=ok
    touch "$logs/result"
    ! grep -q '|WRONG|' "$logs/result" || ended=WRONG
    # what is known not to work yet is told, and is no failure; the line has to go when all works
    if [ -n "$(of_world "$world" open)" ] && [ -z "${BOOKS-}" ]; then
        if [ $ended = WRONG ]; then
            ended=open
            sed -i 's/|WRONG|/|open|/' "$logs/result"
        else
            ended=WRONG
            found "$world" WRONG "all is as expected, and the world says that something is open"
        fi
    fi
    printf '%-30s %4d s  %s\n' "$world" $(($(date +%s) - began)) "$ended"
    sed -n 's/^\([^|]*\)|\(WRONG\|open\)|/    \1: /p' "$logs/result"
    [ $ended != WRONG ]
}

if [ "${1-}" = one ]; then
    target=$WORLDS_TARGET
    one_world "$2"
    exit
fi

# ---- all of them

[ "$(id -u)" = 0 ] || {
    echo "worlds need root: their hosts have users, sudo and systemd of their own" >&2
    exit 1
}
sh tests/scripts/packages.sh demo
mkdir -p "${CARGO_TARGET_DIR:=target}"
target=$(realpath "$CARGO_TARGET_DIR")
if [ -z "${REFLOAT_BIN-}" ]; then
    PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
    cargo build --release --locked --bin refloat
    REFLOAT_BIN=$target/release/refloat
fi
export REFLOAT_BIN WORLDS_TARGET="$target"

if [ -n "${ONLY-}" ]; then
    worlds=$(echo "$ONLY" | tr , '\n')
else
    worlds=$(grep -v '^#' tests/scripts/worlds/merged.txt)
fi
for world in $worlds; do
    for program in $(of_world "$world" program); do sh tests/scripts/programs.sh "$program" >/dev/null; done
done
total=$(echo "$worlds" | wc -l)
ended=0
echo "$worlds" | xargs -P "${JOBS:-4}" -n 1 sh "$0" one || ended=1

# ---- the table: a line of each difference that was tried, and the old line of each other one

row() { # DIFFERENCE WORLD
    awk -F '|' -v OFS=' | ' -v world="$1" -v who="$(of_world "$1" who)" -v title="$(sed -n '2s/^# //p' "tests/scripts/worlds/$1.sh")" \
        -v open="$(of_world "$1" open)" '
        $2 == "open" { $3 = "not yet: " open }
        $1 == "broken" { broken = $3; next }
        $2 == "ok" && ($3 == "works" || $3 == "nothing to recover") { next }
        !($3 in books) { says[++n] = $3 }
        { books[$3] = books[$3] "`" $1 "` " }
        END {
            for (i = 1; i <= n; i++) others = others (i > 1 ? "; " : "") books[says[i]] (says[i] == broken ? "likewise" : says[i])
            print "| [" world "](../tests/scripts/worlds/" world ".sh)", title, who, broken, (others ? others : "as in the plain lab") " |"
        }
    ' "$target/worlds/$2/result"
}

if [ -n "${MARKDOWN-}" ] && [ $ended = 0 ]; then
    for name in $(differences); do
        world=$(echo "$worlds" | grep -Em 1 "(^|\+)$name(\+|$)") || :
        if [ -n "$world" ]; then row "$name" "$world"; else grep -F "| [$name](" "$MARKDOWN" || true; fi
    done >"$target/worlds/rows"
    {
        echo '| world | what is different | who has it | without quorum | healthy |'
        echo '|---|---|---|---|---|'
        cat "$target/worlds/rows"
    } | sh tests/scripts/table.sh worlds "$MARKDOWN"
fi
echo "$total worlds, $(echo "$worlds" | while read -r world; do grep -sm1 '|WRONG|' "$target/worlds/$world/result" || true; done | wc -l) not as expected"
exit $ended
