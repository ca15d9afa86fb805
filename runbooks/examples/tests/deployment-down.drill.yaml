drill: examples/deployment-down
title: The new revision of a deployment has no image
runbook: examples/deployment-down
params: { namespace: default, deployment: till }
answers: { what: undo }
expect: { outcome: ok, changed: [ roll ] }

lab: { kit: kubernetes, hosts: { node-1: { groups: [ nodes ] }, control-1: { groups: [ control ] } } }

setup:
  - id: deploy
    hosts: control
    sudo: true
    env: &admin { KUBECONFIG: /etc/kubernetes/kubeconfig }
    run: |
      kubectl create deployment till --image=localhost/lab:1 -- dumb-init sleep 9999
      kubectl patch deployment till --type=merge -p '{"spec": {"strategy": {"type": "Recreate", "rollingUpdate": null}}}'
      kubectl rollout status deployment/till --timeout=3m

faults:
  - &bad-release
    run:
      hosts: control
      command: kubectl --kubeconfig=/etc/kubernetes/kubeconfig set image deployment/till lab=localhost/lab:2
  - &down
    wait:
      hosts: control
      until: kubectl --kubeconfig=/etc/kubernetes/kubeconfig get pods | grep -E 'ErrImage|ImagePull'

verify:
  - id: good-revision
    hosts: control
    sudo: true
    env: *admin
    require: { command: kubectl get deployment till -o wide, matches: ' localhost/lab:1 ' }

variants:
  - name: a colleague rolls back while the question is open
    faults:
      - *bad-release
      - *down
      - after: what
        run:
          hosts: control
          command: |
            export KUBECONFIG=/etc/kubernetes/kubeconfig
            kubectl rollout undo deployment/till
            kubectl rollout status deployment/till
    expect: { outcome: refused, step: unchanged, changed: [] }

  - name: it is escalated
    answers: { what: escalate }
    expect: { outcome: handed-over, step: escalate, changed: [] }
    verify: []
