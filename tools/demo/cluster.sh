# The demonstration of "./dev run --cluster": nodes with receptionists. ./dev sources this file.

declare -A input_of=()
send_command() { printf '%s\n' "$2" >&"${input_of[$1]}"; } # send_command NODE COMMAND

# Waits for a matching line in the node's log, after its first AFTER_LINES lines. Then reports what has happened.
wait_for_log_line() { # wait_for_log_line NODE REGEX AFTER_LINES
  local log=${log_of[$1]} deadline=$((SECONDS + 60))
  until tail -n "+$(($3 + 1))" "$log" | grep -Eq "$2"; do
    kill -0 "${pid_of[$1]}" 2>/dev/null || die "$1 has exited; its log is $log"
    ((SECONDS < deadline)) || die "$1 has not printed \"$2\" after 60 s; its log is $log"
    sleep 0.05
  done
  tell_story
}
count_log_lines() { wc -l <"${log_of[$1]}"; }

# The agent takes the four ports from PORT on, so that it can run beside one with the default ports.
start_cluster_agent() { # start_cluster_agent PORT
  local port=$1 i
  for ((i = 0; i < 4; ++i)); do need_free_port $((port + i)); done
  export MUSTER_ADDR=127.0.0.1:$port
  log_of["agent"]=$data/agent.log
  exec_detached "$muster" agent --dev --Muster.Agent.Http.Endpoint="$MUSTER_ADDR" --Muster.Agent.Dns.Endpoint= \
    --Muster.Peers.RequireOwnUser=1 \
    --Ice.Default.Locator="IceGrid/Locator:tcp -h 127.0.0.1 -p $((port + 1))" \
    --IceGrid.Registry.Client.Endpoints="tcp -h 127.0.0.1 -p $((port + 1))" \
    --IceGrid.Registry.Server.Endpoints="tcp -h 127.0.0.1 -p $((port + 2))" \
    --IceGrid.Registry.Internal.Endpoints="tcp -h 127.0.0.1 -p $((port + 3))" </dev/null >"${log_of["agent"]}" 2>&1 &
  pid_of["agent"]=$!
  wait_until_ready agent "$muster" services list
}

run_cluster() { # run_cluster NODES PORT
  local count=$1 port=$2 names=() name i last_node lines_before letters=abcdefghi
  for ((i = 0; i < count; ++i)); do
    names+=("${letters:i:1}")
    need_free_port $((port + i))
  done
  last_node=${names[-1]}

  [ -n "${MUSTER_BIN:-}" ] || setup build
  programs muster
  data=$data/cluster
  lock_data

  stop_all_on_exit
  start_cluster_agent $((port + count))
  step "The nodes are registered at an agent as the service shop, which is their only seed"
  local seed=service:shop pipe
  for ((i = 0; i < count; ++i)); do
    name=${names[i]}
    "$muster" services register shop --id "$name" --port $((port + i)) >/dev/null
    log_of["$name"]=$data/$name.log
    : >"$data/$name.log"
    follow_log "$name"
    # A node reads its commands from standard input, which stays open as long as this script runs.
    rm -f "$data/$name.in"
    mkfifo "$data/$name.in"
    exec {pipe}<>"$data/$name.in"
    input_of[$name]=$pipe
    exec_detached "$muster" receptionist --name "$name" --listen "tcp -h 127.0.0.1 -p $((port + i))" --seed "$seed" \
      <"$data/$name.in" >>"$data/$name.log" 2>&1 &
    pid_of["$name"]=$!
  done
  for name in "${names[@]}"; do wait_for_log_line "$name" ' joined ' 0; done

  step "Every node subscribes to the key shop"
  for name in "${names[@]}"; do
    send_command "$name" "subscribe shop"
    wait_for_log_line "$name" ' listing ' 0
  done
  step "Each node registers an actor: all nodes list it"
  for name in "${names[@]}"; do
    lines_before=$(count_log_lines "$last_node")
    send_command "$name" "register shop till-$name"
    wait_for_log_line "$last_node" "till-$name" "$lines_before"
  done
  step "An actor of ${names[1]} stops: its registration is removed"
  lines_before=$(count_log_lines "$last_node")
  send_command "${names[1]}" "stop till-${names[1]}"
  wait_for_log_line "$last_node" " refs=\[[^] ]*till-a[^] ]*( c/|\])" "$lines_before"

  local tool
  printf -v tool %q "$muster"
  print_input <<TXT

A cluster of ${#names[@]} nodes (${names[*]}; their logs and pipes: $data). Type the name of a node and a command for it, such as

  a find shop            list the key's actors  b register shop till-9   register another actor
  b members              list the nodes         a help                   list all commands

Three things to try:
  1. Kill a node and see its actor disappear from every listing:
       kill -9 ${pid_of[$last_node]}
  2. Start it again, in another terminal, and type "register shop till-10" there:
       MUSTER_ADDR=$MUSTER_ADDR $tool receptionist --name $last_node --listen 127.0.0.1:$((port + count - 1)) --seed $seed
  3. Send a message to all registered actors. Type here:
       a send shop hello

TXT
  drive_cluster
}

# Runs until no node is left. Ctrl-C and Ctrl-D exit through the traps.
drive_cluster() {
  local node command
  while [ ${#pid_of[@]} -gt 0 ] && [ "${!pid_of[*]}" != agent ]; do
    reap_ended
    tell_story
    if [ ! -t 0 ] || ! read -r -t 0; then # no terminal, or no input
      pause
      continue
    fi
    read -r node command || exit 0
    [ -n "$node" ] || continue
    if [ -z "${pid_of[$node]:-}" ] || [ -z "${input_of[$node]:-}" ] || [ -z "$command" ]; then
      report "dev run: type the name of a node (${!input_of[*]}) and a command for it, such as: a find shop"
    else
      send_command "$node" "$command"
    fi
  done
  die "no node is left"
}
