/**
 * The states of one machine in a rollout: the phases of its turn or return, and the ways in which a turn ends
 * early. A stored state can lack fields, so the schemas fill those in. Pure.
 */
import * as z from 'zod';
import { fallbackSchema } from '../nodes/system-facts.ts';

export const fileSchema = z.object({ path: z.string(), sizeBytes: z.int(), sha256: z.string() });
/** The path of a file that no update source has, because a member makes it from its slot. */
export const copyPath = 'copy';
/** The file of a turn that installs nothing. */
export const noFile = { path: '', sizeBytes: 0, sha256: '' };

const flag = z.boolean().default(false);

/** The problems of the site, and its offline machines, before a machine was disturbed. */
const beforeSchema = z
  .object({
    baseline: z.record(z.string(), z.enum(['critical', 'warning'])),
    offline: z.array(z.string()),
    /** See `RolloutObservation`. */
    foreign: z.record(z.string(), z.number()).default({}),
  })
  .or(z.literal('unknown'))
  .default('unknown');
export type Before = z.infer<typeof beforeSchema>;

/** `version` is the one that a turn installs, or that a return leaves. */
const subject = z.object({ node: z.string(), version: z.string() });
export type Subject = z.infer<typeof subject>;

/** The machine's pods move to other machines. */
const draining = {
  phase: z.literal('drain'),
  before: beforeSchema,
  /** See `DrainPlan`. */
  moved: z.record(z.string(), z.int()).default({}),
  /** The last part of the phase: the floating addresses move. */
  isLeaving: flag,
};
export const newDrain = { phase: 'drain', moved: {}, isLeaving: false } as const;

const anyTurn = subject.extend({
  /** An operator has installed the version on this one machine. */
  isByHand: flag,
  /** The full update file in the update source. */
  file: fileSchema,
  /** The patch from the version that the machine runs; null if the source has none. */
  patch: fileSchema.nullable().default(null),
  before: beforeSchema,
});

export const turnSchema = z.discriminatedUnion('phase', [
  /** The machine stages the version. `isFresh`: its slot has no failure of it from before the turn. */
  anyTurn.extend({ phase: z.literal('install'), isFresh: flag }),
  anyTurn.extend(draining),
  /** The machine arms its slot, and tries the version. */
  anyTurn.extend({ phase: z.literal('restart') }),
  /** The site must stay healthy for a while. `isHeld`: that cannot be judged, so an operator is asked. */
  anyTurn.extend({ phase: z.literal('settle'), isHeld: flag }),
]);
export type Turn = z.infer<typeof turnSchema>;
export type TurnIn<Phase extends Turn['phase']> = Extract<Turn, { phase: Phase }>;

export const returnSchema = z.discriminatedUnion('phase', [
  subject.extend({ phase: z.enum(['verify', 'restart', 'settle']) }),
  subject.extend(draining),
]);
export type Return = z.infer<typeof returnSchema>;
export type Departure = Turn | Return;
export type Drain = Extract<Departure, { phase: 'drain' }>;

/** Returns the turn at the beginning of another phase. */
export function inPhase(
  { node, version, isByHand, file, patch, before }: z.infer<typeof anyTurn>,
  phase: Turn['phase'],
): Turn {
  const kept = { node, version, isByHand, file, patch, before };
  switch (phase) {
    case 'install':
      return { ...kept, phase, isFresh: true };
    case 'drain':
      return { ...kept, ...newDrain };
    case 'restart':
      return { ...kept, phase };
    case 'settle':
      return { ...kept, phase, isHeld: false };
  }
}

/** The `node` of a version that has started, but has broken something. It is no machine's name. */
export const wholeSite = 'this site';

/** `reason` is only for people. */
export const endingSchema = subject.extend({ reason: z.string() });
export type Ending = z.infer<typeof endingSchema>;

/** The machine has stayed away. Its turn goes on when it returns (`late-machines.ts`). */
const absenceSchema = endingSchema.extend({
  kind: z.literal('absent'),
  before: beforeSchema,
  isFresh: flag,
  /** The value of `startedByOperator` when the turn ended. */
  wasRequested: flag,
});
export type Absence = z.infer<typeof absenceSchema>;

export const failureSchema = z.preprocess(
  withKind(({ node, undoId, before }) => {
    if (node === wholeSite) return undoId ? 'regressed' : 'rejected';
    return before ? 'absent' : 'fellBack';
  }),
  z.discriminatedUnion('kind', [
    absenceSchema,
    endingSchema.extend({ kind: z.literal('fellBack') }),
    /** The rollout has asked the application's trial to undo the version, with this id. */
    endingSchema.extend({ kind: z.literal('regressed'), undoId: z.string() }),
    /** The application's trial has a verdict against the version. */
    endingSchema.extend({ kind: z.literal('rejected') }),
  ]),
);
export type Failure = z.infer<typeof failureSchema>;

export const skipSchema = z.preprocess(
  withKind(({ before }) => (before ? 'absent' : 'notInstalled')),
  z.discriminatedUnion('kind', [
    absenceSchema,
    endingSchema.extend({ kind: z.literal('notInstalled'), isFresh: flag }),
  ]),
);
export type Skip = z.infer<typeof skipSchema>;

/** A fallback after which the machine gets another trial (`plan-fallback.ts`). */
export const setbackSchema = subject.extend({ cause: fallbackSchema });
export type Setback = z.infer<typeof setbackSchema>;

/** A stored entry without `kind` gets it from its other fields. */
function withKind(infer: (stored: Readonly<Record<string, unknown>>) => string) {
  return (stored: unknown): unknown =>
    typeof stored === 'object' && stored !== null ? { kind: infer({ ...stored }), ...stored } : stored;
}
