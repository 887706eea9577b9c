/**
 * The order to fetch the loaded images of a restored site. It is a Secret, because it has the repository's
 * key.
 */

import type * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import { savedImagesSchema } from '../../../cluster/backup/manifest.ts';
import { repositorySchema } from '../../../cluster/backup/repository.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import { accessRef } from '../restore/orders.ts';

const orderSchema = repositorySchema.extend({ source: savedImagesSchema });
export type ImageOrder = z.infer<typeof orderSchema>;
export const imageOrderRef = accessRef('images');

export const imageOrderRecord = defineRecord({
  title: 'the order to restore loaded images',
  place: { secret: 'trivet-restore-images/order' },
  version: 1,
  schema: orderSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function imageOrderObject(order: ImageOrder): ApiObject {
  const { namespace, name } = imageOrderRef;
  const data = entryFor(imageOrderRecord, order);
  return { kind: 'Secret', apiVersion: 'v1', metadata: { namespace, name }, type: 'Opaque', data };
}

/** Returns one order or none. */
export async function readImageOrders(client: ApiClient): Promise<readonly ImageOrder[]> {
  return [decodeFromOrNull(await client.find(imageOrderRef), imageOrderRecord) ?? []].flat();
}
