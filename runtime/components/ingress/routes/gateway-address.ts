/**
 * Decides whether a Gateway has a floating address of its own, and finds it in the Gateway's Service. Pure.
 */

import { hash } from 'node:crypto';
import { isIP } from 'node:net';
import { canonicalForm } from '../../../base/ip-address.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { normalRange } from '../../../kubernetes/network/addresses.ts';
import { ingressService } from '../../ingress-api/classes.ts';
import type { Gateway } from '../../ingress-api/gateway-api.ts';
import { conditionOf, floatingAddressesOf } from '../../load-balancer/own-services.ts';
import type { Objects } from './objects.ts';
import { RouteError } from './values.ts';

export interface OwnAddress {
  readonly service: { readonly namespace: string; readonly name: string };
  /** '' for any free address. */
  readonly requested: string;
  /** The Service's `loadBalancerSourceRanges`. If this is empty, the Service keeps those that it has. */
  readonly sources: readonly string[];
  /** The address, or why the Gateway has none. Its routes are then served nowhere. */
  readonly assigned: string | RouteError;
}

/** An annotation of a GatewayClass. With `separate`, each of its Gateways gets an address. */
export const classAnnotation = 'trivet/addresses';
/** An annotation of a Gateway, with ranges between commas. */
const sourcesAnnotation = 'trivet/source-ranges';
const servicePrefix = 'trivet-gateway-';
const needsRange = 'run "trivet enable load-balancer --set addresses=FIRST-LAST"';

/**
 * Returns null if the Gateway shares the addresses of the ingress.
 * @throws RouteError
 */
export function readOwnAddress(gateway: Gateway, objects: Objects): OwnAddress | null {
  const { addresses = [], gatewayClassName } = gateway.spec ?? {};
  const ofClass = objects.gatewayClasses.find(({ metadata }) => metadata.name === gatewayClassName);
  const mode = ofClass?.metadata.annotations?.[classAnnotation] || 'shared';
  if (mode !== 'shared' && mode !== 'separate')
    throw new RouteError(
      'InvalidParameters',
      `the annotation ${classAnnotation} of its class must be "shared" or "separate"`,
    );
  const isShared = addresses.length === 0 && mode === 'shared';
  const sources = readSources(gateway, isShared);
  if (isShared) return null;
  const { type = 'IPAddress', value = '' } = addresses[0] ?? {};
  if (addresses.length > 1 || type !== 'IPAddress' || !(value === '' || isPlainAddress(value)))
    throw new RouteError(
      'UnsupportedAddress',
      'spec.addresses must have one entry of the type IPAddress, with an IP address or no value',
    );
  const requested = canonicalForm(value);
  const readable = (gateway.metadata.name ?? '').replaceAll('.', '-').slice(0, 30);
  const service = {
    ...ingressService,
    name: `${servicePrefix}${readable}-${hash('sha256', keyOf(gateway)).slice(0, 16)}`,
  };
  const found = objects.service(keyOf({ metadata: service })) ?? {};
  // The Gateway gets no address until its Service has the ranges.
  const isOpen = sources.length > 0 && !found.spec?.loadBalancerSourceRanges?.length;
  const [address] = isOpen ? [] : floatingAddressesOf(found);
  if (address !== undefined && isPlainAddress(address) && address === (requested || address))
    return { service, requested, sources, assigned: address };
  const { status, reason, message = '' } = conditionOf(found) ?? {};
  const assigned = new RouteError(
    reason === 'AddressUnavailable' ? 'AddressNotUsable' : 'AddressNotAssigned',
    status === 'False'
      ? message.replace(/\.$/, '')
      : `it waits for an address of its own; if this lasts, ${needsRange}`,
  );
  return { service, requested, sources, assigned };
}

function readSources(gateway: Gateway, isShared: boolean): readonly string[] {
  const text = gateway.metadata.annotations?.[sourcesAnnotation];
  if (text === undefined) return [];
  const refuse = (why: string) =>
    new RouteError('InvalidParameters', `the annotation ${sourcesAnnotation} ${why}`);
  if (isShared) throw refuse('needs an address of its own; set spec.addresses to [{type: IPAddress}]');
  return text.split(',').map((one) => {
    const range = normalRange(one.trim());
    if (range === null) throw refuse('must have ranges such as 192.0.2.0/24, with commas between them');
    return `${range.text}/${range.length}`;
  });
}

export function isGatewayServiceKey(key: string): boolean {
  return key.startsWith(`${ingressService.namespace}/${servicePrefix}`);
}

/** Whether HAProxy's configuration may contain this text as an address. */
export function isPlainAddress(text: string): boolean {
  return isIP(text) !== 0 && !text.includes('%');
}
