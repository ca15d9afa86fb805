# shellcheck shell=sh
# Prints `AGE FILE` for each file of a server's settings that was written within a day, and after its data was made.
# Arguments: its data folder, and the files and folders of its settings.
set +e
data=$1
shift
exec 2>/dev/null

# Not every `stat` and file system knows a file's birth.
made=$(find -H "$data" -maxdepth 3 -type f | head -n 200 | tr '\n' '\0' | xargs -0 stat -c '%W %Y' | tr ' ' '\n' |
  grep '^[1-9][0-9]*$' | sort -n | head -n 1)
[ -n "$made" ] || exit 0
# PostgreSQL may keep its settings among its data.
find -L "$@" -maxdepth 2 -type f \( ! -path "$data/*" -o -name '*.conf' \) -exec stat -L -c '%Y %n' {} + | sort -rn | uniq |
  awk -v now="$(date +%s)" -v made="$made" '$1 > made + 2 && $1 <= now && now - $1 < 86400 && NR <= 3 { $1 = now - $1; print }'
