// SeedField keeps the field Seed equal to the key seed of the scenario, if it has that key.

class SeedField {
  constructor(page) {
    this.page = page;
    this.followsText = false; // whether the key has changed more recently than the field
    $("seed").addEventListener("input", () => this.changed(true));
  }

  changed(isTyped) {
    this.followsText = false;
    return this.page.change(isTyped);
  }

  // agree copies the more recent seed to the other place, unless either has changed in the meantime.
  async agree() {
    const { page } = this, { text, seed } = page.state;
    if (!text.includes("seed")) return; // most scenarios need no second worker
    const [own, reseeded] = await page.patcher.ask("reseed", text, seed) || [];
    if (!own || text !== page.state.text || seed !== page.state.seed) return;
    if (this.followsText) $("seed").value = own;
    else page.editor.text = reseeded;
    page.past.amend(page.state);
  }
}
