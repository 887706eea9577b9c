/**
 * The version order by which systemd-boot picks the newest entry: UAPI.10, the version format specification,
 * as implemented by systemd's `strverscmp_improved`. Pure.
 */

/** Negative if `a` is older than `b`, positive if `a` is newer, 0 if both count as the same version. */
export function compareVersions(a: string, b: string): number {
  let [left, right] = [a, b];
  for (;;) {
    left = left.replace(/^[^0-9A-Za-z.~^-]+/, '');
    right = right.replace(/^[^0-9A-Za-z.~^-]+/, '');
    // A tilde sorts before the end of the text (1.0~rc1 before 1.0), so look for a tilde first.
    if (left[0] === '~' || right[0] === '~') {
      if (left[0] !== right[0]) return left[0] === '~' ? -1 : 1;
      [left, right] = [left.slice(1), right.slice(1)];
    }
    if (left === '' || right === '') return Math.sign(left.length - right.length);
    for (const separator of ['-', '^', '.']) {
      if (left[0] !== separator && right[0] !== separator) continue;
      if (left[0] !== right[0]) return left[0] === separator ? -1 : 1;
      [left, right] = [left.slice(1), right.slice(1)];
    }
    const pattern = /^\d/.test(left) || /^\d/.test(right) ? /^\d*/ : /^[A-Za-z]*/;
    const [first, second] = [pattern.exec(left)![0], pattern.exec(right)![0]];
    const order = compareSegments(first, second);
    if (order !== 0) return order;
    [left, right] = [left.slice(first.length), right.slice(second.length)];
  }
}

/**
 * Compares two runs of digits, or two of letters. If only one text has digits at this position, that text
 * counts as newer.
 */
function compareSegments(first: string, second: string): number {
  if (!/^\d/.test(first) && !/^\d/.test(second)) return first < second ? -1 : Number(first > second);
  if (first === '' || second === '') return first === '' ? -1 : 1;
  const [left, right] = [first.replace(/^0+/, ''), second.replace(/^0+/, '')];
  if (left.length !== right.length) return Math.sign(left.length - right.length);
  return left < right ? -1 : Number(left > right);
}
