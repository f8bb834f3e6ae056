// Draws the matrix of states and calls of a kernel's search. A table is built when it is opened.
"use strict";
const data = JSON.parse(document.getElementById("data").textContent);
const dialog = document.getElementById("program");

// The marks of a cell, in the order of Matrix.Mark.
const MARKS = [
  { sign: "·", text: "did not run the patch", look: "missed" },
  { sign: "○", text: "passed", look: "passed" },
  { sign: "●", text: "ran the patch", look: "reached" },
  { sign: "Δ", text: "changed", look: "changed" },
  { sign: "✗", text: "failed", look: "failed" },
];

function add(parent, tag, text = "", className = "") {
  return parent.appendChild(Object.assign(document.createElement(tag), { textContent: text, className }));
}

const typeOf = call => call.split(" ")[0];

// A state's transitions by the type of their call, the highest mark first.
function cellsOf(state) {
  const cells = new Map();
  for (let i = 0; i < state.transitions.length; i += 3) {
    const [call, mark, note] = state.transitions.slice(i, i + 3);
    const type = typeOf(data.texts[call]);
    cells.set(type, [...cells.get(type) ?? [], { call: data.texts[call], mark, note: data.texts[note] }]);
  }
  cells.forEach(cell => cell.sort((one, other) => other.mark - one.mark));
  return cells;
}

function open(state, cell) {
  dialog.querySelector("h2").textContent = `${typeOf(cell[0].call)} in state ${state.start}`;
  dialog.querySelector(".calls").textContent = [state.program, cell[0].call].join("\n");
  dialog.querySelector(".pages").textContent = state.pages.join("\n");
  const list = dialog.querySelector("ul");
  list.replaceChildren();
  for (const one of cell) {
    const item = add(list, "li");
    add(item, "code", one.call);
    add(item, "span", ` ${MARKS[one.mark].text}${one.note && ": " + one.note}`, MARKS[one.mark].look);
  }
  dialog.showModal();
}

function draw(parent, group) {
  const rows = group.states.map(state => ({ state, cells: cellsOf(state) }));
  const types = [...new Set(rows.flatMap(row => [...row.cells.keys()]))].sort();
  const table = add(add(parent, "div", "", "scroll"), "table");
  const head = add(add(table, "thead"), "tr");
  add(head, "th", "state").scope = "col";
  types.forEach(type => add(Object.assign(add(head, "th"), { scope: "col" }), "span", type));
  const body = add(table, "tbody");
  for (const { state, cells } of rows) {
    const row = add(body, "tr");
    const name = [state.start.replaceAll(",", ", "), ...state.steps].join("; ").replace(/ mm=A| va=0/g, "");
    add(row, "th", name).scope = "row";
    for (const type of types) {
      const cell = cells.get(type);
      const place = add(row, "td");
      if (cell) {
        const mark = MARKS[cell[0].mark];
        const button = add(place, "button", mark.sign, mark.look);
        button.ariaLabel = button.title = `${type}: ${mark.text}`;
        button.onclick = () => open(state, cell);
      }
    }
  }
}

MARKS.forEach(mark => add(document.getElementById("legend"), "span", `${mark.sign} ${mark.text}`, mark.look));
for (const group of data.tables) {
  const counts = MARKS.map(() => 0);
  group.states.forEach(state => state.transitions.forEach((mark, i) => i % 3 === 1 && counts[mark]++));
  const parts = MARKS.map((mark, i) => counts[i] && `${counts[i].toLocaleString("en")} ${mark.text}`).filter(Boolean);
  const details = add(document.getElementById("matrix"), "details");
  add(details, "summary", `${group.name}: ${group.states.length} states; ${parts.reverse().join(", ")}`);
  details.addEventListener("toggle", () => draw(details, group), { once: true });
}
dialog.querySelector("button").onclick = () => dialog.close();
