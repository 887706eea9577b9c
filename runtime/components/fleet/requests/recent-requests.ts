/** Chooses the requests that a machine remembers, and that a report lists. Pure. */
import type { Outcome } from '../format/report.ts';
import { needsRecord } from '../format/requests.ts';

/** Older requests are dropped. Changes are counted apart, so that reading cannot push them out. */
const maxOfEachKind = 20;
/** Older requests are dropped, because they would enlarge every report of an idle site. */
const maxAgeMilliseconds = 7 * 86_400_000;

/** The newest comes first. Of several outcomes of one request, the first counts. */
export function recentRequests(outcomes: readonly Outcome[], now: number): Outcome[] {
  const distinct = [...Map.groupBy(outcomes, ({ id, number }) => id ?? number).values()]
    .map((same) => same[0]!)
    .filter(({ time = 0 }) => now - time < maxAgeMilliseconds)
    .sort((a, b) => b.number - a.number);
  const kinds = Map.groupBy(distinct, (one) => !needsRecord(one) || one.isForbidden === true);
  const kept = new Set([...kinds.values()].flatMap((same) => same.slice(0, maxOfEachKind)));
  return distinct.filter((one) => kept.has(one));
}
