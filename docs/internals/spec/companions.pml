/* Rows that are written together: a key's newest link (its head) and the links that stand behind it, its
 * companions (store/register/registers.h). A put moves the newest aside, a removal brings the next one back.
 * No order is given twice: the head keeps the highest, also as a tombstone (link 0, order 0), and a put takes
 * the next. So every row that an emptied chain left behind counts again after a put.
 * Judged: no link is lost, doubled or comes back. docs/internals/spec/README.md says what was checked.
 *
 * Configuration (-D): HOLDERS ballots, ROWS Accepts each may send; OP0.. the operations; MERGE, FLOOR, PROPOSAL switch
 * rules on; IN_TURN lets the operations begin in their order only; BUG_* leaves one rule out.
 * As in register.pml messages are never taken back, and whoever stops takes no more steps.
 * A reader's relay is an Accept that arrives late.
 */

#define PUT 5      /* else: the link to remove, 1 or 2 */
#ifndef OP0
#define OP0 PUT
#endif
#ifndef OP1
#define OP1 0
#endif
#ifndef OP2
#define OP2 0
#endif
#define OPS 3
#define KIND(o) ((o) == 0 -> OP0 : ((o) == 1 -> OP1 : OP2))

#define RANKS (1 + HOLDERS * ROWS) /* 1: the chain as it was before, link 2 before link 1 */
#define BALLOT(k) ((k) == 1 -> 0 : ((k) - 2) / ROWS + 1)
#define PLACES 4                   /* behind the head: 1 to 3, by order */
#define NOT_SENT 15
#define LINK(o) (3 + (o))          /* that operation o puts */
#define LINKS 6
#define HAS(set, i) (((set) >> (i)) & 1)
#define CHOSEN(k) (HAS(a[k].acks, 0) + HAS(a[k].acks, 1) + HAS(a[k].acks, 2) >= 2)
#define MAX(p, q) ((p) > (q) -> (p) : (q))

typedef Accept { bit sent; byte link, order, highest, holds, acks; byte row[PLACES] };
Accept a[RANKS + 1];
typedef Replica { byte promised, head, low, sure; byte row[PLACES]; bit known };
Replica c[3];

/* Operations. */
#define NEW 0
#define PENDING 1
#define DOUBT 2
#define UNKNOWN 3
#define DONE 4
byte state[OPS], attempt[OPS];
/* What clients were told of each link. */
bit there[LINKS], removed[LINKS], gone[LINKS], unwritten[LINKS];
byte leaving[LINKS];  /* removals that may have happened, or may yet */

#define ROW_TAKEN(r, k, i) (a[k].row[i] == NOT_SENT || (k > c[r].row[i] && ROW_ABOVE(r, k, i)))
#ifdef BUG_FLOOR_SPLITS_WRITE
#define ROW_ABOVE(r, k, i) true
#define ROW_STAYS(r, k, i) (c[r].row[i] == 0 && k <= c[r].low)
#else
#define ROW_ABOVE(r, k, i) (c[r].row[i] > 0 || k > c[r].low)
#define ROW_STAYS(r, k, i) false
#endif
#define ALL_TAKEN(r, k) (ROW_TAKEN(r, k, 1) && ROW_TAKEN(r, k, 2) && ROW_TAKEN(r, k, 3))

#define PROMISE(b) :: atomic { b <= HOLDERS && c[r].promised < b -> c[r].promised = b }
/* All rows of an Accept or none. */
#define ACCEPT_ARRIVES(k)                                                                        \
  :: atomic { k <= RANKS && a[k].sent && !HAS(a[k].acks, r) && BALLOT(k) >= c[r].promised &&     \
              k > c[r].head && ALL_TAKEN(r, k) ->                                                \
              d_step { c[r].promised = BALLOT(k); c[r].head = k; c[r].known = 0;                 \
                       a[k].acks = a[k].acks | (1 << r); place(k, 1); place(k, 2); place(k, 3) } }
#define place(k, i)                                                                              \
  if :: a[k].row[i] != NOT_SENT && !ROW_STAYS(r, k, i) ->                                        \
        c[r].row[i] = k; c[r].sure = c[r].sure & ~(1 << i) :: else fi
