/* The detection of rollbacks (../adr/0004-amnesia.md). Node X is rolled back once, with or without its memory,
   and may write, restart and store its count by itself at any time. Peer C relied on it; peer B knows nothing.
   C must never again use an answer of X, or serve a request of an X that forgot an earlier request. B must get no
   vote from X once X was told of the loss.
   Assumptions: X handles a message in one step, and no message is in flight across the rollback. C keeps its
   memory. After a rollback with memory, X restarts only if C has heard a stored count above the snapshot's;
   -DLIMIT_EARLY_RESTART drops this assumption. */
#define STARTS 4
#define SEQUENCE_MAX 6
#define COUNT_MAX 5

typedef Node {
  byte sequence, boot, stored;            /* on the disk */
  byte session[STARTS + 1], recovered[STARTS + 1]; /* the history, by boot */
  bool rejection;
  byte count;                             /* in memory */
  bool rejected
}
Node x, snapshot;
byte sessions = 1;
/* What C remembers of X. */
byte mark_boot = 1, mark_session = 1, mark_sequence, reported, reported_stored, requested;
/* Known to the model only. */
bool taken, rolled_back, with_memory, relied_since, served_since, lost_write, lost_request, told, wrong;
byte i;

inline copy(to, from) {
  to.sequence = from.sequence; to.boot = from.boot; to.stored = from.stored; to.rejection = from.rejection;
  to.count = from.count; to.rejected = from.rejected;
  for (i : 1 .. STARTS) { to.session[i] = from.session[i]; to.recovered[i] = from.recovered[i] }
  i = 0
}
inline restart() {
  x.boot++; sessions++; x.session[x.boot] = sessions; x.recovered[x.boot] = x.sequence; x.sequence++;
  x.count = x.stored; x.rejected = x.rejection
}
inline reject() {
  x.rejected = true; told = true;
#ifndef BUG_REJECTION_FORGOTTEN
  x.rejection = true
#endif
}

#define KNOWN (x.session[x.boot] == mark_session)
#ifdef BUG_COUNT_IGNORED
#define WENT_BACK (KNOWN && mark_sequence > x.sequence)
#else
#define WENT_BACK (KNOWN && (reported > x.count || mark_sequence > x.sequence))
#endif
#ifdef BUG_HISTORY_IGNORED
#define CONTRADICTS false
#else
#define CONTRADICTS (x.session[mark_boot] != mark_session || x.recovered[mark_boot + 1] < mark_sequence)
#endif
#ifdef BUG_STORED_COUNT_IGNORED
#define LOST_RECEIPTS false
#else
#define LOST_RECEIPTS (x.stored < reported_stored)
#endif
#ifdef BUG_LATE_REQUEST_SERVED
#define OVERTAKEN false
#else
#define OVERTAKEN (x.count < requested)
#endif
#ifdef LIMIT_EARLY_RESTART
#define MAY_RESTART true
#else
#define MAY_RESTART (!with_memory || x.rejected || reported_stored > snapshot.count)
#endif
#define ROOM (x.sequence < SEQUENCE_MAX)

inline receive() { if :: WENT_BACK -> reject() :: else -> x.count++ fi }
inline hear() {
  if :: reported < x.count -> reported = x.count :: else fi;
  if :: reported_stored < x.stored -> reported_stored = x.stored :: else fi
}

active proctype World() {
  x.boot = 1; x.session[1] = 1;
  do
  /* C has X accept a write. The answer may be lost. */
  :: atomic { KNOWN && ROOM && x.count < COUNT_MAX ->
       receive();
       if
       :: !x.rejected ->
          x.sequence++;
          if
          :: hear(); mark_sequence = x.sequence; relied_since = taken;
             wrong = lost_write; assert(wrong == 0)
          :: skip
          fi
       :: else
       fi }
  /* A request of X. If its count is low, C first asks X, which then learns of the rollback. */
  :: atomic { KNOWN && !x.rejected ->
       if
       :: OVERTAKEN -> receive(); wrong = !x.rejected; assert(wrong == 0)
       :: else -> wrong = lost_request; assert(wrong == 0);
                  served_since = served_since || (taken && x.count > snapshot.count);
                  requested = x.count; hear()
       fi }
  /* C judges a new session. Only a node that was rolled back may be rejected. */
  :: atomic { !KNOWN ->
       if
       :: x.boot <= mark_boot || x.recovered[x.boot] < mark_sequence || CONTRADICTS || LOST_RECEIPTS ->
          assert(rolled_back); reject()
       :: else ->
          mark_boot = x.boot; mark_session = x.session[x.boot]; mark_sequence = x.recovered[x.boot];
          reported = 0; requested = 0; reported_stored = x.stored; lost_request = false;
          if :: !rolled_back -> served_since = false :: else fi
       fi }
#ifdef BUG_COUNTS_BEFORE_ADMISSION
  :: atomic { !KNOWN && x.count < COUNT_MAX -> x.count++ }
#endif
  :: atomic { !x.rejected -> wrong = told; assert(wrong == 0) }  /* a vote for B */
  :: atomic { x.rejected -> assert(rolled_back) }
  :: atomic { ROOM -> x.sequence++ }
  :: atomic { ROOM && x.stored < x.count -> x.stored = x.count; x.sequence++ }
  :: atomic { ROOM && x.boot < STARTS && MAY_RESTART -> restart() }
  :: atomic { !taken -> taken = true; copy(snapshot, x) }
  :: atomic { taken && !rolled_back && snapshot.sequence < SEQUENCE_MAX && snapshot.boot < STARTS ->
       rolled_back = true; lost_write = relied_since; copy(x, snapshot);
       if :: with_memory = true; lost_request = served_since :: restart() fi }
  od
}
