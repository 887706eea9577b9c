import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { normalRange } from '../../../kubernetes/network/addresses.ts';
import { ingressService } from '../../ingress-api/classes.ts';
import { floatingAddressesOf } from '../../load-balancer/own-services.ts';
import { isGatewayServiceKey, isPlainAddress } from './gateway-address.ts';
import type { Objects } from './objects.ts';
import type { GatewayState } from './read-gateway.ts';
import type { Entrance, Problem } from './route.ts';
import { RouteError } from './values.ts';

export const sharingRemark =
  'Its routes answer at all addresses of the ingress, which Ingresses and other Gateways share; for an address of its own, set spec.addresses to [{type: IPAddress}].';

/** The address of a refused or deleted Gateway stays separate, because a router may still forward to it. */
export function planEntrances(objects: Objects): readonly Entrance[] {
  const sourcesOf = (key: string) => {
    const texts = objects.service(key)?.spec?.loadBalancerSourceRanges ?? [];
    const ranges = texts.flatMap((text) => normalRange(text.trim()) ?? []);
    return texts.length === 0 ? null : ranges.map(({ text, length }) => `${text}/${length}`);
  };
  return [
    ...objects
      .serviceKeys()
      .filter(isGatewayServiceKey)
      .sort()
      .flatMap((key) =>
        floatingAddressesOf(objects.service(key) ?? {})
          .filter(isPlainAddress)
          .map((address) => ({ address, sources: sourcesOf(key) })),
      ),
    { address: '', sources: sourcesOf(keyOf({ metadata: ingressService })) },
  ];
}

/** Two Gateways are often meant as an internal and a public one, so a shared address gets a warning. */
export function addressProblems(gateways: readonly GatewayState[]): readonly Problem[] {
  const sharing = gateways.filter(({ own, refusal }) => own === null && refusal === null);
  return [
    ...gateways.flatMap(({ gateway: about, own }) =>
      own?.assigned instanceof RouteError
        ? { about, reason: own.assigned.code, message: `${own.assigned.message}.` }
        : [],
    ),
    ...(sharing.length > 1 ? sharing : []).map(({ gateway: about }) => ({
      about,
      reason: 'SharedAddress',
      message: sharingRemark,
    })),
  ];
}
