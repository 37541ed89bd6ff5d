// The thread of the simulator: it is given the program, and then one question after the other.
// Its Raft has the bug of that number, 0 for none.
onmessage = async ({ data: [program, bug] }) => {
  const go = new Go();
  go.argv = [`/${bug}/sim`];
  go.run(await WebAssembly.instantiate(program, go.importObject));
  let practice = 50, isPractice = false;
  self.hand = bytes => isPractice || postMessage({ bytes }, bytes ? [bytes.buffer] : []); // lines of an answer
  self.tell = (...words) => isPractice || postMessage({ words }); // what is known before the answer
  // piece returns a part of a file, shorter at its end; null if the file has changed or is gone.
  self.piece = (file, from, to) => {
    try {
      return new Uint8Array(new FileReaderSync().readAsArrayBuffer(file.slice(from, to)));
    } catch {
      return null;
    }
  };
  // A browser compiles well only what runs often: so a short run is repeated while nobody asks.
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
    setTimeout(practise);
  };
  postMessage("ready");
};
