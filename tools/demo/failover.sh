# What "./dev run --failover" adds to grid.sh: etcd, and replicas that come back. ./dev sources this file.

# Whoever can write to etcd chooses the master, so both of its ports require a certificate that only this user can read.
start_etcd() { # start_etcd PORT
  local peer_url=https://127.0.0.1:$(($1 + 1)) tls=$data/etcd-tls
  etcd_url=https://127.0.0.1:$1
  need_free_port "$1"
  need_free_port $(($1 + 1))
  need_unpacked etcd etcd-server
  log_of['etcd']=$data/etcd.log
  rm -rf "$tls"
  mkdir -m 700 "$tls"
  { "$muster" tls authority "$tls/ca" && "$muster" tls certificate etcd --ca "$tls/ca" --out "$tls/own"; } >/dev/null ||
    die "cannot create a certificate for etcd in $tls"
  tls+=/own
  exec_detached etcd --data-dir "$data/etcd" --auto-compaction-retention 1h --initial-cluster "default=$peer_url" \
    --client-cert-auth --trusted-ca-file "$tls/ca.pem" --cert-file "$tls/cert.pem" --key-file "$tls/key.pem" \
    --peer-client-cert-auth --peer-trusted-ca-file "$tls/ca.pem" \
    --peer-cert-file "$tls/cert.pem" --peer-key-file "$tls/key.pem" \
    --listen-client-urls "$etcd_url" --advertise-client-urls "$etcd_url" \
    --listen-peer-urls "$peer_url" --initial-advertise-peer-urls "$peer_url" >>"${log_of['etcd']}" 2>&1 </dev/null &
  pid_of['etcd']=$!
}

print_arbiter_properties() {
  echo "Muster.Registry.Arbiter=etcd"
  echo "Muster.Registry.Arbiter.Endpoints=$etcd_url"
  echo "Muster.Registry.Arbiter.CAs=$data/etcd-tls/own/ca.pem"
  echo "Muster.Registry.Arbiter.CertFile=$data/etcd-tls/own/cert.pem"
  echo "Muster.Registry.Arbiter.KeyFile=$data/etcd-tls/own/key.pem"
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
