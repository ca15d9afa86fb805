#!/bin/bash
# PID 1 of a host: starts its services, and reaps orphans. On SIGUSR1 it stops them, and exits as a reboot does.
trap 'sv -w 10 force-stop /etc/service/* >/dev/null; exit 129' USR1
runsvdir -P /etc/service &
wait
