// Saving a scenario as a file, and opening it again.

// A scenario has no key for the injected bug, so a comment names it. The comment is file format.
const bugComment = "# To run this scenario with the bug injected: sim play ";
const bugLine = new RegExp(`^${bugComment}.* -bug (\\S+)\\r?\\n`, "m");

// saveScenario downloads the scenario in the editor, with its seed and its bug.
function saveScenario(page) {
  const { name, seed, bug } = page.state, file = name + ".toml", operands = `${word(file)} -bug ${bug}`;
  // Without the bug, sim would take the absence of a recorded failure for a change of the code.
  const text = bug ? page.state.text.replace(/^recorded_\w+ = .*\n/gm, "") : page.state.text;
  if (bug) page.say(`The file fails from this bug only if the bug is injected. Run: sim play ${operands}`, "saved");
  if (bug) $("now").scrollIntoView({ block: "center" }); // the button is far below that line
  const isHash = /^([\da-f]{40}|[\da-f]{64})$/i.test(seed); // see ParseSeed
  const isSeed = isHash || /^(\d+|0x[\da-fA-F]+)$/.test(seed) && BigInt(seed) < 2n ** 64n;
  page.patcher.apply({ text }, isSeed ? assignment("", "seed", quoted(seed)) : "",
    seeded => save(file, "text/plain", (bug && `${bugComment}${operands}\n`) + (seeded || text).replace(bugLine, "")));
}

// stateOfFile returns the state of the page for a scenario file.
async function stateOfFile(file) {
  const text = await file.text(), [, bug] = text.match(bugLine) || [];
  const name = file.name.slice(0, -".toml".length);
  return { name, text: text.replace(bugLine, ""), bug, seed: "1", followsText: true };
}

// word quotes a name for a shell, as sim does.
function word(name) {
  if (/^[\w./+=,:@%-]+$/.test(name)) return name;
  if (name.includes("'") && !/["$`!\u201c-\u201e]|\\(\\|$)/.test(name)) return `"${name}"`;
  return `'${name.replaceAll("'", `'\\''`)}'`;
}

// save downloads text as a file.
function save(name, type, text) {
  const link = element("a", { href: URL.createObjectURL(new Blob([text], { type })), download: name });
  link.click();
  URL.revokeObjectURL(link.href);
}
