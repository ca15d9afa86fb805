# shellcheck shell=sh
# shellcheck disable=SC2086,SC2015,SC2016,SC3013
# (words are split on purpose; `A && B || C` with a B that may fail is meant; `-ef` is in every sh on Linux)
# The runner: the host side of the engine, one long-lived POSIX sh for a (connection, user). Nothing is installed; this
# text arrives on standard input. The protocol is described in src/transport/frame.rs.
# ready.sh arrives with it.
#
# Three processes: the loop, which takes requests and is itself the supervisor of its step; the warden, which enforces
# timeouts and outlives the loop; their parent, which waits. A trivial claimed step costs one fork and two execs.
# All functions begin with rf_ and all variables with an underscore: texts that only look run in a subshell of the loop.
#
# fds of the loop: 0 requests, 1 frames, 2 nothing, 3 the record of a step (whoever has it open is its living supervisor),
# 4 standard error of what only looks, 5 and 6 the spool of a step, 7 the requests again, 8 to the warden, 9 the lock

rf_main() { # NONCE RUN SHELL PATH reads|changes
  set -fu
  # the login's umask, for a team's commands. Only a kernel before 4.7 costs a fork
  _x=; { read -r _x; read -r _x refloat_umask; } 2>/dev/null </proc/self/status
  [ "$_x" = Umask: ] || refloat_umask=$(umask)
  LC_ALL=C; export LC_ALL; unset CDPATH ENV BASH_ENV TMOUT; umask 077 # with TMOUT every `read` of a bash ends after a while
  SHLVL=1; export SHLVL # or a bash that believes itself to be the first shell below an sshd reads ~/.bashrc
  rf_deaf
  _nl='
'
  _tab='	'
  _N=$1; _run=$2; _sh=$3; _does=${5-}
  PATH=${4:-${PATH:-/usr/local/bin:/usr/bin:/bin}:/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin}
  export PATH
  _boot=none; { read -r _boot </proc/sys/kernel/random/boot_id; } 2>/dev/null
  if [ "$_boot" = none ]; then # only a host without it is asked what it is
    _x=$(uname -s 2>/dev/null) || _x=Linux
    [ "$_x" = Linux ] || { echo "$_N O $_x"; exit 1; }
  fi
  # a container shares its host's boot, but not its first process: by both a restart is known
  _x=; { IFS= read -r _x </proc/1/stat; } 2>/dev/null
  set -- ${_x##*) }; _boot=$_boot.${20:-0}; _b=${_boot%%-*}.${20:-0}
  _mid=-; { read -r _mid </etc/machine-id; } 2>/dev/null
  rf_who
  _exe="sh" # which shell that is, by the file: no fork
  for _x in dash bash busybox mksh zsh; do if [ "/proc/$$/exe" -ef "/bin/$_x" ]; then _exe=$_x; fi; done
  _h=${HOME:-/}
  case $_h in *"$_nl"*) _h=/;; esac # it stands in lines
  _cramped=; rf_place
  _r=$_root/$_run; _ready=; _I=; _K=; _W=; _T=; _seen=; _dd=
  _setsid=; IFS=:
  for _x in $PATH; do if [ -z "$_setsid" ] && [ -x "$_x/setsid" ]; then _setsid=$_x/setsid; fi; done
  unset IFS
  rf_up
  exec 4>&1
  rf_loop 8>&1 1>&4 4>&- | rf_warden
}

rf_loop() {
  rf_deaf
  exec 7<&0 # what is started in the background has no other input
  exec 4>&2 2>/dev/null # what goes wrong here is told in frames
  rf_pid && _M=$_P
  # these shells run a sourced pipe line by line, without waiting for its end
  _pipe=; case $_exe in dash|busybox) [ -p /proc/self/fd/0 ] && true </proc/self/fd/0 && _pipe=/proc/self/fd/0;; esac
  echo "main $_M" >&8
  echo "$_N" >&4 # so that the controller sees that this is a stream of its own
  rf_say "$_N K $_boot ${_mid:--} $_U $_exe $_who $_root"
  while IFS=' ' read -r _op _q _key _a1 _a2 _a3 _a4 _a5 _a6 _a7 _rest; do
    case $_op in
    ask) rf_body "$_a2" || rf_bad; rf_ask;;   # ask Q TOKEN TIMEOUT LEN
    run) rf_body "$_a6" || rf_bad; rf_run;;   # run Q KEY BOOT DEADLINE TIMEOUT GRACE TELL LEN IDLE
    cancel) rf_end || rf_bad; rf_cancel;;     # cancel Q KEY GRACE
    fence) rf_end || rf_bad; rf_fence;;       # fence Q KEY
    state) rf_end || rf_bad; rf_state;;       # state Q KEY
    lock) # lock Q TOKEN OVER LEN
      { rf_section "$_a2" && rf_end; } || rf_bad
      rf_lock;;
    forget) rf_end || rf_bad; rf_forget; rf_free; echo "$_N D $_q";;   # forget Q [TOKEN]
    leave|hold|halt) rf_end || rf_bad; rf_forget; rf_tidy leave; echo "$_N D $_q";;   # leave|hold|halt Q [TOKEN]
    reap) rf_end || rf_bad; rf_forget; rf_tidy reap; echo "$_N D $_q";;     # reap Q [TOKEN]
    *) rf_bad;;
    esac
  done
  rf_forget
}

