part: etcd/look
description: |
  Reads every member, stopped ones from their disks, asks `quorum`, and sorts them by what they need. The survey and
  every recovery begin with it, so they cannot disagree.

params:
  servers: { type: hosts, default: etcd, description: "All members of this cluster, also those that are down" }
  history: { type: host, optional: true, description: "If members have different histories: one whose data stays" }
  user: { type: string, default: root, description: "Where authentication is on: a user with the role root" }
  password: { type: secret, env: ETCDCTL_PASSWORD, optional: true, description: The password of that user }

defaults:
  give_up_after: 10s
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
    use: { runbook: etcd/server, params: { hosts: servers, table: false } }

  - id: reach
    pick:
      up: { from: servers, reachable: true, at_least: 0 }
      silent: { from: "servers:!up", at_least: 0 }
      seen: { from: up, where: empty(outputs.server.problem) or outputs.server.running, at_least: 0 }

  - id: see
    title: Read the state and the disk of each member
    hosts: servers
    when: host.name in targets.seen
    gather:
      live:
        command: { script: state.sh, args: [ "{{outputs.server.running}}", "{{outputs.server.listens}}" ] }
        parse: json
        timeout: 2m
      disk:
        etcd_log: { path: "{{outputs.server.data_dir}}", wal: "{{outputs.server.wal_dir}}" }
        value: known(result)
        timeout: 5m

  - id: ended
    title: Did its last start fail?
    hosts: servers
    when: [ host.name in targets.seen, not outputs.see.live.answers, not outputs.see.live.barred ]
    gather:
      failure:
        last_exit: { service: "{{outputs.server.service}}", log: "{{outputs.server.log}}" }
        value: result if result.error == null and result.failed else null

  - id: own
    hosts: servers
    run_on: controller         # also for those that cannot be reached
    steps:
      - id: exit
        set:
          reason: >-
            {{"" if empty(outputs.ended.failure) else outputs.ended.failure.reason
            ?? last(outputs.ended.failure.lines) ?? "it has ended with an error"}}
      - id: copy
        set:
          works: "{{outputs.see.live?.works == true}}"
          members: >-
            {{(outputs.see.disk?.members ?? []) if empty(outputs.see.live?.members) else outputs.see.live.members}}
          crash: >-            # the disk and the data show whether these causes are still there
            {{"" if outputs.exit.reason.matches("no space left|already been bootstrapped|not a directory")
            else outputs.exit.reason}}
          state: >-            # etcd reads more of its database than refloat. Data that never ran is not to blame
            {{"read" if outputs.see.live?.works == true
            else "damaged" if outputs.see.disk?.started == true and outputs.exit.reason.matches(concat(
            "crc mismatch|invalid database|checksum error|find database snapshot|freepages|invalid page|already freed|",
            "file size too small|error: fault|tocommit|fault address|failed to unmarshal|assertion failed"))
            else outputs.see.disk?.state ?? "unknown"}}
      - id: kin
        set:
          voters: '{{outputs.copy.members.filter(m => not m.learner).map(m => m.id).join("+")}}'
          hosts: >-            # those that have data of its cluster, or the URL of one of its members
            {{targets.servers.filter(h => h.outputs.see.disk?.cluster == (outputs.see.disk?.cluster ?? "none")
            or outputs.copy.members.any(m => m.urls[0] in h.outputs.server.peer_url.split(","))).map(h => h.name)}}
      - id: config
        for_each: outputs.copy.members
        set: { server: { id: "{{item.id}}", address: '{{item.urls[0].split("/")[2]}}', voter: "{{not item.learner}}" } }

  - id: ours
    title: Which hosts are of this cluster, and who has a copy of its data?
    pick:
      outsiders:               # proxies, and members of another cluster that shares no host with a larger one
        from: up
        where: >-
          targets.seen.all(h => h.outputs.copy.members.all(m => m.name != host.name
          and not m.urls[0].contains(concat("/", host.address, ":")))) if outputs.server.proxy
          else len(outputs.copy.members) > 1 and targets.seen.any(h => len(h.outputs.kin.hosts) > len(outputs.kin.hosts)
          and h.outputs.kin.hosts.all(name => name not in outputs.kin.hosts))
        at_least: 0
      unmanaged: { from: "up:!outsiders", where: not empty(outputs.server.problem), at_least: 0 }
      known: { from: "seen:!outsiders", where: empty(outputs.server.problem) or outputs.copy.works, at_least: 0 }
      led: { from: known, where: outputs.copy.works, at_least: 0 }
      unread: { from: known, where: outputs.see.disk.state == "unknown", at_least: 0 }
      copies: { from: known, where: outputs.copy.state == "read", at_least: 0 }
      anchor:                  # the list of members in which hosts are looked up
        from: copies
        highest:
          - 1 if host.name in targets.history else 0
          - len(outputs.see.live.members)
          - outputs.see.disk.term ?? 0
          - outputs.see.disk.index ?? 0
        at_least: 0

  - id: list
    set:
      members: "{{first(targets.anchor.map(h => h.outputs.copy.members)) ?? []}}"
      unclaimed: >-
        {{(first(targets.anchor.map(h => h.outputs.copy.members)) ?? [])
        .filter(m => m.id not in targets.copies.map(h => h.outputs.see.disk.member))}}

  - id: in-cluster
    title: Find each host among the members
    hosts: servers
    run_on: controller
    steps:
      - id: listed
        set:                   # etcd knows a member by its ID, whatever its address is now
          entry: >-
            {{null if host.name in targets.outsiders
            else outputs.list.members.find(m => host.name in targets.copies and m.id == outputs.see.disk.member)
            ?? outputs.list.unclaimed.find(m => m.name == outputs.server.name)
            ?? outputs.list.unclaimed.find(m => m.urls[0] in outputs.server.peer_url.split(",")
            or (host.name in targets.silent and m.urls[0].contains(concat("/", host.address, ":"))))}}

  - id: lookup
    title: Does the address that the cluster has still lead to the member?
    why: After `etcdctl member update`, the settings often keep an old one.
    hosts: servers
    when:
      - host.name in targets.known and not empty(outputs.listed.entry)
      - not same_set(outputs.listed.entry.urls, outputs.server.peer_url.split(","))
    env: { URL: "{{outputs.listed.entry.urls[0]}}", LISTENS: "{{outputs.server.listens}}" }
    gather:
      leads_here:
        command: |
          name=${URL#*//}
          for ip in $(getent ahosts "$(echo "${name%:*}" | tr -d '[]')" | cut -d' ' -f1); do
            for at in "$ip" "[$ip]" 0.0.0.0 '[::]' "${name%:*}"; do
              case ,$LISTENS, in *,"${URL%%:*}://$at:${URL##*:}",*) echo "$ip" ;; esac
            done
          done
        parse: lines
        value: result.value.any(ip => ip in outputs.server.addresses or ip.starts_with("127."))
        timeout: 1m

  - id: peers
    title: Where is each host reached?
    hosts: servers
    run_on: controller
    steps:
      - id: peer
        set:
          urls: >-
            {{outputs.server.peer_url.split(",") if empty(outputs.listed.entry) or outputs.lookup.leads_here == false
            else outputs.listed.entry.urls}}
      - id: port
        set:
          address: '{{outputs.peer.urls[0].split("/")[2]}}'
          client: '{{first(outputs.server.advertised.split(",").map(url => last(url.split("//")).replace("/", "")))}}'

  - id: ports
    title: Who reaches whom, and do all have the same data?
    hosts: servers
    when: host.name in targets.known
    env:
      REVISION: "{{max(targets.known.map(h => h.outputs.see.live.revision)) if outputs.copy.works else null}}"
    gather:
      seen:
        command:
          script: reach.sh
          args:
            - "3"
            - >-
              {{union(targets.servers.minus(targets.outsiders).map(h => h.outputs.port.address),
              targets.led.map(h => h.outputs.port.client),
              outputs.list.unclaimed.map(m => m.urls[0].split("/")[2])).join(" ")}}
        parse: json
        timeout: 1m
      hashes:                  # after a consistent read, a member has every revision that another had before
        # refloat: allow(hidden-exit-code) the errors of `etcdctl` are answers
        command: |
          [ "${REVISION:-0}" != 0 ] && etcdctl get refloat/canary >/dev/null || exit 0
          etcdctl --command-timeout 40s endpoint hashkv --rev "$REVISION" -w json 2>&1 | sed -nE \
            -e 's/.*"hash":([0-9]*)(,"compact_revision":(-?[0-9]*))?.*/current=yes|since\3=\1/p' \
            -e 's/.*future revision.*/current=no/p; s/.*been compacted.*/current=yes/p' | tr '|' '\n' | grep . ||
            echo hashed=no
        parse: kv
        timeout: 1m

  - id: readings
    hosts: servers
    run_on: controller
    steps:
      - id: history
        set:
          marks:
            cluster: "{{outputs.see.disk?.cluster if host.name in targets.copies else null}}"
            voters: "{{outputs.kin.voters if outputs.copy.works else null}}"
            entry: >-          # an early one, which tells two histories with one cluster ID apart
              {{outputs.see.disk.mark if host.name in targets.copies
              and targets.anchor.one.outputs.see.disk.mark_at == (outputs.see.disk.mark_at ?? -1) else null}}
          cramped: >-          # a host that must join needs room for a WAL
            {{host.name in targets.known
            and outputs.server.free_bytes < size("150MiB" if outputs.copy.state in ["empty", "damaged"] else "1MiB")}}
          successor: >-        # a member whose disk hangs does not learn of a new leader
            {{targets.led.find(h => h.outputs.see.disk.cluster == outputs.see.disk.cluster)?.outputs.see.live.leader
            if outputs.see.live?.serves == "hung" else null}}
          askers: "{{targets.led.filter(h => h.name != host.name).map(h => h.outputs.ports.seen)}}"
      - id: reading
        set:
          name: "{{host.name}}"
          role: >-             # beside three or five voters, one more vote would make up for no further failure
            {{"outsider" if host.name in targets.outsiders else "observer" if outputs.listed.entry?.learner == true
            and len(targets.servers.minus(targets.outsiders).filter(h => h.outputs.listed.entry?.learner != true))
            in [3, 5, 7] else "server"}}
          state: >-            # without a leader, a member that has just started answers only on its peer port
            {{"silent" if host.name in targets.silent else "running" if outputs.see.live?.answers == true
            else "hung" if host.name not in targets.known or (outputs.see.live.barred and empty(outputs.server.expired))
            else "stopped" if not outputs.server.running or not empty(outputs.exit.reason)
            or outputs.port.address in outputs.ports.seen.refused
            else "hung" if outputs.see.live.frozen and host.name in targets.copies else "running"}}
          id: "{{(outputs.see.disk.member if host.name in targets.copies else null) ?? outputs.listed.entry?.id}}"
          address: "{{outputs.port.address}}"
          leader: >-           # without a login it may not tell; then it has the leader of its fellow voters
            {{outputs.history.successor if not empty(outputs.history.successor)
            else outputs.see.live?.leader if not outputs.copy.works or not outputs.see.live.closed
            else targets.led.find(h => h.outputs.kin.voters == outputs.kin.voters and not h.outputs.see.live.closed)
            ?.outputs.see.live.leader ?? (null if outputs.listed.entry?.learner == true else "unnamed")}}
          log:
            state: '{{outputs.copy.state if host.name in targets.known else "unknown"}}'
            term: "{{outputs.see.disk?.term}}"
            index: "{{outputs.see.disk?.index}}"
            applied: "{{outputs.see.disk?.commit}}"
            terms: "{{outputs.see.disk?.terms}}"
            servers: "{{outputs.config.server ?? []}}"
          marks: >-
            {{merge(outputs.history.marks, outputs.ports.hashes ?? outputs.history.marks,
            (outputs.see.disk?.marks if host.name in targets.copies else null) ?? outputs.history.marks)}}
          full: "{{outputs.history.cramped and not outputs.copy.works}}"   # etcd writes on into the room of its WAL
          obstacle: >-         # only a start tells whether an older error is mended
            {{"not_mounted" if outputs.server.unmounted
            else "not_managed" if host.name in targets.unmanaged and not (outputs.copy.works and outputs.server.kept)
            else null if host.name not in targets.known
            else "certificate" if outputs.see.live.barred or not empty(outputs.server.expired)
            else "file_access" if outputs.server.read_only
            or (host.name in targets.copies.minus(targets.led) and not empty(outputs.server.denied))
            else "damaged" if outputs.copy.works and empty(outputs.server.problem)
            and outputs.see.disk.state in ["empty", "damaged"]
            else "disk_full" if outputs.history.cramped and outputs.copy.works
            else "crash" if host.name in targets.copies and outputs.copy.crash != ""
            and (outputs.ended.failure?.age_seconds ?? 20) < 20
            else "requests_fail" if outputs.copy.works and not empty(outputs.history.askers)
            and outputs.history.askers.all(seen => outputs.port.client in union(seen.silent, seen.refused)) else null}}
          why: >-
            {{null if host.name in targets.outsiders
            else outputs.server.problem ?? outputs.server.expired ?? (null if host.name not in targets.known
            else outputs.see.disk.error ?? ("fenced" if outputs.see.disk.fenced else null) ?? outputs.see.disk.damage
            ?? concat(outputs.see.live.why, outputs.copy.crash))}}
          ports: "{{outputs.ports.seen}}"
          serves: "{{outputs.see.live?.serves}}"

  - id: quorum
    quorum:
      product: etcd
      servers: "{{targets.servers.map(h => h.outputs.reading)}}"
      moved_votes: with_unmoved
      history: "{{targets.anchor.find(h => h.name in targets.history or h.name in targets.led)?.name}}"

  - id: places
    title: Who is a member with its data, and what do the others need?
    pick:
      best: { from: copies, where: host.name == outputs.quorum.newest, at_least: 0 }
      foreign:                 # another cluster, or under the same ID one that began anew or was forced
        from: copies
        where: >-
          (host.name in outputs.quorum.are.ahead and not (outputs.quorum.leads and outputs.server.running))
          or targets.best.any(h => (outputs.copy.works and not h.outputs.copy.works)
          or keys(outputs.history.marks).any(key => len(unique([outputs.history.marks[key],
          h.outputs.history.marks[key]].filter(mark => not empty(mark)))) > 1))
        at_least: 0
      rivals:                  # all but those that a working cluster has left out, and that serve nobody
        from: foreign
        where: not outputs.quorum.leads or outputs.copy.works or not empty(outputs.listed.entry)
        at_least: 0
      intact: { from: "copies:!foreign", where: outputs.reading.id == (outputs.listed.entry?.id ?? ""), at_least: 0 }
      broken: { from: "known:!intact:!foreign:!unread", at_least: 0 }
      doubtful:                # etcd does not start with its files, but they may have the last writes
        from: broken
        where: >-
          outputs.see.disk.db == true if outputs.see.disk.index == null else host.name in outputs.quorum.force.gives_up
        at_least: 0
      holders: { from: intact, where: not outputs.listed.entry.learner, at_least: 0 }
      learners: { from: "intact:!holders", at_least: 0 }
      moved: { from: intact, where: outputs.lookup.leads_here == false, at_least: 0 }
      shut_out: { from: known, where: outputs.reading.obstacle == "file_access", at_least: 0 }
      full: { from: known, where: outputs.history.cramped, at_least: 0 }
      able: { from: "known:!shut_out:!full", where: host.name not in outputs.quorum.are.cut, at_least: 0 }
      returning:               # it needs a start, or the cluster needs its address
        from: able
        where: >-
          host.name in outputs.quorum.start.hosts or (host.name in targets.moved and (outputs.reading.state == "running"
          or host.name in union(outputs.quorum.join.hosts, outputs.quorum.readdress.hosts)))
        at_least: 0
      hub:                     # the member through which refloat works
        from: known
        highest:
          - 1 if host.name in targets.led and host.name in targets.holders else 0
          - 1 if host.name in union(outputs.quorum.are.electors, outputs.quorum.start.first) else 0
          - 0 if host.name not in targets.holders else 1 if host.name in targets.moved else 2
          - 1 if host.name == outputs.quorum.newest else 0
        at_least: 0
      locked:                  # without a leader, etcd cannot check a login
        from: intact
        where: >-
          outputs.see.live.denied or (not outputs.copy.works and true in [outputs.see.live.closed,
          outputs.see.disk.auth] and empty(params.password) and outputs.server.cert_user != "root")
        at_least: 0
      barred: { from: known, where: outputs.reading.obstacle == "certificate", at_least: 0 }

  - id: way
    set:
      members: "{{first(targets.best.map(h => h.outputs.copy.members)) ?? []}}"
      elects: >-               # there is a leader, or a start gives one
        {{outputs.quorum.leads
        or not empty(union(outputs.quorum.are.electors, outputs.quorum.start.hosts, outputs.quorum.readdress.hosts))}}
      over_quota: >-
        {{targets.led.any(h => "NOSPACE" in h.outputs.see.live.alarms
        or (h.outputs.server.quota > 0 and h.outputs.see.live.db_size >= h.outputs.server.quota))}}
