"use strict";
// Makes the step-by-step page live. The server renders everything; the steps are in the address, and nowhere else.
(() => {
  const byId = id => document.getElementById(id);
  const line = byId("line");
  const next = byId("next");
  const STOPPED = "The server has stopped. Start pagetwin show --serve again, and keep the part of this address from the question mark on.";

  let steps = [];
  let at = 0;
  let shownQuery = location.search;
  let offeredFor = "";
  let runningSearch = null;

  // ---- requests

  /** The address of a request about the first `count` steps. */
  function address(name, count, extra = {}) {
    const query = new URLSearchParams(location.search);
    for (const [key, value] of Object.entries({steps: steps.slice(0, count).join(";"), ...extra})) query.set(key, value);
    return `./${name}?${String(query).replaceAll("%3D", "=").replaceAll("%3B", ";")}`;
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

  // Each action waits for those before it, so that fast typing loses no step.
  let lastAction = Promise.resolve();
  function enqueue(action) {
    next.setAttribute("aria-busy", "true");
    const queued = lastAction.then(action).catch(error => say("", error.message)).then(() => {
      if (lastAction === queued) next.setAttribute("aria-busy", "false");
    });
    lastAction = queued;
  }

  // ---- the run

  function adoptRun() {
    // The steps after a failure only explain it.
    steps = [...document.querySelectorAll("#steps [data-line]:not(.fails ~ *)")].map(item => item.dataset.line);
    // The address keeps only what the server has accepted.
    if (byId("error").textContent) history.replaceState(null, "", address("", steps.length, {page: ""}));
    setReplacedSteps([]);
    shownQuery = location.search;
    showRun();
    if (document.activeElement === document.body) line.focus({preventScroll: true});
  }

  async function load(url, isNew) {
    const response = await request(url);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    runningSearch?.abort();
    if (isNew) {
      history.replaceState(null, "", "#step-" + at);
      history.pushState(null, "", response.url);
    }
    for (const part of ["title", "header", "nav", "#detail", "#source", "#data"]) document.querySelector(part).replaceWith(page.querySelector(part));
    say("", page.getElementById("error").textContent);
    adoptRun();
  }

  async function take(text) {
    const later = at < steps.length ? steps.slice(at) : replaced;
    await load(address("take", at, {line: text}), true);
    setReplacedSteps(later);
    line.focus({preventScroll: true});
  }

  // "What if this comes in between?" needs the steps that it has replaced.
  let replaced = [];
  function setReplacedSteps(later) {
    replaced = later;
    byId("resume").hidden = later.length === 0;
    byId("resume").textContent = "Go on as before: " + later.slice(0, 3).map(step => step.split(" ")[0]).join(", ") + (later.length > 3 ? ", …" : "");
  }

  async function resume() {
    while (replaced.length > 0) {
      const [step, ...later] = replaced;
      await load(address("take", steps.length, {line: `${steps.length + 1} ${step}`}), true);
      setReplacedSteps(document.querySelector(".verdict") ? [] : later);
    }
  }

  // ---- the next steps

  async function offer() {
    const url = address("next", at);
    if (url === offeredFor) return;
    const html = await (await request(url)).text();
    if (next.contains(document.activeElement)) line.focus({preventScroll: true});
    next.innerHTML = html;
    next.scrollTop = 0;
    offeredFor = url;
    const pages = next.querySelector("select");
    byId("page").innerHTML = pages.innerHTML;
    filter();
  }

  const wordsOf = text => text.toLowerCase().split(/\s+/).filter(Boolean);
  const offers = () => [...next.querySelectorAll("button")];
  const matches = (element, words) => words.every(word => (element.dataset.terms ?? element.textContent.split(" is not")[0]).toLowerCase().includes(word));

  /** The offer that Enter takes for a bare name: the first of the chosen process. The server reads all other text. */
  function offerFor(text) {
    const process = "mm=" + byId("page").value.split(" ")[0];
    return offers().find(button => {
      const [name, ...args] = button.dataset.line.split(" ");
      return name === text.trim() && args.every(arg => !arg.startsWith("mm=") || arg === process);
    });
  }

  function filter() {
    const words = wordsOf(line.value);
    const chosen = offerFor(line.value);
    next.classList.toggle("typed", words.length > 0);
    for (const item of next.querySelectorAll("button, li")) {
      item.hidden = !matches(item, words);
      item.classList.toggle("chosen", item === chosen);
    }
    for (const group of next.querySelectorAll(".group, details")) group.hidden = !group.querySelector(":is(button, li):not([hidden])");
    byId("refusals")?.toggleAttribute("open", words.length > 0);
  }

  function takeTyped() {
    const text = line.value.trim();
    if (!text) return;
    line.value = "";
    enqueue(async () => {
      try {
        await offer();
        await take(offerFor(text)?.dataset.line ?? text);
      } catch (error) {
        line.value ||= text;
        line.select();
        throw error;
      }
    });
  }

  function moveFocus(by) {
    const stops = [line, ...offers().filter(button => button.offsetParent)];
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
    byId("search").textContent = "Cancel the search";
    say("Searching");
    try {
      await lastAction;
      const answer = await readSearch(await request(address("search", at), runningSearch.signal));
      enqueue(async () => {
        if (answer.found) await load(answer.found, true);
        say(answer.result);
      });
    } catch (error) {
      if (error.name === "AbortError") say("The search was cancelled. " + (byId("news").textContent.match(/No failure[^.]*\./) ?? ""));
      else say("", error.message);
    }
    runningSearch = null;
    byId("search").textContent = "Search from here";
  }

  async function download() {
    const url = address("download", steps.length);
    // A link alone would show an error as a failed download, without its reason.
    const name = (await request(url)).headers.get("Content-Disposition").split("filename=")[1];
    Object.assign(document.createElement("a"), {href: url, download: name}).click();
    say(byId("replay") ? "" : `To run it again: pagetwin replay ${name}, with your --design if you gave one.`);
  }

  // ---- input handling

  document.addEventListener("step", event => {
    at = Math.min(event.detail, steps.length);
    byId("at").textContent = at;
    enqueue(offer);
  });
  document.addEventListener("keydown", event => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    // In the empty field, the arrow keys still move the selection.
    const choosing = event.target === line && line.value !== "" || next.contains(event.target);
    if (event.key === "n" && !event.target.matches("input")) line.focus();
    else if (event.key === "Enter" && event.target === line) takeTyped();
    else if (event.key === "ArrowDown" && choosing) moveFocus(1);
    else if (event.key === "ArrowUp" && choosing) moveFocus(-1);
    else if (event.key === "Escape") {
      runningSearch?.abort();
      line.value = "";
      filter();
    } else return;
    event.preventDefault();
  });
  line.addEventListener("input", filter);
  next.addEventListener("click", event => {
    const text = event.target.closest("button")?.dataset.line;
    if (!text) return;
    line.value = "";
    enqueue(() => take(text));
  });
  byId("page").addEventListener("change", () => {
    history.replaceState(null, "", address("", steps.length, {page: byId("page").value}) + location.hash);
    shownQuery = location.search;
    enqueue(offer);
  });
  byId("search").addEventListener("click", () => runningSearch ? runningSearch.abort() : search());
  byId("resume").addEventListener("click", () => enqueue(resume));
  byId("download").addEventListener("click", () => enqueue(download));
  window.addEventListener("popstate", () => enqueue(() => location.search === shownQuery || load(location.href, false)));
  window.addEventListener("load", () => line.focus({preventScroll: true}));
  adoptRun();
})();
