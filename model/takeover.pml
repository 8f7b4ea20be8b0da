/* A model of automatic failover, for the model checker Spin. README.md explains how to run it.
 * docs/internals/protocols/takeover.md has the numbered rules, and says what the model leaves out.
 *
 * A replica is identified by its disk. Disks 0 to 2 start in sync, with 0 as master. Disk 3 is a disk's new id.
 * Each d_step is one atomic step, which may happen whenever its first expression is true. There is no clock, so any
 * timeout may expire at any moment.
 *
 * These abstractions keep the number of states small:
 * - A log is a set of unique changes. A prefix is a subset, and the last serial is the size of the set.
 * - The record has no version. Versions never repeat, so a successful write cancels all other writes in flight.
 * - A write that is based on a stale read fails, so reading the record and sending a write are one step.
 * - A claim may take effect at any moment, so it needs no state while it is in flight.
 * - The record has no lines "idle" and "challenged". They only delay claims, and a slave may claim at any moment.
 * - Sessions have no state. A slave may follow any master whose term is not lower than its own.
 * - A master learns at once what a slave has stored, but may act on it at any later time.
 */

/* --- Parameters: set them with -DNAME=VALUE --------------------------------------------------------------------- */

#ifndef TERMS
#define TERMS 3
#endif
#ifndef CHANGES
#define CHANGES 2
#endif
#if TERMS > 7 || CHANGES > 3
#error "the bit fields hold at most 7 terms and 3 changes"
#endif

/* FAULT is what may happen, once, to one disk. */
#define no_fault 0
#define wipe     1 /* The disk is emptied. */
#define snapshot 2 /* The disk returns to its initial state, after the record has got a higher serial. */
#ifndef FAULT
#define FAULT no_fault
#endif

/* PROPERTY is what Spin checks. */
#define all_properties 0
#define invariant      1 /* Every listed disk has every acknowledged change. */
#define one_history    2 /* Two masters never acknowledge diverging changes: there is no split brain. */
#define fresh_answers  3 /* A master's answer reflects every change that was acknowledged before the request. */
#ifndef PROPERTY
#define PROPERTY all_properties
#endif

/* DROP removes one part of one rule. */
#define nothing                       0
#define rule1_wait_until_unlisted     1
#define rule2_wait_before_listing     2
#define rule2_has_acknowledged        3
#define rule2_has_earlier_terms       4
#define rule3_only_listed_claims      5
#define rule3_next_term               6
#define rule3_keep_list               7
#define rule4_end_session             8
#define rule5_new_disk_id             9
#define rule5_start_as_slave         10
#define rule6_compare_serial         11
#define rule6_new_disk_id            12
#define rule7_await_acknowledgements 13
#define rule7_leadership_check       14
#define rule8_change_after_timeout   15
#ifndef DROP
#define DROP nothing
#endif
#define OBEYS(rule) (DROP != rule)

/* --- Sets of disks and of changes, as bit masks ----------------------------------------------------------------- */

#define ONLY(i)        (1 << (i))
#define PAIR(i, j)     (ONLY(i) | ONLY(j))
#define IN(i, set)     (((set) >> (i)) & 1)
#define SUBSET(a, b)   (((a) & ~(b)) == 0)
#define SIZE(log)      (IN(0, log) + IN(1, log) + IN(2, log))
#define FIRST(log)     ((log) & -(log))
#define SECOND(log)    FIRST((log) & ~FIRST(log))
#define PREFIX(log, n) (n == 1 -> FIRST(log) : (n == 2 -> FIRST(log) | SECOND(log) : log))
#define MAX(a, b)      ((a) > (b) -> (a) : (b))
#define MIN(a, b)      ((a) < (b) -> (a) : (b))

/* --- State ------------------------------------------------------------------------------------------------------ */

#define DISKS   4
#define SPARE   3
#define NO_DISK 4

#define SLAVE    0
#define CLAIMANT 1 /* The arbiter has applied its claim, and the reply is in flight. */
#define MASTER   2
#define ABSENT   3 /* The disk's id is given up, or not in use yet. */

typedef Replica {
  unsigned log : 3;          /* Only the log and the term survive a restart. */
  unsigned term : 3;
  unsigned role : 2;
  unsigned claimed_term : 3;
  unsigned reply : 4;        /* the list in a write that the arbiter has applied, but not confirmed yet */
  unsigned awaited : 4;      /* the slaves that this master waits for */
  unsigned inherited : 2;    /* the last serial of earlier terms */
  unsigned acknowledged : 2; /* the last serial that this master has acknowledged */
  byte matched[DISKS]        /* the last serial that each slave has reported */
}
Replica r[DISKS];

