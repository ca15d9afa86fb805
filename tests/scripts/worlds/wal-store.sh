#!/bin/bash
# Raft's log is in `raft/wal`, and there is no `raft/raft.db` (simulated, without segments)
# who: servers that were new with Consul 1.20 or later
# lab: systemd
# The lab's Consul is older and writes a raft.db. In its own eyes the folder `raft` is what is `raft/wal` to everybody else; it
# has the same snapshots, and gets a peers.json that is put into `raft`. Its database stands in for wal-meta.db. That is sound but
# lists no segments, so refloat takes the last entry from the API. The tests in src/facts/raft read segments.
raft=/var/lib/consul/raft
install -d -o consul -g consul -m 755 $raft $raft/wal $raft/snapshots
install -o consul -g consul /dev/stdin $raft/peers.info <<<'As of Consul 0.7.0, the peers.json file is only used for recovery after an outage.'
install -o consul -g consul -m 600 /dev/null $raft/wal/raft.db
ln $raft/wal/raft.db $raft/wal/wal-meta.db
cat >/opt/take-peers <<'PRE'
#!/bin/sh
[ ! -e /run/raft/peers.json ] || mv /run/raft/peers.json /var/lib/consul/raft/
PRE
chmod 755 /opt/take-peers
sed -i "s,^User=.*,&\nExecStartPre=/opt/take-peers\nBindPaths=$raft/wal:$raft $raft/snapshots:$raft/snapshots $raft:/run/raft," "$START_FILE"
