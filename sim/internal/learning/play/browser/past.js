// Past is the undo history.

class Past {
  static pause = 1000; // ms; typing with shorter pauses is one undo step

  constructor(state) {
    this.states = [state];
    this.at = 0;
    this.typed = -Infinity;
  }

  get now() { return this.states[this.at]; }
  get canUndo() { return this.at > 0; }
  get canRedo() { return this.at < this.states.length - 1; }

  // add appends a state, or replaces the current one during continuous typing.
  add(state, isTyped) {
    const now = performance.now(), goesOn = isTyped && now - this.typed < Past.pause;
    this.typed = isTyped ? now : -Infinity;
    this.states.length = this.at + 1;
    if (!goesOn) this.at++;
    this.states[this.at] = state;
  }

  // amend replaces the current state.
  amend(state) { this.states[this.at] = state; }

  // step undoes (-1) or redoes (1) and returns the new state.
  step(by) {
    this.typed = -Infinity;
    this.at = Math.min(Math.max(0, this.at + by), this.states.length - 1);
    return this.now;
  }
}
