# Summarises the logs of a demonstration in short sentences. programs.sh sources this file.
#
# The sentences depend only on the names and fields of events, because the wording of messages may change. The script
# polls the logs itself, using only builtins; see `pause` for the reason.

followed_names=()
declare -A reader_of=() partial_line_of=() last_listing_of=() field=()
master_lost_at='' # a timestamp from a slave's log; empty while the grid has a master

# `tell_story` will report the lines that the program logs from now on.
follow_log() { # follow_log NAME
  local reader
  exec {reader}<"${log_of[$1]}"
  cat <&"$reader" >/dev/null
  reader_of[$1]=$reader
  followed_names+=("$1")
}

# Reports the lines that were logged since the previous call.
tell_story() {
  local name line
  for name in "${followed_names[@]}"; do
    while IFS= read -r -u "${reader_of[$name]}" line; do
      tell_line "$name" "${partial_line_of[$name]:-}$line"
      partial_line_of[$name]=''
    done
    partial_line_of[$name]+=$line
  done
}

say() { printf '[%s] %s\n' "$1" "$2"; } # say NAME SENTENCE

# Fills $field from KEY=VALUE pairs. A value is a word, a "quoted text" or a [list], and loses its quotes or brackets.
parse_fields() { # parse_fields TEXT
  local rest=$1 pair='^ *([a-z_]+)=("(([^"\\]|\\.)*)"|\[([^]]*)\]|([^ "[]*))'
  # Not `field=()`: bash parses that when it runs, and then prints "Killed" for a program that has just been killed.
  unset field
  declare -gA field
  while [[ $rest =~ $pair ]]; do
    field[${BASH_REMATCH[1]}]=${BASH_REMATCH[3]}${BASH_REMATCH[5]}${BASH_REMATCH[6]}
    rest=${rest:${#BASH_REMATCH[0]}}
  done
}

tell_line() { # tell_line NAME LINE
  local receptionist_event='^ *[0-9]+\.[0-9]+  ([a-z_]+) *(.*)'
  if [[ $2 == time=* ]]; then
    tell_log_event "$1" "$2"
  elif [[ $2 =~ $receptionist_event ]]; then
    tell_receptionist_event "$1" "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
  elif [ -n "$2" ]; then
    say "$1" "$2" # such as a help text, or the reason for a crash
  fi
}

tell_log_event() { # tell_log_event NAME LINE
  parse_fields "$2"
  local server=${field[server]:-} replica=${field[replica]:-}
  case ${field[event]:-} in
    master_lost)
      master_lost_at=${field[time]}
      say "$1" "The master is gone. This slave keeps answering clients from its own copy of the data."
      ;;
    master_found) master_lost_at='' ;;
    took_over) say "$1" "Took over from the old master, and the arbiter has confirmed that." ;;
    master_serving)
      master_lost_at=''
      say "$1" "This replica is now the master."
      ;;
    slave_active) say "$1" "$replica is now a slave of this master, and has all changes." ;;
    server_started)
      # The example's servers start on demand, so a replica has asked for this one.
      if [[ $server == hello-* && -n $master_lost_at && ${field[time]} > $master_lost_at ]]; then
        say "$1" "Started the server $server (process ${field[pid]:-}) at a slave's request, without a master."
      else
        say "$1" "Started the server $server (process ${field[pid]:-})."
      fi
      ;;
    server_ended) say "$1" "The server $server has exited (${field[cause]:-})." ;;
    server_start_failed) say "$1" "Could not start the server $server; see ${log_of[$1]}" ;;
    *) [ "${field[level]:-}" != error ] || say "$1" "Logged the error ${field[event]:-}; see ${log_of[$1]}" ;;
  esac
}

# Reports a line of output from "muster receptionist".
tell_receptionist_event() { # tell_receptionist_event NAME EVENT FIELDS
  parse_fields "$3"
  local actor=${field[ref]:-} key=${field[key]:-}
  actor=${actor##*/}
  case $2 in
    started | echoed | help) ;;
    joined) say "$1" "Joined the cluster." ;;
    member) tell_member "$1" "${field[node]:-}" "${field[status]:-}" ;;
    listing) tell_listing "$1" "$key" ;;
    registered) say "$1" "Registered the actor $actor under \"$key\"." ;;
    terminated) say "$1" "The actor $actor has stopped." ;;
    sent) say "$1" "Sent the message to the actors under \"$key\" (${field[count]:-0} in all)." ;;
    received) say "$1" "The actor $actor received \"${field[text]:-}\" from node ${field[from]:-}." ;;
    *) say "$1" "$2: $3" ;; # the answer to another command that the user has typed
  esac
}

tell_member() { # tell_member NAME MEMBER STATUS
  [[ $2 != registry-* ]] || return 0 # The replicas are members too, but their own logs tell their story.
  case $3 in
    left) say "$1" "Node $2 has left the cluster." ;;
    removed) say "$1" "Node $2 was removed from the cluster." ;;
    *) say "$1" "Node $2 is $3." ;;
  esac
}

tell_listing() { # tell_listing NAME KEY
  local refs ref actors='' content subscription="$1 $2"
  read -ra refs <<<"${field[refs]:-}"
  for ref in "${refs[@]}"; do # such as a/user/till(muster.echo)
    ref=${ref%(*}
    actors+="${actors:+, }${ref##*/} on ${ref%%/*}"
  done
  case ${#refs[@]} in
    0) content='no actors' ;;
    1) content="1 actor: $actors" ;;
    *) content="${#refs[@]} actors: $actors" ;;
  esac
  if [ "${field[answers]:-}" = subscribe ]; then
    # A subscriber also gets a listing when only a detail has changed, such as whether the listing is complete.
    [ "${last_listing_of[$subscription]:-}" != "$content" ] || return 0
    last_listing_of[$subscription]=$content
  fi
  say "$1" "The listing of \"$2\" now has $content."
}
