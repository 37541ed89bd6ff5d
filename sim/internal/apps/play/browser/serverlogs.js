// Logs of real servers, which can stand in the place of a scenario: the page tells what happened to them. They are
// read where they are, piece by piece, and go nowhere.

// isLog reports whether a text is a log, and not a scenario with mistakes, by its first lines. Those of a log have a
// time, a level or a term, or are objects; those of a scenario are headers, or keys with one value each.
function isLog(text) {
  const lines = text.slice(0, 100_000).split("\n").filter(line => !/^\s*(#|$)/.test(line));
  const isPairs = line => /^\s*\w+=("[^"]*"|\S+)\s+\w+=/.test(line);
  const isOfScenario = line => /^\s*(\[+["\w. -]+\]+\s*(#|$)|["'\w. -]+=)/.test(line) && !isPairs(line);
  const isOfLog = line => /\d:\d\d:\d\d|^\W*\{\s*["&\\]|\[(TRACE|DEBUG|INFO|WARN|ERR)|\bterm\W+\d/.test(line);
  const count = is => lines.filter(is).length;
  return count(line => isOfLog(line) && !isOfScenario(line)) > count(isOfScenario);
}

class ServerLogs {
  constructor(page) {
    this.page = page;
    this.all = []; // each has a name, a size and a text: a file or a string, of which the thread makes one
    $("make").addEventListener("click", () => page.begin({ name: "case", text: this.scenario, seed: "1" }));
    $("open").addEventListener("click", () => $("chosen").click());
    $("chosen").addEventListener("change", () => this.open([...$("chosen").files]));
    document.addEventListener("paste", event => this.paste(event));
    document.addEventListener("dragover", event => {
      if (event.dataTransfer.types.includes("Files")) event.preventDefault(); // they can be dropped here
    });
    document.addEventListener("drop", event => {
      if (!event.dataTransfer.files.length) return;
      event.preventDefault();
      this.open([...event.dataTransfer.files]);
    });
  }

  // paste takes a log in the place of the whole scenario, wherever the cursor is. A field never gets to see it: a
  // browser would take long to show a large one.
  paste(event) {
    const { files } = event.clipboardData, text = event.clipboardData.getData("text");
    if (!text && files.length) return this.open([...files]);
    if (event.target.matches("input") || !text.includes("\n") || !isLog(text)) return;
    event.preventDefault();
    this.add([pasted(text)]);
  }

  // open shows files that somebody has chosen: a scenario, or logs.
  async open(files) {
    $("chosen").value = ""; // the same file can be chosen again
    const scenario = files.find(({ name }) => name.endsWith(".toml"));
    if (!scenario) return this.add(files.map(file => ({ name: file.name, size: file.size, text: file })));
    return this.page.begin({ name: scenario.name.slice(0, -".toml".length), text: await scenario.text(), seed: "1" });
  }

  // add reads more logs, with those that are there: they may come one after the other.
  add(logs) {
    if (logs.length) return this.page.begin({ name: "logs", text: "", seed: "1", logs: [...this.all, ...logs] });
  }

  // show lists logs; if there are none, the page has a scenario.
  show(logs) {
    const isReading = logs.length > 0;
    if (isReading !== this.all.length > 0) {
      document.body.classList.toggle("reading", isReading);
      if (isReading) document.body.classList.add("empty"); // until they are read
      $("speed").value = isReading ? "1" : "0.03"; // of real servers little happens in a moment
    }
    this.all = logs;
    $("lacking").textContent = "";
    $("make").disabled = true; // until it is known which
    $("files").replaceChildren(...logs.map((log, i) => {
      const name = log.name || "pasted text", less = element("button", { "aria-label": "Remove " + name }, "×");
      less.addEventListener("click", () => this.page.begin({ ...this.page.state, logs: logs.toSpliced(i, 1) }));
      return element("li", {}, `${name}, ${inBytes(log.size)} `, ...logs.length > 1 ? [less] : []);
    }));
  }

  // tell shows what the logs say, and then the scenario that they make: that takes longer.
  async tell({ told: { mistake, parts, around }, lines }, isStill) {
    const { page } = this;
    page.shown = page.old = page.opening = undefined; // there is no run
    $("told").replaceChildren(...mistake ? [element("p", {}, mistake)] : parts.map(part => this.section(part)));
    document.body.classList.toggle("empty", Boolean(mistake));
    if (mistake) return page.say("");
    page.show(new Run(lines, { violations: [] }, around, lines.filter(line => "who" in line)));
    document.title = "Log analysis: " + page.run.names.join(" ");
    page.timeline.scale.show(0, Infinity);
    page.goToEvent(page.remarkable);
    const answer = await page.simulator.ask("case");
    if (!answer || !isStill()) return;
    const { text, remark, advice } = JSON.parse(answer[0]);
    this.scenario = text;
    $("make").disabled = !text;
    $("lacking").textContent = remark;
    if (advice) $("told").firstElementChild.after(...advice.map(part => this.section(part)));
  }

  // section returns a part of what is told. The clock's times in front lead there.
  section({ title, lines }) {
    const items = lines.map(({ at, at_ns: ns, text }) => {
      const button = element("button", {}, at);
      button.addEventListener("click", () => this.page.goToMoment(ns / 1e6));
      return element("li", {}, ...at ? [button, " "] : [], text);
    });
    return element("section", {}, element("h2", {}, title), element("ul", {}, ...items));
  }
}

const pasted = text => ({ name: "", size: text.length, text });

const inBytes = size => size < 1e5 ? `${(size / 1e3).toFixed(1)} kB` : `${(size / 1e6).toFixed(1)} MB`;
