/** Reads from a Node what the scheduler needs to know about it. Pure. */

import type { NodeObject } from '../../api/objects/object-bytes.ts';
import type { Node, Taint } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Labels } from '../../api/selectors/label-selector.ts';
import { type Amounts, amountsOf } from './amounts.ts';

export interface NodeFacts {
  readonly name: string;
  readonly labels: Labels;
  readonly isUnschedulable: boolean;
  readonly taints: readonly Taint[];
  readonly allocatable: Amounts;
  /** The sizes in bytes of the container images on the node, by name. */
  readonly images: ReadonlyMap<string, number>;
}

export function nodeFacts(object: NodeObject): NodeFacts {
  const { metadata, spec, status } = object;
  const images = (status?.images ?? []).flatMap(({ names, sizeBytes = 0 }) =>
    (names ?? []).map((name) => [name, Number(sizeBytes)] as const),
  );
  return {
    name: metadata?.name ?? '',
    labels: metadata?.labels ?? {},
    isUnschedulable: spec?.unschedulable === true,
    taints: taintsOf(object as unknown as Node),
    allocatable: amountsOf(status?.allocatable ?? status?.capacity),
    images: new Map(images),
  };
}

/**
 * Returns the node's taints, plus the not-ready taint if the node is not ready. The node controller adds the
 * same taint, but with a short delay.
 */
function taintsOf({ spec, status }: Node): readonly Taint[] {
  const taints = spec?.taints ?? [];
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.status ?? 'True';
  if (ready === 'True') return taints;
  const key = `node.kubernetes.io/${ready === 'Unknown' ? 'unreachable' : 'not-ready'}`;
  const effect = 'NoSchedule';
  return taints.some((taint) => taint.key === key && taint.effect === effect)
    ? taints
    : [...taints, { key, effect }];
}
