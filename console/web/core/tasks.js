// Work that takes time. Each function redraws when the state changes.
import { redraw } from "./view.js";

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// Data of a page: {value, error, reload()}. The last value stays after an error.
export function load(read) {
  let latest = 0;
  const data = {
    async reload() {
      const mine = ++latest;
      const outcome = await read().then((value) => ({ value, error: null, at: Date.now() }), (error) => ({ error }));
      if (mine === latest) Object.assign(data, outcome);
      redraw();
    },
  };
  data.ready = data.reload();
  return data;
}

// As load(), again and again until `signal` is aborted. A hidden tab asks once a minute.
export function watch(read, signal, pauseMs = 5000) {
  const data = load(read);
  (async () => {
    await data.ready;
    for (;;) {
      await sleep(pauseMs);
      for (const until = Date.now() + 60_000; document.hidden && Date.now() < until;) await sleep(500);
      if (signal?.aborted) return;
      redraw();  // the value may be old by now
      await data.reload();
    }
  })();
  return data;
}

// A watched value may be hours old when a laptop wakes up.
export const isOld = (data) => Date.now() - data.at > 12_000;
document.addEventListener("visibilitychange", redraw);

// What a button does: {busy, error, run(work)}. `after` runs after a failure, too, because a part
// of the work may be done.
export function action(after) {
  const state = {
    busy: false,
    async run(work) {
      if (state.busy) return;
      Object.assign(state, { busy: true, error: null, question: null });
      try {
        await work();
      } catch (error) {
        if (error.name !== "AbortError") state.error = error;
      }
      await after?.();
      state.busy = false;
      redraw();
    },
    // For what cannot be undone. outcome() in ui/parts.js shows the question.
    ask(text, label, work) {
      Object.assign(state, { question: { text, label, work }, error: null });
    },
  };
  return state;
}
