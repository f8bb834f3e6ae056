// Makes the report an editor of one step file. The server keeps no state, and the address holds the file.
//
// An action reads only what is on the screen, and changes the screen at once. An answer of the server is shown only if
// it is still about that screen. It never selects another line than the user has, and never takes the focus.
import {Revision, numberOf, readEdited, splitLines, textOf} from "./revisions.js";

const byId = id => document.getElementById(id);
const field = byId("line");
const menu = byId("page");
const next = byId("next");
const STOPPED = "The server has stopped. Start pagetwin show --serve again, and keep the part of this address from the question mark on.";
const POLL_MILLIS = 700;

let current;
/** The lines in the list, which may be older than those of `current` while an answer is on its way. */
let listed;
/** The revision that the server has rendered, or null while the list has edits that the report lacks. */
let rendered = null;
/** The elements that the server has last rendered for each line. */
let itemsByLine;
let selected = null;
let changing = null;
/** Whether the user has selected no line since the last edit or save, so that the report may show a new failure. */
let mayShowFailure = false;
let savedVersion = 0;
let offeredFor = "";
let runningSearch = null;

// ---- requests

function address(name, lines, extra = {}) {
  const query = new URLSearchParams({steps: textOf(lines), ...extra});
  if (!extra.page) query.delete("page");
  return `./${name}?${String(query).replaceAll("%3D", "=")}`;
}

const stopped = error => { throw error.name === "AbortError" ? error : new Error(STOPPED); };

async function request(url, signal) {
  const response = await fetch(url, {signal}).catch(stopped);
  if (!response.ok) throw new Error(await response.text());
  return response;
}

const requestText = async url => (await request(url)).text().catch(stopped);

function say(news, error = "") {
  byId("news").textContent = news;
  byId("error").textContent = error;
}

// ---- the address and the history

// The report overwrites history.state. Without the Navigation API, Back reads the file from the address.
const revisionByEntry = new Map();
const historyEntry = () => window.navigation?.currentEntry.key ?? Symbol();

// Browsers complain when the address changes at every repeat of a key.
let addressTimer = 0;
function writeAddress(method = "replaceState") {
  clearTimeout(addressTimer);
  const {lines, selection, page, step} = current;
  history[method](null, "", address("", lines, {at: numberOf(selection, lines), page}) + (step === null ? "" : "#step-" + step));
  revisionByEntry.set(historyEntry(), current);
}

