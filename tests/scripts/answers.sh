#!/bin/sh
# Prints a recording for src/systems/tests/answers, from the file of `refloat diagnose --save` in a lab.
#
# Usage: answers.sh FILE HOST=ADDRESS...
set -eu
file=${1:?usage: answers.sh FILE HOST=ADDRESS...}
shift
for each; do
    jq -c --arg host "${each%%=*}" --arg address "${each#*=}" \
        '{ $host, $address }, (.readings[][] | select(.host == $host) | .found.answers? // [] | .[])' "$file"
done
