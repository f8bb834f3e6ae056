"use strict";
// Keeps one step selected, and shows its hook calls, state and source. Nothing is loaded, and nothing is stored.
// The live page calls this again for each new run.
function showRun() {
  showRun.listeners?.abort();
  showRun.listeners = new AbortController();
  const listen = (target, type, handler) => target?.addEventListener(type, handler, {signal: showRun.listeners.signal});
  const byId = id => document.getElementById(id);
  const findAll = (selector, parent = document) => [...parent.querySelectorAll(selector)];
  const numberOf = item => Number(item.id.slice("step-".length));

  const data = JSON.parse(byId("data").textContent); // See StateData.java.
  const items = findAll("#steps li");
  const failing = items.find(item => item.matches(".fails"));
  const [evidence, ...moreEvidence] = findAll("#advice [data-file]");
  let selected = 0;

  function make(tag, className, ...children) {
    const element = document.createElement(tag);
    if (className) element.className = className;
    element.append(...children);
    return element;
  }

  /**
   * Scrolls a pane, and not the page, unless the element is well in view. The view takes in those `others` that fit.
   */
  function reveal(element, pane, others = []) {
    let top = element.offsetTop;
    let bottom = top + element.offsetHeight;
    for (const other of others.filter(other => other?.parentElement === pane)) {
      const wider = [Math.min(top, other.offsetTop), Math.max(bottom, other.offsetTop + other.offsetHeight)];
      if (wider[1] - wider[0] < pane.clientHeight * 0.9) [top, bottom] = wider;
    }
    const margin = pane.clientHeight / 5;
    if (top < pane.scrollTop + margin || bottom > pane.scrollTop + pane.clientHeight - margin) {
      pane.scrollTop = (top + bottom - pane.clientHeight) / 2;
    }
  }

  // ---- the state before and after the step

  /** An attribute that says that something is absent. It is shown only where it changes. */
  const ABSENT = /^(no |not |none\b|unlocked$|clean$)/;
  const FOLD_FROM = 4;
  const UNCHANGED_SHOWN = 8;
  const differs = Array.isArray;
  const same = (left, right) => String(left) === String(right);

  function valueAfter(object, step) {
    const steps = Object.keys(object.values).map(Number);
    if (object.isEvent) return object.values[step] ?? object.values[data.from];
    return object.values[steps.findLast(changed => changed <= step)];
  }

  function value(attribute, tag) {
    if (!differs(attribute)) return make("td", "", make(tag, "", attribute));
    return make("td", "", make("mark", "", attribute[1]), make("span", "spec", "expected: " + attribute[0]));
  }

  const across = (colSpan, content) => make("tr", "", Object.assign(make("td", "", content), {colSpan}));

  /** A row for each attribute that changes or is not the specification's, and one row for all others. */
  function group(object, before, after) {
    const rows = [];
    const constant = [];
    after.forEach((attribute, i) => {
      if (differs(attribute) || !same(attribute, before[i])) rows.push(make("tr", "", value(before[i], "del"), value(attribute, "ins")));
      else if (!ABSENT.test(attribute)) constant.push(attribute);
    });
    if (constant.length > 0) rows.push(across(2, (rows.length > 0 ? "still " : "") + constant.join(", ")));
    if (rows.length === 0) rows.push(across(2, after[0] ?? ""));
    const kind = object.name.includes(object.kind) ? "" : object.kind;
    rows[0].prepend(Object.assign(make("th", "", object.name, " ", make("span", "kind", kind)), {scope: "rowgroup", rowSpan: rows.length}));
    return make("tbody", same(before, after) ? "" : "changed", ...rows);
  }

  /** A line that a click replaces by the given groups. */
  function fold(label, groups) {
    const button = make("button", "", label);
    const element = make("tbody", "fold", across(3, button));
    button.addEventListener("click", () => {
      element.replaceWith(...groups);
      byId("detail").focus({preventScroll: true});
    });
    return element;
  }

  /** Of many neighbours that differ only in their numbers, as the PTEs of a block do, this shows the first. */
  function withoutRepeats(groups) {
    const shape = element => element.textContent.replace(/(?<![a-z])([opsv])\d+/g, "$1");
    const nameOf = element => element.querySelector("th").firstChild.textContent;
    const runs = [];
    for (const element of groups) {
      if (runs.length > 0 && shape(runs.at(-1)[0]) === shape(element)) runs.at(-1).push(element);
      else runs.push([element]);
    }
    return runs.flatMap(([first, ...others]) => others.length + 1 < FOLD_FROM ? [first, ...others]
      : [first, fold(`${others.length} more like it, ${nameOf(others[0])} to ${nameOf(others.at(-1))}`, others)]);
  }

  function table(className, headings, groups) {
    const cells = headings.map(heading => Object.assign(make("th", "", heading), {scope: "col"}));
    cells.at(-1).colSpan = 4 - cells.length;
    return make("table", className, make("thead", "", make("tr", "", ...cells)), ...groups);
  }

  function stateOf(step) {
    const note = text => make("p", "note", text);
    if (step === 0) return [];
    if (step <= data.from || step > data.to) {
      return [make("h3", "", "State"), note(`Recorded only for steps ${data.from + 1} to ${data.to}.`)];
    }
    const wrong = [];
    const changed = [];
    const suspects = [];
    const others = [];
    const expected = [];
    for (const object of data.objects) {
      const after = valueAfter(object, step);
      const before = valueAfter(object, object.isEvent ? data.from : step - 1).map(old => differs(old) ? old[1] : old);
      const isUnused = after.every(attribute => ABSENT.test(attribute)) || ["free", "hole", "does not exist"].includes(after[0]);
      if (object.isExpected) {
        if (!isUnused) expected.push(group(object, after, after));
      } else if (after.some(differs) || object.markedAt.includes(step)) wrong.push(group(object, before, after));
      else if (!same(before, after)) changed.push(group(object, before, after));
      else if (!isUnused) (object.isSuspect ? suspects : others).push(group(object, before, after));
    }
    const parts = [];
    wrong.forEach(element => element.classList.add("differs"));
    if (wrong.length > 0) parts.push(table("failure", ["In the failure", "before", "after"], withoutRepeats(wrong)));
    if (changed.length > 0) {
      parts.push(table("changes", ["Changed", "before", "after"], withoutRepeats(changed)));
    } else if (wrong.length === 0 && !data.leftOut[step]) {
      parts.push(make("h3", "", "Changed"), note("No PTE, page or slot."));
    }
    if (data.leftOut[step]) parts.push(note(`Left out: ${data.leftOut[step]} more that changed.`));
    if (data.unreadable.includes(step)) parts.push(note("The design's state cannot be read after this step. This is the specification's."));
    if (expected.length > 0) {
      parts.push(table("expected", ["Expected", "what was stored, and must be read back"], withoutRepeats(expected)));
    }
    const rest = withoutRepeats(others);
    const unchanged = [...withoutRepeats(suspects), ...rest.length > UNCHANGED_SHOWN ? [fold(`${others.length} objects that the failure does not name`, rest)] : rest];
    if (unchanged.length > 0) parts.push(table("unchanged", ["Unchanged", "value"], unchanged));
    return parts;
  }

  // ---- the source

  const excerptOf = place => findAll(".excerpt").find(excerpt => excerpt.dataset.file === place.dataset.file);
  const lineOf = place => excerptOf(place).querySelector(`[data-line="${place.dataset.line}"]`);

  function markLines(className, places) {
    findAll(".excerpt ." + className).forEach(line => line.classList.remove(className));
    places.forEach(place => lineOf(place)?.classList.add(className));
  }

  function showSource(place) {
    const excerpt = excerptOf(place);
    findAll(".excerpt").forEach(other => { other.hidden = other !== excerpt; });
    markLines("shown", [place]);
    // A file that is named without a line opens below its imports.
    const line = lineOf(place) ?? findAll("[data-line]", excerpt).find(other => /^(public |final )*class /.test(other.textContent));
    const related = place === evidence ? [...moreEvidence.map(lineOf), ...findAll(".called", excerpt)] : [];
    if (line) reveal(line, line.parentElement, related);
  }

  // ---- the selection

  function show(step) {
    selected = Math.min(Math.max(step, numberOf(items[0])), numberOf(items.at(-1)));
    const item = byId("step-" + selected);
    const hadFocus = byId("steps").contains(document.activeElement);
    for (const old of findAll("#steps [aria-current]")) {
      old.removeAttribute("aria-current");
      old.lastElementChild.tabIndex = -1;
    }
    item.setAttribute("aria-current", "step");
    item.lastElementChild.tabIndex = 0;
    if (hadFocus) item.lastElementChild.focus({preventScroll: true});
    reveal(item, byId("steps"));

    findAll("#detail > [id^=detail-]:not([hidden])").forEach(old => { old.hidden = true; });
    byId("detail-" + selected).hidden = false;
    byId("state").replaceChildren(...stateOf(selected));
    byId("detail").scrollTop = 0;

    const calls = findAll("[data-file]", byId("detail-" + selected));
    markLines("called", calls);
    markLines("suspect", item === failing ? moreEvidence : []);
    markLines("shown", []);
    const place = item === failing && evidence ? evidence : calls[0];
    if (place) showSource(place);
    const blamed = byId("detail-" + selected).querySelector(".evidence");
    if (blamed) reveal(blamed, blamed.parentElement);
    document.dispatchEvent(new CustomEvent("step", {detail: selected}));
  }

  // Browsers complain when the address changes at every repeat of a key.
  let timer = 0;
  showRun.listeners.signal.addEventListener("abort", () => clearTimeout(timer));
  function select(step) {
    show(step);
    clearTimeout(timer);
    timer = setTimeout(() => history.replaceState(null, "", "#step-" + selected), 150);
  }

  const stepIn = hash => /^#step-\d{1,6}$/.test(hash) ? Number(hash.slice("#step-".length)) : null;
  const MOVES = {ArrowUp: -1, ArrowLeft: -1, ArrowDown: 1, ArrowRight: 1, Home: -Infinity, End: Infinity};

  // A click gives a pane the focus, so these keys do not depend on it. Page Up and Page Down scroll the pane.
  listen(window, "keydown", event => {
    const isTaken = event.defaultPrevented || event.target.value || event.ctrlKey || event.metaKey || event.altKey;
    if (event.key in MOVES && !isTaken) {
      event.preventDefault();
      select(selected + MOVES[event.key]);
    }
  });
  listen(document, "click", event => {
    const link = event.target.closest("#steps a");
    const place = event.target.closest("button[data-file]");
    if (place) showSource(place);
    if (link && !event.ctrlKey && !event.metaKey && !event.shiftKey) {
      event.preventDefault();
      select(stepIn(link.hash));
    }
  });
  listen(window, "hashchange", () => {
    clearTimeout(timer);
    show(stepIn(location.hash) ?? selected);
  });
  listen(byId("copy"), "click", () => {
    // The clipboard API is missing on a page that plain HTTP serves.
    getSelection().selectAllChildren(byId("replay"));
    byId("copy").textContent = document.execCommand("copy") ? "Copied" : "Press Ctrl-C";
  });

  // Without source, "About this run" fills a column, for which a narrow screen has no room. See cex.css.
  if (!document.querySelector(".excerpt")) {
    const narrow = matchMedia("(max-width: 60rem)");
    const foldIfNarrow = () => { byId("about").open = !narrow.matches; };
    listen(narrow, "change", foldIfNarrow);
    foldIfNarrow();
  }

  markLines("evidence", evidence ? [evidence] : []);
  const isOneFile = findAll(".excerpt").length === 1;
  for (const call of findAll(".hooks [data-file]")) {
    const isEvidence = call.dataset.file === evidence?.dataset.file && call.dataset.line === evidence.dataset.line;
    call.closest("li").classList.toggle("evidence", isEvidence);
    if (isOneFile) call.textContent = "line " + call.dataset.line;
  }
  show(stepIn(location.hash) ?? numberOf(failing ?? items.at(-1)));
}
showRun();
