#!/bin/sh
# Records that a test cannot run here, for the count at the end of test.sh. Fails if REFLOAT_REQUIRE names its tier, or `all`.
#
# Usage: skip.sh TEST TIER WHY
set -eu
case ,${REFLOAT_REQUIRE-}, in
    *",$2,"* | *,all,*)
        echo "$1: the tier $2 is required: $3" >&2
        exit 1
        ;;
esac
line="$1 (tier $2: $(printf %s "$3" | tr '\n' ' '))"
printf 'SKIPPED %s\n' "$line" >&2
[ -z "${REFLOAT_SKIPS-}" ] || printf '%s\n' "$line" >>"$REFLOAT_SKIPS"
