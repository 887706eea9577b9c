/**
 * Checks the reports of a volume's writers (`lab/guest/writer.c`). A writer first reports what it has read,
 * as `found NODE GENERATION:LAST...`, and then the number of each record that it has synced. The check needs
 * no clocks. Pure.
 */

/** Consecutive records of one writer. It is empty if `last` is below `first`. */
interface Run {
  readonly generation: number;
  readonly first: number;
  readonly last: number;
}

/** One start of the writer, with the records that it has acknowledged. */
export interface Writer extends Run {
  readonly node: string;
  readonly found: readonly Run[];
}

/** Returns null if the writer has not read the volume yet. Ignores an unfinished line. */
export function parseReports(generation: number, text: string): Writer | null {
  const [start, ...numbers] = text.split('\n').slice(0, -1);
  if (start === undefined) return null;
  const [, node = '', ...words] = start.split(' ');
  const ends = words.map((word) => word.split(':').map(Number));
  const found = ends.map(([generation = 0, last = 0], index) => ({
    generation,
    first: (ends[index - 1]?.[1] ?? 0) + 1,
    last,
  }));
  const first = (found.at(-1)?.last ?? 0) + 1;
  if (!/^found \S+( \d+:\d+)*$/.test(start) || numbers.some((line, index) => line !== `${first + index}`))
    throw new Error(`the reports of writer ${generation} are damaged`);
  return { generation, node, found, first, last: first + numbers.length - 1 };
}

/**
 * Each writer must have found all records that earlier writers have ever acknowledged. This also rules out
 * two writers at a time: the older one would acknowledge records that the newer one has not found.
 * @returns one sentence for each violation
 */
export function checkHistory(writers: readonly Writer[]): readonly string[] {
  return writers.flatMap((earlier) => {
    const { generation, node, first, last } = earlier;
    const covers = (run: Run): boolean =>
      run.generation === generation && run.first <= first && run.last >= last;
    const later = writers.find((one) => one.generation > generation && !one.found.some(covers));
    if (last < first || later === undefined) return [];
    const kept = later.found.find((run) => run.generation === generation);
    const found = kept === undefined ? 'none of them' : `only ${kept.first} to ${kept.last}`;
    return `writer ${generation} on ${node} acknowledged records ${first} to ${last}, but writer ${later.generation} on ${later.node} found ${found}: records were lost, or both wrote at once`;
  });
}

export function countAcknowledged(writers: readonly Writer[]): number {
  return writers.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

/** How often the writer has started on another node than before. */
export function countMoves(writers: readonly Writer[]): number {
  return writers.slice(1).filter(({ node }, index) => node !== writers[index]?.node).length;
}
