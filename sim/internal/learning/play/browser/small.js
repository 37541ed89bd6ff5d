// Shrinker shrinks a failing run in the background.

class Shrinker {
  constructor(page) {
    this.page = page;
    $("small").addEventListener("click", () => this.shrinking ? this.end(this.smallest) : this.shrink());
  }

  async shrink() {
    const { page } = this, { name, text, seed, bug } = page.state, shrinking = this.shrinking = Symbol();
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
    if (shrinking === this.shrinking) this.end(answer?.[0]);
  }

  // end loads the smallest scenario found, if it is new.
  end(smallest) {
    const { state } = this.page;
    this.forget();
    if (smallest && smallest.trim() !== state.text.trim()) return this.page.begin({ ...state, text: smallest });
    $("shrunk").textContent = "No smaller failing scenario was found.";
  }

  // forget cancels the search.
  forget() {
    if (!this.shrinking) return;
    this.shrinking = null;
    this.simulator.stop();
    $("small").textContent = "Shrink";
    $("shrunk").textContent = "";
  }
}
