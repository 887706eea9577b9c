/**
 * The state of the cluster's updates. It is stored in a ConfigMap, so that any node can continue after a
 * power loss or a change of the leader. A change is refused if another node has changed the ConfigMap
 * meanwhile. Versions before 0.4.0 drop the fields that they do not know, so each of those is optional. Pure.
 */

import * as z from 'zod';
import { signedDocumentSchema } from '../../machine/updates/source/signed-document.ts';
import { withoutCredentials } from './source-credentials.ts';

/** The ConfigMap with the state, in the namespace `kube-system`. */
export const stateName = 'trivet-updates';

const fileSchema = z.object({ path: z.string(), sizeBytes: z.int(), sha256: z.string() });
/** The file of a turn that installs nothing. */
export const noFile = { path: '', sizeBytes: 0, sha256: '' };

/** The problems of the site, and its offline machines, before a machine was disturbed. */
const beforeSchema = z.object({
  baseline: z.record(z.string(), z.enum(['critical', 'warning'])),
  offline: z.array(z.string()),
  /** See `RolloutObservation`. */
  foreign: z.record(z.string(), z.number()).optional(),
});
export type Before = z.infer<typeof beforeSchema>;

const departureSchema = z.object({
  /** The machine that restarts. */
  node: z.string(),
  /** The version that a turn installs, or that a return leaves. */
  version: z.string(),
  before: beforeSchema.optional(),
  /** See `DrainPlan`. */
  moved: z.record(z.string(), z.int()).optional(),
  /** The last part of the phase `drain`: the floating addresses move. */
  isLeaving: z.boolean().optional(),
});

const turnSchema = departureSchema.extend({
  /** An operator has installed the version on this one machine. */
  isByHand: z.boolean().optional(),
  /** The other slot has no failure of this version from before the turn. */
  isFresh: z.boolean().optional(),
  /** The full update file in the update source. */
  file: fileSchema,
  /** The patch from the version that the machine runs; null if the source has none. */
  patch: fileSchema.nullable().default(null),
  /**
   * `install`: the machine writes the version into the inactive slot. `drain`: its pods move to other
   * machines. `restart`: it starts the new version. `settle`: it must stay healthy for a while.
   */
  phase: z.enum(['install', 'drain', 'restart', 'settle']),
});
export type Turn = z.infer<typeof turnSchema>;

const returnSchema = departureSchema.extend({ phase: z.enum(['verify', 'drain', 'restart', 'settle']) });
export type Return = z.infer<typeof returnSchema>;
export type Departure = Turn | Return;

/**
 * The `node` of a version that has started, but has broken something. It is no machine's name, because
 * earlier versions forget the failure of a machine that runs the version.
 */
export const wholeSite = 'this site';

const failureSchema = z.object({
  version: z.string(),
  node: z.string(),
  reason: z.string(),
  /** The id of the rollout's request to undo the version, until the application's trial has answered. */
  undoId: z.string().optional(),
  /** The baseline of a machine that may still return with the version. */
  before: beforeSchema.optional(),
});
export type Failure = z.infer<typeof failureSchema>;

const skipSchema = failureSchema.extend(turnSchema.pick({ isFresh: true }).shape);
export type Skip = z.infer<typeof skipSchema>;

const offeredSchema = z.object({
  name: z.string(),
  architecture: z.string(),
  target: z.string(),
  version: z.string(),
  file: fileSchema,
});
export type Offered = z.infer<typeof offeredSchema>;

/** Milliseconds, as `stopwatch.ts` counts them. */
const timesSchema = z.partialRecord(
  z.enum(['phase', 'retry', 'healthy', 'regressed', 'offline']),
  z.number(),
);
export type Times = z.infer<typeof timesSchema>;

const stateSchema = z.object({
  format: z.literal(1),
  /** An operator has paused the updates. */
  paused: z.boolean().default(false),
  /** The highest version that an operator allows. */
  pin: z.string().nullable().default(null),
  /** True after `trivet update now`: `updates.windows` is ignored until all machines are up to date. */
  startedByOperator: z.boolean().default(false),
  /** Grows when an operator starts an update, so that each request makes the cluster read its source. */
  requestNumber: z.int().default(0),
  /** The highest number of an index that this cluster has seen. */
  indexNumber: z.int().default(0),
  /** The URL and channel to which `indexNumber` belongs, because each channel has its own numbers. */
  indexSource: z.string().default(''),
  /** The day on which the cluster first saw this number, such as 2027-03-01. Null if no clock was set. */
  indexDay: z.iso.date().nullable().default(null),
  /** Whether the last index was paused. A new leader may be unable to read the source. */
  isIndexPaused: z.boolean().default(false),
  /** The root documents that are newer than the root document in the image. */
  roots: z.array(signedDocumentSchema).default([]),
  turn: turnSchema.nullable().default(null),
  /** Versions that have failed on a machine. No machine of the cluster tries them again. */
  failures: z.array(failureSchema).default([]),
  /** Machines that could not install a version. The rollout skips them until there is another version. */
  skipped: z.array(skipSchema).default([]),
  /** The machine that returns to its other slot. It is not a turn, which earlier versions would carry out. */
  returning: returnSchema.nullable().default(null),
  /** Machines that cannot return. Each reason is a clause. */
  stranded: z.array(failureSchema).default([]),
  /** The file of `trivet update install --all`. */
  offered: offeredSchema.nullable().default(null),
  /**
   * The version that an operator retries, or '' for all, while the application's trial has its old verdict.
   */
  retrying: z.string().nullable().default(null),
  stopwatch: z.object({ key: z.string(), times: timesSchema }).nullable().catch(null).default(null),
});
export type RolloutState = z.infer<typeof stateSchema>;

export const firstState: RolloutState = stateSchema.parse({ format: 1 });

export function departureOf({ turn, returning }: RolloutState): Departure | null {
  return turn ?? returning;
}

/** Returns null if a later version of Trivet has written the state in another format. */
export function readState(text: string | undefined): RolloutState | null {
  if (text === undefined) return firstState;
  try {
    return stateSchema.safeParse(JSON.parse(text)).data ?? null;
  } catch {
    return firstState;
  }
}

/**
 * Returns the state to use with this source. The index number is reset if it belongs to another source or
 * channel.
 */
export function forSource(
  state: RolloutState,
  { url, channel }: { readonly url: string; readonly channel: string },
): RolloutState {
  const indexSource = `${url} ${channel}`;
  if (state.indexSource === indexSource) return state;
  const isSame =
    state.indexSource.replace(/^\S+/, withoutCredentials) === `${withoutCredentials(url)} ${channel}`;
  return { ...state, indexSource, indexNumber: isSame ? state.indexNumber : 0 };
}
