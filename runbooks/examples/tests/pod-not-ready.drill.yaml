drill: examples/pod-not-ready
title: A pod crashes; each variant looks at another pod
runbook: examples/pod-not-ready
params: { namespace: default, pod: crashes }
expect: { outcome: handed-over, step: crash }

lab: { kit: kubernetes, hosts: { node-1: { groups: [ nodes ] }, control-1: { groups: [ control ] } } }

setup:
  - id: pods
    hosts: control
    sudo: true
    env: { KUBECONFIG: /etc/kubernetes/kubeconfig }
    steps:
      - id: create
        run: |
          kubectl run crashes --image=localhost/lab:1 -- sh -c 'echo cannot reach the database; exit 1'
          kubectl run no-image --image=localhost/lab:2 --image-pull-policy=Never
          kubectl run no-node --image=localhost/lab:1 --overrides='{"spec": {"nodeSelector": {"disk": "none"}}}'
          kubectl run no-secret --image=localhost/lab:1 --override-type=json \
            --overrides='[{"op": "add", "path": "/spec/containers/0/envFrom", "value": [{"secretRef": {"name": "gone"}}]}]'
          kubectl run well --image=localhost/lab:1
      - id: settled
        wait:
          within: 3m
          until:
            command: kubectl get pods
            matches: '(?s)crashes +0/1 +(Error|Crash).*ErrImage.*Pending.*ConfigError.*well +1/1'

faults: []

variants:
  - { name: an image is missing, params: { pod: no-image }, expect: { outcome: handed-over, step: no-image } }
  - { name: no node fits, params: { pod: no-node }, expect: { outcome: handed-over, step: no-node } }
  - { name: a secret is missing, params: { pod: no-secret }, expect: { outcome: handed-over, step: no-config } }
  - { name: the pod is ready, params: { pod: well }, expect: { outcome: ok } }
  - { name: there is no such pod, params: { pod: gone }, expect: { outcome: handed-over, step: unread } }
