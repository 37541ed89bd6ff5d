// Searching the timeline.

// matcherOf returns a function that reports whether a text has all the words of a query, which may have an added -s or -ed.
function matcherOf(query) {
  const tests = query.split(/\s+/).filter(Boolean).map(word => {
    const pattern = wholeWord(word), [, server, number] = word.match(/^(n?)(\d+)$/i) || [];
    return text => pattern.test(text) || number && isInRange(Number(number), text, server ? serverRange : indexRange);
  });
  return text => tests.every(test => test(text));
}

// wholeWord returns a pattern for word that matches no part of a longer word. Punctuation needs no boundary.
function wholeWord(word) {
  const letter = "[\\p{L}\\p{N}_]", has = pattern => new RegExp(pattern, "u").test(word);
  const literal = word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")
    .replace(/(?<=[a-z]{2})(y|[a-z])$/i, last => last === "y" ? "(?:y|ies|ied)" : `${last}(?:e?s|${last}?e?d)?`);
  const [left, right] = [has("^" + letter) ? `(?<!${letter})` : "", has(letter + "$") ? `(?!${letter})` : ""];
  return new RegExp(left + literal + right, "iu");
}

const serverRange = /\bn(\d+)-n(\d+)\b/g, indexRange = /\b(?:entries|slots) (\d+)-(\d+)\b/g;

// isInRange reports whether text has a range, such as n10-n45 or entries 2-4, that includes a number.
const isInRange = (number, text, range) =>
  [...text.matchAll(range)].some(([, from, to]) => Number(from) <= number && number <= Number(to));
