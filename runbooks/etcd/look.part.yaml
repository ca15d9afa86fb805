part: etcd/look
description: |
  Reads every member, stopped ones from their disks, and sorts them by what they need. The survey and every recovery
  begin with it, so they cannot disagree.

params:
  servers: { type: hosts, default: etcd, description: "All members of this cluster, also those that are down" }
  history: { type: host, optional: true, description: "If members have different histories: one whose data stays" }
  user: { type: string, default: root, description: "Where authentication is on: a user with the role root" }
  password: { type: secret, env: ETCDCTL_PASSWORD, optional: true, description: The password of that user }

defaults:
  sudo: true                   # etcd's data and keys belong to its own user
  env:                         # read from each member; null values are omitted
    PATH: "{{outputs.server.path}}"
    ETCDCTL_API: "3"
    ETCDCTL_ENDPOINTS: "{{outputs.server.client_url}}"
    ETCDCTL_CACERT: "{{outputs.server.ca}}"
    ETCDCTL_CERT: "{{outputs.server.cert}}"
    ETCDCTL_KEY: "{{outputs.server.key}}"
    ETCDCTL_INSECURE_SKIP_TLS_VERIFY: '{{"true" if empty(outputs.server.ca) else null}}'   # auto-tls has no CA
    ETCDCTL_USER: "{{null if empty(params.password) else params.user}}"
    ETCDCTL_PASSWORD: "{{params.password}}"