# the folder for claims and the lock: at home, or in memory where the disk is full, so that who makes room can begin. What
# is in one of them already decides, since there may be room by now
rf_place() {
  if [ "$_h" != / ] && [ -d "$_h" ] && [ -w "$_h" ]; then _home=$_h/.refloat; else _home=/var/tmp/.refloat-$(id -u); fi
  _root=$_home; [ "$_does" != reads ] || return 0
  _y=; { while IFS=$_tab read -r _x _y _z; do [ "$_x" != Uid: ] || break; done </proc/self/status; } 2>/dev/null
  _uid=${_y:-0}
  [ ! -d "$_home/$_run" ] || return 0
  for _x in /run/lock /dev/shm; do
    _x=$_x/.refloat-$_uid
    if [ -O "$_x" ] && { [ -e "$_x/lock" ] || [ -d "$_x/$_run" ]; }; then _root=$_x; return; fi
  done
  if [ -e "$_home/lock" ] || rf_room "${_home%/*}"; then return; fi
  for _x in /run/lock /dev/shm; do
    if [ -w "$_x" ] && rf_room "$_x" && rf_stays "$_x"; then
      _root=$_x/.refloat-$_uid; TMPDIR=$_x; return # a bash writes there what stands in a text
    fi
  done
  _cramped=1
}
# whether a folder can be written and its disk has room, also for new files, as far as that is told
rf_room() { [ -w "$1" ] && rf_space "$1" && [ "$_kib" -ge 256 ] && [ "$_nodes" -ge 16 ]; }
# the free KiB and inodes of a folder's disk into _kib and _nodes; 99999 for many, and where none are counted
rf_space() {
  _kib=99999; _nodes=99999
  _y=$(stat -f -c '%a %S %c %d %b' -- "$1" 2>/dev/null); set -- $_y
  case $#$_y in 5*[!0-9\ ]*) return 0;; 5*) ;; *) return 0;; esac
  [ "$5" = 0 ] || [ "${#1}" -gt 5 ] || _kib=$(($1*($2/512)/2))
  [ "$3" = 0 ] || [ "${#4}" -gt 5 ] || _nodes=$4
}
# a disk may fill up while a run goes on, by what it does. Its next steps, and what undoes them, then have this room
rf_reserve() { [ -s "$_root/reserve" ] || printf '%65536s' '' >|"$_root/reserve"; }
rf_spend() { [ -s "$_root/reserve" ] && : >|"$_root/reserve"; }
# systemd may remove what a user has in /dev/shm with their last session, and a step would begin a second time
rf_stays() {
  [ "$1" = /dev/shm ] && [ "$_uid" -ge 1000 ] || return 0
  ! grep -qs RemoveIPC=yes /etc/systemd/logind.conf /usr/lib/systemd/logind.conf
}
# whether a run has locked the host in another of these folders
rf_elsewhere() {
  for _x in "$_home" "/run/lock/.refloat-$_uid" "/dev/shm/.refloat-$_uid"; do
    [ "$_x" = "$_root" ] || [ ! -O "$_x" ] || [ ! -e "$_x/lock" ] || return 0
  done
  return 1
}

# the user's name. The login says it; that is believed where the name's home is ours, else `id` is asked
rf_who() {
  _who=${LOGNAME-}; _x=
  case $_who in ''|[!A-Za-z_]*|*[!A-Za-z0-9_.-]*) ;; *) eval "_x=~$_who";; esac
  if [ -n "$_x" ] && [ "$_x" = "${HOME-}" ] && [ -O "$_x" ]; then return; fi
  # uid=1000(ops) gid=1000(ops); a user without a name has no parenthesis
  _x=$(id); _x=${_x%% gid=*}; _who=${_x#uid=}
  case $_who in *"("*) _who=${_who#*"("}; _who=${_who%")"};; esac
}

