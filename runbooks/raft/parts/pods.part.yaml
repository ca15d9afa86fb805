part: raft/pods
description: The vars that an inventory of pods gives. They are empty for other hosts.

vars:
  pod_state: { type: string, default: "", description: "`stopped` if its node works and its container does not run; else `listed`" }
  scale_up: { type: string, default: "", description: The command that brings back pods whose claims are left over }
