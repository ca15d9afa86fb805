# shellcheck shell=sh
# shellcheck disable=SC2154  # the caller sets `own`, the login's folder for claims, and `run`
# Prints the locks of this user and of the login, and the records of this user:
#   lock RUN AGE OWNER   AGE in seconds, or `-` if the host has restarted since
#   in FOLDER            the folder of a run that has left a record
#   record BY TEXT       what that run says of itself, and the run that has taken over from it, or `-`
#   taken RUN            the run that has taken the host over from ours
set +e
uid=$(id -u) boot=none newline='
'
read -r boot </proc/sys/kernel/random/boot_id
read -r up _ </proc/uptime
for folder in "${HOME:-/}/.refloat" "/var/tmp/.refloat-$uid" "/run/lock/.refloat-$uid" "/dev/shm/.refloat-$uid" "$own"; do
  # shellcheck disable=SC3067  # every sh on Linux has -O
  [ -O "$folder" ] && is_ours=1 || is_ours=
  if [ -L "$folder" ] || { [ -z "$is_ours" ] && [ "$folder" != "$own" ]; }; then continue; fi
  [ -z "$is_ours" ] || [ ! -f "$folder/$run/taken.kept" ] || echo "taken $(head -c 64 "$folder/$run/taken.kept")"
  for record in "$folder"/*/record.json; do
    of=${record%/*} by=''
    if [ -z "$is_ours" ] || [ -L "$of" ] || [ ! -f "$record" ]; then continue; fi
    [ ! -f "$of/taken.kept" ] || read -r by _ <"$of/taken.kept"
    text=$(head -c 65536 "$record") || exit 1
    printf 'in %s\nrecord %.64s %s\n' "$of" "${by:--}" "${text%%"$newline"*}"
  done
  if [ -L "$folder/lock" ] || [ ! -f "$folder/lock" ]; then continue; fi
  [ -r "$folder/lock" ] || [ ! -e "$folder/lock" ] || exit 1
  token=
  read -r token booted began owner <"$folder/lock"
  case $token in '' | *[!A-Za-z0-9.-]*) continue ;; esac
  case $began in '' | 0?* | *[!0-9]*) began=0 ;; esac
  [ "${booted%.*}" = "$boot" ] && age=$((${up%.*} - began / 100)) || age=-
  printf 'lock %s %s %.200s\n' "${token%.*}" "$age" "${owner% .}"
done
exit 0