# --- small tools, builtins only
# a line as it is: `echo` of some shells makes other characters of what follows a backslash
rf_say() {
  if [ -n "${KSH_VERSION-}" ]; then
    # shellcheck disable=SC3044,SC2039
    print -r -- "$1"
  else printf '%s\n' "$1"; fi
}
rf_bad() { echo "$_N R ${_q:-0} body"; rf_forget; exit 1; } # the stream is out of step: never guess
rf_up() { _U=0; IFS=' ' read -r _U _x </proc/uptime; _U=${_U%.*}${_U#*.}; } # hundredths of a second
# our own process id, also in a subshell. mksh does not see through the link, but can read on
rf_pid() {
  cd -P /proc/self && _P=${PWD##*/}; cd /
  case $_P in ''|*[!0-9]*) IFS=' ' read -r _P _x </proc/self/stat;; esac
}
# N bytes that end in a newline into _S, without that newline; none for 0
rf_section() {
  _S=
  case $1 in ''|*[!0-9]*) return 1;; esac
  # `read` takes a byte at a time, so dd is faster from here on. Where it gives nothing, `read` finds out why
  while _i=${#_S}; [ "$(($1-_i))" -gt 1500 ] && rf_exact; do
    _S=$_S$(dd bs="$(($1-_i))" count=1 8>&-; echo .); _S=${_S%.}
    [ "${#_S}" -gt "$_i" ] || break
  done
  while [ "${#_S}" -lt "$1" ]; do IFS= read -r _L || return 1; _S=$_S$_L$_nl; done
  [ "${#_S}" -eq "$1" ] && _S=${_S%"$_nl"}
}
# whether dd takes just what it is asked for, and hands all of it on. Some versions of uutils do neither
rf_exact() {
  [ -n "$_dd" ] || case $(dd --version 2>&1 </dev/null) in "dd (coreutils) "*|BusyBox*) _dd=1;; *) _dd=0;; esac
  [ "$_dd" = 1 ]
}
# the body of a request, of $1 bytes: one line that sets variables and returns. The shell's parser reads it in blocks, and
# needs no process for that. Nothing follows a body before its answer, so it cannot read too far
rf_body() {
  _end=; _B=; _I=; _W=; _C=; _G=
  # shellcheck disable=SC1090
  if [ -n "$_pipe" ]; then command . "$_pipe"; else rf_section "$1" && rf_assign; fi
  [ "$_end" = "$_q ${#_B} ${#_I}" ]
}
rf_assign() { eval "$_S"; }
# standard input. mksh has no printf of its own, and a program's arguments are limited
rf_put() {
  exec 4>&- 7<&- 8>&-
  if [ -n "${KSH_VERSION-}" ]; then
    # shellcheck disable=SC3044,SC2039
    print -n -- "$_I"
  else printf %b "$_I"; fi
}
rf_end() { IFS= read -r _L && [ "$_L" = ". $_q" ]; }
rf_deaf() { trap '' PIPE HUP INT TERM QUIT; } # nothing but KILL ends it before the record of its step is written
rf_nap() { sleep "$1" || sleep 1; }
# a small text file of $2 bytes into _V; fails when it is big or holds NUL bytes
rf_small() {
  _V=; _L=
  [ "$2" -le 3000 ] || return 1
  [ "$2" -gt 0 ] || return 0
  while IFS= read -r _L; do _V=$_V$_L$_nl; [ "${#_V}" -le "$2" ] || return 1; done <"$1"
  _V=$_V$_L
  [ "${#_V}" -eq "$2" ]
}
# the surroundings of a step or a text that only looks
rf_clean() { trap - HUP INT TERM QUIT PIPE; umask 022; cd /; LC_ALL=C.UTF-8; unset IFS; }

# --- what only looks: a subshell, no claim, no file. Its streams go straight to the channel between two marks
rf_ask() {
  rf_up; _t0=$_U
  echo "ask $((_t0+_a1))" >&8
  echo "$_N B $_q" >&4
  echo "$_N B $_q"
  # whoever asks for long may be gone before: no request comes meanwhile, so what can be read is the end
  _w=; [ "$_a1" -le 2000 ] || { ( IFS= read -r _x <&7 || echo gone ) >&8 & _w=$!; }
  if [ -n "$_I" ]; then rf_put | ( rf_eval ); else ( rf_eval ) </dev/null; fi
  _rc=$?
  [ -z "$_w" ] || { kill -KILL "$_w"; wait "$_w"; }
  echo "done" >&8
  rf_up; _fl=ok
  [ "$_rc" = 0 ] || [ "$((_U-_t0))" -lt "$_a1" ] || _fl=timeout
  printf '\n%s %s E %s\n' "$_N" "$_key" "$_q" >&4
  printf '\n%s %s E %s %s %s\n' "$_N" "$_key" "$_q" "$_rc" "$_fl"
  _B=; _I=
}
rf_eval() { exec 2>&4 4>&- 7<&- 8>&- 9<&-; rf_clean; unset _N _key; set +fu; set -e; eval "$_B"; }

