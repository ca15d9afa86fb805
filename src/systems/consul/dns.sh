# shellcheck shell=sh
# Asks an agent for consul.service.DOMAIN over TCP. Prints the code of its answer, `refused` or `silent`; nothing if the
# host lacks a tool. Arguments: the address, the port, and the domain.
for tool in bash timeout dd od awk; do command -v $tool >/dev/null || exit 0; done
# shellcheck disable=SC2016 # they are that shell's own
said=$(timeout 8 bash -c '
  exec 3<>"/dev/tcp/$1/$2" || { echo refused && exit; }
  name= length=17
  IFS=.
  for label in consul service $3; do
    name+=$(printf "\\\\x%02x" ${#label})$label
    length=$((length + 1 + ${#label}))
  done
  printf "\\x00\\x$(printf %02x $length)rf\\x01\\x00\\x00\\x01\\x00\\x00\\x00\\x00\\x00\\x00%b\\x00\\x00\\x01\\x00\\x01" "$name" >&3
  dd bs=1 count=6 <&3 | od -A n -t u1 | awk "NF == 6 { print \$6 % 16 }"' dns "$@" 2>/dev/null) || :
echo "${said:-silent}"
