// The page that plays: a text and a seed are a run, and a change of either is a new one.

class Play extends Page {
  static short = 2000; // milliseconds of a run that is shown as a whole
  static longer = 10; // times as long as the last, a run is no longer shown as a whole
  static stopAfter = 1000; // milliseconds, after which a run can be stopped

  constructor() {
    super();
    this.simulator = new Simulator(compiled());
    this.name = document.body.dataset.name;
    this.editor = new Editor(() => this.change(true));
    this.menu = new Menu(act => this.add(act));
    this.settings = new Settings((...value) => {
      this.editor.text = withValue(this.editor.text, ...value);
      this.change(true);
    });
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
    $("seed").addEventListener("input", () => this.change(true));
  }

  get state() {
    const [seed, bug, lesson] = ["seed", "bug", "lesson"].map(id => $(id).value.trim());
    return { name: this.name, text: this.editor.text, seed, bug, lesson, logs: this.serverLogs.all };
  }

  set state({ name, text, seed, bug = "", lesson = "", logs = [] }) {
    this.name = name.replace(/[\p{C}\p{Z}]+/gu, " "); // it names files, and stands in comments
    if (!this.shown) $("name").textContent = this.name;
    this.editor.text = text;
    $("seed").value = seed;
    this.bugs.choose(bug);
    $("lesson").value = lesson;
    this.serverLogs.show(logs);
  }

  // begin shows another scenario, as a whole.
  begin(state) {
    this.state = state;
    this.past.add(this.state, false);
    return this.again(state);
  }

  // lookAround shows a run as a whole, at a moment; if none is given, where something happens, and what is wrong from
  // near.
  lookAround(moment) {
    this.timeline.scale.show(0, Infinity);
    if (moment !== undefined) return this.goToMoment(moment);
    if (this.stops.violation.length) this.lookAt(this.remarkable);
    else this.goToEvent(this.remarkable);
  }

  // lookAt shows what is around an event, or all of a run that is short.
  lookAt(event) {
    this.goToEvent(event);
    if (this.run.end > Play.short) this.timeline.scale.show(this.moment - 200, 500);
  }

  // change is for when the text or the seed is another.
  change(isTyped) {
    if (isLog(this.editor.text)) return this.serverLogs.add([pasted(this.editor.text)]);
    this.past.add(this.state, isTyped);
    return this.again();
  }

  // go goes back by -1, or forth by 1.
  go(by) {
    this.state = this.past.step(by);
    return this.again();
  }

  // add writes more lines at the end of the scenario, which may have to be prepared for them.
  add({ lines, prepare = text => text }) {
    if (this.editor.wrong.size) return this.say("Fix the errors in the scenario first.");
    this.moment = microseconds(this.moment) / 1000; // the time of the new fault, so that its effect is visible
    this.editor.text = prepare(this.editor.text);
    this.editor.add(lines);
    return this.change(false);
  }

  setSeed(seed) {
    $("seed").value = seed;
    return this.change(false);
  }

  // again runs the scenario as it is now. An opening says where to look, and which run somebody else saw there. One
  // whose run was never shown, since it was changed before, leaves a run that is shown as a whole.
  again(opening = this.shown && !this.opening ? undefined : {}) {
    this.opening = opening;
    $("undo").disabled = !this.past.canUndo;
    $("redo").disabled = !this.past.canRedo;
    return this.running = this.runAnew(this.state);
  }

  async runAnew(state) {
    const turn = this.turn = Symbol(), file = { ...state, name: state.name + ".toml" };
    const slow = setTimeout(() => showStatus("running", "Running… ", this.halt), Play.stopAfter);
    this.shrinker.forget();
    this.lessons.tell();
    this.simulator.use(this.bugs.number);
    const { logs } = state, asked = logs.length ? this.simulator.read(logs) : this.simulator.run(file);
    const answer = await asked.catch(error =>
      ({ mistakes: [{ text: `internal error in the simulator: ${error.message}` }] }));
    clearTimeout(slow);
    if (turn !== this.turn) return;
    document.body.classList.toggle("stale", !answer?.heading && !answer?.told);
    if (!answer) return showStatus("stopped", "Stopped. ", this.resume);
    this.editor.tell(answer.mistakes);
    if (answer.mistakes.some(m => m.line) && $("text").closest(".folded")) this.lessons.showControls(true);
    if (answer.told) return this.serverLogs.tell(answer, () => turn === this.turn);
    document.body.classList.toggle("empty", !answer.heading && !this.shown);
    if (!answer.heading && this.shown) return this.say("The scenario has errors. Showing the last valid run.");
    if (!answer.heading) return this.say(`Cannot run the scenario: ${answer.mistakes[0].text}`, "no-run");
    this.take({ ...answer, state });
    performance.mark("shown");
    const story = await this.simulator.story(file); // after the picture, since it takes as long
    if (turn !== this.turn) return;
    this.shown.packed = await packed(state.text);
    this.remember(); // that takes a browser long too
    if (!story) return;
    this.run.tell(story);
    this.story.tell(story);
    this.told = 0;
    this.changed();
  }

