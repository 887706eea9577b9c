/** The part of a release's record that describes the data which it may have changed. */
import * as z from 'zod';

/** The revisions of pods, by the subject of their workload. */
const revisionsSchema = z.record(z.string(), z.array(z.string()));
export type Revisions = z.infer<typeof revisionsSchema>;

/** A claim that the release gives to a new program, or to a program with a new key. */
const handoverSchema = z.object({
  claim: z.string(),
  cause: z.enum(['program', 'key']),
  /** The subjects of the workloads and tasks with that cause. */
  writers: z.array(z.string()),
  /** The ID of the set that has the claim's snapshot. */
  copy: z.string().nullable(),
  /** A sentence on why there is no copy. */
  lack: z.string(),
  /** Null until the first new pod may have the claim. */
  done: z
    .object({
      at: z.string(),
      fingerprint: z.string().nullable(),
      /** Whether other pods went on writing. */
      isShared: z.boolean(),
      /** The revisions that the `writers` had before. */
      retired: revisionsSchema,
      /** The UIDs of the pods that had left the claim. */
      earlier: z.array(z.string()),
    })
    .nullable(),
  /** Whether a container has started on the claim since. */
  hasRun: z.boolean(),
  /** A workload that may have told a client since that something is stored. */
  servedBy: z.string().nullable(),
});
export type Handover = z.infer<typeof handoverSchema>;

export const dataSchema = z.object({
  handovers: z.array(handoverSchema),
  /** The site just before the first object of the release was applied. */
  start: z
    .object({
      revisions: revisionsSchema,
      /** The UIDs of the pods of earlier runs of the release's tasks. */
      earlier: z.array(z.string()),
      /** The fingerprints of the claims that the release's tasks can reach. */
      fingerprints: z.record(z.string(), z.string().nullable()),
    })
    .nullable(),
  /** The fingerprints of the database servers' schemas before the release, by claim. */
  schemas: z.record(z.string(), z.string()),
  /** The workloads whose new pods may have served. */
  served: z.array(z.string()),
  /** The tasks that have ended, and have changed nothing except claims with a handover. */
  harmless: z.array(z.string()),
  /** The release's barrier, if only its handovers have caused it. */
  obstacle: z.string().optional(),
});
export type ReleaseData = z.infer<typeof dataSchema>;

/** A handover stays as it is once it is done, because a rollback goes back behind both releases. */
export function dataOf(planned: readonly Handover[], unproven: ReleaseData | undefined): ReleaseData {
  const done = unproven?.handovers.filter((one) => one.done) ?? [];
  const inherited = done.map((one) => {
    const { cause = one.cause, writers = [] } = planned.find(({ claim }) => claim === one.claim) ?? {};
    // A workload that this release gives its old program again is no longer kept out.
    const retired = Object.fromEntries(writers.map((subject) => [subject, one.done!.retired[subject] ?? []]));
    return {
      ...one,
      writers: [...new Set([...one.writers, ...writers])],
      cause: one.cause === 'program' ? one.cause : cause,
      done: { ...one.done!, retired },
    };
  });
  const fresh = planned.filter(({ claim }) => !done.some((one) => one.claim === claim));
  const { served = [], schemas = {}, obstacle } = unproven ?? {};
  return {
    handovers: [...inherited, ...fresh],
    start: null,
    schemas,
    served,
    harmless: [],
    ...(obstacle && { obstacle }),
  };
}

/** Nobody watches the pods of a release that has passed, and its copies are given up. */
export function passedData(data: ReleaseData, changed: readonly string[]): ReleaseData {
  const handovers = data.handovers.map((one) => ({
    ...one,
    copy: null,
    lack: 'The copy was deleted when the release passed.',
    done: one.done ?? { at: '', fingerprint: null, isShared: false, retired: {}, earlier: [] },
    hasRun: true,
    servedBy: one.servedBy ?? one.writers[0] ?? 'the release',
  }));
  return { ...data, handovers, start: null, served: [...new Set([...data.served, ...changed])] };
}

/** Whether a rollback must look at the data first. */
export function needsExamination(data: ReleaseData | undefined): boolean {
  return (
    data !== undefined && (data.handovers.some(({ done }) => done) || Object.keys(data.schemas).length > 0)
  );
}

/** Returns the finished copies. Each is a set of its own, so that it can fail alone. */
export function setsOf(handovers: readonly Handover[]) {
  return handovers.flatMap(({ claim, copy, done }) =>
    copy && done ? { id: copy, claims: [claim], madeAt: done.at } : [],
  );
}
