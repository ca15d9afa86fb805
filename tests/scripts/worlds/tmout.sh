#!/bin/bash
# `TMOUT` is set for all shells, and `sh` is bash
# who: hosts of the Red Hat family, hardened after CIS or STIG (there it is 900 s, here 4, so that a short run meets it)
# lab: systemd
mount --bind /usr/bin/bash /usr/bin/dash
mkdir -p /etc/profile.d
printf 'TMOUT=4\nreadonly TMOUT\nexport TMOUT\n' >/etc/profile.d/tmout.sh
echo '. /etc/profile.d/tmout.sh' >>/home/ops/.bashrc
