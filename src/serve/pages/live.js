// @ts-check
// Applies the events of live.rs. Nodes are changed in place, which keeps focus, typed text, scroll positions and folds.
// Shows times in the reader's zone.

/** Milliseconds without a heartbeat after which the connection counts as lost. */
const SILENCE = 25_000;
const RETRY = 2_000;

const address = document.querySelector("main")?.dataset.live;
const notice = /** @type {HTMLElement} */ (document.getElementById("connection"));
/** The folds that the reader has opened or closed. @type {WeakSet<Element>} */
const toggled = new WeakSet();
/** @type {EventSource | undefined} */
let source;
/** The form whose login was just checked. @type {HTMLFormElement | undefined} */
let checked;
let timer = 0;
let updated = new Date();

/** @type {(number: number) => string} */
const two = (number) => String(number).padStart(2, "0");
/** @type {(at: Date) => string} */
const day = (at) => `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
/** @type {(at: Date, seconds: boolean) => string} */
const clock = (at, seconds) => [at.getHours(), at.getMinutes(), ...(seconds ? [at.getSeconds()] : [])].map(two).join(":");
const zones = new Intl.DateTimeFormat(undefined, { timeZoneName: "short" });
/** Such as `CET`. @type {(at: Date) => string} */
const zone = (at) => zones.formatToParts(at).find(({ type }) => type === "timeZoneName")?.value ?? "";

/** The server writes UTC. A time such as "5 min ago" gets only a title. @type {(root: ParentNode) => void} */
function localize(root) {
  /** @type {(element: Element) => Date} */
  const first = (element) => new Date(element.closest("section")?.querySelector("time")?.dateTime ?? Date.now());
  for (const time of root.querySelectorAll("time")) {
    const at = new Date(time.dateTime);
    time.title = `${day(at)} ${clock(at, true)} ${zone(at)} (${time.dateTime})`;
    const form = /^(?:[\d-]{10} )?\d\d:\d\d(:\d\d)?( UTC)?$/.exec(time.textContent ?? "");
    if (!form) continue;
    // in a list of events, only another day than the first is named
    const date = form[2] || day(at) !== day(first(time)) ? `${day(at)} ` : "";
    time.textContent = `${date}${clock(at, Boolean(form[1]))}${form[2] ? ` ${zone(at)}` : ""}`;
  }
  for (const name of root.querySelectorAll(".zone")) name.textContent = zone(first(name));
  for (const field of root.querySelectorAll("input[type=hidden][name=zone]")) {
    field.setAttribute("value", zones.resolvedOptions().timeZone);
  }
}

/** Siblings with the same key are matched in their order. @type {(node: Node) => string} */
function key(node) {
  if (!(node instanceof Element)) return "";
  // a paste may have turned an input into a textarea
  const kind = node.matches("input, textarea") ? `field ${node.getAttribute("name")}` : node.tagName;
  return [kind, node.id, node.classList[0], node.getAttribute("data-key")].join();
}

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
  localize(fresh);
  const [old, focused] = [document.getElementById(fresh.id), document.activeElement];
  // a node that moves loses its focus and its scroll position
  const boxes = [...(old?.querySelectorAll("[open] > pre, #running pre") ?? [])].map((box) => ({ box, top: box.scrollTop }));
  if (old) update(old, fresh);
  for (const { box, top } of boxes) if (box.scrollTop !== top) box.scrollTop = top;
  if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus({ preventScroll: true });
  const title = fresh.querySelector("[data-title]")?.getAttribute("data-title");
  if (title) document.title = `${title} · refloat`;
  const next = old?.querySelector("a[data-follow]");
  if (next instanceof HTMLAnchorElement) {
    disconnect();
    location.replace(next.href);
  }
}

/** @type {(why: string) => void} */
function warn(why) {
  const words = `${why} This page shows the state at ${clock(updated, true)} ${zone(updated)}.`;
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

// a field of one line would turn line breaks into blanks
document.addEventListener("paste", (event) => {
  const [input, pasted] = [event.target, event.clipboardData?.getData("text") ?? ""];
  const takesLines = input instanceof HTMLInputElement && /^(param\..*|answer|secret)$/.test(input.name) && !input.closest(".hosts");
  if (!takesLines || !/[\r\n]/.test(pasted.trim())) return;
  event.preventDefault();
  const area = Object.assign(document.createElement("textarea"), { rows: 4, value: input.value });
  for (const { name, value } of input.attributes) if (name !== "type" && name !== "value") area.setAttribute(name, value);
  area.setRangeText(pasted, input.selectionStart ?? 0, input.selectionEnd ?? 0, "end");
  input.replaceWith(area);
  area.focus();
});

/** Says in a form why it was not sent. @type {(form: HTMLFormElement, ...words: (string | Node)[]) => void} */
function unsent(form, ...words) {
  document.getElementById("unsent")?.remove();
  const why = Object.assign(document.createElement("p"), { id: "unsent", className: "error", role: "alert" });
  why.append(...words);
  // outside of the live sections, which would drop it
  (form.closest("[id^=live-]") ?? form).after(why);
  why.scrollIntoView({ block: "nearest" });
  form.ariaBusy = null;
}

/** Sends a form if the login still holds, with the token of the newest login. Else the form stays as it is.
 * @type {(form: HTMLFormElement, submitter: HTMLElement | null) => Promise<void>} */
async function send(form, submitter) {
  const root = new URL("..", import.meta.url);
  const answer = await fetch(new URL("session", root), { redirect: "manual" }).catch(() => undefined);
  if (!answer) return unsent(form, "Nothing was sent: the server cannot be reached. Try again.");
  if (answer.type === "opaqueredirect") {
    const link = Object.assign(document.createElement("a"), { href: new URL("login", root).href, target: "_blank", text: "Log in" });
    return unsent(form, "Nothing was sent: your login has expired. ", link, " in a new tab, then send the form again.");
  }
  if (answer.ok) form.querySelector("[name=csrf]")?.setAttribute("value", (await answer.json()).csrf);
  checked = form;
  form.requestSubmit(submitter);
  checked = undefined;
}

document.addEventListener("submit", (event) => {
  const form = /** @type {HTMLFormElement} */ (event.target);
  if (form.method !== "post" || form === checked) return;
  // a double click must not start two runs, or cancel twice
  const isBusy = Boolean(form.ariaBusy);
  form.ariaBusy = "true";
  setTimeout(() => (form.ariaBusy = null), 5_000);
  if (!isBusy && /\/logout$/.test(form.action)) return;
  event.preventDefault();
  if (!isBusy) void send(form, event.submitter);
});

document.addEventListener("visibilitychange", connect);
localize(document);
connect();
