/** The state of the releases of one list of manifests. `stored-trial.ts` keeps it in a ConfigMap. Pure. */

import * as z from 'zod';
import { compareVersions } from '../../../base/version-order.ts';
import { releaseSchema } from '../../../config/release-schema.ts';
import { dataSchema } from '../handover/record.ts';
import type { Verdict } from './verdicts.ts';

/** The snapshots from before a release. */
const snapshotsSchema = z.object({
  id: z.string(),
  claims: z.array(z.string()),
  madeAt: z.string(),
  /** The way back to them. With `nothing`, they already have the changes of a stopped release. */
  returnsBy: z.enum(['rule', 'command', 'nothing']),
});
export type Snapshots = z.infer<typeof snapshotsSchema>;

export const recordSchema = z.object({
  /** A hash of the origin and the objects. */
  id: z.string(),
  origin: z.string(),
  /** The version of the system image; null for a source, a fleet or a local cluster. */
  version: z.string().nullable(),
  rules: z.object(releaseSchema.shape).omit({ checks: true }),
  images: z.array(z.string()),
  /** A clause on why the release before this one must not return without consent; null if it may. */
  barrier: z.string().nullable(),
  /** The runs of Jobs that earlier releases had started (`../plan/job-runs.ts`). */
  earlierRuns: z.array(z.string()),
  snapshots: snapshotsSchema.optional(),
  /** Missing if the release had no trial, or began it while a member could not hand claims over. */
  data: dataSchema.optional(),
  /** After an undo: the stored objects with the keys and rights that did not go back, and their titles. */
  kept: z.object({ id: z.string(), titles: z.array(z.string()) }).optional(),
});
export type ReleaseRecord = z.infer<typeof recordSchema>;

/** The observations of a trial since its release was applied. */
export const watchSchema = z.object({
  /** The highest `progress` that was observed with these `templates`. */
  progress: z.number(),
  templates: z.string(),
  succeededTasks: z.number(),
  /** The machines and outside servers that were missing before the release was applied. */
  absent: z.array(z.string()),
  /** The generations of other people's workloads before the release was applied, by subject. */
  foreign: z.record(z.string(), z.number()),
  /** Whether a machine or the leader was lost since the release was applied. */
  wasInterrupted: z.boolean(),
  /** The workloads with a new template. They must become ready, even if they were broken before. */
  changed: z.array(z.string()).default([]),
});
export type Watch = z.infer<typeof watchSchema>;

export const newWatch: Watch = {
  progress: 0,
  templates: '',
  succeededTasks: 0,
  absent: [],
  foreign: {},
  wasInterrupted: false,
  changed: [],
};

export interface WatchedRelease {
  readonly release: ReleaseRecord;
  readonly watch: Watch;
}

/** No object has changed yet. */
export interface PreparingTrial {
  readonly phase: 'prepare';
  readonly release: ReleaseRecord;
  /** A sentence on what the phase waits for. */
  readonly reason: string;
  /** An earlier release that has not passed, and stays applied meanwhile; null if the good one is applied. */
  readonly unproven: WatchedRelease | null;
}

export interface WatchingTrial extends WatchedRelease {
  /**
   * `watch`: the objects are applied. `stopped`: the release has failed and stays, but can still become
   * healthy. `prune`: it has passed, and must also stay healthy without the objects that it has dropped.
   */
  readonly phase: 'watch' | 'stopped' | 'prune';
  readonly reason: string;
}

/** The release has failed, and the good one is being applied again. */
interface UndoingTrial {
  readonly phase: 'undo';
  readonly release: ReleaseRecord;
}

export type Trial = PreparingTrial | WatchingTrial | UndoingTrial;

const failureSchema = recordSchema.pick({ id: true, origin: true, version: true }).extend({
  outcome: z.enum(['undone', 'postponed', 'stopped']),
  reason: z.string(),
  /** The last lines of the container that has failed. */
  log: z.string(),
  /** The objects that it has broken. */
  subjects: z.array(z.string()),
  attempts: z.int(),
  /** Whether a later release has passed. The failure is then remembered, but not reported. */
  isOutdated: z.boolean(),
  /** The parts that worked before the release, and have not returned since its undo. */
  unrepaired: z.array(z.object({ subject: z.string(), title: z.string() })).optional(),
  /** `ReleaseLook.spared` at the end of the undo. */
  spared: z.array(z.string()).optional(),
});
export type Failure = z.infer<typeof failureSchema>;

