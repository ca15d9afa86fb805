# shellcheck shell=sh
# Prints the value of SETTING, which may name a variable or a file; nothing if that is not found.
# Arguments: the process ID of Vault, its root and its working folder; each may be empty.
case $SETTING in
  env://*) tr '\0' '\n' <"/proc/${1:-none}/environ" | while IFS= read -r line; do
    [ "${line%%=*}" != "${SETTING#env://}" ] || printf '%s\n' "${line#*=}"
  done ;;
  file:///*) head -n 1 "$2${SETTING#file://}" ;;
  file://*) head -n 1 "$2$3/${SETTING#file://}" ;;
  *) printf '%s\n' "$SETTING" ;;
esac 2>/dev/null | tr -d '\r'
