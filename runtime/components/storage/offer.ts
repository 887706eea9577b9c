/** A node that can keep copies says so in an annotation of its Node, with its free space in bytes. */

import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { isWitnessNode } from '../../kubernetes/api/witness-node.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { annotate } from '../annotate.ts';
import { factsIn } from '../nodes/system-facts.ts';
import { mebibyte } from './volume-object.ts';

const offerAnnotation = 'trivet/storage';

export function offerOf(node: ApiObject | null): number | null {
  const bytes = Number.parseInt(node?.metadata.annotations?.[offerAnnotation] ?? '', 10);
  // A witness may still have the offer from its time as an ordinary node.
  return Number.isNaN(bytes) || isWitnessNode(node) ? null : bytes;
}

/** Small changes are not worth a write. */
export function needsNewOffer(node: ApiObject, bytes: number | null): boolean {
  const old = offerOf(node);
  // A machine on trial may return to a version that cannot read its copies.
  if (old === null) return bytes !== null && factsIn(node)?.state !== 'trial';
  return bytes === null || Math.abs(bytes - old) > Math.max(32 * mebibyte, old / 20);
}

export async function writeOffer(client: ApiClient, name: string, bytes: number | null): Promise<void> {
  await annotate(client, refIn(resources.nodes, { name }), { [offerAnnotation]: bytes?.toString() ?? null });
}
