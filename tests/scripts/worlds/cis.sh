#!/bin/bash
# many things at once: `DisableForwarding yes`, `use_pty`, `TMOUT`, umask 027, `/tmp` without programs
# who: hosts that follow all of CIS
# lab: systemd
sshd_config 'DisableForwarding yes' 'ClientAliveInterval 15' 'ClientAliveCountMax 3'
sudoers 'Defaults use_pty' 'Defaults logfile="/var/log/sudo.log"'
printf 'umask 027\nTMOUT=4\nreadonly TMOUT\nexport TMOUT\n' >>/home/ops/.bashrc
mount --bind /usr/bin/bash /usr/bin/dash
mount -o remount,noexec,nosuid,nodev /tmp
