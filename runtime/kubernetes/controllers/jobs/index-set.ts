/** Reads and writes sets of indexes such as `1,3-5,7`. (pkg/controller/job/indexed_job_utils.go) Pure. */

/** Reads a set of indexes. The text is valid, because the server has checked it. */
export function readIndexes(text: string | null | undefined): ReadonlySet<number> {
  const indexes = new Set<number>();
  for (const part of (text ?? '').split(',').filter((each) => each !== '')) {
    const [first = 0, last = first] = part.split('-').map(Number);
    for (let index = first; index <= last; index += 1) indexes.add(index);
  }
  return indexes;
}

/** Writes a set of indexes. Three or more successive indexes become a range. */
export function writeIndexes(indexes: Iterable<number>): string {
  const ranges: { readonly first: number; last: number }[] = [];
  for (const index of [...indexes].sort((a, b) => a - b)) {
    const range = ranges[ranges.length - 1];
    if (range !== undefined && range.last + 1 === index) range.last = index;
    else ranges.push({ first: index, last: index });
  }
  return ranges
    .map(({ first, last }) => {
      if (first === last) return String(first);
      return last === first + 1 ? `${first},${last}` : `${first}-${last}`;
    })
    .join(',');
}
