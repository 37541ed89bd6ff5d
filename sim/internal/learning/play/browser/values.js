// Reading and editing values in scenario text. Only "key = value" in its section is recognized; setting a key written
// in another form causes a duplicate key error.

// place returns the lines of text and the range of a section.
function place(text, section) {
  const lines = text.split("\n"), isHead = line => /^\s*\[/.test(line);
  const head = section ? lines.findIndex(line => line.trim().startsWith(`[${section}]`)) : -1;
  if (section && head < 0) return { lines, from: -1, to: -1 };
  const next = lines.findIndex((line, i) => i > head && isHead(line));
  return { lines, from: head + 1, to: next < 0 ? lines.length : next };
}

const isOf = key => line => line.split("=")[0].trim() === key;

// valueIn returns the value of a key, or "".
function valueIn(text, section, key) {
  const { lines, from, to } = place(text, section), line = lines.slice(Math.max(0, from), to).find(isOf(key));
  return from < 0 || !line ? "" : line.slice(line.indexOf("=") + 1).trim();
}

// withValue returns text with key set to value.
function withValue(text, section, key, value) {
  const { lines, from, to } = place(text, section), said = `${key} = ${value}`;
  if (from < 0) return `${text.trimEnd()}\n\n[${section}]\n${said}\n`;
  const at = lines.findIndex((line, i) => i >= from && i < to && isOf(key)(line));
  if (at >= 0) lines[at] = said;
  else if (section) lines.splice(from, 0, said);
  else {
    const first = lines.findIndex(line => !line.startsWith("#")); // skip leading comments
    lines.splice(Math.max(0, first), 0, ...first > 0 && !lines[first].trim() ? ["", said] : [said]);
  }
  return lines.join("\n");
}