# --- the spool
rf_spool() { # or why there is none, into _no
  [ -z "$_ready" ] || return 0
  _no=spoolnotours; [ ! -L "$_root" ] || return 1
  _x=; [ ! -d "$_root" ] || _x=1
  # whatever was in its way is found now; twice, for another run may just have removed what it left empty
  [ -d "$_r" ] || mkdir -p "$_r" || { rf_spend; mkdir -p "$_r"; } || { [ -d "$_root" ] && [ ! -O "$_root" ]; } || _no=nospool
  { [ ! -L "$_root" ] && [ -d "$_root" ] && [ -O "$_root" ] && [ -d "$_r" ]; } || return 1
  [ -z "$_x" ] || chmod 700 "$_root" || return 1
  [ ! -L "$_r" ] && [ -O "$_r" ] || return 1
  [ ! -e "$_r/over" ] || rm -f -- "$_r/over"
  _ready=1
}
# the claim: O_CREAT|O_EXCL through noclobber. `rf_claim F` poisons a key so that it can never start
rf_claim() { set -C; if echo "$1 ." >"$_f"; then set +C; else set +C; return 1; fi; }
# the record is an append-only log; a line counts only with its closing dot, so a torn one is not seen
#   L cursor .   where a watched log stood   S supervisor boot t0 .   claimed
#   R group .   the step is (about to be) this process group
#   K . / T . / I . / B o|e bytes .   cancelled, timed out, idle for too long, output thrown away      X rc t0 t1 out err flags .   ended
#   F .   fenced: never ran, never will
rf_judge() {
  _s=C; _sup=; _pg=; _bt=; _fl=; _X=; _bo=0; _be=0
  while IFS=' ' read -r _k _x1 _x2 _x3 _x4 _x5 _x6 _x7; do
    case "$_k $_x1 $_x2 $_x3 $_x4 $_x5 $_x6 $_x7 " in *' . '*) ;; *) continue;; esac
    case $_k in
    S) [ "$_s" != C ] || _s=R; _sup=$_x1; _bt=$_x2;;
    R) _pg=$_x1;;
    K) [ -n "$_X" ] || _fl=${_fl}cancelled,;;
    T) [ -n "$_X" ] || _fl=${_fl}timeout,;;
    I) [ -n "$_X" ] || _fl=${_fl}timeout,idle,;;
    B) case $_fl in *cut,*) ;; *) _fl=${_fl}cut,;; esac
      if [ "$_x1" = o ]; then _bo=$((_bo+_x2)); else _be=$((_be+_x2)); fi;;
    X) [ -n "$_X" ] || { _s=X; _X="$_x1 $_x2 $_x3"; _so=$_x4; _se=$_x5; _fl=$_x6; };;
    F) [ "$_s" = X ] || _s=N;;
    esac
  done <"$_f"
}
rf_holds() { [ "/proc/$1/fd/3" -ef "$_f" ]; } # that process has our record open: alive, and not a reused pid
# the truth about a claimed key: X ended, R running, N never ran, L supervisor lost, B rebooted
rf_settle() {
  rf_judge
  _i=0; while [ "$_s" = C ] && [ "$_i" -lt 20 ]; do rf_nap 0.1; _i=$((_i+1)); rf_judge; done
  [ "$_s" != C ] || _s=L
  if [ "$_s" = R ]; then
    if [ "$_bt" != "$_b" ]; then _s=B
    elif ! rf_holds "$_sup"; then rf_judge; [ "$_s" = X ] || _s=L; fi
  fi
}
# the living members of the session or group $1 into _live. One sed: a shell reads /proc byte by byte
rf_members() {
  set +f
  _live=$(sed -n -e "s/^\([0-9]*\) (.*) [^ZX] [0-9]* $1 .*/\1/p" -e "s/^\([0-9]*\) (.*) [^ZX] [0-9]* [0-9]* $1 .*/\1/p" \
    /proc/[0-9]*/stat)
  set -f
}
rf_gone() { rf_members "$1"; [ -z "$_live" ]; }
# one signal to the group, and to what left the group but not the session. `kill -TERM -PGID`, never `-- -PGID`
rf_signal() { kill "-$1" "-$2"; rf_members "$2"; [ -z "$_live" ] || kill "-$1" $_live; }

