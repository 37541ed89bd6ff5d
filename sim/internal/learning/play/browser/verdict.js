// The verdict and the violation shown above the diagram.

// element creates an element. Strings are not parsed as HTML.
function element(name, attributes, ...children) {
  const made = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  made.append(...children);
  return made;
}

function tellVerdict({ heading, result }) {
  const { violation, unmet } = heading;
  $("name").replaceChildren(heading.scenario + " ", element("span", {}, "seed " + heading.seed));
  $("verdict").textContent = heading.verdict;
  $("verdict").className = "verdict " + heading.status;
  $("exempt").textContent = heading.exempt ?? "";
  $("numbers").textContent = [heading.numbers, heading.part].filter(Boolean).join(". ");
  $("hash").textContent = heading.trace;
  $("words").textContent = heading.words;
  $("violation").hidden = !violation && !unmet;
  $("wrong").replaceChildren(...violation ? whatWentWrong(violation, harmIn(result)) : [],
    unmet ? element("p", { id: "unmet" }, unmet) : "");
  $("small").parentElement.hidden = !violation;
}

// harmIn returns the first property violation after an invariant violation, if any.
const harmIn = ({ violations: [first, ...later] }) => first.kind === "lemma" && later.find(v => v.kind === "theorem");

const linkTo = (event, words = String(event)) => element("a", { href: "#event=" + event }, words);

function whatWentWrong({ check, rule, event, message, faults, assumptions = [] }, harm) {
  return [
    element("p", {}, "Check ", element("b", {}, check), " failed at event ", linkTo(event), `: ${message}.`),
    element("p", {}, `Rule: ${rule}.`),
    ...faults?.length ? [element("p", {}, `Active faults: ${faults.join("; ")}.`)] : [],
    ...assumptions.map(fact => element("p", {}, element("b", {}, "Broken assumption:"), ` ${fact}.`)),
    ...harm ? [element("p", { id: "consequence" },
      "Consequence at event ", linkTo(harm.event), `: ${harm.message}.`)] : [],
  ];
}
