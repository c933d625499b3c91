/* Read leases over one key and three replicas. A lease holder answers reads from its own disk, so a row may be shown only once
 * it has a full quorum: a majority has the row, and every lease holder that this majority names is cleared.
 * Judged: no read returns less than a client has already seen. docs/internals/spec/README.md says what was checked.
 *
 * Ballots are left out, because register.pml shows that ranks order the rows. A row is its rank, 0 is a missing key, and a
 * replica may miss or refuse any row. A step that is never taken is a lost message.
 *
 * Configuration (-D): replica L0 holds a lease of replica G0, and L1 of G1; MESSAGES lease messages each (1 to 3); WRITES writes;
 * READS quorum reads (0 or 1). RESTART, TOMBSTONE, COMPANION, FENCE, LAYOUT switch rules on; BUG_* leaves one rule out.
 */

#ifndef L0
#define L0 0
#define G0 1
#endif
#ifdef L1
#define LEASES 2
#else
#define LEASES 1
#define L1 L0
#define G1 G0
#endif
#ifndef MESSAGES
#define MESSAGES 2
#endif
#ifndef WRITES
#define WRITES 1
#endif
#ifndef READS
#define READS 0
#endif

#define BIT(i) (1 << (i))
#define HAS(set, i) (((set) >> (i)) & 1)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define HOLDER(p) ((p) == 0 -> L0 : L1)
#define GRANTOR(p) ((p) == 0 -> G0 : G1)
/* The union of a set over all leases. */
#define ALL_LEASES(SET, x) (SET(0, x) | SET(LEASES - 1, x))

/* Layouts: replicas 0,1,2 in the old epoch, 1,2,3 in the new one. */
#define OLD 0
#define JOINT 1
#define NEW 2
#ifdef LAYOUT
#define NODES 4
#else
#define NODES 3
#endif
#define MEMBER(i, e) (((e) != OLD || (i) != 3) && ((e) != NEW || (i) != 0))
#define MAJORITY(set) (((set) & 7) == 3 || ((set) & 7) >= 5)
#define QUORUM(set, e) (((e) == NEW || MAJORITY(set)) && ((e) == OLD || MAJORITY((set) >> 1)))
byte epoch[NODES], newest_epoch;

/* Replicas. Sets of replicas and sets of ranks are bit masks. */
byte row[NODES];
byte committed = 15; /* the replicas that know their row to be committed; a missing key counts as committed */
byte decided = 1;    /* the ranks for which Committed was sent */
#define WITH_AT_MOST(r) ((row[0] <= (r)) | (row[1] <= (r)) << 1 | (row[2] <= (r)) << 2 | (row[NODES - 1] <= (r)) << (NODES - 1))

/* TOMBSTONE: rank 2 deletes the key. */
#define DELETED 2
byte floors; /* the replicas whose floor is DELETED; the others have none */
#define BELOW_FLOOR(i, r) (row[i] == 0 && HAS(floors, i) && (r) > 0 && (r) <= DELETED)

/* COMPANION: rank 1 is a head with its companion, rank 2 is the same written again, rank 3 is the next head alone. */
#define HEAD 0
#define ASIDE 1
#ifdef COMPANION
#define KEYS 2
#else
#define KEYS 1
#endif
byte companion[NODES];
#define RANK_AT(i, k) ((k) == HEAD -> row[i] : companion[i])

/* FENCE: a fence shuts out the earlier of two generations of the bucket. */
#define EARLIER 1
#define LATER 2
#define THE_FENCE 7 /* stands in the place of a rank */
byte fences;        /* the replicas that have it */

/* What clients were told. */
byte seen; /* the highest rank */
bit fence_acknowledged;
bit stale;
#ifdef TOMBSTONE
/* "No such key" after a live row shows the tombstone, if that has been written anywhere. */
#define TOMBSTONE_WRITTEN (HAS(decided, DELETED) || row[0] == DELETED || row[1] == DELETED || row[2] == DELETED)
#define SHOWN(r) ((r) == 0 && seen > 0 && TOMBSTONE_WRITTEN -> DELETED : (r))
#else
#define SHOWN(r) (r)
#endif
inline judge(wrong) { stale = (wrong); assert(stale == 0) }

