// The page of a run that was kept: it unpacks what the file holds, and shows it.

// wanted is the event that the address names, or whoever made the page, if one does.
const wanted = () => Number(location.hash.match(/^#event=(\d+)$/)?.[1] || document.body.dataset.opens);

// lookAround puts the cursor there, or else where something happens: what comes of that takes longer than what led to
// a violation.
function lookAround(page) {
  const event = wanted();
  page.goToEvent(event || page.remarkable);
  if (origin) page.timeline.scale.show(page.moment - 5000, 20000);
  else page.timeline.scale.show(page.moment - 80, event || page.stops.violation.length ? 200 : 500);
}

// tellClash says in which event that was committed which the violation contradicts.
function tellClash(run) {
  const { clash } = run;
  if (!clash || !$("clash")) return;
  const { server, index, term, record: { event } } = clash.first;
  const { Committed, Entry, Term } = run.words;
  $("clash").innerHTML = `Earlier, ${Entry} ${index} (${Term} ${term}) was ${Committed} on ${server} at event ` +
    `<a href="#event=${event}">${event}</a>.`;
}

async function open() {
  const [lines, story] = await Promise.all([unpack("trace"), unpack("told")]);
  const [result, around] = ["result", "around"].map(id => JSON.parse($(id).textContent));
  const page = new Page();
  if (around.words.Origin) $("speed").value = "1"; // of real servers little happens in a moment
  page.show(new Run(lines, result, around, story));
  tellClash(page.run);
  listen(page);
  lookAround(page);
  addEventListener("hashchange", () => page.goToEvent(wanted() || page.remarkable));
  window.page = page; // for who looks at it from the console
}

begin(open);
