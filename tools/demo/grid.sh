# The demonstration of "./dev run": a master, slaves and a node. ./dev sources this file.

# The distances from a replica's port for Ice to those for HTTP and DNS.
http_offset=20
dns_offset=30

# Each start rewrites a replica's configuration, so that it matches the options.
write_replica_config() { # write_replica_config NAME PORT
  local name=$1 port=$2 folder=$data/$1
  mkdir -p "$folder" || die "cannot create the directory $folder"
  {
    echo "# Written by ./dev run at each start."
    echo "IceGrid.InstanceName=MusterGrid"
    [ "$name" = master ] || echo "IceGrid.Registry.ReplicaName=$name"
    echo "IceGrid.Registry.LMDB.Path=$folder/db"
    echo "IceGrid.Registry.Client.Endpoints=tcp -h 127.0.0.1 -p $port"
    echo "IceGrid.Registry.Server.Endpoints=tcp -h 127.0.0.1"
    echo "IceGrid.Registry.Internal.Endpoints=tcp -h 127.0.0.1"
    echo "IceGrid.Registry.Discovery.Enabled=0"
    echo "IceGrid.Registry.DynamicRegistration=1"
    echo "IceGrid.Registry.CryptPasswords=$data/passwords"
    echo "IceGrid.Registry.AdminCryptPasswords=$data/passwords"
    echo "Muster.Peers.RequireOwnUser=1"
    echo "Muster.Registry.Http.Endpoint=127.0.0.1:$((port + http_offset))"
    echo "Muster.Registry.Http.Anonymous=register"
    echo "Muster.Registry.Dns.Endpoint=127.0.0.1:$((port + dns_offset))"
    echo "Ice.Default.Locator=$locator"
    print_cluster_properties
    [ -z "$failover" ] || print_arbiter_properties
  } >"$folder/registry.conf"
}

write_node_config() {
  mkdir -p "$data/node-1" || die "cannot create the directory $data/node-1"
  cat >"$data/node-1/node.conf" <<TXT
# Written by ./dev run at each start.
Ice.Default.Locator=$locator
IceGrid.Node.Name=node-1
IceGrid.Node.Data=$data/node-1/data
IceGrid.Node.Output=$data/node-1
Muster.Peers.RequireOwnUser=1
# The example runs as the user of ./dev run, even if that is root.
IceGrid.Node.AllowRunningServersAsRoot=$((EUID == 0))
TXT
}

# Copies standard input to a file that only this user can read. It does not reuse an old file, which others may have open.
write_private_file() { # write_private_file PATH
  rm -f "$1"
  (umask 077 && cat >"$1") || die "cannot write $1"
}

# Sets $password. Each start makes a new one, so it does not matter who has seen the files of an earlier run.
make_password() {
  password=$(openssl rand -hex 12) || die "cannot make a password; install the package openssl"
  write_private_file "$data/passwords" <<<"admin $(openssl passwd -6 -stdin <<<"$password")"
}

write_client_configs() {
  write_private_file "$data/client.conf" <<TXT
# Written by ./dev run at each start, for muster's commands and icegridadmin.
Ice.Default.Locator=$locator
IceGridAdmin.Username=admin
IceGridAdmin.Password=$password
# Do not send the password to another user who listens on the port of a replica that is down.
Muster.Peers.RequireOwnUser=1
TXT
  # A client of Ice 3.8 refuses a file with the properties of IceGridAdmin.
  cat >"$data/locator.conf" <<TXT
# Written by ./dev run at each start, for Ice clients.
Ice.Default.Locator=$locator
TXT
}

# Runs until no replica is left. Ctrl-C exits through the traps.
follow_registry() {
  while [[ ${!pid_of[*]} =~ master|slave ]]; do
    pause
    reap_ended
    tell_story
  done
  die "no replica is left"
}

replica_answers() { "$muster" ping --locator "MusterGrid/Locator:tcp -h 127.0.0.1 -p $1" --timeout 1; }
node_answers() { [[ $("$muster" nodes describe node-1 --Ice.Config="$data/client.conf") == *version:* ]]; }

wait_until_ready() { # wait_until_ready NAME COMMAND...
  local name=$1 deadline=$((SECONDS + 60))
  until "${@:2}" >/dev/null 2>&1 </dev/null; do
    if ! kill -0 "${pid_of[$name]}" 2>/dev/null; then
      tail -n 20 "${log_of[$name]}" >&2
      die "$name exited before it answered; its log is ${log_of[$name]}"
    fi
    ((SECONDS < deadline)) || die "$name does not answer after 60 s; its log is ${log_of[$name]}"
    sleep 0.1
  done
}

start_program() { # start_program NAME VERB
  log_of[$1]=$data/$1/log
  : >>"${log_of[$1]}"
  # Each program gets its own session, so Ctrl-C reaches only this script, which stops them in order.
  exec_detached "$muster" "$2" --Ice.Config="$data/$1/$2.conf" >>"${log_of[$1]}" 2>&1 </dev/null &
  pid_of[$1]=$!
  echo $! >"$data/$1/pid"
}