# --- claimed work
rf_run() {
  case $_key in ''|.*|-*|*[!A-Za-z0-9-]*) echo "$_N R $_q badkey"; return;; esac
  _f=$_r/$_key
  [ -z "$_W" ] || rf_scratch
  rf_spool || { echo "$_N R $_q $_no"; return; }
  if [ -e "$_f" ]; then rf_attach; return; fi
  [ -n "$_setsid" ] || { echo "$_N R $_q nosetsid"; return; }
  # before the lock: a restart may have lost the lock and the record of work that has run
  rf_same "$_a1" || { echo "$_N R $_q rebooted"; return; }
  [ -z "$_T" ] || rf_has || { [ -e "${_T#* }" ] && _x=taken || _x=unlocked; echo "$_N R $_q $_x"; return; }
  [ -z "$_G" ] || rf_shares || { [ -e "$_G" ] && _x=taken || _x=unlocked; echo "$_N R $_q $_x"; return; }
  rf_up; _t0=$_U
  [ "$_a2" = 0 ] || [ "$_U" -le "$_a2" ] || { echo "$_N R $_q expired"; return; }
  set -C
  if { set +C; { rf_supervise; } 3>>"$_f"; } 3>"$_f"; then :; else # somebody else has the key: report theirs
    set +C
    if [ -e "$_f" ]; then rf_attach; else echo "$_N R $_q nospool"; fi
  fi
  _B=; _I=
}
# the same boot, also where another user sees the first process and this one does not
rf_same() { case $1 in =|"$_boot"|"${_boot%.*}.0") return 0;; esac; [ "$_boot" = "${1%.*}.0" ]; }
rf_supervise() {
  _cur=; [ -z "$_C" ] || rf_cursors
  rf_keep && { echo "S $_M $_b $_t0 ." || { rf_spend && echo "S $_M $_b $_t0 ."; }; } >&3 || { rm -f "$_f"; echo "$_N R $_q nospool"; return 0; }
  [ "$_a5" = 0 ] || printf '%s S %s %s\n%s' "$_N" "$_q" "${#_cur}" "$_cur"
  echo "arm $((_t0+_a3)) $_a4 ${_a7:-0} $_key" >&8
  { rf_job; } 5>>"$_f.o" 6>>"$_f.e" || { echo "F ." >&3; echo "$_N R $_q nospool"; }
  echo "done" >&8
  return 0
}
# cursors into the record, so that who attaches has them too
rf_keep() {
  [ -n "$_cur" ] || return 0
  while IFS= read -r _L; do rf_say "L $_L ." >&3 || return 1; done <<RF_END
${_cur%"$_nl"}
RF_END
}
rf_kept() {
  _cur=
  while IFS= read -r _L; do
    case $_L in "L "*" .") _L=${_L#L }; _cur=$_cur${_L%" ."}$_nl;; esac
  done <"$_f"
}
rf_job() {
  if [ -n "$_I" ]; then rf_put | rf_step; else rf_step </dev/null; fi
  _rc=$?
  rf_deaf
  rf_up; _t1=$_U
  # what came since the warden's last look does not stay, either
  _so=0; [ ! -s "$_f.o" ] || { rf_cut o 5; _so=$_n; }
  _se=0; [ ! -s "$_f.e" ] || { rf_cut e 6; _se=$_n; }
  rf_judge
  case $_fl in *timeout,*|*cancelled,*) # the result stands only when the whole group is gone
    _i=0; while ! rf_gone "$_pg" && [ "$_i" -lt "$((_a4*10+50))" ]; do rf_nap 0.1; _i=$((_i+1)); done;;
  esac
  if [ -n "$_pg" ] && kill -0 "-$_pg"; then _fl=${_fl}background,; fi
  case $_fl,$_so,$_se, in *cut,*|*,,*) rf_sizes;; esac
  # a step on a full disk may have printed what was not kept: then as much again does not fit either
  [ "$_rc" = 0 ] && [ "$((_so+_se))" -le 3000 ] || { printf '%65536s' '' >|"$_f.p"; _x=$?; : >|"$_f.p"; [ "$_x" = 0 ]; } || _fl=${_fl}cut,
  _X="$_rc $_t0 $_t1"
  echo "X $_X $_so $_se ${_fl:-ok} ." >&3
  rf_report
  return 0
}
rf_sizes() { _so=$(wc -c <"$_f.o"); _se=$(wc -c <"$_f.e"); _so=$((_so+_bo)); _se=$((_se+_be)); }
# The text is neither in argv nor on disk. A caught signal is as usual again in what is started, an ignored one is not. No
# subshell for this: the new shell names itself in the record, and takes its streams, so that ours get no "Terminated"
rf_step() {
  trap : PIPE HUP INT TERM QUIT
  REFLOAT_S=$_B "$_setsid" ${_sh:-/bin/sh} -ec 'echo "R $$ ." >&3 || exit 125; exec >&5 2>&6 3>&- 4>&- 5>&- 6>&- 7<&- 8>&- 9<&-
umask 022; refloat_umask='"$refloat_umask"'; LC_ALL=C.UTF-8; eval "unset REFLOAT_S
$REFLOAT_S"' refloat
}
# the result, with small output in the same write
rf_report() {
  case $_fl in
  *cut,*) ;;
  *)
    if [ "$((_so+_se))" -le 3000 ] && rf_small "$_f.o" "$_so"; then
      _x=$_V
      if rf_small "$_f.e" "$_se"; then
        printf '%s X %s %s %s %s %s 1\n%s%s' "$_N" "$_q" "$_X" "$_so" "$_se" "${_fl:-ok}" "$_x" "$_V"
        return
      fi
    fi;;
  esac
  echo "$_N X $_q $_X $_so $_se ${_fl:-ok} 0"
}
# the key is taken: never again, but what it came to
rf_attach() {
  _z=0.02; _n=0
  while rf_settle; do
    case $_s in X|R)
      [ "$_a5" = 0 ] || { rf_kept; printf '%s S %s %s\n%s' "$_N" "$_q" "${#_cur}" "$_cur"; _a5=0; };;
    esac
    case $_s in
    X) rf_report; return;;
    N) echo "$_N R $_q fenced"; return;;
    R) _n=$((_n+1)); [ "$_n" -lt 20 ] || _z=0.2; rf_nap "$_z";;
    *) _x=0; [ "$_s" != L ] || [ -z "$_pg" ] || ! rf_ours || _x=1
      echo "$_N U $_q $_s $_x"; return;;
    esac
  done
}
rf_fence() {
  _f=$_r/$_key
  rf_spool || { echo "$_N R $_q $_no"; return; }
  rf_claim F && _s=N || rf_settle
  echo "$_N F $_q $_s"
}
rf_state() {
  _f=$_r/$_key
  if [ -e "$_f" ]; then rf_settle; case $_s in X) rf_report; return;; esac; else _s=-; fi
  echo "$_N F $_q $_s"
}
# the whole group of every part of a key; what has not started never will
rf_cancel() {
  _left=0; _grace=$_a1
  if rf_spool; then _f=$_r/$_key; rf_claim F; else echo "$_N R $_q $_no"; return; fi
  set +f; set -- "$_r/$_key" "$_r/$_key"-*; set -f
  for _f in "$@"; do
    case $_f in *.o|*.e|*.h|*.p) continue;; esac
    [ -e "$_f" ] || continue
    rf_settle
    case $_s in R|L) ;; *) continue;; esac
    echo "K ." >>"$_f"
    # it may be about to name its group, even if its supervisor is gone
    _i=0; while [ "$_s" != X ] && [ -z "$_pg" ] && [ "$_i" -lt 50 ]; do rf_nap 0.1; _i=$((_i+1)); rf_settle; done
    [ -n "$_pg" ] || continue
    [ "$_s" = R ] || rf_ours || continue
    rf_signal TERM "$_pg"; kill -CONT "-$_pg"
    _i=0; while ! rf_gone "$_pg" && [ "$_i" -lt "$((_grace*10))" ]; do rf_nap 0.1; _i=$((_i+1)); done
    _i=0; while ! rf_gone "$_pg" && [ "$_i" -lt 50 ]; do rf_signal KILL "$_pg"; rf_nap 0.1; _i=$((_i+1)); done
    rf_gone "$_pg" || _left=1
    _i=0; while rf_settle; [ "$_s" = R ] && [ "$_i" -lt 50 ]; do rf_nap 0.1; _i=$((_i+1)); done
  done
  echo "$_N C $_q $_left"
}
# a lost supervisor's group: a member of it still writes to our spool, so the number was not given to another group
rf_ours() {
  rf_members "$_pg"
  for _d in $_live; do
    if [ "/proc/$_d/fd/1" -ef "$_f.o" ] || [ "/proc/$_d/fd/2" -ef "$_f.e" ]; then return 0; fi
  done
  return 1
}

