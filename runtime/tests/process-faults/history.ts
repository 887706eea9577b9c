/**
 * Checks whether the recorded history of the clients is linearizable: the answers must look as if there were
 * only one copy of the data.
 *
 * The store gives every write a revision, so the order of the writes is known. The history is linearizable if
 * that order agrees with real time: if operation A ended before operation B began, B must not come before A
 * in the order. Pure.
 */

export interface Operation {
  readonly process: string;
  readonly operation: 'read' | 'write';
  readonly key: string;
  /** The value that was written or read; null if the key did not exist. Every write has a different value. */
  readonly value: string | null;
  /** In milliseconds. All operations use the same clock. */
  readonly start: number;
  readonly end: number;
  /**
   * `unknown`: a write that was not acknowledged. It may have taken effect, may still take effect after
   * `end`, or may never take effect. Failed reads are not recorded.
   */
  readonly outcome: 'ok' | 'unknown';
  /**
   * For a write, its revision. For a read, the revision of the value that it returned, or 0 if there was
   * none. Null for a write that was not acknowledged.
   */
  readonly revision: number | null;
  /** The newest revision in the whole store, as reported in the answer. */
  readonly storeRevision: number | null;
}

export interface WatchEvent {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
}

export interface CompactedRange {
  readonly from: number;
  readonly through: number;
}

/** Returns a sentence for each contradiction. */
export function checkHistory(operations: readonly Operation[]): string[] {
  const placed = learnRevisions(operations);
  const byKey = Map.groupBy(placed, (each) => each.key);
  return [
    ...checkValues(operations),
    ...[...byKey.values()].flatMap((ofKey) => checkOrder(ofKey, (each) => each.revision, 'revision')),
    ...checkOrder(
      operations.filter((each) => each.outcome === 'ok'),
      (each) => each.storeRevision,
      'store revision',
    ),
  ];
}

/**
 * A write that was not acknowledged gets its revision from a read that returned its value. Such a write may
 * have taken effect at any time after its start. If no read returned its value, the write is left out.
 */
function learnRevisions(operations: readonly Operation[]): Operation[] {
  const seen = new Map<string, number>();
  for (const each of operations) {
    if (each.operation === 'read' && each.value !== null && each.revision !== null) {
      seen.set(each.value, each.revision);
    }
  }
  return operations.flatMap((each) => {
    if (each.outcome === 'ok') return [each];
    const revision = seen.get(each.value ?? '');
    return revision === undefined ? [] : [{ ...each, revision, end: Number.POSITIVE_INFINITY }];
  });
}

/** Checks that every value was written before it was read, and that no two writes have the same revision. */
function checkValues(operations: readonly Operation[]): string[] {
  const written = new Map<string, Operation>();
  const ofRevision = new Map<number, string>();
  const problems: string[] = [];
  const claim = (revision: number | null, value: string, who: Operation): void => {
    if (revision === null) return;
    const other = ofRevision.get(revision) ?? value;
    ofRevision.set(revision, value);
    if (other !== value) problems.push(`${tell(who)}: revision ${revision} was also given to ${other}`);
  };
  for (const each of operations) if (each.operation === 'write') written.set(each.value ?? '', each);
  for (const each of operations) {
    if (each.value !== null) claim(each.revision, each.value, each);
    if (each.operation === 'write' || each.value === null) continue;
    const write = written.get(each.value);
    if (write?.key !== each.key) problems.push(`${tell(each)}: nobody wrote this value to this key`);
    else if (write.start > each.end) problems.push(`${tell(each)}: the value was written only later`);
  }
  return problems;
}

/**
 * Checks the order of the revisions: if operation A ended before operation B began, B must not have a lower
 * revision than A.
 */
