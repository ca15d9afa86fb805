# shellcheck shell=sh disable=SC2016,SC2164
# Makes this machine one that OpenRC has started, in the namespaces of this shell: FOLDER FILES. FILES are those of Debian's
# packages, over the machine's own. It lasts as long as this shell.
mkdir "$1"
mount -t tmpfs none "$1"
cd "$1"
mkdir -p low/usr upper/usr upper/etc work/usr work/etc
cp -a "$2/lib" "$2/sbin" "$2/bin" low/usr
cp -a "$2/etc" low
for dir in usr etc; do
  mount -t overlay overlay -o "lowerdir=low/$dir:/$dir,upperdir=upper/$dir,workdir=work/$dir" "/$dir"
done
mount -t tmpfs none /run
mount -t tmpfs none /sys/fs/cgroup
mkdir /run/openrc /sys/fs/cgroup/unified
ldconfig
# OpenRC is found only where there is no runit; insserv is a package that it wants on Debian
rm -f /usr/bin/sv /etc/runlevels/*/*
mkdir -p /etc/insserv.conf.d /etc/insserv/overrides
: >/etc/insserv.conf
{
  echo '#!/sbin/openrc-run'
  echo 'command=/bin/sleep command_args=100000 pidfile=/run/$RC_SVCNAME.pid'
} | tee /etc/init.d/web /etc/init.d/plain /etc/init.d/bad /etc/init.d/deaf >/dev/null
echo 'supervisor=supervise-daemon' >>/etc/init.d/web
echo 'command_background=yes; extra_started_commands=reload; reload() { :; }' >>/etc/init.d/plain
echo 'start_pre() { eerror "no configuration"; return 1; }' >>/etc/init.d/bad
echo 'supervisor=supervise-daemon retry=TERM/600 command=/usr/bin/env' >>/etc/init.d/deaf
echo 'command_args="--ignore-signal=TERM sleep 100001"' >>/etc/init.d/deaf
chmod +x /etc/init.d/web /etc/init.d/plain /etc/init.d/bad /etc/init.d/deaf
openrc sysinit >/dev/null 2>&1
openrc default >/dev/null 2>&1
rc-update add web boot >/dev/null
echo ready
# the first process buries those whose parent has ended
while sleep 0.1; do :; done
