/* The conversion of one version between 2+1 and 3+2 (../adr/0042-two-failures.md), on five replicas. Replicas 0 to 2
   have the narrow columns. A layout change switches the code or replaces a replica, and one column may rot.
   While all replicas consider themselves covered, one code must be complete, and it must be the wide one if none of them
   has a narrow row. A replica collects its confirmations in one step, and may act on them much later. */
#define N 5
#define NARROW 0
#define WIDE 1
#define PREPARED 1
#define CUT 2
#ifndef CHANGES
#define CHANGES 2
#endif

typedef Replica { byte row[2]; bool has[2]; byte epoch; byte confirmed; bool fresh };
Replica r[N];
bit code[CHANGES + 1];
byte newest;
bool has_rotted, was_replaced, wrong;

#define HOLDS(i, c) (r[i].has[c] || (c == NARROW && i > 2))
#ifdef BUG_OLD_CODE_ONLY
#define NEEDS(i, c) (r[i].row[c] == CUT)
#else
#define NEEDS(i, c) (r[i].row[c] != 0)
#endif
#define COVERED(i) (!r[i].fresh && (!NEEDS(i, NARROW) || HOLDS(i, NARROW)) && (!NEEDS(i, WIDE) || HOLDS(i, WIDE)))
#define COUNT(test) (test(0) + test(1) + test(2) + test(3) + test(4))
#define HAS_NARROW(i) (i <= 2 && r[i].has[NARROW])
#define HAS_WIDE(i) r[i].has[WIDE]
#define HAS_NARROW_ROW(i) (r[i].row[NARROW] != 0)
#define READABLE (COUNT(HAS_NARROW) >= 2 || COUNT(HAS_WIDE) >= 3)
#define MINE code[r[me].epoch]
#ifdef BUG_ANY_EPOCH
#define CONFIRMS(i) (r[i].row[MINE] != 0 && HOLDS(i, MINE))
#else
#define CONFIRMS(i) (r[i].row[MINE] != 0 && HOLDS(i, MINE) && r[i].epoch == r[me].epoch)
#endif
#ifdef BUG_MAJORITY_CONFIRMS
#define CONFIRMATIONS 3
#else
#define CONFIRMATIONS N
#endif
#ifdef BUG_ADOPTS_ONE_CODE
#define OFFERED(i, c) (r[i].row[c] == CUT -> CUT : 0)
#else
#define OFFERED(i, c) (r[i].row[c] != 0 -> CUT : 0)
#endif

inline judge() {
  wrong = COUNT(COVERED) == N && COUNT(HAS_WIDE) < N && (COUNT(HAS_NARROW) < 3 || COUNT(HAS_NARROW_ROW) == 0);
  assert(wrong == 0)
}
inline adopt(peer) {
  d_step { r[me].fresh && !r[peer].fresh && r[peer].epoch >= r[me].epoch ->
    r[me].row[NARROW] = OFFERED(peer, NARROW); r[me].row[WIDE] = OFFERED(peer, WIDE); r[me].fresh = false; judge() }
}
inline repair(c) { d_step { NEEDS(me, c) && !HOLDS(me, c) && READABLE -> r[me].has[c] = true; judge() } }
inline rot(c) { d_step { !has_rotted && r[me].has[c] -> has_rotted = true; r[me].has[c] = false; judge() } }

proctype Node(byte me) {
  do
  :: d_step { r[me].epoch < newest -> r[me].epoch = newest; r[me].confirmed = 0 }
  :: d_step { !r[me].fresh && r[me].row[MINE] == 0 && READABLE ->
       r[me].has[MINE] = MINE == WIDE || me <= 2; r[me].row[MINE] = PREPARED; judge() }
  :: d_step { r[me].row[1 - MINE] != 0 && CONFIRMS(me) && COUNT(CONFIRMS) >= CONFIRMATIONS -> r[me].confirmed = 1 }
  :: d_step { r[me].confirmed && CONFIRMS(me) ->
       r[me].row[MINE] = CUT; r[me].row[1 - MINE] = 0; r[me].has[1 - MINE] = false; r[me].confirmed = 0; judge() }
  :: repair(NARROW)
  :: repair(WIDE)
#ifdef ROT
  :: rot(NARROW)
  :: rot(WIDE)
#endif
#ifdef REPLACE
  :: d_step { !was_replaced && newest < CHANGES && (me == 0 || me == 3) ->
       was_replaced = true; code[newest + 1] = code[newest]; newest++; r[me].fresh = true; r[me].epoch = newest; r[me].confirmed = 0;
       r[me].row[NARROW] = 0; r[me].row[WIDE] = 0; r[me].has[NARROW] = false; r[me].has[WIDE] = false }
  :: adopt(1)
  :: adopt(4)
#endif
  od
}

init {
  byte i;
  atomic { for (i : 0 .. N - 1) { r[i].row[NARROW] = CUT; r[i].has[NARROW] = i <= 2; run Node(i) } }
  do
  :: d_step { newest < CHANGES -> code[newest + 1] = 1 - code[newest]; newest++ }
  od
}
