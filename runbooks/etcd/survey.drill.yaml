drill: etcd/survey
title: All members are stopped, and each has its settings in another form
runbook: etcd/survey
expect:
  outcome: ok
  changed: []
  outputs:
    state: outage
    returning: [ etcd-1, etcd-2, etcd-3 ]
    hosts: [ { voter: true, why: "" }, { voter: true, why: "" }, { voter: true, why: "moved from*" } ]

lab: { kit: etcd, hosts: &hosts { "etcd-[1:3]": { groups: [etcd] } } }

faults:
  - stop: { hosts: etcd, service: etcd }
  - run: { hosts: etcd, command: "mv /var/lib/etcd/default '/var/lib/etcd/my data'" }
  - run:
      hosts: etcd-1
      command: |
        printf '%s\r\n' '{ "name": "etcd-1", "peer-transport-security": { "auto-tls": false },' \
          '  "data-dir" : "/var/lib/etcd/my data" }' >/etc/etcd.json
        printf '%s\n' '#!/bin/sh' 'cd /etc' 'exec chpst -u etcd:etcd etcd --config-file=etcd.json' >/etc/sv/etcd/run
  - run:
      hosts: etcd-2
      command: |
        mkdir /etc/sv/etcd/env
        echo '/var/lib/etcd/my data' >/etc/sv/etcd/env/ETCD_DATA_DIR
        printf '%s\n' '#!/bin/sh' 'exec chpst -u etcd -e ./env etcd' >/etc/sv/etcd/run
  - run:
      hosts: etcd-3
      command: |
        printf '%s\n' '# BASE=/srv' "export BASE='/var/lib/etcd'  # here" \
          'MORE="--name etcd-3 --initial-advertise-peer-urls http://10.66.0.13:2390"' >/etc/etcd.conf
        printf '%s\n' '#!/bin/sh' '[ -r /etc/etcd.conf ] && . /etc/etcd.conf' \
          'exec chpst -u etcd etcd $MORE \' '  --data-dir "${BASE}/my data/"' >/etc/sv/etcd/run

variants:
  - name: systemd, with files that were saved on Windows
    lab: { kit: etcd-debian, systemd: true, hosts: *hosts }
    faults:
      - stop: { hosts: etcd, service: etcd }
      - run:
          hosts: etcd
          command: |
            mv /var/lib/etcd/default /var/lib/etcd/other
            sed -i '/^ExecStart=/ s/$/ $DAEMON_ARGS/' /etc/systemd/system/etcd.service
            systemctl daemon-reload
      - run: { hosts: etcd-1, command: "printf '  ETCD_DATA_DIR = /var/lib/etcd/other \\r\\n' >>/etc/default/etcd" }
      - run:
          hosts: etcd-2
          command: |
            printf '%s\r\n' '---' 'data-dir: "/var/lib/etcd/other"  # moved' >/etc/etcd.yml
            printf 'ETCD_CONFIG_FILE=/etc/etcd.yml\r\n' >>/etc/default/etcd
      - run:
          hosts: etcd-3
          command: |
            sed -i /INITIAL_ADVERTISE/d /etc/default/etcd
            flags='--data-dir /var/lib/etcd/other --initial-advertise-peer-urls=http://10.66.0.13:2390'
            printf 'DAEMON_ARGS="%s"\r\n' "$flags" >>/etc/default/etcd
