/** Tells on which nodes the ingress listens. Pure. */

import { servingAnnotation } from '../../base/cluster-network.ts';
import type { Node } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';

export { servingAnnotation };

export function isMarked({ metadata, status }: Node): boolean {
  const mark = metadata?.annotations?.[servingAnnotation];
  return mark !== undefined && mark === status?.nodeInfo?.bootID;
}

export function isReady({ status }: Node): boolean {
  return status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true;
}

export function servingAddresses(nodes: readonly Node[]): readonly string[] {
  return nodes
    .filter((node) => isReady(node) && isMarked(node))
    .flatMap(({ status }) => status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? [])
    .sort();
}