  // take shows a run where the last one was looked at, which becomes its shadow.
  take(answer) {
    const { moment, opening } = this, shown = opening ? undefined : this.shown, last = this.timeline?.scale;
    const { heading: { scenario, seed, trace } } = answer;
    answer.run = new Run(answer.records, answer.result, answer.around, []);
    answer.run.story = shown?.run.story || []; // until its own is told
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
    this.show(answer.run);
    this.here ||= new Here(this);
    this.here.show(answer.run);
    if (opening) return this.lookAround(opening.moment);
    const isWhole = last.from <= last.begin && last.to >= last.end, isLong = this.run.end > Play.longer * last.end;
    if (!isWhole || isLong) this.timeline.scale.show(last.from, last.to - last.from);
    this.goToMoment(moment);
  }

  show(run) {
    const isFirst = !this.run;
    document.body.classList.remove("empty");
    super.show(run);
    if (isFirst) for (const part of [listen, listenToRing]) part(this); // they need a run
  }

  diagramOf(run) {
    const { old, shown } = this;
    return new ShadowedTimeline(run, $("timeline"), old?.run, old && parting(old, shown));
  }

  ringOf(run) { return new LinkedRing(run, $("ring")); }

  // at is the moment of the cursor, as the scenario has it.
  get at() { return stamp(this.moment); }

  // pick puts the cursor where somebody has clicked, and asks what is to happen there, unless logs say what has.
  pick(event) {
    if (!this.shown) return super.pick(event);
    const { timeline } = this, { offsetX: x, offsetY: y, clientX, clientY } = event;
    const step = round(timeline.scale.perPixel); // no more digits than a finger can mean
    this.goToMoment(Math.round(timeline.scale.moment(x) / step) * step);
    const near = event.pointerType === "touch" ? 16 : 9; // pixels
    const [name] = [...timeline.rows].find(([, middle]) => Math.abs(middle - y) < near) || [];
    if (name) return this.askAbout(name, clientX, clientY);
    if (y > timeline.bottom) return this.askClient(clientX, clientY);
    const message = timeline.under(x, y)?.message;
    if (message) this.askMessage(message.record, clientX, clientY);
  }

  // cursor is where the cursor is in the window, at a height in the diagram.
  cursor(height) {
    const { left, top } = $("timeline").getBoundingClientRect();
    return [left + this.timeline.scale.x(this.moment), top + height];
  }

  // askClient asks what a client is to ask at the cursor.
  askClient(x, y) {
    if (this.shown) this.menu.open(x, y, `Client request at ${this.at}`, actsOfClient(this.shown.values, this.at));
  }

  // askMessage asks what is to happen to a message, by the record of its sending.
  askMessage(record, x, y) {
    const title = `${this.run.own(record.message)}, ${sentence(this.run, record).who}`;
    this.menu.open(x, y, title, actsOnMessage(this.run, { record }));
  }

  // askEvent asks that of the message that the event at the cursor is about.
  askEvent() {
    if (!this.shown) return;
    const { records } = this.run, { event } = this, about = records.slice(0, this.taken).filter(r => r.event === event);
    const sent = about.map(r => r.sent || r.kind === "sent" && r).find(Boolean);
    if (sent) this.askMessage(sent, ...this.cursor(this.timeline.rows.get(sent.server)));
    else this.say("The current event has no message. Use ← or → to go to one that does.");
  }

  // askAbout asks what is to happen to a server at the cursor.
  askAbout(name, x, y) {
    if (!this.shown) return;
    this.run.servers.goTo(this.taken);
    const others = this.run.names.filter(other => other !== name);
    const acts = actsOnServer(this.run.servers.all.get(name), this.at, others);
    if (acts.length) acts.push(...actsOfClient(this.shown.values, this.at, name));
    if (areLinksBroken(this.run, this.moment)) acts.push({ words: "Heal all links", lines: faultAt(this.at, "heal") });
    this.menu.open(x, y, `${name} at ${this.at}`, acts);
  }

  cut(links) { this.add({ lines: links.map(link => cutAt(this.at, link)).join("\n\n") }); }

  // remember has the address name the scenario, the seed and the moment: those of the run that is shown, whatever
  // was typed since.
  remember() {
    if (this.shown?.packed === undefined) return; // the address is still that of the last
    const { moment, shown: { state, heading: { trace }, packed } } = this;
    history.replaceState(null, "", addressOf({ ...state, moment, trace, packed }));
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
