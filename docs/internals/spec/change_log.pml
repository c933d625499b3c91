/* One replica follows another's change log (../adr/0034-change-log.md). A row is its rank. When a comparison
   reports "caught up", the reader must have every row that the source had when the comparison began. */
#define KEYS 2
#define WRITES 3
#define EVENTS 2

/* The source. Its journal has the keys of writes 1 to `writes`, and a power cut keeps those up to `synced`. */
byte source[KEYS], journal[WRITES], writes, synced;
byte entries[WRITES], log_id = 1, first, last; /* the log holds entries[first .. last) */
byte folded;                                   /* the journal is replayed from here */
byte saved_id = 1, saved_last, saved_at;       /* the log, as the fold at `saved_at` has saved it */
/* The reader, and what its journal has synced. */
byte copy[KEYS], cursor_id, cursor, kept[KEYS], kept_id, kept_cursor;
byte ids = 1, epoch, events, i;
bool missed;

inline write(key) { journal[writes] = key; writes++; source[key] = writes; entries[last] = key; last++ }

inline start_source() {
  writes = synced; source[0] = 0; source[1] = 0;
  for (i : 1 .. writes) { source[journal[i - 1]] = i }
  if
#ifdef BUG_ANY_FOLD
  :: saved_id != 0 ->
#else
  :: saved_at == folded ->
#endif
     log_id = saved_id; last = saved_last;
#ifndef BUG_REPLAY_UNLOGGED
     for (i : folded + 1 .. writes) { entries[last] = journal[i - 1]; last++ }
#endif
  :: else -> ids++; log_id = ids; first = 0; last = 0
  fi;
  i = 0
}

active proctype Source() {
  do
  :: d_step { writes < WRITES -> write(0) }
  :: d_step { writes < WRITES -> write(1) }
  :: d_step { synced < writes -> synced++ }
  :: d_step { first < last -> first++ } /* at any time, whatever the reader still needs */
  :: d_step { folded < writes -> /* a fold waits for the journal */
       synced = writes; folded = writes; saved_id = log_id; saved_last = last; saved_at = writes }
  :: d_step { events < EVENTS -> events++; start_source() } /* a power cut */
  :: d_step { events < EVENTS -> events++; /* an older release runs, and folds without saving the log */
       folded = synced; start_source() }
  :: d_step { kept[0] = copy[0]; kept[1] = copy[1]; kept_id = cursor_id; kept_cursor = cursor }
#ifdef BUG_CURSOR_BEFORE_ROWS
  :: d_step { kept_id = cursor_id; kept_cursor = cursor }
#endif
  :: d_step { events < EVENTS -> events++; /* the reader loses power */
       epoch++; copy[0] = kept[0]; copy[1] = kept[1]; cursor_id = kept_id; cursor = kept_cursor }
  :: d_step { events < EVENTS -> events++; /* the reader loses the partition, and gets it back empty */
       epoch++; copy[0] = 0; copy[1] = 0; kept[0] = 0; kept[1] = 0;
#ifndef BUG_ANY_TENURE
       cursor_id = 0; kept_id = 0
#endif
     }
  od
}

/* The source answers only with what is durable. */
#ifdef BUG_UNSYNCED_ANSWER
#define ANSWER skip
#else
#define ANSWER synced = writes
#endif

#if defined(BUG_ANY_ID)
#define CONTAINS(id, at) (id != 0 && first <= at && at <= last)
#elif defined(BUG_TRIM_UNNOTICED)
#define CONTAINS(id, at) (id == log_id && at <= last)
#else
#define CONTAINS(id, at) (id == log_id && first <= at && at <= last)
#endif

/* A row in doubt, below a floor or without its attachments may be left. */
inline pull(key) { ANSWER; if :: copy[key] = source[key] :: copy[key] != source[key] -> left = true fi }

active proctype Reader() {
  byte needed[KEYS], began, id, end, at;
  bool left, by_log;
again:
  atomic { /* kOpenLog */
    ANSWER; needed[0] = source[0]; needed[1] = source[1]; began = epoch; left = false;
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
