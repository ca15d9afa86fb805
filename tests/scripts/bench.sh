#!/bin/sh
# `make bench`: refloat, an unguarded floor and its peers side by side on a farm of real sshds. The peers are installed
# into target/peers; where that fails the others are measured without them, and the table says so. What takes part is in
# benches/side_by_side. ROUNDS is 5 if it is not given; ONLY names workloads, or is `clusters`, `copy`, `diagnose`,
# `diagnose-large`, `large`, `outage` or `slow-link`; WHO names contenders; PROFILE=release measures the build of
# `cargo install` in place of `dist`.
set -eu
profile=${PROFILE:-dist}
cd "$(dirname "$0")/../.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
sh tests/scripts/packages.sh bench
copy() { python3 -B benches/copy_file.py "${CARGO_TARGET_DIR:-target}/$profile/refloat" --rounds "${ROUNDS:-5}"; }
clusters() { python3 -B benches/clusters.py "${CARGO_TARGET_DIR:-target}/$profile/refloat"; }
outage() { python3 -B benches/outage.py "${CARGO_TARGET_DIR:-target}/$profile/refloat" --rounds "${ROUNDS:-5}"; }
slow_link() { python3 -B benches/slow_link.py "${CARGO_TARGET_DIR:-target}/$profile/refloat"; }
diagnose() { with_programs diagnose; }
large() { with_programs large; }
diagnose_large() {
    # nftables counts the bytes
    sh tests/scripts/packages.sh outages
    with_programs diagnose_large
}
with_programs() (
    variables=$(sh tests/scripts/programs.sh etcd-3.5 nomad vault-2.0)
    eval "$variables"
    python3 -B "benches/$1.py" "${CARGO_TARGET_DIR:-target}/$profile/refloat" --rounds "${ROUNDS:-5}"
)
case ${ONLY-} in
    clusters | copy | diagnose | diagnose-large | large | outage | slow-link)
        cargo build --profile "$profile" --locked
        "$(echo "$ONLY" | tr - _)"
        exit
        ;;
esac
if [ ! -x target/peers/bin/pyinfra ] || [ ! -x target/peers/bin/ansible-playbook ]; then
    echo "Installing the peers, pyinfra and ansible-core, into target/peers"
    mkdir -p target
    if ! { python3 -m venv target/peers && target/peers/bin/pip install --quiet pyinfra==3.10.0 ansible-core==2.19.14; }; then
        echo "The peers cannot be installed: measuring without them" >&2
    fi
fi
# nothing is built while it measures
cargo bench --profile "$profile" --locked --bench side_by_side --no-run
[ -n "${ONLY-}" ] || python3 -B benches/report.py "${CARGO_TARGET_DIR:-target}/$profile/refloat"
[ -n "${ONLY-}" ] || outage
[ -n "${ONLY-}" ] || diagnose
[ -n "${ONLY-}" ] || large
[ -n "${ONLY-}" ] || diagnose_large
[ -n "${ONLY-}" ] || slow_link
[ -n "${ONLY-}" ] || copy
[ -n "${ONLY-}" ] || clusters
cargo bench --profile "$profile" --locked --bench side_by_side -- --rounds "${ROUNDS:-5}" ${ONLY:+--only "$ONLY"} ${WHO:+--who "$WHO"}
[ -z "${ONLY-}" ] || exit 0
python3 -B benches/history.py "${CARGO_TARGET_DIR:-target}/$profile/refloat"
python3 -B benches/serve.py "${CARGO_TARGET_DIR:-target}/$profile/refloat"
exec sh benches/instructions.sh "${CARGO_TARGET_DIR:-target}/$profile/refloat"
