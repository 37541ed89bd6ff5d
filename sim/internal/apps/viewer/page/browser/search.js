// Searching the timeline.

// matcherOf returns a function that reports whether a text has all the words of a query, as whole words.
function matcherOf(query) {
  const tests = query.split(/\s+/).filter(Boolean).map(word => {
    const pattern = wholeWord(word), [, number] = word.match(/^n(\d+)$/i) || [];
    return text => pattern.test(text) || number && isInRange(Number(number), text);
  });
  return text => tests.every(test => test(text));
}

// wholeWord returns a pattern for word that matches no part of a longer word. Punctuation needs no boundary.
function wholeWord(word) {
  const letter = "[\\p{L}\\p{N}_]", has = pattern => new RegExp(pattern, "u").test(word);
  const literal = word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  const [left, right] = [has("^" + letter) ? `(?<!${letter})` : "", has(letter + "$") ? `(?!${letter})` : ""];
  return new RegExp(left + literal + right, "iu");
}

// isInRange reports whether text has a range of servers, such as n10-n45, that includes the given one.
const isInRange = (number, text) =>
  [...text.matchAll(/\bn(\d+)-n(\d+)\b/g)].some(([, from, to]) => Number(from) <= number && number <= Number(to));
