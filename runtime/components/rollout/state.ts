/**
 * The state of the cluster's updates. It is stored in a ConfigMap, so that any node can continue after a
 * power loss or a change of the leader. A change is refused if another node has changed the ConfigMap
 * meanwhile. A stored state can lack fields, so each one has a default. Pure.
 */

import * as z from 'zod';
import { decodeOrNull, defineRecord } from '../../base/records/record.ts';
import { signedDocumentSchema } from '../../machine/updates/source/signed-document.ts';
import { withoutCredentials } from './source-credentials.ts';
import {
  type Departure,
  endingSchema,
  failureSchema,
  fileSchema,
  returnSchema,
  setbackSchema,
  skipSchema,
  turnSchema,
} from './turn.ts';

/** The ConfigMap with the state, in the namespace `kube-system`. */
export const stateName = 'trivet-updates';

const offeredSchema = z.object({
  name: z.string(),
  architecture: z.string(),
  target: z.string(),
  version: z.string(),
  file: fileSchema,
});
export type Offered = z.infer<typeof offeredSchema>;

/** `isWithdrawn`: the publisher has withdrawn the version, or has halted its waves. */
const goalSchema = z.object({ name: z.string(), version: z.string(), isWithdrawn: z.boolean() });
export type Goal = z.infer<typeof goalSchema>;

/** Milliseconds, as `stopwatch.ts` counts them. */
const timesSchema = z.partialRecord(
  z.enum(['phase', 'retry', 'healthy', 'regressed', 'offline', 'doubt']),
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
  setbacks: z.array(setbackSchema).default([]),
  /** The versions that only bystanders have failed (`second-round.ts`). */
  doubts: z.array(z.object({ version: z.string(), isRetried: z.boolean() })).default([]),
  /** The machine that returns to its other slot. */
  returning: returnSchema.nullable().default(null),
  /** Machines that cannot return. Each reason is a clause. */
  stranded: z.array(endingSchema).default([]),
  /** The site's version of each image (`site-version.ts`). */
  goals: z.array(goalSchema).default([]),
  /** Machines that are behind, and cannot get `version` by themselves. Each reason has full sentences. */
  behind: z.array(endingSchema).default([]),
  /** Whether the site would install from its source, but has no time at which it may restart. */
  lacksWindow: z.boolean().default(false),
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

export const stateAdvice = `If a machine runs a newer version of Trivet, send the command to that one. Otherwise delete the state, which forgets the pause, the pin and the failed versions: kubectl delete configmap -n kube-system ${stateName}`;

export const rolloutRecord = defineRecord({
  title: 'the state of the updates',
  place: { configMap: `${stateName}/state` },
  version: 1,
  schema: stateSchema,
  empty: firstState,
  whenDamaged: { advice: stateAdvice },
});

export function departureOf({ turn, returning }: RolloutState): Departure | null {
  return turn ?? returning;
}

/** Returns null if the text is damaged, or has the format of a later version. */
export function readState(text: string): RolloutState | null {
  return decodeOrNull(rolloutRecord, text);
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
