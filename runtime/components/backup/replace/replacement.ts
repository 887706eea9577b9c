/**
 * A replacement gives claims new volumes, for a restore, a move or a copy. Each new volume belongs to a
 * temporary claim until it is complete. These claims and the record are in `kube-system`, where tenants
 * cannot reach them.
 */

import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import { claimKey, savedVolumeSchema } from '../../../cluster/backup/manifest.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { cancelCommand, claimRefOf } from '../claims.ts';
import { orderRef } from '../restore/orders.ts';

/**
 * A restore stops the pods only for the switch. A snapshot or clone gets its first volume. A revert is a
 * restore from a snapshot.
 */
export const stepsOf = {
  restore: ['provision', 'fill', 'stop', 'switch'],
  move: ['provision', 'precopy', 'stop', 'copy', 'fill', 'switch'],
  snapshot: ['provision', 'read', 'fill', 'switch'],
  clone: ['provision', 'read', 'fill', 'switch'],
  revert: ['provision', 'read', 'fill', 'stop', 'switch'],
} as const;
export type Step = (typeof stepsOf)[keyof typeof stepsOf][number];

const itemSchema = z.object({
  namespace: z.string(),
  name: z.string(),
  /** '' for a snapshot or clone. */
  oldVolume: z.string(),
  /** The claim in the same namespace that the step `read` copies. */
  from: z.string().optional(),
  /** These describe the new volume. `disk` is null for a replicated one. */
  storageClass: z.string(),
  size: z.string(),
  hasLimit: z.boolean(),
  node: z.string(),
  disk: z.string().nullable(),
  /** Only a restore has it before the step `copy` or `read`. */
  source: savedVolumeSchema.nullable(),
});
export type Item = z.infer<typeof itemSchema>;

export const replacementSchema = z.object({
  id: z.string(),
  kind: z.enum(['restore', 'move', 'snapshot', 'clone', 'revert']),
  /** In a restored or recovered cluster, the record may be older than the volumes. */
  clusterId: z.string(),
  /** The repository; '' if the node of the sources writes the new volumes itself. */
  address: z.string(),
  /** Whether it only begins the snapshots of a handover. */
  isHandover: z.boolean().optional(),
  items: z.array(itemSchema).min(1),
  /** `release` cleans up, after the switch or in its place. The last two stay for the waiting command. */
  step: z.enum([...stepsOf.move, 'read', 'release', 'done', 'failed']),
  /** The UIDs of the pods that were stopped. */
  stopped: z.array(z.string()),
  /** The last failure; otherwise ''. */
  problem: z.string(),
});
export type Replacement = z.infer<typeof replacementSchema>;

export const replacementRecord = defineRecord({
  title: 'the replacement of volumes',
  place: { configMap: 'trivet-restore-ID/replacement' },
  version: 1,
  schema: replacementSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

const namespace = 'kube-system';
const label = 'trivet/replacement';
const stagingPrefix = 'trivet-new-';
/** The node sets it on a temporary claim whose files are complete, verified and on the disk. */
export const filledAnnotation = 'trivet/filled';

export const stagingRef = (id: string, index: number) =>
  claimRefOf({ namespace, name: `${stagingPrefix}${id}-${index}` });

export function isStaging({ metadata }: ApiObject): boolean {
  return metadata.namespace === namespace && String(metadata.name).startsWith(stagingPrefix);
}

export function isDirect({ address }: Replacement): boolean {
  return address === '';
}

export function isOver({ step }: Replacement): boolean {
  return step === 'done' || step === 'failed';
}

/** It has the name of an order, so that a site's restore drops it too. */
export function replacementObject(replacement: Replacement, resourceVersion?: string): ApiObject {
  const metadata = {
    namespace,
    name: orderRef(replacement.id).name,
    labels: { [label]: 'true' },
    ...(resourceVersion && { resourceVersion }),
  };
  return { kind: 'ConfigMap', apiVersion: 'v1', metadata, data: entryFor(replacementRecord, replacement) };
}

export function replacementIn(object: ApiObject | null): Replacement | null {
  return decodeFromOrNull(object, replacementRecord);
}

export async function readReplacements(client: ApiClient): Promise<readonly Replacement[]> {
  const { items } = await client.list({ ...resources.configMaps, namespace, labelSelector: label });
  return items.flatMap((item) => replacementIn(item) ?? []);
}

export const activities: Readonly<Record<Step | 'release', string>> = {
  provision: 'Creating the new volume.',
  precopy: 'Copying the files while the pods run.',
  stop: 'Stopping the pods.',
  copy: 'Copying the last changes.',
  read: 'Copying the files. Their pods are frozen for the last changes.',
  fill: 'Writing and verifying the new volume.',
  switch: 'Switching to the new volume.',
  release: 'Cleaning up.',
};

export const cancelled = 'It was cancelled.';

/** Whether it only fills new claims, and leaves all present volumes in use. */
export function isCopy({ kind }: Pick<Replacement, 'kind'>): boolean {
  return kind === 'snapshot' || kind === 'clone';
}

/** A copy that runs, or that was cancelled, disturbs no application. Nor does that of a handover. */
export function isWorthReporting(replacement: Replacement): boolean {
  if (replacement.isHandover) return false;
  return !isCopy(replacement) || !['', cancelled].includes(replacement.problem);
}

/** Returns no sentence for one that is done. */
export function describeReplacement({ kind, items, step, problem }: Replacement): readonly string[] {
  const what = `The ${kind} ${isCopy({ kind }) ? '' : 'of '}${items.map(claimKey).join(', ')}`;
  if (step === 'done') return [];
  if (step === 'failed')
    return [
      `${what} was given up${isCopy({ kind }) ? '' : ', and the present files stay in use'}. ${problem}`,
    ];
  return [`${what} is under way. ${problem || activities[step]} To cancel it: ${cancelCommand(items[0]!)}`];
}
