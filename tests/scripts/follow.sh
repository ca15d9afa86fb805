#!/bin/sh
# Follows a page of the documentation, word for word, in this folder: writes each file, runs each command, and compares what
# the page shows. That must come in the same order, with anything for `…`. Of the blocks marked `sh`, only refloat is run:
# the other lines install or test it.
#
# Usage: follow.sh PAGE
set -eu
said=$(mktemp)
trap 'rm -f "$said"' EXIT

fail() {
    printf '\n%s\n%s\n' "$*" "$(cat "$said")" >&2
    exit 1
}

run() {
    command=$1
    printf '$ %s\n' "$command"
    sh -c "$command" >"$said" 2>&1 </dev/null || fail "exit code $?"
    exec 4<"$said"
}

shows() {
    # what the shell would take for a pattern stands for itself
    pattern=$(printf '%s' "$1" | sed 's/[[*?]/[&]/g; s/…/*/g')
    while IFS= read -r line <&4; do
        # shellcheck disable=SC2254  # a pattern
        case $line in $pattern) return ;; esac
    done
    fail "does not show, or not in this order: $1"
}

block=''
before=''
while IFS= read -r text <&3; do
    case $block:$text in
        ':```yaml')
            block=yaml
            # "Write `NAME`:"
            name=${before##*rite \`}
            name=${name%\`:}
            [ "$name" != "$before" ] || fail "no name before a file: $before"
            mkdir -p "$(dirname "$name")"
            : >"$name"
            ;;
        ':```sh' | ':```console') block=${text#'```'} ;;
        ':```'*) fail "nobody knows what to do with $text" ;;
        :) ;;
        :*) before=$text ;;
        *':```') block='' ;;
        yaml:*) printf '%s\n' "$text" >>"$name" ;;
        sh:refloat\ *) run "$text" ;;
        console:\$\ *) run "${text#??}" ;;
        console:*) shows "$text" ;;
    esac
done 3<"$1"
