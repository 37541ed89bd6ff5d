// Menu is the pop-up menu of actions.

class Menu {
  constructor(choose) {
    this.box = $("menu");
    this.choose = choose;
    this.box.addEventListener("keydown", event => {
      event.stopPropagation(); // hide these keys from the page
      const items = [...this.box.querySelectorAll("button")], at = items.indexOf(document.activeElement);
      const next = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
      if (event.key === "Tab") this.box.hidePopover();
      if (next === undefined) return;
      event.preventDefault();
      items.at(next % items.length).focus();
    });
  }

  // open shows the actions at window position (x, y). An action may have a submenu.
  open(x, y, title, acts) {
    if (!acts.length) return;
    this.box.replaceChildren(element("p", { id: "about" }, title), ...acts.map(act => {
      const button = element("button", { role: "menuitem" }, act.acts ? act.words + "…" : act.words);
      button.addEventListener("click", () => {
        this.box.hidePopover();
        if (act.acts) this.open(x, y, act.words, act.acts);
        else this.choose(act);
      });
      return button;
    }));
    setTimeout(() => this.show(x, y)); // otherwise the opening click would close it
  }

  show(x, y) {
    this.box.showPopover();
    const { offsetWidth: width, offsetHeight: height } = this.box;
    this.box.style.left = Math.max(8, Math.min(x + 8, innerWidth - width - 8)) + "px";
    this.box.style.top = Math.max(8, Math.min(y + 8, innerHeight - height - 8)) + "px";
    this.box.querySelector("button").focus();
  }
}