function checkOrder(
  operations: readonly Operation[],
  revisionOf: (operation: Operation) => number | null,
  revisionName: string,
): string[] {
  const begun = operations.filter((each) => revisionOf(each) !== null).sort((a, b) => a.start - b.start);
  const ended = [...begun].sort((a, b) => a.end - b.end);
  const problems: string[] = [];
  let newest: Operation | null = null;
  let next = 0;
  for (const each of begun) {
    for (; next < ended.length && (ended[next] as Operation).end < each.start; next += 1) {
      const candidate = ended[next] as Operation;
      if (newest === null || (revisionOf(candidate) ?? 0) > (revisionOf(newest) ?? 0)) newest = candidate;
    }
    if (newest === null) continue;
    const [before, now] = [revisionOf(newest) ?? 0, revisionOf(each) ?? 0];
    // A read may have the same revision as an earlier operation. A write must have a higher revision.
    if (now < before || (now === before && each.operation === 'write')) {
      problems.push(
        `${tell(each)} has ${revisionName} ${now}, but ${tell(newest)}, which ended before, has ${before}`,
      );
    }
  }
  return problems;
}

/** Checks that each key has the value of its last acknowledged write, or a newer one. */
export function checkFinalState(
  operations: readonly Operation[],
  found: ReadonlyMap<string, { readonly value: string; readonly revision: number }>,
): string[] {
  const problems: string[] = [];
  for (const each of operations) {
    if (each.operation !== 'write' || each.outcome !== 'ok') continue;
    const now = found.get(each.key);
    if (now === undefined) problems.push(`${tell(each)} was acknowledged, but the key does not exist`);
    else if (now.revision < (each.revision ?? 0)) {
      problems.push(`${tell(each)} was acknowledged, but the key has the older revision ${now.revision}`);
    }
  }
  return problems;
}

/**
 * Checks that every watcher got every change once and in order, that all watchers got the same changes, and
 * that these include every acknowledged write. The changes of one transaction have the same revision.
 * @param streams the events of each watcher, for all keys and from the first revision on
 * @param compacted the revisions that a watcher may have missed, because their history was compacted
 */
export function checkWatches(
  streams: ReadonlyMap<string, readonly WatchEvent[]>,
  operations: readonly Operation[],
  compacted: ReadonlyMap<string, readonly CompactedRange[]> = new Map(),
): string[] {
  const problems: string[] = [];
  const byRevision = [...streams].map(
    ([watcher, events]) => [watcher, Map.groupBy(events, (event) => event.revision)] as const,
  );
  const all = new Map<number, readonly WatchEvent[]>(byRevision.flatMap(([, seen]) => [...seen]));
  for (const [watcher, events] of streams) problems.push(...checkStream(watcher, events));
  for (const [watcher, seen] of byRevision) {
    for (const [revision, events] of seen) {
      const [own, other] = [tellChange(events), tellChange(all.get(revision) ?? [])];
      if (own !== other)
        problems.push(`${watcher} saw revision ${revision} as ${own}, another watcher as ${other}`);
    }
    const ranges = compacted.get(watcher) ?? [];
    const isCompacted = (revision: number): boolean =>
      ranges.some(({ from, through }) => revision >= from && revision <= through);
    const missing = [...all.keys()].filter((revision) => !seen.has(revision) && !isCompacted(revision));
    if (missing.length > 0)
      problems.push(`${watcher} did not see the revisions ${missing.slice(0, 5).join(', ')}`);
  }
  for (const each of operations) {
    if (each.operation !== 'write' || each.outcome !== 'ok' || each.revision === null) continue;
    if (!all.get(each.revision)?.some(({ key, value }) => key === each.key && value === each.value))
      problems.push(`${tell(each)} was acknowledged, but no watcher saw it`);
  }
  return problems;
}

/** Checks that revisions never go back, and that no change is repeated. */
function checkStream(watcher: string, events: readonly WatchEvent[]): string[] {
  const problems: string[] = [];
  const seen = new Set<string>();
  events.forEach(({ revision, key }, i) => {
    const before = events[i - 1]?.revision ?? 0;
    if (revision < before) problems.push(`${watcher} saw revision ${revision} after ${before}`);
    const change = `${revision} ${key}`;
    if (seen.has(change)) problems.push(`${watcher} saw revision ${revision} of ${key} twice`);
    seen.add(change);
  });
  return problems;
}

function tellChange(events: readonly WatchEvent[]): string {
  return events.map(({ key, value }) => `${key} = ${value}`).join(', ');
}

function tell({ process, operation, key, value, start }: Operation): string {
  const what = operation === 'write' ? `write of ${value} to ${key}` : `read of ${value} from ${key}`;
  return `the ${what} by ${process} at ${Math.round(start)} ms`;
}
