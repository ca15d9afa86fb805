#!/bin/sh
# Puts a table, from standard input, into a Markdown file: between its lines `<!-- NAME -->` and `<!-- end of NAME -->`, or as
# all of it where it has none.
#
# Usage: table.sh NAME FILE
set -eu
table=$(mktemp)
trap 'rm -f "$table" "$table.whole"' EXIT
cat >"$table"
if [ -e "$2" ] && grep -qxF "<!-- $1 -->" "$2"; then
    awk -v name="$1" -v table="$table" '
        $0 == "<!-- end of " name " -->" { inside = 0 }
        !inside
        $0 == "<!-- " name " -->" { inside = 1; while ((getline line < table) > 0) print line }
    ' "$2" >"$table.whole"
    cat "$table.whole" >"$2"
else
    cat "$table" >"$2"
fi
