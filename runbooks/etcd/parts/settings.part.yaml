part: etcd/settings
description: |
  Reads how etcd runs on the hosts that include it. A step `wanted` gives the `service` and the `data_dir` that are
  known already, or "". `outputs.setup.problem` says why refloat must leave a host alone, or is "".
needs: { steps: [ wanted ] }

steps:
  - id: read
    title: Read how etcd runs
    gather:
      it:
        settings:
          service: "{{outputs.wanted.service}}"
          program: etcd
          except: [ grpc-proxy, gateway start, "unix://refloat:" ]   # the last is what offline.sh starts
          files: &files [ -config-file, $ETCD_CONFIG_FILE ]
          files_only: true
          keys:
            name: [ -name, $ETCD_NAME, name ]
            initial_advertise_peer_urls:
              [ -initial-advertise-peer-urls, $ETCD_INITIAL_ADVERTISE_PEER_URLS, initial-advertise-peer-urls ]
            listen_peer_urls: [ -listen-peer-urls, $ETCD_LISTEN_PEER_URLS, listen-peer-urls ]
            advertise_client_urls: [ -advertise-client-urls, $ETCD_ADVERTISE_CLIENT_URLS, advertise-client-urls ]
            listen_client_urls: [ -listen-client-urls, $ETCD_LISTEN_CLIENT_URLS, listen-client-urls ]
            quota_backend_bytes: [ -quota-backend-bytes, $ETCD_QUOTA_BACKEND_BYTES, quota-backend-bytes ]
            max_request_bytes: [ -max-request-bytes, $ETCD_MAX_REQUEST_BYTES, max-request-bytes ]
            heartbeat_interval: [ -heartbeat-interval, $ETCD_HEARTBEAT_INTERVAL, heartbeat-interval ]
            election_timeout: [ -election-timeout, $ETCD_ELECTION_TIMEOUT, election-timeout ]
            peer_cert_allowed_cn: [ -peer-cert-allowed-cn, $ETCD_PEER_CERT_ALLOWED_CN ]
            peer_cert_allowed_hostname: [ -peer-cert-allowed-hostname, $ETCD_PEER_CERT_ALLOWED_HOSTNAME ]
          switches:
            force_new_cluster: &force [ -force-new-cluster, $ETCD_FORCE_NEW_CLUSTER, force-new-cluster ]
            client_cert_auth: [ -client-cert-auth, $ETCD_CLIENT_CERT_AUTH, client-transport-security.client-cert-auth ]
            peer_client_cert_auth:
              [ -peer-client-cert-auth, $ETCD_PEER_CLIENT_CERT_AUTH, peer-transport-security.client-cert-auth ]
            peer_auto_tls: [ -peer-auto-tls, $ETCD_PEER_AUTO_TLS, peer-transport-security.auto-tls ]
            peer_skip_client_san_verification:
              - -peer-skip-client-san-verification
              - $ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION
              - peer-transport-security.skip-client-san-verification
            experimental_peer_skip_client_san_verification:
              - -experimental-peer-skip-client-san-verification
              - $ETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION
              - experimental-peer-skip-client-san-verification
          paths:
            data_dir: [ -data-dir, $ETCD_DATA_DIR, data-dir ]
            wal_dir: [ -wal-dir, $ETCD_WAL_DIR, wal-dir ]
            cert_file: [ -cert-file, $ETCD_CERT_FILE, client-transport-security.cert-file ]
            key_file: [ -key-file, $ETCD_KEY_FILE, client-transport-security.key-file ]
            trusted_ca_file: [ -trusted-ca-file, $ETCD_TRUSTED_CA_FILE, client-transport-security.trusted-ca-file ]
            peer_cert_file: [ -peer-cert-file, $ETCD_PEER_CERT_FILE, peer-transport-security.cert-file ]
            peer_key_file: [ -peer-key-file, $ETCD_PEER_KEY_FILE, peer-transport-security.key-file ]
            peer_trusted_ca_file:
              [ -peer-trusted-ca-file, $ETCD_PEER_TRUSTED_CA_FILE, peer-transport-security.trusted-ca-file ]
            peer_client_cert_file:
              [ -peer-client-cert-file, $ETCD_PEER_CLIENT_CERT_FILE, peer-transport-security.client-cert-file ]
            peer_client_key_file:
              [ -peer-client-key-file, $ETCD_PEER_CLIENT_KEY_FILE, peer-transport-security.client-key-file ]

  - id: found
    set:                       # null if it is not known
      launch: "{{outputs.read.it.launch if outputs.read.it.launch.error == null else null}}"
      values: "{{outputs.read.it.values if outputs.read.it.error == null else null}}"
      data_dir: >-
        {{outputs.wanted.data_dir if outputs.wanted.data_dir != "" or outputs.read.it.error != null
        else outputs.read.it.values.data_dir ?? concat(outputs.read.it.launch.folder ?? "", "/",
        outputs.read.it.values.name ?? "default", ".etcd").replace("//", "/")}}

  - id: restart
    title: Would its next start force a new cluster?
    when: [ outputs.found.launch?.running == true, not empty(outputs.found.launch?.service) ]
    gather:
      forces:                  # null if only a start can tell
        settings:
          service: "{{outputs.found.launch?.service}}"
          program: etcd
          next_start: true
          files: *files
          files_only: true
          switches: { force: *force }
        value: result.values.force == true if result.error == null else null

  - id: tools
    title: Look for its programs
    gather:
      has:
        command:
          script: tools.sh
          args: [ '{{(outputs.found.launch?.program ?? "") if empty(outputs.found.launch?.container) else ""}}' ]
        parse: kv
        timeout: 1m

  - id: rivals
    title: Of several services, is this the one that runs, or else the one that is enabled?
    when: [ outputs.wanted.service == "", not empty(outputs.found.launch?.others) ]
    for_each: union(outputs.found.launch?.others ?? [], [outputs.found.launch?.service ?? ""]).minus([""])
    gather:
      doubt:
        service: "{{item}}"
        optional: true
        value: >-
          (result.state == "running") != (item == outputs.found.launch?.service) if outputs.found.launch?.running
          else (result.enabled == true) != (item == outputs.found.launch?.service)

  - id: volumes
    title: Read the volumes of its data
    when: [ not empty(outputs.found.values), outputs.found.launch?.found == true ]
    for_each: '[concat(outputs.found.data_dir, "/member"), outputs.found.values?.wal_dir].filter(path => path != null)'
    gather:
      all: { volume: { path: "{{item}}", user: "{{outputs.found.launch?.user}}" } }

  - id: disks
    set:
      fault: >-
        {{first((outputs.volumes.all ?? []).map(v =>
        concat("its volume cannot be read: ", v.error) if v.error != null
        else concat(v.unmounted, " is not mounted, and may have its data: mount it, or take it out of fstab or its ",
        "mount unit") if v.unmounted != null
        else concat(v.broken_link, " is a link to nothing, and may lead to its data: repair it, or delete it")
        if v.broken_link != null
        else "").filter(text => text != "")) ?? ""}}
      sound: "{{(outputs.volumes.all ?? []).filter(v => v.error == null)}}"

  - id: setup
    set:
      problem: >-
        {{#if outputs.tools.has.manifest != ""}}the kubelet runs it as a static pod, from
        {{outputs.tools.has.manifest}}{{else
        if empty(outputs.found.launch)}}its settings cannot be read: {{outputs.read.it.launch.error}}{{else
        if not empty(outputs.found.launch?.container)}}it runs in a container, or in a pod of a kubelet{{else
        if outputs.found.launch?.running == true and outputs.found.launch?.supervisor not in ["systemd", "runit",
        "openrc"]}}{{outputs.found.launch?.supervisor ?? outputs.found.launch?.parent ?? "no service"}} is in charge of
        its process {{outputs.found.launch?.pid ?? ""}}, and not systemd or runit{{else
        if outputs.found.launch?.found != true or (outputs.wanted.service != ""
        and outputs.wanted.service.replace(".service", "") != outputs.found.launch?.service)}}it has no service
        {{"etcd" if outputs.wanted.service == "" else outputs.wanted.service}} of systemd or runit that starts etcd:
        install or unmask it, or set etcd_service{{else
        if outputs.wanted.service == "" and (true in (outputs.rivals.doubt ?? [])
        or "" in (outputs.found.launch?.others ?? []))}}it has several members: name the service of one as etcd_service
        in the inventory{{else
        if (outputs.read.it.error ?? "").contains("only worked out")}}its service works out its settings when it starts:
        start it, and try again{{else
        if outputs.read.it.error != null}}its settings cannot be read: {{outputs.read.it.error}}{{else
        if outputs.disks.fault != ""}}{{outputs.disks.fault}}{{else
        if (outputs.restart.forces ?? outputs.found.values?.force_new_cluster) == true}}its settings have
        force-new-cluster, which splits a cluster at the next start: take that out{{else
        if outputs.tools.has.version == ""}}etcd or etcdctl is not installed{{/if}}
