// The URL fragment stores the scenario, seed, and cursor time. Its trace hash reveals whether another copy of the page
// produces a different run.

const through = (stream, bytes) => new Response(new Blob([bytes]).stream().pipeThrough(stream));

// longest is the maximum length of a scenario in a URL. Browsers reject 2 MB URLs, and a short compressed text can
// expand to gigabytes.
const longest = 1e6;

// packed compresses text, or returns "" if it is too long.
async function packed(text) {
  if (text.length > longest) return "";
  const bytes = new Uint8Array(await through(new CompressionStream("deflate-raw"), text).arrayBuffer());
  const letters = Array.from(bytes, byte => String.fromCharCode(byte)).join("");
  return btoa(letters).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}

// unpacked decompresses text, stopping once it exceeds longest.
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

// addressed parses the URL fragment into a scenario, a lesson, or {}, and reports invalid links. The text comes last in
// the URL, so truncation is detectable.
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

// copyLink copies the URL, and says what it holds.
async function copyLink(page) {
  await page.running; // the URL is updated after the run
  const linked = page.draft || page.shown;
  if (!linked) return page.say("There is no run to link to yet.", "no-run");
  if (!linked.packed) {
    return page.say("This scenario is too long for a link. Save it and send the file instead.", "too-long");
  }
  try {
    await navigator.clipboard.writeText(location.href);
  } catch {
    return page.say("The browser does not allow copying. Copy the link from the address bar.", "not-copied");
  }
  if (page.draft) {
    const problem = page.draft.isStopped ? "whose run was stopped" : "which has errors";
    return page.say(`Link copied. It holds the scenario in the editor, ${problem}.`, "copied-draft");
  }
  const { seed } = linked.state, run = seed === page.state.seed ? "this run" : `the last valid run, with seed ${seed},`;
  page.say(`Link copied. The part after # reproduces ${run} in any copy of this page.`, "copied");
}
