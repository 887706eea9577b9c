/** The order of Debian's versions. (deb-version(7)) Pure. */

/** Negative if `a` is older than `b`, positive if it is newer, otherwise 0. */
export function compareDebianVersions(a: string, b: string): number {
  const [left, right] = [partsOf(a), partsOf(b)];
  return left.reduce((order, part, index) => order || compareParts(part, right[index]!), 0);
}

function partsOf(version: string): readonly string[] {
  const [, epoch = '', upstream = '', revision = ''] = /^(?:(\d+):)?(.*?)(?:-([^-]*))?$/s.exec(version)!;
  return [epoch, upstream, revision];
}

function compareParts(a: string, b: string): number {
  const [left, right] = [a.split(/(\d+)/), b.split(/(\d+)/)];
  for (let index = 0; index < Math.max(left.length, right.length); index += 1) {
    const [one = '', other = ''] = [left[index], right[index]];
    const order = index % 2 === 1 ? Number(BigInt(one) - BigInt(other)) : compareTexts(one, other);
    if (order !== 0) return order;
  }
  return 0;
}

function compareTexts(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at += 1;
  return rankOf(a[at]) - rankOf(b[at]);
}

/** A tilde comes before the end of the text, and letters come before all other signs. */
function rankOf(sign: string | undefined): number {
  if (sign === undefined) return 0;
  return sign === '~' ? -1 : sign.charCodeAt(0) + (/[a-z]/i.test(sign) ? 0 : 256);
}
