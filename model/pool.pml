/* How the threads of the actor pool sleep, wake and steal (muster/os/pool/turn_threads.cpp). README.md explains the model.
 * The names are those of the code. Turns are only counted, because their order does not matter here. */

#define nothing 0
#define pool_requests_search 1       /* a worker that queues a turn makes sure that a search is requested */
#define pool_looks_again 2           /* a search ends only after a look into all queues */
#define pool_clears_flag_first 3     /* that look follows the clearing of has_search */
#define pool_wakes_next 4            /* a thread that starts an assignment wakes another for the remaining ones */
#define pool_wakes_monitor 5         /* the monitor is woken if no worker is idle */
#define pool_searches_after_giving 6 /* a worker that gives its queue away makes sure that a search is requested */
#define pool_wakes_for_stream 7      /* a stream wakes no thread only if one pauses */
#define KEEPS(rule) (DROP != rule)

#define THREADS (WORKERS + 1 + SPARE_THREADS)
#define nobody 255
#define none 0
#define requested 1
#define running 2
#define MIN(a, b) ((a) < (b) -> (a) : (b))

/* Each statement that uses a worker's queue or owner is one step, because the worker's lock guards it. */
byte queue[WORKERS];
byte owner[WORKERS] = nobody;
bit has_search;

/* The pool's lock guards these. */
bit mutex;
byte search, global_turns, system_turns, busy_workers, detached_threads, waking, pausing;
byte threads = WORKERS + 1;
byte parked, released;
bit is_pausing; /* the searching thread pauses, and has not been woken */
bit is_monitor_awake;
byte polling;
bit is_interrupting, has_interrupt_event;

/* The program. */
byte turns_left = TURNS;
byte blocked_count;
bit is_blocked[THREADS];

#define room (WORKERS - busy_workers)
#define waiting_for_worker (global_turns + (search == requested))
#define waiting_for_thread MIN(waiting_for_worker, room)
#define free_threads (threads - busy_workers - detached_threads)
#define startable (system_turns + MIN(waiting_for_thread, free_threads - 1))
#define lacks_workers (waiting_for_worker > room)
#define lacks_threads (waiting_for_thread > 0 && free_threads < 2)

hidden byte i;

/* Waits for the pool's lock, and holds it until the end of the atomic sequence. To hold it longer, set `mutex`. */
#define LOCKED !mutex

inline publish_schedule() {
  has_search = (search != none);
  is_monitor_awake = is_monitor_awake || lacks_threads || (lacks_workers && KEEPS(pool_wakes_monitor))
}

inline on_schedule_changed() {
  if
  :: waking < startable && parked > 0 -> parked--; released++; waking++
  :: waking < startable && is_pausing -> is_pausing = 0; waking++
  :: waking < startable && parked == 0 && !is_pausing && polling > 0 && !is_interrupting ->
     is_interrupting = 1; has_interrupt_event = 1
  :: else
  fi;
  publish_schedule()
}

inline ensure_search() {
  if
  :: has_search
  :: else -> atomic { LOCKED; search = (search == none -> requested : search); on_schedule_changed() }
  fi
}

inline push_local() {
  if
  :: atomic { owner[own] == me -> queue[own]++ };
     if :: KEEPS(pool_requests_search) -> ensure_search() :: else fi
  :: atomic { owner[own] != me && LOCKED -> global_turns++; on_schedule_changed() }
  fi
}

inline make_idle(index) {
  owner[index] = nobody;
  busy_workers--
}

/* The caller holds the lock, but workers go on between the steps. Sets `count` if a queue has a turn. */
inline try_end_search() {
  if :: KEEPS(pool_clears_flag_first) -> has_search = 0 :: else fi;
  do
  :: atomic { other < WORKERS -> count = count || (queue[other] > 0 && KEEPS(pool_looks_again)); other++ }
  :: atomic { other == WORKERS -> other = 0; has_search = count; search = (count -> search : none) }; break
  od
}

/* The thief may take half of any queue, or nothing. */
inline steal() {
  atomic {
    select (other : 0 .. WORKERS - 1);
    if
    :: other != own && queue[other] > 0 -> count = (queue[other] + 1) / 2; queue[other] = queue[other] - count
    :: true
    fi;
    other = 0
  }
}

inline push_all() {
  do
  :: count > 0 -> count--; push_local()
  :: else -> break
  od
}

