#!/bin/sh
# The long step of the runbooks. It waits while a test has locked the file `busy` of its host.
echo "stopping workers"
echo "loading the cache${TOKEN:+ with $TOKEN}"
[ ! -e "$HOME/busy" ] || flock -s "$HOME/busy" true
if [ -e "$HOME/broken" ]; then
    seq -f 'worker %g did not start' 30
    echo "port 8080 is in use" >&2
    exit 1
elif [ -e "$HOME/stuck" ]; then
    echo "opening the database" >>"$HOME/log"
else
    echo ready >>"$HOME/log"
fi
