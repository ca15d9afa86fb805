#!/bin/bash
# sudo gives each command a terminal and writes a log: `Defaults use_pty`, `Defaults logfile=…`
# who: hosts hardened after CIS, and each new sudo
# lab: systemd
sudoers 'Defaults use_pty' 'Defaults logfile="/var/log/sudo.log"'
