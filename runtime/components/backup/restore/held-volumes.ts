/** The outside volumes that a restored site does not use until an operator says that the original is gone. */
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { keyOf, refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import {
  heldAnnotation,
  isHeld,
  takeOverAdvice,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { annotate } from '../../annotate.ts';

const maxShownVolumes = 5;

export async function describeHeldVolumes(client: ApiClient): Promise<readonly string[]> {
  const names = await listHeld(client);
  if (names.length === 0) return [];
  const rest = names.length > maxShownVolumes ? ', …' : '';
  return [
    `Pods wait for volumes that the site of the backup may still use: ${names.slice(0, maxShownVolumes).join(', ')}${rest}. ${takeOverAdvice}`,
  ];
}

/** Returns the names of the volumes. */
export async function releaseHeldVolumes(client: ApiClient): Promise<readonly string[]> {
  const names = await listHeld(client);
  for (const name of names)
    await annotate(client, refIn(resources.persistentVolumes, { name }), { [heldAnnotation]: null });
  return names;
}

async function listHeld(client: ApiClient): Promise<readonly string[]> {
  const { items } = await client.list({ ...resources.persistentVolumes, namespace: '' });
  return items.filter(isHeld).map(keyOf);
}