/* A relay of the head alone, from a replica that has it. */
#define HEAD_ARRIVES(k)                                                                          \
  :: atomic { k <= RANKS && a[k].acks && !HAS(a[k].acks, r) && BALLOT(k) >= c[r].promised &&     \
              k > c[r].head ->                                                                   \
              c[r].promised = BALLOT(k); c[r].head = k; c[r].known = 0;                          \
              a[k].acks = a[k].acks | (1 << r) }
/* `Committed` of one row, and anti-entropy, which brings committed rows one by one. */
#define ROW_COMES(i, k)                                                                          \
  :: atomic { k <= RANKS && a[k].sent && a[k].row[i] != NOT_SENT && CHOSEN(k) &&                 \
              (c[r].row[i] < k || (c[r].row[i] == k && !HAS(c[r].sure, i))) ->                   \
              c[r].row[i] = k; c[r].sure = c[r].sure | (1 << i) }
#define HEAD_COMES(k)                                                                            \
  :: atomic { k <= RANKS && a[k].sent && CHOSEN(k) &&                                            \
              (c[r].head < k || (c[r].head == k && !c[r].known)) -> c[r].head = k; c[r].known = 1 }
#define EACH(m) m(2) m(3) m(4) m(5) m(6) m(7)

proctype Keeper(byte r) {
  do
  PROMISE(1)
  PROMISE(2)
  PROMISE(3)
  EACH(ACCEPT_ARRIVES)
#ifdef BUG_RELAY_OF_HEAD
  EACH(HEAD_ARRIVES)
#endif
#ifdef MERGE
  EACH(HEAD_COMES)
  ROW_COMES(1, 2) ROW_COMES(1, 3) ROW_COMES(1, 4) ROW_COMES(1, 5)
  ROW_COMES(2, 2) ROW_COMES(2, 3) ROW_COMES(2, 4) ROW_COMES(2, 5)
#endif
#ifdef FLOOR
  /* The floor is the partition's: another key's tombstone raised it. */
  :: atomic { c[r].low == 0 && a[2].sent -> c[r].low = 2 }
#endif
  od
}

/* The state of the head and of each place on two replicas. */
#define PAIR(x, y, may) :: may(x) && may(y) -> p = x; q = y
inline see_head() {
  top = MAX(c[p].head, c[q].head);
  chosen = (c[p].head == c[q].head || (c[p].head == top && c[p].known) || (c[q].head == top && c[q].known) -> 1 : 0)
}
#define SURE(x, i, k) (c[x].row[i] == k && HAS(c[x].sure, i))
inline see_row(i) {
  rank[i] = MAX(c[p].row[i], c[q].row[i]);
  link[i] = (rank[i] == 0 -> 0 : a[rank[i]].row[i]);
  if
  :: c[p].row[i] == c[q].row[i] || SURE(p, i, rank[i]) || SURE(q, i, rank[i]) -> doubt[i] = 0
  :: else -> doubt[i] = 1
  fi
}

#define PROMISED(x) (c[x].promised == b)
#define NEXT (1 + (b - 1) * ROWS + s)
#define SEND(l, o, h)                                                                            \
  s++; assert(!a[NEXT].sent); a[NEXT].sent = 1; a[NEXT].link = l; a[NEXT].order = o; a[NEXT].holds = h; \
  a[NEXT].highest = MAX(a[top].highest, o);                                                      \
  a[NEXT].row[1] = NOT_SENT; a[NEXT].row[2] = NOT_SENT; a[NEXT].row[3] = NOT_SENT
/* A head in doubt goes with its rows. */
inline send_again() {
  SEND(a[top].link, a[top].order, a[top].holds);
  if
  :: !chosen -> a[NEXT].row[1] = a[top].row[1]; a[NEXT].row[2] = a[top].row[2]; a[NEXT].row[3] = a[top].row[3]
  :: else
  fi
}
inline told(o, what) {
  state[o] = DONE;
  if
  :: KIND(o) == PUT && what == 1 -> there[LINK(o)] = 1
  :: KIND(o) == PUT && what == 0 -> unwritten[LINK(o)] = 1
  :: KIND(o) != PUT && what == 1 -> assert(!removed[KIND(o)]); removed[KIND(o)] = 1; gone[KIND(o)] = 1
  :: KIND(o) != PUT && what == 0 -> leaving[KIND(o)]--
  :: KIND(o) != PUT && what == 2 ->  /* it was not there */
     leaving[KIND(o)]--; assert(leaving[KIND(o)] > 0 || gone[KIND(o)]); gone[KIND(o)] = 1
  fi
}

