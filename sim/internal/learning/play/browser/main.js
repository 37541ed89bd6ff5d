// Play is the interactive page. It reruns the scenario whenever the text or the seed changes.

class Play extends Page {
  static short = 2000; // ms; shorter runs are shown in full
  static longer = 10; // keep the old zoom if a run grows by this factor
  static stopAfter = 1000; // ms until the Stop button appears

  constructor() {
    super();
    this.simulator = new Simulator(compiled());
    this.name = document.body.dataset.name;
    this.editor = new Editor(isPasted => {
      if (isPasted && isLog(this.editor.text)) return this.serverLogs.add([pasted(this.editor.text)]);
      this.seedField.followsText = true;
      this.change(true);
    });
    this.seedField = new SeedField(this);
    this.menu = new Menu(act => this.add(act));
    this.patcher = new Patcher(this.simulator.program);
    this.settings = new Settings((...value) => this.edit(assignment(...value), true));
    this.bugs = new Bugs(this);
    this.seeker = new Seeker(this);
    this.shrinker = new Shrinker(this);
    this.lessons = new Lessons(this);
    this.serverLogs = new ServerLogs(this);
    this.halt = element("button", {}, "Stop");
    this.halt.addEventListener("click", () => this.simulator.stop());
    this.resume = element("button", {}, "Run");
    this.resume.addEventListener("click", () => this.again());
    this.simulator.heard = values => this.settings.show(values);
    $("left").before($("shadowed"));
  }

  get state() {
    const [seed, bug, lesson] = ["seed", "bug", "lesson"].map(id => $(id).value.trim());
    return { name: this.name, text: this.editor.text, seed, bug, lesson, logs: this.serverLogs.all };
  }

  // If the text has another seed, followsText selects that one. Otherwise seed replaces it.
  set state({ name, text, seed, followsText = false, bug = "", lesson = "", logs = [] }) {
    this.name = name.replace(/[\p{C}\p{Z}]+/gu, " "); // used in file names and comments
    if (!this.shown) $("name").textContent = this.name;
    this.editor.text = text;
    $("seed").value = seed;
    this.seedField.followsText = followsText;
    this.bugs.choose(bug);
    $("lesson").value = lesson;
    this.serverLogs.show(logs);
  }

  // begin loads another scenario and resets the zoom.
  begin(state) {
    this.state = state;
    this.past.add(this.state, false);
    return this.again(state);
  }

  // lookAround shows the first span ms of the run, with the cursor at moment. By default it goes to the first notable
  // event, zooming in on a violation.
  lookAround({ moment, span = Infinity, plays = false }) {
    this.timeline.scale.show(0, span);
    if (moment !== undefined) this.goToMoment(moment);
    else if (this.stops.violation.length) this.lookAt(this.remarkable);
    else this.goToEvent(this.remarkable);
    this.play(plays);
  }

  // lookAt goes to an event and zooms in unless the run is short.
  lookAt(event) {
    this.goToEvent(event);
    if (this.run.end > Play.short) this.timeline.scale.show(this.moment - 200, 500);
  }

  // change handles an edit of the text or the seed.
  change(isTyped) {
    this.past.add(this.state, isTyped);
    return this.again();
  }

  // go undoes (-1) or redoes (1) an edit.
  go(by) {
    this.state = this.past.step(by);
    this.settings.moved = undefined; // its knob must follow, although it has the focus
    return this.again();
  }

  // add adds the lines of an action to the scenario.
  add({ lines, moment = this.actionTime, needs = 0 }) {
    if (this.editor.wrong.size) return this.say("Fix the errors in the scenario first.");
    // Playback often stops at the end of the scenario's duration, where no fault may begin.
    const isNear = r => time(r) >= this.moment && time(r) <= this.moment + needs;
    if (this.run.records.some(r => r.kind === "healed" && !r.ending && isNear(r))) {
      lines = assignment("", "duration", quoted(stamp(this.moment + Math.max(this.moment, needs)))) + lines;
    }
    this.moment = moment; // show the effect of the action
    return this.edit(lines, false);
  }

  // edit applies a patch to the scenario and reruns it.
  edit(patch, isTyped) {
    let rerun;
    return this.running = this.patcher.apply(this.editor, patch, text => {
      if (!text) return this.say("Fix the errors in the scenario first.");
      this.editor.update(text);
      rerun = this.change(isTyped);
    }).then(() => rerun);
  }

  setSeed(seed) {
    $("seed").value = seed;
    return this.seedField.changed(false);
  }