/* The part of the record that a renewal changes. An empty list means that there is no such write. */
typedef Content {
  unsigned listed : 4;
  unsigned serial : 2 /* the line "acknowledged" */
}
Content record;
Content renewal;      /* in flight, and the holder waits for the reply */
Content late_renewal; /* in flight, although the call has timed out */
unsigned record_term : 3 = 1;
unsigned holder : 2;

unsigned promised : 3;                /* the changes that any master has acknowledged to a caller */
unsigned change_count : 2;
unsigned stale_master : 3 = NO_DISK;  /* a master that got a request while it lacked a promised change */
unsigned check_answers : 4;           /* the slaves that have answered that master since then */
unsigned restored : 3 = NO_DISK;      /* a disk that has returned from a snapshot, and has not read the record yet */
bit has_had_fault;

#define IS_HOLDER(m) (r[m].role == MASTER && holder == m && record_term == r[m].term)
#define COUNTS_AS_LISTED(s) \
  (IN(s, record.listed) && (SIZE(r[s].log) >= record.serial || !OBEYS(rule6_compare_serial)))
/* The slaves that have reported at least serial n to master m. */
#define SLAVES_AT(m, n) \
  ((r[m].matched[0] >= n) | (r[m].matched[1] >= n) << 1 | (r[m].matched[2] >= n) << 2 | (r[m].matched[3] >= n) << 3)

/* --- Properties ------------------------------------------------------------------------------------------------- */

#define REQUIRE(property, condition) assert((PROPERTY != all_properties && PROPERTY != property) || (condition))
#define IS_SAFE(s) (r[s].role == ABSENT || !(COUNTS_AS_LISTED(s) || IS_HOLDER(s)) || SUBSET(promised, r[s].log))

/* This step is always possible, so Spin checks the invariant in every state. */
inline check_invariant() {
  REQUIRE(invariant, IS_SAFE(0) && IS_SAFE(1) && IS_SAFE(2) && IS_SAFE(3))
}

#define PROMISE(changes) \
  REQUIRE(one_history, SUBSET(promised, changes) || SUBSET(changes, promised)); promised = promised | (changes)

/* --- The arbiter ------------------------------------------------------------------------------------------------ */

inline clear(content) { content.listed = 0; content.serial = 0 }
inline move(from, to) { to.listed = from.listed; to.serial = from.serial; clear(from) }
inline cancel_writes() { clear(renewal); clear(late_renewal) }

inline apply_renewal() {
  d_step { renewal.listed ->
    printf("- the arbiter applies the renewal\n");
    r[holder].reply = renewal.listed;
    move(renewal, record);
    cancel_writes()
  }
}

inline apply_late_renewal() {
  d_step { late_renewal.listed ->
    printf("- the arbiter applies the renewal that timed out\n");
    move(late_renewal, record);
    cancel_writes()
  }
}

/* A slave challenges an idle record or tests whether the arbiter accepts writes, or an operator pauses failover. */
inline rewrite_record() {
  d_step { renewal.listed || late_renewal.listed ->
    printf("- a slave writes the record back with the same list\n");
    cancel_writes()
  }
}

/* --- Replication ------------------------------------------------------------------------------------------------ */

inline store_change(m) {
  d_step { r[m].role == MASTER && change_count < CHANGES ->
    r[m].log = r[m].log | ONLY(change_count);
    change_count++;
    printf("- %d stores a new change as serial %d\n", m, SIZE(r[m].log))
  }
}

/* Without rule 4, a new master still accepts those changes of the old master that continue its log. */
#define KEEPS_OLD_SESSION(s, m) \
  (!OBEYS(rule4_end_session) && r[s].role == MASTER && r[s].term > r[m].term && SUBSET(r[s].log, r[m].log))
#define MAY_FOLLOW(s, m) \
  (r[m].role == MASTER && ((r[s].role == SLAVE && r[s].term <= r[m].term) || KEEPS_OLD_SESSION(s, m)))

/* Slave s answers a message from master m, which is a heartbeat or carries the next change. If the logs have diverged,
 * a slave gets the master's whole database instead. */
inline follow(s, m, carries_change) {
  d_step { MAY_FOLLOW(s, m) && restored != s ->
    if
    :: SUBSET(r[s].log, r[m].log) -> r[s].log = r[s].log | (carries_change -> FIRST(r[m].log & ~r[s].log) : 0)
    :: else -> r[s].log = r[m].log
    fi;
    r[s].term = MAX(r[s].term, r[m].term);
    r[m].matched[s] = SIZE(r[s].log);
    if :: stale_master == m -> check_answers = check_answers | ONLY(s) :: else fi;
    printf("- %d follows %d up to serial %d\n", s, m, SIZE(r[s].log))
  }
}

inline acknowledge(m) {
  d_step { r[m].role == MASTER && r[m].acknowledged < SIZE(r[m].log) &&
           SUBSET(r[m].awaited, SLAVES_AT(m, r[m].acknowledged + 1)) ->
    r[m].acknowledged++;
    printf("- %d acknowledges serial %d\n", m, r[m].acknowledged);
    PROMISE(PREFIX(r[m].log, r[m].acknowledged))
  }
}

