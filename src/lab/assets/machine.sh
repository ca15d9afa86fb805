#!/bin/bash
# The hardware of a host: boots it, connects its network card, and boots it again when it reboots. The host has power
# for as long as this runs; SIGTERM cuts it. Runs in the lab's namespaces. Argument: the host.
# Closes its output after the first boot. In run/HOST: machine.pid, and init.pid while the host's root is in place.
set -eu
cd "$REFLOAT_LAB_DIR"
name=$1 run=run/$1 outer=
read -r index < <(awk -v name="$name" '$1 == name { print NR }' hosts.list)
card=v$index
# a fixed hardware address, as on real hosts: otherwise the other hosts would use the old one
printf -v mac '02:00:00:01:%02x:%02x' $((index / 256)) $((index % 256))
unshare=(unshare -n -m -p -u -i)

# Prints the cgroups below which the host gets its own. Those of version 1 lie below this process, so that its limits hold.
cgroups() {
    if [ -e cgroups.list ] && [ ! -e /sys/fs/cgroup/cgroup.controllers ]; then
        awk -F : '$2 != "" { sub(/^name=/, "", $2); print "/sys/fs/cgroup/" $2 $3 }' /proc/self/cgroup | tee -a cgroups.list
        echo /sys/fs/cgroup/unified
    elif [ -e cgroups.list ] || [ "$REFLOAT_LAB_CLASS" = systemd ]; then
        printf '%s\n' /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified
    fi
}
mapfile -t roots < <(cgroups)
[ ${#roots[@]} = 0 ] || unshare+=(-C)

find_init() {
    init=
    read -r init _ 2>/dev/null <"/proc/$outer/task/$outer/children" || :
}

boot() {
    (
        # Enters its own cgroup before the namespace is created, so that it becomes the host's root.
        for root in "${roots[@]}"; do
            [ -e "$root/cgroup.procs" ] || continue
            # a cgroup whose controllers an earlier boot has handed down takes no process
            find "$root/$REFLOAT_LAB_ID/$name" -depth -type d -delete 2>/dev/null || :
            mkdir -p "$root/$REFLOAT_LAB_ID/$name"
            # a cpuset of version 1 begins empty
            for file in {"$REFLOAT_LAB_ID","$REFLOAT_LAB_ID/$name"}/cpuset.{cpus,mems}; do
                [ ! -e "$root/cpuset.cpu_exclusive" ] || cat "$root/${file##*/}" >"$root/$file"
            done
            echo "$BASHPID" >"$root/$REFLOAT_LAB_ID/$name/cgroup.procs"
        done
        exec setsid "${unshare[@]}" --fork --kill-child=KILL bash script/host.sh "$name"
    ) <"$run/to-host" >"$run/from-host" &
    outer=$!
    exec 3>"$run/to-host" 4<"$run/from-host"
    read -r -t 120 _ <&4
    ip link add "$card" up master br0 type veth peer name eth0 address "$mac" netns "$outer"
    echo wired >&3
    read -r -t 120 _ <&4
    find_init
    echo "$init" >"$run/init.pid"
    exec 3>&- 4<&- >/dev/null
}

# The card goes first, so that the kernel cannot close connections or answer for the dead processes.
halt() {
    rm -f "$run/init.pid"
    ip link del "$card" 2>/dev/null || :
    [ -n "$outer" ] || return 0
    find_init
    kill -KILL "${init:-$outer}" 2>/dev/null || :
    wait "$outer" 2>/dev/null || :
}

trap 'halt; rm -f "$run/machine.pid"' EXIT
trap exit TERM
echo $$ >"$run/machine.pid"
mkfifo "$run/to-host" "$run/from-host"
while :; do
    boot
    status=0
    wait "$outer" 2>/dev/null || status=$?
    outer=
    # a reboot ends a PID namespace as SIGHUP would
    [ "$status" = 129 ] || exit 0
    halt
done
