"use strict";
// Makes the report an editor of one step file. The server renders and edits. Only the address holds the file.
(() => {
  const byId = id => document.getElementById(id);
  const line = byId("line");
  const next = byId("next");
  const STOPPED = "The server has stopped. Start pagetwin show --serve again, and keep the part of this address from the question mark on.";
  const POLL_MILLIS = 700;

  /** The query of the page that is shown. The address follows it. */
  let query = new URLSearchParams(location.search);
  let selected = null;
  let isChanging = false;
  let offeredFor = "";
  let runningSearch = null;

  // ---- requests

  function address(name, extra = {}) {
    const all = new URLSearchParams({...Object.fromEntries(query), ...extra});
    return `./${name}?${String(all).replaceAll("%3D", "=")}`;
  }

  const stopped = error => { throw error.name === "AbortError" ? error : new Error(STOPPED); };

  async function request(url, signal) {
    const response = await fetch(url, {signal}).catch(stopped);
    if (!response.ok) throw new Error(await response.text());
    return response;
  }

  function say(news, error = "") {
    byId("news").textContent = news;
    byId("error").textContent = error;
  }

  // Each action waits for those before it, so that fast typing loses no line.
  let lastAction = Promise.resolve();
  function enqueue(action) {
    next.setAttribute("aria-busy", "true");
    const queued = lastAction.then(action).catch(error => say("", error.message)).then(() => {
      if (lastAction === queued) next.setAttribute("aria-busy", "false");
    });
    lastAction = queued;
  }

  // ---- the address

  // Browsers complain when the address changes at every repeat of a key.
  let addressTimer = 0;
  function writeAddress() {
    clearTimeout(addressTimer);
    history.replaceState(null, "", address("") + "#step-" + selected.dataset.step);
  }

  /** Shows the page at an address. An edit is a new entry in the history. */
  async function load(url, isEdit) {
    const response = await request(url);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    runningSearch?.abort();
    if (isEdit) {
      writeAddress();
      history.pushState(null, "", response.url);
    }
    query = new URL(response.url).searchParams;
    const scrolled = byId("lines").scrollTop;
    const hasFailed = failureText() !== "";
    for (const part of ["title", "#live-header", "#file", "nav", "#detail", "#source", "#data"]) {
      document.querySelector(part).replaceWith(page.querySelector(part));
    }
    byId("lines").scrollTop = scrolled;
    say("");
    adoptPage();
    if (isEdit && !hasFailed) showFailure(false);
  }

  const hasRun = () => !document.querySelector("[data-no-run]");
  const failureText = () => document.querySelector("h1[data-verdict=FAIL]")?.textContent ?? "";

  /** While the user writes lines, the selection must stay on the line that they follow. */
  function showFailure(maySelect) {
    const failing = failureText() && items().findLast(item => item.matches(".marked"));
    if (!failing) return;
    if (maySelect || failing.dataset.at === selected.dataset.at) select(failing);
    else showStep(failing);
  }

  function adoptPage() {
    document.querySelector("body > header").replaceWith(byId("live-header").content.cloneNode(true));
    offeredFor = "";
    const hash = location.hash;
    showRun();
    const onLine = items().filter(item => item.dataset.at === query.get("at"));
    select(onLine.find(item => hash === "#step-" + item.dataset.step)
      ?? onLine[0] ?? items().findLast(item => item.matches(".marked")) ?? items().at(-1));
    if (document.activeElement === document.body) line.focus({preventScroll: true});
  }

  async function runAgainIfSaved() {
    if (!document.hidden) {
      const version = await request("./version").then(response => response.text(), () => null);
      const isStale = () => version !== null && Number(version) > Number(document.querySelector("header.live").dataset.version);
      if (isStale()) {
        enqueue(async () => {
          if (!isStale()) return;
          say("Loading the saved design");
          const earlierFailure = failureText();
          await load(address(""), false);
          if (failureText() !== earlierFailure) showFailure(!isChanging && !line.value);
          say(hasRun() ? "The page shows the design as it was saved." : "The saved design has not run. The header says why.");
        });
        await lastAction;
      }
    }
    setTimeout(runAgainIfSaved, POLL_MILLIS);
  }

  // ---- the lines

  const items = () => [...byId("lines").children];

  function showStep(item) {
    item.scrollIntoView({block: "nearest"});
    byId("step-" + item.dataset.step)?.querySelector("a").click();
  }

  function select(item) {
    const hadFocus = byId("lines").contains(document.activeElement);
    if (item.dataset.at !== selected?.dataset.at) stopChanging();
    selected?.removeAttribute("aria-current");
    selected?.querySelector(".pick").setAttribute("tabindex", "-1");
    selected = item;
    item.setAttribute("aria-current", "true");
    item.querySelector(".pick").tabIndex = 0;
    showStep(item);
    if (hadFocus) item.querySelector(".pick").focus();
    query.set("at", item.dataset.at);
    clearTimeout(addressTimer);
    addressTimer = setTimeout(writeAddress, 150);
    showMode();
    enqueue(offer);
  }

  function moveSelection(by) {
    select(items()[Math.min(Math.max(items().indexOf(selected) + by, 0), items().length - 1)]);
  }

  function showMode() {
    const at = selected.dataset.at;
    byId("h-next").textContent = isChanging ? `Change line ${at}. Escape cancels` : at === "0" ? "Insert at the start" : `Insert after line ${at}`;
    next.hidden = isChanging;
  }

  const isLineSelected = () => selected.matches(".row:not(#line-0)");

  function startChanging() {
    if (!isLineSelected()) return;
    isChanging = true;
    line.value = query.get("steps")?.split(/\r\n|\r|\n/)[selected.dataset.at - 1] ?? selected.querySelector(".text").textContent;
    line.focus();
    showMode();
  }

  function stopChanging() {
    if (isChanging) line.value = "";
    isChanging = false;
  }

  let pendingEdits = 0;
  function edit(name, text, onError = () => {}) {
    // The user may select another line before this edit has its turn.
    const target = pendingEdits++ === 0 ? selected : null;
    enqueue(async () => {
      try {
        if (target?.isConnected && target !== selected) select(target);
        if (name !== "insert" && !isLineSelected()) return;
        await load(address(name, {text}), true);
        line.focus({preventScroll: true});
      } catch (error) {
        onError();
        throw error;
      } finally {
        pendingEdits--;
      }
    });
  }

  /** A key that follows an edit is meant for the edited file. */
  const afterEdits = action => pendingEdits > 0 ? enqueue(action) : action();

  function enter(text) {
    const name = isChanging ? "change" : "insert";
    if (!text.trim() && !isChanging) return;
    stopChanging();
    line.value = "";
    edit(name, text, () => {
      line.value ||= text;
      isChanging = name === "change";
    });
  }

  // ---- the offered steps

  async function offer() {
    const url = address("next");
    if (url === offeredFor) return;
    const html = hasRun() ? await (await request(url)).text() : "";
    if (next.contains(document.activeElement)) line.focus({preventScroll: true});
    next.innerHTML = html;
    next.scrollTop = 0;
    offeredFor = url;
    const pages = next.querySelector("select");
    if (pages) byId("page").innerHTML = pages.innerHTML;
    filter();
  }

  const matches = (element, words) => words.every(word => (element.dataset.terms ?? element.textContent.split(" is not")[0]).toLowerCase().includes(word));

  function filter() {
    const words = line.value.toLowerCase().split(/\s+/).filter(Boolean);
    next.classList.toggle("typed", words.length > 0);
    for (const item of next.querySelectorAll("button, li")) item.hidden = !matches(item, words);
    for (const group of next.querySelectorAll(".group, details")) group.hidden = !group.querySelector(":is(button, li):not([hidden])");
    byId("refusals")?.toggleAttribute("open", words.length > 0);
  }

  function moveFocus(by) {
    const stops = [line, ...[...next.querySelectorAll("button")].filter(button => button.offsetParent)];
    stops[stops.indexOf(document.activeElement) + by]?.focus();
  }

  // ---- search and download

  /** Shows the progress, and returns the other lines of the answer by their first words. */
  async function readSearch(response) {
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    const answer = {};
    let unread = "";
    while (!answer.result) {
      const chunk = await reader.read().catch(stopped);
      if (chunk.done) throw new Error(answer.error ?? STOPPED);
      const lines = (unread + chunk.value).split(/\r?\n/);
      unread = lines.pop();
      for (const text of lines) answer[text.split(" ")[0]] = text.slice(text.indexOf(" ") + 1);
      if (answer.progress) say(answer.progress);
    }
    return answer;
  }

  async function search() {
    runningSearch = new AbortController();
    const signal = runningSearch.signal;
    byId("search").textContent = "Cancel the search";
    say("Searching");
    try {
      await lastAction;
      const answer = await readSearch(await request(address("search"), signal));
      enqueue(async () => {
        // An edit that was under way has made the result one of other steps.
        if (signal.aborted) return;
        if (answer.found) await load(answer.found, true);
        say(answer.result);
      });
      await lastAction;
    } catch (error) {
      if (error.name === "AbortError") say("The search was cancelled. " + (byId("news").textContent.match(/No failure[^.]*\./) ?? ""));
      else say("", error.message);
    }
    runningSearch = null;
    byId("search").textContent = "Search from here";
  }

  async function download(name) {
    const url = address(name);
    // A link alone would show an error as a failed download, without its reason.
    const file = (await request(url)).headers.get("Content-Disposition").split("filename=")[1];
    Object.assign(document.createElement("a"), {href: url, download: file}).click();
  }

  // ---- input handling

  const MOVES = {ArrowUp: -1, ArrowLeft: -1, ArrowDown: 1, ArrowRight: 1, Home: -Infinity, End: Infinity};

  document.addEventListener("keydown", event => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const isTyping = event.target === line && (line.value !== "" || isChanging);
    const isChoosing = isTyping || next.contains(event.target);
    const scrollsPane = event.target.matches(".pane") && !["ArrowLeft", "ArrowRight"].includes(event.key);
    if (event.key === "Escape") {
      runningSearch?.abort();
      stopChanging();
      line.value = "";
      showMode();
      filter();
    } else if (event.target.matches("select, pre") || scrollsPane) {
      // The report would move its own selection.
      event.stopPropagation();
      return;
    } else if (event.key === "n" && event.target !== line) line.focus();
    else if (event.key === "Enter" && event.target === line) enter(line.value);
    else if (event.key === "ArrowDown" && isChoosing) moveFocus(1);
    else if (event.key === "ArrowUp" && isChoosing) moveFocus(-1);
    else if (isTyping) return;
    else if (event.key in MOVES) afterEdits(() => moveSelection(MOVES[event.key]));
    else if (event.key === "F2") afterEdits(startChanging);
    else if (event.key === "Delete" && !event.repeat) edit("remove", "");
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
    else if (button.matches(".remove")) edit("remove", "");
    else if (button.id === "search") runningSearch ? runningSearch.abort() : search();
    else if (button.id === "download") enqueue(() => download(byId("download").dataset.from));
    else if (button.id === "download-steps") enqueue(() => download("download"));
    else if (button.id === "download-cex") enqueue(() => download("counterexample"));
  });
  line.addEventListener("input", filter);
  line.addEventListener("paste", event => {
    const text = event.clipboardData.getData("text/plain");
    if (!text.trim().includes("\n")) return;
    event.preventDefault();
    enter(line.value.slice(0, line.selectionStart) + text + line.value.slice(line.selectionEnd));
  });
  byId("page").addEventListener("change", () => {
    query.set("page", byId("page").value);
    writeAddress();
    enqueue(offer);
  });
  window.addEventListener("popstate", () => {
    clearTimeout(addressTimer);
    stopChanging();
    const url = location.href;
    enqueue(() => load(url, false));
  });
  window.addEventListener("load", () => line.focus({preventScroll: true}));
  adoptPage();
  runAgainIfSaved();
})();