/* Time is the number of the newest message whose 0.8 T have passed at the lease holder. The grantor counts T from a later moment,
 * so what a message began at the grantor can end only after that message has expired. */
typedef Lease {
  byte sent, expired;
  byte lists[MESSAGES + 1]; /* for each message: 0 if it does not list the partition, else 1 + its epoch */
  byte counting;            /* holder: the messages whose grant would still count */
  byte held;                /* holder: the message on which the valid lease rests, or 0 */
  byte granted;             /* the messages whose grant is on its way */
  byte last;                /* grantor: the highest number that it has seen since it started */
  byte running;             /* grantor: the message on which the running grant rests, or 0 */
  byte restarted            /* grantor: for T after a restart, 1 + the messages sent before it */
};
Lease lease[LEASES];
#define NAMES(p) (lease[p].running || lease[p].restarted)
#define VALID_GRANTOR(p, l) (HOLDER(p) == (l) && lease[p].held -> BIT(GRANTOR(p)) : 0)
#define GRANTORS(l) ALL_LEASES(VALID_GRANTOR, l)

/* The confirmation of one key at one lease holder. */
typedef Confirmation {
  byte holds;   /* the generation for which the key is confirmed, or 0 */
  byte asking;  /* the generation of the question under way, or 0 */
  byte waiting; /* the grantors that have yet to answer it */
  byte heard;   /* the highest rank in their answers */
  bit needed;   /* an answer had a row other than a committed tombstone */
  bit unleased  /* BUG_ASKED_BEFORE: the question was sent without a lease */
};
Confirmation confirmation[2 * KEYS];
#define OF(l, k) confirmation[((l) != L0) * KEYS + (k)]
#define END_QUESTION(c) c.asking = 0; c.waiting = 0; c.heard = 0; c.needed = 0; c.unleased = 0
#define END_QUESTIONS(l) END_QUESTION(OF(l, HEAD)); END_QUESTION(OF(l, KEYS - 1))
#define UNCONFIRM(l) OF(l, HEAD).holds = 0; OF(l, KEYS - 1).holds = 0

/* ---- Leases ---- */

#define me lease[p]

inline drop(q) {
  lease[q].held = 0;
#ifndef BUG_GRANT_AFTER_DROP
  lease[q].counting = 0; lease[q].granted = 0
#endif
}

#ifdef BUG_NUMBER_IGNORED
#define IS_NEWER(n) true
#else
#define IS_NEWER(n) (n > me.last)
#endif
#if defined(BUG_GRANTS_WHILE_JOINT)
#define MAY_GRANT(e) (epoch[GRANTOR(p)] == e)
#elif defined(BUG_GRANTS_ACROSS_EPOCHS)
#define MAY_GRANT(e) (epoch[GRANTOR(p)] != JOINT)
#else
#define MAY_GRANT(e) (epoch[GRANTOR(p)] == e && e != JOINT)
#endif

inline message_arrives(n) {
  atomic {
    n <= me.sent && IS_NEWER(n);
    me.last = n;
    if
    :: !me.lists[n] ->
       me.running = 0;
#ifdef BUG_RESTART_CUT_SHORT
       me.restarted = 0
#endif
    :: me.lists[n] && MAY_GRANT(me.lists[n] - 1) && MEMBER(GRANTOR(p), epoch[GRANTOR(p)]) ->
       me.running = MAX(me.running, n);
       me.granted = (me.granted | BIT(n)) & me.counting
    :: me.lists[n] /* A refusal, for any reason. A grant that runs goes on. */
    fi
  }
}

