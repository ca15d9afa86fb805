# shellcheck shell=sh disable=SC2016,SC2028,SC2116,SC2154,SC3040
# Runs $refloat_text with pipefail: in this shell if it has that option, or else in a bash that acts like it.
if (set -o pipefail) 2>/dev/null; then
  set -o pipefail
  eval "unset refloat_text; $refloat_text"
else
  refloat_bash=$(command -v bash || command -pv bash) || {
    echo "a failure in its pipe would go unnoticed: this shell has no pipefail, and there is no bash" >&2
    exit 126
  }
  # The echo of dash knows no option but -n, and fewer escapes than the printf of bash.
  if [ "$(echo '\0101')" = A ]; then
    refloat_text='echo() { local IFS=" " end="\n" text letter; [ "${1-}" != -n ] || { end=; shift; }; text="$*"
text=${text//\\\\/\\0134}; for letter in x u U E; do text=${text//\\$letter/\\0134$letter}; done; printf %b%b "$text" "$end"; }; '$refloat_text
  fi
  # bash would give these names a meaning of its own
  refloat_unset=GROUPS
  [ -n "${UID+set}" ] || { export UID=; refloat_unset="$refloat_unset UID"; }
  export REFLOAT_S="unset REFLOAT_S $refloat_unset; $refloat_text"
  exec "$refloat_bash" --posix +B -o pipefail -ec 'eval "$REFLOAT_S"' refloat "$@"
fi