steps:
  - id: server
    title: Read the settings of the members
    hosts: servers
    use: { runbook: etcd/server, params: { table: false } }

  - id: reach
    pick:
      up: { from: servers, reachable: true, at_least: 0 }
      silent: { from: "servers:!up", at_least: 0 }
      known: { from: up, where: empty(outputs.server.problem), at_least: 0 }
      unknown: { from: "up:!known", at_least: 0 }

  - id: see
    title: Read the state and the disk of each member
    hosts: known
    gather:
      live:
        command:
          script: state.sh
          args:
            - "{{outputs.server.running}}"
            - "{{outputs.server.data_dir}}"
            - "{{outputs.server.log}}"
            - "{{outputs.server.certificates[0]}}"
            - "{{outputs.server.certificates[1]}}"
        parse: json
        timeout: 2m
      disk:
        command: { script: disk.sh, args: [ "{{outputs.server.data_dir}}", "{{outputs.server.wal_dir}}" ] }
        parse: json
        timeout: 5m

  - id: copy
    hosts: known
    set:                       # Raft compares logs by the term of the last entry, then by its index. -1: unknown
      rank: "{{(outputs.see.disk.term ?? 0) * 1000000000000 + (outputs.see.disk.index ?? -1)}}"
      members: "{{outputs.see.disk.members if empty(outputs.see.live.members) else outputs.see.live.members}}"
      votes: '{{outputs.see.disk.members.any(m => m.id == (outputs.see.disk.member ?? "") and not m.learner)}}'

  - id: copies
    title: Who has a usable copy of the data, and whose is the newest?
    pick:
      led: { from: known, where: outputs.see.live.works, at_least: 0 }
      full: { from: known, where: outputs.see.disk.free < size("1MiB"), at_least: 0 }
      copies:                  # the log says nothing of data that has never been started
        from: known
        where: >-
          outputs.see.live.works
          or (outputs.see.disk.state == "ok" and not (outputs.see.live.corrupt and outputs.see.disk.started))
        at_least: 0
      anchor:
        from: copies
        highest: [ 1 if host.name in targets.history else 0, len(outputs.see.live.members), outputs.copy.rank ]
        at_least: 0
      foreign:                 # another cluster, or one that began anew under the same ID
        from: "copies:!anchor"
        where: >-
          targets.anchor.map(h => h.outputs.see.disk).any(ours =>
          outputs.see.disk.cluster != ours.cluster
          or (ours.mark_at != null and outputs.see.disk.mark_at == ours.mark_at and outputs.see.disk.mark != ours.mark)
          or (not outputs.server.running and not empty(targets.led) and ours.index != null
          and (outputs.see.disk.term > ours.term or outputs.see.disk.commit > ours.index)))
        at_least: 0
      best:
        from: "copies:!foreign"
        highest:
          - 0 if empty(outputs.see.live.members) else 1
          - outputs.copy.rank
          - 1 if outputs.copy.votes else 0
          - outputs.see.disk.free
        at_least: 0

  - id: cluster
    set:
      members: "{{first(targets.best.map(h => h.outputs.copy.members)) ?? []}}"
      rank: "{{first(targets.best.map(h => h.outputs.copy.rank)) ?? -1}}"
      unclaimed: >-
        {{(first(targets.best.map(h => h.outputs.copy.members)) ?? [])
        .filter(m => m.id not in targets.copies.minus(targets.foreign).map(h => h.outputs.see.disk.member))}}

  - id: in-cluster
    title: Find each host among the members
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: listed
        set:                   # etcd knows a member by its ID, whatever its address is now
          entry: >-
            {{outputs.cluster.members.find(m => m.id == outputs.see.disk.member)
            if host.name in targets.copies and host.name not in targets.foreign
            else outputs.cluster.unclaimed.find(m => m.name == outputs.server.name)
            ?? outputs.cluster.unclaimed.find(m => m.urls[0] in outputs.server.peer_url.split(",")
            or (host.name in targets.silent and m.urls[0].contains(concat("/", host.address, ":"))))}}
      - id: peer
        set:                   # after `member update`, the settings may still have an address that the host has lost
          urls: >-
            {{outputs.listed.entry.urls if not empty(outputs.listed.entry) and (host.name in targets.silent
            or outputs.server.peer_url == "http://localhost:2380"
            or (outputs.server.addresses.any(a => outputs.listed.entry.urls[0].contains(concat("/", a, ":")))
            and not outputs.server.addresses.any(a => outputs.server.peer_url.contains(concat("/", a, ":")))))
            else outputs.server.peer_url.split(",")}}
      - id: port
        set: { address: '{{outputs.peer.urls[0].split("/")[2]}}' }

  - id: rest
    set:
      majority: "{{len(outputs.cluster.members.filter(m => not m.learner)) / 2 + 1}}"
      unlisted: >-
        {{outputs.cluster.members.filter(m => m.id not in targets.servers.map(h => h.outputs.listed.entry?.id))}}

  - id: ports
    title: Who reaches whom?
    hosts: known
    when: len(targets.led) < len(targets.servers) or not empty(outputs.rest.unlisted)
    gather:
      seen:
        command:
          script: reach.sh
          args:
            - "3"
            - '{{targets.servers.map(h => h.outputs.port.address).join(" ")}}'
            - '{{outputs.rest.unlisted.map(m => m.urls[0].split("/")[2]).join(" ")}}'
        parse: json
        timeout: 1m

  - id: places
    title: Who is a member with its data, and who has moved?
    pick:
      intact: { from: "copies:!foreign", where: not empty(outputs.listed.entry), at_least: 0 }
      broken: { from: "known:!intact:!foreign", at_least: 0 }
      holders: { from: intact, where: not outputs.listed.entry.learner, at_least: 0 }
      learners: { from: "intact:!holders", at_least: 0 }
      moved: { from: intact, where: "not same_set(outputs.listed.entry.urls, outputs.peer.urls)", at_least: 0 }
      alive:                   # only we cannot reach it
        from: silent
        where: targets.known.any(h => outputs.port.address in (h.outputs.ports.seen?.open ?? []))
        at_least: 0

  - id: links
    hosts: known
    set:
      near: >-
        {{targets.known.filter(h => h.name == host.name
        or (h.outputs.port.address not in (outputs.ports.seen?.silent ?? [])
        and outputs.port.address not in (h.outputs.ports.seen?.silent ?? []))).map(h => h.name)}}
      backers: >-              # who would vote for it. Two members that have both moved cannot talk
        {{targets.holders.filter(h => h.name == host.name or (h.outputs.copy.rank <= outputs.copy.rank
        and (h.name not in targets.moved or host.name not in targets.moved))).map(h => h.name)}}

  - id: sides
    title: Which side of the network counts?
    pick:
      hub:                     # the member through which refloat works
        from: known
        highest:
          - 2 if host.name in targets.led and host.name in targets.holders else 0 if host.name in targets.full else 1
          - len(targets.holders.filter(h => h.name in outputs.links.near and h.name not in targets.full))
          - 0 if host.name not in targets.holders else 1 if host.name in targets.moved else 2
          - 1 if outputs.see.live.leads else 0
          - outputs.copy.rank
        at_least: 0
      cut: { from: "known:!led", where: host.name not in targets.hub.one.outputs.links.near, at_least: 0 }
      able: { from: "known:!cut:!full", at_least: 0 }
      sleepers: { from: "intact:&able", where: not outputs.server.running, at_least: 0 }
      winners:                 # once all run that can
        from: "holders:&able"
        where: len(outputs.links.backers.filter(name => name in targets.able)) >= outputs.rest.majority
        at_least: 0
      doubtful:                # etcd does not start with its files, but they may have the last writes
        from: broken
        where: >-
          outputs.see.disk.state != "fenced"
          and (outputs.copy.rank > outputs.cluster.rank or (outputs.copy.rank == -1 and outputs.see.disk.db))
        at_least: 0
      locked: { from: "intact", where: outputs.see.live.denied, at_least: 0 }
      barred: { from: known, where: outputs.see.live.barred or outputs.see.live.expired, at_least: 0 }

  - id: way
    set:
      works: "{{targets.led.any(h => h.name not in targets.learners)}}"
      enough: "{{targets.holders.any(h => len(h.outputs.links.backers) >= outputs.rest.majority)}}"
      over_quota: >-
        {{targets.led.any(h => "NOSPACE" in h.outputs.see.live.alarms
        or (h.outputs.server.quota > 0 and h.outputs.see.live.db_size >= h.outputs.server.quota))}}
      strangers: >-            # members that the inventory lacks, and that may run
        {{outputs.rest.unlisted.filter(m => targets.known.any(h =>
        m.urls[0].split("/")[2] in (h.outputs.ports.seen?.not_down ?? [])))}}
