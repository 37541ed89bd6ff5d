// Reading and changing the values of a scenario.

// valueIn returns the value of a key, or "". values is a scenario as the simulator writes it, with one key per line.
function valueIn(values, section, key) {
  const sections = values.split(/^(?=\[)/m);
  const text = section ? sections.find(text => text.startsWith(`[${section}]`)) : sections[0];
  const line = text?.split("\n").find(line => line.startsWith(key + " = "));
  return line ? line.slice(line.indexOf("=") + 1).trim() : "";
}

// assignment returns the line of a patch that sets a key.
const assignment = (section, key, value) => `${section ? section + "." : ""}${key} = ${value}\n`;

// Patcher edits scenarios with the simulator's TOML parser. It has its own worker, so that no edit waits for a run.
class Patcher {
  constructor(program) {
    this.program = program;
    this.queue = Promise.resolve();
  }

  // apply merges a patch into the editor's text, after all earlier patches; see toml.Merge. It calls done with the new
  // text, or with "" if the text has errors. It drops the patch if the text has changed in the meantime.
  apply(editor, patch, done) {
    return this.enqueue(async () => {
      const { text } = editor, [merged] = await this.simulator.ask("merge", text, patch);
      if (text === editor.text) done(merged);
    });
  }

  // ask calls the worker after all earlier patches.
  ask(...question) { return this.enqueue(() => this.simulator.ask(...question)); }

  enqueue(task) {
    this.simulator ||= new Simulator(this.program);
    return this.queue = this.queue.then(task)
      .catch(error => showStatus("error", `internal error in the simulator: ${error.message}`));
  }
}
