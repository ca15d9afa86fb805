part: etcd/proof
description: The end of every recovery. The hosts of `serving` vote at their addresses, and each takes a write.
needs: { parts: [ etcd/ready ], targets: [ serving ] }

steps:
  - id: proof
    title: Check that each member takes a write
    hosts: serving
    steps:
      - id: answers
        title: Does it serve?
        wait:
          within: "{{params.patience}}"
          every: 2s
          until:
            command: etcdctl get refloat/canary
            timeout: 30s
            message: "it serves no client: `refloat diagnose` says why"
      - id: write
        title: Write a key, and read it back
        why: A cluster that refuses writes still answers reads. The keys belong to refloat, and stay.
        run: { command: "etcdctl put refloat/canary/{{host.name}} {{run.id}}", idempotent: true }
        retry: { attempts: 5, delay: 2s }
        undo: none
        verify:
          command: etcdctl get refloat/canary/{{host.name}} --print-value-only
          that: result.value == run.id
          timeout: 30s
          within: 30s
      - id: votes
        title: Does it vote, at its real address?
        require:
          command: etcdctl member list -w json
          parse: json
          timeout: 30s
          within: 30s
          that: result.value.members.any(m => same_set(m.peerURLs, outputs.peer.urls) and m?.isLearner != true)
          message: it is no voter at {{join(outputs.peer.urls)}}; see `refloat diagnose`
      - id: together
        title: Does it have what was written through the first?
        require:
          command: etcdctl get refloat/canary/{{targets.serving[0].name}} --print-value-only
          that: result.value == run.id
          timeout: 30s
          within: 30s
          message: these are two clusters; see `refloat diagnose`