export const historySchema = z.object({
  format: z.literal(1),
  /** A restored backup brings the state of another cluster, whose images may be gone. */
  clusterId: z.string(),
  /** The last release that has passed. */
  good: recordSchema,
  /** Whether `good` came back by an undo, so that its Jobs and hooks must not run again. */
  isRestored: z.boolean(),
  /** The release before `good`. */
  previous: recordSchema.nullable(),
  /** The newest release before `previous` that has a barrier. */
  lastBarrier: recordSchema.pick({ version: true, barrier: true }).optional(),
  /**
   * After a restore or recovery: the IDs of the release that has the data, and of the one that the new
   * machines have offered first (`restored-data.ts`).
   */
  restoredData: z.object({ release: z.string(), offer: z.string() }).optional(),
  /** Set while the claims are examined or go back, before the undo. No manifests are applied meanwhile. */
  dataReturn: failureSchema
    .pick({ outcome: true, reason: true, log: true })
    .extend({
      subjects: failureSchema.shape.subjects.default([]),
      /** Without it, all claims go back to the release's snapshots. `asked`: an operator gives writes up. */
      handovers: z.enum(['safely', 'asked']).optional(),
    })
    .optional(),
  /** Null while it is not known what works. */
  baseline: z.record(z.string(), z.enum(['critical', 'warning'])).nullable(),
  /** The newest comes last. */
  failures: z.array(failureSchema),
  /** The origin of an older image that the machines offer, but whose manifests must not return. */
  barredOffer: z.string().nullable(),
  /** The offered release that waits for a window, a sentence on the window, and the start of the wait. */
  scheduled: z
    .object({
      origin: z.string(),
      reason: z.string(),
      since: z.number().optional(),
      isOverdue: z.boolean().optional(),
    })
    .optional(),
  /** The ID of a release that an operator has freed from the windows. */
  urgent: z.string().optional(),
  /** The ID of the last release that has brought back the objects of the release before the applied one. */
  reverting: z.string().optional(),
  /** The id of the last request that was carried out. */
  handled: z.string(),
  /**
   * Seconds that leaders have watched: without progress, and without a problem. They are counted, because a
   * wall clock can jump, and because time without power says nothing about a release.
   */
  timers: z.object({ waited: z.number(), healthy: z.number() }),
});
export type TrialState = z.infer<typeof historySchema> & { readonly trial: Trial | null };

export const noTime = { waited: 0, healthy: 0 } as const;

/** The first release has no trial, because there is nothing to return to. */
export function firstTrialState(clusterId: string, good: ReleaseRecord, handled = ''): TrialState {
  const unset = { previous: null, trial: null, baseline: null, barredOffer: null };
  return { format: 1, clusterId, good, isRestored: false, ...unset, failures: [], handled, timers: noTime };
}

/** Returns the release that is applied in place of the good one; null if there is none. */
export function unprovenOf({ trial }: TrialState): WatchedRelease | null {
  if (trial?.phase === 'prepare') return trial.unproven;
  if (trial?.phase !== 'watch' && trial?.phase !== 'stopped') return null;
  return { release: trial.release, watch: trial.watch };
}

export function unprovenRelease(state: TrialState): ReleaseRecord | null {
  return unprovenOf(state)?.release ?? null;
}

/** Null unless the applied release is being watched. */
export function watchOf(state: TrialState): Watch | null {
  return (state.trial?.phase === 'prune' ? state.trial : unprovenOf(state))?.watch ?? null;
}

export function appliedRelease(state: TrialState): ReleaseRecord {
  return unprovenRelease(state) ?? state.good;
}

/** Returns the barrier of any release since this version of the image; null if its program may return. */
export function barrierSince(state: TrialState, version: string): string | null {
  const known = [appliedRelease(state), state.good, state.previous, state.lastBarrier];
  return (
    known.find((one) => one?.barrier && one.version && compareVersions(one.version, version) > 0)?.barrier ??
    null
  );
}

/** Returns the releases whose objects and images must be kept. */
export function keptReleases(state: TrialState): readonly ReleaseRecord[] {
  const { good, previous, trial } = state;
  return [good, previous, unprovenRelease(state), trial?.release].flatMap((one) => one ?? []);
}

/** Returns one verdict for each origin. */
export function verdictsOf({ good, trial, failures, dataReturn }: TrialState): readonly Verdict[] {
  const verdicts: Verdict[] = [
    { origin: good.origin, outcome: 'passed', reason: '' },
    ...failures.map(({ id, origin, outcome, reason, unrepaired }): Verdict => {
      const isUnderway = trial?.phase === 'undo' && trial.release.id === id;
      // Rollouts and waves give a release up as soon as they read `undoing`.
      if (isUnderway && outcome === 'postponed')
        return { origin, outcome: 'trial', reason: `It is being rolled back for now. ${reason}` };
      if (unrepaired?.[0]) return { origin, outcome, reason, unrepaired: unrepaired[0].title };
      return { origin, outcome: isUnderway ? 'undoing' : outcome, reason };
    }),
  ];
  if (trial?.phase === 'prepare' || trial?.phase === 'watch')
    verdicts.push({
      origin: trial.release.origin,
      outcome: 'trial',
      reason: dataReturn
        ? `${dataReturn.reason} Its PVCs are being prepared for the rollback.`
        : trial.reason,
    });
  return [...new Map(verdicts.map((one) => [one.origin, one])).values()];
}
