runbook: examples/pod-not-ready
title: Find out why a pod crashes or waits
description: Shows the events and logs of a pod in the current context of `kubectl`, and names the usual causes.
risk: read-only
alert:
  match: { alertname: [ KubePodCrashLooping, KubePodNotReady, KubeContainerWaiting ] }
  params: { namespace: labels.namespace, pod: labels.pod }
params:
  namespace: { type: string }
  pod: { type: string }
defaults:
  hosts: controller
  env: { NS: "{{params.namespace}}", POD: "pod/{{params.pod}}" }

steps:
  - id: see
    look:
      pod: kubectl -n "$NS" get "$POD" -o wide
      events: kubectl -n "$NS" events --for "$POD"
      log: kubectl -n "$NS" logs "$POD" --all-containers --tail=20
      log_before: kubectl -n "$NS" logs "$POD" --all-containers --tail=20 --previous
      ready: kubectl -n "$NS" get "$POD" -o jsonpath='{.status.conditions[?(@.type=="Ready")].status}'
      reasons: kubectl -n "$NS" get "$POD" -o jsonpath='{.status..reason}'
  - id: unread
    when: known(outputs.see.reasons) == null
    end: { as: handed-over, message: "The pod could not be read. Check its name, your context and your rights." }
  - id: no-node
    when: outputs.see.reasons.contains("Unschedulable")
    end: { as: handed-over, message: No node can take the pod. Its events say what it lacks. }
  - id: no-image
    when: outputs.see.reasons.contains("Image")
    end: { as: handed-over, message: "An image cannot be pulled. Check its name, its tag and the pull secret." }
  - id: no-config
    when: outputs.see.reasons.contains("CreateContainerConfigError")
    end: { as: handed-over, message: "A container cannot be set up. The events say why, such as a missing secret." }
  - id: no-memory
    when: outputs.see.reasons.contains("OOMKilled")
    end: { as: handed-over, message: A container was killed for lack of memory. Compare its use with its limit. }
  - id: crash
    when: outputs.see.reasons.matches('CrashLoopBackOff|\bError\b')
    end: { as: handed-over, message: A container has exited and was not meant to. Read the end of its logs. }
  - id: ready
    when: known(outputs.see.ready) == "True"
    end: { as: done, message: The pod is ready. }
  - id: other
    end: { as: handed-over, message: "None of the usual causes shows. Read the events, and check the readiness probe." }
