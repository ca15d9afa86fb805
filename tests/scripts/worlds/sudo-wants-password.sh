#!/bin/bash
# sudo wants a password, and none is given
# who: hosts that no program has logged in to yet
# lab: systemd
# refuses: a password is required
sed -i 's/NOPASSWD: //' /etc/sudoers
printf 'auth required pam_deny.so\naccount required pam_permit.so\nsession required pam_permit.so\n' >/etc/pam.d/sudo
