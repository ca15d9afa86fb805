#!/bin/bash
# sshd is OpenSSH 10, which bans addresses that fail to log in
# who: Debian 13, Ubuntu 25.10, Fedora 43
# lab: systemd
# program: openssh
mkdir -p /var/empty
mkdir -p /etc/systemd/system/ssh.service.d
printf '[Service]\nExecStart=\nExecStart=%s -D -f /etc/ssh/sshd_config\n' "$PROGRAMS/openssh/bin/sshd" \
    >/etc/systemd/system/ssh.service.d/world.conf
sed -i '/^UsePAM /d' /etc/ssh/sshd_config
manage restart sshd
until_so 30 eval '(exec 3<>/dev/tcp/127.0.0.1/22 && head -n 1 <&3) 2>/dev/null | grep -q OpenSSH_1'