# --- scratch: what must not outlive this connection
rf_scratch() {
  _K=$_K$_W
  printf '%s' "$_W" >&8
}
rf_remove() { # lines "W /path"
  while IFS= read -r _L; do
    case $_L in "W /"*) _L=${_L#W }; [ ! -e "$_L" ] && [ ! -L "$_L" ] || rm -f -- "$_L";; esac
  done <<RF_END
$1
RF_END
}
rf_forget() { [ -z "$_K" ] || rf_remove "$_K"; _K=; echo clear >&8; }
# trees that steps have set aside go with the records in the folder $1. In the background, for they may be large
rf_purge() {
  set +f; set -- "$1"/*.aside.kept; set -f
  for _d in "$@"; do
    [ -L "$_d" ] && _d=$(readlink -- "$_d") || continue
    case $_d in /*.refloat-*.removed) ;; *) continue;; esac
    [ -O "$_d" ] || continue
    _one=--one-file-system; rm -f $_one || _one=
    ( "$_setsid" rm -rf $_one -- "$_d" </dev/null >/dev/null 2>&1 4>&- 7<&- 8>&- 9<&- & )
  done
}
# removes what other runs have kept that ended well over a week ago. Their IDs have no blanks
rf_expire() {
  set +f; set -- "$_root"/*/over; set -f
  [ $# != 1 ] || { [ -e "$1" ] && [ "$1" != "$_r/over" ]; } || return 0
  for _f in $(cd -- "$_root" && find . -mindepth 2 -maxdepth 2 -name over -size 0 -mtime +6); do
    _f=${_f#./}; _f=$_root/${_f%/over}
    [ "$_f" = "$_r" ] || { rf_purge "$_f"; rm -rf -- "$_f"; }
  done
}
# leave|reap: removes the run's files. The record was synced, so a loss of power would bring it back, and show the run as open
rf_tidy() {
  _recorded=; [ ! -f "$_r/record.json" ] || _recorded=1
  if [ "$1" = leave ]; then rf_leave; else rf_reap; fi
  [ -n "$_recorded" ] || return
  for _d in "$_r" "$_root" "${_root%/*}/"; do [ ! -d "$_d" ] || { sync -- "$_d" 2>/dev/null; break; }; done
}
rf_reap() {
  { [ ! -L "$_root" ] && [ -d "$_root" ] && [ -O "$_root" ] && [ ! -L "$_r" ]; } || return
  _x=; if rf_mine; then _x=$_root/lock; elif rf_resumed; then return; fi
  rf_purge "$_r"
  # as long as other runs have something here, so does the reserve
  _y=$_root/reserve; set +f
  for _f in "$_root"/*; do case $_f in "$_r"|"$_root/reserve"|"$_x"|"$_root/*") ;; *) _y=;; esac; done
  # folders only if they are empty then, so that one call does what else takes two; not every rm can
  rm -fd -- "$_r"/* "$_r" ${_x:+"$_x"} ${_y:+"$_y"} "$_root"; set -f
  [ ! -e "$_r" ] || rm -rf -- "$_r"
  [ -z "$_x" ] || [ ! -e "$_x" ] || rm -f -- "$_x"
  [ -z "$_y" ] || [ ! -e "$_y" ] || rm -f -- "$_y"
  [ -z "$_y" ] || [ ! -d "$_root" ] || rmdir "$_root"
  _ready=
}

# a run is over that has acted here: its records go, and what runs have kept for over a week. What it has kept itself of what
# was there before stays, for an undo. What a failed run holds, only that run removes. `halt` keeps record.json
rf_leave() {
  _rec=over; [ "$_op" != halt ] || [ ! -f "$_r/record.json" ] || _rec=record.json
  set +f; set -- "$_r"/*; set -f
  if [ -L "$_root" ] || [ -L "$_r" ] || [ ! -O "$_r" ] || [ ! -e "$1" ]; then rf_reap; return; fi
  rf_mine || ! rf_resumed || return
  rf_expire
  set +f
  set -- "$_r"/*.kept; set -f
  if [ ! -e "$1" ] && [ "$_rec" = over ]; then rf_reap; return; fi
  set +f; set -- "$_r"/*; set -f
  # a step has two or more records, and a run may have thousands of steps
  if [ $# -gt 200 ]; then find "$_r/." ! -name . -prune ! -name '*.kept' ! -name "$_rec" -exec rm -rf -- {} +; set --; fi
  for _f do shift; case $_f in *.kept|"$_r/over"|"$_r/$_rec") ;; *) set -- "$@" "$_f";; esac; done
  ! rf_mine || set -- "$@" "$_root/lock"
  # a disk may have no inode for the mark until the records are gone
  true >>"$_r/over"
  [ $# = 0 ] || rm -rf -- "$@"
  if [ "$_op" != leave ]; then echo held >|"$_r/over" || rm -f -- "$_r/over"; else true >|"$_r/over"; fi
  _ready=
}

# --- the lock of the host: at most one run changes it. One line, written at once: TOKEN BOOT UPTIME OWNER .
# TOKEN is RUN.SESSION, and what shows another one starts nothing. No clock frees it: it is freed, or taken over
rf_lock() {
  [ "$_a1$_cramped" != +1 ] || { echo "$_N R $_q nospool"; return; }
  rf_spool || { echo "$_N R $_q $_no"; return; }
  _f=$_root/lock; _n=0; rf_up; _c="$_key $_boot $_U $_S"
  _i=0
  while ! rf_first; do
    if rf_holder; then break; fi
    # a line without its dot is being written; after two seconds whoever did so is gone, or the disk is full
    _h=; [ "$_i" -lt 20 ] || break
    _i=$((_i+1)); rf_nap 0.1
  done
  # both may have come at once: then neither stays
  if rf_elsewhere; then
    [ "$_h" != "$_key" ] || [ "$_seen" != "$_key $_f" ] || rm -f -- "$_f"
    echo "$_N R $_q elsewhere"; return
  fi
  _w=held; _x=$_h
  case $_h in
  "$_key") _w=taken;;
  '') _w=again;;
  "${_key%.*}".*) [ "${_key##*.}" -lt "${_h##*.}" ] || _w=again;; # an earlier session of this run
  "$_a1".*) _w=over; rf_begun "${_h%.*}";;
  esac
  case $_w in again|over)
    _f=$_root/lock; _y=$_f.$_key.$$ # two hosts of a run may share this folder
    { { rf_say "$_c ." >|"$_y" || { rf_spend && rf_say "$_c ." >|"$_y"; }; } && mv -f "$_y" "$_f"; } || rm -f "$_y"
    rf_holder && [ "$_h" = "$_key" ] || { [ "$_h" = "$_x" ] && echo "$_N R $_q nospool" && return; _w=held; };;
  esac
  case $_w in
  held)
    case $_ht in ''|*[!0-9]*) _ht=$_U;; esac
    _x=0; [ "$_hb" = "$_boot" ] || { _x=1; _ht=$_U; }
    printf '%s L %s held %s %s %s %s\n%s' "$_N" "$_q" "${_h%.*}" "$((_U-_ht))" "$_x" "${#_ho}" "$_ho";;
  over) echo "$_N L $_q over ${_x%.*} $_n 0 0";;
  *) echo "$_N L $_q taken - 0 0 0";;
  esac
  [ "$_w" = held ] || { _T="$_key $_root/lock"; rf_reserve; }
}
# nobody has it: it is ours. It is held open from its first byte on, so it need not be read again
rf_first() {
  _seen=; set -C; if command exec 9>"$_f"; then set +C; else set +C; return 1; fi
  { rf_say "$_c ." || { rf_spend && rf_say "$_c ."; }; } >&9 && _seen="$_key $_f" && _h=$_key
}
rf_holder() {
  _h=; _ho=; IFS=' ' read -r _h _hb _ht _ho <"$_root/lock"
  case $_ho in *' .') _ho=${_ho%' .'};; *) return 1;; esac
}
# the file is read once and then held open: who takes the lock over puts another one in its place
rf_has() {
  [ "$_T" = "$_seen" ] && [ "${_T#* }" -ef /proc/self/fd/9 ] && return
  _seen=; command exec 9<"${_T#* }" && IFS=' ' read -r _x _y <&9 && [ "$_x" = "${_T%% *}" ] && _seen=$_T
}
# whether root's lock, which all logins share, has our token too
rf_shares() { IFS=' ' read -r _x _y <"$_G" && [ "$_x" = "${_T%% *}" ]; }
rf_mine() { # taken in this session of the run _key, or in one before it that was killed
  [ -n "$_key" ] || return
  [ "$_seen" = "$_key $_root/lock" ] && [ "$_root/lock" -ef /proc/self/fd/9 ] && return
  rf_holder && [ "${_h%.*}" = "${_key%.*}" ] && [ "${_h##*.}" -le "${_key##*.}" ]
}
# where it is not mine: a later session of the run has it, and needs the records
rf_resumed() { [ -n "$_key" ] && rf_holder && [ "${_h%.*}" = "${_key%.*}" ]; }
rf_free() { ! rf_mine || rm -f -- "$_root/lock"; }
# how many steps of another run still run here, into _n
rf_begun() {
  set +f; set -- "$_root/$1"/*; set -f
  for _f in "$@"; do
    case ${_f##*/} in *.*) continue;; esac
    rf_judge
    [ "$_s" != R ] || [ "$_bt" != "$_b" ] || ! rf_holds "$_sup" || _n=$((_n+1))
  done
}

