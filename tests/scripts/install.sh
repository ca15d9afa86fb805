#!/bin/sh
# Installs refloat in every way that it is handed out, each on a clean root file system, and does there what a newcomer does:
# lists the runbooks in an empty folder, then checks and runs one.
#
# Usage: install.sh [static|bundle|image|deb|path|git|package]...    the first four, unless some are named
# They hold the release build, or with PROFILE=dist the one for packages; `git` and `package` compile their own.
# The last four also recover the cluster of the demo.
#
# Debian's root has what the package depends on and recommends, and nothing else. It stays in the build folder. The static
# program has a root with busybox alone, without a C library. That stands for Alpine, whose own root is not fetched. No root
# has a network, but where apt gets what the tutorial needs.
set -eu
cd "$(dirname "$0")/../.."
sh tests/scripts/packages.sh install
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin:/usr/local/sbin:/usr/sbin:/sbin
[ "$(id -u)" = 0 ] || {
    echo "Only root can make these file systems." >&2
    exit 1
}

mkdir -p "${CARGO_TARGET_DIR:=target}/install"
CARGO_TARGET_DIR=$(realpath "$CARGO_TARGET_DIR")
export CARGO_TARGET_DIR PROFILE="${PROFILE:-release}"
dist=$CARGO_TARGET_DIR/$PROFILE
work=$CARGO_TARGET_DIR/install
version=$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -n 1)
commit=$(git log -1 --abbrev=9 --format='%h %cs')

dir=$(mktemp -d "${TMPDIR:-/tmp}/refloat-install.XXXXXX")
trap 'rm -rf "$dir"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

say() { printf '\n== %s\n' "$*"; }

inside() { # ROOT COMMAND...: in that file system, with nothing of this machine but its kernel and devices
    enter --net "$@"
}

enter() { # NAMESPACE ROOT COMMAND...: the same, with this namespace of its own
    namespace=$1
    shift
    # shellcheck disable=SC2016  # another shell's
    unshare --mount --pid --fork "$namespace" sh -ec '
        root=$1
        shift
        ip link set lo up
        mount --bind "$root" "$root"
        mount -t proc proc "$root/proc"
        mount -t sysfs sysfs "$root/sys"
        mount --rbind /dev "$root/dev"
        mount -t tmpfs tmpfs "$root/tmp"
        # not chroot: who enters the namespaces of a lab comes out at the root of all mounts
        cd "$root"
        pivot_root . .
        umount -l .
        cd /
        exec env -i HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
    ' sh "$@"
}

# The first minutes, in the folder of a first runbook: $1 is what the version is to say.
mkdir -p "$dir/new/runbooks/first"
cat >"$dir/new/runbooks/first/greet.yaml" <<'END'
runbook: first/greet
risk: reversible
vars:
  file: { type: path, default: /tmp/greeting }
steps:
  - { id: greet, hosts: all, run: "echo hello >{{vars.file}}", undo: none, why: it is only a greeting }
END
echo 'inventory: here
hosts: { here: { connect: { via: local } } }' >"$dir/new/here.yaml"
cat >"$dir/new/try.sh" <<'END'
set -eu
refloat --version
[ "$(refloat --version)" = "refloat $1" ]
mkdir /tmp/empty
(cd /tmp/empty && refloat runbooks) >/tmp/listed
grep '^consul/quorum-loss ' /tmp/listed
refloat test consul/server
refloat check first/greet -i here.yaml
refloat run first/greet -i here.yaml
[ "$(cat /tmp/greeting)" = hello ]
END

