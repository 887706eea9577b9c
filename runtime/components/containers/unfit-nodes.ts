/** Finds the warning for a cluster whose machines are too small for containers. Pure. */
import type { Node } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';

/**
 * The reasons of `start.ts`, as members of all versions write them into the condition `Ready` of their Node.
 */
const tooSmall = /the [a-z ]+ has \d+ MB.*, and containers need \d+ MB/;
const byChoice = /switched off \(node\.containers\)|has no container engine|is a witness/;

/**
 * Returns no warning if a node only starts or is offline, because it may run containers later. A cluster that
 * was set up without containers, such as a plain datastore, gets none either.
 */
export function unfitWarnings(nodes: readonly Node[]): readonly string[] {
  const reasons = nodes.map(readyMessage);
  if (!reasons.every((reason) => tooSmall.test(reason) || byChoice.test(reason))) return [];
  const index = reasons.findIndex((reason) => tooSmall.test(reason));
  if (index < 0) return [];
  const name = nodes[index]?.metadata?.name ?? '';
  return [
    `No node can run containers, so no pod starts. On ${name}, ${tooSmall.exec(reasons[index]!)?.[0]}. Give it more and restart it, or add a larger machine. If the cluster needs no containers, set node.containers to "off".`,
  ];
}

function readyMessage(node: Node): string {
  const ready = node.status?.conditions?.find((one) => one.type === 'Ready');
  return ready?.message ?? '';
}
