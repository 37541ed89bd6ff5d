// Handlers for buttons, keys, and URL changes.

// stroll moves the cursor by a small step, even between events.
function stroll(page, by) {
  const { scale } = page.timeline, step = round(20 * scale.perPixel); // about 20 pixels
  page.goToMoment((by > 0 ? Math.floor(page.moment / step) : Math.ceil(page.moment / step)) * step + by * step);
  scale.follow(page.moment);
}

Object.assign(keys, {
  ",": ["move the cursor back slightly", page => stroll(page, -1)],
  ".": ["move the cursor forward slightly", page => stroll(page, 1)],
  c: ["send a client request", page => page.askClient(...page.cursor(page.timeline.bottom))],
  o: ["open server logs or a scenario", () => $("chosen").click()],
  m: ["drop, delay, or duplicate the current message", page => page.askEvent()],
  "/": ["search the timeline", page => {
    if (!$("filter").checkVisibility()) page.lessons.showControls(true);
    focusSearch();
  }],
});

function listenToHands(page) {
  const buttons = {
    undo: () => page.go(-1), redo: () => page.go(1),
    link: () => copyLink(page), scenario: () => saveScenario(page),
    picture: async () => {
      await page.running; // the simulator handles one call at a time
      if (!page.shown) return page.say("There is no run to save as SVG yet.");
      const { name, text, seed } = page.shown.state;
      const [svg] = await page.simulator.ask("picture", name, text, seed, String(page.event)) || [];
      if (svg) save(name + ".svg", "image/svg+xml", svg);
    },
  };
  $("help").querySelector("p").append(" Keys 1 to 9 open the menu for that server. Ctrl+Z undoes the last edit.");
  for (const [id, act] of Object.entries(buttons)) $(id).addEventListener("click", act);
  addEventListener("keydown", event => listenToKey(page, event));
  addEventListener("hashchange", async () => {
    const state = page.lessons.meant(await addressed());
    if (state) page.begin(state);
  });
}

// listenToKey handles undo and redo, except in text inputs. A digit opens that server's menu.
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
