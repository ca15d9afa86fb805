runbook: examples/deployment-down
title: Restart or roll back a deployment that lacks pods
description: Works in the current context of `kubectl`. `undo` goes back to the revision before the present one.
risk: destructive
alert:
  match: { alertname: KubeDeploymentReplicasMismatch }
  params: { namespace: labels.namespace, deployment: labels.deployment }
params:
  namespace: { type: string }
  deployment: { type: string }
defaults:
  hosts: controller
  env: { NS: "{{params.namespace}}", APP: "deployment/{{params.deployment}}" }

steps:
  - id: lacks-pods
    symptom:
      command: kubectl -n "$NS" get "$APP" -o json
      parse: json
      that: (result.value.status?.availableReplicas ?? 0) < result.value.spec.replicas
      message: all its pods are available
  - id: before
    gather:
      version:
        command: &version >-
          kubectl -n "$NS" get "$APP"
          -o jsonpath='{.metadata.uid} {.metadata.annotations.deployment\.kubernetes\.io/revision}'
  - id: see
    look:
      context: kubectl config current-context
      pods: kubectl -n "$NS" get pods -o wide
      log: kubectl -n "$NS" logs "$APP" --all-containers --tail=20
      history: kubectl -n "$NS" rollout history "$APP"
  - id: what
    ask: { message: "What now?", values: [ restart, undo, escalate ] }
  - id: escalate
    when: outputs.what.answer == "escalate"
    end: { as: handed-over, message: "{{params.deployment}} lacks pods. Page the owner of {{params.namespace}}." }
  - id: unchanged              # after a colleague's undo, a second one would bring the bad revision back
    require:
      command: *version
      that: result.value == outputs.before.version
      message: the deployment has changed since it was shown
  - id: roll
    run: kubectl -n "$NS" rollout {{outputs.what.answer}} "$APP"
  - id: available
    wait: { within: 5m, until: { command: kubectl -n "$NS" rollout status "$APP" --timeout=5s } }
