// @ts-check
// Applies the events of live.rs. Nodes are changed in place, which keeps focus, typed text, scroll positions and folds.

/** Milliseconds without a heartbeat after which the connection counts as lost. */
const SILENCE = 25_000;
const RETRY = 2_000;

const address = document.querySelector("main")?.dataset.live;
const notice = /** @type {HTMLElement} */ (document.getElementById("connection"));
/** The folds that the reader has opened or closed. @type {WeakSet<Element>} */
const toggled = new WeakSet();
/** @type {EventSource | undefined} */
let source;
let timer = 0;
let updated = new Date();

/** Siblings with the same key are matched in their order. @type {(node: Node) => string} */
const key = (node) =>
  node instanceof Element ? [node.tagName, node.id, node.classList[0], node.getAttribute("data-key")].join() : "";

/** @type {(old: Node, fresh: Node) => void} */
function update(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (!(old instanceof Element && fresh instanceof Element)) {
    old.nodeValue = fresh.nodeValue;
  } else if (!old.matches("input:not([type=hidden]), textarea, select")) {
    for (const name of old.getAttributeNames()) {
      if (name !== "open" && !fresh.hasAttribute(name)) old.removeAttribute(name);
    }
    for (const { name, value } of fresh.attributes) {
      if (name !== "open" || !toggled.has(old)) old.setAttribute(name, value);
    }
    updateChildren(old, fresh);
  }
}

/** @type {(old: Element, fresh: Element) => void} */
function updateChildren(old, fresh) {
  /** @type {Map<string, ChildNode[]>} */
  const spare = new Map();
  for (const node of [...old.childNodes].reverse()) {
    const same = spare.get(key(node)) ?? [];
    same.push(node);
    spare.set(key(node), same);
  }
  const wanted = [...fresh.childNodes].map((node) => {
    const kept = spare.get(key(node))?.pop();
    if (kept) update(kept, node);
    return kept ?? node;
  });
  for (const node of [...spare.values()].flat()) node.remove();
  let next = old.firstChild;
  for (const node of wanted) {
    if (node === next) next = node.nextSibling;
    else old.insertBefore(node, next);
  }
}

/** @type {(html: string) => void} */
function apply(html) {
  const fresh = Object.assign(document.createElement("template"), { innerHTML: html }).content.children[0];
  const [old, focused] = [document.getElementById(fresh.id), document.activeElement];
  // a node that moves loses its focus and its scroll position
  const boxes = [...(old?.querySelectorAll("[open] > pre") ?? [])].map((box) => ({ box, top: box.scrollTop }));
  if (old) update(old, fresh);
  for (const { box, top } of boxes) if (box.scrollTop !== top) box.scrollTop = top;
  if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus({ preventScroll: true });
  const next = old?.querySelector("a[data-follow]");
  if (next instanceof HTMLAnchorElement) {
    disconnect();
    location.replace(next.href);
  }
}

/** @type {(why: string) => void} */
function warn(why) {
  const words = `${why} This page shows the state at ${updated.toISOString().slice(11, 19)} UTC.`;
  if (notice.textContent !== words) notice.textContent = words;
}

/** @type {(millis: number, then: () => void) => void} */
function after(millis, then) {
  clearTimeout(timer);
  timer = window.setTimeout(then, millis);
}

/** @type {() => void} */
function disconnect() {
  clearTimeout(timer);
  source?.close();
}

/** @type {() => void} */
function lost() {
  const refused = source?.readyState === EventSource.CLOSED;
  disconnect();
  warn(refused ? "Connection lost. Reload the page: you may have to log in again." : "Connection lost. Reconnecting…");
  after(refused ? 5 * RETRY : RETRY, connect);
}

/** A hidden tab gives its connection back: a browser has only six for each server. @type {() => void} */
function connect() {
  disconnect();
  if (!address || document.hidden) return;
  source = new EventSource(address);
  source.addEventListener("error", lost);
  source.addEventListener("renew", connect);
  source.addEventListener("section", ({ data }) => apply(JSON.parse(data)));
  source.addEventListener("problem", ({ data }) => {
    warn(`No updates: ${JSON.parse(data)}.`);
    after(SILENCE, lost);
  });
  source.addEventListener("current", () => {
    [updated, notice.textContent] = [new Date(), ""];
    after(SILENCE, lost);
  });
  after(SILENCE, lost);
}

document.addEventListener("click", ({ target }) => {
  const fold = target instanceof Element && target.closest("summary")?.parentElement;
  if (fold) toggled.add(fold);
});

// a double click must not start two runs, or cancel twice
document.addEventListener("submit", (event) => {
  const form = /** @type {HTMLFormElement} */ (event.target);
  if (form.method !== "post") return;
  if (form.ariaBusy) event.preventDefault();
  form.ariaBusy = "true";
  setTimeout(() => (form.ariaBusy = null), 5_000);
});

document.addEventListener("visibilitychange", connect);
connect();
