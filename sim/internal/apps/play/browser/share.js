// What follows # in the address: the scenario, the seed and the moment. It means the same in every copy
// of the page that has the same Raft: the trace tells whether it has.

const through = (stream, bytes) => new Response(new Blob([bytes]).stream().pipeThrough(stream));

// longest is how many letters a scenario in an address has at most. Browsers refuse an address of 2 MB, and a few
// packed letters can be gigabytes.
const longest = 1e6;

// packed returns "" for a text that is too long.
async function packed(text) {
  if (text.length > longest) return "";
  const bytes = new Uint8Array(await through(new CompressionStream("deflate-raw"), text).arrayBuffer());
  const letters = Array.from(bytes, byte => String.fromCharCode(byte)).join("");
  return btoa(letters).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}

// unpacked returns a text, or so much of it that it is too long.
async function unpacked(letters) {
  const bytes = Uint8Array.from(atob(letters.replaceAll("-", "+").replaceAll("_", "/")), c => c.charCodeAt(0));
  const reader = through(new DecompressionStream("deflate-raw"), bytes).body.getReader();
  const decoder = new TextDecoder();
  for (let text = ""; ;) {
    const { done, value } = await reader.read();
    if (done || text.length > longest) return text;
    text += decoder.decode(value, { stream: true });
  }
}

const addressOf = ({ name, seed, bug, lesson, moment, trace, packed }) => "#" + new URLSearchParams({
  name, seed, ...bug && { bug }, ...lesson && { lesson }, at: microseconds(moment) / 1000, trace, text: packed,
});

// addressed returns what the address says: a scenario with what belongs to it, or no more than a lesson, or nothing.
// The text stands last: an address that was cut has a name without a whole text. Of what it does not understand the
// page says so.
async function addressed() {
  const said = new URLSearchParams(location.hash.slice(1)), of = key => said.get(key) || "", at = parseFloat(of("at"));
  const [name, seed, bug, lesson, trace] = ["name", "seed", "bug", "lesson", "trace"].map(of);
  const astray = (reason, words = "") => {
    $("astray").dataset.reason = reason;
    $("astray").hidden = !words;
    $("astray").textContent = words && words + ". Showing this page's own scenario instead.";
    return {};
  };
  astray("");
  if (!said.has("name") && !said.has("text")) {
    if (!said.size || said.has("event") || lessons[lesson - 1]) return { lesson };
    if (said.has("lesson")) return astray("no-lesson", `There is no lesson “${lesson}”`);
    return astray("no-scenario", "The link does not contain a scenario");
  }
  const text = await unpacked(of("text")).catch(() => undefined), isLong = text?.length > longest;
  if (text !== undefined && !isLong) {
    return { name, seed, bug, lesson, trace, text, moment: Number.isFinite(at) ? at : undefined };
  }
  if (isLong) return astray("too-long", "The scenario in the link is too long");
  return astray("truncated", "The link is truncated");
}

// save has the browser keep a file.
function save(name, type, text) {
  const link = element("a", { href: URL.createObjectURL(new Blob([text], { type })), download: name });
  link.click();
  URL.revokeObjectURL(link.href);
}