active [THREADS] proctype thread() {
  byte me = _pid, own, other, count;
end_unborn:
  me < threads;
next:
  atomic {
    LOCKED;
    if
    :: system_turns > 0 ->
      system_turns--;
      if :: KEEPS(pool_wakes_next) -> on_schedule_changed() :: else fi;
      goto next
    :: waiting_for_thread > 0 && free_threads >= 2 ->
      do :: owner[own] != nobody -> own++ :: else -> break od;
      owner[own] = me; busy_workers++;
      if :: global_turns > 0 -> global_turns--; count = 1 :: else -> search = running fi;
      if :: KEEPS(pool_wakes_next) -> on_schedule_changed() :: else -> publish_schedule() fi;
      if :: count -> count = 0; goto turn :: else -> goto searching fi
    :: else ->
      publish_schedule();
      if :: POLLER -> polling++; goto end_polling :: else -> parked++; goto end_parked fi
    fi
  }
end_parked:
  atomic { released > 0 && LOCKED -> released--; waking--; goto next }
end_polling:
  atomic { has_interrupt_event -> has_interrupt_event = 0 }
  atomic { LOCKED -> polling--; is_interrupting = 0; goto next }

searching:
  steal();
  if
  :: count > 0 || queue[own] > 0 ->
    atomic { LOCKED; search = requested; on_schedule_changed() };
    push_all();
    goto pop
  :: else
  fi;
  atomic { LOCKED; mutex = 1; make_idle(own); own = 0 };
  if
  :: true /* another worker has made progress */
  :: try_end_search(); if :: atomic { !count -> mutex = 0; goto next } :: count -> count = 0 fi
  fi;
  atomic {
    mutex = 0;
    if :: startable > 0 -> search = requested; goto next :: else -> pausing++; is_pausing = 1 fi
  }
  atomic { /* the pause ends by itself */
    LOCKED;
    waking = waking - !is_pausing; is_pausing = 0; pausing--;
    search = requested;
    goto next
  }

turn:
  do
  :: atomic { turns_left > 0 -> turns_left-- }; push_local()
  :: atomic { /* a stream to a system actor */
       turns_left > 0 && LOCKED -> turns_left--; system_turns++;
       if :: pausing > 0 || !KEEPS(pool_wakes_for_stream) -> publish_schedule() :: else -> on_schedule_changed() fi
     }
  :: atomic { blocked_count < BLOCKED -> blocked_count++; is_blocked[me] = 1; printf("- thread %d blocks\n", me) };
end_blocked:
     false
  :: break
  od;
  if
  :: atomic { global_turns > 0 && LOCKED -> global_turns--; publish_schedule(); goto turn } /* take_global */
  :: BALANCES -> steal(); push_all() /* balance */
  :: atomic { BALANCES && queue[own] > 0 -> count = queue[own]; queue[own] = 0; other = (own + 1) % WORKERS };
     if
     :: atomic { owner[other] != nobody -> queue[other] = queue[other] + count; count = 0; other = 0 };
        if :: KEEPS(pool_searches_after_giving) -> ensure_search() :: else fi
     :: atomic { owner[other] == nobody -> other = 0 }; push_all()
     fi
  :: true
  fi;
pop:
  if
  :: atomic { queue[own] > 0 -> queue[own]--; goto turn }
  :: else
  fi;
  steal();
  if :: count > 0 -> push_all(); goto pop :: else fi;
  atomic { LOCKED; make_idle(own); own = 0; goto next }
}

/* The monitor only detaches threads that block forever. */
active proctype monitor() {
  byte other, count;
end:
  do
  :: atomic { is_monitor_awake && LOCKED && lacks_threads && threads < THREADS -> threads++ }
  :: atomic { is_monitor_awake && LOCKED && !lacks_threads && !lacks_workers -> is_monitor_awake = 0 }
  :: atomic { is_monitor_awake && LOCKED && lacks_workers && search == requested -> mutex = 1 };
     try_end_search();
     atomic { count = 0; mutex = 0; on_schedule_changed() }
  :: atomic {
       is_monitor_awake && LOCKED && lacks_workers;
       select (other : 0 .. WORKERS - 1);
       if
       :: owner[other] != nobody && is_blocked[owner[other]] ->
         printf("- the monitor detaches thread %d\n", owner[other]);
         make_idle(other); detached_threads++; on_schedule_changed()
       :: else
       fi;
       other = 0
     }
  od
}

/* A thread outside the pool schedules turns at any time. */
active proctype outside() {
  do
  :: atomic { turns_left > 0 && LOCKED -> turns_left--; global_turns++; on_schedule_changed() }
  :: break
  od;
  /* No thread can take a step any more, so a turn that is left would wait forever. */
  timeout;
  atomic {
    printf("- all threads sleep or block\n");
    assert(global_turns == 0 && system_turns == 0);
    for (i : 0 .. WORKERS - 1) { assert(queue[i] == 0) }
  }
}
