"use strict";
// Has Mermaid draw each diagram, and turns its arrows into the links of the table below it.
(async () => {
  // On a narrow screen, a diagram scrolls rather than shrink below this scale.
  const SMALLEST_SCALE = 0.7;

  mermaid.initialize({
    startOnLoad: false,
    theme: "base",
    themeVariables: {fontFamily: "system-ui, sans-serif", fontSize: "14px"},
    flowchart: {nodeSpacing: 25, rankSpacing: 60, padding: 12, curve: "monotoneX"},
  });

  function linkArrow(svg, tableLink) {
    const line = svg.querySelector(`path[data-id="${tableLink.dataset.edge}"]`);
    const label = svg.querySelector(`.label[data-id="${tableLink.dataset.edge}"]`).parentNode;
    const clickArea = document.createElementNS(svg.namespaceURI, "path");
    clickArea.setAttribute("d", line.getAttribute("d"));
    clickArea.setAttribute("class", "click-area");
    const link = document.createElementNS(svg.namespaceURI, "a");
    link.setAttribute("href", tableLink.getAttribute("href"));
    // The name begins with the visible label, which users of voice control read out.
    const shown = label.querySelector("p").innerText.replaceAll("\n", " ");
    link.setAttribute("aria-label", `${shown}: ${tableLink.textContent}`);
    if (tableLink.pathname === location.pathname) link.setAttribute("aria-current", "page");
    label.replaceWith(link);
    link.append(clickArea, line, label);
  }

  for (const [i, diagram] of document.querySelectorAll(".diagram").entries()) {
    const drawing = diagram.querySelector(".drawing");
    drawing.innerHTML = (await mermaid.render("drawing-" + i, diagram.dataset.mermaid)).svg;
    const svg = drawing.querySelector("svg");
    svg.style.minWidth = SMALLEST_SCALE * svg.viewBox.baseVal.width + "px";
    diagram.querySelectorAll("a[data-edge]").forEach(link => linkArrow(svg, link));
    const current = svg.querySelector("[aria-current] p");
    if (current) drawing.scrollLeft = current.getBoundingClientRect().left - drawing.clientWidth / 2;
  }

  // The drawings have moved the place that the address names. After Back, the browser keeps the reader's own place.
  const target = document.getElementById(location.hash.slice(1));
  if (target && performance.getEntriesByType("navigation")[0].type === "navigate") {
    target.closest("details")?.setAttribute("open", "");
    target.scrollIntoView();
  }
  document.body.classList.add("drawn");
})();
