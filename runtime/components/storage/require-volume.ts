/** Finds the replicated volume of the claim that an operator has named. */
import { AdminRefusal } from '../../admin/server.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { recordOf, type VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { titleOf } from './volume-object.ts';

/** @throws AdminRefusal */
export async function requireVolume(
  client: ApiClient,
  title: string,
): Promise<{ readonly volume: ApiObject; readonly record: VolumeRecord }> {
  const { items } = await client.list({ ...resources.persistentVolumes, namespace: '' });
  const volume = items.find((one) => titleOf(one) === title) ?? null;
  const record = recordOf(volume);
  if (volume === null || record === null)
    throw new AdminRefusal('notFound', `The PVC ${title} has no replicated volume: see trivet volumes.`);
  return { volume, record };
}
