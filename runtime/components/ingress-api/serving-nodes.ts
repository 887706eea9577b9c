/** Tells on which nodes the ingress listens. Pure. */

import { servingAnnotation } from '../../base/cluster-network.ts';
import { hasCondition } from '../../kubernetes/api/objects/object-state.ts';
import type { Node } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';

export { servingAnnotation };

export function isMarked({ metadata, status }: Node): boolean {
  const mark = metadata?.annotations?.[servingAnnotation];
  return mark !== undefined && mark === status?.nodeInfo?.bootID;
}

export function servingAddresses(nodes: readonly Node[]): readonly string[] {
  return nodes
    .filter((node) => hasCondition(node, 'Ready') && isMarked(node))
    .flatMap(({ status }) => status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? [])
    .sort();
}