function readAddress() {
  const query = new URLSearchParams(location.search);
  const listedText = () => items().map(item => item.matches(".row:not(#line-0)") ? item.querySelector(".text").textContent + "\n" : "").join("");
  const revision = new Revision(splitLines(query.get("steps") ?? listedText()));
  const marked = query.has("at") ? null : items().findLast(item => item.matches(".marked"));
  revision.selection = revision.lines.slice(0, query.get("at") ?? marked?.dataset.at);
  revision.step = location.hash.match(/^#step-(\d+)$/)?.[1] ?? marked?.dataset.step ?? null;
  revision.page = query.get("page") ?? "";
  return revision;
}

/** An edit is a new entry in the history. */
function pushRevision(revision) {
  writeAddress();
  current = revision;
  writeAddress("pushState");
  mayShowFailure = true;
  showRevision();
}

function showRevision() {
  runningSearch?.abort();
  say("");
  showPages(menu.querySelectorAll("option:not([value=''])"));
  listCurrentLines();
}

// ---- the lines

const items = () => [...byId("lines").children];
const selectedNumber = () => Number(selected.dataset.at);
const selectedLine = () => selected.matches(".row") ? listed[selectedNumber() - 1] : undefined;

/** A line that is not possible needs other steps before it. */
const insertsBefore = () => selected.dataset.badge === "not possible";
const insertionPoint = () => selectedNumber() - (insertsBefore() ? 1 : 0);

/** Lists the lines without waiting for the server. They keep their results until it answers, but not their marks. */
function listCurrentLines() {
  const rows = current.lines.flatMap((line, index) => {
    let parts = itemsByLine.get(line);
    if (!parts || parts.some(item => item.matches(".marked"))) {
      parts = [byId("new-row").content.firstElementChild.cloneNode(true)];
      parts[0].querySelector(".text").textContent = line.text;
    }
    parts.forEach(item => { item.dataset.at = index + 1; });
    parts[0].id = "line-" + (index + 1);
    parts[0].querySelector(".n").textContent = index + 1;
    return parts;
  });
  rendered = null;
  replaceLines(() => {
    byId("lines").replaceChildren(byId("line-0"), ...rows);
    byId("lines").setAttribute("aria-busy", "true");
  });
}

/** Keeps the selection, the focus and the scrolling while `replace` lists the lines of `current`. */
function replaceLines(replace) {
  const hadFocus = byId("lines").contains(document.activeElement);
  const scrolled = byId("lines").scrollTop;
  replace();
  byId("lines").scrollTop = scrolled;
  listed = current.lines;
  const at = String(numberOf(current.selection, listed));
  const onLine = items().filter(item => item.dataset.at === at);
  const item = current.step === null ? onLine[0] : onLine.findLast(other => other.dataset.step === current.step) ?? onLine.at(-1);
  highlight(item, hadFocus);
}

function showStep(item) {
  item.scrollIntoView({block: "nearest"});
  byId("step-" + item.dataset.step)?.querySelector("a").click();
}

function highlight(item, takesFocus) {
  selected?.removeAttribute("aria-current");
  selected?.querySelector(".pick").setAttribute("tabindex", "-1");
  selected = item;
  item.setAttribute("aria-current", "true");
  item.querySelector(".pick").tabIndex = 0;
  showStep(item);
  if (takesFocus) item.querySelector(".pick").focus();
  clearTimeout(addressTimer);
  addressTimer = setTimeout(writeAddress, 150);
  showMode();
  catchUp();
}

/** The line with this number, as a selection. */
const only = number => listed.slice(Math.max(number - 1, 0), number);

function select(item) {
  if (item.dataset.at !== selected.dataset.at) stopChanging();
  current.selection = only(Number(item.dataset.at));
  current.step = item.matches(".row") ? null : item.dataset.step;
  mayShowFailure = false;
  highlight(item, true);
}

function moveSelection(by) {
  select(items()[Math.min(Math.max(items().indexOf(selected) + by, 0), items().length - 1)]);
}

function showMode() {
  const at = selectedNumber();
  const insertion = at === 0 ? "Insert at the start" : `Insert ${insertsBefore() ? "before" : "after"} line ${at}`;
  byId("h-next").textContent = changing ? `Change line ${at}. Escape cancels` : insertion;
  next.hidden = changing !== null;
  markStaleOffers();
}

// ---- edits

function startChanging() {
  if (!selectedLine()) return;
  changing = selectedLine();
  current.selection = [changing];
  field.value = changing.text;
  field.focus();
  showMode();
}

function stopChanging() {
  if (changing) field.value = "";
  changing = null;
}

function remove() {
  const removed = selectedLine();
  if (!removed) return;
  stopChanging();
  const revision = current.edited({removed, typed: []});
  revision.selection = only(selectedNumber() - 1);
  pushRevision(revision);
}

async function enter(text) {
  const removed = changing;
  if (!text.trim() && !removed) return;
  const typed = splitLines(text);
  const above = listed.slice(0, removed ? Math.max(selectedNumber() - 1, 0) : insertionPoint());
  const page = current.page;
  const revision = current.edited({above, removed, typed}, async (kept, at) => {
    const answer = await requestText(address(removed ? "change" : "insert", kept, {at, page, text: textOf(typed)}));
    return readEdited(answer.split("\n").slice(0, -1), kept, typed);
  });
  const selection = insertsBefore() && !removed ? only(selectedNumber()) : [...above, ...typed];
  revision.selection = selection;
  changing = null;
  field.value = "";
  field.focus({preventScroll: true});
  filter();
  pushRevision(revision);

  const error = await revision.settled;
  if (error) {
    if (!field.value && current.selection === selection) {
      // The user has done nothing since, and so can go on from the refused text.
      field.value = text;
      changing = removed;
      if (removed) revision.selection = [removed];
    }
    say("", error.message);
    listCurrentLines();
  }
  writeAddress();
}

// ---- the server's answers

const hasRun = () => !document.querySelector("[data-no-run]");
const failureText = () => document.querySelector("h1[data-verdict=FAIL]")?.textContent ?? "";
const shownVersion = () => Number(document.querySelector("header.live").dataset.version);

/** A click is lost if its button is replaced between the press and the release. */
let release = Promise.withResolvers();
release.resolve();
document.addEventListener("pointerdown", event => {
  release.resolve();
  if (event.button === 0 && event.target.closest("button")) release = Promise.withResolvers();
});
for (const type of ["pointerup", "pointercancel", "contextmenu", "blur"]) {
  window.addEventListener(type, () => setTimeout(release.resolve));
}

let isCatchingUp = false;

/** Asks for what the screen lacks, one request at a time, until it lacks nothing. */
async function catchUp() {
  if (isCatchingUp) return;
  isCatchingUp = true;
  next.setAttribute("aria-busy", "true");
  try {
    while (true) {
      // Also lets the action that has called finish first.
      await current.settled;
      if (!current.isSettled) continue;
      if (rendered !== current || savedVersion > shownVersion()) await fetchReport();
      else if (offeredFor !== offersAddress()) await fetchOffers();
      else break;
    }
  } catch (error) {
    say("", error.message);
  }
  isCatchingUp = false;
  next.setAttribute("aria-busy", "false");
}

async function fetchReport() {
  const revision = current;
  const page = new DOMParser().parseFromString(await requestText(address("", revision.lines)), "text/html");
  await release.promise;
  if (revision !== current) return;
  const earlier = {failure: failureText(), version: shownVersion()};
  const list = byId("lines").getBoundingClientRect();
  const {top, bottom} = selected.getBoundingClientRect();
  const scrolledAwayTo = bottom < list.top || top > list.bottom ? byId("lines").scrollTop : null;
  replaceLines(() => {
    for (const part of ["title", "#live-header", "#file", "nav", "#detail", "#source", "#data"]) {
      document.querySelector(part).replaceWith(page.querySelector(part));
    }
    adoptReport();
  });
  const isSaved = shownVersion() !== earlier.version;
  if (isSaved && !runningSearch) say(hasRun() ? "The page shows the design as it was saved." : "The saved design has not run. The header says why.", byId("error").textContent);
  if (mayShowFailure && failureText() && (isSaved ? failureText() !== earlier.failure : !earlier.failure)) showFailure();
  // The user is about to click some other line.
  if (scrolledAwayTo !== null) byId("lines").scrollTop = scrolledAwayTo;
}

function adoptReport() {
  document.querySelector("body > header").replaceWith(byId("live-header").content.cloneNode(true));
  const lines = current.lines;
  itemsByLine = Map.groupBy(items().filter(item => !item.matches(".cleanup")), item => lines[item.dataset.at - 1]);
  rendered = current;
  offeredFor = "";
  showRun();
}

/** The report shows the failing step, but the selection stays on its line. */
function showFailure() {
  const failing = items().findLast(item => item.matches(".marked:not([data-badge='no effect'])"));
  if (failing) showStep(failing);
}

async function watchDesign() {
  if (!document.hidden) {
    const version = Number(await requestText("./version").catch(() => savedVersion));
    if (version > Math.max(savedVersion, shownVersion())) {
      savedVersion = version;
      mayShowFailure = true;
      runningSearch?.abort();
      say("Loading the saved design");
      catchUp();
    }
  }
  setTimeout(watchDesign, POLL_MILLIS);
}

// ---- the offered steps

const offersAddress = () => address("next", listed, {at: insertionPoint(), page: current.page});

const markStaleOffers = () => next.classList.toggle("stale", offeredFor !== offersAddress());

async function fetchOffers() {
  const url = offersAddress();
  const html = hasRun() ? await requestText(url) : "";
  await release.promise;
  if (rendered !== current || url !== offersAddress()) return;
  const focused = next.contains(document.activeElement) ? document.activeElement : null;
  next.innerHTML = html;
  next.scrollTop = 0;
  offeredFor = url;
  markStaleOffers();
  if (html) showPages(next.querySelector("template").content.children);
  filter();
  if (focused) {
    const same = [...next.querySelectorAll("button")].find(button => button.offsetParent && button.dataset.line === focused.dataset.line);
    (same ?? field).focus({preventScroll: true});
  }
}

/** The chosen page stays in the menu even if this machine lacks it, since new steps act on it. */
function showPages(options) {
  const names = [...new Set(["", ...[...options].map(option => option.value), current.page])];
  if (String(names) !== String([...menu.options].map(option => option.value))) {
    menu.replaceChildren(menu.options[0], ...names.slice(1).map(name => new Option(name)));
  }
  if (menu.value !== current.page) menu.value = current.page;
}

const matches = (element, words) => words.every(word => (element.dataset.terms ?? element.textContent.split(" is not")[0]).toLowerCase().includes(word));

function filter() {
  const words = field.value.toLowerCase().split(/\s+/).filter(Boolean);
  next.classList.toggle("typed", words.length > 0);
  for (const item of next.querySelectorAll("button, li")) item.hidden = !matches(item, words);
  for (const group of next.querySelectorAll(".group, details")) group.hidden = !group.querySelector(":is(button, li):not([hidden])");
  byId("refusals")?.toggleAttribute("open", words.length > 0);
}

function moveFocus(by) {
  const stops = [field, ...[...next.querySelectorAll("button")].filter(button => button.offsetParent)];
  stops[stops.indexOf(document.activeElement) + by]?.focus();
}

// ---- search and download

/** Shows the progress. Returns the result, and the rows of the file with the steps that were found. */
async function readSearch(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  const answer = {};
  const found = [];
  let unread = "";
  while (!answer.result) {
    const chunk = await reader.read().catch(stopped);
    if (chunk.done) throw new Error(answer.error ?? STOPPED);
    const rows = (unread + chunk.value).split(/\r?\n/);
    unread = rows.pop();
    for (const row of rows) answer[row.split(" ")[0]] = row.slice(row.indexOf(" ") + 1);
    found.push(...rows.filter(row => row.startsWith("line ")));
    if (answer.progress) say(answer.progress);
  }
  return {result: answer.result, found};
}

/** Another revision cancels the search, so what it finds is about the lines on the screen. */
async function search() {
  const {signal} = runningSearch = new AbortController();
  const start = current;
  const {selection, page} = start;
  const above = listed.slice(0, insertionPoint());
  const end = () => {
    runningSearch = null;
    byId("search").textContent = "Search from here";
  };
  signal.addEventListener("abort", () => {
    end();
    say("The search was cancelled. " + (byId("news").textContent.match(/No failure[^.]*\./) ?? ""));
  });
  byId("search").textContent = "Cancel the search";
  say("Searching");
  try {
    await start.settled;
    const lines = start.lines;
    const {result, found} = await readSearch(await request(address("search", lines, {at: numberOf(above, lines), page}), signal));
    await release.promise;
    if (signal.aborted) return;
    end();
    if (found.length > 0) {
      const revision = new Revision(readEdited(found, lines, []));
      const isUserElsewhere = start.selection !== selection || field.value !== "" || byId("lines").contains(document.activeElement);
      revision.selection = isUserElsewhere ? start.selection : revision.lines.filter(line => !lines.includes(line));
      revision.page = start.page;
      pushRevision(revision);
    }
    say(result);
  } catch (error) {
    if (signal.aborted) return;
    end();
    say("", error.message);
  }
}

async function download(name) {
  const revision = current;
  try {
    await revision.settled;
    const url = address(name, revision.lines);
    // A link alone would show an error as a failed download, without its reason.
    const file = (await request(url)).headers.get("Content-Disposition").split("filename=")[1];
    Object.assign(document.createElement("a"), {href: url, download: file}).click();
  } catch (error) {
    say("", error.message);
  }
}

// ---- input handling

const MOVES = {ArrowUp: -1, ArrowLeft: -1, ArrowDown: 1, ArrowRight: 1, Home: -Infinity, End: Infinity};

/** Space presses a button, and a capital in the menu chooses that process. */
const isText = event => event.key.length === 1 && event.key !== " " && !(event.target === menu && /[A-Z]/.test(event.key));

document.addEventListener("keydown", event => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  // The browser types the character wherever the focus then is.
  if (isText(event)) return field.focus();
  const isTyping = event.target === field && (field.value !== "" || changing);
  const isChoosing = isTyping || next.contains(event.target);
  if (event.key === "Escape" && runningSearch) runningSearch.abort();
  else if (event.key === "Escape") {
    stopChanging();
    field.value = "";
    showMode();
    filter();
  } else if (event.target.matches("select, pre")) {
    // The report would move its own selection.
    event.stopPropagation();
    return;
  } else if (event.key === "Enter" && event.target === field) enter(field.value);
  else if (event.key === "ArrowDown" && isChoosing) moveFocus(1);
  else if (event.key === "ArrowUp" && isChoosing) moveFocus(-1);
  else if (isTyping) return;
  else if (event.key in MOVES) moveSelection(MOVES[event.key]);
  else if (event.key === "F2") startChanging();
  else if (event.key === "Delete" && !event.repeat && !byId("controls").contains(event.target)) remove();
  else return;
  event.preventDefault();
});
document.addEventListener("click", event => {
  const button = event.target.closest("button");
  if (!button) return;
  if (button.matches("#lines .pick")) return select(button.closest("li"));
  // The second click of a double click would act on what the first has put there.
  if (event.detail > 1) return;
  if (button.matches("#next button")) enter(button.dataset.line);
  else if (button.matches(".change")) startChanging();
  else if (button.matches(".remove")) remove();
  else if (button.id === "search") runningSearch ? runningSearch.abort() : search();
  else if (button.id === "download") download(button.dataset.from);
  else if (button.id === "download-steps") download("download");
  else if (button.id === "download-cex") download("counterexample");
});
field.addEventListener("input", filter);
document.addEventListener("paste", event => {
  const text = event.clipboardData.getData("text/plain");
  if (text.trim().includes("\n")) {
    event.preventDefault();
    enter(field.value.slice(0, field.selectionStart) + text + field.value.slice(field.selectionEnd));
  } else if (event.target !== field) {
    event.preventDefault();
    field.focus();
    field.setRangeText(text.trim(), field.selectionStart, field.selectionEnd, "end");
    filter();
  }
}, {capture: true});
menu.addEventListener("change", () => {
  current.page = menu.value;
  markStaleOffers();
  writeAddress();
  catchUp();
});
window.addEventListener("popstate", () => {
  stopChanging();
  current = revisionByEntry.get(historyEntry()) ?? readAddress();
  mayShowFailure = false;
  showRevision();
});

function focusFieldIfNothingElse() {
  if (document.activeElement === document.body) field.focus({preventScroll: true});
}

current = readAddress();
showPages([]);
replaceLines(adoptReport);
focusFieldIfNothingElse();
// The browser takes the focus away when it goes to the fragment of the address.
window.addEventListener("load", focusFieldIfNothingElse);
watchDesign();
