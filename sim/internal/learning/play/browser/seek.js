// Background search for the next seed that reaches a goal.

const goals = {
  split_vote: "a split vote occurs", two_leaders: "two leaders coexist",
  leader_deposed: "a leader is deposed", log_truncated: "a log is truncated",
  request_unknown: "a request has no response", violation: "a check fails",
};

class Seeker {
  static batch = 20; // seeds per progress update
  static most = 10000; // maximum number of seeds

  constructor(page) {
    this.page = page;
    $("goal").append(...Object.entries(goals).map(([mark, words]) => element("option", { value: mark }, words)));
    $("seek").addEventListener("click", () => this.seeking ? this.stop($("sought").textContent) : this.seek($("goal").value));
    $("goal").addEventListener("change", () => this.stop(""));
  }

  stop(words) {
    this.seeking = null;
    $("seek").textContent = "Find a seed";
    $("sought").textContent = words;
  }

  // seek tries seeds until one matches or the user stops it.
  async seek(mark) {
    this.simulator ||= new Simulator(this.page.simulator.program);
    const seeking = this.seeking = Symbol(), { name, text, seed } = this.page.state;
    $("seek").textContent = "Stop";
    this.simulator.use(this.page.bugs.number);
    let last = seed, found = "", event = 0;
    for (let tried = 0; !found; tried += Seeker.batch) {
      $("sought").textContent = `${tried} seeds tried`;
      const answer = await this.simulator.ask("seek", name, text, last, mark, String(Seeker.batch));
      if (seeking !== this.seeking || !answer) return;
      if (answer[1] === last) return this.stop("Fix the errors in the scenario first.");
      [found, last, event] = answer;
      if (!found && tried >= Seeker.most) return this.stop(`Not found in ${tried} seeds.`);
    }
    this.stop("");
    await this.page.setSeed(found);
    if ($("seed").value === found) this.page.lookAt(event);
  }
}
