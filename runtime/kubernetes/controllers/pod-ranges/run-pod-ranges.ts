/** Gives every Node a range of addresses for its pods. */

import { ipv6Ranges } from '../../../base/cluster-network.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { resources } from '../../client/object-ref.ts';
import { planPodRanges } from './plan-pod-ranges.ts';

const ipv6 = ipv6Ranges.pods.replace('::/48', '');
/** While the cluster has no range for pods, this controller checks again after this time. */
const waitMilliseconds = 1_000;

/** @param podRange returns null while the cluster has no range for pods */
export function runPodRanges(context: ControllerContext, podRange: () => string | null): void {
  const nodes = context.informers.of(resources.nodes);
  const client = context.clientOf('node-controller');
  runWriter(context, client, {
    name: 'pod ranges',
    // One worker decides about all nodes, so that no range is assigned twice.
    workers: 1,
    sources: [{ informer: nodes, keysOf: () => ['all'] }],
    observe: async () => {
      const ipv4 = podRange();
      // If no range is free, some nodes stay without one. Listing all nodes would not change that.
      const hasWork = ipv4 !== null && planPodRanges(nodes.lister.all(), { ipv4, ipv6 }).length > 0;
      // Ask the server, not the informer: the informer may still show a range as free after it was
      // assigned.
      const all = hasWork ? (await client.list({ ...resources.nodes, namespace: '' })).items : [];
      return { ipv4, all };
    },
    plan: ({ ipv4, all }) => (ipv4 === null ? [] : planPodRanges(all, { ipv4, ipv6 })),
    againAfter: ({ ipv4 }) => (ipv4 === null ? waitMilliseconds : null),
  });
}
