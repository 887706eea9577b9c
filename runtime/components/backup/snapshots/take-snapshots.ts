/** Makes snapshots of claims, for `trivet volumes snapshot` or before a release. */

import type { ValidParams } from '../../../admin/methods.ts';
import { timeOf } from '../../../base/clock.ts';
import { randomBytes } from '../../../base/host/random.ts';
import { messageOf } from '../../../base/message-of.ts';
import { megabytes } from '../../../cluster/backup/manifest.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../../kubernetes/client/writes.ts';
import {
  handoverAnnotation,
  snapshotOwnerAnnotation,
  snapshotSetLabel,
  snapshotSetOf,
  wantsSnapshots,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { claimsOf } from '../../../kubernetes/controllers/volumes/plan-protection.ts';
import { replacementAnnotation } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { claimRefOf, findVolumeOf, refusal, usersOf } from '../claims.ts';
import type { BoundClaim } from '../replace/plan-switch.ts';
import { type Caller, runReplacement } from '../replace/replace-volumes.ts';
import { type BackupContext, requireQuorum } from '../site.ts';
import { isManaged } from '../volumes/plan-volumes.ts';
import { planCopies, requireBound } from './plan-copies.ts';

export interface SnapshotOrder {
  readonly sources: readonly BoundClaim[];
  readonly setId: string;
  /** Each snapshot has the name of its source, a dash, and this text. */
  readonly suffix: string;
  /** The inventory of the list whose release needs the snapshots. */
  readonly owner?: string;
  /** Only begins the copies, and freezes no pod. */
  readonly isHandover?: boolean;
}

/** A claim's name has at most 253 characters, with the suffix. */
const maxSourceCharacters = 212;

export async function snapshotCommand(
  site: BackupContext,
  { claim, name }: ValidParams<'volumes.snapshot'>,
  caller: Caller,
) {
  requireQuorum(site);
  const first = await requireBound(site, claim.join('/'));
  if (snapshotSetOf(first.claim) !== '')
    throw refusal(
      `${keyOf(first.claim)} is a snapshot itself: to copy it, name it as a new PVC’s dataSource.`,
    );
  const { sources, notes } = await withCompanions(site, first);
  const suffix = name ?? timeOf(site.clock.wallNow()).replace(/[-:Z]/g, '').replace('T', '-');
  const order = { sources, suffix, setId: randomBytes(5).toString('hex') };
  return { snapshots: await takeSnapshots(site, order, caller), notes };
}

/** A database and its log are of use only from the same instant. */
async function withCompanions(site: BackupContext, first: BoundClaim) {
  const sources = [first];
  const notes: string[] = [];
  const seen = new Set([first.claim.metadata.name]);
  for (const { claim: used } of sources)
    for (const name of (await usersOf(site, used)).flatMap(claimsOf)) {
      if (seen.has(name)) continue;
      seen.add(name);
      const claim = await site.client.find(claimRefOf({ ...used.metadata, name }));
      const volume = claim && (await findVolumeOf(site.client, claim));
      const isEphemeral = claim?.metadata.ownerReferences?.some(({ kind }) => kind === 'Pod');
      if (claim === null || volume === null || isEphemeral || !wantsSnapshots(claim)) continue;
      if (isManaged(volume)) sources.push({ claim, volume });
      else
        notes.push(`Its pod also uses ${keyOf(claim)}, whose volume Trivet has not created and cannot copy.`);
    }
  return { sources, notes };
}

/** Returns the new claims as `NAMESPACE/NAME`. The cluster continues if the caller leaves. */
export async function takeSnapshots(
  site: BackupContext,
  order: SnapshotOrder,
  caller: Caller,
): Promise<readonly string[]> {
  const { client } = site;
  const { isHandover = false } = order;
  const wishes = order.sources.map((source) => ({ source, target: snapshotOf(source.claim, order) }));
  for (const { target } of wishes)
    if ((await client.find(claimRefOf(target.metadata))) !== null)
      throw refusal(`the PVC ${keyOf(target)} exists: choose another --name.`);
  const { id, items, bytes, repository } = await planCopies(site, wishes, isHandover);
  const created: ApiObject[] = [];
  try {
    for (const { source } of wishes)
      created.push(
        await client.create(resources.persistentVolumeClaims, snapshotOf(source.claim, order, id)),
      );
  } catch (error) {
    for (const claim of created) await perform(client, removalOf(resources.persistentVolumeClaims, claim));
    const { namespace } = wishes[created.length]!.target.metadata;
    throw refusal(
      `the namespace ${namespace} takes no PVC for a snapshot. Raise its quota, or change the policy that refuses it: ${messageOf(error)}`,
    );
  }
  const names = order.sources.map(({ claim }) => keyOf(claim)).join(', ');
  caller.emit({ text: `Copying ${names} (${megabytes(bytes)}). This continues if you leave.` });
  await runReplacement(site, { id, kind: 'snapshot', items, isHandover }, repository, caller);
  return created.map(keyOf);
}

function snapshotOf(
  source: ApiObject,
  { setId, suffix, owner, isHandover }: SnapshotOrder,
  id = '',
): ApiObject {
  const { namespace = '', name = '' } = source.metadata;
  const { accessModes, storageClassName, resources: wanted } = claimSpecOf(source);
  return {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: {
      namespace,
      name: `${name.slice(-maxSourceCharacters).replace(/^[.-]+/, '')}-${suffix}`,
      labels: { [snapshotSetLabel]: setId },
      annotations: {
        [replacementAnnotation]: id,
        'trivet/backup': 'false',
        ...(owner && { [snapshotOwnerAnnotation]: owner }),
        ...(isHandover && { [handoverAnnotation]: 'true' }),
      },
    },
    spec: {
      accessModes,
      storageClassName,
      resources: { requests: wanted?.requests },
      dataSource: { kind: 'PersistentVolumeClaim', name },
    },
  };
}
