// The browser's storage, as JSON. A browser may refuse it: then nothing is remembered.

const storage = (kind) => ({
  get(name) {
    try {
      return JSON.parse(window[kind].getItem(name));
    } catch {
      return null;
    }
  },
  // null removes the entry.
  set(name, value) {
    try {
      if (value === null) window[kind].removeItem(name);
      else window[kind].setItem(name, JSON.stringify(value));
    } catch {
      // The console works without.
    }
  },
});

export const local = storage("localStorage");  // never a secret
export const tab = storage("sessionStorage");