debian() { # NAME: a clean root of this machine's release
    needed=$(sed -n 's/^Depends: @LIBRARIES@, //p; s/^Recommends: //p' packaging/debian/control | tr -d ' ' | paste -sd ,)
    base=$work/debian-$(echo "$needed" | cksum | cut -d ' ' -f 1)
    if [ ! -e "$base/made" ]; then
        say "Debian with $needed" >&2
        rm -rf "$base"
        # shellcheck disable=SC1091
        debootstrap --variant=minbase --include="$needed" "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$base" \
            >"$dir/debootstrap.log" 2>&1 || {
            tail -n 30 "$dir/debootstrap.log" >&2
            exit 1
        }
        rm -rf "$base"/var/cache/apt/archives/*.deb "$base"/var/lib/apt/lists/*
        touch "$base/made"
    fi
    cp -a "$base" "$dir/$1"
}

bare() { # NAME: a root with busybox alone
    for folder in bin dev etc proc root sys tmp usr/local/bin; do mkdir -p "$dir/$1/$folder"; done
    cp "$(command -v busybox)" "$dir/$1/bin/busybox"
    chroot "$dir/$1" /bin/busybox --install -s /bin
    echo '127.0.0.1 localhost here.example' >"$dir/$1/etc/hosts"
}

try() { # ROOT VERSION
    cp -r "$dir/new" "$dir/$1/root/"
    # shellcheck disable=SC2016
    inside "$dir/$1" sh -c 'cd /root/new && sh try.sh "$1"' sh "$2"
}

# What `refloat doctor` says is missing. For this alone, a root has the network of this machine.
get_missing() { # ROOT
    # no service is started for it
    printf '#!/bin/sh\nexit 101\n' >"$1/usr/sbin/policy-rc.d"
    chmod 755 "$1/usr/sbin/policy-rc.d"
    # shellcheck disable=SC2016
    enter --uts "$1" sh -ec '
        refloat doctor | tee /tmp/doctor
        export DEBIAN_FRONTEND=noninteractive
        apt-get -qq -o Acquire::Retries=3 update
        $(sed -n "s/^  apt-get install /&--yes /p" /tmp/doctor) >/tmp/log 2>&1 || { cat /tmp/log; exit 1; }
        refloat doctor'
}

# The libraries are built, and cargo takes the sources of all ways for the same: each is to build its own.
own_build() {
    cargo clean --quiet --target-dir "$work" --release --workspace
}

build_path() {
    cargo install --force --locked --path . --root "$work/path"
}

build_git() {
    own_build
    cargo install --force --locked --target-dir "$work" --git "file://$PWD" --rev "$(git rev-parse HEAD)" --root "$work/git" refloat
    own_build
}

build_package() {
    cargo package --workspace --exclude refloat-simulation --locked --no-verify --allow-dirty
    own_build
    # the unpacked crates stand in for the registry
    echo '[patch.crates-io]' >"$dir/patch.toml"
    for crate in "$CARGO_TARGET_DIR"/package/refloat*-"$version".crate; do
        tar -xzf "$crate" -C "$dir"
        name=$(basename "$crate" "-$version.crate")
        [ "$name" = refloat ] || echo "$name.path = '$dir/$name-$version'" >>"$dir/patch.toml"
    done
    cargo install --force --locked --config "$dir/patch.toml" --target-dir "$work" --path "$dir/refloat-$version" --root "$work/package"
    own_build
}

try_path() {
    REFLOAT_BIN=$work/path/bin/refloat sh tests/scripts/demo.sh
}

try_git() {
    debian git
    cp "$work/git/bin/refloat" "$dir/git/usr/local/bin/"
    try git "$version ($commit)"
    REFLOAT_BIN=$work/git/bin/refloat sh tests/scripts/demo.sh
}

try_package() {
    debian package
    cp "$work/package/bin/refloat" "$dir/package/usr/local/bin/"
    try package "$version (${commit% *})"
    REFLOAT_BIN=$work/package/bin/refloat sh tests/scripts/demo.sh
}

try_deb() {
    debian deb
    cp "$dist/refloat.deb" "$dir/deb/root/"
    inside "$dir/deb" dpkg --install /root/refloat.deb
    try deb "$version ($commit)"
    REFLOAT_BIN=$dir/deb/usr/bin/refloat sh tests/scripts/demo.sh

    say "deb: the nightly check is off, and works as its user and in its environment"
    # shellcheck disable=SC2016
    inside "$dir/deb" sh -ec '
        ls /usr/share/man/man1/refloat-run.1.gz /usr/share/bash-completion/completions/refloat
        ls /usr/lib/systemd/system/refloat-check.timer
        [ ! -e /etc/systemd/system/timers.target.wants/refloat-check.timer ]
        cp /root/new/here.yaml /etc/refloat/inventory.yaml
        cp -r /root/new/runbooks/first /etc/refloat/runbooks/
        . /etc/refloat/check.env
        cd /etc/refloat
        # shellcheck disable=SC2086
        setpriv --reuid refloat --regid refloat --clear-groups env -i PATH="$PATH" HOME=/var/lib/refloat SHELL=/bin/sh \
            REFLOAT_STATE=/var/lib/refloat refloat check -i inventory.yaml --since-last $OPTIONS $RUNBOOKS'

    say "deb: the tutorial, with the packages that it names"
    get_missing "$dir/deb"
    cp tests/scripts/follow.sh "$dir/deb/root/"
    inside "$dir/deb" sh -ec 'mkdir /root/tutorial; cd /root/tutorial; sh /root/follow.sh /usr/share/doc/refloat/docs/getting-started.md'

    say "deb: removed"
    inside "$dir/deb" sh -ec 'dpkg --purge refloat; [ ! -e /var/lib/refloat ]; [ ! -e /etc/refloat/check.env ]'
}

try_static() {
    bare static
    cp "$dist/refloat-static" "$dir/static/usr/local/bin/refloat"
    try static "$version ($commit)"
    # the C library is in the program: it finds names without one
    inside "$dir/static" sh -ec '
        cd /tmp
        echo "found by its name" >page
        httpd -p 127.0.0.1:8000 -h /tmp
        echo "runbook: first/name
risk: reversible
steps:
  - { id: ask, hosts: controller, gather: { page: { http: \"http://here.example:8000/page\" } } }
  - { id: keep, hosts: controller, file: { path: /root/kept, content: \"{{outputs.ask.page}}\" } }" >name.yaml
        echo "inventory: here
hosts: { here: { connect: { via: local } } }" >here.yaml
        refloat run name.yaml -i here.yaml
        grep "found by its name" /root/kept'
}

# shellcheck disable=SC2016  # another shell's
try_bundle() {
    bare bundle
    (cd "$dir/new" && "$dist/refloat-static" bundle "$dir/bundle/root/refloat.tar.gz" -i here.yaml)
    inside "$dir/bundle" sh -ec '
        cd /tmp
        tar xzf /root/refloat.tar.gz
        cd refloat
        cat README
        ./refloat runbooks | grep "^first/greet "
        ./refloat check first/greet -i inventory
        ./refloat run first/greet -i inventory
        [ "$(cat /tmp/greeting)" = hello ]'
}

try_image() {
    debian image
    # storage of its own, and no limit that a container may not raise where this runs
    printf '[containers]\ndefault_ulimits = ["nofile=20000:20000", "nproc=20000:20000"]\nlog_driver = "k8s-file"\n' \
        >"$dir/containers.conf"
    export CONTAINERS_CONF="$dir/containers.conf" BUILDAH_ISOLATION=chroot
    podman="podman --runtime runc --cgroup-manager cgroupfs --events-backend file"
    podman="$podman --root $dir/store --runroot $dir/rundir --tmpdir $dir/podman-tmp"
    tar -C "$dir/image" -c . | $podman import --quiet - localhost/base:latest >/dev/null
    BASE=localhost/base:latest PODMAN=$podman sh packaging/build.sh image

    run="$podman run --rm -v $dir/new:/data"
    $run --network none --entrypoint sh localhost/refloat try.sh "$version ($commit)"

    say "image: a host that opens to the mounted agent, and is known by the mounted file"
    lab="$dist/refloat-static lab --dir $dir/lab"
    trap '$lab down || :; kill "$SSH_AGENT_PID"; rm -rf "$dir"' EXIT
    eval "$(ssh-agent -a "$dir/agent")"
    $lab up 1 --bare --loopback
    ssh-add -q "$dir/lab/id"
    mkdir "$dir/ssh"
    cp "$dir/lab/known_hosts" "$dir/ssh/"
    {
        sed 's/ssh_config: ssh_config, //' "$dir/lab/inventory.yaml"
        echo "vars: { file: $dir/greeting }"
    } >"$dir/new/lab.yaml"
    $run --network host -v "$dir/ssh:/root/.ssh:ro" -v "$dir/agent:/run/ssh-agent" localhost/refloat \
        run first/greet -i lab.yaml
    [ "$(cat "$dir/greeting")" = hello ]
}

[ $# -gt 0 ] || set -- static bundle image deb
for built in $(printf '%s\n' "$@" | sed 's/bundle\|image/static/' | uniq); do
    say "build: $built"
    case $built in
        path | git | package) "build_$built" ;;
        *) sh packaging/build.sh "$built" ;;
    esac
done
times=''
for way in "$@"; do
    say "$way"
    begin=$(date +%s)
    "try_$way"
    rm -rf "${dir:?}/$way"
    times="$times$(printf '%-8s %5d s' "$way" $(($(date +%s) - begin)))
"
done
printf '\nInstalled and tried:\n%s' "$times"