/* Each grantor's lease has its own gaps. */
#if defined(BUG_ONE_LEASE_OF_TWO)
#define LAPSED (!GRANTORS(HOLDER(p)))
#elif defined(BUG_ASKED_BEFORE)
#define LAPSED (!me.held && !OF(HOLDER(p), HEAD).unleased)
#else
#define LAPSED (!me.held)
#endif

inline grant_arrives(n) {
  d_step {
    HAS(me.granted, n) && n > me.held;
    if
    :: LAPSED ->
#ifndef BUG_KEEPS_CONFIRMED
       UNCONFIRM(HOLDER(p));
#endif
       END_QUESTIONS(HOLDER(p))
    :: else
    fi;
    me.held = n;
    me.granted = me.granted & ~BIT(n)
  }
}

proctype Leasing(byte p) {
  do
  /* The holder sends a message that lists the partition, or drops the lease and sends one that does not. */
  :: d_step { me.sent < MESSAGES && MEMBER(HOLDER(p), epoch[HOLDER(p)]) ->
              me.sent++; me.lists[me.sent] = 1 + epoch[HOLDER(p)]; me.counting = me.counting | BIT(me.sent) }
  :: d_step { me.sent > 0 && me.sent < MESSAGES -> drop(p); me.sent++ }
  :: message_arrives(1)
  :: grant_arrives(1)
#if MESSAGES >= 2
  :: message_arrives(2)
  :: grant_arrives(2)
#endif
#if MESSAGES >= 3
  :: message_arrives(3)
  :: grant_arrives(3)
#endif
  /* Time passes. */
  :: d_step {
       me.expired < me.sent;
       me.expired++;
       me.held = (me.held > me.expired -> me.held : 0);
#ifndef BUG_COUNTS_FROM_ARRIVAL
       me.counting = me.counting & ~BIT(me.expired);
       me.granted = me.granted & me.counting
#endif
     }
  :: d_step { me.running && me.running <= me.expired -> me.running = 0 }
#ifdef RESTART
  :: d_step {
       me.last = 0; me.running = 0;
#ifndef BUG_GRANTOR_FORGETS
       me.restarted = 1 + me.sent
#endif
     }
  :: d_step { me.restarted && me.restarted - 1 <= me.expired -> me.restarted = 0 }
#endif
  od
}

/* ---- Confirmations and local reads ---- */

#define mine OF(l, k)

#ifdef BUG_TOMBSTONE_IN_DOUBT
#define IS_GONE(i) (row[i] == DELETED)
#else
#define IS_GONE(i) (row[i] == DELETED && HAS(committed, i))
#endif
#if !defined(TOMBSTONE)
#define MISSING_WILL_DO false
#elif defined(BUG_TOMBSTONE_IS_MISSING)
#define MISSING_WILL_DO (row[l] == 0 && !mine.needed)
#else
#define MISSING_WILL_DO (BELOW_FLOOR(l, mine.heard) && !mine.needed)
#endif
#ifdef BUG_FENCE_UNCONFIRMED
#define FENCED_OUT(i) false
#else
#define FENCED_OUT(i) (mine.asking == EARLIER && HAS(fences, i))
#endif
#ifdef BUG_ANY_MAJORITY
#define ANSWERS(i) (mine.waiting && i != l)
#else
#define ANSWERS(i) HAS(mine.waiting, i)
#endif
#if defined(BUG_ANY_MAJORITY) || defined(BUG_FIRST_GRANTOR)
#define STILL_WAITING(i) 0
#else
#define STILL_WAITING(i) (mine.waiting & ~BIT(i))
#endif

/* A confirmation counts for the generation that it asked about, and for later ones. */
#if defined(BUG_UNCONFIRMED)
#define CONFIRMED(generation) true
#elif defined(BUG_ANY_GENERATION)
#define CONFIRMED(generation) (mine.holds)
#else
#define CONFIRMED(generation) (mine.holds && mine.holds <= generation)
#endif
#ifdef BUG_IN_DOUBT
#define COMMITTED true
#else
#define COMMITTED (k == HEAD -> HAS(committed, l) : HAS(decided, companion[l]))
#endif

