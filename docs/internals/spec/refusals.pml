/* The expiry of refusals (../adr/0003-orphans.md): one version on three replicas, whose head was replaced. No
   head may be chosen without its blocks, and a replica that has dropped them must not get them back.
   The model assumes what register.pml checks: a committed write is not proposed again. */
#define N 3

bool indexed[N], record[N], refused[N], expiring[N], dropped[N], accepted[N];
bool committed, plain, wrong;

#if defined(BUG_UNCOMMITTED)
#define MAY_EXPIRE plain
#elif defined(BUG_ANY_KIND)
#define MAY_EXPIRE committed
#else
#define MAY_EXPIRE (plain && committed)
#endif
#ifdef BUG_BEFORE_COMPACTION
#define COMPACTED true
#else
#define COMPACTED !record[me]
#endif
#ifdef BUG_PEERS_UNASKED
#define PEERS 0
#else
#define PEERS (N - 1)
#endif

inline store() { indexed[me] = true; record[me] = true; wrong = dropped[me]; assert(wrong == 0) }

proctype Replica(byte me) {
  byte asked;
  do
  :: d_step { !dropped[me] && !accepted[me] -> /* reclaiming */
       dropped[me] = true; indexed[me] = false; refused[me] = true; expiring[me] = MAY_EXPIRE }
  :: d_step { record[me] && !indexed[me] -> /* compaction rescues a record unless it is refused */
       if :: refused[me] -> record[me] = false :: else -> store() fi }
  :: d_step { !refused[me] && !indexed[me] && (indexed[0] || indexed[1] || indexed[2]) -> store() } /* a list */
  :: d_step { expiring[me] && COMPACTED && asked < PEERS && !indexed[(me + 1 + asked) % N] -> asked++ }
  :: d_step { expiring[me] && COMPACTED && asked == PEERS -> expiring[me] = false; refused[me] = false }
  :: d_step { !(plain && committed) && !refused[me] -> /* a retry, or another request, writes the head */
       accepted[me] = true;
       wrong = accepted[0] + accepted[1] + accepted[2] >= 2 && !(indexed[0] || indexed[1] || indexed[2]);
       assert(wrong == 0) }
  od
}

init {
  byte i;
  atomic {
    if :: committed = true :: skip fi;
    if :: plain = true :: skip fi;
    for (i : 0 .. N - 1) { indexed[i] = true; record[i] = true; run Replica(i) }
  }
}
