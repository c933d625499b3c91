// Pages describe what they show with h(). redraw() changes only the elements that differ, so focus,
// selection and open <details> survive. A string always becomes a text node, never markup.

const SVG = "http://www.w3.org/2000/svg";
const PROPERTIES = ["value", "checked"];  // a user changes these without the attribute

// Controls, among them those of the writing direction, and characters without a width.
const INVISIBLE = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060\u2066-\u2069\ufeff]/g;
const TEXT_ATTRIBUTES = ["title", "aria-label"];

// U+202E would make a name that ends in "txt.exe" read "exe.txt".
export const visible = (text) => text.replace(INVISIBLE, (c) => `<U+${c.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}>`);

// h("a.button.quiet", {href}, "text", [more]). An element with another `key` is made anew.
export function h(selector, ...rest) {
  const [tag, ...classes] = selector.split(".");
  const attributes = rest[0]?.constructor === Object && !rest[0].tag ? { ...rest.shift() } : {};
  if (attributes.class) classes.push(attributes.class);
  attributes.class = classes.join(" ") || null;
  for (const name of TEXT_ATTRIBUTES) attributes[name] &&= visible(attributes[name]);
  const text = (one) => (tag === "pre" ? String(one) : visible(String(one)));  // <pre> has the content of a file
  // A child that is left out keeps its place, so that its neighbours keep theirs.
  const children = rest.flat(Infinity).map((one) => (one?.tag ? one : one === false ? "" : text(one ?? "")));
  return { tag, attributes, children };
}

const drawn = new WeakMap();  // element -> its last description
let root, describe, planned = false, toFocus = null;

function dispatch(event) {
  if (event.type === "submit") event.preventDefault();
  if (event.currentTarget.ariaDisabled !== "true") drawn.get(event.currentTarget).attributes["on" + event.type]?.(event);
  redraw();
}

function setAttribute(element, name, value) {
  if (name.startsWith("on")) element.addEventListener(name.slice(2), dispatch);
  else if (name === "autofocus") toFocus = value ? element : toFocus;
  else if (value == null || (value === false && !name.startsWith("aria-"))) element.removeAttribute(name);
  else element.setAttribute(name, value === true && !name.startsWith("aria-") ? "" : value);
}

function update(element, wanted) {
  const before = drawn.get(element)?.attributes ?? {}, now = wanted.attributes;
  drawn.set(element, wanted);
  for (const name in { ...before, ...now })
    if (before[name] !== now[name] && name !== "key" && !PROPERTIES.includes(name)) setAttribute(element, name, now[name]);
  updateChildren(element, wanted.children);
  for (const name of PROPERTIES) {
    // "1." and "1" are one number: writing it back would undo what the user is typing.
    const typing = element.type === "number" && element === document.activeElement;
    if (name in now && !typing && String(element[name]) !== String(now[name])) element[name] = now[name];
  }
}

// Puts the rows of a list where their keys are wanted, so that a row keeps its element, and with it
// the focus, while other rows come and go. An empty text holds the place of a new row.
function arrange(parent, children) {
  const wanted = new Set(children.map((child) => child.attributes.key)), kept = new Map();
  for (const node of [...parent.childNodes]) {
    const key = drawn.get(node)?.attributes.key;
    wanted.has(key) ? kept.set(key, node) : node.remove();
  }
  let next = parent.firstChild;
  for (const { attributes: { key } } of children) {
    const node = kept.get(key) ?? new Text();
    kept.delete(key);
    node === next ? (next = next.nextSibling) : parent.insertBefore(node, next);
  }
}

function updateChildren(parent, children) {
  if (parent.firstChild && children.every((child) => child.attributes?.key)) arrange(parent, children);
  const nodes = [...parent.childNodes];
  children.forEach((wanted, i) => {
    const old = nodes[i], was = old && drawn.get(old);
    let node = old;
    if (!wanted.tag) {
      if (!old || was) node = new Text(wanted);
      else if (old.data !== wanted) old.data = wanted;
    } else {
      if (was?.tag !== wanted.tag || was.attributes.key !== wanted.attributes.key)
        node = document.createElementNS(wanted.tag === "svg" ? SVG : parent.namespaceURI, wanted.tag);
      update(node, wanted);
    }
    if (!old) parent.append(node);
    else if (node !== old) old.replaceWith(node);
  });
  for (const node of nodes.slice(children.length)) node.remove();
}

export function drawNow() {
  planned = false;
  updateChildren(root, h("div", describe()).children);
  toFocus?.focus();
  toFocus = null;
}

export function redraw() {
  // A hidden tab gets no frames, but its title has to show an alarm.
  if (document.hidden) setTimeout(() => planned && drawNow(), 500);
  else if (!planned) requestAnimationFrame(() => planned && drawNow());
  planned = true;
}

export function mount(element, view) {
  root = element;
  describe = view;
}
