// Here is the row of buttons that open action menus at the cursor, like clicks on the diagram.

class Here {
  constructor(page) {
    this.page = page;
    $("now").after($("here"));
    $("here").addEventListener("click", ({ target }) => {
      const button = target.closest("button");
      if (!button) return;
      const { left, bottom } = button.getBoundingClientRect(), { name, asks } = button.dataset;
      if (name) page.askAbout(name, left, bottom);
      else page[asks](left, bottom);
    });
  }

  // show creates a button for each server.
  show({ names }) {
    if (this.names === String(names)) return;
    this.names = String(names);
    $("servers").replaceChildren(...names.map((name, i) =>
      element("button", { "data-name": name, "aria-haspopup": "menu", title:
        `inject a fault at ${name}` + (i < 9 ? ` (${i + 1})` : "") }, name)));
  }
}
