#!/bin/sh
# `make picture`: records a recovery in a lab and writes its last screen to docs/run.svg, the picture of the README.
#
# tmux is the terminal, and rich draws what it shows. COMMAND is another command to record, FILE another picture,
# REFLOAT_BIN a refloat that is built already.
set -eu
[ -z "${REFLOAT_BIN-}" ] || REFLOAT_BIN=$(realpath "$REFLOAT_BIN")
cd "$(dirname "$0")/../.."
: "${COMMAND:=refloat drill consul/quorum-loss --variant 'lone survivor of three'}" "${FILE:=docs/run.svg}"
sh tests/scripts/packages.sh picture
mkdir -p "${CARGO_TARGET_DIR:=target}"
target=$(realpath "$CARGO_TARGET_DIR")
if [ -z "${REFLOAT_BIN-}" ]; then
    make build
    REFLOAT_BIN=$target/release/refloat
fi
rich=$target/picture
[ -e "$rich/ready" ] || {
    python3 -m venv "$rich"
    "$rich/bin/pip" install --quiet rich==15.0.0
    touch "$rich/ready"
}

dir=$(mktemp -d "${TMPDIR:-/tmp}/refloat-picture.XXXXXX")
terminal() { tmux -u -S "$dir/tmux" -f /dev/null "$@"; }
trap 'terminal kill-server 2>/dev/null || true; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM HUP
mkdir "$dir/bin" "$dir/empty"
ln -s "$REFLOAT_BIN" "$dir/bin/refloat"
cat >"$dir/record" <<END
export PATH='$dir/bin':"\$PATH" REFLOAT_STATE='$dir/state' XDG_CACHE_HOME='$target/tmp'
cd '$dir/empty'
$COMMAND
echo \$? >'$dir/code'
tmux -S '$dir/tmux' wait-for -S over
sleep 60
END
terminal new-session -d -x 100 -y 40 "sh '$dir/record'"
terminal wait-for over
terminal capture-pane -p -e >"$dir/screen"
[ "$(cat "$dir/code")" = 0 ] || {
    cat "$dir/screen" >&2
    exit 1
}

"$rich/bin/python" - "$COMMAND" "$dir/screen" "$FILE" <<'END'
import io, re, sys
from rich.console import Console
from rich.text import Text

title, screen, file = sys.argv[1:]
console = Console(record=True, width=100, file=io.StringIO(), force_terminal=True, color_system="truecolor")
with open(screen, encoding="utf-8") as lines:
    console.print(Text.from_ansi(lines.read().strip("\n")))
# the font is the reader's own: a picture asks nobody for one
svg = re.sub(r"@font-face \{.*?\}", "", console.export_svg(title=title), flags=re.S)
with open(file, "w", encoding="utf-8") as picture:
    picture.write(svg)
END
echo "$FILE: the last screen of $COMMAND"
