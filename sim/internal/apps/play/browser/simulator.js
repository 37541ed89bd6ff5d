// The simulator, on a thread of its own: questions in, answers out.

// compiled unpacks and compiles what the page holds.
async function compiled() {
  const unzipped = new Blob([bytesIn($("program").textContent)]).stream().pipeThrough(new DecompressionStream("gzip"));
  return WebAssembly.compile(await new Response(unzipped).arrayBuffer());
}

// bytesIn reads letters that have seven bits each.
function bytesIn(text) {
  const bytes = new Uint8Array(text.length * 7 >> 3);
  for (let i = 0, at = 0, bits = 0, held = 0; i < text.length; i++) {
    bits = bits << 7 | text.charCodeAt(i) & 127;
    if ((held += 7) >= 8) bytes[at++] = bits >> (held -= 8);
  }
  return bytes;
}

class Simulator {
  static timeout = 1000; // milliseconds after which an answer is given up for a newer question

  constructor(program) {
    this.program = program;
    this.bug = 0; // the number of what is wrong with its Raft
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

  // use gives the thread a Raft with another bug.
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

  // stop gives up what is being answered: the thread hears of nothing meanwhile.
  stop() {
    if (this.busy) this.restart();
  }

  // ask returns the answer to a question, or nothing if it was stopped, or a newer one has come meanwhile.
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
    } catch (error) { // the thread has ended
      this.worker.terminate();
      this.start();
      throw error;
    } finally {
      this.busy = null;
    }
  }

  // take reads lines that belong to an answer, while the thread goes on; with nothing, all begins anew.
  take(bytes) {
    if (!bytes) [this.text, this.lines] = ["", []];
    if (!bytes?.length) return;
    const text = letters.decode(bytes);
    this.text += text;
    for (const line of JSON.parse(`[${text.trimEnd().replaceAll("\n", ",")}]`)) this.lines.push(line);
  }

  // run returns what becomes of a scenario.
  async run({ name, text, seed }) {
    const answer = await this.ask("run", name, text, seed);
    return answer && { ...JSON.parse(answer[0]), text: this.text, records: this.lines };
  }

  // read returns what the logs of real servers say. Only records have a kind, and not the lines of the story.
  async read(logs) {
    const answer = await this.ask("read", logs);
    return answer && { told: JSON.parse(answer[0]), lines: this.lines, mistakes: [] };
  }

  // story returns what is told of it.
  async story({ name, text, seed }) {
    return await this.ask("story", name, text, seed) && this.lines;
  }
}

const letters = new TextDecoder();
