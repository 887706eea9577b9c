/** Tells the leader that a volume which this node has mounted is getting full. */
import { statfsSync } from '../../../base/host/files.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { neededAnnotation, planNeed } from '../growth.ts';
import type { StorageNode } from './copy-actor.ts';
import type { Replica } from './replica.ts';

/** ext4 answers `statfs` from memory, so a frozen volume does not block the agent. */
export async function reportNeed(
  node: StorageNode,
  client: ApiClient,
  { name, actor }: Replica,
): Promise<void> {
  const volume = node.records.known(name);
  const record = recordOf(volume);
  if (record?.writer !== node.name || record.fileSystemBytes < record.wantedBytes) return;
  if (!node.hasQuorum() || !actor.mount.isMounted()) return;
  const asked = Number(volume?.metadata.annotations?.[neededAnnotation] ?? '') || 0;
  const needed = planNeed(statfsSync(actor.mount.point), record.fileSystemBytes, asked);
  if (needed === asked) return;
  const body = { metadata: { annotations: { [neededAnnotation]: needed === 0 ? null : String(needed) } } };
  await client.patch(refIn(resources.persistentVolumes, { name }), { kind: 'merge', body });
}
