/**
 * Measures how long problems have lasted. It adds up monotonic time, and the sums are stored in steps. So a
 * delay continues after a restart or on another node, and no wall clock affects it. Pure.
 */

import * as z from 'zod';
import { decodeOrNull, defineRecord } from '../../base/records/record.ts';

export interface Sighting {
  /** Milliseconds since 1970. Only shown. */
  readonly since: number;
  readonly ageSeconds: number;
  /** How long the problem has been absent. */
  readonly calmSeconds: number;
  /** Whether it has lasted for its delay. This stays, even if the delay becomes longer. */
  readonly isDue: boolean;
}

export type Sightings = ReadonlyMap<string, Sighting>;

export interface Look {
  /** The delay of each present problem, by its key. */
  readonly delays: ReadonlyMap<string, number>;
  readonly elapsedSeconds: number;
  readonly wallNow: number;
  /** A problem that returns within this time has not ended. Default: a minute. */
  readonly maxCalmSeconds?: number;
}

/** A restart loses at most this much of an age, or a fifth of it. */
const stepSeconds = 30;
/** So that the record fits into a ConfigMap. Further problems are measured only in memory. */
const maxStored = 300;

/** A damaged record only makes the delays begin again. */
export const sightingsRecord = defineRecord({
  title: 'the ages of problems',
  place: { configMap: 'trivet-NAME/sightings' },
  version: 1,
  schema: z.array(z.tuple([z.string(), z.number(), z.number(), z.boolean()]).readonly()),
  empty: [],
  whenDamaged: 'useEmpty',
});

export function advanceSightings(before: Sightings, look: Look): Sightings {
  const { delays, elapsedSeconds, wallNow, maxCalmSeconds = 60 } = look;
  const next = new Map<string, Sighting>();
  for (const [key, delay] of delays) {
    const known = before.get(key);
    const ageSeconds = known ? known.ageSeconds + known.calmSeconds + elapsedSeconds : 0;
    // A start in the future comes from a clock that was wrong.
    const since = known && known.since <= wallNow ? known.since : Math.round(wallNow - ageSeconds * 1000);
    next.set(key, { since, ageSeconds, calmSeconds: 0, isDue: known?.isDue || ageSeconds >= delay });
  }
  for (const [key, known] of before) {
    const calmSeconds = known.calmSeconds + elapsedSeconds;
    if (!next.has(key) && calmSeconds < maxCalmSeconds) next.set(key, { ...known, calmSeconds });
  }
  return next;
}

/** The text changes in growing steps while a delay runs, and not at all afterwards. */
export function formatSightings(sightings: Iterable<readonly [string, Sighting]>): string {
  const rows = [...sightings]
    .filter(([, { isDue, ageSeconds }]) => isDue || ageSeconds >= stepSeconds)
    .slice(0, maxStored)
    .map(
      ([key, { since, ageSeconds, isDue }]) => [key, since, isDue ? 0 : lastStep(ageSeconds), isDue] as const,
    );
  return rows.length === 0 ? '' : sightingsRecord.encode(rows.sort());
}

function lastStep(seconds: number): number {
  let step = 0;
  for (let next = 0; next <= seconds; next += Math.max(stepSeconds, Math.floor(next / 4))) step = next;
  return step;
}

export function parseSightings(text: string): Sightings {
  const rows = decodeOrNull(sightingsRecord, text) ?? [];
  return new Map(
    rows.map(([key, since, ageSeconds, isDue]) => [key, { since, ageSeconds, isDue, calmSeconds: 0 }]),
  );
}
