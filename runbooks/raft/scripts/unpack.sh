# shellcheck shell=sh
# Makes a snapshot file the data of an empty, stopped server, with that server as the only voter.
# Arguments: the file, the folder of `raft` and `node-id`, their owner, the node ID, and the JSON of Raft's configuration.
set -e
umask 077
index=$(($(tar -xzOf - meta.json <"$1" | sed 's/.*"Index": *\([0-9]*\).*/\1/') + 1))
name=1-$index-$(date +%s)000 # term 1: the server's own term begins at 0, and must not be behind that of its log
rm -rf "$2/raft.seed" && mkdir -p "$2/raft.seed/snapshots/$name"
tar -C "$2/raft.seed/snapshots/$name" -xzf - <"$1"
cd "$2/raft.seed/snapshots/$name"
sha256sum -c SHA256SUMS >/dev/null
# Raft wants the CRC-64 that xz uses. The shell itself is a hundred times slower.
crc=$(xz -0 -T1 -C crc64 -kf state.bin 2>/dev/null && xz --robot -lvv state.bin.xz | awk '$1 == "block" { print $11 }') ||
  crc=$(od -An -v -tu1 state.bin | {
    c=-1 bit='c = (c >> 1 & ~(1 << 63)) ^ (-(c & 1) & ~0x3693a86a2878f0bd)'
    eval "while read -r row; do for b in \$row; do : \$((c ^= b))$(printf " \$(($bit))%.0s" 1 2 3 4 5 6 7 8); done; done"
    printf %08x%08x $((~c >> 32 & 0xffffffff)) $((~c & 0xffffffff))
  })
crc=$(printf %b "$(echo "$crc" | sed 's/../0x& /g' | xargs printf '\\0%o')" | base64)
echo "{ \"Version\": 1, \"ID\": \"$name\", \"Term\": 1, \"Index\": $index, \"ConfigurationIndex\": $index,
  \"Configuration\": $5, \"Size\": $(wc -c <state.bin), \"CRC\": \"$crc\" }" >meta.json
rm -f SHA256SUMS state.bin.xz
cd "$2"
printf %s "$4" >node-id
[ "$(id -u)" != 0 ] || chown -R "$3" raft.seed node-id
sync -f . && mv -T raft.seed raft && sync .
