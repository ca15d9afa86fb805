#!/bin/bash
# Run as root on a lab host: sudo, doas and su check passwords with PAM, and count failures as a hardened host does.
set -e
echo 'app:x:1001:1001::/nonexistent:/bin/sh' >>/etc/passwd
echo 'app:*:19000:0:99999:7:::' >>/etc/shadow
echo 'app:x:1001:' >>/etc/group
touch /etc/login.defs
printf '/bin/sh\n/bin/bash\n' >/etc/shells
mkdir -p /run/faillock
for program in sudo doas su; do
    {
        [ "$program" != su ] || echo 'auth sufficient pam_rootok.so'
        cat <<'END'
auth required pam_faillock.so preauth nodelay
auth [success=1 default=bad] pam_unix.so nodelay
auth [default=die] pam_faillock.so authfail nodelay
auth sufficient pam_faillock.so authsucc nodelay
account required pam_permit.so
session required pam_permit.so
END
    } >"/etc/pam.d/$program"
done
sed -i 's/NOPASSWD: //' /etc/sudoers
echo 'Defaults use_pty, log_input, log_output, !compress_io, logfile=/var/log/sudo.log' >>/etc/sudoers
echo 'permit ops' >/etc/doas.conf
# a PATH from which tests can remove a program
mkdir /opt/path
ln -s /usr/bin/* /opt/path/
echo 'PATH=/opt/path' | tee /root/.bashrc >/home/ops/.bashrc
