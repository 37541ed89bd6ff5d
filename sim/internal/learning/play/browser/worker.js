// The simulator's Web Worker. The first message has the module and the bug number (0 for none). Later messages are
// calls.
onmessage = async ({ data: [program, bug] }) => {
  const go = new Go();
  go.argv = [`/${bug}/sim`];
  go.run(await WebAssembly.instantiate(program, go.importObject));
  let practice = 50, isPractice = false;
  self.hand = bytes => isPractice || postMessage({ bytes }, bytes ? [bytes.buffer] : []); // streams lines
  self.tell = (...words) => isPractice || postMessage({ words }); // reports progress
  // piece reads a byte range of a file, or returns null if the file changed or was deleted.
  self.piece = (file, from, to) => {
    try {
      return new Uint8Array(new FileReaderSync().readAsArrayBuffer(file.slice(from, to)));
    } catch {
      return null;
    }
  };
  // Warm up the JIT compiler by repeating a short run while idle.
  const practise = () => {
    if (practice-- <= 0) return;
    isPractice = true;
    self.run("practice.toml", "", "1");
    isPractice = false;
    setTimeout(practise);
  };
  onmessage = ({ data: [what, ...texts] }) => {
    const answer = self[what](...texts);
    if (!answer) throw new Error("the simulator exited; see the browser console");
    postMessage(answer);
    if (!["merge", "reseed", "range"].includes(what)) setTimeout(practise);
  };
  postMessage("ready");
};
