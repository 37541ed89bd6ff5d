// Client for the simulator, which runs in a Web Worker.

// compiled decompresses and compiles the embedded module.
async function compiled() {
  const unzipped = new Blob([bytesIn($("program").textContent)]).stream().pipeThrough(new DecompressionStream("gzip"));
  return WebAssembly.compile(await new Response(unzipped).arrayBuffer());
}

// bytesIn decodes text with seven bits per character.
function bytesIn(text) {
  const bytes = new Uint8Array(text.length * 7 >> 3);
  for (let i = 0, at = 0, bits = 0, held = 0; i < text.length; i++) {
    bits = bits << 7 | text.charCodeAt(i) & 127;
    if ((held += 7) >= 8) bytes[at++] = bits >> (held -= 8);
  }
  return bytes;
}

class Simulator {
  static timeout = 1000; // ms after which a newer call aborts the current one

  constructor(program) {
    this.program = program;
    this.bug = 0; // number of the injected bug
    this.source = URL.createObjectURL(new Blob([$("worker").textContent]));
    this.start();
  }

  start() {
    const worker = this.worker = new Worker(this.source), { bug } = this;
    this.ready = new Promise((resolve, reject) => {
      worker.onmessage = resolve;
      worker.onerror = reject;
    });
    this.program.then(module => worker.postMessage([module, bug]));
  }

  // use restarts the worker if bug differs from the current one.
  use(bug) {
    if (bug === this.bug) return;
    this.bug = bug;
    this.restart();
  }

  restart() {
    this.worker.terminate();
    this.start();
    this.giveUp?.();
  }

  // stop aborts the current call. A busy worker cannot receive messages.
  stop() {
    if (this.busy) this.restart();
  }

  // ask calls the worker and returns the result, or undefined if the call was stopped or superseded.
  async ask(...question) {
    const asked = this.asked = Symbol(), spent = this.busy ? performance.now() - this.since : 0;
    const giveUp = this.busy && setTimeout(() => this.stop(), Simulator.timeout - spent);
    while (this.busy) await this.busy;
    clearTimeout(giveUp);
    if (asked !== this.asked) return undefined;
    this.since = performance.now();
    this.busy = this.answer(question);
    const answer = await this.busy;
    return asked === this.asked ? answer : undefined;
  }

  async answer(question) {
    try {
      this.take(null);
      return await new Promise((resolve, reject) => {
        this.giveUp = resolve;
        this.ready.then(() => {
          this.worker.onmessage = ({ data }) => {
            if (data.words) this.heard?.(...data.words);
            else if ("bytes" in data) this.take(data.bytes);
            else resolve(data);
          };
          this.worker.onerror = reject;
          this.worker.postMessage(question);
        }, reject);
      });
    } catch (error) { // the worker exited
      this.worker.terminate();
      this.start();
      throw error;
    } finally {
      this.busy = null;
    }
  }

  // take parses lines that the worker streams during a call. Null discards all lines.
  take(bytes) {
    if (!bytes) [this.text, this.lines] = ["", []];
    if (!bytes?.length) return;
    const text = letters.decode(bytes);
    this.text += text;
    for (const line of JSON.parse(`[${text.trimEnd().replaceAll("\n", ",")}]`)) this.lines.push(line);
  }

  // run runs a scenario and returns the result.
  async run({ name, text, seed }) {
    const answer = await this.ask("run", name, text, seed);
    return answer && { ...JSON.parse(answer[0]), text: this.text, records: this.lines };
  }

  // read analyzes real server logs. In lines, records have a kind and timeline entries do not.
  async read(logs) {
    const answer = await this.ask("read", logs);
    return answer && { told: JSON.parse(answer[0]), lines: this.lines, mistakes: [] };
  }

  // story returns the timeline of a run and the progress of its leaders.
  async story({ name, text, seed }) {
    const answer = await this.ask("story", name, text, seed);
    return answer && { story: this.lines, progress: new Progress(JSON.parse(answer[0])) };
  }
}

const letters = new TextDecoder();
