/** The lines of `trivet addons` about the ingress. Pure. */

import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { isFromVersion020, kubeletPortOf } from '../../../kubernetes/controllers/nodes/node-ports.ts';
import { isMarked, isReady } from '../../ingress-api/serving-nodes.ts';
import { isRemark } from '../route-problems.ts';
import { titleOf } from '../routes/route.ts';
import { addressesOf, type ClusterView, floatingAddresses } from './addresses.ts';

/** Further problems are only counted. Each also has an event. */
const maxProblems = 10;

/** The Node of version 0.1.0 names no port. */
const knowsAddons = (node: ClusterView['nodes'][number]): boolean =>
  kubeletPortOf(node) !== 0 && !isFromVersion020(node);

export function describeIngress(view: ClusterView | null): readonly string[] {
  if (view === null) return [];
  const {
    plan: { problems },
    nodes,
    hasLoadBalancer,
    requestedAddress,
  } = view;
  const addresses = addressesOf(view);
  const idle = nodes.filter((node) => isReady(node) && !isMarked(node));
  const starting = idle.filter(knowsAddons).map(keyOf);
  const earlier = idle.filter((node) => !knowsAddons(node)).map(keyOf);
  return [
    addresses.length > 0 && `Ports 80 and 443 of ${addresses.join(', ')}`,
    hasLoadBalancer &&
      floatingAddresses(view).length === 0 &&
      'No virtual IP yet: see "kubectl describe service -n kube-system trivet-ingress".',
    !hasLoadBalancer &&
      requestedAddress !== '' &&
      `The address ${requestedAddress} needs "trivet enable load-balancer".`,
    starting.length > 0 && `Starting on ${starting.join(', ')}.`,
    earlier.length > 0 && `Not served by ${earlier.join(', ')}, with an earlier version: update it.`,
    ...problems
      .toSorted((one, other) => Number(isRemark(one)) - Number(isRemark(other)))
      .slice(0, maxProblems)
      .map(({ about, message }) => `${titleOf(about)}: ${message.replace(/\p{Cc}/gu, ' ')}`),
    problems.length > maxProblems &&
      `${problems.length - maxProblems} more problems: see "kubectl get events -A".`,
  ].filter((line) => line !== false);
}
