#!/bin/bash
# the login shell is tcsh
# who: universities, chip makers, and FreeBSD's habits
# lab: runit
sed -i '/^ops:/s,[^:]*$,/usr/bin/tcsh,' /etc/passwd