#ifdef IN_TURN
#define ITS_TURN(o) ((o) == 0 || state[MAX(o, 1) - 1] != NEW)
#else
#define ITS_TURN(o) true
#endif
#define PICK(o)                                                                                  \
  :: atomic { KIND(o) != 0 && state[o] == NEW && ITS_TURN(o) && s < ROWS ->                      \
              op = o; state[o] = PENDING;                                                        \
              if :: KIND(o) != PUT -> leaving[KIND(o)]++ :: else fi }; break
#define LOOK(o)                                                                                  \
  :: atomic { state[o] == DOUBT && BALLOT(attempt[o]) < b && s < ROWS -> op = o; looking = 1 }; break
#define LEARN_HEAD                                                                               \
  atomic { if PAIR(0, 1, PROMISED) PAIR(0, 2, PROMISED) PAIR(1, 2, PROMISED) fi;                 \
           d_step { see_head(); p = 0; q = 0 } }
#define LEARN_ROWS                                                                               \
  atomic { if PAIR(0, 1, PROMISED) PAIR(0, 2, PROMISED) PAIR(1, 2, PROMISED) fi;                 \
           d_step { see_row(1); see_row(2); see_row(3); p = 0; q = 0 } }
#define ADD_DOUBTFUL(i) if :: doubt[i] && i < a[top].order -> a[NEXT].row[i] = link[i] :: else fi
#ifdef PROPOSAL  /* another node looks a put up, and does not know its rows */
#define NAMED(i) (KIND(op) != PUT && a[attempt[op]].row[i] != NOT_SENT)
#else
#define NAMED(i) (a[attempt[op]].row[i] != NOT_SENT)
#endif
#define ADD_BENEATH(i)                                                                           \
  if :: NAMED(i) && a[NEXT].row[i] == NOT_SENT -> a[NEXT].row[i] = link[i] :: else fi
#define LOST (state[op] == DOUBT)  /* nobody else has answered it */
#define REACHED(i) (NAMED(i) && rank[i] >= attempt[op])

