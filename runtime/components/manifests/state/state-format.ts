/** The stored form of `TrialState`: a flat one, in which every phase has all fields. Pure. */

import * as z from 'zod';
import { decodeOrNull, defineRecord } from '../../../base/records/record.ts';
import {
  historySchema,
  newWatch,
  recordSchema,
  type Trial,
  type TrialState,
  unprovenRelease,
  watchOf,
  watchSchema,
} from './state.ts';

const storedSchema = historySchema.extend({
  unproven: recordSchema.nullable(),
  trial: watchSchema
    .extend({
      release: recordSchema,
      phase: z.enum(['prepare', 'watch', 'stopped', 'undo', 'prune']),
      reason: z.string(),
    })
    .nullable(),
});
type Stored = z.infer<typeof storedSchema>;

export const deletionWarning =
  'Deleting it forgets the failed releases, and can apply the offered one without a trial';

/** Refuses a state whose fields contradict each other. */
export const trialRecord = defineRecord({
  title: 'the record of the releases',
  place: { configMap: 'trial.INVENTORY/state' },
  version: 1,
  schema: storedSchema.refine(isConsistent),
  empty: null,
  whenDamaged: { advice: `${deletionWarning}.` },
});

/** Null if the text is damaged, or is of a later version. */
export function decodeState(text: string): TrialState | null {
  const stored = decodeOrNull(trialRecord, text);
  if (stored === null) return null;
  const { unproven, trial, ...history } = stored;
  return { ...history, trial: trial && decodeTrial(trial, unproven) };
}

export function hasLaterFormat(text: string): boolean {
  try {
    const { format, recordVersion } = JSON.parse(text);
    return format > 1 || recordVersion > trialRecord.version;
  } catch {
    return false;
  }
}

function isConsistent({ trial, unproven }: Stored): boolean {
  if (trial?.phase === 'watch' || trial?.phase === 'stopped') return unproven?.id === trial.release.id;
  return trial?.phase === 'prepare' || unproven === null;
}

function decodeTrial(
  { phase, release, reason, ...watch }: NonNullable<Stored['trial']>,
  unproven: Stored['unproven'],
): Trial {
  if (phase === 'undo') return { phase, release };
  if (phase === 'prepare')
    return { phase, release, reason, unproven: unproven && { release: unproven, watch } };
  // A stored state may have the barrier only in `unproven`.
  return { phase, release: unproven ?? release, reason, watch };
}

export function encodeState(state: TrialState): string {
  const { trial } = state;
  const stored: Stored = {
    ...state,
    unproven: unprovenRelease(state),
    trial: trial && {
      ...(watchOf(state) ?? newWatch),
      phase: trial.phase,
      release: trial.release,
      reason: trial.phase === 'undo' ? '' : trial.reason,
    },
  };
  return trialRecord.encode(stored);
}
