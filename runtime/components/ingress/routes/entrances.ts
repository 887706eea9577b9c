/**
 * Lists the addresses of the ingress that have routes of their own, and the visitors that each admits. Pure.
 */
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { normalRange } from '../../../kubernetes/network/addresses.ts';
import { ingressService } from '../classes.ts';
import type { Objects } from './objects.ts';
import type { GatewayState } from './read-gateway.ts';
import type { Entrance, Problem } from './route.ts';
import { RouteError } from './values.ts';

export const sharingRemark =
  'Its routes answer at all addresses of the ingress, which Ingresses and other Gateways share; for an address of its own, set spec.addresses to [{type: IPAddress}].';

export function planEntrances(gateways: readonly GatewayState[], objects: Objects): readonly Entrance[] {
  const sourcesOf = (metadata: { readonly namespace: string; readonly name: string }) => {
    const texts = objects.service(keyOf({ metadata }))?.spec?.loadBalancerSourceRanges ?? [];
    const ranges = texts.flatMap((text) => normalRange(text.trim()) ?? []);
    return texts.length === 0 ? null : ranges.map(({ text, length }) => `${text}/${length}`);
  };
  return [
    ...gateways.flatMap(({ own }) =>
      typeof own?.assigned === 'string' ? { address: own.assigned, sources: sourcesOf(own.service) } : [],
    ),
    { address: '', sources: sourcesOf(ingressService) },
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