proctype Holder(byte b) {
  byte op, s, top, p, q, next;
  byte rank[PLACES], link[PLACES];
  bit doubt[PLACES];
  bit chosen, looking;
again:
  atomic { op = 0; top = 0; chosen = 0; looking = 0; next = 0 };
  do
  PICK(0) PICK(1) PICK(2)
  LOOK(0) LOOK(1) LOOK(2)
  od;
  LEARN_HEAD;
  if :: looking -> goto look_up :: else fi;
  /* Every change first commits a head in doubt, with its rows. */
  if
  :: !chosen -> atomic { s < ROWS -> send_again() }; atomic { CHOSEN(NEXT) -> top = NEXT; chosen = 1 }
  :: else
  fi;
  if
  :: KIND(op) == PUT ->
     atomic {
       s < ROWS && a[top].order < PLACES ->
       SEND(LINK(op), a[top].highest + 1, a[top].holds | (1 << op));
       if :: a[top].link != 0 -> a[NEXT].row[a[top].order] = a[top].link :: else fi;
       goto sent
     }
  :: KIND(op) != PUT && a[top].order < KIND(op) ->
     atomic { told(op, 2); goto again }
  :: else
  fi;
  LEARN_ROWS;
  /* A removal first commits the rows in doubt below the head, also where they say that none is left. */
#ifndef BUG_ROW_IN_DOUBT
  if
  :: (doubt[1] && a[top].order > 1) || (doubt[2] && a[top].order > 2) || (doubt[3] && a[top].order > 3) ->
     atomic { s < ROWS -> send_again(); ADD_DOUBTFUL(1); ADD_DOUBTFUL(2); ADD_DOUBTFUL(3) };
     atomic { CHOSEN(NEXT) -> top = NEXT }
  :: else
  fi;
#endif
  if
  :: a[top].link == KIND(op) ->
     atomic {
       s < ROWS ->
       next = a[top].order - 1;
       do :: next > 0 && link[next] == 0 -> next-- :: else -> break od;
       SEND((next > 0 -> link[next] : 0), next, a[top].holds | (1 << op));
       a[NEXT].row[KIND(op)] = 0
     }
  :: a[top].link != KIND(op) && link[KIND(op)] == KIND(op) ->
     atomic { s < ROWS -> SEND(a[top].link, a[top].order, a[top].holds | (1 << op)); a[NEXT].row[KIND(op)] = 0 }
  :: else -> atomic { told(op, 2); goto again }
  fi;
sent:
  if
  :: atomic { CHOSEN(NEXT) -> told(op, 1); goto again }
  :: atomic { state[op] = DOUBT; attempt[op] = NEXT; goto stopped }  /* the ballot is given up */
  fi;

look_up:
  if
  :: atomic { LOST && HAS(a[top].holds, op) && chosen -> told(op, 1); goto again }
  :: atomic { HAS(a[top].holds, op) && !chosen -> send_again() }
  :: atomic { !HAS(a[top].holds, op) && top > attempt[op] && LOST -> state[op] = UNKNOWN; goto again }
  :: !HAS(a[top].holds, op) && top < attempt[op] ->
     /* A barrier above the attempt, over every row of it. */
     LEARN_ROWS;
     atomic {
       !REACHED(1) && !REACHED(2) && !REACHED(3) -> send_again();
#ifndef BUG_BARRIER_OF_HEAD
       ADD_BENEATH(1); ADD_BENEATH(2); ADD_BENEATH(3)
#endif
     }
  fi;
  atomic { CHOSEN(NEXT) && LOST -> told(op, HAS(a[NEXT].holds, op)); goto again };
stopped:
  skip
}

/* Reads every link on two replicas, where what they say is certain. */
#define ANY(x) true
#define BEHIND(i) (i < a[top].order)
#define AT(i, v) (BEHIND(i) && !doubt[i] && link[i] == v)
#define HIDES(i) (BEHIND(i) && doubt[i])
#define JUDGE(v)                                                                                 \
  if                                                                                             \
  :: a[top].link == v || AT(1, v) || AT(2, v) || AT(3, v) -> assert(!gone[v] && !unwritten[v])       \
  :: a[top].link != v && !AT(1, v) && !AT(2, v) && !AT(3, v) && !HIDES(1) && !HIDES(2) && !HIDES(3) -> \
     assert(!there[v] || leaving[v] > 0 || gone[v]); gone[v] = gone[v] | there[v]                \
  :: else                                                                                        \
  fi
proctype Reader() {
  byte top, p, q;
  byte rank[PLACES], link[PLACES];
  bit doubt[PLACES];
  bit chosen;
  do
  :: atomic {
       if PAIR(0, 1, ANY) PAIR(0, 2, ANY) PAIR(1, 2, ANY) fi;
       d_step {
         see_head(); see_row(1); see_row(2); see_row(3);
         if :: chosen -> JUDGE(1); JUDGE(2); JUDGE(3); JUDGE(4); JUDGE(5) :: else fi;
         top = 0; p = 0; q = 0; chosen = 0;
         rank[1] = 0; rank[2] = 0; rank[3] = 0; link[1] = 0; link[2] = 0; link[3] = 0;
         doubt[1] = 0; doubt[2] = 0; doubt[3] = 0
       }
     }
  od
}

init {
  atomic {
    a[1].sent = 1; a[1].link = 2; a[1].order = 2; a[1].highest = 2; a[1].acks = 7;
    a[1].row[1] = 1; a[1].row[2] = NOT_SENT; a[1].row[3] = NOT_SENT;
    there[1] = 1; there[2] = 1;
    byte r;
    for (r : 0 .. 2) { c[r].head = 1; c[r].known = 1; c[r].row[1] = 1; c[r].sure = 2; run Keeper(r) }
    for (r : 1 .. HOLDERS) { run Holder(r) }
    r = 0;
    run Reader()
  }
}
