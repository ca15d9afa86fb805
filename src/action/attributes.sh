# shellcheck shell=sh
# Copies that keep access lists, extended attributes and security labels, or end the script before anything is changed.
# GNU cp keeps all of them. That of uutils adds a folder's default access list to a copy. Others, such as BusyBox's, keep none.

lose() { echo "cannot keep the access list, extended attributes or label of $1: $2" >&2; exit 13; }

# Sets `copier`.
which_cp() {
  [ -n "${copier-}" ] || case $(LC_ALL=C cp --version 2>&1) in
  *GNU*) copier=gnu ;;
  *uutils*) copier=uutils ;;
  *) copier=plain ;;
  esac
}

# The attributes of a path and of all below it, without labels. Empty, too, where no program can read them.
# The second getfattr is that of BusyBox 1.37.
attributes() {
  {
    getfattr -R -P -h -m - -- "$1" || find "$1" -exec getfattr -h -d {} + || python3 -c '
import os, sys
below = [os.path.join(top, name) for top, folders, files in os.walk(sys.argv[1]) for name in folders + files]
for path in [sys.argv[1]] + below: print("\n".join(os.listxattr(path, follow_symlinks=False)))' "$1" || getfacl -R -s -- "$1"
  } 2>/dev/null | sed '/^#/d; /^$/d; /^security\.selinux/d' | sort
}

# Ends if this host's cp would drop something of a path. Only reads.
keepable() {
  which_cp
  [ "$copier" != plain ] || [ -z "$(attributes "$1")" ] || lose "$1" "this cp does not copy them; install GNU coreutils"
}

# Whether this host can neither copy attributes nor see that a file has some.
is_blind() {
  which_cp
  [ "$copier" = plain ] || return 1
  for reader in getfattr python3 getfacl; do ! command -v "$reader" >/dev/null || return 1; done
}

# Whether the group of a path, or of one below it, has a right that others lack. Those bits may be the mask of an access
# list, and a copy without the list would give them to the group.
favours_group() {
  [ -n "$(find "$1" \( -perm -040 ! -perm -004 -o -perm -020 ! -perm -002 -o -perm -010 ! -perm -001 \) 2>/dev/null | head -n 1)" ]
}

# Ends if a copy of a path may open it to its group, and this host cannot tell. Only reads.
no_unseen_list() {
  ! is_blind || ! favours_group "$1" || lose "$1" "no program here can see them; install attr or GNU coreutils"
}

# Ends if a copy of the path $1 in the folder $2 would gain its default access list, which shows by overriding the umask.
not_widened() {
  which_cp
  [ "$copier" != gnu ] || return 0
  probe=$2/.refloat-probe-$$
  (umask 777; : >"$probe")
  # where chmod changes nothing, the modes come from the mount
  modes=$(stat -c %a -- "$probe"; chmod 0 -- "$probe" 2>/dev/null && stat -c %a -- "$probe"; rm -f -- "$probe")
  case $modes in
  [1-7]*[!0-9]0) lose "$1" "this cp would add the default access list of $2; install GNU coreutils" ;;
  esac
}

# The SELinux label of a path, or nothing.
label() {
  has=$(LC_ALL=C stat -c %C -- "$1" 2>/dev/null) || has=
  case $has in *:*:*) echo "$has" ;; esac
}

# relabel LABEL PATH NAME
relabel() {
  [ -z "$1" ] || [ "$(label "$2")" = "$1" ] || said=$(chcon -h -- "$1" "$2" 2>&1) || lose "$3" "$said"
}

# Gives what is new the label that the policy has for its path. If that fails it has its folder's, like any new file.
policy_label() {
  ! command -v restorecon >/dev/null || restorecon -- "$1" >&2 || :
}

# with_attributes FROM TO [OPTION...]: false if this cp copies none, and FROM has none.
with_attributes() {
  original=$1 duplicate=$2
  shift 2
  keepable "$original"
  not_widened "$original" "${duplicate%/*}"
  [ "$copier" != plain ] || return 1
  said=$(LC_ALL=C cp -a "$@" --preserve=xattr -- "$original" "$duplicate" 2>&1) && return 0
  case $said in *'built without xattr'*) copier=plain; keepable "$original"; return 1 ;; esac
  # NFS and containers have one label for all files, and refuse to set it: labels are for `relabel` to judge
  others=$(echo "$said" | sed '/security\.selinux/d; /setting attributes for/d')
  if [ -n "$others" ] || [ -z "$(label "$original")" ] || [ "$(attributes "$original")" != "$(attributes "$duplicate")" ]; then
    lose "$original" "$said"
  fi
}

# copy FROM TO [OPTION]: a file or a tree, with all that it has. TO does not exist.
copy() {
  with_attributes "$@" || cp -a ${3:+"$3"} -- "$1" "$2"
}

# copy_attributes FROM TO: the new file TO gets the mode and the attributes of FROM.
copy_attributes() {
  with_attributes "$1" "$2" --attributes-only --no-preserve=ownership,timestamps || chmod "$(stat -c %a -- "$1")" -- "$2"
}