inline ask(generation) {
  d_step { GRANTORS(l) && !mine.asking && !CONFIRMED(generation) -> mine.asking = generation; mine.waiting = GRANTORS(l) }
}

inline grantor_answers(i) {
  d_step {
    ANSWERS(i);
    if
    :: FENCED_OUT(i) -> END_QUESTION(mine)
    :: else ->
       mine.waiting = STILL_WAITING(i);
       mine.heard = MAX(mine.heard, RANK_AT(i, k));
#ifdef TOMBSTONE
       mine.needed = mine.needed || (row[i] && !IS_GONE(i))
#endif
    fi
  }
}

inline read_locally(generation) {
  d_step {
    GRANTORS(l) && CONFIRMED(generation) && COMMITTED && !(generation == EARLIER && HAS(fences, l));
    judge(generation == EARLIER && fence_acknowledged);
    if
    :: k == HEAD -> judge(SHOWN(row[l]) < seen); seen = SHOWN(row[l])
    :: k == ASIDE -> judge(companion[l] == 0 && seen > 0)
    fi
  }
}

proctype LocalReads(byte l, k) {
  do
  :: ask(EARLIER)
  :: read_locally(EARLIER)
#ifdef FENCE
  :: ask(LATER)
  :: read_locally(LATER)
#endif
#ifdef BUG_ASKED_BEFORE
  :: d_step { !GRANTORS(l) && !mine.asking && !mine.holds -> mine.asking = EARLIER; mine.waiting = BIT(G0); mine.unleased = 1 }
#endif
  :: grantor_answers(0)
  :: grantor_answers(1)
  :: grantor_answers(2)
#ifdef LAYOUT
  :: grantor_answers(3)
#endif
  :: d_step {
       mine.asking && !mine.waiting;
       mine.holds = (RANK_AT(l, k) >= mine.heard || MISSING_WILL_DO -> mine.asking : mine.holds);
       END_QUESTION(mine)
     }
  od
}

/* ---- Full quorums ---- */

/* The variables of one asker: `has` the replicas that said Yes, `cleared` the lease holders that forgot, `named` the leases that
 * the answers name, `revoked` the leases whose grantor has answered "revoke". A replica that grants nothing answers that at once. */
#define UNREVOKED(p, l) (HOLDER(p) == (l) && !HAS(revoked, p) -> BIT(GRANTOR(p)) : 0)
#define IS_CLEARED(l) (HAS(has | cleared, l) || QUORUM(has & ~UNREVOKED(0, l) & ~UNREVOKED(LEASES - 1, l), e))
#define HELD_UP(p, x) (HAS(named, p) && !IS_CLEARED(HOLDER(p)) -> BIT(GRANTOR(p)) : 0)
#define FULL QUORUM(has & ~ALL_LEASES(HELD_UP, 0), e)

#ifdef BUG_NOT_NAMED
#define NAMED_BY(p, i) 0
#else
#define NAMED_BY(p, i) (GRANTOR(p) == (i) && NAMES(p) -> BIT(p) : 0)
#endif

inline take(i, r) {
  if
  :: row[i] < r ->
     row[i] = r; committed = committed & ~BIT(i);
#ifdef COMPANION
     companion[i] = (r < 3 -> r : companion[i])
#endif
  :: else
  fi
}

/* Replica i says Yes: it has the row, or a higher one. */
inline offer(i) {
  d_step {
    !HAS(has, i) && epoch[i] == e && MEMBER(i, e) && !BELOW_FLOOR(i, rank);
    if
    :: rank == THE_FENCE -> fences = fences | BIT(i)
    :: else -> take(i, rank)
    fi;
    has = has | BIT(i);
    named = named | ALL_LEASES(NAMED_BY, i)
  }
}

#ifdef BUG_FORGET_EARLY
#define MAY_SEND_FORGET(p) true
#else
#define MAY_SEND_FORGET(p) (HAS(named, p) && QUORUM(has, e))
#endif

