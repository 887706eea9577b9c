/**
 * A pattern for `t.match` that matches only an empty list or object. The patterns `[]` and `{}` match any
 * content. tap applies `instanceof` to a pattern that is a function.
 */
export const empty = Object.defineProperty(function empty() {}, Symbol.hasInstance, {
  value: (found: object) => Object.keys(found).length === 0,
});
