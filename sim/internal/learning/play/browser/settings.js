// Sliders for common settings. Each writes its value into the scenario.

const milliseconds = text => {
  const [, number, unit] = text.match(/([\d.]+)(ms|s)/) || [];
  return number * { ms: 1, s: 1000 }[unit];
};

const range = (from, to) => to < 1000 ? `${from}–${to}ms` : `${from / 1000}–${to / 1000}s`;

const hasLeases = values => /^reads = "lease"/m.test(values);

const settings = [
  { name: "Servers", key: "num_nodes", min: 1, max: 9, read: Number, write: String, tell: String },
  { name: "Election timeout", section: "raft", key: "election_timeout", min: 20, max: 1000, step: 10,
    read: text => milliseconds(text.replace(/.*min = /, "")), write: ms => `"${ms}ms..${2 * ms}ms"`,
    tell: (ms, text = "") => range(ms, milliseconds(text.replace(/.*max = /, "")) || 2 * ms) },
  { name: "Latency", section: "network", key: "latency", min: 1, max: 200,
    read: text => /^"|"uniform"/.test(text) ? milliseconds(text.replace(/.*max = /, "")) : NaN,
    write: ms => `"${Math.ceil(ms / 10)}ms..${ms}ms"`, tell: ms => `up to ${ms}ms` },
  { name: "Message loss", section: "network", key: "loss", min: 0, max: 50, read: text => 100 * text,
    write: part => String(part / 100), tell: part => part + "%" },
  { name: "Allowed drift", section: "clock", key: "rho", min: 0, max: 50, read: text => 100 * text,
    write: part => String(part / 100), tell: part => part + "%", control: "rho", applies: hasLeases },
];

class Settings {
  constructor(changed) {
    this.rows = settings.map(setting => {
      const { min, max, step = 1, control = "settings" } = setting, told = element("span", { "aria-hidden": true });
      const slider = element("input", { type: "range", min, max, step });
      slider.addEventListener("input", () => {
        this.moved = slider;
        slider.ariaValueText = told.textContent = setting.tell(slider.valueAsNumber);
        changed(setting.section, setting.key, setting.write(slider.valueAsNumber));
      });
      $("settings").append(element("label", { "data-control": control }, setting.name, slider, told));
      return { setting, slider, told };
    });
    $("protocol").addEventListener("change", () => changed("", "protocol", quoted($("protocol").value)));
    $("asks").addEventListener("change", () => changed("raft", "pre_vote", $("asks").checked));
  }

  // limit restricts each slider to the values that the scenario allows, unless a newer run begins.
  async limit(simulator, { name, text }, isStill) {
    for (const { setting: { section, key, min, max, step = 1, write }, slider } of this.rows) {
      const positions = Array.from({ length: (max - min) / step + 1 }, (_, i) => min + i * step);
      const patches = positions.map(value => assignment(section, key, write(value)));
      const ends = await simulator.ask("range", name, text, patches.join(""));
      if (!ends || !isStill()) return;
      slider.disabled = ends[0] < 0;
      if (!slider.disabled) [slider.min, slider.max] = ends.map(i => positions[i]);
    }
    this.show(this.values); // the old limits may have moved a slider
  }

  // show sets the controls from a scenario with defaults filled in.
  show(values) {
    this.values = values;
    $("settings").hidden = false; // hidden until the values are known
    $("protocol").value = JSON.parse(valueIn(values, "", "protocol") || '"raft"');
    const asks = valueIn(values, "raft", "pre_vote");
    $("asks").checked = asks.startsWith("true");
    $("asks").indeterminate = !/^(true|false)/.test(asks); // randomized
    for (const { setting, slider, told } of this.rows) {
      const text = valueIn(values, setting.section, setting.key), value = Math.round(setting.read(text) * 10) / 10;
      slider.ariaValueText = told.textContent = Number.isFinite(value) ? setting.tell(value, text) : "custom";
      slider.parentElement.hidden = setting.applies?.(values) === false;
      slider.classList.toggle("unset", !Number.isFinite(value));
      if (slider === this.moved && slider === document.activeElement) continue; // the user is moving it
      slider.value = Number.isFinite(value) ? value : setting.min;
    }
  }
}
