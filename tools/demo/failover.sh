# What "./dev run --failover" adds to grid.sh: etcd, and replicas that come back. ./dev sources this file.

start_etcd() { # start_etcd PORT
  local peer_url=http://127.0.0.1:$(($1 + 1))
  etcd_url=http://127.0.0.1:$1
  need_free_port "$1"
  need_free_port $(($1 + 1))
  need_unpacked etcd etcd-server
  log_of['etcd']=$data/etcd.log
  exec_detached etcd --data-dir "$data/etcd" --auto-compaction-retention 1h --initial-cluster "default=$peer_url" \
    --listen-client-urls "$etcd_url" --advertise-client-urls "$etcd_url" \
    --listen-peer-urls "$peer_url" --initial-advertise-peer-urls "$peer_url" >>"${log_of['etcd']}" 2>&1 </dev/null &
  pid_of['etcd']=$!
}

print_arbiter_properties() {
  echo "Muster.Registry.Arbiter=etcd"
  echo "Muster.Registry.Arbiter.Endpoints=$etcd_url"
}

are_in_sync() { # are_in_sync COUNT
  local list
  list=$("$muster" replicas list --Ice.Config="$data/client.conf") &&
    [[ $list == *master* && $(grep -cE ' (in_sync|paused)$' <<<"$list") == "$1" ]]
}

# Ctrl-C exits through the traps.
keep_replicas_running() { # keep_replicas_running NAME...
  local name
  local -A last_seen=()
  while true; do
    for name in "$@"; do
      [ -z "${pid_of[$name]:-}" ] || last_seen[$name]=$SECONDS
      ((SECONDS - last_seen[$name] >= 5)) || continue
      report "dev run: starting $name again"
      start_program "$name" registry
      last_seen[$name]=$SECONDS
    done
    pause
    reap_ended
    tell_story
  done
}

print_failover_things_to_try() {
  local tool login folder
  printf -v tool %q "$muster"
  printf -v login -- '--Ice.Config=%q' "$data/client.conf"
  printf -v folder %q "$data"
  print_input <<TXT

The grid runs with etcd as its arbiter (data, configurations and logs: $data). Give this to your clients:

Ice.Default.Locator=$locator

Three things to try, in another terminal:
  1. See which replica is the master, and which are in sync:
       $tool replicas list $login
  2. Kill the master, and watch here how a slave takes over. The old master returns as a slave after 5 s:
       master=\$($tool replicas list -q $login | head -n 1)
       kill -9 \$(cat $folder/\$master/db/muster.lock)
  3. Ask the new master why it took over:
       $tool events $login

TXT
}