inline forget(p) {
  d_step {
    !HAS(has | cleared, HOLDER(p)) && MAY_SEND_FORGET(p);
    cleared = cleared | BIT(HOLDER(p));
#ifdef BUG_FORGET_HEAD_ONLY
    OF(HOLDER(p), HEAD).holds = 0;
#else
    UNCONFIRM(HOLDER(p));
#endif
#ifndef BUG_FORGET_KEEPS_ASKED
    END_QUESTIONS(HOLDER(p))
#endif
  }
}

#ifdef BUG_REVOKE_EARLY
#define MAY_SEND_REVOKE(p) true
#else
#define MAY_SEND_REVOKE(p) HAS(has, GRANTOR(p))
#endif
#ifdef BUG_REVOKE_AFTER_RESTART
#define HAS_ENDED(p) (!lease[p].running)
#else
#define HAS_ENDED(p) (!NAMES(p))
#endif

/* That the grantor stops renewing only makes the grant end sooner. Here it may grant again at once. */
inline revoke(p) {
  d_step { !HAS(revoked, p) && MAY_SEND_REVOKE(p) && HAS_ENDED(p) -> revoked = revoked | BIT(p) }
}

inline begin_again() { has = 0; cleared = 0; named = 0; revoked = 0 }

inline tell_client() {
  judge(behind);
  if
  :: rank == THE_FENCE -> fence_acknowledged = 1
  :: else -> seen = MAX(seen, rank)
  fi;
  begin_again(); rank = 0; e = 0
}

#define WRITE 0
#define READ 1
#if defined(BUG_PLAIN_READ)
#define MAJORITY_WILL_DO (kind == READ)
#elif defined(BUG_EARLY_ANSWER_NAMED)
#define MAJORITY_WILL_DO (kind == WRITE)
#elif defined(BUG_FENCE_ON_MAJORITY)
#define MAJORITY_WILL_DO (rank == THE_FENCE)
#else
#define MAJORITY_WILL_DO (kind == READ && HAS(decided, rank))
#endif
#ifdef BUG_BUILDS_ON_MAJORITY
#define MAY_BUILD MAJORITY(~WITH_AT_MOST(0))
#else
#define MAY_BUILD (HAS(decided, 1) || HAS(decided, 2))
#endif

/* A quorum read takes the highest row of a quorum. It is `behind` if a client has seen more before the read began. */
#define FINDS(i) (epoch[i] == newest_epoch && MEMBER(i, newest_epoch) && QUORUM(WITH_AT_MOST(row[i]), newest_epoch))
inline find(i) {
  d_step { kind == READ && FINDS(i) -> rank = SHOWN(row[i]); behind = rank < seen; e = newest_epoch }
}

/* A write, a fence or a quorum read. The read also stands for a listing, a failed condition, a look-up and a page of the feed.
 * A gateway's early answer is a full quorum of two answers that name nobody else. */
proctype Asker(byte kind, rank) {
  byte e, has, cleared, named, revoked;
  bit behind;
  if
#ifdef COMPANION
  :: kind == WRITE && (rank != 3 || MAY_BUILD)
#else
  :: kind == WRITE
#endif
  :: find(0)
  :: find(1)
  :: find(2)
#ifdef LAYOUT
  :: find(3)
#endif
  fi;
  do
  :: offer(0)
  :: offer(1)
  :: offer(2)
#ifdef LAYOUT
  :: offer(3)
  :: d_step { kind == WRITE && e < newest_epoch -> e++; begin_again() } /* the row is written again in the next epoch */
#endif
  :: forget(0)
  :: revoke(0)
#if LEASES == 2
  :: forget(1)
  :: revoke(1)
#endif
#ifdef BUG_REFUSAL_COUNTS
  :: d_step { QUORUM(has, e) -> cleared = cleared | BIT(L0) }
#endif
#ifdef BUG_COMMITTED_EARLY
  :: d_step { QUORUM(has, e) -> decided = decided | BIT(rank) }
#endif
  :: d_step { QUORUM(has, e) && MAJORITY_WILL_DO -> tell_client() }; break
  :: d_step { FULL -> decided = decided | BIT(rank); tell_client() }; break
  od
}

