// What the scenario was before, to go back to and forth.

class Past {
  static pause = 1000; // milliseconds; what is typed without one is a single step

  constructor(state) {
    this.states = [state];
    this.at = 0;
    this.typed = -Infinity;
  }

  get now() { return this.states[this.at]; }
  get canUndo() { return this.at > 0; }
  get canRedo() { return this.at < this.states.length - 1; }

  // add takes a state that comes after the present one, or in its place while somebody types.
  add(state, isTyped) {
    const now = performance.now(), goesOn = isTyped && now - this.typed < Past.pause;
    this.typed = isTyped ? now : -Infinity;
    this.states.length = this.at + 1;
    if (!goesOn) this.at++;
    this.states[this.at] = state;
  }

  // step goes back by -1, forth by 1, and returns what was there.
  step(by) {
    this.typed = -Infinity;
    this.at = Math.min(Math.max(0, this.at + by), this.states.length - 1);
    return this.now;
  }
}
