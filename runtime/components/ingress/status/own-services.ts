/** Plans the Services of the ingress, and of Gateways with an address of their own. Pure. */

import { isIP } from 'node:net';
import type { Service } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf, refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import type { Write } from '../../../kubernetes/client/writes.ts';
import { gatewayAnnotation } from '../../../kubernetes/network/services/service-elements.ts';
import { ingressService } from '../../ingress-api/classes.ts';
import { className } from '../../load-balancer/own-services.ts';
import { standardPorts } from '../declaration.ts';
import type { OwnAddress } from '../routes/gateway-address.ts';
import { schemes } from '../routes/route.ts';
import type { ClusterView } from './addresses.ts';

interface WantedService extends Omit<OwnAddress, 'assigned'> {
  readonly isBalanced: boolean;
  readonly needsIpv6: boolean;
  readonly annotations?: Readonly<Record<string, string>>;
}

export const labels = { 'app.kubernetes.io/managed-by': 'trivet' };
const balanced = { type: 'LoadBalancer', loadBalancerClass: className, allocateLoadBalancerNodePorts: false };

/** Such a Service is never removed, because it would return open to everybody. */
export function hasSourceRanges(service: Service | null): boolean {
  return Boolean(service?.spec?.loadBalancerSourceRanges?.length);
}

export function planServices(view: ClusterView): readonly Write[] {
  const { service, plan, objects, gatewayServices = [] } = view;
  // Only the type LoadBalancer can have source ranges, and disabling an addon must not open the ingress.
  const isBalanced = view.hasLoadBalancer || hasSourceRanges(service);
  const ofNodes = view.nodes
    .flatMap(({ status }) => status?.addresses ?? [])
    .map(({ address }) => isIP(address));
  const needsIpv6 =
    view.hasLoadBalancer && (view.hasIpv6Pool || (ofNodes.includes(6) && !ofNodes.includes(4)));
  const ofGateways = plan.gateways.flatMap(({ gateway, own }) =>
    own ? { ...own, isBalanced: true, needsIpv6, annotations: { [gatewayAnnotation]: keyOf(gateway) } } : [],
  );
  // A refused Gateway keeps its Service, so that a mistake costs neither its address nor its source ranges.
  const keepers = plan.gateways.flatMap(({ gateway, own, refusal }) =>
    own || refusal ? keyOf(gateway) : [],
  );
  return [
    ...planService(
      { service: ingressService, requested: view.requestedAddress, sources: [], isBalanced, needsIpv6 },
      service,
    ),
    ...ofGateways.flatMap((wanted) =>
      planService(wanted, objects.service(keyOf({ metadata: wanted.service }))),
    ),
    ...gatewayServices
      .filter((one) => !hasSourceRanges(one))
      .filter(({ metadata }) => !keepers.includes(metadata?.annotations?.[gatewayAnnotation] ?? ''))
      .map(
        ({ metadata }): Write => ({
          kind: 'remove',
          ref: refIn(resources.services, { ...ingressService, name: metadata?.name ?? '' }),
        }),
      ),
  ];
}

function planService(
  { service, requested, sources, isBalanced, needsIpv6, annotations }: WantedService,
  found: Service | null,
): readonly Write[] {
  const typed = isBalanced ? balanced : { type: 'ClusterIP' };
  const address = isBalanced ? requested : '';
  // The Service has IPv6 only while that is needed.
  const isDual = needsIpv6 || isIP(address) === 6;
  const hasFamilies = isDual === (found?.spec?.ipFamilyPolicy === 'RequireDualStack');
  const families = !hasFamilies && { ipFamilyPolicy: isDual ? 'RequireDualStack' : 'SingleStack' };
  const hasSources = sources.length === 0 || sources.join() === found?.spec?.loadBalancerSourceRanges?.join();
  const ranges = !hasSources && { loadBalancerSourceRanges: [...sources] };
  if (found === null) {
    const ports = schemes.map((name) => ({ name, port: standardPorts[name] }));
    const object = {
      kind: 'Service',
      apiVersion: 'v1',
      metadata: { ...service, labels, annotations: { 'trivet/served-by-host': 'true', ...annotations } },
      spec: { ...typed, ...families, ...ranges, ports, ...(address && { loadBalancerIP: address }) },
    };
    return [{ kind: 'create', of: resources.services, object }];
  }
  const hasType = found.spec?.type === typed.type;
  if (hasType && hasFamilies && hasSources && (found.spec?.loadBalancerIP ?? '') === address) return [];
  const body = { spec: { ...(!hasType && typed), ...families, ...ranges, loadBalancerIP: address || null } };
  return [{ kind: 'patch', ref: refIn(resources.services, service), patch: { kind: 'merge', body } }];
}
