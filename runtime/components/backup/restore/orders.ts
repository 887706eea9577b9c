/**
 * An order says from where a claim is filled. It is a ConfigMap in `kube-system`, because the claim's owner
 * must not be able to choose the files of another namespace.
 */

import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import { savedVolumeSchema } from '../../../cluster/backup/manifest.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import { repositorySchema } from '../../../cluster/backup/repository.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { decodeFrom, decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';

export const orderSchema = z.object({
  /** The claim has it in its annotation. */
  id: z.string(),
  namespace: z.string(),
  name: z.string(),
  source: savedVolumeSchema,
  address: z.string(),
  /** Whether pods may still run that have started before the claim got its annotation. */
  mustStopPods: z.boolean(),
  /** `verified`: the backup was read, and replaces a pod's files. A stored order may say neither. */
  overwrites: z.enum(['nothing', 'verified']).exactOptional(),
  /** The last failure; otherwise ''. */
  problem: z.string(),
});
export type Order = z.infer<typeof orderSchema>;

export const orderRecord = defineRecord({
  title: 'the order to restore a claim',
  place: { configMap: 'trivet-restore-ID/order' },
  version: 1,
  schema: orderSchema.loose() as z.ZodType<Order>,
  empty: null,
  // The claim of a damaged order is reported as a claim without an order.
  whenDamaged: 'useEmpty',
});

export const accessRecord = defineRecord({
  title: 'the access to the repository of a restore',
  place: { secret: 'trivet-restore-ID/repository' },
  version: 1,
  // The order has the address, and each node its own folder.
  schema: repositorySchema.partial({ address: true, folder: true }),
  empty: null,
  whenDamaged: { advice: 'Cancel the restore, and start it again.' },
});

const namespace = 'kube-system';
const label = 'trivet/restore';
export const orderPrefix = 'trivet-restore-';

export const orderRef = (id: string) =>
  refIn(resources.configMaps, { namespace, name: `${orderPrefix}${id}` });
/** The Secret with the repository's password and key. An uploaded file needs none. */
export const accessRef = (id: string) => refIn(resources.secrets, { namespace, name: `${orderPrefix}${id}` });

export function orderObject(order: Order): ApiObject {
  return objectOf('ConfigMap', order.id, { data: entryFor(orderRecord, order) });
}

export function accessObject(id: string, repository: Repository): ApiObject {
  return objectOf('Secret', id, { type: 'Opaque', data: entryFor(accessRecord, repository) });
}

function objectOf(kind: string, id: string, content: object): ApiObject {
  const metadata = { name: `${orderPrefix}${id}`, namespace, labels: { [label]: 'true' } };
  return { kind, apiVersion: 'v1', metadata, ...content };
}

export async function readAccess(
  client: ApiClient,
  { id, address }: Pick<Order, 'id' | 'address'>,
  folder: string,
): Promise<Repository> {
  const access = decodeFrom(await client.find(accessRef(id)), accessRecord);
  return repositorySchema.parse({ ...access, address, folder });
}

export async function readOrders(client: ApiClient): Promise<readonly Order[]> {
  const { items } = await client.list({ ...resources.configMaps, namespace, labelSelector: label });
  return items.flatMap((item) => decodeFromOrNull(item, orderRecord) ?? []);
}

export function describeOrder({ namespace, name, problem }: Order): string {
  return problem === ''
    ? `The PVC ${namespace}/${name} is being restored. If it stays Pending, "kubectl -n ${namespace} describe pvc ${name}" and the events of its pod say why.`
    : `The PVC ${namespace}/${name} could not be restored yet, so its pods wait. ${problem}`;
}
