# shellcheck shell=sh
# The programs of etcd on this host, and the manifest of a kubelet that runs it. Argument: the program, if it is known.
set +e
[ -z "$1" ] || PATH=${1%/*}:$PATH
version=$([ -z "$1" ] || ! command -v etcdctl >/dev/null || "$1" --version | sed -n 's/^etcd Version: //p')
manifest=$(grep -Els '^ *(- *|component: *)"?(/.*/)?etcd"?[[:space:]]*$|^[ -]*image:.*/[a-z-]*etcd[:@]' \
  /etc/kubernetes/manifests/* /var/lib/rancher/rke2/agent/pod-manifests/* | head -n 1)
printf '%s\n' "path=$PATH" "version=$version" "manifest=$manifest"
