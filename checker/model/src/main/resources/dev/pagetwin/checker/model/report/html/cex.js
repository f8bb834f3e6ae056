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
  const toOpen = document.querySelector("#advice [data-file]");
  let selected = 0;

  function make(tag, className, ...children) {
    const element = document.createElement(tag);
    if (className) element.className = className;
    element.append(...children);
    return element;
  }

  /** Scrolls a pane, and not the page, unless the element is well in view. */
  function reveal(element, pane) {
    const top = element.offsetTop - pane.scrollTop;
    const margin = pane.clientHeight / 5;
    if (top < margin || top + element.offsetHeight > pane.clientHeight - margin) {
      pane.scrollTop = element.offsetTop - (pane.clientHeight - element.offsetHeight) / 2;
    }
  }

  // ---- the state before and after the step

  /** An attribute that says that something is absent. It is shown only where it changes. */
  const ABSENT = /^(no |not |none$|unlocked$|clean$|holds no)/;
  const FOLD_FROM = 4;
  const UNCHANGED_SHOWN = 8;
  const differs = Array.isArray;
  const same = (left, right) => String(left) === String(right);

  function valueAfter(object, step) {
    const steps = Object.keys(object.values).map(Number);
    if (object.isEvent) return object.values[step] ?? object.values[data.from];
    return object.values[steps.findLast(changed => changed <= step)];
  }

  /** One side of a row. `tag` marks the attributes that are not as on the other side. */
  function cell(attributes, others, tag) {
    const parts = [];
    attributes.forEach((attribute, i) => {
      if (differs(attribute)) {
        parts.push([make("mark", "", attribute[1]), " ", make("span", "spec", `(spec: ${attribute[0]})`)]);
      } else if (!same(attribute, others[i])) {
        parts.push([make(tag, "", attribute)]);
      } else if (!ABSENT.test(attribute)) {
        parts.push([make("span", "", attribute)]);
      }
    });
    return make("td", "", ...parts.flatMap((part, i) => i === 0 ? part : [", ", ...part]));
  }

  function row(object, before, after) {
    const name = make("th", "", object.name, make("span", "kind", object.kind));
    name.scope = "row";
    const isSame = same(before, after);
    const cells = [cell(before, after, "del"), cell(after, before, "ins")].slice(isSame ? 1 : 0);
    cells[0].colSpan = isSame ? 2 : 1;
    const element = make("tr", isSame ? "same" : "changed", name, ...cells);
    element.classList.toggle("differs", after.some(differs));
    return element;
  }

  /** A row that a click replaces by the given ones. */
  function fold(label, rows) {
    const button = make("button", "", label);
    const element = make("tr", "fold", Object.assign(make("td", "", button), {colSpan: 3}));
    button.addEventListener("click", () => {
      element.replaceWith(...rows);
      byId("detail").focus({preventScroll: true});
    });
    return element;
  }

  /** Of many neighbours that differ only in their numbers, as the PTEs of a block do, this shows the first. */
  function withoutRepeats(rows) {
    const shape = element => element.textContent.replace(/(?<![a-z])([opsv])\d+/g, "$1");
    const nameOf = element => element.cells[0].firstChild.textContent;
    const runs = [];
    for (const element of rows) {
      if (runs.length > 0 && shape(runs.at(-1)[0]) === shape(element)) runs.at(-1).push(element);
      else runs.push([element]);
    }
    return runs.flatMap(([first, ...others]) => others.length + 1 < FOLD_FROM ? [first, ...others]
      : [first, fold(`${others.length} more like it, ${nameOf(others[0])} to ${nameOf(others.at(-1))}`, others)]);
  }

  function table(headings, rows) {
    const cells = headings.map(heading => Object.assign(make("th", "", heading), {scope: "col"}));
    cells.at(-1).colSpan = 4 - cells.length;
    return make("table", "", make("thead", "", make("tr", "", ...cells)), make("tbody", "", ...rows));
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
    for (const object of data.objects) {
      const after = valueAfter(object, step);
      const before = valueAfter(object, object.isEvent ? data.from : step - 1);
      const isUnused = after.every(attribute => ABSENT.test(attribute)) || ["free", "hole", "does not exist"].includes(after[0]);
      if (after.some(differs)) wrong.push(row(object, before, after));
      else if (!same(before, after)) changed.push(row(object, before, after));
      else if (!isUnused) (object.isSuspect ? suspects : others).push(row(object, before, after));
    }
    const parts = [];
    if (wrong.length + changed.length > 0) {
      parts.push(table(["Changed", "before", "after"], [...withoutRepeats(wrong), ...withoutRepeats(changed)]));
    } else if (!data.leftOut[step]) {
      parts.push(make("h3", "", "Changed"), note("No PTE, page or slot."));
    }
    if (data.leftOut[step]) parts.push(note(`Left out: ${data.leftOut[step]} more that changed.`));
    if (step === data.to && !data.isReadable) parts.push(note("The design's state cannot be read after this step. This is the specification's."));
    const rest = withoutRepeats(others);
    const unchanged = [...withoutRepeats(suspects), ...rest.length > UNCHANGED_SHOWN ? [fold(`${others.length} objects that the failure does not name`, rest)] : rest];
    if (unchanged.length > 0) parts.push(table(["Unchanged", "value"], unchanged));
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
    if (line) reveal(line, line.parentElement);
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
    markLines("shown", []);
    const place = item === failing && toOpen ? toOpen : calls[0];
    if (place) showSource(place);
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

  listen(window, "keydown", event => {
    const scrollsPane = event.target.matches(".pane") && !["ArrowLeft", "ArrowRight"].includes(event.key);
    const isTaken = event.defaultPrevented || event.target.value || event.ctrlKey || event.metaKey || event.altKey;
    if (event.key in MOVES && !scrollsPane && !isTaken) {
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

  if (toOpen) {
    markLines("to-open", [toOpen]);
    findAll(".hooks [data-file]").filter(call => call.textContent === toOpen.textContent)
      .forEach(call => call.closest("li").classList.add("to-open"));
  }
  show(stepIn(location.hash) ?? numberOf(failing ?? items.at(-1)));
}
showRun();
