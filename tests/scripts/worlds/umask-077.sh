#!/bin/bash
# files of root and of people are for nobody else: umask 077, in sudo as well
# who: hosts hardened after STIG
# lab: systemd
sudoers 'Defaults umask=0077, umask_override'
echo 'umask 077' >>/home/ops/.bashrc
