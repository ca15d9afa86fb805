#!/bin/sh
# Shows that no decision reads a sentence: builds a copy of refloat whose reasons, notes and questions are reworded, and has
# it resume runs, cancel one through the server, and notify.
#
# Needs curl, jq and python3. REFLOAT_BIN names an unaltered refloat that is built already, REFLOAT_REWORDED an altered one.
set -eu
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
[ -z "${REFLOAT_REWORDED-}" ] || REFLOAT_REWORDED=$(realpath "$REFLOAT_REWORDED")
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
tmp=$(mktemp -d)
server='' listener=''
trap '[ -z "$server" ] || kill -KILL "-$server"; [ -z "$listener" ] || kill "$listener"; rm -rf "$tmp"' EXIT
trap 'exit 130' INT TERM

say() { printf '== %s\n' "$*"; }
fail() {
    printf 'FAILED: %s\n' "$*" >&2
    [ ! -f "$tmp/said" ] || cat "$tmp/said" >&2
    exit 1
}

# OLD|NEW, on each line. The reader of old journals keeps its copies.
reword() {
    while IFS='|' read -r old new; do
        files=$(grep -rlF --include='*.rs' -- "$old" src | grep -v '^src/event/legacy') || fail "no source has: $old"
        # shellcheck disable=SC2086 # no path has a space
        python3 - "$old" "$new" $files <<'PY'
import pathlib, sys
for file in map(pathlib.Path, sys.argv[3:]):
    file.write_text(file.read_text().replace(sys.argv[1], sys.argv[2]))
PY
    done <<'EOF'
"`when` is false"|"its condition says no"
"no such hosts|"nobody is meant
"no items"|"its list is empty"
"unreachable: {}"|"out of reach: {}"
"the run started at |"it comes before 
"skipped by {who}"|"{who} passed it over"
"another process asked to cancel"|"somebody wants it to end"
"left out, {host}: {why}"|"without {host} ({why})"
: last lines of the log:| logged this last:
"taken over from run |"inherited from 
"Run this step{item}?"|"May it act{item}?"
batches done. Continue with|batches are over. Next are
\nWhat now?|\nAnd then?
"May change {}."|"Could alter {}."
"Changes nothing on any host."|"Leaves all hosts alone."
No answer, but may still run|Silent, and perhaps alive
"{ANSWER} = {text}"|"they said {text}"
the server resumed {label} after an interruption|picked up again
"expected {expected}{FOUND}{found}"|"wanted {expected}, but saw {found}"
format!("exit {}", exit_words|format!("ended with {}", exit_words
"cancelled before this step"|"ended on request"
EOF
}

if [ -z "${REFLOAT_BIN-}" ]; then
    cargo build --locked --bin refloat
    REFLOAT_BIN=$target/debug/refloat
fi
if [ -z "${REFLOAT_REWORDED-}" ]; then
    say "building the reworded copy"
    mkdir "$tmp/copy"
    git ls-files -z | tar --null -cf - -T - | tar -xf - -C "$tmp/copy"
    (
        cd "$tmp/copy"
        reword
        # with its own version and name it shares the libraries, and replaces nothing that was built before
        sed -i -e '/^version = \|^refloat-/s/\(version = "[^"]*\)"/\1-reworded"/' -e '/^\[\[bin\]\]/,/^name/s/"refloat"/"reworded"/' Cargo.toml
        CARGO_TARGET_DIR=$target cargo build --offline --bin reworded
    )
    REFLOAT_REWORDED=$target/debug/reworded
fi
before=$REFLOAT_BIN after=$REFLOAT_REWORDED

# A fresh folder, home and journal, with this machine as the host `a`.
scene() {
    say "$*"
    HOME=$(mktemp -d "$tmp/scene.XXXXXX")
    export HOME REFLOAT_STATE="$HOME/state"
    cd "$HOME"
    mkdir -p runbooks/test
    echo '{ inventory: here, hosts: { a: { connect: { via: local } } } }' >inventory.yaml
}
book=runbooks/test/book.yaml
runbook() { { printf 'runbook: test/book\nrisk: %s\nsteps:\n' "$1" && cat; } >"$book"; }
ends() {
    wanted=$1 code=0
    shift
    "$@" </dev/null >"$tmp/said" 2>&1 || code=$?
    [ "$code" = "$wanted" ] || fail "exit $code, not $wanted: $*"
}
said() { grep -qF -- "$1" "$tmp/said" || fail "it did not say: $1"; }
same() { [ "$1" = "$2" ] || fail "$3: expected $2, found $1"; }
eventually() {
    tries=0
    until "$@" >/dev/null 2>&1; do
        [ $((tries += 1)) -lt 900 ] || fail "never: $*"
        sleep 0.1
    done
}

for first in "$before" "$after"; do
    scene "resume keeps an answer that $(basename "$first") stored"
    runbook reversible <<'EOF'
  - { id: bad, hosts: a, on_failure: ask, run: exit 1 }
  - { id: sure, confirm: { message: Sure?, type: sure } }
  - { id: last, hosts: a, run: touch ~/last }
EOF
    plan=$("$first" plan "$book" -i inventory.yaml --output json | jq -r .plan)
    ends 1 "$first" run "$book" -i inventory.yaml --confirm "continue@$plan"
    [ ! -e last ] || fail "the run passed its gate"
    ends 1 "$after" resume --confirm "sure@$plan"
    said "Could alter"
    [ -e last ] || fail "the run did not pass its gate"
    asked=$("$after" report --format json | jq -r '[.events[] | select(.event == "asked").step] | join(" ")')
    same "$asked" "bad sure sure" "questions"

    scene "resume knows a skip that $(basename "$first") stored"
    runbook reversible <<'EOF'
  - { id: bad, hosts: a, run: exit 1 }
  - { id: last, hosts: a, run: test -e ~/mended }
EOF
    ends 1 "$first" run "$book" -i inventory.yaml
    ends 1 "$first" resume --skip bad --reason obsolete
    ends 0 "$after" resume --skip last --reason obsolete
    said "every other step is done"
    said "passed it over"
    said ": bad"
    ends 0 "$after" report --verify
done

token=refloat_token-for-the-reworded-build-0123456789
api() { curl -fsS --noproxy '*' -H "Authorization: Bearer $token" -H 'Content-Type: application/json' ${2:+-d "$2"} "$url/api/v1/$1"; }
serve() {
    : >server.log
    setsid "$after" serve --listen 127.0.0.1:0 >server.log 2>&1 </dev/null &
    server=$!
    eventually grep -q 'Listening on ' server.log
    url=$(sed -n 's/.*Listening on //p' server.log)
}
crash() {
    kill -KILL "-$server"
    wait "$server" 2>/dev/null || true
    server=''
}
job_ended() { api "jobs/$job" | jq -e '.state == "ended"'; }

for cancel in yes no; do
    scene "a server that restarts resumes a run unless it was cancelled (cancelled: $cancel)"
    runbook reversible <<'EOF'
  - id: first
    hosts: a
    run: |
      touch ~/started
      while [ -d ~ ] && [ ! -e ~/go ]; do sleep 0.1; done
  - { id: last, hosts: a, run: touch ~/last }
EOF
    hash=$(printf %s "$token" | sha256sum | cut -d' ' -f1)
    echo "{ tokens: { ruth: { sha256: '$hash' } }, roles: [{ users: [ruth], may: [run] }] }" >serve.yaml
    serve
    plan=$(api plans '{"runbook":"test/book"}' | jq -r .plan)
    job=$(api runs '{"subject":{"runbook":"test/book"},"plan":"'"$plan"'"}' | jq -r .id)
    eventually test -e started
    run=$(api runs | jq -r '.runs[0].run')
    [ $cancel = no ] || api "runs/$run/cancel" '{"now":false}' >/dev/null
    crash
    touch go
    serve
    eventually job_ended
    crash
    ends 0 "$after" report "$run"
    if [ $cancel = yes ]; then
        said "somebody wants it to end"
        [ ! -e last ] || fail "the server resumed a cancelled run"
    else
        said "picked up again"
        [ -e last ] || fail "the server did not resume the run"
    fi
done

scene "a problem is announced once, and its end once"
python3 - <<'PY' &
import http.server, os, pathlib
class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("messages", "ab") as messages:
            messages.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        self.send_response(204)
        self.end_headers()
    def log_message(self, *_):
        pass
server = http.server.HTTPServer(("127.0.0.1", 0), Hook)
pathlib.Path("port").write_text(str(server.server_port))
server.serve_forever()
PY
listener=$!
eventually test -s port
echo "notify: { bot: { webhook: { url: 'http://127.0.0.1:$(cat port)/', secret: { env: BOT_KEY } } } }" >refloat.yaml
export BOT_KEY=key-for-the-reworded-build
runbook read-only <<EOF
  - { id: ready, hosts: a, require: { command: ls $HOME/mended | wc -l, parse: int, that: eq result.value 1 } }
EOF
messages() { jq -rs 'map(.status) | join(" ")' messages; }
ends 1 "$before" check "$book" -i inventory.yaml
ends 1 "$after" check "$book" -i inventory.yaml
said "but saw"
same "$(messages)" firing "messages"
touch mended
ends 0 "$after" check "$book" -i inventory.yaml
same "$(messages)" "firing resolved" "messages"
same "$(jq -s 'map(.key) | unique | length' messages)" 1 "keys"
say "the reworded build resumes, cancels and notifies"
