# shellcheck shell=sh
# Gives the unseal key on standard input to the Vault on this host. Prints one JSON object, with `progress` or `errors` as
# Vault does, and with `hangs` if there is no answer.
program=$(command -v vault) ||
  program=$(grep -l '^vault' /proc/[0-9]*/comm 2>/dev/null | sed 's/comm$/exe/; q')   # sudo may not find it
if said=$(VAULT_CLIENT_TIMEOUT=45s VAULT_MAX_RETRIES=0 "$program" write -field=progress sys/unseal key=- 2>&1); then
  printf '{ "progress": %d }\n' "$(echo "$said" | tail -n 1)"
  exit
fi
case $said in
  *'Code: '*) printf '{ "errors": [ "%s" ] }\n' "$(printf %s "${said#*Errors:}" | tr -cs 'A-Za-z0-9.,:-' ' ')" ;;
  *'deadline exceeded'* | *Timeout*) echo '{ "errors": [ "no answer" ], "hangs": true }' ;;
  *) echo "$said" >&2 && exit 1 ;;
esac