  // again reruns the scenario. opening, if given, has the initial view and the expected trace hash. If the previous
  // opening was never shown, the zoom is reset.
  again(opening = this.shown && !this.opening ? undefined : {}) {
    this.opening = opening;
    $("undo").disabled = !this.past.canUndo;
    $("redo").disabled = !this.past.canRedo;
    return this.running = this.runAnew();
  }

  async runAnew() {
    const turn = this.turn = Symbol(), isStill = () => turn === this.turn;
    this.shrinker.forget();
    this.seeker.stop("");
    this.lessons.tell();
    await this.seedField.agree();
    if (!isStill()) return;
    const { state } = this, file = { ...state, name: state.name + ".toml" };
    const isNew = !state.logs.length && state.text !== this.shown?.state.text;
    const draft = isNew ? { state, packed: await packed(state.text) } : undefined;
    if (!isStill()) return;
    this.draft = draft; // a scenario that has no run
    if (draft && this.past.canUndo) this.remember(); // the run may take long
    const slow = setTimeout(() => showStatus("running", "Running… ", this.halt), Play.stopAfter);
    this.simulator.use(this.bugs.number);
    const { logs } = state, asked = logs.length ? this.simulator.read(logs) : this.simulator.run(file);
    const answer = await asked.catch(error =>
      ({ mistakes: [{ text: `internal error in the simulator: ${error.message}` }] }));
    clearTimeout(slow);
    if (!isStill()) return;
    this.hasErrors = answer?.mistakes.length > 0;
    this.draft = draft && !answer?.heading ? { ...draft, isStopped: !answer } : undefined;
    if (!answer?.heading && !logs.length) this.remember();
    document.body.classList.toggle("stale", !answer?.heading && !answer?.told);
    if (!answer?.heading) this.lessons.hideFeedback();
    if (!answer) return showStatus("stopped", "Stopped. ", this.resume);
    this.editor.tell(answer.mistakes);
    this.editor.warn(answer.warnings ?? []);
    if (answer.mistakes.some(m => m.line) && $("text").closest(".folded")) this.lessons.showControls(true);
    if (answer.told) return this.serverLogs.tell(answer, isStill);
    document.body.classList.toggle("empty", !answer.heading && !this.shown);
    if (!answer.heading && this.shown) return this.say("The scenario has errors. Showing the last valid run.");
    if (!answer.heading) return this.say(`Cannot run the scenario: ${answer.mistakes[0].text}`, "no-run");
    this.take({ ...answer, state });
    performance.mark("shown");
    await this.complete(file, isStill);
  }

  // complete adds the slow parts of the page after a run has been drawn.
  async complete(file, isStill) {
    const { shown } = this, { story, progress } = await this.simulator.story(file) || {};
    if (!isStill()) return;
    shown.packed = await packed(file.text);
    this.remember();
    if (!story || !isStill()) return;
    this.run.progress = progress;
    this.run.tell(story);
    this.story.tell(story);
    this.told = 0;
    this.changed();
    await this.settings.limit(this.simulator, file, isStill);
  }

  // take shows a new run, keeping the cursor and zoom. The previous run is kept for comparison.
  take(answer) {
    const { moment, opening } = this, shown = opening ? undefined : this.shown, last = this.timeline?.scale;
    const { heading: { scenario, seed, trace } } = answer;
    answer.run = new Run(this.bugs.remembered(answer.records), answer.result, answer.around, []);
    answer.run.story = shown?.run.story || []; // until the new timeline arrives
    this.shown = answer;
    this.opening = undefined;
    this.old = shown && shown.heading.trace !== trace ? shown : undefined;
    document.title = `${scenario}, seed ${seed} - sim play`;
    tellVerdict(answer);
    $("another").hidden = !opening?.trace || opening.trace === trace;
    tellDifferences(this.old && differences(this.old, answer));
    $("shadowed").hidden = !this.old;
    this.bugs.tell(answer);
    this.lessons.look(answer);
    this.lessons.simplify(answer.run);
    this.show(answer.run);
    this.here ||= new Here(this);
    this.here.show(answer.run);
    if (opening) return this.lookAround(opening);
    const isWhole = last.from <= last.begin && last.to >= last.end, isLong = this.run.end > Play.longer * last.end;
    if (!isWhole || isLong) this.timeline.scale.show(last.from, last.to - last.from);
    this.goToMoment(moment);
  }

  show(run) {
    const isFirst = !this.run;
    document.body.classList.remove("empty");
    super.show(run);
    if (isFirst) for (const part of [listen, listenToRing]) part(this); // these need a run
  }

  diagramOf(run) {
    const { old, shown } = this;
    return new ShadowedTimeline(run, $("timeline"), old?.run, old && parting(old, shown));
  }

