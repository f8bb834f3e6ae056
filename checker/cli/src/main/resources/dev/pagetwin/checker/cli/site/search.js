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

  function matches(query) {
    const words = query.toLowerCase().match(/[^\s()]+/g) ?? [];
    const names = entry => [entry.name.toLowerCase(), entry.function.toLowerCase()];
    const hasWords = text => words.every(word => text.toLowerCase().includes(word));
    const exact = entries.filter(entry => names(entry).includes(words.join(" ")));
    const byName = entries.filter(entry => hasWords(names(entry).join(" ")));
    const bySentence = entries.filter(entry => hasWords([...names(entry), entry.sentence].join(" ")));
    const bySource = sources.flatMap(source => {
      const named = source.functions.filter(hasWords);
      return named.length ? [{...source, function: "", sentence: `Names ${named.join(", ")}.`}] : [];
    });
    return words.length ? [...new Set([...exact, ...byName, ...bySentence, ...bySource])] : [];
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
    }
  });
  document.addEventListener("click", event => {
    if (event.target !== input) found.hidden = true;
  });
  form.hidden = false;
}
