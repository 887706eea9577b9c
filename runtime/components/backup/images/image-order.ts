/**
 * The order to fetch the loaded images of a restored site. It is a Secret, because it has the repository's
 * key.
 */
import type * as z from 'zod';
import { savedImagesSchema } from '../../../cluster/backup/manifest.ts';
import { repositorySchema } from '../../../cluster/backup/repository.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { parseJson } from '../../images/manifest.ts';
import { accessRef } from '../restore/orders.ts';

const orderSchema = repositorySchema.extend({ source: savedImagesSchema });
export type ImageOrder = z.infer<typeof orderSchema>;
export const imageOrderRef = accessRef('images');

export function imageOrderObject(order: ImageOrder): ApiObject {
  const { namespace, name } = imageOrderRef;
  const data = { order: Buffer.from(JSON.stringify(order)).toString('base64') };
  return { kind: 'Secret', apiVersion: 'v1', metadata: { namespace, name }, type: 'Opaque', data };
}

/** Returns one order or none. */
export async function readImageOrders(client: ApiClient): Promise<readonly ImageOrder[]> {
  const text = Buffer.from(stringAt(await client.find(imageOrderRef), 'data', 'order'), 'base64');
  return [parseJson(text, orderSchema) ?? []].flat();
}
