/**
 * Measures how long each copy of a volume has been stalled. The volume has the times as an annotation, so
 * that a site whose leader keeps changing still replaces a lost copy.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Durations } from '../../../kubernetes/client/machinery/durations.ts';

export const stalledAnnotation = 'trivet/stalled-seconds';

const stepSeconds = 30;
/** A new leader takes every member for online at first, so a short recovery does not end a stored time. */
const recoveredMilliseconds = 30_000;

/** Returns the milliseconds by the id of each stalled copy, and the next value of the annotation. */
export function measureStalled(
  { metadata }: ApiObject,
  copies: readonly { readonly id: number; readonly isStalled: boolean }[],
  durations: Durations,
  maxSeconds: number,
): { readonly milliseconds: ReadonlyMap<number, number>; readonly annotation: string } {
  const stored = new URLSearchParams(metadata.annotations?.[stalledAnnotation] ?? '');
  const next = new URLSearchParams();
  const milliseconds = new Map<number, number>();
  for (const { id, isStalled } of copies) {
    const before = Number(stored.get(String(id))) || 0;
    const time = durations.of(`${metadata.uid} ${id} ${isStalled}`, isStalled ? before * 1000 : 0);
    if (isStalled) milliseconds.set(id, time);
    // The last step is left out, so that a machine gets time to start after a power cut of the whole site.
    const steps = Math.floor(Math.min(time / 1000, maxSeconds - stepSeconds) / stepSeconds);
    const seconds = isStalled ? steps * stepSeconds : before * Number(time < recoveredMilliseconds);
    if (seconds > 0) next.set(String(id), String(seconds));
  }
  return { milliseconds, annotation: next.toString() };
}
