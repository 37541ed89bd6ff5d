// Bugs is the menu that injects one known bug at a time.

class Bugs {
  constructor(page) {
    this.all = JSON.parse($("bugs").textContent) || [];
    $("bug").append(...this.all.map(({ name, words }) => element("option", { value: name }, words)));
    this.isAlone = this.all.some(({ number }) => !number); // the bug cannot be turned off
    if (this.isAlone) $("bug").options[0].remove();
    this.choose(document.body.dataset.bug);
    $("bug").addEventListener("change", () => { this.missing = ""; page.change(false); });
    $("harm").addEventListener("click", () => {
      const { name, case: text } = this.chosen;
      page.begin({ name, text, seed: "1", followsText: true, bug: name });
      $("bug").focus(); // the clicked button will be hidden
    });
  }

  // choose selects the named bug, or none for "". A link may name a bug that this page lacks.
  choose(name) {
    $("bug").value = name;
    this.missing = $("bug").selectedIndex < 0 ? name : "";
    if (this.missing) $("bug").selectedIndex = 0;
  }

  get chosen() { return this.all.find(({ name }) => name === $("bug").value); }

  // number identifies the bug to the simulator.
  get number() { return this.chosen?.number ?? 0; }

  // remembered returns the records as the servers see them. A restart records the vote on disk, which one bug ignores.
  remembered(records) {
    if (this.chosen?.name !== "vote-lost-at-restart") return records;
    return records.map(r => r.kind === "restarted" ? { ...r, peer: undefined } : r);
  }

  // tell describes the injected bug. If the run passes, it offers a scenario that triggers the bug.
  tell({ heading }) {
    const { about, rule, case: text, protocol } = this.chosen || {}, [runs] = $("protocol").selectedOptions;
    const [other] = protocol && protocol !== runs?.value ? $("protocol").querySelectorAll(`[value=${protocol}]`) : [];
    $("buggy").hidden = !about && !this.missing;
    $("buggy").dataset.state = this.missing ? "missing" : other ? "other-protocol" : about ? "active" : "";
    $("buggy").replaceChildren(...this.missing
      ? [`This page was built without the bug ${this.missing}.`]
      : other ? [`This bug is in ${other.textContent}, but the scenario uses ${runs?.textContent}.`]
        : [element("b", {}, `Bug injected into ${runs?.textContent}: `), `${about}. `, element("i", {}, rule),
          heading.violation ? "" : " No check fails in this run.",
          this.isAlone ? " This bug is compiled in and cannot be turned off on this page." : ""]);
    $("harm").hidden = !text || Boolean(heading.violation);
  }
}
