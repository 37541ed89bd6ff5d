// Shrinker shrinks a failing run in the background.

class Shrinker {
  constructor(page) {
    this.page = page;
    $("small").addEventListener("click", () => this.shrinking ? this.end(this.smallest, "Stopped.") : this.shrink());
  }

  async shrink() {
    if (this.page.hasErrors) return this.end("", "Fix the errors in the scenario first.");
    const { page } = this, { name, text, seed } = page.state, shrinking = this.shrinking = Symbol();
    this.simulator ||= new Simulator(page.simulator.program);
    this.simulator.use(page.bugs.number);
    this.smallest = "";
    this.simulator.heard = (runs, smallest) => {
      if (smallest) this.smallest = smallest;
      const lines = this.smallest && `; smallest so far: ${this.smallest.trim().split("\n").length} lines`;
      $("shrunk").textContent = `${Number(runs).toLocaleString("en")} runs tried${lines}`;
    };
    $("small").textContent = "Stop";
    $("shrunk").textContent = "";
    const answer = await this.simulator.ask("shrink", name, text, seed);
    if (shrinking !== this.shrinking) return;
    const [smallest] = answer || [];
    if (smallest === text) this.end("", "The scenario is already minimal.");
    else this.end(smallest, smallest ? "" : "No smaller failing scenario was found.");
  }

  // end loads the smallest scenario found, if any, and shows why the search has ended.
  end(smallest, words) {
    this.forget();
    if (smallest) this.page.begin({ ...this.page.state, text: smallest, followsText: true });
    $("shrunk").textContent = words;
  }

  // forget cancels the search.
  forget() {
    $("shrunk").textContent = "";
    if (!this.shrinking) return;
    this.shrinking = null;
    this.simulator.stop();
    $("small").textContent = "Shrink";
  }
}
