#!/bin/bash
# The first process of a host: mounts its file systems, waits for its network card, becomes its init.
# Its input and output lead to machine.sh.
set -eu
exec 3<&0 4>&1 </dev/null >&2
name=$1
cd "$REFLOAT_LAB_DIR"
read -r address < <(awk -v name="$name" '$1 == name { print $2 }' hosts.list)
mount --make-rprivate /
mount --rbind "disk/$name" "disk/$name"
bin=$PWD/bin
containers=$([ ! -e cgroups.list ] || echo yes)
walls=$(awk -v name="$name" '$1 == name { print $2 }' walls.list 2>/dev/null || true)
read_only=$(awk -v name="$name" '$1 == name { print $2 }' read-only.list 2>/dev/null || true)
cd "disk/$name"
for path in $read_only; do
    [ ! -e ".$path" ] || mount --bind -o ro ".$path" ".$path"
done
mount --rbind -o ro /usr usr
mkdir -p dev run tmp proc old opt/lab/bin
mount --rbind -o ro "$bin" opt/lab/bin
mount -t tmpfs -o mode=755 run run
mount -t tmpfs -o mode=1777 tmp tmp
mount -t tmpfs -o mode=755 dev dev
mkdir -p run/sshd run/lock run/runit dev/pts dev/shm
chmod 1777 dev/shm run/lock
for device in null zero full random urandom tty; do
    : >"dev/$device"
    mount --bind "/dev/$device" "dev/$device"
done
mount -t devpts -o newinstance,ptmxmode=0666,mode=620 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
for stream in stdin:0 stdout:1 stderr:2; do
    ln -s "/proc/self/fd/${stream#*:}" "dev/${stream%:*}"
done
mount -t proc proc proc
hostname "$name"
ip link set lo up
echo made >&4
read -r _ <&3
ip addr add "$address/16" dev eth0
ip link set eth0 up
ip route add default via "$REFLOAT_LAB_GATEWAY"
for other in $walls; do
    ip route replace unreachable "$other/32"
done
if [ "$REFLOAT_LAB_MODE" = user ]; then
    echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start
fi
# /proc contains settings of the machine, which a host must not change.
for path in proc/sys proc/sysrq-trigger; do
    [ -e "$path" ] || continue
    mount --bind "$path" "$path"
    mount -o remount,bind,ro "$path"
done
if [ -n "$containers" ]; then
    # these belong to the host's own network
    mount --bind proc/sys/net proc/sys/net
    mount -o remount,bind,rw proc/sys/net
fi
read -r boot <proc/sys/kernel/random/uuid
echo "$boot" >dev/.boot_id
mount --bind dev/.boot_id proc/sys/kernel/random/boot_id
if [ "$REFLOAT_LAB_CLASS" = systemd ] || [ -n "$containers" ]; then
    # mounted here and read-only: otherwise systemd would mount that of the machine, and write to it
    mount -t sysfs -o ro sysfs sys
    if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
        mount -t cgroup2 cgroup2 sys/fs/cgroup
    else
        mount -t tmpfs -o mode=755 cgroup sys/fs/cgroup
        mkdir sys/fs/cgroup/systemd sys/fs/cgroup/unified
        mount -t cgroup -o none,name=systemd cgroup sys/fs/cgroup/systemd
        mount -t cgroup2 cgroup2 sys/fs/cgroup/unified
        for controller in ${containers:+$(awk -F : '$2 != "" && $2 !~ /^name=/ { print $2 }' proc/self/cgroup)}; do
            mkdir "sys/fs/cgroup/$controller"
            mount -t cgroup -o "$controller" cgroup "sys/fs/cgroup/$controller"
            # `cpu,cpuacct` is also found by each name
            for one in ${controller//,/ }; do [ -e "sys/fs/cgroup/$one" ] || ln -s "$controller" "sys/fs/cgroup/$one"; done
        done
        mount -o remount,bind,ro sys/fs/cgroup
    fi
fi
pivot_root . old
cd /
umount -l /old
rmdir /old
[ -z "$containers" ] || mount --make-rshared /
echo booted >&4
exec 3<&- 4>&-
clean=(env -i PATH=/opt/lab/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 container=lab)
# Drops the capabilities by which a real root could change the machine's clock, kernel and hardware.
dropped=-sys_time,-sys_module,-sys_rawio
# a container has this one by default
[ -n "$containers" ] || dropped+=,-mknod
guard=(setpriv --bounding-set="$dropped")
case $REFLOAT_LAB_CLASS-$REFLOAT_LAB_MODE in
    systemd-root) exec "${clean[@]}" "${guard[@]}" /usr/lib/systemd/systemd --system --unit=lab.target --show-status=no --log-target=console ;;
    runit-root) exec "${clean[@]}" "${guard[@]}" /bin/bash /opt/lab/init ;;
    # sshd refuses to run as a fake root, so the single user of such a host is uid 1000
    *) exec "${clean[@]}" unshare -U --map-user=1000 --map-group=1000 /bin/bash /opt/lab/init ;;
esac
