kit: etcd-kubeadm
description: etcd as kubeadm's static pod, with its certificates, on nodes without an API server; needs root
extends: kubernetes

programs:
  kubeadm: { help: "put kubeadm in PATH; conda-forge has it as kubernetes-node" }
  etcdctl: { package: etcd-client }
  etcdutl: { package: etcd-client }
  etcd-admin: { script: etcd-admin.sh }

groups:
  nodes: { count: 0 }          # a drill puts its members there too
  control: { count: 0 }
  etcd: { prefix: etcd, required: true }
settings:
  in_image: [ etcd, etcdctl, etcdutl ]

values:
  ca:
    output: public
    run: |
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=etcd-ca -keyout ca.key \
        -addext keyUsage=keyCertSign,digitalSignature 2>/dev/null
  ca_key: { run: cat ca.key }

files:
  /etc/kubernetes/pki/etcd/ca.crt: { content: "{{values.ca}}\n" }
  /etc/kubernetes/pki/etcd/ca.key: { content: "{{values.ca_key}}\n", mode: "0600" }
  /etc/lab/etcd:               # the faults of its service
    mode: "0755"
    content: |
      #!/bin/sh
      [ "$1" = start ] || { sv -w 20 down kubelet; pkill -x etcd; pidwait -x etcd; }
      [ "$1" = stop ] || sv up kubelet
      exit 0
  /etc/kubernetes/kubeadm.yaml: { template: kubeadm.yaml.hbs }
  /etc/kubernetes/manifests/kube-apiserver.yaml:   # it only stands for one
    content: |
      apiVersion: v1
      kind: Pod
      metadata: { name: kube-apiserver, namespace: kube-system }
      spec: { hostNetwork: true, terminationGracePeriodSeconds: 1, containers: [ { name: api, image: "localhost/lab:1" } ] }

setup:
  etcd:
    title: starting etcd
    hosts: etcd
    run: |                     # the kubelet must not see the image that kubeadm names, or it would pull
      cd /etc/kubernetes
      for certificate in server peer healthcheck-client; do
        kubeadm init phase certs "etcd-$certificate" --config kubeadm.yaml
      done
      unshare --mount sh -ec 'mount -t tmpfs aside manifests
        kubeadm init phase etcd local --config kubeadm.yaml
        cp manifests/etcd.yaml /var/tmp'
      sed -i -e 's,image: .*,image: localhost/lab:1,' -e '/--feature-gates\|--watch-progress/d' /var/tmp/etcd.yaml
      mv /var/tmp/etcd.yaml manifests/
  leader: { title: waiting for an etcd leader, hosts: etcd, timeout: 3m, until: sleep 1; etcd-admin get ready }

data: { path: /var/lib/etcd, service: etcd }