/* ---- What replicas do by themselves ---- */

#define PAST_TOMBSTONE(i) (row[i] >= DELETED || BELOW_FLOOR(i, DELETED))

inline adopt_for(p) {
#ifndef BUG_EPOCH_KEEPS_LEASES
  if :: HOLDER(p) == i -> drop(p) :: else fi;
#endif
#ifdef BUG_EPOCH_FORGETS_GRANTS
  if :: GRANTOR(p) == i -> lease[p].running = 0 :: else fi;
#endif
  skip
}

proctype Replica(byte i) {
  do
  :: d_step { HAS(decided, row[i]) && !HAS(committed, i) -> committed = committed | BIT(i) }
#ifdef TOMBSTONE
  /* A late copy of the live row; the collection of another key's tombstone; the collection of this key's. */
  :: d_step { HAS(decided, 1) && row[i] == 0 && !BELOW_FLOOR(i, 1) -> take(i, 1) }
  :: d_step { i == L0 && !HAS(floors, i) -> floors = floors | BIT(i) }
  :: d_step { row[i] == DELETED && HAS(committed, i) && PAST_TOMBSTONE(0) && PAST_TOMBSTONE(1) && PAST_TOMBSTONE(2) ->
              row[i] = 0; floors = floors | BIT(i) }
#endif
#ifdef LAYOUT
  :: d_step { epoch[i] < newest_epoch -> epoch[i] = newest_epoch; adopt_for(0); adopt_for(LEASES - 1) }
  :: d_step { epoch[i] != OLD && row[i] < seen && HAS(decided, seen) -> take(i, seen) } /* a committed row is copied */
#endif
  od
}

#ifdef LAYOUT
#define JOINED ((epoch[0] == JOINT) | (epoch[1] == JOINT) << 1 | (epoch[2] == JOINT) << 2)
#define GRANTING(p, x) (HAS_ENDED(p) -> 0 : BIT(GRANTOR(p)))
#ifdef BUG_SETTLED_WITH_GRANTS
#define WITHOUT_GRANTS JOINED
#else
#define WITHOUT_GRANTS (JOINED & ~ALL_LEASES(GRANTING, 0))
#endif
#define IS_HIGHEST(i) (HAS(JOINED, i) && MAJORITY(JOINED & WITH_AT_MOST(row[i])))

/* The new layout begins when the highest row of an old majority is committed and on a new majority, and an old majority has
 * answered "revoke" for everybody under the joint epoch. */
proctype Settler() {
  byte highest, answered;
  newest_epoch = JOINT;
  if
  :: d_step { IS_HIGHEST(0) -> highest = row[0] }
  :: d_step { IS_HIGHEST(1) -> highest = row[1] }
  :: d_step { IS_HIGHEST(2) -> highest = row[2] }
  fi;
  do
  :: d_step { WITHOUT_GRANTS & ~answered -> answered = answered | WITHOUT_GRANTS }
  :: d_step { MAJORITY(answered) && HAS(decided, highest) && MAJORITY(~WITH_AT_MOST(highest - 1) >> 1) ->
              newest_epoch = NEW; highest = 0; answered = 0 }; break
  od
}
#endif

init {
  byte n;
  atomic {
    for (n : 0 .. NODES - 1) { run Replica(n) }
    for (n : 0 .. LEASES - 1) { run Leasing(n) }
    for (n : 0 .. KEYS - 1) {
      run LocalReads(L0, n);
#if L1 != L0
      run LocalReads(L1, n)
#endif
    }
#ifdef LAYOUT
    run Settler();
#endif
#ifdef FENCE
    run Asker(WRITE, THE_FENCE);
#endif
#if READS
    run Asker(READ, 0);
#endif
#if WRITES
    for (n : 1 .. WRITES) { run Asker(WRITE, n) }
#endif
  }
}