# An example that is already deployed keeps the user's changes, unless the checkout has moved.
deploy_examples() {
  local login=--Ice.Config=$data/client.conf deployed=''
  if grep -qsxF "$PWD" "$data/checkout"; then deployed=$("$muster" app list "$login"); fi
  [ -z "$deployed" ] || report "dev run: the registry has loaded the data of the previous run"
  grep -qE '^Hello( |$)' <<<"$deployed" ||
    "$muster" app sync "$login" examples/grid/hello.xml "folder=$PWD/examples/grid" "user=$(id -un)" >/dev/null ||
    die "cannot deploy examples/grid/hello.xml"
  if grep -qE '^web( |$)' <<<"$deployed"; then
    "$muster" run web "$login" --keep >/dev/null || true # waits for the copies, or says why they fail
  else
    "$muster" run web "$login" --copies 2 --check /health --as "$(id -un)" -- \
      examples/web --host 127.0.0.1 --port '{port}' >/dev/null || die "cannot run examples/web"
  fi
  echo "$PWD" >"$data/checkout"
}

# The user may have promoted a slave in an earlier run.
current_master() {
  "$muster" replicas list --Ice.Config="$data/client.conf" | awk '$2 == "master" { print tolower($1) }'
}

run_registry() { # run_registry REPLICAS PORT
  local replicas=$1 port=$2 names=(master) ports=() name i offset
  for ((i = 1; i < replicas; ++i)); do names+=("slave-$i"); done
  [ -z "$failover" ] || for ((i = 0; i < replicas; ++i)); do names[i]=replica-$((i + 1)); done
  locator=MusterGrid/Locator
  for ((i = 0; i < replicas; ++i)); do
    ports+=($((port + i)))
    locator+=":tcp -h 127.0.0.1 -p $((port + i))"
    for offset in 0 $http_offset $dns_offset; do need_free_port $((port + i + offset)); done
  done
  choose_actor_ports "$port"

  [ -n "${MUSTER_BIN:-}" ] || setup build run
  programs greeter installable # the README's program, and all that cpack and "cmake --install" need
  lock_data
  make_password
  write_client_configs

  stop_all_on_exit
  start_actor_nodes
  [ -z "$failover" ] || start_etcd $((port + 10))
  for ((i = 0; i < replicas; ++i)); do
    name=${names[i]}
    write_replica_config "$name" "${ports[i]}"
    start_program "$name" registry
  done
  for ((i = 0; i < replicas; ++i)); do wait_until_ready "${names[i]}" replica_answers "${ports[i]}"; done
  [ -z "$failover" ] || wait_until_ready etcd are_in_sync "$replicas"
  write_node_config
  start_program node-1 node
  wait_until_ready node-1 node_answers
  deploy_examples
  wait_until_ready "${actor_nodes[0]}" are_actors_listed
  echo "The console: http://127.0.0.1:$((port + http_offset))/ui/ (log in as admin, with the password $password)"
  ((replicas == 1)) || echo "Each replica serves it, for example at http://127.0.0.1:$((ports[-1] + http_offset))/ui/"
  for name in "${names[@]}" node-1 "${actor_nodes[0]}"; do follow_log "$name"; done
  if [ -n "$failover" ]; then
    print_failover_things_to_try
    keep_replicas_running "${names[@]}"
  else
    print_things_to_try "${ports[-1]}" "${names[@]}"
    follow_registry
  fi
}

print_things_to_try() { # print_things_to_try LAST_PORT REPLICA...
  local tool login client master suggestion_2 last_port=$1 dig="dig @127.0.0.1 -p $(($1 + dns_offset)) +short"
  local curl='curl -s'
  [ -z "${http_proxy:-}${all_proxy:-}${ALL_PROXY:-}" ] || curl+=' --noproxy 127.0.0.1'
  shift
  printf -v tool %q "$muster"
  printf -v login -- '--Ice.Config=%q' "$data/client.conf"
  printf -v client '%q --Ice.Config=%q' "$PWD/examples/grid/client.py" "$data/locator.conf"
  if (($# > 1)); then
    master=$(current_master) || true
    suggestion_2="Kill the master, stop the server and call again. The slave asks the node to start the server.
       kill -9 ${pid_of[${master:-master}]}
       $tool servers stop hello-1 $login
       $client"
  else
    suggestion_2="Show which replica answers at which endpoint.
       $tool ping --locator \"$locator\""
  fi
  print_input <<TXT

The grid runs ($* node-1; data, configurations and logs: $data). Give this to your clients:

Ice.Default.Locator=$locator

Five things to try, in another terminal. This terminal reports each change in the grid.
  1. Call the Ice example. The node starts its server on demand:
       $client
       $tool servers list $login
  2. $suggestion_2
  3. Two copies of a plain web program run beside it. Find both services, and call a copy:
       $curl 'http://127.0.0.1:$((last_port + http_offset))/v1/health/service/HelloGroup?passing'
       $dig HelloGroup.service.consul SRV
       $curl 127.0.0.1:\$($dig web.service.consul SRV | awk 'NR == 1 { print \$3 }')
  4. Three cluster nodes offer the key "checkout". Find their actors, and kill one of the nodes:
       ICE_CONFIG= $tool receptionist find checkout --seed 127.0.0.1:${actor_ports[0]}
       kill -9 ${pid_of[${actor_nodes[-1]}]}
     A subscriber prints its new listing here, and the console shows that node as unreachable:
     http://127.0.0.1:$((last_port + http_offset))/ui/#/cluster
  5. Press Ctrl-C here and start again with the same command. Your data is still there.

TXT
}
