// Analysis of real server logs instead of a scenario. Files are read locally, in chunks, and never uploaded.

// isLog reports whether text starts like a log rather than a scenario. Log lines have a timestamp, level, or term, or
// are JSON. Scenario lines are headers or single key-value pairs.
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
    this.all = []; // {name, size, text}, where text is a File or a string
    $("make").addEventListener("click",
      () => page.begin({ name: "case", text: this.scenario, seed: "1", followsText: true }));
    $("open").addEventListener("click", () => $("chosen").click());
    $("chosen").addEventListener("change", () => this.open([...$("chosen").files]));
    document.addEventListener("paste", event => this.paste(event));
    document.addEventListener("dragover", event => {
      if (event.dataTransfer.types.includes("Files")) event.preventDefault(); // allow the drop
    });
    document.addEventListener("drop", event => {
      if (!event.dataTransfer.files.length) return;
      event.preventDefault();
      this.open([...event.dataTransfer.files]);
    });
  }

  // paste replaces the scenario with a pasted log. The log bypasses the editor, which is slow with large texts.
  paste(event) {
    const { files } = event.clipboardData, text = event.clipboardData.getData("text");
    if (!text && files.length) return this.open([...files]);
    if (event.target.matches("input") || !text.includes("\n") || !isLog(text)) return;
    event.preventDefault();
    this.add([pasted(text)]);
  }

  // open loads a scenario file or log files.
  async open(files) {
    $("chosen").value = ""; // allow choosing the same file again
    const scenario = files.find(({ name }) => name.endsWith(".toml"));
    if (!scenario) return this.add(files.map(file => ({ name: file.name, size: file.size, text: file })));
    return this.page.begin(await stateOfFile(scenario));
  }

  // add analyzes more logs together with the existing ones.
  add(logs) {
    if (logs.length) return this.page.begin({ name: "logs", text: "", seed: "1", logs: [...this.all, ...logs] });
  }

  // show lists the logs. An empty list returns to scenario mode.
  show(logs) {
    const isReading = logs.length > 0;
    if (isReading !== this.all.length > 0) {
      document.body.classList.toggle("reading", isReading);
      if (isReading) document.body.classList.add("empty"); // until the logs are read
      $("speed").value = isReading ? "1" : "0.03"; // real logs have sparse events
    }
    this.all = logs;
    $("lacking").textContent = "";
    $("make").disabled = true; // until the scenario is ready
    $("files").replaceChildren(...logs.map((log, i) => {
      const name = log.name || "pasted text", less = element("button", { "aria-label": "Remove " + name }, "×");
      less.addEventListener("click", () => this.page.begin({ ...this.page.state, logs: logs.toSpliced(i, 1) }));
      return element("li", {}, `${name}, ${inBytes(log.size)} `, ...logs.length > 1 ? [less] : []);
    }));
  }

  // tell shows the analysis and then derives a scenario, which is slower.
  async tell({ told: { mistake, parts, around }, lines }, isStill) {
    const { page } = this;
    page.shown = page.draft = page.old = page.opening = undefined; // there is no simulated run
    $("told").replaceChildren(...mistake ? [element("p", {}, mistake)] : parts.map(part => this.section(part)));
    document.body.classList.toggle("empty", Boolean(mistake));
    if (mistake) return page.say("");
    page.show(new Run(lines, { violations: [] }, around, lines.filter(line => "who" in line)));
    document.title = "Log analysis: " + page.run.names.join(" ");
    page.lookAround({});
    const answer = await page.simulator.ask("case");
    if (!answer || !isStill()) return;
    const { text, remark, advice } = JSON.parse(answer[0]);
    this.scenario = text;
    $("make").disabled = !text;
    $("lacking").textContent = remark;
    if (advice) $("told").children[3].after(...advice.map(part => this.section(part)));
  }

  // section renders part of the analysis. Its timestamps move the cursor.
  section({ title, lines }) {
    const items = lines.map(({ at, at_ns: ns, text, quote }) => {
      const button = element("button", {}, at);
      button.addEventListener("click", () => this.page.goToMoment(ns / 1e6));
      const message = quote ? [element("br", {}), element("code", {}, quote)] : [];
      return element("li", {}, ...at ? [button, " "] : [], text, ...message);
    });
    return element("section", {}, element("h2", {}, title), element("ul", {}, ...items));
  }
}

const pasted = text => ({ name: "", size: text.length, text });

const inBytes = size => size < 1e5 ? `${(size / 1e3).toFixed(1)} kB` : `${(size / 1e6).toFixed(1)} MB`;
