#!/bin/bash
# people see their own processes only: `/proc` has `hidepid=2`
# who: hosts that several teams share
# lab: systemd
mount -o remount,hidepid=2 /proc
