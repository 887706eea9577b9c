/** The lines of `trivet addons` about the ingress. Pure. */

import { hasCondition } from '../../../kubernetes/api/objects/object-state.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { isMarked } from '../../ingress-api/serving-nodes.ts';
import { isRemark } from '../route-problems.ts';
import { titleOf } from '../routes/route.ts';
import { addressesOf, type ClusterView, floatingAddresses } from './addresses.ts';

/** Further problems are only counted. Each also has an event. */
const maxProblems = 10;

export function describeIngress(view: ClusterView | null): readonly string[] {
  if (view === null) return [];
  const {
    plan: { problems },
    nodes,
    hasLoadBalancer,
    requestedAddress,
  } = view;
  const addresses = addressesOf(view);
  const starting = nodes.filter((node) => hasCondition(node, 'Ready') && !isMarked(node)).map(keyOf);
  return [
    addresses.length > 0 && `Ports 80 and 443 of ${addresses.join(', ')}`,
    hasLoadBalancer &&
      floatingAddresses(view).length === 0 &&
      'No virtual IP yet: see "kubectl describe service -n kube-system trivet-ingress".',
    !hasLoadBalancer &&
      requestedAddress !== '' &&
      `The address ${requestedAddress} needs "trivet enable load-balancer".`,
    starting.length > 0 && `Starting on ${starting.join(', ')}.`,
    ...problems
      .toSorted((one, other) => Number(isRemark(one)) - Number(isRemark(other)))
      .slice(0, maxProblems)
      .map(({ about, message }) => `${titleOf(about)}: ${message.replace(/\p{Cc}/gu, ' ')}`),
    problems.length > maxProblems &&
      `${problems.length - maxProblems} more problems: see "kubectl get events -A".`,
  ].filter((line) => line !== false);
}
