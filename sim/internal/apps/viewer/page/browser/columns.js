// Columns selects the visible indexes of the table of logs. A log can have many thousands of entries, so only those
// are in the document, and the scroll position selects the first one.
class Columns {
  static pitch = 44; // pixels

  constructor(table) {
    this.track = table.parentElement;
    this.box = this.track.parentElement;
    this.box.scrollLeft = this.left = 0;
    this.first = Infinity; // follows the end of the logs
  }

  // isScrolled reports whether the user has scrolled since the last call of visible.
  get isScrolled() { return this.box.scrollLeft !== this.left && this.box.clientWidth === this.width; }

  // visible returns the indexes to show, given the range that the logs have.
  visible(lowest, last) {
    const { box, track, isScrolled } = this, { pitch } = Columns;
    const heading = Math.max(58, 24 + 13 * String(last).length); // pixels for a name, matchIndex, and nextIndex
    track.style.setProperty("--heading", heading + "px");
    const count = Math.max(4, Math.floor((box.clientWidth - heading - 6) / pitch));
    if (isScrolled) this.first = this.lowest + Math.round(box.scrollLeft / pitch);
    if (isScrolled && this.first >= this.highest) this.first = Infinity;
    this.highest = Math.max(1, last - count + 1);
    this.lowest = Math.min(lowest, this.highest);
    const first = Math.max(this.lowest, Math.min(this.first, this.highest));
    track.style.width = `calc(100% + ${(this.highest - this.lowest) * pitch}px)`;
    if (!isScrolled) box.scrollLeft = (first - this.lowest) * pitch;
    [this.left, this.width] = [box.scrollLeft, box.clientWidth];
    return Array.from({ length: Math.min(count, last - first + 1) }, (_, i) => first + i);
  }
}
