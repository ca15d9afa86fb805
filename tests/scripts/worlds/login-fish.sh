#!/bin/bash
# the login shell is fish
# who: people who chose it
# lab: runit
sed -i '/^ops:/s,[^:]*$,/usr/bin/fish,' /etc/passwd
