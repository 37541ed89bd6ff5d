// What moves the scenario besides its text: buttons, keys, and an address that somebody pastes.

// stroll moves the cursor a little, also to where nothing happens.
function stroll(page, by) {
  const { scale } = page.timeline, step = round(20 * scale.perPixel); // pixels
  page.goToMoment((by > 0 ? Math.floor(page.moment / step) : Math.ceil(page.moment / step)) * step + by * step);
  scale.follow(page.moment);
}

Object.assign(keys, {
  ",": ["a little earlier", page => stroll(page, -1)],
  ".": ["a little later", page => stroll(page, 1)],
  c: ["ask as a client", page => page.askClient(...page.cursor(page.timeline.bottom))],
  o: ["open logs of real servers, or a scenario", () => $("chosen").click()],
  m: ["lose, delay or copy a message", page => page.askEvent()],
});

// word quotes a name so that a shell reads it as one word, as sim does.
const word = name => /^[\w./+=,:@%-]+$/.test(name) ? name : `'${name.replaceAll("'", `'\\''`)}'`;

function listenToHands(page) {
  const buttons = {
    undo: () => page.go(-1), redo: () => page.go(1),
    link: async () => {
      await page.running; // until then the address is that of the last run
      if (!page.shown) return page.say("there is no run yet that a link could lead to", "no-run");
      if (!page.shown.packed) {
        return page.say("this scenario is too long for a link: save it, and send the file", "too-long");
      }
      await navigator.clipboard.writeText(location.href);
      page.say("copied: what follows # is this run, in every copy of this page", "copied");
    },
    scenario: () => {
      const { name, text, seed, bug } = page.state;
      const comment = bug && `# Raft has the bug ${bug}: sim play ${word(name + ".toml")} -bug ${bug}\n`;
      save(name + ".toml", "text/plain", comment + withValue(text, "", "seed", quoted(seed)));
    },
    picture: async () => {
      await page.running; // the simulator answers one question at a time
      if (!page.shown) return page.say("there is no run yet to make a picture of");
      const { name, text, seed } = page.shown.state;
      const [svg] = await page.simulator.ask("picture", name, text, seed, String(page.event)) || [];
      if (svg) save(name + ".svg", "image/svg+xml", svg);
    },
  };
  $("help").querySelector("p").append(" 1 to 9 ask what is to happen to that server, ctrl and z undoes.");
  for (const [id, act] of Object.entries(buttons)) $(id).addEventListener("click", act);
  addEventListener("keydown", event => listenToKey(page, event));
  addEventListener("hashchange", async () => {
    const state = page.lessons.meant(await addressed());
    if (state) page.begin(state);
  });
}

// ctrl and z goes back, also from the scenario's text, but not from where something is sought. A number asks about
// that server.
function listenToKey(page, event) {
  const key = event.key.toLowerCase(), command = event.ctrlKey || event.metaKey;
  if (command && (key === "z" || key === "y") && !event.target.matches("input:not([type=range])")) {
    event.preventDefault();
    page.go(key === "y" || event.shiftKey ? 1 : -1);
  }
  if (command || event.altKey || event.target.matches("input, textarea, select")) return;
  if (!page.run?.names.includes("n" + key)) return;
  page.askAbout("n" + key, ...page.cursor(page.timeline.rows.get("n" + key)));
}
