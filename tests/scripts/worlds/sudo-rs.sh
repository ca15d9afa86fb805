#!/bin/bash
# sudo is sudo-rs
# who: Ubuntu from 25.10 on
# lab: systemd
# program: sudo-rs-0.2.15
install -m 4755 "$PROGRAMS/sudo-rs-0.2.15/bin/sudo" /opt/sudo-rs
mount --bind /opt/sudo-rs /usr/bin/sudo
sudo -V 2>&1 | grep -q '^sudo-rs '
