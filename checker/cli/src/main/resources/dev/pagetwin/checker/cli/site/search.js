"use strict";
// Lists the entries that have every word of the query. SitePages appends the call.
function offerSearch(entries, sources) {
  const form = document.getElementById("search");
  const input = form.querySelector("input");
  const found = document.getElementById("found");

  function element(tag, ...children) {
    const made = document.createElement(tag);
    made.append(...children);
    return made;
  }

  function item(entry) {
    const link = element("a", entry.name);
    link.href = form.dataset.root + entry.address;
    return element("li", link, " ", element("code", entry.function && entry.function + "()"), element("p", entry.sentence));
  }

  /** So "break-before-make" finds BreakBeforeMake, and "swapin" finds swap-in. */
  const plain = text => text.toLowerCase().replace(/[-_.]/g, "");

  /** 0 if the entry lacks a word. A name counts most, and the last word double: "swapoff unuse" is a kind of unuse. */
  function score(entry, words) {
    const [name, kernelFunction, sentence] = [entry.name, entry.function, entry.sentence].map(plain);
    const points = words.map(word => name === word ? 8 : name.includes(word) ? 4
      : kernelFunction.includes(word) ? 2 : sentence.includes(word) ? 1 : 0);
    if (points.includes(0)) return 0;
    const phrase = words.join("");
    const unspaced = text => text.replaceAll(" ", "");
    const bonus = unspaced(name) === phrase ? 300 : kernelFunction === phrase ? 200
      : words.length > 1 && [name, kernelFunction, sentence].some(text => unspaced(text).includes(phrase)) ? 100 : 0;
    return bonus + points.reduce((sum, point) => sum + point, points.at(-1));
  }

  function matches(query) {
    const words = query.toLowerCase().match(/[^-_.\s()]+/g);
    if (!words) return [];
    const ranked = entries.map(entry => ({entry, score: score(entry, words)})).filter(match => match.score > 0)
      .sort((left, right) => right.score - left.score).map(match => match.entry);
    const bySource = sources.flatMap(source => {
      const named = source.functions.filter(name => words.every(word => plain(name).includes(word)));
      return named.length ? [{...source, function: "", sentence: `Names ${named.join(", ")}.`}] : [];
    });
    return [...ranked, ...bySource];
  }

  function show() {
    const items = matches(input.value).map(item);
    found.hidden = !input.value.trim();
    found.querySelector("ul").replaceChildren(...items);
    found.querySelector("[role=status]").textContent =
      items.length ? `${items.length} found` : "No operation, kernel function or invariant has these words.";
  }

  input.addEventListener("input", show);
  input.addEventListener("focus", show);
  form.addEventListener("submit", event => {
    event.preventDefault();
    found.querySelector("a")?.click();
  });
  form.addEventListener("keydown", event => {
    if (event.key === "Escape") {
      input.value = "";
      input.focus();
      show();
    } else if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      if (found.hidden) show();
      const stops = [input, ...found.querySelectorAll("a")];
      stops.at((stops.indexOf(event.target) + (event.key === "ArrowDown" ? 1 : -1)) % stops.length).focus();
    } else if (event.key.length === 1 || event.key === "Backspace") {
      // Typing goes on in the field.
      input.focus();
    }
  });
  document.addEventListener("click", event => {
    if (event.target !== input) found.hidden = true;
  });
  form.hidden = false;
}