/* --- Renewals and claims: rules 1 to 3 and 8 -------------------------------------------------------------------- */

#define IS_CALLING(m) (r[m].reply || (holder == m && renewal.listed))
#define LISTABLE(m) (SLAVES_AT(m, (OBEYS(rule2_has_acknowledged) -> r[m].acknowledged : 0)) & \
                     SLAVES_AT(m, (OBEYS(rule2_has_earlier_terms) -> r[m].inherited : 0)) & \
                     ~(r[SPARE].role == ABSENT -> ONLY(SPARE) : 0))

inline print_if_listed(s) { if :: IN(s, renewal.listed) -> printf(" %d", s) :: else fi }

/* The holder may unlist any slave at any time. Only a snapshot needs the record's serial. Otherwise the serial stays 0,
 * which allows more claims, and shows that the other rules do not depend on rule 6. */
inline renew(m, slaves) {
  d_step { IS_HOLDER(m) && !IS_CALLING(m) && SUBSET(slaves, r[m].awaited | LISTABLE(m)) ->
    if :: OBEYS(rule2_wait_before_listing) -> r[m].awaited = r[m].awaited | slaves :: else fi;
    if :: !OBEYS(rule1_wait_until_unlisted) -> r[m].awaited = r[m].awaited & (slaves) :: else fi;
    renewal.listed = slaves | ONLY(m);
    renewal.serial = (FAULT == snapshot -> MAX(r[m].acknowledged, MIN(record.serial, SIZE(r[m].log))) : 0);
    printf("- %d sends a renewal with serial %d and the list", m, renewal.serial);
    print_if_listed(0); print_if_listed(1); print_if_listed(2); print_if_listed(3);
    printf("\n")
  }
}

/* An empty renewal keeps the version, so it cancels no write. The code sends one only directly after a confirmed
 * renewal, which has cancelled all earlier writes. The model allows it whenever no write is in flight. */
inline renew_empty(m) {
  d_step { IS_HOLDER(m) && !IS_CALLING(m) && (!late_renewal.listed || !OBEYS(rule8_change_after_timeout)) &&
           SUBSET(record.listed, r[m].awaited | ONLY(m)) ->
    printf("- the arbiter accepts an empty renewal of %d\n", m);
    r[m].reply = record.listed
  }
}

#define MAY_CLAIM(s) (r[s].role == SLAVE && (COUNTS_AS_LISTED(s) || !OBEYS(rule3_only_listed_claims)))
#define MAY_HAVE_CLAIMED_BEFORE_WIPE(s) (r[s].role == ABSENT && IN(s, record.listed))

inline claim(s) {
  d_step { record_term < TERMS && (MAY_CLAIM(s) || MAY_HAVE_CLAIMED_BEFORE_WIPE(s)) ->
    cancel_writes();
    holder = s;
    if :: OBEYS(rule3_next_term) -> record_term++ :: else fi;
    record.listed = (OBEYS(rule3_keep_list) -> record.listed : 0) | ONLY(s);
    if
    :: r[s].role == SLAVE -> r[s].role = CLAIMANT; r[s].claimed_term = record_term; r[s].reply = record.listed
    :: else
    fi;
    printf("- %d claims term %d\n", s, record_term)
  }
}

inline receive_reply(m) {
  d_step { r[m].reply ->
    printf("- %d gets the arbiter's confirmation\n", m);
    if
    :: r[m].role == CLAIMANT ->
       r[m].role = MASTER;
       r[m].term = r[m].claimed_term;
       r[m].claimed_term = 0;
       r[m].inherited = SIZE(r[m].log)
    :: else
    fi;
    r[m].awaited = r[m].reply & ~ONLY(m);
    r[m].reply = 0
  }
}

inline abandon_call(m) {
  if :: holder == m && renewal.listed -> move(renewal, late_renewal) :: else fi;
  r[m].reply = 0
}

inline time_out(m) {
  d_step { r[m].role == MASTER && IS_CALLING(m) ->
    printf("- the call of %d times out\n", m);
    abandon_call(m)
  }
}

/* --- Restarts and disk faults: rules 5 and 6 -------------------------------------------------------------------- */

inline lose_memory(x) {
  abandon_call(x);
  if :: stale_master == x -> stale_master = NO_DISK; check_answers = 0 :: else fi;
  if :: OBEYS(rule5_start_as_slave) || r[x].role != MASTER -> r[x].role = SLAVE :: else fi;
  r[x].claimed_term = 0; r[x].awaited = 0; r[x].inherited = 0; r[x].acknowledged = 0;
  r[x].matched[0] = 0; r[x].matched[1] = 0; r[x].matched[2] = 0; r[x].matched[3] = 0
}

