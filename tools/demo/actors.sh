# The cluster of actors that "./dev run" starts beside its grid. The replicas join it, so that their consoles show it.
# ./dev sources this file.

actor_nodes=(shop-a shop-b shop-c)
actors_offset=17 # from the first replica's port to that of the first of these nodes

# Sets $actor_ports and $actor_seeds.
choose_actor_ports() { # choose_actor_ports FIRST_REPLICA_PORT
  local i
  actor_ports=() actor_seeds=''
  for i in "${!actor_nodes[@]}"; do
    actor_ports+=($(($1 + actors_offset + i)))
    need_free_port "${actor_ports[i]}"
    actor_seeds+="${actor_seeds:+,}127.0.0.1:${actor_ports[i]}"
  done
}

print_cluster_properties() {
  echo "cluster.listen=tcp -h 127.0.0.1"
  echo "cluster.seeds=$actor_seeds"
}

# Each node registers one actor under the key "checkout", and the first also subscribes to that key.
start_actor_nodes() {
  local i name commands
  for i in "${!actor_nodes[@]}"; do
    name=${actor_nodes[i]} commands="register checkout till"
    ((i != 0)) || commands+=$'\nsubscribe checkout'
    mkdir -p "$data/$name" || die "cannot create the directory $data/$name"
    log_of["$name"]=$data/$name/log
    exec_detached "$muster" receptionist --stay --name "$name" --listen "127.0.0.1:${actor_ports[i]}" \
      --cluster.seeds="$actor_seeds" <<<"$commands" >"${log_of["$name"]}" 2>&1 &
    pid_of["$name"]=$!
    echo $! >"$data/$name/pid"
  done
}

are_actors_listed() {
  local keys name
  keys=$("$muster" cluster keys --Ice.Config="$data/client.conf") || return
  for name in "${actor_nodes[@]}"; do [[ $keys == *"$name"* ]] || return; done
}
