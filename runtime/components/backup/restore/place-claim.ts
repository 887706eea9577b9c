import { crc32 } from 'node:zlib';
import type { SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { ApiObject, NodeObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { hasCondition } from '../../../kubernetes/api/objects/object-state.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { fitOf } from '../../../kubernetes/controllers/daemon-sets/node-fit.ts';
import { selectedNodeAnnotation } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import { annotate } from '../../annotate.ts';
import { claimRefOf, usersOf } from '../claims.ts';
import type { BackupContext } from '../site.ts';

/** Returns whether the claim got a node. */
export async function placeIfUnused(
  site: BackupContext,
  claim: ApiObject,
  source: SavedVolume,
): Promise<boolean> {
  if ((await usersOf(site, claim)).length > 0) return false;
  const node = nodeForUnused((await site.client.list({ ...resources.nodes, namespace: '' })).items, source);
  if (node !== undefined)
    await annotate(site.client, claimRefOf(claim.metadata), { [selectedNodeAnnotation]: node });
  return node !== undefined;
}

/** Prefers the claim's old node. Claims from one node stay together, because one pod may need them all. */
export function nodeForUnused(
  nodes: readonly NodeObject[],
  source: Pick<SavedVolume, 'node' | 'namespace'>,
): string | undefined {
  const ready = nodes.filter((node) => hasCondition(node, 'Ready'));
  if (ready.some(({ metadata }) => metadata.name === source.node)) return source.node;
  const names = ready
    .filter((node) => fitOf({ containers: [] }, node) === 'run')
    .map(({ metadata }) => metadata.name)
    .sort();
  return names[crc32(source.node ?? source.namespace) % names.length];
}
