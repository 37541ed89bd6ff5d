// Lessons displays the current lesson's task and the feedback on each attempt.

class Lessons {
  constructor(page) {
    this.page = page;
    this.texts = JSON.parse($("texts").textContent);
    const option = ({ title }, i) => element("option", { value: i + 1 }, title);
    const options = lessons.map(option), isLesson = ({ value }) => "see" in lessons[value - 1];
    $("lesson").append(element("optgroup", { label: "Lessons" }, ...options.filter(isLesson)),
      element("optgroup", { label: "More tasks" }, ...options.filter(o => !isLesson(o))));
    $("lesson").addEventListener("change", () => this.begin($("lesson").value));
    $("next").addEventListener("click", () => this.begin(Number($("lesson").value) + 1));
    $("more").addEventListener("click", () => this.showControls(!this.showsAll));
  }

  // current is the selected lesson, or undefined.
  get current() { return lessons[$("lesson").value - 1]; }

  // showControls shows all controls, or only those that the current lesson needs. Elements with a data-control
  // attribute are optional.
  showControls(all) {
    const lesson = this.current;
    this.showsAll = all;
    document.body.classList.toggle("in-lesson", Boolean(lesson));
    for (const control of document.querySelectorAll("[data-control]")) {
      control.classList.toggle("folded", Boolean(lesson) && !all && !lesson.controls.includes(control.dataset.control));
    }
    $("more").textContent = all ? "Show fewer controls" : "Show all controls";
    $("more").ariaExpanded = all;
  }

  begin(number) {
    const state = this.state(number);
    if (state) this.page.begin(state);
    else this.page.change(false);
  }

  // meant returns the scenario in a parsed URL, or else its lesson.
  meant(said) { return said.text === undefined ? this.state(said.lesson) : said; }

  // state returns a lesson's initial state, or undefined.
  state(number) {
    const lesson = lessons[number - 1];
    if (!lesson) return undefined;
    const { name = "task", seed = "1", bug = "", view } = lesson;
    const text = lesson.text || this.texts[name] || this.page.bugs.all.find(b => b.name === bug)?.case;
    return { name, text, seed, bug, lesson: String(number), ...view };
  }

  // tell shows the task without waiting for the run.
  tell() {
    const { title = "", see = "", task, hint } = this.current || {};
    $("teacher").hidden = !title;
    if ($("teacher").dataset.title === title) return;
    $("teacher").dataset.title = title;
    this.showControls(false);
    $("timers").checked = Boolean(title);
    $("hints").open = false;
    $("title").textContent = title;
    $("see").textContent = see;
    $("todo").textContent = task;
    $("how").textContent = hint;
    this.hideFeedback();
  }

  hideFeedback() {
    $("done").textContent = "";
    $("outcome").replaceChildren();
    $("next").hidden = true;
  }

  // simplify removes from a run's views what the lesson does not explain. In a lesson about elections, that includes
  // log replication, unless the user has added a request.
  simplify(run) {
    const hidesLogs = Boolean(this.current?.isAboutElections) && !run.requests.all.length;
    document.body.classList.toggle("without-logs", hidesLogs);
    if (this.current) run.margins = new Spans();
    if (!hidesLogs) return;
    run.commits = [];
    for (const message of run.messages.all) if (message.type !== "vote") message.type = "heartbeat";
  }

  // look shows the feedback on an attempt.
  look(answer) {
    const number = $("lesson").value, lesson = lessons[number - 1];
    if (!lesson) return;
    const done = lesson.done(answer), isTry = this.page.state.text.trim() !== this.state(number).text.trim();
    $("done").textContent = done ? "✓ Solved" : "";
    $("outcome").replaceChildren(...done ? learned(lesson, done, answer) : isTry ? missed(lesson, answer) : []);
    $("next").hidden = !done || lesson === lessons.at(-1);
  }
}

// learned returns the feedback for a solved task.
function learned({ learned }, { event }, answer) {
  const words = typeof learned === "function" ? learned(answer) : learned;
  return [...event ? [linkTo(event, "Go to the event"), ". "] : [], words];
}

// missed returns the feedback for a failed attempt. If no explanation applies, it repeats the task and the hint.
function missed({ missed = [], task, hint }, answer) {
  for (const [i, [isSo, words]] of [...missed, [() => true, `${task} ${hint}`]].entries()) {
    const found = isSo(answer);
    if (!found) continue;
    const link = found.event ? [" ", linkTo(found.event, "Go to the event")] : [];
    return [element("b", { "data-reason": i + 1 }, "Not yet: "), words, ...link];
  }
  return [];
}