/* This also stands for a step-down, a switchover, and a claim whose reply is lost. A slave has no state to lose. */
inline restart(x) {
  d_step { r[x].role == MASTER || r[x].role == CLAIMANT ->
    printf("- %d restarts\n", x);
    lose_memory(x)
  }
}

/* Disks 1 and 2 are symmetric, so disk 2 need not fail. */
#define MAY_SUFFER(x, fault) (FAULT == fault && x < 2 && !has_had_fault)

inline wipe_disk(x) {
  d_step { MAY_SUFFER(x, wipe) ->
    printf("- %d is wiped\n", x);
    has_had_fault = true;
    lose_memory(x);
    r[x].log = 0; r[x].term = 0;
    if :: OBEYS(rule5_new_disk_id) -> r[x].role = ABSENT; r[SPARE].role = SLAVE :: else fi
  }
}

inline restore_snapshot(x) {
  d_step { MAY_SUFFER(x, snapshot) && record.serial > 0 ->
    printf("- %d returns from a snapshot\n", x);
    has_had_fault = true;
    lose_memory(x);
    r[x].log = 0; r[x].term = 1;
    if :: OBEYS(rule6_new_disk_id) -> restored = x :: else fi
  }
}

/* Each replica does this before it follows a master, but it matters only after a snapshot. */
inline read_record_at_start(x) {
  d_step { restored == x ->
    restored = NO_DISK;
    if
    :: SIZE(r[x].log) < record.serial ->
       printf("- %d reads the record, and continues as %d\n", x, SPARE);
       r[SPARE].role = SLAVE; r[SPARE].log = r[x].log; r[SPARE].term = r[x].term;
       r[x].role = ABSENT; r[x].log = 0; r[x].term = 0
    :: else -> printf("- %d reads the record, and keeps its id\n", x)
    fi
  }
}

/* --- Answers that write nothing: rule 7 ------------------------------------------------------------------------- */

/* An answer promises the changes that it depends on. With the rule they are already promised, so nothing changes. */
inline answer_early(m) {
  d_step { !OBEYS(rule7_await_acknowledgements) && IS_HOLDER(m) ->
    printf("- %d answers from unacknowledged changes\n", m);
    PROMISE(r[m].log)
  }
}

/* The model tracks only a request that must never be answered. A later renewal, even an empty one, cannot end this
 * leadership check: by the invariant, a master that lacks a promised change is not the holder. */
inline begin_stale_leadership_check(m) {
  d_step { r[m].role == MASTER && stale_master == NO_DISK && !SUBSET(promised, r[m].log) ->
    printf("- %d gets a request while it lacks an acknowledged change\n", m);
    stale_master = m
  }
}

inline end_stale_leadership_check(m) {
  d_step { stale_master == m && (SUBSET(r[m].awaited, check_answers) || !OBEYS(rule7_leadership_check)) ->
    printf("- %d answers the request\n", m);
    REQUIRE(fresh_answers, false)
  }
}

/* --- All steps -------------------------------------------------------------------------------------------------- */

/* a, b and c are the other disks. The grid has three replicas, so a renewal lists at most two slaves.
 * Their sets are written without ONLY and PAIR, because Spin rejects parentheses in an inline's arguments. */
proctype replica(byte self, a, b, c) {
  do
  :: store_change(self)
  :: follow(self, a, false) :: follow(self, b, false) :: follow(self, c, false)
  :: follow(self, a, true) :: follow(self, b, true) :: follow(self, c, true)
  :: acknowledge(self)
  :: renew(self, 0)
  :: renew(self, 1 << a) :: renew(self, 1 << b) :: renew(self, 1 << c)
  :: renew(self, 1 << a | 1 << b) :: renew(self, 1 << a | 1 << c) :: renew(self, 1 << b | 1 << c)
  :: renew_empty(self)
  :: claim(self)
  :: receive_reply(self)
  :: time_out(self)
  :: restart(self)
  :: wipe_disk(self)
  :: restore_snapshot(self)
  :: read_record_at_start(self)
  :: answer_early(self)
  :: begin_stale_leadership_check(self)
  :: end_stale_leadership_check(self)
  od
}

init {
  atomic {
    record.listed = ONLY(0) | PAIR(1, 2);
    r[0].term = 1; r[1].term = 1; r[2].term = 1;
    r[0].role = MASTER;
    r[0].awaited = PAIR(1, 2);
    r[SPARE].role = ABSENT;
    run replica(0, 1, 2, 3); run replica(1, 0, 2, 3); run replica(2, 0, 1, 3); run replica(3, 0, 1, 2)
  };
  do
  :: apply_renewal()
  :: apply_late_renewal()
  :: rewrite_record()
  :: check_invariant()
  od
}
