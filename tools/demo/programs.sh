# Starts and stops the programs of a demonstration. ./dev sources this file.

source tools/demo/story.sh

# Fails until Ninja has logged the greeter as finished.
announce_greeter() {
  grep -qsP '\tbin/greeter\t' build/release/.ninja_log || return
  ! has_terminal || printf '\r\e[K' >&2
  report "The greeter is built. While the rest compiles, try the README's section \"The receptionist\" in a second terminal."
}

# The greeter is finished first; see cmake/longest_first. The README's commands write to var.
build_programs() { # build_programs TARGET...
  local on_progress=''
  configure release
  mkdir -p var
  [[ $1 != greeter || -x build/release/bin/muster ]] || on_progress=announce_greeter
  compile release "$@"
}

# programs TARGET...: builds these targets, and sets $muster to the path of the program muster. If MUSTER_BIN is set,
# builds nothing and takes muster from that folder.
programs() {
  local bin
  # These would lead the demonstration's programs to the user's real grid, or change their settings.
  unset ICE_CONFIG MUSTER_ADDR MUSTER_TOKEN MUSTER_CACERT MUSTER_SEEDS "${!ETCD_@}"
  [ -n "${MUSTER_BIN:-}" ] || build_programs "$@"
  bin=$(readlink -m "${MUSTER_BIN:-build/release/bin}")
  muster=$bin/muster
  [ -x "$muster" ] || die "there is no program muster in the directory $bin, which MUSTER_BIN names"
}

port_in_use() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
need_free_port() {
  ! port_in_use "$1" ||
    die "port $1 on 127.0.0.1 is in use (another ./dev run?); stop the program on it, or choose another with --port P"
}

# Creates $data, and makes its path absolute. The programs inherit the lock, so it lasts until they have all exited.
lock_data() {
  local lock
  mkdir -p "$data" || die "cannot create the directory $data"
  data=$(readlink -f "$data")
  # Whoever may write there could replace the configurations, and so run programs as this user.
  [ -O "$data" ] || die "the directory $data belongs to another user; choose another with --data DIR"
  chmod go-w "$data"
  umask go-w
  exec {lock}<"$data"
  flock --wait 2 "$lock" || die "another ./dev run uses $data; stop it, or choose another directory with --data DIR"
}

# exec_detached PROGRAM... &: Ctrl-C does not reach the program, but it gets SIGTERM if this script is killed.
exec_detached() { exec setsid setpriv --pdeathsig TERM "$@"; }

declare -A pid_of=() log_of=()
stop_programs() { # stop_programs NAME...
  local name
  for name in "$@"; do kill -TERM "${pid_of[$name]}" 2>/dev/null || true; done
  for name in "$@"; do
    local polls=0
    # A program that does not end within 20 s is stuck. A replica's database survives a kill.
    while kill -0 "${pid_of[$name]}" 2>/dev/null; do
      ((polls++ < 200)) || { report "dev run: $name has not exited after 20 s; killing it"; kill -KILL "${pid_of[$name]}"; break; }
      sleep 0.1
    done
    wait "${pid_of[$name]}" 2>/dev/null || true
    unset "pid_of[$name]"
  done
}

stop_all() {
  local exit_code=$? name
  trap '' INT TERM HUP
  # Stop the node first, because its servers call a replica when they exit.
  [ -z "${pid_of[node-1]:-}" ] || stop_programs node-1
  # A master with an arbiter hands over, so it must not end together with its successor or with etcd.
  for name in "${!pid_of[@]}"; do [[ $name != replica-* ]] || stop_programs "$name"; done
  stop_programs "${!pid_of[@]}"
  wait
  ((exit_code != 130)) || report "dev run: all programs have stopped; their data and logs stay in $data"
}

stop_all_on_exit() {
  exec {silent_pipe}<> <(:) # for `pause`; nothing writes to it
  trap stop_all EXIT
  trap 'exit 130' INT
  trap 'exit 143' TERM
  trap 'exit 129' HUP
}

# bash 5.2 loops forever if Ctrl-C arrives just as it begins to wait for a child. So from the moment that the user is
# told to try things, the script uses only builtins: `print_input` replaces cat, and `pause` replaces sleep.
print_input() {
  local lines
  mapfile -t lines
  printf '%s\n' "${lines[@]}"
}
pause() { read -r -t 0.1 -u "$silent_pipe" || true; }

reap_ended() {
  local name exit_code
  for name in "${!pid_of[@]}"; do
    ! kill -0 "${pid_of[$name]}" 2>/dev/null || continue
    exit_code=0
    { wait "${pid_of[$name]}" || exit_code=$?; } 2>/dev/null
    report "dev run: $name has exited (exit code $exit_code); its log is ${log_of[$name]}"
    unset "pid_of[$name]"
  done
}
