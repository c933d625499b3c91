/* One replica follows another's change log (../adr/0034-change-log.md). A row is its rank. When a comparison
   reports "caught up", the reader must have every row that the source had when the comparison began. */
#define KEYS 2
#define WRITES 3
#define EVENTS 3

byte source[KEYS], copy[KEYS], writes;
byte entries[WRITES], log_id = 1, first, last; /* the log holds entries[first .. last) */
byte cursor_id, cursor;
byte record_id, record_first, record_last;     /* the source's stop record; id 0: none */
byte ids = 1, epoch, events;
bool missed;

inline write(key) { writes++; source[key] = writes; entries[last] = key; last++ }

active proctype Source() {
  do
  :: d_step { writes < WRITES -> write(0) }
  :: d_step { writes < WRITES -> write(1) }
  :: d_step { first < last -> first++ } /* at any time, whatever the reader still needs */
  :: d_step { events < EVENTS -> events++; /* a clean stop and the next start */
       record_id = log_id; record_first = first; record_last = last }
  :: d_step { events < EVENTS -> events++; /* a crash */
       ids++; log_id = ids; first = 0; last = 0;
#ifdef BUG_RECORD_REUSED
       if :: record_id != 0 -> log_id = record_id; first = record_first; last = record_last :: else fi
#endif
     }
  :: d_step { events < EVENTS -> events++; /* the reader loses the partition, and gets it back empty */
       epoch++; copy[0] = 0; copy[1] = 0;
#ifndef BUG_ANY_TENURE
       cursor_id = 0
#endif
     }
  od
}

#if defined(BUG_ANY_ID)
#define CONTAINS(id, at) (id != 0 && first <= at && at <= last)
#elif defined(BUG_TRIM_UNNOTICED)
#define CONTAINS(id, at) (id == log_id && at <= last)
#else
#define CONTAINS(id, at) (id == log_id && first <= at && at <= last)
#endif

/* A row in doubt, below a floor or without its attachments may be left. */
inline pull(key) { if :: copy[key] = source[key] :: copy[key] != source[key] -> left = true fi }

active proctype Reader() {
  byte needed[KEYS], began, id, end, at;
  bool left, by_log;
again:
  atomic { /* kOpenLog */
    needed[0] = source[0]; needed[1] = source[1]; began = epoch; left = false;
    id = log_id; end = last; at = cursor; by_log = CONTAINS(cursor_id, cursor)
  }
  if
  :: by_log ->
     do /* kReadLog */
     :: atomic { at < end && CONTAINS(id, at) -> if :: at >= first -> pull(entries[at]) :: else fi; at++ }
     :: at < end -> goto again /* an error, or a lost message */
     :: at >= end -> break
     od
  :: else ->
     atomic { pull(0) }; atomic { pull(1) };
#ifdef BUG_END_AFTER_WALK
     d_step { id = log_id; end = last }
#endif
  fi;
  atomic {
    if
    :: began == epoch && !left ->
       missed = copy[0] < needed[0] || copy[1] < needed[1];
       assert(missed == 0);
       cursor_id = id; cursor = end
#ifdef BUG_PASSES_DOUBTS
    :: began == epoch && left -> cursor_id = id; cursor = end
#endif
    :: else
    fi
  }
  goto again
}