  ringOf(run) { return new LinkedRing(run, $("ring")); }

  // actionTime is the time of an action at the cursor, rounded to a microsecond. It is later than the event shown,
  // because the simulator injects a fault before all other events of the same instant.
  get actionTime() {
    const shown = microseconds(time(this.run.records[this.taken - 1]), Math.floor);
    return Math.max(microseconds(this.moment), shown + 1) / 1000;
  }

  // at is actionTime in scenario syntax.
  get at() { return stamp(this.actionTime); }

  // canAct reports whether the page shows a run of the scenario in the editor. It does not while it shows real logs, or
  // while another scenario is being opened.
  get canAct() { return Boolean(this.shown) && !this.opening; }

  // offer opens a menu of actions. It pauses playback, so that the cursor stays at the time of the actions.
  offer(x, y, title, acts) {
    this.play(false);
    this.menu.open(x, y, title, acts);
  }

  // pick moves the cursor to a click and opens the action menu.
  pick(event) {
    if (!this.canAct) return super.pick(event);
    const { timeline } = this, { offsetX: x, offsetY: y, clientX, clientY } = event;
    const step = round(timeline.scale.perPixel); // round to about one pixel
    this.goToMoment(Math.round(timeline.scale.moment(x) / step) * step);
    const near = event.pointerType === "touch" ? 16 : 9; // pixels
    const [name] = [...timeline.rows].find(([, middle]) => Math.abs(middle - y) < near) || [];
    if (name) return this.askAbout(name, clientX, clientY);
    if (y > timeline.bottom) return this.askClient(clientX, clientY);
    const message = timeline.under(x, y)?.message;
    if (message) this.askMessage(message.record, clientX, clientY);
  }

  // cursor returns the cursor's window coordinates at a height in the diagram.
  cursor(height) {
    const { left, top } = $("timeline").getBoundingClientRect();
    return [left + this.timeline.scale.x(this.moment), top + height];
  }

  // askClient opens the menu of client requests.
  askClient(x, y) {
    if (this.canAct) this.offer(x, y, `Client request at ${this.at}`, this.requestsVia());
  }

  // requestsVia returns the client requests at the cursor. They go to the given server, if any.
  requestsVia(server) { return actsOfClient(this.shown.values, this.at, server, isIdleAt(this.run, this.actionTime)); }

  // askMessage opens the menu for a message, given its "sent" record.
  askMessage(record, x, y) {
    const title = `${this.run.own(record.message)}, ${sentence(this.run, record).who}`;
    this.offer(x, y, title, actsOnMessage(this.run, { record }));
  }

  // askEvent opens the menu for the current event's message.
  askEvent() {
    if (!this.canAct) return;
    const { records } = this.run, { event } = this, about = records.slice(0, this.taken).filter(r => r.event === event);
    const sent = about.map(r => r.sent || r.kind === "sent" && r).find(Boolean);
    if (sent) this.askMessage(sent, ...this.cursor(this.timeline.rows.get(sent.server)));
    else this.say("The current event has no message. Use ← or → to go to one that does.");
  }

  // askAbout opens the menu for a server.
  askAbout(name, x, y) {
    if (!this.canAct) return;
    this.run.servers.goTo(this.taken);
    const others = this.run.names.filter(other => other !== name);
    const actOnLeader = this.lessons.current?.followsLeader && actOnAnyLeader(this.run, name, this.actionTime);
    const acts = actsOnServer(this.run.servers.all.get(name), this.at, others, actOnLeader);
    if (acts.length) acts.push(...this.requestsVia(name));
    if (areLinksBroken(this.run, this.moment)) acts.push({ words: "Heal all links", lines: faultAt(this.at, "heal") });
    this.offer(x, y, `${name} at ${this.at}`, acts);
  }

  cut(links) { this.add({ lines: links.map(link => cutAt(this.at, link)).join("\n\n") }); }

  // remember stores the scenario, seed, and cursor time in the URL. They are those of the displayed run, unless the
  // editor has a scenario without a run, which a reload must not lose.
  remember() {
    const { state, heading, packed } = this.draft || this.shown || {};
    if (packed === undefined) return; // not compressed yet
    history.replaceState(null, "", addressOf({ ...state, moment: this.moment, trace: heading?.trace ?? "", packed }));
  }
}

async function open() {
  const said = await addressed(), page = window.page = new Play();
  listenToHands(page);
  const opening = page.lessons.meant(said) || page.lessons.state(document.body.dataset.lesson) || page.state;
  page.state = opening;
  page.past = new Past(page.state);
  await page.again(opening);
}

begin(open);
