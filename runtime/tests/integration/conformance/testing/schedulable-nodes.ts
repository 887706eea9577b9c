/** Finds the nodes on which a test can run pods. */
import { core } from './objects.ts';
import type { Cluster, Json } from './open-cluster.ts';
import { conditionOf } from './workload-steps.ts';

/** Returns the nodes that are ready, not cordoned and without taints. Rejects if there is none. */
export async function schedulableNodes({ ask }: Cluster): Promise<readonly [Json, ...Json[]]> {
  const { object, text } = await ask('GET', `${core}/nodes?fieldSelector=spec.unschedulable%3Dfalse`);
  const [first, ...others]: Json[] = (object.items ?? []).filter(
    (node: Json) => conditionOf(node, 'Ready')?.status === 'True' && !node.spec.taints?.length,
  );
  if (first === undefined) throw new Error(`no node can run pods: ${text}`);
  return [first, ...others];
}
