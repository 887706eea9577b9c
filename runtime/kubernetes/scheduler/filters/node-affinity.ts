/** Applies the pod's node selector, and the required node affinity of the pod and of its profile. Pure. */
import type { PluginArguments } from '../../../config/scheduler-schema.ts';
import { namedNodes, requiredNodes } from '../../controllers/workloads/node-terms.ts';
import { type Filter, fits } from './filter.ts';

const isOther = ["node(s) didn't match Pod's node affinity/selector"];
const isOutside = ["node(s) didn't match scheduler-enforced node affinity"];

/**
 * Checks only the node names in the affinity. A DaemonSet's pod is meant for one node. This filter comes
 * first, so that the message for such a pod does not list the problems of all other nodes.
 */
export const nodeNames: Filter = {
  helpedBy: [],
  prepare: ({ spec }) => {
    const names = namedNodes(spec);
    return names === null ? null : ({ facts }) => (names.has(facts.name) ? fits : isOther);
  },
};

export const nodeAffinity: Filter = {
  helpedBy: [],
  prepare: ({ spec }) => {
    const matches = requiredNodes(spec);
    return matches === null ? null : ({ facts }) => (matches(facts) ? fits : isOther);
  },
};

export function addedAffinity({ addedAffinity: added = {} }: PluginArguments): Filter {
  const matches = requiredNodes({ containers: [], affinity: { nodeAffinity: added } });
  return {
    helpedBy: [],
    prepare: () => (matches === null ? null : ({ facts }) => (matches(facts) ? fits : isOutside)),
  };
}