# --- cursors: where logs stand now. One line each:
#   F INODE SIZE CKSUM:N   a file, and the checksum of its first N bytes      A   no such file      J CURSOR   journald
rf_cursors() {
  while IFS= read -r _L; do
    case $_L in
    "F "*) rf_cursor "${_L#F }"; _cur=$_cur$_V$_nl;;
    "J "*) _V=$(journalctl -q -n 0 --show-cursor -u "${_L#J }") || _V=
      _V=${_V##*cursor: }; _cur="${_cur}J ${_V%%"$_nl"*}$_nl";;
    esac
  done <<RF_END
$_C
RF_END
}
rf_cursor() {
  _V=A; _n=0
  while [ "$_n" -lt 5 ] && [ -f "$1" ]; do
    _x=$(ls -diL -- "$1") || break
    _i=${_x#"${_x%%[0-9]*}"}; _i=${_i%% *}
    _z=$(wc -c <"$1") && _z=$((_z)) || break
    _x=$_z; [ "$_x" -le 256 ] || _x=256
    _g=$(dd bs="$((_x+(_x==0)))" count="$((_x>0))" <"$1" | cksum) || break
    _V="F $_i $_z ${_g%% *}:$_x"
    _x=$(ls -diL -- "$1") || break
    _x=${_x#"${_x%%[0-9]*}"}
    [ "${_x%% *}" != "$_i" ] || break # else it was rotated meanwhile
    _n=$((_n+1))
  done
}

# --- the warden: asleep on its pipe while there is nothing to watch
rf_warden() {
  rf_deaf
  exec >/dev/null 2>&1 4>&- # by exec: a redirection of the call would keep a copy to restore
  _act=; _K=; _eof=; _orphan=; _M=0; _hit=
  while :; do
    if [ -z "$_act" ]; then
      [ -z "$_eof" ] && IFS= read -r _w || break
      rf_word; continue
    fi
    rf_up; if [ "$((_dl-_U))" -ge 250 ]; then rf_nap 2; else rf_nap 0.5; fi
    if [ -z "$_eof" ]; then
      echo - >"/proc/$_M/fd/8" # so that what follows never waits
      while IFS= read -r _w || { _eof=1; false; }; do [ "$_w" != - ] || break; rf_word; done
    fi
    # the loop was killed: our parent must not keep the channel open, so that the controller sees the loss at once
    [ -z "$_eof" ] || [ -z "$_act" ] || [ -n "$_orphan" ] || { _orphan=1; kill -KILL "$$"; }
    [ -z "$_act" ] || rf_tick
  done
  rf_remove "$_K"
}
rf_word() {
  case $_w in
  "main "*) _M=${_w#main };;
  "ask "*) _act=ask; _hit=; _dl=${_w#ask }; _grace=2;;
  "arm "*) _act=arm; _hit=; _w=${_w#arm }; _dl=${_w%% *}; _w=${_w#* }; _grace=${_w%% *}; _w=${_w#* }
    _idle=${_w%% *}; _f=$_r/${_w#* }; rf_up; _since=$_U; _sizes=0.0;;
  done) _act=;;
  gone) [ "$_act" != ask ] || { rf_up; _dl=$_U; };;
  "W "*) _K=$_K$_w$_nl;;
  clear) _K=;;
  esac
}
rf_tick() {
  rf_up
  if [ "$_act" = ask ]; then
    if [ "$_U" -ge "$_dl" ]; then
      _sig=TERM; [ "$_U" -lt "$((_dl+200))" ] || _sig=KILL
      rf_pid; rf_group "$_M" && rf_members "$_g"
      for _d in $_live; do
        case $_d in "$$"|"$PPID"|"$_M"|"$_P") ;; *) kill "-$_sig" "$_d";; esac
      done
    fi
    [ -z "$_eof" ] || _act=
    return
  fi
  if [ -z "$_hit" ]; then
    rf_cut o 5; _y=$_n; rf_cut e 6
    [ "$_sizes" = "$_y.$_n" ] || { _sizes=$_y.$_n; _since=$_U; }
    # its parent was killed: nobody knows what it prints
    if [ "$_idle" -gt 0 ] && [ -z "$_eof" ] && [ "$((_U-_since))" -ge "$_idle" ]; then
      echo "I ." >>"$_f"; _hit=1; _dl=$_U
    fi
  fi
  [ "$_U" -ge "$_dl" ] || [ -n "$_eof" ] || return 0
  rf_judge
  [ -z "$_X" ] || { _act=; return; }
  if [ "$_U" -ge "$_dl" ]; then
    [ -n "$_hit" ] || { echo "T ." >>"$_f"; _hit=1; }
    if [ -n "$_pg" ] && rf_ours; then
      if [ "$_U" -lt "$((_dl+_grace*100))" ]; then rf_signal TERM "$_pg"; kill -CONT "-$_pg"; else rf_signal KILL "$_pg"; fi
    fi
  fi
  [ -z "$_eof" ] || { [ -n "$_pg" ] && rf_ours; } || _act=
}
# the process group of $1 into _g
rf_group() { IFS= read -r _y <"/proc/$1/stat" || return; _y=${_y##*) }; _y=${_y#* }; _y=${_y#* }; _g=${_y%% *}; }
# past 64 MiB of output the head is kept once and the rest is emptied at every tick; the step is never killed or blocked
rf_cut() {
  _n=; IFS=":$_tab " read -r _x _n <"/proc/$_M/fdinfo/$2" || return 0
  [ "$_n" -gt 67108864 ] || return 0
  [ -e "$_f.$1.h" ] || dd bs=1048576 count=1 <"$_f.$1" >"$_f.$1.h"
  # an emptied file keeps its position until the next write, so only its size says what is dropped
  _x=$(wc -c <"$_f.$1"); [ "$((_x))" -gt 0 ] || return 0
  echo "B $1 $((_x)) ." >>"$_f"
  : >|"$_f.$1"
}
rf_main "$@"; exit
